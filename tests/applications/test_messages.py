"""Applications that need publish and subscribe, with their parts at different nodes, while leaders go.

Messages may be lost when a node dies, as with Redis. Afterwards all parts have to hear each other again. When the leader only hands
over, nothing may be lost.
"""

import concurrent.futures
import contextlib
import itertools
import os
import sys
import types

import pytest

from balancer import Balancer
from failovers import BUILT, FAILOVERS, PROGRAMS, hand_over, kill_and_start_again, node_program
from kvd_cluster import Cluster, Failure, rounds, wait_until
from program import Program

KILLS = 3  # each node once
pytestmark = pytest.mark.seconds(900)
numbers = itertools.count(1)


def python(name):
    return [sys.executable, os.path.join(PROGRAMS, name)]


@contextlib.contextmanager
def at_each_node(*commands):
    """Gives the cluster, and a program for each command and its options. Each goes to a node of its own, while that is there."""
    with Cluster(plain=True) as cluster, Balancer(cluster.nodes) as balancer:
        cluster.wait_until_all_follow()
        programs = [Program("part%d" % node.id, command, balancer.address(node), options)
                    for node, (command, options) in zip(cluster.nodes, commands, strict=True)]
        try:
            yield cluster, programs
        finally:
            for program in programs:
                program.close()


def kill_as_leader(cluster, number):
    node = cluster.nodes[number % len(cluster.nodes)]
    hand_over(cluster, node)
    kill_and_start_again(cluster, node)


# ---- rooms: each part sends to all -------------------------------------------------------------------

class Room:
    def __init__(self, parts, is_supervised=False, keeps_order=True):
        self.parts, self.is_supervised, self.keeps_order = parts, is_supervised, keeps_order

    def send(self, kind):
        """One message of each part: the texts of those that were acknowledged."""
        texts = ["%s:%s:%d" % (kind, part.name, next(numbers)) for part in self.parts]
        return [text for part, text in zip(self.parts, texts) if part.ask("send", text) is not None]

    def wait_until_all_hear_all(self):
        kind, pairs = "probe%d" % next(numbers), set()

        def all_hear():
            try:
                self.send(kind)
                pairs.update((part, text.split(":")[1]) for part in self.parts for text in part.ask("heard").split() if text.startswith(kind + ":"))
            except (AssertionError, BrokenPipeError):  # a process has ended
                if not self.is_supervised:
                    raise
                for part in self.parts:
                    part.start_again_if_ended()
                pairs.clear()
            return len(pairs) == len(self.parts) ** 2

        wait_until(all_hear, 90, "all parts to hear each other", interval=0.2)
        for part in self.parts:
            part.errors.clear()

    def talk(self, meanwhile):
        """Each part hears each message once, and those of one sender in their order. Returns them. No connection breaks. One that
        has broken before may still be in a pool, and cost an error."""
        broken = [part.address.broken for part in self.parts]
        sent, heard = [], {part: [] for part in self.parts}

        def has_all():
            for part in self.parts:
                heard[part] += [text for text in part.ask("heard").split() if text.startswith("talk:")]
            return all(len(texts) >= len(sent) for texts in heard.values())

        with concurrent.futures.ThreadPoolExecutor() as pool:
            other = pool.submit(meanwhile)
            while not other.done() or len(sent) < 90:
                sent += self.send("talk")
                for part in self.parts:
                    part.check()
                if len(sent) % 30 < 3:  # a channel of Django holds 100
                    wait_until(has_all, 30, "all messages")
            other.result()
        wait_until(has_all, 30, "all messages")
        assert [part.address.broken for part in self.parts] == broken
        order = (lambda text: text.split(":")[1]) if self.keeps_order else None
        for texts in heard.values():
            assert sorted(texts, key=order) == sorted(sent, key=order)
        return sent


def through_failovers(cluster, room, check=lambda sent: None, kills=KILLS):
    count, kills = 0, rounds(kills)
    for number in range(kills + 1):
        room.wait_until_all_hear_all()
        sent = room.talk(lambda: hand_over(cluster, cluster.followers()[0]))
        check(sent)
        count += len(sent)
        if number < kills:
            kill_as_leader(cluster, number)
    assert all(part.address.broken > 0 for part in room.parts[:kills])
    return "%d messages to 3 parts; %d leaders handed over, %d were killed" % (count, kills + 1, kills)


ROOMS = {
    "Channels-core": (python("messages_channels.py"), ["channels_redis.core.RedisChannelLayer"], {}),
    "Channels-pubsub": (python("messages_channels.py"), ["channels_redis.pubsub.RedisPubSubChannelLayer"], {}),
    "Kombu": (python("messages_kombu.py"), [], {}),
    # It hands messages to a pool of threads.
    "Action-Cable": (["ruby", os.path.join(PROGRAMS, "messages_action_cable.rb")], [], {"is_supervised": True, "keeps_order": False}),
}


@pytest.mark.parametrize("name", ROOMS)
def test_room(name, capsys):
    command, options, ways = ROOMS[name]
    with at_each_node(*[(command, options)] * 3) as (cluster, parts):
        result = through_failovers(cluster, Room(parts, **ways))
    with capsys.disabled():
        print("\n    %s: %s" % (name, result))


def test_centrifuge(capsys):
    """Also its history, which a script writes as it publishes; who is present; and questions to all its nodes."""
    with at_each_node(*[([os.path.join(BUILT, "centrifuge")], [])] * 3) as (cluster, parts):
        def check(sent):
            for part in parts:
                assert part.ask("history").split() == sent[-10:]
                assert part.ask("present") == "3"
                wait_until(lambda: part.ask("survey") == "3", 30, "answers of all its nodes")

        result = through_failovers(cluster, Room(parts), check)
    with capsys.disabled():
        print("\n    centrifuge: %s" % result)


needs_node_modules = pytest.mark.skipif("NODE_MODULES" not in os.environ, reason="NODE_MODULES is not set")


def ask_all_servers(parts):
    """Socket.IO waits for as many answers as PUBSUB NUMSUB has counted."""
    for part in parts:
        assert (part.ask("present"), part.ask("survey")) == ("3", "3"), part.errors


@needs_node_modules
def test_socket_io(capsys):
    with at_each_node(*[(node_program("messages_socket_io.js"), ["ioredis"])] * 3) as (cluster, parts):
        result = through_failovers(cluster, Room(parts), lambda _: ask_all_servers(parts), FAILOVERS)
    with capsys.disabled():
        print("\n    Socket.IO: %s" % result)


@needs_node_modules
def test_socket_io_as_a_cluster_client():
    """It adds up the subscribers of all nodes."""
    with Cluster() as cluster, contextlib.ExitStack() as stack:
        cluster.wait_until_all_follow()
        parts = [Program("part%d" % node.id, node_program("messages_socket_io.js"), types.SimpleNamespace(port=node.client_port),
                         ["ioredis-cluster"]) for node in cluster.nodes]
        for part in parts:
            stack.callback(part.close)
        Room(parts).wait_until_all_hear_all()
        ask_all_servers(parts)


# ---- Celery ------------------------------------------------------------------------------------------

WORKERS = ["one@test", "two@test"]


def check_celery(monitor):
    """Each worker is told to serve a new queue. It carries out a task of it, and not one that was revoked. Events tell of both."""
    heard, errors = [], len(monitor.errors)

    def has_heard(*events):
        heard.extend(monitor.ask("heard").split())
        return all(event in heard for event in events)

    def hears_again():
        task = "probe%d" % next(numbers)
        assert len(monitor.errors) < errors + 5, monitor.errors
        return monitor.ask("task", "celery", task, 1) == "2" and has_heard() and any("probe" in event for event in heard)

    wait_until(lambda: monitor.ask("ping") == " ".join(WORKERS), 120, "both workers to answer")
    monitor.ask("heard")
    wait_until(hears_again, 120, "events", interval=0.2)
    for worker in WORKERS:
        queue, done, revoked = ("%s%d" % (kind, next(numbers)) for kind in ("queue", "done", "revoked"))
        assert monitor.ask("serve", worker, queue) == "ok", monitor.errors
        assert monitor.ask("task", queue, done, 21) == "42", monitor.errors
        assert monitor.ask("revoke", revoked) == " ".join(WORKERS), monitor.errors
        assert monitor.ask("task", queue, revoked, 1) is None and "TaskRevokedError" in monitor.errors[-1]
        expected = ["task-%s,%s,%s" % (what, task, worker) for what, task in (
            ("received", done), ("started", done), ("succeeded", done), ("revoked", revoked))]
        with contextlib.suppress(Failure):
            wait_until(lambda: has_heard(*expected), 30, "the events of %s" % worker)
        assert [heard.count(event) for event in expected] == [1] * 4, (expected, heard)


def test_celery_events_and_remote_control():
    command = python("messages_celery.py")
    with at_each_node((command, []), *((command, [name]) for name in WORKERS)) as (cluster, (monitor, *_)):
        check_celery(monitor)
        for number in range(rounds(KILLS)):
            kill_as_leader(cluster, number)
            check_celery(monitor)
