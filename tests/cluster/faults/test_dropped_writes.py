"""test_dropped_writes.py: a write that no follower has read does not run after an outage, if its client has left."""

import time

import pytest
from kvd_cluster import PATIENCE, Cluster, wait_until

TIMEOUT_SECONDS = 2 * PATIENCE
SETTINGS = {"election-timeout": "%dms" % (TIMEOUT_SECONDS * 1000)}
MIB = 1 << 20


def leave_writes_behind(leader, values):
    """Each value has a client that leaves when the leader has logged the writes and stepped down."""
    committed = leader.status()["commit_index"]
    clients = [leader.connect() for _ in values]
    for number, (client, value) in enumerate(zip(clients, values)):
        client.send("SET", "dropped:%d" % number, value)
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
        for node in cluster.followers():
            node.kill9()
        leave_writes_behind(leader, ["x"])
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
        for node in followers:
            node.pause()
        frozen_at = time.monotonic()
        leave_writes_behind(leader, values)
        time.sleep(max(0.2, frozen_at + 1.1 * TIMEOUT_SECONDS - time.monotonic()))
        for node in followers:
            node.resume()
        expect_only_kept(cluster)
