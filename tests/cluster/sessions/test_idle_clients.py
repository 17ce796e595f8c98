"""The setting `timeout` closes the same clients as in Redis. `latency-monitor-threshold` says what LATENCY tells of."""

import time
from contextlib import ExitStack

import pytest

from kvd_cluster import Cluster, wait_until
from redis_reference import RedisReference
from resp import Connection

FIRST = {
    "silent": None, "idle": ("PING",), "in a transaction": ("MULTI",), "stalled": None, "slow": None, "busy": None,
    "subscriber": ("SUBSCRIBE", "a"), "pattern": ("PSUBSCRIBE", "a*"), "monitor": ("MONITOR",), "blocked": ("BLPOP", "jobs", 0),
}
CLOSED = {"silent", "idle", "in a transaction", "stalled"}


@pytest.fixture(scope="module")
def cluster():
    with Cluster(1, plain=True) as cluster:
        yield cluster


def play(address):
    with ExitStack() as stack:
        clients = {name: stack.enter_context(Connection(address)) for name in FIRST}
        busy = clients["busy"]
        ids = {name: client.command("CLIENT", "ID") for name, client in clients.items()}

        def closed():
            clients["slow"].send_raw(b"v")
            there = {int(line.split()[0][3:]) for line in busy.command("CLIENT", "LIST").splitlines()}
            return {name for name in clients if ids[name] not in there}

        for name, command in FIRST.items():
            if command:
                clients[name].send(*command)
        for name in ("stalled", "slow"):
            clients[name].send_raw(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n")
        assert busy.command("CONFIG", "GET", "timeout") == [b"timeout", b"0"] and closed() == set()
        begun = time.monotonic()
        assert busy.command("CONFIG", "SET", "timeout", 1) == "OK"
        wait_until(lambda: closed() >= CLOSED, 20, "idle clients to go")
        assert time.monotonic() - begun > 0.5
        assert closed() == CLOSED

        assert busy.command("RPUSH", "jobs", "job") == 1  # its time begins with its answer
        assert clients["blocked"].read_reply() == [b"jobs", b"job"]
        answered = time.monotonic()
        wait_until(lambda: "blocked" in closed(), 20, "the client that was blocked to go")
        assert time.monotonic() - answered > 0.5
        assert closed() == CLOSED | {"blocked"}
        assert "2147483647" in busy.command("CONFIG", "SET", "timeout", 1 << 31)
        assert busy.command("CONFIG", "SET", "timeout", 0) == "OK"


def test_kvd_closes_idle_clients(cluster):
    play(cluster.nodes[0].settings["plain-listen"])


def test_redis_closes_the_same(scratch):
    with RedisReference(scratch) as redis:
        play(redis.address)


def test_latency_tells_of_commands_that_take_as_long_as_is_set(cluster):
    node = cluster.nodes[0]
    for threshold, events in ((0, []), (600000, []), (1, [b"command"])):
        assert node.command("CONFIG", "SET", "latency-monitor-threshold", threshold) == "OK"
        node.command("LATENCY", "RESET")
        node.command("EVAL", "for i = 1, 5000000 do end", 0)
        assert [event[0] for event in node.command("LATENCY", "LATEST")] == events
