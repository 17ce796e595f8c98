"""cost_systems.py: a kvd node, Redis and RocksDB, which all take the commands of cost_data.py."""
import contextlib
import ctypes
import dataclasses
import itertools
import os
import struct
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from cost_data import Command

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster" / "harness"))
from kvd_cluster import free_ports, release_ports, wait_until  # noqa: E402
from resp import Connection, ConnectionLost  # noqa: E402

PATIENCE_S = 1800


@dataclasses.dataclass
class Usage:
    dirtied: float  # bytes; a whole large folio counts for each page of it that is written
    handed_over: float  # bytes; sockets may count too
    pages: float  # read from the disk
    microseconds: float

    @staticmethod
    def of(pid: int) -> "Usage":
        io = dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text().splitlines())
        return Usage(int(io["write_bytes"]), int(io["wchar"]), int(io["read_bytes"]) / 4096,
                     sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1000)

    @property
    def written(self) -> float:
        """Bytes for the disk. Both counts are upper limits."""
        return min(self.dirtied, self.handed_over)

    def each_since(self, before: "Usage", count: int) -> "Usage":
        return Usage(*((now - then) / count for now, then in zip(dataclasses.astuple(self), dataclasses.astuple(before))))


def send(client: Any, commands: Iterable[Command], pipeline: int = 1000) -> None:
    """No reply may be an error or nil."""
    rest = iter(commands)
    while batch := list(itertools.islice(rest, pipeline)):
        client.send_raw(b"".join([b"*%d\r\n%s" % (len(one), b"".join([b"$%d\r\n%s\r\n" % (len(word), word) for word in one])) for one in batch])
                        + b"PING\r\n")
        replies = b"\n" + client.read_until(b"+PONG\r\n", PATIENCE_S)
        assert b"\n-" not in replies and b"\n$-1" not in replies, set(replies.split(b"\r\n"))


def save(node: Any) -> None:
    assert node.command("SAVE", timeout=PATIENCE_S) == "OK"


@contextlib.contextmanager
def redis(program: str, directory: str) -> Iterator[tuple[int, Any]]:
    """Its process and a connection. It syncs each write, as kvd does."""
    def connect() -> Any:
        with contextlib.suppress(ConnectionLost):
            return Connection(f"127.0.0.1:{ports[0]}")

    ports = free_ports(1)
    release_ports(ports)
    with subprocess.Popen([program, "--bind", "127.0.0.1", "--port", str(ports[0]), "--dir", directory, "--save", "", "--appendonly", "yes",
                           "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"], stdout=subprocess.DEVNULL) as process:
        try:
            with wait_until(connect, 30, "Redis") as client:
                yield process.pid, client
        finally:
            process.kill()


class Rocks:
    """Debian's library with its defaults, in this process. As in Kvrocks, a key has a record with its type and expiry, and each item of a
    collection has its own, which begins with the key and a version. Its log is not synced."""

    def __init__(self, directory: str) -> None:
        self.directory, self.library = directory, ctypes.CDLL("librocksdb.so")
        self.error, self.size, self.appended = ctypes.c_char_p(), ctypes.c_size_t(), itertools.count(time.time_ns())
        self.library.rocksdb_get.restype = ctypes.c_void_p
        options, self.writing, self.reading = (self.make(f"{kind}options_create") for kind in ("", "write", "read"))
        self.library.rocksdb_options_set_create_if_missing(options, 1)
        self.database = self.make("open", options, directory.encode(), ctypes.byref(self.error))

    def make(self, name: str, *arguments: object) -> ctypes.c_void_p:
        function = self.library["rocksdb_" + name]
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def put(self, key: bytes, value: bytes) -> None:
        self.library.rocksdb_put(self.database, self.writing, key, ctypes.c_size_t(len(key)), value, ctypes.c_size_t(len(value)), ctypes.byref(self.error))

    def get(self, key: bytes) -> None:
        found = self.library.rocksdb_get(self.database, self.reading, key, ctypes.c_size_t(len(key)), ctypes.byref(self.size), ctypes.byref(self.error))
        self.library.rocksdb_free(ctypes.c_void_p(found))

    def run(self, commands: Iterable[Command], reads_first: bool = False) -> None:
        """`reads_first`: a write to a collection reads its record, as a server must."""
        for name, key, *rest in commands:
            prefix = b"i" + key + bytes(8)
            if name == b"GET" or (reads_first and name != b"SET"):
                self.get(b"k" + key)
            if name == b"SET":
                self.put(b"k" + key, struct.pack(">BQ", 1, int(time.time() * 1000) if len(rest) > 1 else 0) + rest[0])
            elif name == b"HSET":
                for field, value in zip(rest[::2], rest[1::2]):
                    self.put(prefix + field, value)
            elif name == b"ZADD":
                self.put(prefix + rest[1], struct.pack(">d", float(rest[0])))
                self.put(b"s" + prefix + struct.pack(">d", float(rest[0])) + rest[1], b"")
            elif name != b"GET":
                self.put(prefix + struct.pack(">Q", next(self.appended)), b"\0".join(rest))
            if name not in (b"GET", b"SET"):
                self.put(b"k" + key, bytes(25))
        assert self.error.value is None, self.error.value

    def settle(self) -> None:
        def is_busy(what: bytes) -> bool:
            self.library.rocksdb_property_int(self.database, b"rocksdb." + what, ctypes.byref(self.size))
            return self.size.value > 0

        self.library.rocksdb_flush(self.database, self.make("flushoptions_create"), ctypes.byref(self.error))
        wait_until(lambda: not is_busy(b"compaction-pending") and not is_busy(b"num-running-compactions"), PATIENCE_S, "RocksDB", 0.2)

    def close(self) -> int:
        """Returns the bytes of its tables."""
        self.settle()
        self.library.rocksdb_close(self.database)
        return sum(os.path.getsize(path) for path in Path(self.directory).glob("*.sst"))
