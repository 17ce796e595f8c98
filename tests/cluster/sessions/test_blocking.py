"""Blocking commands over real connections: the replies of redis-server, clients that go, and a leader that dies."""

import shutil
import socket
import subprocess
import tempfile
import time

import pytest

from blocked_clients import await_blocked, plain
from kvcli import KVCLI
from kvd_cluster import STEADY, Cluster, test_directory_root as directory_root
from random_pops import any_pop
from redis_reference import RedisReference
from resp import Connection
from seeds import seeded_random
from two_servers import TwoServers, with_scores_as_numbers


@pytest.fixture(scope="module")
def steady():
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_for_leader()
        yield cluster
        cluster.wait_until_equal()


@pytest.mark.parametrize("protocol", [2, 3])
def test_replies_are_those_of_redis(steady, protocol):
    choose = seeded_random()
    directory = tempfile.mkdtemp(prefix="kvd-test-", dir=directory_root())
    with RedisReference(directory) as redis, TwoServers(plain(steady.nodes[protocol - 1]), redis.address, protocol) as both:
        both.do(("SET", "string", 1))
        both.theirs.command("CONFIG", "SET", "hz", 500)  # it ends waits so often
        for i in range(300):
            if i % 6 == 0:
                both.ask(("RPUSH", choose.choice(["list", ""]), i, "a", "b"), ("ZADD", "sorted", i / 4, i, -1, "a"))
            request = any_pop(choose)
            if i % 5 == 0:
                both.ask_in_transaction(request)
            elif i % 5 == 1:  # Redis 7.0 refuses them in scripts. Since 7.2 they answer as in a transaction
                ours = both.ours.command("EVAL", "redis.setresp(%d) return redis.pcall(unpack(ARGV))" % protocol, 0, *request)
                theirs = both.theirs.pipeline([("MULTI",), request, ("EXEC",)])[-1].value[0]
                assert with_scores_as_numbers(ours).value == with_scores_as_numbers(theirs).value, request
            elif i % 5 == 2:
                replies = both.ours.command("ONCE", "once:%d" % i, 100, *request), both.theirs.command(*request)
                assert with_scores_as_numbers(replies[0]) == with_scores_as_numbers(replies[1]), request
            else:
                both.ask(request)
        both.compare_keys()
    shutil.rmtree(directory)


def test_no_item_goes_to_clients_that_have_closed(steady):
    """Each closes without reading, just when its item is pushed. A reply that has left is there to be counted."""
    taken = []
    with Connection(plain(steady.nodes[0]), 10) as pusher:
        for i in range(150):
            with socket.create_connection(("127.0.0.1", steady.nodes[i % 3].plain_port), 10) as worker:
                worker.sendall(b"BLPOP closing 0\r\n")
                pusher.command("RPUSH", "closing", i)
                worker.shutdown(socket.SHUT_WR)
                taken += worker.makefile("rb").read().split()[4:]
        for _ in range(500):
            if len(taken) + pusher.command("LLEN", "closing") >= 150:
                break
            time.sleep(0.01)
        assert sorted(int(item) for item in taken + pusher.command("LRANGE", "closing", 0, -1)) == list(range(150))


@pytest.mark.parametrize("behind", [b"RESET\r\nPING\r\n", b"PING\r\n" * 100000, b"*x\r\n"], ids=["login", "pipeline", "rubbish"])
def test_a_client_is_seen_to_close_while_its_requests_are_held_back(steady, behind):
    node = steady.nodes[0]
    with socket.create_connection(("127.0.0.1", node.plain_port), 10) as worker:
        worker.sendall(b"BLPOP held 0\r\n" + behind)
        await_blocked(node, 1)
    await_blocked(node, 0)


@pytest.mark.parametrize("rubbish", [b"*x\r\n", b"*2\r\n$3\r\nGET\r\n!\r\n", b'GET "open\r\n'], ids=["count", "bulk", "quote"])
def test_a_pop_is_answered_before_the_protocol_error_behind_it(steady, rubbish):
    for node in steady.nodes:
        with socket.create_connection(("127.0.0.1", node.plain_port), 10) as worker, Connection(plain(node), 10) as pusher:
            worker.sendall(b"BLPOP before 0\r\n" + rubbish)
            await_blocked(node, 1)
            pusher.command("RPUSH", "before", "job")
            assert worker.makefile("rb").read().startswith(b"*2\r\n$6\r\nbefore\r\n$3\r\njob\r\n-ERR Protocol error")


def test_client_list_shows_its_own_request_after_it_has_waited_for_the_other_nodes(steady):
    with Connection(plain(steady.nodes[0]), 10) as client:
        assert b" qbuf=26 " in next(line for line in client.command("CLIENT", "LIST").splitlines() if b"cmd=client|list" in line)


def test_a_job_goes_back_that_the_socket_has_not_taken(steady):
    job = b"x" * (8 << 20)
    with Connection(plain(steady.nodes[0]), 10) as pusher:
        with socket.socket() as worker:
            worker.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            worker.settimeout(10)
            worker.connect(("127.0.0.1", steady.nodes[1].plain_port))
            worker.sendall(b"BLPOP unread 0\r\n")
            pusher.command("RPUSH", "unread", job)
            assert worker.recv(2) == b"*2"
        assert pusher.command("BLPOP", "unread", 8) == [b"unread", job]


def test_kvcli_waits_longer_than_its_own_time_limit(steady):
    node = steady.nodes[0]
    with subprocess.Popen([KVCLI, "--timeout", "1s", "-p", str(node.plain_port), "BLPOP", "slow", "0"], stdout=subprocess.PIPE) as worker:
        await_blocked(node, 1)
        time.sleep(1.5)
        with Connection(plain(node), 10) as pusher:
            pusher.command("RPUSH", "slow", "job")
        assert b"job" in worker.communicate(timeout=10)[0] and worker.returncode == 0


def test_plain_clients_wait_through_a_failover():
    with Cluster(plain=True) as cluster:
        leader = cluster.wait_for_leader()
        followers = cluster.followers()
        workers = [socket.create_connection(("127.0.0.1", node.plain_port), 30) for node in [leader, *followers]]
        for worker, node in zip(workers, [leader, *followers]):
            worker.sendall(b"BLPOP jobs 0\r\n")
            await_blocked(node, 1)
        leader.kill9()
        cluster.wait_for_leader()
        with Connection(plain(followers[0]), 10) as pusher:
            assert pusher.command("RPUSH", "jobs", "a", "b") == 2
        assert {worker.recv(100) for worker in workers[1:]} == {b"*2\r\n$4\r\njobs\r\n$1\r\n%s\r\n" % job for job in (b"a", b"b")}
        for worker in workers:
            worker.close()
