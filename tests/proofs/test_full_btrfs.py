"""Btrfs takes a new block for each write, also to a mapped page. All three disks are full at once, and then have room again."""

import contextlib
import os
import subprocess
import time

import pytest

from failing_calls import FailingCluster
from small_disk import SmallDisk, why_not


def fill(disk):
    """Btrfs has some more room after each sync."""
    with open(os.path.join(disk.path, "taken"), "ab") as file:
        for _ in range(3):
            subprocess.run(["sync", "--file-system", disk.path], check=False)
            for step in (8 << 20, 256 << 10, 4096):
                with contextlib.suppress(OSError):
                    for _ in range(100_000):
                        os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)


def test_disks_that_are_full_for_a_while():
    if reason := why_not("btrfs"):
        pytest.skip(reason)
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(SmallDisk(256, "btrfs")) for _ in range(3)]
        cluster = FailingCluster()
        for node, disk in zip(cluster.nodes, disks):
            node.directory, node.prefix = os.path.join(disk.path, "data"), []
        stack.enter_context(cluster)
        before = cluster.identities()
        for seconds in (1, 4, 14):
            cluster.work(cluster.nodes, 0)
            cluster.verify()
            cluster.ends.clear()
            for node, disk in zip(cluster.nodes, disks):
                node.pause()
                fill(disk)
            for node in cluster.nodes:
                node.resume()
            cluster.keep_working(cluster.nodes, lambda: cluster.ends, "a node to meet the full disk")
            end = time.monotonic() + seconds
            cluster.keep_working(cluster.nodes, lambda: time.monotonic() > end, "the time to pass")
            for disk in disks:
                disk.give_back()
            cluster.verify(newest=None)
            assert cluster.identities() == before
            print(f"full for {seconds} s: exit codes {sorted({code for _, code in cluster.ends})}")
        assert not any("damage-found" in node.log_text() for node in cluster.nodes)
