"""Pitfall 27: bits that flip in the files of a node, while it runs or while it is down, are found and named; the others go
on, and what is altered is not served."""

import collections
import os
import pathlib
import re
import shutil
import struct
import threading
from random import Random

import pytest

from data_damage import SETTINGS as SCRUBBED, fill, flip, stored_part_of, value_of
from growing import Growing
from kvcli import SERVER_ERROR, kvcli
from kvd_cluster import EXIT_CORRUPT, STEADY, Cluster, rounds, run_kvd, runs_under_sanitizer, wait_until
from resp import ConnectionLost, ErrorReply

NO_REPAIR = {"self-repair": "no"}  # see test_repair.py
SETTINGS = {**SCRUBBED, **NO_REPAIR}


def damage_meta_record(victim):
    """In what lies on the disk, LMDB's leaf: the record's name, then its form and what follows."""
    flip(victim, "map-1", b"meta" + struct.pack("<I", 1))


def overwrite_head(victim):
    with open(os.path.join(victim.directory, "map-1", "data.mdb"), "r+b") as file:
        file.write(b"x" * 8192)


def damage_journal(victim):
    flip(victim, "log", value_of(77).encode(), "journal-1")


def stop_in_order(node):
    """Then all that the log's journal had is in data.mdb."""
    node.terminate()
    assert node.wait_exit() == 0


def put_old_log_back_without_its_journal(victim):
    """Both have got further since."""
    path = os.path.join(victim.directory, "log", "data.mdb")
    shutil.copy(path, path + ".old")
    victim.start()
    victim.cluster.wait_until_equal()
    victim.kill9()
    os.rename(path + ".old", path)


def put_old_log_back(victim):
    """The map has got further since."""
    path = os.path.join(victim.directory, "log", "data.mdb")
    victim.start()
    victim.cluster.wait_until_equal()
    stop_in_order(victim)
    shutil.copy(path, path + ".old")
    victim.start()
    leader = victim.cluster.wait_for_leader()
    for number in range(10):
        assert leader.command("SET", "later:%d" % number, "1") == "OK"
    last = leader.status()["last_index"]
    wait_until(lambda: (victim.status() or {}).get("map_durable_index", 0) >= last, 60, "a checkpoint")
    victim.kill9()
    os.rename(path + ".old", path)


def wait_for_damage(node, words):
    wait_until(lambda: (node.status() or {}).get("damage"), 60, "the damage to be found")
    assert words in node.status()["damage"]
    assert "damage-found" in node.last_log() and words in node.last_log()


@pytest.mark.parametrize("running", [True, False])
@pytest.mark.parametrize("folder", ["map-1", "log"])
def test_pitfall_27_a_flipped_bit_is_found_and_named(folder, running):
    with Cluster(3, SETTINGS) as cluster:
        fill(cluster)
        node = cluster.followers()[0]
        stop_in_order(node)
        if running:
            node.start()
            cluster.wait_until_equal()
        flip(node, folder, stored_part_of(77))
        if not running:
            node.start()
        wait_for_damage(node, "the key with hash" if folder == "map-1" else "log entry")
        others = [other for other in cluster.nodes if other is not node]
        assert all(other.status()["damage"] == "" for other in others)
        seen = kvcli(cluster.nodes, "status")
        assert seen.returncode == SERVER_ERROR and "kvcli replace %d " % node.id in seen.stdout, seen
        # The cluster serves all of it, and the node all but what is altered.
        leader = cluster.wait_for_leader()
        assert leader.command("GET", "key:77") == value_of(77).encode()
        assert node.read("GET", "key:78") == value_of(78).encode()
        if folder == "map-1":
            try:
                reply = node.read("GET", "key:77")
                assert isinstance(reply, ErrorReply), reply
            except ConnectionLost:
                pass
            assert node.wait_exit() == EXIT_CORRUPT
            assert "wrong checksum" in node.last_log()
        assert leader.command("SET", "after", "1") == "OK"


@pytest.mark.parametrize("damage, words", [
    (damage_meta_record, 'the record "meta" is damaged'),
    (overwrite_head, "not an LMDB file"),
    (damage_journal, "is missing or damaged, and others follow it"),
    (put_old_log_back, "the map has applied entry"),
    (put_old_log_back_without_its_journal, "is not the journal that belongs to this log"),
])
def test_damage_that_is_found_at_the_start_is_told_from_a_start_that_may_be_tried_again(damage, words):
    """Code 6 and what it is, each time: systemd does not start the node again."""
    with Cluster(3, SETTINGS) as cluster:
        fill(cluster)
        victim = cluster.followers()[0]
        victim.kill9()
        damage(victim)
        for _ in range(2):
            victim.start()
            assert victim.wait_exit() == EXIT_CORRUPT, victim.last_log()
            assert words in victim.last_log()
        assert cluster.wait_for_leader().command("GET", "key:77") == value_of(77).encode()


@pytest.mark.parametrize("running", [True, False])
def test_a_file_that_was_cut_short_is_damage(running):
    """LMDB reads what it has mapped, where nothing is and no call fails; or what the reserve made longer again."""
    if runs_under_sanitizer():
        pytest.skip("a sanitizer looks after the signal itself")
    with Cluster(3, SETTINGS) as cluster:
        fill(cluster)
        victim = cluster.followers()[0]
        if not running:
            victim.kill9()
        os.truncate(os.path.join(victim.directory, "map-1", "data.mdb"), 8192)  # the two heads
        if not running:
            victim.start()
        assert victim.wait_exit() == EXIT_CORRUPT, victim.last_log()
        assert re.search(r"cannot be read \(SIGBUS\)|Keep the directory for inspection", victim.last_log())
        assert cluster.wait_for_leader().command("GET", "key:77") == value_of(77).encode()


def force_new_cluster(directory):
    return run_kvd("force-new-cluster", "--data", directory)


def test_force_new_cluster_takes_an_unused_log_beside_data_for_damage():
    with Cluster(3, SETTINGS) as cluster, Cluster(3, start=False) as unformed:
        fill(cluster)
        victim, new = cluster.node(1), unformed.node(1)
        new.start()
        wait_until(new.status, 60, "the node to answer")
        victim.kill9()
        new.kill9()
        assert "belongs to no cluster" in force_new_cluster(new.directory).stderr
        shutil.rmtree(os.path.join(victim.directory, "log"))
        shutil.copytree(os.path.join(new.directory, "log"), os.path.join(victim.directory, "log"))
        result = force_new_cluster(victim.directory)
        assert result.returncode == EXIT_CORRUPT and "the map has applied entry" in result.stderr, result


def journals_of(node):
    return {path.name: path.read_bytes() for path in pathlib.Path(node.directory, "log").glob("journal*")}


@pytest.mark.parametrize("lose", [lambda path: os.truncate(path, 0), os.remove], ids=["emptied", "removed"])
def test_a_log_that_has_lost_its_tables_keeps_its_journals(lose):
    """Before a checkpoint they hold the node's only copy of each write. They count again when the file is put back."""
    with Cluster(3, {**STEADY, **NO_REPAIR}) as cluster:
        victim = cluster.wait_for_leader()
        assert victim.command("SET", "k", "v") == "OK"
        for node in cluster.nodes:
            node.kill9()
        tables = pathlib.Path(victim.directory, "log", "data.mdb")
        journals, content = journals_of(victim), tables.read_bytes()
        assert journals
        lose(tables)
        result = force_new_cluster(victim.directory)
        assert journals_of(victim) == journals
        assert result.returncode != 0 and "nothing was ever written" not in result.stderr and "kvcli replace" not in result.stderr
        victim.start()
        assert victim.wait_exit() == EXIT_CORRUPT and journals_of(victim) == journals
        tables.write_bytes(content)
        victim.start()
        next(node for node in cluster.nodes if node is not victim).start()
        assert cluster.wait_for_leader().command("GET", "k") == b"v"


def test_force_new_cluster_takes_a_lost_log_for_damage_also_before_a_checkpoint():
    with Cluster(3, {**STEADY, **NO_REPAIR}) as cluster:
        victim = cluster.wait_for_leader()
        assert victim.command("SET", "k", "v") == "OK"
        victim.kill9()
        shutil.rmtree(os.path.join(victim.directory, "log"))
        victim.start()  # it is refused, and leaves an empty log
        assert victim.wait_exit() != 0
        result = force_new_cluster(victim.directory)
        assert result.returncode == EXIT_CORRUPT and "another surviving node" in result.stderr, result


def copy_slowly(source, target, random, pause):
    """Files of different moments, and parts of them: what `cp -r` gives of a running node, only worse."""
    for place, _, names in os.walk(source):
        into = os.path.join(target, os.path.relpath(place, source))
        os.makedirs(into, exist_ok=True)
        for name in random.sample(names, len(names)):
            if name == "admin.sock":
                continue
            try:
                with open(os.path.join(place, name), "rb") as file, open(os.path.join(into, name), "wb") as copy:
                    size = os.fstat(file.fileno()).st_size
                    copy.truncate(size)
                    step = max(size // random.choice([1, 3, 10]) // 4096 * 4096, 4096)
                    for at in random.sample(range(0, size, step), len(range(0, size, step))):
                        file.seek(at)
                        copy.seek(at)
                        copy.write(file.read(min(step, size - at)))
                        pause()
            except FileNotFoundError:
                pass  # the node has removed it


def test_a_copy_of_a_running_nodes_directory_serves_or_is_damaged(scratch):
    """Never an assertion, nor a signal."""
    if runs_under_sanitizer():
        pytest.skip("a sanitizer looks after the signal itself")
    settings = {"checkpoint-log-bytes": "1MiB", "log-tail-bytes": "2MiB", "disk-reserve": "1MiB", "checkpoint-idle": "100ms"}
    random = Random(1)
    stopping = threading.Event()
    ends = collections.Counter()

    def write(node, number):
        choose = Random(number)
        with node.connect() as connection:
            while not stopping.is_set():
                connection.pipeline([("SET", "k%d" % choose.randrange(3000), b"v" * choose.choice([3, 300, 5000]))
                                     for _ in range(20)])

    def await_checkpoint():
        before = node.status()["map_durable_index"]
        wait_until(lambda: node.status()["map_durable_index"] > before, 60, "a checkpoint")

    with Cluster(1, settings) as cluster:
        node = cluster.wait_for_leader()
        writers = [threading.Thread(target=write, args=(node, number)) for number in range(2)]
        for writer in writers:
            writer.start()
        try:
            for number in range(rounds(15)):
                copy = os.path.join(scratch, "copy-%d" % number)
                # Only a checkpoint during the copy damages it, and a quick copy may meet none.
                copy_slowly(node.directory, copy, random, await_checkpoint if number % 5 == 0 else lambda: None)
                result = force_new_cluster(copy)
                ends[result.returncode] += 1
                # A node alone has no majority to lose: it says so when everything could be opened and read.
                assert result.returncode == EXIT_CORRUPT or "the only voter" in result.stderr, result
                shutil.rmtree(copy)
        finally:
            stopping.set()
            for writer in writers:
                writer.join()
    assert ends[EXIT_CORRUPT] > 0, ends


def test_pitfall_27_a_leader_whose_map_is_damaged_is_replaced_by_one_command():
    """Its snapshot breaks off at what is damaged: another one leads then, and sends what it could not."""
    with Growing(4, 3, {**SETTINGS, "log-tail-bytes": "1MiB", "checkpoint-log-bytes": "64KiB"}) as cluster:
        cluster.start()
        leader = cluster.leader()
        with leader.connect() as connection:
            for number in range(4000):
                assert connection.command("SET", "key:%d" % number, value_of(number)) == "OK"
        wait_until(lambda: leader.status()["first_index"] > 100, 60, "the log to be cut short")
        wait_until(lambda: all(node.status()["map_durable_index"] >= 3000 for node in cluster.nodes[:3]), 60,
                   "checkpoints")
        flip(leader, "map-1", stored_part_of(77))
        new = cluster.node(4)
        cluster.tell("REPLACE", leader.id, 4, "%s:%d" % (new.bus_host, new.bus_port))
        cluster.join(new, next(node for node in cluster.nodes[:3] if node is not leader))
        cluster.wait_for_voters(*(node.id for node in cluster.nodes if node is not leader))
        cluster.expect_removed(leader)
        assert new.read("GET", "key:77") == value_of(77).encode()
        cluster.wait_until_equal()


def test_a_sound_cluster_is_scrubbed_under_load_and_nothing_is_found():
    with Cluster(3, {**SETTINGS, "checkpoint-log-bytes": "64KiB"}) as cluster:
        leader = cluster.wait_for_leader()
        before = [node.status()["scrubs_total"] for node in cluster.nodes]
        with leader.connect() as connection:
            for number in range(4000):
                connection.command("SET", "key:%d" % (number * 7919 % 500), value_of(number)[:number % 700])
        wait_until(lambda: all(node.status()["scrubs_total"] > count + 2 for node, count in zip(cluster.nodes, before)),
                   60, "some passes")
        assert all(node.status()["damage"] == "" for node in cluster.nodes)
        cluster.wait_until_equal()
