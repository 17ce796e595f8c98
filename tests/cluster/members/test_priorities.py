"""The lead goes to the node with the highest leader-priority, and clients lose nothing by it."""

import json
import time

import pytest

import earlier
import network as network_module
from catching_up import report
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, Node, wait_until
from network import Network, networked_cluster
from workload import WriterLoad

DELAY_S = 2
NO_NETWORK = network_module.why_not()


def prefer(cluster: Cluster, node: Node) -> None:
    for other in cluster.nodes:
        if other.binary is None:
            other.settings["leader-priority-delay"] = "%ds" % DELAY_S
            assert other.command("CONFIG", "SET", "leader-priority-delay", "%ds" % DELAY_S) == "OK"
    node.settings["leader-priority"] = 10
    assert node.command("CONFIG", "SET", "leader-priority", 10) == "OK"


def wait_for_lead(cluster: Cluster, node: Node) -> None:
    wait_until(lambda: cluster.find_leader() is node, 60, "node %d to lead" % node.id)


def handovers(cluster: Cluster) -> int:
    return sum(node.log_text().count("reason=priority") for node in cluster.nodes)


def test_it_takes_over_under_load_and_waits_longer_after_a_crash(capsys: pytest.CaptureFixture[str]) -> None:
    with Cluster(settings=STEADY) as cluster:
        preferred = cluster.followers()[0]
        with WriterLoad(cluster.addresses(), clients=4).start() as load:
            load.wait_for_success(0, wait_until)
            moments = [time.monotonic()]
            prefer(cluster, preferred)
            wait_for_lead(cluster, preferred)
            load.wait_for_success(time.monotonic(), wait_until)
            assert load.unknown_count() == 0
            report(capsys, "longest time without a write around the handover: %.0f ms" % (load.gaps_around(moments)[0] * 1000))
            preferred.kill9()
            leader = cluster.wait_for_leader()
            restarted = time.monotonic()
            preferred.start()
            wait_for_lead(cluster, preferred)
            assert time.monotonic() - restarted >= 2 * DELAY_S
            assert "preferred=%d delay_ms=%d" % (preferred.id, 2000 * DELAY_S) in leader.log_text()
        load.verify_everywhere(cluster)


def test_status_shows_the_priorities_and_that_a_transfer_overrides_them() -> None:
    with Cluster(settings=STEADY) as cluster:
        preferred, chosen = cluster.wait_for_leader(), cluster.followers()[0]
        assert "PRIORITY" not in kvcli(cluster.nodes, "status").stdout
        assert "leader-priority" in str(preferred.command("CONFIG", "SET", "leader-priority", -1))
        prefer(cluster, preferred)
        assert kvcli(cluster.nodes, "transfer", chosen.id).returncode == 0
        wait_until(lambda: chosen.status()["preferred_wait_ms"] > 30_000 * DELAY_S, 20, "the choice to be known")
        text = kvcli(cluster.nodes, "status").stdout
        assert "PRIORITY" in text and "node %d is preferred: it takes over in " % preferred.id in text
        status = json.loads(kvcli(cluster.nodes, "--json", "status").stdout)
        assert (status["leader_id"], status["preferred_id"]) == (chosen.id, preferred.id)
        assert [node["leader_priority"] for node in status["nodes"]] == [10 if node is preferred else 0 for node in cluster.nodes]


def test_a_member_of_the_last_release_follows_the_preferred_node() -> None:
    def configure(cluster: Cluster) -> None:
        cluster.node(3).binary = earlier.released(earlier.LAST_RELEASE)

    with Cluster(settings=STEADY, configure=configure) as cluster:
        if cluster.wait_for_leader().id != 2:
            assert kvcli(cluster.nodes, "transfer", 2).returncode == 0
        prefer(cluster, cluster.node(1))
        wait_for_lead(cluster, cluster.node(1))
        assert cluster.node(1).command("SET", "k", "v") == "OK"
        assert cluster.node(3).read("GET", "k") == b"v"


@pytest.mark.skipif(NO_NETWORK is not None, reason="partition tests: %s" % NO_NETWORK)
def test_a_node_that_reaches_only_the_leader_does_not_get_the_lead() -> None:
    with Network() as network, networked_cluster(network, STEADY) as cluster:
        preferred, other = cluster.followers()
        network.cut(preferred.id, other.id)
        time.sleep(1)  # with the delay, longer than it takes to miss a member
        prefer(cluster, preferred)
        time.sleep(2.5 * DELAY_S)
        assert handovers(cluster) == 0
        network.heal()
        wait_for_lead(cluster, preferred)
