"""A standby at a second site, as docs/standby.md describes it."""

import contextlib
import datetime
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

from archives import Archive, find
from gateways import Gateway
from growing import Growing
from http_port import ask, open_http_ports
from kvcli import KVCLI, kvcli
from kvd_cluster import EXIT_REFUSED, run_kvd, wait_until
from resp import ConnectionLost, ErrorReply
from upgrades import plain

pytestmark = pytest.mark.without_tls


@contextlib.contextmanager
def two_sites(**settings):
    with Growing(5, 3, settings, plain=True) as cluster:
        open_http_ports(cluster)
        standby, first_site = cluster.node(4), cluster.nodes[:3]
        standby.settings["standby-reads"] = "stale"
        cluster.start()
        added = kvcli(first_site, "add", 4, "127.0.0.1:%d" % standby.bus_port, "standby", "--no-wait")
        assert added.returncode == 0 and "added as a standby" in added.stdout + added.stderr, added
        cluster.join(standby, cluster.node(1))
        wait_until(lambda: "standby=yes" in (standby.status() or {}).get("member_4", ""), 20, "the standby")
        standby.wait_until_durable()
        yield cluster, first_site, standby


def force(standby):
    return subprocess.check_output([standby.arguments()[0], "force-new-cluster", "--id", "4", "--data", standby.directory, "--accept-data-loss"],
                                   text=True, env={})


def take_over(first_site, standby):
    wait_until(lambda: standby.read("GET", "n") == b"1", 10, "the standby")
    standby.wait_until_durable()
    for node in (*first_site, standby):
        node.kill9()
    force(standby)
    standby.start()
    wait_until(lambda: (standby.status() or {}).get("leader_ready") == "yes", 20, "the new cluster")


def lag_ms(node):
    return next(one["lag_ms"] for one in ask(node, "/status.json").json()["nodes"] if one["role"] == "standby")


def test_nothing_waits_for_it_and_all_show_its_lag():
    """A member would be awaited for more than an election timeout."""
    with two_sites(**{"election-timeout": "3s"}) as (cluster, first_site, standby), plain(standby) as far:
        leader = cluster.leader()
        assert far.command("SUBSCRIBE", "news")[2] == 1
        with plain(leader) as client:
            assert client.command("PUBLISH", "news", "a") == 1 and far.read_reply()[2] == b"a"
            questions = ["ROLE", "INFO replication", "CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "SENTINEL SENTINELS mymaster",
                         "SENTINEL REPLICAS mymaster", "CLUSTER REPLICAS " + leader.command("CLUSTER", "MYID").decode(), "GATEWAY NODES"]
            told = repr([door.command(*question.split()) for door in (leader, client) for question in questions])
            assert not re.search(r"\b(%d|%d)\b" % (standby.client_port, standby.plain_port), told)
            wait_until(lambda: all(lag_ms(node) for node in first_site), 10, "its first report")
            standby.pause()
            for requests in ([("MULTI",), ("SET", "k", 1), ("PUBLISH", "c", "m"), ("EXEC",)], [("ACL", "SETUSER", "a")],
                             *[[("PUBLISH", "news", "x" * (1 << 20))]] * 20, [("SUBSCRIBE", "c")]):
                assert not isinstance(client.pipeline(requests, timeout=2)[-1], ErrorReply)
        for node in first_site:
            with plain(node) as client:
                assert client.pipeline([("SET", "k", node.id + 1), ("WAITAOF", 1, 2, 0), ("WAIT", 3, 1)])[1:] == [[1, 2], 2]
        assert "STANDBY" in leader.command("RAFT", "REPLACE", 4, 5, "127.0.0.1:1")
        wait_until(lambda: all((lag_ms(node) or 0) > 2000 for node in first_site), 10, "the lag")
        assert re.search(r'kvd_standby_lag_seconds{member="4"} [1-9]', ask(leader, "/metrics").text)
        standby.resume()
        far.read_until_closed()  # it has missed messages
        wait_until(lambda: lag_ms(leader) < 1000, 10, "the end of the lag")
        assert re.search(r"(?m)^4 .* standby .* \d\.\ds ", kvcli(first_site, "status").stdout)


def test_it_serves_reads_while_the_first_site_is_gone():
    with two_sites(**{"command-timeout": "500ms"}) as (_, first_site, standby):
        with plain(standby) as client:
            wait_until(lambda: client.command("ACL", "SETUSER", "shop", "on", ">word", "~*", "+@all") == "OK", 10, "a user")
            assert client.pipeline([("SADD", "s", "a"), ("SCARD", "s")]) == [1, 1]
        for node in first_site:
            node.kill9()
        standby.terminate()
        standby.wait_exit()
        standby.start()
        wait_until(lambda: standby.status() and (lag_ms(standby) or 0) > 5500, 20, "the time after which other nodes close their ports")
        with plain(standby) as client:
            assert client.pipeline([("AUTH", "shop", "word"), ("SMEMBERS", "s")]) == ["OK", [b"a"]]
            assert client.command("JSON.GET").startswith("ERR wrong number") and client.command("JSON.GET", "none") is None
            assert {client.command(*request).code for request in (("SADD", "s", "a"), ("LPOP", "none"), ("WATCH", "s"))} == {"CLUSTERDOWN"}
        assert ask(standby, "/ready").code == 200


def test_a_restart_does_not_make_its_lag_small():
    with two_sites() as (cluster, first_site, standby):
        assert cluster.leader().command("SET", "k", 1) == "OK"
        wait_until(lambda: standby.read("GET", "k") == b"1", 10, "the standby")
        for node in (standby, *first_site):
            node.terminate() if node is standby else node.kill9()
        standby.wait_exit()
        time.sleep(2)
        for node, is_right in (first_site[0], lambda lag: lag is None), (standby, lambda lag: lag > 2000):
            node.start()
            wait_until(lambda node=node: node.status() and (node is not standby or lag_ms(node)), 10, "its start", 0.001)
            assert is_right(lag_ms(node))
            node.kill9()


def test_a_backup_does_not_cross_the_link(scratch):
    with two_sites() as (cluster, first_site, _):
        leader = cluster.leader()
        for node in set(first_site) - {leader}:
            cluster.tell("REMOVE", node.id)
            cluster.expect_removed(node)
        assert "by node %d " % leader.id in kvcli([leader], "backup", scratch + "/backup.kvd").stdout


@pytest.mark.parametrize("first_site_runs", [False, True])
def test_a_takeover_and_the_way_back(first_site_runs):
    with two_sites() as (cluster, first_site, standby):
        with cluster.leader().connect() as client:
            def count():
                return [(client.command("INCR", "n"), time.time()) for _ in range(200)]

            acknowledged = count()
            wait_until(lambda: standby.read("GET", "n") == b"200", 10, "the standby")
            standby.terminate()
            standby.wait_exit()
            acknowledged += count()
        for node in () if first_site_runs else first_site:
            node.kill9()
        told = force(standby)
        moment = datetime.datetime.fromisoformat(re.search(r"acknowledged before (\S+),", told)[1]).timestamp()
        assert acknowledged[199][1] - 1 < moment < acknowledged[200][1]
        standby.start()
        wait_until(lambda: (standby.status() or {}).get("leader_ready") == "yes", 20, "the new cluster")
        assert standby.command("INCR", "n") == 201
        if not first_site_runs:
            standby.pause()  # its answer is slow
            for node in first_site:
                node.start()
            wait_until(lambda: all("event=started" in node.last_log() for node in first_site), 10, "the old nodes")
            standby.resume()
            with pytest.raises(ConnectionLost), plain(first_site[0]) as client:
                client.command("INCR", "n")
        assert [node.wait_exit() for node in first_site] == [EXIT_REFUSED] * 3
        standby.pause()
        first_site[0].start()
        assert first_site[0].wait_exit() == EXIT_REFUSED and "FENCED" in first_site[0].last_log()
        standby.resume()
        cluster.join(cluster.node(5), standby)
        cluster.wait_for_voters(4, 5)
        cluster.tell("REMOVE", 4)
        cluster.expect_removed(standby)
        assert cluster.wait_for_leader().command("GET", "n") == b"201"


def has_deleted(archive, key):
    return any(found["command"] == "DEL" for found in find(archive.directory, key))


def test_gateways_the_archive_and_kvcli_do_not_go_back(scratch):
    with two_sites() as (cluster, first_site, standby):
        nodes = [*first_site, standby]
        addresses = ",".join(node.address for node in nodes)
        with Gateway(cluster, nodes=addresses) as running, Gateway(cluster, nodes=addresses, state_file=scratch + "/state") as restarted, \
                subprocess.Popen([KVCLI, "-c", addresses, "--timeout", "30s"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as shell:
            with Archive(nodes, scratch + "/archive") as archive:
                archive.wait_for_backups()
                assert running.command("INCR", "n") == 1
                take_over(first_site, standby)
                wait_until(lambda: running.node() is standby and restarted.node() is standby, 10, "the gateways")
                shell.stdin.write(b"INCRBY n 100\n")
                assert b"101" in shell.stdout.readline()
                archive.wait_for(lambda: [running.command("SET", "new", 1), running.command("DEL", "new")] and has_deleted(archive, "new"), "the new cluster")
                archive.stop()
            for process in (standby, restarted):
                process.kill9()
            for process in (*first_site, restarted):
                process.start()
            assert kvcli(first_site, "DEL", "n").returncode == 0
            shell.stdin.write(b"INCR n\n")
            with Archive(nodes, scratch + "/archive") as archive, running.connect() as client:
                client.send("INCR", "n")
                wait_until(lambda: "given up and replaced" in restarted.log_text(), 20, "the refusal")
                time.sleep(1)  # all have tried the old nodes
                assert restarted.metric("ready") == 0
                standby.start()
                assert {client.read_reply(), int(shell.stdout.readline().split()[-1]), restarted.command("INCR", "n")} == {102, 103, 104}
                archive.stop()
                assert has_deleted(archive, "new") and not has_deleted(archive, "n")
            assert [node.wait_exit() for node in first_site] == [EXIT_REFUSED] * 3


def test_a_new_member_at_an_old_address_stops_the_old_site():
    with two_sites() as (cluster, first_site, standby):
        assert cluster.leader().command("INCR", "n") == 1
        take_over(first_site, standby)
        heir = cluster.node(5)
        heir.bus_port = first_site[0].bus_port
        cluster.join(heir, standby)
        cluster.wait_for_voters(4, 5)
        cluster.tell("REMOVE", 4)
        cluster.expect_removed(standby)
        for node in first_site[1:]:
            node.start()
        assert [node.wait_exit() for node in first_site[1:]] == [EXIT_REFUSED] * 2


def test_a_rehearsal_at_an_old_address_stops_nobody():
    with two_sites() as (cluster, first_site, standby):
        standby.kill9()
        copy, gone = cluster.node(5), next(node for node in first_site if node is not cluster.leader())
        shutil.copytree(standby.directory, copy.directory, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock"))
        gone.kill9()
        force(copy)
        with subprocess.Popen([copy.arguments()[0], "--id", "4", "--data", copy.directory, "--listen", copy.address,
                               "--bus-listen", "127.0.0.1:%d" % gone.bus_port], env={}) as rehearsal:
            try:
                others = set(first_site) - {gone}
                wait_until(lambda: all("was given up" in node.log_text() for node in others), 20, "the refusals")
                assert kvcli(first_site, "SET", "k", 1).returncode == 0 and all(node.running for node in others)
            finally:
                rehearsal.kill()


def test_a_gateway_does_not_start_with_a_wrong_state_file(scratch):
    pathlib.Path(scratch, "short").write_text("0123456789abcdef\n")
    os.symlink("missing", scratch + "/link")
    for name, words in ("short", "32 digits"), ("link", "not a file"), ("no/folder", "No such file"):
        result = run_kvd("gateway", "--nodes", "127.0.0.1:1", "--state-file", os.path.join(scratch, name))
        assert result.returncode != 0 and words in result.stderr


def test_nodes_that_join_after_a_takeover_hold_the_same_data():
    """What SPOP takes depends on the old cluster's id, so they must not apply its log from the beginning."""
    with two_sites() as (cluster, first_site, standby):
        leader, newcomer = cluster.leader(), cluster.node(5)
        assert leader.command("SADD", "set", *range(100, 160), "text") == 61 and len(leader.command("SPOP", "set", 30)) == 30
        assert leader.command("SET", "n", 1) == "OK"
        take_over(first_site, standby)
        cluster.join(newcomer, standby)
        cluster.wait_for_voters(4, 5)
        assert sorted(newcomer.read("SMEMBERS", "set")) == sorted(standby.read("SMEMBERS", "set"))
