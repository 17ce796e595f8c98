"""kvcli top, HOTKEYS, and SLOWLOG behind a gateway. tests/proofs/test_troubles.py plants the troubles."""

import hashlib
import json
import re
import time

import pytest

import earlier
from archives import Archive
from gateways import Gateway
from http_port import ask, login, open_http_ports
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, kvd_binary, wait_until
from redis_reference import RedisReference
from resp import Connection

pytestmark = pytest.mark.without_tls
SCRIPT = "return redis.call('Incr', KEYS[1])"


@pytest.fixture
def cluster():
    with Cluster(3, STEADY, configure=open_http_ports, plain=True) as made:
        made.wait_until_all_follow()
        yield made


@pytest.fixture(params=["leader", "follower"])
def gateway(cluster, request):
    with Gateway(cluster) as made:
        node = made.node()
        wanted = node if request.param == "leader" else next(other for other in cluster.nodes if other is not node)
        assert cluster.wait_for_leader() is wanted or kvcli(cluster.nodes, "transfer", wanted.id).returncode == 0
        cluster.wait_until_all_follow()
        yield made


def top(node):
    return json.loads(kvcli([node], "--json", "top").stdout)


def calls(shown, kind):
    return {row["label"]: row["calls"] for row in shown[kind]["by_calls"] if "kvd:test" not in row["label"]}


def wait_for_quiet(node):
    """A node that gets few commands counts all of them."""
    end_ms = top(node)["span_ms"] + 2500
    wait_until(lambda: top(node)["span_ms"] >= end_ms, 10, "a quiet second", 0.5)


def test_each_call_counts_once_and_every_node_knows_it(cluster, gateway):
    wait_for_quiet(gateway)
    with gateway.connect() as client:
        client.pipeline([("CLIENT", "SETNAME", "shop"), ("SELECT", 2)])
        sha = hashlib.sha1(SCRIPT.encode()).hexdigest()
        for request in [("EVAL", SCRIPT, 1, "n"), ("EVALSHA", sha.upper(), 1, "n"), ("MULTI",), ("RPUSH", "q", 1), ("EXEC",), ("BLPOP", "q", 1),
                        ("MSET", "a", 1, "n", 2), ("GET", b"\x1b[2J\xff")]:
            client.command(*request)
        client.send("BLPOP", "late", 0)
        wait_until(lambda: b"flags=b" in gateway.command("CLIENT", "LIST"), 10, "the pop", 0.3)
        with gateway.connect() as pusher:
            pusher.pipeline([("SELECT", 2), ("RPUSH", "late", 1)])
        client.read_reply()
    keys = {'"%s" in database 2' % key: count for key, count in {"n": 3, "q": 2, "late": 2, "a": 1, r"\x1b[2J\xff": 1}.items()}
    for node in (*cluster.nodes, gateway):
        wait_until(lambda: calls(top(node), "keys") == keys, 10, "the keys", 0.3)
        assert calls(top(node), "scripts") == {sha[:8] + "... of user default": 2}
        assert calls(top(node), "clients")['"shop" of user default at 127.0.0.1'] >= 6
        assert next(row[:4] for row in node.command("HOTKEYS", "GET") if row[3] == 2) == [b"key", b"n", b"db", 2]
    assert r'"\x1b[2J\xff" in database 2' in kvcli(cluster.nodes, "top").stdout
    assert gateway.command("HOTKEYS", "RESET") == "OK" and gateway.command("HOTKEYS", "GET") == []
    for node in cluster.nodes:
        assert 'kvd_stage_duration_seconds_sum{stage="sync"} 0.000000000' not in ask(node, "/metrics").text


def test_names_are_only_for_those_who_may_see_them(cluster):
    leader = cluster.wait_for_leader()
    wait_for_quiet(leader)
    users = {"metrics": (["~*"], []), "tenant": (["+hotkeys", "~own-*"], ["own-key"]), "clients": (["+client|list"], ["some-client"]),
             "confined": (["+@all", "~*", "db=0"], []), "root": (["+@all", "~*"], ["own-key", "other-key", "some-client"])}
    with leader.connect() as client:
        client.pipeline([("CLIENT", "SETNAME", "some-client"), ("GET", "own-key"), ("GET", "other-key")])
        for name, (rules, _) in users.items():
            assert client.command("ACL", "SETUSER", name, "on", ">secret", "+info", "+raft|top", *rules) == "OK"
    wait_until(lambda: len(calls(top(leader), "keys")) == 2, 10, "the keys", 0.3)
    for name, (_, allowed) in users.items():
        with leader.connect() as client:
            client.command("AUTH", name, "secret")

            def is_all_seen():
                texts = [str(client.pipeline([("RAFT", "TOP"), ("HOTKEYS", "GET")])), ask(leader, "/status.json", headers=login(name, "secret")).text]
                seen = [[word for word in users["root"][1] if word in text] for text in texts]
                assert set(seen[0] + seen[1]) <= set(allowed), name
                return seen == [allowed] * 2

            wait_until(is_all_seen, 10, "the names for " + name)


def test_the_slow_log_of_a_gateway_is_that_of_one_redis(cluster, gateway, scratch):
    seen = []
    with RedisReference(scratch) as redis:
        for address, others in ((gateway.address, ["127.0.0.1:%d" % node.plain_port for node in cluster.nodes]), (redis.address, [redis.address] * 3)):
            with Connection(address, 30) as client:
                for request in [("CLIENT", "SETNAME", "shop"), ("CONFIG", "SET", "slowlog-log-slower-than", -1), ("SLOWLOG", "RESET"),
                                ("CONFIG", "SET", "slowlog-log-slower-than", 0), ("EVAL", SCRIPT, 1, "n")]:
                    client.command(*request)
                for i, other in enumerate(others):
                    with Connection(other, 30) as stranger:
                        stranger.command("GET", i)
                client.command("CONFIG", "SET", "slowlog-log-slower-than", -1)
                entries = client.command("SLOWLOG", "GET", -1)
                assert all(newer[0] > older[0] for newer, older in zip(entries, entries[1:]))
                assert client.command("SLOWLOG", "GET", 2) == entries[:2] and client.command("SLOWLOG", "LEN") == len(entries)
                assert [entry[5] for entry in entries if entry[3][0].upper() == b"EVAL"] == [b"shop"]
                seen.append([entry[3] for entry in entries])
                queued = [("SLOWLOG", "GET", -1), ("SET", "k", "v"), ("SLOWLOG", "LEN"), ("SLOWLOG", "RESET"), ("SLOWLOG", "LEN")]
                assert client.pipeline([("MULTI",), *queued, ("EXEC",)])[-1] == [entries, "OK", len(entries), "OK", 0]
                assert client.command("SLOWLOG", "LEN") == 0
    assert seen[0] == seen[1]


def test_the_questions_of_a_gateway_are_not_timed_as_reads():
    """They wait for each election, and would be the only reads of a cluster that only writes."""
    def count():
        return int(re.search(r'count{stage="read_queue"} (\d+)', ask(cluster.node(1), "/metrics").text)[1])

    with Cluster(1, configure=open_http_ports) as cluster:
        before = count()
        with Gateway(cluster) as gateway:
            assert gateway.command("SET", "k", "v") == "OK" and count() == before
            wait_until(lambda: gateway.command("GET", "k") == b"v" and count() > before, 10, "a read that is timed")


def test_the_archive_and_the_web_ui_do_not_count(tmp_path):
    def metric(name):
        return float(re.search(r"^%s (\S+)$" % re.escape(name), ask(node, "/metrics").text, re.MULTILINE)[1])

    def reads():
        return metric("kvd_reads_total"), metric('kvd_stage_duration_seconds_count{stage="read_queue"}')

    def counted_after(key):
        """When a report has this key, it has all earlier commands too."""
        client.command("SET", key, "v")
        wait_until(lambda: '"%s"' % key in calls(ask(node, "/status.json").json()["top"], "keys"), 10, "the report", 0.2)
        return {name: count for name, count in calls(ask(node, "/status.json").json()["top"], "commands").items() if name != "set"}

    with Cluster(1, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as client:
        node = cluster.node(1)
        assert client.command("ACL", "SETUSER", "viewer", "on", ">secret", "+info") == "OK"
        with Archive([node], tmp_path) as archive:
            archive.wait_for_backups()
            time.sleep(1)
            before, reads_before = counted_after("first"), reads()
            for _ in range(10):
                assert ask(node, "/status.json", headers=login("viewer", "secret")).json()["top"]
                time.sleep(0.2)
            assert reads() == reads_before
            assert counted_after("second").items() <= before.items() and "raft|log" not in before
            archive.stop()
        client.command("RAFT", "LOG", 0, 0)  # what else such a client sends does count
        client.command("GET", "k")
        assert reads()[0] > reads_before[0] and counted_after("third")["get"] == before.get("get", 0) + 1


@pytest.mark.parametrize("old, release", [(None, None), ("node", earlier.LAST_RELEASE), ("gateway", earlier.LAST_RELEASE),
                                          *(pytest.param(who, earlier.SIXTH_RELEASE, marks=pytest.mark.oldest_releases) for who in ("node", "gateway"))])
def test_processes_and_gateways_are_shown_if_they_tell(old, release):
    """With a node or a gateway of 0.6.0, requests work and its figures are missing."""
    silent = old if release == earlier.SIXTH_RELEASE else None
    with Cluster(1, start=False) as cluster:
        node, gateway = cluster.node(1), Gateway(cluster, name="shop")
        node.binary, gateway.binary = (earlier.released(release) if old == who else kvd_binary() for who in ("node", "gateway"))
        cluster.start()
        with gateway, gateway.connect() as client:
            end_ms = top(node)["span_ms"] + 3000
            wait_until(lambda: client.command("SET", "k", "v") == "OK" and top(node)["span_ms"] >= end_ms, 20, "three seconds", 0.2)
            shown, text = top(node), kvcli([node], "top").stdout
            assert gateway.metric("failovers_total") == 0
    assert (shown["nodes"][0].get("memory_bytes", 0) > 1 << 20) == ("MiB" in text and "  node 1\n" in text) == (silent != "node")
    assert [row["name"] for row in shown.get("gateways", [])] == ([] if silent else ["shop"])
    if not silent:
        times = shown["gateways"][0]["times_us"]
        assert times["write"] > 0 and 0 < times["network"] < 10 ** 6 and times["read"] is None and "  gateway shop\n" in text
