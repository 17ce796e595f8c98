"""Users that a node does not know yet when it starts."""

import pytest

from kvd_cluster import STEADY, Cluster, free_ports, wait_until
from resp import Connection


def test_strangers_change_no_settings_before_the_users_are_known():
    """A node was away when the cluster was closed, and starts alone."""
    with Cluster(settings=STEADY) as cluster:
        leader = cluster.wait_for_leader()
        away, other = cluster.followers()
        away.terminate()
        assert away.wait_exit() == 0
        with leader.connect_as_administrator() as administrator:
            assert administrator.command("ACL", "SETUSER", "default", "off") == "OK"
        leader.kill9()
        other.kill9()
        away.start()
        with away.wait_for_administrator() as administrator, away.connect() as stranger:
            assert stranger.command("CONFIG", "SET", "log-level", "error").startswith("CLUSTERDOWN The cluster is down. Without a majority")
            assert administrator.command("CONFIG", "SET", "log-level", "debug") == "OK"
            leader.start()
            other.start()
            wait_until(lambda: administrator.command("SET", "k", "v") == "OK", 40, "a leader")
            assert stranger.command("CONFIG", "SET", "log-level", "error").code == "NOAUTH"
            assert administrator.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"]


@pytest.mark.without_tls
def test_a_password_of_the_settings_sees_only_the_status_without_a_majority():
    with Cluster(3, {"command-timeout": "500ms", "parking-time": "300ms"}) as cluster:
        node, (port,) = cluster.nodes[0], free_ports(1)
        for one in cluster.nodes:
            one.kill9()
        node.settings.update({"requirepass": "old", "plain-listen": "127.0.0.1:%d" % free_ports(1)[0], "sentinel-listen": "127.0.0.1:%d" % port})
        node.start()
        wait_until(lambda: "event=started" in node.last_log(), 10, "its start")
        for address, request in (node.address, ("RAFT", "BACKUP")), ("127.0.0.1:%d" % port, ("CLIENT", "KILL", "TYPE", "normal")):
            with Connection(address) as client:
                assert client.pipeline([("AUTH", "old"), ("PING",)]) == ["OK", "PONG"] and client.command(*request).code == "CLUSTERDOWN"
