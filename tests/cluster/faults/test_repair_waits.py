"""A damaged node keeps its files until they can be replaced, says what it waits for, and draws no clients meanwhile."""

import os
import re
import shutil
from pathlib import Path

import pytest

from data_damage import SETTINGS, flip, stored_part_of, value_of
from disk_faults import is_whole
from gateways import Gateway
from growing import Growing
from http_port import ask, open_http_ports
from kvcli import kvcli
from kvd_cluster import EXIT_CORRUPT, Cluster, standalone, wait_until
from resp import ConnectionLost
from small_disk import SmallDisk, why_not

NO_SCRUB = {"scrub-rate": 0, "disk-reserve": "1MiB"}


def fill(cluster, ballast_bytes=0):
    with cluster.wait_for_leader().connect() as client:
        client.pipeline([("SET", f"key:{i}", value_of(i)) for i in range(200)])
        client.pipeline([("SET", f"ballast:{i}", os.urandom(100_000)) for i in range(ballast_bytes // 100_000)])
    cluster.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in cluster.running)


def state_of(node):
    return (node.status() or {}).get("repair")


def wait_for_state(nodes, state):
    wait_until(lambda: all(state_of(node) == state for node in nodes), 60, state)


def status_text(nodes):
    return " ".join(kvcli(nodes, "status").stdout.split())


def files_of(node):
    """Each file of log and map, by its inode."""
    return {path: path.stat().st_ino for path in Path(node.directory).glob("[lm]*/data.mdb")}


def damage_log(node):
    node.kill9()
    flip(node, "log", b"hard_state")
    node.start()


@pytest.mark.parametrize("text", [stored_part_of, lambda number: b"kkey:%d\x01\x01" % number], ids=["value", "name"])
def test_three_nodes_with_different_damaged_keys_keep_their_files_and_serve_the_others(text):
    with Cluster(3, {**SETTINGS, "disk-reserve": "1MiB"}, plain=True) as cluster:
        fill(cluster)
        before = [files_of(node) for node in cluster.nodes]
        for node in cluster.nodes:
            node.pause()
        for node in cluster.nodes:
            flip(node, "map-1", text(50 * node.id))
        for node in cluster.nodes:
            node.resume()
        for _ in range(2):
            wait_for_state(cluster.nodes, "no-copy")
            for node in cluster.nodes:
                with standalone(node) as client:
                    assert client.pipeline([("SET", "k", node.id), ("GET", "key:7")]) == ["OK", value_of(7).encode()]
                    assert "is damaged on this node's disk" in client.command("GET", f"key:{50 * node.id}")
            with Gateway(cluster) as gateway, gateway.connect() as client:
                assert client.command("GET", "key:7") == value_of(7).encode()
            assert "kvd salvage" in status_text(cluster.nodes)
            cluster.restart_all()
        assert [files_of(node) for node in cluster.nodes] == before


def test_a_lone_node_that_cannot_apply_a_write_names_the_way_out():
    with Cluster(1, NO_SCRUB) as cluster:
        fill(cluster)
        node = cluster.node(1)
        node.kill9()
        flip(node, "map-1", stored_part_of(77))
        node.start()
        assert "is damaged on this node's disk" in cluster.wait_for_leader().command("GET", "key:77")
        assert node.command("GET", "key:78") == value_of(78).encode()
        with node.connect() as client:
            client.send("DEL", "key:77")
            assert node.wait_exit() == EXIT_CORRUPT
        node.start()
        assert node.wait_exit() == EXIT_CORRUPT
        assert "kvd salvage FILE" in node.last_log() and "other members" not in node.last_log()


def test_logs_stay_in_place_and_are_used_again_if_no_majority_is_left_without_them():
    with Cluster(3, NO_SCRUB) as cluster:
        fill(cluster)
        damaged = cluster.nodes[:2]
        before = [files_of(node) for node in damaged]
        for node in cluster.nodes:
            node.kill9()
        sound = Path(damaged[0].directory, "log", "data.mdb").read_bytes()
        for node in damaged:
            flip(node, "log", b"hard_state")
        for node in cluster.nodes:
            node.start()
        wait_for_state(damaged, "waiting")
        wait_until(lambda: all("not added yet: no leader is known" in node.status()["damage"] for node in damaged), 60, "an answer")
        assert "keeps its files until a leader has a majority without it" in status_text(cluster.nodes)
        assert cluster.find_leader() is None and [files_of(node) for node in damaged] == before
        damaged[0].kill9()
        Path(damaged[0].directory, "log", "data.mdb").write_bytes(sound)
        damaged[0].start()
        wait_until(lambda: is_whole(cluster), 60, "the other one's repair")
        assert [node.status()["node_id"] for node in cluster.nodes] == [1, 4, 3]
        assert files_of(damaged[0]) == before[0] and not Path(damaged[0].directory, "rejoin").exists()


def test_two_of_five_nodes_give_up_their_logs_one_after_the_other():
    with Cluster(5, {**NO_SCRUB, "snapshot-rate": "1MiB", "log-tail-bytes": "1MiB"}) as cluster:
        fill(cluster, 3_000_000)
        leader = cluster.wait_for_leader()
        wait_until(lambda: leader.command("INCR", "n") and leader.status()["first_index"] > 1, 60, "a shorter log")
        for node in cluster.followers()[:2]:
            damage_log(node)
        wait_until(lambda: leader.log_text().count("event=learner-promoted") == 2 and is_whole(cluster), 120, "both repairs")
        assert re.findall("event=(joining-node-added|learner-promoted)", leader.log_text()) == ["joining-node-added", "learner-promoted"] * 2


def test_a_node_that_has_lost_writes_remembers_that_when_the_others_are_gone():
    with Cluster(3, NO_SCRUB) as cluster:
        leader, (node, other) = cluster.wait_for_leader(), cluster.followers()
        node.kill9()
        shutil.copytree(node.directory, node.directory + ".old", ignore=shutil.ignore_patterns("*.sock"))
        node.start()
        fill(cluster)
        wait_until(lambda: f"match={leader.status()['last_index']}," in leader.status()[f"member_{node.id}"], 30, "its confirmation")
        assert "has lost" not in leader.log_text()
        node.kill9()
        other.kill9()
        shutil.rmtree(node.directory)
        os.rename(node.directory + ".old", node.directory)
        before = files_of(node)
        node.start()
        wait_for_state([node], "waiting")
        leader.kill9()
        node.kill9()
        node.start()
        wait_for_state([node], "waiting")
        assert "lost writes" in node.status()["damage"] and files_of(node) == before


def test_a_node_with_id_auto_rejoins_when_the_node_in_its_settings_is_gone():
    with Growing(4, 1, NO_SCRUB) as cluster:
        first, *others = cluster.nodes
        cluster.start()
        for count, node in enumerate(others, 2):
            node.settings.update({"id": "auto", "join": f"{first.bus_host}:{first.bus_port}"})
            node.start()
            cluster.wait_for_voters(*range(1, count + 1))
        cluster.tell("REMOVE", 1)
        cluster.expect_removed(first)
        cluster.wait_for_voters(2, 3, 4)
        others[2].kill9()
        damage_log(others[0])
        wait_for_state(others[:1], "waiting")
        for asked in (others[1:2], others):
            said = status_text(asked)
            assert "node 2 has a damaged log" in said and "no leader: 1 of 3 nodes are up" in said, said
        others[2].start()
        cluster.wait_for_voters(3, 4, 5)


@pytest.mark.without_tls
def test_a_long_repair_sends_clients_to_other_nodes():
    with Cluster(3, {**NO_SCRUB, "snapshot-rate": "64KiB", "command-timeout": "2s"}, plain=True, configure=open_http_ports) as cluster:
        fill(cluster, 4_000_000)
        leader, (node, healthy) = cluster.wait_for_leader(), cluster.followers()

        def replicas():
            with standalone(leader) as client:
                return {int(fields[fields.index(b"port") + 1]) for fields in client.command("SENTINEL", "REPLICAS", "mymaster")}

        flip(node, "map-1", stored_part_of(77))
        with standalone(node) as client:
            assert client.command("GET", "key:77").code == "CLUSTERDOWN" and client.read_until_closed() == b""
        with pytest.raises(ConnectionLost):
            standalone(node)
        assert state_of(node) == "copying" and [ask(one, "/ready").code for one in (node, healthy)] == [503, 200]
        assert node.plain_port not in replicas()


@pytest.mark.skipif(why_not() is not None, reason=f"no small disk: {why_not()}")
def test_a_node_without_room_for_a_copy_serves_and_says_so_until_there_is_room():
    with SmallDisk(128) as disk, Cluster(3, NO_SCRUB, plain=True, start=False) as cluster:
        node = cluster.node(3)
        node.directory = os.path.join(disk.path, "data")
        cluster.start()
        fill(cluster, 10_000_000)
        disk.take(5 << 20)
        flip(node, "map-1", stored_part_of(77))
        with standalone(node) as client:
            assert "is damaged on this node's disk" in client.command("GET", "key:77")
            assert client.command("GET", "key:78") == value_of(78).encode()
        assert state_of(node) == "no-room" and "no room for a new copy" in status_text(cluster.nodes)
        disk.give_back()
        wait_until(lambda: "event=repaired" in node.log_text(), 60, "the repair")
        assert node.read("GET", "key:77") == value_of(77).encode()
