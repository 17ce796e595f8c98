"""What libraries send on a bad day is within the limits: at the leader, at a follower, and through a gateway."""

import re
import time

import pytest

from gateways import Gateway
from kvd_cluster import PATIENCE, Cluster
from resp import Connection, ErrorReply, encode_command


@pytest.fixture(scope="module")
def cluster():
    with Cluster(settings={"request-memory": "512MiB", "election-timeout": "3s", "command-timeout": "30s"}, plain=True) as cluster:
        yield cluster


@pytest.fixture(params=["leader", "follower", "gateway"])
def connection(cluster, request):
    node = cluster.wait_for_leader() if request.param == "leader" else cluster.followers()[0]
    if request.param != "gateway":
        with Connection(node.settings["plain-listen"], 60 * PATIENCE) as connection:
            yield connection
        return
    with Gateway(cluster, nodes=node.address, node_timeout="20s") as gateway, gateway.connect(60 * PATIENCE) as connection:
        yield connection


def test_a_job_waits_for_many_others(cluster, connection):
    keys = ["rq:job:%036d" % number for number in range(20000)]
    for changed, reply in ((None, ["OK"]), (keys[-1], None)):
        assert connection.command("WATCH", *keys, *keys[:10]) == "OK"
        assert b" watch=20000 " in connection.command("CLIENT", "INFO")
        if changed:
            assert cluster.wait_for_leader().command("SET", changed, 1) == "OK"
        assert connection.pipeline([("MULTI",), ("SET", "last", 1), ("EXEC",)]) == ["OK", "QUEUED", reply]


def test_keys_that_are_watched_one_by_one_do_not_travel_again_and_again(cluster):
    def sent_bytes():
        return sum(int(re.search(rb"total_net_output_bytes:(\d+)", node.command("INFO", "stats"))[1]) for node in cluster.nodes)

    keys = ["rq:job:%036d" % number for number in range(2000)]
    with Gateway(cluster, node_timeout="20s") as gateway, gateway.connect(60 * PATIENCE) as connection:
        before = sent_bytes()
        assert connection.pipeline([("WATCH", key) for key in keys]) == ["OK"] * len(keys)
        assert sent_bytes() - before < 1000 * len(keys)


def test_a_transaction_deletes_the_pages_of_a_cache(connection):
    count = 110000
    assert connection.command("MSET", *(word for number in range(count) for word in ("page:%d" % number, 1))) == "OK"
    deletions = b"".join(encode_command("DEL", "page:%d" % number) for number in range(count))
    connection.send_raw(encode_command("MULTI") + deletions + encode_command("EXEC"))
    expected = b"+OK\r\n" + b"+QUEUED\r\n" * count + b"*%d\r\n" % count + b":1\r\n" * count
    assert connection.read_exactly(len(expected)) == expected


def test_a_script_answers_with_a_large_job(connection):
    job = b"j" * (17 << 20)
    assert connection.command("EVAL", "return redis.call('HSET', 'job', 'data', ARGV[1])", 0, job) == 1
    take = "local fields = redis.call('HGETALL', 'job') redis.call('DEL', 'job') return fields"
    assert connection.command("EVAL", take, 0) == [b"data", job]


def test_the_values_of_a_script_follow_the_memory(cluster):
    keep = "local t = {} for i = 1, ARGV[1] do t[i] = string.rep('x', 2^20) .. i end return #t"
    assert cluster.wait_for_leader().command("EVAL", keep, 0, 100) == 100
    assert "128 MiB (request-memory)" in cluster.wait_for_leader().command("EVAL", keep, 0, 130)


def test_time_in_which_a_node_stands_still_does_not_count_for_its_script():
    with Cluster(1, {"script-timeout": "2s"}) as cluster, cluster.wait_for_leader().connect() as connection:
        assert connection.command("EVAL", "return 1", 0) == 1
        connection.send("EVAL", "local begun = os.clock() while os.clock() < begun + 4 do end return 2", 0)
        time.sleep(0.2)
        cluster.node(1).pause()
        time.sleep(3)
        cluster.node(1).resume()
        assert connection.read_reply() == 2
        assert isinstance(connection.command("EVAL", "while true do end", 0), ErrorReply)
