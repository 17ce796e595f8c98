"""Several databases on every listener, as a Redis server has them; they survive restarts and snapshots."""

import re

import pytest

from catching_up import wait_until_caught_up
from growing import Growing
from kvd_cluster import Cluster, wait_until
from left_behind import SHORT_LOG, leave_behind
from redis_reference import RedisReference
from resp import Connection

# Sent at once; the replies of redis-server are the right ones.
PIPELINES = [
    "FLUSHALL | SET k 0 | SELECT 1 | SET k 1 | SET j 1 EX 1000 | SELECT 2 | SET k 2 | DBSIZE | SELECT 1 | DBSIZE | GET k | INFO keyspace",
    "SELECT 256 | SELECT -1 | SELECT x | SELECT | SELECT 1 2 | GET k | CONFIG GET nosuch",
    "SELECT 1 | MULTI | INCR k | SELECT 2 | INCR k | EXEC | INCR k | GET k | INFO keyspace",
    "WATCH k | SELECT 3 | SET k x | MULTI | SET k y | EXEC | WATCH k | SET k z | SELECT 1 | MULTI | SET k y | EXEC | GET k",
    "MULTI | SELECT 5 | SET k 5 | DISCARD | DBSIZE | MULTI | SELECT 5 | NOSUCH | EXEC | DBSIZE",
    "EVAL return{redis.call('SELECT',3),redis.call('GET',KEYS[1]),redis.call('SET',KEYS[1],ARGV[1])} 1 k new | GET k | SELECT 3 | GET k",
    "SELECT 1 | MOVE j 0 | MOVE j 0 | MOVE k 1 | MOVE k 256 | MOVE k x | SELECT 0 | GET j | TTL none | SWAPDB 0 1 | GET j | INFO keyspace",
    "SWAPDB 0 256 | SWAPDB x 0 | SWAPDB 0 x | SWAPDB 1 1 | COPY k k | COPY k k DB 7 | COPY k k DB 7 | COPY k k DB 7 REPLACE | COPY k k DB x",
    "SELECT 7 | FLUSHDB | DBSIZE | RESET | DBSIZE | INFO keyspace | FLUSHALL | INFO keyspace",
]


def run(connection, line):
    replies = connection.pipeline([command.split() for command in line.split(" | ")])
    # Redis estimates avg_ttl now and then; in kvd it is 0.
    return [re.sub(rb"avg_ttl=\d+", b"", reply) if isinstance(reply, bytes) else reply for reply in replies]


def test_pipelines_get_the_replies_of_redis(scratch):
    """On both kinds of listeners, at the leader and at a follower."""
    with Cluster(plain=True) as cluster, RedisReference(scratch) as redis:
        leader, follower = cluster.wait_for_leader(), cluster.followers()[0]
        for address in (leader.address, "127.0.0.1:%d" % leader.plain_port, "127.0.0.1:%d" % follower.plain_port):
            with Connection(address, 30) as ours, Connection(redis.address, 30) as theirs:
                for line in PIPELINES:
                    assert run(ours, line) == run(theirs, line), line


def test_clients_are_shown_with_their_database():
    with Cluster(1) as cluster, cluster.wait_for_leader().connect() as client, cluster.nodes[0].connect() as monitor:
        assert client.pipeline([("SELECT", 200), ("CLIENT", "SETNAME", "me")]) == ["OK", "OK"]
        assert re.search(r"name=me .* db=200 ", client.command("CLIENT", "LIST").decode())
        assert monitor.command("MONITOR") == "OK"
        client.pipeline([("GET", "a"), ("SELECT", 3), ("MULTI",), ("GET", "b"), ("SELECT", 4), ("GET", "c"), ("EXEC",), ("GET", "d")])
        seen = [monitor.read_reply() for _ in range(8)]
        assert [re.search(r"\[(\d+) ", line).group(1) for line in seen] == ["200", "3", "3", "3", "4", "4", "4", "4"], seen
        assert client.command("CONFIG", "GET", "databases") == [b"databases", b"256"]


def contents(node):
    """Of the databases that the test uses, by the node's own data."""
    with node.connect() as client:
        client.command("READONLY")
        found = {}
        for database in (0, 1, 2, 255):
            client.command("SELECT", database)
            found[database] = (client.command("DBSIZE"), client.command("MGET", "k", "expires"))
        return found


@pytest.mark.seconds(100)
def test_databases_survive_restarts_and_snapshots():
    with Growing(3, 3, SHORT_LOG) as cluster:
        cluster.start()
        with cluster.leader().connect() as client:
            for database in (1, 2, 255):
                assert client.pipeline([("SELECT", database), ("SET", "k", database), ("SET", "expires", "v", "EX", 10000)]) == ["OK"] * 3
            assert client.command("SWAPDB", 1, 255) == "OK"
        late = cluster.followers()[0]
        leave_behind(cluster, late)
        late.start()
        wait_until_caught_up(cluster, late)
        assert "event=snapshot-loaded" in late.last_log()
        cluster.wait_until_equal()
        expected = contents(cluster.leader())
        assert [expected[database] for database in (1, 2, 255)] == [(2, [value, b"v"]) for value in (b"255", b"2", b"1")]
        assert expected[0][0] > 0
        assert all(contents(node) == expected for node in cluster.nodes)
        assert cluster.leader().status()["key_count"] == expected[0][0] + 6
        cluster.restart_all()
        wait_until(cluster.leader, 40, "a leader")
        assert all(contents(node) == expected for node in cluster.nodes)
