"""Clients that send requests and go without reading. Every whole request that has arrived is carried out; only a blocking command ends
that, and takes nothing. But a node that was out of touch with the cluster drops their writes."""

import contextlib
import fcntl
import os
import socket
import struct
import termios
import uuid

import pytest

from kvd_cluster import STEADY, Cluster, standalone, wait_until
from resp import Connection, encode_command
from silent_leader import frozen

pytestmark = pytest.mark.tls

WAYS = ["close", "half-close", "reset"]
SCRIPT = ("EVAL", "return redis.call('INCR', 'scripted')", 0)
BEFORE = {
    "a script": [("PING",), ("SET", "x", 1), SCRIPT, SCRIPT],
    "reads": [("PING",), ("GET", "x"), ("SET", "x", 1), ("GET", "x"), ("SET", "x", 2)],
    "a transaction": [("WATCH", "watched"), ("MULTI",), ("SET", "x", 1), SCRIPT, ("EXEC",)],
    "WAIT": [("PING",), ("SET", "x", 1), ("WAIT", 9, 0), ("WAITAOF", 1, 9, 0)],
    "logins": [("PING",), ("AUTH", "sender", "secret"), ("SET", "x", 1), ("HELLO", 3, "AUTH", "sender", "secret"), ("RESET",)],
    "a subscription": [("PING",), ("SUBSCRIBE", "other"), ("UNSUBSCRIBE",)],
    "databases": [("SELECT", 1), ("SET", "x", 1), ("SELECT", 0)],
    "errors": [("NO-SUCH-COMMAND",), ("SET", "x", 1), ("LPUSH", "x", 1), ("GET",)],
    "large replies": [("PING",)] + [("GET", "large")] * 20,
}


@pytest.fixture(scope="module", params=[0, 2], ids=["no threads", "io-threads"])
def nodes(request):
    settings = {**STEADY, "io-threads": request.param, "client-pending-bytes": "64KiB", "protected-mode": "yes"}
    with Cluster(plain=True, settings=settings) as cluster:
        leader = cluster.wait_for_leader()
        assert leader.command("ACL", "SETUSER", "sender", "on", ">secret", "~*", "&*", "+@all") == "OK"
        assert leader.command("SET", "large", "x" * 50000) == "OK"
        yield leader, cluster.followers()[0]


@pytest.fixture(params=["leader", "follower", "Unix socket"])
def door(request, nodes):
    node = nodes[request.param != "leader"]
    return node, os.path.join(node.directory, "admin.sock") if request.param == "Unix socket" else "%s:%d" % (node.host, node.plain_port)


def has_arrived(connection):
    unsent, = struct.unpack("i", fcntl.ioctl(connection.socket.fileno(), termios.TIOCOUTQ, bytes(4)))
    return connection.socket.family == socket.AF_UNIX or unsent == 0


def send_and_leave(door, way, requests, rest=b""):
    """The node stands still meanwhile, so that the client is always gone before its first request is read."""
    node, address = door
    with Connection(address) as connection:
        assert connection.command("PING") == "PONG"
        with frozen(node):
            connection.send_raw(b"".join(encode_command(*request) for request in requests) + rest)
            wait_until(lambda: has_arrived(connection), 2, "the node's system to take all", 0.001)
            if way == "half-close":
                connection.socket.shutdown(socket.SHUT_WR)
            else:
                connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", way == "reset", 0))
                connection.close()
        if way == "half-close":
            connection.read_until_closed()


def wait_until_gone(node):
    wait_until(lambda: b"name=leaving" not in node.command("CLIENT", "LIST"), 10, "the end of the connection", 0.002)


@pytest.mark.parametrize("way", WAYS)
def test_every_whole_request_is_carried_out(nodes, door, way):
    key = uuid.uuid4().hex
    with nodes[0].connect() as subscriber:
        subscriber.command("SUBSCRIBE", key)
        for name, before in BEFORE.items():
            send_and_leave(door, way, before + [("RPUSH", key, name), ("PUBLISH", key, name)], encode_command("DEL", key)[:-3])
            assert subscriber.read_reply(10) == [b"message", key.encode(), name.encode()]
    assert nodes[0].command("LRANGE", key, 0, -1) == [name.encode() for name in BEFORE]


@pytest.mark.parametrize("way", WAYS)
def test_so_is_what_still_waits_in_the_socket(nodes, door, way):
    """The node reads it after it has found that nobody takes its replies. It is more than one read by TLS, and by a Unix socket."""
    key, count = uuid.uuid4().hex, 2000 if door[1].startswith("/") else 1000
    send_and_leave(door, way, [("PING",), ("AUTH", "sender", "secret")] + [("INCR", key)] * count)
    wait_until(lambda: nodes[0].command("GET", key) == b"%d" % count, 10, "all increments")


@pytest.mark.parametrize("way", WAYS)
def test_a_blocking_command_ends_it_and_takes_no_job(nodes, door, way):
    """Also where the node reads no further, as behind a login."""
    leader = nodes[0]
    for behind in [], [("AUTH", "sender", "secret")]:
        key = uuid.uuid4().hex
        send_and_leave(door, way, [("CLIENT", "SETNAME", "leaving"), SCRIPT, ("RPUSH", key, "job"), ("BLPOP", key, 0), *behind,
                                   ("RPUSH", key, "too late")])
        wait_until(lambda: leader.command("EXISTS", key), 10, "the job", 0.002)
        wait_until_gone(door[0])
        wait_until(lambda: leader.command("LRANGE", key, 0, -1) == [b"job"], 10, "the job to be there")


@pytest.mark.without_tls
def test_a_connection_that_is_reset_before_it_is_accepted_comes_from_this_machine(nodes):
    """Protected mode lets in no other."""
    leader = nodes[0]
    with frozen(leader), Connection(leader.address) as connection:
        connection.send("SET", "early", 1)
        connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    wait_until(lambda: leader.command("GET", "early"), 10, "the write")


def test_a_leader_that_wakes_undoes_no_later_write():
    with Cluster(plain=True, settings={"io-threads": 2, "client-pending-bytes": "64KiB", "command-timeout": "10s"}) as cluster, contextlib.ExitStack() as stack:
        old, other = cluster.wait_for_leader(), cluster.followers()[0]
        patient, half_closed, closed, elsewhere = clients = [stack.enter_context(standalone(node)) for node in (old, old, old, other)]
        assert [client.command("SET", "order", "new") for client in clients] == ["OK"] * 4
        long_closed, long_patient = stack.enter_context(standalone(old)), stack.enter_context(standalone(old))
        padding = encode_command("SET", "padding", "x" * 1000) * 400  # more than the node's socket takes, so a close waits behind it
        assert long_closed.command("PING") == long_patient.command("PING") == "PONG"
        with frozen(old):
            long_patient.send_raw(padding)
            long_closed.send_raw(encode_command("SET", "order", "pending") + padding)
            long_closed.close()
            patient.send("INCR", "count")
            for client in half_closed, closed:
                client.send("SET", "order", "pending")
            socket.socket.shutdown(half_closed.socket, socket.SHUT_WR)  # below TLS, if there is any
            closed.close()
            for _ in range(300):  # more than the node accepts in one turn
                with socket.create_connection((old.host, old.plain_port), 10) as unaccepted:
                    unaccepted.sendall(encode_command("SET", "order", "pending"))
            assert elsewhere.command("SET", "order", "paid") == "OK"
        assert patient.read_reply() == 1
        assert [long_patient.read_reply() for _ in range(400)] == ["OK"] * 400
        long_patient.close()
        assert half_closed.read_reply().code in ("CLUSTERDOWN", "UNKNOWN")
        wait_until(lambda: b"cmd=set" not in old.command("CLIENT", "LIST"), 10, "the end of the closed connections")
        assert patient.pipeline([("INCR", "count"), ("GET", "order")]) == [2, b"paid"]
