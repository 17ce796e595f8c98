"""Users that a node does not know yet when it starts."""

from kvd_cluster import STEADY, Cluster, wait_until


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
            assert stranger.command("CONFIG", "SET", "log-level", "error") == "CLUSTERDOWN The cluster is down"
            assert administrator.command("CONFIG", "SET", "log-level", "debug") == "OK"
            leader.start()
            other.start()
            wait_until(lambda: administrator.command("SET", "k", "v") == "OK", 40, "a leader")
            assert stranger.command("CONFIG", "SET", "log-level", "error").code == "NOAUTH"
            assert administrator.command("CONFIG", "GET", "log-level") == [b"log-level", b"debug"]
