"""Collections in real nodes: large loads, random writes that all nodes agree on, snapshots, backups, restarts."""

import os

import pytest

from backups import Restored
from catching_up import wait_until_caught_up
from growing import Growing
from kvcli import OK, kvcli
from kvd_cluster import STEADY, Cluster, wait_until
from left_behind import SHORT_LOG, leave_behind

READS = [("HGETALL", "hash"), ("SMEMBERS", "set"), ("LRANGE", "list", 0, -1), ("ZRANGE", "zset", 0, -1, "WITHSCORES"),
         ("HGETALL", "small")]


def load(client, count):
    names = ["m%d" % number for number in range(count)]
    assert client.command("HSET", "hash", *[word for name in names for word in (name, name)]) == count
    assert client.command("SADD", "set", *names) == count
    assert client.command("RPUSH", "list", *names) == count
    assert client.command("ZADD", "zset", *[word for name in names for word in (name[-3:].strip("m"), name)]) == count


def contents(node):
    with node.connect() as client:
        return client.pipeline([("READONLY",), ("SELECT", 2), *READS])


@pytest.mark.seconds(120)
def test_a_quarter_of_a_million_elements_come_in_one_command():
    with Cluster(3, STEADY) as cluster:
        leader = cluster.wait_for_leader()
        term = leader.status()["term"]
        with leader.connect() as client:
            load(client, 250000)
            assert client.pipeline([("LINDEX", "list", 125000), ("HGET", "hash", "m7"), ("ZCOUNT", "zset", 999, 999)]) == \
                [b"m125000", b"m7", 250]
            assert client.pipeline([("MULTI",), *[("EXPIRE", "hash", 1000)] * 400, ("EXEC",)])[-1] == [1] * 400
            replies = client.pipeline([("MULTI",), *[("COPY", "set", "copy%d" % i) for i in range(3)], ("EXEC",)])[-1]
            assert replies == [1, 1, 1]
        cluster.wait_until_equal()
        assert leader.status()["term"] == term


@pytest.mark.seconds(150)
def test_collections_survive_snapshots_restarts_and_backups(scratch):
    """What a script has popped is what its entry pops, on every node."""
    with Growing(3, 3, SHORT_LOG) as cluster:
        cluster.start()
        with cluster.leader().connect() as client:
            assert client.command("SELECT", 2) == "OK"
            load(client, 5000)
            assert client.pipeline([("HSET", "small", "f", "v"), ("COPY", "zset", "gone"), ("DEL", "gone")]) == [1, 1, 1]
            popped = client.command("EVAL", "return {redis.call('SPOP', KEYS[1]), redis.call('SPOP', KEYS[1])}", 1, "set")
            popped += client.command("ONCE", "token", 1000, "SPOP", "set", 98)
            assert client.command("ONCE", "token", 1000, "SPOP", "set", 98) == popped[2:]
            assert client.pipeline([("SMISMEMBER", "set", *popped), ("SCARD", "set")]) == [[0] * 100, 4900]
        expected = contents(cluster.leader())
        assert [len(reply) for reply in expected[2:]] == [10000, 4900, 5000, 10000, 2]

        late = cluster.followers()[0]
        leave_behind(cluster, late)
        late.start()
        wait_until_caught_up(cluster, late)
        assert "event=snapshot-loaded" in late.last_log()
        cluster.restart_all()
        wait_until(cluster.leader, 40, "a leader")
        cluster.wait_until_equal()
        assert all(contents(node) == expected for node in cluster.nodes)

        path = os.path.join(scratch, "backup")
        assert kvcli(cluster.nodes, "backup", path).returncode == OK
        with Restored(path, 1) as restored:
            restored.node(1).start()
            assert contents(wait_until(restored.leader, 40, "a leader")) == expected


def test_fields_that_have_expired_are_removed_without_a_command():
    with Cluster(3, STEADY) as cluster, cluster.wait_for_leader().connect() as client:
        assert client.command("HSET", "h", "stays", "v") == 1
        assert client.command("HSETEX", "h", "EX", 1000, "FIELDS", 20000, *[word for i in range(20000) for word in (i, "v" * 20)]) == 1
        assert client.command("MEMORY", "USAGE", "h") > 400000
        assert client.command("HPEXPIRE", "h", 300, "FIELDS", 20000, *range(20000)) == [1] * 20000
        assert client.command("HSETEX", "all", "PX", 300, "FIELDS", 1, "f", "v") == 1
        wait_until(lambda: b"keys=1,expires=0" in client.command("INFO", "keyspace"), 40, "the purge")
        assert client.command("MEMORY", "USAGE", "h") < 1000
        assert client.command("HGETALL", "h") == [b"stays", b"v"]
        cluster.wait_until_equal()
