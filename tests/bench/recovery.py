#!/usr/bin/python3
"""How fast a node recovers, on this disk and on a slow one. It needs root and FUSE.

figures.py measures this tree for the manual. As a program, this compares the tree with the last release. The older kvd then writes the
data once: sessions, a backup, and then overwrites that only its log and its archive have. Each kvd gets a copy, and they take turns.
"""
import argparse
import contextlib
import ctypes
import dataclasses
import os
import random
import select
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import sizing_example
from cost import SETTINGS, in_memory
from cost_data import DAY, POOL, Command, session, token
from cost_systems import PATIENCE_S, save, send  # it puts the harness of tests/cluster on the path
from loads import BenchError, Load, OwnLoadRunning, own_load, run_program
from manual_tables import Rows, Tables, as_table, release_of
from recovery_disks import Counts, Disk
from systems import Kvd, end_on_sigterm, raise_open_files

import archives
from earlier import LAST_RELEASE
from growing import Growing
from kvd_cluster import REPOSITORY, kvd_binary, server_environment, spawn, wait_until

ENTRY_COMMANDS = 4  # as clients without pipelines cause them
IN_FLIGHT = 200
ITEMS = 500  # of a collection
WRITES_MEANWHILE = 1000  # a second, while a node catches up
POLL_S = 0.05
IN_OPEN = 0x20
KEY, NUMBER = b"key:000000000000", b"999999999999"  # load.c replaces them
NO_CHECKPOINTS = {"write-buffer-bytes": "1GiB", "checkpoint-log-bytes": "1GiB", "checkpoint-replay-time": "600s"}
UNLIMITED = {"snapshot-rate": "64GiB"}
ADDITIONS: dict[str, Callable[[bytes, bytes], Command]] = {  # of a number and a text
    "ZADD": lambda number, text: (number, text), "HSET": lambda number, text: (number, text), "LPUSH": lambda _, text: (text,)}
DISKS = "local SSD", "cloud volume"
REPLAY, REBOOT, CATCHING_UP = "`kvd restore` replays an archive", "A node replays its log after a reboot", "A new node catches up"
COLD_WRITES = {"SET": "Clients send `SET EX`"} | {name: f"Clients send `{name}`" for name in ADDITIONS}
WRITES = REPLAY, REBOOT, CATCHING_UP, *COLD_WRITES.values()
COLD_BACKUP, LOADING = "`kvcli backup` reads data that is not cached", "`kvd restore` loads a backup"
SLOW_RATE, FAST_RATE = "50MiB", "200MiB"


@dataclasses.dataclass(frozen=True)
class Size:
    sessions: int
    overwrites: int
    collections: int  # of each type
    memory_mib: int
    seconds: float  # of what is bounded by time


FULL, QUICK = Size(1_800_000, 120_000, 5000, 256, 5), Size(150_000, 6000, 400, 64, 0.7)


@dataclasses.dataclass
class Measured:
    writes: float
    counts: Counts

    @property
    def rate(self) -> float:
        return self.writes / self.counts.seconds


@dataclasses.dataclass
class Results:
    """Of one kvd. A list has an item for each disk."""
    release: str
    writes: dict[str, list[Measured]] = dataclasses.field(default_factory=dict)
    megabytes: dict[str, list[float]] = dataclasses.field(default_factory=dict)  # a second
    cached_backups: dict[str, float] = dataclasses.field(default_factory=dict)  # MB a second, for each snapshot-rate that it accepts


def last_release() -> Path:
    """The folder with its programs, which are built once. Those of the tests are not optimised."""
    folder = Path(REPOSITORY, "build", "optimised-" + LAST_RELEASE)
    if not folder.exists():
        with tempfile.TemporaryDirectory(dir=folder.parent) as tree:
            run_program(["git", "-C", REPOSITORY, "archive", "-o", f"{tree}/sources.tar", LAST_RELEASE])
            run_program(["tar", "-x", "--touch", "-C", tree, "-f", f"{tree}/sources.tar"])
            run_program(["env", *(f"--unset={name}" for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "V", "B")), "make", "-C", tree, "-j2", "programs"], 3000)
            Path(tree, "kept").mkdir()
            for name in "kvd", "kvcli":
                shutil.copy(Path(tree, "build", name), Path(tree, "kept"))
            Path(tree, "kept").rename(folder)
    return folder


def set_session(key: bytes, value: int) -> Command:
    return b"SET", key, session(value % POOL), b"EX", DAY


def as_load(command: Command, keys: int, distribution: str = "uniform") -> Load:
    text = f"*{len(command)}\r\n" + "".join(f"${len(word)}\r\n{word.decode()}\r\n" for word in command)
    return Load("commands", IN_FLIGHT, keys=keys, distribution=distribution, commands=(text,))


def applied(node: Any) -> int:
    if not node.running:
        raise BenchError(f"a node ended with {node.process.returncode}: {node.last_log()[-2000:]}")
    return int((node.status(PATIENCE_S) or {}).get("applied_index", 0))


def checkpoints(node: Any) -> int:
    return int(Kvd.info(node)["checkpoints_total"])


def wait_for_entry(node: Any, index: int) -> None:
    wait_until(lambda: applied(node) >= index, PATIENCE_S, f"entry {index}", POLL_S)


@contextlib.contextmanager
def first_opening(path: str) -> Iterator[int]:
    """A descriptor that becomes readable when somebody opens the file."""
    library = ctypes.CDLL(None)
    watch = library.inotify_init1(os.O_CLOEXEC)
    try:
        assert library.inotify_add_watch(watch, path.encode(), IN_OPEN) >= 0
        yield watch
    finally:
        os.close(watch)


class Run:
    """Node 1 is the only voter. Each disk has a learner."""

    def __init__(self, cluster: Any, size: Size, build: str, before: Path | None) -> None:
        """`before` has the kvd and kvcli to compare with."""
        self.cluster, self.node, self.size, self.build = cluster, cluster.nodes[0], size, build
        self.directory, self.first_kvcli = Path(cluster.directory), Path(before or build, "kvcli")
        self.programs = [str(before / "kvd"), kvd_binary()] if before else [kvd_binary()]
        self.disks = [Disk(self.directory, is_slow) for is_slow in (False, True)]
        self.archive = self.directory / "archive"
        usual = min(range(POOL), key=lambda value: abs(len(session(value)) - 1200))
        self.overwrites = as_load(set_session(KEY, usual), size.sessions)
        self.last_index, self.digest = 0, ""

    # ---- the data ----

    def use(self, program: str, data: str) -> None:
        self.node.binary, self.node.directory = program, str(self.directory / f"{data}-{self.programs.index(program)}")

    def start(self, settings: dict[str, str] | None = None) -> None:
        self.node.start(settings)
        wait_until(lambda: applied(self.node) and self.cluster.leader(), PATIENCE_S, "the start", POLL_S)

    def stop(self) -> None:
        save(self.node)
        self.node.kill9()

    def overwrite(self) -> None:
        draw, before = random.Random(applied(self.node)), applied(self.node)
        with self.node.connect() as client:
            send(client, (set_session(b"key:%012d" % draw.randrange(self.size.sessions), draw.randrange(POOL)) for _ in range(self.size.overwrites)),
                 ENTRY_COMMANDS)
        commands = self.size.overwrites / (applied(self.node) - before)
        if not 0.9 < commands / ENTRY_COMMANDS < 1.1:
            raise BenchError(f"an entry has {commands:.1f} commands")

    def copy(self, data: str) -> None:
        for number in range(1, len(self.programs)):
            run_program(["cp", "-a", self.node.directory, str(self.directory / f"{data}-{number}")])

    def write_sessions(self) -> None:
        self.use(self.programs[0], "sessions")
        self.start()
        with self.node.connect() as client:
            send(client, (set_session(b"key:%012d" % key, key) for key in range(self.size.sessions)))
        self.stop()
        self.start(UNLIMITED | NO_CHECKPOINTS)
        archive = spawn([self.first_kvcli, "-c", self.node.address, "archive", self.archive], self.directory / "archive.log")
        wait_until(lambda: archives.files(self.archive, "backup"), PATIENCE_S, "the backup")
        before = checkpoints(self.node)
        self.overwrite()
        assert checkpoints(self.node) == before
        self.last_index, self.digest = archives.state(self.node)
        archive.terminate()
        assert archive.wait(PATIENCE_S) == 0
        self.node.kill9()
        self.copy("sessions")

    def write_collections(self) -> None:
        """In no order, so that neighbouring keys do not have neighbouring pages."""
        self.use(self.programs[0], "collections")
        self.start()
        with self.node.connect() as client:
            for name, addition in ADDITIONS.items():
                items = [word for item in range(ITEMS) for word in addition(b"%d" % (10 ** 11 + item * 10 ** 11 // ITEMS), token(item) + token(-item - 1))]
                keys = random.Random(1).sample(range(self.size.collections), self.size.collections)
                send(client, ((name.encode(), b"%s:key:%012d" % (name.encode(), key), *items) for key in keys), 10)
        self.stop()
        self.copy("collections")

    # ---- one measurement ----

    def restore(self, program: str, disk: Disk) -> tuple[float, Measured]:
        """The seconds until the backup is loaded, and the replay. That begins when the first file of the log is opened."""
        self.use(program, "restored")
        os.mkdir(self.node.directory)
        said = self.directory / "restore.log"
        said.write_text("")
        with disk.under(self.node, self.size.memory_mib), first_opening(archives.files(self.archive, "log")[0]) as opening:
            begun = time.monotonic()
            process = self.node.process = spawn([program, "restore", self.archive, "--data", self.node.directory, "--id", "1"], said,
                                                self.node.prefix, server_environment(said))
            while not select.select([opening], [], [], 1)[0]:
                assert process.poll() is None, said.read_text()
            loaded = disk.counts(process.pid)
            assert os.listdir(self.node.directory), "the log was opened before the backup was loaded"
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
            replay = disk.counts(process.pid).since(loaded)
            assert self.node.wait_exit() == 0 and self.digest in said.read_text(), said.read_text()
        shutil.rmtree(self.node.directory)
        return loaded.seconds - begun, Measured(self.size.overwrites, replay)

    def reboot(self, program: str, disk: Disk) -> Measured:
        """It makes no checkpoint, so the next start replays the same log."""
        self.use(program, "sessions")
        with disk.under(self.node, None):
            begun = Counts(time.monotonic(), 0, 0)
            self.node.start(NO_CHECKPOINTS)
            wait_for_entry(self.node, self.last_index)
            counts = disk.counts(self.node.process.pid).since(begun)
            assert self.node.status()["digest"] == self.digest and checkpoints(self.node) == 0
        return Measured(self.size.overwrites, counts)

    def backup_rate(self, seconds: float) -> float:
        """MB a second, of a backup that is ended after that time, but not before it has 10 MB. Its first byte starts the clock."""
        with subprocess.Popen([f"{self.build}/kvcli", "-c", self.node.address, "backup", "-"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            assert process.stdout is not None
            size, begun = len(os.read(process.stdout.fileno(), 1)), time.monotonic()
            while (time.monotonic() - begun < seconds or size < 10e6) and (piece := os.read(process.stdout.fileno(), 1 << 20)):
                size += len(piece)
            rate = size / 1e6 / (time.monotonic() - begun)
            if time.monotonic() - begun >= seconds:
                process.terminate()
            elif process.wait() != 0:
                raise BenchError(f"a backup ended with {process.returncode}")
        return rate

    def backups(self, program: str) -> dict[str, float]:
        self.use(program, "sessions")
        self.start({"snapshot-rate": SLOW_RATE})
        save(self.node)
        with in_memory(Path(self.node.directory).glob("map-*/data.mdb")):
            rates = {SLOW_RATE: self.backup_rate(self.size.seconds)}
            if self.node.command("CONFIG", "SET", "snapshot-rate", FAST_RATE) == "OK":
                rates[FAST_RATE] = self.backup_rate(PATIENCE_S)
        self.stop()
        return rates

    def cold_backup(self, program: str, disk: Disk) -> float:
        self.use(program, "sessions")
        with disk.under(self.node, self.size.memory_mib):
            self.start(UNLIMITED)
            return self.backup_rate(self.size.seconds)

    def cold(self, name: str, program: str, disk: Disk) -> Measured:
        """Each collection gets one more item."""
        self.use(program, "sessions" if name == "SET" else "collections")
        with disk.under(self.node, self.size.memory_mib):
            self.start()
            before = disk.counts(self.node.process.pid)
            if name == "SET":
                result = own_load(self.build, self.node.client_port, self.overwrites, seconds=self.size.seconds)
            else:
                command = (name.encode(), name.encode() + b":" + KEY, *ADDITIONS[name](NUMBER, token(ITEMS + disk.is_slow) * 2))
                result = own_load(self.build, self.node.client_port, as_load(command, self.size.collections, "sequential"), requests=self.size.collections)
            counts = disk.counts(self.node.process.pid).since(before)
            save(self.node)
        return Measured(result.requests, dataclasses.replace(counts, seconds=result.seconds))

    def catch_up(self, program: str) -> list[Measured]:
        """For each disk, a node that has its snapshot, and lacks the overwrites. The leader has memory enough, and this disk."""
        self.use(program, "sessions")
        self.start(UNLIMITED | {"log-tail-bytes": "1MiB"})
        wait_until(lambda: self.node.command("INCR", "writes") and self.node.status()["first_index"] > 1, 30, "a write that shortens the log")
        learners = self.cluster.nodes[1:]
        for learner in learners:
            learner.binary, learner.settings["join"] = program, f"{self.node.bus_host}:{self.node.bus_port}"
            self.cluster.tell("ADD", learner.id, f"{learner.bus_host}:{learner.bus_port}", "LEARNER")
            learner.start()
            wait_for_entry(learner, applied(self.node))
            assert "snapshot-installed" in learner.last_log()
            learner.kill9()
        assert self.node.command("CONFIG", "SET", "log-tail-bytes", "1GiB") == "OK"
        first = applied(self.node)
        self.overwrite()
        last, measured = applied(self.node), []
        for learner, disk in zip(learners, self.disks):
            with OwnLoadRunning(self.build, self.node.client_port, self.overwrites, rate=WRITES_MEANWHILE) as load, disk.under(learner, self.size.memory_mib):
                learner.start()
                wait_until(lambda: applied(learner) > first, PATIENCE_S, "the first entry")
                begun, before = applied(learner), disk.counts(learner.process.pid)
                wait_for_entry(learner, last)
                measured.append(Measured(self.size.overwrites * (last - begun) / (last - first), disk.counts(learner.process.pid).since(before)))
                assert "snapshot-installed" not in learner.last_log()
                load.check()
            shutil.rmtree(learner.directory)
        self.node.kill9()
        return measured

    # ---- all of them ----

    def measure(self) -> list[Results]:
        """For each kvd."""
        def turns(title: str) -> Iterator[tuple[Results, str, Disk]]:
            print(f"after {time.monotonic() - begun:.0f} s: {title}", file=sys.stderr, flush=True)
            return ((results, program, disk) for disk in self.disks for results, program in zip(found, self.programs))

        found, begun = [Results(release_of(program)) for program in self.programs], time.monotonic()
        self.write_sessions()
        backup_megabytes = os.path.getsize(archives.files(self.archive, "backup")[0]) / 1e6
        for results, program, disk in turns(REPLAY):
            seconds, replay = self.restore(program, disk)
            results.megabytes.setdefault(LOADING, []).append(backup_megabytes / seconds)
            results.writes.setdefault(REPLAY, []).append(replay)
        for results, program, disk in turns(REBOOT):
            results.writes.setdefault(REBOOT, []).append(self.reboot(program, disk))
        for results, program in zip(found, self.programs):
            results.cached_backups = self.backups(program)
        for results, program, disk in turns(COLD_BACKUP):
            results.megabytes.setdefault(COLD_BACKUP, []).append(self.cold_backup(program, disk))
        for name, title in COLD_WRITES.items():
            if name == next(iter(ADDITIONS)):
                self.write_collections()
            for results, program, disk in turns(title):
                results.writes.setdefault(title, []).append(self.cold(name, program, disk))
        for results, program in zip(found, self.programs):
            results.writes[CATCHING_UP] = self.catch_up(program)
        return found


def measure(is_quick: bool, build: str, before: Path | None = None) -> list[Results]:
    with Growing(3, 1, SETTINGS | {"checkpoint-idle": "60m"}) as cluster:
        return Run(cluster, QUICK if is_quick else FULL, build, before).measure()


# ---- the tables ----

def by_disk(title: str, found: list[Results], titles: Iterable[str], cells: Callable[[Results, str], list[str]]) -> Rows:
    """A column for each disk and kvd."""
    if len(found) == 1:
        yield f"{title} ({found[0].release})", *DISKS
    else:
        yield title, *(f"{disk}, {results.release}" for disk in DISKS for results in found)
    for row in titles:
        yield row, *(cell for of_disk in zip(*(cells(results, row) for results in found)) for cell in of_disk)


def tables(found: list[Results]) -> dict[str, Rows]:
    return {"recovery": by_disk("writes a second", found, WRITES, lambda results, row: [f"{round(one.rate, -1):,.0f}" for one in results.writes[row]]),
            "waits": by_disk("waits for each write", found, WRITES,
                             lambda results, row: [f"{one.counts.waits / one.writes:.2f}" for one in results.writes[row]]),
            "backups": by_disk("MB a second", found, (COLD_BACKUP, LOADING), lambda results, row: [f"{rate:,.0f}" for rate in results.megabytes[row]]),
            "snapshot-rate": [("`snapshot-rate`", *(f"MB a second ({results.release})" for results in found)),
                              *((f"`{limit}`", *(f"{results.cached_backups[limit]:,.0f}" if limit in results.cached_backups else "refused"
                                                 for results in found)) for limit in (SLOW_RATE, FAST_RATE))]}


def for_manual(results: Results) -> Tables:
    applying, replaying = ([one.rate for one in results.writes[title]] for title in (CATCHING_UP, REPLAY))
    return tables([results]) | {"times": sizing_example.times(results.megabytes[COLD_BACKUP], results.megabytes[LOADING], applying, replaying)}


def comparison(found: list[Results]) -> list[Rows]:
    return [*tables(found).values(),
            by_disk("waits for each page that is read", found, (COLD_WRITES[name] for name in ADDITIONS),
                    lambda results, row: [f"{one.counts.waits / one.counts.pages:.2f}" for one in results.writes[row]])]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="does it run? The figures mean nothing")
    parser.add_argument("--directory", default="/var/tmp", help="for the data: a disk with 50 GB of room")
    parser.add_argument("--build", default=os.path.join(REPOSITORY, "build"), help="where kvd, kvcli and bench/load are")
    parser.add_argument("--before", type=Path, metavar="FOLDER", help="a kvd and a kvcli, instead of those of the last release")
    options = parser.parse_args()
    build, before = os.path.abspath(options.build), (options.before or last_release()).resolve()
    os.environ["KVD_BINARY"] = f"{build}/kvd"
    kvd_binary()  # the harness copies it once, which must not be into the folder of the data
    end_on_sigterm()
    raise_open_files()
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory) as directory:
        os.environ["KVD_TEST_DIR"] = directory
        print(*map(as_table, comparison(measure(options.quick, build, before))), sep="\n", end="")


if __name__ == "__main__":
    main()
