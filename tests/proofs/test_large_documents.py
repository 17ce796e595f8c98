"""The most that JSON commands can do. None causes an election, stops a node's loop, or takes too much of a small node's memory.
Reads and refused writes hold up no reads. With -s it prints how long each takes, and how long others wait meanwhile."""

import contextlib
import multiprocessing
import time
from concurrent.futures import ProcessPoolExecutor

import pytest

from kvd_cluster import Cluster
from resp import Connection, ErrorReply

MIB = 1 << 20
WAIT_SECONDS_MAX = 0.5
ANSWERED = multiprocessing.Event()  # the other clients are processes, so that a large reply does not hold up their Python


def array(element, count):
    return "[%s]" % ",".join([element] * count)


def flat(numbers):
    return "{%s}" % ",".join('"%d":0' % n for n in numbers)


def string(size):
    return '"%s"' % ("x" * (size - 2))


def cases():
    """A document; then commands, each with a part of its error, or None."""
    yield array("0", 1000000), [
        (None, "GET", "$..*"), (None, "RESP"), (None, "SET", "$..*", 1), (None, "NUMINCRBY", "$[*]", 0.5),
        ("1 GiB", "NUMMULTBY", "$[*]", "1.1e300"), ("1 GiB", "GET", "$[?@<$[*]]"), ("1 GiB", "DEL", "$[?@<$[*]]"),
        ("64 MiB", "SET", "$[*]", string(100)), ("64 MiB", "MERGE", "$[*]", '{"a":%s}' % string(100)),
        ("1 GiB", "GET", "INDENT", " " * 2000), (None, "ARRAPPEND", "$", 0), ("1000000 matches", "CLEAR", "$[*]"), (None, "DEL", "$[1:]")]
    yield "[" * 126 + array("0", 20000) + "]" * 126, [
        ("1000000 matches", "GET", "$..*..*"), ("1 GiB", "DEL", "$..*..*..*..x"), ("1 GiB", "GET", "$" + "..[?@" * 8 + ".x" + "]" * 8)]
    yield flat(range(500000)), [
        (None, "SET", "$", flat(n % 300000 for n in range(600000))), (None, "MERGE", "$", flat(range(600000, 0, -2))), (None, "OBJKEYS"),
        ("1 GiB", "DEL", "$" + str(["x"] * 9000))]
    yield array(array(string(MIB), 1), 1), [("64 MiB", "ARRPOP", "$" + str([0] * 65))]
    yield array("0", 64), [
        (None, "SET", "$[1:]", string(MIB)), (None, "SET", "$[0]", string(MIB - 65)), ("64 MiB", "STRAPPEND", "$[0]", '"x"'),
        (None, "GET"), (None, "ARRTRIM", "$", 1, 1)]


def longest_wait(address, *command):
    longest = 0
    with Connection(address, 120) as other:
        while not ANSWERED.is_set():
            begin = time.monotonic()
            assert not isinstance(other.command(*command), ErrorReply)
            longest = max(longest, time.monotonic() - begin)
            time.sleep(0.005)
    return longest


@pytest.mark.parametrize("memory", [32, 384])
def test_the_longest_commands(memory):
    settings = {"request-memory": f"{memory}MiB", "command-timeout": "60s"}
    with Cluster(3, settings, plain=True) as cluster, ProcessPoolExecutor(2) as pool:
        leader = cluster.wait_for_leader()
        term, address = leader.status()["term"], leader.settings["plain-listen"]
        with Connection(address, 120) as client:
            for document, commands in cases():
                was_short = False  # of memory, so that the document is not what later commands expect
                for error, name, *words in [(None, "SET", "$", document), *commands]:
                    before, begin = client.command("JSON.GET", "d"), time.monotonic()
                    ANSWERED.clear()
                    waits = [pool.submit(longest_wait, address, *probe) for probe in (["PING"], ["GET", "other"])]
                    try:
                        reply = client.command("JSON." + name, "d", *words)
                    finally:
                        ANSWERED.set()
                    seconds, ping, read = time.monotonic() - begin, *(wait.result() for wait in waits)
                    refusal = reply if isinstance(reply, ErrorReply) else ""
                    held = max(node.anonymous_bytes() for node in cluster.nodes) // MIB
                    print(f"{name:10} {str(words):24.24} {seconds:5.2f} s, PING {ping:.3f}, GET {read:.3f}, {held} MiB {refusal:.50}")
                    was_short = was_short or (memory == 32 and "request-memory" in refusal)
                    assert was_short or (error in refusal if error else not refusal)
                    assert not refusal or client.command("JSON.GET", "d") == before
                    assert (max(ping, read) if refusal or name in ("GET", "RESP", "OBJKEYS") else ping) < WAIT_SECONDS_MAX
        cluster.wait_until_equal()
        assert leader.status()["term"] == term
        peak = max(node.resident_bytes("VmHWM") for node in cluster.nodes) // MIB
        print(f"at most {peak} MiB")
        assert memory > 32 or peak < 200


def test_many_long_reads_share_the_memory():
    with Cluster(1, {"request-memory": "32MiB", "command-timeout": "60s"}) as cluster, contextlib.ExitStack() as stack:
        clients = [stack.enter_context(cluster.node(1).connect(120)) for _ in range(30)]
        assert clients[0].command("JSON.SET", "d", "$", array("0", 1000001)) == "OK"
        for client in clients:
            client.send("JSON.GET", "d", "$[*]")
        assert all("1000000 matches" in client.read_reply() for client in clients)
        assert cluster.node(1).resident_bytes("VmHWM") < 150 * MIB


def test_a_small_node_reads_more_than_request_memory_from_its_disk():
    """What is compressed there is borrowed as a copy."""
    with Cluster(1, {"request-memory": "32MiB"}, plain=True) as cluster, Connection(cluster.node(1).settings["plain-listen"]) as client:
        assert client.command("JSON.SET", "d", "$", "[]") == "OK"
        for n in range(500):
            assert client.pipeline([("JSON.ARRAPPEND", "d", "$", string(100000)), ("JSON.SET", n, "$", f"[{string(100000)},1]")])[1] == "OK"
        assert client.command("SAVE") == "OK"
        assert client.command("JSON.STRLEN", "d", "[499]") == 99998
        assert client.command("JSON.MGET", *range(500), "[1]") == [b"1"] * 500
