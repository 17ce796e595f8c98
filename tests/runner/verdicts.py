"""verdicts.py: what the exit code and the output of a job say about its tests."""

import dataclasses
import re

CANNOT_RUN = 77  # the exit code of a script that has found this out by itself, and said why
TIMED_OUT = 124


@dataclasses.dataclass
class Verdict:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)  # their names
    skips: list[str] = dataclasses.field(default_factory=list)  # their reasons
    note: str = ""

    def add(self, other: "Verdict") -> None:
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else "")


def find(pattern: str, output: str) -> list[str]:
    return re.findall(pattern, output, re.MULTILINE)


def checked(verdict: Verdict, code: int) -> Verdict:
    """A program that has ended badly, or has run no test, has failed whatever it says."""
    if code != 0 or verdict.passed + verdict.skipped == 0:
        verdict.failed = max(verdict.failed, 1)
        verdict.note = "ended after its time limit" if code == TIMED_OUT else f"exit code {code}"
    return verdict


def by_exit_code(code: int, output: str) -> Verdict:
    if code == CANNOT_RUN:
        return Verdict(skipped=1, skips=[output.strip().rpartition("\n")[2]])
    return checked(Verdict(passed=int(code == 0)), code)


def of_build(code: int, _output: str) -> Verdict:
    """It is no test, so only a failure counts."""
    return Verdict() if code == 0 else checked(Verdict(), code)


def by_closing_line(code: int, output: str) -> Verdict:
    if code == CANNOT_RUN:
        return by_exit_code(code, output)
    passed, failed = [(0, 0), *re.findall(r"(\d+) passed, (\d+) failed", output)][-1]
    return checked(Verdict(int(passed), int(failed), failures=find(r"^ *FAILED (.*)$", output)), code)


def of_cmocka(code: int, output: str) -> Verdict:
    """It prints TAP, perhaps for several groups, and says "not ok" of skipped tests too."""
    planned = sum(map(int, find(r"^1\.\.(\d+)$", output)))
    passed = len(find(r"^ok \d+ - ", output))
    failures = find(r"^not ok \d+ - (.*)$", output)
    skips = find(r"^(?:not )?ok \d+ # SKIP (.*)$", output)
    return checked(Verdict(passed, max(len(failures), planned - passed - len(skips)), len(skips), failures, skips), code)


def of_pytest(code: int, output: str) -> Verdict:
    closing = ["", *find(r"^=+ (\d+ (?:passed|failed|skipped|error).*) in [\d.]+s", output)][-1]
    counts = {word: int(count) for count, word in re.findall(r"(\d+) (passed|failed|skipped|error)", closing)}
    return checked(Verdict(counts.get("passed", 0), counts.get("failed", 0) + counts.get("error", 0), counts.get("skipped", 0),
                           find(r"^(?:FAILED|ERROR) (tests/.*)", output), find(r"^SKIPPED \[.*", output)), code)


def of_fuzzer(code: int, output: str) -> Verdict:
    inputs = find(r"stat::number_of_executed_units: (\d+)", output)
    return checked(Verdict(passed=int(code == 0 and bool(inputs)), note="".join(inputs[:1]) + " inputs"), code)
