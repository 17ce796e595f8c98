"""An archive and a restore either give the whole result, or say what is missing."""

import glob
import gzip
import json
import os
import re
import shutil
import signal
import subprocess
import time

import pytest

import earlier
from archive_damage import flip
from archives import Archive, archived_until, files, find, position, put_back, restore, restore_in_place, span, take_snapshot, write
from false_clock import Clock
from growing import Growing
from http_port import ask, open_http_ports
from kvcli import OK, SERVER_ERROR, kvcli
from kvd_cluster import EXIT_CORRUPT, EXIT_START, STEADY, Cluster, runs_under_sanitizer, standalone, wait_until


@pytest.fixture
def cluster():
    with Cluster(1, configure=open_http_ports, plain=True) as made:
        yield made


def wait_until_claimed(archive, cluster):
    """Writes, and returns the state that the metric then claims."""
    last, now = write(cluster, "INCR", "n"), time.time()
    archive.wait_for(lambda: archived_until(cluster.nodes[0]) > now + 0.05, "the metric")
    return last


def earlier_archives(directory):
    return sorted(glob.glob(os.path.join(directory, "until-*Z")))


@pytest.mark.parametrize("writes", [0, 20], ids=["shorter", "longer"])
def test_nodes_that_are_put_back_begin_another_history(cluster, tmp_path, writes):
    directory, [node] = tmp_path / "archive", cluster.nodes
    take_snapshot(cluster, tmp_path / "snapshot")
    with Archive(cluster.nodes, directory) as archive:
        for _ in range(3):
            lost = wait_until_claimed(archive, cluster)
        archive.process.send_signal(signal.SIGSTOP)
        put_back(cluster, tmp_path / "snapshot")
        for _ in range(writes):
            node.command("INCR", "other")
        archive.process.send_signal(signal.SIGCONT)
        last = wait_until_claimed(archive, cluster)
        assert "begins anew" in archive.stop()
    [before], restored = earlier_archives(directory), restore(directory, tmp_path / "new")
    assert position(restored) == last and before in restored.stderr
    assert position(restore(before, tmp_path / "old")) == lost


def test_a_backup_without_a_log_is_not_joined_with_another_history(cluster, tmp_path):
    directory = tmp_path / "archive"
    take_snapshot(cluster, tmp_path / "snapshot")
    with Archive(cluster.nodes, directory) as archive:
        write(cluster, "RPUSH", "list", "old")
        archive.wait_for(lambda: archived_until(cluster.nodes[0]) > 1, "the metric")
    for path in files(directory, "log"):
        os.remove(path)
    put_back(cluster, tmp_path / "snapshot")
    states = [write(cluster, "RPUSH", "list", "new") for _ in range(8)]
    with Archive(cluster.nodes, directory) as archive:
        wait_until_claimed(archive, cluster)
    assert restore(directory, tmp_path / "data", "--before", states[4][0]).returncode == EXIT_CORRUPT


def test_a_move_that_was_cut_short_is_named_and_finished(cluster, tmp_path):
    directory = tmp_path / "archive"
    with Archive(cluster.nodes, directory) as archive:
        old = [wait_until_claimed(archive, cluster) for _ in range(2)][-1]
    (directory / "until-20300101T000000Z.part").mkdir()
    shutil.move(files(directory, "log")[-1], directory / "until-20300101T000000Z.part")
    assert "were being moved" in restore(directory, tmp_path / "none").stderr
    with Archive(cluster.nodes, directory) as archive:
        wait_until_claimed(archive, cluster)
    assert position(restore(directory / "until-20300101T000000Z", tmp_path / "old")) == old


@pytest.mark.parametrize("kind,harm", [("backup", os.remove), ("log", os.remove), ("backup", lambda path: flip(path, -50)), ("log", lambda path: flip(path, -1))],
                         ids=["backup-deleted", "log-deleted", "backup-damaged", "log-damaged"])
def test_a_running_archive_notices_harm_and_mends_it(cluster, tmp_path, kind, harm):
    directory = tmp_path / "archive"
    with Archive(cluster.nodes, directory) as archive:
        wait_until_claimed(archive, cluster)
        wait_until_claimed(archive, cluster)
        harm(files(directory, kind)[-1])
        archive.wait_for(lambda: "can be restored again" in archive.text(), "a new backup")
        last = wait_until_claimed(archive, cluster)
    assert position(restore(directory, tmp_path / "data")) == last


def test_a_file_of_another_cluster_is_named_and_the_nodes_say_so(cluster, tmp_path):
    directory, stranger = tmp_path / "archive", tmp_path / "archive" / "backup-20010101T000000Z.kvd"
    with Archive(cluster.nodes, directory) as archive, Cluster(1) as other:
        wait_until_claimed(archive, cluster)
        assert re.search(r"^archive: running, \ds behind$", kvcli(cluster.nodes, "status").stdout, re.MULTILINE)
        write(other, "SET", "k", 1)
        assert kvcli(other.nodes, "backup", stranger).returncode == OK
        archive.wait_for(lambda: archived_until(cluster.nodes[0]) == 1 and "Move it away" in archive.text(), "the metric")
        status = json.loads(kvcli(cluster.nodes, "--json", "status").stdout)
        assert status["archive"] == json.loads(ask(cluster.nodes[0], "/status.json").text)["archive"] == {"state": "incomplete", "behind_ms": None}
        assert status["health"] == "healthy" and "cannot be restored" in str(status["advice"])
        assert restore(directory, tmp_path / "data").returncode == EXIT_CORRUPT
        os.remove(stranger)
        wait_until_claimed(archive, cluster)


def test_all_nodes_know_of_the_archive_and_a_failover_needs_no_backup(tmp_path):
    with Cluster(3, STEADY, configure=open_http_ports) as cluster, Archive(cluster.nodes, tmp_path) as archive:
        archive.wait_for(lambda: all(node.status().get("archive_complete_ms") for node in cluster.nodes), "all nodes")
        for _ in range(2):  # on a cluster without writes
            assert kvcli(cluster.nodes, "transfer", cluster.followers()[0].id).returncode == OK
            archive.wait_for_entry(cluster.wait_for_leader().status()["last_index"])
        archive.stop()
    assert len(files(tmp_path, "backup")) == 1


def test_sigterm_takes_the_last_writes_or_says_that_it_could_not(cluster, tmp_path):
    directory = tmp_path / "archive"
    with Archive(cluster.nodes, directory, "--interval", "1h") as archive:
        archive.wait_for(lambda: archived_until(cluster.nodes[0]) > 0, "the metric")
        last = write(cluster, "SET", "k", "last")
        archive.stop()
    assert position(restore(directory, tmp_path / "data")) == last
    with Archive(cluster.nodes, directory) as archive:
        wait_until_claimed(archive, cluster)
        os.remove(*files(directory, "backup"))
        archive.stop()
    assert position(restore(directory, tmp_path / "mended"))
    with Archive(cluster.nodes, directory) as archive:
        wait_until_claimed(archive, cluster)
        cluster.nodes[0].kill9()
        archive.process.terminate()
        code, _, errors = archive.end()
        assert code == SERVER_ERROR and "could not fetch the last writes" in errors


def test_find_has_a_flush_at_once_and_says_where_it_ends(cluster, tmp_path):
    with Archive(cluster.nodes, tmp_path, "--interval", "1h") as archive:
        archive.wait_for_backups()
        flushes = [write(cluster, command)[0] for command in ("FLUSHDB", "FLUSHALL")]
        wait_until(lambda: [one["entry"] for one in find(tmp_path)] == flushes[::-1], 20, "both flushes")
    assert "No archive runs here" in kvcli(cluster.nodes, "archive", tmp_path, "--find").stdout


@pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")
@pytest.mark.parametrize("jump", [3600, -3600])
def test_until_does_not_guess_where_a_clock_has_jumped(tmp_path, jump):
    directory, clock, states = tmp_path / "archive", Clock(0), []
    with Cluster(1, configure=clock.configure) as cluster, Archive(cluster.nodes, directory) as archive:
        archive.wait_for_backups()
        for offset in (0, jump, 0):
            clock.set(offset)
            moment = time.time()
            time.sleep(1.3)  # the leader follows its clock once a second
            states.append(write(cluster, "INCR", "n"))
            archive.wait_for_entry(states[-1][0])
    refused = restore(directory, tmp_path / "data", "--until", "%.3f" % moment)
    assert refused.returncode == EXIT_START and "clock went back" in refused.stderr, refused
    without, taken = re.findall(r"--before (\d+)", refused.stderr)
    assert [position(restore(directory, tmp_path / index, "--before", index))[1] for index in (without, taken)] == [states[0][1], states[1][1]]


@pytest.mark.skipif(runs_under_sanitizer(), reason="libfaketime and sanitizers both want to be loaded first")
def test_writes_keep_their_times_if_the_clock_is_set_before_they_are_archived(tmp_path):
    directory, clock = tmp_path / "archive", Clock(0)
    with Cluster(1, configure=clock.configure) as cluster:
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_backups()
            archive.wait_for_entry(write(cluster, "INCR", "n")[0])
        wanted = write(cluster, "INCR", "n")
        time.sleep(0.2)
        moment = time.time()
        time.sleep(0.2)
        write(cluster, "FLUSHALL")
        clock.set(30)
        wait_until(lambda: "clock-set" in cluster.nodes[0].last_log(), 10, "the node to follow its clock")
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_entry(write(cluster, "INCR", "n")[0])
    assert position(restore(directory, tmp_path / "data", "--until", "%.3f" % moment)) == wanted


def test_verify_reads_an_archive_and_knows_packed_backups(cluster, tmp_path):
    directory = tmp_path / "archive"
    with Archive(cluster.nodes, directory) as archive:
        last = [wait_until_claimed(archive, cluster) for _ in range(4)][-1]
    sound = kvcli(cluster.nodes, "verify", directory)
    assert sound.returncode == OK and "to entry %d " % last[0] in sound.stdout, sound
    gone, damaged = files(directory, "log")[-3:-1]
    os.remove(gone)
    flip(damaged, -1)
    unsound = kvcli(cluster.nodes, "verify", directory)
    assert unsound.returncode == SERVER_ERROR and damaged in unsound.stdout and "from %d to %d are missing" % span(gone) in unsound.stdout
    assert kvcli(cluster.nodes, "verify", tmp_path).returncode == SERVER_ERROR
    for path in files(directory, "log"):
        os.remove(path)
    assert kvcli(cluster.nodes, "backup", directory / "backup-20400101T000000Z.kvd").returncode == OK
    assert "to %d are missing" % last[0] in kvcli(cluster.nodes, "verify", directory).stdout
    with open(files(directory, "backup")[0], "rb") as backup:
        (tmp_path / "night.gz").write_bytes(gzip.compress(backup.read()))
    for said in kvcli(cluster.nodes, "verify", tmp_path / "night.gz"), restore(tmp_path / "night.gz", tmp_path / "data"):
        assert said.returncode != OK and "gzip -dc" in said.stderr, said


def test_a_reader_of_a_feed_hears_that_a_restore_took_its_position_back(cluster, tmp_path):
    def position_after(key):
        return node.command("SET", key, 1) and node.command("XREAD", "STREAMS", "changes", "+")[0][1][0][0]

    node = cluster.wait_for_leader()
    assert node.command("FEED", "CREATE", "changes", "PREFIX", "user:") == "OK"
    kept = position_after("user:1")
    assert kvcli([node], "backup", tmp_path / "night.kvd").returncode == OK
    taken_back = position_after("user:2")
    assert "feeds" in restore_in_place(cluster, tmp_path / "night.kvd").stdout
    new = position_after("user:3")
    assert node.command("XREAD", "STREAMS", "changes", taken_back).code == "TRIMMED"
    for start in kept, new.split(b"-")[0] + b"-0":
        assert [entry[0] for entry in node.command("XREAD", "STREAMS", "changes", start)[0][1]] == [new]


def test_nodes_that_wait_for_a_restored_one_are_told_to_join(cluster, tmp_path):
    with Archive(cluster.nodes, tmp_path) as archive:
        wait_until_claimed(archive, cluster)
    with Growing(3, 3) as new:
        open_http_ports(new)
        position(restore(tmp_path, new.node(1).directory))
        new.start()
        with Archive(new.nodes, tmp_path) as archive:
            archive.wait_for(lambda: "begins anew" in archive.text(), "the archive to follow")
        advice = "with the setting join %s:%d" % (new.node(1).bus_host, new.node(1).bus_port)
        wait_until(lambda: "Start nodes 2, 3 " + advice in kvcli(new.nodes, "status").stdout, 20, "kvcli's advice")
        wait_until(lambda: advice in json.loads(ask(new.node(2), "/status.json").text)["advice"], 20, "the node's advice")


@pytest.mark.without_tls
@pytest.mark.oldest_releases
def test_an_old_kvcli_makes_backups_while_it_can_and_is_then_told_what_to_do(cluster, tmp_path):
    def back_up(name):
        return subprocess.run([earlier.released(earlier.FOURTH_RELEASE) + "-cli", "-c", node.address, "backup", tmp_path / name],
                              capture_output=True, text=True, check=False)

    node = cluster.wait_for_leader()
    assert node.command("XADD", "events", 1, "f", "v") == b"1-0" and back_up("before").returncode == OK
    with standalone(node) as client:
        assert client.command("CONFIG", "SET", "maxmemory", "1gb") == "OK"
    refused = back_up("after")
    assert refused.returncode == SERVER_ERROR and "install kvcli" in refused.stderr, refused
    assert kvcli([node], "backup", tmp_path / "new").returncode == OK
