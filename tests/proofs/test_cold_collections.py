"""2 GB of collections, 256 MiB for each node, an empty page cache, and disks that read 1,000 times a second: 100 large reads
and removals cause no election and no error, and no PING waits for more than 300 ms.

KVD_TEST_GIGABYTES and KVD_TEST_ROUNDS make it shorter.
"""

import os
import statistics
import time

import pytest
from control_groups import Limits
from kvd_cluster import Cluster, rounds
from pings import Pings
from resp import Connection, ErrorReply

SCALE = float(os.environ.get("KVD_TEST_GIGABYTES", "2")) / 2
ROUNDS = 10
PIECE = 5000
PING_MS_MAX = 300

# key: the command that fills it, how many elements it has, and the words of one
COLLECTIONS = {
    "list": ("RPUSH", int(3000000 * SCALE), lambda n: (b"%0300d" % n,)),
    "hash": ("HSET", int(2000000 * SCALE), lambda n: (b"field-%d" % n, b"v" * 250)),
    "set": ("SADD", int(1000000 * SCALE), lambda n: (b"%0250d" % n,)),
    "zset": ("ZADD", int(1500000 * SCALE), lambda n: (n, b"%0250d" % n)),
}


def commands(number):
    """Ten of them, and for each how many elements it answers or removes. Each round comes to other pages."""
    at = int(number * 100000 * SCALE)
    yield ["LRANGE", "list", at + 300000, at + 329999], 30000
    yield ["ZRANGE", "zset", at + 150000, at + 169999], 20000
    yield ["HMGET", "hash", *(b"field-%d" % n for n in range(at, at + 3000))], 3000
    yield ["SRANDMEMBER", "set", 3000], 3000
    yield ["EVAL", "return #redis.call('LRANGE', 'list', -ARGV[1] - 9999, -ARGV[1])", 0, at + 1], 10000
    yield ["ZREMRANGEBYRANK", "zset", 0, 9999], 10000
    yield ["LPOP", "list", 30000], 30000
    yield ["HDEL", "hash", *(b"field-%d" % n for n in range(at + 3000, at + 5000))], 2000
    yield ["SPOP", "set", 2000], 2000
    yield ["EVAL", "return #redis.call('ZPOPMAX', 'zset', 1000) / 2", 0], 1000


def fill(cluster):
    stored = 0
    with cluster.wait_for_leader().connect(120) as connection:
        for key, (command, count, words) in COLLECTIONS.items():
            for first in range(0, count, PIECE):
                elements = [word for n in range(first, first + PIECE) for word in words(n)]
                assert not isinstance(connection.command(command, key, *elements), ErrorReply)
                stored += sum(len(word) for word in elements if isinstance(word, bytes))
            print("%s is filled: %.2f GB in all" % (key, stored / 1e9), flush=True)


@pytest.mark.seconds(3600)
def test_large_reads_and_removals_hold_up_no_heartbeat_and_no_ping():
    with Limits() as limits, Cluster(3, plain=True) as cluster:
        fill(cluster)
        limits.reboot(cluster, 256, reads_per_second=1000)
        term = cluster.wait_for_leader().status()["term"]
        pings = Pings(cluster.nodes)
        seconds = [[] for _ in commands(0)]
        for number in range(rounds(ROUNDS)):
            node = cluster.nodes[number % 3]
            with Connection("%s:%d" % (node.host, node.plain_port), 300) as connection:
                for taken, (words, count) in zip(seconds, commands(number)):
                    begun = time.monotonic()
                    reply = connection.command(*words)
                    taken.append(time.monotonic() - begun)
                    print("%5.1f s  PING %s ms  %.60s" % (taken[-1], pings.take_ms(), words[:2]), flush=True)
                    assert (len(reply) if isinstance(reply, list) else reply) == count
        pings.end()
        for taken, (words, count) in zip(seconds, commands(0)):
            print("median %5.1f s for %d elements: %.60s" % (statistics.median(taken), count, words[:2]))
        print("the longest wait of a PING: %d ms" % pings.longest_ms)
        assert cluster.wait_until_equal(300)["term"] == term
        assert pings.longest_ms <= PING_MS_MAX
