"""test_dropped_writes.py: a write that no follower has read does not run after an outage, if its client has left."""

import time

import pytest
from kvd_cluster import PATIENCE, Cluster, Node, wait_until
from resp import encode_command

TIMEOUT_SECONDS = 2 * PATIENCE
SETTINGS = {"election-timeout": "%dms" % (TIMEOUT_SECONDS * 1000)}
MIB = 1 << 20


def leave_writes_behind(leader, followers, fault, values):
    """Each value has a client that leaves when the leader has logged the writes and stepped down. Only the last byte of
    each request comes after the fault, so the leader has all of them in time."""
    clients = [leader.connect() for _ in values]
    for number, (client, value) in enumerate(zip(clients, values)):
        client.send_raw(encode_command("SET", "dropped:%d" % number, value)[:-1])
    committed = leader.status()["commit_index"]
    for node in followers:
        fault(node)
    for client in clients:
        client.send_raw(b"\n")
    wait_until(lambda: leader.status()["last_index"] > committed, 10, "an entry with the writes")
    wait_until(lambda: leader.status()["role"] != "leader", 20, "the end of the leadership")
    assert leader.status()["last_index"] == committed
    for client in clients:
        client.close()


def settled_leader(cluster):
    leader = cluster.wait_for_leader()
    assert leader.command("SET", "kept", "1") == "OK"
    cluster.wait_until_equal()
    return leader


def expect_only_kept(cluster):
    assert cluster.wait_for_leader().command("INCR", "kept") == 2
    cluster.wait_until_equal()
    assert cluster.wait_for_leader().command("KEYS", "*") == [b"kept"]


def test_a_leader_whose_followers_were_killed_drops_the_write():
    with Cluster(settings=SETTINGS) as cluster:
        leader = settled_leader(cluster)
        leave_writes_behind(leader, cluster.followers(), Node.kill9, ["x"])
        cluster.restart_all()
        expect_only_kept(cluster)
        leader.kill9()  # its disk has been overwritten, so a start does not bring the write back
        leader.start()
        cluster.wait_until_all_follow()
        cluster.wait_until_equal()
        assert leader.read("KEYS", "*") == [b"kept"]


@pytest.mark.tls
@pytest.mark.parametrize("values", [["x"], ["x" * MIB] * 12], ids=["small", "more-than-the-sockets-hold"])
def test_frozen_followers_do_not_bring_the_write_back(values):
    with Cluster(settings=SETTINGS) as cluster:
        leader = settled_leader(cluster)
        followers = cluster.followers()
        leave_writes_behind(leader, followers, Node.pause, values)
        time.sleep(TIMEOUT_SECONDS / 4)  # the leader counts from their last answer, which came before the pause
        for node in followers:
            node.resume()
        expect_only_kept(cluster)


def test_a_follower_that_stands_still_again_and_again_catches_up():
    with Cluster(settings={"election-timeout": "%dms" % (1000 * PATIENCE)}) as cluster:
        leader = settled_leader(cluster)
        slow = cluster.followers()[0]
        wanted = leader.status()["commit_index"] + 2

        def has_caught_up_between_two_pauses():
            slow.pause()
            cluster.wait_for_leader().command("INCR", "kept")
            time.sleep(1.1 * PATIENCE)
            slow.resume()
            return slow.status()["applied_index"] >= wanted

        wait_until(has_caught_up_between_two_pauses, 30, "the entries at the slow follower", interval=0)
