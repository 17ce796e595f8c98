"""Logins behind a gateway and at standalone ports work as with one Redis, also through a failover."""

import os
import pathlib
import re
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis

import network
from archives import Archive, files, restore
from certificates import Authority
from gateways import Gateway, lossy_gateway
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, free_ports, standalone, wait_until
from resp import Connection, ConnectionLost, split_address


@pytest.fixture(name="cluster")
def fixture_cluster():
    with Cluster(3, STEADY, plain=True) as cluster:
        yield cluster


def is_closed(client):
    try:
        return client.command("PING") != "PONG"
    except ConnectionLost:
        return True


def test_a_password_that_is_set_at_a_gateway_holds_at_every_node_and_after_a_restart(cluster):
    with Gateway(cluster) as gateway, gateway.connect() as client:
        early = [standalone(node) for node in cluster.nodes]
        assert [one.command("GET", "k") for one in early] == [None] * 3
        assert client.pipeline([("SET", "k", "v"), ("CONFIG", "SET", "requirepass", "secret"), ("GET", "k")]) == ["OK", "OK", b"v"]
        assert [one.command("GET", "k") for one in early] == [b"v"] * 3
        assert [one.command("GET", "k").code for one in (*cluster.nodes, gateway)] == ["NOAUTH"] * 4
    for node in cluster.nodes:
        node.kill9()
    for node in cluster.nodes:
        node.start()

    def read(node, *login):
        try:
            with standalone(node) as late:
                return late.pipeline([*login, ("GET", "k")])[-1]
        except ConnectionLost:
            return None

    for node in cluster.nodes:
        assert wait_until(lambda node=node: read(node), 40, "the node").code in ("NOAUTH", "CLUSTERDOWN")
        wait_until(lambda node=node: read(node, ("AUTH", "secret")) == b"v", 40, "a leader")


def test_a_connection_outlives_its_password_and_ends_with_its_user(cluster):
    leader = cluster.wait_for_leader()
    for name in ("kept", "removed", "made-anew"):
        assert leader.command("ACL", "SETUSER", name, "on", ">old", "~*", "+@all") == "OK"
    with lossy_gateway(cluster, leader) as (gateway, proxy), gateway.connect() as kept, gateway.connect() as removed, gateway.connect() as anew:
        assert kept.pipeline([("SELECT", 2), ("SET", "k", "v"), ("AUTH", "kept", "old")]) == ["OK"] * 3
        assert [removed.command("AUTH", "removed", "old"), anew.command("AUTH", "made-anew", "old")] == ["OK"] * 2
        assert leader.command("ACL", "SETUSER", "kept", "resetpass", ">new", "-select") == "OK"
        proxy.loses_replies = True
        assert leader.command("ACL", "DELUSER", "removed", "made-anew") == 2
        assert leader.command("ACL", "SETUSER", "made-anew", "on", ">old", "~*", "+@all") == "OK"
        proxy.cut()
        assert kept.pipeline([("ACL", "WHOAMI"), ("GET", "k")]) == [b"kept", b"v"]
        assert kept.command("SELECT", 0).code == "NOPERM"
        assert is_closed(removed) and is_closed(anew)


def test_a_gateway_says_at_once_that_it_could_not_log_in_again(cluster):
    with Gateway(cluster) as gateway, gateway.connect() as client:
        assert client.command("ACL", "SETUSER", "default", ">secret") == "OK"
        wait_until(lambda: gateway.metric("locked_out") == 1, 15, "the metric")
        assert "event=cannot-log-in-again" in gateway.log_text() and client.command("INCR", "n") == 1
        wait_until(lambda: "gateway" in kvcli(cluster.nodes, "-a", "secret", "status").stdout.partition("log in")[0].rpartition("\n")[2], 15, "the status")
        assert client.command("ACL", "SETUSER", "default", "nopass") == "OK"
        wait_until(lambda: gateway.metric("locked_out") == 0, 15, "the end of it")


def test_a_gateway_logs_why_it_refuses_a_tls_client(scratch):
    certificate, key = Authority(scratch).issue("gateway")
    port, = free_ports(1)
    with Cluster(1) as cluster, Gateway(cluster, tls_listen="127.0.0.1:%d" % port, tls_cert_file=certificate, tls_key_file=key,
                                        tls_auth_clients="no") as gateway:
        with socket.create_connection(("127.0.0.1", port)) as raw, pytest.raises(ssl.SSLError):
            ssl.create_default_context().wrap_socket(raw, server_hostname="localhost")
        wait_until(lambda: "event=tls-handshake-failed" in gateway.log_text(), 10, "the log")


def connect_from(host, address):
    connection = Connection(address)
    connection.close()
    connection.socket = socket.create_connection(split_address(address), 30, (host, 0))
    return connection


def test_nodes_know_the_address_of_a_client_and_hold_up_only_the_host_that_guesses():
    with Cluster(1) as cluster, Gateway(cluster) as gateway:
        assert gateway.command("ACL", "SETUSER", "worker", "on", ">right", "+@all") == "OK"
        guessers = [connect_from("127.0.0.2", gateway.address) for _ in range(30)]
        assert b" addr=127.0.0.2:%d " % guessers[0].socket.getsockname()[1] in guessers[0].command("CLIENT", "INFO")
        for number, guesser in enumerate(guessers):
            guesser.send_raw(b"".join(b"AUTH worker wrong-%d-%d\r\n" % (number, one) for one in range(20)))
        wait_until(lambda: b"addr=127.0.0.2:" in b"".join(part for entry in gateway.command("ACL", "LOG") for part in entry if isinstance(part, bytes)),
                   10, "the ACL log")
        time.sleep(0.3)
        with connect_from("127.0.0.3", gateway.address) as other:
            assert other.command("AUTH", "worker", "right") == "OK"
        assert sum(guesser.read_for(0.01).count(b"WRONGPASS") for guesser in guessers) < 30 * 10


@pytest.mark.skipif(network.why_not() is not None, reason="another machine: %s" % network.why_not())
def test_protected_mode_holds_behind_a_gateway():
    with network.Network(size=1) as links, Cluster(1, {"protected-mode": None}, start=False, configure=network.configure_cluster(links)) as cluster:
        node, = cluster.nodes
        node.listeners = "0.0.0.0:%d@%s" % (node.client_port, node.address)
        node.start()
        gateway = Gateway(cluster, nodes="127.0.0.1:%d" % node.client_port, http_listen=None)
        gateway.prefix, gateway.host, gateway.settings["listen"] = node.prefix, node.host, "0.0.0.0:%d" % gateway.client_port
        gateway.start()
        try:
            wait_until(lambda: "event=attached" in gateway.log_text(), 30, "the gateway")
            assert gateway.command("SET", "k", "v").code == "DENIED"
            with node.wait_for_administrator() as administrator:
                assert administrator.pipeline([("EXISTS", "k"), ("CONFIG", "SET", "protected-mode", "no")]) == [0, "OK"]
            assert gateway.command("SET", "k", "v") == "OK"
        finally:
            gateway.__exit__(None)


def test_passwords_leave_the_process_list():
    with Cluster(1, {"requirepass": "hush-hush"}, start=False) as cluster:
        node, = cluster.nodes
        node.start()
        with Gateway(cluster, password="hush-hush") as gateway:
            for process in (node.process, gateway.process):
                with open(os.path.join("/proc", str(process.pid), "cmdline"), "rb") as words:
                    assert b"hush" not in words.read()
            with gateway.connect() as client:
                assert client.pipeline([("AUTH", "hush-hush"), ("SET", "k", "v")]) == ["OK", "OK"]


def test_the_slow_log_hides_a_new_password():
    with Cluster(1, {"slowlog-log-slower-than": 0}, plain=True) as cluster, standalone(cluster.nodes[0]) as client:
        assert client.pipeline([("SET", "k", 1), ("CONFIG", "SET", "requirepass", "secret")]) == ["OK", "OK"]
        words = [word for entry in client.command("SLOWLOG", "GET", 100) for word in entry[3]]
        assert b"(redacted)" in words and b"secret" not in words and max(map(len, words)) < 32


def test_backups_and_the_archive_lack_the_key_of_the_tokens(scratch):
    def keys_in(paths):
        """A key stands behind its gateway's name, which is padded with zeros."""
        return {key for path in paths for key in re.findall(rb"(?s)keeper\0{58}(.{32})", pathlib.Path(path).read_bytes())}

    with Cluster(1) as cluster, Archive(cluster.nodes, scratch + "/archive") as archive:
        node = cluster.nodes[0]
        archive.wait_for_backups()
        with Gateway(cluster, name="keeper") as gateway:
            assert gateway.command("SET", "k", 1) == "OK"
            assert kvcli([node], "backup", scratch + "/backup.kvd").returncode == 0
            archive.stop()
            key, = keys_in(pathlib.Path(node.directory).glob("map-*/data.mdb"))
        assert any(key) and keys_in([scratch + "/backup.kvd"]) == {bytes(32)}
        assert not any(key in pathlib.Path(path).read_bytes() for path in files(archive.directory, "log"))
        assert restore(archive.directory, scratch + "/one").returncode == restore(scratch + "/backup.kvd", scratch + "/two").returncode == 0


@pytest.mark.without_tls
@pytest.mark.parametrize("fault", ["kill9", "pause"])
def test_a_library_that_connects_during_a_failover_sees_no_error(fault):
    def count(port):
        return redis.Redis("127.0.0.1", port, db=1, username="shop", password="word", client_name="shop", socket_timeout=30).incr("n")

    with Cluster(3, {"command-timeout": "20s", "parking-time": "20s"}, plain=True) as cluster, Gateway(cluster) as gateway:
        assert gateway.command("ACL", "SETUSER", "shop", "on", ">word", "~*", "+@all") == "OK"
        leader, ports = cluster.wait_for_leader(), [gateway.client_port, *(node.plain_port for node in cluster.followers())] * 10
        getattr(leader, fault)()
        with ThreadPoolExecutor(9) as pool:
            assert sorted(pool.map(count, ports)) == list(range(1, len(ports) + 1))
        if fault == "pause":
            leader.resume()


def test_the_log_names_a_blank_at_the_end_of_the_password_file(tmp_path):
    file = tmp_path / "password"
    file.write_text("secret \n")
    with Cluster(1) as cluster:
        assert cluster.nodes[0].command("ACL", "SETUSER", "gateway", "on", ">secret", "+gateway") == "OK"
        with Gateway(cluster, waits=False, user="gateway", password_file=file) as gateway:
            wait_until(lambda: re.search("WRONGPASS.* ends with a blank", gateway.log_text()), 10, "the cause")
