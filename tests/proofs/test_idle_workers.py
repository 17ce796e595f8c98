"""Workers that wait for jobs in vain do not wear the disks. KVD_TEST_SECONDS says for how long that is measured."""

import os
import threading
import time

import pytest
from gateways import Gateway
from kvd_cluster import STEADY, Cluster
from resp import Connection, ErrorReply

WORKERS, MB_A_DAY_MAX = 100, 100
SECONDS = int(os.environ.get("KVD_TEST_SECONDS", 300))
WRITES = (("SET", "k"), ("HSET", "h", "f"), ("RPUSH", "other"), ("EVAL", "return redis.call('set', 'n', ARGV[1])", 0))
POLLS = (("BRPOP", "a", "b", 1), ("BLMOVE", "a", "taken", "LEFT", "LEFT", 1), ("BZPOPMIN", "z", 1),
         ("XREADGROUP", "GROUP", "g", "CONSUMER", "BLOCK", 1000, "STREAMS", "s", ">"), ("BLPOP", "c", 1))


def written(node):
    with open("/proc/%d/io" % node.process.pid) as file:
        return next(int(line.split()[1]) for line in file if line.startswith("write_bytes"))


def mb_a_day(cluster, writer=None):
    """For each node. The writer sends one write a second."""
    before = [written(node) for node in cluster.nodes]
    assert min(before) > 0, "this file system does not count writes"
    for second in range(SECONDS):
        if writer is not None:
            assert not isinstance(writer.command(*WRITES[second % len(WRITES)], second), ErrorReply)
        time.sleep(1)
    return [round((written(node) - begun) * 86400 / SECONDS / 1e6, 1) for node, begun in zip(cluster.nodes, before)]


@pytest.mark.seconds(3 * SECONDS + 180)
def test_idle_workers_write_next_to_nothing(capsys):
    is_over, timeouts = threading.Event(), [0] * WORKERS

    def work(number, address):
        time.sleep(number / WORKERS)
        poll = ["c%d" % number if word == "CONSUMER" else word for word in POLLS[number % len(POLLS)]]
        with Connection(address, 30) as connection:
            while not is_over.is_set() and connection.command(*poll) is None:
                timeouts[number] += 1

    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster) as gateway, gateway.connect() as writer:
        assert cluster.wait_for_leader().command("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM") == "OK"
        addresses = [gateway.address, *(node.settings["plain-listen"] for node in cluster.nodes)]
        threads = [threading.Thread(target=work, args=(number, addresses[number % 4]), daemon=True) for number in range(WORKERS)]
        time.sleep(20)
        writes_alone = mb_a_day(cluster, writer)
        for thread in threads:
            thread.start()
        time.sleep(20)
        idle = mb_a_day(cluster)
        with_writes = mb_a_day(cluster, writer)
        is_over.set()
        for thread in threads:
            thread.join()
    with capsys.disabled():
        print("\n%d timeouts. MB a day on each disk: workers %s, writes %s, both %s" % (sum(timeouts), idle, writes_alone, with_writes))
    assert min(timeouts) > 2 * SECONDS * 0.9 and max(idle) < MB_A_DAY_MAX
    assert all(both - alone <= MB_A_DAY_MAX for both, alone in zip(with_writes, writes_alone))
