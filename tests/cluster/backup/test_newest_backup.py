"""Among backups alone, a restore takes the newest, whatever their dates and names say."""

import os
import re
import shutil
import time

import pytest

from archives import put_back, restore, restore_in_place, state, take_snapshot, write
from backup_script import KEPT, Installed
from false_clock import Clock
from kvcli import OK, SERVER_ERROR, kvcli
from kvd_cluster import Cluster, runs_under_sanitizer
from nightly import Nightly
from object_store import FIXTURES, download

globals().update(FIXTURES)
YEAR = 365 * 86400
NOWHERE = ["127.0.0.1:1"]
with_false_clock = pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")


def pause():
    """A moment at which nothing happens."""
    time.sleep(0.05)
    moment = "%.3f" % time.time()
    time.sleep(0.05)
    return moment


@with_false_clock
@pytest.mark.parametrize("wrong", [YEAR, -YEAR])
def test_a_wrong_clock_decides_nothing(store, tmp_path, wrong):
    clock, digests, moments = Clock(0), [], []
    with Cluster(1, configure=clock.configure) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        for name, offset in ("d", 0), ("c", wrong), ("b", 0), ("a", 0):
            clock.set(offset)
            time.sleep(1.3)  # the leader follows its clock once a second
            digests.append(nightly.night(name)[1])
            moments.append(pause())
            assert nightly.from_bucket() == nightly.from_directory() == digests[-1]
        assert kvcli(NOWHERE, "--raw", "backups", nightly.directory).stdout.split() == [f"{nightly.directory}/{name}.kvd" for name in "dcba"]
        assert "a.kvd" in kvcli(NOWHERE, "verify", nightly.directory).stdout
        assert nightly.from_bucket("--until", moments[2]) == nightly.from_directory("--until", moments[2]) == digests[2]

        assert "A clock was wrong" in restore(nightly.directory, tmp_path / "data", "--until", moments[1]).stderr
        asked = download(tmp_path / "saved", "--until", moments[1], code=SERVER_ERROR)
        assert "A clock was wrong" in asked
        assert nightly.from_bucket(bucket=re.findall(r"(\S+\.kvd): made", asked)[1]) == digests[1]

        for name in "dcb":
            os.remove(nightly.directory / f"{name}.kvd")
        nightly.upload("--last", 2)
        assert len(store.keys("backup-")) == 2 and nightly.from_bucket("--until", moments[2]) == digests[2]


@pytest.mark.parametrize("mishap", ["restored", "put back"])
def test_lower_positions_win_after(store, tmp_path, mishap):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.night("first")
        take_snapshot(cluster, tmp_path / "nodes")
        for _ in range(20):
            write(cluster, "INCR", "n")
        old = nightly.night("old")
        nightly.make("never-uploaded")
        if mishap == "restored":
            restore_in_place(cluster, nightly.directory / "first.kvd")
        else:
            put_back(cluster, tmp_path / "nodes")
        for name in "new", "newer":
            new = nightly.night(name)
            assert new[0] < old[0] and nightly.from_bucket() == nightly.from_directory() == new[1]
        assert len(store.folders()) == 1


def test_it_asks_if_the_order_of_two_clusters_is_not_known(store, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.make("old")
        restore_in_place(cluster, nightly.directory / "old.kvd")
        nightly.make("new")
        assert "cannot tell which backup is the newest" in restore(nightly.directory, tmp_path / "data").stderr
        assert kvcli(NOWHERE, "verify", nightly.directory).returncode == SERVER_ERROR
        assert "A download will ask" in nightly.upload(nodes=NOWHERE)
        assert "cannot tell which backup is the newest" in download(tmp_path / "saved", code=SERVER_ERROR)
        newer = nightly.make("newer")
        nightly.upload(nodes=NOWHERE)
        assert nightly.from_bucket() == nightly.from_directory() == newer[1]


def test_an_old_file_that_is_copied_back_does_not_win(store, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.make("ancient")
        shutil.move(nightly.directory / "ancient.kvd", tmp_path)
        restore_in_place(cluster, tmp_path / "ancient.kvd")
        nightly.night("new")
        shutil.move(tmp_path / "ancient.kvd", nightly.directory)
        nightly.upload()
        assert "cannot tell which backup is the newest" in download(tmp_path / "saved", code=SERVER_ERROR)


def test_a_file_that_cannot_be_read_may_be_the_newest(tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.make("old")
        nightly.make("new")
    os.truncate(nightly.directory / "new.kvd", 60)
    refused = restore(nightly.directory, tmp_path / "data")
    assert refused.returncode != 0 and "new.kvd cannot be read" in refused.stderr


@pytest.mark.parametrize("mishap", ["names of next year", "restored", "put back"])
def test_the_script_keeps_and_drills_what_it_has_just_made(tmp_path, mishap):
    with Cluster(1) as cluster:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        take_snapshot(cluster, tmp_path / "nodes")
        assert kvcli(cluster.nodes, "backup", tmp_path / "empty.kvd").returncode == OK
        for day in range(1, KEPT + 1):
            for _ in range(10):
                write(cluster, "INCR", "n")
            assert kvcli(cluster.nodes, "backup", installed.backups / f"kvd-2999-01-0{day}T000000Z.kvd").returncode == OK
        if mishap == "restored":
            restore_in_place(cluster, tmp_path / "empty.kvd")
        elif mishap == "put back":
            put_back(cluster, tmp_path / "nodes")
        write(cluster, "SET", "k", "newest")
        assert installed.run("make").returncode == 0
        made, *older = sorted(installed.backups.glob("*.kvd"))
        assert [path.name for path in older] == [f"kvd-2999-01-0{KEPT}T000000Z.kvd"]
        assert f"{made} can be restored" in installed.run("drill").stdout
        assert Nightly(cluster, installed.backups).from_directory() == state(cluster.nodes[0])[1]


def test_the_script_removes_the_backups_of_the_older_cluster_first(tmp_path):
    """0.6.0 has left them without ranks."""
    with Cluster(1) as cluster:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        nightly = Nightly(cluster, installed.backups)
        nightly.make("kvd-1Z")
        for _ in range(10):
            write(cluster, "INCR", "n")
        nightly.make("kvd-2Z")
        restore_in_place(cluster, installed.backups / "kvd-1Z.kvd")
        nightly.make("kvd-3Z")
        assert installed.run("make").returncode == 0
    assert sorted(path.name for path in installed.backups.glob("kvd-?Z.kvd")) == ["kvd-3Z.kvd"]


def test_the_script_sets_an_unreadable_backup_aside_and_never_keeps_none(tmp_path):
    with Cluster(1) as cluster:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        (installed.backups / "kvd-1Z.kvd").touch()
        assert [installed.run(word).returncode for word in ("make", "drill")] == [0, 0]
        before = installed.files()
        assert installed.backups / "kvd-1Z.kvd.unreadable" in before
        installed.environment["KVD_BACKUPS_KEPT"] = "0"
        assert "must be a number from 1" in installed.run("make").stderr and installed.files() == before


def test_an_upload_says_so_if_only_the_cluster_can_tell_the_newest(store, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        take_snapshot(cluster, tmp_path / "nodes")
        for _ in range(20):
            write(cluster, "INCR", "n")
        nightly.night("old")
        put_back(cluster, tmp_path / "nodes")
        new = nightly.make("new")
        assert "name a node with -c" in nightly.upload(nodes=NOWHERE, code=SERVER_ERROR)
        nightly.upload()
        assert nightly.from_bucket() == new[1]


def test_a_backup_that_is_kept_by_hand_does_not_keep_the_others(store, tmp_path):
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        by_hand, _ = nightly.night("by-hand"), nightly.night("nightly")
        moment = pause()
        os.remove(nightly.directory / "nightly.kvd")
        nightly.night("next", "--last", 1)
        assert len(store.keys("backup-")) == 2 and nightly.from_bucket("--until", moment) == by_hand[1]
