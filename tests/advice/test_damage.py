"""Advice for damaged nodes, and for a majority that is lost."""

import os
import re
import shutil
from pathlib import Path

import pytest

import earlier
from advised import Site, as_new, at_socket
from data_damage import SETTINGS, change_memory, flip, stored_part_of, value_of
from kvd_cluster import wait_until
from small_disk import SmallDisk

NO_SCRUB = {"scrub-rate": 0}


def fill(site, ballast_bytes=0):
    with site.wait_for_leader().connect() as client:
        client.pipeline([("SET", "key:%d" % number, value_of(number)) for number in range(200)])
        client.pipeline([("SET", "ballast:%d" % number, os.urandom(100_000)) for number in range(ballast_bytes // 100_000)])
    site.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in site.running)


def damage_data(nodes):
    for node in nodes:
        node.pause()
    for node in nodes:
        flip(node, "map-1", stored_part_of(77))
    for node in nodes:
        node.resume()


def kill(nodes):
    for node in nodes:
        node.kill9()


def expect_data(site, advice):
    site.wait_until_over(advice)
    assert site.run(["GET", "key:7"]) == value_of(7) + "\n"
    site.run(["SET", "k", "v"])


def force(site, advice, node):
    """The command first shows what would be lost, and names the option with which it goes ahead."""
    kill(site.running)
    words = advice.command("kvd force-new-cluster")
    shown = site.offline(node, words)
    done = site.offline(node, [*words, re.search(r"add (--[\w-]+)", shown.stdout + shown.stderr)[1]])
    assert done.returncode == 0, done
    site.restart(node)
    advice.source = "status"
    expect_data(site, advice)


def save_and_force(site, advice, node):
    site.run(advice.command("kvcli", {"DATA": node.directory, "FILE": "saved.kvd"}))
    site.run(["kvcli", "verify", "saved.kvd"])
    force(site, advice, node)


def restore(site, advice, node, file):
    kill(site.running)
    os.rename(node.directory, node.directory + ".damaged")
    done = site.offline(node, advice.command("kvd restore", {"FILE": file}))
    assert done.returncode == 0, done
    site.restart(node)
    advice.source = "status"
    expect_data(site, advice)


def salvage(site, advice, node):
    kill(site.running)
    file = site.path("salvaged.kvd")
    done = site.offline(node, advice.command("kvd salvage", {"FILE": file}))
    assert done.returncode in (0, 1), done
    restore(site, advice, node, file)


@pytest.mark.ends("regain-majority")
def test_a_majority_is_lost_for_good():
    with Site() as site:
        fill(site)
        left = site.followers()[0]
        kill([node for node in site.nodes if node is not left])
        save_and_force(site, site.wait_for("regain-majority", at_socket(left)), left)


@pytest.mark.ends("too-few-remember")
@pytest.mark.parametrize("way", ["newer data", "force"])
def test_too_many_nodes_have_an_older_copy(way):
    with Site(voters=2, settings={"self-repair": "no", "election-timeout": "5s"}) as site:
        fill(site)
        leader, (node,) = site.leader(), site.followers()
        newer = site.put_older_copy_back(node)
        node.start()
        node.wait_exit()
        advice = site.wait_for("too-few-remember", at_socket(leader))
        if way == "force":
            save_and_force(site, advice, leader)
        else:
            shutil.rmtree(node.directory)
            os.rename(newer, node.directory)
            node.start()
            expect_data(site, advice)


@pytest.mark.seconds(600)
@pytest.mark.ends("replace-wrong-one")
def test_two_nodes_hold_different_data():
    with Site(voters=2, spare=1, settings=NO_SCRUB) as site:
        fill(site)
        (wrong,), new = site.followers(), site.node(3)
        wrong.known_digest = site.wait_until_equal()["digest"]
        change_memory(wrong)
        with site.wait_for_leader().connect() as client:
            for _ in range(4100):  # digests are compared at each 4,096th entry
                client.command("INCR", "n")
        advice = site.wait_for("replace-wrong-one")
        site.replace(advice.command("kvcli", {"ID": wrong.id, **as_new(new)}), new)
        assert wrong.wait_exit() == 4  # it learns that it was removed
        expect_data(site, advice)


@pytest.mark.parametrize("way", ["salvage", "restore"])
@pytest.mark.parametrize("voters, row", [pytest.param(voters, row, marks=pytest.mark.ends(row))
                                         for voters, row in ((1, "salvage-only-node"), (3, "find-healthy-copy"))])
def test_no_healthy_node_is_left(voters, row, way):
    with Site(voters, settings={**SETTINGS, **({"self-repair": "no"} if voters == 1 else {})}) as site:
        fill(site)
        site.run(["kvcli", "backup", "nightly.kvd"])
        damage_data(site.nodes)
        advice = site.wait_for(row)
        if way == "salvage":
            salvage(site, advice, site.node(1))
        else:
            restore(site, advice, site.node(1), site.path("nightly.kvd"))


@pytest.mark.ends("find-healthy-copy")
def test_the_only_healthy_node_is_started():
    with Site(settings=SETTINGS) as site:
        fill(site)
        healthy = site.followers()[0]
        healthy.kill9()
        damage_data(site.running)
        advice = site.wait_for("find-healthy-copy")
        healthy.start()
        expect_data(site, advice)
        assert site.run(["GET", "key:77"]) == value_of(77) + "\n"


@pytest.mark.ends("free-space-for-repair")
def test_no_room_for_a_repair():
    with SmallDisk(128) as disk, Site(settings=SETTINGS, start=False) as site:
        site.node(3).directory = os.path.join(disk.path, "data")
        site.start()
        fill(site, 10_000_000)
        disk.take(5 << 20)
        damage_data([site.node(3)])
        advice = site.wait_for("free-space-for-repair")
        disk.give_back()
        expect_data(site, advice)


@pytest.mark.ends("trust-log")
@pytest.mark.parametrize("way", ["start all", "trust"])
def test_a_node_is_in_doubt_about_its_last_write(way):
    with Site(settings=NO_SCRUB) as site:
        fill(site)
        holder, (doubter, away) = site.leader(), site.followers()
        away.kill9()
        site.run(["SET", "k", "the last write"])
        kill([holder, doubter])
        journal = next(path for path in Path(doubter.directory, "log").glob("journal-*") if b"the last write" in path.read_bytes())
        flip(doubter, "log", b"the last write", journal.name)
        site.restart(doubter)
        site.restart(away)
        advice = site.wait_for("trust-log", at_socket(doubter))
        if way == "trust":
            site.run(advice.command("kvcli", {"DATA": doubter.directory}))
            site.wait_for_leader()
            site.run(["kvcli", "remove", holder.id])  # it is lost for good
        else:
            holder.start()
        expect_data(site, advice)


@pytest.mark.ends("find-leader-for-repair")
@pytest.mark.parametrize("way", ["start the others", "force", "salvage"])
def test_a_damaged_log_waits_for_a_leader(way):
    with Site(settings=NO_SCRUB) as site:
        fill(site)
        kill(site.nodes)
        damaged = site.node(1)
        flip(damaged, "log", b"hard_state")
        site.restart(damaged)
        advice = site.wait_for("find-leader-for-repair", at_socket(damaged))
        if way == "force":
            force(site, advice, site.node(2))
        elif way == "salvage":
            salvage(site, advice, damaged)
        else:
            site.restart_all()
            advice.source = "status"
            expect_data(site, advice)


@pytest.mark.seconds(900)
@pytest.mark.ends("find-majority-to-rejoin")
@pytest.mark.parametrize("survivor", ["a healthy node", "the node itself"])
def test_a_node_has_moved_its_files_and_no_majority_is_left(survivor):
    """Release 0.6.0 moves them without waiting for a leader. The damage then passes."""
    with Site(settings=NO_SCRUB, start=False) as site:
        for node in site.nodes:
            node.binary = earlier.released(earlier.SIXTH_RELEASE)
        site.start()
        fill(site)
        kill(site.nodes)
        moved = site.node(1)
        sound = Path(moved.directory, "log", "data.mdb").read_bytes()
        flip(moved, "log", b"hard_state")
        moved.start()
        wait_until(lambda: (moved.status() or {}).get("repair") == "rejoining", 40, "the node to give up its log")
        moved.kill9()
        next(Path(moved.directory).glob("damaged/*/log/data.mdb")).write_bytes(sound)
        for node in site.nodes:
            node.binary = None
        site.restart(moved)
        advice = site.wait_for("find-majority-to-rejoin", at_socket(moved))
        force(site, advice, site.node(2) if survivor == "a healthy node" else moved)
