"""A machine whose own name stands for a loopback address, as Debian's installer writes it into /etc/hosts: where a node listens then,
and what it says. Each node has a network and an /etc/hosts of its own."""

import os
import re
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from kvd_cluster import EXIT_USAGE, PATIENCE, kvd_binary, server_environment, wait_until

pytestmark = [pytest.mark.without_tls, pytest.mark.skipif(os.geteuid() != 0, reason="not root, who may mount")]

BUS, CLIENTS = 21111, 21100
CLUSTER = "1=kvd-a:%d,2=kvd-b:%d" % (BUS, BUS + 1)
ELSEWHERE = "10.99.0.2 kvd-b\n"
SECRET = {"KVD_CLUSTER_SECRET": "0123456789abcdef"}
ENTER = 'ip link set lo up && ip address add 10.99.0.1/32 dev lo && mount --bind "$0" /etc/hosts && exec "$@"'
ANY, OWN, DEBIANS = "::", "10.99.0.1", "127.0.1.1"


def listening(pid):
    """{port: address}"""
    found = {}
    for name, family in (("tcp", socket.AF_INET), ("tcp6", socket.AF_INET6)):
        with open("/proc/%d/net/%s" % (pid, name)) as file:
            for address, port in re.findall(r"^ *\d+: (\w+):(\w+) \w+:0000 0A", file.read(), re.MULTILINE):
                words = [bytes.fromhex(address[i:i + 8])[::-1] for i in range(0, len(address), 8)]
                found[int(port, 16)] = socket.inet_ntop(family, b"".join(words))
    return found


class Node:
    def __init__(self, scratch, hosts, arguments, variables):
        path, self.log = os.path.join(scratch, "hosts"), os.path.join(scratch, "log")
        with open(path, "w") as file:
            file.write("127.0.0.1 localhost\n" + hosts)
        environment = dict(server_environment(os.path.join(scratch, "sanitizer")), **variables)
        self.administration = os.path.join(scratch, "data", "admin.sock")
        self.process = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", ENTER, path, kvd_binary(), "--id", "1", "--data", "data",
                                         *arguments], cwd=scratch, env=environment, stdin=subprocess.DEVNULL,
                                        stdout=open(self.log, "w"), stderr=subprocess.STDOUT)

    def __enter__(self):
        wait_until(lambda: "event=started" in self.text(), 40, "a start")
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(40 * PATIENCE)

    def text(self):
        with open(self.log) as file:
            return file.read()

    def warnings(self):
        """Who is answered comes after them."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(40 * PATIENCE)
            connection.connect(self.administration)
            connection.sendall(b"PING\r\n")
            assert connection.recv(100)
        return set(re.findall(r"event=(only-this-machine|\w+-unprotected) ", self.text()))


@pytest.mark.parametrize("hosts, variables, address, warnings", [
    ("127.0.1.1 kvd-a\n" + ELSEWHERE, {}, DEBIANS, {"only-this-machine"}),
    ("127.0.1.1 kvd-a\n" + ELSEWHERE, SECRET, ANY, set()),
    ("::1 kvd-a\n" + ELSEWHERE, {}, "::1", {"only-this-machine"}),
    ("::1 kvd-a\n" + ELSEWHERE, SECRET, ANY, set()),
    ("127.0.1.1 kvd-a\n10.99.0.1 kvd-a\n" + ELSEWHERE, SECRET, OWN, set()),
    ("127.0.1.1 kvd-a\n127.0.1.2 kvd-b\n", SECRET, DEBIANS, set()),
    ("10.99.0.1 kvd-a\n" + ELSEWHERE, SECRET, OWN, set()),
], ids=["open", "with a secret", "IPv6, open", "IPv6, with a secret", "another address, too", "all on this machine", "a right name"])
def test_the_bus_listens_where_others_get_if_that_is_safe(scratch, hosts, variables, address, warnings):
    with Node(scratch, hosts, ["--cluster", CLUSTER, "--listen", "127.0.0.1:%d" % CLIENTS], variables) as node:
        assert node.warnings() == warnings
        assert listening(node.process.pid)[BUS] == address
        assert ("kvd-a is %s on this machine" % address in node.text()) == ("only-this-machine" in warnings)


@pytest.mark.parametrize("setting, address, warnings", [
    ("--log-level=info", ANY, set()),  # protected mode is the default
    ("--requirepass=a-long-password", ANY, set()),
    ("--protected-mode=no", DEBIANS, {"only-this-machine"}),
])
def test_so_does_the_port_of_clients(scratch, setting, address, warnings):
    arguments = ["--cluster", CLUSTER, "--listen", "kvd-a:%d" % CLIENTS, setting]
    with Node(scratch, "127.0.1.1 kvd-a\n" + ELSEWHERE, arguments, SECRET) as node:
        assert node.warnings() == warnings
        assert listening(node.process.pid)[CLIENTS] == address


def test_a_node_that_joins_others_by_a_loopback_address_says_so(scratch):
    arguments = ["--join", "kvd-b:%d" % BUS, "--listen", "127.0.0.1:%d" % CLIENTS]
    with Node(scratch, ELSEWHERE, arguments, SECRET) as node:
        assert node.warnings() == {"only-this-machine"} and "set bus-listen" in node.text()


@pytest.mark.parametrize("flags", [[], ["--check-config"]], ids=["start", "check"])
@pytest.mark.parametrize("hosts", ["10.99.0.1 kvd-a\n", "127.0.1.1 kvd-a\n10.99.0.1 kvd-a\n"], ids=["a right name", "another address, too"])
def test_without_a_secret_the_bus_is_not_opened_to_others(scratch, hosts, flags):
    node = Node(scratch, hosts + ELSEWHERE, ["--cluster", CLUSTER, "--requirepass", "a-long-password", *flags], {})
    try:
        assert node.process.wait(40 * PATIENCE) == EXIT_USAGE
    finally:
        node.process.kill()
    assert "secret-file" in node.text() and "docs/releases.md" in node.text()
    assert not os.path.exists(os.path.join(scratch, "data"))


def test_without_a_secret_no_other_machine_is_greeted(scratch):
    """The bus is on loopback. The other member's address leads to this node's port for clients, which takes the connection."""
    members = "1=127.0.0.1:%d,2=%s:%d" % (BUS, OWN, CLIENTS)
    with Node(scratch, "", ["--cluster", members, "--listen", "%s:%d" % (OWN, CLIENTS)], {}) as node:
        wait_until(lambda: "members on other machines need a cluster secret" in node.text(), 40, "the reason")


def test_no_reload_opens_the_bus(scratch):
    settings = Path(scratch, "kvd.conf")
    settings.write_text("cluster-secret 0123456789abcdef\n")
    with Node(scratch, "10.99.0.1 kvd-a\n" + ELSEWHERE, ["--cluster", CLUSTER, "--config", str(settings)], {}) as node:
        settings.write_text("")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: re.search("event=not-reloaded .*other machines could reach the bus", node.text()), 40, "the refusal")
