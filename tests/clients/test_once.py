"""ONCE: a client repeats what it does not know the end of, and each write counts once."""

import os
import re
import threading
import time
from unittest import mock

import pytest

from kvd_cluster import Cluster, free_ports, release_ports, rounds

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")

MANUAL = os.path.join(os.path.dirname(__file__), "..", "..", "docs", "retries.md")


def retry_loop_of_the_manual():
    with open(MANUAL, encoding="utf-8") as manual:
        code = next(code for code in re.findall(r"```python\n(.*?)```", manual.read(), re.S) if "def write_once" in code)
    names = {}
    exec(code, names)  # pylint: disable=exec-used
    return names["write_once"]


def test_the_retry_loop_goes_on_after_each_error_of_an_outage():
    """redis-py 8 takes the prefix out of the text of a ClusterDownError."""
    client = mock.Mock()
    client.execute_command.side_effect = [redis.exceptions.ClusterDownError("The cluster is down"), redis.ResponseError("CLUSTERDOWN"),
                                          redis.ResponseError("UNKNOWN"), redis.TimeoutError(), 1]
    assert retry_loop_of_the_manual()(client, "shop", "INCR", "n") == 1


COMMANDS = [("INCR",), ("INCRBY",), ("EVAL", "return redis.call('INCR', KEYS[1])", 1)]


def count_up(write_once, client, end, counts, number):
    """Each answer must be one more than the last."""
    command = COMMANDS[number] + ("once:%d" % number,) + (1,) * (number == 1)
    while not end.is_set():
        assert write_once(client, "shop", *command) == counts[number] + 1
        counts[number] += 1


def break_connections(connect, nodes, end):
    """Again and again, in the middle of what they do."""
    while not end.is_set():
        for node in nodes:
            try:
                with connect(node) as control:
                    for client in control.client_list():
                        control.client_kill_filter(_id=client["id"], skipme=True)
            except redis.ConnectionError:
                pass
        time.sleep(0.01)


def test_increments_are_exact_while_connections_break_and_leaders_die():
    ports = free_ports(3)
    cluster = Cluster()
    for node, port in zip(cluster.nodes, ports):
        node.settings["plain-listen"] = "127.0.0.1:%d" % port

    def connect(node):
        return redis.Redis(port=ports[node.id - 1], socket_timeout=20)

    write_once, end, counts = retry_loop_of_the_manual(), threading.Event(), [0, 0, 0]
    with cluster:
        cluster.wait_for_leader()
        threads = [threading.Thread(target=count_up, args=(write_once, connect(node), end, counts, number))
                   for number, node in enumerate(cluster.nodes)]
        threads.append(threading.Thread(target=break_connections, args=(connect, cluster.nodes, end)))
        for thread in threads:
            thread.start()
        try:
            for _ in range(rounds(3)):
                time.sleep(0.5)
                leader = cluster.wait_for_leader()
                leader.kill9()
                cluster.wait_for_leader()
                leader.start()
                cluster.wait_until_all_follow()
            assert all(thread.is_alive() for thread in threads)
        finally:
            end.set()
            for thread in threads:
                thread.join()
        assert connect(cluster.nodes[0]).mget("once:0", "once:1", "once:2") == [b"%d" % count for count in counts]
    release_ports(ports)


def test_a_pipeline_of_redis_py_can_be_covered():
    ports = free_ports(1)
    cluster = Cluster(size=1)
    cluster.nodes[0].settings["plain-listen"] = "127.0.0.1:%d" % ports[0]
    with cluster:
        cluster.wait_for_leader()
        for _ in range(2):
            with redis.Redis(port=ports[0]).pipeline() as pipe:
                pipe.execute_command("ONCE", "order-4711", 3600)
                assert pipe.decr("stock").incr("sold").execute() == [b"OK", -1, 1]
    release_ports(ports)
