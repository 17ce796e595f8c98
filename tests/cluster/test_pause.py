"""CLIENT PAUSE, as applications meet it at the leader, at a follower and through a gateway."""

import hashlib
import time

import pytest
from gateways import Gateway
from kvd_cluster import STEADY, Cluster, wait_until
from redis_reference import RedisReference
from resp import Connection
from rights_requests import names_of_commands, request

LONG_MS = 600_000


@pytest.fixture(scope="module", name="addresses")
def fixture_addresses():
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster, node_timeout="3s") as gateway:
        yield {"leader": "127.0.0.1:%d" % cluster.wait_for_leader().plain_port,
               "follower": "127.0.0.1:%d" % cluster.followers()[0].plain_port, "gateway": gateway.address}


@pytest.fixture(params=["leader", "follower", "gateway"], name="address")
def fixture_address(request, addresses):
    yield addresses[request.param]
    with Connection(addresses[request.param]) as connection:
        assert connection.pipeline([("CLIENT", "UNPAUSE"), ("FLUSHALL",)]) == ["OK", "OK"]


def info(connection, field):
    return int(connection.command("INFO").split(b"\n%s:" % field.encode())[1].split()[0])


def blocked_count(connection):
    return info(connection, "blocked_clients")


def has_reply(client, seconds):
    end = time.monotonic() + seconds
    while not client.read_for(0.002):
        if time.monotonic() >= end:
            return False
    return True


def is_held(address, words, patience=0.002):
    """By a pause of writes. A client that waits for the disk counts as blocked, too: `patience` tells them apart."""
    with Connection(address) as operator, Connection(address) as client:
        assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
        client.send(*words)
        outcome = wait_until(lambda: "answered" if has_reply(client, patience) else blocked_count(operator), 10, words, interval=0)
        assert operator.command("CLIENT", "UNPAUSE") == "OK"
        if outcome != "answered":
            client.read_reply()
        wait_until(lambda: blocked_count(operator) == 0, 10, "the end of the pause")
        return outcome != "answered"


def test_a_pause_of_writes_holds_the_commands_that_it_holds_in_redis(addresses, tmp_path):
    with RedisReference(str(tmp_path)) as redis, Connection(redis.address) as theirs, Connection(addresses["leader"]) as ours:
        names = sorted(set(names_of_commands(theirs)) & set(names_of_commands(ours)) - {"client|pause"})
        assert len(names) > 250
        requests = [request(name, "key") for name in names] + [["CONFIG", "SET", "notify-keyspace-events", ""]]
        for words in requests:
            expected = is_held(redis.address, words)
            assert is_held(addresses["leader"], words, 0.002 if expected else 10) == expected, words


def test_the_write_of_a_client_that_gives_up_never_runs(address):
    with Connection(address) as operator:
        assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
        with Connection(address) as client:
            client.send("INCR", "n")
            wait_until(lambda: blocked_count(operator) == 1, 10, "the write to wait")
            assert operator.command("CLIENT", "LIST").count(b" flags=b ") == 1
        wait_until(lambda: blocked_count(operator) == 0, 10, "the client to be gone")
        assert operator.pipeline([("CLIENT", "UNPAUSE"), ("INCR", "n")]) == ["OK", 1]


def test_a_script_that_only_the_leader_has_seen_waits_too(addresses):
    script = "return redis.call('SET', 'k', 'v')"
    with Connection(addresses["leader"]) as client:
        assert client.command("EVAL", script, 0) == "OK"
    assert is_held(addresses["follower"], ["EVALSHA", hashlib.sha1(script.encode()).hexdigest(), 0])


def test_a_blocked_client_times_out_during_a_pause(address):
    with Connection(address) as operator, Connection(address) as worker:
        worker.send("BLPOP", "jobs", 0.3)
        wait_until(lambda: blocked_count(operator) == 1 or b"cmd=blpop" in operator.command("CLIENT", "LIST"), 10, "the worker")
        assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
        assert worker.read_reply() is None


def test_a_gateway_does_not_take_a_pause_for_an_outage():
    with Cluster(1) as cluster, Gateway(cluster, outage_timeout="500ms") as gateway, Connection(gateway.address) as client:
        assert client.command("CLIENT", "PAUSE", 1200) == "OK"
        assert client.pipeline([("INCR", "n"), ("GET", "n")]) == [1, b"1"]


def test_a_pause_evicts_nothing():
    with Cluster(1, {"maxmemory-policy": "allkeys-random"}) as cluster, cluster.node(1).connect() as client:
        assert client.command("CONFIG", "SET", "cache-databases", 0) == "OK"
        assert client.pipeline([("SET", n, "v" * 1000) for n in range(100)]) == ["OK"] * 100
        assert client.pipeline([("CLIENT", "PAUSE", LONG_MS, "WRITE"), ("CONFIG", "SET", "maxmemory", 1)]) == ["OK", "OK"]
        time.sleep(0.3)
        assert client.command("DBSIZE") == 100
        assert client.command("CLIENT", "UNPAUSE") == "OK"
        wait_until(lambda: info(client, "evicted_keys") > 0, 10, "an eviction")
