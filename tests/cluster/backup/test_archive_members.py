"""An archive finds its cluster after a restart, when the nodes that it was given are gone."""

import os
import pathlib
import signal
import time

import pytest

from archives import Archive, files, position, restore, restore_in_place, state, write
from growing import Growing
from kvd_cluster import EXIT_CORRUPT, Cluster
from successions import replace_first, stranger_at, take_over, with_standby

pytestmark = pytest.mark.without_tls


def expect_archived(archive, node, key):
    archive.wait_for(lambda: "following" in archive.text(), "a node")
    archive.wait_for(lambda: node.command("SET", key, 1) and
                     any(key.encode() in pathlib.Path(path).read_bytes() for path in files(archive.directory, "log")), key)


def expect_waiting(archive):
    archive.wait_for(lambda: "waiting for a node" in archive.text(), "it to wait")
    time.sleep(1)
    assert archive.process.poll() is None and "following" not in archive.text()


def test_it_finds_a_replaced_node_and_no_other_cluster_there(tmp_path):
    with Growing(2, 1) as cluster:
        old, new = cluster.start().nodes
        (tmp_path / "members").write_text("kvd-members 1\ncluster 12")
        with Archive([old], tmp_path) as archive:
            archive.wait_for_backups()
            assert "cut short" in archive.text()
            replace_first(cluster)
            expect_archived(archive, new, "before")
        with Archive([old], tmp_path) as archive:
            expect_archived(archive, new, "after")
            archive.stop()
        with stranger_at(old), Archive([old], tmp_path) as archive:
            expect_archived(archive, new, "beside a stranger")
            assert "stays with its own" in archive.stop()
        with Archive([old, "127.0.0.1:1"], tmp_path) as archive:
            expect_waiting(archive)
        new.kill9()
        with stranger_at(new), Archive([old], tmp_path) as archive:
            expect_waiting(archive)


def test_it_follows_a_takeover_by_a_standby_that_it_was_not_given(tmp_path):
    with with_standby() as (_, first, standby):
        with Archive([first], tmp_path) as archive:
            archive.wait_for_backups()
            archive.wait_for(lambda: "standby 127.0.0.1 %d\n" % standby.client_port in (tmp_path / "members").read_text(), "the standby")
            archive.stop()
        take_over(first, standby)
        for key in "once", "twice":
            with Archive([first], tmp_path) as archive:
                archive.wait_for(lambda: list(tmp_path.glob("until-*Z")), "a new beginning")
                archive.wait_for_backups()
                expect_archived(archive, standby, key)
                archive.stop()


def test_it_does_not_leave_its_cluster_for_a_restored_copy(tmp_path):
    directory = tmp_path / "archive"
    with Growing(2, 1) as cluster, Cluster(1, start=False) as copy:
        old, new = cluster.start().nodes
        with Archive([old], directory) as archive:
            archive.wait_for_backups()
            replace_first(cluster)
            expect_archived(archive, new, "before")
            archive.stop()
        position(restore(directory, copy.node(1).directory))
        copy.node(1).client_port = old.client_port
        copy.start()
        with Archive([old], directory) as archive:
            expect_archived(archive, new, "after")
            assert "begins anew" not in archive.stop()


def test_a_standby_that_is_left_over_does_not_keep_it_from_a_restored_cluster(tmp_path):
    with with_standby() as (_, first, standby), Cluster(1, start=False) as restored, Archive([first], tmp_path) as archive:
        archive.wait_for_backups()
        archive.wait_for(lambda: "standby 127.0.0.1 %d\n" % standby.client_port in (tmp_path / "members").read_text(), "the standby")
        first.kill9()
        position(restore(tmp_path, restored.node(1).directory))
        restored.node(1).client_port = first.client_port
        restored.start()
        archive.wait_for(lambda: "begins anew" in archive.text(), "a new beginning")


def test_a_log_without_writes_is_followed_after_a_takeover(tmp_path):
    with with_standby() as (_, first, standby):
        take_over(first, standby)
        with Archive([standby], tmp_path / "archive") as archive:
            archive.wait_for_backups()
            archive.stop()
        standby.command("SET", "k", 1)
        wanted = state(standby)
        with Archive([standby], tmp_path / "archive") as archive:
            archive.wait_for_entry(write(standby.cluster, "SET", "k", 2)[0])
            assert "cannot tell" not in archive.stop()
    assert position(restore(tmp_path / "archive", tmp_path / "data", "--before", wanted[0] + 1)) == wanted


def test_it_keeps_its_connection_until_it_has_a_write_to_compare(tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path / "first") as archive:
            archive.wait_for_entry(write(cluster, "SET", "k", 0)[0])
            archive.wait_for_backups()
            archive.stop()
        restore_in_place(cluster, tmp_path / "first")
        with Archive(cluster.nodes, tmp_path / "second", "--interval", "1s") as archive:
            archive.wait_for(lambda: "following" in archive.text(), "a node")
            time.sleep(0.1)  # it has the entries without commands, and has not asked for more
            archive.process.send_signal(signal.SIGSTOP)
            wanted = [write(cluster, "INCR", "k") for _ in range(3)]
            archive.process.send_signal(signal.SIGCONT)
            archive.wait_for_entry(wanted[-1][0])  # SIGTERM during a request would end the connection
            assert "cannot tell" not in archive.stop()
    assert position(restore(tmp_path / "second", tmp_path / "data")) == wanted[-1]


def test_a_gap_names_its_cause_and_both_sides_can_be_restored(tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        before = write(cluster, "INCR", "n")
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_backups()
        for path in files(directory, "log"):  # as if it was killed before it wrote them
            os.remove(path)
        within = [write(cluster, "INCR", "n") for _ in range(3)]
        with Archive(cluster.nodes, directory) as archive:
            archive.wait_for_backups(2)
            after = write(cluster, "INCR", "n")
            assert "because its log has not reached its newest backup" in archive.stop()
    assert position(restore(directory, tmp_path / "before", "--before", before[0] + 1)) == before
    assert restore(directory, tmp_path / "within", "--before", within[1][0] + 1).returncode == EXIT_CORRUPT
    assert position(restore(directory, tmp_path / "after")) == after
