#!/usr/bin/python3
"""Rows of workloads.py, for this build beside another one. Each ratio is from a new pair of clusters.

    make bench-programs && tests/bench/fresh_pairs.py /tmp/before/build set-x16 stream

Two clusters of the same build can differ by several percent for as long as they run. More rounds on them do not even that out.
"""
import argparse
import contextlib
import statistics
import tempfile

import workloads
from systems import end_on_sigterm


def measure_pair(builds: list[str], row: workloads.Row, options: argparse.Namespace) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        systems, rates = {}, dict.fromkeys(builds, 0.0)
        for build in builds:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir="/var/tmp"))
            systems[build] = workloads.start_other_build(stack, directory, argparse.Namespace(build=build, before=build, kvd_option=[]))
            workloads.prepare(systems[build], row.data, options.build)
        for build in *builds, *reversed(builds):
            workloads.warm_up(systems[build], row, options.build)
            rates[build] += workloads.measure(systems[build], row, options.build, options.seconds).rps
            systems[build].settle()
    return rates


def main() -> None:
    rows = {row.name: row for row in workloads.ROWS}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("other", help="a folder with another kvd")
    parser.add_argument("rows", nargs="+", choices=rows)
    parser.add_argument("--pairs", type=int, default=6, help="(6)")
    parser.add_argument("--seconds", type=float, default=1.0, help="of each of a cluster's two runs (1)")
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    options = parser.parse_args()
    end_on_sigterm()
    for name in options.rows:
        ratios = []
        print(name, end=": ", flush=True)
        for number in range(options.pairs):
            rates = measure_pair([options.build, options.other][::-1 if number % 2 else 1], rows[name], options)
            ratios.append(rates[options.build] / rates[options.other])
            print(f"{ratios[-1]:.2f}", end=" ", flush=True)
        print(f"median {statistics.median(ratios):.3f}")


if __name__ == "__main__":
    main()
