"""A real core dump has data in it, but no password that was sent shortly before."""

import glob
import hashlib
import os
import resource
import signal
import ssl
import time

import pytest

from certificates import Authority
from http_port import ask_on, connect, login, open_http_ports
from kvd_cluster import Cluster, free_ports, runs_under_sanitizer, wait_until
from resp import Connection, encode_command

pytestmark = pytest.mark.without_tls


def why_not():
    """None if a process that crashes leaves its core in its working directory."""
    with open("/proc/sys/kernel/core_pattern") as file:
        pattern = file.read().strip()
    if pattern.startswith("|") or "/" in pattern:
        return "cores do not go to the working directory, but to %s" % pattern
    if resource.getrlimit(resource.RLIMIT_CORE)[1] != resource.RLIM_INFINITY:
        return "cores are limited (ulimit -Hc)"
    return "a sanitizer has memory of its own" if runs_under_sanitizer() else None


def crash(node):
    """Returns the core."""
    node.told_to_end = True
    os.kill(node.process.pid, signal.SIGABRT)
    assert node.process.wait() == -signal.SIGABRT
    node.process = None  # as was wanted
    path, = wait_until(lambda: glob.glob(os.path.join(node.cluster.directory, "core*")), 10, "a core")
    with open(path, "rb") as file:
        return file.read()


class Secrets:
    """Passwords that nobody else has, by what was done with them."""

    def __init__(self):
        self.words = {}

    def make(self, name):
        self.words[name] = "%s-%s" % (name, os.urandom(12).hex())
        return self.words[name]

    def found_in(self, core):
        """Also if only most of it is there."""
        return [name for name, word in self.words.items() if word[4:-4].encode() in core]


def send_in_two_pieces(connection, *arguments):
    request = encode_command(*arguments)
    connection.send_raw(request[:-9])
    time.sleep(0.05)
    connection.send_raw(request[-9:])
    return connection.read_reply()


def use_passwords(connection, secrets):
    """In all ways in which clients send them. The last one is the newest thing that the node has done."""
    ask = connection.command
    assert ask("ACL", "SETUSER", "app", "on", "+@all", "~*", ">" + secrets.make("setuser")) == "OK"
    assert ask("CONFIG", "SET", "requirepass", secrets.make("requirepass")) == "OK"
    assert ask("AUTH", "app", secrets.words["setuser"]) == "OK"
    assert ask("AUTH", "app", secrets.make("wrong")).code == "WRONGPASS"
    assert send_in_two_pieces(connection, "AUTH", "app", secrets.make("pieces")).code == "WRONGPASS"
    assert ask("HELLO", "3", "AUTH", "app", secrets.make("hello")).code == "WRONGPASS"
    connection.send_raw(b"AUTH app " + secrets.make("inline").encode() + b"\r\n")
    assert connection.read_reply().code == "WRONGPASS"
    replies = connection.pipeline([("SET", "k", "v"), ("AUTH", "app", secrets.make("pipeline")), ("GET", "k")])
    assert replies[0] == "OK" and replies[1].code == "WRONGPASS" and replies[2] == b"v"
    known = hashlib.sha256(secrets.make("last").encode()).hexdigest()
    assert ask("ACL", "SETUSER", "app", "#" + known) == "OK"
    assert ask("AUTH", "app", secrets.words["last"]) == "OK"  # a short answer, which covers little of what was there


def use_passwords_by_http(node, secrets):
    """What travels is their Base64."""
    assert node.command("ACL", "SETUSER", "app", "on", "+info", ">" + secrets.make("http-right")) == "OK"
    connection = connect(node)
    for word, code in ((secrets.words["http-right"], 200), (secrets.make("http-wrong"), 401), (secrets.make("http-long") * 20, 401)):
        headers = login("app", word)
        secrets.words["base64 " + word] = headers["Authorization"].split()[1][:60]
        assert ask_on(connection, "/status.json", headers=headers).code == code
    connection.close()


class EncryptedConnection(Connection):
    def __init__(self, address, authority):
        super().__init__(address)
        self.socket = ssl.create_default_context(cafile=authority.file).wrap_socket(self.socket, server_hostname="localhost")


@pytest.mark.skipif(why_not() is not None, reason=str(why_not()))
@pytest.mark.parametrize("io_threads", [0, 1])
@pytest.mark.parametrize("is_encrypted", [False, True], ids=["plain", "tls"])
def test_a_core_dump_has_no_password(io_threads, is_encrypted, tmp_path):
    """It has the data, so it is a whole one."""
    port, = free_ports(1)
    authority = Authority(str(tmp_path))
    certificate, key = authority.issue("node")
    settings = {"io-threads": io_threads, "tls-listen": "tls=127.0.0.1:%d" % port, "tls-cert-file": certificate,
                "tls-key-file": key, "tls-auth-clients": "no"}

    def configure(cluster):
        open_http_ports(cluster)
        for node in cluster.nodes:
            node.prefix = ["sh", "-c", 'cd "$0" && ulimit -c unlimited && exec "$@"', cluster.directory]

    with Cluster(size=1, settings=settings, configure=configure) as cluster:
        node, = cluster.nodes
        secrets = Secrets()
        assert node.command("SET", "canary", "a value that is data, and may be in it") == "OK"
        use_passwords_by_http(node, secrets)
        with EncryptedConnection("127.0.0.1:%d" % port, authority) if is_encrypted else node.connect() as connection:
            use_passwords(connection, secrets)
            core = crash(node)
        assert b"a value that is data, and may be in it" in core
        assert secrets.found_in(core) == []
