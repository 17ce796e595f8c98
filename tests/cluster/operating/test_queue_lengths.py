"""The setting `queues`: INFO and the metrics of each node tell the lengths of the keys that it names."""

import re
import signal
from pathlib import Path

import pytest

from http_port import ask, open_http_ports
from kvd_cluster import EXIT_USAGE, STEADY, Cluster, run_kvd, wait_until
from resp import Connection, ErrorReply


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


def test_each_node_tells_the_groups_of_a_stream():
    settings = {**STEADY, "queues": "orders,events"}
    with Cluster(settings=settings, configure=open_http_ports) as cluster, cluster.wait_for_leader().connect() as client:
        client.pipeline([*(("XADD", "orders", i, "a", "b" * 50) for i in range(1, 1001)), ("XADD", "events", "*", "a", "b"),
                         ("XGROUP", "CREATE", "orders", b'\0",\xff', 990), ("XGROUP", "CREATE", "orders", "mail", 0),
                         ("XREADGROUP", "GROUP", "mail", "ada", "COUNT", 300, "STREAMS", "orders", ">"), ("XACK", "orders", "mail", 1),
                         ("XDEL", "orders", 500), ("XCLAIM", "orders", "mail", "bob", 0, 7, "IDLE", 550000)])
        assert client.command("XNACK", "orders", "mail", "FAIL", "IDS", 1, 9) == 1  # it stays pending, without an idle time
        cluster.wait_until_equal()
        for node in cluster.nodes:
            assert [re.sub(r"=5\d{5}$", "=long", line) for line in told(node)] == [
                "queue0:db=0,key=orders,length=699", r'queue0_group0:name=\x00"\x2c\xff,lag=10,pending=0,idle_ms=0',
                "queue0_group1:name=mail,lag=699,pending=299,idle_ms=long", "queue1:db=0,key=events,length=0"]
            odd, mail = r'{database="0",key="orders",group="\\x00\",\\xff"} ', '{database="0",key="orders",group="mail"} '
            assert metrics(node, "kvd_queue_group_lag") == [odd + "10", mail + "699"]
            assert metrics(node, "kvd_queue_group_pending") == [odd + "0", mail + "299"]
            assert 545 <= int(metrics(node, "kvd_queue_group_idle_seconds")[1].removeprefix(mail)) < 600
            orders, events = ask(node, "/status.json").json()["queues"]
            assert orders["groups"][0] == {"name": r'\x00",\xff', "lag": 10, "pending": 0, "idle_ms": 0}
            assert events == {"database": 0, "key": "events", "type": "stream", "length": 0, "groups": []}
        for node in cluster.nodes:  # the time passes without writes too
            before = told(node)[2]
            wait_until(lambda: told(node)[2] > before, 5, "a longer idle time")
        client.pipeline([("XGROUP", "CREATE", "events", name, 0) for name in ["0" * 257, *range(1, 150)]])
        assert sum(line.startswith("queue1_") for line in told(cluster.wait_for_leader())) == 99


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

        assert node.command("CONFIG", "UNSET", "queues") == "OK"
        file.write_text("queues = %s\n" % ("k" * 1024))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: told(node) == ["queue0:db=0,key=%s,length=0" % ("k" * 1024)], 10, "the names of the file")
        assert node.command("CONFIG", "SET", "queues", "") == "OK"
        assert told(node) == []


TYPED = [
    "mail, 3 = celery", "mail,3= celery", '"mail", "3=celery"', "'mail','3=celery'", "[mail, 3=celery]", '["mail", 3="celery"]',
    "('mail', '3 = celery',)", '"mail, 3=celery"', "“mail”, “3=celery”", '"["mail", "3=celery"]"', "[ mail ,\t3=celery ]",
]


def test_a_list_is_understood_as_people_type_it(scratch):
    file = Path(scratch) / "kvd.conf"
    with Cluster(1, plain=True) as cluster, Connection(cluster.nodes[0].settings["plain-listen"]) as connection:
        node = cluster.nodes[0]
        connection.pipeline([("RPUSH", key, "job") for key in ("mail", "a b", "{tag}:[1]")])
        connection.pipeline([("SELECT", 3), ("RPUSH", "celery", "job")])
        for names in [*TYPED, "mail\r\n3=celery\n"]:
            assert node.command("CONFIG", "SET", "queues", names) == "OK", names
            assert told(node) == ["queue0:db=0,key=mail,length=1", "queue1:db=3,key=celery,length=1"], names
        for names in ('["a b"]', '0="a b"', r"a\x20b", "{tag}:[1]", "[{tag}:[1]]"):
            assert node.command("CONFIG", "SET", "queues", names) == "OK", names
            assert [line[-8:] for line in told(node)] == ["length=1"], names
        for names in ("mail celery", "mail;celery", "{mail, celery}", "[mail", '"mail, celery', "db3=celery", "- mail\n- celery"):
            assert isinstance(node.command("CONFIG", "SET", "queues", names), ErrorReply), names
    for names in TYPED:
        file.write_text("queues %s\n" % names)
        for way in (("--queues", names), ("--config", file)):
            shown = re.search('queues = "?([^"\n]*)', run_kvd("--check-config", *way).stdout).group(1)
            assert shown.replace(", ", ",") == "mail,3=celery", way


def test_a_node_starts_with_an_odd_name_and_warns():
    result = run_kvd("--check-config", "--queues", "mail celery")
    assert result.returncode == 0 and "queue-is-odd" in result.stderr


@pytest.mark.parametrize("members", [
    '["1=a:1", "2=[::1]:2"]', "1 = a:1, 2 = [::1]:2", "1=a:1 2=[::1]:2", "1=a:1; 2=[::1]:2;", "1='a:1'\n2='[::1]:2'\n",
])
def test_so_are_lists_of_addresses(members):
    result = run_kvd("--check-config", "--cluster", members, "--plain-listen", "[[::1]:3 @ b:3]", "--cluster-secret", "s" * 32)
    assert "cluster = 1=a:1,2=[::1]:2\n" in result.stdout and "plain-listen = [::1]:3@b:3\n" in result.stdout, result.stderr


@pytest.mark.parametrize("names", ["a,a", "300=a"])
def test_a_node_does_not_start_with_wrong_names(names, scratch):
    result = run_kvd("--data", scratch, "--listen", "127.0.0.1:0", "--queues", names)
    assert result.returncode == EXIT_USAGE and "queues" in result.stderr
