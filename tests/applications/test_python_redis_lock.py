"""python-redis-lock, with a program at each node, while leaders are killed and frozen. Each release must wake exactly one waiter.

    REDIS_LOCK_TREE=path/to/python-redis-lock python3 -m pytest tests/applications/test_python_redis_lock.py

The lock is released only while both other programs wait in BLPOP. Version 3.3.1 deletes its signal at once, so a program that is
between SET and BLPOP misses it with Redis too.
"""

import concurrent.futures
import os
import sys
import time

import pytest

from balancer import Balancer
from failovers import FAILOVERS, PROGRAMS, kill_and_start_again
from kvd_cluster import Cluster, rounds, wait_until
from program import Program

TREE = os.environ.get("REDIS_LOCK_TREE")
SIGNAL_SECONDS = 1  # newer versions let their signal expire
HANG_SECONDS = 30


class Contest:
    """One program holds the lock, and the others wait for it."""

    def __init__(self, cluster, balancer):
        self.cluster, self.balancer = cluster, balancer
        self.pool = concurrent.futures.ThreadPoolExecutor(8)
        self.locking = {}  # for each program its call of acquire(), which is done while it holds the lock
        self.releases = 0

    def add_program(self, node):
        command = [sys.executable, "-B", os.path.join(PROGRAMS, "python_redis_lock.py")]
        self.lock(Program("the program at node %d" % node.id, command, self.balancer.address(node), (),
                          {**os.environ, "PYTHONPATH": os.path.join(TREE, "src")}))

    def lock(self, program):
        self.locking[program] = self.pool.submit(program.ask, "lock")

    def holder(self):
        holders = [program for program, call in self.locking.items() if call.done() and call.result()]
        assert len(holders) <= 1, "two holders: %s" % [program.name for program in holders]
        return holders[0] if holders else None

    def wait_until_the_others_wait(self):
        def count_blocked():
            return sum(int(node.command("INFO", "clients").split(b"blocked_clients:")[1].split()[0]) for node in self.cluster.nodes)

        wait_until(lambda: self.holder() and count_blocked() == 2, HANG_SECONDS, "one holder and two waiters")
        time.sleep(0.1)  # their requests are on the way to the leader

    def pass_on(self, fault=None, delay=0.0):
        """The fault hits the leader `delay` seconds after the release has begun."""
        self.wait_until_the_others_wait()
        old, leader = self.holder(), self.cluster.wait_for_leader()
        self.locking[old] = concurrent.futures.Future()  # it neither holds nor waits
        release = self.pool.submit(old.ask, "unlock")
        if fault:
            time.sleep(delay)
            fault(self.cluster, leader)
        release.result(HANG_SECONDS)
        self.releases += 1
        wait_until(self.holder, HANG_SECONDS, "a waiter to get the lock after release %d" % self.releases)
        if old.address.node is old.address.home:
            self.lock(old)
        else:  # its node was killed, and is back
            del self.locking[old]
            old.close()
            self.add_program(old.address.home)

    def close(self):
        for program in self.locking:
            program.process.kill()
        self.pool.shutdown()
        for program in self.locking:
            program.close()


def freeze(cluster, node):
    node.pause()
    cluster.wait_for_leader()
    time.sleep(SIGNAL_SECONDS)
    node.resume()
    cluster.wait_until_all_follow()


@pytest.mark.skipif(not TREE, reason="REDIS_LOCK_TREE is not set")
@pytest.mark.seconds(600)
def test_each_release_wakes_one_waiter(capsys):
    with Cluster(plain=True) as cluster, Balancer(cluster.nodes) as balancer:
        cluster.wait_until_all_follow()
        contest = Contest(cluster, balancer)
        try:
            for node in cluster.nodes:
                contest.add_program(node)
            for number in range(rounds(FAILOVERS)):
                contest.pass_on(freeze if number % 2 else kill_and_start_again, number // 2 * 0.0003)
                for _ in cluster.nodes:
                    contest.pass_on()
            contest.wait_until_the_others_wait()
        finally:
            contest.close()
    with capsys.disabled():
        print("\n    python-redis-lock: %d releases, %d failovers" % (contest.releases, rounds(FAILOVERS)))
