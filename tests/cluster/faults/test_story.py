"""What the nodes tell of a failover is what clients saw of it."""

import time

from catching_up import report, wait_until_caught_up
from http_port import ask, open_http_ports
from kvd_cluster import PATIENCE, Cluster, rounds, wait_until
from workload import WriterLoad

# Of the failover's time. A node misses up to a heartbeat at its begin; clients have to find the new leader.
TOLERANCE_MS = 150 * PATIENCE


def story(node):
    """Without what is told of nodes that are away for a while: the killed leader may be."""
    return [told for told in ask(node, "/status.json").json()["story"] if not told["kind"].startswith("node-")]


def test_survivors_tell_for_how_long_nothing_could_be_written(capsys):
    with Cluster(configure=open_http_ports) as cluster:
        moments, told = [], []  # of a kill, and of a write after it, in turns; (which kill, ms)
        with WriterLoad(cluster.addresses(), clients=4).start() as load:
            load.wait_for_success(0, wait_until)
            for kill in range(rounds(5)):
                time.sleep(0.5)
                leader = cluster.wait_for_leader()
                survivors = [node for node in cluster.nodes if node is not leader]
                before = {node.id: len(story(node)) for node in survivors}
                moments.append(time.monotonic())
                leader.kill9()
                load.wait_for_success(time.monotonic() + 0.001, wait_until)
                moments.append(time.monotonic())
                successor = cluster.wait_for_leader()
                for node in survivors:
                    happened = wait_until(lambda n=node: (s := story(n)[before[n.id]:]) and s[-1]["kind"] == "failover" and s, 10,
                                          "node %d to tell of the failover" % node.id)
                    assert [(h["kind"], h.get("node"), h.get("from"), h.get("to")) for h in happened] == [
                        ("leader-lost", leader.id, None, None), ("failover", None, leader.id, successor.id)]
                    told.append((kill, happened[-1]["without_writes_ms"]))
                leader.start()
                wait_until_caught_up(cluster, leader)
                assert story(leader) == []  # it begins anew
        seen = [gap * 1000 for gap in load.gaps_around(moments)[::2]]
        report(capsys, "ms without writes, seen by clients: %s; told by survivors: %s" % (
            ", ".join("%.0f" % gap for gap in seen), ", ".join("%d" % ms for _, ms in told)))
        for kill, ms in told:
            # Clients may have waited for a slow sync before the kill. That is no part of the failover.
            since_kill = min(seen[kill], (moments[2 * kill + 1] - moments[2 * kill]) * 1000)
            assert since_kill - TOLERANCE_MS < ms < seen[kill] + TOLERANCE_MS, (since_kill, seen, told)
