#!/usr/bin/python3
"""What data costs on one node, beside RocksDB and Redis. It needs root, librocksdb-dev and `tests/get-server redis`.

space     bytes for each item of seven kinds
requests  bytes written, pages read and processor time for each request: cached, and with over nine times the memory
get       a cached GET through a socket, with each kind of compression
"""
import argparse
import contextlib
import ctypes
import dataclasses
import json
import mmap
import os
import random
import re
import statistics
import subprocess
import sys
import tempfile
import types
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import sizing_example
from cost_data import KINDS, MANY_ITEMS, Command, session, token
from cost_systems import PATIENCE_S, Rocks, Usage, redis, save, send  # it puts the harness of tests/cluster on the path
from manual_tables import Rows, Tables, as_table, release_of

import kvcli
from control_groups import Limits, empty_page_cache
from kvd_cluster import Cluster, kvd_binary, test_directory_root

REDIS = str(Path(__file__).resolve().parents[2] / "build" / "redis" / "redis-server")
SETTINGS = {"scrub-rate": 0, "command-timeout": "10m"}
MEMORY_MIB = 256
STORED = {"session": (1_950_000, 1_950_000), "sorted": (600_000, 100), "hash": (1_000_000, 1_000_000), "list": (1_200_000, 60_000)}  # items, keys
REQUESTS = {"get": "`GET` of a session", "session": "`SET EX` over a session", "sorted": "`ZADD`", "hash": "`HSET`", "list": "`LPUSH`"}
REQUESTS_COUNT = 100_000
MAP_LOCKED = 0x2000


def items(kind: str, count: int, keys: int) -> Iterator[Command]:
    return (KINDS[kind].write(number % keys, number) for number in range(count))


def folder() -> tempfile.TemporaryDirectory[str]:
    return tempfile.TemporaryDirectory(prefix="kvd-cost-", dir=test_directory_root())


# ---- space ----

@dataclasses.dataclass
class Space:
    """Bytes for each item of one kind."""
    sent: float
    lz4: list[float]  # before and after a compaction
    zstd: list[float]
    rocks: float
    redis: float
    lz4_share: float


def lz4_share(commands: list[Command]) -> float:
    """What is left of values that are compressed alone."""
    library, room = ctypes.CDLL("liblz4.so.1"), ctypes.create_string_buffer(1 << 20)
    values = [max(one, key=len) for one in commands[:2000]]
    return float(sum(min(len(value), library.LZ4_compress_default(value, room, len(value), len(room))) for value in values) / sum(map(len, values)))


def kvd_bytes(commands: list[Command], compression: str) -> tuple[int, int]:
    """Of the data file, before and after a compaction. The buffer is that of a node with 1 GiB."""
    with Cluster(1, SETTINGS | {"compression": compression, "write-buffer-bytes": "32MiB"}) as cluster, cluster.wait_for_leader().connect() as client:
        send(client, commands)
        save(cluster.nodes[0])
        before = cluster.nodes[0].status()["data_file_bytes"]
        subprocess.run(kvcli.command(cluster.nodes, "compact"), check=True, capture_output=True, timeout=PATIENCE_S)
        return before, cluster.nodes[0].status()["data_file_bytes"]


def space_of(kind: str, scale: float) -> Space:
    count = int(KINDS[kind].count * scale)
    commands = list(items(kind, count, 20 if kind in MANY_ITEMS else count))
    with folder() as directory, redis(REDIS, directory) as (_, client):
        send(client, commands)
        in_redis = int(re.findall(rb"used_memory:(\d+)", client.command("INFO", "memory"))[0])
        rocks = Rocks(directory)
        rocks.run(commands)
        in_rocks = rocks.close()
    sent = sum(len(word) for one in commands for word in one[1:])
    lz4, zstd = ([size / count for size in kvd_bytes(commands, method)] for method in ("lz4", "zstd"))
    return Space(sent / count, lz4, zstd, in_rocks / count, in_redis / count, lz4_share(commands))


def space_tables(release: str, measured: dict[str, Space]) -> Tables:
    def cells(*sizes: float) -> list[str]:
        return [f"{size:,.0f}" for size in sizes]

    return {"space": [("bytes for each item", "sent by the client", release, "kvd, compacted", "RocksDB", "Redis 8, in memory"),
                      *((KINDS[kind].title, *cells(one.sent, *one.lz4, one.rocks, one.redis)) for kind, one in measured.items())],
            "zstd": [("bytes for each item", f"{release} with `zstd`", "kvd with `zstd`, compacted"),
                     *((KINDS[kind].title, *cells(*one.zstd)) for kind, one in measured.items())],
            "compressibility": [("item", "size of one value after LZ4"),
                                *((KINDS[kind].title, f"{100 * one.lz4_share:.0f} %") for kind, one in measured.items())]}


def space(scale: float, only: list[str]) -> Tables:
    return space_tables(release_of(kvd_binary()), {kind: space_of(kind, scale) for kind in only or KINDS})


# ---- requests ----

def stored(kind: str, scale: float) -> Iterator[Command]:
    """What is added before the requests of this kind. The sessions come first, and stay."""
    name = {"get": "session", "session": ""}.get(kind, kind)
    return items(name, *(1 + int(count * scale) for count in STORED[name])) if name else iter(())


def requests_of(kind: str, scale: float) -> list[Command]:
    keys = random.choices(range(1 + int(STORED.get(kind, STORED["session"])[1] * scale)), k=int(REQUESTS_COUNT * scale))
    return [(b"GET", b"session:" + token(key)) if kind == "get" else KINDS[kind].write(key, random.getrandbits(40)) for key in keys]


@contextlib.contextmanager
def in_memory(paths: Iterable[Path]) -> Iterator[None]:
    """To read the files is not enough: some virtual machines drop cached pages although memory is free."""
    with contextlib.ExitStack() as stack:
        for path in paths:
            with path.open("rb") as file:
                stack.enter_context(mmap.mmap(file.fileno(), 0, mmap.MAP_SHARED | MAP_LOCKED, mmap.PROT_READ))
        yield


def cost_of(pid: int, client: Any, commands: list[Command], node: Any = None) -> Usage:
    before = Usage.of(pid)
    send(client, commands, 50)
    if node is not None:
        save(node)
    return Usage.of(pid).each_since(before, len(commands))


def kvd_costs(kinds: list[str], scale: float) -> Iterator[tuple[Usage, Usage]]:
    with Cluster(1, SETTINGS) as cluster:
        node = cluster.wait_for_leader()
        for kind in kinds:
            with node.connect() as client:
                send(client, stored(kind, scale))
                save(node)
                with in_memory(Path(node.directory).glob("map-*/data.mdb")):
                    cached = cost_of(node.process.pid, client, requests_of(kind, scale), node)
            with Limits() as limits:
                limits.reboot(cluster, MEMORY_MIB)
                with node.connect() as client:
                    for _ in range(4 if kind == "session" else 0):  # until outdated rows of the index go as fast as they come
                        cost_of(node.process.pid, client, requests_of(kind, scale), node)
                    cold = cost_of(node.process.pid, client, requests_of(kind, scale), node)
                node.terminate()
                node.wait_exit()
            node.prefix = []
            cluster.restart_all()
            cluster.wait_for_leader()
            yield cached, cold


def rocks_cost(directory: str, kind: str, scale: float) -> Usage:
    """The time includes Python's calls."""
    rocks, commands = Rocks(directory), requests_of(kind, scale)
    before = Usage.of(os.getpid())
    rocks.run(commands, reads_first=True)
    rocks.settle()
    cost = Usage.of(os.getpid()).each_since(before, len(commands))
    rocks.close()
    return cost


def rocks_costs(kinds: list[str], scale: float) -> Iterator[tuple[Usage, Usage]]:
    with folder() as directory, Limits() as limits:
        child = types.SimpleNamespace(id=1, prefix=[], directory=directory)
        limits.limit_memory(child, MEMORY_MIB + 96)  # for Python and the requests
        for kind in kinds:
            rocks = Rocks(directory)
            rocks.run(stored(kind, scale))
            rocks.close()
            with in_memory(Path(directory).glob("*.sst")):
                cached = rocks_cost(directory, kind, scale)
            empty_page_cache(child)
            said = subprocess.check_output([*child.prefix, sys.executable, __file__, "requests", f"--rocks={directory}", f"--scale={scale}", "--only", kind])
            yield cached, Usage(**json.loads(said))


def redis_costs(kinds: list[str], scale: float) -> Iterator[tuple[Usage]]:
    with folder() as directory, redis(REDIS, directory) as (pid, client):
        for kind in kinds:
            send(client, stored(kind, scale))
            yield (cost_of(pid, client, requests_of(kind, scale)),)


def request_tables(release: str, measured: dict[str, list[Usage]]) -> Tables:
    """Each kind has its costs in the order of the columns."""
    def table(title: str, field: str, form: str) -> Rows:
        yield title, f"{release}, cached", "kvd, cold", "RocksDB, cached", "RocksDB, cold", "Redis 8"
        for kind, costs in measured.items():
            yield REQUESTS[kind], *(format(getattr(one, field), form) for one in costs)

    tables = {"written": table("bytes written", "written", ",.0f"), "read": table("pages read", "pages", ".1f"),
              "processor": table("processor time in µs", "microseconds", ",.0f")}
    if "session" in measured:
        tables["load"] = sizing_example.load(measured["session"][1])
    return tables


def requests(scale: float, only: list[str]) -> Tables:
    kinds = only or list(REQUESTS)
    systems = [list(costs(kinds, scale)) for costs in (kvd_costs, rocks_costs, redis_costs)]
    return request_tables(release_of(kvd_binary()), {kind: [one for costs in row for one in costs] for kind, *row in zip(kinds, *systems)})


# ---- a cached GET ----

def get(scale: float, only: list[str]) -> Rows:
    values = [value for value in map(session, range(5000)) if 900 <= len(value) <= 1200]
    keys, methods = int(50_000 * scale), ["none", *(only or ["lz4", "zstd"])]
    yield "`GET` of 1 kB, 50 clients", "processor time in µs", "relative to `none`"
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Cluster(1, SETTINGS | {"compression": method})).wait_for_leader() for method in methods]
        times: list[list[float]] = [[] for _ in nodes]
        for node in nodes:
            with node.connect() as client:
                send(client, ((b"SET", b"key:%012d" % key, values[key % len(values)]) for key in range(keys)))
            save(node)
        for node, its_times in list(zip(nodes, times)) * 15:
            before = Usage.of(node.process.pid)
            subprocess.run(f"redis-benchmark -h {node.host} -p {node.client_port} -t get -r {keys} -n {keys}".split(), check=True, capture_output=True)
            its_times.append(Usage.of(node.process.pid).each_since(before, keys).microseconds)
    for method, its_times in zip(methods, times):
        yield f"`{method}`", f"{statistics.median(its_times):.1f}", f"{statistics.median(one / plain for one, plain in zip(its_times, times[0])):.2f}"


def main() -> None:
    parts: dict[str, Callable[[float, list[str]], Tables]] = {"space": space, "requests": requests, "get": lambda *words: {"get": get(*words)}}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=parts)
    parser.add_argument("--scale", type=float, default=1, help="of all counts")
    parser.add_argument("--only", nargs="+", default=[], help="these rows; requests begin with get")
    parser.add_argument("--rocks", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.rocks:
        print(json.dumps(vars(rocks_cost(options.rocks, options.only[0], options.scale))))
        return
    for rows in parts[options.part](options.scale, options.only).values():
        print(as_table(rows))


if __name__ == "__main__":
    main()
