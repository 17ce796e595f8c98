"""A node ends after a pop was committed, and before its reply has left. How many jobs does that cost, and what saves them?

Workers do nothing but pop, so each has a pop on its way most of the time: the worst case.
"""

import collections
import contextlib
import itertools
import threading
import time

import pytest

from kvd_cluster import Cluster, rounds, wait_until
from redis_reference import RedisReference
from resp import Connection, ConnectionLost, ErrorReply

ENDS = 10
DOUBT_S = 3.5  # twice command-timeout
WORKERS = 2  # of each way, at each node
WAYS = {"BLPOP": lambda token: ("BLPOP", "BLPOP", 0.5), "BLMOVE": lambda token: ("BLMOVE", "BLMOVE", "taken", "LEFT", "RIGHT", 0.5),
        "ONCE": lambda token: ("ONCE", token, 600, "BLPOP", "ONCE", 0.5)}  # each has the list of its name


class Queue:
    """A pusher, and workers that stay with their nodes."""

    tokens = itertools.count()

    def __init__(self, way, addresses):
        self.way, self.addresses = way, addresses
        self.acknowledged, self.got, self.errors = set(), [], []
        self.broken = []  # an address for each pop that had no answer
        self.pushing = self.working = True
        self.threads = [threading.Thread(target=self.push, daemon=True)]
        self.threads += [threading.Thread(target=self.work, args=(address,), daemon=True) for address in addresses * WORKERS]
        for thread in self.threads:
            thread.start()

    def push(self):
        numbers, addresses = itertools.count(), itertools.cycle(self.addresses)
        while self.pushing:
            with contextlib.suppress(ConnectionLost), Connection(next(addresses), 60) as connection:
                while self.pushing:
                    jobs = list(itertools.islice(numbers, 20))
                    length = connection.command("RPUSH", self.way, *jobs)
                    self.acknowledged.update(jobs if isinstance(length, int) else ())
                    while self.pushing and isinstance(length, int) and length > 40:
                        time.sleep(0.005)
                        length = connection.command("LLEN", self.way)
            time.sleep(0.02)

    def work(self, address):
        token, is_answered = None, True  # a token is kept until it has given a job
        while self.working or not is_answered:
            with contextlib.suppress(ConnectionLost), Connection(address, 60) as connection:
                while self.working or not is_answered:
                    token, is_answered = token or "token:%d" % next(self.tokens), False
                    self.broken.append(address)
                    reply = connection.command(*WAYS[self.way](token))
                    self.broken.remove(address)
                    if isinstance(reply, ErrorReply):
                        self.errors.append((address, reply))
                        time.sleep(0.02)
                        continue
                    is_answered = True
                    if reply is not None:
                        token = None
                        self.got.append(int(reply if self.way == "BLMOVE" else reply[1]))
            time.sleep(0.02)

    def twice(self):
        return len(self.got) - len(set(self.got))

    def finish(self, come_back):
        """The jobs that no worker has got."""
        self.pushing = False
        self.threads[0].join()
        if come_back:
            wait_until(lambda: self.acknowledged <= set(self.got), 30, "the jobs that were in doubt", 0.2)
            time.sleep(DOUBT_S)  # and those that come twice
        with Connection(self.addresses[0]) as connection:
            wait_until(lambda: connection.command("LLEN", self.way) == 0, 30, "an empty queue")
            self.working = False
            for thread in self.threads:
                thread.join()
            lost = self.acknowledged - set(self.got)
            if self.way == "BLMOVE":
                assert lost <= set(map(int, connection.command("LRANGE", "taken", 0, -1)))
        assert come_back or not self.twice()
        return lost


def lost_by(what, addresses, end):
    """For each way, how many are lost and how many came twice. end() ends a server, starts it again, and returns its address."""
    queues, ended, lost = [Queue(way, addresses) for way in (WAYS if len(set(addresses)) > 1 else ["BLPOP"])], [], {}
    try:
        for _ in range(rounds(ENDS)):
            marks = [len(queue.got) + 100 for queue in queues]
            wait_until(lambda: all(len(queue.got) > mark for queue, mark in zip(queues, marks)), 60, "more jobs")
            ended.append(end())
        for queue in queues:
            missing = len(queue.finish(what.endswith("put-back") and queue.way == "BLPOP"))
            lost[queue.way] = missing, queue.twice()
            unknown = [error for _, error in queue.errors if error.code == "UNKNOWN"]
            print("\n%s, %d times: %s: %d jobs, %d pops without an answer, %d jobs did not arrive, %d came twice; errors: %s" % (
                what, len(ended), queue.way, len(queue.acknowledged), len(queue.broken), *lost[queue.way],
                dict(collections.Counter(error for _, error in queue.errors))), end="")
            assert set(queue.broken) <= set(ended) and missing <= len(queue.broken) + len(unknown)
    finally:
        for queue in queues:
            queue.pushing = queue.working = False
    return lost


@pytest.mark.parametrize("doubts", ["lose", "put-back"])
@pytest.mark.parametrize("what", ["killed-leader", "killed-follower", "stopped-leader", "stopped-follower"])
def test_a_node_takes_only_the_replies_of_its_own_clients_with_it(what, doubts):
    """And none if it is stopped, or if pops in doubt are put back."""
    def end():
        node = cluster.wait_for_leader() if what.endswith("leader") else cluster.followers()[0]
        if what.startswith("killed"):
            node.kill9()
        else:
            node.terminate()
            node.wait_exit()
        cluster.wait_for_leader()
        node.start()
        cluster.wait_until_all_follow()
        return "127.0.0.1:%d" % node.plain_port

    with Cluster(settings={"pops-in-doubt": doubts}, plain=True) as cluster:
        lost = lost_by(what + ", " + doubts, ["127.0.0.1:%d" % node.plain_port for node in cluster.nodes], end)
        assert lost["ONCE"] == (0, 0)
        assert what.startswith("killed") or lost["BLPOP"] == lost["BLMOVE"] == (0, 0)


def test_so_does_redis(scratch):
    """With appendfsync always it writes a pop to the disk, and answers then."""
    with RedisReference(scratch, options=["--appendonly", "yes", "--appendfsync", "always"]) as redis:
        lost_by("killed redis-server", [redis.address] * 3, lambda: redis.kill_and_start_again() or redis.address)
