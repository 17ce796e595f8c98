"""The data directory of a running node is deleted or moved away: everybody is told, and nothing is lost that can be saved."""

import os
import re
import shutil

from kvcli import OK, SERVER_ERROR, kvcli
from kvd_cluster import EXIT_OK, STEADY, Cluster, run_kvd, wait_until
from left_behind import fill

# So that checkpoints are written, and the log is shortened, after the files are gone.
SETTINGS = {**STEADY, "checkpoint-idle": "200ms", "checkpoint-log-bytes": "64KiB", "log-tail-bytes": "1MiB"}


def lost(node):
    return "deleted or moved away" in node.status()["damage"]


def test_all_directories_are_deleted_and_all_data_is_saved(scratch):
    with Cluster(settings=SETTINGS) as cluster:
        leader = cluster.wait_for_leader()
        fill(leader, 2000)
        for node in cluster.nodes:
            shutil.rmtree(node.directory)
        for node in cluster.nodes:
            wait_until(lambda node=node: lost(node), 40, "node %d to notice" % node.id)
            assert "event=files-lost" in node.last_log()
        last = cluster.wait_until_equal()["last_index"]
        fill(cluster.wait_for_leader(), 20000, first=2000)
        wait_until(lambda: all(node.status()["map_durable_index"] > last for node in cluster.nodes), 60, "checkpoints")
        said = kvcli(cluster.nodes, "status")
        assert said.returncode == SERVER_ERROR
        for node in cluster.nodes:
            assert node.directory in said.stdout and "kvcli backup" in said.stdout
        path, data = os.path.join(scratch, "saved"), os.path.join(scratch, "data")
        assert kvcli(cluster.nodes, "backup", path).returncode == OK
        expected = cluster.wait_until_equal()["key_count"]
        restored = run_kvd("restore", path, "--data", data)
        assert restored.returncode == EXIT_OK and re.search(r"keys +%d," % expected, restored.stdout), restored.stdout


def test_a_leader_whose_directory_is_moved_away_hands_over_until_it_is_back():
    with Cluster(settings=SETTINGS) as cluster:
        leader = cluster.wait_for_leader()
        os.rename(leader.directory, leader.directory + "-moved")
        wait_until(lambda: lost(leader), 40, "the node to notice")
        wait_until(lambda: leader.status()["role"] == "follower", 40, "another leader")
        other = cluster.wait_for_leader()
        assert "reason=files-lost to=" in leader.last_log() and not lost(other)
        said = kvcli([other], "status")
        assert said.returncode == SERVER_ERROR and leader.directory in said.stdout
        os.rename(leader.directory + "-moved", leader.directory)
        wait_until(lambda: leader.status()["damage"] == "", 40, "the node to find its files")
