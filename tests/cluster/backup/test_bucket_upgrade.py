"""Folders that an earlier kvcli has written go on. That of 0.6.0 gives no old data from them after a downgrade."""

import subprocess
import time

import pytest

import earlier
import kvcli
from archives import Archive, copy_data, position, restore, restore_in_place, write
from kvcli import SERVER_ERROR
from kvd_cluster import Cluster
from nightly import Nightly
from object_store import BUCKET, FIXTURES, download, restored
from workload import FollowingClient, Workload

globals().update(FIXTURES)


@pytest.fixture(name="old")
def old_kvcli():
    return earlier.released(earlier.SIXTH_RELEASE) + "-cli"


def old_download(old, directory):
    """The digest. None: it has failed."""
    if subprocess.run([old, "download", BUCKET, directory / "saved"], capture_output=True, check=False).returncode != 0:
        return None
    return position(restore(directory / "saved", directory / "data"))[1]


def has_old_index(store):
    return any(key.endswith("/index") for key in store.keys())


def test_the_last_release_and_this_one_take_turns_in_a_folder(store, tmp_path):
    last = earlier.released(earlier.LAST_RELEASE) + "-cli"
    with Cluster(1) as cluster:
        nightly, moments = Nightly(cluster, tmp_path / "backups"), {}
        for number, program in enumerate((last, kvcli.KVCLI, last, kvcli.KVCLI)):
            digest = nightly.make(str(number))[1]
            moments["%.3f" % time.time()] = digest
            nightly.upload("--last", 14, program=program)
            assert len(store.folders()) == 1 and nightly.from_bucket() == old_download(last, nightly.scratch()) == digest
        assert {moment: nightly.from_bucket("--until", moment) for moment in moments} == moments


@pytest.mark.oldest_releases
def test_nightly_backups(store, old, tmp_path):
    with Cluster(1) as cluster:
        nightly, moments = Nightly(cluster, tmp_path / "backups"), {}
        for number, program in enumerate((old, kvcli.KVCLI, old, kvcli.KVCLI)):
            if number:
                (nightly.directory / "0.kvd").unlink(missing_ok=True)
            if number > 1:
                (nightly.directory / "1.kvd").unlink(missing_ok=True)
            digest = nightly.make(str(number))[1]
            moments["%.3f" % time.time()] = digest
            nightly.upload("--last", 14, program=program)
            assert has_old_index(store) == (program == old) and len(store.folders()) == 1
            assert nightly.from_bucket() == digest and old_download(old, nightly.scratch()) == (digest if program == old else None)
        assert {moment: nightly.from_bucket("--until", moment) for moment in moments} == moments


@pytest.mark.oldest_releases
def test_an_archive_under_load(store, old, tmp_path, monkeypatch):
    class Counting(Workload):
        def count(self):
            client = FollowingClient(cluster.addresses(), seed=1)
            while not self.stopping:
                client.execute("INCR", "n")
                time.sleep(0.005)
            client.close()

    new, states = kvcli.KVCLI, {}
    with Cluster(1) as cluster:
        for program in old, new, old, new:
            with monkeypatch.context() as patch:
                patch.setattr(kvcli, "KVCLI", program)
                archive = Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET)
            with archive:
                with Counting() as load:
                    load.run(load.count)
                    before = len(store.keys("log-"))
                    archive.wait_for(lambda before=before: len(store.keys("log-")) > before + 5 and store.keys("backup-"), "uploads")
                state = write(cluster, "SET", "k", len(states))
                time.sleep(0.05)
                states["%.3f" % time.time()] = state
                time.sleep(0.05)
                archive.stop()
            assert len(store.folders()) == 1 and restored(tmp_path / f"new-{len(states)}") == state
            assert old_download(old, tmp_path / f"old-{len(states)}") == (state[1] if program == old else None)
    assert {moment: restored(tmp_path / moment, "--until", moment) for moment in states} == states


@pytest.mark.oldest_releases
def test_a_new_folder_begins_if_the_old_index_cannot_be_deleted(store, old, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.make("first")
        nightly.upload(program=old)
        store.locked, old_folder = True, nightly.folder()
        second = nightly.make("second")
        assert "refuses to delete" in nightly.upload()
        assert len(store.keys(old_folder.split("/")[-1] + "/backup-")) == 1
        assert nightly.from_bucket(bucket=nightly.folder()) == second[1] and old_download(old, tmp_path) is None
        assert "has 2 folders" in download(tmp_path / "which", code=SERVER_ERROR)


@pytest.mark.oldest_releases
def test_a_restored_cluster_in_an_old_index(store, old, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.make("first")
        for _ in range(10):
            write(cluster, "INCR", "n")
        nightly.make("second")
        nightly.upload(program=old)
        restore_in_place(cluster, nightly.directory / "first.kvd")
        third = nightly.make("third")
        nightly.upload(program=old)
        assert nightly.from_bucket() == third[1]
        nightly.upload()
        assert nightly.from_bucket() == third[1] and len(store.folders()) == 1


@pytest.mark.oldest_releases
def test_a_clone_has_written_into_an_old_folder(store, old, tmp_path):
    """Its backup has the higher position, and would hide the next one of the original."""
    with Cluster(1) as cluster:
        original, clone = Nightly(cluster, tmp_path / "original"), Nightly(cluster, tmp_path / "clone")
        original.make("shared")
        original.upload(program=old)
        copy_data(original.directory, clone.directory)
        own = original.make("own")
        clone.make("foreign")
        clone.upload(program=old)
        original.upload()
        assert original.from_bucket(bucket=original.folder()) == own[1]


@pytest.mark.oldest_releases
def test_a_clone_that_still_runs_the_old_release_is_noticed(store, old, tmp_path):
    with Cluster(1) as cluster:
        original, clone = Nightly(cluster, tmp_path / "original"), Nightly(cluster, tmp_path / "clone")
        original.make("shared")
        original.upload(program=old)
        copy_data(original.directory, clone.directory)
        own = original.night("own")
        clone.make("foreign")
        clone.upload(program=old)
        moment = "%.3f" % time.time()
        original.night("later")
        assert original.from_bucket("--until", moment, bucket=original.folder()) == own[1]
