"""times.py: how long jobs take. times.tsv is the plan for the queue; a job that it lacks is expected to be short."""

import collections
import re
from pathlib import Path

from .jobs import Job, Result

PLAN = Path(__file__).with_name("times.tsv")
PLANNED_SECONDS_MIN = 2
SLOWEST_COUNT = 8

Times = dict[tuple[str, str], tuple[float, float]]  # by suite and title: seconds, and seconds of processor time


def read(path: Path) -> Times:
    rows = (line.split("\t") for line in path.read_text().splitlines()[1:])
    return {(suite, title): (float(seconds), float(processor)) for suite, title, seconds, processor in rows}


def write(path: Path, times: Times) -> None:
    rows = (f"{suite}\t{title}\t{seconds:.1f}\t{processor:.1f}\n" for (suite, title), (seconds, processor) in sorted(times.items()))
    path.write_text("suite\tjob\tseconds\tprocessor seconds\n" + "".join(rows))


def plan(jobs: list[Job]) -> None:
    times = read(PLAN)
    in_any_suite = {title: measured for (_, title), measured in times.items()}
    for job in jobs:
        seconds, processor = times.get((job.suite, job.title)) or in_any_suite.get(job.title) or (0.1, 0.1)
        if job.is_background:  # how long it took depends on the others
            job.expected_seconds = processor
        else:
            # In a full queue a job waits for a processor about as long as it uses one.
            job.expected_seconds, job.expected_load = seconds, processor / max(processor, seconds - processor)


def of_tests(results: list[Result]) -> dict[str, float]:
    """Each test of pytest, with its fixtures."""
    tests: dict[str, float] = collections.defaultdict(float)
    for result in results:
        for seconds, name in re.findall(r"^([\d.]+)s (?:setup|call|teardown) +tests/(.*)$", result.output, re.MULTILINE):
            tests[f"{result.job.suite}\t{name}"] += float(seconds)
    return tests


def record(results: list[Result], folder: Path) -> None:
    """Keeps the times of the suites that have not run now."""
    path, suites = folder / "times.tsv", {result.job.suite for result in results}
    kept = {key: measured for key, measured in (read(path) if path.exists() else {}).items() if key[0] not in suites - {"build"}}
    write(path, kept | {(result.job.suite, result.job.title): (result.seconds, result.processor_seconds) for result in results})
    (folder / "test-times.tsv").write_text("".join(f"{name}\t{seconds:.2f}\n" for name, seconds in sorted(of_tests(results).items())))


def write_plan(folder: Path) -> None:
    recorded = read(folder / "times.tsv")
    suites = {suite for suite, _ in recorded}
    kept = {key: measured for key, measured in read(PLAN).items() if key[0] not in suites}
    write(PLAN, kept | {key: measured for key, measured in recorded.items() if measured[0] >= PLANNED_SECONDS_MIN})


def print_slowest(results: list[Result]) -> None:
    jobs = {f"{result.job.suite}\t{result.job.title}": result.processor_seconds for result in results}
    for head, seconds in (("most processor time", jobs), ("slowest tests", of_tests(results))):
        if seconds:
            print(head + ":")
        for name in sorted(seconds, key=seconds.__getitem__, reverse=True)[:SLOWEST_COUNT]:
            print(f"{seconds[name]:8.1f} s  {name.expandtabs(16)}")
