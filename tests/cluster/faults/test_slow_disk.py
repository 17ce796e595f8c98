"""A disk that hangs for a while: it holds up what must be on it, and nothing else."""
import os
import shutil
import subprocess
import threading
import time

import pytest

from kvd_cluster import Cluster, runs_under_sanitizer, wait_until

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "harness", "slow_disk.c")
HANGS_S = 4


@pytest.mark.skipif(runs_under_sanitizer(), reason="the library for slow writes and sanitizers both want to be loaded first")
@pytest.mark.skipif(shutil.which("cc") is None, reason="needs a compiler")
def test_followers_whose_disks_hang_answer_and_keep_their_leader(scratch):
    library = os.path.join(scratch, "slow_disk.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", library, SOURCE], check=True)

    def setting(node):
        return os.path.join(scratch, "disk-%d" % node.id)

    def configure(cluster):
        for node in cluster.nodes:
            node.prefix = ["env", "LD_PRELOAD=" + library, "SLOW_DISK=" + setting(node)]

    with Cluster(3, {"election-timeout": "1s", "command-timeout": "20s"}, configure=configure) as cluster:
        leader = cluster.wait_for_leader()
        term, followers = leader.status()["term"], cluster.followers()
        assert leader.command("SET", "k", "before") == "OK"
        for node in followers:
            with open(setting(node), "w") as file:
                file.write("%d" % (HANGS_S * 1000))
        begun, answers = time.monotonic(), []
        writer = threading.Thread(target=lambda: answers.append((leader.command("SET", "k", "after"), time.monotonic() - begun)))
        writer.start()
        time.sleep(0.3)
        for node in followers:
            os.unlink(setting(node))  # for the writes after that one
        while time.monotonic() - begun < HANGS_S - 1:
            for node in cluster.nodes:
                asked = time.monotonic()
                assert node.status()["term"] == term
                assert time.monotonic() - asked < 1
            time.sleep(0.05)
        assert not answers
        writer.join()
        assert answers[0][0] == "OK" and answers[0][1] > HANGS_S - 0.1
        wait_until(lambda: all(node.status()["term"] == term for node in cluster.nodes), 5, "the same term everywhere")
        assert cluster.wait_for_leader() is leader and leader.command("GET", "k") == b"after"
