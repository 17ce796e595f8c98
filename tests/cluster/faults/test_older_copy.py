"""Data directories that were copied: put back later, as by a snapshot of a virtual machine, or run twice."""

import shutil

from catching_up import wait_until_caught_up
from growing import Growing
from kvcli import kvcli
from kvd_cluster import EXIT_REFUSED, STEADY


def copy_of(node):
    """Its directory, copied while it is down for a moment."""
    copy = node.directory + ".copy"
    node.terminate()
    assert node.wait_exit() == 0
    shutil.copytree(node.directory, copy)
    node.start()
    return copy


def test_pitfall_28_a_member_with_an_older_copy_of_its_data_says_so_and_is_replaced():
    """It may have forgotten votes and writes that it confirmed: it is as good as an emptied one."""
    with Growing(4, 3, {**STEADY, "self-repair": "no"}) as cluster:
        cluster.start()
        victim = cluster.followers()[0]
        copy = copy_of(victim)
        for number in range(20):
            assert cluster.leader().command("SET", "k", number) == "OK"
        wait_until_caught_up(cluster, victim)
        victim.terminate()
        assert victim.wait_exit() == 0
        shutil.rmtree(victim.directory)
        shutil.move(copy, victim.directory)
        victim.start()
        assert victim.wait_exit() == EXIT_REFUSED
        assert "came with an older copy of its data" in victim.last_log()
        assert "kvcli replace %d " % victim.id in victim.last_log()
        others = [node for node in cluster.nodes[:3] if node is not victim]
        assert "degraded" in kvcli(others, "status").stdout
        new = cluster.node(4)
        cluster.tell("REPLACE", victim.id, 4, "%s:%d" % (new.bus_host, new.bus_port))
        cluster.join(new, cluster.leader())
        cluster.wait_for_voters(4, *[node.id for node in others])
        wait_until_caught_up(cluster, new)
        assert new.read("GET", "k") == b"19"


def test_pitfall_28_of_two_processes_on_copies_of_one_directory_the_second_ends():
    with Growing(4, 3, STEADY) as cluster:
        cluster.start()
        first = cluster.followers()[0]
        second = cluster.node(4)  # another machine, with the settings of the first
        second.directory = copy_of(first)
        second.settings.update({"id": first.id, "cluster": first.settings["cluster"],
                                "bus-listen": "%s:%d" % (second.bus_host, second.bus_port)})
        wait_until_caught_up(cluster, first)
        second.start()
        assert second.wait_exit() == EXIT_REFUSED
        assert "node %d " % first.id in second.last_log()
        assert cluster.leader().command("SET", "k", "v") == "OK"
        wait_until_caught_up(cluster, first)
