#!/usr/bin/python3
"""What a gateway costs: the same loads at the leader and through a gateway, in turns."""
import argparse
import os
import statistics
import sys
import tempfile
from typing import Any

import resources
from loads import Load, own_load
from systems import end_on_sigterm, running

from gateways import Gateway

LOADS = {
    "SET, 50 clients": Load("set", 50),
    "GET, 50 clients": Load("get", 50),
    "SET, 50 clients, pipelines of 16": Load("set", 50, 16),
    "one connection with 50 in flight, 9 reads for each write": Load("mix", 1, 50),
}
SENTENCE = "%.0f a second, %.2f of the rate without; the nodes take %.2f of their time, the gateway %.1f us"


def measure(kvd: Any, gateway: Any, port: int, load: Load, options: argparse.Namespace) -> list[float]:
    """The rate, and the microseconds that the nodes and the gateway take for each request."""
    groups = (kvd.pids(), [gateway.process.pid])
    before = [resources.of_processes(pids).cpu_seconds for pids in groups]
    result = own_load(options.build, port, load, seconds=options.seconds)
    return [result.rps, *((resources.of_processes(pids).cpu_seconds - begun) * 1e6 / result.requests for pids, begun in zip(groups, before))]


def compare(kvd: Any, gateway: Any, load: Load, options: argparse.Namespace) -> tuple[float, ...]:
    """The figures of SENTENCE."""
    ports, rounds = [kvd.port(), gateway.client_port], []
    for number in range(options.rounds):
        taken = {port: measure(kvd, gateway, port, load, options) for port in (ports if number % 2 else ports[::-1])}
        direct, through = (taken[port] for port in ports)
        rounds.append((through[0], through[0] / direct[0], through[1] / direct[1], through[2]))
    return tuple(statistics.median(column) for column in zip(*rounds))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    parser.add_argument("--seconds", type=float, default=2, help="of each run (2)")
    parser.add_argument("--rounds", type=int, default=5, help="of which the medians are told (5)")
    parser.set_defaults(systems=["kvd"], kvd_option=[])
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    end_on_sigterm()
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir="/var/tmp") as directory, running(["kvd"], directory, options, print) as (kvd,):
        with Gateway(kvd.cluster) as gateway:
            print("idle, the gateway takes %.1f MiB" % (gateway.resident_bytes() / (1 << 20)))
            for title, load in LOADS.items():
                print("%s: %s" % (title, SENTENCE % compare(kvd, gateway, load, options)), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
