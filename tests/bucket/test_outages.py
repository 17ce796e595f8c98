"""The store is down or slow, under load. Then all machines are lost."""

import os
import shutil
import time

import pytest

from archives import Archive, files, position, restore, state, write
from kvd_cluster import STEADY, Cluster, wait_until
from object_store import BUCKET, SECRET, download, restored, wait_for_upload
from prometheus_server import RULES, Prometheus, open_http_ports

ALERT = "KvdBucketBehind"


def count_until(cluster, condition, seconds):
    wait_until(lambda: write(cluster, "INCR", "counter") and condition(), seconds, "the end of the writes", interval=1)
    return state(cluster.wait_for_leader())


@pytest.mark.seconds(900)
def test_the_store_is_down_for_ten_minutes(store, tmp_path):
    """With the alerts as they are shipped."""
    with Cluster(3, STEADY, configure=open_http_ports) as cluster, Prometheus(cluster, RULES.read_text(), 5) as prometheus, \
            Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--interval", "10s", "--backup-every", "4m") as archive:
        wait_for_upload(cluster.nodes, time.time())
        store.go_down()
        begun = time.time()
        middle = count_until(cluster, lambda: ALERT in prometheus.firing(), 480)
        fired = time.time() - begun
        assert fired > 300 and "KvdArchiveBehind" not in prometheus.firing()
        second = int(time.time()) + 1
        time.sleep(2)
        last = count_until(cluster, lambda: time.time() > begun + 600, 600)
        store.come_up()
        back = time.time()
        wait_for_upload(cluster.nodes, back)
        print("\nthe alert fired after %.0f s; the bucket had caught up %.0f s after its return" % (fired, time.time() - back))
        wait_until(lambda: ALERT not in prometheus.firing(), 60, "the end of the alert", interval=1)
        assert "will be tried again" in archive.text() and SECRET not in archive.text()
    shutil.rmtree(tmp_path / "archive")
    assert restored(tmp_path / "middle", "--until", second) == middle
    assert restored(tmp_path / "last") == last


@pytest.mark.seconds(900)
def test_the_store_is_too_slow(store, tmp_path):
    with Cluster(3, STEADY, configure=open_http_ports) as cluster, Prometheus(cluster, RULES.read_text(), 5) as prometheus, \
            Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--interval", "10s") as archive:
        wait_for_upload(cluster.nodes, time.time())
        store.come_up(bytes_per_second=20000)
        write(cluster, "SET", "large", os.urandom(12 << 20))
        last = count_until(cluster, lambda: ALERT in prometheus.firing(), 480)
        assert "KvdArchiveBehind" not in prometheus.firing() and "transferring: " in archive.text()
        store.come_up()
        wait_for_upload(cluster.nodes, time.time())
    shutil.rmtree(tmp_path / "archive")
    assert restored(tmp_path) == last


def test_the_log_does_not_wait_for_a_slow_backup(store, tmp_path):
    with Cluster(1) as cluster:
        write(cluster, "SET", "large", os.urandom(12 << 20))
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
            wait_for_upload(cluster.nodes, time.time())
        store.come_up(bytes_per_second=50000)
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--backup-every", "10s") as archive:
            archive.wait_for(lambda: "uploading" in archive.text(), "the next backup")
            last = write(cluster, "SET", "k", "v")
            wait_for_upload(cluster.nodes, time.time())
            assert len(store.keys("backup-")) == 1
    store.come_up()
    assert restored(tmp_path) == last


def test_files_stay_until_they_are_copied_and_then_go_by_the_same_rule(store, tmp_path):
    directory = tmp_path / "archive"
    store.go_down()
    with Cluster(1) as cluster, Archive(cluster.nodes, directory, "--bucket", BUCKET, "--backup-every", "4s", "--keep", "4s") as archive:
        count_until(cluster, lambda: len(files(directory, "backup")) >= 5, 60)
        assert "removed" not in archive.text() and cluster.nodes[0].status()["offsite_backup_ms"] == 0
        oldest = [os.path.basename(files(directory, kind)[0]) for kind in ("backup", "log")]
        store.come_up()
        last = count_until(cluster, lambda: "from the bucket" in archive.text(), 120)
        assert f"uploaded {directory / oldest[0]}" in archive.stop()
    assert not any(store.keys(name) or (directory / name).exists() for name in oldest)
    assert restored(tmp_path) == last
    download(tmp_path / "all", "--salvage")
    for later in files(tmp_path / "all", "backup")[1:]:
        os.remove(later)
    assert position(restore(tmp_path / "all", tmp_path / "from-the-oldest")) == last
