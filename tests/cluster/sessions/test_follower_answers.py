"""At its cluster port, a follower redirects only what a replica of Redis Cluster redirects or refuses."""

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from redis_reference import RedisReference
from resp import Connection, ErrorReply

# These end the server or its role, or never answer.
SPARED = {"shutdown", "failover", "replicaof", "slaveof", "sync", "psync", "replconf", "debug", "monitor", "wait", "cluster|failover",
          "cluster|reset", "cluster|forget", "cluster|meet", "cluster|replicate", "client|pause", "client|reply", "acl|load", "acl|save"}
SCRIPT = "return redis.call('GET', KEYS[1])"
BEYOND_ARITY = [
    [("SCRIPT", "LOAD", SCRIPT)], [("EVAL", "return 1", 0)], [("EVAL", SCRIPT, 1, "k")], [("EVAL_RO", SCRIPT, 1, "k")],
    [("EVALSHA", "0" * 40, 1, "k")], [("FCALL_RO", "none", 1, "k")], [("ACL", "SETUSER", "reader", "on")], [("XREAD", "STREAMS", "k", 0)],
    [("MULTI",), ("EXEC",)], [("MULTI",), ("PING",), ("DBSIZE",), ("EXEC",)], [("MULTI",), ("GET", "k"), ("EXEC",)],
    [("MULTI",), ("EVAL", SCRIPT, 1, "k"), ("EXEC",)], [("MULTI",), ("PUBLISH", "c", "m"), ("EXEC",)],
    [("MULTI",), ("SCRIPT", "LOAD", SCRIPT), ("EXEC",)], [("WATCH", "k"), ("MULTI",), ("GET", "k"), ("EXEC",)]]


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, STEADY) as made:
        made.wait_until_all_follow()
        yield made


def by_arity(connection):
    """Each command and subcommand, with as few words as it takes."""
    for row in connection.command("COMMAND"):
        for name, arity, *_ in row[9] or [row]:
            words = name.decode().split("|")
            if name.decode() not in SPARED:
                yield [(*words, *["1"] * (abs(arity) - len(words)))]


def errors_of(address, requests, is_readonly):
    with Connection(address) as connection:
        assert not is_readonly or connection.command("READONLY") == "OK"
        return [reply.code for reply in connection.pipeline(requests) if isinstance(reply, ErrorReply)]


def test_a_follower_answers_what_a_replica_answers(cluster, scratch):
    options = ("--repl-diskless-sync-delay", "0", "--cluster-config-file")
    with (RedisReference(scratch, True, options=(*options, "master.conf")) as master, Connection(master.address) as to_master,
          RedisReference(scratch, True, options=(*options, "replica.conf")) as replica, Connection(replica.address) as to_replica):
        assert to_master.command("CLUSTER", "ADDSLOTSRANGE", 0, 16383) == "OK"
        assert to_replica.command("CLUSTER", "MEET", "127.0.0.1", master.port, to_master.command("CONFIG", "GET", "cluster-port")[1]) == "OK"
        wait_until(lambda: to_replica.command("CLUSTER", "REPLICATE", to_master.command("CLUSTER", "MYID")) == "OK", 30, "the replica")
        wait_until(lambda: b"link_status:up" in to_replica.command("INFO") and b"state:ok" in to_replica.command("CLUSTER", "INFO"), 30, "its link")
        follower, wrong, redirected = cluster.followers()[0], [], 0
        for requests in [*by_arity(to_replica), *BEYOND_ARITY]:
            for is_readonly in (False, True):
                is_redirected = "MOVED" in errors_of(follower.address, requests, is_readonly)
                redirected += is_redirected
                if is_redirected and not {"MOVED", "READONLY", "ERR"} & set(errors_of(replica.address, requests, is_readonly)):
                    wrong.append((requests, is_readonly))
        assert wrong == [] and redirected > 200


def test_what_a_follower_takes_holds_for_all_nodes(cluster):
    leader, (one, other) = cluster.wait_for_leader(), cluster.followers()
    with one.connect() as first, other.connect() as second:
        digest = first.command("SCRIPT", "LOAD", SCRIPT)
        assert [leader.command("SET", "price", 42), second.command("SCRIPT", "EXISTS", digest)] == ["OK", [1]]
        assert second.command("EVALSHA", digest, 1, "price").code == "MOVED"
        assert second.pipeline([("READONLY",), ("EVALSHA", digest, 1, "price")]) == ["OK", b"42"]
        assert first.command("ACL", "SETUSER", "app", "on", ">secret") == second.command("AUTH", "app", "secret") == "OK"
        assert first.command("SCRIPT", "FLUSH") == "OK" and leader.command("SCRIPT", "EXISTS", digest) == [0]
