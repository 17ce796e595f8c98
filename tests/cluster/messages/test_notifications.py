"""Keyspace notifications in a cluster: who hears what, and that their setting is the same everywhere and stays."""

import os
import threading

import pytest

from backups import Restored, backup
from growing import Growing
from key_listener import CONFIG_GET, KeyListener, config_set, set_mark
from kvd_cluster import STEADY, Cluster, wait_until
from left_behind import SHORT_LOG, leave_behind
from resp import Connection


def plain(node):
    return "127.0.0.1:%d" % node.plain_port


def classes_of(node):
    return node.command(*CONFIG_GET)[1]


def in_short(events):
    return " ".join("%s:%s" % (channel.split(":")[1], key) for channel, key in events)


@pytest.fixture(scope="module")
def shared():
    with Cluster(settings={**STEADY, "script-timeout": "500ms"}, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster
        cluster.wait_until_equal()


@pytest.fixture
def client(shared):
    """At a follower."""
    with Connection(plain(shared.followers()[0])) as connection:
        assert connection.pipeline([("FLUSHALL",), config_set("EA")]) == ["OK", "OK"]
        shared.wait_until_equal()
        yield connection


@pytest.fixture
def heard(shared, client):
    """Tells what has come since the last time. It is the same at all nodes, here on the ports for cluster clients."""
    listeners = [KeyListener(node.address) for node in shared.nodes]

    def take():
        mark = set_mark(client)
        first, *others = (listener.until(mark) for listener in listeners)
        assert others == [first, first]
        return in_short(first)

    yield take
    for listener in listeners:
        listener.close()


def test_the_setting_is_taken_at_every_port_of_every_node(shared):
    addresses = [address for node in shared.nodes for address in (node.address, plain(node))]
    for address, classes in zip(addresses, [b"gK", b"$E", b"lK", b"AKE", b"AnE", b""]):
        with Connection(address) as connection:
            assert connection.pipeline([config_set(classes), CONFIG_GET]) == ["OK", [b"notify-keyspace-events", classes]]
        shared.wait_until_equal()
        assert [classes_of(node) for node in shared.nodes] == [classes] * 3


def test_a_config_set_changes_all_or_nothing(client):
    assert "in a command of its own" in client.command(*config_set("Kg"), "leader-priority", 77)
    assert "immutable" in client.command(*config_set("EA"), "appendonly", "no")
    assert "Invalid event class" in client.command(*config_set("Kq"))
    assert "duplicate" in client.command(*config_set("Kg"), "notify-keyspace-events", "Kl")
    assert client.command(*CONFIG_GET)[1] == b"AE" and client.command("CONFIG", "GET", "leader-priority")[1] != b"77"
    assert client.command(*config_set("Kg"), "appendonly", "yes") == "OK" and client.command(*CONFIG_GET)[1] == b"gK"


def test_the_setting_needs_the_right_to_config_set(shared, client):
    for name, rules in (("writer", ["+@write"]), ("setter", ["+config|set"])):
        assert client.command("ACL", "SETUSER", name, "on", ">pw", *rules) == "OK"
    with Connection(plain(shared.followers()[1])) as other:
        replies = other.pipeline([("AUTH", "writer", "pw"), config_set("Kg"), ("AUTH", "setter", "pw"), config_set("Kl")])
    assert "'config|set'" in replies[1] and replies[1].code == "NOPERM" and replies[3] == "OK"


def test_what_is_not_carried_out_has_no_event(client, heard):
    assert client.pipeline([("ONCE", "token", 100, "INCR", "a")] * 2) == [1, 1]
    assert [client.command("SADD", "s", 1) for _ in range(2)] == [1, 0]
    assert "too long" in client.command("EVAL", "redis.call('SET', 'stopped', 1) while true do end", 0)
    assert client.pipeline([("WATCH", "a"), ("INCR", "a"), ("MULTI",), ("SET", "watched", 1), ("EXEC",)])[-1] is None
    assert heard() == "incrby:a sadd:s incrby:a"


def test_what_the_leader_runs_before_the_log_has_its_events_once(client, heard):
    script = ("EVAL", "redis.call('RPUSH', 'l', 1) redis.call('DEL', 'l') redis.call('DEL', 'a')", 0)
    replies = client.pipeline([("WATCH", "a"), ("MULTI",), ("SET", "a", 1), script, config_set("E$"), ("SETEX", "b", 100, 1), ("EXEC",)])
    assert replies[-1] == ["OK", None, "OK", "OK"]
    assert heard() == "set:a rpush:l del:l del:a set:b"


def test_each_expiry_is_told_once_while_writes_race_with_the_purge(client, heard):
    """A counter that begins anew has expired before."""
    script = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 2) end return n"
    assert client.command(*config_set("Exn")) == "OK"
    lives = sum(client.command("EVAL", script, 1, "k") == 1 for _ in range(300))
    wait_until(lambda: client.command("DBSIZE") == 0, 30, "the last purge")
    assert lives > 1 and heard() == " ".join(["new:k expired:k"] * lives)


def test_an_event_comes_behind_the_reply_to_its_command(shared, client):
    """Also that of a command which takes many turns."""
    for node in shared.nodes:
        with Connection(plain(node)) as both:
            both.pipeline([("HELLO", 3), config_set("KA"), ("SUBSCRIBE", "__keyspace@0__:k")])  # earlier writes are applied
            for request, reply, event in ((("SET", "k", 1), "OK", b"set"), (("DEL", "k", *range(20000)), 1, b"del"),
                                          (("EVAL", "return redis.call('INCR', 'k')", 0), 1, b"incrby")):
                assert [both.command(*request), both.read_reply()[2]] == [reply, event]
            both.send_raw(b"INCR k\r\n" * 200)
            events = replies = 0
            for _ in range(400):
                is_event = isinstance(both.read_reply(), list)
                events, replies = events + is_event, replies + (not is_event)
                assert events <= replies


def test_blocking_pops_have_the_events_of_their_plain_forms(shared, client, heard):
    for pop, push, events in ((("BLPOP", "l", 0), ("RPUSH", "l", 1), "rpush:l lpop:l del:l"),
                              (("BLMOVE", "l", "m", "RIGHT", "LEFT", 0), ("RPUSH", "l", 1), "rpush:l lpush:m rpop:l del:l"),
                              (("BZPOPMAX", "z", 0), ("ZADD", "z", 1, 1, 2, 2), "zadd:z zpopmax:z")):
        node = shared.followers()[1]
        with Connection(plain(node)) as waiter:
            waiter.send(*pop)
            wait_until(lambda: b"blocked_clients:1" in node.command("INFO", "clients"), 30, "it to wait")
            client.command(*push)
            assert waiter.read_reply()
        assert heard() == events


def test_all_events_of_a_large_command_arrive(client, heard):
    keys = ["k%d" % number for number in range(20000)]
    assert client.command("MSET", *(word for key in keys for word in (key, 1))) == "OK"
    assert heard() == " ".join("set:" + key for key in keys)


def test_events_that_meet_many_patterns_slow_down_writers_and_not_publishers(shared, client):
    node, written, is_over = shared.wait_for_leader(), [], threading.Event()

    def write():
        with Connection(plain(node), 60) as writer:
            while len(written) < 100 and not is_over.is_set():
                written.append(writer.pipeline([("SET", "item:%d" % number, "v") for number in range(1000)]))

    assert client.command(*config_set("K$")) == "OK"
    with node.connect(60) as subscriber, node.connect(60) as publisher:
        subscriber.send("PSUBSCRIBE", *("__keyspace@0__:user:%d:*" % number for number in range(2000)))
        assert [subscriber.read_reply()[2] for _ in range(2000)][-1] == 2000
        thread = threading.Thread(target=write)
        thread.start()
        wait_until(lambda: len(written) >= 2, 60, "the first writes")
        assert [publisher.command("PUBLISH", "news", "m") for _ in range(3)] == [0, 0, 0]
        pipelines = len(written)
        is_over.set()
        thread.join()
    assert pipelines < 100


def test_subscribers_hear_each_write_once_through_a_failover_and_none_again_after_a_restart():
    with Cluster(settings={"checkpoint-idle": "60m"}, plain=True) as cluster:
        cluster.wait_until_all_follow()
        leader, (one, other) = cluster.wait_for_leader(), cluster.followers()
        with Connection(plain(one)) as client, KeyListener(plain(other)) as listener:
            assert client.pipeline([config_set("E$x"), ("SET", "before", 1), ("SET", "due", 1, "PX", 500)]) == ["OK"] * 3
            leader.kill9()
            wait_until(lambda: cluster.find_leader() and client.command("DBSIZE") == 1, 40, "another leader, and its purge")
            assert client.command("SET", "after", 1) == "OK"
            assert in_short(listener.until(set_mark(client))) == "set:before set:due expired:due set:after"
            assert client.command("SET", "last", 1) == "OK"
            cluster.wait_until_equal()
        one.kill9()
        other.kill9()
        other.start()  # alone, it does not learn that the end of its log is committed
        wait_until(other.status, 40, "the node to listen")
        assert other.status()["applied_index"] < other.status()["last_index"]
        with KeyListener(other.address) as listener:
            one.start()
            with cluster.wait_for_leader().connect() as client:
                assert client.command("SET", "new", 1) == "OK"
                assert in_short(listener.until(set_mark(client))) == "set:new"


@pytest.mark.seconds(200)
def test_the_setting_comes_with_snapshots_and_backups():
    """A snapshot ends the connections of subscribers: otherwise they would not know that events are missing."""
    with Growing(3, 3, SHORT_LOG) as cluster:
        cluster.start()
        leader = cluster.leader()
        away = next(node for node in cluster.nodes if node is not leader)
        assert leader.command("SET", "first", 1) == "OK"
        cluster.wait_until_equal()
        leave_behind(cluster, away, 100, lambda: cluster.leader().command(*config_set("Exg")))
        others = cluster.running
        for node in others:
            node.pause()
        away.start()
        wait_until(away.status, 40, "the node to listen")
        with KeyListener(away.address) as listener:
            for node in others:
                node.resume()
            assert listener.read_until_closed() == b""
        cluster.wait_until_equal()
        assert "event=snapshot-installed" in away.last_log() and classes_of(away) == b"gxE"
        path = os.path.join(cluster.directory, "backup")
        backup(cluster.nodes, path, "--from", away.address)
        with Restored(path) as restored:
            restored.start()
            assert classes_of(restored.node(1)) == b"gxE"
            restored.restart_all()
            restored.wait_for_leader()
            assert classes_of(restored.node(1)) == b"gxE"
