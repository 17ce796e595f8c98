"""What multiplies a write or a reply stays within memory. The nodes have the settings of 256 MiB."""

import contextlib
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from gateways import Gateway
from kvd_cluster import PATIENCE, STEADY, Cluster
from resp import Connection, ErrorReply, encode_command

MIB = 1 << 20


@pytest.fixture(scope="module")
def cluster():
    settings = {**STEADY, "request-memory": "32MiB", "pending-bytes": "11MiB", "command-timeout": "30s"}
    with Cluster(3, settings, plain=True) as cluster:
        yield cluster
        cluster.wait_until_equal()


def connect(node):
    return Connection(node.settings.get("plain-listen", node.address), 60 * PATIENCE)


@pytest.fixture
def client(cluster):
    with connect(cluster.followers()[0]) as client:
        yield client
        assert client.command("FLUSHALL") == "OK"


def all_at_once(node, commands):
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(commands)) as pool:
        connections = [stack.enter_context(connect(node)) for _ in commands]
        start = threading.Barrier(len(commands))

        def ask(connection, command):
            start.wait()
            reply = connection.command(*command)
            return len(reply) if isinstance(reply, bytes) else reply
        return list(pool.map(ask, connections, commands))


def test_a_write_that_feeds_would_multiply_too_much_is_refused_as_a_whole(client):
    feeds = ["changes%d" % number for number in range(64)]
    for feed in feeds:
        assert client.command("FEED", "CREATE", feed, "PREFIX", "k", "VALUES") == "OK"
    pairs = [word for number in range(100) for word in ("k%d" % number, bytes(16000))]
    for refused in (("MSET", *pairs), ("EVAL", "return redis.pcall('MSET', unpack(ARGV))", 0, *pairs)):
        assert "request-memory" in client.command(*refused)
        assert client.pipeline([("EXISTS", "k0"), ("XLEN", feeds[0])]) == [0, 1]
    assert client.command("MSET", *pairs[:20]) == "OK"
    assert client.command("MSET", *(word for number in range(1000) for word in ("k%d" % number, 1))) == "OK"
    assert client.pipeline([("XLEN", feed) for feed in feeds]) == [1011] * 64
    assert client.pipeline([("FEED", "DROP", feed) for feed in feeds]) == [1] * 64


def test_workers_that_pop_large_jobs_at_once_all_get_them(cluster, client):
    for command in (("LPOP", "jobs"), ("BLMOVE", "jobs", "taken", "LEFT", "LEFT", 0)):
        for _ in range(8):
            client.command("RPUSH", "jobs", bytes(7 * MIB))
        assert all_at_once(cluster.followers()[1], [command] * 8) == [7 * MIB] * 8


def test_many_writes_that_answer_one_large_value_all_get_it(cluster, client):
    node, value, count = cluster.followers()[1], bytes(3 * MIB), 60
    assert client.pipeline([("SET", "large", value), ("XADD", "s", 1, "f", value)]) == ["OK", b"1-0"]
    assert client.pipeline([("XGROUP", "CREATE", "s", number, 0) for number in range(count)]) == ["OK"] * count
    assert all_at_once(node, [("GETEX", "large", "EX", 1000)] * count) == [len(value)] * count
    reads = [("XREADGROUP", "GROUP", number, "c", "BLOCK", 0, "STREAMS", "s", ">") for number in range(count)]
    assert all_at_once(node, reads) == [[[b"s", [[b"1-0", [b"f", value]]]]]] * count


def test_a_gateway_lets_large_replies_and_requests_wait(cluster, client):
    value = bytes(2 * MIB)
    assert client.command("SET", "large", value) == "OK"
    with Gateway(cluster, client_memory="16MiB", node_timeout="20s") as gateway:
        assert all_at_once(gateway, [("GET", "large")] * 100) == [len(value)] * 100
        assert all_at_once(gateway, [("SET", "large", value)] * 30) == ["OK"] * 30
        assert gateway.metric("dropped_clients_total") == 0


def test_a_gateway_keeps_slow_readers_of_replies_that_take_nearly_half_of_its_memory(cluster, client):
    assert client.command("SET", "large", bytes(7 * MIB)) == "OK"

    def read_slowly(connection):
        connection.send_raw(encode_command("GET", "large"))
        left = 7 * MIB
        while left > 0 and (piece := connection.socket.recv(1 << 16)):
            left -= len(piece)
            time.sleep(0.005)
        return left <= 0
    with Gateway(cluster, client_memory="16MiB", node_timeout="20s") as gateway, contextlib.ExitStack() as stack:
        connections = [stack.enter_context(connect(gateway)) for _ in range(6)]
        for connection in connections:
            connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        with ThreadPoolExecutor(len(connections)) as pool:
            assert all(pool.map(read_slowly, connections))


def test_a_gateway_drops_those_who_read_nothing_when_others_wait(cluster, client):
    value = bytes(6 * MIB)
    assert client.command("SET", "large", value) == "OK"
    with Gateway(cluster, client_memory="24MiB", node_timeout="20s") as gateway, contextlib.ExitStack() as stack:
        for _ in range(4):
            stack.enter_context(connect(gateway)).send_raw(encode_command("GET", "large") * 3)
        time.sleep(1)
        assert all_at_once(gateway, [("GET", "large"), ("PING",)] * 3) == [len(value), "PONG"] * 3


def fill_pending(client, rounds, consumers, name=""):
    assert client.command("XGROUP", "CREATE", "jobs", "all", 0, "MKSTREAM") == "OK"
    fill = """for i = 1, 500 do
        for _ = 1, 10 do redis.call('XADD', 'jobs', '*', 'job', i) end
        redis.call('XREADGROUP', 'GROUP', 'all', ARGV[2] .. i % ARGV[1], 'STREAMS', 'jobs', '>')
    end"""
    assert client.pipeline([("EVAL", fill, 0, consumers, name)] * rounds) == [None] * rounds


def test_xinfo_full_is_whole_beyond_request_memory(client):
    fill_pending(client, 8, 1, "w" * 1000)
    info, pong = client.pipeline([("XINFO", "STREAM", "jobs", "FULL", "COUNT", 0), ("PING",)])
    assert not isinstance(info, ErrorReply) and pong == "PONG"
    group = dict(zip(info[-1][0][::2], info[-1][0][1::2]))
    assert len(group[b"pending"]) == 40000


def test_a_consumer_with_many_pending_entries_takes_only_its_own_along(cluster, client):
    fill_pending(client, 8, 4)
    assert client.command("XGROUP", "CREATE", "jobs", "other", 0) == "OK"
    assert len(client.command("XREADGROUP", "GROUP", "other", "1", "COUNT", 5000, "STREAMS", "jobs", ">")[0][1]) == 5000
    kept = [entry[:2] for entry in client.command("XPENDING", "jobs", "all", "-", "+", 40000) if entry[1] != b"1"]
    assert client.command("XGROUP", "DELCONSUMER", "jobs", "all", "1") == 10000
    for filters in ((), ("IDLE", 0)):
        assert [entry[:2] for entry in client.command("XPENDING", "jobs", "all", *filters, "-", "+", 40000)] == kept
    assert client.command("XPENDING", "jobs", "other")[0] == 5000
    assert client.command("XACK", "jobs", "all", *(entry[0] for entry in kept)) == 30000
    assert client.command("XPENDING", "jobs", "all")[0] == 0
    cluster.wait_until_equal()


def test_acked_finds_what_is_free_between_entries_that_different_groups_hold(client):
    free = (1, 7, 150, 151, 1000, 2999)
    fill = """redis.call('XGROUP', 'CREATE', 's', 'g0', 0, 'MKSTREAM') redis.call('XGROUP', 'CREATE', 's', 'g1', 0)
        for i = 1, 3000 do
            redis.call('XADD', 's', i, 'f', 1)
            for g = 0, 1 do redis.call('XREADGROUP', 'GROUP', 'g' .. g, 'c', 'STREAMS', 's', '>') end
            redis.call('XACK', 's', 'g' .. i % 2, i)
        end"""
    assert client.command("EVAL", fill, 0) is None
    assert sum(client.pipeline([("XACK", "s", group, *free) for group in ("g0", "g1")])) == len(free)
    assert client.command("XTRIM", "s", "MAXLEN", 0, "ACKED") == len(free)
    left = {int(entry[0].split(b"-")[0]) for entry in client.command("XRANGE", "s", "-", "+")}
    assert left == set(range(1, 3001)) - set(free)
