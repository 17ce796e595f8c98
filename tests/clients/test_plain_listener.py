"""The plain listener: every node is one Redis server. What happens in a failover: ../applications."""

import pytest

from kvd_cluster import Cluster

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")


@pytest.fixture(scope="module")
def plain_cluster():
    """A cluster, and a function that connects a client to a node's plain listener."""
    with Cluster(plain=True) as cluster:
        yield cluster, lambda node, **options: redis.Redis(port=node.plain_port, socket_timeout=20, **options)


def test_each_node_is_one_redis_server(plain_cluster):
    cluster, connect = plain_cluster
    clients = [connect(node) for node in cluster.nodes]
    assert [client.info("server")["redis_mode"] for client in clients] == ["standalone"] * 3
    for i in range(60):
        assert clients[i % 3].set("each:%d" % i, i)
        assert clients[(i + 1) % 3].get("each:%d" % i) == b"%d" % i
    pipe = clients[0].pipeline(transaction=False)
    for _ in range(500):
        pipe.incr("each:count")
    assert pipe.execute() == list(range(1, 501))
    with pytest.raises(redis.ResponseError, match="cluster support disabled"):
        clients[1].execute_command("CLUSTER INFO")


def test_transactions(plain_cluster):
    """At the leader and elsewhere: all or nothing, and WATCH sees what others write."""
    cluster, connect = plain_cluster
    for node in cluster.nodes:
        client, other = connect(node), connect(cluster.nodes[node.id % 3])
        client.delete("t:a", "t:b")
        with client.pipeline() as pipe:
            assert pipe.incrby("t:a", 100).set("t:b", 1).get("t:a").execute() == [100, True, b"100"]
        with client.pipeline() as pipe:
            pipe.watch("t:a")
            assert pipe.get("t:a") == b"100"
            other.set("t:a", 7)
            pipe.multi()
            pipe.set("t:b", 2)
            with pytest.raises(redis.WatchError):
                pipe.execute()
        with client.pipeline() as pipe, pytest.raises(redis.ResponseError):
            pipe.set("t:b", 3).execute_command("NOSUCH").execute()
        assert client.mget("t:a", "t:b") == [b"7", b"1"]


def test_scripts(plain_cluster):
    """EVAL, a script that redis-py registers, and redis-py's Lock, which is made of such scripts."""
    cluster, connect = plain_cluster
    for node in cluster.nodes:
        client = connect(node)
        client.delete("s:n", "s:lock")
        script = "local n = redis.call('INCRBY', KEYS[1], ARGV[1]); redis.call('EXPIRE', KEYS[1], 100); return {n, 'x'}"
        assert client.eval(script, 1, "s:n", 5) == [5, b"x"]
        registered = client.register_script(script)
        assert registered(keys=["s:n"], args=[2]) == [7, b"x"] and 0 < client.ttl("s:n") <= 100
        lock = client.lock("s:lock", timeout=30)
        assert lock.acquire(blocking=False) and not client.lock("s:lock", timeout=30).acquire(blocking=False)
        lock.release()
        assert client.get("s:lock") is None


def test_a_script_without_end_is_stopped_and_leaves_nothing(plain_cluster):
    cluster, connect = plain_cluster
    client = connect(cluster.wait_for_leader())
    client.config_set("script-timeout", "1s")
    with pytest.raises(redis.ResponseError):
        client.eval("redis.call('SET', KEYS[1], 1); while true do end", 1, "s:endless")
    client.config_set("script-timeout", "60s")
    assert client.get("s:endless") is None and client.ping()


def test_what_only_the_leader_does_is_refused_at_once_and_names_it(plain_cluster):
    """Members are changed there. A plain client of another node waited, and was told that the cluster is down."""
    cluster, connect = plain_cluster
    leader = cluster.wait_for_leader()
    for node in cluster.followers():
        with pytest.raises(redis.ResponseError, match="only the leader does this, and that is node %d" % leader.id):
            connect(node).execute_command("RAFT REMOVE", 99)
    with pytest.raises(redis.ResponseError, match="node 99 is not a member"):
        connect(leader).execute_command("RAFT REMOVE", 99)
