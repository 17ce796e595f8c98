#!/usr/bin/python3
"""What an archive costs: the same loads with `kvcli archive` and without, in turns. It shares the nodes' disk and processors."""
import argparse
import contextlib
import glob
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import resources
from loads import BenchError, Load, own_load
from systems import end_on_sigterm, running, wait_until

LOADS = {"SET, 50 clients": Load("set", 50), "SET, 50 clients, pipelines of 16": Load("set", 50, 16)}
WARM_UP_SECONDS = 2  # of load before every run, so that the page faults of a new archive are not measured


@contextlib.contextmanager
def archiving(kvd: Any, options: argparse.Namespace) -> Iterator[list[int]]:
    """Yields its process once the first backup is made."""
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.archive_directory) as directory:
        command = [os.path.join(options.build, "kvcli"), "-p", str(kvd.port()), "archive", directory]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                wait_until("a backup", 60, lambda: glob.glob(directory + "/*.kvd"))
                yield [process.pid]
            finally:
                process.terminate()
            if "no node has entry" in process.communicate()[0] or process.returncode != 0:
                raise BenchError("the archive did not keep up")


def measure(kvd: Any, archive: list[int], load: Load, options: argparse.Namespace) -> list[float]:
    """The rate, and the microseconds that the nodes and the archive take for each request."""
    groups = (kvd.pids(), archive)
    own_load(options.build, kvd.port(), load, seconds=WARM_UP_SECONDS)
    kvd.settle()
    before = [resources.of_processes(pids).cpu_seconds for pids in groups]
    result = own_load(options.build, kvd.port(), load, seconds=options.seconds)
    return [result.rps, *((resources.of_processes(pids).cpu_seconds - begun) * 1e6 / result.requests for pids, begun in zip(groups, before))]


def compare(kvd: Any, load: Load, options: argparse.Namespace) -> str:
    rounds = []
    for number in range(options.rounds):
        taken = {}
        for is_on in (number % 2 == 0, number % 2 == 1):
            with contextlib.ExitStack() as stack:
                archive = stack.enter_context(archiving(kvd, options)) if is_on else []
                taken[is_on] = measure(kvd, archive, load, options)
        rounds.append((taken[True][0] / taken[False][0], taken[True][1] / taken[False][1], taken[True][2], taken[False][1]))
    rates = [one[0] for one in rounds]
    return "%.2f of the rate without (%.2f-%.2f); the nodes take %.2f of their time; the archive takes %.2f us, beside their %.1f" % (
        statistics.median(rates), min(rates), max(rates), *(statistics.median(column) for column in list(zip(*rounds))[1:]))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build", help="where kvd, kvcli and bench/load are (build)")
    parser.add_argument("--seconds", type=float, default=12, help="of each run (12)")
    parser.add_argument("--rounds", type=int, default=5, help="of which the medians are told (5)")
    parser.add_argument("--archive-directory", default="/var/tmp", help="the archive goes below this one (/var/tmp, as the data)")
    parser.set_defaults(systems=["kvd"], kvd_option=[])
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    end_on_sigterm()
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir="/var/tmp") as directory, running(["kvd"], directory, options, print) as (kvd,):
        for title, load in LOADS.items():
            own_load(options.build, kvd.port(), load, seconds=options.seconds)
            print("%s: %s" % (title, compare(kvd, load, options)), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
