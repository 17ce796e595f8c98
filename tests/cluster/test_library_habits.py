"""What today's libraries rely on by default, at the leader, a follower and a gateway."""

import time

import pytest

from gateways import Gateway, lossy_gateway
from kvd_cluster import STEADY, Cluster, standalone
from redis_reference import RedisReference
from resp import Connection, encode_command


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, STEADY, plain=True) as made, Gateway(made) as made.gateway:
        yield made


@pytest.fixture(params=["leader", "follower", "gateway"])
def connect(cluster, request):
    cluster.wait_for_leader().command("FLUSHALL")
    return {"leader": lambda: standalone(cluster.wait_for_leader()), "follower": lambda: standalone(cluster.followers()[0]),
            "gateway": cluster.gateway.connect}[request.param]


def test_a_small_collection_comes_whole_in_the_first_scan(connect):
    def first_scan(kind, count, words):
        key = "%s:%d:%d" % (kind, count, len(str(words(0))))
        assert client.command({"H": "HSET", "S": "SADD", "Z": "ZADD"}[kind], key, *(word for n in range(count) for word in words(n))) == count
        cursor, items = client.command(kind + "SCAN", key, 0, "COUNT", 5)
        assert client.pipeline([("MULTI",), (kind + "SCAN", key, 0, "COUNT", 5), ("INCR", "n"), ("EXEC",)])[-1][0] == [cursor, items]
        return cursor == b"0" and len(items) == count * len(words(0))

    with connect() as client:
        assert first_scan("S", 128, lambda n: ["%064d" % n]) and not first_scan("S", 129, lambda n: ["%064d" % n])
        assert first_scan("S", 512, lambda n: [10 ** 18 + n]) and not first_scan("S", 513, lambda n: [10 ** 18 + n])
        assert first_scan("Z", 128, lambda n: [n, "%064d" % n]) and not first_scan("Z", 129, lambda n: [n, "%064d" % n])
        assert first_scan("H", 512, lambda n: ["%064d" % n, "v" * 64]) and not first_scan("H", 512, lambda n: ["%064d" % n, "v" * 65])


def end_batch(client, watches):
    """As Redisson skips the results of a batch. Returns what the first read brings, and what comes for the next command."""
    assert client.pipeline([("SET", "count", 0), ("WATCH", watches), ("SET", "changed", 1), ("MULTI",), ("INCR", "count")])[-1] == "QUEUED"
    client.send_raw(encode_command("CLIENT", "REPLY", "OFF") + encode_command("EXEC") + encode_command("CLIENT", "REPLY", "ON"))
    first = rest = client.socket.recv(4096)
    client.send("ECHO", "end")
    while not rest.endswith(b"end\r\n"):
        rest += client.socket.recv(4096)
    return first, rest


def test_a_batch_that_skips_its_results_gets_the_bytes_of_redis_in_one_piece(connect, scratch):
    with RedisReference(scratch) as redis, Connection(redis.address) as reference, connect() as client:
        wanted = end_batch(reference, "unchanged")
        assert [end_batch(client, "unchanged") for _ in range(20)] == [wanted] * 20
        assert end_batch(client, "changed")[1] == end_batch(reference, "changed")[1]


def test_replies_that_a_transaction_has_switched_off_stay_so_through_a_failover(cluster):
    with lossy_gateway(cluster, cluster.wait_for_leader()) as (gateway, proxy), gateway.connect() as client:
        assert client.pipeline([("MULTI",), ("CLIENT", "REPLY", "OFF"), ("EXEC",)]) == ["OK", "QUEUED", ["OK"]]
        proxy.cut()
        client.send_raw(encode_command("SET", "quiet", 1) + encode_command("CLIENT", "REPLY", "ON"))
        assert client.command("GET", "quiet") == b"1"


@pytest.mark.parametrize("write", [[("DEL", "price")], [("MSET", "other", 1, "price", "new")], [("MULTI",), ("UNLINK", "price"), ("EXEC",)],
                                   [("EVAL", "redis.call('DEL', KEYS[1])", 1, "price")], [("FLUSHDB",)]], ids=lambda write: write[0][0])
def test_a_read_does_not_pass_a_write_that_came_before(connect, write):
    """Spring evicts from its caches so. On a busy machine, the two may reach the node in the other order."""
    with connect() as writer, connect() as reader:
        stale = 0
        for _ in range(30):
            assert reader.command("SET", "price", "old") == "OK"
            writer.send_raw(b"".join(encode_command(*request) for request in write))
            time.sleep(0.0001)
            stale += reader.command("GET", "price") == b"old"
            for _ in write:
                writer.read_reply()
        assert stale <= 5
