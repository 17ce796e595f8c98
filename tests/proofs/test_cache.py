"""A cache of ten times maxmemory with Zipf-distributed keys, beside a queue in another database, through a change of leader.
No write is refused, no job is lost, and the hit rate is at least 0.9 of that of a Redis with allkeys-lru and as many keys.

  KVD_PROOF_REQUESTS   reads of the cache (600,000); the first third warms it up
"""

import itertools
import os
import random
from collections.abc import Callable
from pathlib import Path

import pytest

from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference
from resp import Connection

REQUESTS = int(os.environ.get("KVD_PROOF_REQUESTS", "600000"))
LIMIT = 8 << 20
VALUE = b"v" * 1000
KEYS = 10 * LIMIT // len(VALUE)
BATCH = 100
CACHE, QUEUE = 1, 0
SKEW = 0.99


def open_cache(address: str) -> Connection:
    connection = Connection(address, 60)
    assert connection.command("SELECT", CACHE) == "OK"
    return connection


def hit_rate(caches: list[Connection], after_batch: Callable[[int], None]) -> float:
    """Reads at each connection in turn, and sets what was missed."""
    draw = random.Random(1)
    names = ["key:%d" % rank for rank in range(KEYS)]
    weights = list(itertools.accumulate(1 / rank ** SKEW for rank in range(1, KEYS + 1)))
    batches, hits = REQUESTS // BATCH, 0
    for number in range(batches):
        cache = caches[number % len(caches)]
        asked = draw.choices(names, cum_weights=weights, k=BATCH)
        values = cache.pipeline([("GET", name) for name in asked])
        missed = [name for name, value in zip(asked, values) if value is None]
        assert values.count(VALUE) + len(missed) == BATCH
        assert cache.pipeline([("SET", name, VALUE) for name in missed]) == ["OK"] * len(missed)
        hits += BATCH - len(missed) if number >= batches // 3 else 0
        after_batch(number)
    return hits / ((batches - batches // 3) * BATCH)


def rate_of_redis(directory: Path, keys: int) -> tuple[float, int]:
    """Redis spends other bytes on a key, so its limit is corrected until it holds as many."""
    with RedisReference(str(directory), options=("--maxmemory-policy", "allkeys-lru")) as redis, open_cache(redis.address) as cache:
        limit = LIMIT

        def correct(number: int) -> None:
            nonlocal limit
            if number % 20 == 0 and b"evicted_keys:0" not in cache.command("INFO", "stats"):
                limit += (keys - cache.command("DBSIZE")) * len(VALUE)
                cache.command("CONFIG", "SET", "maxmemory", limit)

        cache.command("CONFIG", "SET", "maxmemory", limit)
        return hit_rate([cache], correct), cache.command("DBSIZE")


@pytest.mark.seconds(1200)
@pytest.mark.parametrize("policy", ["allkeys-lru", "allkeys-lfu"])
def test_a_cache_beside_a_queue(policy: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with Cluster(settings={**STEADY, "maxmemory": str(LIMIT), "maxmemory-policy": policy, "cache-databases": CACHE}, plain=True) as cluster:
        cluster.wait_until_all_follow()
        caches = [open_cache(node.settings["plain-listen"]) for node in cluster.nodes]
        queue = Connection(cluster.nodes[0].settings["plain-listen"], 60)
        pushed, taken, largest = itertools.count(), [], 0

        def work(number: int) -> None:
            nonlocal largest
            length, job, memory = queue.pipeline([("RPUSH", "jobs", next(pushed), next(pushed)), ("LPOP", "jobs"), ("INFO", "memory")])
            assert length == number + 2
            taken.append(int(job))
            largest = max(largest, int(memory.split(b"data_bytes:")[1].split()[0]))
            if number == REQUESTS // BATCH // 2:
                assert cluster.wait_for_leader().command("RAFT", "TRANSFER").startswith("OK")

        rate = hit_rate(caches, work)
        assert taken + [int(job) for job in queue.command("LRANGE", "jobs", 0, -1)] == list(range(next(pushed)))
        keys = caches[0].command("DBSIZE")
        for connection in (*caches, queue):
            connection.close()
        cluster.wait_until_equal()
    redis_rate, redis_keys = rate_of_redis(tmp_path, keys)
    with capsys.disabled():
        print("\n%s: %.1f %% hits with %d of %d keys, at most %.1f %% above maxmemory; Redis with allkeys-lru: %.1f %% with %d keys"
              % (policy, 100 * rate, keys, KEYS, 100 * (largest / LIMIT - 1), 100 * redis_rate, redis_keys))
    assert abs(redis_keys - keys) < keys / 50 and largest < LIMIT * 1.1
    assert rate >= 0.9 * redis_rate
