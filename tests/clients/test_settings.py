"""CONFIG SET as applications use it: for settings of kvd, and for what they expect of Redis."""

import pytest

from kvd_cluster import Cluster, wait_until

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")


def test_settings_change_while_a_node_runs():
    with Cluster(size=1) as cluster:
        node = cluster.wait_for_leader()
        host, port = node.address.rsplit(":", 1)
        client = redis.Redis(host, int(port))
        assert client.config_set("log-level", "debug") and client.config_get("log-level") == {"log-level": "debug"}
        assert "event=setting-changed" in node.log_text() and "name=log-level value=debug" in node.log_text()
        assert client.config_set("maxclients", 2) and client.config_get("max-clients") == {"max-clients": "2"}
        with node.connect() as second, node.connect() as third:
            assert second.command("PING") == "PONG"
            assert "max number of clients" in third.command("PING")
        assert client.config_set("max-clients", 100)
        wait_until(lambda: client.info("clients")["maxclients"] == 100, 5, "the new limit")
        for name, value in client.config_get("*").items():
            assert client.config_set(name, value), "what is in force can be set"
        with pytest.raises(redis.ResponseError, match="can't set immutable config.*restart"):
            client.config_set("election-timeout", "2s")


def test_applications_may_ask_for_what_is_so():
    """As Spring, Sidekiq and others do at their start."""
    with Cluster(size=1) as cluster:
        host, port = cluster.wait_for_leader().address.rsplit(":", 1)
        client = redis.Redis(host, int(port))
        assert client.config_set("appendonly", "yes") and client.config_set("maxmemory-policy", "noeviction")
        assert client.config_get("notify-keyspace-events") == {"notify-keyspace-events": ""}
        assert client.config_set("notify-keyspace-events", "Ex")
        assert client.config_get("notify-keyspace-events") == {"notify-keyspace-events": "xE"}
        with pytest.raises(redis.ResponseError):
            client.config_rewrite()
