"""A command that crashes a node or a restore when it is tried on a draft, ahead of its turn. The bug is planted_crash.c."""

import os
import re

import pytest

import archives
from control_groups import empty_page_cache
from kvd_cluster import wait_until
from test_crashing_command import CRASHING, crashing_cluster, plain

KEYS = 1000


def fill(client):
    fields = [word for number in range(40) for word in (number, os.urandom(300))]
    client.pipeline([("HSET", "k%d" % key, *fields) for key in range(KEYS)])


def change(client, leader):
    """Returns the entry of the command whose draft crashes."""
    for first in range(0, KEYS, 10):
        client.pipeline([("HSET", "k%d" % (key * 7 % KEYS), 0, "new") for key in range(first, first + 10)])
        if first == KEYS // 2:
            client.command("HSET", "draft:1", "field", "value")
            entry = leader.status()["applied_index"]
    return entry


@pytest.fixture
def behind():
    """A follower with cold hashes, which does not run, and the entry of the command that it has yet to apply."""
    with crashing_cluster() as cluster:
        leader = cluster.wait_for_leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        with plain(leader) as client:
            fill(client)
            cluster.wait_until_equal()
            assert follower.command("SAVE") == "OK"
            follower.terminate()
            follower.wait_exit()
            entry = change(client, leader)
        empty_page_cache(follower)
        yield cluster, follower, entry


def test_the_next_start_names_the_command_and_gets_past_it(behind):
    cluster, follower, entry = behind
    follower.start()
    wait_until(lambda: not follower.running, 30, "the crash")
    assert "it was applying entry %d of the log, command number 0: hset" % entry in follower.log_text()
    empty_page_cache(follower)
    follower.start()
    cluster.wait_until_equal()
    assert re.search(r'event=died-at-command .*times=1 entry=%d number=0 command="?hset' % entry, follower.log_text())
    assert follower.running


def test_a_command_that_the_setting_names_is_not_tried(behind):
    _, follower, entry = behind
    follower.settings["skip-command"] = "%d.0:hset" % entry
    follower.start()
    wait_until(lambda: not follower.running or "waiting-to-skip" in follower.log_text(), 30, "the wait for a decision")
    assert follower.running and follower.status()["applied_index"] == entry - 1


def test_a_restore_names_the_command_and_a_way_past_it(scratch, monkeypatch):
    directory = os.path.join(scratch, "archive")
    with crashing_cluster(1, healthy=[1]) as cluster, plain(node := cluster.wait_for_leader()) as client:
        fill(client)
        archive = archives.Archive([node.address], directory)
        archive.wait_for_backups()
        entry, state = change(client, node), archives.state(node)
        archive.wait_for_entry(state[0])
        archive.stop()
    monkeypatch.setenv("PRETEND_COLD", "1")
    crashed = archives.restore(directory, os.path.join(scratch, "first"), binary=CRASHING)
    assert "it was applying entry %d of the log, command number 0: hset" % entry in crashed.stderr and "--skip-command" in crashed.stderr
    again = archives.restore(directory, os.path.join(scratch, "second"), "--skip-command", "%d.0:hset" % entry, binary=CRASHING)
    assert archives.position(again) == state
