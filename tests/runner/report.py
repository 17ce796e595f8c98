"""report.py: what the runner prints, and keeps in its logs."""

import collections
import os
import re
from pathlib import Path

from .jobs import Job, Result
from .verdicts import Verdict

LOGS = Path("build", "test-logs")
# For each suite, the skips that are not about the machine. Another suite runs these tests.
EXPECTED_SKIPS = {
    "cluster-tls": r"it speaks with nodes in its own way",
    "cluster-tsan": r"sanitizer",
    "unit-asan": r"^test_replica_allocations:",
    "unit-asan-short": r"^test_replica_allocations:",
}
TELLING_LINE = re.compile(r"^not ok|^# .*(error|Failure|not equal|is not)|Assertion|ERROR: |runtime error:|WARNING: Thread|^E  |error:")


def print_failure(output: str) -> None:
    """For whoever cannot see the logs: the telling lines, and then the end."""
    of_pytest = re.search(r"= (FAILURES|ERRORS) =", output)
    lines = output[of_pytest.start() if of_pytest else 0:].splitlines()
    last = 400 if of_pytest else 60
    telling = [line for line in lines[:-last] if TELLING_LINE.search(line)]
    for line in telling[:40] + (["..."] if telling else []) + lines[-last:]:
        print("    | " + line)


def fail_unexpected_skips(result: Result) -> None:
    expected = EXPECTED_SKIPS.get(result.job.suite)
    for reason in result.verdict.skips:
        if not (expected and re.search(expected, f"{result.job.title}: {reason}")):
            result.verdict.failures.append("not expected: " + reason)
            result.verdict.failed += 1


class Report:
    def __init__(self, jobs: list[Job]) -> None:
        self.jobs_count = len(jobs)
        self.results: list[Result] = []
        LOGS.mkdir(parents=True, exist_ok=True)
        for suite in {job.suite for job in jobs}:
            (LOGS / f"{suite}.log").write_text("")

    def add(self, result: Result) -> None:
        job, verdict = result.job, result.verdict
        if os.environ.get("TESTS_STRICT") == "1":
            fail_unexpected_skips(result)
        self.results.append(result)
        with open(LOGS / f"{job.suite}.log", "a") as log:
            log.write(f"$ {' '.join(job.command)}\n{result.output}")
        outcome = "done" if verdict == Verdict() else verdict
        print(f"[{len(self.results):3}/{self.jobs_count}] {job.suite:16}{job.title:50} {result.seconds:6.1f} s  {outcome}  {verdict.note}".rstrip())
        for reason in verdict.skips:
            print("    " + reason)
        if verdict.failed:
            print_failure(result.output)
        print(end="", flush=True)

    def close(self, seconds: float) -> Verdict:
        """Prints a line for each suite and each failure, and last the sum of all."""
        total, suites = Verdict(), collections.defaultdict(list)
        for result in self.results:
            suites[result.job.suite].append(result)
        for suite, results in sorted(suites.items()):
            verdict = Verdict()
            for result in results:
                verdict.add(result.verdict)
            total.add(verdict)
            print(f"== {suite}: {verdict} (its jobs took {sum(result.seconds for result in results):.0f} s, and "
                  f"{sum(result.processor_seconds for result in results):.0f} s of processor time; log in {LOGS}/{suite}.log)")
        print(f"all suites took {seconds:.0f} s")
        for result in self.results:
            if result.verdict.failed and result.seconds > 0:
                for failure in result.verdict.failures or [result.verdict.note]:
                    print(f"failed: {result.job.suite}: {result.job.title}: {failure}")
        print(total)
        return total
