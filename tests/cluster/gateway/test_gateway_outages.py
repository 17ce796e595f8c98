"""With default settings, commands wait through an outage. What a client sends again is a new command."""

import contextlib
import threading
import time

import pytest
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from gateways import Gateway, lossy_gateway
from kvd_cluster import STEADY, Cluster, rounds, wait_until
from resp import ConnectionLost, encode_command
from silent_leader import frozen


@pytest.fixture(scope="module")
def cluster():
    with Cluster(1, STEADY) as made:
        yield made


@contextlib.contextmanager
def given_up(cluster, *requests, first=(), is_run=True):
    """They are in flight when the outage begins, and their client leaves. Yields the gateway during the outage."""
    node = cluster.wait_for_leader()
    node.command("FLUSHALL")
    with lossy_gateway(cluster, node, outage_timeout=None) as (gateway, proxy), gateway.connect() as client, gateway.connect() as gateway.pooled:
        client.pipeline(first)
        gateway.pooled.command("PING")
        index = node.status()["applied_index"]
        proxy.loses_replies, proxy.holds_requests = True, not is_run
        client.send_raw(b"".join(encode_command(*request) for request in requests))
        wait_until(lambda: node.status()["applied_index"] > index if is_run else proxy.held.count(b"count"), 10, "the write")
        with frozen(node):
            proxy.cut()
            time.sleep(0.1)
            client.close()
            assert gateway.metric("ready") == 0  # by then it has also seen the client leave
            gateway.pooled.send("INCRBY", "count", 5)
        yield gateway


@pytest.mark.parametrize("is_run", [True, False])
def test_an_equal_write_of_another_connection_runs(cluster, is_run):
    with given_up(cluster, ("INCRBY", "count", 5), is_run=is_run) as gateway:
        assert gateway.pooled.read_reply() == 5 + 5 * is_run and gateway.metric("taken_over_total") == 0


def test_a_pipeline_that_is_sent_again_runs_again(cluster):
    requests = [("RPUSH", "jobs", "a"), ("MULTI",), ("INCR", "n"), ("SET", "lock", 1, "NX"), ("EXEC",)]
    with given_up(cluster, *requests) as gateway, gateway.connect() as again:
        assert again.pipeline(requests) == [2, "OK", "QUEUED", "QUEUED", [2, None]]


def test_the_jobs_of_an_abandoned_pipeline_go_back(cluster):
    requests = [("RPUSH", "jobs", "a", "b", "c"), ("BLPOP", "jobs", 0)]
    with given_up(cluster, *requests, first=[("BLPOP", "jobs", 0.01)]) as gateway, gateway.connect() as again:
        wait_until(lambda: again.command("LRANGE", "jobs", 0, -1) == [b"a", b"b", b"c"], 10, "the job to go back")


def test_unsent_writes_are_dropped_if_their_client_leaves_before_the_gateway_notices_the_outage(cluster):
    node = cluster.wait_for_leader()
    node.command("FLUSHALL")
    with Gateway(cluster, outage_timeout=None) as gateway, gateway.connect() as unsent, gateway.connect() as again:
        with frozen(node):
            unsent.send_raw(encode_command("CLIENT", "GETNAME") + encode_command("INCR", "unsent"))
            time.sleep(0.1)
            unsent.close()
            wait_until(lambda: gateway.metric("ready") == 0, 10, "the outage")
            again.send("INCR", "n")
        assert [again.read_reply(), again.command("MGET", "n", "unsent")] == [1, [b"1", None]]


def test_workers_are_closed_with_the_subscriber_of_their_application(cluster):
    """Celery drops a job that comes after it has lost its subscriber."""
    node = cluster.wait_for_leader()
    assert node.command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all") == "OK" and node.command("FLUSHALL") == "OK"
    with lossy_gateway(cluster, node, outage_timeout=None) as (gateway, proxy), contextlib.ExitStack() as stack:
        subscriber, served, idle, writer, stranger, mover = (stack.enter_context(gateway.connect()) for _ in range(6))
        assert subscriber.command("SUBSCRIBE", "news")[2] == 1 and stranger.command("AUTH", "shop", "secret") == "OK"
        assert idle.command("BRPOP", "jobs", 0.01) is None and writer.pipeline([("BRPOP", "jobs", 0.01), ("PING",)]) == [None, "PONG"]
        node.command("RPUSH", "jobs", "first")
        proxy.loses_replies = True
        served.send("BRPOP", "jobs", 1)
        wait_until(lambda: node.command("LLEN", "jobs") == 0, 10, "the pop")
        with frozen(node):
            proxy.cut()
            writer.send("RPUSH", "other", "second")
            stranger.send("BRPOP", "other", 0)
            mover.send("BLMOVE", "source", "target", "LEFT", "LEFT", 0)
            wait_until(lambda: gateway.metric("clients") == 3, 30, "the end of three connections")
            for closed in subscriber, served, idle:
                with pytest.raises(ConnectionLost):
                    closed.read_reply()
        assert [writer.read_reply(), stranger.read_reply()] == [1, [b"other", b"second"]]
        assert writer.command("BRPOP", "jobs", 10) == [b"jobs", b"first"]
        assert writer.command("RPUSH", "source", "third") == 1 and mover.read_reply() == b"third"


def test_counters_of_redis_py_are_exact():
    def count(client, number):
        while not is_over.is_set():
            replies[number].append(client.incr("count:%d" % (number % 2)))

    with Cluster() as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        client = redis.Redis(gateway.host, gateway.client_port, socket_timeout=70, retry=Retry(NoBackoff(), 0))
        is_over, replies = threading.Event(), [[] for _ in range(8)]
        threads = [threading.Thread(target=count, args=(client, number), daemon=True) for number in range(len(replies))]
        for thread in threads:
            thread.start()
        for _ in range(rounds(1)):
            before = [len(own) for own in replies]
            wait_until(lambda: all(len(own) > old + 10 for own, old in zip(replies, before)), 30, "the counters")
            for node in cluster.nodes:
                node.kill9()
            time.sleep(3.5)
            assert gateway.metric("ready") == 0
            cluster.restart_all()
        is_over.set()
        for thread in threads:
            thread.join(30)
        for key in (0, 1):
            assert sorted(sum(replies[key::2], [])) == list(range(1, int(client.get("count:%d" % key)) + 1))
        assert gateway.metric("unknown_total") == gateway.metric("refused_total") == 0
