"""A machine is cloned, and both upload. Each ends up with a folder of its own."""

import contextlib
import re
import shutil
import time

import pytest

from archives import Archive, copy_data, while_stopped, write
from kvcli import OK, SERVER_ERROR, Started
from kvd_cluster import Cluster
from nightly import Nightly, folder_of, wrap_rclone
from object_store import BUCKET, FIXTURES, download, restored, wait_for_upload

globals().update(FIXTURES)

# Two uploads wait for each other at their first claims.
MEET = """meet() {{
    touch {place}/$1-$PPID
    for _ in $(seq 600); do [ "$(ls {place} | grep -c "^$1-")" -lt 2 ] || return 0; sleep 0.05; done
}}
case $* in *rcat*.claim) {steps} ;; esac"""
RACES = {"one after the other": "",
         "both have looked": 'meet before; mkdir "$(dirname "$0")/first" 2>/dev/null || [ -e "$0.late" ] || {{ touch "$0.late"; sleep 1; }}',
         "both have claimed": 'meet before; "$real" "$@"; code=$?; meet after; exit $code'}


def clone_node(original, clone):
    while_stopped(original, lambda one: while_stopped(clone, lambda other: copy_data(one.directory, other.directory)))


@pytest.mark.parametrize("race", RACES)
def test_nightly_backups(store, tmp_path, monkeypatch, race):
    with Cluster(1) as original, Cluster(1) as clone:
        machines = [Nightly(original, tmp_path / "original"), Nightly(clone, tmp_path / "clone")]
        machines[0].night("shared")
        clone_node(original, clone)
        copy_data(machines[0].directory, machines[1].directory)
        digests = [machine.make(machine.directory.name)[1] for machine in machines]
        if RACES[race]:
            (tmp_path / "met").mkdir()
            wrap_rclone(tmp_path, monkeypatch, MEET.format(place=tmp_path / "met", steps=RACES[race].format()))
            with contextlib.ExitStack() as stack:
                uploads = [stack.enter_context(Started(machine.cluster.nodes, "upload", machine.directory, BUCKET)) for machine in machines]
                assert [upload.end()[0] for upload in uploads] == [OK, OK]
        else:
            assert ["a clone of this machine" in machine.upload() for machine in machines] == [False, True]
        assert [machine.from_bucket(bucket=machine.folder()) for machine in machines] == digests
        assert len(store.folders()) == (3 if race == "both have claimed" else 2) and store.overwritten == []
        assert "A machine was cloned" in download(tmp_path / "saved", code=SERVER_ERROR)


def test_an_archive_that_runs_while_its_clone_takes_the_folder(store, tmp_path):
    """Their next log files have the same name."""
    directories = [tmp_path / "original", tmp_path / "clone"]
    with Cluster(1) as original, Cluster(1) as clone:
        write(original, "SET", "k", "shared")
        clone_node(original, clone)
        with Archive(original.nodes, directories[0], "--bucket", BUCKET) as running:
            wait_for_upload(original.nodes, time.time())
            time.sleep(1.5)  # its last round has ended
            shutil.copytree(*directories, ignore=shutil.ignore_patterns("*.part"))
            with Archive(clone.nodes, directories[1], "--bucket", BUCKET) as cloned:
                of_clone = write(clone, "SET", "k", "b")
                wait_for_upload(clone.nodes, time.time())
                of_original = write(original, "SET", "k", "a")
                running.stop()
                time.sleep(0.1)
                only_the_clone_has = "%.3f" % time.time()
                cloned.stop()
    assert [restored(tmp_path / str(i), bucket=folder_of(directory)) for i, directory in enumerate(directories)] == [of_original, of_clone]
    assert store.overwritten == []
    assert "has 2 folders" in download(tmp_path / "saved", "--until", only_the_clone_has, code=SERVER_ERROR)


def test_a_rival_is_seen_in_a_short_listing_where_nothing_is_deleted(store, tmp_path):
    store.locked = True
    with Cluster(1) as cluster:
        nightly = Nightly(cluster, tmp_path / "backups")
        nightly.night("first")
        folder = nightly.folder().removeprefix("store:bucket/")

        def claim(number):
            store.ask("PUT", "%s/indexes/%08d/%012d-%016x.claim" % (folder, number // 500, number, 7), b"\n")
        for number in range(3, 1101):
            claim(number)
        (nightly.directory / "bucket-folder").write_text(f"{folder.split('/')[1]} 0 1100 7 1\n")
        store.requests.clear()
        assert nightly.night("second")[1] == nightly.from_bucket() and len(store.folders()) == 1
        assert ("LIST", f"{folder}/indexes/00000002/") in store.requests

        def claim_too(request):
            if request.method == "PUT" and (number := re.match(re.escape(folder) + r"/indexes/\d+/(\d+).*claim", request.key)):
                claim(int(number[1]))
        store.refuses = claim_too
        third = nightly.night("third")
        assert len(store.folders()) == 2 and nightly.from_bucket(bucket=nightly.folder()) == third[1]
