"""An empty node with little to do goes back to about the memory that it had at its start."""

import pytest

from changes import change
from kvd_cluster import PATIENCE, STEADY, Cluster, runs_under_sanitizer, wait_until
from resp import Connection

MIB = 1 << 20
KEPT_MAX = 28 * MIB  # the journal of the log has 8 MiB, and the heap of each thread keeps a little
SETTINGS = {**STEADY, "command-timeout": "30s", "write-buffer-bytes": "1GiB", "checkpoint-log-bytes": "1GiB",
            "checkpoint-replay-time": "600s"}


def many_keys_are_deleted(connection):
    names = [[b"%d:%d" % (number, batch) for number in range(2000)] for batch in range(150)]
    for batch in names:
        assert connection.command("MSET", *(word for name in batch for word in (name, b"v" * 100))) == "OK"
    yield
    for batch in names:
        assert connection.command("DEL", *batch) == len(batch)


def large_values_are_flushed(connection):
    value = b"v" * (6 * MIB)
    assert connection.pipeline([("SET", number, value) for number in range(10)]) == ["OK"] * 10
    assert connection.pipeline([("GET", number) for number in range(10)]) == [value] * 10
    yield
    assert connection.command("FLUSHALL") == "OK"


@pytest.mark.skipif(runs_under_sanitizer(), reason="a sanitizer keeps what is freed")
def test_memory_comes_back():
    with Cluster(settings=SETTINGS, plain=True) as cluster:
        cluster.wait_until_all_follow()
        at_start = [node.anonymous_bytes() for node in cluster.nodes]

        def growth():
            return [node.anonymous_bytes() - before for node, before in zip(cluster.nodes, at_start)]

        def checkpoint_when_idle_for(time):
            for node in cluster.nodes:
                change(node, checkpoint_idle=time)

        def is_written():
            return b"rdb_changes_since_last_save:0" in connection.command("INFO", "persistence")

        def is_back():
            assert connection.command("INCR", "visits") > 0  # a node is seldom quite idle
            return max(growth()) < KEPT_MAX

        with Connection(cluster.followers()[0].settings["plain-listen"], 60 * PATIENCE) as connection:
            for load in (many_keys_are_deleted, large_values_are_flushed):
                checkpoint_when_idle_for("3600s")  # or a pause of this test would free the memory before it is measured
                for _ in load(connection):
                    assert max(growth()) > 2 * KEPT_MAX
                    checkpoint_when_idle_for("300ms")
                    wait_until(is_written, 60, "a checkpoint")
                wait_until(is_back, 30, "the memory", interval=0.5)
        cluster.wait_until_equal()
