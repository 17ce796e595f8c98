"""A consumer group whose workers die while leaders are killed, and producers that send XADD IDMP again."""

import collections
import concurrent.futures
import contextlib
import itertools
import time

import pytest

from failovers import kill_and_start_again
from kvd_cluster import Cluster, Failure, rounds, wait_until
from resp import Connection, ConnectionLost, ErrorReply

KILLS = 20
IDLE_MS = 500
LIFE = 20  # a worker dies with the entries of this read


class Client:
    """It stays with its node, and sends a command again until it has an outcome."""

    def __init__(self, node):
        self.address, self.connection, self.repeats = "127.0.0.1:%d" % node.plain_port, None, 0

    def ask(self, *command):
        for attempt in range(1000):
            self.repeats += attempt == 1
            try:
                self.connection = self.connection or Connection(self.address)
                reply = self.connection.command(*command)
                if not isinstance(reply, ErrorReply):
                    return reply
                assert reply.code in ("UNKNOWN", "CLUSTERDOWN"), reply
            except ConnectionLost:
                self.close()
            time.sleep(0.03)
        raise Failure("no outcome for %s" % (command,))

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None


class Group:
    def __init__(self):
        self.added, self.done = {}, {}  # by id: the fields; when XACK was answered
        self.read, self.claimed, self.repeats = [], [], []
        self.names = itertools.count()
        self.produces = self.works = True

    def produce(self, node):
        with contextlib.closing(Client(node)) as client:
            for number in itertools.takewhile(lambda _: self.produces, itertools.count()):
                fields = [b"job", b"%d:%d" % (node.id, number)]
                self.added[client.ask("XADD", "jobs", "IDMP", node.id, number, "*", *fields)] = fields
                time.sleep(0.002)
            self.repeats.append(client.repeats)

    def take(self, client, name, claims):
        begun = time.monotonic()
        if claims:
            entries = client.ask("XAUTOCLAIM", "jobs", "workers", name, IDLE_MS, 0)[1]
        else:
            reply = client.ask("XREADGROUP", "GROUP", "workers", name, "COUNT", 5, "BLOCK", 200, "STREAMS", "jobs", ">")
            entries = reply[0][1] if reply else []
        ids = [entry[0] for entry in entries]
        assert all(self.done.get(one, begun) >= begun for one in ids), "an entry came after its XACK"
        (self.claimed if claims else self.read).extend(ids)
        return ids

    def work(self, node):
        """One worker after the other. None has the name of an earlier one."""
        while self.works:
            name = next(self.names)
            with contextlib.closing(Client(node)) as client:
                for step in range(1, LIFE + 1):
                    ids = self.works and self.take(client, name, step % 7 == 0)
                    if ids and step < LIFE:
                        client.ask("XACK", "jobs", "workers", *ids)
                        self.done.update(dict.fromkeys(ids, time.monotonic()))


@pytest.mark.seconds(600)
def test_no_entry_is_lost_and_none_comes_twice_without_a_claim():
    def wait(condition, what):
        wait_until(lambda: any(task.done() and task.result() for task in producers + workers) or condition(), 60, what, 0.1)

    group = Group()
    with Cluster(plain=True) as cluster, concurrent.futures.ThreadPoolExecutor(9) as threads:
        assert cluster.wait_for_leader().command("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM") == "OK"
        producers = [threads.submit(group.produce, node) for node in cluster.nodes]
        workers = [threads.submit(group.work, node) for node in cluster.nodes * 2]
        try:
            for _ in range(rounds(KILLS)):
                wanted = len(group.done) + 300
                wait(lambda: len(group.done) > wanted, "more entries")
                kill_and_start_again(cluster, cluster.wait_for_leader())
            group.produces = False
            concurrent.futures.wait(producers)
            wait(lambda: set(group.added) <= set(group.done), "the last entry")
        finally:
            group.produces = group.works = False
        for task in producers + workers:
            task.result()
        print("\n%d leaders killed, %d workers died; %d entries, %d sent again, %d claimed, of which no read had delivered %d" % (
            rounds(KILLS), next(group.names), len(group.added), sum(group.repeats), len(group.claimed), len(group.added) - len(group.read)))
        assert [one for one, count in collections.Counter(group.read).items() if count > 1] == []
        assert group.claimed and sum(group.repeats) > 0
        leader = cluster.wait_for_leader()
        assert dict(leader.command("XRANGE", "jobs", "-", "+")) == group.added
        assert leader.command("XPENDING", "jobs", "workers")[0] == 0
        cluster.wait_until_equal()


@pytest.mark.parametrize("has_happened", [True, False])
def test_an_add_that_is_sent_again_after_unknown_adds_one_entry(has_happened):
    add = ("XADD", "jobs", "IDMP", "shop", "order-1", "*", "item", "tea")
    with Cluster() as cluster:
        leader, followers = cluster.wait_for_leader(), cluster.followers()
        wait_until(lambda: isinstance(leader.command("XADD", "other", "*", "a", "b"), bytes), 30, "streams")
        for node in followers:
            node.pause()
        assert leader.command(*add).code == "UNKNOWN"
        for node in cluster.nodes:
            node.kill9()
        absent = followers[0] if has_happened else leader  # only the old leader has the entry, so it wins if it takes part
        for node in cluster.nodes:
            if node is not absent:
                node.start()
        assert cluster.wait_for_leader().command("XLEN", "jobs") == has_happened
        absent.start()
        cluster.wait_until_all_follow()
        kill_and_start_again(cluster, cluster.wait_for_leader())
        leader = cluster.wait_for_leader()
        added = leader.command(*add)
        assert leader.command("XRANGE", "jobs", "-", "+") == [[added, [b"item", b"tea"]]]
        cluster.wait_until_equal()
