"""compacting.py: a cluster that loses nine tenths of its data, and is compacted while clients write."""

import os
import time
from dataclasses import dataclass
from pathlib import Path

from kvcli import OK, Started, kvcli
from kvd_cluster import Cluster, Node
from workload import WriterLoad


@dataclass
class Compacted:
    left_bytes: int  # of the keys and values that were not deleted
    old_sizes: list[int]
    sizes: list[int]
    advice: str  # what kvcli status printed before
    output: str
    seconds: float
    writes: int
    pause_seconds: float  # the longest time without an acknowledged write


def data_file_bytes(node: Node) -> int:
    (path,) = Path(node.directory).glob("map-*/data.mdb")
    return path.stat().st_size


def fill_and_delete(leader: Node, count: int, value_bytes: int) -> int:
    """Returns how many bytes are left."""
    value, batch = os.urandom(value_bytes), min(1000, (4 << 20) // value_bytes)
    keys = [b"old:%d" % number for number in range(count)]
    with leader.connect(120) as connection:
        for first in range(0, count, batch):
            assert set(connection.pipeline([("SET", key, value) for key in keys[first:first + batch]])) == {"OK"}
        assert connection.command("SAVE") == "OK"
        doomed = [key for number, key in enumerate(keys) if number % 10 != 0]
        for first in range(0, len(doomed), 1000):
            assert connection.command("DEL", *doomed[first:first + 1000]) == len(doomed[first:first + 1000])
    return sum(len(key) + value_bytes for key in keys[::10])


def delete_and_compact(cluster: Cluster, count: int, value_bytes: int) -> Compacted:
    """Asserts that no write fails or is lost, also after all nodes were killed, and that the leader stays."""
    leader = cluster.wait_for_leader()
    left_bytes = fill_and_delete(leader, count, value_bytes)
    cluster.wait_until_equal()
    assert all(node.command("SAVE", timeout=120) == "OK" for node in cluster.nodes)
    term, old_sizes = leader.status()["term"], [data_file_bytes(node) for node in cluster.nodes]
    advice = kvcli(cluster.nodes, "--timeout", "30s", "status")
    assert advice.returncode == OK, advice.stdout
    with WriterLoad([leader.address], clients=2).start() as load:
        begun = time.monotonic()
        with Started(cluster.nodes, "--timeout", "30s", "compact") as command:
            code, output, errors = command.end(1800)
        seconds = time.monotonic() - begun
        assert (code, errors) == (OK, "")
        writes = len(load.success_times)
    assert load.unknown_count() == 0 and leader.status()["term"] == term
    assert len(load.success_times) == 3 * load.acknowledged_count() > 0  # each round has three
    assert "kvcli compact" not in kvcli(cluster.nodes, "status").stdout
    sizes = [data_file_bytes(node) for node in cluster.nodes]
    for node in cluster.nodes:
        node.kill9()
    for node in cluster.nodes:
        node.start()
    cluster.wait_for_leader()
    load.verify_everywhere(cluster)
    assert cluster.wait_for_leader().command("EXISTS", "old:0", "old:1", "old:10") == 2
    return Compacted(left_bytes, old_sizes, sizes, advice.stdout, output, seconds, writes, load.gaps_around([begun])[0])
