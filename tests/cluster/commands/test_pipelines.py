"""Clients that send all of a long pipeline before they read any of its replies, as many libraries do."""
import time

import pytest

from kvd_cluster import Cluster
from resp import Connection, encode_command

COUNT, VALUE = 300000, b"v" * 200  # its replies are far more than sockets and client-pending-bytes hold
GET, REPLY = encode_command("GET", "k"), b"$%d\r\n%s\r\n" % (len(VALUE), VALUE)


def expect_replies(connection, reply, count):
    piece = reply * 1000
    for _ in range(count // 1000):
        assert connection.read_exactly(len(piece)) == piece


def unread_bytes(connection):
    """That wait in the node's socket."""
    ports = [":%04X" % address[1] for address in (connection.socket.getpeername(), connection.socket.getsockname())]
    with open("/proc/net/tcp", encoding="ascii") as table:
        rows = [line.split() for line in table]
    return next(int(row[4].split(":")[1], 16) for row in rows if row[1].endswith(ports[0]) and row[2].endswith(ports[1]))


def send_without_reading(connection, data):
    """Linux can overfill our receive buffer, and then drops the node's acknowledgements too. We are stuck then, although the node has read
    all that reached it. Only that is a reason to take replies early."""
    left, end = memoryview(data), time.monotonic() + connection.timeout
    while left:
        assert time.monotonic() < end, "the node does not read"
        connection.socket.settimeout(2)
        try:
            left = left[connection.socket.send(left[:1 << 16]):]
        except TimeoutError:
            if unread_bytes(connection) == 0:
                connection.read_ahead(0.5)


@pytest.mark.parametrize("io_threads", [0, 2])
def test_a_pipeline_is_answered_that_is_sent_before_it_is_read(io_threads):
    with Cluster(3, {"io-threads": io_threads}, plain=True) as cluster:
        assert cluster.find_leader().command("SET", "k", VALUE) == "OK"
        for node in cluster.find_leader(), cluster.followers()[0]:
            with Connection("%s:%d" % (node.host, node.plain_port), 60) as connection:
                send_without_reading(connection, GET * COUNT)
                expect_replies(connection, REPLY, COUNT)
                send_without_reading(connection, (encode_command("SET", "n", 1) + GET) * COUNT)
                expect_replies(connection, b"+OK\r\n" + REPLY, COUNT)
                send_without_reading(connection, (encode_command("MULTI") + GET + encode_command("EXEC")) * COUNT)
                expect_replies(connection, b"+OK\r\n+QUEUED\r\n*1\r\n" + REPLY, COUNT)


def test_a_pipeline_without_room_gets_errors_that_name_the_limit():
    with Cluster(1) as cluster:
        node = cluster.find_leader()
        assert node.command("SET", "k", VALUE) == "OK"
        assert node.command("CONFIG", "SET", "pipeline-memory", "1MiB") == "OK"
        with node.connect() as connection:
            many = encode_command("ECHO", VALUE) * COUNT  # more than sockets hold, also by TLS
            connection.send_raw(many + encode_command("SET", "k", "x" * 100000) + encode_command("SET", "k", "y"))
            replies = connection.read_until_closed().split(b"\r\n")
        assert replies.pop() == b""
        served = replies.count(VALUE)
        errors = set(replies[2 * served:])
        assert 0 < served < COUNT and len(replies) == 2 * served + COUNT - served + 2  # each request has its answer
        assert len(errors) == 1 and b"pipeline-memory (1048576 bytes) is full" in errors.pop()
        assert node.command("GET", "k") == VALUE
        assert "event=client-backlog-limit" in node.log_text()


def test_what_follows_an_error_of_the_protocol_is_thrown_away():
    """The client reads when all is sent, and then sees the error."""
    with Cluster(1) as cluster:
        with cluster.find_leader().connect() as connection:
            connection.send_raw(encode_command("ECHO", VALUE * 50) * 5000 + b"*x\r\n" + bytes(100 << 20))
            assert connection.read_until_closed().endswith(b"-ERR Protocol error: invalid multibulk length\r\n")
