#!/usr/bin/python3
"""made_up.py: a server that shows the page with a cluster that does not exist.

    tests/page/made_up.py SCENE [PORT]      SCENE: one of SCENES; PORT: 8000, and the ones above for the other nodes

Tests use a MadeUpServer, and change its scene while a browser looks.
"""
import base64
import contextlib
import copy
import json
import math
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Status = dict[str, Any]
TREE = Path(__file__).resolve().parent.parent.parent
GIB = 1 << 30
HISTORY_SECONDS = 300
LATE_SECONDS = 2  # more than the page waits


def page() -> bytes:
    return subprocess.run([TREE / "server" / "runtime" / "http" / "page" / "join"], check=True, stdout=subprocess.PIPE).stdout


# ---- clusters -------------------------------------------------------------------------------------

def make_node(number: int, **fields: Any) -> Status:
    return {"id": number, "address": f"db{number}.example.net:7000", "http": None, "role": "follower", "reachable": True,
            "silent_ms": 0, "version": "0.1.0", "lag_entries": 0, "disk_free_bytes": (88 - 3 * number) * GIB,
            "data_bytes": 2 * GIB, "low_space": False, "differs": False, "clients": 12 + number,
            "reads_per_second": 620 - 40 * number, "writes_per_second": 0, "snapshot": None, **fields}


def make_history(now: int, pause: tuple[int, int] | None = None) -> Status:
    """pause: when a failover ended, and how many milliseconds it took."""
    history: Status = {"end_ms": now // 1000 * 1000, "step_ms": 1000}
    seconds = range(now // 1000 - HISTORY_SECONDS + 1, now // 1000 + 1)
    wave = [math.sin(second / 23) + 0.35 * math.sin(second / 3.1) + 0.2 * math.sin(second * 1.7) for second in seconds]
    history["reads_per_second"] = [round(1700 + 190 * value) for value in wave]
    history["writes_per_second"] = [round(430 + 60 * value) for value in wave]
    history["read_p99_us"] = [round(410 + 70 * abs(value)) for value in wave]
    history["write_p99_us"] = [round(2100 + 500 * abs(value)) for value in wave]
    if pause:
        slot = HISTORY_SECONDS - 1 - round((history["end_ms"] - pause[0]) / 1000)
        for name, share in (("reads_per_second", 0.7), ("writes_per_second", max(0.0, 1 - pause[1] / 1000))):
            history[name][slot] = round(history[name][slot] * share)
        history["write_p99_us"][slot] = pause[1] * 1000
        history["read_p99_us"][slot] = pause[1] * 700
    return history


def well(now: int, size: int = 3) -> Status:
    nodes = [make_node(number) for number in range(1, size + 1)]
    nodes[0].update(role="leader", writes_per_second=430)
    return {"time_ms": now, "node": 1, "cluster": "3fa9c04e71d24b6c9a5be21f00c7d318", "version": "0.1.0", "state": "ok",
            "summary": f"All {size} nodes are well.", "advice": "", "problems": [], "can_lose": (size - 1) // 2, "leader": 1,
            "leaderless_ms": 0, "membership": "stable", "keys": 1204113, "data_bytes": 2 * GIB, "nodes": nodes,
            "history": make_history(now), "story": []}


def complain(status: Status, severity: str, code: str, node: int | None, text: str, advice: str) -> None:
    status["problems"].append({"severity": severity, "code": code, "node": node, "text": text, "advice": advice})
    status["state"] = "critical" if any(problem["severity"] == "critical" for problem in status["problems"]) else "warning"
    status["advice"] = status["problems"][0]["advice"]


def silence(status: Status, number: int, seconds: int) -> None:
    status["nodes"][number - 1].update(reachable=False, silent_ms=seconds * 1000, role="follower", version=None, lag_entries=None,
                                       disk_free_bytes=None, clients=None, reads_per_second=None, writes_per_second=None)
    complain(status, "warning", "node-lost", number, f"Node {number} does not answer.",
             f"Start node {number} again. If its disk is lost, replace it: kvcli replace {number} NEW-ID HOST:PORT.")


def leader_lost(now: int, ago_ms: int = 240) -> Status:
    status = well(now)
    silence(status, 1, 0)
    status.update(node=2, leader=None, leaderless_ms=ago_ms, can_lose=0, summary="No node leads: an election is under way.")
    status["problems"].insert(0, {"severity": "warning", "code": "no-leader", "node": None, "text": status["summary"],
                                  "advice": ""})
    status["story"] = [{"id": 11, "time_ms": now - ago_ms, "kind": "leader-lost", "node": 1}]
    return status


def failover(now: int, ago_ms: int = 41000) -> Status:
    status = well(now)
    status["nodes"][1].update(role="leader", writes_per_second=430)
    silence(status, 1, ago_ms // 1000)
    end = now - ago_ms + 187
    status.update(node=2, leader=2, can_lose=0, summary="2 of 3 nodes answer. If one more fails, nothing can be written.",
                  history=make_history(now, (end, 187)))
    status["story"] = [{"id": 11, "time_ms": end - 187, "kind": "leader-lost", "node": 1},
                       {"id": 12, "time_ms": end, "kind": "failover", "from": 1, "to": 2, "without_writes_ms": 187},
                       {"id": 13, "time_ms": end + 900, "kind": "node-lost", "node": 1}]
    return status


def trouble(now: int) -> Status:
    """Much at a time."""
    status = well(now, 5)
    status["nodes"][0].update(low_space=True, disk_free_bytes=GIB // 3)
    complain(status, "critical", "low-space", 1,
             "Node 1 is low on space, and leads: commands that make the data grow are refused.",
             "Remove keys, or free space on the disk of node 1.")
    status["nodes"][3].update(differs=True)
    complain(status, "critical", "data-differs", 4, "Node 4 holds other data than the others.",
             "Replace node 4: kvcli replace 4 NEW-ID HOST:PORT.")
    silence(status, 5, 4000)
    status.update(can_lose=1, summary=status["problems"][0]["text"])
    status["story"] = [{"id": 3, "time_ms": now - 4000000, "kind": "node-lost", "node": 5}]
    return status


def no_majority(now: int) -> Status:
    status = well(now)
    silence(status, 2, 75)
    silence(status, 3, 31)
    for problem in status["problems"]:
        problem["advice"] = f"Start node {problem['node']} again."
    text = "Down: 1 of 3 nodes answers, 2 are needed."
    status["problems"].insert(0, {
        "severity": "critical", "code": "no-majority", "node": None, "text": text,
        "advice": "Start the other nodes, or repair the network between them. Only if a majority is lost for good, save the data "
                  "of the node whose log reaches furthest (kvcli backup --stale FILE), and make it a new cluster (kvd "
                  "force-new-cluster). Acknowledged writes that it lacks are then lost."})
    status.update(state="critical", leader=None, leaderless_ms=31000, can_lose=0, summary=text, advice=status["problems"][0]["advice"])
    status["nodes"][0].update(role="follower", reads_per_second=0, writes_per_second=0)
    status["story"] = [{"id": 1, "time_ms": now - 75000, "kind": "node-lost", "node": 2},
                       {"id": 2, "time_ms": now - 31000, "kind": "node-lost", "node": 3},
                       {"id": 3, "time_ms": now - 30500, "kind": "cut-off", "node": 1}]
    for name in "reads_per_second", "writes_per_second", "read_p99_us", "write_p99_us":
        status["history"][name][-31:] = [0 if "second" in name else None] * 31
    return status


def open_ports(now: int) -> Status:
    """All is well, and everybody may come in."""
    status = well(now)
    for code, text in (("clients-unprotected", "the client port is open to the network, and there is no password: set one, or "
                                               "make sure that only your applications can reach the port."),
                       ("password-is-odd", "requirepass has quotes, blanks or a variable's name in it, which may be a mistake.")):
        status["problems"].append({"severity": "warning", "code": code, "node": None, "text": f"Nodes 1, 2, 3: {text}", "advice": ""})
    return status


def changing(now: int) -> Status:
    """A node joins, gets its snapshot, and will take the place of another."""
    status = well(now, 4)
    status["nodes"][2].update(role="leaving")
    status["nodes"][3].update(role="learner", lag_entries=18211, clients=0, reads_per_second=0,
                              snapshot={"keys": 541000, "keys_total": 1204113, "bytes": 3 * GIB // 4})
    status.update(can_lose=1, membership="changing", summary="All 4 nodes are well.")
    status["story"] = [{"id": 1, "time_ms": now - 9000, "kind": "member-added", "node": 4},
                       {"id": 2, "time_ms": now - 7000, "kind": "snapshot-begun", "node": 4}]
    return status


def forming(now: int) -> Status:
    status = well(now)
    silence(status, 3, 0)
    status.update(state="forming", summary="The cluster is being formed: 2 of 3 nodes are there.", problems=[], can_lose=0,
                  leader=None, membership="forming", keys=0, data_bytes=0, cluster="",
                  history={"end_ms": now, "step_ms": 1000, "reads_per_second": [], "writes_per_second": [], "read_p99_us": [],
                           "write_p99_us": []},
                  advice="Start the third node.")
    for node in status["nodes"]:
        node.update(role="follower", writes_per_second=0)
    return status


def queues(now: int) -> Status:
    groups = [{"name": "billing", "lag": 0, "pending": 4, "idle_ms": 40}, {"name": "mail", "lag": 18250, "pending": 31, "idle_ms": 754000}]
    rows = [(0, "bull:" + "thumbnails" * 4 + ":wait", "list", 1204, []), (3, "celery", "none", 0, []), (0, "retry", "zset", 17, []),
            (0, "orders", "stream", 18250, groups)]
    return {**well(now), "queues": [dict(zip(("database", "key", "type", "length", "groups"), row)) for row in rows]}


SCENES: dict[str, Callable[[int], Status]] = {
    "well": well, "five": lambda now: well(now, 5), "seven": lambda now: well(now, 7),
    "leader-lost": leader_lost, "failover": failover, "trouble": trouble, "queues": queues,
    "no-majority": no_majority, "open-ports": open_ports, "changing": changing, "forming": forming,
}


# ---- the server -----------------------------------------------------------------------------------

class MadeUpServer:
    """Nodes on neighbouring ports of 127.0.0.1. Each answers with the same status, as itself."""

    def __init__(self, scene: str, ports: list[int], password: str = "") -> None:
        self.scene = SCENES[scene]
        self.views: dict[int, Callable[[int], Status]] = {}  # of nodes that see something else
        self.hanging: set[int] = set()
        self.losses: list[str] = []  # what becomes of the next requests for the status: "cut" or "late"
        self.drops_page = False
        self.needs_cookie = False  # like a proxy that has its own login
        self.cookies: list[str | None] = []  # of each request for the status
        self.password = password
        self.ports = ports
        self.page = page()
        self.servers: dict[int, ThreadingHTTPServer] = {}
        for number in range(1, len(ports) + 1):
            self.start(number)

    def start(self, number: int) -> None:
        owner = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                with contextlib.suppress(ConnectionError):  # the browser has gone on
                    owner.answer(self, number)

            def do_OPTIONS(self) -> None:
                self.send_response(204)
                self.send_header("Access-Control-Allow-Origin", "*")
                self.send_header("Access-Control-Allow-Headers", "Authorization")
                self.end_headers()

            def log_message(self, *_: Any) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", self.ports[number - 1]), Handler)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.servers[number] = server

    def stop(self, number: int) -> None:
        server = self.servers.pop(number)
        server.shutdown()
        server.server_close()

    def status(self, number: int) -> Status:
        status = copy.deepcopy(self.views.get(number, self.scene)(int(time.time() * 1000)))
        if status["nodes"][number - 1]["reachable"]:
            status["node"] = number
        for node, port in zip(status["nodes"], self.ports):
            node["http"] = f"http://127.0.0.1:{port}"
        return status

    def answer(self, request: BaseHTTPRequestHandler, number: int) -> None:
        while number in self.hanging:
            time.sleep(0.1)
        if request.path == "/" and self.drops_page:
            return
        loss = ""
        if request.path.startswith("/status.json"):
            self.cookies.append(request.headers.get("Cookie"))
            with contextlib.suppress(IndexError):
                loss = self.losses.pop(0)
        if loss == "late":
            time.sleep(LATE_SECONDS)
        name_and_password = base64.b64encode(f"ops:{self.password}".encode()).decode()
        if request.path == "/":
            code, kind, body = 200, "text/html; charset=utf-8", self.page
        elif request.path.split("?")[0] != "/status.json":
            code, kind, body = 404, "text/plain", b"There is no such page.\n"
        elif self.needs_cookie and not request.headers.get("Cookie"):
            code, kind, body = 200, "text/html", b"Log in at the proxy.\n"
        elif self.password and request.headers.get("Authorization") != f"Basic {name_and_password}":
            code, kind, body = 401, "text/plain", b"Name and password of a user of kvd who may run INFO are needed.\n"
        else:
            code, kind, body = 200, "application/json", json.dumps(self.status(number)).encode()
        if loss == "cut":  # after the head: else the browser may ask again by itself
            code = 200
        request.send_response(code)
        if request.path == "/":
            request.send_header("Set-Cookie", "proxy=yes")
        if code == 401:
            request.send_header("WWW-Authenticate", 'Basic realm="kvd", charset="UTF-8"')
        request.send_header("Content-Type", kind)
        request.send_header("Content-Length", str(len(body)))
        request.send_header("Access-Control-Allow-Origin", "*")
        request.end_headers()
        request.wfile.write(b"" if loss == "cut" else body)


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0] not in SCENES:
        print(f"{__doc__}\nScenes: {' '.join(SCENES)}", file=sys.stderr)
        return 2
    first = int(arguments[1]) if len(arguments) > 1 else 8000
    MadeUpServer(arguments[0], list(range(first, first + 3)))
    print(f"http://127.0.0.1:{first}/")
    threading.Event().wait()
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
