"""Three nodes of 256 MiB with default limits of memory: no single request ends a node or unseats the leader.

KVD_TEST_PATTERNS: only those requests whose names match this regular expression. KVD_TEST_MEMORY_MIB: another size.
"""

import os
import re
import threading
import time

import earlier
import large_requests
import pytest
from control_groups import Limits
from kvd_cluster import Cluster, wait_until
from memory_watch import MemoryWatch
from pings import Pings
from resp import Connection, ConnectionLost, ErrorReply, encode_command

MEMORY_MIB = int(os.environ.get("KVD_TEST_MEMORY_MIB", "256"))
WANTED = re.compile(os.environ.get("KVD_TEST_PATTERNS", ""))
TRIES = 5
SHORT_SCRIPTS = {"script-timeout": "10s"}  # some would run for hours, and a minute of processor time can be long on a busy machine


def all_requests(special):
    for rounds, pattern in large_requests.patterns():
        if WANTED.search(pattern):
            for form, data, replies_count in large_requests.forms(rounds, pattern, special):
                yield "%s, %s" % (pattern, form), data, replies_count, pattern.replace(";", " ").split()
    for name, words in large_requests.single_requests():
        if WANTED.search(name):
            yield name, encode_command(*words), 1, words[:2]


def ask(connection, data, replies_count):
    """The last reply."""
    sender = threading.Thread(target=connection.send_raw, args=(data,))
    sender.start()
    replies = [connection.read_reply() for _ in range(replies_count)]
    sender.join()
    return replies[-1]


def test_the_patterns_have_every_write():
    with Cluster(1) as cluster:
        writes = cluster.node(1).command("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write")
    names = {name.decode().split("|")[0] for name in writes}
    assert names - large_requests.commands_in_patterns() - large_requests.NOT_IN_PATTERNS == set()


@pytest.mark.seconds(3600)
def test_no_request_ends_a_node():
    with Limits() as limits, Cluster(3, SHORT_SCRIPTS, plain=True) as cluster:
        large_requests.fill(cluster.wait_for_leader().connect(120))  # with all memory, which is quicker
        limits.reboot(cluster, MEMORY_MIB)
        term = cluster.wait_for_leader().status()["term"]
        connections = [Connection("%s:%d" % (node.host, node.plain_port), 120) for node in cluster.nodes]
        pings = Pings(cluster.nodes)
        watch, most, refused, count = MemoryWatch(cluster.nodes), 0, 0, 0
        watch.start()
        special = large_requests.special_words(connections[0], cluster.directory)
        for count, (name, data, replies_count, keys) in enumerate(all_requests(special), 1):
            connection = connections[count % 3]
            reply = ask(connection, data, replies_count)
            assert all(other.command("INCR", "applied") for other in connections) and all(node.running for node in cluster.nodes)
            is_error = isinstance(reply, ErrorReply)
            mib = watch.take_mib()
            print("%4d MiB  PING %4d ms  term %d  %-70.70s %.100s"
                  % (mib, max(pings.take_ms()), cluster.nodes[0].status()["term"], name, reply if is_error else ""), flush=True)
            assert not (is_error and reply.code in ("CLUSTERDOWN", "UNKNOWN"))
            most, refused = max(most, mib), refused + (is_error and "request-memory" in reply)
            large_requests.remove_made_keys(connection)
            large_requests.fill(connection, keys)
        watch.is_over.set()
        pings.end()
        status = cluster.wait_until_equal()
        print("%d requests, %d of them refused for memory; a node took %d MiB at most; a PING waited %d ms at most; %d elections"
              % (count, refused, most, pings.longest_ms, status["term"] - term))
        assert status["term"] == term


def test_bitop_of_more_keys_than_memory_holds_lets_others_be_served():
    keys = ["k%d" % n for n in range(300000)]  # the request is below pending-bytes, so the node goes on reading from others
    with Limits() as limits, Cluster(1, {"command-timeout": "300s", "script-timeout": "300s"}) as cluster:
        connection = cluster.wait_for_leader().connect(120)
        for at in range(0, len(keys), 1000):
            assert connection.command("MSET", *(word for key in keys[at:at + 1000] for word in (key, "v" * 1000))) == "OK"
        limits.reboot(cluster, 256)
        pings = Pings(cluster.nodes)
        assert cluster.node(1).connect(300).command("BITOP", "OR", "result", *keys) == 1000
        pings.end()
        print("a PING waited %d ms at most" % pings.longest_ms)
        assert pings.longest_ms < 500


def test_a_large_script_does_not_run_beside_the_changes_of_the_last_one():
    with Limits() as limits, Cluster(1, {"command-timeout": "60s"}) as cluster:
        limits.reboot(cluster, 512)
        connection, watch = cluster.wait_for_leader().connect(120), MemoryWatch(cluster.nodes)
        watch.start()
        for _ in range(3):
            assert connection.command("EVAL", "for i = 1, 100000 do redis.call('SETRANGE', 't:' .. i, 2000, 'x') end", 0) is None
            large_requests.remove_made_keys(connection)
        watch.is_over.set()
        assert watch.take_mib() < 420


def test_a_large_reply_finds_the_memory_that_large_scripts_have_left():
    with Limits() as limits, Cluster(1, {"command-timeout": "60s"}) as cluster:
        limits.reboot(cluster, 512)
        node = cluster.wait_for_leader()
        connection = node.connect(120)
        for _ in range(3):
            assert connection.command("EVAL", "for i = 1, 100000 do redis.call('SETRANGE', 't:' .. i, 2000, 'x') end", 0) is None
            large_requests.remove_made_keys(connection)
        for _ in range(100):  # a node that is idle would give its memory back anyway
            assert connection.command("INCR", "n") and connection.command("SAVE") == "OK"
        assert node.anonymous_bytes() >> 20 < 150
        assert "request-memory" in connection.command("COMMAND", "INFO", *["set"] * 1000000)


def test_a_large_reply_does_not_run_beside_the_changes_of_a_large_write():
    requests = {name: encode_command(*words) for name, words in large_requests.single_requests() if name.startswith(("ZADD", "COMMAND DOCS"))}
    with Limits() as limits, Cluster(1, {"command-timeout": "60s"}) as cluster:
        adds, _, count, words = large_requests.COLLECTIONS["zset"]
        connection = cluster.wait_for_leader().connect(120)
        for first in range(0, count, 10000):
            connection.command(adds, "zset", *(word for n in range(first, first + 10000) for word in words(n)))
        limits.reboot(cluster, 512)
        connection, watch = cluster.wait_for_leader().connect(120), MemoryWatch(cluster.nodes)
        assert ask(connection, requests.pop("ZADD"), 1) == 0
        watch.start()
        assert "request-memory" in ask(connection, *requests.values(), 1)
        watch.is_over.set()
        assert watch.take_mib() < 360


def refusals(binary, names=None):
    """Yields (name, error) for the requests that one node of 512 MiB refuses, or at which it ends."""
    def configure(cluster):
        cluster.node(1).binary = binary

    def connect():
        return Connection("%s:%d" % (node.host, node.plain_port), 120)

    def connect_again(name):
        time.sleep(1)
        assert node.running or binary is not None, "%s has ended the node" % name
        if not node.running:  # with as little memory, it would end again while it applies its log
            limit, node.prefix = node.prefix, []
            cluster.restart_all()
            cluster.wait_for_leader(120).connect(120).command("SET", "applied", 1)
            node.prefix = limit
            limits.reboot(cluster, 512)
        cluster.wait_for_leader(120)
        return connect()

    settings = {"command-timeout": "60s", **(SHORT_SCRIPTS if binary is None else {})}
    with Limits() as limits, Cluster(1, settings, plain=True, configure=configure) as cluster:
        node = cluster.wait_for_leader()
        large_requests.fill(node.connect(120), streams=binary is None)
        limits.reboot(cluster, 512)
        connection = connect()
        special = large_requests.special_words(connection, cluster.directory)
        for name, data, replies_count, keys in all_requests(special):
            if names is not None and name not in names:
                continue
            if name.startswith("LATENCY"):  # its reply grows with the times that SET has taken, and the node may have just started again
                for bits in list(range(23)) * 5:
                    assert connection.command("SET", "t:1", "v" * 2 ** bits) == "OK"
            try:
                reply = ask(connection, data, replies_count)
                errors = [part for part in (reply if isinstance(reply, list) else [reply]) if isinstance(part, ErrorReply)]
            except ConnectionLost:
                errors = ["the connection was closed"]
                connection = connect_again(name)
            if name == "SUBSCRIBE":  # it takes no other commands now
                connection.close()
                connection = connect()
            print("%4d MiB  %-70.70s %.100s" % (node.anonymous_bytes() >> 20, name, errors[0] if errors else ""), flush=True)
            if errors:
                yield name, errors[0]
            for _ in range(TRIES):  # an earlier release may end here, too
                try:
                    if binary is not None and not errors:  # it has taken a write only if it also survives the checkpoint
                        wait_until(lambda: b"checkpoint_in_progress:0" in connection.command("INFO"), 120, "the checkpoint")
                    large_requests.remove_made_keys(connection)
                    large_requests.fill(connection, keys)
                    break
                except ConnectionLost:
                    assert binary is not None, "the connection was closed after " + name
                    connection = connect_again(name)
                    yield name, "the node has ended after it"


@pytest.mark.seconds(3 * 3600)
def test_512_mib_take_what_an_earlier_release_took():
    # The earlier release has no streams and no Bloom filters. A script that calls them with pcall would seem to work there.
    refused = {name: error for name, error in refusals(None) if not re.search(r"^X|stream|^BF\.", name)}
    refused_before = dict(refusals(earlier.released(earlier.THIRD_RELEASE), refused))
    print("%d requests are refused; the earlier release refused %d of them" % (len(refused), len(refused_before)))
    assert {name: error for name, error in refused.items() if name not in refused_before} == {}
