"""redis-py as Debian ships it (python3-redis): Redis and RedisCluster, unmodified, against any node and
through failovers."""

import threading
import time
import traceback

import pytest

from catching_up import wait_until_caught_up
from kvd_cluster import Cluster, rounds, wait_until

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")


def plain(node, **options):
    return redis.Redis(host=node.host, port=node.client_port, socket_timeout=10, **options)


def clustered(node, **options):
    return redis.RedisCluster(host=node.host, port=node.client_port, socket_timeout=10, **options)


def test_redis_at_the_leader(shared_cluster):
    """The plain client: strings, counters, pipelines, expiry, SCAN, INFO, CLIENT."""
    client = plain(shared_cluster.wait_for_leader())
    assert client.ping()
    assert client.set("py:k", b"\x00\xff") and client.get("py:k") == b"\x00\xff"
    assert client.set("py:k", "x", nx=True) is None
    assert client.set("py:k", "x", get=True) == b"\x00\xff"
    assert client.incr("py:n", 5) == 5 and client.decr("py:n") == 4
    assert client.append("py:s", "abc") == 3 and client.strlen("py:s") == 3
    assert client.mset({"py:a": 1, "py:b": 2}) and client.mget("py:a", "py:none", "py:b") == [b"1", None, b"2"]
    assert client.expire("py:a", 100) and 0 < client.ttl("py:a") <= 100
    assert client.persist("py:a") and client.ttl("py:a") == -1
    assert client.delete("py:a", "py:none") == 1 and client.exists("py:a", "py:b") == 1
    assert b"py:b" in set(client.scan_iter("py:*"))
    pipe = client.pipeline(transaction=False)
    for i in range(100):
        pipe.set("py:p:%d" % i, i)
        pipe.get("py:p:%d" % i)
    assert pipe.execute() == [x for i in range(100) for x in (True, b"%d" % i)]
    info = client.info()
    assert info["redis_mode"] == "cluster" and info["role"] == "master" and info["loading"] == 0
    client.client_setname("me")
    assert client.client_getname() in ("me", b"me")
    assert any(c["name"] == "me" for c in client.client_list())
    assert client.dbsize() > 100
    with pytest.raises(redis.ResponseError):
        client.incr("py:k")


def test_redis_at_a_follower_gets_a_moved_error(shared_cluster):
    """The plain client does not follow, and is told where to go."""
    for node in shared_cluster.followers():
        client = plain(node)
        assert client.ping()
        with pytest.raises(redis.ResponseError, match="MOVED 12182"):
            client.set("foo", "bar")


def test_redis_cluster_works_from_any_node(shared_cluster):
    """RedisCluster started from each single node: whole topology, reads and writes, keyless commands,
    pipelines."""
    for node in shared_cluster.nodes:
        client = clustered(node)
        leader = shared_cluster.wait_for_leader()
        assert len(client.get_nodes()) == 3
        assert [n.port for n in client.get_primaries()] == [leader.client_port]
        for i in range(50):
            assert client.set("pyc:%d:%d" % (node.id, i), i)
            assert client.get("pyc:%d:%d" % (node.id, i)) == b"%d" % i
        assert client.mset_nonatomic({"pyc:a": 1, "pyc:b": 2})
        assert client.mget_nonatomic("pyc:a", "pyc:b") == [b"1", b"2"]
        assert client.incr("pyc:n") >= 1
        pipe = client.pipeline()
        for i in range(20):
            pipe.set("pyc:p:%d" % i, i)
        assert all(pipe.execute())
        assert client.dbsize() > 0
        assert client.ping()
        client.close()


def test_redis_cluster_reads_from_replicas(shared_cluster):
    """read_from_replicas=True: reads go to followers after READONLY and see the last write."""
    client = clustered(shared_cluster.nodes[0], read_from_replicas=True)
    for i in range(100):
        assert client.set("pyc:replica", i)
        assert client.get("pyc:replica") == b"%d" % i
    client.close()


class ClusteredWriter(threading.Thread):
    """One RedisCluster client that writes until it is stopped; it is never replaced by a new one."""

    def __init__(self, name, seed, **options):
        super().__init__(daemon=True)
        self.prefix = name
        self.client = clustered(seed, **options)
        self.acknowledged = {}
        self.counted = 0
        self.errors = []
        self.last_success = 0.0
        self.stopping = False

    def run(self):
        count = 0
        while not self.stopping:
            count += 1
            key = "%s:%d" % (self.prefix, count)
            try:
                if self.client.set(key, count):
                    self.acknowledged[key] = b"%d" % count
                self.client.incr(self.prefix)
                self.counted += 1
                self.last_success = time.monotonic()
            except Exception as error:  # noqa: B902 - looked at below
                self.errors.append(error)
            time.sleep(0.002)
        self.client.close()

    def verify(self, leader):
        client = plain(leader)
        keys = list(self.acknowledged)
        assert keys
        for start in range(0, len(keys), 500):
            part = keys[start:start + 500]
            assert client.mget(part) == [self.acknowledged[key] for key in part]
        assert int(client.get(self.prefix)) >= self.counted


def is_expected(error):
    """What the application must be ready for: a lost connection, -UNKNOWN, and redis-py 4.3's own
    IndexError when a reload finds that a replica it knows has become the master (it works after
    that)."""
    if isinstance(error, IndexError):
        return traceback.extract_tb(error.__traceback__)[-1].name == "initialize"
    return isinstance(error, (redis.ConnectionError, redis.TimeoutError)) or "UNKNOWN" in str(error)


def stop_all(writers):
    for writer in writers:
        writer.stopping = True
    for writer in writers:
        writer.join()


def wait_for_writes(writers, since, seconds=60):
    wait_until(lambda: all(writer.last_success > since for writer in writers), seconds,
               "every RedisCluster client to write")


@pytest.mark.seconds(300)
@pytest.mark.parametrize("how", ["kill9", "terminate"])
def test_pitfall_29_redis_cluster_follows_failovers(how):
    """While the leader dies, again and again, RedisCluster clients go on by themselves; every
    acknowledged SET is there, and a counter is at least what was acknowledged (redis-py resends after
    a lost connection, so it may be more).

    redis-py 4.3, which Debian 12 has, reloads its topology only from a seed that it has asked before:
    with any other it fails to copy a lock, whatever the server (mended in 4.4: redis/redis-py pull
    request 2377). So each client keeps its seed, and the seed is not the node that dies.

    An election takes as long as the disks do: commands wait for it, so that -CLUSTERDOWN is not an answer here."""
    with Cluster(settings={"parking-time": "30s"}) as cluster:
        finished = []
        for number in range(rounds(4)):
            leader = cluster.wait_for_leader()
            seeds = cluster.followers()
            writers = [ClusteredWriter("pf:%d:%d" % (number, i), seeds[i % 2], dynamic_startup_nodes=False) for i in range(4)]
            for writer in writers:
                writer.start()
            try:
                wait_for_writes(writers, 0)
                if how == "kill9":
                    leader.kill9()
                else:
                    leader.terminate()
                    leader.wait_exit()
                wait_for_writes(writers, time.monotonic())
                leader.start()
                wait_until_caught_up(cluster, leader)
            finally:
                stop_all(writers)
            finished += writers
        cluster.wait_until_equal()
        for writer in finished:
            writer.verify(cluster.wait_for_leader())
            for error in writer.errors:
                assert is_expected(error), repr(error)


def test_redis_cluster_with_its_defaults_goes_on_when_the_dead_node_is_back(cluster):
    """The old leader returns as a follower and redirects: a client that did not manage to reload its
    topology meanwhile is put right by that, and has lost nothing."""
    leader = cluster.wait_for_leader()
    writers = [ClusteredWriter("pd:%d" % i, node) for i, node in enumerate(cluster.nodes)]
    for writer in writers:
        writer.start()
    try:
        wait_for_writes(writers, 0)
        leader.kill9()
        cluster.wait_for_leader()
        leader.start()
        wait_for_writes(writers, time.monotonic())
    finally:
        stop_all(writers)
    cluster.wait_until_equal()
    for writer in writers:
        writer.verify(cluster.wait_for_leader())


def test_redis_py_reads_what_monitor_shows(shared_cluster):
    client = plain(shared_cluster.wait_for_leader())
    with client.monitor() as monitor:
        client.set("py:m", 'a "b"')
        client.eval("return redis.call('DEL', KEYS[1])", 1, "py:m")
        lines = [monitor.next_command() for _ in range(3)]
    assert [line["command"] for line in lines] == [
        'SET py:m a "b"', "EVAL return redis.call('DEL', KEYS[1]) 1 py:m", "DEL py:m"]
    assert [line["client_type"] for line in lines] == ["tcp", "tcp", "lua"]
    assert client.ping()
