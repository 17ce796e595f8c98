"""Values in pieces, uploads and long reads, just above the sizes where they begin. `make large` has the full sizes."""

import concurrent.futures
import random
import time

import pytest

from gateways import Gateway
from kvd_cluster import Cluster, wait_until
from resp import Connection, ErrorReply, encode_command
from two_servers import pairs_of_servers

MIB = 1 << 20
VALUE = random.Random(1).randbytes(MIB + 1) * 17
servers = pytest.fixture(scope="module")(pairs_of_servers)


def plain(node):
    return Connection("%s:%d" % (node.host, node.plain_port), 90)


@pytest.fixture(scope="module")
def nodes():
    """The leader and a follower."""
    with Cluster(plain=True, settings={"request-memory": "256MiB", "election-timeout": "3s"}) as cluster:
        yield cluster.wait_for_leader(), cluster.followers()[0]
        cluster.wait_until_equal()


def string_command(choose):
    key, other = choose.sample("abc", 2)
    first, last = (choose.choice([0, 4072 * choose.randrange(40), 65536, choose.randrange(200000)]) + choose.randrange(3) for _ in "12")
    bit, text = max(0, first * 8 - choose.randrange(70)), choose.choice([choose.randbytes, bytes, b"\xff".__mul__])(choose.choice([1, 9, 9000, last]))
    return choose.choice([
        ["SET", key, text, "GET"], ["APPEND", key, text], ["SETRANGE", key, first, text], ["GETRANGE", key, first, last], ["GETDEL", key],
        ["SETBIT", key, bit, last % 2], ["GETBIT", key, bit], ["BITCOUNT", key, bit, last * 8, "BIT"], ["BITPOS", key, last % 2, first],
        ["BITFIELD", key, "INCRBY", "i50", bit, -last, "GET", "u40", bit + 3], ["BITOP", choose.choice(["AND", "OR", "XOR"]), "a", key, other],
        ["BITOP", "NOT", key, other], ["COPY", key, other, "REPLACE"], ["RENAME", key, other], ["MGET", key, other], ["STRLEN", key],
        ["INCR", key], ["GETEX", key, "PERSIST"], ["MSET", key, text, other, text]])


def test_strings_in_pieces_answer_as_redis(servers):
    choose = random.Random(2)
    with servers() as both:
        for _ in range(120):
            choose.choice([both.ask, both.ask, both.ask_in_transaction, both.ask_in_scripts])(*(string_command(choose) for _ in range(8)))
        both.ask(["SETBIT", "users", 2**32 - 1, 1], ["STRLEN", "users"], ["BITPOS", "users", 1, -9], ["DEL", "users"], ["MGET", *"abc"])


@pytest.mark.parametrize("node", [0, 1])
def test_large_values_and_elements_answer_as_redis(servers, node):
    value = VALUE[:9 * MIB] if node else VALUE
    with servers(2 + node, node) as both:
        for request in (["SET", "s", value, "NX"], ["SETNX", "s", value], ["APPEND", "s", "x"], ["GETDEL", "s"], ["DBSIZE"],
                        ["RPUSH", "l", "a", value, "b"], ["HSET", "l", "f", value], ["COPY", "l", "m"], ["LREM", "m", 0, value],
                        ["LPOP", "l"], ["BLMOVE", "l", "m", "LEFT", "RIGHT", 1], ["LRANGE", "m", 0, -1], ["LSET", "m", 2, "c"],
                        ["HSET", "h", "f", value], ["HSTRLEN", "h", "f"], ["HINCRBY", "h", "f", 1], ["HGETALL", "h"]):
            both.ask(request)
        both.exchange("h")
        both.compare_keys()


def test_many_elements_answer_as_redis(servers):
    with servers() as both:
        both.do(["ZADD", "z", *(word for n in range(60000) for word in (n % 977, n))], ["RPUSH", "l", *(n % 3 for n in range(60000))])
        both.ask(["ZUNIONSTORE", "u", 2, "z", "z"], ["ZREMRANGEBYSCORE", "u", 100, 900], ["COPY", "u", "c"], ["ZREMRANGEBYRANK", "z", 9, 35000],
                 ["LREM", "l", -19000, 1], ["SORT", "l", "STORE", "s"], ["ZMSCORE", "c", *range(2000)], ["ZMSCORE", "z", *range(2000)])
        both.compare_keys()


def test_limits_name_their_cause(nodes):
    with plain(nodes[1]) as client:
        assert client.command("CONFIG", "GET", "proto-max-bulk-len")[1] == b"%d" % (120 * MIB)
        for request in (["SET", "k", bytes(121 * MIB)], ["SETBIT", "k", 2**32 - 1, 1], ["SADD", "k", VALUE], ["HSET", "k", VALUE, 1],
                        ["ONCE", "token", 9, "SET", "k", VALUE], ["EVAL", "return 1", 0, VALUE]):
            reply = client.command(*request)
            assert "value is too long" in reply and "request-memory" in reply
        assert client.command("EXISTS", "k") == 0


def test_a_string_that_has_grown_beyond_the_limit_moves_as_the_error_of_restore_says():
    with Cluster(1, {"request-memory": "32MiB"}, plain=True) as cluster, plain(cluster.node(1)) as client:
        for part in (bytes(5 * MIB), VALUE[:5 * MIB]):
            assert client.pipeline([("SET", "k", part), ("APPEND", "k", part), ("DEL", "copy")])[1] == 10 * MIB
            reply = client.command("RESTORE", "copy", 0, client.command("DUMP", "k"))
            assert "value is too long" in reply and "in parts, with GETRANGE and APPEND" in reply
            for at in (0, 5 * MIB):
                client.command("APPEND", "copy", client.command("GETRANGE", "k", at, at + 5 * MIB - 1))
            assert client.command("GET", "copy") == part + part


def test_uploads_take_turns_and_leave_nothing(nodes):
    def store(number):
        with plain(nodes[number % 2]) as client:
            return client.pipeline([("SET", number, VALUE[number:]), ("GETDEL", number)]) == ["OK", VALUE[number:]]

    assert nodes[0].command("FLUSHALL") == "OK"
    with plain(nodes[0]) as leaving:
        leaving.send_raw(encode_command("SET", "half", VALUE)[:-9])
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        assert all(pool.map(store, range(10)))
    assert b"db0" not in nodes[0].command("INFO", "keyspace")


@pytest.mark.parametrize("event", ["flush", "kill"])
def test_an_upload_is_invisible_and_survives(event):
    with Cluster(plain=True) as cluster, plain(cluster.followers()[0]) as client, plain(cluster.wait_for_leader()) as other:
        leader, value = cluster.wait_for_leader(), VALUE * 4
        before = leader.status()["applied_index"]
        client.send("SET", "k", value, "GET")
        wait_until(lambda: leader.status()["applied_index"] > before + 2, 60, "some pieces", 0.001)
        seen = other.pipeline([("MULTI",), ("KEYS", "*"), ("DBSIZE",), ("STRLEN", "k"), ("FLUSHALL" if event == "flush" else "PING",), ("EXEC",)])[-1]
        assert seen[:3] in ([[], 0, 0], [[b"k"], 1, len(value)])
        if event == "kill":
            leader.kill9()
            leader.start()
        assert client.read_reply() is None
        assert (client.command("GET", "k") == value) == (event == "kill" or seen[1] == 0)
        cluster.wait_until_equal()


@pytest.mark.parametrize("node", [0, 1])
def test_a_slow_reader_sees_one_moment_and_holds_up_nobody(nodes, node):
    elements = [b"%02000d" % n for n in range(20000)]
    with plain(nodes[node]) as reader, plain(nodes[0]) as writer:
        assert writer.command("RPUSH", "slow", *elements) == len(elements)
        reader.pipeline([("HELLO", 3), ("SUBSCRIBE", "news")])
        reader.send_raw(encode_command("LRANGE", "slow", 0, -1))
        assert reader.read_exactly(8) == b"*20000\r\n"
        for request in (["LSET", "slow", -1, "new"], ["PUBLISH", "news", "x"], ["SAVE"], ["FLUSHALL"], ["SET", "slow", VALUE], ["SAVE"], ["DEL", "slow"]):
            assert not isinstance(writer.command(*request), ErrorReply)
        time.sleep(0.1)
        assert all(reader.read_reply() == element for element in elements)
        assert reader.read_reply() == [b"message", b"news", b"x"]


def test_a_large_message_reaches_another_node(nodes):
    with plain(nodes[0]) as publisher, plain(nodes[1]) as subscriber:
        subscriber.command("SUBSCRIBE", "large")
        assert publisher.command("PUBLISH", "large", VALUE[:16 * MIB]) == 1
        assert subscriber.read_reply()[2] == VALUE[:16 * MIB]


@pytest.fixture
def small_node():
    with Cluster(1, plain=True, settings={"request-memory": "64MiB"}) as cluster:
        yield cluster.wait_for_leader()


def test_pops_wait_for_the_replies_of_others(small_node):
    value = VALUE + bytes(6 * MIB)

    def pop(_):
        with plain(small_node) as client:
            client.send("LPOP", "queue")
            time.sleep(1)
            return client.read_reply() == value

    for _ in range(6):
        small_node.command("RPUSH", "queue", value)
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        assert all(pool.map(pop, range(6)))


def test_a_stuck_client_does_not_keep_the_memory_of_uploads(small_node):
    with plain(small_node) as stuck:
        stuck.send("BLPOP", "nothing", 0)
        stuck.send("SET", "a", VALUE)
        assert small_node.command("SET", "b", VALUE) == "OK"


def test_large_requests_of_gateways_and_of_direct_clients_share_their_memory(small_node):
    with plain(small_node) as silent, Gateway(small_node.cluster) as gateway, gateway.connect() as client:
        silent.send_raw(encode_command("SET", "a", VALUE)[:MIB])
        time.sleep(0.5)
        began = time.monotonic()
        assert client.command("SET", "b", VALUE) == "OK"
        assert time.monotonic() - began > 5
        assert "no memory for this request now" in str(silent.read_reply())


def test_reads_take_no_more_time_and_memory_than_they_need(small_node):
    with plain(small_node) as client, plain(small_node) as stuck:
        client.pipeline([("SADD", "set", *range(50000)), ("RPUSH", "list", *[bytes(2000)] * 9000), ("SET", "text", VALUE)])
        assert client.command("SUNIONSTORE", "union", *["set"] * 30) == 50000
        assert "too long" in client.pipeline([("MULTI",), ("INCR", "n"), *[("DIGEST", "text")] * 20000, ("EXEC",)])[-1][-1]
        client.send_raw(b"CLIENT REPLY SKIP\r\nSRANDMEMBER set -1000000000000\r\n")
        stuck.send("SORT_RO", "list", "ALPHA")
        assert stuck.read_exactly(7) == b"*9000\r\n"
        assert client.command("SORT_RO", "set", "LIMIT", 0, 1) == [b"0"]
        assert all(stuck.read_reply() == bytes(2000) for _ in range(9000))


def test_large_elements_live_and_die_with_their_collection(small_node):
    value = VALUE[:9 * MIB]
    with plain(small_node) as client:
        for request in (["RPUSH", "a", value], ["LMOVE", "a", "a", "LEFT", "LEFT"], ["LMOVE", "a", "b", "LEFT", "LEFT"], ["RENAME", "b", "c"],
                        ["MOVE", "c", 1], ["SELECT", 1], ["HSETEX", "h", "EX", 99, "FIELDS", 3, "e", "", "f", value, "g", ""], ["COPY", "h", "i"], ["DEL", "h"]):
            assert client.pipeline([request, ["SAVE"]])[0] in (1, "OK", value)
        assert client.pipeline([("HMGET", "i", *"efg"), ("LPOP", "c"), ("DEL", "i")]) == [[b"", value, b""], value, 1]


def test_pipelined_pops_need_no_memory_for_large_elements(small_node):
    with plain(small_node) as client:
        client.pipeline([("RPUSH", "queue", VALUE)] * 6 + [("RPUSH", "queue", *range(50000))])
        assert client.pipeline([("LPOP", "queue")] * 7 + [("FLUSHALL",)]) == [VALUE] * 6 + [b"0", "OK"]


def test_restore_checks_a_payload_while_it_is_uploaded(small_node):
    with plain(small_node) as client:
        payload = client.pipeline([("MSET", "a", VALUE, "e", ""), ("DUMP", "a")])[1]
        assert "checksum" in client.command("RESTORE", "b", 0, payload[:99] + bytes(9) + payload[108:])
        assert client.pipeline([("RESTORE", "b", 0, payload), ("MGET", "b", "e")]) == ["OK", [VALUE, b""]]


@pytest.mark.parametrize("node", [0, 1])
def test_a_blocking_pop_takes_an_element_that_is_too_large_to_be_held(nodes, node):
    with plain(nodes[node]) as mover, plain(nodes[0]) as pusher, plain(nodes[node]) as first, plain(nodes[node]) as second:
        for count, (client, request) in enumerate([(mover, "BLMOVE in out LEFT LEFT 0"), (first, "BLPOP out 0"), (second, "BLPOP out 0")], 1):
            client.send(*request.split())
            wait_until(lambda: b"blocked_clients:%d" % count in nodes[node].command("INFO", "clients"), 10, "it waits")
        assert pusher.command("RPUSH", "in", VALUE * 4) == 1
        assert mover.read_reply() == VALUE * 4
        pusher.command("RPUSH", "out", "small")
        assert {first.read_reply()[1], second.read_reply()[1]} == {VALUE * 4, b"small"}
        assert first.command("BLPOP", "out", 0.01) is None


def test_a_slow_client_gets_what_it_has_popped_while_the_data_file_grows():
    with Cluster(1, plain=True, settings={"snapshot-pinned-bytes": "16MiB"}) as cluster, plain(cluster.wait_for_leader()) as slow:
        slow.pipeline([("RPUSH", "queue", VALUE)] * 2)
        slow.send_raw(encode_command("LPOP", "queue") * 2)
        with plain(cluster.wait_for_leader()) as other:
            other.pipeline([("SET", "other", VALUE), ("SAVE",)] * 5)
        assert [slow.read_reply(), slow.read_reply()] == [VALUE] * 2


def test_a_blocking_pop_may_answer_with_more_than_all_clients_may_leave_unread():
    with Cluster(1, {"pending-bytes": "4MiB", "request-memory": "224MiB"}, plain=True) as cluster, plain(cluster.wait_for_leader()) as worker:
        for _ in range(60):
            worker.command("RPUSH", "jobs", *[VALUE[:100000]] * 10)
        assert worker.command("BLMPOP", 1, 1, "jobs", "RIGHT", "COUNT", 600) == [b"jobs", [VALUE[:100000]] * 600]
