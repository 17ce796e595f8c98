"""operations.py: the manual's table of what operators wait for: a restart, a new node, an import. Also TLS, and a compacted file."""
import random
import re
import statistics
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import encryption
import start
from loads import FILL_TIME_LIMIT_S, run_program

import kvcli
from compacting import delete_and_compact
from kvd_cluster import STEADY, Cluster


def join_seconds(keys: int, calm_seconds: float) -> float:
    said = run_program([sys.executable, str(Path(__file__).with_name("members.py")), "join", f"--keys={keys}", "--rounds=1",
                        f"--calm={calm_seconds}", "--kvd-option=snapshot-rate=100MiB"], FILL_TIME_LIMIT_S)
    return float(re.findall(r"\| join of node 4 \| (\S+) s", said)[0])


def import_seconds(keys: int, value_bytes: int) -> float:
    """Of an RDB file with random values."""
    def string(content: bytes) -> bytes:
        return b"\x80" + struct.pack(">I", len(content)) + content

    with Cluster(settings=STEADY) as cluster:
        path = Path(cluster.directory, "dump.rdb")
        with path.open("wb") as file:
            file.write(b"REDIS0009")
            file.writelines(b"\0" + string(b"key:%d" % number) + string(random.randbytes(value_bytes)) for number in range(keys))
            file.write(b"\xff" + bytes(8))
        cluster.wait_for_leader()
        begun = time.monotonic()
        run_program(kvcli.command(cluster.nodes, "import", path), FILL_TIME_LIMIT_S)
        seconds = time.monotonic() - begun
        assert cluster.wait_for_leader().command("DBSIZE") == keys
        return seconds


def compacted_ratio(keys: int, value_bytes: int) -> float:
    """The largest data file to the tenth of the keys that is left."""
    with Cluster(settings=STEADY) as cluster:
        result = delete_and_compact(cluster, keys, value_bytes)
    return float(max(result.sizes) / result.left_bytes)


def rows(bench: Any) -> Iterator[tuple[str, str]]:
    thousand = 2 if bench.options.quick else 1000
    yield bench.options.release, "result"
    keys = 10_000 * thousand
    yield f"A new node joins under load, with {keys:,} keys and `snapshot-rate 100MiB`", f"{join_seconds(keys, bench.level.seconds):.0f} s"
    for keys, size in (3000 * thousand, 12), (500 * thousand, 20_000):
        yield f"Import of {keys:,} values of {size:,} bytes", f"{import_seconds(keys, size):.0f} s"
    for keys, size in (50 * thousand, 100_000), (10_000 * thousand, 200):
        yield f"A compacted file with {keys // 10:,} values of {size:,} bytes", f"{compacted_ratio(keys, size):.2f} times the data"
    start.run(bench)
    yield (f"Restart after all nodes were killed under load, with {bench.level.restart_keys:,} keys",
           f"the first write after {statistics.median(bench.book.values('restart', 'first write')):.1f} s")
    encryption.run(bench)
    shares = (bench.book.ratios(encryption.cell_name(name, True), "kvd", "kvd", other_cell=encryption.cell_name(name, False)) for name in ("set", "get"))
    yield "`SET`; `GET` with TLS", "; ".join(f"{statistics.median(share):.2f}" for share in shares) + " times the rate without"
