"""The node of a backup or an archive fails. kvcli goes on at another one, or waits for the repair."""

import json
import os
import shlex
import subprocess
from pathlib import Path

import pytest

from archives import Archive, files, write
from backup_script import Installed
from backup_shell import shell
from data_damage import flip
from kvcli import OK, SERVER_ERROR, Started, command, environment, kvcli
from kvd_cluster import STEADY, Cluster, wait_until
from left_behind import fill

SETTINGS = {**STEADY, "scrub-rate": 0, "disk-reserve": "1MiB"}
KEYS = 1000
MARK = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ"  # compression leaves it as it is


def filled(cluster):
    leader = cluster.wait_for_leader()
    fill(leader, KEYS)
    assert leader.command("SET", "key:777", MARK) == "OK"
    cluster.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in cluster.nodes)
    return cluster


def damage(*nodes):
    """Nobody has found it yet."""
    for node in nodes:
        flip(node, max(Path(node.directory).glob("map-*")).name, MARK)


def verified(path):
    result = kvcli(["127.0.0.1:1"], "--json", "verify", path)
    assert result.returncode == OK, result
    return json.loads(result.stdout)


def backups_begun(cluster):
    return [node.log_text().count("event=backup-begun") for node in cluster.nodes]


@pytest.mark.parametrize("line, before", [("{plain} saved", b""), ("{backup} | cat > saved", b""),
                                          ("(printf before; {backup}) > saved", b"before")])
def test_a_backup_goes_on_at_another_node_when_it_meets_damage(tmp_path, line, before):
    with Cluster(3, {**SETTINGS, "self-repair": "no"}) as cluster:
        leader = filled(cluster).wait_for_leader()
        digest = leader.status()["digest"]
        damage(*cluster.followers())
        made = shell(leader, tmp_path, line.replace("{plain}", shlex.join(command([leader], "backup"))))
        said = made.stdout + made.stderr
        assert made.returncode == OK and "Beginning again at" in said and "kvcli replace" not in said, made
        assert os.listdir(tmp_path) == ["saved"]
        content = (tmp_path / "saved").read_bytes()
        assert content.startswith(before)
        (tmp_path / "saved").write_bytes(content[len(before):])
        summary = verified(tmp_path / "saved")
        assert (summary["node_id"], summary["key_count"], summary["digest"]) == (leader.id, KEYS, digest)


@pytest.mark.parametrize("end", ["terminate", "kill9"])
def test_a_backup_goes_on_when_its_node_ends(tmp_path, end):
    with Cluster(3, {**SETTINGS, "snapshot-rate": "512KiB"}) as cluster, Started(filled(cluster).nodes, "backup", tmp_path / "saved") as run:
        wait_until(lambda: any(backups_begun(cluster)), 20, "the backup")
        source = cluster.nodes[backups_begun(cluster).index(1)]
        getattr(source, end)()
        code, out, errors = run.end()
        assert code == OK, (out, errors)
        assert verified(tmp_path / "saved")["node_id"] != source.id


def test_no_node_of_another_cluster_stands_in(tmp_path):
    with Cluster(1, {**SETTINGS, "self-repair": "no"}) as ours, Cluster(3, SETTINGS) as other:
        stranger = max(filled(other).followers(), key=lambda node: node.id)
        damage(*filled(ours).nodes)
        failed = kvcli([*ours.nodes, stranger], "--timeout", "1s", "backup", tmp_path / "saved")
        assert failed.returncode == SERVER_ERROR and "kvcli replace" not in failed.stderr, failed
        assert os.listdir(tmp_path) == [] and not any(backups_begun(other))


def test_a_pipe_that_has_got_a_part_gets_no_second_beginning():
    with Cluster(3, {**SETTINGS, "snapshot-rate": "16MiB"}) as cluster:
        fill(cluster.wait_for_leader(), 2400, value_bytes=10000)
        with subprocess.Popen(command(cluster.nodes, "backup", "-"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment(),
                              bufsize=0) as process:
            assert process.stdout.read(8) == b"kvdback\n"
            cluster.nodes[backups_begun(cluster).index(1)].kill9()
            rest, errors = process.communicate(timeout=60)
        assert process.returncode == SERVER_ERROR and b"run the command again" in errors, errors
        assert b"kvdback\n" not in rest and sum(backups_begun(cluster)) == 1


def test_a_node_that_was_named_is_waited_for_and_no_other_is_used(tmp_path):
    """By --from, and by the nightly job."""
    with Cluster(3, {**SETTINGS, "snapshot-rate": "2MiB"}) as cluster:
        first, second = filled(cluster).followers()
        damage(first)
        made = kvcli(cluster.nodes, "backup", "--from", first.address, tmp_path / "saved")
        assert made.returncode == OK and "to repair itself" in made.stdout, made
        assert verified(tmp_path / "saved")["node_id"] == first.id and sum(backups_begun(cluster)) == 2
        damage(second)
        installed = Installed(tmp_path, os.path.join(second.directory, "admin.sock"))
        made = installed.run("make")
        assert made.returncode == OK, made
        assert [verified(path)["node_id"] for path in installed.files()] == [second.id]


def test_an_archive_takes_its_backup_from_another_node_than_its_log(tmp_path):
    with Cluster(3, {**SETTINGS, "self-repair": "no"}) as cluster:
        leader = filled(cluster).wait_for_leader()
        damage(*cluster.followers())
        with Archive(cluster.nodes, tmp_path / "archive") as archive:
            archive.wait_for_backups()
            assert "Beginning again at" in archive.text()
            assert verified(files(archive.directory, "backup")[0])["node_id"] == leader.id
            archive.stop()


def test_an_archive_waits_for_its_only_node_while_that_cannot_read_its_log(tmp_path):
    with Cluster(3, SETTINGS) as cluster:
        cluster.wait_for_leader()
        node = cluster.followers()[0]
        with Archive(cluster.nodes, tmp_path / "archive", "--from", node.address) as archive:
            archive.wait_for_backups()
            archive.stop()
        write(cluster, "SET", "k", "the archive lacks this write")
        cluster.wait_until_equal()
        node.terminate()  # that moves the journal into data.mdb
        node.wait_exit()
        node.start()
        cluster.wait_until_all_follow()
        flip(node, "log", b"the archive lacks this write")
        with Archive(cluster.nodes, tmp_path / "archive", "--from", node.address) as archive:
            archive.wait_for(lambda: "cannot read its log" in archive.text(), "the refusal")
            wait_until(lambda: "event=repaired " in node.last_log(), 60, "the repair, which no scrub has asked for")
            archive.wait_for_entry(write(cluster, "SET", "k", "v")[0])
