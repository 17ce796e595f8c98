"""skip-command beside other features: scripts in transactions, snapshots, new members, connections."""

import os

import pytest

from gateways import Gateway
from growing import Growing
from kvd_cluster import wait_until
from resp import Connection
from test_crashing_command import CRASHING, SKIPPED, plain, restart, restart_until_one_tells, send_fatal

SHORT_LOG = {"log-tail-bytes": 1 << 20, "checkpoint-log-bytes": 256 << 10, "checkpoint-idle": "200ms"}
SCRIPT = ("EVAL", "return redis.call('append', KEYS[1], 'x')", 1, "crash:2")


def crashing(size, settings=None):
    """Three of its nodes are members."""
    cluster = Growing(size, 3, settings, plain=True)
    for node in cluster.nodes:
        node.binary = CRASHING
    return cluster


def leader_of(cluster):
    return wait_until(cluster.leader, 30, "a leader")


def skip_all_appends(cluster):
    """Returns the rule, and the entry that it begins at."""
    send_fatal(leader_of(cluster), ("INCR", "n"), ("APPEND", "crash:1", "x"), ("INCR", "n"))
    told = restart_until_one_tells(cluster.nodes[:3])
    rule = "%s.%s:append" % (told["entry"], told["number"])
    restart(cluster.nodes[:3], rule)
    assert leader_of(cluster).command("SET", "later", 1) == "OK"
    return rule, int(told["entry"])


def write_until_log_begins_behind(cluster, index):
    def does():
        for i in range(10):
            leader_of(cluster).command("SET", "fill:%d" % i, os.urandom(100000))
        return all(node.status()["first_index"] > index for node in cluster.running)
    wait_until(does, 40, "a shorter log", interval=0.2)


def join_fourth(cluster):
    new = cluster.node(4)
    cluster.join(new, leader_of(cluster))
    wait_until(lambda: not new.running or cluster.kinds() == dict.fromkeys((1, 2, 3, 4), "voter"), 30, "the join")
    assert new.running, new.last_log()[-700:]
    cluster.wait_until_equal()
    return new


@pytest.fixture(scope="module")
def skipping():
    with crashing(3) as cluster:
        cluster.start()
        skip_all_appends(cluster)
        leader = leader_of(cluster)
        follower = next(node for node in cluster.nodes if node is not leader)
        with Gateway(cluster) as gateway:
            yield {"leader": "127.0.0.1:%d" % leader.plain_port, "follower": "127.0.0.1:%d" % follower.plain_port,
                   "gateway": gateway.address}


@pytest.fixture(params=["leader", "follower", "gateway"])
def client(skipping, request):
    with Connection(skipping[request.param]) as connection:
        yield connection


@pytest.mark.parametrize("requests", [[SCRIPT], [("MULTI",), SCRIPT, ("EXEC",)], [("ONCE", "token", 60, *SCRIPT)]],
                         ids=["alone", "in MULTI", "under ONCE"])
def test_a_name_covers_the_writes_of_a_script(client, requests):
    assert client.pipeline(requests)[-1].startswith(SKIPPED)


def test_a_skipped_transaction_ends_its_watch_and_selects_nothing(client):
    assert client.pipeline([("SET", "where", 0), ("WATCH", "watched")]) == ["OK", "OK"]
    assert client.pipeline([("MULTI",), ("SELECT", 3), ("APPEND", "a", "x"), ("EXEC",)])[-1].startswith(SKIPPED)
    client.command("INCR", "watched")
    assert client.pipeline([("MULTI",), ("GET", "where"), ("EXEC",)])[-1] == [b"0"]


def test_no_script_sees_what_a_skipped_one_wrote(client):
    replies = client.pipeline([("EVAL", "redis.call('set', 'd', 'draft') return redis.call('append', 'a', 'x')", 0),
                               ("EVAL", "return redis.call('get', 'd')", 0),
                               ("EVAL", "return redis.call('copy', 'd', 'e')", 0)] * 20)
    assert b"draft" not in replies and 1 not in replies


def test_a_script_in_a_transaction_is_named_and_its_retry_is_skipped_at_any_node():
    requests = [("MULTI",), ("EVAL", "redis.call('append', 'crash:1', 'x') return redis.call('get', 'id')", 0), ("EXEC",)]
    with crashing(3) as cluster:
        cluster.start()
        send_fatal(leader_of(cluster), *requests)
        told = restart_until_one_tells(cluster.nodes)
        assert told["command"] == "exec: eval, append crash:1"
        restart(cluster.nodes, told["skip-command"])
        leader_of(cluster)
        for node in cluster.nodes:
            with plain(node) as client:
                for _ in range(4):  # the script answers something else, and is far from the first one
                    client.command("INCR", "id")
                assert client.pipeline(requests)[-1].startswith(SKIPPED)


@pytest.mark.parametrize("by", ["log", "snapshot"])
def test_a_new_member_skips_too(by):
    with crashing(4, SHORT_LOG if by == "snapshot" else None) as cluster:
        cluster.start()
        rule, entry = skip_all_appends(cluster)
        if by == "snapshot":  # which has the rule
            write_until_log_begins_behind(cluster, entry + 10)
        else:
            cluster.node(4).settings["skip-command"] = rule
        new = join_fourth(cluster)
        assert ("snapshot-installed" in new.log_text()) == (by == "snapshot")
        assert leader_of(cluster).command("APPEND", "crash:2", "x").startswith(SKIPPED)
        cluster.wait_until_equal()
        assert new.running


def test_a_new_member_needs_no_setting_when_the_skipping_has_ended():
    with crashing(4) as cluster:
        cluster.start()
        for _ in range(600):  # more than one write of the log drops
            leader_of(cluster).command("INCR", "before")
        _, entry = skip_all_appends(cluster)
        old = cluster.nodes[:3]
        index = cluster.wait_until_equal()["applied_index"]
        wait_until(lambda: all(node.status()["map_durable_index"] >= index - 1 for node in old), 30, "checkpoints")
        for node in old:
            restart([node], None)
            leader_of(cluster)
            cluster.wait_until_equal()
        wait_until(lambda: all(node.status()["first_index"] > entry for node in old), 20, "logs without the command")
        join_fourth(cluster)
