"""catching_up.py: waits until nodes have caught up, and reports what a load saw."""

from kvd_cluster import wait_until


def report(capsys, line):
    with capsys.disabled():
        print("\n    " + line)


def wait_until_caught_up(cluster, node, seconds=60):
    """Until the node has applied what was committed when this was called."""
    leader = cluster.wait_for_leader()
    target = wait_until(leader.status, 30, "a status of the leader")["commit_index"]

    def caught_up():
        status = node.status()
        return status and status.get("applied_index", 0) >= target

    wait_until(caught_up, seconds, "node %d to catch up" % node.id)
