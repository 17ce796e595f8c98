"""What today's libraries rely on by default, at the leader, a follower and a gateway."""

import time

import pytest

from gateways import Gateway, lossy_gateway
from kvd_cluster import STEADY, Cluster, standalone, wait_until
from redis_reference import RedisReference
from resp import Connection, encode_command


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, STEADY, plain=True) as made, Gateway(made) as made.gateway:
        yield made


@pytest.fixture(params=["leader", "follower", "gateway"])
def connect(cluster, request):
    way = {"leader": lambda: standalone(cluster.wait_for_leader()), "follower": lambda: standalone(cluster.followers()[0]),
           "gateway": cluster.gateway.connect}[request.param]
    with way() as client:
        assert client.command("FLUSHALL") == "OK"
    return way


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
                                   [("EVAL", "redis.call('DEL', KEYS[1])", 1, "price")], [("FLUSHDB",)], [("GET", "other"), ("DEL", "price")],
                                   [("ONCE", None, 100, "DEL", "price")]], ids=lambda write: write[0][0])
def test_a_read_does_not_pass_a_write_that_came_before(connect, write):
    """Spring evicts from its caches so. On a busy machine, the two may reach the node in the other order."""
    with connect() as writer, connect() as reader:
        stale = 0
        for number in range(30):
            assert reader.command("SET", "price", "old") == "OK"
            assert writer.command("PING") == "PONG"  # else the reader may still be first among the sockets that are ready
            writer.send_raw(b"".join(encode_command(*(number if word is None else word for word in request)) for request in write))
            time.sleep(0.0001)
            stale += reader.command("GET", "price") == b"old"
            for _ in write:
                writer.read_reply()
        assert stale <= 5


def test_a_gateway_does_not_keep_a_write_until_the_read_before_it_is_answered(cluster):
    """Else a later read of another connection would pass it."""
    leader = cluster.wait_for_leader()
    with lossy_gateway(cluster, leader) as (gateway, proxy), gateway.connect() as writer, standalone(leader) as reader:
        assert writer.command("SET", "price", "old") == "OK"
        proxy.loses_replies = True
        writer.send_raw(encode_command("GET", "price") + encode_command("DEL", "price"))
        wait_until(lambda: reader.command("GET", "price") is None, 10, "the write")
        proxy.cut()
        assert [writer.read_reply(), writer.read_reply()] == [b"old", 1]


def tracking(connection, *keys):
    assert connection.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON"), *(("GET", key) for key in keys)])[1] == "OK"
    return connection


@pytest.mark.parametrize("wrap", [[], [("MULTI",), ("EXEC",)]], ids=["pipeline", "transaction"])
def test_a_worker_hears_of_a_change_before_the_job_that_follows_it(connect, wrap):
    with connect() as producer, tracking(connect(), "record") as worker:
        worker.send("BLPOP", "jobs", 0)
        wait_until(lambda: b"blocked_clients:1" in producer.command("INFO", "clients"), 10, "the worker")
        producer.pipeline([*wrap[:1], ("SET", "record", "new"), ("RPUSH", "jobs", "work"), *wrap[1:]])
        assert [worker.read_reply(), worker.read_reply()] == [[b"invalidate", [b"record"]], [b"jobs", b"work"]]


def named(listener, count):
    keys = []
    while len(keys) < count:
        keys += listener.read_reply()[-1]
    return sorted(keys)


def test_a_failover_names_the_keys_of_caches(cluster):
    """Lettuce ignores an invalidation with a null."""
    keys = [b"key%d" % number for number in range(3000)]
    with (lossy_gateway(cluster, cluster.wait_for_leader()) as (gateway, proxy), tracking(gateway.connect(), *keys, *keys) as own,
          gateway.connect() as listener, gateway.connect() as reader):
        assert reader.command("CLIENT", "TRACKING", "ON", "REDIRECT", listener.command("CLIENT", "ID")) == "OK"
        listener.command("SUBSCRIBE", "__redis__:invalidate")
        reader.pipeline([("MGET", "a", "b"), ("SET", "written", 1), ("MULTI",), ("HGETALL", "c"), ("EXEC",),
                         ("EVAL", "return redis.call('GET', KEYS[1])", 1, "d")])
        proxy.cut()
        assert named(own, len(keys)) == sorted(keys) and own.command("PING") == "PONG"
        assert named(listener, 4) == [b"a", b"b", b"c", b"d"] and listener.read_reply()[-1] is None  # the script may have read more


def test_the_names_of_keys_reach_no_other_client(cluster):
    with (lossy_gateway(cluster, cluster.wait_for_leader()) as (gateway, proxy), Gateway(cluster) as other, other.connect() as listener,
          gateway.connect() as stranger, gateway.connect() as reader):
        stranger.command("HELLO", 3)
        assert reader.pipeline([("CLIENT", "TRACKING", "ON", "REDIRECT", listener.command("CLIENT", "ID")), ("GET", "secret")]) == ["OK", None]
        proxy.cut()
        wait_until(lambda: gateway.metric("failovers_total") == 1, 10, "the failover")
        assert stranger.command("PING") == "PONG"


def test_keys_that_a_gateway_has_no_room_for_are_invalidated(cluster):
    keys = [b"%01000d" % number for number in range(200)]
    with lossy_gateway(cluster, cluster.wait_for_leader(), client_memory="1MiB") as (gateway, proxy), tracking(gateway.connect()) as cache:
        early = []
        for key in keys:
            cache.send("GET", key)
            early += [push[1][0] for push in iter(cache.read_reply, None)]
        assert len(early) > 100 and early == keys[:len(early)]
        proxy.cut()
        assert early + named(cache, len(keys) - len(early)) == keys


def test_questions_about_modules_and_primaries():
    with Cluster(1, plain=True) as cluster, Connection("127.0.0.1:%d" % cluster.nodes[0].plain_port) as client:
        assert [module[1] for module in client.command("MODULE", "LIST")] == [b"ReJSON", b"bf"]
        assert client.pipeline([("REPLICAOF", "NO", "ONE"), ("SLAVEOF", "no", "one")]) == ["OK", "OK"]
        assert "cluster mode" in cluster.nodes[0].command("REPLICAOF", "NO", "ONE")
        assert client.command("SENTINEL", "GET-PRIMARY-ADDR-BY-NAME", "mymaster") == [b"127.0.0.1", b"%d" % cluster.nodes[0].plain_port]
        assert client.command("SENTINEL", "PRIMARY", "mymaster")[:10] == client.command("SENTINEL", "MASTER", "mymaster")[:10]
        assert client.command("SENTINEL", "PRIMARIES")[0][:2] == [b"name", b"mymaster"]
