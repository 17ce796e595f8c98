"""Extra backups bound the replay, and cost neither regular backups nor room that the archive needs. It needs root, for small disks."""

import json
import os
import shutil
import subprocess
import time
from datetime import datetime
from pathlib import Path

import earlier
from archive_damage import flip
from archives import Archive, extras, files, hasty, position, restore, restore_in_place, span, state, write
from kvcli import kvcli
from kvd_cluster import Cluster
from object_store import BUCKET, FIXTURES, restored, wait_for_upload
from small_disk import SmallDisk
from workload import FollowingClient

globals().update(FIXTURES)
LONG_DAYS = hasty(3600)


def regular(directory):
    return [path for path in files(directory, "backup") if path not in extras(directory)]


def asked(path):
    return datetime.strptime(Path(path).name, "backup-%Y%m%dT%H%M%S%z.kvd").timestamp()


def log_bytes(directory, after, last):
    """The entries of a file count as equally large."""
    spans = ((*span(path), os.path.getsize(path)) for path in files(directory, "log"))
    return sum(size * max(0, min(end, last) - max(begin - 1, after)) / (end - begin + 1) for begin, end, size in spans)


def test_the_log_between_backups_is_at_most_one_and_a_half_backups(tmp_path):
    """75 MB are overwritten four times, at 10 MB a second or less, under the default options."""
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        client = FollowingClient(cluster.addresses(), seed=1)

        def write_all(pause):
            for first in range(0, 7500, 100):
                assert len(client.pipeline([("SET", f"key:{number}", os.urandom(10000)) for number in range(first, first + 100)])) == 100
                time.sleep(pause)
        write_all(0)
        with Archive(cluster.nodes, directory, "--interval", "10s") as archive:
            archive.wait_for_backups()
            for _ in range(4):
                write_all(0.1)
            last = state(cluster.nodes[0])
            archive.stop()
        client.close()
    backups = files(directory, "backup")
    entries = [json.loads(kvcli(["127.0.0.1:1"], "--json", "verify", path).stdout)["applied_index"] for path in backups] + [last[0]]
    shares = [log_bytes(directory, after, end) / os.path.getsize(path) for path, after, end in zip(backups, entries, entries[1:])]
    print("the log after each backup, in backups:", *(f"{share:.2f}" for share in shares))
    assert max(shares) <= 1.5 and min(shares[:-1]) >= 0.9 and len(regular(directory)) == 1
    assert position(restore(directory, tmp_path / "restored")) == last


def test_regular_backups_keep_their_times_and_stay(tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path, "--backup-every", "1s", program=LONG_DAYS) as archive:
            archive.wait_for_backups(3)
            archive.stop()
        asked_for, made = files(tmp_path, "backup"), set()
        while len(regular(tmp_path)) < len(asked_for) + 3:
            assert len(made) < 20, "no regular backup comes"
            with Archive(cluster.nodes, tmp_path, program=hasty(5)) as archive:  # which is killed each time
                count = len(regular(tmp_path))
                archive.wait_for_entry(write(cluster, "MSET", "k", bytes(40000), "k", "")[0])
                archive.wait_for(lambda: set(extras(tmp_path)) - made or len(regular(tmp_path)) > count, "a backup")
                made |= set(extras(tmp_path))
    times = [asked(path) for path in regular(tmp_path)[len(asked_for) - 1:]]
    assert all(4 <= later - sooner <= 7 for sooner, later in zip(times, times[1:])), times
    assert regular(tmp_path)[:len(asked_for)] == asked_for and made - set(extras(tmp_path))


def test_each_removal_reads_the_earlier_backup_anew(tmp_path):
    with Cluster(1) as cluster, Archive(cluster.nodes, tmp_path, program=hasty(10)) as archive:
        archive.wait_for_backups()
        archive.make_extra(cluster)
        regular, first = files(tmp_path, "backup")[:2]
        time.sleep(5)
        archive.make_extra(cluster)
        second = extras(tmp_path)[-1]
        time.sleep(5.1)
        archive.make_extra(cluster)
        archive.wait_for(lambda: not os.path.exists(first), "the first removal")
        flip(regular, -50)
        archive.wait_for(lambda: second not in extras(tmp_path), "the second one's turn")
    assert os.path.exists(second)


def test_extra_backups_give_way_on_a_crowded_disk(tmp_path):
    with Cluster(1) as cluster, SmallDisk(4) as disk:
        directory = Path(disk.path, "archive")
        with Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            states = [one for _ in range(3) for one in archive.make_extra(cluster)]
            backups = files(directory, "backup")
            disk.take(200000)
            states.append(write(cluster, "MSET", "k", bytes(40000), "k", ""))
            archive.wait_for(lambda: "lacks room for an extra backup" in archive.text(), "a warning")
            assert files(directory, "backup") == backups
            disk.take(40000)
            archive.wait_for(lambda: files(directory, "backup") == [backups[0], backups[-1]], "the removal")
            disk.give_back()
            archive.wait_for_backups(3)
            archive.stop()
        for index, digest in states:
            assert position(restore(directory, tmp_path / str(index), "--before", index + 1)) == (index, digest)


def test_extra_backups_are_set_aside_with_their_marks(tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster, Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
        archive.wait_for_backups()
        archive.make_extra(cluster)
        restore_in_place(cluster, files(directory, "backup")[0])
        aside, = archive.wait_for(lambda: list(directory.glob("until-*Z")), "a new beginning")
    assert len(extras(aside)) == 1 and not list(directory.glob("*.extra"))


def test_extra_backups_that_were_set_aside_give_way_on_a_crowded_disk(tmp_path):
    with Cluster(1) as cluster, SmallDisk(4) as disk:
        directory = Path(disk.path, "archive")
        with Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            states = archive.make_extra(cluster) + archive.make_extra(cluster)
            restore_in_place(cluster, files(directory, "backup")[0])
            aside, = archive.wait_for(lambda: list(directory.glob("until-*Z")), "a new beginning")
            archive.wait_for_backups()
            oldest, _, newest = files(aside, "backup")
            disk.take(40000)
            archive.wait_for(lambda: files(aside, "backup") == [oldest, newest], "the removal")
        for index, digest in states:
            assert position(restore(aside, tmp_path / str(index), "--before", index + 1)) == (index, digest)


def test_extra_backups_that_fail_wait_for_more_log(tmp_path):
    with Cluster(1) as cluster:
        leader = cluster.wait_for_leader()
        with Archive(cluster.nodes, tmp_path, program=LONG_DAYS) as archive:
            archive.wait_for_entry(1)  # the first backup has ended
            taken = [tmp_path / time.strftime("backup-%Y%m%dT%H%M%SZ.kvd.part", time.gmtime(time.time() + later)) for later in range(120)]
            for path in taken:
                path.mkdir()
            leader.command("MSET", "k", bytes(40000), "k", "")
            archive.wait_for(lambda: archive.text().count("is given up") == 2, "two failures")
            time.sleep(4)
            assert archive.text().count("is given up") == 2
            for path in taken:
                path.rmdir()
            archive.make_extra(cluster)


def fill_bucket(cluster, store, directory):
    """With a regular backup and three extra ones. Returns the state at some moments."""
    moments = {}
    with Archive(cluster.nodes, directory, "--bucket", BUCKET, program=LONG_DAYS) as archive:
        archive.wait_for_backups()
        for _ in range(3):
            archive.make_extra(cluster)
            last = write(cluster, "INCR", "count")
            time.sleep(0.01)
            moments["%.3f" % time.time()] = last
            time.sleep(0.01)
        write(cluster, "INCR", "count")
        archive.wait_for(lambda: len(store.keys("/backup-")) == 4, "the uploads")
        archive.stop()
    return moments


def assert_restores(moments, directory):
    for moment, wanted in moments.items():
        (directory / moment).mkdir(parents=True)
        assert restored(directory / moment, "--until", moment) == wanted


def test_extra_backups_leave_the_bucket(store, tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        moments = fill_bucket(cluster, store, directory)
        kept, first, second, newest = (Path(path).name for path in files(directory, "backup"))
        store.ask("DELETE", *store.keys(first))  # as if the archive had been killed before its next index
        assert_restores(moments, tmp_path / "before")
        store.locked = True
        with Archive(cluster.nodes, directory, "--bucket", BUCKET, "--backup-every", "1h", program=hasty(0.5)) as archive:
            archive.wait_for(lambda: "old files stay in the bucket" in archive.text() and len(extras(directory)) == 1, "a refusal")
            wait_for_upload(cluster.nodes, time.time())
        store.locked = False
        assert store.keys(second)
        with Archive(cluster.nodes, directory, "--bucket", BUCKET, "--backup-every", "1h", program=hasty(0.5)) as archive:
            archive.wait_for(lambda: not store.keys(first) + store.keys(second), "the removal")
            archive.stop()
    assert store.keys(kept) and store.keys(newest) and len(store.folders()) == 1
    assert_restores(moments, tmp_path / "after")


def test_a_download_goes_on_if_its_extra_backup_is_removed(store, tmp_path):
    with Cluster(1) as cluster:
        moments = fill_bucket(cluster, store, tmp_path / "archive")
    first = Path(extras(tmp_path / "archive")[0]).name

    def remove_with_first_log(request):
        if "/log-" in request.key:
            for key in store.keys(first):
                store.ask("DELETE", key)
    store.refuses = remove_with_first_log
    assert_restores(dict([min(moments.items())]), tmp_path)
    assert not store.keys(first)


def test_the_upload_of_an_extra_backup_gives_way_to_a_regular_one(store, tmp_path, monkeypatch):
    directory, stalled = tmp_path / "archive", tmp_path / "stalled"
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            archive.make_extra(cluster)
            archive.stop()
        rclone = tmp_path / "bin" / "rclone"
        rclone.parent.mkdir()
        rclone.write_text(f"""#!/bin/sh
case "$*" in *upload-backup.part*) ls {directory}/upload-backup.part | grep -q {Path(extras(directory)[0]).name} && touch {stalled} && exec sleep 100;; esac
exec {shutil.which("rclone")} "$@"
""")
        rclone.chmod(0o755)
        monkeypatch.setenv("PATH", f"{rclone.parent}:{os.environ['PATH']}")
        with Archive(cluster.nodes, directory, "--bucket", BUCKET, program=LONG_DAYS) as archive:
            archive.wait_for(stalled.exists, "the upload of the extra backup")
            index = write(cluster, "INCR", "count")[0]
            archive.wait_for_entry(index)
            flip(next(path for path in files(directory, "log") if span(path)[1] >= index), -50)  # so a regular one is needed
            archive.wait_for(lambda: len(regular(directory)) == 2 and store.keys(Path(regular(directory)[1]).name), "the regular backup")
            archive.process.terminate()
            archive.end()


def test_regular_backups_are_uploaded_first(store, tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path / "archive", program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            archive.make_extra(cluster)
            archive.stop()
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET, program=LONG_DAYS) as archive:
            archive.wait_for(lambda: len(store.keys("/backup-")) == 2, "the uploads")
    sent = [request.key for request in store.requests if request.method == "PUT" and "/backup-" in request.key]
    assert sent == sorted(sent)


def test_0_6_0_takes_extra_backups_for_regular_ones(store, tmp_path):
    old, directory = earlier.released(earlier.SIXTH_RELEASE), tmp_path / "archive"
    with Cluster(1, configure=lambda cluster: setattr(cluster.nodes[0], "binary", old)) as cluster:
        moments = fill_bucket(cluster, store, directory)
        backups = files(directory, "backup")
        with Archive(cluster.nodes, directory, "--bucket", BUCKET, program=[old + "-cli"]) as archive:
            last = write(cluster, "INCR", "count")
            archive.wait_for_entry(last[0])
            archive.stop()
    assert files(directory, "backup") == backups and len(store.folders()) == 1
    subprocess.run([old + "-cli", "verify", directory], check=True)
    subprocess.run([old + "-cli", "download", BUCKET, tmp_path / "saved"], check=True)
    assert position(restore(tmp_path / "saved", tmp_path / "data", binary=old)) == last
    for moment, wanted in moments.items():
        assert position(restore(directory, tmp_path / moment, "--until", moment, binary=old)) == wanted
