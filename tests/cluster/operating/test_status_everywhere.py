"""Each trouble gives one verdict at every kind of port, the admin socket, a gateway and the web UI, or a refusal that says where to ask."""

import contextlib
import json
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import pytest

import network as network_module
import resp
from certificates import Authority
from gateways import Gateway
from http_port import ask, login
from kvcli import KVCLI, environment
from kvd_cluster import PATIENCE, Cluster, test_directory_root as directory_root, wait_until
from network import Network

REASON = network_module.why_not()
pytestmark = [pytest.mark.without_tls, pytest.mark.skipif(REASON is not None, reason="needs network namespaces: %s" % REASON)]

# Each node has an address of its own, so all have the same ports.
PORTS = {"listen": 7000, "plain-listen": 7001, "role-listen": 7002, "replica-listen": 7003, "sentinel-listen": 7004, "http-listen": 7005}
PLACES = [*PORTS, "admin socket"]
PASSWORD = "a password of the test"
REFUSAL = "refusal"


class Stage:
    """Three machines and a gateway. Node 1 leads while it can."""

    def __init__(self, stack, is_secure):
        self.network, self.is_secure = stack.enter_context(Network()), is_secure
        self.authority = Authority(stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-test-", dir=directory_root())))
        self.cluster = stack.enter_context(Cluster(3, {"election-timeout": "2s", "command-timeout": "3s"}, configure=self.configure))
        self.nodes = self.cluster.nodes
        self.lead()
        gateway = {}
        if is_secure:
            assert self.nodes[0].command("ACL", "SETUSER", "operator", "on", ">" + PASSWORD, "~*", "&*", "+@all") == "OK"
            assert self.nodes[0].command("ACL", "SETUSER", "default", "off") == "OK"
            gateway = {"user": "operator", "password_file": self.secret("password", PASSWORD), "tls_nodes": "yes", "tls_ca_cert_file": self.authority.file}
        self.gateway = stack.enter_context(Gateway(self.cluster, **gateway))

    def secret(self, name, text):
        path = os.path.join(os.path.dirname(self.authority.file), name)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(text)
        return path

    def configure(self, cluster):
        network_module.configure_cluster(self.network)(cluster)
        certificate, key = self.authority.issue("node", [host for node in cluster.nodes for host in (node.host, node.bus_host)])
        for node in cluster.nodes:
            node.client_port, node.http_port, node.https_port, node.is_closed = PORTS["listen"], PORTS["http-listen"], PORTS["http-listen"], True
            node.settings.update({"listen": None, **{"tls-" * self.is_secure + name: "%s:%d" % (node.host, port) for name, port in PORTS.items()}})
            if self.is_secure:
                node.settings.update({"tls-cert-file": certificate, "tls-key-file": key, "tls-ca-cert-file": self.authority.file, "tls-auth-clients": "no",
                                      "tls-replication": "yes", "secret-file": self.secret("secret", "0123456789abcdef" * 4)})

    def lead(self):
        def leads():
            leader = self.cluster.wait_for_leader()
            return leader.id == 1 or (leader.command("RAFT", "TRANSFER", 1) and False)
        wait_until(leads, 40, "node 1 to lead", 0.3)

    def kvcli(self, node, place, *words):
        """Root needs no password at the admin socket, and a gateway's own port has no TLS."""
        if place == "admin socket":
            where, is_closed = ["-s", os.path.join(node.directory, "admin.sock")], False
        else:
            where, is_closed = ["-c", node.address if node is self.gateway else "%s:%d" % (node.host, PORTS[place])], self.is_secure
        access = ["--user", "operator", *([] if node is self.gateway else ["--tls", "--cacert", self.authority.file])] if is_closed else []
        return subprocess.run([KVCLI, *where, *access, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              env={**environment(), **({"KVCLI_AUTH": PASSWORD} if is_closed else {})}, timeout=60 * PATIENCE)

    def verdict(self, node, place):
        """(whether all is well, members that are up, what is said), or REFUSAL"""
        if place == "http-listen":
            shown = (ask(node, "/status.json", headers=login("operator", PASSWORD), tls=resp.make_tls(self.authority.file)) if self.is_secure
                     else ask(node, "/status.json")).json()
            return shown["state"] == "ok", None, " ".join(problem["text"] + " " + problem["advice"] for problem in shown["problems"]).lower()
        done = self.kvcli(node, place, "--json", "status")
        shown = json.loads(done.stdout)
        said = " ".join(shown["advice"]).lower()
        if shown["health"] == "unreachable" and "ask at a cluster port" in said:
            return REFUSAL
        assert done.returncode == {"healthy": 0, "degraded": 1}.get(shown["health"], 3), shown
        return shown["health"] == "healthy", shown["members_up"], said

    def verdicts(self):
        places = [(node, place) for node in self.cluster.running for place in PLACES] + [(self.gateway, "gateway")]
        with ThreadPoolExecutor(8) as pool:
            return dict(zip([(0 if node is self.gateway else node.id, place) for node, place in places], pool.map(lambda one: self.verdict(*one), places)))


def undo(stage):
    stage.network.heal()
    for node in stage.nodes:
        if node.paused:
            node.resume()
    stage.cluster.restart_all()
    wait_until(lambda: all((node.status() or {}).get("verdict") == "ok" for node in stage.nodes), 40, "the end of the trouble", 0.2)
    stage.lead()


def write(stage, *words):
    assert stage.nodes[0].command(*words) == "OK"


@contextlib.contextmanager
def by_command(stage, begin, end):
    write(stage, *begin)
    yield
    write(stage, *end)


@contextlib.contextmanager
def by_fault(stage, *faults):
    for fault, *arguments in faults:
        fault(*arguments)
    yield
    undo(stage)


# What provokes it; whether the cluster is healthy; how many members are up; what is said; the nodes that do not hear the leader.
TROUBLES = {
    "none": (lambda stage: contextlib.nullcontext(), True, 3, "", ()),
    "a pause": (lambda stage: by_command(stage, ("CLIENT", "PAUSE", 60000, "WRITE"), ("CLIENT", "UNPAUSE")), True, 3, "held by client pause", ()),
    "too much data": (lambda stage: by_command(stage, ("CONFIG", "SET", "maxmemory", 1), ("CONFIG", "SET", "maxmemory", 0)), False, 3, "above maxmemory", ()),
    "a dead follower": (lambda stage: by_fault(stage, (stage.nodes[2].kill9,)), False, 2, "node 3 does not answer.*start node 3 again", ()),
    "a frozen follower": (lambda stage: by_fault(stage, (stage.nodes[2].pause,)), False, 2, "node 3 does not answer", ()),
    "a dead leader": (lambda stage: by_fault(stage, (stage.nodes[0].kill9,)), False, 2, "node 1 does not answer", ()),
    "followers that are apart": (lambda stage: by_fault(stage, (stage.network.cut, 2, 3)), False, 3, "node 2 cannot connect to node 3", ()),
    "a follower apart from the leader": (lambda stage: by_fault(stage, (stage.network.cut, 1, 3)), False, 3, "node 1 cannot connect to node 3", (3,)),
    "a follower apart from all": (lambda stage: by_fault(stage, (stage.network.isolate, 3)), False, 2, "node 3 does not answer", (3,)),
    "no majority": (lambda stage: by_fault(stage, (stage.nodes[0].kill9,), (stage.nodes[1].kill9,)), False, 1, "down: 1 of 3 nodes answers", (3, 0)),
}


def is_right(verdict, node_id, place, trouble):
    _, is_well, up, words, cut_off = TROUBLES[trouble]
    if verdict == REFUSAL:  # a node closes its standalone ports while it knows no leader
        return place == "sentinel-listen" or node_id in cut_off and place not in ("listen", "http-listen", "admin socket")
    if node_id in cut_off and not verdict[0] and re.search("node %d is cut off.*ask (node 2|another node)" % node_id, verdict[2]):
        return True
    return verdict[0] == is_well and verdict[1] in (up, None) and re.search(words, verdict[2]) is not None


@pytest.fixture(params=[False, True], ids=["open", "with users and TLS"])
def stage(request):
    with contextlib.ExitStack() as stack:
        yield Stage(stack, request.param)


@pytest.mark.seconds(400)
def test_each_trouble_gives_one_verdict_everywhere(stage):
    write(stage, "SET", "k", "v" * 100)
    for trouble, (provoke, *_) in TROUBLES.items():
        wrong = {}

        def all_are_right():
            wrong.clear()
            wrong.update({place: verdict for place, verdict in stage.verdicts().items() if not is_right(verdict, *place, trouble)})
            return not wrong

        with provoke(stage):
            with contextlib.suppress(AssertionError):
                wait_until(all_are_right, 25, trouble, 1)
            assert not wrong, trouble


def test_members_are_changed_and_compacted_from_every_port_of_a_follower(stage):
    for place in ("plain-listen", "role-listen", "replica-listen"):
        leader = stage.cluster.wait_for_leader()
        follower = stage.cluster.followers()[0]
        done = stage.kvcli(follower, place, "compact", leader.id)
        assert done.returncode == 0 and "node %d: the data file went" % leader.id in done.stdout, (place, done)
        done = stage.kvcli(follower, place, "transfer", follower.id)
        assert done.returncode == 0 and stage.cluster.wait_for_leader() is follower, (place, done)
    asked, removed = stage.cluster.followers()
    removed.told_to_end = True
    done = stage.kvcli(asked, "plain-listen", "remove", removed.id)
    assert done.returncode == 0 and "node %d is no member any more" % removed.id in done.stdout, done
