#!/usr/bin/python3
"""What a standby behind 50 ms costs the first site, and how long a takeover takes.

    make programs bench-programs && tests/bench/second_site.py

Two clusters take SETs in alternating runs, and one has a standby. Its link works, is cut, or has just been restored. The standby and its
link run only when a processor is idle, because they would have a machine of their own.
"""
import argparse
import contextlib
import datetime
import os
import re
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator

from far_servers import Distance, far_kvd, ports, process
from loads import Load, own_load
from systems import ask, end_on_sigterm, wait_until

from kvd_cluster import Cluster  # systems.py has added its folder

IDLE = "chrt", "--idle", "0"


class Standby:
    def __init__(self, stack: contextlib.ExitStack, build: str, cluster: Cluster) -> None:
        link, bus, self.port = stack.enter_context(ports(3))
        self.leader = cluster.wait_for_leader()
        self.program = "env", "-i", os.path.join(build, "kvd")  # it would take the harness' variables for settings
        self.data = ("--id", "4", "--data", self.leader.directory + "-standby")
        self.command = (*self.program, *self.data, "--listen", f"127.0.0.1:{self.port}", "--bus-listen", f"127.0.0.1:{bus}@127.0.0.1:{link}",
                        "--join", f"127.0.0.1:{self.leader.bus_port}", "--log-level", "error", "--disk-reserve", "4MiB")
        self.link = stack.enter_context(process(*IDLE, os.path.join(build, "bench", "long_link"), "50000", f"{link}:{bus}"))
        assert self.leader.command("RAFT", "ADD", 4, f"127.0.0.1:{link}", "STANDBY").startswith("OK")
        self.node = stack.enter_context(process(*IDLE, *self.command))
        self.catch_up()

    def catch_up(self) -> None:
        index = self.leader.status()["commit_index"]
        wait_until("the standby", 30, lambda: self.read("applied_index") >= index)

    def read(self, field: str) -> int:
        found = re.search(field + r"[:=](\d+)", ask(self.port, "RAFT", "STATUS") or "")
        return int(found[1]) if found else -1

    @contextlib.contextmanager
    def cut_off(self) -> Iterator[None]:
        for one in self.link, self.node:
            one.send_signal(signal.SIGSTOP)
        yield
        for one in self.link, self.node:
            one.send_signal(signal.SIGCONT)


def compare(alone: Cluster, standby: Standby, options: argparse.Namespace) -> None:
    def rate(port: int) -> float:
        return float(own_load(options.build, port, Load("set", options.clients), seconds=options.seconds).rps)

    own, other = standby.leader.client_port, alone.wait_for_leader().client_port
    before, rounds = [rate(own), rate(other)][1], []
    for _ in range(options.rounds):
        rates = {"works": rate(own)}
        with standby.cut_off():
            rates["is cut"] = rate(own)
        rates["is restored"] = rate(own)
        lag_ms = standby.read("lag_ms")
        standby.catch_up()
        after = rate(other)
        rounds.append({state: 2 * value / (before + after) for state, value in rates.items()})
        print(f"without a standby {after:.0f}/s;", ", ".join(f"{state} {value:.0f}/s" for state, value in rates.items()),
              f"with a lag of {lag_ms} ms at its end", flush=True)
        before = after
    for state in rounds[0]:
        ratios = [one[state] for one in rounds]
        print(f"the link {state}: {statistics.median(ratios):.2f} ({min(ratios):.2f}-{max(ratios):.2f})")


def take_over(cluster: Cluster, standby: Standby) -> None:
    """The link fails a second before the first site."""
    acknowledged, end = [], time.time() + 3
    threading.Timer(2, standby.link.kill).start()
    with standby.leader.connect() as client:
        while time.time() < end:
            acknowledged.append((client.command("INCR", "n"), time.time()))
    for node in cluster.nodes:
        node.kill9()
    began = time.monotonic()
    standby.node.terminate()
    standby.node.wait()
    told = subprocess.check_output([*standby.program, "force-new-cluster", *standby.data, "--accept-data-loss"], text=True)
    moment = datetime.datetime.fromisoformat(re.findall(r"acknowledged before (\S+),", told)[0]).timestamp()
    with process(*standby.command):
        wait_until("the first write", 120, lambda: ask(standby.port, "SET", "k", "v") == "OK")
        kept, promised = int(ask(standby.port, "GET", "n")), max(count for count, at in acknowledged if at < moment)
    print(f"takeover: {time.monotonic() - began:.1f} s. Of {len(acknowledged)} counts it promised {promised}, and has {kept}")
    assert kept >= promised


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--round-trip", type=float, default=1.0, help="between the nodes of the first site, in ms (1)")
    parser.add_argument("--sync", type=float, default=1.0, help="in ms (1)")
    parser.add_argument("--clients", type=int, default=50, help="(50)")
    parser.add_argument("--rounds", type=int, default=7, help="(7)")
    parser.add_argument("--seconds", type=float, default=4.0, help="of each run (4)")
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    end_on_sigterm()
    with contextlib.ExitStack() as stack:
        distance = Distance(options.round_trip, options.sync)
        alone, cluster = (stack.enter_context(far_kvd(options.build, distance, os.path.join(options.build, "kvd"))) for _ in range(2))
        standby = Standby(stack, options.build, cluster)
        compare(alone, standby, options)
        take_over(cluster, standby)


if __name__ == "__main__":
    main()
