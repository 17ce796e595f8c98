"""Eviction: above maxmemory, the databases that are named as caches lose keys, and no others do."""

import operator
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from archives import Archive, find, position, restore, state
from kvd_cluster import PATIENCE, STEADY, Cluster, Node, wait_until
from resp import Connection

OOM = "OOM command not allowed when used memory > 'maxmemory'."
CACHE, KEPT = 1, 0
VALUE = b"v" * 1000
LIMIT = 1 << 20  # about 970 keys


def connect(node: Node, database: int = CACHE) -> Connection:
    connection = Connection(node.settings["plain-listen"], 60 * PATIENCE)
    assert connection.command("SELECT", database) == "OK"
    return connection


def configure(cluster: Cluster, *pair: object) -> None:
    for node in cluster.running:
        assert node.command("CONFIG", "SET", *pair) == "OK"


def info(node: Node, field: str) -> int:
    lines = node.command("INFO").decode().splitlines()
    return int(dict(line.split(":", 1) for line in lines if ":" in line)[field])


def fill(connection: Connection, prefix: str, count: int, *options: object) -> None:
    for first in range(0, count, 50):
        commands = [("SET", "%s%d" % (prefix, n), VALUE, *options) for n in range(first, min(first + 50, count))]
        assert connection.pipeline(commands) == ["OK"] * len(commands)


def left(connection: Connection, prefix: str, count: int) -> int:
    return int(connection.command("EXISTS", *("%s%d" % (prefix, n) for n in range(count))))


def read(connection: Connection, prefix: str, count: int, times: int = 1) -> None:
    for _ in range(times):
        connection.command("MGET", *("%s%d" % (prefix, n) for n in range(count)))


def wait_for_room(cluster: Cluster, limit: int = LIMIT) -> None:
    wait_until(lambda: info(cluster.wait_for_leader(), "used_memory") <= limit, 30, "eviction")


@pytest.fixture(scope="module")
def nodes() -> Iterator[Cluster]:
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster


@pytest.fixture
def cluster(nodes: Cluster) -> Cluster:
    configure(nodes, "cache-databases", CACHE, "notify-keyspace-events", "")
    assert nodes.wait_for_leader().command("FLUSHALL") == "OK"
    configure(nodes, "maxmemory", LIMIT, "maxmemory-policy", "allkeys-lru")
    return nodes


@pytest.mark.tsan
@pytest.mark.parametrize("policy", ["allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"])
def test_only_the_cache_loses_keys_and_only_as_many_as_needed(cluster: Cluster, policy: str) -> None:
    configure(cluster, "maxmemory-policy", policy)
    leader = cluster.wait_for_leader()
    evicted = info(leader, "evicted_keys")
    with connect(cluster.followers()[0]) as cache, connect(leader, KEPT) as kept:
        fill(kept, "job", 200, "EX", 500)
        fill(cache, "lasting", 100)
        fill(cache, "key", 1500, "EX", 1000)
        wait_for_room(cluster)
        assert left(kept, "job", 200) == 200
        assert (left(cache, "lasting", 100) == 100) == policy.startswith("volatile")
        wait_until(lambda: info(leader, "evicted_keys") - evicted == 1600 - cache.command("DBSIZE"), 10, "the count")
    assert info(leader, "used_memory") > LIMIT * 0.9
    cluster.wait_until_equal()


def test_volatile_ttl_takes_what_expires_first(cluster: Cluster) -> None:
    configure(cluster, "maxmemory-policy", "volatile-ttl")
    with connect(cluster.wait_for_leader()) as cache:
        fill(cache, "late", 300, "EX", 9000)
        fill(cache, "soon", 2000, "EX", 1000)
        assert left(cache, "late", 300) > 290


@pytest.mark.parametrize("policy", ["allkeys-lru", "allkeys-lfu"])
def test_reads_at_a_follower_count_also_for_the_next_leader(cluster: Cluster, policy: str) -> None:
    configure(cluster, "maxmemory-policy", policy)
    reader, successor = cluster.followers()
    question = ("OBJECT", "FREQ" if policy.endswith("lfu") else "IDLETIME", policy + "199")
    with connect(reader) as cache, connect(successor) as there:
        fill(cache, policy, 200)
        fill(cache, "cold" + policy, 700)
        if policy.endswith("lru"):
            wait_until(lambda: there.command(*question) >= 2, 30, "idle keys")
        read(cache, policy, 200, times=100 if policy.endswith("lfu") else 1)
        knows = operator.ge if policy.endswith("lfu") else operator.le
        wait_until(lambda: knows(there.command(*question), cache.command(*question)), 30, "the news")
        assert cluster.wait_for_leader().command("RAFT", "TRANSFER", successor.id).startswith("OK")
        wait_until(lambda: cluster.find_leader() is successor, 30, "the next leader")
        fill(cache, "new" + policy, 400)
        wait_for_room(cluster)
        assert left(cache, policy, 200) > 190


def test_several_caches_share_the_loss(cluster: Cluster) -> None:
    configure(cluster, "cache-databases", "63, 1")
    leader = cluster.wait_for_leader()
    assert leader.command("CONFIG", "GET", "cache-databases") == [b"cache-databases", b"1,63"]
    with connect(leader) as first, connect(leader, 63) as second:
        fill(first, "old", 900)
        fill(second, "new", 2000)
        wait_for_room(cluster)
        assert first.command("DBSIZE") < 100 < second.command("DBSIZE") < 1000


def test_writes_are_refused_when_nothing_can_be_evicted(cluster: Cluster) -> None:
    with connect(cluster.followers()[0]) as cache, connect(cluster.wait_for_leader(), KEPT) as kept:
        fill(cache, "key", 100)
        assert kept.command("SET", "large", b"v" * LIMIT) == "OK"
        wait_until(lambda: cache.command("DBSIZE") == 0, 30, "an empty cache")
        assert [cache.command("SET", "k", "v"), kept.command("SET", "k", "v")] == [OOM, OOM]
        assert kept.pipeline([("STRLEN", "large"), ("DEL", "large")]) == [LIMIT, 1]
        assert kept.command("SET", "k", "v") == "OK"


def test_tokens_and_feeds_stay_and_then_writes_are_refused(cluster: Cluster) -> None:
    with connect(cluster.wait_for_leader()) as cache, connect(cluster.followers()[0], KEPT) as kept:
        assert cache.command("FEED", "CREATE", "changes", "PREFIX", "n") == "OK"
        try:
            assert cache.command("ONCE", "token", 600, "INCRBY", "n", 7) == 7
            configure(cluster, "maxmemory", 1)
            wait_until(lambda: cache.command("EXISTS", "n") == 0, 30, "eviction")
            wait_until(lambda: kept.command("INCR", "more") == OOM, 60, "a refusal")
            assert cache.pipeline([("ONCE", "token", 600, "INCRBY", "n", 7), ("EXISTS", "n")]) == [7, 0]
            assert cache.command("XREVRANGE", "changes", "+", "-", "COUNT", 1)[0][1][:4] == [b"op", b"evicted", b"key", b"n"]
        finally:
            cache.command("FEED", "DROP", "changes")


def test_an_eviction_is_a_deletion_for_watch_tracking_and_subscribers(cluster: Cluster) -> None:
    configure(cluster, "notify-keyspace-events", "Eeg")
    node = cluster.followers()[0]
    with connect(node) as watcher, connect(node) as tracker, connect(node) as subscriber:
        subscriber.command("PSUBSCRIBE", "__keyevent*")
        assert watcher.pipeline([("HSET", "k", "f", "v"), ("WATCH", "k")]) == [1, "OK"]
        tracker.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON"), ("HGET", "k", "f")])
        configure(cluster, "maxmemory", 1)
        assert subscriber.read_reply()[2:] == [b"__keyevent@1__:evicted", b"k"]
        assert tracker.read_reply() == [b"invalidate", [b"k"]]
        assert watcher.pipeline([("MULTI",), ("DEL", "other"), ("EXEC",)])[-1] is None


def test_object_tells_of_uses_in_a_cache_only(cluster: Cluster) -> None:
    leader = cluster.wait_for_leader()
    with connect(leader) as cache, connect(leader, KEPT) as kept:
        kept.command("SET", "k", "v")
        assert "not tracked" in kept.command("OBJECT", "IDLETIME", "k")
        assert cache.command("RESTORE", "k", 0, kept.command("DUMP", "k"), "IDLETIME", 1000) == "OK"
        cache.pipeline([("EXISTS", "k"), ("TTL", "k"), ("TYPE", "k"), ("CLIENT", "NO-TOUCH", "ON"), ("GET", "k")])
        assert cache.command("OBJECT", "IDLETIME", "k") >= 1000
        assert cache.pipeline([("TOUCH", "k"), ("OBJECT", "IDLETIME", "k")])[1] < 1000
        assert "LFU maxmemory policy is not selected" in cache.command("OBJECT", "FREQ", "k")
        kept_reply = cache.pipeline([("MULTI",), ("ONCE", "t", 60), ("INCR", "n"), ("OBJECT", "IDLETIME", "k"), ("EXEC",)])[-1]
        assert "not tracked" in kept_reply[-1]  # all nodes store it, so it must not be one node's
    cluster.wait_until_equal()


def test_redis_cli_finds_hot_keys(cluster: Cluster) -> None:
    if shutil.which("redis-cli") is None:
        pytest.skip("redis-cli is not installed")
    configure(cluster, "maxmemory-policy", "allkeys-lfu")
    node = cluster.wait_for_leader()
    with connect(node) as cache:
        fill(cache, "plain", 50)
        fill(cache, "favourite", 1)
        cache.command("MGET", *["favourite0"] * 2000)
    shown = subprocess.run(["redis-cli", "-h", node.host, "-p", str(node.plain_port), "-n", str(CACHE), "--hotkeys"],
                           capture_output=True, text=True, timeout=60, check=True).stdout
    assert "favourite0" in next(line for line in shown.splitlines() if line.startswith("hot key found"))


@pytest.mark.parametrize("value", ["64", "-1", "1,x", "all"])
def test_a_wrong_list_of_caches_is_refused(cluster: Cluster, value: str) -> None:
    assert "a list of databases from 0 to 63" in cluster.nodes[0].command("CONFIG", "SET", "cache-databases", value)


def test_without_caches_no_policy_evicts(cluster: Cluster) -> None:
    with connect(cluster.wait_for_leader()) as former:
        fill(former, "key", 100)
        configure(cluster, "cache-databases", "")
        configure(cluster, "maxmemory", 1)
        wait_until(lambda: former.command("SET", "k", "v") == OOM, 30, "a refusal")
        assert left(former, "key", 100) == 100


def test_evictions_outlive_a_restart_and_are_found_and_replayed_in_an_archive(tmp_path: Path) -> None:
    directory = tmp_path / "archive"
    with Cluster(1, {"maxmemory": str(LIMIT), "maxmemory-policy": "allkeys-lru", "cache-databases": CACHE}, plain=True) as cluster:
        node = cluster.wait_for_leader()
        with connect(node) as cache:
            fill(cache, "first", 1200)
        cluster.restart_all()
        cluster.wait_for_leader()
        with Archive(cluster.nodes, directory) as archive, connect(node) as cache:
            archive.wait_for_backups()
            before = cache.command("KEYS", "*")
            fill(cache, "second", 600)
            wait_for_room(cluster)
            gone = sorted(set(before) - set(cache.command("KEYS", "*")))
            last = state(node)
            archive.wait_for_entry(last[0])
            archive.stop()
    assert [(one["command"], one["database"]) for one in find(directory, gone[0].decode())][:1] == [("kvd.evict", CACHE)]
    assert position(restore(directory, tmp_path / "restored", "--before", last[0] + 1)) == last
