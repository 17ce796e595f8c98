"""System calls on the files of nodes fail. These are a few of the cases of `make disk-faults`."""

import pytest

from failing_calls import FailingCluster, Fault
from kvd_cluster import runs_under_sanitizer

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
