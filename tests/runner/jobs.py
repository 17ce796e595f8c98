"""jobs.py: one queue for builds and tests.

The job with the most time ahead of it begins first: its own, and that of the jobs that wait for it. Jobs begin as long as their
expected load fits the processors, so tests that mostly wait run many at a time. Background jobs depend on no clock. They have a
low priority, and take what the others leave.
"""

import contextlib
import dataclasses
import os
import queue
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Generator

from .verdicts import TIMED_OUT, Verdict, by_exit_code

PROCESSORS = int(os.environ.get("JOBS") or max(2, os.cpu_count() or 2))
LOAD_MIN = 0.25  # of a processor: even a test that only waits starts its nodes
BACKGROUND_NICENESS = 7
BACKGROUND_SECONDS_MAX = 3600
CLEAN_UP_SECONDS = 15


@dataclasses.dataclass(eq=False)
class Job:
    title: str
    command: list[str]
    needs: list["Job"] = dataclasses.field(default_factory=list)
    judge: Callable[[int, str], Verdict] = by_exit_code
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    seconds_max: int = 1800
    is_background: bool = False
    lock: str = ""  # jobs with the same lock run one after the other
    suite: str = "build"
    expected_seconds: float = 0.0
    expected_load: float = 1.0  # in processors


@dataclasses.dataclass
class Result:
    job: Job
    verdict: Verdict
    output: str = ""
    seconds: float = 0.0
    processor_seconds: float = 0.0


class Process:
    """A job that runs. Its result goes into `results`."""

    def __init__(self, job: Job, results: "queue.Queue[Result]") -> None:
        self.job, self.results = job, results
        self.has_ended = threading.Event()
        self.is_late = False
        self.output = tempfile.TemporaryFile("w+", errors="replace")
        # A make above us keeps its variables and its job server for itself.
        inherited = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "V")}
        niceness = str(BACKGROUND_NICENESS if job.is_background else 0)
        self.begun = time.monotonic()
        self.child = subprocess.Popen(["nice", "-n", niceness, *job.command], env=inherited | job.environment, stdin=subprocess.DEVNULL,
                                      stdout=self.output, stderr=subprocess.STDOUT, start_new_session=True)
        # Linux may give each session the same share of the processors, however nice its processes are.
        with contextlib.suppress(OSError), open(f"/proc/{self.child.pid}/autogroup", "w") as group:
            group.write(niceness)
        threading.Thread(target=self.wait, daemon=True).start()
        threading.Thread(target=self.watch, daemon=True).start()

    def wait(self) -> None:
        _, status, usage = os.wait4(self.child.pid, 0)
        self.child.returncode = os.waitstatus_to_exitcode(status)
        self.has_ended.set()
        with self.output:
            self.output.seek(0)
            output = self.output.read()
        verdict = self.job.judge(TIMED_OUT if self.is_late else self.child.returncode, output)
        self.results.put(Result(self.job, verdict, output, time.monotonic() - self.begun, usage.ru_utime + usage.ru_stime))

    def watch(self) -> None:
        if not self.has_ended.wait(BACKGROUND_SECONDS_MAX if self.job.is_background else self.job.seconds_max):
            self.is_late = True
            end([self])

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.child.pid, number)


def end(processes: list[Process]) -> None:
    """First kindly, so that tests clean up."""
    for process in processes:
        process.send(signal.SIGINT)
    for process in processes:
        process.has_ended.wait(CLEAN_UP_SECONDS)
        process.send(signal.SIGKILL)


def with_needs(jobs: list[Job]) -> list[Job]:
    """Each job once, and behind those that it needs."""
    return list(dict.fromkeys(one for job in jobs for one in [*with_needs(job.needs), job]))


def longest_first(jobs: list[Job]) -> list[Job]:
    ahead = {job: job.expected_seconds for job in jobs}
    for job in reversed(with_needs(jobs)):
        for needed in job.needs:
            ahead[needed] += ahead[job]
    return sorted(jobs, key=lambda job: -ahead[job])


def load(job: Job) -> float:
    return job.expected_load if job.is_background else min(max(job.expected_load, LOAD_MIN), 1.0)


def choose(ready: list[Job], running: list[Job]) -> Job | None:
    """No job passes an earlier one that lacks room, or that one might be left for last."""
    locks = {job.lock for job in running if job.lock}
    for is_background in (False, True):
        first = next((job for job in ready if job.is_background == is_background and job.lock not in locks), None)
        if first and sum(load(job) for job in running if job.is_background == is_background) + load(first) / 2 <= PROCESSORS:
            return first
    return None


def run(jobs: list[Job]) -> Generator[Result, None, None]:
    """Yields the results as they come. `jobs` has all that they need. Closing the iterator ends what still runs."""
    waiting = longest_first(jobs)
    running: dict[Job, Process] = {}
    has_passed: dict[Job, bool] = {}
    results: queue.Queue[Result] = queue.Queue()
    try:
        while len(has_passed) < len(jobs):
            while job := choose([job for job in waiting if all(needed in has_passed for needed in job.needs)], list(running)):
                waiting.remove(job)
                if all(has_passed[needed] for needed in job.needs):
                    running[job] = Process(job, results)
                else:
                    results.put(Result(job, Verdict(failed=1, note="not run: what it needs has failed")))
            result = results.get()
            running.pop(result.job, None)
            has_passed[result.job] = not result.verdict.failed
            yield result
    finally:
        end(list(running.values()))
