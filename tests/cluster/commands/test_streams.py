"""Streams in real processes: many blocked readers, their size on the disk, and the upgrade that brings them."""

import contextlib
import re

import pytest

import earlier
from growing import Growing
from job_flow import Jobs
from kvd_cluster import STEADY, Cluster, kvd_binary, wait_until
from seeds import seeded_random
from upgrades import expect_no_way_back, let_lead, plain, restart_with, rules


def info(node):
    return dict(line.split(":", 1) for line in node.command("INFO").decode().splitlines() if ":" in line)


def test_a_thousand_blocked_readers_add_nothing_to_the_log():
    with Cluster(3, STEADY, plain=True) as cluster, contextlib.ExitStack() as stack:
        leader = cluster.wait_for_leader()
        leader.command("XADD", "s", 1, "f", "v")
        index = leader.status()["commit_index"]
        readers = [stack.enter_context(plain(cluster.nodes[i % 3])) for i in range(1000)]
        for reader in readers:
            reader.send("XREAD", "BLOCK", 0, "STREAMS", "s", "$")
        wait_until(lambda: sum(int(info(node)["blocked_clients"]) for node in cluster.nodes) == 1000, 20, "all wait")
        assert info(leader)["total_blocking_keys"] == "1"
        leader.command("XADD", "s", 2, "f", "v")
        assert all(reader.read_reply() == [[b"s", [[b"2-0", [b"f", b"v"]]]]] for reader in readers)
        assert leader.status()["commit_index"] == index + 1


@pytest.mark.parametrize("add, most", [("'xadd', KEYS[1], '*', 'f', string.rep('x', 99)", 1.5), ("'rpush', KEYS[1], string.rep('x', 100)", 1.25)])
def test_streams_and_lists_fill_the_pages_of_the_file(add, most):
    with Cluster(1, {**STEADY, "script-timeout": "60s"}) as cluster:
        node = cluster.wait_for_leader()
        for key in "abab":
            assert node.command("EVAL", "for i = 1, 25000 do redis.call(%s) end" % add, 1, key) is None
            assert node.command("SAVE") == "OK"
        assert 1 < int(info(node)["map_file_bytes"]) / (100000 * 100) <= most


NEW_WRITES = ("XADD s 1 f v", "XGROUP CREATE s g 0 MKSTREAM", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "FEED CREATE f PREFIX j",
              "CONFIG SET stream-node-max-entries 5", "EVAL return(redis.call('xadd','s','*',1,1)) 0")
HARMLESS = ("XLEN s", "XREAD BLOCK 10 STREAMS s $", "CONFIG SET stream-node-max-entries 100",
            "CONFIG SET notify-keyspace-events Ext", "CLIENT TRACKING ON", "GET a", "EVAL return(redis.call('get','a')) 0")


@pytest.mark.seconds(300)
def test_a_downgrade_is_possible_until_a_stream_is_written():
    """Under the load of a job queue."""
    released = earlier.released(earlier.THIRD_RELEASE)
    with Growing(3, 3, {"command-timeout": "10s", "checkpoint-idle": "200ms"}, plain=True) as cluster:
        first, second, third = cluster.nodes
        for node in cluster.nodes:
            node.binary = released
        cluster.start()

        def try_harmless():
            with plain(first) as client:
                replies = client.pipeline([["INCR", "a"], *(line.split() for line in HARMLESS)])
            assert not any(hasattr(reply, "code") for reply in replies) and rules(cluster) == [8] * 3, replies

        with Jobs(cluster) as jobs:
            jobs.go_on()
            restart_with(cluster, first, kvd_binary())
            for leader in (second, first):
                let_lead(cluster, leader)
                try_harmless()
                with plain(first) as client:
                    for line in NEW_WRITES:
                        assert re.search("does not know yet|Unknown Redis command", str(client.command(*line.split()))), line
                    assert "does not know yet" in client.command("RESTORE", "s", 0, b"\x13" + bytes(20))  # the type of a stream
            for node, binary in ((second, kvd_binary()), (third, kvd_binary()), (second, released), (second, kvd_binary())):
                restart_with(cluster, node, binary)
                jobs.go_on()
                try_harmless()
            with plain(cluster.followers()[0]) as client:
                assert client.command(*NEW_WRITES[2].split()).code == "NOGROUP"
                replies = client.pipeline([line.split() for line in NEW_WRITES])
                assert replies[:5] == [b"1-0", "OK", [[b"s", [[b"1-0", [b"f", b"v"]]]]], "OK", "OK"]
                jobs.check()
                assert client.command("XLEN", "f") > 100
        cluster.wait_until_equal()
        expect_no_way_back(cluster, cluster.followers()[0], released, 8)


def test_a_deep_stream_is_changed_between_its_appends(steady_cluster):
    """Appends leave counts behind, and the head moves between the root and the first item."""
    chance, ids, last = seeded_random(), [], 0
    with steady_cluster.wait_for_leader().connect() as client:
        for step in range(200):
            new = [b"%d-0" % (last + 1 + i) for i in range(chance.choice([1, 3, 20, 300]))]
            assert client.pipeline([["XADD", "s", one, "f", "x" * chance.choice([1, 100, 400])] for one in new]) == new
            ids, last = ids + new, last + len(new)
            begin = chance.choice([0, len(ids) // 2, max(0, len(ids) - 30), len(ids) - 1])
            gone = ids[begin:begin + chance.choice([1, 25])]
            assert client.command("XDEL", "s", *gone) == len(gone)
            del ids[begin:begin + len(gone)]
            if step % 70 == 69:
                client.command("XTRIM", "s", "MAXLEN", 2)
                ids = ids[-2:]
            if step % 10 == 0:
                assert client.pipeline([["COPY", "s", "copy"], ["RENAME", "copy", "s"]]) == [1, "OK"]
                assert [entry[0] for entry in client.command("XRANGE", "s", "-", "+")] == ids
            assert [entry[0] for entry in client.command("XREVRANGE", "s", "+", "-", "COUNT", 40)] == ids[:-41:-1]
            head = client.command("XINFO", "STREAM", "s")
            assert (head[1], head[head.index(b"entries-added") + 1]) == (len(ids), last)
    steady_cluster.wait_until_equal()
