"""Advice for members that are missing, or run another release."""

import pytest

import earlier
from advised import Site, as_new, at_socket, bus_of
from false_clock import Clock
from kvd_cluster import wait_until
from secured import PASSWORD


def start_as_told(site, node, advice):
    """Start ... with the setting join ADDRESS, in place of cluster."""
    name, address = advice.command("join")
    site.restart(node, {name: address, advice.setting("cluster"): None})


@pytest.mark.ends("start-or-replace")
def test_a_node_is_started_again(site):
    site.followers()[0].kill9()
    advice = site.wait_for("start-or-replace")
    site.node(int(advice.places["node"])).start()
    site.wait_until_over(advice)


@pytest.mark.ends("start-again", "regain-majority")
def test_a_majority_is_started_again(site):
    left = site.followers()[0]
    for node in site.running:
        if node is not left:
            node.kill9()
    majority = site.wait_for("regain-majority", at_socket(left))
    advice = site.wait_for("start-again", at_socket(left))
    assert not site.node(int(advice.places["node"])).running
    site.restart_all()
    site.wait_until_over(advice)
    site.wait_until_over(majority)


@pytest.mark.ends("start-or-replace")
@pytest.mark.parametrize("place", ["another machine", "a new disk"])
def test_a_lost_node_is_replaced(place):
    with Site(spare=1) as site:
        lost, new = site.followers()[0], site.node(4)
        lost.kill9()
        if place == "a new disk":
            new.bus_port = lost.bus_port
        advice = site.wait_for("start-or-replace")
        site.replace(advice.command("kvcli", as_new(new)), new)
        site.wait_until_over(advice)


@pytest.mark.ends("reach-standby")
def test_a_lost_standby_is_replaced():
    with Site(spare=2) as site:
        lost, new = site.nodes[3:]
        lost.settings["join-as"] = "standby"
        site.join(lost, site.leader())
        wait_until(lambda: "progress=replicate" in site.leader().status().get("member_4", ""), 60, "the standby")
        site.wait_until_healthy()
        lost.kill9()
        advice = site.wait_for("reach-standby")
        site.replace(advice.command("kvcli", as_new(new)), new)
        site.wait_until_over(advice)
        assert "standby=yes" in site.leader().status()["member_5"]


@pytest.mark.ends("start-founder")
def test_a_cluster_that_is_not_formed_yet():
    with Site(start=False) as site:
        for node in site.nodes[:2]:
            site.restart(node)
        wait_until(lambda: "connected=yes" in site.node(1).status()["member_2"], 40, "the first two nodes")
        advice = site.wait_for("start-founder", at_socket(site.node(1)))
        site.node(int(advice.places["node"])).start()
        site.add_users()
        site.wait_until_over(advice)


@pytest.mark.ends("start-added")
def test_a_node_that_was_added_has_not_come():
    with Site(spare=1) as site:
        site.run(["kvcli", "add", 4, bus_of(site.node(4)), "--no-wait"])
        advice = site.wait_for("start-added")
        site.restart(site.node(int(advice.places["node"])), {advice.setting("join"): bus_of(site.leader())})
        site.wait_until_over(advice)
        site.wait_for_voters(1, 2, 3, 4)


@pytest.mark.parametrize("row", [pytest.param(row, marks=pytest.mark.ends(row)) for row in ("join-this-node", "join-nodes")])
def test_nodes_wait_for_a_cluster_that_exists_without_them(row):
    """As after a restore. They do not know the users yet, so only requirepass lets the operator in."""
    with Site(voters=1, spare=2, settings={"requirepass": PASSWORD}) as site:
        site.run(["ACL", "SETUSER", "default", "on"])
        site.user = "default"
        for node in site.nodes[1:]:
            site.restart(node, {"cluster": site.members_setting()})
        for node in site.nodes[1:]:
            advice = site.wait_for(row, at_socket(node) if row == "join-this-node" else "status")
            start_as_told(site, node, advice)
        site.wait_for_voters(1, 2, 3)
        site.wait_until_over(advice)


@pytest.mark.ends("replace")
def test_a_node_with_an_older_copy_is_replaced():
    with Site(spare=1, settings={"self-repair": "no"}) as site:
        node, new = site.followers()[0], site.node(4)
        site.put_older_copy_back(node)
        node.start()
        node.wait_exit()
        advice = site.wait_for("replace")
        site.replace(advice.command("kvcli", as_new(new)), new)
        site.wait_until_over(advice)


@pytest.mark.ends("set-clock")
def test_a_wrong_clock():
    with Site(start=False) as site:
        clock = Clock(30)
        clock.configure(site)
        for node in site.nodes[:2]:
            node.prefix = []
        site.start()
        advice = site.wait_for("set-clock")
        assert advice.places["node"] == "3"
        clock.set(0)
        site.wait_until_over(advice)


@pytest.mark.seconds(900)
@pytest.mark.ends("finish-upgrade", "finalize")
def test_an_upgrade_is_finished_and_finalized():
    """The last release has this cluster version. So only a cluster that is older has something to finalize."""
    with Site(start=False) as site:
        for node in site.nodes:
            node.binary = earlier.released(earlier.SIXTH_RELEASE)
        site.start()
        for node in site.nodes:
            node.binary = earlier.released(earlier.LAST_RELEASE)
            site.restart(node)
            site.wait_until_healthy()
        for node in site.nodes:
            node.binary = None
            site.restart(node)
            site.wait_until_healthy()
            if node.id == 1:
                mixed = site.wait_for("finish-upgrade")
        site.wait_until_over(mixed)
        advice = site.wait_for("finalize")
        site.run(advice.command("kvcli"))
        site.wait_until_over(advice)
