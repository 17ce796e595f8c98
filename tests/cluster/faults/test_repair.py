"""A node whose files are damaged repairs itself. test_damage.py has what happens with `self-repair no`."""

import os
import time
from pathlib import Path

import pytest

from data_damage import SETTINGS, change_memory, flip, stored_part_of, value_of
from disk_faults import PAGE, is_whole, try_one_fault
from gateways import Gateway
from kvcli import kvcli
from kvd_cluster import EXIT_CORRUPT, Cluster, rounds, run_kvd, runs_under_sanitizer, standalone, wait_until
from resp import ErrorReply

NO_SCRUB = {"scrub-rate": 0, "disk-reserve": "1MiB"}
VALUE = value_of(77).encode()
APPEND = "return redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or '') .. '!')"


@pytest.fixture
def cluster():
    with Cluster(3, NO_SCRUB, plain=True) as made:
        yield filled(made)


def filled(cluster):
    with cluster.wait_for_leader().connect() as client:
        client.pipeline([("SET", f"key:{i}", value_of(i)) for i in range(200)])
    cluster.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in cluster.nodes)
    return cluster


def maps_of(node):
    return sorted(path.name for path in Path(node.directory).glob("map-*"))


def hide_key(node, number=77):
    """A bit of its name flips, only in the table of the data."""
    flip(node, maps_of(node)[0], b"kkey:%d\x01\x01" % number)


def wait_for_repair(cluster, node, count=1):
    wait_until(lambda: node.log_text().count("event=repaired ") == count and is_whole(cluster), 60, "the repair")
    wait_until(lambda: len(maps_of(node)) == 1 and not Path(node.directory, "damaged").exists(), 30, "the old files to go")
    cluster.wait_until_equal()
    assert node.status()["recent_repairs"] == count


def wait_for_state(node, state):
    wait_until(lambda: (node.status() or {}).get("repair") == state, 60, state)


@pytest.mark.tls
@pytest.mark.parametrize("leads", [True, False])
def test_a_read_that_meets_damage_waits_and_gets_its_answer(cluster, leads):
    node = cluster.wait_for_leader() if leads else cluster.followers()[0]
    before = node.status()
    hide_key(node)
    with standalone(node) as client:
        assert client.command("GET", "key:77") == VALUE
    wait_for_repair(cluster, node)
    after = node.status()
    assert (after["disk_id"], after["role"]) == (before["disk_id"], "follower")


@pytest.mark.tsan
def test_a_script_that_meets_damage_runs_once_at_a_healthy_node(cluster):
    leader = cluster.wait_for_leader()
    hide_key(leader)
    with standalone(leader) as client:
        assert client.pipeline([("EVAL", APPEND, 1, "key:77"), ("GET", "key:77")]) == ["OK", VALUE + b"!"]
    wait_for_repair(cluster, leader)


def test_a_gateway_does_not_wait_for_a_slow_repair():
    with Cluster(3, {**NO_SCRUB, "snapshot-rate": "64KiB"}) as cluster:
        leader = cluster.wait_for_leader()
        assert leader.command("SET", "ballast", "x" * 4_000_000) == "OK"
        with Gateway(filled(cluster)) as gateway, gateway.connect() as client:
            hide_key(leader)
            assert client.command("GET", "key:77") == VALUE
            assert "gets its data from a healthy node" in " ".join(kvcli(cluster.nodes, "status").stdout.split())


def test_a_write_that_meets_damage_is_answered_through_a_gateway(cluster):
    leader = cluster.wait_for_leader()
    with Gateway(cluster) as gateway, gateway.connect() as client:
        hide_key(leader)
        assert client.command("APPEND", "key:77", "!") == len(VALUE) + 1
        wait_for_repair(cluster, leader)
    assert leader.read("GET", "key:77") == VALUE + b"!"


@pytest.mark.parametrize("leads", [True, False])
def test_a_write_that_meets_damage_closes_no_connection(cluster, leads):
    node = cluster.wait_for_leader() if leads else cluster.followers()[0]
    with standalone(node) as writer, standalone(node) as worker:
        worker.send("BLPOP", "jobs", 0)
        wait_until(lambda: b"blocked_clients:1" in writer.command("INFO", "clients"), 30, "the worker")
        hide_key(node)
        assert writer.command("GETSET", "key:77", "new").code == "UNKNOWN"
        assert writer.pipeline([("GET", "key:77"), ("RPUSH", "jobs", "job")]) == [b"new", 1]
        assert worker.read_reply() == [b"jobs", b"job"]
    wait_for_repair(cluster, node)


def test_a_script_whose_writes_meet_damage_at_a_follower_has_its_reply(cluster):
    node = cluster.followers()[0]
    hide_key(node)
    with standalone(node) as client:
        replies = client.pipeline([("EVAL", "return redis.call('APPEND', 'key:77', '!')", 0), *[("GET", "key:77")] * 3])
    assert replies == [len(VALUE) + 1, *[VALUE + b"!"] * 3]
    wait_for_repair(cluster, node)


@pytest.mark.parametrize("leads", [True, False])
def test_reads_that_meet_damage_behind_a_write_get_their_answers(cluster, leads):
    node = cluster.wait_for_leader() if leads else cluster.followers()[0]
    items = [b"item %030d" % i for i in range(300)]
    items[150] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ"  # compression leaves it as it is
    with standalone(node) as client:
        assert client.pipeline([("RPUSH", "list", *items), ("SAVE",)]) == [300, "OK"]
        flip(node, "map-1", items[150])
        time.sleep(0.5)  # right after a page fault, reads take no place in the log
        replies = client.pipeline([("INCR", "n"), ("LINDEX", "list", 150), ("GET", "n"), ("SELECT", 1), ("GET", "n")])
    assert replies == [1, items[150], b"1", "OK", None]
    wait_for_repair(cluster, node)


def test_an_exec_with_select_whose_outcome_is_unknown_ends_its_connection(cluster):
    node = cluster.wait_for_leader()
    hide_key(node)
    with standalone(node) as client:
        replies = client.pipeline([("MULTI",), ("GETSET", "key:77", "new"), ("SELECT", 1), ("EXEC",)])
        assert replies[-1].code == "UNKNOWN" and client.read_until_closed() == b""


def test_a_checkpoint_that_meets_damage_closes_no_connection(cluster):
    node = cluster.wait_for_leader()
    with standalone(node) as client:
        assert client.command("SET", "key:77", "new") == "OK"
        with Path(node.directory, "map-1", "data.mdb").open("r+b") as file:
            file.seek(file.read().index(b"kkey:77\x01\x01") // PAGE * PAGE)
            file.write(bytes(PAGE))
        assert client.pipeline([("SAVE",), ("GET", "key:77")]) == ["OK", b"new"]
    wait_for_repair(cluster, node)


@pytest.mark.parametrize("folder", ["map-1", "log"])
def test_what_the_scrub_finds_is_repaired_under_the_same_id(folder):
    with Cluster(3, SETTINGS) as cluster:
        node = filled(cluster).followers()[0]
        node.terminate()
        node.wait_exit()
        node.start()
        cluster.wait_until_equal()
        flip(node, folder, stored_part_of(77))
        wait_for_repair(cluster, node)
        assert node.status()["node_id"] == node.id and node.read("GET", "key:77") == VALUE


def test_a_node_whose_digest_differs_from_that_of_a_majority_gets_their_data(cluster):
    if runs_under_sanitizer():
        pytest.skip("a sanitizer has too much memory to search")
    leader, node = cluster.wait_for_leader(), cluster.followers()[0]
    node.known_digest = cluster.wait_until_equal()["digest"]
    change_memory(node)
    with leader.connect() as client:
        for _ in range(4100):  # digests are compared at each 4,096th entry
            client.command("INCR", "n")
    wait_for_repair(cluster, node)
    assert leader.status()["digest_differs"] == ""


def test_a_node_needs_no_supervisor_after_a_crash_over_its_file(cluster):
    if runs_under_sanitizer():
        pytest.skip("a sanitizer looks after the signal itself")
    node = cluster.followers()[0]
    os.truncate(Path(node.directory, "map-1", "data.mdb"), 8192)
    assert cluster.wait_for_leader().command("APPEND", "key:77", "!") == len(VALUE) + 1
    wait_for_repair(cluster, node)
    assert "SIGBUS" in node.log_text() and Path(f"/proc/{node.process.pid}/comm").read_text() == "kvd\n"


@pytest.mark.tls
def test_a_node_with_a_damaged_log_comes_back_as_a_new_member_and_keeps_its_settings(cluster):
    node = cluster.wait_for_leader()
    node.kill9()
    flip(node, "log", b"hard_state")
    node.start()
    wait_for_repair(cluster, node)
    node.kill9()
    node.start()
    wait_until(lambda: is_whole(cluster), 60, "the node")
    assert node.status()["node_id"] == 4 and node.read("GET", "key:77") == VALUE
    node.kill9()
    assert run_kvd("force-new-cluster", "--accept-data-loss", *node.arguments()[1:]).returncode == 0


def test_two_nodes_with_damage_in_different_keys_lose_nothing(cluster):
    nodes = [cluster.wait_for_leader(), cluster.followers()[0]]
    with standalone(nodes[0]) as first, standalone(nodes[1]) as second:
        for node, client, number in zip(nodes, (first, second), (77, 133)):
            hide_key(node, number)
            client.send("GET", f"key:{number}")
        assert [first.read_reply(), second.read_reply()] == [VALUE, value_of(133).encode()]
    for node in nodes:
        wait_for_repair(cluster, node)


def test_without_a_healthy_copy_nothing_is_served_or_overwritten_and_the_status_says_so(cluster):
    for node in cluster.nodes:
        node.kill9()
        flip(node, "map-1", b"meta\x01\0\0\0")
    files = [Path(node.directory, "map-1", "data.mdb") for node in cluster.nodes]
    before = [file.read_bytes().rstrip(b"\0") for file in files]
    for node in cluster.nodes:
        node.start()
    for node in cluster.nodes:
        wait_for_state(node, "no-copy")
    with standalone(cluster.nodes[0]) as client:
        assert all(isinstance(reply, ErrorReply) for reply in client.pipeline([("GET", "key:1"), ("RAFT", "LOG", 1), ("RAFT", "BACKUP")]))
    assert "restore a backup" in " ".join(kvcli(cluster.nodes, "status").stdout.split())
    assert [file.read_bytes().rstrip(b"\0") for file in files] == before


def test_a_node_gives_up_on_a_disk_that_goes_on_failing(cluster):
    node = cluster.followers()[0]
    with standalone(node) as client:
        for count in (1, 2, 3):
            hide_key(node)
            assert client.command("GET", "key:77") == VALUE
            wait_for_repair(cluster, node, count)
        hide_key(node)
        client.send("GET", "key:77")
        assert node.wait_exit() == EXIT_CORRUPT and "its disk is failing" in node.last_log()
        assert client.read_until_closed() == b""
    node.start()
    assert node.wait_exit() == EXIT_CORRUPT
    assert run_kvd("force-new-cluster", *node.arguments()[1:]).returncode == EXIT_CORRUPT


def test_a_node_keeps_a_damaged_log_while_the_cluster_needs_its_vote():
    with Cluster(3, SETTINGS) as cluster:
        leader, (node, away) = filled(cluster).wait_for_leader(), cluster.followers()
        away.kill9()
        flip(node, "log", b"hard_state")
        wait_until(lambda: node.status()["damage"], 30, "the scrub")
        found_ms = node.status()["uptime_ms"]
        wait_until(lambda: node.status()["uptime_ms"] > found_ms + 3500, 30, "the time that it waits in any case")
        assert leader.command("SET", "k", "v") == "OK"
        away.start()
        wait_for_repair(cluster, node)


def test_a_healthy_node_that_is_behind_is_enough(cluster):
    leader, (node, behind) = cluster.wait_for_leader(), cluster.followers()
    node.kill9()
    node.start({"follower-reads": "stale"})
    cluster.wait_until_equal()
    behind.kill9()
    assert leader.command("SET", "k", "v") == "OK"
    wait_until(lambda: node.read("GET", "k") == b"v", 30, "the write")
    leader.kill9()
    hide_key(node)
    assert node.read("GET", "key:77").code in ("CLUSTERDOWN", "MOVED")
    behind.start()
    wait_until(lambda: "event=repaired " in node.log_text(), 60, "the repair")
    assert cluster.wait_for_leader().command("MGET", "k", "key:77") == [b"v", VALUE]


@pytest.mark.parametrize("folder, text, state", [("log", b"hard_state", "waiting"), ("map-1", b"meta\x01\0\0\0", "no-copy")])
def test_a_node_that_has_lost_its_users_with_its_files_lets_nobody_in(cluster, folder, text, state):
    node = cluster.wait_for_leader()
    assert node.command("ACL", "SETUSER", "default", "resetpass", ">secret") == "OK"
    for one in cluster.nodes:
        one.kill9()
    flip(node, folder, text)
    node.start()
    wait_for_state(node, state)
    with node.connect() as client:
        replies = client.pipeline([("CLIENT", "LIST"), ("CONFIG", "GET", "*"), ("GET", "key:1"), ("AUTH", "secret")])
    assert [reply.code for reply in replies] == ["CLUSTERDOWN"] * 4


def test_a_node_that_is_alone_keeps_its_damaged_files_and_exits():
    with Cluster(1, NO_SCRUB, start=False) as cluster:
        node = cluster.node(1)
        node.settings["bus-listen"] = f"127.0.0.1:{node.bus_port}"
        node.start()
        filled(cluster)
        node.kill9()
        flip(node, "log", b"hard_state")
        node.start()
        assert node.wait_exit() == EXIT_CORRUPT and "restore a backup" in node.last_log() and maps_of(node) == ["map-1"]


def lose_last_record(node):
    node.kill9()
    journal = next(path for path in Path(node.directory, "log").glob("journal-*") if b"the last write" in path.read_bytes())
    flip(node, "log", b"the last write", journal.name)


@pytest.mark.parametrize("holder_returns", [True, False])
def test_a_node_in_doubt_about_its_last_record_waits_for_all_or_for_an_operator(cluster, holder_returns):
    holder, (doubter, away) = cluster.wait_for_leader(), cluster.followers()
    away.kill9()
    assert holder.command("SET", "k", "the last write") == "OK"
    holder.kill9()
    lose_last_record(doubter)
    doubter.start()
    away.start()
    wait_until(lambda: all("pre-candidate" in node.last_log() for node in (doubter, away)), 60, "both to stand for election")
    assert cluster.find_leader() is None and "RAFT TRUST" in " ".join(kvcli([away, doubter], "status").stdout.split())
    if holder_returns:
        holder.start()
    else:
        assert doubter.command("RAFT", "TRUST") == "OK"
    assert cluster.wait_for_leader().command("GET", "k") == (b"the last write" if holder_returns else None)
    wait_for_state(doubter, "none")


def test_a_node_that_has_lost_a_confirmed_write_comes_back_as_a_new_member(cluster):
    leader, node = cluster.wait_for_leader(), cluster.followers()[0]
    assert leader.command("SET", "k", "the last write") == "OK"
    wait_until(lambda: f"match={leader.status()['last_index']}," in leader.status()[f"member_{node.id}"], 30, "its confirmation")
    lose_last_record(node)
    node.start()
    wait_for_repair(cluster, node)
    assert node.status()["node_id"] == 4 and node.read("GET", "k") == b"the last write"


def test_nodes_whose_last_records_are_all_torn_go_on_by_themselves(cluster):
    assert cluster.wait_for_leader().command("SET", "k", "the last write") == "OK"
    wait_until(lambda: len({node.status()["durable_index"] for node in cluster.nodes}) == 1, 30, "all disks")
    for node in cluster.nodes:
        node.pause()
    for node in cluster.nodes:
        lose_last_record(node)
    for node in cluster.nodes:
        node.start()
    wait_until(lambda: is_whole(cluster), 60, "a leader")
    assert all("log-in-doubt" in node.last_log() for node in cluster.nodes)


@pytest.mark.parametrize("seed", range(rounds(3)))
def test_a_random_fault(seed):
    """tests/proofs has 300."""
    try_one_fault(seed)
