"""Nodes whose clients' bytes are moved by threads (io-threads), with clients that come and go in all the ways in which real
ones do, while nodes send backups and snapshots, die and end."""

import collections
import contextlib
import json
import os
import random
import re
import socket
import struct
import time

import pytest

from catching_up import report, wait_until_caught_up
from growing import Growing
from kvcli import OK, kvcli
from kvd_cluster import EXIT_OK, Cluster, rounds, runs_under_sanitizer, tls_settings, wait_until
from left_behind import SHORT_LOG, fill
from resp import Connection, ConnectionLost, ErrorReply, ReplyTimeout, encode_command, open_socket
from workload import FollowingClient, Workload

MIB = 1 << 20
SETTINGS = dict(SHORT_LOG, **{"io-threads": 2, "client-pending-bytes": "64KiB", "election-timeout": "1500ms"})
LARGE, LARGE_BYTES = "large", 100000  # a key, and the size of its value
IDLE_MAX = 200                        # clients that stay and do nothing


class Pipelines(Workload):
    """Clients that write and read in pipelines, and check the order of the answers."""

    def __init__(self, addresses, clients=3):
        super().__init__()
        self.addresses = addresses
        self.acknowledged = [{} for _ in range(clients)]

    def start(self):
        for number in range(len(self.acknowledged)):
            self.run(self._write, number)
        return self

    def _write(self, number):
        client, count = FollowingClient(self.addresses, seed=number), 0
        while not self.stopping:
            keys = ["pipeline:%d:%d" % (number, count + i) for i in range(20)]
            count += len(keys)
            replies = client.pipeline([command for key in keys
                                       for command in (("SET", key, key), ("ECHO", key), ("GET", key))])
            for key, written, echoed, value in zip(keys, replies[::3], replies[1::3], replies[2::3]):
                assert echoed == key.encode(), "%r instead of %s" % (echoed, key)
                if written == "OK":
                    self.acknowledged[number][key] = key
                    assert isinstance(value, ErrorReply) or value == key.encode(), value
        client.close()

    def count(self):
        return sum(map(len, self.acknowledged))

    def verify_on(self, node):
        with node.connect() as connection:
            connection.command("READONLY")
            for written in self.acknowledged:
                keys = list(written)
                for start in range(0, len(keys), 500):
                    part = keys[start:start + 500]
                    assert connection.command("MGET", *part) == [key.encode() for key in part], "node %d" % node.id


def numbered(source):
    """(requests, their replies): a reply that is late or another's cannot be taken for one of these."""
    first, count = source.randrange(10 ** 9), source.choice((1, 10, 100))
    words = [b"%d" % (first + i) for i in range(count)]
    return b"".join(encode_command("ECHO", word) for word in words), b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def read_to_the_end(connection, expected):
    got = connection.read_until_closed()
    assert expected.startswith(got), "%r instead of %r" % (got[:200], expected[:200])
    if got != expected:
        raise ConnectionLost("%d of %d bytes" % (len(got), len(expected)))


class Visitors(Workload):
    """Each visit is a connection to any node that runs. Only a node that ends may break it."""

    def __init__(self, cluster, threads=3):
        super().__init__()
        self.cluster = cluster
        self.counts = [0] * threads
        self.idle = collections.deque()

    def start(self):
        for number in range(len(self.counts)):
            self.run(self._visit, number)
        return self

    def __exit__(self, *details):
        super().__exit__(*details)
        while self.idle:
            self.idle.popleft().close()

    def wait_for(self, more):
        """Until there were so many more visits."""
        aim = sum(self.counts) + more
        wait_until(lambda: self.check() or sum(self.counts) >= aim, 60, "%d visits" % more)

    def _visit(self, number):
        source = random.Random(number)
        while not self.stopping:
            node = source.choice(self.cluster.running or self.cluster.nodes)
            way = source.choice(self.LONG_WAYS if source.random() < 0.05 else self.SHORT_WAYS)
            process = node.process
            try:
                connection = Connection(node.address, 100, connect_timeout=5)
            except ConnectionLost:  # it starts, or ends
                time.sleep(0.01)
                continue
            try:
                with connection:
                    way(self, connection, source)
                self.counts[number] += 1
            except (ConnectionLost, ReplyTimeout, OSError) as error:
                assert node.told_to_end or process.poll() is not None, "node %d, %s: %s" % (node.id, way.__name__, error)

    # ---- the ways ----

    def _stay(self, connection):
        self.idle.append(connection.socket.dup())
        if len(self.idle) > IDLE_MAX:
            self.idle.popleft().close()

    def is_idle(self, connection, source):
        connection.command("PING")
        self._stay(connection)

    def says_nothing(self, connection, source):
        pass

    def leaves_within_a_request(self, connection, source):
        request = encode_command("SET", "torn", "x" * source.choice((1, 1000, 100000)))
        connection.send_raw(request[:source.randrange(1, len(request))])

    def leaves_replies_unread(self, connection, source):
        connection.send_raw(encode_command("READONLY") + encode_command("GET", LARGE) * 10)
        connection.socket.recv(source.choice((1, 100, 10000)))

    def resets(self, connection, source):
        connection.send_raw(numbered(source)[0])
        connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    def ends_its_side(self, connection, source):
        requests, replies = numbered(source)
        connection.send_raw(requests)
        connection.socket.shutdown(socket.SHUT_WR)
        read_to_the_end(connection, replies)

    def quits(self, connection, source):
        requests, replies = numbered(source)
        connection.send_raw(requests + encode_command("QUIT"))
        read_to_the_end(connection, replies + b"+OK\r\n")

    def is_killed(self, connection, source):
        number = connection.command("CLIENT", "ID")
        with Connection(connection.address, 100) as other:
            assert other.command("CLIENT", "KILL", "ID", number) == 1
        read_to_the_end(connection, b"")

    def reads_slowly(self, connection, source):
        assert connection.command("READONLY") == "OK"
        connection.send_raw(encode_command("GET", LARGE) * 10)
        for _ in range(10):
            reply = connection.read_reply()
            assert isinstance(reply, ErrorReply) or len(reply) == LARGE_BYTES
            time.sleep(0.002)

    def reads_nothing(self, connection, source):
        """Replies of writes do not wait: they go beyond the limit, if this node leads."""
        connection.send_raw(encode_command("MULTI") + encode_command("GETEX", LARGE, "PERSIST") * 20 + encode_command("EXEC"))
        self._stay(connection)

    SHORT_WAYS = (is_idle, says_nothing, leaves_within_a_request, resets, ends_its_side, quits, is_killed)
    LONG_WAYS = (leaves_replies_unread, reads_slowly, reads_nothing)


def files_count(node):
    return len(os.listdir("/proc/%d/fd" % node.process.pid))


@pytest.mark.tsan
def test_clients_that_come_and_go_while_nodes_back_up_join_die_and_end(capsys, scratch):
    """No acknowledged write is lost, answers keep their order, nodes keep neither files nor memory and end with 0."""
    visits = 300 * rounds(4)
    with Growing(4, 3, SETTINGS) as cluster:
        cluster.start()
        fill(cluster.leader(), 3000)
        assert cluster.leader().command("SET", LARGE, "x" * LARGE_BYTES) == "OK"
        files_before = max(map(files_count, cluster.running))
        with Pipelines(cluster.addresses()[:3]).start() as load, Visitors(cluster).start() as visitors:
            visitors.wait_for(visits)
            result = kvcli(cluster.running, "--json", "backup", os.path.join(scratch, "backup"))
            assert result.returncode == OK and json.loads(result.stdout.splitlines()[-1])["key_count"] > 3000, result
            new = cluster.node(4)
            cluster.join(new, cluster.followers()[0])
            wait_until(lambda: "event=snapshot-installed" in new.last_log(), 60, "the snapshot")
            cluster.wait_for_voters(1, 2, 3, 4)
            follower = cluster.followers()[0]
            follower.kill9()
            follower.start()
            wait_until_caught_up(cluster, follower)
            leader = cluster.leader()
            leader.terminate()
            assert leader.wait_exit() == EXIT_OK
            leader.start()
            wait_until_caught_up(cluster, leader)
            visitors.wait_for(visits)
        assert any("event=client-output-limit" in node.log_text() for node in cluster.nodes)
        wait_until(lambda: max(map(files_count, cluster.nodes)) <= files_before + 10, 20, "files to be closed")
        memory_before = [node.anonymous_bytes() for node in cluster.nodes]
        with Visitors(cluster).start() as more:
            more.wait_for(visits)
        if not runs_under_sanitizer():
            grown = [node.anonymous_bytes() - before for node, before in zip(cluster.nodes, memory_before)]
            assert max(grown) < 16 * MIB, grown
        with Visitors(cluster).start() as last:
            last.wait_for(visits)
            for node in cluster.nodes:
                node.terminate()
            assert [node.wait_exit() for node in cluster.nodes] == [EXIT_OK] * 4
        cluster.restart_all()
        cluster.wait_for_leader()
        cluster.wait_until_equal()
        for node in cluster.nodes:
            load.verify_on(node)
        report(capsys, "%d connections, %d writes acknowledged" % (
            sum(sum(some.counts) for some in (visitors, more, last)), load.count()))


# ---- memory: what threads read before the loop wants it ----------------------------------------------

def connect_all(node, count):
    return [open_socket(node.address, 30) for _ in range(count)]


def close_all(clients):
    for client in clients:
        client.close()


def test_many_clients_that_send_at_once_are_read_little_by_little():
    """What 1500 clients have sent while the node stood still does not come into its memory in one piece."""
    with Cluster(1, {"io-threads": 1}) as cluster:
        node = cluster.wait_for_leader()
        clients = connect_all(node, 1500)
        before = node.resident_bytes()
        node.pause()
        for client in clients:
            client.setblocking(False)
            assert client.send(encode_command("NONE", "x" * 50000)) > 50000  # no such command: refused at once
        node.resume()
        for client in clients:
            client.settimeout(30)
            assert client.recv(100).startswith(b"-ERR")
        grown = node.resident_bytes("VmHWM") - before
        close_all(clients)
        most = 30 + (60 if tls_settings() else 0)  # a begun record of each
        assert grown < most * MIB, "%d MiB" % (grown // MIB)


def test_little_more_is_read_from_clients_that_have_to_wait():
    """Clients that take no replies are held back when pipeline-memory is full, also while the loop says so late."""
    with Cluster(1, {"io-threads": 1, "client-pending-bytes": "64KiB", "pipeline-memory": "1MiB"}) as cluster, Workload() as busy:
        node = cluster.wait_for_leader()
        node.command("SET", "value", "x" * 10000)

        def run_scripts():
            with node.connect() as connection:
                while not busy.stopping:
                    assert connection.command("EVAL", "for i = 1, 5000000 do end return 1", 0) == 1

        for _ in range(3):
            busy.run(run_scripts)
        clients = connect_all(node, 50)
        for client in clients:
            client.settimeout(0.05)
            with contextlib.suppress(socket.timeout):
                client.sendall(encode_command("GET", "value") * 200000)
        with node.connect() as connection:
            waiting = [int(size) for size in re.findall(rb" qbuf=(\d+)", connection.command("CLIENT", "LIST"))]
        close_all(clients)
        assert 0 < sum(waiting) < 32 * MIB, sum(waiting)  # of 330


# ---- files -------------------------------------------------------------------------------------------

def test_many_threads_leave_files_for_clients():
    """Where few files may be open, each client is served or refused, and none waits in vain."""
    with Cluster(1, {"io-threads": 64}, start=False) as cluster:
        node = cluster.node(1)
        node.prefix = ["prlimit", "--nofile=500"]
        cluster.start()
        possible = int(node.command("CONFIG", "GET", "maxclients")[1])
        clients = connect_all(node, possible + 20)
        answers = set()
        for client in clients:
            client.settimeout(10)
            with contextlib.suppress(OSError):  # by one that was refused already
                client.sendall(b"PING\r\n")
            answers.add(client.recv(100))
        close_all(clients)
        if tls_settings():
            answers.discard(b"")  # TLS reads no more where it could not write
        assert answers == {b"+PONG\r\n", b"-ERR max number of clients reached\r\n"}
