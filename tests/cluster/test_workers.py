"""Workers at all nodes get each job once while nothing fails: through an upgrade, and beside a long script."""

import itertools
import threading
import time

import pytest

import earlier
from growing import Growing
from kvcli import kvcli
from kvd_cluster import Cluster, kvd_binary, wait_until
from resp import Connection, ConnectionLost
from test_upgrade import let_lead, restart_with


class Jobs:
    """A pusher and three workers at each node. They connect again when their node has restarted."""

    def __init__(self, cluster):
        self.numbers, self.pushed, self.got = itertools.count(), set(), []
        self.pushes_end, self.pops_end = threading.Event(), threading.Event()
        self.pushers = [self.start(node, self.push, self.pushes_end) for node in cluster.nodes]
        self.workers = [self.start(node, self.pop, self.pops_end) for node in cluster.nodes for _ in range(3)]

    @staticmethod
    def start(node, step, end):
        def run():
            while not end.is_set():
                try:
                    with Connection("127.0.0.1:%d" % node.plain_port, 30) as connection:
                        while not end.is_set():
                            step(connection)
                except (OSError, ConnectionLost):
                    time.sleep(0.02)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def push(self, connection):
        number = next(self.numbers)
        if isinstance(connection.command("RPUSH", "jobs", number), int):
            self.pushed.add(number)
        time.sleep(0.003)

    def pop(self, connection):
        reply = connection.command("BLPOP", "jobs", 0.5)
        if isinstance(reply, list):
            self.got.append(int(reply[1]))

    def go_on(self):
        count = len(self.got)
        wait_until(lambda: len(self.got) > count + 100, 40, "more jobs")

    def check(self):
        self.go_on()
        self.pushes_end.set()
        for pusher in self.pushers:
            pusher.join()
        wait_until(lambda: self.pushed <= set(self.got), 20, "all jobs have arrived")
        assert len(self.got) == len(set(self.got))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.pushes_end.set()
        self.pops_end.set()
        for thread in self.pushers + self.workers:
            thread.join()


@pytest.mark.seconds(300)
@pytest.mark.parametrize("in_doubt", ["lose", "put-back"])
def test_a_rolling_upgrade_loses_no_job(in_doubt):
    released = earlier.released(earlier.THIRD_RELEASE)
    with Growing(3, 3, {"pops-in-doubt": in_doubt, "command-timeout": "10s"}, plain=True) as cluster:
        for node in cluster.nodes:
            node.binary = released
        cluster.start()
        with Jobs(cluster) as jobs:
            for node in cluster.nodes:
                jobs.go_on()
                restart_with(cluster, node, kvd_binary())
                jobs.go_on()
                let_lead(cluster, node)
            assert cluster.leader().status()["rules_version"] == 8
            wait_until(lambda: kvcli(cluster.nodes, "finalize").returncode == 0, 20, "the upgrade is finalized")
            jobs.check()


BUSY = """local function now() local t = redis.call('TIME') return t[1] + t[2] / 1e6 end
local begin = now() while now() - begin < 2.6 do end return 1"""


def test_a_long_script_repeats_no_job():
    """It holds up all confirmations for longer than a node may be silent."""
    with Cluster(settings={"pops-in-doubt": "put-back", "command-timeout": "1s", "election-timeout": "1s"}, plain=True) as cluster:
        leader = cluster.wait_for_leader()
        with Jobs(cluster) as jobs, Connection("127.0.0.1:%d" % leader.plain_port, 30) as connection:
            jobs.go_on()
            assert connection.command("EVAL", BUSY, 0) == 1
            jobs.check()
