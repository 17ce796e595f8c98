"""Nodes with `id auto`, as the pods of a StatefulSet are: the same settings but for their own address, and a directory that may
be lost."""

import shutil
import time

import pytest

from growing import Pods
from kvcli import kvcli
from kvd_cluster import EXIT_REFUSED, run_kvd, wait_until
from workload import WriterLoad


def test_a_node_that_lost_its_disk_comes_back_under_a_new_id():
    """Each in turn, the leader among them, while clients write; the ids stay with the data."""
    with Pods(3) as cluster:
        cluster.start()
        assert cluster.ids() == [1, 2, 3]
        with WriterLoad(cluster.addresses(), clients=2).start() as load:
            load.wait_for_success(0, wait_until)
            for place, ids in ((1, (1, 3, 4)), (0, (3, 4, 5)), (1, (3, 5, 6))):
                cluster.lose_disk(cluster.nodes[place])
                cluster.nodes[place].start()
                cluster.wait_for_voters(*ids)
                load.check()
            load.wait_for_success(time.monotonic(), wait_until)
        cluster.wait_until_equal()
        for node in cluster.nodes:
            load.verify_on(node)
        for node in cluster.nodes:
            node.kill9()
        for node in cluster.nodes:
            node.start()
        cluster.wait_for_voters(3, 5, 6)
        assert cluster.ids() == [5, 6, 3]


def test_a_node_that_was_told_to_stop_does_not_start_again():
    """It hears of the cluster while it stops. At any other time it would start again, to ask for an id."""
    with Pods(3) as cluster:
        cluster.start()
        node, *others = cluster.nodes
        cluster.lose_disk(node)
        for other in others:
            other.pause()
        node.start()
        wait_until(lambda: node.status(1.0), 30, "its start")
        node.terminate()
        for other in others:
            other.resume()
        assert node.wait_exit(10) == 0


def test_nodes_that_are_not_among_the_first_get_ids():
    with Pods(5) as cluster:
        cluster.start()
        for node in cluster.nodes[3:]:
            node.start()
        cluster.wait_for_voters(1, 2, 3, 4, 5)
        assert sorted(cluster.ids()) == [1, 2, 3, 4, 5]
        assert len(cluster.clusters()) == 1


def test_members_have_nothing_against_a_node_that_joins():
    """They look for it under its new id before it knows that. Nobody calls this another secret."""
    with Pods(3, initial=2, settings={"cluster-secret": "a secret of this cluster"}) as cluster:
        cluster.start()
        cluster.nodes[2].start()
        cluster.wait_for_voters(1, 2, 3)
        complaints = [line for node in cluster.nodes for line in node.log_text().splitlines()
                      if "refused-by-peer" in line or "stranger-on-the-bus" in line or "not-accepted" in line]
        assert complaints == []


def test_a_member_that_lives_keeps_its_place():
    """Another node comes with its address and an empty disk: it is not added, and the member stays."""
    with Pods(4) as cluster:
        cluster.start()
        member, intruder = cluster.node(2), cluster.node(4)
        intruder.start({"bus-listen": "%s:%d@%s:%d" % (intruder.bus_host, intruder.bus_port, member.bus_host,
                                                       member.bus_port)})
        wait_until(lambda: "was heard of a moment ago" in intruder.last_log(), 40, "a refusal")
        time.sleep(7)  # more than the silence after which a member counts as gone
        assert set(cluster.kinds()) == {1, 2, 3}
        assert member.running


def test_a_disk_that_was_replaced_comes_back_and_gets_no_vote(tmp_path):
    with Pods(3) as cluster:
        cluster.start()
        node = cluster.node(2)
        node.kill9()
        shutil.move(node.directory, tmp_path / "old")
        node.start()
        cluster.wait_for_voters(1, 3, 4)
        node.kill9()
        shutil.rmtree(node.directory)
        shutil.move(tmp_path / "old", node.directory)
        node.start()
        assert node.wait_exit(40) == EXIT_REFUSED
        assert "was removed from" in node.last_log()
        assert set(cluster.kinds()) == {1, 3, 4}


def test_two_of_three_disks_are_lost_and_nothing_is_forgotten():
    """Without a majority nobody is added, and no new cluster forms beside the old data. When one of the disks is back, the
    rest goes by itself."""
    with Pods(3) as cluster:
        cluster.start()
        assert cluster.leader().command("SET", "key", "value") == "OK"
        cluster.wait_until_equal()
        first, second, third = cluster.nodes
        second.kill9()
        cluster.lose_disk(first)
        kept = second.directory + "-kept"
        shutil.move(second.directory, kept)
        first.start()
        second.start()
        wait_until(lambda: "no leader is known" in first.last_log() + second.last_log(), 40, "a sign of waiting")
        time.sleep(3)
        assert not cluster.leader()
        assert third.status()["cluster_id"] != 0
        second.kill9()
        shutil.rmtree(second.directory)
        shutil.move(kept, second.directory)
        second.start()
        cluster.wait_for_voters(2, 3, 4)
        assert cluster.leader().command("GET", "key") == b"value"
        assert len(cluster.clusters()) == 1


@pytest.mark.seconds(120)
def test_all_first_disks_are_lost_and_later_members_keep_the_data():
    """The first three would be a new cluster, if the other two did not say that there is one."""
    with Pods(5) as cluster:
        cluster.start()
        for node in cluster.nodes[3:]:
            node.start()
        cluster.wait_for_voters(1, 2, 3, 4, 5)
        for node in cluster.nodes[:3]:
            cluster.lose_disk(node)
        for node in cluster.nodes[:3]:
            node.start()
        wait_until(lambda: any("event=cluster-exists" in node.last_log() for node in cluster.nodes[:3]), 40, "a warning")
        time.sleep(4)
        assert not cluster.leader()


def test_a_new_cluster_forms_whoever_comes_first():
    with Pods(3) as cluster:
        for node in reversed(cluster.nodes):
            node.start()
            time.sleep(2)
        cluster.wait_for_voters(1, 2, 3)
        assert cluster.ids() == [1, 2, 3]


def test_a_backup_is_restored_on_one_node_and_the_others_join_it(tmp_path):
    """All with the settings that they had before."""
    path = str(tmp_path / "backup")
    with Pods(3) as cluster:
        cluster.start()
        assert cluster.leader().command("SET", "key", "value") == "OK"
        assert kvcli(cluster.nodes, "backup", path).returncode == 0
        for node in cluster.nodes:
            cluster.lose_disk(node)
        first = cluster.nodes[0]
        restored = run_kvd("restore", path, *first.arguments()[1:])
        assert "now       node 1," in restored.stdout, restored
        for node in cluster.nodes:
            node.start()
        cluster.wait_for_voters(1, 2, 3)
        assert cluster.leader().command("GET", "key") == b"value"
        # One that is not among the first has no number by its settings.
        other = str(tmp_path / "other")
        restored = run_kvd("restore", path, "--data", other, "--id=auto", "--join=a:1", "--bus-listen=b:1")
        assert "now       node 1," in restored.stdout, restored


def test_after_a_lost_majority_was_given_up_the_empty_nodes_join_the_survivor():
    with Pods(3) as cluster:
        cluster.start()
        assert cluster.leader().command("SET", "key", "value") == "OK"
        cluster.wait_until_equal()
        for node in cluster.nodes[:2]:
            cluster.lose_disk(node)
        survivor = cluster.nodes[2]
        survivor.wait_until_durable()
        survivor.kill9()
        forced = run_kvd("force-new-cluster", "--accept-data-loss", *survivor.arguments()[1:])
        assert forced.returncode == 0, forced
        for node in cluster.nodes:
            node.start()
        cluster.wait_for_voters(3, 4, 5)
        assert cluster.leader().command("GET", "key") == b"value"
