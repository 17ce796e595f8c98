"""Streams in real processes: many blocked readers, and their size on the disk."""

import contextlib

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from seeds import seeded_random
from upgrades import plain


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
    with Cluster(1, {**STEADY, "script-timeout": "60s", "compression": "none"}) as cluster:
        node = cluster.wait_for_leader()
        for key in "abab":
            assert node.command("EVAL", "for i = 1, 25000 do redis.call(%s) end" % add, 1, key) is None
            assert node.command("SAVE") == "OK"
        assert 1 < int(info(node)["map_file_bytes"]) / (100000 * 100) <= most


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
