"""Hundreds of faults of a gateway's node, and how long its clients pause. `make proofs PYTEST="-k gateway"` runs only these."""

import contextlib
import resource
import shutil
import statistics
import subprocess
import threading
import time
from datetime import datetime

import pytest
import redis

import network
from gateway_chat import Chat
from gateways import Gateway, Load, hit, killed
from kvd_cluster import Cluster, wait_until
from silent_leader import cut_off_in, frozen

pytestmark = pytest.mark.seconds(1800)


@contextlib.contextmanager
def cluster_with(fault):
    if fault != "cut off":
        with Cluster() as cluster:
            yield cluster, {"killed": killed, "frozen": frozen}[fault]
    elif network.why_not():
        pytest.skip(network.why_not())
    else:
        with network.Network() as links, network.networked_cluster(links) as cluster:
            yield cluster, cut_off_in(links)


@contextlib.contextmanager
def counting_libraries(gateway, path):
    """redis-py, and hiredis in redis-cli, with their defaults."""
    client, counts, is_over = redis.Redis("127.0.0.1", gateway.client_port), [], threading.Event()

    def count():
        while not is_over.wait(0.002):
            counts.append(client.incr("redis-py"))

    thread = threading.Thread(target=count, daemon=True)
    thread.start()
    with open(path, "w+") as file, subprocess.Popen([shutil.which("redis-cli"), "-p", str(gateway.client_port), *"-r 1000000 -i 0.002 incr hiredis".split()],
                                                   stdout=file, stderr=file) as process:
        try:
            yield
            assert thread.is_alive() and process.poll() is None
        finally:
            is_over.set()
            process.kill()
            process.wait()
            thread.join()
        file.seek(0)
        for numbers in (counts, [int(line) for line in file.readlines()[:-1]]):
            assert numbers and numbers == list(range(1, len(numbers) + 1))


@pytest.mark.parametrize("name, times", [("killed", 200), ("frozen", 50), ("cut off", 50)])
def test_clients_see_nothing(name, times, scratch):
    with cluster_with(name) as (cluster, fault), Gateway(cluster) as gateway:
        with Load(gateway.address, pause_s=0.005) as load, counting_libraries(gateway, scratch + "/counts"):
            for number in range(times):
                hit(gateway, load, fault, number % 2 == 0)
                print("." if number % 10 else number, end="", flush=True)
        print("\n%s %d times: %s" % (name, times, {one: gateway.metric(one + "_total") for one in ("requests", "failovers", "recovered", "resent")}))
        assert gateway.metric("clients_total") == len(load.connections) + 2
        cluster.wait_until_equal()


@pytest.mark.parametrize("name, times", [("killed", 200), ("frozen", 50), ("cut off", 50)])
def test_subscribers_get_each_message_once(name, times):
    with cluster_with(name) as (cluster, fault), Gateway(cluster) as one, Gateway(cluster) as other, Chat([one, other], pause_s=0.01) as chat:
        for number in range(times):
            hit(other if number % 3 == 0 else one, chat, fault, number % 2 == 0)
            print("." if number % 10 else number, end="", flush=True)
        print("\n%s %d times: %d failovers, %d messages" % (
            name, times, one.metric("failovers_total") + other.metric("failovers_total"), sum(chat.acknowledged.values())))


@pytest.mark.parametrize("name", ["killed", "frozen", "cut off"])
def test_the_pause_of_a_thousand_connections_is_that_of_the_election(name):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    beyond = []
    with cluster_with(name) as (cluster, fault), Gateway(cluster) as gateway, contextlib.ExitStack() as stack:
        connections = [stack.enter_context(gateway.connect()) for _ in range(1000)]
        for connection in connections:
            connection.command("SELECT", 1)
        for count in range(1, 6):
            cluster.wait_until_all_follow()
            node = gateway.node()
            cluster.wait_for_leader().command("RAFT", "TRANSFER", node.id)
            wait_until(lambda node=node: cluster.find_leader() is node, 20, "the transfer")
            with fault(node):
                for key, connection in enumerate(connections):
                    connection.send("INCR", key)
                assert {connection.read_reply() for connection in connections} == {count}
                ended = time.time()
                elected = max(line.split()[0] for one in cluster.nodes for line in one.log_text().splitlines() if " role=leader " in line)
                beyond.append(ended - datetime.fromisoformat(elected).timestamp())
    print("\n%s: the last reply came %.3f s after the election, and %.3f s at most" % (name, statistics.median(beyond), max(beyond)))
    assert max(beyond) <= 0.3
