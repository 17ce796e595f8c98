"""A store that fails, is locked, or gives too little. A download then has the right data, or names the cause."""

import glob
import os
import subprocess
import time

import pytest

from archive_damage import flip
from archives import Archive, files, position, restore, restore_in_place, state, write
from false_clock import Clock
from kvcli import INTERRUPTED, SERVER_ERROR, Started
from kvd_cluster import Cluster, runs_under_sanitizer, wait_until
from nightly import Nightly, folder_of, wrap_rclone
from object_store import BUCKET, FIXTURES, download, restored, wait_for_upload

globals().update(FIXTURES)


@pytest.fixture(scope="module", name="cluster")
def one_node():
    with Cluster(1) as cluster:
        yield cluster


@pytest.fixture(name="nightly")
def own_directory(cluster, tmp_path):
    return Nightly(cluster, tmp_path / "backups")


def now():
    time.sleep(0.05)
    return "%.3f" % time.time()


def test_a_restore_stops_at_the_moment_of_its_download(store, cluster, tmp_path):
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        archive.wait_for_backups()
        wanted, moment = write(cluster, "SET", "k", "v"), now()
        time.sleep(0.05)
        flushed, idle = write(cluster, "FLUSHALL"), now()
        time.sleep(0.05)
        archive.stop()
    for name, until, right in ("before", moment, wanted), ("idle", idle, flushed):
        download(tmp_path / name, "--until", until)
        assert position(restore(tmp_path / name, tmp_path / f"{name}-data")) == right
        assert position(restore(tmp_path / name, tmp_path / f"{name}-again", "--until", until)) == right
    assert position(restore(tmp_path / "before", tmp_path / "named", "--before", flushed[0] + 1)) == flushed
    download(tmp_path / "all")
    os.remove(files(tmp_path / "all", "log")[-1])
    assert "are missing" in restore(tmp_path / "all", tmp_path / "none").stderr
    with Archive(cluster.nodes, tmp_path / "before") as archive:  # a download can go on as an archive
        last = write(cluster, "SET", "k", "later")
        archive.wait_for_entry(last[0])
        archive.stop()
    assert "has got more files since" in restore(tmp_path / "before", tmp_path / "continued").stderr
    os.remove(tmp_path / "before/download-note")
    assert position(restore(tmp_path / "before", tmp_path / "continued")) == last


def test_a_download_of_one_backup_is_not_taken_for_a_later_moment(store, nightly, tmp_path):
    first, between, _, after = nightly.night("first"), now(), nightly.night("second"), now()
    download(tmp_path / "saved", "--until", between)
    assert position(restore(tmp_path / "saved", tmp_path / "data"))[1] == first[1]
    assert "download again" in restore(tmp_path / "saved", tmp_path / "later", "--until", after).stderr


@pytest.mark.parametrize("method", ["HEAD", "GET"])
def test_an_index_that_cannot_be_read_is_an_error(store, nightly, tmp_path, method):
    first, moment = nightly.night("first"), now()
    os.remove(nightly.directory / "first.kvd")
    nightly.night("second")
    last = store.keys(".index.")[-1]
    store.refuses = lambda request: request == (method, last)
    third = nightly.make("third")
    assert "cannot be read" in nightly.upload("--last", 14, code=SERVER_ERROR)
    assert "cannot be read" in download(tmp_path / "saved", code=SERVER_ERROR)
    store.refuses = lambda request: False
    nightly.upload("--last", 14)
    assert (nightly.from_bucket("--until", moment), nightly.from_bucket()) == (first[1], third[1])


def test_a_damaged_index_is_replaced_without_losing_a_backup(store, nightly, tmp_path):
    first, moment = nightly.night("first"), now()
    os.remove(nightly.directory / "first.kvd")
    nightly.night("second")
    last = store.keys(".index.")[-1]
    store.ask("PUT", last, store.ask("GET", last)[:-1])
    assert "is damaged" in download(tmp_path / "saved", code=SERVER_ERROR)
    assert "A new one is written" in nightly.upload()
    assert nightly.from_bucket("--until", moment) == first[1]


def test_a_backup_counts_even_if_its_index_was_never_written(store, nightly, tmp_path):
    nightly.night("first")
    second = nightly.make("second")
    store.refuses = lambda request: request.method == "PUT" and ".index." in request.key
    nightly.upload(code=SERVER_ERROR)
    assert nightly.from_bucket() == second[1]
    newest = store.keys("backup-")[-1]
    store.refuses = lambda request: request == ("GET", newest)
    assert "is in no index, and cannot be read" in download(tmp_path / "saved", code=SERVER_ERROR)


def test_a_listing_that_is_cut_short_is_an_error(store, nightly, tmp_path, monkeypatch):
    nightly.night("first")
    wrap_rclone(tmp_path, monkeypatch, 'case $* in *lsf*indexes) "$real" "$@" | head -c -20; exit ;; esac')
    assert "is cut short" in download(tmp_path / "saved", code=SERVER_ERROR)


def test_a_locked_store_works_and_an_idle_archive_writes_nothing(store, cluster, nightly, tmp_path):
    store.locked = True
    for name in "first", "second", "third":
        for old in nightly.directory.glob("*.kvd"):
            old.unlink()
        last, said = nightly.make(name), nightly.upload("--last", 1)
    assert "old files stay in the bucket" in said and len(store.keys("backup-")) == 3 and nightly.from_bucket() == last[1]
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        archive.wait_for_backups()
        last = write(cluster, "SET", "k", "v")
        wait_for_upload(cluster.nodes, time.time())
        count = store.count("PUT")
        wait_for_upload(cluster.nodes, time.time() + 3)
        assert store.count("PUT") == count
        archive.stop()
    assert restored(tmp_path) == last and store.overwritten == []


def test_salvage_leaves_out_what_the_store_does_not_give(store, nightly, tmp_path):
    nightly.make("first")
    second, _ = nightly.make("second"), nightly.night("third")
    newest = store.keys("backup-")[-1]
    store.refuses = lambda request: request == ("GET", newest)
    assert "cannot be fetched" in download(tmp_path / "saved", code=SERVER_ERROR)
    assert "It is left out" in download(tmp_path / "saved", "--salvage")
    result = restore(tmp_path / "saved", tmp_path / "data")
    assert position(result)[1] == second[1] and "writes may be missing" in result.stderr
    store.refuses = lambda request: request.method == "GET"
    assert "has no sound backup" in download(tmp_path / "nothing", "--salvage", code=SERVER_ERROR)


@pytest.mark.parametrize("names", ["standard", "off"])
def test_crypt(store, cluster, tmp_path, names):
    plain = store.config.read_text()

    def use(password):
        hidden = subprocess.run(["rclone", "obscure", password], capture_output=True, text=True, check=True).stdout
        store.config.write_text(f"{plain}[secret]\ntype = crypt\nremote = store:bucket/shop\nfilename_encryption = {names}\npassword = {hidden}")
    use("right")
    nightly = Nightly(cluster, tmp_path / "backups", "secret:")
    first = nightly.night("first")
    write(cluster, "SET", "large", os.urandom(5000))
    nightly.night("second")
    write(cluster, "DEL", "large")
    key, content = max(store.contents().items(), key=lambda item: len(item[1]))
    (tmp_path / "object").write_bytes(content)
    flip(tmp_path / "object", 100)
    store.ask("PUT", key, (tmp_path / "object").read_bytes())
    download(tmp_path / "saved", "--salvage", bucket="secret:")
    assert position(restore(tmp_path / "saved", tmp_path / "data"))[1] == first[1]
    use("wrong")
    assert "password" in download(tmp_path / "none", bucket="secret:", code=SERVER_ERROR)


def test_a_failed_upload_to_a_wrong_place_does_not_cost_the_folder(store, nightly):
    nightly.night("first")
    store.refuses = lambda request: request.method == "PUT"
    Nightly(nightly.cluster, nightly.directory, BUCKET + "s").upload(code=SERVER_ERROR)
    store.refuses = lambda request: False
    assert nightly.night("second")[1] == nightly.from_bucket()


@pytest.mark.skipif(os.geteuid() != 0, reason="not root")
def test_an_upload_by_root_leaves_files_that_the_service_can_read(store, nightly):
    os.chown(nightly.directory, 7000, 7000)
    nightly.night("first")
    assert [(nightly.directory / name).stat().st_uid for name in ("backup-ranks", "bucket-folder")] == [7000, 7000]


@pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")
@pytest.mark.parametrize("since", ["the start", "the backup"])
def test_writes_of_a_clock_that_is_behind_are_not_taken_for_early_ones(store, tmp_path, since):
    clock, begun = Clock(-86400 if since == "the start" else 0), time.monotonic()
    with Cluster(1, configure=clock.configure) as cluster, Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        write(cluster, "SET", "k", "v")
        archive.wait_for_backups()
        backup_seconds = time.monotonic() - begun  # a backup that begins late makes the clock seem less behind
        clock.set(-86400)
        time.sleep(1.3)  # the leader follows its clock once a second
        moment = now()
        time.sleep(1 + backup_seconds)
        write(cluster, "FLUSHALL")
        archive.stop()
    assert "ends earlier" in download(tmp_path / "saved", "--until", moment, code=SERVER_ERROR)
    assert "the cluster's clock" in restore(tmp_path / "archive", tmp_path / "data", "--until", moment).stderr


@pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")
def test_an_archive_whose_clock_is_ahead_does_not_vouch_for_later_writes(store, cluster, tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("LD_PRELOAD", glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0])
        patch.setenv("FAKETIME", "+50")
        patch.setenv("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        archive = Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET)
    with archive:
        wait_for_upload(cluster.nodes, time.time() + 2)
        archive.stop()
    write(cluster, "SET", "k", "not archived")
    assert "ends earlier" in download(tmp_path / "saved", "--until", now(), code=SERVER_ERROR)


@pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")
def test_a_backup_that_is_dated_in_the_future_does_not_hide_the_writes_after_it(store, tmp_path, monkeypatch):
    clock, directory = Clock(0), tmp_path / "archive"
    with Cluster(1, configure=clock.configure) as cluster:
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            archive.wait_for_backups()
            archive.wait_for_entry(write(cluster, "SET", "k", "old")[0])
            archive.stop()
        clock.set(2 * 86400)
        wait_until(lambda: "clock-set" in cluster.nodes[0].last_log(), 10, "the node to follow its clock")
        with monkeypatch.context() as patch:
            patch.setenv("LD_PRELOAD", glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0])
            patch.setenv("FAKETIME", "+2d")
            patch.setenv("FAKETIME_DONT_FAKE_MONOTONIC", "1")
            archive = Archive(cluster.nodes, directory, "--bucket", BUCKET)
        with archive:
            archive.wait_for_backups(2)
            archive.wait_for_entry(state(cluster.nodes[0])[0])
            time.sleep(1.3)  # for the entry with which the leader follows its clock
            archive.wait_for_entry(write(cluster, "SET", "k", "wanted")[0])
            archive.stop()
    moment = now()
    download(tmp_path / "saved", "--until", moment)
    for source in directory, tmp_path / "saved":
        assert "a clock was wrong" in restore(source, tmp_path / "data", "--until", moment).stderr


def test_a_moment_before_the_first_backup_and_after_the_last_write(store, cluster, tmp_path):
    wanted, moment = write(cluster, "SET", "k", "v"), now()
    time.sleep(0.05)
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        archive.wait_for_backups()
        write(cluster, "FLUSHALL")
        archive.stop()
    assert restored(tmp_path, "--until", moment) == position(restore(tmp_path / "archive", tmp_path / "local", "--until", moment)) == wanted


def test_a_restored_cluster_does_not_answer_for_the_time_before_it(store, tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            write(cluster, "SET", "k", "good")
            archive.wait_for_backups()
            write(cluster, "SET", "k", "later")
            wait_for_upload(cluster.nodes, time.time())
            time.sleep(1.5)
            idle = now()
            time.sleep(1.5)
        restore_in_place(cluster, files(directory, "backup")[0])
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            wait_for_upload(cluster.nodes, time.time())
            archive.stop()
    assert "has 2 folders" in download(tmp_path / "saved", "--until", idle, code=SERVER_ERROR)
    download(tmp_path / "named", "--until", idle, bucket=folder_of(directory))
    for source in directory, tmp_path / "named":
        assert "begins later" in restore(source, tmp_path / "data", "--until", idle).stderr


def test_a_folder_without_a_backup_is_never_chosen(store, cluster, nightly, tmp_path):
    nightly.night("first")
    other = Nightly(cluster, tmp_path / "other")
    other.make("second")
    store.refuses = lambda request: "/backup-" in request.key
    other.upload(code=SERVER_ERROR)
    assert "has 2 folders" in download(tmp_path / "saved", "--until", now(), code=SERVER_ERROR)


def test_a_download_goes_on_after_the_archive_has_made_another_backup(store, cluster, tmp_path):
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        archive.wait_for_backups()
        write(cluster, "SET", "k", "v")
        archive.stop()
    store.refuses = lambda request: request.method == "GET" and "/backup-" in request.key
    download(tmp_path / "saved", code=SERVER_ERROR)
    store.refuses = lambda request: False
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, "--backup-every", "1s") as archive:
        archive.wait_for_backups(2)
    with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        last = write(cluster, "SET", "k", "later")
        archive.wait_for(lambda: len(store.keys("backup-")) >= 2, "the second backup")
        archive.stop()
    assert restored(tmp_path) == last


def test_an_upload_that_is_stopped_cleans_up(store, nightly, tmp_path, monkeypatch):
    nightly.make("first")
    wrap_rclone(tmp_path, monkeypatch, 'case $* in *" copy "*) exec sleep 60 ;; esac')
    with Started(nightly.cluster.nodes, "upload", nightly.directory, BUCKET) as upload:
        wait_until(lambda: list(nightly.directory.glob("*.part/*.zst")), 60, "the compressed backup")
        upload.process.terminate()
        assert upload.end()[0] == INTERRUPTED and not list(nightly.directory.glob("*.part"))
