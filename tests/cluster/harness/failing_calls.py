"""failing_calls.py: three nodes whose system calls fail, what keeps them busy meanwhile, and what must hold afterwards."""

import contextlib
import errno
import os
import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from failing_disk import ALWAYS, FailingDisk
from kvd_cluster import EXIT_DISK, EXIT_START, Cluster, Node, wait_until
from resp import Connection, ConnectionLost, ReplyTimeout

# With this reserve a file of the journal has 128 KiB, so it is soon moved or kept.
SETTINGS = {"disk-reserve": "1MiB", "log-tail-bytes": "1MiB", "checkpoint-log-bytes": "256KiB", "scrub-rate": "4MiB", "scrub-pause": "500ms",
            "election-timeout": "500ms", "io-threads": 1}
BLOCK = 4096
WHILE_SECONDS = 3  # shorter than the 10 s after which a block counts as unreadable
LONG_SECONDS = 14
ANY = "ENOSPC EDQUOT ENOMEM EIO"
# The errors that each call can return, and when a node makes it.
CALLS = {
    "open": ("EMFILE " + ANY, "running start snapshot"),
    "close": ("ENOSPC EDQUOT EIO", "running start"),
    "read": ("ENOMEM EIO", "running start snapshot"),
    "write": (ANY, "running start snapshot"),
    "fsync": ("ENOSPC EDQUOT EIO", "running start snapshot"),
    "fdatasync": ("ENOSPC EDQUOT EIO", "running start snapshot"),
    "sync_file_range": ("ENOSPC ENOMEM EIO", "running"),
    "fallocate": (ANY, "running start snapshot"),
    "truncate": ("ENOSPC EIO", "start"),
    "stat": ("ENOMEM EIO", "running start snapshot"),
    "access": ("ENOMEM EIO", "running start"),
    "statfs": ("ENOMEM EIO", "running start snapshot"),
    "mkdir": (ANY, "running start snapshot"),
    "rename": (ANY, "running"),
    "link": (ANY, "running"),
    "unlink": ("ENOSPC ENOMEM EIO", "running start"),
    "rmdir": ("ENOSPC ENOMEM EIO", "running start"),
    "opendir": ("EMFILE ENOMEM EIO", "running start"),
    "readdir": ("ENOMEM EIO", "running start"),
    "mmap": ("ENOMEM", "running start snapshot"),
    "lock": ("ENOLCK", "running start snapshot"),  # that is how it says ENOMEM
    "bind": ("ENOSPC ENOMEM", "start"),
}
# A node writes to RUNNING only while it replays its log after a crash.
PAGES = {"map-*/data.mdb": "running start", "log/data.mdb": "running start", "map-*/lock.mdb": "running start",
         "log/lock.mdb": "running start", "RUNNING": "start"}
READS = {"read", "stat", "access", "statfs", "opendir", "readdir"}


@dataclass(frozen=True)
class Fault:
    """One that passes."""
    calls: str
    error: str
    moment: str  # running, start, or snapshot: while the node loads one
    seconds: float = 0  # 0: it comes once
    everywhere: bool = False
    files: str = "*"
    spared: int | None = None  # so many calls of that kind work first; None: it is left to chance

    def __str__(self) -> str:
        return (f"{self.calls} of {self.files}, {self.error}, {self.moment}, {f'{self.seconds} s' if self.seconds else 'once'}, "
                f"{'all nodes' if self.everywhere else 'one node'}{'' if self.spared is None else f', after {self.spared} calls'}")

    def may_end_node(self) -> bool:
        """To open the map that a snapshot has brought counts as a start."""
        is_read = set(self.calls.split()) <= {*READS, "page"} and ("page" not in self.calls or self.files.endswith("data.mdb"))
        return self.moment != "running" or not is_read


def passing_faults() -> list[Fault]:
    kinds = [(call, error, "*", moments) for call, (errors, moments) in CALLS.items() for error in errors.split()]
    kinds += [("page", "EIO", files, moments) for files, moments in PAGES.items()]
    return [Fault(call, error, moment, seconds, everywhere, files) for call, error, files, moments in kinds for moment in moments.split()
            for seconds in (0, WHILE_SECONDS) for everywhere in ((False,) if moment == "snapshot" else (False, True))]


def long_faults() -> list[Fault]:
    """They last until they count as damage. No healthy node is there then."""
    return [Fault("read page", "EIO", moment, LONG_SECONDS, True, files)
            for files in ("map-1/data.mdb", "log/data.mdb", "log/journal-*") for moment in ("running", "start")]


def ask(node: Node, *commands: tuple[Any, ...]) -> list[Any]:
    """The replies, as far as they came soon."""
    replies = []
    with contextlib.suppress(ConnectionLost, ReplyTimeout), Connection(f"127.0.0.1:{node.plain_port}", 1.0) as client:
        for command in commands:
            replies.append(client.command(*command))
            if isinstance(replies[-1], str) and replies[-1].startswith(("CLUSTERDOWN", "UNKNOWN")):
                break
    return replies


class FailingCluster(Cluster):
    """It takes one fault after the other."""

    def __init__(self, seed: int = 0, settings: dict[str, Any] | None = None) -> None:
        super().__init__(3, {**SETTINGS, **(settings or {})}, plain=True)
        self.disks = {node: FailingDisk(node) for node in self.nodes}
        self.random = Random(seed)
        self.acknowledged: dict[str, bytes] = {}
        self.keys_count = 0
        self.ends: list[tuple[int, int]] = []  # node and exit code

    # ---- what goes on meanwhile ----

    def write(self, node: Node, sizes: list[int]) -> bool:
        """Small values make the journal move to LMDB, large ones make its file stay. Only small ones add keys."""
        writes = []
        for size in sizes:
            self.keys_count += 1
            key, value = f"key:{self.keys_count}", b"%d" % self.keys_count
            writes.append(("MSET", key, value, f"large:{self.keys_count % 8}", self.random.randbytes(size)))
        replies = ask(node, *writes)
        self.acknowledged.update((write[1], write[2]) for write, reply in zip(writes, replies) if reply == "OK")
        return replies == ["OK"] * len(writes)

    def work(self, nodes: list[Node], rounds: int) -> None:
        """Writes, journal moves, kept files, checkpoints and compactions. The scrub runs by itself."""
        self.write(self.random.choice(self.running or self.nodes), [10] * 34 if rounds % 2 else [30_000] * 9)
        for node in nodes:
            ask(node, ("SAVE",), ("RAFT", "COMPACT"))

    def restart_ended(self) -> None:
        for node in self.nodes:
            if not node.running:
                self.ends.append((node.id, node.wait_exit()))
                assert self.ends[-1][1] in (EXIT_START, EXIT_DISK), f"node {node.id} has ended with {self.ends[-1][1]}"
                node.start()

    def keep_working(self, nodes: list[Node], is_done: Callable[[], Any], what: str, seconds: float = 60) -> None:
        rounds = [self.random.randrange(2)]

        def step() -> Any:
            self.restart_ended()
            if is_done():
                return True
            rounds[0] += 1
            self.work(nodes, rounds[0])
            return is_done()

        wait_until(step, seconds, what, interval=0.4)

    # ---- what must hold ----

    def is_whole(self) -> bool:
        self.restart_ended()
        statuses = [node.status(2.0) or {} for node in self.nodes]
        return all(status.get("repair") == "none" and not status["damage"] and status["leader_id"] and status["members"] == 3
                   and "kind=voter" in status.get(f"member_{status['node_id']}", "") for status in statuses) \
            and all(self.write(node, [10]) for node in self.nodes) \
            and all(ask(node, ("SAVE",)) == ["OK"] for node in self.nodes)

    def verify(self, newest: int | None = 300) -> None:
        """The digests cover the keys that are not read."""
        wait_until(self.is_whole, 90, "a whole cluster that takes writes", interval=0.1)
        keys = list(self.acknowledged)[-(newest or len(self.acknowledged)):]
        assert self.wait_until_equal()["key_count"] >= len(self.acknowledged)
        for node in self.nodes:
            assert node.read("MGET", *keys) == [self.acknowledged[key] for key in keys], f"node {node.id} has lost writes"

    def identities(self) -> list[tuple[Any, ...]]:
        statuses = [wait_until(node.status, 30, "a status") for node in self.nodes]
        return [(status["node_id"], status["disk_id"], status["recent_repairs"], Path(node.directory, "log/data.mdb").stat().st_ino,
                 Path(node.directory, "damaged").exists()) for node, status in zip(self.nodes, statuses)]

    # ---- faults that pass ----

    def stop_for_start(self, nodes: list[Node]) -> None:
        """They have entries to replay, and what an unfinished snapshot leaves."""
        self.write(nodes[0], [10, 10])
        for node in nodes:
            node.kill9()
            Path(node.directory, "map-99999").mkdir(exist_ok=True)
            Path(node.directory, "map-99999", "data.mdb").touch()

    def count_calls_of_start(self, node: Node, calls: str) -> int:
        self.stop_for_start([node])
        self.disks[node].count(calls)
        node.start()
        wait_until(node.status, 30, "the start")
        return self.disks[node].counted()

    def leave_behind(self, node: Node) -> str:
        """Returns a pattern for the files of its next map."""
        last = node.status()["last_index"]
        node.kill9()

        def is_dropped() -> bool:
            self.write(self.running[0], [100_000] * 5)
            return all((other.status() or {}).get("first_index", 0) > last + 50 for other in self.running)

        self.write(self.running[0], [10] * 50)
        wait_until(is_dropped, 60, "the log to be dropped")
        maps = [int(path.name[4:]) for path in Path(node.directory).glob("map-*") if path.name[4:].isdigit()]
        return f"map-{min(maps) + 1}*"

    def begin(self, fault: Fault, nodes: list[Node]) -> None:
        files, calls_count = fault.files, 1
        is_drawn = fault.files == "*" and fault.spared is None
        if fault.moment == "start":
            calls_count = self.count_calls_of_start(nodes[0], fault.calls) if is_drawn else 1
            assert calls_count > 0, "a start makes no such call"
            self.stop_for_start(nodes)
        elif fault.moment == "snapshot":
            files, calls_count = self.leave_behind(nodes[0]), 3 if fault.calls in ("open", "read", "write", "stat") else 1
        elif is_drawn:
            calls_count = 30 if fault.calls in ("open", "close", "read", "write", "stat") else 3
        for node in nodes:
            self.disks[node].fail(fault.calls, getattr(errno, fault.error), times=ALWAYS if fault.seconds else 1, files=files,
                                  spared=fault.spared or self.random.randrange(calls_count))
            if not node.running:
                node.start()

    def try_passing(self, fault: Fault) -> str:
        """Returns what the nodes did."""
        self.write(self.nodes[0], [30_000] * 12)  # so the log has kept files
        before, logged = self.identities(), [len(node.log_text()) for node in self.nodes]
        nodes = self.nodes if fault.everywhere else [self.random.choice(self.nodes)]
        self.ends.clear()
        self.begin(fault, nodes)
        self.keep_working(nodes, lambda: all(self.disks[node].failures() for node in nodes), "the fault to happen")
        end = time.monotonic() + fault.seconds
        self.keep_working(nodes, lambda: time.monotonic() >= end, "the fault to pass")
        for node in nodes:
            self.disks[node].heal()
        self.verify()
        assert self.identities() == before, "a node has given up files"
        assert fault.may_end_node() or not self.ends, f"a failed read has ended a node: {self.ends}"
        for node in nodes:
            # A node syncs its directory for each new name in it. If that fails, it does without that name.
            assert set(self.disks[node].synced_again()) <= {"/"}, "a failed sync was tried again"
        for node, size in zip(self.nodes, logged):
            assert fault.seconds >= LONG_SECONDS or "damage-found" not in node.log_text()[size:], f"node {node.id} has found damage"
        return "exit " + " or ".join(sorted({str(code) for _, code in self.ends})) if self.ends else "went on"

    def try_whole_start(self, call: str) -> str:
        """Each of these calls fails once."""
        self.write(self.nodes[0], [30_000] * 12)
        for spared in range(self.count_calls_of_start(self.nodes[0], call)):
            self.try_passing(Fault(call, CALLS[call][0].split()[-1], "start", spared=spared))
        return "whole start"

    # ---- faults that stay ----

    def find_block(self, node: Node, place: str) -> tuple[Path, int]:
        """A block that the node needs."""
        folder, mark = Path(node.directory), self.random.randbytes(200)
        if place.startswith("head of "):
            return min(folder.glob(place.removeprefix("head of "))), 0
        if place == "log/data.mdb":  # an entry that is too large for the journal
            assert ask(node, ("SET", "marked", self.random.randbytes(100_000) + mark + self.random.randbytes(100_000))) == ["OK"]
        else:
            assert self.write(node, [30_000] * 5)
            assert ask(node, ("SET", "marked", self.random.randbytes(10_000) + mark + self.random.randbytes(10_000))) == ["OK"]
        assert self.write(node, [30_000] * 10 if place == "kept file" else [])
        self.wait_until_equal()
        node.wait_until_durable()
        assert ask(node, ("SAVE",)) == ["OK"]
        files = "log/journal-*" if place in ("journal", "kept file") else place
        return next((path, path.read_bytes().index(mark) // BLOCK) for path in folder.glob(files) if mark in path.read_bytes())

    def try_bad_block(self, place: str, moment: str, leads: bool) -> str:
        """The node repairs itself, and the others give up nothing."""
        self.verify()
        node = self.wait_for_leader() if leads else self.followers()[0]
        before = self.identities()
        path, block = self.find_block(node, place)
        with path.open("rb") as held:  # so no new file gets its number
            if moment == "start":
                node.kill9()
            self.disks[node].fail("read page", inode=os.fstat(held.fileno()).st_ino, block=block)
            if moment == "start":
                node.start()
            wait_until(lambda: "event=repaired " in node.log_text() or not node.running, 90, "the repair", interval=0.2)
            self.verify()
            wait_until(lambda: os.fstat(held.fileno()).st_nlink == 0, 60, "the bad file to go")
        assert self.disks[node].failures() and not self.ends
        after = self.identities()
        assert [one for one, other in zip(self.nodes, zip(before, after)) if other[0] != other[1]] == [node]
        return "new member" if after[node.id - 1][0] != node.id else "new copy"

    def try_during_repair(self, call: str, files: str, spared: int) -> str:
        """A call fails once while a node gives up its damaged log. It is still repaired, and only once."""
        self.verify()
        node = self.followers()[0]
        node.kill9()
        with Path(node.directory, "log/data.mdb").open("r+b") as file:
            file.write(bytes(BLOCK))
        self.disks[node].fail(call, times=1, files=files, spared=spared)
        node.start()

        def is_repaired() -> bool:
            self.restart_ended()
            return "event=repaired " in node.log_text()

        wait_until(is_repaired, 60, "the repair", interval=0.2)
        self.verify()
        assert self.disks[node].failures()
        assert [(one[0], one[2]) for one in self.identities()] == [(4, 1) if other is node else (other.id, 0) for other in self.nodes]
        return "repaired"

    def try_dead_disk(self, calls: str, files: str, reason: str) -> str:
        """The node says why it cannot repair itself, and the others go on. It is back when its disk is."""
        self.verify()
        node, before = self.wait_for_leader(), self.identities()
        others = [other for other in self.nodes if other is not node]
        self.write(node, [30_000] * 12)
        self.disks[node].fail(calls, files=files)
        self.write(others[0], [10])
        wait_until(lambda: not node.running or re.search(f"copies fail.*{reason}", (node.status() or {}).get("damage", "")), 60, "a reason")
        if node.running:
            node.kill9()
        else:
            assert node.wait_exit() in (EXIT_DISK, EXIT_START)
        node.start()
        assert node.wait_exit(60) in (EXIT_DISK, EXIT_START)
        assert reason in node.last_log() and node.directory in node.last_log()
        wait_until(lambda: self.write(others[0], [10]), 30, "a write")
        self.disks[node].heal()
        self.verify()
        assert self.identities() == before
        return "said why"
