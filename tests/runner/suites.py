"""suites.py: the jobs of each suite. tests/README.md says why some tests run more than once."""

import dataclasses
import functools
import os
import re
from collections.abc import Callable
from pathlib import Path

from . import builds, simulations
from .builds import PROGRAMS, TOOLS
from .jobs import Job
from .report import LOGS
from .verdicts import by_closing_line, by_exit_code, of_cmocka, of_fuzzer, of_pytest

FUZZ_SECONDS = 10 if builds.CHECKS_ALL else 5
SHORT_FUZZERS = {"fuzz_json": 1, "fuzz_rdb_module": 1}  # seconds; `make fuzz` gives them the full time
MEASURES_MEMORY = re.compile("resident|anonymous_bytes|rss|statm|mallinfo|control_groups|RLIMIT|prlimit", re.IGNORECASE)
FORKS = re.compile(r"flipped_bit\.h|disk_faults\.h|= fork\(\)")
STRUCTURE_CHECKS = ("check-structure", "check-links", "check-manual-tables", "check-mutants")
SHORT_CLUSTER_TESTS = {"failover", "protocol", "blocking", "against_redis", "streams_against_redis", "membership", "restart"}
LONG_APPLICATIONS = {"asynq_suite", "client_side_caches", "consumer_groups", "stream_suites", "collections", "first_programs", "messages",
                     "python_redis_lock", "module_suites", "outages"}
# These take a second or more. `make test` leaves them out, and CI runs them under the sanitizers.
LONG_UNIT_TESTS = {
    "bus", "client_cluster_client", "collections_equal_hashes", "commands_compression", "commands_glob", "commands_item_limits",
    "commands_streams", "connection", "disk_snapshot", "disk_space", "entries_apply", "entries_persist", "every_setting", "every_state",
    "members_forced_cluster", "members_formation", "members_membership", "members_priorities", "scripts_heap", "scripts_limits",
    "session_cold_reads", "session_dispatch", "session_large_things", "session_patience", "session_polling", "session_sent_scripts",
    "session_ticket_reports", "session_tickets", "session_transaction", "storage_crash", "storage_install_faults", "storage_kept_files",
    "storage_log_journal", "storage_log_scrub", "storage_map_scrub", "storage_map_snapshot", "storage_outdated_rows", "storage_page_tail",
}
# These repeat their steps with many seeds, sizes or moments. CI runs them without sanitizers, unless it checks a release.
REPEATING_UNIT_TESTS = {
    "entries_copied_bytes", "entries_proposal_pace", "lost_disks", "members_story", "members_versions", "raft_cluster", "replica_torn_disk",
    "commands_damaged_map", "storage_damaged_log",
    "scripts_store", "session_large_writes", "storage_install_crash", "storage_map_model", "storage_power_cut", "storage_space",
}


def files(folder: str, ending: str = "py") -> list[Path]:
    return sorted(Path("tests", folder).rglob("test_*." + ending))


def topic(path: Path) -> str:
    return path.stem.removeprefix("test_")


def heap_for(path: Path) -> dict[str, str]:
    text = path.read_text()
    if MEASURES_MEMORY.search(text):
        return {}
    return builds.SMALL_HEAP if FORKS.search(text) else {**builds.FAST_HEAP, "PYTHONMALLOC": "malloc"}


# ---- unit tests and fuzzers ----

@functools.cache
def unit_sources() -> dict[str, Path]:
    return {path.stem: path for path in files("unit", "c")}


def cmocka(program: str, build: Job) -> Job:
    name = os.path.basename(program)
    environment = {"CMOCKA_MESSAGE_OUTPUT": "tap", **builds.SANITIZERS, **heap_for(unit_sources()[name])}
    return Job(name, [program], [build], of_cmocka, environment, seconds_max=900)


def topics_without(left_out: set[str]) -> set[str]:
    return set(map(topic, unit_sources().values())) - left_out


def unit(topics: set[str], *built_first: Job) -> list[Job]:
    programs = [f"build/tests/test_{name}" for name in sorted(topics)]
    build = builds.make("unit tests", "release", *programs)
    build.needs += built_first
    return [cmocka(program, build) for program in programs]


def unit_asan(topics: set[str]) -> list[Job]:
    return [cmocka(f"build-asan/tests/test_{name}", builds.ASAN) for name in sorted(topics)]


def unit_bit_flips() -> list[Job]:
    """A crash counts as damage that was found, and so would a sanitizer's report."""
    return [cmocka("build/tests/test_storage_map_scrub", TOOLS)]


def fuzz() -> list[Job]:
    """They run for a fixed time, so in the background they would try fewer inputs."""
    options = ["-seed=1", "-max_len=20000", "-print_final_stats=1", f"-artifact_prefix={LOGS}/"]
    return [Job(path.stem, [f"build-fuzz/fuzz/{path.stem}", f"-max_total_time={SHORT_FUZZERS.get(path.stem, FUZZ_SECONDS)}", *options],
                [builds.FUZZERS], of_fuzzer, seconds_max=FUZZ_SECONDS + 120)
            for path in sorted(Path("tests", "fuzz").glob("fuzz_*.c"))]


# ---- checks of the code and the manual ----

def compile_variants() -> list[Job]:
    variants = [builds.TSAN, builds.ASAN, builds.CLANG, builds.FUZZERS]
    for build in variants:
        build.judge = by_exit_code  # here a build counts as a test
    return variants


def structure() -> list[Job]:
    return [*(Job(name, ["tests/" + name], [PROGRAMS]) for name in STRUCTURE_CHECKS), *pytest(files("runner"), [])]


def lint() -> list[Job]:
    return [Job("check-lint", ["tests/check-lint"], environment=builds.FAST_HEAP, is_background=True)]


def scripts() -> list[Job]:
    arguments = {"check_raft_symbols.sh": ["build/libraft.a"], "check_no_fork.sh": ["build/kvd"]}
    paths = sorted([*Path("tests", "unit").glob("*.sh"), *Path("tests").glob("check-*")])
    return [Job(path.name, [*([] if os.access(path, os.X_OK) else ["sh"]), str(path), *arguments.get(path.name, [])], [TOOLS])
            for path in paths if path.name not in ("check-lint", *STRUCTURE_CHECKS)]


# ---- real processes ----

def pytest(paths: list[Path], needs: list[Job], *options: str, **environment: str) -> list[Job]:
    command = [builds.PYTHON, "-B", "-m", "pytest", "-p", "no:cacheprovider", "-rfEs", "--tb=short", "-v", "--color=no", "--durations=0", *options]
    return [Job("/".join(path.parts[-2:]), [*command, str(path)], needs + ([builds.LAST_RELEASE] if "LAST_RELEASE" in path.read_text() else []),
                of_pytest, {"COLUMNS": "300", **heap_for(path), **environment}) for path in paths]


def at_most(rounds: int) -> str:
    return str(min(rounds, int(os.environ.get("KVD_TEST_ROUNDS", rounds))))


def cluster_short() -> list[Job]:
    return pytest([path for path in files("cluster") if topic(path) in SHORT_CLUSTER_TESTS], [PROGRAMS], KVD_TEST_ROUNDS="1")


def cluster(paths: list[Path]) -> list[Job]:
    return pytest(paths, [TOOLS, builds.NEWER_REDIS], KVD_TEST_NEWER_REDIS=os.path.abspath("build/redis/redis-server"))


def cluster_rest() -> list[Job]:
    """A file of cluster-short runs again only if it has more rounds here."""
    return cluster([path for path in files("cluster") if topic(path) not in SHORT_CLUSTER_TESTS or "rounds(" in path.read_text()])


def marked(mark: str, needs: list[Job], **environment: str) -> list[Job]:
    return pytest([path for path in files("cluster") if "pytest.mark." + mark in path.read_text()], needs, "-m", mark, **environment)


def applications() -> list[Job]:
    """Only the clients that other tests need too. `make applications` runs all."""
    return pytest([path for path in files("applications") if topic(path) not in LONG_APPLICATIONS], [TOOLS],
                  "-k", "(redis-py or hiredis or RQ-lose or killed-leader or dev_faults) and not (cutoffs or oneport)",
                  KVD_TEST_ROUNDS=at_most(6), KVD_TEST_JOBS="100")


def deploy(name: str, *needs: Job) -> list[Job]:
    return [Job(name, ["deploy/" + name], list(needs), by_closing_line, seconds_max=2400)]


@dataclasses.dataclass
class Suite:
    name: str
    what: str
    make_jobs: Callable[[], list[Job]]

    def jobs(self) -> list[Job]:
        jobs = self.make_jobs()
        for job in jobs:
            job.suite = self.name
        return jobs


SHORT = [
    Suite("structure", "the layout of the code; the manual's links and tables; this runner", structure),
    Suite("cluster-short", "three real processes: failovers, restarts, and replies beside those of Redis", cluster_short),
    Suite("unit-short", "unit tests, without the longest", lambda: unit(topics_without(LONG_UNIT_TESTS | REPEATING_UNIT_TESTS), PROGRAMS)),
    Suite("simulator-short", "whole replicas in a world that a seed decides", simulations.short),
]
REST = [
    Suite("compile", "everything compiles with clang and for sanitizers without a warning", compile_variants),
    Suite("lint", "linters", lint),
    Suite("scripts", "the format of the code, the core's symbols, the manual's commands", scripts),
    Suite("cluster-rest", "three real processes and faults: what cluster-short leaves out", cluster_rest),
    Suite("cluster-tls", "a selection of them by TLS", lambda: marked("tls", [PROGRAMS], KVD_TEST_TLS="yes", KVD_TEST_ROUNDS="1")),
    Suite("cluster-tsan", "a selection of them under the thread sanitizer",
          lambda: marked("tsan", [PROGRAMS, builds.TSAN], KVD_BINARY="build-tsan/kvd", KVD_TEST_ROUNDS=at_most(2))),
    Suite("clients", "real Redis clients and kvcli", lambda: pytest(files("clients"), [PROGRAMS])),
    Suite("page", "the page that shows a cluster, in a browser", lambda: pytest(files("page"), [PROGRAMS])),
    Suite("applications", "clients on the plain listener, and by TLS, through failovers", applications),
    Suite("systemd", "the unit of deploy/: its filter of system calls", lambda: deploy("test-systemd", PROGRAMS)),
    Suite("docker", "the containers of deploy/", lambda: deploy("test-compose")),
    Suite("unit-bit-flips", "unit tests that flip the bits of a data file", unit_bit_flips),
    Suite("unit-repeating", "unit tests with many seeds, sizes or moments", lambda: unit(REPEATING_UNIT_TESTS, TOOLS)),
    Suite("unit-asan-short", "the other unit tests under the sanitizers",
          lambda: unit_asan(topics_without(set() if builds.CHECKS_ALL else REPEATING_UNIT_TESTS))),
    Suite("simulator", "more seeds, some mutants, and checks of the simulator itself", simulations.rest),
    Suite("fuzz", "fuzzers of the parsers, a few seconds each", fuzz),
]
ALL = [
    *SHORT,
    *REST,
    Suite("unit", "all unit tests, without sanitizers", lambda: unit(topics_without(set()))),
    Suite("unit-asan", "all unit tests under address, leak and undefined-behaviour sanitizers", lambda: unit_asan(topics_without(set()))),
    Suite("cluster", "all tests of three real processes", lambda: cluster(files("cluster"))),
]
