"""A node that is cut off sends its plain clients away, and their libraries go on at another node by themselves."""

import sys
import time
from pathlib import Path

import pytest

import network as network_module
from kvd_cluster import Cluster, free_ports, release_ports, wait_until
from network import Network, configure_cluster
from resp import Connection, ConnectionLost, ErrorReply

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "applications"))
from balancer import Balancer  # noqa: E402

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")
REASON = network_module.why_not()
pytestmark = [pytest.mark.skipif(REASON is not None, reason="network namespaces: %s" % REASON), pytest.mark.without_tls]


@pytest.fixture
def networked():
    """A cluster with plain listeners whose nodes can be cut off, and the network."""
    ports = port, role_port, sentinel_port = free_ports(3)

    def configure(cluster):
        configure_cluster(network)(cluster)
        for node in cluster.nodes:
            node.plain_port, node.sentinel_port = port, sentinel_port
            node.settings["role-listen"] = "%s:%d" % (node.host, role_port)
            node.settings["sentinel-listen"] = "%s:%d" % (node.host, sentinel_port)
            node.settings["plain-listen"] = "%s:%d" % (node.host, port)

    with Network() as network, Cluster(configure=configure) as cluster:
        cluster.wait_for_leader()
        yield cluster, network
    release_ports(ports)


def is_refused(node):
    try:
        Connection("%s:%d" % (node.host, node.plain_port), 5).close()
        return False
    except ConnectionLost:
        return True


@pytest.mark.parametrize("which", ["leader", "follower"])
def test_clients_go_on_at_another_node(networked, which):
    cluster, network = networked
    with Balancer(cluster.nodes) as balancer:
        addresses = [balancer.address() for _ in cluster.nodes]
        clients = [redis.Redis(port=address.port, socket_timeout=10) for address in addresses]
        for number, client in enumerate(clients):
            assert client.set("key", number)
        node = cluster.wait_for_leader() if which == "leader" else cluster.followers()[0]
        cut_off = next(number for number, address in enumerate(addresses) if address.node is node)
        network.isolate(node.id)

        def goes_on():
            try:
                return clients[cut_off].set("key", "again")
            except (redis.ConnectionError, redis.ResponseError):
                return False

        begun = time.monotonic()
        wait_until(goes_on, 60, "the client of the node that is cut off")
        print("it went on after %.1f s" % (time.monotonic() - begun))
        assert addresses[cut_off].node is not node
        wait_until(lambda: is_refused(node), 30, "the plain listener to refuse clients")
        for _ in range(20):  # new ones have no trouble
            with redis.Redis(port=balancer.address().port, socket_timeout=10) as client:
                assert client.get("key") == b"again"
        with node.connect() as operator:  # who knows the cluster gets in
            assert operator.command("PING") == "PONG" and b"role:" in operator.command("RAFT", "STATUS")
            assert isinstance(operator.command("GET", "key"), ErrorReply)
        network.heal()
        wait_until(lambda: not is_refused(node), 60, "the plain listener to take clients")
        with redis.Redis(host=node.host, port=node.plain_port, socket_timeout=10) as client:
            assert client.get("key") == b"again"


def test_a_sentinel_that_is_cut_off_sends_nobody_to_the_role_port_of_a_follower(networked):
    cluster, network = networked
    cut_off, _, leader = cluster.nodes
    cluster.wait_for_leader().command("RAFT", "TRANSFER", leader.id)
    wait_until(lambda: cluster.find_leader() is leader, 30, "the handover")
    cluster.wait_until_all_follow()
    with Connection("%s:%d" % (cut_off.host, cut_off.sentinel_port)) as events:
        events.command("SUBSCRIBE", "+switch-master")
        network.isolate(cut_off.id)
        heard = events.read_until_closed()
    wait_until(lambda: is_refused(cut_off), 30, "the plain listener to refuse clients")
    sentinel = redis.Sentinel([(node.host, node.sentinel_port) for node in cluster.nodes], socket_timeout=10)
    assert sentinel.master_for("mymaster").incr("visits") == 1 and heard == b""
    network.heal()
    cluster.wait_until_all_follow()
    wait_until(lambda: not is_refused(cut_off), 60, "the plain listener to take clients")
    assert redis.Sentinel([(cut_off.host, cut_off.sentinel_port)]).master_for("mymaster").incr("visits") == 2
