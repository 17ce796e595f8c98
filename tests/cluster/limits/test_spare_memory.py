"""An empty node with little to do goes back to about the memory that it had at its start."""

import pytest

from kvd_cluster import PATIENCE, STEADY, Cluster, runs_under_sanitizer, wait_until
from resp import Connection

MIB = 1 << 20
KEPT_MAX = 28 * MIB  # the journal of the log has 8 MiB, and the heap of each thread keeps a little
SETTINGS = {**STEADY, "command-timeout": "30s", "checkpoint-idle": "300ms", "write-buffer-bytes": "256MiB",
            "checkpoint-log-bytes": "256MiB"}


def many_keys_are_deleted(connection):
    names = [[b"%d:%d" % (number, batch) for number in range(2000)] for batch in range(150)]
    for batch in names:
        assert connection.command("MSET", *(word for name in batch for word in (name, b"v" * 100))) == "OK"
    yield
    for batch in names:
        assert connection.command("DEL", *batch) == len(batch)


def large_values_are_flushed(connection):
    value = b"v" * (6 * MIB)
    assert connection.pipeline([("SET", number, value) for number in range(8)]) == ["OK"] * 8
    assert connection.pipeline([("GET", number) for number in range(8)]) == [value] * 8
    yield
    assert connection.command("FLUSHALL") == "OK"


@pytest.mark.skipif(runs_under_sanitizer(), reason="a sanitizer keeps what is freed")
def test_memory_comes_back():
    with Cluster(settings=SETTINGS, plain=True) as cluster:
        cluster.wait_until_all_follow()
        at_start = [node.anonymous_bytes() for node in cluster.nodes]

        def growth():
            return [node.anonymous_bytes() - before for node, before in zip(cluster.nodes, at_start)]

        def is_written():
            return b"rdb_changes_since_last_save:0" in connection.command("INFO", "persistence")

        def is_back():
            assert connection.command("INCR", "visits") > 0  # a node is seldom quite idle
            return max(growth()) < KEPT_MAX

        with Connection(cluster.followers()[0].settings["plain-listen"], 60 * PATIENCE) as connection:
            for load in (many_keys_are_deleted, large_values_are_flushed):
                for _ in load(connection):
                    assert max(growth()) > 2 * KEPT_MAX
                    wait_until(is_written, 60, "a checkpoint")
                wait_until(is_back, 30, "the memory", interval=0.5)
        cluster.wait_until_equal()
