"""long_runs.py: the suites of tests/run that CI leaves out. Each has a make target, and shows its output as it comes.

The Makefile's head names their variables, which arrive in the environment. A step that fails ends the suite.
"""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

TREE = Path(__file__).resolve().parent.parent
BUILD = TREE / os.environ.get("BUILD", "build")
GO = os.environ.get("GO") or shutil.which("go", path="/usr/local/go/bin") or "go"
PYTEST = ("/usr/bin/python3", "-B", "-m", "pytest", "-p", "no:cacheprovider", "--tb=short")
PROGRAMS = TREE / "tests" / "applications" / "programs"
QUEUE_TESTS = [f"tests/applications/test_{name}.py" for name in ("lost_replies", "consumer_groups", "queues", "asynq_suite")]
STREAM_SUITES, MODULE_SUITES = (f"tests/applications/test_{name}_suites.py" for name in ("stream", "module"))
OUTAGES = "tests/applications/test_outages.py"
OWN_NETWORK = ("unshare", "--net", "--map-root-user", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
DISK_FAULTS = [f"tests/proofs/test_{name}.py" for name in ("disk_faults", "failing_calls", "full_btrfs", "full_disks")]
TROUBLES, PROFILE = (f"tests/proofs/test_{name}.py" for name in ("troubles", "profile"))
LARGE, MIGRATION, RANDOM_MOVES = (f"tests/proofs/test_{name}.py" for name in ("large_things", "migration", "random_moves"))
RESTORE_MODEL = [f"tests/cluster/backup/test_restore_model_{name}.py" for name in ("manual", "script", "archive", "mixed")]
EXTRAS_MODEL = "tests/proofs/test_restore_model_extras.py"
CHART_TOOLS = os.environ.get("CHART_TOOLS", str(TREE / "build" / "chart-tools"))
VERSIONS = "redis-6.0 redis-7.0 redis-8.0 redis-8.6 valkey-8.1 valkey-9.1"


def step(*words: str | Path, folder: Path = TREE, **variables: str) -> None:
    subprocess.run([str(word) for word in words], cwd=folder, env={**os.environ, **variables}, check=True)


def prepare(packages: str, *targets: str) -> None:
    step("tests/install-packages", packages)
    if targets:
        step("make", "--no-print-directory", "-j2", *targets)


def pytest(*words: str, inside: tuple[str, ...] = (), **variables: str) -> None:
    step(*inside, *PYTEST, *words, *shlex.split(os.environ.get("PYTEST", "")), folder=TREE, **variables)


def server(version: str) -> str:
    path = BUILD / version / (version.partition("-")[0] + "-server")
    if not path.exists():
        step("tests/get-server", version, BUILD)
    return str(path)


def newer_redis() -> str:
    return os.path.abspath(os.environ.get("NEWER_REDIS") or server("redis"))


def build_go(name: str, *words: str) -> None:
    step(GO, *words[:-1], "-o", f"{BUILD}/applications/", *words[-1].split(), folder=PROGRAMS / name)


def applications() -> None:
    """clients and libraries of several languages, through 20 failovers"""
    prepare("applications", "programs", os.path.relpath(BUILD / "applications" / "hiredis", TREE))
    build_go("go", "build", "./...")
    step(GO, "install", "github.com/oauth2-proxy/oauth2-proxy/v7@v7.15.6", GOBIN=f"{BUILD}/applications")
    pytest("-v", "tests/applications", *(f"--ignore={path}" for path in (*QUEUE_TESTS, STREAM_SUITES, MODULE_SUITES, OUTAGES)))


def queues() -> None:
    """job queues through failovers, and asynq's own tests"""
    prepare("queues", "programs")
    build_go("asynq", "build", ".")
    pytest("-vs", *QUEUE_TESTS, GO=GO, KVD_TEST_JOBS=os.environ.get("JOBS", "10000"))


def outages() -> None:
    """libraries with their default settings, through outages at a gateway"""
    prepare("outages", "programs")
    build_go("go", "build", "./goredis")
    build_go("asynq", "build", ".")
    pytest("-vs", OUTAGES)


def stream_suites() -> None:
    """the stream tests of go-redis, redis-py and centrifuge, in a network of their own"""
    prepare("stream-suites", "programs")
    build_go("suites", "test", "-c", "-vet=off", "-tags", "integration", "github.com/centrifugal/centrifuge github.com/redis/go-redis/v9")
    pytest("-vs", STREAM_SUITES, inside=OWN_NETWORK, KVD_TEST_OWN_NETWORK="1", KVD_TEST_NEWER_REDIS=newer_redis())


def module_suites() -> None:
    """the JSON and Bloom filter tests of go-redis, rueidis and redis-py, in a network of their own"""
    prepare("stream-suites", "programs")
    build_go("suites", "test", "-c", "-vet=off", "github.com/redis/rueidis/rueidiscompat github.com/redis/go-redis/v9")
    pytest("-vs", MODULE_SUITES, inside=OWN_NETWORK, KVD_TEST_OWN_NETWORK="1")


def proofs() -> None:
    """failovers, little memory, cold data"""
    prepare("test", "programs", "build/kvcli-hasty")
    pytest("-vs", "tests/proofs", *(f"--ignore={path}" for path in (MIGRATION, LARGE, *DISK_FAULTS, TROUBLES, PROFILE, EXTRAS_MODEL)))


def disk_faults() -> None:
    """faults and old pages in the files of one node, and with real servers; system calls that fail; full disks with Btrfs"""
    programs = ["build/tests/test_commands_damaged_map", "build/tests/test_storage_damaged_log"]
    prepare("disk-faults", "programs", *programs)
    for program in programs:
        step(program, KVD_TEST_FAULTS="5000", TMPDIR="/dev/shm")
    pytest("-vs", *DISK_FAULTS)


def troubles() -> None:
    """kvcli top and the web UI name planted troubles"""
    prepare("test", "programs", "bench-programs")
    pytest("-vs", TROUBLES)


def advice() -> None:
    """the advice of kvcli status and kvcli check ends the trouble"""
    prepare("test", "programs", "bench-programs", "build/kvd-newer")
    pytest("-v", "tests/advice")


def report() -> None:
    """kvd, Valkey and etcd under faults; writes docs/fault-report.md"""
    prepare("report")
    step("tests/report/prepare", "all")
    step("build/report/report", *shlex.split(os.environ.get("REPORT", "")), "all")


def figures() -> None:
    """measures the figures of the manual, beside Debian's newest Valkey, and writes their tables"""
    prepare("package")
    prepare("bench", "V=package", "programs", "bench-programs")
    server("redis")
    step("tests/get-server", "valkey", BUILD / "newest", DEBIAN_RELEASE=os.environ.get("DEBIAN_RELEASE", "sid"))
    words = shlex.split(os.environ.get("FIGURES", ""))
    if "--quick" not in words and not (BUILD / "etcd" / "etcd").exists():
        step("tests/bench/build-etcd", PATH=f"{Path(GO).parent}:{os.environ['PATH']}", CGO_ENABLED="0")
    etcd = ("--etcd", str(BUILD / "etcd" / "etcd")) if (BUILD / "etcd" / "etcd").exists() else ()
    step("tests/bench/figures.py", "--valkey", BUILD / "newest" / "valkey" / "valkey-server", *etcd, *words,
         KVD_BINARY=str(TREE / "build-package" / "kvd"))  # the harness takes the kvcli beside it


def demo() -> None:
    """one counter and one partition, on Valkey and on kvd"""
    prepare("demo")
    step("tests/report/prepare", "demo")
    step("build/report/report", "demo")


def large() -> None:
    """large values, reads and results, beside Redis"""
    prepare("test", "programs")
    pytest("-qs", LARGE)


def migration() -> None:
    """imports at full size, and Sidekiq there and back"""
    prepare("queues", "programs")
    if os.environ.get("SAMPLES"):
        os.environ["KVD_TEST_SAMPLES"] = os.environ["SAMPLES"]
    pytest("-vs", MIGRATION, KVD_TEST_NEWER_REDIS=newer_redis())


def upgrades() -> None:
    """upgrades from every release, not only the last one"""
    prepare("test", "programs", "build/kvd-newer")
    step("/usr/bin/python3", "-B", "tests/cluster/harness/earlier.py", "--all")
    files = sorted(str(path) for path in TREE.glob("tests/cluster/*/test_*.py") if "oldest_releases" in path.read_text())
    pytest("-v", *files, KVD_TEST_LONG="1")


def move_versions() -> None:
    """the tests of migration with six servers as the source, and then random commands and failures"""
    prepare("test", "programs")
    for version in os.environ.get("VERSIONS", VERSIONS).split():
        print(version, flush=True)
        pytest("-q", "-rs", "tests/cluster/move", KVD_TEST_SOURCE=server(version), KVD_TEST_NEWER_REDIS=server(version))
        pytest("-qs", RANDOM_MOVES, KVD_TEST_SOURCE=server(version))


def with_newer_redis() -> None:
    """streams, migrations and fields that expire, beside Redis 8"""
    prepare("test", "programs")
    pytest("-v", *(f"tests/cluster/commands/test_{name}_against_redis.py" for name in ("field_times", "streams")), "tests/cluster/move",
           KVD_TEST_NEWER_REDIS=newer_redis())


def soak_redis() -> None:
    """random requests with new seeds, to kvd and to Redis"""
    prepare("test", "programs")
    os.environ.update(KVD_BINARY=f"{BUILD}/kvd", KVD_TEST_SEED="new", KVD_TEST_NEWER_REDIS=newer_redis())
    compared = [str(path) for path in sorted((TREE / "tests" / "cluster").rglob("test_*against_redis.py"))]
    end = time.monotonic() + 60 * float(os.environ.get("MINUTES", "30"))
    while time.monotonic() < end:
        pytest("-q", "tests/cluster/commands/test_together_against_redis.py", KVD_TEST_LONG="10")
        pytest("-q", *compared, "tests/cluster/sessions/test_blocking.py", "tests/cluster/commands/test_scripts.py")


def monitoring() -> None:
    """a Prometheus watches real clusters: does each alert fire?"""
    prepare("monitoring", "programs")
    pytest("-v", "tests/monitoring")


def bucket() -> None:
    """backups in an S3 server that is down, slow or damaged, and the loss of all machines"""
    prepare("monitoring", "programs")
    step(GO, "install", "github.com/johannesboyne/gofakes3/cmd/gofakes3@v1.4.0", GOBIN=f"{BUILD}/bucket", CGO_ENABLED="0")
    pytest("-vs", "tests/bucket", KVD_TEST_GOFAKES3=f"{BUILD}/bucket/gofakes3")


def find_planted_restore_faults() -> None:
    """Each patch goes into a copy of the tree. The seeds of CI must fail there, and for a broken rule."""
    with tempfile.TemporaryDirectory() as directory:
        copy = Path(directory)
        step("cp", "-a", "Makefile", "client", "deploy", "raft", "server", "storage", "tests", copy)
        for patch in sorted(TREE.glob("tests/cluster/backup/planted/*.patch")):
            step("git", "apply", patch, folder=copy)
            step("make", "-s", "-j2", "programs", "V=release", "say=", "OPTIMISE_release=-O0", "LTO=", "DEBUG=", folder=copy)
            result = subprocess.run([*PYTEST, "-qx", "--show-capture=no", *RESTORE_MODEL], cwd=copy, capture_output=True, text=True, check=False,
                                    env={**os.environ, "KVD_BINARY": f"{copy}/build/kvd", "KVD_TEST_SEED": ""})
            fault = re.search(r"^E +restore_checks\.Fault: (.*)", result.stdout, re.MULTILINE)
            print(f"{patch.stem}: {fault[1] if fault else 'NOT FOUND'}", flush=True)
            if not fault:
                print(result.stdout, result.stderr)
                raise subprocess.CalledProcessError(1, result.args)
            step("git", "apply", "--reverse", patch, folder=copy)


def restore_model() -> None:
    """random histories of backups and mishaps: they must find three planted faults, and then none with new seeds"""
    prepare("test", "programs", "build/kvcli-hasty")
    os.environ["KVD_BINARY"] = f"{BUILD}/kvd"
    pytest("-q", *RESTORE_MODEL, EXTRAS_MODEL)
    find_planted_restore_faults()
    end = time.monotonic() + 60 * float(os.environ.get("MINUTES", "30"))
    while time.monotonic() < end:
        pytest("-q", *RESTORE_MODEL, EXTRAS_MODEL, KVD_TEST_SEED="new")


def package() -> None:
    """the Debian package, in fresh systems of Debian 12 and 13"""
    prepare("test-package")
    pytest("-v", "tests/package")


def profile() -> None:
    """the package's program, which has a profile: beside one without, and in the tests of whole clusters"""
    prepare("package", "V=package", "programs", "build-package/kvd-newer", "build-package/kvd-notes", "build-package/kvcli-notes")
    prepare("test", "programs")
    pytest("-v", PROFILE)
    step("tests/run", "cluster", KVD_BINARY="build-package/kvd")


def docker() -> None:
    """the commands of the page on Docker, in the image that the first step builds"""
    prepare("test")
    step("deploy/test-compose")
    step("deploy/test-compose", "--install")


def installs() -> None:
    """a stranger tries each way to install, and Compose is upgraded from the last release"""
    prepare("test-installs", "programs", f"{CHART_TOOLS}/helm")
    step("tests/kubernetes/make-images")
    pytest("-v", "tests/installs", KVD_TEST_CHART_TOOLS=CHART_TOOLS)


def chart() -> None:
    """each option of the Helm chart, before Kubernetes' API server"""
    prepare("chart", f"{CHART_TOOLS}/kinds")
    pytest("-q", "tests/chart", KVD_TEST_CHART_TOOLS=CHART_TOOLS)


def kubernetes() -> None:
    """the chart under load, on a Kubernetes of four machines"""
    prepare("kubernetes")
    step("tests/kubernetes/isolated", "true")  # before the long builds
    prepare("kubernetes", f"{CHART_TOOLS}/coredns")
    images = f"{CHART_TOOLS}/images.tar"
    step("tests/kubernetes/make-images", images)
    pytest("-vs", "tests/kubernetes", inside=("tests/kubernetes/isolated", "tests/kubernetes/machines.py", CHART_TOOLS, images))


LONG_RUNS: dict[str, Callable[[], None]] = {
    "applications-all": applications, "queues": queues, "stream-suites": stream_suites, "proofs": proofs, "large": large,
    "disk-faults": disk_faults, "troubles": troubles, "upgrades": upgrades, "migration": migration, "report": report, "demo": demo,
    "module-suites": module_suites, "restore-model": restore_model, "advice": advice, "outages": outages,
    "move-versions": move_versions, "newer-redis": with_newer_redis, "soak-redis": soak_redis, "bucket": bucket, "figures": figures,
    "monitoring": monitoring, "test-package": package, "test-profile": profile,
    "test-docker": docker, "test-installs": installs, "test-chart": chart, "test-kubernetes": kubernetes}


def run(name: str) -> int:
    try:
        LONG_RUNS[name]()
    except subprocess.CalledProcessError as error:
        return max(error.returncode, 1)
    except KeyboardInterrupt:
        return 130
    return 0
