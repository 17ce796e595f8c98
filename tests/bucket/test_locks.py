"""A store that refuses every overwrite and deletion, and what an idle archive costs."""

import os
import shutil
import time

import pytest

from archives import Archive, MixedLoad, state, write
from backup_script import KEPT, Installed
from false_clock import Clock
from kvd_cluster import STEADY, Cluster
from nightly import folder_of
from object_store import BUCKET, restored, wait_for_upload


def test_all_machines_are_lost_and_the_locked_store_has_each_moment(store, tmp_path):
    store.locked, moments = True, {}
    options = "--bucket", BUCKET, "--interval", "1s", "--backup-every", "4s", "--keep", "4s"
    with Cluster(3, STEADY) as cluster, MixedLoad(cluster.addresses()).start() as load:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        installed.environment["KVD_BACKUP_BUCKET"] = BUCKET
        for _ in range(KEPT + 2):
            with Archive(cluster.nodes, tmp_path / "archive", *options):  # it is killed at the end
                load.wait_for_rounds(200)
                with load.gate:
                    time.sleep(2)  # keys expire
                    moments["%.3f" % time.time()] = digest = state(cluster.wait_for_leader())[1]
                    assert [installed.run(word).returncode for word in ("make", "drill")] == [0, 0]
                load.wait_for_rounds(100)
                wait_for_upload(cluster.nodes, time.time())
    archive, backups = folder_of(tmp_path / "archive"), folder_of(installed.backups)
    shutil.rmtree(tmp_path / "archive")
    assert store.count("DELETE") > 0 and store.overwritten == [] and store.folders() == [archive, backups]
    assert {moment: restored(tmp_path / moment, "--until", moment)[1] for moment in moments} == moments
    assert restored(tmp_path / "nightly", bucket=backups)[1] == digest


@pytest.mark.seconds(1200)
def test_an_idle_archive_makes_at_most_300_puts_a_day(store, tmp_path, monkeypatch):
    """The clocks run through a day, by 200 s in each round. The bucket is never behind by more than that."""
    clock = Clock(0, time_passes=True)
    with Cluster(1, configure=clock.configure) as cluster:
        with monkeypatch.context() as patch:
            for setting in cluster.nodes[0].prefix[1:]:
                patch.setenv(*setting.split("=", 1))
            archive = Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--backup-every", "2d")
        with archive:
            last = write(cluster, "SET", "k", "v")
            wait_for_upload(cluster.nodes, time.time())
            before = store.count("PUT")
            for seconds in range(200, 86401, 200):
                clock.set(seconds)
                wait_for_upload(cluster.nodes, clock.now() - 10, 30)
                time.sleep(0.3)
            count = store.count("PUT") - before
    print(f"\nan idle day has cost {count} PUTs")
    assert 200 < count <= 300 and restored(tmp_path)[1] == last[1]
