"""Certificates that are renewed without a signal, and clients that log in by theirs."""

import contextlib
import os
import pathlib
import shutil
import select
import signal
import socket
import ssl
import subprocess
import termios

import pytest

from certificates import Authority
from gateways import Gateway
from kvcli import KVCLI, OK, kvcli
from kvd_cluster import PATIENCE, Cluster, run_kvd, wait_until
from resp import make_tls
from test_tls import Encrypted, connect

pytestmark = pytest.mark.without_tls


def gateway_with(cluster, certificate, **settings):
    return Gateway(cluster, nodes=",".join(node.tls_address for node in cluster.nodes), tls_nodes="yes", tls_cert_file=certificate[0],
                   tls_key_file=certificate[1], tls_ca_cert_file=cluster.authority.file, **settings)


def test_nodes_a_gateway_and_an_archive_take_a_new_authority(scratch):
    authority = Authority(scratch)
    certificate = authority.issue("client")
    with Encrypted(3, authority, {"tls-replication": "yes"}) as cluster, gateway_with(cluster, certificate) as gateway:
        directory = os.path.join(scratch, "archive")
        key, (keyboard, terminal) = os.path.join(scratch, "encrypted.key"), os.openpty()
        encrypt = ["openssl", "pkey", "-in", certificate[1], "-out", key, "-aes128", "-passout", "pass:word"]
        subprocess.check_call(encrypt)
        archive = ["setsid", "--ctty", KVCLI, "--cluster", gateway.settings["nodes"], "--tls", "--cacert", authority.file,
                   "--cert", certificate[0], "--key", key, "archive", directory, "--interval=1s"]
        with subprocess.Popen(archive, stdin=terminal, stderr=terminal) as archiving:
            def is_archived():
                return b"FLUSHALL" in subprocess.run([KVCLI, "archive", directory, "--find"], capture_output=True).stdout.upper()

            try:
                assert select.select([keyboard], [], [], 10)[0], "it does not ask for the password"
                wait_until(lambda: not termios.tcgetattr(terminal)[3] & termios.ECHO, 10, "the prompt")
                os.write(keyboard, b"word\n")
                wait_until(lambda: os.path.isdir(directory) and any(name.endswith(".kvd") for name in os.listdir(directory)), 10, "a backup")
                Authority(scratch)
                for name in ("client", "node-1", "node-2", "node-3"):
                    authority.issue(name)
                subprocess.check_call(encrypt)
                wait_until(lambda: all("event=reloaded" in node.log_text() for node in cluster.nodes), 10, "the new files")
                for node in cluster.nodes:
                    with connect(node, make_tls(authority.file, certificate)) as client:
                        client.command("CLIENT", "KILL", "TYPE", "normal")
                cluster.wait_for_leader().kill9()
                assert gateway.command("FLUSHALL") == "OK"
                wait_until(is_archived, 20, "the archive")
            finally:
                archiving.kill()


def test_a_gateway_does_not_load_an_expired_certificate(scratch):
    authority = Authority(scratch)
    with Encrypted(1, authority, {"tls-auth-clients": "optional"}) as cluster, gateway_with(cluster, authority.issue("client")) as gateway, \
            Gateway(cluster, nodes=gateway.settings["nodes"], tls_nodes="yes", tls_ca_cert_file=authority.file) as without_one:
        gateway.process.send_signal(signal.SIGSTOP)
        authority.issue("client", has_expired=True)
        os.utime(authority.file)
        gateway.process.send_signal(signal.SIGCONT)
        wait_until(lambda: "has expired" in gateway.log_text() and "event=reloaded" in without_one.log_text(), 10, "a look at the files")
        cluster.nodes[0].kill9()
        cluster.nodes[0].start()
        assert [one.command("INCR", "n") for one in (gateway, without_one)] == [1, 2]


def test_half_a_renewal_changes_nothing(scratch):
    authority = Authority(scratch)
    with Encrypted(1, authority) as cluster:
        node, tls, (certificate, key) = cluster.nodes[0], make_tls(authority.file, authority.issue("client")), authority.issue("next")
        for source, setting, event, name in ((certificate, "tls-cert-file", "not-reloaded", "node-1"), (key, "tls-key-file", "reloaded", "next")):
            shutil.copy(source, node.settings[setting])
            wait_until(lambda: "event=" + event in node.log_text(), 10, event)
            with connect(node, tls) as client:
                assert client.socket.getpeercert()["subject"] == ((("commonName", name),),)


@pytest.mark.parametrize("threads", [0, 2])
def test_a_client_is_the_user_that_its_certificate_names(scratch, threads):
    authority = Authority(scratch)
    with Encrypted(3, authority, {"tls-auth-clients-user": "cn", "tls-auth-clients": "optional", "io-threads": threads}) as cluster:
        node = cluster.followers()[0]

        def who(*certificate):
            with connect(node, make_tls(authority.file, authority.issue(*certificate) if certificate else None)) as client:
                return client.command("ACL", "WHOAMI")

        with node.connect_as_administrator() as administrator:
            for user, state in (("shop", "on"), ("gone", "off"), ("spiffe://test/b", "on")):
                assert administrator.command("ACL", "SETUSER", user, state, "+acl|whoami", "+gateway") == "OK"
            assert (who("shop"), who("nobody")) == (b"shop", b"default")
            assert administrator.command("ACL", "SETUSER", "default", ">password") == "OK"
            assert {reply.code for reply in (who(), who("gone"), who("Shop"), who("a shop"), who("shopping"))} == {"NOAUTH"}
            with connect(node, make_tls(authority.file, authority.issue("shop"))) as client:
                assert client.command("DBSIZE").code == "NOPERM"
                assert client.command("RESET") == "RESET" and client.command("ACL", "WHOAMI").code == "NOAUTH"
            with connect(node, make_tls(authority.file, authority.issue("late"))) as client:
                assert client.command("ACL", "WHOAMI").code == "NOAUTH"
                assert administrator.command("ACL", "SETUSER", "late", "on", "+@all") == "OK"
                assert [client.command(*words) for words in (("ACL", "WHOAMI"), ("RESET",), ("ACL", "WHOAMI"))].count(b"late") == 0
            with gateway_with(cluster, authority.issue("shop"), user="shop") as gateway:
                assert gateway.command("ACL", "WHOAMI").code == "NOAUTH"
            assert administrator.command("CONFIG", "SET", "tls-auth-clients-user", "URI") == "OK"
            assert who("shop", ("spiffe://test/a", "spiffe://test/b")) == b"spiffe://test/b" and who("shop", ("shop",)).code == "NOAUTH"


@pytest.mark.parametrize("order", [1, -1])
def test_a_bundle_may_have_an_expired_copy_of_its_authority(scratch, order):
    authority = Authority(scratch)
    client, bundle = authority.issue("client"), pathlib.Path(authority.file)
    expired = subprocess.check_output(["faketime", "-f", "-60d", "openssl", "req", "-x509", "-key", authority.path("ca", "key"), "-subj", "/CN=ca"])
    with Encrypted(1, authority, {"tls-replication": "yes"}) as cluster:
        node = cluster.nodes[0]
        bundle.write_bytes(b"".join([expired, bundle.read_bytes()][::order]))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "reloaded" in node.log_text(), 10, "the new files")
        assert "not-reloaded" not in node.log_text() and "certificate-" not in node.log_text()
        with gateway_with(cluster, client) as gateway:
            assert gateway.command("PING") == "PONG"


def test_a_renewal_waits_for_the_name_the_chain_and_its_time(scratch):
    authority = Authority(scratch)
    middle = Authority(scratch, "middle", authority)
    with Encrypted(1, authority, {"tls-replication": "no"}) as cluster:
        node, tls = cluster.nodes[0], make_tls(authority.file, authority.issue("client"))
        for issue, reason in ((lambda: authority.issue("node-1", ("elsewhere",)), "is not for 127.0.0.1"), (lambda: middle.issue("node-1"), "is missing"),
                              (lambda: authority.issue("node-1", age_days=-5 / 86400), "is good from")):
            issue()
            node.process.send_signal(signal.SIGHUP)
            wait_until(lambda: reason in node.log_text(), 10, reason)
            with connect(node, tls) as client:
                assert client.command("PING") == "PONG"
        wait_until(lambda: "event=reloaded" in node.log_text(), 15, "the time of the last one")


def test_the_status_names_the_authority_that_a_gateway_lacks(scratch):
    authority, other = Authority(scratch), Authority(scratch, "other")
    with Encrypted(1, authority, {"tls-replication": "no"}) as cluster, gateway_with(cluster, authority.issue("client")):
        node, bundle = cluster.nodes[0], pathlib.Path(scratch, "bundle.crt")
        bundle.write_text("".join(pathlib.Path(one.file).read_text() for one in (authority, other)))
        certificate, key = other.issue("next")
        with node.connect_as_administrator() as administrator:
            assert administrator.command("CONFIG", "SET", "tls-ca-cert-file", str(bundle), "tls-cert-file", certificate, "tls-key-file", key) == "OK"
            assert administrator.command("ACL", "SETUSER", "somebody") == "OK"  # the gateway tests its login at once
            wait_until(lambda: b"gateway-cannot-connect" in administrator.command("RAFT", "STATUS"), 20, "the warning")


def test_a_gateway_sends_the_name_of_the_server(scratch):
    authority, names, tls = Authority(scratch), [], ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.issue("proxy"))
    tls.sni_callback = lambda _, name, __: names.append(name)
    with socket.create_server(("127.0.0.1", 0)) as listener, Encrypted(1, authority) as cluster, \
            Gateway(cluster, False, nodes="127.0.0.1:%d" % listener.getsockname()[1], tls_nodes="yes", tls_node_name="localhost", tls_ca_cert_file=authority.file):
        listener.settimeout(10)
        with contextlib.suppress(OSError):
            tls.wrap_socket(listener.accept()[0], server_side=True).close()
        assert names == ["localhost"]


def test_the_end_of_a_ca_is_logged_and_makes_the_cluster_unhealthy(scratch):
    authority, seconds = Authority(scratch), round(8 * PATIENCE)
    settings = {"tls-replication": "yes", "tls-ca-cert-file": authority.file, "tls-ca-key-file": authority.path("ca", "key")}
    with Cluster(1, settings) as cluster:
        node = cluster.wait_for_leader()
        authority.renew(seconds_left=seconds)
        wait_until(lambda: 'the CA \\"ca\\" expires soon' in node.log_text(), seconds, "the warning")
        wait_until(lambda: "a CA in tls-ca-cert-file has expired" in kvcli([node], "status").stdout, seconds + 5, "the end", 0.3)
        assert kvcli([node], "status").returncode != OK and 'the CA \\"ca\\" has expired' in node.log_text()
        authority.renew()
        wait_until(lambda: kvcli([node], "status").returncode == OK, 20, "a healthy cluster", 0.3)


def test_a_ca_is_named_with_its_setting_unless_a_renewed_copy_follows(scratch):
    authority, directory = Authority(scratch), os.path.join(scratch, "cas")
    authority.renew(days=3650, seconds_left=300 * 86400)
    certificate, key = authority.issue("node")

    def check(*settings):
        return run_kvd("--check-config", "--tls-replication", "yes", "--tls-cert-file", certificate, "--tls-key-file", key, *settings).stderr

    os.mkdir(directory)
    old = pathlib.Path(shutil.copy(authority.file, directory))
    subprocess.check_call(["openssl", "rehash", directory])
    other = Authority(scratch, "other")
    assert 'tls-ca-cert-dir: the CA "ca" expires soon' in check("--tls-ca-cert-dir", directory, "--tls-ca-cert-file", other.file)
    assert 'tls-ca-cert-file: the CA "ca" expires soon' in check("--tls-ca-cert-file", authority.file)
    authority.renew(days=3650)
    old.write_text(old.read_text() + pathlib.Path(authority.file).read_text())
    assert check("--tls-ca-cert-file", str(old)) == ""
