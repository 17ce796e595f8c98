"""After nine tenths of the data are deleted, kvcli compact leaves data files of at most 1.5 times the rest, and no write
fails meanwhile. Three nodes with the default settings; it needs about five times the data on the disk.

KVD_TEST_MEGABYTES: the data (5000; the disk reserve needs 1500 or more). KVD_TEST_VALUE_BYTES: each value (100000).
"""

import os

import pytest
from compacting import delete_and_compact
from kvd_cluster import STEADY, Cluster

MEGABYTES = int(os.environ.get("KVD_TEST_MEGABYTES", "5000"))
VALUE_BYTES = int(os.environ.get("KVD_TEST_VALUE_BYTES", "100000"))


@pytest.mark.seconds(3600)
def test_data_files_shrink_to_what_is_left() -> None:
    with Cluster(settings=STEADY) as cluster:
        result = delete_and_compact(cluster, MEGABYTES * 10**6 // VALUE_BYTES, VALUE_BYTES)
        logs = [sum(file.stat().st_size for file in os.scandir(node.directory + "/log")) for node in cluster.nodes]
    print(f"\n{result.advice}{result.output}{result.left_bytes / 1e6:.0f} MB are left")
    for old_size, size, log in zip(result.old_sizes, result.sizes, logs):
        print(f"data file: {old_size / 1e6:.0f} MB before, {size / 1e6:.0f} MB after ({size / result.left_bytes:.2f} times); "
              f"log: {log / 1e6:.0f} MB")
    print(f"{result.seconds:.1f} s, {result.writes} writes, longest pause {result.pause_seconds * 1000:.0f} ms")
    assert max(result.sizes) <= 1.5 * result.left_bytes
