#!/usr/bin/python3
"""SET and GET of this build beside other builds, in alternating runs: has a change cost speed, memory or disk?

    git worktree add /tmp/before COMMIT && make -C /tmp/before build/kvd
    make bench-programs && tests/bench/two_builds.py /tmp/before/build

Each build has three nodes and 100,000 keys. A ratio is this build's figure to the other's: the median of the rounds,
with the smallest and the largest in brackets.
"""
import argparse
import contextlib
import os
import statistics
import sys
import tempfile

import loads
import resources
from loads import BenchError, Load
from systems import Kvd, end_on_sigterm

from gateways import Gateway

CELLS = [Load(operation, 50, pipeline) for operation in ("set", "get") for pipeline in (1, 16)]
Figures = dict[str, float]
GATEWAYS: dict[Kvd, Gateway] = {}


def start(stack: contextlib.ExitStack, build: str, options: argparse.Namespace) -> Kvd:
    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
    system = Kvd(directory, argparse.Namespace(build=os.path.abspath(build), kvd_option=[]))
    for node in system.cluster.nodes:
        node.binary = os.path.abspath(os.path.join(build, "kvd"))
    stack.callback(system.stop)
    system.start()
    loads.fill(options.build, system.port(), CELLS[0].keys)
    if options.gateway:
        GATEWAYS[system] = Gateway(system.cluster)
        GATEWAYS[system].binary = os.path.abspath(os.path.join(build, "kvd"))
        stack.enter_context(GATEWAYS[system])
    return system


def measure(system: Kvd, load: Load, requests: int, load_build: str) -> Figures:
    gateway = GATEWAYS.get(system)
    port, pids = (gateway.client_port, [*system.pids(), gateway.process.pid]) if gateway else (system.port(), system.pids())
    before = resources.of_processes(pids)
    result = loads.own_load(load_build, port, load, requests=requests)
    after = resources.of_processes(pids)
    system.settle()
    return {"rate": result.rps, "processor time": after.cpu_seconds - before.cpu_seconds,
            "bytes written": after.written_bytes - before.written_bytes, "memory": after.anonymous_bytes}


def ratio(ours: list[Figures], theirs: list[Figures], name: str) -> str:
    ratios = [a[name] / b[name] for a, b in zip(ours, theirs) if b[name] > 0]
    return "%.2f (%.2f-%.2f)" % (statistics.median(ratios), min(ratios), max(ratios)) if ratios else "-"


def compare(systems: list[Kvd], load: Load, options: argparse.Namespace) -> None:
    """All get the same requests, so that their logs and maps grow alike."""
    rates = [measure(system, load, 10000 * load.pipeline, options.build)["rate"] for system in systems]
    runs: list[list[Figures]] = [[] for _ in systems]
    for number in range(options.rounds):
        for turn in range(len(systems)):
            i = (number + turn) % len(systems)
            runs[i].append(measure(systems[i], load, int(rates[0] * options.seconds), options.build))
    for build, theirs in zip(options.others, runs[1:]):
        print("%s, pipelines of %d, %.0f a second, beside %s: %s" % (
            load.operation.upper(), load.pipeline, statistics.median(run["rate"] for run in runs[0]), build,
            ", ".join("%s %s" % (name, ratio(runs[0], theirs, name)) for name in theirs[0])), flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("others", nargs="+", metavar="OTHER", help="a folder with another kvd")
    parser.add_argument("--gateway", action="store_true", help="the clients are behind a gateway of each build")
    parser.add_argument("--rounds", type=int, default=7, help="how often each cell is measured (7)")
    parser.add_argument("--seconds", type=float, default=2.0, help="about how long a run takes (2)")
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    options = parser.parse_args()
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            systems = [start(stack, build, options) for build in [options.build, *options.others]]
            for load in CELLS:
                compare(systems, load, options)
    except BenchError as error:
        print("two_builds: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
