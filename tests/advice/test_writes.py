"""Advice for a cluster that refuses writes, or wastes space."""

import os

import pytest

from advised import Site, standalone_port
from compacting import fill_and_delete
from kvd_cluster import wait_until
from moving import Move
from small_disk import SmallDisk


def fill(site, megabytes):
    """Until writes are refused, or so much is written."""
    with site.wait_for_leader().connect() as client:
        for number in range(10 * megabytes):
            if client.command("SET", "ballast:%d" % number, os.urandom(100_000)) != "OK":
                return


@pytest.mark.ends("unpause")
@pytest.mark.parametrize("at", ["the cluster port", "a standalone port"])
def test_a_pause(site, at):
    site.run(["CLIENT", "PAUSE", 600000, "WRITE"], at=site.leader() if at == "the cluster port" else standalone_port(site.followers()[0]))
    advice = site.wait_for("unpause")
    site.run(advice.command("CLIENT"), at=site.leader() if "at the leader" in advice.text else site.followers()[0])
    site.wait_until_over(advice, 15)
    site.run(["SET", "k", "v"])


@pytest.mark.ends("finish-switch")
@pytest.mark.parametrize("way", ["kvcli switch", "kvcli import"])
def test_an_import_that_follows_a_server(site, scratch, way):
    site.run(["FLUSHALL"])
    with Move(site, scratch) as move:
        old = move.redis()
        assert old.command("SET", "old", "v") == "OK"
        with site.begin(["kvcli", "import", old.url]) as (_, output):
            advice = site.wait_for("finish-switch")
            wait_until(lambda: "Following" in output(), 60, "the import to catch up")
            site.run(advice.command(way, {"URL": old.url} if way == "kvcli switch" else {}))
            site.wait_until_over(advice)
    site.run(["SET", "k", "v"])


@pytest.mark.ends("finish-import")
@pytest.mark.parametrize("way", ["again", "abort"])
def test_an_import_that_has_stopped(site, scratch, way):
    site.run(["FLUSHALL"])
    with Move(site, scratch) as move:
        old = move.redis()
        assert old.command("DEBUG", "POPULATE", 200_000) == "OK"
        words = ["kvcli", "import", old.save()]
        with site.begin(words):
            wait_until(lambda: site.leader().status()["key_count"] > 0, 60, "the first keys", 0.005)
        advice = site.wait_for("finish-import")
        site.run(words if way == "again" else advice.command("kvcli import --"))
        site.wait_until_over(advice)
    assert way == "abort" or site.run(["DBSIZE"]) == "200000\n"


@pytest.mark.ends("lower-memory")
@pytest.mark.parametrize("way", ["remove keys", "maxmemory", "cache-databases"])
def test_too_much_data(way):
    with Site(settings={"maxmemory": "4MiB"}) as site:
        fill(site, 8)
        advice = site.wait_for("lower-memory")
        if way == "remove keys":
            site.run(["DEL", *("ballast:%d" % number for number in range(30))])
        else:
            for name, value in ({way: "64MiB"} if way == "maxmemory" else {way: 0, "maxmemory-policy": "allkeys-lru"}).items():
                site.run(["CONFIG", "SET", advice.setting(name), value], at=standalone_port(site.node(1)))
        site.wait_until_over(advice, 20)
        site.run(["SET", "k", "v"])


@pytest.mark.ends("lower-memory")
def test_a_follower_has_too_low_a_maxmemory(site):
    fill(site, 8)
    site.restart(site.followers()[0], {"maxmemory": "4MiB"})
    advice = site.wait_for("lower-memory")
    site.run(["CONFIG", "SET", advice.setting("maxmemory"), "64MiB"], at=standalone_port(site.node(1)))
    site.wait_until_over(advice, 20)


@pytest.mark.ends("free-space")
@pytest.mark.parametrize("way", ["remove keys", "free space"])
def test_a_disk_that_is_nearly_full(way):
    with SmallDisk(128) as disk, Site(settings={"disk-reserve": "8MiB", "compression": "none", "log-tail-bytes": "1MiB"}, start=False) as site:
        site.node(3).directory = os.path.join(disk.path, "data")
        site.start()
        disk.take(30 << 20)

        def grow_until_low():
            site.run(["EVAL", "for i = 1, 5 do redis.call('RPUSH', KEYS[1], ARGV[1]) end", 1, os.urandom(8).hex(), os.urandom(60_000).hex()])
            assert site.node(3).command("SAVE") == "OK"
            return "store=map" in site.node(3).log_text()

        wait_until(grow_until_low, 120, "a full disk")
        advice = site.wait_for("free-space")
        assert advice.places["node"] == "3"
        if way == "remove keys":
            site.run(["FLUSHALL"])
        else:
            disk.give_back()
        site.wait_until_over(advice)


@pytest.mark.ends("free-space-for-checkpoint")
def test_a_follower_that_has_used_up_its_reserve():
    with SmallDisk(128) as disk, Site(settings={"disk-reserve": "8MiB"}, start=False) as site:
        site.node(3).directory = os.path.join(disk.path, "data")
        site.start()
        disk.take(0)
        with site.wait_for_leader().connect() as client:
            assert client.command("SET", "original", os.urandom(300_000)) == "OK"

        def copy(number):  # a full leader hands over
            return site.wait_for_leader().command("COPY", "original", "{original}%d" % number, "REPLACE") == 1

        for number in range(60):
            wait_until(lambda: copy(number), 20, "a copy")
        advice = site.wait_for("free-space-for-checkpoint")
        assert advice.places["node"] == "3"
        disk.give_back()
        site.wait_until_over(advice)


@pytest.mark.ends("compact")
def test_files_that_are_mostly_empty():
    with Site() as site:
        fill_and_delete(site.leader(), 1000, 100_000)
        site.wait_until_equal()
        assert all(node.command("SAVE") == "OK" for node in site.nodes)
        advice = site.wait_for("compact")
        site.run(advice.command("kvcli"))
        site.wait_until_over(advice)
