"""With default settings, an outage gives no errors, and a library that retries after its own timeout doubles no write."""

import contextlib
import threading
import time

import pytest
import redis
from redis.backoff import ConstantBackoff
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
def test_a_retry_during_the_outage_counts_once(cluster, is_run):
    with given_up(cluster, ("INCRBY", "count", 5), is_run=is_run) as gateway:
        assert gateway.pooled.read_reply() == 5 and gateway.metric("taken_over_total") == is_run
        assert gateway.pooled.command("INCRBY", "count", 5) == 10


def test_a_pipeline_with_a_transaction_gets_its_first_replies(cluster):
    requests = [("RPUSH", "jobs", "a"), ("RPUSH", "jobs", "a"), ("MULTI",), ("INCR", "n"), ("LLEN", "jobs"), ("EXEC",), ("INCR", "n")]
    with given_up(cluster, *requests, first=[("SELECT", 2)]) as gateway, gateway.connect() as again:
        assert again.pipeline([("SELECT", 2), *requests, ("GET", "n")]) == ["OK", 1, 2, "OK", "QUEUED", "QUEUED", [1, 2], 2, b"2"]
        assert again.pipeline(requests) == [3, 4, "OK", "QUEUED", "QUEUED", [3, 4], 4]


def test_a_retry_goes_on_in_the_database_that_its_writes_have_selected(cluster):
    requests = [("SELECT", 1), ("INCR", "n"), ("PING",), ("SELECT", 2), ("ECHO", "e"), ("INCRBY", "n", 7)]
    with given_up(cluster, *requests, first=[("SELECT", 1), ("SELECT", 2), ("SELECT", 0)]) as gateway, gateway.connect() as again:
        assert again.pipeline([*requests, ("GET", "n")]) == ["OK", 1, "PONG", "OK", b"e", 7, b"7"]
        assert again.pipeline([("SELECT", 1), ("GET", "n")]) == ["OK", b"1"]


def test_the_pops_of_a_retry_run_again_and_the_writes_between_them_do_not(cluster):
    requests = [("RPUSH", "jobs", "a", "b", "c"), ("BLPOP", "jobs", 0), ("INCR", "n"), ("BLPOP", "jobs", 0), ("INCRBY", "n", 2)]
    with given_up(cluster, *requests, first=[("BLPOP", "jobs", 0.01)]) as gateway, gateway.connect() as again:
        wait_until(lambda: again.command("LLEN", "jobs") == 3, 10, "the jobs to go back")
        assert again.pipeline([*requests, ("GET", "n"), ("LLEN", "jobs")]) == [3, [b"jobs", b"a"], 1, [b"jobs", b"b"], 3, b"3", 1]


def test_other_users_and_databases_take_nothing_over(cluster):
    assert cluster.wait_for_leader().command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all") == "OK"
    with given_up(cluster, ("INCR", "n"), first=[("AUTH", "shop", "secret")]) as gateway, gateway.connect() as other:
        assert other.pipeline([("INCR", "n"), ("AUTH", "shop", "secret"), ("SELECT", 1), ("INCR", "n"), ("INCR", "n")]) == [2, "OK", "OK", 1, 2]
        assert other.pipeline([("SELECT", 0), ("INCR", "n"), ("INCR", "n")]) == ["OK", 1, 3]


@pytest.mark.parametrize("requests", [[("HSET", "route", "method", "GET")], [("MULTI",), ("HSET", "route", "method", "GET"), ("EXEC",)]])
def test_writes_that_only_overwrite_run_again(cluster, requests):
    with given_up(cluster, *requests) as gateway, gateway.connect() as other:
        assert other.pipeline([("HSET", "route", "method", "POST"), *requests, ("HGET", "route", "method")])[-1] == b"GET"


def test_a_pipeline_is_taken_over_as_a_whole(cluster):
    requests = [("DEL", "list"), ("RPUSH", "list", "a", "b"), ("SET", "n", 10), ("INCR", "n")]
    with given_up(cluster, *requests) as gateway, gateway.connect() as again:
        assert again.pipeline([*requests, ("LLEN", "list"), ("GET", "n")]) == [0, 2, "OK", 11, 2, b"11"]
    with given_up(cluster, *requests) as gateway, gateway.connect() as other:
        assert [other.command("DEL", "list"), other.command("LLEN", "list"), other.command("INCR", "n")] == [1, 0, 12]


def test_a_client_that_gives_up_before_the_gateway_notices_counts_once(cluster):
    node = cluster.wait_for_leader()
    node.command("FLUSHALL")
    with Gateway(cluster, outage_timeout=None) as gateway, gateway.connect() as first, gateway.connect() as unsent, gateway.connect() as again:
        with frozen(node):
            first.send("INCR", "n")
            unsent.send_raw(encode_command("CLIENT", "GETNAME") + encode_command("INCR", "unsent"))
            time.sleep(0.1)
            first.close()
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
        client = redis.Redis(gateway.host, gateway.client_port, socket_timeout=1.5, retry_on_timeout=True, retry=Retry(ConstantBackoff(0.01), 100))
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
