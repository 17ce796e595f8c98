"""The runner lets no failure pass, and keeps the order that its queue promises."""

import pytest

from . import jobs, report, verdicts
from .jobs import Job


@pytest.mark.parametrize("judge, code, output, counts", [
    (verdicts.of_cmocka, 0, "1..2\nok 1 - a\nnot ok 2 # SKIP b\n", (1, 0, 1)),
    (verdicts.of_cmocka, 0, "1..3\nok 1 - a\n", (1, 2, 0)),
    (verdicts.of_cmocka, 66, "1..1\nok 1 - a\n", (1, 1, 0)),
    (verdicts.of_cmocka, 0, "", (0, 1, 0)),
    (verdicts.of_pytest, 1, "=== 1 failed, 2 passed, 3 errors in 1.0s ===", (2, 4, 0)),
    (verdicts.of_pytest, 2, "=== 2 passed in 1.0s ===", (2, 1, 0)),
    (verdicts.of_pytest, 5, "=== 2 deselected in 1.0s ===", (0, 1, 0)),
    (verdicts.by_closing_line, 0, "3 passed, 1 failed", (3, 1, 0)),
    (verdicts.by_closing_line, 0, "", (0, 1, 0)),
    (verdicts.by_exit_code, 77, "no root", (0, 0, 1)),
    (verdicts.of_build, 77, "", (0, 1, 0)),
    (verdicts.of_fuzzer, 0, "", (0, 1, 0)),
])
def test_tests_are_counted(judge, code, output, counts):
    verdict = judge(code, output)
    assert (verdict.passed, verdict.failed, verdict.skipped) == counts


def test_nothing_runs_behind_a_failed_build(tmp_path):
    test = Job("test", ["touch", str(tmp_path / "ran")], [Job("build", ["false"])])
    failed = {result.job.title: result.verdict.failed for result in jobs.run(jobs.with_needs([test, Job("other", ["true"])]))}
    assert failed == {"build": 1, "test": 1, "other": 0} and not list(tmp_path.iterdir())


def test_a_job_that_hangs_or_is_missing_fails():
    hangs = Job("hangs", ["env", "--default-signal=INT", "sleep", "60"], seconds_max=0.2)
    assert [result.verdict.failed for result in jobs.run([hangs, Job("missing", ["./no-such-program"])])] == [1, 1]


def test_what_long_jobs_need_comes_first():
    build, middle = Job("build", [], expected_seconds=1), Job("middle", [], expected_seconds=5)
    long = Job("long", [], [build], expected_seconds=9)
    assert jobs.longest_first([middle, long, build]) == [build, long, middle]


@pytest.mark.parametrize("settings, count", [({"expected_load": 0.01}, 8), ({}, 2), ({"lock": "one"}, 1)])
def test_jobs_begin_while_they_fit(monkeypatch, settings, count):
    monkeypatch.setattr(jobs, "PROCESSORS", 2)
    running = []
    while len(running) < 20 and (job := jobs.choose([Job("", [], **settings)], running)):
        running.append(job)
    assert len(running) == count


@pytest.mark.parametrize("suite, failed", [("cluster-tsan", 0), ("cluster-rest", 1)])
def test_only_expected_skips_pass_in_ci(suite, failed):
    result = jobs.Result(Job("", [], suite=suite), verdicts.by_exit_code(77, "not under a sanitizer"))
    report.fail_unexpected_skips(result)
    assert result.verdict.failed == failed
