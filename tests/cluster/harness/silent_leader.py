"""silent_leader.py: a leader falls silent and comes back, while clients of every kind work at the other nodes."""

import contextlib
import os
import random
import statistics
import threading
import time

from kvd_cluster import wait_until
from resp import Connection, ConnectionLost, ErrorReply, ReplyTimeout

COUNTER = "counter"
# name: at the plain listener?, the first request, those that are sent again and again, what they add to the counter
KINDS = {
    "writer": (True, ("PING",), [("INCR", COUNTER)], 1),
    "reader": (True, ("PING",), [("GET", COUNTER)], 0),
    "script": (True, ("PING",), [("EVAL", "return redis.call('INCR', KEYS[1])", 1, COUNTER)], 1),
    "transaction": (True, ("PING",), [("MULTI",), ("INCR", COUNTER), ("GET", COUNTER), ("EXEC",)], 1),
    "pipeline": (True, ("PING",), [("INCR", COUNTER), ("GET", COUNTER), ("INCR", COUNTER)], 2),
    "worker": (True, ("PING",), [("RPUSH", "jobs", "job"), ("BLPOP", "jobs", 5)], 0),
    "subscriber": (True, ("PING",), [("SUBSCRIBE", "news"), ("UNSUBSCRIBE", "news")], 0),
    "cluster writer": (False, ("PING",), [("SET", "key", "value")], 0),
    "cluster reader": (False, ("READONLY",), [("GET", COUNTER)], 0),
}


class Client(threading.Thread):
    def __init__(self, node, kind):
        super().__init__(daemon=True)
        is_plain, first, self.requests, self.adds = KINDS[kind]
        self.kind, self.errors, self.rounds, self.longest_s = kind, [], 0, 0.0
        self.is_over = threading.Event()
        self.connection = Connection("%s:%d" % (node.host, node.plain_port) if is_plain else node.address)
        assert not isinstance(self.connection.command(*first), ErrorReply)

    def run(self):
        with self.connection:
            while not self.is_over.wait(random.uniform(0, 0.01)):
                begun = time.monotonic()
                try:
                    replies = self.connection.pipeline(self.requests)
                except (ConnectionLost, ReplyTimeout) as error:
                    self.errors.append(repr(error))
                    return
                self.longest_s = max(self.longest_s, time.monotonic() - begun)
                self.errors += [reply for reply in replies if isinstance(reply, ErrorReply) and reply.code != "MOVED"]
                self.rounds += 1


def go_on(clients):
    """Until each has had answers to requests that it sent after this call."""
    before = [client.rounds for client in clients]
    wait_until(lambda: all(client.rounds > rounds + 1 or not client.is_alive() for client, rounds in zip(clients, before)),
               30, "the clients to go on")


@contextlib.contextmanager
def frozen(node):
    node.pause()
    try:
        os.waitpid(node.process.pid, os.WUNTRACED)
        yield
    finally:
        node.resume()


def cut_off_in(network):
    @contextlib.contextmanager
    def cut_off(node):
        network.isolate(node.id)
        try:
            yield
        finally:
            network.heal()
    return cut_off


def listen_plainly(cluster):
    """For nodes with addresses of their own."""
    for node in cluster.nodes:
        node.settings["plain-listen"] = "%s:%d" % (node.host, node.plain_port)


def lose_leader(cluster, silence):
    """`silence`: frozen, or cut_off_in(). No client may see an error, and each increment counts once. Returns the longest wait of
    each kind of client, in seconds."""
    cluster.wait_until_all_follow()
    old = cluster.wait_for_leader()
    others = [node for node in cluster.nodes if node is not old]
    count = int(old.command("GET", COUNTER) or 0)
    clients = [Client(node, kind) for node in others for kind in KINDS]
    for client in clients:
        client.start()
    try:
        go_on(clients)
        with silence(old):
            wait_until(lambda: any((node.status() or {}).get("role") == "leader" for node in others), 30, "a new leader")
            go_on(clients)
        cluster.wait_until_all_follow()
        go_on(clients)
    finally:
        for client in clients:
            client.is_over.set()
        for client in clients:
            client.join()
    assert [(client.kind, error) for client in clients for error in client.errors] == []
    assert int(cluster.wait_for_leader().command("GET", COUNTER)) == count + sum(client.rounds * client.adds for client in clients)
    return {kind: max(client.longest_s for client in clients if client.kind == kind) for kind in KINDS}


def describe(rounds):
    """Of what lose_leader() has returned."""
    return "\n".join("%-15s waited %.2f s in the median, %.2f s at most" % (
        kind, statistics.median(waits[kind] for waits in rounds), max(waits[kind] for waits in rounds)) for kind in KINDS)
