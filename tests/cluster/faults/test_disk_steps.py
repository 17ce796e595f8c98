"""Deletions on a full disk go in steps whose checkpoints fit, and what a refused write has reserved goes back to the disk."""

import os
import re
import time
from random import Random

import pytest

import earlier
from false_clock import Clock
from full_disks import GAPS, NO_ROOM, TOO_MUCH, Data, cluster_on_small_disks, restart_all, take_new_data, try_one_full_disk
from kvcli import Started, kvcli
from kvd_cluster import standalone, wait_until
from resp import ErrorReply
from small_disk import why_not

REASON = why_not()
pytestmark = pytest.mark.skipif(REASON is not None, reason=f"full disks: {REASON}")

SMALL = {"disk-reserve": "4MiB"}
MEGABYTES = 40


def fill(cluster):
    """Returns the data, and its numbers in a random order."""
    data = Data("string", 900, Random(1))
    with standalone(cluster.nodes[0]) as client:
        data.fill(client, 0.5)
    for disk in cluster.disks:
        disk.take(0)
    return data, Random(2).sample(range(data.count), data.count)


@pytest.mark.parametrize("seed, size", [(1, 1), (2, 1), (3, 3)])
def test_deletions_never_stall_and_make_room(seed, size):
    try_one_full_disk(seed, size, MEGABYTES, "4MiB", value_sizes=(900, 3000))


@pytest.mark.parametrize("way", ["pipeline", "transaction", "script"])
def test_gaps_in_a_stream_leave_the_room_for_a_way_out(way):
    with cluster_on_small_disks(1, MEGABYTES, SMALL) as cluster, standalone(cluster.nodes[0]) as client:
        data = Data("stream", 200, Random(1))
        data.fill(client, 0.5)
        errors = []
        for first in range(0, data.count - 1000, 1000):
            errors = [reply for reply in client.pipeline(data.remove(way, range(first, first + 1000, 20), 0)) if isinstance(reply, ErrorReply)]
            if errors:
                break
        assert errors and GAPS in errors[0]
        data.delete(client, "range", range(data.count * 8 // 10), 3000)
        take_new_data(cluster, 2)
        assert client.command("XDEL", "all", data.name(data.count - 2)) == 1


def test_what_cannot_fit_is_refused_as_a_whole_at_any_node():
    with cluster_on_small_disks(3, MEGABYTES, SMALL) as cluster:
        data, numbers = fill(cluster)
        for node in cluster.nodes:
            with standalone(node) as client:
                for way in ("one command", "transaction", "script"):
                    reply = client.pipeline(data.remove(way, numbers[:data.count // 2], 0))[-1]
                    assert reply.code == "OOM" and TOO_MUCH in reply, reply
                assert data.left(client) == data.count
        with standalone(cluster.followers()[0]) as client:  # what counts is measured, and not guessed
            assert client.command("DEL", *range(20_000), data.name(0)) == 1
            assert client.command("BLPOP", *range(1000), 0.01) is None
            assert client.command("FLUSHALL") == "OK"
        take_new_data(cluster, 2)


@pytest.mark.parametrize("way, help", [("pipeline", None), ("one command", "free space"), ("one command", "FLUSHALL")])
def test_a_node_that_the_last_release_left_stuck_gets_out(way, help):
    """Only one entry that is too large by itself needs help."""
    with cluster_on_small_disks(1, MEGABYTES, {**SMALL, "entry-bytes": "8KiB"}, earlier.released(earlier.LAST_RELEASE)) as cluster:
        node, (data, numbers) = cluster.node(1), fill(cluster)
        third = data.count // 3  # most pages are copied, and few become free
        with standalone(node) as client:
            data.delete(client, way, numbers[:third], third)
            assert client.command("SAVE") != "OK"
        node.binary = None
        restart_all(cluster)
        with standalone(node) as client:
            assert data.left(client) == data.count - third
            if help:
                said = wait_until(lambda: re.search(r"until (\d+) bytes are freed", kvcli([node], "status").stdout), 20, "the status to say it")
                assert int(said[1]) < 2 * MEGABYTES << 20
            if help == "free space":
                cluster.disks[0].grow(MEGABYTES + (int(said[1]) >> 20) + 1)
            elif help:
                assert client.command(help) == "OK"
            wait_until(lambda: client.command("SAVE") == "OK", 20, "a checkpoint")
            data.delete(client, "pipeline", numbers[third:data.count * 9 // 10] if help != "FLUSHALL" else [], 10_000)
        take_new_data(cluster, 2)


def test_scattered_fields_that_expired_during_a_stop_go_in_steps():
    due_ms = int(time.time() * 1000) + 3600_000

    class Fields(Data):
        def add(self, number):
            expiry = ("PXAT", due_ms + number * 7919 % 1000) if number % 3 == 0 else ()
            return "HSETEX", "all", *expiry, "FIELDS", 1, self.name(number), self.value(number)

    with cluster_on_small_disks(1, MEGABYTES, SMALL) as cluster:
        node, data = cluster.node(1), Fields("hash", 900, Random(1))
        with standalone(node) as client:
            data.fill(client, 0.5)
        cluster.disks[0].take(0)
        Clock(7200).configure(cluster)
        restart_all(cluster)
        wait_until(lambda: node.command("HLEN", "all") == data.count * 2 // 3, 20, "the fields to expire")
        time.sleep(1)  # for the last purges
        wait_until(lambda: node.command("SAVE") == "OK", 20, "a checkpoint")


def test_expiry_does_not_take_an_entry_for_each_few_milliseconds():
    """It would fall behind for good where a commit takes longer than those."""
    due_ms = int(time.time() * 1000) + 3600_000
    with cluster_on_small_disks(1, MEGABYTES, SMALL) as cluster:
        node = cluster.node(1)
        with standalone(node) as client:
            assert set(client.pipeline([("SET", number, "v", "PXAT", due_ms + 10 * number) for number in range(2000)])) == {"OK"}
            Data("list", 900, Random(1)).fill(client, 0.5)
        cluster.disks[0].take(0)
        before = node.status()["commit_index"]
        Clock(7200).configure(cluster)
        restart_all(cluster)
        wait_until(lambda: node.command("INFO", "keyspace").count(b"keys=1,") == 1, 20, "the keys to be removed")
        assert node.status()["commit_index"] - before < 400


def test_deletions_go_on_while_a_backup_keeps_old_pages(tmp_path):
    with cluster_on_small_disks(1, MEGABYTES, {**SMALL, "snapshot-rate": "64KiB"}) as cluster:
        node, (data, numbers) = cluster.node(1), fill(cluster)
        with Started([node], "backup", tmp_path / "backup"), standalone(node) as client:
            wait_until(lambda: any(path.stat().st_size for path in tmp_path.iterdir()), 20, "the backup to begin")
            data.delete(client, "pipeline", numbers[:data.count * 9 // 10], 500)
            assert "nearly filled the disk" in node.log_text()
        take_new_data(cluster, 2)


def test_deletions_go_on_while_a_member_is_down():
    """The log has no room for all that this member lacks."""
    with cluster_on_small_disks(3, MEGABYTES, {**SMALL, "election-timeout": "1s"}) as cluster:
        data, numbers = fill(cluster)
        cluster.followers()[0].kill9()
        with standalone(cluster.wait_for_leader()) as client:
            for number in numbers[:1500]:
                assert client.command("DEL", data.name(number), *(b"%0499d" % n for n in range(20))) == 1


def test_a_large_value_is_taken_or_leaves_the_disk_as_it_was():
    with cluster_on_small_disks(1, 100, {"disk-reserve": "8MiB"}) as cluster:
        node, disk = cluster.node(1), cluster.disks[0]
        assert node.command("SET", "k", "v") == "OK"
        free = disk.free_bytes()
        assert NO_ROOM in node.command("SET", "large", os.urandom(70 << 20))
        assert disk.free_bytes() == free
        assert node.command("SET", "large", os.urandom(40 << 20)) == "OK"


def test_what_was_reserved_in_vain_goes_back_to_the_disk():
    """A node reserves for the worst case, which is three times what these values take."""
    with cluster_on_small_disks(1, 200, {"disk-reserve": "4MiB", "checkpoint-idle": "1h"}) as cluster:
        node, disk = cluster.node(1), cluster.disks[0]
        assert node.command("SET", "large", os.urandom(10 << 20)) == "OK"
        wait_until(lambda: node.status()["map_room_bytes"] > 20 << 20, 20, "the reservation")
        disk.take(0)
        reserved = os.path.getsize(path := node.directory + "/map-1/data.mdb")
        with standalone(node) as client:  # more than the log has room for
            wait_until(lambda: NO_ROOM in client.pipeline([("SET", "k", os.urandom(100_000))] * 100)[-1], 20, "a refusal")
        wait_until(lambda: os.path.getsize(path) < reserved - (8 << 20), 20, "the room to go back")
        assert node.command("STRLEN", "large") == 10 << 20
        take_new_data(cluster, 1)
