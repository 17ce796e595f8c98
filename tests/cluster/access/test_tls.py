"""Clients that speak TLS, beside others that do not: where they are sent, what they are told when a handshake fails, and that
nobody else notices those who never finish one. KVD_TEST_TLS=1 runs the other tests by TLS, too."""

import contextlib
import os
import re
import resource
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import time

import pytest

from certificates import Authority
from kvcli import USAGE, kvcli
from kvd_cluster import (PATIENCE, REPOSITORY, STEADY, Cluster, chosen_binary, free_ports, runs_under_sanitizer, server_environment,
                         wait_until)
from resp import Connection, ConnectionLost, ErrorReply, encode_command, make_tls, open_socket
from workload import Workload

pytestmark = pytest.mark.without_tls
MIB = 1 << 20


class Encrypted(Cluster):
    """Each node has a port with TLS beside the one without, and a certificate of its own."""

    def __init__(self, size, authority, settings=None):
        self.authority = authority
        super().__init__(size, settings, configure=Encrypted._configure)

    def _configure(self):
        for node, port in zip(self.nodes, free_ports(len(self.nodes))):
            certificate, key = self.authority.issue("node-%d" % node.id)
            node.tls_address = "127.0.0.1:%d" % port
            node.settings.update({"tls-listen": node.tls_address, "tls-cert-file": certificate, "tls-key-file": key,
                                  "tls-ca-cert-file": self.authority.file})


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(str(tmp_path_factory.mktemp("authority")))


@pytest.fixture(scope="module")
def tls(authority):
    """Of a client that every node believes."""
    return make_tls(authority.file, authority.issue("client"))


def connect(node, tls, timeout=30):
    return Connection(node.tls_address, timeout * PATIENCE, tls=tls)


# ---- where clients are sent --------------------------------------------------------------------------

def addresses_of(connection):
    """As CLUSTER SLOTS, SHARDS and NODES tell them."""
    slots = connection.command("CLUSTER", "SLOTS")
    shards = connection.command("CLUSTER", "SHARDS")
    nodes = connection.command("CLUSTER", "NODES").decode().splitlines()
    fields = [dict(zip(node[::2], node[1::2])) for node in shards[0][3]]
    return ({"%s:%d" % (node[0].decode(), node[1]) for node in slots[0][2:]},
            {(name, "%s:%d" % (node[b"ip"].decode(), node[name])) for node in fields for name in (b"port", b"tls-port") if name in node},
            {line.split()[1].split("@")[0] for line in nodes})


def test_clients_are_sent_to_ports_of_their_kind(authority, tls):
    with Encrypted(3, authority) as cluster:
        leader, follower = cluster.wait_for_leader(), cluster.followers()[0]
        with connect(follower, tls) as encrypted, follower.connect() as plain:
            assert encrypted.command("SET", "a", "b").split()[2] == leader.tls_address
            assert plain.command("SET", "a", "b").split()[2] == leader.address
            those = {node.tls_address for node in cluster.nodes}
            assert addresses_of(encrypted) == (those, {(b"tls-port", address) for address in those}, those)
            those = {node.address for node in cluster.nodes}
            assert addresses_of(plain) == (those, {(b"port", address) for address in those}, those)


def test_a_leader_without_tls_is_named_to_clients_with_it(authority, tls):
    """One node was forgotten. They cannot be sent there, and hear why."""
    with Encrypted(3, authority, STEADY) as cluster:
        forgotten = cluster.followers()[0]
        forgotten.terminate()
        forgotten.wait_exit()
        del forgotten.settings["tls-listen"]
        forgotten.start()
        cluster.wait_until_all_follow()
        cluster.wait_for_leader().command("RAFT", "TRANSFER", forgotten.id)
        wait_until(lambda: cluster.find_leader() is forgotten, 20, "the other leader")
        with connect(cluster.followers()[0], tls) as client:
            assert client.command("SET", "a", "b") == "CLUSTERDOWN node %d leads, and has no port with TLS" % forgotten.id


# ---- handshakes that fail ----------------------------------------------------------------------------

def log_of_failure(node, reason):
    return wait_until(lambda: [line for line in node.last_log().splitlines()
                               if "event=tls-handshake-failed" in line and reason in line], 10, reason)


def test_a_failed_handshake_is_explained(authority, tls, tmp_path):
    """To the client, as far as its protocol lets us, and in the log."""
    stranger = Authority(str(tmp_path), "stranger")
    expired = authority.issue("expired", has_expired=True)
    foreign = stranger.issue("foreign")
    with Encrypted(1, authority) as cluster:
        node = cluster.wait_for_leader()
        for certificate, alert, reason in ((None, "certificate required", "it showed no certificate"),
                                           (expired, "certificate expired", "has expired"),
                                           (foreign, "unknown ca", "an authority that is not known here")):
            time.sleep(1.1)  # strangers get one line in a second
            with pytest.raises(ConnectionLost) as problem:  # of TLS 1.3: the client hears of it with the first answer
                connect(node, make_tls(authority.file, certificate)).command("PING")
            assert alert in str(problem.value)
            log_of_failure(node, reason)
        time.sleep(1.1)
        for request in (b"PING\r\n", encode_command("PING"), b"GET / HTTP/1.1\r\n\r\n"):
            with Connection(node.tls_address) as connection:
                connection.send_raw(request)
                assert connection.read_until_closed(20).startswith(b"-ERR this port speaks TLS"), request
        log_of_failure(node, "it does not speak TLS")
        with pytest.raises(ConnectionLost, match="wrong version|WRONG_VERSION"):
            Connection(node.address, tls=tls)
        assert connect(node, tls).command("PING") == "PONG"


def test_a_client_that_breaks_off_is_named_in_the_log(authority, tls):
    with Encrypted(1, authority) as cluster:
        node = cluster.wait_for_leader()
        client = open_socket(node.tls_address, 30 * PATIENCE)
        name = "client=127.0.0.1:%d " % client.getsockname()[1]
        client.sendall(hello_of_client(tls))
        assert client.recv(1)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.close()
        log_of_failure(node, name)


def hello_of_client(tls):
    """The first message of a handshake."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        tls.wrap_bio(incoming, outgoing, server_hostname="127.0.0.1").do_handshake()
    return outgoing.read()


class Others(Workload):
    """Clients that want answers meanwhile; `longest_s`: how long they waited for one."""

    def __init__(self, node, tls):
        super().__init__()
        self.node, self.tls, self.count, self.longest_s = node, tls, 0, 0

    def start(self):
        for tls in (self.tls, None):
            self.run(self._ask, tls)
        return self

    def _ask(self, tls):
        with Connection(self.node.tls_address if tls else self.node.address, tls=tls) as connection:
            while not self.stopping:
                before = time.monotonic()
                assert connection.command("SET", "a", "b") == "OK"
                self.longest_s = max(self.longest_s, time.monotonic() - before)
                self.count += 1


def open_many(node, count, bytes_to_send):
    opened = []
    for _ in range(count):
        opened.append(open_socket(node.tls_address, 30 * PATIENCE))
        if bytes_to_send:
            opened[-1].sendall(bytes_to_send)
    return opened


@pytest.mark.parametrize("io_threads", [0, 2])
def test_half_open_handshakes_harm_nobody(authority, tls, io_threads):
    """10,000 clients that say nothing, half a word, or a whole one and then nothing."""
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
    thousands = 1 if runs_under_sanitizer() else min(10, (limits[1] - 1000) // 1000)
    hello = hello_of_client(tls)
    opened = []
    try:
        with Encrypted(1, authority, {"io-threads": io_threads, "election-timeout": "3s"}) as cluster:
            node = cluster.wait_for_leader()
            before = node.anonymous_bytes()
            with Others(node, tls).start() as others:
                for number in range(thousands):
                    opened += open_many(node, 1000, (b"", hello[:100], hello)[number % 3])
                    begun = time.monotonic()
                    assert connect(node, tls).command("PING") == "PONG"
                    assert time.monotonic() - begun < 3 * PATIENCE, "a new client waited after %d thousand" % (number + 1)
                grown = node.anonymous_bytes() - before
                wait_until(lambda: len(os.listdir("/proc/%d/fd" % node.process.pid)) < 200, 30, "half-open ones to be closed")
            assert others.count > 100 and others.longest_s < 1 * PATIENCE, (others.count, others.longest_s)
            assert grown < 120 * MIB or runs_under_sanitizer(), "%d MiB" % (grown // MIB)
            log_of_failure(node, "it did not finish the handshake in time")
    finally:
        for one in opened:
            one.close()
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def test_handshakes_that_go_on_for_ever_end(authority, tls):
    """A byte now and then is no progress."""
    hello = hello_of_client(tls)
    with Encrypted(1, authority) as cluster:
        node = cluster.wait_for_leader()
        with open_socket(node.tls_address, 0.1) as slow:
            begun = time.monotonic()
            with pytest.raises(ConnectionError):
                for byte in hello:
                    slow.send(bytes([byte]))
                    with contextlib.suppress(socket.timeout):
                        slow.recv(1)
            assert 9 < time.monotonic() - begun < 15 * PATIENCE


def test_cut_off_records_end_only_their_own_connection(authority, tls):
    """The client's side of a connection ends within a record, or its bytes are changed on the way."""
    with Encrypted(1, authority) as cluster, contextlib.ExitStack() as stack:
        node = cluster.wait_for_leader()
        good = stack.enter_context(connect(node, tls))
        for cut, change in ((20, 0), (20, 1), (-1, 0), (None, 1)):
            raw = stack.enter_context(open_socket(node.tls_address, 30))
            incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
            session = tls.wrap_bio(incoming, outgoing, server_hostname="127.0.0.1")
            while True:
                try:
                    session.do_handshake()
                    break
                except ssl.SSLWantReadError:
                    raw.sendall(outgoing.read())
                    incoming.write(raw.recv(65536))
            raw.sendall(outgoing.read())
            session.write(encode_command("SET", "never", "x" * 1000))
            record = bytearray(outgoing.read())
            record[10] ^= change
            raw.sendall(record[:cut])
            raw.shutdown(socket.SHUT_WR)
            raw.settimeout(20 * PATIENCE)
            with contextlib.suppress(ConnectionError):
                while raw.recv(65536):
                    pass
            assert good.command("GET", "never") is None


# ---- certificates that change ------------------------------------------------------------------------

def shown_name(node, authority_file):
    """The name in the certificate that new clients see."""
    with open_socket(node.tls_address, 30 * PATIENCE, make_tls(authority_file)) as opened:
        return dict(pair for part in opened.getpeercert()["subject"] for pair in part)["commonName"]


def test_certificates_are_exchanged_under_load(authority, tls):
    with Encrypted(1, authority, {"tls-auth-clients": "no"}) as cluster:
        node = cluster.wait_for_leader()
        certificate, key = node.settings["tls-cert-file"], node.settings["tls-key-file"]
        with Others(node, tls).start() as others:
            for number in range(5):
                name = "renewed-%d" % number
                for new, old in zip(authority.issue(name), (certificate, key)):
                    shutil.move(new, old)
                node.process.send_signal(signal.SIGHUP)
                wait_until(lambda: shown_name(node, authority.file) == name, 10, name)
            before = others.count
            wait_until(lambda: others.count > before + 100, 20, "the old connections to go on")

            # What is bad leaves the old one in force.
            expired, another = authority.issue("expired", has_expired=True), authority.issue("another")
            for problem, spoil in (("does not belong to the certificate", lambda: shutil.copy(another[0], certificate)),
                                   ("No such file", lambda: os.remove(key)),
                                   ("has expired", lambda: (shutil.copy(expired[0], certificate), shutil.copy(expired[1], key)))):
                spoil()
                node.process.send_signal(signal.SIGHUP)
                wait_until(lambda: re.search("event=not-reloaded .*what=certificates.*" + problem, node.last_log()), 10, problem)
                assert shown_name(node, authority.file) == name

            with node.connect() as connection:
                reply = connection.command("CONFIG", "SET", "tls-cert-file", another[0])
                assert isinstance(reply, ErrorReply) and "tls-key-file" in reply, reply
                assert shown_name(node, authority.file) == name
                assert connection.command("CONFIG", "SET", "tls-cert-file", another[0], "tls-key-file", another[1]) == "OK"
                assert shown_name(node, authority.file) == "another"
        assert others.count > 0


def test_sighup_reads_the_log_level_again(scratch):
    path = os.path.join(scratch, "kvd.conf")
    with open(path, "w") as file:
        file.write("log-level warning\n")
    with Cluster(1, {"config": path, "log-level": None}) as cluster:
        node = cluster.wait_for_leader()
        assert "event=signal" not in node.last_log()
        with open(path, "w") as file:
            file.write("log-level debug\n")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: node.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"], 10, "the level")
        with open(path, "w") as file:
            file.write("log-level loud\n")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "event=not-reloaded" in node.last_log(), 10, "the complaint")
        assert node.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"]


def test_sighup_reads_the_configuration_file_again(scratch):
    path = os.path.join(scratch, "kvd.conf")

    def reload(content, words):
        with open(path, "w") as file:
            file.write(content)
        reload_and_wait(node, words)

    with open(path, "w") as file:
        file.write("command-timeout 3s\n")
    with Cluster(1, {"config": path}) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("CONFIG", "SET", "slowlog-max-len", 5) == "OK"
        reload("command-timeout 4s\nio-threads 2\n", r'event=setting-changed .*name=command-timeout value=4s .*kvd.conf:1')
        assert re.search(r"event=setting-waits .*name=io-threads", node.last_log())
        reload("command-timeout 5s\nmax-clients none\n", r"event=not-reloaded .*what=settings .*kvd.conf:2: max-clients: ")
        assert node.command("CONFIG", "GET", "command-timeout", "slowlog-max-len") == [
            b"slowlog-max-len", b"5", b"command-timeout", b"4s"]


def reload_and_wait(node, words):
    node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: re.search(words, node.last_log()), 10, words)


def test_certificates_that_members_refuse_do_not_come_into_force(authority, tmp_path):
    """With them a node would be cut off from the others when it starts again."""
    foreign = Authority(str(tmp_path), "stranger").issue("foreign")
    with Encrypted(3, authority, {"tls-replication": "yes", **STEADY}) as cluster:
        node = cluster.wait_for_leader()
        certificate, key = node.settings["tls-cert-file"], node.settings["tls-key-file"]
        refused = node.command("CONFIG", "SET", "tls-cert-file", foreign[0], "tls-key-file", foreign[1])
        assert isinstance(refused, ErrorReply) and 'members would refuse the certificate: it is signed by "stranger"' in refused, refused
        refused = node.command("CONFIG", "SET", "tls-member-name", "members")
        assert isinstance(refused, ErrorReply) and "it does not have the name of members" in refused, refused

        shutil.copy(foreign[0], certificate)
        shutil.copy(foreign[1], key)
        reload_and_wait(node, "event=not-reloaded .*what=certificates .*members would refuse the certificate")
        assert shown_name(node, authority.file) == "node-%d" % node.id
        wait_until(lambda: "members refuse the certificate in the node's file" in kvcli(cluster.nodes, "status").stdout, 20, "the warning")


def test_a_replaced_certificate_needs_no_signal_and_leaves_no_warning(authority):
    with Encrypted(1, authority, {"tls-auth-clients": "no"}) as cluster:
        node = cluster.wait_for_leader()
        for new, old in zip(authority.issue("later"), (node.settings["tls-cert-file"], node.settings["tls-key-file"])):
            shutil.copy(new, old)
        wait_until(lambda: shown_name(node, authority.file) == "later", 20, "the new certificate")
        assert "still uses the old certificate" not in kvcli(cluster.nodes, "status").stdout


def test_a_bad_certificate_does_not_keep_the_log_level_from_being_read(authority, scratch):
    path = os.path.join(scratch, "kvd.conf")
    with open(path, "w") as file:
        file.write("log-level info\n")
    with Encrypted(1, authority, {"config": path, "log-level": None}) as cluster:
        node = cluster.wait_for_leader()
        os.remove(node.settings["tls-key-file"])
        with open(path, "w") as file:
            file.write("log-level debug\n")
        reload_and_wait(node, "event=not-reloaded .*what=certificates")
        wait_until(lambda: node.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"], 10, "the level")


# ---- settings ----------------------------------------------------------------------------------------

def test_kvcli_says_what_is_wrong_with_a_file(authority):
    certificate, key = authority.issue("checked")
    for files, problem in (((key, certificate), "--cert: there is no certificate in PEM form in %s, but a key" % key),
                           ((certificate, authority.issue("another")[1]), "does not belong to the certificate in --cert")):
        result = kvcli(["127.0.0.1:1"], "--tls", "--cert", files[0], "--key", files[1], "PING")
        assert result.returncode == USAGE and problem in result.stderr, result


def check_config(*arguments):
    return subprocess.run([chosen_binary(), "--check-config", *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=60, cwd=REPOSITORY, env=server_environment(os.path.join(REPOSITORY, "build", "sanitizer")))


def test_check_config_says_what_is_wrong_with_a_certificate(authority):
    certificate, key = authority.issue("checked")
    expired = authority.issue("expired", has_expired=True)
    base = ("--tls-listen", "127.0.0.1:7443", "--tls-auth-clients", "no")
    good = check_config(*base, "--tls-cert-file", certificate, "--tls-key-file", key)
    assert good.returncode == 0 and "certificate" not in good.stderr, good
    old = check_config(*base, "--tls-cert-file", expired[0], "--tls-key-file", expired[1])
    assert old.returncode == 0 and "the certificate has expired" in old.stderr, old
    for files, problem in (((certificate, expired[1]), "does not belong to the certificate"),
                           ((certificate, "/nowhere"), "No such file"),
                           ((certificate, certificate), "there is no key in PEM form"),
                           ((key, key), "there is no certificate in PEM form")):
        bad = check_config(*base, "--tls-cert-file", files[0], "--tls-key-file", files[1])
        assert bad.returncode == 2 and problem in bad.stderr, bad
