"""kvcli prints streams, and follows one."""

import json
import re
import signal
import time

import pytest

from kvcli import INTERRUPTED, NOT_EXECUTED, OK, SERVER_ERROR, TRIMMED, USAGE, Started, kvcli
from kvd_cluster import Cluster, wait_until

FIRST = '1-0  "item" => "tea", "count" => "2"\n'
SECOND = '2-0  "a" => "\\x1b[2J\\n", "a" => "\\xff"\n'
PRINTED = [  # ~ stands for a time
    ("xrange s - +", FIRST + SECOND),
    ("xrange none - +", "(empty array)\n"),
    ("xread streams s s 0 1", '"s":\n  ' + FIRST + "  " + SECOND + '"s":\n  ' + SECOND),
    ("xread streams s 3", "(nil)\n"),
    ("xreadgroup group mail ada streams s 2", '"s":\n  3-0  (deleted)\n'),
    ("xpending s mail", '3 pending, from 1-0 to 3-0\nconsumer  pending\n"ada"     3\n'),
    ("xpending s \a", "0 pending\n"),
    ("xpending s mail - + 1", 'id   consumer  idle  deliveries\n1-0  "ada"     ~1\n'),
    ("xclaim s mail ada 0 1 2 justid", "1-0\n2-0\n"),
    ("xautoclaim s mail ada 0 2", "next: 0-0\nclaimed:\n  " + SECOND + "deleted:\n  3-0\n"),
    ("xinfo groups s", "name    consumers  pending  last-delivered-id  entries-read  lag\n"
                       '"\\a"    0          0        3-0                (nil)         0\n'
                       '"mail"  1          2        3-0                3             0\n'),
]


@pytest.fixture
def leader(shared_cluster):
    node = shared_cluster.wait_for_leader()
    with node.connect() as connection:
        connection.pipeline([
            ("FLUSHALL",), ("XADD", "s", 1, "item", "tea", "count", 2), ("XADD", "s", 2, "a", "\x1b[2J\n", "a", b"\xff"),
            ("XADD", "s", 3, "a", "b"), ("XGROUP", "CREATE", "s", "mail", 0), ("XGROUP", "CREATE", "s", "\a", "$"),
            ("XREADGROUP", "GROUP", "mail", "ada", "STREAMS", "s", ">"), ("XDEL", "s", 3)])
    return node


def wait_until_blocked(nodes):
    wait_until(lambda: any(b"blocked_clients:1" in node.command("INFO", "clients") for node in nodes), 20, "a blocked client")


def interrupt_after(follower, lines):
    wait_until(lambda: follower.text().count("\n") >= lines or follower.process.poll() is not None, 30, "%d lines" % lines)
    follower.process.send_signal(signal.SIGINT)
    code, text, errors = follower.end()
    assert code == INTERRUPTED, errors
    return text


@pytest.mark.parametrize("protocol", [(), ("-3",)], ids=["RESP2", "RESP3"])
def test_replies_are_printed_for_people(leader, protocol):
    def printed(line):
        return kvcli([leader], *protocol, "--no-raw", *line.split(" ")).stdout

    for line, expected in PRINTED:
        assert re.fullmatch(re.escape(expected).replace(r"\~", r"\d+ +"), printed(line)), line
    assert printed("xinfo stream s").endswith("first-entry              " + FIRST + "last-entry               " + SECOND)
    full = printed("xinfo stream s full")
    assert "\nentries:\n  " + FIRST in full and "\n    pending:\n      id   delivery-time  deliveries\n      1-0  " in full


def test_programs_get_the_reply_as_it_is(leader):
    assert kvcli([leader], "xrange", "s", 1, 1).stdout == "1-0\nitem\ntea\ncount\n2\n"
    assert json.loads(kvcli([leader], "--json", "xrange", "s", 1, 1).stdout)["reply"] == [["1-0", ["item", "tea", "count", "2"]]]


def test_the_largest_keys_include_streams(leader):
    assert re.search(r'stream +2 entries  "s"', kvcli([leader], "--bigkeys").stdout)
    assert json.loads(kvcli([leader], "--json", "--memkeys").stdout)["types"]["stream"]["total"] > 0


@pytest.mark.parametrize("line", ["xread block 800 streams block 1", "xreadgroup group streams c block 800 streams s >"])
def test_a_read_may_block_for_longer_than_the_timeout(leader, line):
    assert leader.command("XGROUP", "CREATE", "s", "streams", "$") == "OK"
    result = kvcli([leader], "--timeout", "500ms", "--no-raw", *line.split())
    assert (result.returncode, result.stdout) == (OK, "(nil)\n")


def test_a_read_that_has_blocked_for_long_is_sent_again(leader):
    with Started([leader], "--timeout", "500ms", "xread", "block", 0, "streams", "s", 3) as reader:
        wait_until_blocked([leader])
        time.sleep(0.6)
        assert leader.command("CLIENT", "KILL", "TYPE", "normal") >= 1
        leader.command("XADD", "s", 4, "a", "b")
        assert reader.end() == (OK, "s\n4-0\na\nb\n", "")


@pytest.mark.parametrize("key,start,before", [("s", (), ""), ("s", (0,), FIRST + SECOND), ("s", ("1-0",), SECOND), ("new", (), "")])
def test_follow_starts_where_it_is_told(leader, key, start, before):
    with Started([leader], "follow", key, *start) as follower:
        wait_until_blocked([leader])
        leader.command("XADD", key, 4, "a", "b")
        assert interrupt_after(follower, before.count("\n") + 1) == before + '4-0  "a" => "b"\n'


def test_follow_prints_json(leader):
    with Started([leader], "follow", "s", 0, "--json") as follower:
        assert list(map(json.loads, interrupt_after(follower, 2).splitlines())) == [
            {"id": "1-0", "fields": {"item": "tea", "count": "2"}}, {"id": "2-0", "fields": [["a", "\x1b[2J\n"], ["a", {"base64": "/w=="}]]}]


def test_follow_refuses_what_is_no_stream_or_no_id(leader):
    leader.command("SET", "text", "x")
    for arguments, code, words in [((), USAGE, "needs"), (("s", "+"), USAGE, "not an id"), (("s", ""), USAGE, "not an id"),
                                   (("s", "1" * 99), USAGE, "not an id"), (("text",), SERVER_ERROR, "WRONGTYPE")]:
        result = kvcli([leader], "follow", *arguments)
        assert (result.returncode, result.stdout) == (code, "") and words in result.stderr


def test_follow_has_no_gap_and_no_repeat_after_failovers_and_an_outage():
    def add(count):
        with cluster.wait_for_leader().connect() as connection:
            added.extend(connection.pipeline([("XADD", "s", "*", "a", "b")] * count))

    added = []
    with Cluster() as cluster, Started(cluster.nodes, "follow", "s") as follower:
        wait_until_blocked(cluster.nodes)
        for _ in range(2):
            follower.process.send_signal(signal.SIGSTOP)  # so entries come while it has no connection
            old = cluster.wait_for_leader()
            old.kill9()
            add(1100)
            follower.process.send_signal(signal.SIGCONT)
            old.start()
            cluster.wait_until_all_follow()
        with Started(cluster.nodes, "--timeout", "2s", "follow", "s", 0) as impatient:
            wait_until(impatient.text, 20, "an entry")
            for node in cluster.nodes:
                node.kill9()
            assert impatient.end()[0] == NOT_EXECUTED
        assert "still trying" in follower.process.stderr.readline()
        for node in cluster.nodes:
            node.start()
        add(5)
        assert [line.split()[0].encode() for line in interrupt_after(follower, len(added)).splitlines()] == added


def test_follow_ends_when_a_feed_has_a_gap(leader):
    assert leader.command("FEED", "CREATE", "feed", "PREFIX", "user:") == "OK"
    begin = leader.command("XRANGE", "feed", "-", "+")[0][0].decode()
    for command in [("SET", "user:1", "a"), ("SET", "user:2", "b"), ("XTRIM", "feed", "MAXLEN", 1)]:
        leader.command(*command)
    result = kvcli([leader], "--json", "follow", "feed", begin)
    assert result.returncode == TRIMMED and "does not have all changes after " + begin in result.stderr
    assert json.loads(result.stdout)["error"]["code"] == "TRIMMED"
    leader.command("FEED", "DROP", "feed")
