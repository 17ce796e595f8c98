"""Uploads from a disk that is full, and with a configuration that is read-only."""

import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

import small_disk
from archives import Archive, files, position, restore, write
from backup_script import KEPT, Installed
from kvcli import KVCLI, environment
from kvd_cluster import Cluster, free_ports, release_ports, spawn, wait_until
from nightly import wrap_rclone
from object_store import BUCKET, FIXTURES, listens, restored, wait_for_upload
from small_disk import SmallDisk

globals().update(FIXTURES)
REASON = small_disk.why_not()
pytestmark = pytest.mark.skipif(REASON is not None, reason=str(REASON))


def names(directory):
    return {os.path.basename(path) for path in files(directory, "backup") + files(directory, "log")}


@pytest.mark.parametrize("filler", ["its own files", "somebody else"])
def test_an_archive_goes_on_when_the_store_is_back(store, tmp_path, filler):
    with Cluster(1) as cluster, SmallDisk(2) as disk:
        directory = Path(disk.path, "archive")
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:
            wait_for_upload(cluster.nodes, time.time())
            store.go_down()
            for _ in range(4):
                archive.wait_for_entry(write(cluster, "SET", "k", os.urandom(100000))[0])
            if filler == "somebody else":
                disk.take(0)
            archive.wait_for(lambda: write(cluster, "SET", "k", os.urandom(100000)) and "the disk is full" in archive.text(), "a full disk")
            waiting = names(directory)
            time.sleep(2)
            assert names(directory) >= waiting  # none is removed. Entries that still fit are written one by one
            waiting = names(directory)
        with Archive(cluster.nodes, directory, "--bucket", BUCKET) as archive:  # as after a reboot
            store.come_up()
            last = write(cluster, "SET", "k", "v")
            wait_for_upload(cluster.nodes, time.time())
            archive.stop()
        assert all(store.keys(name) for name in waiting) and len(store.folders()) == 1
        assert restored(tmp_path) == position(restore(directory, tmp_path / "local")) == last


def test_nightly_backups_go_on_when_the_store_is_back(store, tmp_path):
    with Cluster(1) as cluster, SmallDisk(16) as disk:
        installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
        installed.environment.update(KVD_BACKUP_BUCKET=BUCKET, KVD_BACKUP_DIRECTORY=disk.path)

        def night():
            time.sleep(1)  # their names have seconds
            return write(cluster, "INCR", "nights"), installed.run("make")
        write(cluster, "SET", "k", os.urandom(1 << 20))
        assert night()[1].returncode == 0
        store.refuses = lambda request: True
        for _ in range(KEPT + 5):
            assert night()[1].returncode == 1
        disk.take(0)
        assert "MiB free" in night()[1].stderr and len(list(Path(disk.path).glob("*.kvd"))) == KEPT + 6
        store.refuses = lambda request: False
        last, result = night()
        assert result.returncode == 0, result
        assert restored(tmp_path) == last and len(store.folders()) == 1
        assert sum(request.method == "PUT" and "/backup-" in request.key for request in store.requests) == KEPT + 7


def test_sftp_with_a_read_only_configuration(store, tmp_path, monkeypatch):
    """rclone would try for seconds to save there what it has learnt of the server. `store` clears the environment."""
    port, = ports = free_ports(1)
    (tmp_path / "home").mkdir()
    server = spawn(["rclone", "serve", "sftp", tmp_path / "home", f"--addr=127.0.0.1:{port}", "--user=kvd", "--pass=secret",
                    f"--cache-dir={tmp_path}/keys", "--dir-cache-time=0"], tmp_path / "sftp.log")
    try:
        with Cluster(1) as cluster, SmallDisk(1) as disk:
            hidden = subprocess.run(["rclone", "obscure", "secret"], capture_output=True, text=True, check=True).stdout
            Path(disk.path, "rclone.conf").write_text(f"[box]\ntype = sftp\nhost = 127.0.0.1\nport = {port}\nuser = kvd\npass = {hidden}")
            subprocess.run(["mount", "-o", "remount,ro", disk.path], check=True)
            monkeypatch.setenv("RCLONE_CONFIG", disk.path + "/rclone.conf")
            wrap_rclone(tmp_path, monkeypatch, f'echo "$*" >> {tmp_path}/calls; exec 2>> {tmp_path}/said')
            installed = Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))
            installed.environment["KVD_BACKUP_BUCKET"] = "box:"
            wait_until(lambda: listens(port), 60, "the SFTP server")
            assert [installed.run(word).returncode for word in ("make", "drill")] == [0, 0]
    finally:
        server.kill()
        server.wait()
        release_ports(ports)
    calls = (tmp_path / "calls").read_text()
    assert "Failed to save config" not in (tmp_path / "said").read_text() and " box:/" not in calls
    copies = [word.removeprefix("--config=") for word in calls.split() if word.startswith("--config=")]
    assert copies and not any(os.path.exists(os.path.dirname(copy)) for copy in copies)


@pytest.mark.parametrize("remover_dies", [False, True])
def test_a_killed_kvcli_leaves_no_copy_of_the_configuration(tmp_path, monkeypatch, remover_dies):
    """If all its processes are killed, the next run removes the copy. It leaves that of a living kvcli alone."""
    calls, words = tmp_path / "calls", [KVCLI, "download", "store:nothing", tmp_path / "saved"]

    def run_another():
        subprocess.run(words, env=environment(), cwd=tmp_path, capture_output=True, timeout=60, check=False)

    with SmallDisk(1) as disk:
        Path(disk.path, "rclone.conf").write_text("[store]\ntype = local\n")
        subprocess.run(["mount", "-o", "remount,ro", disk.path], check=True)
        monkeypatch.setenv("RCLONE_CONFIG", disk.path + "/rclone.conf")
        wrap_rclone(tmp_path, monkeypatch, f'[ ! -e {calls} ] || exit 1; echo "$*" > {calls}; exec sleep 60')
        with subprocess.Popen(words, env=environment(), start_new_session=True) as tool:
            try:
                said = wait_until(lambda: calls.exists() and calls.read_text(), 30, "rclone")
                copy = Path(said.partition("--config=")[2].split()[0])
                run_another()
                assert copy.exists() and str(copy.parent) != disk.path
                if remover_dies:
                    children = Path(f"/proc/{tool.pid}/task/{tool.pid}/children").read_text().split()
                    remover, = (int(child) for child in children if b"rm -rf" in Path(f"/proc/{child}/cmdline").read_bytes())
                    os.kill(remover, signal.SIGKILL)
            finally:
                os.killpg(tool.pid, signal.SIGKILL)
        if remover_dies:
            run_another()
        wait_until(lambda: not copy.parent.exists(), 10, "the copy to go")
