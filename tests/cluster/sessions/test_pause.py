"""CLIENT PAUSE, as applications meet it at the leader, at a follower and through a gateway."""

import contextlib
import hashlib
import threading
import time
import urllib.request

import pytest

from backups import Restored, backup
from gateways import Gateway, lossy_gateway
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, free_ports, wait_until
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
    with Cluster(1, {"maxmemory-policy": "allkeys-random", "cache-databases": 0}) as cluster, cluster.node(1).connect() as client:
        assert client.pipeline([("SET", n, "v" * 1000) for n in range(100)]) == ["OK"] * 100
        assert client.pipeline([("CLIENT", "PAUSE", LONG_MS, "WRITE"), ("CONFIG", "SET", "maxmemory", 1)]) == ["OK", "OK"]
        time.sleep(0.3)
        assert client.command("DBSIZE") == 100
        assert client.command("CLIENT", "UNPAUSE") == "OK"
        wait_until(lambda: info(client, "evicted_keys") > 0, 10, "an eviction")


# ---- the whole cluster ------------------------------------------------------------------------------

WRITES = [[("INCR", "n")], [("EVAL", "return redis.call('INCR', 'n')", 0)], [("MULTI",), ("INCR", "n"), ("EXEC",)]]


@contextlib.contextmanager
def writers(addresses):
    """They never rest. In the end each of their writes has counted once."""
    is_over, counts = threading.Event(), []

    def write(address, requests):
        with Connection(address) as client:
            while not is_over.is_set():
                replies = client.pipeline(requests * 5)
                counts.extend(reply[0] if isinstance(reply, list) else reply for reply in replies if reply not in ("OK", "QUEUED"))

    threads = [threading.Thread(target=write, args=(address, requests), daemon=True) for address in addresses for requests in WRITES]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
    for thread in threads:
        thread.join()
    assert sorted(counts) == list(range(1, len(counts) + 1))


def test_no_write_of_any_node_follows_the_reply(addresses, address):
    with Connection(address) as operator, writers(addresses.values()):
        for _ in range(10):
            before = operator.command("GET", "n")
            wait_until(lambda: operator.command("GET", "n") != before, 10, "a write", interval=0)
            paused = operator.pipeline([("MULTI",), ("CLIENT", "PAUSE", LONG_MS, "WRITE"), ("GET", "n"), ("EXEC",)])[-1]
            time.sleep(0.03)
            assert paused == ["OK", operator.command("GET", "n")]
            assert operator.command("CLIENT", "UNPAUSE") == "OK"


@pytest.mark.parametrize("requests", [[("EVAL", "return redis.call('INCR', 'n')", 0)], [("READONLY",), ("MULTI",), ("EVAL", "return 1", 1, "n"), ("EXEC",)]],
                         ids=["without-keys", "readonly"])
def test_a_script_at_a_followers_cluster_port_waits_too(requests):
    with Cluster(3, STEADY, plain=True) as cluster, Connection("127.0.0.1:%d" % cluster.wait_for_leader().plain_port) as operator:
        assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
        cluster.wait_until_equal()
        with cluster.followers()[0].connect() as client:
            client.pipeline(requests[:-1])
            client.send(*requests[-1])
            assert not has_reply(client, 0.2) and operator.command("CLIENT", "UNPAUSE") == "OK"
            assert client.read_reply() in (1, [1])


def test_a_pause_at_a_follower_removes_no_keys(addresses):
    with Connection(addresses["follower"]) as client:
        before = info(client, "expired_keys")
        assert client.pipeline([("MULTI",), ("SET", "k", "v", "PX", 10), ("CLIENT", "PAUSE", LONG_MS, "WRITE"), ("EXEC",)])[-1] == ["OK", "OK"]
        time.sleep(0.2)
        assert (client.command("GET", "k"), info(client, "expired_keys")) == (None, before)
        assert client.command("CLIENT", "UNPAUSE") == "OK"
        wait_until(lambda: info(client, "expired_keys") == before + 1, 10, "the removal")


@pytest.mark.parametrize("mode", ["WRITE", "ALL"])
def test_a_pause_outlives_a_failover_and_a_restart_until_the_admin_socket_ends_it(mode):
    with Cluster(3, plain=True) as cluster, Gateway(cluster) as gateway, Connection(gateway.address) as client:
        first = gateway.node()
        assert client.pipeline([("SELECT", 1), ("CLIENT", "PAUSE", LONG_MS, mode)]) == ["OK", "OK"]
        client.send("INCR", "n")
        first.kill9()
        assert not has_reply(client, 4)  # longer than outage-timeout
        first.start()
        wait_until(lambda: first.log_text().count("clients-paused") == 2, 20, "the pause at the restarted node")
        with Connection("127.0.0.1:%d" % first.plain_port) as other, first.connect_as_administrator() as administrator:
            other.send("INCR", "n")
            assert not has_reply(other, 0.3)
            assert administrator.command("CLIENT", "UNPAUSE") == "OK"
            assert (client.read_reply(), other.read_reply()) == (1, 1)


@pytest.mark.parametrize("leads", [True, False])
def test_a_node_that_stops_lets_no_write_through(leads):
    with Cluster(3, plain=True) as cluster:
        node = cluster.wait_for_leader() if leads else cluster.followers()[0]
        with Connection("127.0.0.1:%d" % node.plain_port) as operator, Connection("127.0.0.1:%d" % node.plain_port) as client:
            assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
            client.send("INCR", "n")
            wait_until(lambda: blocked_count(operator) == 1, 10, "the write to wait")
            node.terminate()
            assert node.wait_exit() == 0
        assert cluster.wait_for_leader().command("GET", "n") is None


@pytest.mark.without_tls
def test_the_job_of_a_worker_that_has_left_its_gateway_goes_back_after_the_pause():
    with Cluster(3, STEADY, plain=True) as cluster:
        leader = cluster.wait_for_leader()
        with lossy_gateway(cluster, leader) as (gateway, proxy), Connection("127.0.0.1:%d" % leader.plain_port) as operator:
            with gateway.connect() as worker:
                worker.send("BLPOP", "jobs", 0)
                wait_until(lambda: blocked_count(operator) == 1, 10, "the worker to wait")
                proxy.loses_replies = True
                assert operator.command("RPUSH", "jobs", "one") == 1
                wait_until(lambda: operator.command("LLEN", "jobs") == blocked_count(operator) == 0, 10, "the pop")
                assert operator.command("CLIENT", "PAUSE", LONG_MS, "WRITE") == "OK"
            wait_until(lambda: gateway.metric("clients") <= 1, 10, "the gateway to see the close")
            proxy.cut()
            wait_until(lambda: gateway.metric("recovered_total") == 1, 20, "the failover")
            time.sleep(0.3)
            assert operator.command("CLIENT", "UNPAUSE") == "OK"
            wait_until(lambda: operator.command("LRANGE", "jobs", 0, -1) == [b"one"], 10, "the job")


def test_operators_see_a_paused_cluster_and_end_the_pause_at_a_cluster_port(tmp_path):
    http_port = free_ports(1)[0]
    with Cluster(3, STEADY, plain=True, configure=lambda cluster: cluster.node(1).settings.update({"http-listen": http_port})) as cluster:
        follower = cluster.followers()[0]
        with Connection("127.0.0.1:%d" % follower.plain_port) as client, cluster.wait_for_leader().connect() as reader:
            assert client.command("CLIENT", "PAUSE", LONG_MS) == "OK"
            client.send("PING")
            assert kvcli(cluster.nodes, "status").returncode == 0
            reader.send("GET", "k")
            backup(cluster.nodes, str(tmp_path / "backup"))
            with urllib.request.urlopen("http://127.0.0.1:%d/metrics" % http_port, timeout=10) as page:
                assert b"kvd_" in page.read()
            assert not has_reply(client, 0.1) and not has_reply(reader, 0.1)
            assert follower.command("CLIENT", "UNPAUSE") == "OK"
            assert (client.read_reply(), reader.read_reply()) == ("PONG", None)


def test_the_admin_socket_ends_a_pause_that_its_node_has_not_heard_of():
    with Cluster(3, plain=True) as cluster, Connection("127.0.0.1:%d" % cluster.wait_for_leader().plain_port) as client:
        late = cluster.followers()[0]
        late.kill9()
        assert client.command("CLIENT", "PAUSE", LONG_MS) == "OK"
        client.send("INCR", "n")
        late.start()
        late.wait_for_administrator()
        with late.connect_as_administrator() as administrator:
            wait_until(lambda: administrator.command("CLIENT", "UNPAUSE") == "OK", 20, "a leader")
        assert client.read_reply() == 1


def test_a_pause_of_the_cluster_evicts_nothing_and_can_be_ended():
    settings = {"maxmemory": "2mb", "maxmemory-policy": "allkeys-random", "cache-databases": 0}
    with Cluster(1, settings, plain=True) as cluster, Connection("127.0.0.1:%d" % cluster.node(1).plain_port) as client:
        client.pipeline([("SET", "old%d" % n, "v" * 10000) for n in range(1000)])
        writes = [("SET", n, "v" * 10000) for n in range(1200)]
        keys_count = client.pipeline([("MULTI",), *writes, ("CLIENT", "PAUSE", LONG_MS, "WRITE"), ("DBSIZE",), ("EXEC",)])[-1][-1]
        time.sleep(1)
        assert client.pipeline([("DBSIZE",), ("CLIENT", "UNPAUSE")]) == [keys_count, "OK"]
        wait_until(lambda: client.command("DBSIZE") < 1000, 20, "evictions")


def test_a_backup_brings_no_pause_along(tmp_path):
    with Cluster(1, plain=True) as cluster, Connection("127.0.0.1:%d" % cluster.node(1).plain_port) as client:
        assert client.pipeline([("SET", "n", 1), ("CLIENT", "PAUSE", LONG_MS, "WRITE")]) == ["OK", "OK"]
        backup(cluster.nodes, str(tmp_path / "backup"))
    with Restored(str(tmp_path / "backup")) as restored:
        restored.node(1).start()
        assert restored.wait_for_leader().command("INCR", "n", timeout=10) == 2
