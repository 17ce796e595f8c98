"""The HTTP port: is a node alive and ready, and how is the cluster?"""

import os
import re
import signal
import socket
import ssl
import threading
import time

import pytest

from certificates import Authority
from http_port import ask, ask_on, connect, login, open_http_ports, open_https_ports
from kvcli import NOT_EXECUTED, kvcli
from kvd_cluster import STEADY, Cluster, runs_under_sanitizer, wait_until


@pytest.fixture(scope="module")
def shared():
    with Cluster(settings=STEADY, configure=open_http_ports) as cluster:
        yield cluster


def test_each_node_shows_the_whole_cluster(shared):
    leader = shared.wait_for_leader()
    for node in shared.nodes:
        status = wait_until(lambda n=node: (s := ask(n, "/status.json").json())["state"] == "ok" and s, 30, "a good state")
        assert status["node"] == node.id and status["leader"] == leader.id
        assert status["summary"] == "All 3 nodes are well." and status["problems"] == [] and status["can_lose"] == 1
        assert [(n["id"], n["address"], n["reachable"]) for n in status["nodes"]] == [
            (n.id, n.address, True) for n in shared.nodes]
        assert [n["id"] for n in status["nodes"] if n["role"] == "leader"] == [leader.id]


def test_what_a_node_says_of_itself(shared):
    for node in shared.nodes:
        assert ask(node, "/live").code == 200
        assert ask(node, "/ready").code == 200
        page = ask(node, "/")
        assert page.code == 200 and page.text.startswith("<!doctype html>")
        assert page.headers["Content-Type"] == "text/html; charset=utf-8"
        assert "default-src 'none'" in page.headers["Content-Security-Policy"]


def test_metrics_are_those_of_info(shared):
    """In Prometheus' text format."""
    node = shared.wait_for_leader()
    assert node.command("SET", "key", "value") == "OK"
    answer = ask(node, "/metrics")
    assert answer.code == 200 and answer.headers["Content-Type"] == "text/plain; version=0.0.4; charset=utf-8"
    lines = answer.text.splitlines()
    assert all(re.fullmatch(r'# (HELP|TYPE) kvd_\w+ .+|kvd_\w+(\{[^{}]*\})? [-+.\deInfNa]+', line) for line in lines), lines
    values = dict(line.rsplit(" ", 1) for line in lines if line[0] != "#")
    assert int(values["kvd_keys"]) == node.status()["key_count"]


def test_wrong_requests_get_short_answers(shared):
    node = shared.nodes[0]
    unknown = ask(node, "/favicon.ico?x=<script>")
    assert unknown.code == 404 and "/status.json" in unknown.text and "script" not in unknown.text
    for method, body in (("POST", "x" * 1000), ("PUT", None), ("DELETE", None), ("OPTIONS", None), ("TRACE", None), ("PATCH", None)):
        answer = ask(node, "/status.json", method, body=body)
        assert answer.code == 405 and answer.headers["Allow"] == "GET, HEAD", method
    assert ask(node, "/live", headers={"Cookie": "x" * 20000}).code == 400
    assert ask(node, "/live", "POST", body="x" * 5000).code == 413
    with socket.create_connection((node.host, node.http_port), 30) as stranger:
        stranger.sendall(b"*1\r\n$4\r\nPING\r\n\r\n")
        assert stranger.recv(100).startswith(b"HTTP/1.1 400 ")


def test_a_page_of_another_node_may_read_the_state_if_it_names_the_cluster(shared):
    """Its browser asks before it sends a password."""
    node = shared.nodes[0]
    cluster = ask(node, "/status.json").json()["cluster"]
    for path, is_welcome in (("/status.json?cluster=" + cluster, True), ("/status.json", False), ("/status.json?cluster=", False),
                             ("/status.json?cluster=" + "0" * 32, False), ("/live?cluster=" + cluster, False)):
        question = ask(node, path, "OPTIONS")
        assert question.code == (200 if is_welcome else 405), path
        assert question.headers["Access-Control-Allow-Headers"] == ("Authorization" if is_welcome else None)
        answer = ask(node, path)
        assert answer.code == 200 and answer.headers["Access-Control-Allow-Origin"] == ("*" if is_welcome else None), path


def test_head_has_the_headers_alone(shared):
    for path in ("/", "/live", "/status.json"):
        with socket.create_connection((shared.nodes[0].host, shared.nodes[0].http_port), 30) as plain:
            plain.sendall(b"HEAD %s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" % path.encode())
            answer = b"".join(iter(lambda s=plain: s.recv(4096), b""))
        assert answer.startswith(b"HTTP/1.1 200 OK\r\n") and b"Content-Length: " in answer
        assert answer.endswith(b"\r\n\r\n") and answer.count(b"\r\n\r\n") == 1


def test_many_requests_on_one_connection(shared):
    connection = connect(shared.nodes[0])
    sizes = {len(ask_on(connection, "/status.json").json()["nodes"]) for _ in range(200)}
    connection.close()
    assert sizes == {3}


def test_a_lost_node_is_named_and_a_lost_majority_too():
    with Cluster(configure=open_http_ports) as cluster:
        survivor = cluster.wait_for_leader()
        first, second = cluster.followers()
        first.kill9()
        status = wait_until(lambda: (s := ask(survivor, "/status.json").json())["state"] == "warning" and s, 30, "a warning")
        assert status["problems"][0]["code"] == "node-lost" and status["problems"][0]["node"] == first.id
        assert status["can_lose"] == 0 and "kvcli replace %d " % first.id in status["advice"]
        assert ask(survivor, "/ready").code == 200
        second.kill9()
        status = wait_until(lambda: (s := ask(survivor, "/status.json").json())["state"] == "critical" and s, 30, "an alarm")
        assert status["problems"][0]["code"] == "no-majority" and status["leader"] is None
        assert status["summary"] == "Down: 1 of 3 nodes answers, 2 are needed."
        assert "Acknowledged writes" in status["advice"] and "kvcli replace" not in str(status["problems"])
        said = kvcli([survivor], "status")
        assert said.returncode == NOT_EXECUTED and "\ndown: 1 of 3 nodes answers, 2 are needed. " in said.stdout, said
        not_ready = ask(survivor, "/ready")
        assert not_ready.code == 503 and not_ready.text == "this node knows no leader\n"
        assert ask(survivor, "/live").code == 200


def test_each_node_warns_of_the_settings_of_all(tmp_path):
    secret = tmp_path / "secret"
    secret.write_text("0123456789abcdef\n")
    secret.chmod(0o644)
    with Cluster(settings={"secret-file": str(secret)}, configure=open_http_ports) as cluster:
        cluster.wait_for_leader()
        for node in cluster.nodes:
            wait_until(lambda at=node: any(problem["text"].startswith("Nodes 1, 2, 3: every user of the machine can read")
                                           for problem in ask(at, "/status.json").json()["problems"]), 30, "the warning")


def test_a_node_that_waits_for_the_others_is_alive_and_not_ready():
    with Cluster(start=False, configure=open_http_ports) as cluster:
        node = cluster.nodes[0]
        node.start()
        node.wait_for_administrator().close()
        assert ask(node, "/live").code == 200
        assert ask(node, "/ready").code == 503
        status = ask(node, "/status.json").json()
        assert status["state"] == "forming" and status["summary"] == "The cluster is being formed: 1 of 3 nodes are there."


# ---- browsers ----------------------------------------------------------------------------------------

def test_a_foreign_name_that_leads_here_gets_no_state(shared):
    """As a web page has it that lets its own name point to this node."""
    node = shared.nodes[0]
    assert ask(node, "/status.json", headers={"Host": "example.com:8000"}).code == 403
    assert ask(node, "/status.json", headers={"Host": "localhost:8000"}).code == 200


# ---- who may see it ----------------------------------------------------------------------------------

def test_who_may_run_info_may_see_the_state():
    with Cluster(size=1, settings={"requirepass": "a-long-password"}, start=False, configure=open_http_ports) as cluster:
        node, = cluster.nodes
        node.start()
        with node.wait_for_administrator() as administrator:
            def look(headers=None):
                return ask(node, "/status.json", headers=headers).code

            stranger = ask(node, "/status.json")
            assert stranger.code == 401 and stranger.headers["WWW-Authenticate"].startswith("Basic ")
            assert look(login("default", "a-long-password")) == look(login("", "a-long-password")) == 200
            assert look(login("default", "wrong")) == 401
            assert administrator.command("ACL", "SETUSER", "watch", "on", ">secret:with:colons", "+info") == "OK"
            assert administrator.command("ACL", "SETUSER", "shop", "on", ">secret", "+get", "~*") == "OK"
            assert look(login("watch", "secret:with:colons")) == 200
            assert look(login("shop", "secret")) == 403
            assert administrator.command("ACL", "SETUSER", "watch", "-info") == "OK"
            assert look(login("watch", "secret:with:colons")) == 403
            assert administrator.command("ACL", "DELUSER", "watch") == 1
            assert look(login("watch", "secret:with:colons")) == 401
            assert [ask(node, path).code for path in ("/", "/live", "/ready")] == [200] * 3
            for wrong in ("Basic", "Basic !", "Basic " + "QUJD", "Bearer x", "Basic " + "QQ" * 4000):
                assert look({"Authorization": wrong}) == 400, wrong
        assert "secret" not in node.log_text() and "event=login-failed" in node.log_text()


# ---- TLS ---------------------------------------------------------------------------------------------

def open_both_ports(authority):
    def configure(cluster):
        open_http_ports(cluster)
        open_https_ports(cluster)

    certificate, key = authority.issue("node")
    return Cluster(size=1, settings={"tls-cert-file": certificate, "tls-key-file": key}, configure=configure)


@pytest.mark.without_tls
def test_the_port_speaks_tls_and_asks_nobody_for_a_certificate(tmp_path):
    authority = Authority(str(tmp_path))
    believing = ssl.create_default_context(cafile=authority.file)
    with open_both_ports(authority) as cluster:
        node, = cluster.nodes
        connection = connect(node, believing)
        for _ in range(20):
            assert ask_on(connection, "/status.json").json()["nodes"][0]["http"] == "https://127.0.0.1:%d" % node.https_port
        authority.issue("node", hosts=("127.0.0.1", "new.example.org"))
        os.kill(node.process.pid, signal.SIGHUP)
        wait_until(lambda: "event=reloaded" in node.log_text(), 30, "the new certificate")
        assert ask_on(connection, "/live").code == 200
        connection.close()
        with ssl.create_default_context(cafile=authority.file).wrap_socket(
                socket.create_connection((node.host, node.https_port), 30), server_hostname="new.example.org") as encrypted:
            encrypted.sendall(b"GET /live HTTP/1.0\r\n\r\n")
            assert encrypted.recv(1000).startswith(b"HTTP/1.0 200 OK")
        with pytest.raises(ssl.SSLCertVerificationError):
            ask(node, "/live", tls=ssl.create_default_context())
        with socket.create_connection((node.host, node.https_port), 30) as plain:
            plain.sendall(b"GET /live HTTP/1.0\r\n\r\n")
            assert not plain.recv(1000).startswith(b"HTTP")


# ---- bounds ------------------------------------------------------------------------------------------

GUESTS_MAX = 64


def open_guest(node, request=b""):
    guest = socket.create_connection((node.host, node.http_port), 30)
    guest.sendall(request)
    return guest


def test_whoever_comes_gets_in_however_many_hold_connections(shared):
    """An orchestrator that hears nothing would restart the node."""
    node = shared.nodes[0]
    held = [open_guest(node, b"GET /live HTTP/1.1\r\nHost: half") for _ in range(5 * GUESTS_MAX)]
    assert ask(node, "/live").code == 200
    files = len(os.listdir("/proc/%d/fd" % node.process.pid))
    assert files < GUESTS_MAX + 60, files
    held[-1].sendall(b"\r\n\r\n")
    assert held[-1].recv(100).startswith(b"HTTP/1.1 200 ")
    assert held[0].recv(100) == b""
    for guest in held:
        guest.close()


def push(guest, request, bytes_max):
    """Sends until nobody takes any more."""
    sent = 0
    guest.settimeout(1)
    try:
        while sent < bytes_max:
            sent += guest.send(request)
    except TimeoutError:
        pass


@pytest.mark.without_tls
@pytest.mark.skipif(runs_under_sanitizer(), reason="a sanitizer keeps memory that was given back")
@pytest.mark.parametrize("is_encrypted", [False, True], ids=["plain", "tls"])
def test_who_takes_no_answers_costs_little(is_encrypted, tmp_path):
    """He asks for more and more, and reads nothing."""
    authority = Authority(str(tmp_path))
    with open_both_ports(authority) as cluster:
        node, = cluster.nodes
        context = ssl.create_default_context(cafile=authority.file)
        before = node.anonymous_bytes()
        held = []
        for _ in range(GUESTS_MAX):
            guest = socket.socket()
            guest.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            guest.connect((node.host, node.https_port if is_encrypted else node.http_port))
            held.append(context.wrap_socket(guest, server_hostname=node.host) if is_encrypted else guest)
        push(held[0], b"GET /status.json HTTP/1.1\r\nHost: x\r\n\r\n" * 10000, 100 << 20)
        for guest in held[1:]:
            push(guest, b"GET /status.json HTTP/1.1\r\nHost: x\r\n\r\n" * 100, 4000)
        assert node.command("PING") == "PONG"
        grown = node.anonymous_bytes() - before
        for guest in held:
            guest.close()
        assert grown < 32 << 20, grown
        assert ask(node, "/ready").code == 200


def test_who_asks_all_the_time_leaves_the_node_to_its_clients(shared):
    """At most 200 answers a second, however many ask; and everybody gets one."""
    node = shared.nodes[0]
    counts = [0] * 16
    has_ended = threading.Event()

    def ask_on_and_on(number):
        connection = connect(node)
        while not has_ended.is_set():
            assert ask_on(connection, "/metrics").code == 200
            counts[number] += 1
        connection.close()

    begun = time.monotonic()
    threads = [threading.Thread(target=ask_on_and_on, args=(number,)) for number in range(len(counts))]
    for thread in threads:
        thread.start()
    time.sleep(2)
    has_ended.set()
    for thread in threads:
        thread.join()
    assert min(counts) > 0 and sum(counts) <= 200 * (time.monotonic() - begun) + 10, counts
