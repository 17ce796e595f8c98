"""How long a gateway's clients pause when its node fails. `make proofs PYTEST="-k gateway"` runs only these."""

import contextlib
import resource
import statistics
import time
from datetime import datetime

import pytest

import network
from gateways import Gateway, killed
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
