"""Nodes repair themselves while this release and the last one share a cluster. Each reads the other's file REPAIRS."""

from pathlib import Path

import pytest

import earlier
from data_damage import KEYS, SETTINGS, fill, flip, stored_part_of, value_of
from disk_faults import is_whole
from kvd_cluster import Cluster, kvd_binary, wait_until
from upgrades import end_cleanly, keep_way_back_open

EACH_WAY = pytest.mark.parametrize("is_new", [True, False], ids=["new-among-old", "old-among-new"])


def begin(cluster, is_new):
    """Returns a follower, which alone runs one of the releases, and the other release."""
    own, other = kvd_binary(), earlier.released(earlier.LAST_RELEASE)
    own, other = (own, other) if is_new else (other, own)
    for node in cluster.nodes:
        node.binary = other
    cluster.start()
    if not is_new:
        keep_way_back_open(cluster, earlier.LAST_RELEASE)
    fill(cluster)
    node = cluster.followers()[0]
    restart(node, own)
    cluster.wait_until_equal()
    return node, other


def restart(node, binary):
    end_cleanly(node)
    node.binary = binary
    node.start()


def expect_repaired(cluster, node, node_id):
    def is_done():
        return (node.status() or {}).get("recent_repairs") == 1 and is_whole(cluster)

    wait_until(is_done, 60, "the repair", 0.1)
    wait_until(lambda: len(list(Path(node.directory).glob("map-*"))) == 1 and not Path(node.directory, "damaged").exists(), 30, "the old files to go")
    cluster.wait_until_equal()
    assert (node.status()["node_id"], node.status()["key_count"]) == (node_id, KEYS)
    assert node.read("GET", "key:77") == value_of(77).encode()


@EACH_WAY
@pytest.mark.parametrize("folder, text", [("map-1", stored_part_of(77)), ("log", b"hard_state")], ids=["data", "log"])
def test_a_node_is_repaired_by_members_of_the_other_release_and_then_runs_that(is_new, folder, text):
    """Only REPAIRS tells the other release of the repair, and that the setting `id` no longer counts."""
    with Cluster(3, SETTINGS, start=False) as cluster:
        node, other = begin(cluster, is_new)
        node_id = 4 if folder == "log" else node.id
        flip(node, folder, text)
        expect_repaired(cluster, node, node_id)
        restart(node, other)
        expect_repaired(cluster, node, node_id)


@EACH_WAY
def test_the_other_release_finishes_the_repair_of_a_log(is_new):
    with Cluster(3, SETTINGS, start=False) as cluster:
        node, other = begin(cluster, is_new)
        for one in cluster.nodes:
            end_cleanly(one)
        flip(node, "log", b"hard_state")
        node.start()
        wait_until(lambda: (node.status() or {}).get("repair") in ("waiting", "rejoining"), 60, "the node to wait for the others", 0.1)
        restart(node, other)
        cluster.restart_all()
        expect_repaired(cluster, node, 4)
