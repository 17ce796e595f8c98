"""A new cluster takes the settings that it stores from flags, variables and the file. It forms with no policy that evicts nothing."""

import os
import re
import signal

import pytest

from backups import Restored, backup
from growing import Growing, Pods
from kvcli import kvcli
from kvd_cluster import EXIT_USAGE, STEADY, Cluster, run_kvd, standalone, wait_until

VALUES = {"cache-databases": "1,2", "notify-keyspace-events": "g$lE", "json": "no", "bloom": "no", "stream-node-max-entries": "7",
          "stream-idmp-duration": "8", "stream-idmp-maxsize": "9"}
POLICY = {"maxmemory": "2mb", "maxmemory-policy": "allkeys-lru"}
LINE = "add the line `cache-databases 0`"


def stored(node):
    words = [word.decode() for word in node.command("CONFIG", "GET", *VALUES)]
    assert len(words) == 2 * len(VALUES)
    return dict(zip(words[::2], words[1::2]))


def restart(cluster):
    for node in cluster.nodes:
        node.kill9()
    cluster.start()


def wait_for_warning(node, name):
    """Returns its lines in the log."""
    wait_until(lambda: f"event={name} " in node.last_log(), 20, name)
    assert name in node.status()["warnings"]
    return re.findall(f"event={name} .*", node.last_log())


def test_all_nodes_get_them_and_the_cache_evicts():
    with Cluster(3, {**STEADY, **VALUES, **POLICY}, plain=True) as cluster, standalone(cluster.followers()[0]) as client:
        assert [stored(node) for node in cluster.nodes] == [VALUES] * 3
        assert client.pipeline([("SET", "order", 1), ("SELECT", 1)]) == ["OK"] * 2
        assert {client.command("SET", number, os.urandom(50000)) for number in range(100)} == {"OK"}
        assert client.command("DBSIZE") < 100 and client.pipeline([("SELECT", 0), ("GET", "order")]) == ["OK", b"1"]
        restart(cluster)
        for node in cluster.nodes:
            assert stored(node) == VALUES and not re.search("policy-without-cache|stored-value-differs", node.log_text() + node.status()["warnings"])


def test_later_the_stored_value_counts_and_the_node_says_so(tmp_path):
    path = tmp_path / "kvd.conf"
    path.write_text('notify-keyspace-events ""\ncache-databases 1\n')
    with Cluster(1, {"config": path}) as cluster:
        node = cluster.node(1)
        assert node.command("CONFIG", "SET", "cache-databases", 2, "json", "no") == "OK"
        [line] = wait_for_warning(node, "stored-value-differs")
        assert re.search(r"stored cache-databases '2', so the '1' of \S+kvd.conf:2 .* CONFIG SET cache-databases '1'", line)
        restart(cluster)
        assert len(wait_for_warning(node, "stored-value-differs")) == 1 and stored(node)["cache-databases"] == "2"
        assert "CONFIG SET" in kvcli(cluster.nodes, "status").stdout
        path.write_text("cache-databases 3\n")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "CONFIG SET cache-databases '3'" in node.last_log(), 20, "the warning")
        assert stored(node)["cache-databases"] == "2" and "setting-changed" not in node.last_log()
        assert node.command("CONFIG", "SET", "cache-databases", 3) == "OK"
        assert "stored-value-differs" not in node.status()["warnings"]


def test_a_cluster_with_data_takes_none_and_starts_with_any_policy():
    with Cluster(1) as cluster:
        node = cluster.node(1)
        assert node.command("SET", "k", "v") == "OK"
        node.settings.update({**POLICY, "cache-databases": 0})
        restart(cluster)
        wait_for_warning(node, "stored-value-differs")
        node.settings["cache-databases"] = None
        restart(cluster)
        assert len(wait_for_warning(node, "policy-without-cache")) == 1 and stored(node)["cache-databases"] == ""
        assert node.command("CONFIG", "SET", "cache-databases", 1) == "OK"
        assert "policy-without-cache" not in node.status()["warnings"]


@pytest.mark.parametrize("make", [lambda: Growing(1, 1, POLICY), lambda: Growing(3, 3, POLICY), lambda: Pods(3, settings=POLICY)],
                         ids=["alone", "three", "id auto"])
def test_no_cluster_forms_with_a_policy_and_no_cache(make):
    with make() as cluster:
        for node in cluster.nodes:
            node.start()
        for node in cluster.nodes:
            assert node.wait_exit() == EXIT_USAGE and LINE in node.last_log()
        cluster.settings["cache-databases"] = 0
        assert stored(cluster.start().leader())["cache-databases"] == "0"


def test_a_node_that_has_lost_its_disk_is_not_refused():
    with Pods(3) as cluster:
        assert cluster.start().leader().command("SET", "k", "v") == "OK"
        node = cluster.nodes[0]
        cluster.lose_disk(node)
        node.start(POLICY)
        cluster.wait_for_voters(2, 3, 4)
        wait_for_warning(node, "policy-without-cache")


def test_a_restored_node_and_one_that_joins_are_not_refused_and_make_no_cache(tmp_path):
    with Cluster(1) as cluster:
        assert cluster.node(1).command("SET", "k", "v") == "OK"
        backup(cluster.nodes, tmp_path / "backup")
    with Restored(tmp_path / "backup", 2) as cluster:
        first, second = cluster.nodes
        cluster.settings.update(POLICY)
        first.settings["cache-databases"] = 0
        cluster.start().join(second, first)
        cluster.wait_for_voters(1, 2)
        wait_for_warning(first, "stored-value-differs")
        wait_for_warning(second, "policy-without-cache")
        assert stored(first)["cache-databases"] == ""


@pytest.mark.parametrize("name, value, problem", [
    ("cache-databases", "64", "from 0 to 63"), ("cache-databases", "${CACHES}", "from 0 to 63"), ("notify-keyspace-events", "Kq", "Invalid event class"),
    ("json", "on", "no|yes"), ("stream-idmp-duration", "0", "outside the range"), ("bloom", "", "without a value")])
def test_a_wrong_value_is_named(name, value, problem):
    done = run_kvd("--check-config", "--" + name, value)
    assert done.returncode == EXIT_USAGE and f"flag --{name}: " in done.stderr and problem in done.stderr
