"""databases.py: a large database and long keys do not hold up the others.

One cluster has a database of ten keys and one of very many; a second one has only the ten. Other clients read and write database 0
at fixed rates, and their time runs from the moment a request was due. LMDB's file never shrinks, so the room of a database that
was emptied shows when another one is filled: the file grows by much less than the new values have.
"""
import contextlib
import os
import statistics
import time
from typing import Any, Iterator

import resources
from loads import BenchError, Load, OwnLoadRunning
from measurements import MIB
from resp import Connection, ErrorReply
from systems import Kvd, running, wait_until

PART = "databases"
SCAN_ALONE, SCAN_BESIDE = "SCAN of ten keys, alone", "SCAN of ten keys, beside many"
SET, FLUSHDB = "SET before FLUSHDB, median", "FLUSHDB"
CALM = "longest request of others, before FLUSHDB"
BESIDE_FLUSHDB = "longest request of others, from FLUSHDB until its checkpoint has ended"
NEW_VALUES, FILE_GROWTH = "new values after FLUSHDB", "growth of the data's file with them"
BESIDE_PATTERNS = "longest request of others, SCAN MATCH over long keys"

SMALL, LARGE, LONG = 1, 2, 3  # databases
VALUE_BYTES = 16
NEW_VALUE_BYTES, NEW_SHARE = 1000, 0.4  # of the file: with their keys they take about the room that was freed
DISK_BYTES_PER_KEY = 1500  # of three nodes, with their logs, and to spare
SCAN_ROUNDS, SCANS = 5, 100
OTHERS_RATE = 200  # requests a second, of readers and of writers
PATIENCE_S = 600
LONG_KEY_BYTES = 65535
# The keys are a number and then only "a", so each place in a key matches all of a pattern but its end. One key ends with "z".
PATTERNS = ("*" + "a" * 1000 + "z", "*" + "?" * 1000 + "z", "*a" * 500 + "z", "*" + "[a-c]" * 200 + "z*",
            "*[" + "b" * 1000 + "a]z")


def ask(client: Connection, *words: Any) -> Any:
    reply = client.command(*words, timeout=PATIENCE_S)
    if isinstance(reply, ErrorReply):
        raise BenchError("%s: %s" % (words[0], reply))
    return reply


def connect(kvd: Kvd, database: int) -> Connection:
    client = Connection("127.0.0.1:%d" % kvd.port())
    ask(client, "SELECT", database)
    return client


def time_ms(client: Connection, *words: Any) -> float:
    begun = time.perf_counter()
    ask(client, *words)
    return 1000 * (time.perf_counter() - begun)


def scan(client: Connection, *options: Any) -> list[bytes]:
    cursor, keys = ask(client, "SCAN", 0, *options)
    while cursor != b"0":
        cursor, more = ask(client, "SCAN", cursor, *options)
        keys += more
    return keys


def note(bench: Any, what: str, value: float, unit: str, number: int = 1) -> None:
    bench.book.note(PART, what, "kvd", number, value, unit)
    bench.say("%s: %.3f %s" % (what, value, unit))


@contextlib.contextmanager
def others(bench: Any, port: int, operation: str, longest_ms: list[float]) -> Iterator[None]:
    """They send this meanwhile; the time of their longest request is added to the list."""
    with OwnLoadRunning(bench.options.build, port, Load(operation, 2, keys=100), rate=OTHERS_RATE) as load:
        time.sleep(0.2)  # until they are connected
        yield
        time.sleep(0.1)
        result, _ = load.stop()
    if result.requests == 0:
        raise BenchError("the other clients have sent nothing")
    longest_ms.append(result.max)


# ---- the disk ---------------------------------------------------------------------------------------

def all_are_written(kvd: Kvd, or_being_written: bool = False) -> bool:
    """Each node has what is committed in the data's file: checkpoints come by themselves when nobody writes."""
    last = max(node.status()["commit_index"] for node in kvd.cluster.nodes)
    return all(node.status()["map_durable_index"] >= last or (or_being_written and kvd.info(node)["checkpoint_in_progress"] == "1")
               for node in kvd.cluster.nodes)


def fill(bench: Any, kvd: Kvd, keys: int, value_bytes: int) -> float:
    """Database 0. Returns the MiB of the data's file then, on average over the nodes."""
    begun = time.monotonic()
    kvd.fill(keys, value_bytes)
    bench.say("%d keys are written after %.0f s" % (keys, time.monotonic() - begun))
    wait_until("checkpoints", PATIENCE_S, lambda: all_are_written(kvd), interval=0.25)
    bench.say("they are in the data's files after %.0f s" % (time.monotonic() - begun))
    return statistics.mean(int(kvd.info(node)["map_file_bytes"]) for node in kvd.cluster.nodes) / MIB


# ---- what is measured -------------------------------------------------------------------------------

def measure_scans(bench: Any, alone: Kvd, beside: Kvd) -> None:
    with connect(alone, SMALL) as first, connect(beside, SMALL) as second:
        for number in range(1, SCAN_ROUNDS + 1):
            times: dict[str, list[float]] = {SCAN_ALONE: [], SCAN_BESIDE: []}
            for _ in range(SCANS):
                for what, client in ((SCAN_ALONE, first), (SCAN_BESIDE, second)):
                    begun = time.perf_counter()
                    if len(scan(client)) != 10:
                        raise BenchError("SCAN has not found the ten keys")
                    times[what].append(1000 * (time.perf_counter() - begun))
            for what, values in times.items():
                note(bench, what, statistics.median(values), "ms", number)


def measure_flush(bench: Any, kvd: Kvd) -> None:
    port = kvd.port()
    calm_ms: list[float] = []
    longest_ms: list[float] = []
    with connect(kvd, LARGE) as client:
        if ask(client, "DBSIZE") < bench.level.database_keys:
            raise BenchError("keys are missing")
        with others(bench, port, "get", calm_ms), others(bench, port, "set", calm_ms):
            time.sleep(bench.level.seconds)
        with others(bench, port, "get", longest_ms):
            with others(bench, port, "set", longest_ms):
                sets_ms = [time_ms(client, "SET", "k", "v") for _ in range(200)]
                flush_ms = time_ms(client, "FLUSHDB")
                time.sleep(bench.level.seconds)
                flush_index = max(node.status()["commit_index"] for node in kvd.cluster.nodes)
            while min(node.status()["map_durable_index"] for node in kvd.cluster.nodes) < flush_index:
                wait_until("checkpoints", PATIENCE_S, lambda: all_are_written(kvd, or_being_written=True))  # writers pause
                with others(bench, port, "set", longest_ms):
                    wait_until("checkpoints", PATIENCE_S,
                               lambda: all(kvd.info(node)["checkpoint_in_progress"] == "0" for node in kvd.cluster.nodes))
        if ask(client, "DBSIZE") != 0:
            raise BenchError("FLUSHDB has left keys")
    note(bench, SET, statistics.median(sets_ms), "ms")
    note(bench, "SET before FLUSHDB, longest", max(sets_ms), "ms")
    note(bench, FLUSHDB, flush_ms, "ms")
    note(bench, CALM, max(calm_ms), "ms")
    note(bench, BESIDE_FLUSHDB, max(longest_ms), "ms")


def measure_patterns(bench: Any, kvd: Kvd) -> None:
    port = kvd.port()
    wanted = b"a" * (LONG_KEY_BYTES - 1) + b"z"
    with connect(kvd, LONG) as client:
        for key in (wanted, *((b"%d" % number).ljust(LONG_KEY_BYTES, b"a") for number in range(1, bench.level.long_keys))):
            ask(client, "SET", key, "v")
        wait_until("checkpoints", PATIENCE_S, lambda: all_are_written(kvd))
        for number, pattern in enumerate(PATTERNS, 1):
            longest_ms: list[float] = []
            with others(bench, port, "get", longest_ms), others(bench, port, "set", longest_ms):
                if scan(client, "MATCH", pattern, "COUNT", 1000) != [wanted]:
                    raise BenchError("pattern %d has not found its key" % number)
            note(bench, BESIDE_PATTERNS, max(longest_ms), "ms", number)


def run(bench: Any) -> None:
    keys = bench.level.database_keys
    if "kvd" not in bench.options.systems:
        return
    if resources.free_disk_bytes(bench.directory) < keys * DISK_BYTES_PER_KEY:
        bench.say("not measured: databases: too little room on the disk for %d keys" % keys)
        return
    settings = {"checkpoint-idle": "2s" if keys > 10 ** 6 else "500ms"}
    with contextlib.ExitStack() as stack:
        (alone,), (kvd,) = (stack.enter_context(running(["kvd"], os.path.join(bench.directory, PART, name), bench.options,
                                                        bench.say, settings=settings)) for name in ("alone", "beside"))
        for system in (alone, kvd):
            with connect(system, SMALL) as client:
                ask(client, "MSET", *(word for number in range(10) for word in (number, "v")))
        file_mib = fill(bench, kvd, keys, VALUE_BYTES)
        note(bench, "data's file before FLUSHDB", file_mib, "MiB")
        kvd.fill(keys // 50, VALUE_BYTES)  # so SCAN and FLUSHDB meet keys in memory too
        with connect(kvd, 0) as client:
            ask(client, "SWAPDB", 0, LARGE)
        measure_scans(bench, alone, kvd)
        measure_flush(bench, kvd)
        new_keys = int(NEW_SHARE * file_mib * MIB / NEW_VALUE_BYTES)
        note(bench, NEW_VALUES, new_keys * NEW_VALUE_BYTES / MIB, "MiB")
        note(bench, FILE_GROWTH, fill(bench, kvd, new_keys, NEW_VALUE_BYTES) - file_mib, "MiB")
        measure_patterns(bench, alone)
