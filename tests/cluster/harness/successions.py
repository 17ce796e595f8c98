"""successions.py: small clusters whose first machine is followed by another one."""

import contextlib
import subprocess
import time

from growing import Growing
from kvd_cluster import Cluster, wait_until


def replace_first(cluster):
    """Of a Growing(2, 1)."""
    old, new = cluster.nodes
    cluster.join(new, old)
    cluster.wait_for_voters(1, 2)
    time.sleep(1.5)  # gateways and archives hear of the members about once a second
    cluster.tell("REMOVE", 1)
    cluster.expect_removed(old)
    cluster.wait_for_voters(2)


@contextlib.contextmanager
def stranger_at(node):
    """Another cluster at the address of a node that does not run."""
    with Cluster(1, start=False) as other:
        other.node(1).client_port = node.client_port
        other.start()
        other.wait_for_leader()
        yield other


@contextlib.contextmanager
def with_standby():
    with Growing(2, 1) as cluster:
        first, standby = cluster.start().nodes
        standby.settings["join-as"] = "standby"
        cluster.join(standby, first)
        wait_until(lambda: "standby=yes" in (standby.status() or {}).get("member_2", ""), 20, "the standby")
        yield cluster, first, standby


def take_over(first, standby):
    index = first.status()["commit_index"]
    wait_until(lambda: standby.status()["applied_index"] >= index, 10, "the standby to catch up")
    standby.wait_until_durable()
    for node in first, standby:
        node.kill9()
    subprocess.check_output([standby.arguments()[0], "force-new-cluster", "--id", "2", "--data", standby.directory, "--accept-data-loss"], env={})
    standby.settings["join-as"] = None
    standby.start()
    wait_until(lambda: (standby.status() or {}).get("leader_ready") == "yes", 20, "the new cluster")
