"""To a standalone client the cluster is one server: its clients, its rights, its caches, and what its status says."""

import contextlib
import re

import pytest

from changes import change_on_the_spot
from gateways import Gateway, lossy_gateway
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, standalone, wait_until
from resp import ConnectionLost, ErrorReply


@pytest.fixture(scope="module", name="cluster")
def fixture_cluster():
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster, node_timeout="3s") as gateway:
        cluster.gateway = gateway
        yield cluster


@pytest.fixture(name="everywhere")
def fixture_everywhere(cluster):
    """A client at each node, and one at the gateway."""
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(client) for client in (*map(standalone, cluster.nodes), cluster.gateway.connect())]


def names(text):
    return sorted(re.findall(rb" name=(\S+)", text))


def test_client_list_has_the_clients_of_all_nodes_but_not_at_a_cluster_port(cluster, everywhere):
    for number, client in enumerate(everywhere):
        assert client.command("CLIENT", "SETNAME", "worker%d" % number) == "OK"
    ids = [client.command("CLIENT", "ID") for client in everywhere]
    for client in everywhere:
        assert names(client.command("CLIENT", "LIST")) == [b"worker0", b"worker1", b"worker2", b"worker3"]
        assert names(client.command("CLIENT", "LIST", "ID", ids[0], ids[3])) == [b"worker0", b"worker3"]
        assert client.command("CLIENT", "LIST", "TYPE", "pubsub") == b""
    assert sum(len(names(node.command("CLIENT", "LIST"))) for node in cluster.nodes) == 4


@pytest.mark.parametrize("asker", range(4))
def test_unblock_and_kill_reach_all_nodes(everywhere, asker):
    client = everywhere.pop(asker)
    for other in everywhere:
        number = other.command("CLIENT", "ID")
        other.send("BLPOP", "nothing", 0)
        wait_until(lambda number=number: client.command("CLIENT", "UNBLOCK", number, "ERROR") == 1, 10, "the worker to wait")
        assert other.read_reply().code == "UNBLOCKED"
        assert [client.command("CLIENT", "KILL", "ID", number) for _ in range(2)] == [1, 0]
        assert other.read_until_closed() == b""


def test_a_silent_node_does_not_stop_client_list(cluster):
    silent, other = cluster.followers()
    silent.pause()
    try:
        with standalone(other) as client:
            assert names(client.pipeline([("CLIENT", "SETNAME", "here"), ("CLIENT", "LIST")])[1]) == [b"here"]
    finally:
        silent.resume()


def test_a_node_that_has_missed_a_password_reaches_no_clients_of_other_nodes():
    with Cluster(3, STEADY, plain=True) as cluster, standalone(cluster.wait_for_leader()) as owner:
        cluster.wait_until_all_follow()
        number, behind = owner.command("CLIENT", "ID"), cluster.followers()[0]
        behind.pause()
        assert owner.pipeline([("SET", "pad", "x" * 1000000)] * 10 + [("CONFIG", "SET", "requirepass", "secret")]) == ["OK"] * 11
        with standalone(behind) as stranger:
            stranger.send("CLIENT", "KILL", "ID", number)
            behind.resume()
            assert stranger.read_reply() != 1 and owner.command("PING") == "PONG"


def test_a_node_that_has_missed_a_password_lets_no_stranger_publish():
    with Cluster(3, STEADY, plain=True) as cluster, standalone(cluster.wait_for_leader()) as owner, standalone(cluster.wait_for_leader()) as subscriber:
        cluster.wait_until_all_follow()
        behind = cluster.followers()[0]
        subscriber.command("SUBSCRIBE", "orders")
        behind.pause()
        assert owner.pipeline([("SET", "pad", "x" * 1000000)] * 100 + [("CONFIG", "SET", "requirepass", "secret")]) == ["OK"] * 101
        with standalone(behind) as stranger, contextlib.suppress(ConnectionLost):
            behind.resume()
            wait_until(lambda: isinstance(stranger.command("PUBLISH", "orders", "forged"), ErrorReply), 30, "a refusal", 0)
        assert owner.command("PUBLISH", "orders", "true") == 1 and subscriber.read_reply()[2] == b"true"


def test_only_a_gateway_names_the_node_whose_own_setting_has_changed(cluster):
    with standalone(cluster.followers()[0]) as direct, cluster.gateway.connect() as client:
        reply = "OK on node %d only" % cluster.wait_for_leader().id
        for level in ("debug", "debug", "info"):
            assert direct.command("CONFIG", "SET", "log-level", level) == "OK"
            assert client.command("CONFIG", "SET", "log-level", level) == reply
        assert client.pipeline([("MULTI",), ("SET", "k", 1), ("CONFIG", "SET", "log-level", "info"), ("EXEC",)])[-1] == ["OK", reply]
        assert client.pipeline([("CONFIG", "SET", "maxclients", 10000), ("CONFIG", "SET", "appendonly", "yes")]) == ["OK", "OK"]


def status(cluster):
    return kvcli(cluster.nodes, "status").stdout


def test_status_names_what_differs_and_what_refuses_writes(cluster):
    follower = cluster.followers()[0]
    with cluster.gateway.connect() as client:
        assert client.command("SET", "k", "v") == "OK" and "maxmemory" not in status(cluster)
        change_on_the_spot(follower, maxmemory=1)
        assert "maxmemory differs between the nodes" in status(cluster)
        wait_until(lambda: "if it leads" in status(cluster), 10, "the follower to report that its limit is too low")
        assert "above maxmemory" not in status(cluster) and client.command("SET", "k", "w") == "OK"
        assert client.command("CONFIG", "SET", "maxmemory", 1) == "OK"
        wait_until(lambda: "make it grow get -OOM" in status(cluster) and "differs" not in status(cluster), 10, "the status")
        assert client.pipeline([("CONFIG", "SET", "maxmemory", 0), ("CLIENT", "PAUSE", 60000, "WRITE")]) == ["OK"] * 2
        assert "CLIENT PAUSE" in status(cluster)
        assert client.command("CLIENT", "UNPAUSE") == "OK"
        wait_until(lambda: "PAUSE" not in status(cluster) and "-OOM" not in status(cluster), 10, "the status")


def test_new_commands_give_old_users_no_more_data(cluster):
    with cluster.gateway.connect() as client:
        rules = ("on", "nopass", "+@all", "-raft|backup", "%R~open:*", "~feed*")
        assert client.pipeline([("ACL", "SETUSER", "old", *rules), ("AUTH", "old", "x")]) == ["OK"] * 2
        for prefix in (("PREFIX", ""), ("PREFIX", "secret:"), ("PREFIX", "op")):
            assert client.command("FEED", "CREATE", "feed", *prefix).code == "NOPERM"
        assert client.command("RAFT", "LOG", 1).code == "NOPERM"
        assert client.pipeline([("FEED", "CREATE", "feed", "PREFIX", "open:a"), ("FEED", "DROP", "feed")])[0] == "OK"


def test_a_worker_that_may_only_pop_leaves_its_job_behind(cluster):
    leader = cluster.wait_for_leader()
    assert leader.command("ACL", "SETUSER", "popper", "on", "nopass", "+blpop", "~jobs") == "OK"
    with lossy_gateway(cluster, leader) as (gateway, proxy):
        with gateway.connect() as worker:
            assert worker.command("AUTH", "popper", "x") == "OK"
            worker.send("BLPOP", "jobs", 0)
            wait_until(lambda: b"blocked_clients:1" in leader.command("INFO", "clients"), 10, "the worker to wait")
            proxy.loses_replies = True
            assert leader.command("RPUSH", "jobs", "one") == 1
            wait_until(lambda: leader.command("LLEN", "jobs") == 0, 10, "the pop")
        wait_until(lambda: proxy.cut() or leader.command("LRANGE", "jobs", 0, -1) == [b"one"], 20, "the job to come back")


def test_a_cache_at_a_follower_hears_of_a_write_before_the_reply_to_its_next_ping(cluster):
    with standalone(cluster.wait_for_leader()) as writer, standalone(cluster.followers()[0]) as reader:
        reader.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON")])
        for number in range(50):
            reader.command("GET", "price")
            assert writer.command("SET", "price", number) == "OK"
            assert reader.command("PING") == [b"invalidate", [b"price"]] and reader.read_reply() == "PONG"
