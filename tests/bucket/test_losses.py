"""Machines, directories and objects are lost, damaged or mixed up."""

import os
import shutil
import signal
import time

import pytest

import earlier
from archive_damage import flip
from archives import Archive, MixedLoad, copy_data, files, position, put_back, restore, restore_in_place, state, take_snapshot, write
from backup_script import Installed
from growing import Growing
from kvcli import OK, SERVER_ERROR, kvcli
from kvd_cluster import STEADY, Cluster, wait_until
from object_store import BUCKET, download, restored, wait_for_upload
from upgrades import restart_with


def archive_writes(cluster, directory, *values, options=()):
    """Each in a log file of its own. Returns the states after them."""
    states = []
    with Archive(cluster.nodes, directory, "--bucket", BUCKET, *options) as archive:
        wait_for_upload(cluster.nodes, time.time())
        for value in values:
            states.append(write(cluster, "SET", "k", value))
            archive.wait_for_entry(states[-1][0])
        archive.stop()
    return states


def test_all_is_lost_and_a_new_cluster_has_a_given_second(store, tmp_path):
    with Cluster(3, STEADY) as cluster, MixedLoad(cluster.addresses()).start() as load, \
            Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--interval", "1s"):
        wait_for_upload(cluster.nodes, time.time())
        old = cluster.wait_for_leader()
        old.kill9()
        load.wait_for_rounds(100)
        old.start()
        with load.gate:
            time.sleep(2)  # keys expire
            second, leader = int(time.time()), cluster.wait_for_leader()
            counter, digest = leader.command("GET", "counter"), state(leader)[1]
        load.wait_for_rounds(100)
        wait_for_upload(cluster.nodes, time.time())
    shutil.rmtree(tmp_path / "archive")
    assert restored(tmp_path, "--until", second)[1] == digest
    with Growing(3, 1) as new:
        copy_data(tmp_path / "data", new.node(1).directory)
        new.start()
        for number in 2, 3:
            new.join(new.node(number), new.leader())
        new.wait_for_voters(1, 2, 3)
        assert new.leader().command("GET", "counter") == counter


def test_no_harm_to_an_object_goes_unnoticed(store, tmp_path):
    with Cluster(1) as cluster:
        states = archive_writes(cluster, tmp_path / "archive", 1, 2, 3)
        needed = [*store.keys("backup-"), *store.keys("log-")[-2:], store.keys(".index.")[-1]]
        assert len(needed) == 4
        for key in needed:
            whole = store.ask("GET", key)
            flipped = bytearray(whole)
            flipped[len(whole) // 2] ^= 1
            for content in (None, b"", whole[:-1], bytes(flipped))[key == needed[3]:]:  # the files outlast one lost index
                store.ask("DELETE" if content is None else "PUT", key, content)
                assert "--salvage" in download(tmp_path / "saved", code=SERVER_ERROR), (key, content)
                assert files(tmp_path / "saved", "backup") == []
                shutil.rmtree(tmp_path / "saved", ignore_errors=True)
            store.ask("PUT", key, whole)
        store.ask("PUT", needed[2], b"cut")
        download(tmp_path / "saved", code=SERVER_ERROR)
        for key in store.keys(".index."):
            store.ask("DELETE", key)
        assert "the index is missing" in download(tmp_path / "no-index", code=SERVER_ERROR)
        assert "may be missing" in download(tmp_path / "rest", "--salvage")
        assert position(restore(tmp_path / "rest", tmp_path / "salvaged")) == states[1]
        archive_writes(cluster, tmp_path / "archive")  # which mends it
    assert restored(tmp_path) == states[2]  # and this goes on with the download that has failed
    assert "holds an archive already" in download(tmp_path / "archive", code=SERVER_ERROR)
    assert "ends earlier" in download(tmp_path / "late", "--until", "2100-01-01 00:00", code=SERVER_ERROR)
    assert "begins after" in download(tmp_path / "early", "--until", "2001-01-01 00:00", code=SERVER_ERROR)
    assert "Check the name of the bucket" in download(tmp_path / "none", bucket=BUCKET + "s", code=SERVER_ERROR)
    assert "rclone.conf" in download(tmp_path / "none", bucket="unknown:bucket", code=SERVER_ERROR)


@pytest.mark.parametrize("mishap", ["new directory", "other cluster", "all put back"])
def test_what_is_in_the_bucket_stays(store, tmp_path, mishap):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster, Cluster(1) as other:
        archive_writes(cluster, directory, 1)
        take_snapshot(cluster, tmp_path / "nodes")
        copy_data(directory, tmp_path / "copy")
        old, = archive_writes(cluster, directory, 2)
        before = store.contents()
        if mishap == "new directory":
            shutil.rmtree(directory)
        elif mishap == "other cluster":
            for path in files(directory, "log") + files(directory, "backup"):
                os.remove(path)
        else:
            put_back(cluster, tmp_path / "nodes")
            copy_data(tmp_path / "copy", directory)
        new, = archive_writes(other if mishap == "other cluster" else cluster, directory, 3, options=("--keep", "1s", "--backup-every", "3s"))
    assert before.items() < store.contents().items()
    assert "has 2 folders" in download(tmp_path / "which", code=SERVER_ERROR)
    assert [restored(tmp_path / str(i), bucket=folder) for i, folder in enumerate(store.folders())] == [old, new]


def test_files_that_are_deleted_by_mistake_stay_in_the_bucket(store, tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        archive_writes(cluster, directory, 1, 2)
        before = set(store.keys(".zst"))
        for path in files(directory, "log")[:-1] + files(directory, "backup"):
            os.remove(path)
        last, = archive_writes(cluster, directory, 3)
    assert before < set(store.keys()) and restored(tmp_path) == last


def test_a_cluster_is_restored_while_the_store_is_down(store, tmp_path):
    directory = tmp_path / "archive"
    store.go_down()
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            archive.wait_for_backups()
            old = write(cluster, "SET", "k", "old")
            archive.wait_for_entry(old[0])
            time.sleep(1)  # the names of folders have seconds
            restore_in_place(cluster, files(directory, "backup")[0])
            archive.wait_for(lambda: list(directory.glob("until-*Z/bucket-folder")) and files(directory, "backup"), "a new beginning")
            new = write(cluster, "SET", "k", "new")
            archive.process.send_signal(signal.SIGTERM)
            code, _, errors = archive.end()
            assert code == SERVER_ERROR and "the bucket lacks" in errors
        store.come_up()
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            archive.wait_for(lambda: not list(directory.glob("until-*Z/bucket-folder")), "the earlier files")
            archive.stop()
    assert [restored(tmp_path / str(i), bucket=folder) for i, folder in enumerate(store.folders())] == [old, new]


def test_nodes_of_0_5_0(store, tmp_path):
    with Growing(3, 3) as cluster:
        for node in cluster.nodes:
            node.binary = earlier.released(earlier.FIFTH_RELEASE)
        cluster.start()
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--from", cluster.node(1).address) as archive:
            archive.wait_for(lambda: store.keys("backup-") and "older than 0.6.0" in archive.text(), "the upload")
            for node in cluster.nodes[:2]:
                restart_with(cluster, node, earlier.released(earlier.SIXTH_RELEASE))
            last = write(cluster, "SET", "k", "v")
            wait_for_upload(cluster.nodes[:2], time.time())
            wait_until(lambda: state(cluster.node(3))[1] == last[1], 30, "the old node")
    assert restored(tmp_path)[1] == last[1]


def test_nightly_backups(store, tmp_path):
    bucket = f"{BUCKET}/a b;$(id)"
    with Cluster(1) as cluster, Cluster(1) as other:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        installed.environment["KVD_BACKUP_BUCKET"] = bucket

        def night(code):
            time.sleep(1)  # their names have seconds
            last, result = write(cluster, "INCR", "nights"), installed.run("make")
            assert result.returncode == code, result
            return last
        store.go_down()
        for _ in range(3):
            night(SERVER_ERROR)
        assert len(list(installed.backups.glob("*.kvd"))) == 3 and cluster.nodes[0].status()["offsite_backup_ms"] == 0
        store.come_up()
        begun = time.time()
        earlier_night, between, last = night(OK), "%.3f" % time.time(), night(OK)
        wait_for_upload(cluster.nodes, begun)
        assert len(list(installed.backups.glob("*.kvd"))) == len(store.keys("backup-")) == len(store.keys(".index.")) == 2
        assert restored(tmp_path, bucket=bucket) == last
        assert "--until" not in download(tmp_path / "earlier", "--until", between, bucket=bucket)
        assert position(restore(tmp_path / "earlier", tmp_path / "earlier-data")) == earlier_night
        assert installed.run("drill").returncode == 0
        store.ask("DELETE", store.keys("backup-")[-1])
        assert "is missing" in installed.run("drill").stderr
        assert "another cluster" in kvcli(other.nodes, "upload", installed.backups, bucket).stdout
        assert other.nodes[0].status()["offsite_backup_ms"] == 0
        before = store.contents()
        installed.environment["KVD_BACKUP_SOCKET"] = os.path.join(other.nodes[0].directory, "admin.sock")
        for _ in range(2):
            night(OK)
        assert before.items() < store.contents().items()


def test_a_damaged_backup_does_not_count(store, tmp_path):
    with Cluster(1) as cluster:
        assert kvcli(cluster.nodes, "backup", tmp_path / "nightly.kvd").returncode == OK
        flip(tmp_path / "nightly.kvd", -1)
        result = kvcli(cluster.nodes, "upload", tmp_path, BUCKET)
        assert result.returncode == SERVER_ERROR and "is not sound" in result.stdout
        assert store.keys("backup-") == [] and cluster.nodes[0].status()["offsite_backup_ms"] == 0


def test_a_backup_that_goes_in_several_parts(store, tmp_path):
    """rclone splits files over 200 MiB, and reads those over 250 MiB with several connections."""
    with Cluster(1, STEADY) as cluster:
        last = [write(cluster, "SET", number, os.urandom(4 << 20)) for number in range(66)][-1]
        assert kvcli(cluster.nodes, "backup", tmp_path / "nightly.kvd").returncode == OK
        result = kvcli(cluster.nodes, "upload", tmp_path, BUCKET)
        assert result.returncode == OK, result
    assert restored(tmp_path) == last
