"""A read of a stream is whole, or an error that names its limit. The nodes have the settings of 256 MiB."""

import contextlib

import pytest

from gateways import Gateway
from kvd_cluster import STEADY, Cluster, wait_until
from resp import Connection
from upgrades import plain

MIB = 1 << 20
MANY, LARGE = 60000, 40  # entries of the streams "many" and "large"


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, {**STEADY, "request-memory": "32MiB", "script-timeout": "60s"}, plain=True) as cluster:
        with plain(cluster.wait_for_leader()) as client:
            assert client.command("EVAL", "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i, 'f', 'v') end", 1, "many", MANY) is None
            for number in range(1, LARGE + 1):
                assert client.command("XADD", "large", number, "f", bytes(MIB)) == b"%d-0" % number
        yield cluster
        cluster.wait_until_equal()


@pytest.fixture(params=["leader", "follower", "gateway"])
def client(request, cluster):
    with contextlib.ExitStack() as stack:
        if request.param == "gateway":
            yield stack.enter_context(Connection(stack.enter_context(Gateway(cluster)).address))
        else:
            yield stack.enter_context(plain(cluster.wait_for_leader() if request.param == "leader" else cluster.followers()[0]))


def lengths(reply):
    assert isinstance(reply, list), reply
    return [len(entries) for _, entries in reply]


def test_xread_is_whole_also_beyond_request_memory(client):
    assert lengths(client.command("XREAD", "STREAMS", "many", "none", "large", 0, 0, 0)) == [MANY, LARGE]
    whole, pong = client.pipeline([("XREAD", "BLOCK", 1, "STREAMS", "large", 0), ("PING",)])
    assert (lengths(whole), pong) == ([LARGE], "PONG")
    assert lengths(client.pipeline([("MULTI",), ("XREAD", "STREAMS", "large", 0), ("EXEC",)])[-1][0]) == [LARGE]


def test_a_blocked_xread_gets_all_that_has_woken_it(cluster, client):
    client.send("XREAD", "BLOCK", 0, "STREAMS", "awaited", "$")
    client.send("PING")
    wait_until(lambda: any(b"blocked_clients:1\r" in node.command("INFO", "clients") for node in cluster.nodes), 20, "it waits")
    with plain(cluster.wait_for_leader()) as writer:
        assert writer.command("RENAME", "large", "awaited") == "OK"
        try:
            assert (lengths(client.read_reply()), client.read_reply()) == ([LARGE], "PONG")
        finally:
            writer.command("RENAME", "awaited", "large")


def test_an_xread_that_is_kept_in_memory_is_whole_or_refused(client):
    count = "local reply = redis.call('XREAD', 'STREAMS', KEYS[1], 0) return #reply[1][2]"
    assert client.command("EVAL", count, 1, "many") == MANY
    assert "memory" in client.command("EVAL", count, 1, "large")
    replies = client.pipeline([("MULTI",), ("INCR", "n"), ("XREAD", "STREAMS", "large", 0), ("EXEC",)])[-1]
    assert "request-memory" in replies[1], replies[:1]


def test_xreadgroup_is_whole_or_delivers_nothing(client):
    assert client.pipeline([("XGROUP", "CREATE", key, "g", 0) for key in ("many", "large")]) == ["OK"] * 2
    read = ("XREADGROUP", "GROUP", "g", "c")
    both = ("STREAMS", "many", "large", ">", ">")
    for commands in ([(*read, *both)],
                     [(*read, "BLOCK", 0, *both)],
                     [("MULTI",), (*read, *both), ("EXEC",)],
                     [("MULTI",), ("ONCE", "token", 60), (*read, *both), ("EXEC",)],
                     [("EVAL", "return redis.call(unpack(ARGV))", 0, *read, *both)]):
        assert "250000 entries or 32 MiB" in str(client.pipeline(commands)[-1])[:500], commands
    assert client.pipeline([("XINFO", "CONSUMERS", key, "g") for key in ("many", "large")]) == [[], []]
    assert lengths(client.command(*read, "BLOCK", 0, "NOACK", "STREAMS", "many", ">")) == [MANY]
    client.pipeline([("XGROUP", "DESTROY", "many", "g"), ("XGROUP", "DESTROY", "large", "g"), ("DEL", "token")])


def test_a_blocked_consumer_hears_that_too_much_has_come(cluster, client):
    assert client.command("XGROUP", "CREATE", "large", "woken", "$") == "OK"
    client.send("XREADGROUP", "GROUP", "woken", "c", "BLOCK", 0, "STREAMS", "large", ">")
    with plain(cluster.wait_for_leader()) as writer:
        wait_until(lambda: writer.command("XINFO", "CONSUMERS", "large", "woken"), 20, "it waits")
        assert writer.command("XGROUP", "SETID", "large", "woken", 0) == "OK"
        assert "use a smaller COUNT" in client.read_reply()
        assert client.command("XREADGROUP", "GROUP", "woken", "c", "COUNT", 1, "STREAMS", "large", ">")[0][1][0][0] == b"1-0"
        assert writer.command("XGROUP", "DESTROY", "large", "woken") == 1
