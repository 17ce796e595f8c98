"""System calls on the files of nodes fail. These are a few of the cases of `make disk-faults`."""

import os
import subprocess
import sys

import pytest

from failing_calls import FailingCluster, Fault
from failing_disk import FailingDisk
from kvd_cluster import Cluster, runs_under_sanitizer

pytestmark = [pytest.mark.skipif(runs_under_sanitizer(), reason="the library and sanitizers both want to be loaded first"),
              pytest.mark.without_tls]


@pytest.mark.parametrize("fault", [
    Fault("open", "EMFILE", "running", seconds=3, everywhere=True),
    Fault("read", "EIO", "running", seconds=3, everywhere=True),
    Fault("read", "EIO", "start", everywhere=True),
    Fault("access", "ENOMEM", "start", everywhere=True),
    Fault("fdatasync", "EIO", "running", everywhere=True),
    Fault("page", "EIO", "running", everywhere=True, files="log/lock.mdb"),
    Fault("page", "EIO", "running", seconds=3, everywhere=True, files="map-*/data.mdb"),
], ids=str)
def test_a_failure_that_passes_costs_no_file_and_no_write(fault):
    with FailingCluster() as cluster:
        cluster.try_passing(fault)


def test_a_node_with_a_block_that_stays_unreadable_repairs_itself():
    with FailingCluster() as cluster:
        assert cluster.try_bad_block("kept file", "running", leads=True) == "new copy"


def test_the_harness_notices_a_sync_that_is_tried_again():
    program = "import os, sys\nfile = os.open(sys.argv[1], os.O_CREAT)\ntry: os.fsync(file)\nexcept OSError: os.fsync(file)"
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        disk = FailingDisk(node)
        os.mkdir(node.directory)
        disk.fail("fsync", times=1)
        subprocess.run([*node.prefix, sys.executable, "-c", program, os.path.join(node.directory, "file")], check=True)
        assert disk.failures() == disk.synced_again() == ["/file"]
