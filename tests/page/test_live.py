"""The page with real nodes: the leader, which served it, is killed, and the page goes on and tells the story."""
import os
import re
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest
from archives import Archive
from browser import Browser
from data_damage import flip
from gateways import Gateway
from http_port import ask, login, open_http_ports
from kvd_cluster import Cluster, wait_until
from selenium.webdriver.common.keys import Keys


PASSWORD = "a-long-password"


def open_closed_ports(cluster: Cluster) -> None:
    open_http_ports(cluster)
    for node in cluster.nodes:
        node.is_closed = True


def wait_for_addresses(node: Any) -> None:
    """Until it knows where the pages of all nodes are."""
    def are_known() -> bool:
        status = ask(node, "/status.json", headers=login("default", PASSWORD)).json()
        return all(member["http"] for member in status["nodes"])
    wait_until(are_known, 30, "the addresses of all")


class Watcher:
    """Notes when a node knows first that the failover is over."""

    def __init__(self, nodes: list[Any], old_leader: int) -> None:
        self.nodes, self.old_leader = nodes, old_leader
        self.known_at = 0.0
        self.thread = threading.Thread(target=self.watch, daemon=True)
        self.thread.start()

    def watch(self) -> None:
        while not self.known_at:
            for node in self.nodes:
                story = ask(node, "/status.json").json()["story"]
                if any(happening["kind"] == "failover" and happening["from"] == self.old_leader for happening in story):
                    self.known_at = time.monotonic()
            time.sleep(0.01)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with Cluster(configure=open_http_ports) as cluster:
        yield cluster


def test_the_leader_that_served_the_page_dies(browser: Browser, cluster: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    leader = cluster.wait_for_leader()
    wait_for_addresses(leader)
    browser.messages(), browser.requested()
    browser.get(f"http://127.0.0.1:{leader.http_port}/")
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 30, "the page")
    assert browser.messages() == []

    survivors = [node for node in cluster.nodes if node is not leader]
    watcher = Watcher(survivors, leader.id)
    leader.kill9()
    wait_until(lambda: f"took over from node {leader.id}" in browser.text("#story"), 5, "the story")
    shown_at = time.monotonic()
    watcher.thread.join(30)
    assert watcher.known_at
    with capsys.disabled():
        print(f"\n    the story was shown {shown_at - watcher.known_at:.2f} s after a survivor knew it")
    story = browser.text("#story")
    assert "Nothing could be written for" in story and " ms" in story
    heading = next(line for line in story.splitlines() if "took over" in line).split(" Nothing")[0]  # nodes measure a ms apart
    assert f"Node {leader.id} is away. Live from node" in browser.text("header")
    assert browser.text("h1").startswith("2 of 3 nodes answer.")

    leader.start()
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 60, "the good end")
    assert "away" not in browser.text("header")
    for node in survivors:  # the page goes from node to node, and keeps what they have told
        node.kill9()
        wait_until(lambda: browser.text("h1").startswith("2 of 3 nodes answer."), 30, "the loss")
        node.start()
        wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 60, "all nodes")
        assert heading in browser.text("#story")
    # The browser tells of each connection that a dead node does not take, or that its death cuts. Nothing else is on its mind.
    of_deaths = ("ERR_CONNECTION_REFUSED", "ERR_CONNECTION_RESET", "ERR_EMPTY_RESPONSE")
    assert [message for message in browser.messages() if not any(error in message for error in of_deaths)] == []
    ports = {node.http_port for node in cluster.nodes}
    addresses = {address.split("?")[0] for address in browser.requested() if address.startswith("http")}
    assert addresses <= {f"http://127.0.0.1:{port}/{path}" for port in ports for path in ("", "status.json")}


def test_a_majority_is_lost_and_comes_back(browser: Browser, cluster: Cluster) -> None:
    survivor = cluster.wait_for_leader()
    wait_for_addresses(survivor)
    browser.get(f"http://127.0.0.1:{survivor.http_port}/")
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 30, "the page")
    others = [node for node in cluster.nodes if node is not survivor]
    for node in others:
        node.kill9()
    wait_until(lambda: re.match(r"Down for \d+ s: 1 of 3 nodes answers, 2 are needed\.", browser.text("h1")), 30, "the bad news")
    time.sleep(2)
    for node in others:
        node.start()
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 60, "the good end")
    assert browser.execute_script("return document.querySelectorAll('.outage').length") >= 4


def test_who_has_logged_in_once_stays_when_the_node_dies(browser: Browser) -> None:
    with Cluster(settings={"requirepass": PASSWORD}, configure=open_closed_ports) as cluster:
        leader = cluster.wait_for_leader()
        wait_for_addresses(leader)
        browser.get(f"http://127.0.0.1:{leader.http_port}/")
        wait_until(lambda: browser.text("h1") == "Log in to see the cluster.", 30, "the question")
        browser.press(Keys.TAB, PASSWORD, Keys.ENTER)
        wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 30, "the state")
        leader.kill9()
        wait_until(lambda: f"took over from node {leader.id}" in browser.text("#story"), 30, "the story")


def test_it_shows_the_archive(browser: Browser) -> None:
    with Cluster(size=1, configure=open_http_ports) as cluster, Archive(cluster.nodes, os.path.join(cluster.directory, "archive")):
        browser.get(f"http://127.0.0.1:{cluster.nodes[0].http_port}/")
        wait_until(lambda: "s behind" in browser.text("#archive"), 20, "the archive")
        cluster.nodes[0].command("RAFT", "OFFSITE", "BACKUP", 5000)
        wait_until(lambda: "Object storage is" in browser.text("#archive"), 20, "the bucket")


def test_it_shows_a_bucket_that_has_never_worked(browser: Browser, cluster: Cluster) -> None:
    follower = cluster.followers()[0]
    browser.get(f"http://127.0.0.1:{follower.http_port}/")
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 30, "the page")
    assert "Archive and backups" not in browser.text("main")
    assert follower.command("RAFT", "OFFSITE", "BACKUP", 0) == "OK"
    wait_until(lambda: "No backup is known to have reached object storage. Look at the output of" in browser.text("main"), 20, "the news")
    assert follower.command("RAFT", "OFFSITE", "BACKUP", 5000) == "OK"
    wait_until(lambda: "Object storage is" in browser.text("main"), 20, "the upload")
    assert "No backup" not in browser.text("main")


def test_it_tells_of_a_repair(browser: Browser) -> None:
    with Cluster(3, {"snapshot-rate": "64KiB", "scrub-pause": "100ms"}, configure=open_http_ports) as cluster:
        leader, node = cluster.wait_for_leader(), cluster.followers()[0]
        assert leader.command("MSET", "k", "a short value", "ballast", "x" * 4_000_000) == "OK"
        cluster.wait_until_equal()
        assert node.command("SAVE") == "OK"
        flip(node, "map-1", b"a short value")
        browser.get(f"http://127.0.0.1:{leader.http_port}/")
        wait_until(lambda: f"Node {node.id} has found damage, and gets its data" in browser.text("body"), 30, "the sentence")


def test_it_shows_the_gateways(browser: Browser) -> None:
    with Cluster(size=1, configure=open_http_ports) as cluster:
        with Gateway(cluster, name="shop-1"):
            browser.get(f"http://127.0.0.1:{cluster.nodes[0].http_port}/")
            wait_until(lambda: "shop-1 at node 1" in browser.text("main"), 20, "the gateway")
        wait_until(lambda: "Gateways" not in browser.text("main"), 20, "the gateway to be gone")


def test_it_shows_the_queues_that_the_setting_names(browser: Browser) -> None:
    with Cluster(size=1, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as client:
        browser.get(f"http://127.0.0.1:{cluster.nodes[0].http_port}/")
        wait_until(lambda: "Nodes" in browser.text("main"), 20, "the page")
        assert "Queues" not in browser.text("main")
        client.pipeline([("RPUSH", "mail", *range(1200)), *[("XADD", "orders", "*", "a", "b")] * 3, ("XGROUP", "CREATE", "orders", "<i>", 0),
                         ("CONFIG", "SET", "queues", "mail, orders")])
        wait_until(lambda: "Queues" in browser.text("main"), 20, "the queues")
        assert browser.text("#queue-rows").split() == "mail list 1,200 orders group <i> 3 0".split()


def test_a_hot_key_is_named_and_stays_text(browser: Browser) -> None:
    with Cluster(1, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as client:
        browser.get(f"http://127.0.0.1:{cluster.nodes[0].http_port}/")
        wait_until(lambda: client.command("MGET", *["<b>sale</b>"] * 1000) and 'The key "<b>sale</b>" is hot' in browser.text("#top-summary"),
                   30, "the sentence", 0.2)
        assert browser.text("#cause") and "<b>sale</b>" in browser.text("#top-keys")
        browser.get("about:blank")


def test_it_shows_the_processor_time_and_memory_of_a_node(browser: Browser) -> None:
    with Cluster(1, configure=open_http_ports) as cluster:
        browser.get(f"http://127.0.0.1:{cluster.wait_for_leader().http_port}/")
        wait_until(lambda: re.search(r"Processor\s+\d+ %\s+Memory\s+[\d.]+ MiB", browser.text("#nodes")), 20, "the figures")
        browser.get("about:blank")
