#!/usr/bin/python3
"""What the profile brings: the leader's processor time for a request, in the package's program and in the same one without a profile.

    make -j2 V=package programs bench-programs && make -j2 V=package B=build-plain PROFILED= programs
    tests/bench/profile_gain.py build-package build-plain

The rows are those of the manual's Valkey table, and then commands that deploy/train leaves out. The two clusters take turns.
"""
import argparse
import contextlib
import itertools
import json
import os
import statistics
import tempfile
from typing import Any

from figures import WORKLOADS  # first, because it puts the harness of tests/cluster on the path

import resources
import workloads
from systems import ask, end_on_sigterm, raise_open_files, running
from workloads import KEY, SCORE, Data, Row, command

from kvd_cluster import kvd_binary

DOCUMENT = json.dumps({"items": [{"id": number, "name": f"item {number}", "price": number / 8} for number in range(50)]})
PLACES = [word for number in range(500) for word in (13 + number % 25 / 100, 52 + number // 25 / 100, f"place{number}")]
SKETCHES = [f"element{number}" for number in range(4000)]
UNTRAINED = {
    "JSON.GET": Data(command("JSON.GET", KEY, "$.items[?(@.price>3)].name"), 100, command("JSON.SET", KEY, "$", DOCUMENT)),
    "BITCOUNT": Data(command("BITCOUNT", KEY), 100, command("SETRANGE", KEY, 100000, "x")),
    "PFCOUNT": Data(command("PFCOUNT", KEY, "other"), 100, command("PFADD", KEY, *SKETCHES)),
    "GEOSEARCH": Data(command(*f"GEOSEARCH {KEY} FROMLONLAT 13.1 52.1 BYRADIUS 5 km ASC".split()), 100, command("GEOADD", KEY, *PLACES)),
    "BF.ADD": Data(command("BF.ADD", KEY, SCORE), 100),
}
ROWS = [*(row for row in workloads.ROWS if row.name in WORKLOADS), *(Row(name, name, data, 0, pipeline=4) for name, data in UNTRAINED.items())]


def microseconds(system: Any, row: Row, options: argparse.Namespace) -> float:
    workloads.warm_up(system, row, options.build)
    leader = system.leader().process.pid
    before = sum(resources.thread_seconds(leader).values())
    requests = workloads.measure(system, row, options.build, options.seconds).requests
    return float((sum(resources.thread_seconds(leader).values()) - before) * 1e6 / requests)


def compare(rows: list[Row], options: argparse.Namespace) -> None:
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir="/var/tmp") as directory, contextlib.ExitStack() as stack:
        systems = [*stack.enter_context(running(["kvd"], directory, options, print)), workloads.start_other_build(stack, directory, options)]
        for system in systems:
            assert ask(system.port(), "CONFIG", "SET", "json", "yes", "bloom", "yes") == "OK"
            workloads.prepare(system, rows[0].data, options.build)
        for row in rows:
            rounds = []
            for number in range(options.rounds):
                times = {system: microseconds(system, row, options) for system in (systems[::-1] if number % 2 else systems)}
                rounds.append([times[system] for system in systems])
            ratios = sorted(ours / theirs for ours, theirs in rounds)
            ours, theirs = map(statistics.median, zip(*rounds))
            print(f"{row.title:28} {ours:7.2f} µs, beside {theirs:7.2f}: {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", help="the folder with the profiled kvd, and bench/load")
    parser.add_argument("before", help="the folder with the other kvd")
    parser.add_argument("--seconds", type=float, default=1, help="of each run (1)")
    parser.add_argument("--rounds", type=int, default=9, help="of which the median is told (9)")
    parser.add_argument("--only", nargs="+", choices=[row.name for row in ROWS], metavar="ROW", help="such as: script-x16 BITCOUNT")
    parser.set_defaults(systems=["kvd"], kvd_option=[])
    options = parser.parse_args()
    options.build, options.before = os.path.abspath(options.build), os.path.abspath(options.before)
    end_on_sigterm()
    raise_open_files()
    os.environ["KVD_BINARY"] = os.path.join(options.build, "kvd")
    kvd_binary()  # the harness copies it once, which must not be into the folder of a row
    for _, rows in itertools.groupby((row for row in ROWS if not options.only or row.name in options.only), lambda row: row.data):
        compare(list(rows), options)


if __name__ == "__main__":
    main()
