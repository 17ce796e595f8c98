"""Data that is not in memory, on a slow disk: the loop never waits for it."""

import threading

import pytest

from control_groups import Limits, empty_page_cache, wait_for_checkpoint
from kvd_cluster import STEADY, Cluster

MEMBERS = 40000
READS_PER_SECOND = 100
SCATTERED = ["member-%0100d" % n for n in range(0, MEMBERS, 200)]  # each on a page of its own: two seconds


@pytest.fixture(scope="module")
def cluster():
    with Limits() as limits, Cluster(1, {**STEADY, "checkpoint-idle": "100ms", "scrub-rate": "0"}) as made:
        node = made.node(1)
        for first in range(0, MEMBERS, 5000):
            node.command("ZADD", "z", *(word for n in range(first, first + 5000) for word in (n, "member-%0100d" % n)))
        limits.limit_reads(node, READS_PER_SECOND)
        yield made


@pytest.fixture
def node(cluster):
    """As after a reboot. Only the map is cold: the start would take long."""
    cold = cluster.node(1)
    wait_for_checkpoint(cold)
    cold.terminate()
    cold.wait_exit()
    empty_page_cache(cold, "map-")
    cold.start()
    cluster.wait_for_leader()
    return cold


def count_meanwhile(node, slow, other):
    """The reply to `slow`, and how often another client's command was answered before it."""
    replies, count = [], 0
    thread = threading.Thread(target=lambda: replies.append(node.command(*slow, timeout=120)))
    with node.connect() as connection:
        thread.start()
        while thread.is_alive():
            assert connection.command(*other) in ("PONG", "OK")
            count += 1
            thread.join(0.01)
    return replies[0], count


def test_a_cold_read_holds_up_no_writer(node):
    reply, count = count_meanwhile(node, ["ZMSCORE", "z", *SCATTERED], ["SET", "k", "v"])
    assert reply == [b"%d" % n for n in range(0, MEMBERS, 200)] and count >= 10


def test_ping_is_answered_while_a_script_waits_for_the_disk(node):
    script = "local sum = 0 for _, member in ipairs(ARGV) do sum = sum + redis.call('ZSCORE', 'z', member) end return sum"
    reply, count = count_meanwhile(node, ["EVAL", script, 0, *SCATTERED[:100]], ["PING"])
    assert reply == sum(range(0, 100 * 200, 200)) and count >= 10


def test_ping_is_answered_while_a_write_waits_for_the_disk_longer_than_command_timeout(node):
    reply, count = count_meanwhile(node, ["ZREM", "z", *SCATTERED], ["PING"])
    assert reply == len(SCATTERED) and count >= 10
