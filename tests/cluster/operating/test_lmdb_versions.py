"""A node works with a release of LMDB 0.9 that kvd does not know, and leaves its files alone with any other LMDB."""

import os
import subprocess
from pathlib import Path

import pytest

from kvd_cluster import Cluster, kvd_binary, runs_under_sanitizer, wait_until
from left_behind import fill

pytestmark = pytest.mark.skipif(runs_under_sanitizer(), reason="the library and sanitizers both want to be loaded first")


def pretending(directory, version):
    library = os.path.join(directory, "other_lmdb.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).parents[1] / "harness" / "other_lmdb.c"], check=True)
    return ["env", "LD_PRELOAD=" + library, "OTHER_LMDB=" + version]


def test_an_unknown_release_stores_the_same(scratch):
    def configure(cluster):
        cluster.nodes[0].prefix = pretending(scratch, "0.9.69")

    with Cluster(3, {"request-memory": "32MiB", "write-buffer-bytes": "4MiB", "checkpoint-idle": "200ms"}, configure=configure) as cluster:
        leader = cluster.wait_for_leader()
        fill(leader, 30000)
        cluster.restart_all()
        assert cluster.wait_for_leader().command("DBSIZE") == 30000
        wait_until(lambda: len({node.status()["digest"] for node in cluster.nodes}) == 1, 30, "equal digests")


@pytest.mark.parametrize("version", ["1.0.0", "0.9.70"])
def test_another_file_format_is_named_and_no_file_is_called_damaged(scratch, version):
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        node.command("SET", "k", "v")
        node.kill9()
        before = {path: path.read_bytes() for path in Path(node.directory).rglob("data.mdb")}
        result = subprocess.run([*pretending(scratch, version), kvd_binary(), "--data", node.directory, "--listen", node.address],
                                env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=30)
        assert result.returncode == 3 and "LMDB " + version in result.stderr and "needs LMDB 0.9" in result.stderr
        assert "damaged" not in result.stderr and before and all(path.read_bytes() == content for path, content in before.items())
        node.start()
        assert cluster.wait_for_leader().command("GET", "k") == b"v"
