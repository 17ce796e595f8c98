"""builds.py: the jobs that build what tests run."""

import os
import sys
from pathlib import Path

from .jobs import PROCESSORS, Job
from .verdicts import of_build

PYTHON = "/usr/bin/python3" if os.path.exists("/usr/bin/python3") else sys.executable
CHECKS_ALL = os.environ.get("CHECK_ALL") == "1"  # before a release
# Compilers, linkers and tests spend much of their time on page faults. This gives them huge pages, and a heap that never
# shrinks. Tests that measure memory do not get it.
MALLOC_SETTINGS = ("hugetlb=1", "trim_threshold=0x40000000", "mmap_threshold=0x2000000", "top_pad=0x400000")
FAST_HEAP = {"GLIBC_TUNABLES": ":".join("glibc.malloc." + setting for setting in MALLOC_SETTINGS)}
SMALL_HEAP = {"GLIBC_TUNABLES": "glibc.malloc.mmap_threshold=0x100000"}  # for tests that fork: each child would copy a large one
HUGE_PAGES = Job("huge pages", ["make", "build/huge_pages.so"], judge=of_build)
PRELOADED = str(Path(__file__).resolve().parents[2] / "build" / "huge_pages.so")
FAST_COMPILER = FAST_HEAP | ({} if set(PRELOADED) & set(" :") else {"LD_PRELOAD": PRELOADED})  # the loader splits at these
SANITIZERS = {
    # The last two only save page faults: ASan keeps its memory instead of returning it to the system.
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0:exitcode=66:clear_shadow_mmap_threshold=134217728:allocator_release_to_os_interval_ms=-1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
}


def make(title: str, variant: str, *targets: str) -> Job:
    return Job(title, ["make", f"-j{PROCESSORS}", "-k", "--no-print-directory", "V=" + variant, *targets], [HUGE_PAGES], of_build,
               FAST_COMPILER, is_background=True, lock=variant, expected_load=PROCESSORS)


PROGRAMS = make("kvd and kvcli", "release", "programs")
SIMULATOR = make("simulator", "release", "build/kvsim")
# Scripts that call make, or copy its objects, wait for this one. Then they find nothing half built.
TOOLS = make("tools of tests", "release", "all", "bench-programs", *("build/" + name for name in (
    "kvsim", "kvd-newer", "kvd-crashing", "kvd-small-nodes", "kvd-notes", "kvcli-notes", "kvcli-hasty",
    "applications/hiredis", "report/jumping_clock.so", "tests/test_storage_map_scrub")))
NEWER_REDIS = Job("newer Redis", ["make", "build/redis/redis-server"], judge=of_build)
LAST_RELEASE = Job("last release", [PYTHON, "-B", "tests/cluster/harness/earlier.py"], [HUGE_PAGES], of_build, FAST_COMPILER,
                   is_background=True, expected_load=PROCESSORS)
TSAN = make("tsan", "tsan", "build-tsan/kvd")
ASAN = make("asan", "asan", "unit-programs", "build-asan/kvsim")
# Its warnings, and the order in which it evaluates, are the same without the optimiser.
CLANG = make("clang", "clang", *(["all"] if CHECKS_ALL else ["OPTIMISE_clang=-O0", "DEBUG=", "program-warnings"]), "unit-warnings", "build-clang/kvsim")
FUZZERS = make("fuzzers", "fuzz", "fuzz-programs")
