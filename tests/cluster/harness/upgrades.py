"""upgrades.py: restarts nodes with another release."""

import os
import re

import pytest

import earlier
from catching_up import wait_until_caught_up
from kvd_cluster import EXIT_OK, EXIT_START, chosen_binary, kvd_binary, wait_until
from resp import Connection


def pretender(name):
    path = os.path.join(os.path.dirname(chosen_binary()), name)
    if not os.path.exists(path):
        pytest.skip("%s is not built: make build/%s" % (path, name))
    return path


def restart_with(cluster, node, binary):
    """As an operator does it: it hands over if it leads, ends, is started with the other server, and catches up."""
    node.terminate()
    assert node.wait_exit() == EXIT_OK
    node.binary = binary
    node.start()
    cluster.wait_for_leader(40)
    wait_until_caught_up(cluster, node)


def start_unfinalized(cluster):
    """The cluster runs 0.6.0, but still has the cluster version of 0.5.0. This release serves no clients under that."""
    for node in cluster.nodes:
        node.binary = earlier.released(earlier.FIFTH_RELEASE)
    cluster.start()
    wait_until(lambda: cluster.wait_for_leader().command("SET", "old", 1) == "OK" and set(rules(cluster)) == {10}, 40, "rules 10")
    for node in cluster.nodes:
        restart_with(cluster, node, earlier.released(earlier.SIXTH_RELEASE))
    assert set(rules(cluster)) == {10}


def keep_way_back_open(cluster, release):
    """A member of that release takes part in a new cluster's first write. So the release can read all later data."""
    node = cluster.followers()[0]
    binary = node.binary
    restart_with(cluster, node, earlier.released(release))
    assert cluster.wait_for_leader().command("SWAPDB", 0, 0) == "OK"
    wait_until(lambda: (status := node.status())["rules_version"] == status["rules_known"], 40, "the rules of that release")
    restart_with(cluster, node, binary)


def let_lead(cluster, node):
    if wait_until(cluster.leader, 40, "a leader") is not node:
        cluster.tell("TRANSFER", node.id)
        wait_until(lambda: cluster.leader() is node, 40, "node %d leads" % node.id)


def rules(cluster):
    """In force, by node."""
    return [node.status()["rules_version"] for node in cluster.running]


def plain(node):
    return Connection("%s:%d" % (node.host, node.plain_port), 20)


def expect_no_way_back(cluster, node, released, its_rules):
    """The release does not start on the node's data, and leaves it whole."""
    wait_until(lambda: (status := node.status()) and status["map_durable_index"] == status["applied_index"], 40,
               "a checkpoint")
    end_cleanly(node)
    node.binary = released
    node.start()
    assert node.wait_exit() == EXIT_START
    assert re.search(r"the data goes by rules of version \d+, and this kvd knows them up to version %d: start this node with a "
                     r"newer kvd" % its_rules, node.last_log())
    node.binary = kvd_binary()
    node.start()
    wait_until_caught_up(cluster, node)


def end_cleanly(node):
    node.terminate()
    assert node.wait_exit() == EXIT_OK
