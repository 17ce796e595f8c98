"""A damaged node keeps its files until they can be replaced, says what it waits for, and draws no clients meanwhile."""

import contextlib
import os
import re
import shutil
import time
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


def flip_at_once(nodes, text_of):
    for node in nodes:
        node.pause()
    for node in nodes:
        flip(node, "map-1", text_of(node))
    for node in nodes:
        node.resume()


def damage_log(node):
    node.kill9()
    flip(node, "log", b"hard_state")
    node.start()


@pytest.mark.parametrize("text", [stored_part_of, lambda number: b"kkey:%d\x01\x01" % number], ids=["value", "name"])
def test_three_nodes_with_different_damaged_keys_keep_their_files_and_serve_the_others(text):
    with Cluster(3, {**SETTINGS, "disk-reserve": "1MiB"}, plain=True) as cluster:
        fill(cluster)
        before = [files_of(node) for node in cluster.nodes]
        flip_at_once(cluster.nodes, lambda node: text(50 * node.id))
        for _ in range(2):
            wait_for_state(cluster.nodes, "no-copy")
            for node in cluster.nodes:
                with standalone(node) as client:
                    # No search for z passes a damaged name. One for k does, once a checkpoint has stored it.
                    assert client.pipeline([("SET", "z", node.id), ("GET", "key:7")]) == ["OK", value_of(7).encode()]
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


def grow_with_automatic_ids(cluster):
    first, *others = cluster.nodes
    cluster.start()
    for count, node in enumerate(others, 2):
        node.settings.update({"id": "auto", "join": f"{first.bus_host}:{first.bus_port}"})
        node.start()
        cluster.wait_for_voters(*range(1, count + 1))
    fill(cluster)
    for node in cluster.nodes:
        node.kill9()
    shutil.rmtree(first.directory)
    return first, others


def test_a_waiting_node_joins_no_other_cluster():
    with Growing(3, 1, NO_SCRUB) as cluster:
        first, others = grow_with_automatic_ids(cluster)
        before = [files_of(node) for node in others]
        for node in others:
            damage_log(node)
        first.start()  # with an empty disk, it forms a new cluster
        wait_until(lambda: all("another cluster" in (node.status() or {}).get("damage", "") for node in others), 60, "the refusal")
        assert [files_of(node) for node in others] == before and first.log_text().count("joining-node-added") == 2


def test_a_node_that_no_longer_knows_its_cluster_never_deletes_its_files_for_another_one():
    with Growing(3, 1, NO_SCRUB) as cluster:
        first, (node, _) = grow_with_automatic_ids(cluster)
        log = Path(node.directory, "log", "data.mdb")
        log.write_bytes(log.read_bytes()[:8192].ljust(log.stat().st_size, b"\0"))
        node.start()
        first.start()
        wait_until(lambda: "old-files-kept" in node.log_text(), 60, "the end of its repair")
        node.kill9()
        (folder,) = Path(node.directory, "set-aside").iterdir()
        assert stored_part_of(77) in (folder / "map-1" / "data.mdb").read_bytes()


def damage_running(cluster, text):
    flip_at_once(cluster.nodes, lambda node: text)
    wait_until(lambda: all(node.status()["damage"] for node in cluster.nodes), 60, "the verdict")
    if len(cluster.nodes) > 1:
        wait_for_state(cluster.nodes, "no-copy")
    wait_until(lambda: all(node.command("GET", "key:7") == value_of(7).encode() for node in cluster.nodes if node is cluster.find_leader()), 60, "service")


@pytest.mark.parametrize("count", [1, 3])
def test_a_read_of_a_damaged_key_behind_a_write_fails_alone(count):
    with Cluster(count, {**SETTINGS, "disk-reserve": "1MiB"}, plain=True) as cluster:
        fill(cluster)
        damage_running(cluster, stored_part_of(77))
        reads = [[("GET", "key:77")], [("XREAD", "BLOCK", 10, "STREAMS", "key:77", 0)], [("MULTI",), ("GET", "key:77"), ("EXEC",)]]
        with Gateway(cluster) as gateway:
            for connect in [gateway.connect] + [lambda node=node: standalone(node) for node in cluster.nodes]:
                for read in reads:
                    with connect() as client:
                        replies = client.pipeline([("SET", "k", 1), *read, ("INCR", "k"), ("GET", "key:7")])
                    assert "is damaged on this node's disk" in replies[-3], replies
                    assert [replies[0], *replies[-2:]] == ["OK", 2, value_of(7).encode()]
        assert not any("starting-again" in node.log_text() for node in cluster.nodes)


def test_a_node_that_stopped_for_a_read_serves_again_when_the_others_prove_damaged_too():
    with Cluster(3, NO_SCRUB, plain=True) as cluster:
        fill(cluster)
        leader = cluster.wait_for_leader()
        for node in cluster.nodes:
            flip(node, "map-1", stored_part_of(77))
        time.sleep(0.5)  # right after a page fault, reads take no place in the log
        with standalone(leader) as client:
            client.send_raw(b"SET k 1\r\nGET key:77\r\n")
            wait_for_state(cluster.nodes, "no-copy")

        def serves(node):
            with contextlib.suppress(OSError, ConnectionLost), standalone(node) as client:
                return client.command("GET", "k") == b"1"

        wait_until(lambda: all(map(serves, cluster.nodes)), 60, "the sound keys at all nodes")


def test_a_damaged_queue_is_shown_as_such_and_ends_no_node():
    with Cluster(1, {**SETTINGS, "queues": "q, sound", "compression": "none"}, plain=True, configure=open_http_ports) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("RPUSH", "q", "queue-item-1") == node.command("RPUSH", "sound", "x") == 1
        fill(cluster)
        damage_running(cluster, b"queue-item-1")
        for _ in range(4):
            assert re.findall(rb"key=(\w+),length=(\d)", node.command("INFO", "queues")) == [(b"sound", b"1")]
            metrics = ask(node, "/metrics").text
            assert 'key="sound"' in metrics and 'key="q"' not in metrics
        assert [queue["type"] for queue in ask(node, "/status.json").json()["queues"]] == ["damaged", "list"]
        assert "starting-again" not in node.log_text()


def test_other_keys_expire_beside_a_damaged_key_with_a_time_to_live():
    with Cluster(1, SETTINGS, plain=True) as cluster:
        fill(cluster)
        node = cluster.node(1)
        assert node.command("EXPIRE", "key:77", 86400) == 1 and node.command("SAVE") == "OK"
        node.kill9()
        flip(node, "map-1", stored_part_of(77))
        node.start()
        wait_until(lambda: (node.status() or {}).get("damage") and node.command("SET", "other", 1, "PX", 100) == "OK", 60, "service")
        wait_until(lambda: node.status()["key_count"] == 200, 60, "the purge")
        assert node.command("GET", "key:78") == value_of(78).encode() and node.command("DBSIZE") == 200


def test_the_last_sound_data_file_is_not_given_up_to_leaders_that_cannot_send_a_copy():
    with Cluster(3, {**SETTINGS, "log-tail-bytes": "1MiB", "disk-reserve": "1MiB"}, plain=True) as cluster:
        fill(cluster, 3_000_000)
        leader = cluster.wait_for_leader()
        wait_until(lambda: leader.command("INCR", "n") and all(node.status()["first_index"] > 1 for node in cluster.nodes), 60, "shorter logs")
        *damaged, sound = cluster.nodes
        sound.kill9()
        flip_at_once(damaged, lambda node: stored_part_of(50 * node.id))
        wait_for_state(damaged, "no-copy")
        before = files_of(sound)
        damage_log(sound)
        wait_until(lambda: "cannot send a copy" in (sound.status() or {}).get("damage", ""), 60, "the leader's answer")
        moves = sum(node.log_text().count("handing-over") for node in damaged)
        backup = kvcli(damaged, "backup", f"{cluster.directory}/backup.kvd")
        assert backup.returncode != 0 and "kvd salvage" in backup.stderr, backup.stderr
        assert files_of(sound) == before and sum(node.log_text().count("handing-over") for node in damaged) == moves


def test_a_node_that_has_joined_knows_that_it_is_not_alone_without_the_setting_join():
    with Growing(3, 1, NO_SCRUB) as cluster:
        _, (node, _) = grow_with_automatic_ids(cluster)
        del node.settings["join"]
        node.settings["id"] = 2
        damage_log(node)
        wait_for_state([node], "waiting")
