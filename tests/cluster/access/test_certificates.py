"""Certificates that are renewed without a signal, and clients that log in by theirs."""

import os
import shutil
import select
import signal
import subprocess
import termios
import time

import pytest

from certificates import Authority
from gateways import Gateway
from kvcli import KVCLI
from kvd_cluster import wait_until
from resp import make_tls
from test_tls import Encrypted, connect

pytestmark = pytest.mark.without_tls


def gateway_with(cluster, certificate):
    return Gateway(cluster, nodes=",".join(node.tls_address for node in cluster.nodes), tls_nodes="yes", tls_cert_file=certificate[0],
                   tls_key_file=certificate[1], tls_ca_cert_file=cluster.authority.file)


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
                time.sleep(2.1)
                assert administrator.command("ACL", "SETUSER", "late", "on", "+@all") == "OK"
                assert [client.command(*words) for words in (("ACL", "WHOAMI"), ("RESET",), ("ACL", "WHOAMI"))].count(b"late") == 0
            with gateway_with(cluster, authority.issue("shop")) as gateway:
                assert gateway.command("ACL", "WHOAMI").code == "NOAUTH"
            assert administrator.command("CONFIG", "SET", "tls-auth-clients-user", "URI") == "OK"
            assert who("shop", ("spiffe://test/a", "spiffe://test/b")) == b"spiffe://test/b" and who("shop", ("shop",)).code == "NOAUTH"
