"""The steps of "Move all nodes" in docs/membership.md, on nodes with the settings that kvd-setup writes."""

import os
import pathlib
import re
import signal
import subprocess
import time

import pytest

import resp
from gateways import Gateway
from kvcli import KVCLI, environment
from kvd_cluster import REPOSITORY, Cluster, kvd_binary, run_kvd, wait_until
from workload import WriterLoad

pytestmark = pytest.mark.without_tls
OLD, NEW = "127.0.2.", "127.0.100."


def write_settings(node, keys):
    first = node.cluster.node(1)
    node.host = node.bus_host = OLD + str(node.id)
    node.client_port, node.bus_port, node.is_closed = first.client_port, first.bus_port, True
    node.etc = pathlib.Path(node.cluster.directory, "etc-%d" % node.id)
    node.etc.mkdir()
    bus = "%s:%d" % (node.host, node.bus_port)
    settings = {"id": 1} if node is first else {"id": "auto", "join": "%s:%d" % (first.host, first.bus_port)}
    settings.update({"data": node.directory, "bus-listen": bus + "@" + bus, "tls-listen": node.address + "@" + node.address,
                     "tls-ca-cert-file": keys / "ca.crt", "tls-ca-key-file": keys / "ca.key", "secret-file": keys / "secret",
                     "tls-auth-clients": "no", "tls-replication": "yes"})
    (node.etc / "kvd.conf").write_text("".join("%s %s\n" % pair for pair in settings.items()))
    node.arguments = lambda _: [kvd_binary(), "--config", str(node.etc / "kvd.conf")]


def voters(node):
    status = node.status() or {}
    return sum("kind=voter" in str(value) for value in status.values()) if status.get("membership") == "stable" else 0


def page_lines(cluster):
    page = pathlib.Path(REPOSITORY, "docs", "membership.md").read_text().split("## Move all nodes\n")[1].split("\n## ")[0]
    for theirs, ours in ((r"192\.0\.2\.", re.escape(OLD)), ("198.51.100.", NEW), (":17000", ":%d" % cluster.node(1).bus_port)):
        page = page.replace(theirs, ours)
    return re.findall(r"^    (\w+)# (.*)$", page, re.MULTILINE)


def run_line(machine, line):
    if line.startswith("systemctl"):
        if "reload" in line:
            machine.process.send_signal(signal.SIGHUP)
            return
        if machine.running:
            machine.terminate()
            assert machine.wait_exit() == 0
        if "restart" in line:
            machine.start()
            if not isinstance(machine, Gateway):
                machine.host = NEW + str(machine.id)
                machine.wait_for_administrator().close()
        return
    line = line.replace("/etc/kvd", str(machine.etc)).replace("/var/lib/kvd", machine.directory)
    login = ". %s/admin.env; " % machine.etc if line.startswith("kvcli address") else ""
    done = subprocess.run(["bash", "-c", login + line], capture_output=True, text=True, timeout=60,
                          env={**environment(), "PATH": os.path.dirname(KVCLI) + ":" + os.environ["PATH"]})
    if line.endswith(" status"):
        assert machine.status()["leader_id"] == 0
        assert re.search(r"^%d +\S+admin.sock" % machine.id, done.stdout, re.MULTILINE), done
    else:
        assert done.returncode == 0, done


def test_the_manual_moves_a_secure_cluster_under_load(tmp_path, monkeypatch):
    assert run_kvd("new-ca", tmp_path / "ca.crt", tmp_path / "ca.key").returncode == 0
    (tmp_path / "secret").write_text("the secret of these members")
    with Cluster(4, start=False) as cluster:
        for node in cluster.nodes:
            write_settings(node, tmp_path)
        first, nodes, late = cluster.node(1), cluster.nodes[:3], cluster.node(4)
        for node in nodes:
            node.start()
            wait_until(lambda: voters(first) == node.id, 40, "node %d to vote" % node.id)
        old = ",".join(node.address for node in nodes)
        (first.etc / "admin.env").write_text("export KVCLI_CLUSTER=%s KVCLI_CACERT=%s/ca.crt\n" % (old, tmp_path))
        gateway = Gateway(cluster)
        gateway.etc = tmp_path
        (tmp_path / "gateway.conf").write_text("nodes %s\nlisten %s\nhttp-listen %d\ntls-nodes yes\ntls-ca-cert-file %s/ca.crt\n"
                                               % (old, gateway.address, gateway.ports[1], tmp_path))
        gateway.arguments = lambda _: [kvd_binary(), "gateway", "--config", str(tmp_path / "gateway.conf")]
        monkeypatch.setattr(resp, "default_tls", resp.make_tls(tmp_path / "ca.crt"))
        monkeypatch.setattr(resp, "WITHOUT_TLS", {gateway.address})
        with gateway, WriterLoad((old + "," + old.replace(OLD, NEW)).split(","), clients=3, pause=0.01).start() as load:
            load.wait_for_success(0, wait_until)
            for where, line in page_lines(cluster):
                if "admin.env" in line:  # there is a leader before any address is stored
                    load.wait_for_success(time.monotonic(), wait_until)
                for machine in {"node1": [first], "app1": [gateway]}.get(where, nodes):
                    run_line(machine, line)
            wait_until(lambda: gateway.metric("ready"), 30, "the gateway")
            assert gateway.command("SET", "k", "v") == "OK"
            for node in nodes:
                wait_until(lambda: node.command("CONFIG", "GET", "member-addresses")[1] == b"", 10, "the reload")
            for node in nodes:
                node.kill9()
            for node in nodes:
                node.start()
            load.wait_for_success(time.monotonic(), wait_until)
            settings = late.etc / "kvd.conf"
            settings.write_text(settings.read_text().replace(OLD + "1", cluster.followers()[0].host))
            late.start()
            wait_until(lambda: voters(late) == 4, 40, "a new node to join by a follower")
        for node in cluster.nodes:
            node.is_closed = False
        load.verify_everywhere(cluster)
