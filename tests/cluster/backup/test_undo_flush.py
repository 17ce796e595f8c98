"""kvcli pull undoes a flush, whichever passwords the backup has, and also where the cluster has TLS."""

import os
import shutil
import subprocess

from archives import Archive, find, restore, write
from certificates import Authority
from kvcli import DENIED, KVCLI, OK, SERVER_ERROR, USAGE, command, environment, kvcli
from kvd_cluster import Cluster, free_ports, kvd_binary, release_ports, server_environment, spawn, wait_until


def test_one_command_undoes_a_flush(tmp_path, scratch, monkeypatch):
    with Cluster(1) as cluster, Archive(cluster.nodes, tmp_path) as archive:
        archive.wait_for_backups()
        for words in ("SET", "order", "tea"), ("FLUSHALL",), ("SET", "later", 1):
            write(cluster, *words)
        archive.stop()
        monkeypatch.setenv("KVD_CLUSTER", "not for the restored node")
        for moment, code in (("--before", 10000), SERVER_ERROR), (("--until", "noon"), USAGE), (("--before", find(tmp_path)[0]["entry"]), OK):
            result = kvcli(cluster.nodes, "pull", tmp_path, "--spool", scratch, *moment)
            assert (result.returncode, os.listdir(scratch)) == (code, []), result
        assert [cluster.nodes[0].command("GET", key) for key in ("order", "later")] == [b"tea", b"1"]


def test_a_restore_that_a_signal_ends_is_not_blamed_on_the_disk(tmp_path, scratch):
    (tmp_path / "kvd").write_text("#!/bin/sh\nkill -9 $$\n")
    (tmp_path / "kvd").chmod(0o755)
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        assert kvcli([node], "backup", tmp_path / "backup").returncode == OK
        result = subprocess.run([shutil.copy(KVCLI, tmp_path), *command([node], "pull", tmp_path / "backup", "--spool", scratch)[1:]],
                                env=environment(), capture_output=True, text=True, timeout=60)
    assert result.returncode == SERVER_ERROR and "Run kvd restore yourself" in result.stderr, result


def test_with_tls_and_a_new_password(tmp_path, scratch):
    authority, ports = Authority(scratch), free_ports(2)
    certificate, key = authority.issue("node")
    live, by_hand = ("127.0.0.1:%d" % port for port in ports)
    backup, data, password = tmp_path / "nightly.kvd", os.path.join(scratch, "restored"), "old"

    def run(*words, code=OK):
        result = subprocess.run([KVCLI, "-c", live, *words], env={**environment(), "KVCLI_CACERT": authority.file, "KVCLI_AUTH": password},
                                capture_output=True, text=True, timeout=60, check=False)
        assert result.returncode == code, result
        return result.stdout + result.stderr

    def comes_back(source):
        run("FLUSHALL")
        return "Copied 1 key." in run("pull", source) and run("GET", "order") == "tea\n"

    with Cluster(1, {"tls-listen": live, "tls-cert-file": certificate, "tls-key-file": key, "tls-ca-cert-file": authority.file,
                     "tls-auth-clients": "no"}):
        run("ACL", "SETUSER", "default", ">old")
        run("SET", "order", "tea")
        run("backup", backup)
        assert restore(backup, data).returncode == 0
        node = spawn([kvd_binary(), "--id", "1", "--data", data, "--listen", by_hand], tmp_path / "log", environment=server_environment(data))
        try:
            wait_until(lambda: kvcli([by_hand], "-a", "old", "GET", "order").returncode == OK, 30, "the restored node")
            assert comes_back(by_hand)
            run("ACL", "SETUSER", "default", "resetpass", ">new")
            password = "new"
            assert "admin.sock" in run("pull", by_hand, code=DENIED)
            assert comes_back(os.path.join(data, "admin.sock")) and comes_back(backup)
        finally:
            node.kill()
            node.wait()
    release_ports(ports)
