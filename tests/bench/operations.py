"""operations.py: the manual's tables of what operators wait for: a restart, a new node, an import. Also TLS, and a compacted file."""
import dataclasses
import random
import re
import statistics
import struct
import sys
import time
from pathlib import Path
from typing import Any

import encryption
import start
from loads import FILL_TIME_LIMIT_S, run_program
from manual_tables import Tables

import kvcli
from compacting import delete_and_compact
from kvd_cluster import STEADY, Cluster


@dataclasses.dataclass
class Measured:
    join: tuple[int, float]  # keys, seconds
    imports: list[tuple[int, int, float]]  # keys, bytes of a value, seconds
    restart: tuple[int, float]  # keys, seconds
    compactions: list[tuple[int, int, float]]  # keys that are left, bytes of a value, ratio
    tls: dict[str, float]  # the ratio for each command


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


def measure(bench: Any) -> Measured:
    thousand = 2 if bench.options.quick else 1000
    join = 10_000 * thousand, join_seconds(10_000 * thousand, bench.level.seconds)
    imports = [(keys, size, import_seconds(keys, size)) for keys, size in ((3000 * thousand, 12), (500 * thousand, 20_000))]
    compactions = [(keys // 10, size, compacted_ratio(keys, size)) for keys, size in ((50 * thousand, 100_000), (10_000 * thousand, 200))]
    start.run(bench)
    restart = bench.level.restart_keys, statistics.median(bench.book.values("restart", "first write"))
    encryption.run(bench)
    tls = {name.upper(): statistics.median(bench.book.ratios(encryption.cell_name(name, True), "kvd", "kvd", other_cell=encryption.cell_name(name, False)))
           for name in encryption.OPERATIONS}
    return Measured(join, imports, restart, compactions, tls)


def tables(release: str, measured: Measured) -> Tables:
    return {"operations": [(f"task ({release})", "keys", "time"),
                           ("A new node joins", f"{measured.join[0]:,}", f"{measured.join[1]:.0f} s"),
                           ("All nodes are killed, and start again", f"{measured.restart[0]:,}", f"{measured.restart[1]:.1f} s")],
            "import": [(f"keys to import ({release})", "bytes in each value", "time"),
                       *((f"{keys:,}", f"{size:,}", f"{seconds:.0f} s") for keys, size, seconds in measured.imports)],
            "compaction": [(f"keys that are left ({release})", "bytes in each value", "size of the file, relative to the data"),
                           *((f"{keys:,}", f"{size:,}", f"{ratio:.2f}") for keys, size, ratio in measured.compactions)],
            "tls": [(f"command ({release})", "rate with TLS, relative to the rate without"),
                    *((f"`{name}`", f"{ratio:.2f}") for name, ratio in measured.tls.items())]}
