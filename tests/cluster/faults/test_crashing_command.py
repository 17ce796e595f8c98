"""A command of the log that crashes every node, and the manual's way out of it. The bug is planted_crash.c."""

import os
import re

import pytest

import archives
from gateways import Gateway
from kvd_cluster import REPOSITORY, Cluster, run_kvd, wait_until
from resp import Connection, ConnectionLost, ErrorReply

CRASHING = os.path.join(REPOSITORY, "build", "kvd-crashing")
SKIPPED = "ERR this command was not carried out"


def crashing_cluster(size=3, healthy=(), **settings):
    def configure(cluster):
        for node in cluster.nodes:
            node.binary = None if node.id in healthy else CRASHING
    return Cluster(size, settings, configure=configure, plain=True)


def plain(node):
    return Connection("127.0.0.1:%d" % node.plain_port)


def send_fatal(node, *commands):
    with plain(node) as client, pytest.raises(ConnectionLost):
        client.pipeline(commands)


def restart_until_one_tells(nodes):
    """As a service manager does. Returns the fields of the line."""
    def told():
        for node in nodes:
            if not node.running:
                node.start()
        return re.search(r"level=error event=died-at-command .* skip-command=.*", "".join(node.log_text() for node in nodes))
    line = wait_until(told, 60, "a node that has died twice")[0]
    return {name: value.strip('"') for name, value in re.findall(r'(\S+)=("[^"]*"|\S+)', line)}


def restart(nodes, rule):
    for node in nodes:
        node.kill9()
    for node in nodes:
        node.settings["skip-command"] = rule
        node.start()


@pytest.mark.parametrize("key", ["crash:1", "assert:1", "overflow:1", "memory:1"])
def test_the_cluster_serves_again_with_every_other_write(key):
    with crashing_cluster() as cluster:
        assert cluster.wait_for_leader().command("INCR", "count") == 1
        send_fatal(cluster.wait_for_leader(), ("INCR", "count"), ("APPEND", key, "secret"), ("INCR", "count"))
        told = restart_until_one_tells(cluster.nodes)
        assert told["command"] == "append " + key
        assert told["skip-command"].startswith("%s.%s:" % (told["entry"], told["number"]))
        logs = "".join(node.log_text() for node in cluster.nodes)
        assert re.search("level=(\\w+) event=died-at-command .*times=2", logs)[1] == "error"
        assert "secret" not in logs.replace("cluster-secret", "") and "file of the data" not in logs
        assert key == "memory:1" or "has died at this command before" in logs

        restart(cluster.nodes, told["skip-command"])
        assert cluster.wait_for_leader().command("MGET", "count", key) == [b"3", None]
        cluster.wait_until_equal()
        assert all("event=command-skipped" in node.log_text() for node in cluster.nodes)


def test_retries_get_an_error_everywhere_and_a_name_covers_all_of_its_kind():
    with crashing_cluster() as cluster:
        send_fatal(cluster.wait_for_leader(), *(("LPUSH", "crash:%d" % n, n) for n in range(50)))
        place = restart_until_one_tells(cluster.nodes)["skip-command"].split(":")[0]
        restart(cluster.nodes, place + ":LPUSH")
        leader = cluster.wait_for_leader()
        with Gateway(cluster) as gateway:
            for address in (leader.address, "127.0.0.1:%d" % cluster.followers()[0].plain_port, gateway.address):
                with Connection(address) as client:
                    before, refused, after = client.pipeline([("INCR", "n"), ("LPUSH", "crash:x", 1), ("INCR", "n")])
                    assert refused.startswith(SKIPPED) and after == before + 1
                    assert client.pipeline([("MULTI",), ("INCR", "n"), ("LPUSH", "crash:x", 1), ("EXEC",)])[-1].startswith(SKIPPED)
                    script = "redis.call('incr', 'n') return redis.call('lpush', 'crash:x', 1)"
                    assert client.command("EVAL", script, 0).startswith(SKIPPED)
                    assert client.command("ONCE", address, 60, "LPUSH", "crash:x", 1).startswith(SKIPPED)
                    assert client.command("INCR", "n") == after + 1
        assert cluster.wait_until_equal()["key_count"] == 1


def test_a_blocking_pop_that_is_skipped_gets_the_error():
    with crashing_cluster() as cluster:
        send_fatal(cluster.wait_for_leader(), ("BLPOP", "crash:jobs", 0))
        told = restart_until_one_tells(cluster.nodes)
        assert told["command"] == "blocking pop: blpop crash:jobs"
        restart(cluster.nodes, told["skip-command"])
        cluster.wait_for_leader()
        with Gateway(cluster) as gateway:
            for address in (gateway.address, *("127.0.0.1:%d" % node.plain_port for node in cluster.nodes)):
                with Connection(address) as client:
                    assert client.command("BLPOP", "crash:jobs", 0).startswith(SKIPPED)
                    assert client.pipeline([("RPUSH", "jobs", 1), ("BLPOP", "jobs", 0)]) == [1, [b"jobs", b"1"]]
        cluster.wait_until_equal()


def test_the_setting_can_be_removed_from_one_node_at_a_time():
    with crashing_cluster() as cluster:
        send_fatal(cluster.wait_for_leader(), ("APPEND", "crash:1", "x"))
        restart(cluster.nodes, restart_until_one_tells(cluster.nodes)["skip-command"].split(":")[0] + ":append")
        leader, answered = cluster.wait_for_leader(), b""
        index = cluster.wait_until_equal()["applied_index"]
        wait_until(lambda: all(node.status()["map_durable_index"] >= index - 1 for node in cluster.nodes), 30, "checkpoints")
        for node in (*cluster.followers(), leader):
            restart([node], None)
            cluster.wait_until_equal()
            with plain(node) as client:
                reply = client.command("APPEND", "text", node.id)
            answered += b"" if isinstance(reply, ErrorReply) else b"%d" % node.id
            cluster.wait_until_equal()
            assert all(each.running for each in cluster.nodes)
        assert answered.endswith(b"%d" % leader.id) and cluster.wait_for_leader().command("GET", "text") == answered
        assert all("event=skipping-ended" in node.log_text() for node in cluster.nodes)


def test_scripts_that_saw_the_writes_of_a_skipped_script_are_not_carried_out():
    fatal = ("EVAL", "redis.call('incr', 'n') redis.call('append', 'crash:1', 'x')", 0)
    copy = ("EVAL", "return redis.call('set', 'copy', redis.call('get', 'n'))", 0)
    with crashing_cluster(1) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("SET", "n", 0) == "OK" and node.command(*copy) == "OK"
        send_fatal(node, fatal, *[copy] * 200)
        restart([node], restart_until_one_tells([node])["skip-command"])
        assert cluster.wait_for_leader().command("MGET", "n", "copy") == [b"0", b"0"]
        with plain(node) as client:
            refused, *later = client.pipeline([fatal, *[copy] * 200])
        assert refused.startswith(SKIPPED) and set(later) == {"OK"}
        assert node.command("MGET", "n", "copy") == [b"0", b"0"]


@pytest.mark.parametrize("what", ["fingerprint", "name"])
def test_a_large_write_is_named_and_its_retry_is_skipped(what):
    fatal = ("SET", "crash:1", b"x" * (20 << 20))
    with crashing_cluster(1) as cluster:
        node = cluster.wait_for_leader()
        send_fatal(node, fatal)
        told = restart_until_one_tells([node])
        assert told["command"] == "set crash:1" and "kvd.uploaded" in node.log_text()
        restart([node], told["skip-command"] if what == "fingerprint" else "%(entry)s.%(number)s:set" % told)
        assert cluster.wait_for_leader().command(*fatal).startswith(SKIPPED)
        assert node.command("APPEND", "other", fatal[2]) == len(fatal[2])


@pytest.mark.parametrize("content", [b"", b"\1" * 7, b"\1" * 40, b"\xff" * 100])
def test_a_damaged_note_does_not_keep_a_node_from_starting(content):
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("SET", "kept", 1) == "OK"
        node.kill9()
        with open(os.path.join(node.directory, "RUNNING"), "wb") as note:
            note.write(content)
        node.start()
        assert cluster.wait_for_leader().command("GET", "kept") == b"1"


def test_a_single_node_and_its_archive_go_on_without_the_setting(scratch):
    with crashing_cluster(1) as cluster:
        node, directory = cluster.node(1), os.path.join(scratch, "archive")
        archive = archives.Archive([node.address], directory)
        archive.wait_for_backups()
        send_fatal(node, ("SET", "before", 1), ("SET", "crash:1", 1), ("SET", "after", 1))
        restart([node], restart_until_one_tells([node])["skip-command"])
        assert cluster.wait_for_leader().command("SET", "later", 1) == "OK"
        state = archives.state(node)
        archive.wait_for_entry(state[0])
        archive.stop()
        assert archives.position(archives.restore(directory, os.path.join(scratch, "restored"), binary=CRASHING)) == state

        wait_until(lambda: node.status()["map_durable_index"] >= state[0] - 1, 5, "the checkpoint behind the decision")
        node.terminate()
        assert node.wait_exit() == 0 and not os.path.exists(os.path.join(node.directory, "RUNNING"))
        node.start({"skip-command": None})
        assert cluster.wait_for_leader().command("DBSIZE") == 3


def test_a_node_that_has_run_the_skipped_command_stops_until_it_has_the_setting():
    with crashing_cluster(**{"checkpoint-idle": "1h"}) as cluster:
        away, *others = [*cluster.followers(), cluster.wait_for_leader()]
        away.kill9()
        send_fatal(others[-1], ("SET", "crash:1", 1))
        rule = restart_until_one_tells(others)["skip-command"]
        restart(others, rule)
        assert cluster.wait_for_leader().command("SET", "later", 1) == "OK"
        away.binary = None  # the bug is mended there
        away.start()
        assert away.wait_exit() == 6 and "start it with --skip-command " + rule in away.log_text()
        away.start({"skip-command": rule})
        assert cluster.wait_until_equal()["key_count"] == 1


def test_a_command_that_a_member_has_applied_is_not_skipped():
    with crashing_cluster(healthy=[1]) as cluster:
        survivor, *others = cluster.nodes
        if cluster.wait_for_leader() is not survivor:
            cluster.wait_for_leader().command("RAFT", "TRANSFER", 1)
            wait_until(lambda: cluster.find_leader() is survivor, 30, "the handover")
        assert survivor.command("SET", "crash:1", "kept") == "OK"
        restart(others, restart_until_one_tells(others)["skip-command"])
        wait_until(lambda: "another member has applied this entry" in others[0].log_text(), 30, "the reason")
        survivor.command("RAFT", "TRANSFER", 2)
        wait_until(lambda: cluster.find_leader() is survivor, 30, "the lead to come back")
        for node in others:
            node.binary = None
        restart(others, None)
        assert cluster.wait_for_leader().command("GET", "crash:1") == b"kept"
        cluster.wait_until_equal()


def test_a_place_that_names_another_command_skips_nothing():
    with Cluster(1, {"checkpoint-idle": "1h"}) as cluster:
        node = cluster.node(1)
        assert node.command("INCR", "count") == 1
        index = node.status()["applied_index"]
        assert node.command("SET", "kept", 1) == "OK"
        restart([node], "%d.0:set, 1.0:set" % index)
        assert cluster.wait_for_leader().command("MGET", "count", "kept") == [b"1", b"1"]
        assert not isinstance(node.command("SET", "kept", 2), ErrorReply)


@pytest.mark.parametrize("value", ["12", "set", "12.0", "12.0:", "0.0:set", "12.x:set", "12.0:nonsense", "12.0:9f3a"])
def test_a_wrong_value_is_named(value):
    result = run_kvd("--check-config", "--skip-command", value)
    assert result.returncode == 2 and re.search("skip-command.*(must look like|behind the colon)", result.stderr), result
