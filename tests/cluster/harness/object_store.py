"""object_store.py: an S3 server on loopback, behind a link that can be cut or slowed. rclone knows of no other store.

It is the gofakes3 that KVD_TEST_GOFAKES3 names. Without that, a small stand-in serves, which needs no build.
Either way, rclone's requests pass a gate, which a test controls through the store. `Store.ask` goes around it.

    store.locked = True                                         # refuses every overwrite and deletion
    store.refuses = lambda request: request.method == "HEAD"    # answers 403, and does nothing
    store.loses_answer = lambda request: "log-" in request.key  # does it, and answers 403 all the same
    store.count("PUT"), store.requests, store.overwritten       # what rclone has asked
"""

import contextlib
import hashlib
import http.client
import http.server
import os
import re
import socket
import sys
import threading
import urllib.parse
from pathlib import Path
from typing import NamedTuple

import pytest

from archives import position, restore
from kvcli import OK, kvcli
from kvd_cluster import free_ports, release_ports, spawn, wait_until

BUCKET = "store:bucket/shop"
SECRET = "a-secret-of-the-test"
REFUSAL = b"<Error><Code>AccessDenied</Code><Message>The test refuses this request.</Message></Error>"


class Request(NamedTuple):
    method: str  # a listing is a "LIST"
    key: str  # of a listing: its prefix


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), ConnectionError):  # tests kill clients
            super().handle_error(request, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass


class StandIn(Handler):
    def listing(self, query):
        prefix, found = query.get("prefix", ""), {}
        for key, content in sorted(self.server.objects.copy().items()):
            folder, slash, _ = key[len(prefix):].partition("/")
            if key.startswith(prefix) and slash and query.get("delimiter"):
                found[folder] = f"<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"
            elif key.startswith(prefix):
                found[key] = f"<Contents><Key>{key}</Key><Size>{len(content)}</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        return f"<ListBucketResult>{''.join(found.values())}</ListBucketResult>".encode()

    def serve(self):
        url, objects = urllib.parse.urlsplit(self.path), self.server.objects
        key = urllib.parse.unquote(url.path)[len("/bucket/"):]
        if self.command == "PUT":
            objects[key] = self.rfile.read(int(self.headers["Content-Length"]))
        content = objects.get(key) if key else self.listing(dict(urllib.parse.parse_qsl(url.query)))
        if self.command == "DELETE":
            objects.pop(key, None)
        body = content if content and self.command in ("GET", "HEAD") else b""
        self.send_response(404 if content is None else 200)
        self.send_header("ETag", '"%s"' % hashlib.md5(content or b"").hexdigest())
        self.send_header("Last-Modified", self.date_time_string())
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body if self.command == "GET" else b"")

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


class Gate(Handler):
    def pass_on(self, method, path, body=None, headers=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.store.port, timeout=120)) as connection:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, dict(answer.getheaders()), answer.read()

    def decide(self, request, path, body):
        """The answer, or None for a refusal."""
        store = self.server.store
        store.requests.append(request)
        if store.refuses(request):
            return None
        overwrites = request.method in ("PUT", "POST") and self.pass_on("HEAD", path)[0] == 200
        if overwrites:
            store.overwritten.append(request.key)
        if store.locked and (overwrites or request.method == "DELETE"):
            return None
        answer = self.pass_on(self.command, self.path, body, {name: value for name, value in self.headers.items() if name != "Expect"})
        return None if store.loses_answer(request) else answer

    def serve(self):
        url, size = urllib.parse.urlsplit(self.path), int(self.headers.get("Content-Length", 0))
        key, body = urllib.parse.unquote(url.path)[len("/bucket/"):], self.rfile.read(size)
        if len(body) < size:
            raise ConnectionResetError
        is_listing = self.command == "GET" and not key
        request = Request("LIST", dict(urllib.parse.parse_qsl(url.query)).get("prefix", "")) if is_listing else Request(self.command, key)
        with self.server.store.turn:
            status, headers, content = self.decide(request, url.path, body) or (403, {}, REFUSAL)
        self.send_response_only(status)
        for name, value in {"Content-Length": len(content), **headers}.items():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Store(contextlib.ExitStack):
    def __init__(self, directory):
        super().__init__()
        self.directory, self.link = directory, None
        self.locked = False
        self.refuses = self.loses_answer = lambda request: False
        self.requests = []
        self.overwritten = []  # keys, also if the lock has refused it
        self.turn = threading.RLock()  # one request at a time; a test that holds it sees the store stand still
        self.port, self.gate_port, self.link_port = ports = free_ports(3)
        self.callback(release_ports, ports)
        if program := os.environ.get("KVD_TEST_GOFAKES3"):
            process = spawn([program, "-backend=memory", "-initialbucket=bucket", "-quiet", f"-host=127.0.0.1:{self.port}"], directory / "store.log")
            self.callback(lambda: (process.kill(), process.wait()))
        else:
            self.serve(self.port, StandIn).objects = {}
        self.serve(self.gate_port, Gate).store = self
        self.callback(self.go_down)
        self.come_up()
        self.config = directory / "rclone.conf"
        self.config.write_text(f"[store]\ntype = s3\nprovider = Other\nendpoint = http://127.0.0.1:{self.link_port}\nenv_auth = false\n"
                               f"access_key_id = test\nsecret_access_key = {SECRET}\nno_check_bucket = true\n")

    def serve(self, port, handler):
        server = self.enter_context(Server(("127.0.0.1", port), handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.shutdown)
        return server

    def count(self, method):
        return sum(request.method == method for request in self.requests)

    def go_down(self):
        if self.link:
            self.link.kill()
            self.link.wait()

    def come_up(self, bytes_per_second=1e12):
        self.go_down()
        self.link = spawn([sys.executable, Path(__file__).with_name("slow_links.py"), str(bytes_per_second), f"{self.link_port}:{self.gate_port}"],
                          self.directory / "store.log")
        wait_until(lambda: listens(self.port) and listens(self.link_port), 30, "the store")

    def ask(self, method, key="", body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)) as connection:
            connection.request(method, "/bucket/" + urllib.parse.quote(key), body)
            answer = connection.getresponse()
            assert answer.status < 300, (method, key, answer.status)
            return answer.read()

    def keys(self, part=""):
        return [key for key in re.findall("<Key>(.*?)</Key>", self.ask("GET").decode()) if part in key]

    def contents(self):
        return {key: self.ask("GET", key) for key in self.keys()}

    def folders(self):
        return sorted({"store:bucket/" + re.sub("(/indexes/[^/]*)?/[^/]*$", "", key) for key in self.keys()})


@pytest.fixture(name="store")
def own_store(tmp_path, monkeypatch):
    for name in list(os.environ):
        if name.startswith(("RCLONE_", "AWS_")):
            monkeypatch.delenv(name)
    with Store(tmp_path) as store:
        monkeypatch.setenv("RCLONE_CONFIG", str(store.config))
        yield store


FIXTURES = {"own_store": own_store}


def download(directory, *arguments, bucket=BUCKET, code=OK):
    """What it has said."""
    result = kvcli(["127.0.0.1:1"], "download", bucket, directory, *arguments)
    assert result.returncode == code, result
    return result.stdout + result.stderr


def restored(directory, *arguments, bucket=BUCKET):
    """(entry, digest), from the bucket alone. The node's data is in `directory`/data."""
    download(directory / "saved", *arguments, bucket=bucket)
    return position(restore(directory / "saved", directory / "data", *arguments))


def wait_for_upload(nodes, seconds_since_1970, seconds=60):
    wait_until(lambda: all(node.status()["offsite_backup_ms"] > seconds_since_1970 * 1000 for node in nodes), seconds, "the upload", interval=0.2)
