"""An archive reaches a bucket, and comes back from there. `make bucket` has the rest."""

import time

import pytest

from archives import Archive, restore, write
from kvcli import OK, SERVER_ERROR, USAGE, kvcli
from kvd_cluster import Cluster
from object_store import BUCKET, FIXTURES, download, restored, wait_for_upload

globals().update(FIXTURES)


def test_a_moment_comes_back_and_the_newest_file_is_missed(store, tmp_path):
    with Cluster(1) as cluster, Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
        archive.wait_for_backups()
        wanted = write(cluster, "SET", "k", "v" * 100000)
        moment = time.time() + 0.01
        wait_for_upload(cluster.nodes, moment)
        assert "object storage: " in kvcli(cluster.nodes, "status").stdout
        write(cluster, "FLUSHALL")
        archive.stop()
    assert sum(map(len, store.contents().values())) < 10000
    assert restored(tmp_path, "--until", "%.3f" % moment) == wanted
    store.ask("DELETE", store.keys("log-")[-1])
    assert "is missing" in download(tmp_path / "less", code=SERVER_ERROR)
    assert restore(tmp_path / "less", tmp_path / "none").returncode != 0


def test_an_archive_is_chosen_if_it_has_all_that_the_backups_beside_it_have(store, tmp_path):
    def back_up(cluster, directory):
        directory.mkdir()
        assert kvcli(cluster.nodes, "backup", directory / "one.kvd").returncode == OK
        assert kvcli(cluster.nodes, "upload", directory, BUCKET).returncode == OK

    with Cluster(1) as cluster, Cluster(1) as other:
        back_up(other, tmp_path / "other")
        foreign = store.keys()
        back_up(cluster, tmp_path / "nightly")
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", BUCKET) as archive:
            archive.wait_for_backups()
            wanted = write(cluster, "SET", "k", "v")
            archive.stop()
        assert "has 3 folders" in download(tmp_path / "which", code=SERVER_ERROR)
        for key in foreign:
            store.ask("DELETE", key)
        assert restored(tmp_path) == wanted
        write(cluster, "SET", "k", "later")
        back_up(cluster, tmp_path / "later")
    assert "has 3 folders" in download(tmp_path / "which", code=SERVER_ERROR)


@pytest.mark.parametrize("bucket", ["/local/hidden", "hidden", "s3://hidden", ":s3,secret_access_key=hidden:b", "store,secret_access_key=hidden:b"])
def test_what_is_no_remote_is_refused_and_not_repeated(bucket, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    for words in ("archive", tmp_path, "--bucket", bucket), ("upload", tmp_path, bucket), ("download", bucket, tmp_path):
        result = kvcli(["127.0.0.1:1"], *words)
        assert result.returncode == USAGE and "REMOTE:" in result.stderr and "hidden" not in result.stderr


def test_it_says_that_rclone_is_missing(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    result = kvcli(["127.0.0.1:1"], "archive", tmp_path, "--bucket", BUCKET)
    assert result.returncode == SERVER_ERROR and "apt install rclone" in result.stderr
