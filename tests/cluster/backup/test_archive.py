"""kvcli archive follows real clusters, and kvd restore brings back a moment of them."""

import os
import re
import shutil
import signal
import time
from datetime import datetime, timedelta, timezone

import pytest

import earlier
from archive_damage import flip
from archives import Archive, MixedLoad, archived_until, files, find, position, restore, span, state, write
from false_clock import Clock
from gateways import Gateway
from growing import Growing
from http_port import open_http_ports
from kvcli import DENIED, OK, SERVER_ERROR, USAGE, kvcli
from kvd_cluster import EXIT_CORRUPT, EXIT_START, EXIT_USAGE, STEADY, Cluster, kvd_binary, resident_bytes, runs_under_sanitizer, wait_until
from left_behind import SHORT_LOG, fill
from upgrades import pretender, restart_with


@pytest.mark.tls
@pytest.mark.tsan
def test_a_flushall_is_undone_after_three_failovers(tmp_path):
    directory, states = tmp_path / "archive", []
    with Growing(4, 3) as cluster:
        cluster.start()
        with MixedLoad(cluster.addresses()[:3]).start() as load:
            load.wait_for_rounds(30)
            for number in range(3):
                with Archive(cluster.nodes[:3], directory) as archive:  # which is killed each time
                    archive.wait_for_backups()
                    leader = wait_until(cluster.leader, 40, "a leader")
                    leader.kill9()
                    load.wait_for_rounds(30)
                    leader.start()
                    states.append(state(wait_until(cluster.leader, 40, "a leader")))
                    archive.wait_for_entry(states[-1][0])
                if number == 0:
                    cluster.join(cluster.node(4), cluster.leader())
                    cluster.wait_for_voters(1, 2, 3, 4)
            with Archive(cluster.nodes, directory) as archive:
                load.wait_for_rounds(10)
                leader = wait_until(cluster.leader, 40, "a leader")
                with load.gate:
                    counter = leader.command("GET", "counter")
                    states.append(state(leader))
                    assert leader.command("FLUSHALL") == "OK"
                load.wait_for_rounds(10)
                archive.wait_for_entry(state(leader)[0])
                archive.stop()
        old_id = leader.status()["cluster_id"]
    found, = find(directory)
    assert found["command"] == "FLUSHALL" and found["entry"] > states[-1][0]
    for index, digest in states:
        assert position(restore(directory, tmp_path / str(index), "--before", index + 1)) == (index, digest)

    with Growing(2, 1) as restored:
        node = restored.node(1)
        assert position(restore(directory, node.directory, "--before", found["entry"]))[0] == found["entry"] - 1
        node.start()
        wait_until(restored.leader, 40, "a leader")
        assert node.status()["members"] == 1 and node.status()["cluster_id"] != old_id
        assert node.command("GET", "counter") == counter
        restored.join(restored.node(2), node)
        restored.wait_for_voters(1, 2)
        assert node.command("INCR", "counter") == int(counter) + 1
        restored.wait_until_equal()
        with Archive([node], directory) as archive:
            archive.wait_for(lambda: "archive: running" in kvcli([node], "status").stdout, "the archive of the restored cluster")
            last = state(node)  # the leader may add entries by itself
            archive.stop()
        assert position(restore(directory, tmp_path / "anew", "--before", last[0] + 1)) == last


@pytest.fixture(scope="module")
def history(tmp_path_factory):
    """An archive with a log file for each step, and the state after each."""
    directory, states = tmp_path_factory.mktemp("history") / "an archive [1]", {}
    with Cluster(1) as cluster, Archive(cluster.nodes, directory) as archive:
        archive.wait_for_backups()
        with cluster.wait_for_leader().connect() as connection:
            for name, *commands in (("set", ("MSET", "a", 1, "b", 2, "c", 3, "d", 4, "e", 5), ("LPUSH", "list", 1)), ("del", ("DEL", "x", "a")),
                                    ("multi", ("MULTI",), ("UNLINK", "b"), ("EXEC",)), ("pop", ("LPOP", "list")),
                                    ("script", ("EVAL", "return redis.call('getdel', 'c')", 0)),
                                    ("nested", ("MULTI",), ("EVAL", "redis.call('del', 'd')", 0), ("EXEC",)),
                                    ("once", ("ONCE", "token", 60, "EVAL", "redis.call('del', 'e')", 0)), ("value", ("HSET", "h", "f", "list")),
                                    ("flush", ("SELECT", 3), ("SET", "a", "c"), ("FLUSHDB",)), ("last", ("SET", "z", 1))):
                time.sleep(0.01)
                connection.pipeline(commands)
                states[name] = state(cluster.nodes[0])
                archive.wait_for_entry(states[name][0])
        archive.stop()
    return directory, states


def test_find_shows_deletions_newest_first(history):
    directory, states = history

    def found(*arguments):
        return [(one["entry"], one["command"], one["inside"]) for one in find(directory, *arguments)]

    flush = (states["flush"][0], "FLUSHDB", None)
    assert found() == found("-n", 3) == [flush] and found("-n", 0) == []
    assert found("a") == [flush, (states["del"][0], "DEL", None)]
    assert found("b", "-n", 0) == [(states["multi"][0], "UNLINK", None)]
    assert found("c", "-n", 0) == [(states["script"][0], "GETDEL", "a script")]
    assert found("d", "-n", 0) + found("e", "-n", 0) == [(states[name][0], "DEL", "a script") for name in ("nested", "once")]
    assert "--before ENTRY" in kvcli(["127.0.0.1:1"], "archive", directory, "--find", "a").stdout  # the newest flush may not concern it
    assert found("list", "-n", 0) == [(states["pop"][0], None, None)]
    shown = kvcli(["127.0.0.1:1"], "archive", directory, "--find").stdout
    assert "entry %d  FLUSHDB in database 3" % flush[0] in shown and "--before %d" % flush[0] in shown
    assert "No deletion from" in kvcli(["127.0.0.1:1"], "archive", directory, "--find", "never", "-n", 0).stdout
    assert kvcli(["127.0.0.1:1"], "archive", directory.parent, "--find").returncode == SERVER_ERROR


def test_until_takes_the_writes_up_to_a_time(history, tmp_path):
    directory, states = history
    moment = datetime.fromisoformat(find(directory, "a", "-n", 0)[0]["time"])
    before = (moment - timedelta(milliseconds=1)).astimezone(timezone(timedelta(hours=-3, minutes=-30)))
    assert position(restore(directory, tmp_path / "1", "--until", moment.isoformat())) == states["del"]
    assert position(restore(directory, tmp_path / "2", "--until=" + before.isoformat(" "))) == states["set"]
    assert position(restore(directory, tmp_path / "3")) == states["last"]
    for arguments, code, words in ((("--until", "2001-01-01 10:00"), EXIT_START, "begins later"),
                                   (("--until", "2201-01-01 10:00"), EXIT_START, "ends earlier"),
                                   (("--before", states["last"][0] + 2), EXIT_START, "ends earlier"),
                                   (("--until", "yesterday"), EXIT_USAGE, "--until needs"), (("--before",), EXIT_USAGE, "--before needs"),
                                   (("--before", 5, "--until", "2030-01-01 10:00"), EXIT_USAGE, "one of them")):
        refused = restore(directory, tmp_path / "none", *arguments)
        assert refused.returncode == code and words in refused.stderr and not os.path.exists(tmp_path / "none"), refused
    assert restore(files(directory, "backup")[0], tmp_path / "none", "--before", 5).returncode == EXIT_USAGE


@pytest.mark.parametrize("harm", [os.remove, lambda path: flip(path, -1), lambda path: os.truncate(path, 60), lambda path: os.truncate(path, 0)])
def test_a_missing_or_damaged_file_is_named_and_nothing_is_restored_past_it(history, tmp_path, harm):
    directory, states = shutil.copytree(history[0], tmp_path / "archive"), history[1]
    path = next(path for path in files(directory, "log") if span(path)[0] == states["del"][0] + 1)
    harm(path)
    for arguments in ((), ("--before", states["last"][0])):
        refused = restore(directory, tmp_path / "data", *arguments)
        assert refused.returncode == EXIT_CORRUPT and "log-%012d-" % span(path)[0] in refused.stderr, refused
        assert "--before %d restores" % span(path)[0] in refused.stderr
    assert position(restore(directory, tmp_path / "data", "--before", span(path)[0])) == states["del"]
    searched = kvcli(["127.0.0.1:1"], "archive", directory, "--find", "-n", 0)
    assert searched.returncode == SERVER_ERROR and "%d" % span(path)[0] in searched.stderr and "could not be searched" in searched.stdout


@pytest.mark.parametrize("at", [20, -50])
def test_a_damaged_backup_is_named(history, tmp_path, at):
    directory = shutil.copytree(history[0], tmp_path / "archive")
    backup, = files(directory, "backup")
    flip(backup, at)
    refused = restore(directory, tmp_path / "data")
    assert refused.returncode == EXIT_CORRUPT and backup in refused.stderr, refused


def test_a_stopped_archive_holds_no_log_back_and_begins_anew(tmp_path):
    directory = tmp_path / "archive"
    with Cluster(3, dict(SHORT_LOG, **STEADY)) as cluster, Archive(cluster.nodes, directory) as archive:
        archive.wait_for_backups()
        early = write(cluster, "SET", "k", 1)
        archive.wait_for_entry(early[0])
        archive.process.send_signal(signal.SIGSTOP)
        leader = cluster.wait_for_leader()
        wait_until(lambda: fill(leader, 500) or all(node.status()["first_index"] > early[0] + 10 for node in cluster.nodes), 60, "a short log")
        archive.process.send_signal(signal.SIGCONT)
        archive.wait_for_backups(2)
        late = write(cluster, "SET", "k", 2)
        archive.wait_for_entry(late[0])
        assert "no node has entry" in archive.stop()
    assert position(restore(directory, tmp_path / "early", "--before", early[0] + 1)) == early
    assert position(restore(directory, tmp_path / "late")) == late
    refused = restore(directory, tmp_path / "gap", "--before", early[0] + 10)
    assert refused.returncode == EXIT_CORRUPT and "are missing" in refused.stderr


def test_old_files_go_and_the_rest_can_be_restored(tmp_path):
    directory = tmp_path / "archive"
    directory.mkdir()
    for name in ("notes.txt", "log-1-2.kvdlog.part"):
        (directory / name).write_text("x")
    with Cluster(1, configure=open_http_ports) as cluster, Archive(cluster.nodes, directory, "--backup-every", "1s", "--keep", "1s") as archive:
        archive.wait_for_backups()
        first = files(directory, "backup")[0]
        archive.wait_for_entry(write(cluster, "INCR", "n")[0])
        first_log = files(directory, "log")[0]
        archive.wait_for(lambda: write(cluster, "INCR", "n") and not os.path.exists(first_log), "removal")
        second = kvcli(cluster.nodes, "archive", directory)
        assert second.returncode == SERVER_ERROR and "another kvcli" in second.stderr
        last, now = write(cluster, "INCR", "n"), time.time()
        archive.wait_for(lambda: archived_until(cluster.nodes[0]) > now + 0.1, "the metric")
        archive.process.kill()
        archive.end()
    assert not os.path.exists(first) and (directory / "notes.txt").exists() and not (directory / "log-1-2.kvdlog.part").exists()
    assert position(restore(directory, tmp_path / "latest")) == last
    for newer in files(directory, "backup")[1:]:
        os.remove(newer)
    assert position(restore(directory, tmp_path / "oldest")) == last


def test_one_wrong_clock_or_a_wrong_cluster_removes_nothing(tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path, "--backup-every", "1s") as archive:
            archive.wait_for(lambda: write(cluster, "INCR", "n") and len(files(tmp_path, "backup")) >= 3, "three backups")
            archive.stop()
        for day, path in enumerate(files(tmp_path, "backup"), 1):  # as if this machine's clock had been wrong
            os.rename(path, tmp_path / ("backup-200101%02dT000000Z.kvd" % day))
        before = files(tmp_path, "backup")
        with Cluster(1) as other:
            other.wait_for_leader()
            assert "another cluster" in kvcli(other.nodes, "archive", tmp_path, "--keep", "1ms").stderr
        with Archive(cluster.nodes, tmp_path, "--backup-every", "1s") as archive:
            archive.wait_for_backups(len(before) + 2)
    assert files(tmp_path, "backup")[:len(before)] == before


def test_a_node_with_a_wrong_clock_does_not_change_when_backups_are_due(tmp_path):
    with Cluster(1, configure=Clock(30 * 86400).configure) as cluster, Archive(cluster.nodes, tmp_path, "--backup-every", "1s") as archive:
        archive.wait_for_backups(2)


def test_a_node_that_hangs_is_left_after_the_timeout(tmp_path):
    with Cluster(settings=STEADY) as cluster:
        cluster.wait_until_all_follow()
        with Archive(cluster.nodes, tmp_path, "--interval", "5ms", "--timeout", "2s") as archive:
            archive.wait_for_backups()
            followed = re.findall(r"following the log of \S+:(\d+)", archive.text())
            [node] = [node for node in cluster.nodes if node.client_port == int(followed[-1])]
            node.pause()
            wait_until(lambda: archive.text().count("following the log") > len(followed), 20, "another node is followed")
            node.resume()


def test_a_stall_of_the_node_does_not_make_the_archive_look_newer():
    with Cluster(1, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as connection:
        [node], begun = cluster.nodes, time.time()
        connection.command("RAFT", "LOG", 1)
        node.pause()
        paused = time.time()
        connection.send("RAFT", "LOG", 1, 0)
        time.sleep(0.5)
        node.resume()
        assert begun - 0.1 < wait_until(lambda: archived_until(node), 20, "the metric") <= paused + 0.1


def test_an_idle_archive_gives_its_memory_back(tmp_path):
    with Cluster(1) as cluster, Archive(cluster.nodes, tmp_path, "--interval", "2s") as archive:
        def resident_mib():
            return resident_bytes(archive.process, "RssAnon") >> 20

        archive.wait_for_backups()
        with cluster.wait_for_leader().connect() as connection:
            connection.pipeline([("SET", "key", "x" * 100000)] * 500)
        archive.wait_for_entry(state(cluster.nodes[0])[0])
        archive.wait_for(lambda: resident_mib() < 30 or runs_under_sanitizer(), "the buffer is freed")


def test_an_archive_learns_of_new_members(tmp_path):
    with Growing(3, 1) as cluster:
        cluster.start()
        first = cluster.node(1)
        with Archive([first], tmp_path) as archive:
            archive.wait_for_backups()
            for number in (2, 3):
                cluster.join(cluster.node(number), first)
                cluster.wait_for_voters(*range(1, number + 1))
            for _ in range(2):
                archive.wait_for_entry(write(cluster, "INCR", "n")[0])
            first.kill9()
            archive.wait_for_entry(write(cluster, "INCR", "n")[0])


def test_large_values_users_and_writes_through_a_gateway_are_replayed(tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster, Gateway(cluster) as gateway, gateway.connect() as through:
        node = cluster.nodes[0]
        assert through.command("INCR", "n") == 1
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_backups()
            assert node.command("SET", "upload", b"u" * (20 << 20)) == "OK"
            assert node.command("EVAL", "for i = 1, 3 do redis.call('set', i, string.rep('s', 6000000)) end", 0) is None
            assert through.pipeline([("INCR", "n"), ("LPUSH", "l", "x"), ("BLPOP", "l", 0)]) == [2, 1, [b"l", b"x"]]
            last = write(cluster, "ACL", "SETUSER", "bob", "on", ">pw", "+get", "~n")
            archive.wait_for_entry(last[0])
            archive.stop()
    with Growing(1, 1) as restored:
        node = restored.node(1)
        assert position(restore(directory, node.directory, "--write-buffer-bytes", "1MiB", "--before", last[0] + 1)) == last
        node.start()
        wait_until(restored.leader, 40, "a leader")
        with node.connect() as bob:
            assert bob.pipeline([("STRLEN", "upload"), ("AUTH", "bob", "pw"), ("GET", "n")]) == [20 << 20, "OK", b"2"]


def test_an_archive_needs_its_permissions_and_sound_options(tmp_path):
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        for rights in (("+raft|status", "+dbsize", "+raft|backup"), ("+raft|status", "+dbsize", "+raft|log")):
            assert node.command("ACL", "SETUSER", "keeper", "reset", "on", ">pw", *rights) == "OK"
            refused = kvcli([node], "--user", "keeper", "-a", "pw", "archive", tmp_path)
            assert refused.returncode == DENIED and "NOPERM" in refused.stderr, refused
        assert node.command("ACL", "SETUSER", "keeper", "+raft|backup") == "OK"
        with Archive([node], tmp_path, "--user", "keeper", "-a", "pw") as archive:
            archive.wait_for_backups()
        for arguments in (("--keep", "7"), ("--keep", "soon"), ("--backup-every", "0s"), ("key",), ("-n", 1)):
            assert kvcli([node], "archive", tmp_path, *arguments).returncode == USAGE
        for words in (("LOG",), ("LOG", -1), ("LOG", "x"), ("LOG", 1, -1), ("LOG", 1, 2, 3)):
            assert node.command("RAFT", *words).code == "ERR"
        assert node.command("RAFT", "LOG", 2 ** 63 - 1, 2 ** 63 - 1)[-1] == []
        for _ in range(20):  # nobody takes the answer
            with node.connect() as connection:
                connection.send("RAFT", "LOG", 1)


@pytest.mark.without_tls
def test_an_archive_goes_on_through_upgrades_and_the_next_release_restores_it(tmp_path):
    directory = tmp_path / "archive"
    with Growing(3, 3) as cluster:
        for node in cluster.nodes:
            node.binary = earlier.released(earlier.LAST_RELEASE)
        cluster.start()
        restart_with(cluster, cluster.node(1), kvd_binary())
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_backups()
            states = [write(cluster, "SADD", "set", *range(100)), write(cluster, "SPOP", "set", 10)]
            for node in cluster.nodes[1:] + cluster.nodes[:1]:
                restart_with(cluster, node, pretender("kvd-newer"))
            wait_until(lambda: kvcli(cluster.nodes, "finalize").returncode == OK, 40, "the upgrade", interval=0.2)
            states.append(write(cluster, "SPOP", "set", 10))
            archive.wait_for_entry(states[-1][0])
            archive.stop()
    assert position(restore(directory, tmp_path / "old", "--before", states[1][0] + 1)) == states[1]
    refused = restore(directory, tmp_path / "new")
    assert refused.returncode == EXIT_START and "needs a newer kvd" in refused.stderr, refused
    assert position(restore(directory, tmp_path / "new", binary=pretender("kvd-newer"))) == states[-1]
