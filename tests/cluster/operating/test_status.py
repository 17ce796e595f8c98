"""kvcli status and /status.json tell the truth about gateways, standbys and reads that fail."""

import json
import os

import pytest

from gateways import Gateway
from growing import Growing
from http_port import ask, open_http_ports
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, free_ports, wait_until
from left_behind import SHORT_LOG, leave_behind

pytestmark = pytest.mark.without_tls


def status(nodes):
    return json.loads(kvcli(nodes, "--json", "status").stdout)


def test_a_gateway_that_dies_is_missed_and_one_that_is_stopped_is_not():
    with Cluster(1, configure=open_http_ports) as cluster:
        node = cluster.wait_for_leader()

        def story():
            return [(one["kind"], one["gateway"]) for one in ask(node, "/status.json").json()["story"] if "gateway" in one]

        with Gateway(cluster, name="killed") as killed:
            with Gateway(cluster, name="stopped"):
                pass
            killed.kill9()
        wait_until(story, 20, "the loss", 0.3)
        shown = kvcli([node], "status")
        assert shown.returncode == 0 and "the gateway killed is gone" in shown.stdout and "event=gateway-lost" in node.log_text()
        with Gateway(cluster, name="killed"):
            wait_until(lambda: story() == [("gateway-lost", "killed"), ("gateway-back", "killed")], 10, "its return", 0.3)
            assert "is gone" not in kvcli([node], "status").stdout


def test_a_standby_behind_a_firewall_is_healthy_once_it_has_the_data():
    settings = {**STEADY, "snapshot-rate": "1MiB", "log-tail-bytes": "1MiB", "checkpoint-log-bytes": "256KiB", "checkpoint-idle": "100ms"}
    with Growing(4, 3, settings, plain=True) as cluster:
        cluster.start()
        leader, standby = cluster.wait_for_leader(), cluster.node(4)
        for i in range(60):
            leader.command("SET", i, os.urandom(100000))
        wait_until(lambda: leader.command("INCR", "n") and int(leader.status()["first_index"]) > 1, 30, "a shorter log", 0.3)
        standby.settings["plain-listen"] = None
        standby.listeners = "%s@127.0.0.1:%d" % (standby.address, standby.plain_port)
        assert kvcli([leader], "add", 4, "127.0.0.1:%d" % standby.bus_port, "standby", "--no-wait").returncode == 0
        cluster.join(standby, leader)
        for health, state in (("degraded", "loading"), ("healthy", "ok, as the leader hears")):
            wait_until(lambda: (lambda now: (now["health"], now["nodes"][3]["state"]))(status([leader])) == (health, state), 40, state, 0.2)
        assert status([leader])["nodes"][3]["role"] == "standby"
        standby.kill9()
        wait_until(lambda: kvcli([leader], "status").returncode == 1, 10, "the loss", 0.2)


def test_it_is_not_healthy_while_a_follower_waits_for_its_snapshot():
    """The first stream fails, for the node is down. The next one begins an election timeout later."""
    with Growing(3, 3, {**SHORT_LOG, "election-timeout": "5s"}) as cluster:
        cluster.start()
        wait_until(lambda: kvcli(cluster.nodes, "status").returncode == 0, 20, "health")
        leader, node = cluster.wait_for_leader(), cluster.followers()[0]
        leave_behind(cluster, node)
        index = leader.status()["commit_index"]
        node.start()
        wait_until(lambda: kvcli([leader], "status").returncode == 0, 40, "health")
        assert node.status()["applied_index"] >= index


def test_it_is_not_healthy_while_a_read_fails():
    with Cluster(1, {"busy-reply-threshold": 100}) as cluster, cluster.wait_for_leader().connect() as client:
        client.send("EVAL", "while true do end", 0)
        wait_until(lambda: str(cluster.nodes[0].command("PING")).startswith("BUSY"), 10, "the script")
        shown = kvcli(cluster.nodes, "status")
        assert cluster.nodes[0].command("SCRIPT", "KILL") == "OK"
        assert shown.returncode == 1 and "a read through the leader has failed" in shown.stdout


def test_a_node_at_a_new_address_is_found_by_where_it_listens_and_not_by_its_old_setting_cluster():
    with Cluster(3, STEADY) as cluster:
        leader, node, address = cluster.wait_for_leader(), cluster.followers()[0], "127.0.0.1:%d" % free_ports(1)[0]
        node.kill9()
        node.start({"bus-listen": address})
        wait_until(lambda: "kvcli address %d %s." % (node.id, address) in kvcli([leader], "status").stdout, 20, "the advice", 0.2)
        assert kvcli([leader], "address", node.id, address).returncode == 0
        wait_until(lambda: kvcli([leader], "status").returncode == 0, 20, "health", 0.2)


def test_a_transfer_ends_though_kvcli_cannot_reach_the_new_leader():
    with Cluster(3, STEADY) as cluster:
        leader, node = cluster.wait_for_leader(), cluster.followers()[0]
        node.kill9()
        node.start({"listen": "%s@127.0.0.1:%d" % (node.address, free_ports(1)[0])})
        wait_until(lambda: kvcli([leader], "status").returncode == 0, 20, "health", 0.2)
        done = kvcli([leader], "transfer", node.id)
        assert done.returncode == 0 and "node %d leads" % node.id in done.stdout, done
