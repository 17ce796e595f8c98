"""An archive finds its cluster after a restart, when the nodes that it was given are gone."""

import pathlib
import time

import pytest

from archives import Archive, files
from growing import Growing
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
