"""Backups go through pipes: kvcli backup -, kvcli verify - and kvd restore -."""

import json
import os
import pty
import shlex
import shutil
import signal
import subprocess

import pytest

from backup_shell import shell
from kvcli import INTERRUPTED, KVCLI, SERVER_ERROR, USAGE, command, environment
from kvd_cluster import EXIT_CORRUPT, PATIENCE, Cluster
from left_behind import fill


@pytest.fixture(scope="module")
def node():
    with Cluster(1) as cluster:
        fill(cluster.wait_for_leader(), 2000)
        yield cluster.nodes[0]


def test_a_backup_is_compressed_verified_and_restored(node, tmp_path):
    made = shell(node, tmp_path, "{backup} | gzip > backup.gz")
    assert made.returncode == 0 and made.stdout == "" and os.listdir(tmp_path) == ["backup.gz"], made
    summary = json.loads(made.stderr.splitlines()[-1])
    assert (summary["key_count"], summary["digest"]) == (2000, node.status()["digest"])
    for line in ("gunzip < backup.gz | {kvcli} --json verify -", "{kvcli} --json verify <(gunzip < backup.gz)",
                 "{backup} > plain && {kvcli} --json verify - < plain"):
        verified = json.loads(shell(node, tmp_path, line).stdout)
        assert (verified["bytes"], verified["digest"]) == (summary["bytes"], summary["digest"])
    for change, words in (("head -c -1", "cut short"), ("head -c 0", "cut short"), ("cat - plain", "goes on after its end")):
        refused = shell(node, tmp_path, "{kvd} restore - --data data < <(%s < plain)" % change)
        assert refused.returncode == EXIT_CORRUPT and "standard input" in refused.stderr and words in refused.stderr, refused
    restored = shell(node, tmp_path, "gunzip < backup.gz | {kvd} restore - --data data")
    assert restored.returncode == 0 and summary["digest"] in restored.stdout, restored


def test_only_its_owner_reads_a_backup(node, tmp_path):
    """Whether the shell makes the file, or kvcli, or rclone in a folder that stands for a bucket."""
    (tmp_path / "rclone.conf").write_text("[store]\ntype = local\n")
    made = shell(node, tmp_path, "umask 0 && mkdir own && {backup} > own/plain.kvd")
    assert made.returncode == 0, made
    paths = [tmp_path / "own/plain.kvd"]
    if shutil.which("rclone"):
        upload = shlex.join(command([node], "upload", "own", f"store:{tmp_path}/bucket"))
        sent = shell(node, tmp_path, "umask 0 && export RCLONE_CONFIG=rclone.conf && %s && {kvcli} download store:bucket saved" % upload)
        assert sent.returncode == 0, sent
        paths += [*(tmp_path / "bucket").rglob("*"), *(tmp_path / "saved").rglob("*")]
    assert not [path for path in paths if path.stat().st_mode & 0o077]


@pytest.mark.skipif(os.geteuid() != 0, reason="it needs root")
def test_no_backup_goes_into_a_public_file_of_another_user(node, tmp_path):
    refused = shell(node, tmp_path, "touch public && chmod 644 public && chown 65534 public && setpriv --bounding-set=-fowner {backup} > public")
    assert refused.returncode == USAGE and "chmod 600" in refused.stderr and (tmp_path / "public").read_bytes() == b"", refused


def test_a_reader_that_ends_or_a_full_disk_fails_the_backup(node, tmp_path):
    for line, words in (("{backup} | head -c 10 > /dev/null", "Broken pipe"), ("{backup} > /dev/full", "No space")):
        failed = shell(node, tmp_path, line)
        assert failed.returncode == SERVER_ERROR and words in failed.stderr, failed


def test_a_signal_ends_a_backup_that_nobody_reads(node):
    with subprocess.Popen(command([node], "backup", "-"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=environment()) as process:
        assert process.stdout.read(8) == b"kvdback\n"
        process.send_signal(signal.SIGTERM)
        assert process.wait(30 * PATIENCE) == INTERRUPTED


def test_a_terminal_is_no_pipe(node):
    ours, theirs = pty.openpty()
    for words, code in ((command([node], "backup", "-"), USAGE), ([KVCLI, "verify", "-"], SERVER_ERROR)):
        refused = subprocess.run(words, stdin=theirs, stdout=theirs, stderr=subprocess.PIPE, text=True, env=environment(), timeout=30)
        assert refused.returncode == code and "terminal" in refused.stderr
    os.close(ours)
    os.close(theirs)
