"""A bucket that has never worked shows in kvcli status, kvcli check and /status.json, at every node."""

import json
import shutil

import pytest

from archives import Archive
from http_port import ask, open_http_ports
from kvcli import OK, kvcli
from kvd_cluster import STEADY, Cluster, wait_until

pytestmark = [pytest.mark.without_tls, pytest.mark.skipif(not shutil.which("rclone"), reason="rclone is not installed")]
ADVICE = "Look at the output of kvcli archive, kvcli upload or kvd-backup."
WARNING = f"object storage: no backup is known to have arrived\n{ADVICE}\n"


@pytest.fixture(name="bucket")
def broken_bucket(tmp_path, monkeypatch):
    """It works once the file `obstacle` is gone."""
    (tmp_path / "rclone.conf").write_text("[store]\ntype = local\n")
    (tmp_path / "obstacle").write_text("no folder can be made in here")
    monkeypatch.setenv("RCLONE_CONFIG", str(tmp_path / "rclone.conf"))
    return f"store:{tmp_path}/obstacle/bucket"


def expect(cluster, is_unconfirmed, has_age):
    def is_told(status):
        return status["offsite_unconfirmed"] is is_unconfirmed and (status["offsite_behind_ms"] is not None) == has_age

    for node in cluster.nodes:
        wait_until(lambda: is_told(ask(node, "/status.json").json()), 30, "node %d to know" % node.id, 0.1)
    for node in cluster.nodes:
        wait_until(lambda: kvcli([node], "status").returncode == OK, 30, "a healthy cluster", 0.1)
        assert is_told(json.loads(kvcli([node], "--json", "status").stdout))
        assert (node.status()["offsite_backup_ms"] != 0) == has_age
        text = kvcli([node], "status").stdout
        assert (WARNING in text) == is_unconfirmed and ("object storage" in text) == (is_unconfirmed or has_age), text


def advice_on_backups(cluster):
    findings = json.loads(kvcli(cluster.nodes, "--json", "check").stdout)["findings"]
    return [finding["advice"] for finding in findings if finding["code"] == "no-backup"]


def test_an_archive_that_cannot_upload(bucket, tmp_path):
    with Cluster(3, STEADY, configure=open_http_ports) as cluster:
        expect(cluster, is_unconfirmed=False, has_age=False)
        assert advice_on_backups(cluster) == ["Send backups or the archive to object storage: man kvd-backup."]
        with Archive(cluster.nodes, tmp_path / "archive", "--bucket", bucket) as archive:
            archive.wait_for_backups()
            expect(cluster, is_unconfirmed=True, has_age=False)
            assert advice_on_backups(cluster) == [ADVICE]


def test_an_upload_that_fails_then_works_and_is_forgotten(bucket, tmp_path):
    backups = tmp_path / "backups"
    backups.mkdir()
    with Cluster(3, STEADY, configure=open_http_ports) as cluster:
        def upload():
            return kvcli(cluster.followers()[:1], "upload", backups, bucket).returncode

        assert kvcli(cluster.nodes, "backup", backups / "one.kvd").returncode == OK
        assert upload() != OK
        expect(cluster, is_unconfirmed=True, has_age=False)

        (tmp_path / "obstacle").unlink()
        assert upload() == OK
        expect(cluster, is_unconfirmed=False, has_age=True)
        assert advice_on_backups(cluster) == []

        (tmp_path / "obstacle").rename(tmp_path / "away")
        (tmp_path / "obstacle").touch()
        assert upload() != OK
        expect(cluster, is_unconfirmed=False, has_age=True)

        for node in cluster.nodes:
            node.kill9()
        for node in cluster.nodes:
            node.start()
        cluster.wait_until_all_follow()
        assert upload() != OK
        expect(cluster, is_unconfirmed=True, has_age=False)
