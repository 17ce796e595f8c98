"""The setting `queues`: INFO and the metrics of each node tell the lengths of the keys that it names."""

import signal
from pathlib import Path

import pytest

from http_port import ask, open_http_ports
from kvd_cluster import EXIT_USAGE, STEADY, Cluster, run_kvd, wait_until
from resp import ErrorReply


def told(node):
    return node.command("INFO", "queues").decode().split("\r\n")[1:-1]


def metrics(node, name):
    return [line.removeprefix(name) for line in ask(node, "/metrics").text.splitlines() if line.startswith(name + "{")]


def test_each_node_tells_the_lengths():
    settings = {**STEADY, "queues": ["queue:mail, 7=queue:mail", "7=retry,text,none"]}
    with Cluster(settings=settings, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as client:
        client.pipeline([("RPUSH", "queue:mail", "a", "b"), ("SET", "text", "x" * 5000), ("SELECT", 7),
                         ("RPUSH", "queue:mail", *range(5000)), ("ZADD", "retry", *(n for i in range(700) for n in (i, i)))])
        cluster.wait_until_equal()
        lengths = [(0, "queue:mail", 2), (7, "queue:mail", 5000), (7, "retry", 700), (0, "text", 0), (0, "none", 0)]
        for node in cluster.nodes:
            assert told(node) == ["queue%d:db=%d,key=%s,length=%d" % (i, *row) for i, row in enumerate(lengths)]
            assert metrics(node, "kvd_queue_length") == ['{database="%d",key="%s"} %d' % row for row in lengths]
            assert [line[-1] for line in metrics(node, "kvd_queue_is_sorted")] == list("00100")
        replies = client.pipeline([("MULTI",), ("LPOP", "queue:mail", 10), ("SWAPDB", 0, 7), ("EXEC",), ("INFO",)])
        assert b"queue0:db=0,key=queue:mail,length=4990\r\nqueue1:db=7,key=queue:mail,length=2\r\n" in replies[-1]


def test_the_names_change_while_a_node_runs(scratch):
    file = Path(scratch) / "kvd.conf"
    file.write_text("")
    with Cluster(1, {"config": file}, configure=open_http_ports) as cluster:
        node = cluster.nodes[0]
        assert told(node) == metrics(node, "kvd_queue_length") == []
        node.command("RPUSH", b'1=a,\r\n"\\\xff b', "job")
        assert node.command("CONFIG", "SET", "queues", r'0=1=a\x2c\x0d\x0A"\x5c\xff b') == "OK"
        expected = [r'queue0:db=0,key=1\x3da\x2c\x0d\x0a"\x5c\xff\x20b,length=1']
        assert told(node) == expected
        assert metrics(node, "kvd_queue_length") == [r'{database="0",key="1=a,\\x0d\\x0a\"\\x5c\\xff b"} 1']

        for names, words in (("256=a", "from 0 to 255"), ("9" * 30 + "=a", "from 0 to 255"), ("a,3=", "no key"), ("a,b,0=a", "twice"),
                             (r"a,\x61", "twice"), ("a\\", "backslash"), (r"a\x0", "backslash"), (r"a\x00", "backslash"),
                             ("k" * 1025, "1024 bytes")):
            reply = node.command("CONFIG", "SET", "queues", names)
            assert isinstance(reply, ErrorReply) and words in reply, (names, reply)
            assert told(node) == expected

        file.write_text("queues = %s\n" % ("k" * 1024))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: told(node) == ["queue0:db=0,key=%s,length=0" % ("k" * 1024)], 10, "the names of the file")
        assert node.command("CONFIG", "SET", "queues", "") == "OK"
        assert told(node) == []


@pytest.mark.parametrize("names", ["a,a", "300=a"])
def test_a_node_does_not_start_with_wrong_names(names, scratch):
    result = run_kvd("--data", scratch, "--listen", "127.0.0.1:0", "--queues", names)
    assert result.returncode == EXIT_USAGE and "queues" in result.stderr
