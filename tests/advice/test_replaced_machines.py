"""Advice for what ran on a machine that was replaced, or still points at one."""

import time
from pathlib import Path

import pytest

import earlier
from advised import Site
from backup_script import Installed
from false_clock import Clock
from gateways import Gateway
from kvd_cluster import REPOSITORY, wait_until
from secured import PASSWORD


@pytest.mark.ends("start-archive")
def test_the_archive_has_stopped():
    clock = Clock(0)
    with Site(configure=clock.configure) as site:
        with site.begin(["kvcli", "archive", site.path("old")]):
            wait_until(lambda: int(site.wait_for_leader().status().get("archive_complete_ms", 0)), 40, "the archive")
        clock.set(60)
        advice = site.wait_for("start-archive", "check")
        assert Path(REPOSITORY, "deploy", "systemd", advice.command("systemctl")[-1] + ".service").exists()
        with site.begin(advice.command("kvcli archive DIRECTORY", {"DIRECTORY": site.path("new")})):
            site.wait_until_over(advice)


@pytest.mark.ends("check-backups")
def test_the_backups_have_stopped(site, tmp_path, monkeypatch):
    site.run(["RAFT", "OFFSITE", "BACKUP", int(time.time() - 27 * 3600) * 1000])
    advice = site.wait_for("check-backups", "check")
    assert "KVD_BACKUP_BUCKET" in Path(REPOSITORY, "deploy", "manual", advice.command("man")[1] + ".8").read_text()
    (tmp_path / "rclone.conf").write_text("[store]\ntype = local\n")
    monkeypatch.setenv("RCLONE_CONFIG", str(tmp_path / "rclone.conf"))
    script = Installed(tmp_path, site.followers()[0].directory + "/admin.sock")
    script.environment["KVD_BACKUP_BUCKET"] = "store:%s/bucket" % tmp_path
    done = script.run("make")
    assert done.returncode == 0, done
    site.wait_until_over(advice)


@pytest.mark.ends("correct-gateway")
@pytest.mark.parametrize("is_mixed", [False, True])
def test_a_gateway_lists_only_a_node_that_was_removed(is_mixed):
    """Beside a member of 0.6.0, kvcli judges. Otherwise the leader does."""
    with Site(start=False) as site:
        if is_mixed:
            site.node(3).binary = earlier.released(earlier.SIXTH_RELEASE)
        site.start()
        site.run(["transfer", 2])
        login = {"name": "shop", "user": site.user, "password": PASSWORD, "tls_nodes": "yes", "tls_ca_cert_file": site.ca}
        with Gateway(site, nodes=site.node(1).address, **login):
            assert not [line for line in site.read()[1] if "shop" in line]
            site.run(["remove", 1])
            site.expect_removed(site.node(1))
            advice = site.wait_for("correct-gateway", seconds=30)
            assert "gateway shop would" in advice.line
            site.wait_until_healthy()
        with Gateway(site, **{advice.setting("nodes"): site.node(2).address}, **login):
            wait_until(lambda: "lost_at_restart" in site.node(2).status().get("gateway_0", ""), 20, "its facts")
            site.wait_until_over(advice)
