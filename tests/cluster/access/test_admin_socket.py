"""The administrator's Unix socket, when nobody else gets far."""

import os

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from resp import ErrorReply, ReplyTimeout

KIB = 1024


@pytest.mark.tsan
def test_the_administrator_looks_and_changes_settings_without_a_majority():
    """Two of three nodes are gone. What needs no majority is answered at once; a write gets its error in time, and is
    taken again when the others are back."""
    with Cluster(settings=STEADY) as cluster:
        survivor, *others = cluster.nodes
        for node in others:
            node.kill9()
        with survivor.connect_as_administrator() as administrator:
            assert b"redis_mode:standalone" in administrator.command("INFO")
            assert b"members:3" in administrator.command("RAFT", "STATUS")
            assert administrator.command("CONFIG", "SET", "log-level", "debug") == "OK"
            assert administrator.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"]
            assert b"addr=unix-uid-" in administrator.command("CLIENT", "LIST")
            reply = administrator.command("SET", "k", "v")
            assert isinstance(reply, ErrorReply) and reply.code in ("CLUSTERDOWN", "UNKNOWN")
            cluster.restart_all()
            cluster.wait_for_leader()
            assert administrator.command("SET", "k", "v2") == "OK"


def test_writes_of_the_administrator_travel_to_the_leader_and_outlive_it():
    with Cluster(settings=STEADY) as cluster:
        leader = cluster.wait_for_leader()
        follower, _ = cluster.followers()
        with follower.connect_as_administrator() as administrator:
            assert administrator.command("INCR", "n") == 1
            leader.kill9()
            assert administrator.command("INCR", "n") == 2
            assert administrator.command("GET", "n") == b"2"


def test_clients_who_fill_the_memory_for_requests_do_not_keep_the_administrator_from_being_heard():
    """Without a majority, writes wait until pending-bytes are used up. Then nothing more is read, but from the
    administrator, who may end them."""
    patient = {"pending-bytes": "1MiB", "client-pending-bytes": "64KiB", "parking-time": "60s", "command-timeout": "60s"}
    with Cluster(settings={**STEADY, **patient}) as cluster:
        survivor, *others = cluster.nodes
        for node in others:
            node.kill9()
        waiting = [survivor.connect() for _ in range(20)]
        for connection in waiting:
            connection.send("SET", "k", "x" * 64 * KIB)
        with survivor.connect() as late, survivor.connect_as_administrator() as administrator:
            wait_until(lambda: administrator.command("CLIENT", "LIST").count(b"queued=1") >= 16, 30, "a full node")
            with pytest.raises(ReplyTimeout):
                late.command("PING", timeout=1)
            assert administrator.command("PING") == "PONG"
            assert administrator.command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes") == 21
        for connection in waiting:
            connection.close()


@pytest.mark.skipif(os.geteuid() != 0, reason="not root, who may mount")
def test_a_node_goes_on_where_a_filesystem_has_no_sockets():
    """One for message queues has none."""
    def configure(cluster):
        folder = os.path.join(cluster.directory, "no-sockets")
        os.mkdir(folder)
        for node in cluster.nodes:
            node.settings["admin-socket"] = os.path.join(folder, "admin.sock")
            node.prefix = ["unshare", "--mount", "--ipc", "sh", "-c", 'mount -t mqueue none "$0" && exec "$@"', folder]

    with Cluster(size=1, configure=configure) as cluster:
        node, = cluster.nodes
        assert node.command("PING") == "PONG"
        assert "event=admin-socket-missing" in node.log_text() and "set admin-socket to another place" in node.log_text()
