"""Advice for members that cannot reach each other."""

import json

import pytest

from advice_table import rows
from advised import Site, as_new, at_socket, bus_of, standalone_port
from kvd_cluster import wait_until
from network import Network, configure_cluster, why_not

needs_network = pytest.mark.skipif(why_not() is not None, reason=str(why_not()))


@pytest.fixture(scope="module")
def network():
    with Network() as made:
        yield made


@pytest.fixture(scope="module")
def machines(network):
    with Site(configure=configure_cluster(network)) as site:
        yield site


@pytest.fixture
def apart(network, machines):
    """Three voters, each with a network of its own."""
    machines.wait_until_healthy()
    yield machines
    network.heal()


def expect_verdict(site, node):
    """That node knows the leader, and that the cluster is not well."""
    def is_told():
        said = json.loads(site.kvcli("--json", *at_socket(node).split()).stdout)
        return said["health"] == "degraded" and said["leader_id"] == site.leader().id

    wait_until(is_told, 60, "the verdict at node %d" % node.id, 0.3)


@needs_network
@pytest.mark.ends("open-bus-port")
def test_two_followers_cannot_reach_each_other(network, apart):
    one, other = apart.followers()
    network.cut(one.id, other.id)
    advice = apart.wait_for("open-bus-port")
    assert (advice.places["node"], advice.places["address"]) in [(str(node.id), bus_of(node)) for node in (one, other)]
    network.heal()
    apart.wait_until_over(advice)


@needs_network
@pytest.mark.ends("ask-follower")
def test_a_follower_is_cut_off_from_the_leader(network, apart):
    node = apart.followers()[0]
    network.cut(node.id, apart.leader().id)
    advice = apart.wait_for("ask-follower", at_socket(node))
    expect_verdict(apart, apart.node(int(advice.places["node"])))
    network.heal()
    apart.wait_until_over(advice)


@needs_network
@pytest.mark.ends("ask-others")
def test_a_follower_is_cut_off_from_all(network, apart):
    node, other = apart.followers()
    network.isolate(node.id)
    advice = apart.wait_for("ask-others", at_socket(node))
    expect_verdict(apart, other)
    network.heal()
    apart.wait_until_over(advice)


@pytest.mark.ends("ask-cluster-port")
def test_a_standalone_port_is_closed_without_a_leader(site):
    left = site.followers()[0]
    for node in site.running:
        if node is not left:
            node.kill9()
    advice = site.wait_for("ask-cluster-port", "-c %s status" % standalone_port(left))
    assert rows()["regain-majority"].text in site.kvcli(*advice.command("kvcli", {"DATA": left.directory})[1:]).stdout
    site.restart_all()
    site.wait_until_over(advice)


@pytest.mark.ends("set-address")
def test_a_node_runs_at_a_new_address():
    with Site(spare=1) as site:
        node = site.followers()[0]
        node.bus_port = site.node(4).bus_port
        site.restart(node)
        advice = site.wait_for("set-address")
        site.run(advice.command("kvcli"))
        site.wait_until_over(advice)


@pytest.mark.ends("start-or-replace")
def test_a_lost_node_comes_back_at_a_new_address():
    with Site(spare=1) as site:
        node = site.followers()[0]
        node.kill9()
        advice = site.wait_for("start-or-replace")
        node.bus_port = site.node(4).bus_port
        site.restart(node, {"cluster": None})
        site.run(advice.command("kvcli address", {"HOST:PORT": bus_of(node)}))
        site.wait_until_over(advice)


@pytest.mark.ends("regain-majority", "address-not-stored")
def test_all_nodes_have_new_addresses():
    with Site(spare=3) as site:
        members = site.nodes[:3]
        for node, spare in zip(members, site.nodes[3:]):
            node.kill9()
            node.bus_port = spare.bus_port
        for node in members:
            site.restart(node)
        majority = site.wait_for("regain-majority", at_socket(members[0]))
        for node in members:
            site.run([*at_socket(node).split()[:2], "CONFIG", "SET", majority.setting("member-addresses"),
                      ",".join("%d=%s" % (other.id, bus_of(other)) for other in members)])
        site.wait_for_leader()
        advice = site.wait_for("address-not-stored")
        for node in members:
            site.run(advice.command("kvcli", {"ID": node.id, "HOST:PORT": bus_of(node)}))
        site.wait_until_over(advice)
        site.wait_until_over(majority)


@pytest.mark.ends("mend-refusal")
@pytest.mark.parametrize("way", ["change", "replace"])
def test_a_node_is_refused(way):
    with Site(spare=1) as site:
        node, new = site.followers()[0], site.node(4)
        site.restart(node, {"secret-file": site.write("another secret", "a" * 32)})
        advice = site.wait_for("mend-refusal")
        if way == "change":
            wait_until(lambda: "secret" in node.last_log(), 20, "the reason in its log")
            site.restart(node, {"secret-file": site.settings["secret-file"]})
        else:
            node.kill9()  # its disk is lost
            site.replace(advice.command("kvcli", as_new(new)), new)
        site.wait_until_over(advice)
