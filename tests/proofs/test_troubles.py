"""Planted troubles, one at a time, under a normal load. Within 15 s, the first sentence of kvcli top and of the web UI names each."""

import contextlib
import hashlib
import os
import pathlib
import random
import re
import socket
import subprocess
import sys
import threading
import time

import pytest

from control_groups import Limits
from gateways import Gateway
from http_port import open_http_ports
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, free_ports, release_ports, wait_until
from resp import ErrorReply

TESTS = pathlib.Path(__file__).resolve().parent.parent
SECONDS = 15
KEYS = 1000
SCRIPT = "local x = 0 for i = 1, tonumber(ARGV[1]) do x = x + i end return redis.call('incr', KEYS[1])"


@pytest.fixture(scope="module")
def browser():
    sys.path.insert(0, str(TESTS / "page"))
    from browser import Browser
    with Browser() as made:
        yield made


def any_key():
    return "key:%d" % random.randrange(KEYS)


class Scene(contextlib.ExitStack):
    def __init__(self, browser):
        super().__init__()
        self.browser, self.errors = browser, []
        self.cluster = Cluster(3, {**STEADY, "checkpoint-idle": "1s", "scrub-rate": "0", "busy-reply-threshold": 5000}, configure=open_http_ports)

    def start(self, prepare=None, **gateway_settings):
        self.enter_context(self.cluster)
        self.cluster.wait_for_leader().command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all")
        if prepare:
            prepare()
        self.gateway = self.enter_context(Gateway(self.cluster, name="shop", **gateway_settings))
        for name in ("web-1", "web-2", "web-3"):
            self.send(name, lambda: [("GET", any_key()), ("GET", any_key()), ("GET", any_key()), ("SET", any_key(), "v" * 200)], 0.02)
        self.browser.get("http://127.0.0.1:%d/" % self.cluster.nodes[0].http_port)
        self.callback(self.browser.get, "about:blank")

    def start_well(self, prepare=None):
        self.start(prepare)
        wait_until(lambda: re.search(r"by time, last (1\d|[2-6]\d) s", kvcli(self.cluster.nodes, "top").stdout), 30, "ten seconds of load", 1)
        self.expect(r"Nothing stands out: \d+ commands a second")

    def send(self, name, requests, pause=0):
        over = threading.Event()

        def work():
            with self.gateway.connect(120) as client:
                client.command("HELLO", 2, "AUTH", "shop", "secret", "SETNAME", name)
                while not over.wait(pause):
                    self.errors += [reply for reply in client.pipeline(requests()) if isinstance(reply, ErrorReply)]

        thread = threading.Thread(target=work)
        thread.start()
        self.callback(thread.join)
        self.callback(over.set)

    def delay(self, ports):
        """What comes to one of these ports takes 20 ms to its target, and 20 ms back."""
        links = ["%d:%d" % pair for pair in ports.items()]
        relay = self.enter_context(subprocess.Popen([TESTS.parent / "build/bench/long_link", "20000", *links], stdout=subprocess.PIPE))
        self.callback(relay.kill)
        assert relay.stdout.readline() == b"ready\n"

    def crowd(self, node):
        """It shares one processor with two busy programs."""
        processor = {max(os.sched_getaffinity(0))}
        for _ in range(2):
            busy = self.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
            self.callback(busy.kill)
            os.sched_setaffinity(busy.pid, processor)
        for thread in map(int, os.listdir("/proc/%d/task" % node.process.pid)):
            os.sched_setaffinity(thread, processor)

    def sentences(self):
        return kvcli(self.cluster.nodes, "top").stdout.partition("\n")[0], self.browser.text("#top-summary")

    def expect(self, pattern):
        begun = time.monotonic()
        while not all(re.match(pattern, sentence) for sentence in self.sentences()):
            assert time.monotonic() - begun < SECONDS, (self.sentences(), kvcli(self.cluster.nodes, "top").stdout)
            time.sleep(0.5)
        print("\nafter %.0f s: %s" % (time.monotonic() - begun, self.sentences()[0]))


@pytest.fixture
def scene(browser):
    with Scene(browser) as made:
        yield made


def test_no_trouble_is_named_without_one(scene):
    scene.start_well()
    for _ in range(SECONDS):
        assert all(sentence.startswith("Nothing stands out") for sentence in scene.sentences()) and not scene.browser.text("#cause")
        time.sleep(1)
    assert not scene.errors


@pytest.mark.parametrize("where", ["leader", "followers"])
def test_slow_disks(scene, tmp_path, where):
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", tmp_path / "slow.so", TESTS / "cluster/harness/slow_disk.c"], check=True)
    for node in scene.cluster.nodes:
        node.prefix = ["env", "LD_PRELOAD=%s/slow.so" % tmp_path, "SLOW_DISK=%s/%d" % (tmp_path, node.id)]
    scene.start_well()
    slow = [scene.cluster.wait_for_leader()] if where == "leader" else scene.cluster.followers()
    for node in slow:
        (tmp_path / str(node.id)).write_text("40")
    who = "The disk of node %d, the leader, is slow" if where == "leader" else "Writes wait for the disks of nodes %d and %d"
    scene.expect(who % tuple(node.id for node in slow) + r": a sync takes [45]\d ms")


def test_a_slow_link(scene):
    ports = free_ports(3)
    scene.callback(release_ports, ports)
    for node, port in zip(scene.cluster.nodes, ports):
        node.settings["bus-listen"] = "127.0.0.1:%d" % port
    scene.delay({node.bus_port: port for node, port in zip(scene.cluster.nodes, ports)})
    scene.start()
    scene.expect(r"Requests wait for the network between the leader and nodes \d and \d: a round trip takes [45]\d ms")


@pytest.mark.parametrize("why", ["neighbour", "limit"])
@pytest.mark.parametrize("who", ["leader", "gateway"])
def test_a_process_that_waits_for_a_processor(scene, who, why):
    limits = scene.enter_context(Limits())
    scene.start_well()
    victim = scene.cluster.wait_for_leader() if who == "leader" else scene.gateway
    if why == "limit":
        limits.limit_processor(victim, 1)
    else:
        limits.lower_weight(victim)
        scene.crowd(victim)
    scene.send("busy", lambda: [("SET", any_key(), "v")], 0.001)
    scene.expect(("Node %d, the leader," % victim.id if who == "leader" else "The gateway shop") + r" waits for a processor \d+ % of the time"
                 + (": it has reached its CPU limit" if why == "limit" else r", [\d.]+ ms at a time: its machine is busy")
                 + (r"\." if who == "leader" else r"\. Its applications wait \d+ ms for a write"))
    assert not re.search("disk|network", scene.browser.text("#top-summary"))


def test_a_gateway_that_is_far_from_its_node(scene):
    ports = free_ports(1)
    scene.callback(release_ports, ports)
    scene.start(lambda: scene.delay({ports[0]: scene.cluster.wait_for_leader().client_port}), nodes="127.0.0.1:%d" % ports[0])
    scene.expect(r"The gateway shop is slow: a request waits \d ms to be read, and a round trip to node \d takes [45]\d ms\. "
                 r"Its applications wait [4-7]\d ms for a write")
    assert re.search(r"shop\s+\S+\s+(ms\s+)?[4-7]\d ms", scene.browser.text("#top-gateways"))


@pytest.mark.parametrize("where", ["node", "gateway"])
def test_a_storm_of_connections(scene, where):
    scene.start_well()
    target = scene.cluster.wait_for_leader() if where == "node" else scene.gateway
    over = threading.Event()

    def storm():
        while not over.wait(0.02):
            for connection in [socket.create_connection(("127.0.0.1", target.client_port)) for _ in range(40)]:
                connection.close()

    thread = threading.Thread(target=storm)
    thread.start()
    scene.callback(thread.join)
    scene.callback(over.set)
    scene.expect(r"Clients open \d+ connections a second at " + ("node %d" % target.id if where == "node" else "the gateway shop"))


@pytest.mark.parametrize("steps", [10 ** 7, 10 ** 12], ids=["often", "endless"])
def test_a_long_script(scene, steps):
    scene.start_well()
    script = iter([[("EVAL", SCRIPT, 1, "n", steps)]] * (1000 if steps < 10 ** 9 else 1))
    scene.send("report", lambda: next(script, []), 0.05)
    scene.callback(scene.cluster.wait_for_leader().command, "SCRIPT", "KILL")
    named = r"The script %s\.\.\. of user shop takes \d+ %% of the leader's time" % hashlib.sha1(SCRIPT.encode()).hexdigest()[:8]
    scene.expect(named)
    if steps > 10 ** 9:
        scene.send("reader", lambda: [("GET", any_key())], 0.05)
        wait_until(lambda: scene.errors, 20, "BUSY")
        scene.expect(named)


def test_one_hot_key(scene):
    scene.start_well()
    for name in ("web-1", "web-2", "web-3"):
        scene.send(name, lambda: [("SELECT", 3), *[("GET", "<b>sale</b>")] * 20], 0.02)
    scene.expect(r'The key "<b>sale</b>" in database 3 is hot: it gets \d+ % of all accesses')


def test_one_client_that_floods(scene):
    scene.start_well()
    flood = [("GET", any_key()) for _ in range(500)]
    scene.send("crawler", lambda: flood)
    scene.expect(r'The client "crawler" of user shop at 127.0.0.1 sends \d+ % of all commands')


def test_reads_of_cold_data_on_nodes_of_256_mib(scene):
    limits, count = scene.enter_context(Limits()), 100000

    def prepare():
        with scene.cluster.wait_for_leader().connect() as client:
            for first in range(0, count, 1000):
                assert set(client.pipeline([("SET", "old:%d" % n, random.randbytes(3000)) for n in range(first, first + 1000)])) == {"OK"}
        limits.reboot(scene.cluster, 256, 1000)

    scene.start_well(prepare)
    scene.send("export", lambda: [("GET", "old:%d" % random.randrange(count)) for _ in range(20)])
    scene.expect(r"Commands read data that is not in memory: node \d waits for its disk \d+ % of the time")


@pytest.mark.parametrize("name,mib", [("SET", 2), ("SET", 20), ("GET", 20)])
def test_very_large_values(scene, name, mib):
    write = ("SET", "video", b"x" * (mib << 20))
    scene.start_well(lambda: scene.cluster.wait_for_leader().command(*write))
    scene.send("upload", lambda: [write if name == "SET" else ("GET", "video")], 0.2)
    scene.expect(r'Values are very large: a call on the key "video" moves %d.0 MiB' % mib)
