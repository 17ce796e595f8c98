"""Random faults in the files of real servers. No reply is wrong, and the cluster is whole again without an operator."""

import collections
import itertools
import os
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import pytest

from control_groups import Limits
from data_damage import flip
from disk_faults import try_one_fault
from kvd_cluster import Cluster, rounds, standalone, wait_until


def outcome_of(seed, keeps_old):
    try:
        return try_one_fault(seed, keeps_old)
    except Exception as error:
        return "failed", f"seed {seed}: {error!r:.300}"


@pytest.mark.seconds(900)
@pytest.mark.parametrize(("count", "keeps_old"), [(300, False), (100, True)], ids=["damaged bytes", "old pages"])
def test_random_faults(count, keeps_old):
    with ProcessPoolExecutor(3 * os.cpu_count()) as pool:
        outcomes = collections.Counter(pool.map(outcome_of, range(rounds(count)), itertools.repeat(keeps_old)))
    print("repair, and what the node's own client noticed:", *outcomes.items(), sep="\n")
    assert all(how != "failed" for how, _ in outcomes)


def test_a_node_of_256_mib_repairs_twice_as_much_data():
    with Limits() as limits, Cluster(3, plain=True, configure=lambda cluster: limits.limit_memory(cluster.nodes[2], 256)) as cluster:
        node = cluster.nodes[2]
        with standalone(cluster.wait_for_leader()) as client:
            for first in range(0, 500_000, 500):
                assert client.pipeline([("SET", f"key:{i}", b"%01000d" % i) for i in range(first, first + 500)]) == ["OK"] * 500
        cluster.wait_until_equal()
        assert node.command("SAVE", timeout=120) == "OK"
        flip(node, next(Path(node.directory).glob("map-*")).name, b"kkey:77\x01\x01")
        with standalone(node) as client:
            client.send("GET", "key:77")  # a long repair sends this client away
            wait_until(lambda: node.status()["recent_repairs"] == 1, 300, "the repair")
        assert node.read("GET", "key:77") == b"%01000d" % 77
        cluster.wait_until_equal()
