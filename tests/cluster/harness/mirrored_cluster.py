"""mirrored_cluster.py: three nodes and two gateways beside one redis-server, with clients that are connected to both.

Redis has done all that a request causes when it answers. In kvd a message may still be on its way, and a node may not know yet that a client
has left. The barriers here wait for that, by asking the nodes.
"""

import contextlib
import itertools
import threading
from collections import Counter
from collections.abc import Iterator
from typing import Any

from gateways import Gateway
from kvd_cluster import Cluster, Node, wait_until
from mirrors import SECONDS_MAX, Mirror
from random_collections import Request
from resp import Connection, encode_argument
from two_servers import READ_ALL, Typed, leaves, short

# A busy machine must not look like a failure. The death of a process is noticed at once anyway.
SETTINGS = {"election-timeout": "10s", "command-timeout": "60s", "script-timeout": "60s"}
GATEWAY_SETTINGS = {"node_timeout": "60s", "outage_timeout": "60s"}
DATABASES = (*range(10), 255)
READS: dict[str, Any] = {**READ_ALL, "stream": ("XINFO", "FULL", "COUNT", 0)}


@contextlib.contextmanager
def patient_cluster() -> Iterator[Cluster]:
    """Only the first election has a short timeout."""
    with Cluster(settings=SETTINGS, plain=True, start=False) as cluster:
        first = cluster.nodes[0]
        first.start({"election-timeout": "300ms"})
        cluster.restart_all()
        cluster.wait_until_all_follow()
        first.terminate()
        assert first.wait_exit() == 0
        first.start()
        cluster.wait_until_all_follow()
        yield cluster


def plain(node: Node) -> str:
    return "127.0.0.1:%d" % node.plain_port


def listed(probe: Connection) -> dict[int, dict[str, str]]:
    """The clients of a server, by their ids."""
    text = probe.pipeline([("MULTI",), ("CLIENT", "LIST"), ("EXEC",)])[-1][0]  # so a node tells only of its own
    lines = [dict(field.split("=", 1) for field in line.split()) for line in text.decode().splitlines()]
    return {int(line["id"]): line for line in lines}


class MirroredCluster:
    """For one round."""

    def __init__(self, cluster: Cluster, redis: str, leader: Node, follower: Node, tally: Counter[str]) -> None:
        self.cluster, self.redis, self.leader, self.homes, self.tally = cluster, redis, leader, (leader, follower), tally
        self.log: list[str | tuple[str, Request]] = []
        self.mirrors: list[Mirror] = []
        self.gateways: list[Gateway] = []
        self.numbers = itertools.count(1)
        self.stack = contextlib.ExitStack()

    def __enter__(self) -> "MirroredCluster":
        with contextlib.ExitStack() as stack:
            self.redis_probe = stack.enter_context(Connection(self.redis, SECONDS_MAX))
            self.probes = {node: Connection(plain(node), SECONDS_MAX) for node in self.cluster.nodes}
            stack.callback(self.close_connections)
            self.hand_over(self.leader)
            self.gateways = [stack.enter_context(Gateway(self.cluster, nodes=home.address, **GATEWAY_SETTINGS)) for home in self.homes]
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *failure: Any) -> None:
        self.stack.__exit__(*failure)

    def close_connections(self) -> None:
        for probe in self.probes.values():
            probe.close()
        for mirror in self.mirrors:
            mirror.close()

    def story(self) -> str:
        """A request with + was sent together with the one before it."""
        return "\n".join(line if isinstance(line, str) else f"{line[0]} {short(line[1])}" for line in self.log)

    # ---- clients ----

    def addresses(self) -> list[str]:
        return [*map(plain, self.cluster.nodes), *(gateway.address for gateway in self.gateways)]

    def place(self, address: str) -> str:
        return "leader" if address == plain(self.leader) else "follower" if address in map(plain, self.cluster.nodes) else "gateway"

    def connect(self, address: str) -> Mirror:
        number = self.addresses().index(address)
        name = f"c{next(self.numbers)}@" + (f"node{number + 1}" if number < 3 else f"gateway{number - 2}")
        self.mirrors.append(Mirror(name, address, self.redis))
        return self.mirrors[-1]

    @contextlib.contextmanager
    def visitor(self, address: str) -> Iterator[Mirror]:
        """A client with all rights, for a few requests."""
        mirror = self.connect(address)
        yield mirror
        self.mirrors.remove(mirror)
        mirror.close()

    @contextlib.contextmanager
    def lagging(self, mirror: Mirror) -> Iterator[None]:
        """If the client is at a follower, that stands still for a moment. So it applies the next entry after messages that follow it."""
        nodes = [node for node in self.cluster.nodes if plain(node) == mirror.address and node is not self.leader]
        timers = [threading.Timer(0.05, node.resume) for node in nodes]
        for node, timer in zip(nodes, timers):
            node.pause()
            timer.start()
        try:
            yield
        finally:
            for timer in timers:
                timer.join()

    def disconnect(self, mirror: Mirror) -> None:
        self.log.append(f"{mirror.name} closes")
        self.settle()
        for one in dict.fromkeys([mirror, mirror.inbox]):
            one.close()
            self.forget(one)

    def forget(self, mirror: Mirror) -> None:
        """Waits until all nodes know that it has left. What a node tells the others stays in order."""
        self.mirrors.remove(mirror)
        wait_until(lambda: mirror.id.theirs not in listed(self.redis_probe), 30, f"Redis to forget {mirror.name}", 0.001)
        for probe in self.probes.values():
            wait_until(lambda: mirror.id.ours not in listed(probe), 30, f"kvd to forget {mirror.name}", 0.001)
            if mirror.subscriptions or mirror.unanswered:
                probe.pipeline([("SUBSCRIBE", "barrier"), ("UNSUBSCRIBE", "barrier"), ("DEL", "barrier")])

    def expect_closed(self) -> None:
        """kvd closes those that Redis has closed, and has told them no more than Redis."""
        there = listed(self.redis_probe)
        for mirror in [mirror for mirror in self.mirrors if mirror.id.theirs not in there]:
            self.log.append(f"{mirror.name} is closed by Redis")
            mirror.theirs.receive_until_closed()
            mirror.ours.receive_until_closed()
            mirror.theirs.invalidated.clear()  # a cache is emptied when its connection closes
            mirror.ours.invalidated.clear()
            assert len(mirror.ours.messages) >= len(mirror.theirs.messages), f"{mirror.name} lacks some of {short(mirror.theirs.messages)}"
            mirror.compare_pushes()
            self.forget(mirror)
            if mirror.inbox is not mirror:
                mirror.inbox.close()
                self.forget(mirror.inbox)
            self.tally["closed by the server"] += 1

    # ---- requests ----

    def is_blocked_in_redis(self, mirror: Mirror) -> bool:
        return b" flags=b" in self.redis_probe.command("CLIENT", "LIST", "ID", mirror.id.theirs).replace(b"flags=P", b"flags=")

    def await_blocked(self, mirror: Mirror) -> None:
        def is_blocked() -> bool:
            assert not mirror.ours.has_reply(), f"{mirror.name} waits in Redis, but kvd has answered {short(mirror.ours.replies[0])}"
            return any("b" in listed(probe).get(mirror.id.ours, {}).get("flags", "") for probe in self.probes.values())

        wait_until(is_blocked, 30, f"{mirror.name} to be blocked", 0.001)

    def send(self, mirror: Mirror, *requests: Request) -> list[Typed]:
        """Sends them at once, and compares their replies."""
        self.log += [(f"{mirror.name} {'+' if place else '>'}", request) for place, request in enumerate(requests)]
        self.tally[f"requests at a {self.place(mirror.address)} in RESP{mirror.protocol}"] += len(requests)
        # Redis counts the pop of a waiter as a write of the client that wakes it. That matters with NOLOOP.
        # Redis 7.0 also invalidates nothing when a waiter pops from a list. That matters if a transaction or script pushes and then reads.
        if mirror.cache and (mirror.cache.is_noloop or any(request[0].startswith(("EXEC", "EVAL", "FCALL")) for request in requests)):
            mirror.cache.loose |= {encode_argument(word) for waiter in self.waiters() for word in waiter.unanswered[0]}
        mirror.send(list(requests))
        replies = mirror.collect(self.is_blocked_in_redis)
        if mirror.wait:
            self.await_blocked(mirror)
        return replies

    def ask(self, mirror: Mirror, *requests: Request) -> list[Typed]:
        """The same, and also the replies of the clients that they wake."""
        replies = self.send(mirror, *requests)
        self.collect_woken()
        return replies

    def collect_woken(self) -> None:
        for waiter in self.waiters():
            if waiter.collect(self.is_blocked_in_redis):
                self.log.append(f"{waiter.name} is woken")
                self.tally["woken"] += 1

    def waiters(self) -> list[Mirror]:
        return [mirror for mirror in self.mirrors if mirror.wait]

    def settle(self) -> None:
        """Compares the pushes so far. Those of a client that is blocked or in a transaction are left for later."""
        for probe in self.probes.values():
            probe.send("EXISTS", "barrier")
        assert [probe.read_reply() for probe in self.probes.values()] == [0, 0, 0]
        for mirror in self.mirrors:
            if mirror.is_idle and (mirror.subscriptions or mirror.cache or mirror.ours.messages or mirror.theirs.messages):
                mirror.send([("PING",)])
                mirror.collect(self.is_blocked_in_redis)
                self.tally.update("events" if b"__key" in message.value[-2].value else "messages" for message in mirror.theirs.messages)
                self.tally["invalidations"] += mirror.theirs.invalidated.total()
                mirror.compare_pushes()

    def compare_data(self, address: str) -> None:
        with self.visitor(address) as reader:
            for database in DATABASES:
                keys = sorted(leaves(self.ask(reader, ("SELECT", database), ("KEYS", "*"))[1]))
                reads = [READS[kind.value.decode()] for kind in self.ask(reader, *(("TYPE", key) for key in keys))]
                self.ask(reader, *((name, *["STREAM"] * (name == "XINFO"), key, *rest) for key, (name, *rest) in zip(keys, reads)),
                         *(("PEXPIRETIME", key) for key in keys))
        self.cluster.wait_until_equal()

    # ---- changes of the leader ----

    def hand_over(self, node: Node) -> None:
        def leads() -> bool:
            leader = self.cluster.wait_for_leader()
            if leader is not node:
                leader.command("RAFT", "TRANSFER", node.id)
            return leader is node

        self.log.append(f"node{node.id} leads")
        wait_until(leads, 60, f"node {node.id} to lead", 0.005)
        self.leader = node
        for gateway in self.gateways:
            self.await_gateway(gateway)
        self.settle()

    def await_gateway(self, gateway: Gateway) -> None:
        """It may have chosen another node. Then its waiters have left the old one, and wait at the new one."""
        assert gateway.command("PING") == "PONG"  # behind all that its node has told it
        home = gateway.node()
        for waiter in [waiter for waiter in self.waiters() if waiter.address == gateway.address]:
            wait_until(lambda: all((waiter.id.ours in listed(probe)) == (node is home) for node, probe in self.probes.items()), 30,
                       f"{waiter.name} to move", 0.001)
            self.await_blocked(waiter)
            for probe in self.probes.values():
                probe.command("DEL", "barrier")

    @contextlib.contextmanager
    def leader_killed(self, successor: Node) -> Iterator[None]:
        """The leader has no clients but those of gateways. It starts again afterwards."""
        victim = self.leader
        self.tally["failovers of a gateway"] += sum(gateway.node() is victim for gateway in self.gateways)
        self.log.append(f"node{victim.id} is killed")
        victim.kill9()
        yield
        self.cluster.wait_for_leader()
        victim.start()
        self.cluster.wait_until_all_follow()
        self.probes.pop(victim).close()
        self.probes[victim] = Connection(plain(victim), SECONDS_MAX)
        self.hand_over(successor)
