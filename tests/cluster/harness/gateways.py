"""gateways.py: `kvd gateway` beside a cluster, a proxy that loses replies, and clients that know each reply in advance."""

import contextlib
import itertools
import os
import select
import socket
import socketserver
import threading
import time
import urllib.request

from kvd_cluster import Node, free_ports, kvd_binary, release_ports, wait_until
from resp import Connection, split_address


class Gateway(Node):
    """Use it in a `with` statement. Settings have _ for -."""

    def __init__(self, cluster, waits=True, **settings):
        self.ports = free_ports(2)
        super().__init__(cluster, self.ports[0], self.ports[0], None)
        self.working_directory = self.directory  # it notes takeovers there
        os.makedirs(self.directory, exist_ok=True)
        self.waits = waits
        self.settings = {"nodes": ",".join(cluster.addresses()), "listen": self.address, "http_listen": self.ports[1], "outage_timeout": "30s",
                         **settings}

    def arguments(self, overrides=None):
        return [self.binary or kvd_binary(), "gateway", *("--%s=%s" % (name.replace("_", "-"), value) for name, value in self.settings.items() if value)]

    def __enter__(self):
        self.start()
        wait_until(lambda: self.metric("ready") in ((1,) if self.waits else (0, 1)), 30, "the gateway")
        return self

    def __exit__(self, kind, *_):
        if self.running:
            self.terminate()
        code = self.wait_exit()
        release_ports(self.ports)
        if kind or code:
            print(self.log_text()[-3000:])
        assert code in (0, -9)

    def get(self, path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:%d%s" % (self.ports[1], path), timeout=10) as page:
            return page.read().decode()

    def metric(self, name):
        assert self.running, self.log_text()
        with contextlib.suppress(OSError):
            return int(self.get("/metrics").split("\nkvd_gateway_%s " % name)[1].split()[0])
        return None

    def node(self):
        """That it is attached to."""
        wait_until(lambda: self.metric("ready"), 30, "the gateway")
        line = self.log_text().rsplit("event=attached", 1)[1].splitlines()[0]
        return next(node for node in self.cluster.nodes if {"port=%s" % node.client_port, "port=%s" % node.plain_port} & set(line.split()))


class Service(socketserver.ThreadingTCPServer):
    """An address that no node announces, as that of a load balancer. It leads to `node`, and hangs up while that is None."""

    daemon_threads = True

    def __init__(self, node):
        super().__init__(("127.0.0.1", 0), None)
        self.node, self.address = node, "127.0.0.1:%d" % self.server_address[1]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def finish_request(self, near, _):
        if node := self.node:
            with contextlib.suppress(OSError), socket.create_connection(split_address(node.address)) as far:
                while (ready := select.select([near, far], [], [], 60)[0]) and (data := ready[0].recv(1 << 20)):
                    (far if ready[0] is near else near).sendall(data)


class LossyProxy(threading.Thread):
    """Takes one connection to a node. Afterwards the gateway uses the addresses that it has learnt."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.listener = node, socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self.loses_replies = self.holds_requests = self.is_cut = False
        self.held = self.seen = b""
        self.start()

    def run(self):
        self.listener.settimeout(60)
        with self.listener:
            near = self.listener.accept()[0]
        self.far = socket.create_connection(split_address(self.node.address))
        with near, contextlib.suppress(OSError):
            while not self.is_cut:
                for source in select.select([near, self.far], [], [], 0.01)[0]:
                    data = source.recv(1 << 20)
                    self.is_cut |= not data
                    if source is near and self.holds_requests:
                        self.held += data
                    elif source is near:
                        self.far.sendall(data)
                    elif not self.loses_replies:
                        near.sendall(data)
                        self.seen = (self.seen + data)[:4096]

    def cut(self):
        """The node does not notice."""
        self.is_cut = True
        self.join()


@contextlib.contextmanager
def lossy_gateway(cluster, node, **settings):
    proxy = LossyProxy(node)
    with Gateway(cluster, nodes=proxy.address, node_timeout="20s", **settings) as gateway:
        wait_until(lambda: proxy.seen.count(b" %d" % node.client_port) > 1, 10, "the gateway to learn the nodes")
        yield gateway, proxy
    proxy.cut()
    proxy.far.close()


ADD = "return redis.call('INCR', KEYS[1])"


def steps(kind, key, n):
    """Requests that take the counter `key` to n, with their replies."""
    text, before = b"%d" % n, b"%d" % (n - 1)
    add = (("INCR", key), n)
    return {
        "incr": [add],
        "pipeline": [(("GET", key), before), (("SET", key + "t", n), "OK"), (("GET", key + "t"), text), (("SREM", key + "s", 1), 0),
                     (("SADD", key + "s", 1), 1), (("PUBLISH", "nobody", n), 0), (("DEL", key + "t", key + "s"), 2), add, (("PING",), "PONG")],
        "script": [(("EVAL", "return redis.call('GET', KEYS[1])", 1, key), before), (("EVAL", ADD, 1, key), n)],
        "multi": [(("MULTI",), "OK"), *((one, "QUEUED") for one in (("INCR", key), ("GET", key), ("PING",))), (("EXEC",), [n, text, "PONG"])],
        "watch": [(("WATCH", key), "OK"), (("MULTI",), "OK"), (("INCR", key), "QUEUED"), (("EXEC",), [n])],
        "pop": [(("RPUSH", key + "l", n), 1), (("BLPOP", key + "l", 0), [key.encode() + b"l", text]), add],
        "ping": [(("RPUSH", "there", n), 1), (("BLPOP", "back", 0), [b"back", text]), add],
        "pong": [(("BLMOVE", "there", "back", "LEFT", "LEFT", 0), text), add],
    }[kind]


KINDS = ("incr", "pipeline", "script", "multi", "watch", "pop", "ping", "pong")


class Clients:
    """Each of `connections` has one of `threads`. They work within a `with` statement, and go_on() waits until they have got further."""

    def finish(self):
        """The last checks."""

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.go_on()
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.go_on()
                self.finish()
        finally:
            self.is_over = True
            for connection, thread in zip(self.connections, self.threads):
                with contextlib.suppress(OSError):
                    connection.socket.shutdown(socket.SHUT_RDWR)
                thread.join()
                connection.close()


class Load(Clients):
    """A client of each kind. Any other reply than the right one fails the `with` statement."""

    def __init__(self, address, tls=None, login=(), database=3):
        self.counts, self.problems, self.longest_s, self.is_over = dict.fromkeys(KINDS, 0), [], 0.0, False
        self.connections = [Connection(address, 60, tls=tls) for _ in KINDS]
        for number, (kind, connection) in enumerate(zip(KINDS, self.connections)):
            connection.command("HELLO", 2 + number % 2, *(("AUTH", *login) if login else ()))
            assert connection.pipeline([("SELECT", database), ("SET", kind, 0)]) == ["OK", "OK"]
        self.threads = [threading.Thread(target=self.work, args=pair, daemon=True) for pair in zip(KINDS, self.connections)]

    def work(self, kind, connection):
        try:
            for n in itertools.takewhile(lambda _: not self.is_over, itertools.count(1)):
                requests, wanted = zip(*steps(kind, kind, n))
                begun = time.monotonic()
                replies = connection.pipeline(requests) if n % 2 else [connection.command(*request) for request in requests]
                assert replies == list(wanted), (replies, wanted)
                self.counts[kind], self.longest_s = n, max(self.longest_s, time.monotonic() - begun)
        except Exception as error:
            self.problems += [] if self.is_over else [(kind, error)]

    def go_on(self):
        before = dict(self.counts)
        wait_until(lambda: self.problems or all(self.counts[kind] > before[kind] + 2 for kind in KINDS), 40, "the clients to go on")
        assert not self.problems, self.problems


@contextlib.contextmanager
def killed(node):
    node.kill9()
    yield
    node.start()


@contextlib.contextmanager
def stopped(node):
    node.terminate()
    assert node.wait_exit() == 0
    yield
    node.start()


def hit(gateway, load, fault, leads):
    """The fault hits the gateway's node, which leads or not."""
    cluster = gateway.cluster
    cluster.wait_until_all_follow()
    node, leader = gateway.node(), cluster.wait_for_leader()
    if (node is leader) != leads:
        leader.command("RAFT", "TRANSFER", node.id if leads else cluster.followers()[0].id)
        load.go_on()
    with fault(node):
        load.go_on()
