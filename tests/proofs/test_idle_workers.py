"""Workers that wait for jobs in vain do not wear the disks. KVD_TEST_SECONDS says for how long that is measured."""

import os
import threading
import time

import pytest
from gateways import Gateway
from kvd_cluster import STEADY, Cluster
from resp import Connection

WORKERS, MB_A_DAY_MAX = 100, 100
SECONDS = int(os.environ.get("KVD_TEST_SECONDS", 300))
POLLS = (("BRPOP", "a", "b", 1), ("BLMOVE", "a", "taken", "LEFT", "LEFT", 1), ("BZPOPMIN", "z", 1),
         ("XREADGROUP", "GROUP", "g", "CONSUMER", "BLOCK", 1000, "STREAMS", "s", ">"), ("BLPOP", "c", 1))


def written(node):
    with open("/proc/%d/io" % node.process.pid) as file:
        return next(int(line.split()[1]) for line in file if line.startswith("write_bytes"))


@pytest.mark.seconds(SECONDS + 120)
def test_idle_workers_write_next_to_nothing(capsys):
    is_over, timeouts = threading.Event(), [0] * WORKERS

    def work(number, address):
        time.sleep(number / WORKERS)
        poll = ["c%d" % number if word == "CONSUMER" else word for word in POLLS[number % len(POLLS)]]
        with Connection(address, 30) as connection:
            while not is_over.is_set() and connection.command(*poll) is None:
                timeouts[number] += 1

    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster) as gateway:
        assert cluster.wait_for_leader().command("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM") == "OK"
        addresses = [gateway.address, *(node.settings["plain-listen"] for node in cluster.nodes)]
        threads = [threading.Thread(target=work, args=(number, addresses[number % 4]), daemon=True) for number in range(WORKERS)]
        for thread in threads:
            thread.start()
        time.sleep(20)
        before = [written(node) for node in cluster.nodes]
        time.sleep(SECONDS)
        a_day = [(written(node) - begun) * 86400 / SECONDS / 1e6 for node, begun in zip(cluster.nodes, before)]
        is_over.set()
        for thread in threads:
            thread.join()
    with capsys.disabled():
        print("\n%d timeouts; MB a day on each disk: %s" % (sum(timeouts), ", ".join("%.1f" % mb for mb in a_day)))
    assert min(before) > 0, "this file system does not count writes"
    assert min(timeouts) > SECONDS * 0.9 and max(a_day) < MB_A_DAY_MAX
