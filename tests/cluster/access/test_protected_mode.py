"""protected-mode: who is served while there is no password."""

import contextlib
import re
import shlex
import socket
import ssl
import subprocess
from http.client import HTTPConnection
from pathlib import Path

import pytest

import kvcli
import network as network_module
from certificates import Authority
from kvd_cluster import REPOSITORY, Cluster, free_ports, wait_until
from network import Network, configure_cluster
from resp import ConnectionLost

REASON = network_module.why_not()
BY_DEFAULT = {"protected-mode": None}  # the harness would turn it off
HTTP_PORT = 8000  # in the node's own namespace


def fetch(node, path):
    with contextlib.closing(HTTPConnection(node.host, HTTP_PORT, timeout=20)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read()


def wait_for_administrator(node):
    def try_it():
        try:
            return node.connect_as_administrator()
        except ConnectionLost:
            return None
    return wait_until(try_it, 30, "the administrator's socket")


def configure_every_interface(network):
    def configure(cluster):
        configure_cluster(network)(cluster)
        for node in cluster.nodes:
            node.listeners = "0.0.0.0:%d@%s" % (node.client_port, node.address)
    return configure


def answer_on_its_own_machine(node):
    command = [*node.prefix, *kvcli.command(["127.0.0.1:%d" % node.client_port], "PING")]
    return subprocess.run(command, capture_output=True, text=True, env=kvcli.environment(), check=False).stdout


@pytest.mark.skipif(REASON is not None, reason="another machine: %s" % REASON)
def test_clients_of_other_machines_are_told_why_they_are_not_served():
    """Whatever they send, and however early. The administrator can let them in while the node runs."""
    with Network(size=1) as network, Cluster(size=1, start=False, settings=BY_DEFAULT,
                                             configure=configure_every_interface(network)) as cluster:
        node, = cluster.nodes
        node.settings["http-listen"] = "0.0.0.0:%d" % HTTP_PORT
        node.start()
        administrator = wait_for_administrator(node)
        assert administrator.command("SET", "other", "v") == "OK"
        assert [fetch(node, path)[0] for path in ("/", "/live", "/ready", "/metrics", "/status.json")] == [200, 200, 200, 403, 403]
        assert b"set protected-mode to no" in fetch(node, "/status.json")[1]
        refused = kvcli.kvcli([node], "status")
        assert refused.returncode == kvcli.DENIED and "docs/releases.md" in refused.stdout, refused
        for request in (b"", b"PING\r\n", b"SET k v\r\n" * 1000):
            with node.connect() as stranger:
                stranger.send_raw(request)
                answer = stranger.read_until_closed()
                assert answer.startswith(b"-DENIED kvd is in protected mode") and answer.count(b"\r\n") == 1, answer
                assert b"set protected-mode to no" in answer
        assert answer_on_its_own_machine(node) == "PONG\n"
        assert administrator.command("EXISTS", "k") == 0
        assert administrator.command("CONFIG", "SET", "protected-mode", "no") == "OK"
        assert node.command("PING") == "PONG" and fetch(node, "/status.json")[0] == 200
        administrator.close()


@pytest.mark.skipif(REASON is not None, reason="another machine: %s" % REASON)
def test_a_node_warns_that_it_is_open_until_its_users_need_a_password():
    """In its status, at once; and in the log of its next start."""
    settings = {"checkpoint-idle": "100ms", "protected-mode": "no"}
    with Network(size=1) as network, Cluster(size=1, settings=settings, configure=configure_every_interface(network)) as cluster:
        node, = cluster.nodes
        assert node.status()["warnings"] == "clients-unprotected" and "clients-unprotected" in node.log_text()
        with node.connect_as_administrator() as administrator:
            assert administrator.command("ACL", "SETUSER", "default", ">secret") == "OK"
            status = administrator.command("RAFT", "STATUS").decode()
            assert "warnings:\n" in status
            index = re.search(r"commit_index:(\d+)", status)[1]
            wait_until(lambda: b"map_durable_index:" + index.encode() in administrator.command("RAFT", "STATUS"), 30, "a checkpoint")
        node.terminate()
        assert node.wait_exit() == 0
        node.start()
        with wait_for_administrator(node) as administrator:
            assert administrator.command("PING") == "PONG"  # after it has said all
        assert "event=started" in node.last_log() and "clients-unprotected" not in node.last_log()


@pytest.mark.skipif(REASON is not None, reason="other machines: %s" % REASON)
def test_a_closed_cluster_opens_when_its_users_have_passwords():
    """As the manual does it, by one node's Unix socket: then all nodes serve whoever has a password."""
    with Network() as network, Cluster(size=3, start=False, settings=BY_DEFAULT,
                                       configure=configure_cluster(network)) as cluster:
        for node in cluster.nodes:
            node.start()
        with wait_for_administrator(cluster.nodes[0]) as administrator:
            wait_until(lambda: b"leader_ready:yes" in administrator.command("RAFT", "STATUS") or
                       administrator.command("GET", "k") is None, 40, "a leader")
            assert [node.command("PING").code for node in cluster.nodes] == ["DENIED"] * 3
            typed = re.search(r"## Protected mode\n.*?node1# kvcli -s \S+ ([^\n]*)", Path(REPOSITORY, "docs/security.md").read_text(), re.DOTALL)[1]
            assert administrator.command(*shlex.split(typed)) == "OK"
            wait_until(lambda: [node.command("PING").code for node in cluster.nodes] == ["NOAUTH"] * 3, 40, "the password at each node")
            for rules in (("app", "on", ">a-long-password", "~*", "&*", "+@all", "-@dangerous"), ("default", "off")):
                assert administrator.command("ACL", "SETUSER", *rules) == "OK"

        def is_served(node):
            with node.connect() as connection:
                return connection.command("AUTH", "app", "a-long-password") == "OK" and connection.command("PING") == "PONG"

        for node in cluster.nodes:
            wait_until(lambda: is_served(node), 30, "node %d to serve" % node.id)
            assert node.command("PING").code == "NOAUTH"


def ask_over_tls(node, authority, certificate):
    context = ssl.create_default_context(cafile=authority.file)
    if certificate:
        context.load_cert_chain(*certificate)
    with socket.create_connection((node.host, node.tls_port), timeout=20) as plain:
        with context.wrap_socket(plain, server_hostname="localhost") as encrypted:
            encrypted.sendall(b"PING\r\n")
            return encrypted.recv(1000)


@pytest.mark.skipif(REASON is not None, reason="another machine: %s" % REASON)
@pytest.mark.without_tls
@pytest.mark.parametrize("certificates", ["yes", "no"])
def test_a_certificate_is_as_good_as_a_password(certificates, tmp_path):
    """Where clients have to show one, they are served from anywhere. Where they need not, they are told why not, by TLS."""
    authority = Authority(str(tmp_path))
    certificate, key = authority.issue("node")
    settings = {**BY_DEFAULT, "tls-auth-clients": certificates, "tls-cert-file": certificate, "tls-key-file": key,
                "tls-ca-cert-file": authority.file}

    def configure(cluster):
        configure_cluster(network)(cluster)
        for node in cluster.nodes:
            node.tls_port, = free_ports(1)
            node.settings["tls-listen"] = "tls=%s:%d" % (node.host, node.tls_port)

    with Network(size=1) as network, Cluster(size=1, start=False, settings=settings, configure=configure) as cluster:
        node, = cluster.nodes
        node.start()
        wait_for_administrator(node).close()
        answer = ask_over_tls(node, authority, authority.issue("client") if certificates == "yes" else None)
        assert answer.startswith(b"+PONG" if certificates == "yes" else b"-DENIED kvd is in protected mode"), answer
        assert node.command("PING").code == "DENIED"
