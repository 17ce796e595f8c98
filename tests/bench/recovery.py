"""recovery.py: the manual's table of recovery: this tree beside the last release, on this disk and on a slow one. It needs root.

The release writes the data once: sessions, a backup, and then overwrites that only its log and its archive have. Each program gets a
copy. They take turns within each row.
"""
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
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cost import SETTINGS, Rows, in_memory
from cost_data import DAY, POOL, Command, session, token
from cost_systems import PATIENCE_S, save, send  # it puts the harness of tests/cluster on the path
from loads import BenchError, Load, OwnLoadRunning, own_load, run_program
from recovery_disks import Counts, Disk
from systems import Kvd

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
REPLAY, LOADING = "`kvd restore` replays an archive", "Before that it loads the backup, in MB/s"
COLD_BACKUP, CATCHING_UP = "A cold backup without a limit, in MB/s", "A new node catches up"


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

    def __init__(self, cluster: Any, size: Size, build: str) -> None:
        self.cluster, self.node, self.size, self.build = cluster, cluster.nodes[0], size, build
        self.directory, self.release = Path(cluster.directory), last_release()
        self.programs = [str(self.release / "kvd"), kvd_binary()]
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
        run_program(["cp", "-a", self.node.directory, str(self.directory / f"{data}-1")])

    def write_sessions(self) -> None:
        self.use(self.programs[0], "sessions")
        self.start()
        with self.node.connect() as client:
            send(client, (set_session(b"key:%012d" % key, key) for key in range(self.size.sessions)))
        self.stop()
        self.start(UNLIMITED | NO_CHECKPOINTS)
        archive = spawn([self.release / "kvcli", "-c", self.node.address, "archive", self.archive], self.directory / "archive.log")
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

    def backups(self, program: str) -> tuple[str, str]:
        self.use(program, "sessions")
        self.start({"snapshot-rate": "50MiB"})
        save(self.node)
        with in_memory(Path(self.node.directory).glob("map-*/data.mdb")):
            slow = self.backup_rate(self.size.seconds)
            fast = self.backup_rate(PATIENCE_S) if self.node.command("CONFIG", "SET", "snapshot-rate", "200MiB") == "OK" else None
        self.stop()
        return f"{slow:,.0f}", f"{fast:,.0f}, in {slow / fast:.2f} of the time" if fast else "refused"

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

    # ---- the table ----

    def turns(self) -> list[tuple[str, Disk]]:
        return [(program, disk) for disk in self.disks for program in self.programs]

    def rows(self) -> Rows:
        old, new = (run_program([program, "--version"]).split()[1] for program in self.programs)
        yield "writes a second; waits for each", *(f"{disk}, {one}" for disk in ("local SSD", "cloud volume") for one in (old, new)), f"there, times {old}'s rate"
        self.write_sessions()
        loading, replays = zip(*(self.restore(*turn) for turn in self.turns()))
        yield row(REPLAY, list(replays))
        backup_bytes = os.path.getsize(archives.files(self.archive, "backup")[0])
        yield LOADING, *(f"{backup_bytes / 1e6 / seconds:,.0f}" for seconds in loading), ""
        yield row("A start after a reboot, with memory enough", [self.reboot(*turn) for turn in self.turns()])
        slow, fast = zip(*map(self.backups, self.programs))
        yield "A cached backup with `snapshot-rate 50MiB`, in MB/s", *slow, "", "", ""
        yield "The same after `CONFIG SET snapshot-rate 200MiB`", *fast, "", "", ""
        yield COLD_BACKUP, *(f"{self.cold_backup(*turn):,.0f}" for turn in self.turns()), ""
        yield row("`SET EX`", [self.cold("SET", *turn) for turn in self.turns()])
        self.write_collections()
        for name in ADDITIONS:
            measured = [self.cold(name, *turn) for turn in self.turns()]
            yield row(f"`{name}`", measured)
            yield "Its waits for each page that it reads", *(f"{one.counts.waits / one.counts.pages:.2f}" for one in measured), ""
        yield row(CATCHING_UP, [one for of_disk in zip(*map(self.catch_up, self.programs)) for one in of_disk])


def row(title: str, measured: list[Measured]) -> tuple[str, ...]:
    return title, *(f"{round(one.rate, -1):,.0f}; {one.counts.waits / one.writes:.2f}" for one in measured), f"{measured[3].rate / measured[2].rate:.1f}"


def rows(bench: Any) -> Rows:
    with Growing(3, 1, SETTINGS | {"checkpoint-idle": "60m"}) as cluster:
        begun = time.monotonic()
        for one in Run(cluster, QUICK if bench.options.quick else FULL, bench.options.build).rows():
            print(f"after {time.monotonic() - begun:.0f} s:", " | ".join(one), file=sys.stderr, flush=True)
            yield one


# ---- the example of docs/sizing.md ----

def duration(seconds: float) -> str:
    return f"{seconds / 60:.0f} minutes" if seconds < 5400 else f"{seconds / 3600:.{int(seconds < 36000)}f} hours"


def times(table: str) -> Rows:
    """From the rates of this tree in the text of the table."""
    backup_mb, writes, write_bytes, snapshot_rate = 53_000, 5000, 1070, (100 << 20) / 1e6
    cells = {title: rest for title, *rest in (line[2:-2].split(" | ") for line in table.splitlines())}
    replay, loading, reading, applying = ([float(cells[title][column].split(";")[0].replace(",", "")) for column in (1, 3)]
                                          for title in (REPLAY, LOADING, COLD_BACKUP, CATCHING_UP))
    sending = [backup_mb / min(rate, snapshot_rate) for rate in reading]
    yield "task", "arithmetic", "local SSD", "cloud volume"
    yield "Make a backup, or send a snapshot", "53 GB at the default `snapshot-rate` of 100 MiB/s, or as fast as they are read", *map(duration, sending)
    yield ("A new node then catches up", "the writes of that time, while 5,000 more arrive each second",
           *(duration(seconds * writes / (rate - writes)) if rate > writes else "only with less load" for seconds, rate in zip(sending, applying)))
    yield "Restore a backup", "53 GB", *(duration(backup_mb / rate) for rate in loading)
    yield ("Then replay up to a moment of the last day", "at most 53 GB of log, or 50 million writes",
           *(duration(backup_mb * 1e6 / write_bytes / rate) for rate in replay))
    yield "Or up to an older moment", "at most a day's log, or 432 million writes", *(duration(writes * 86400 / rate) for rate in replay)
