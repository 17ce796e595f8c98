"""The leader dies, all die, the leader sleeps: nothing acknowledged is lost, nothing stale is read."""

import time

import pytest

from catching_up import report, wait_until_caught_up
from kvd_cluster import Cluster, rounds, wait_until
from resp import ErrorReply
from workload import WriterLoad, describe_times


@pytest.mark.tls
@pytest.mark.seconds(400)
@pytest.mark.tsan
def test_pitfall_5_no_acknowledged_write_is_lost_when_the_leader_is_killed_again_and_again(capsys):
    """kill -9 of the leader under writing clients, 20 times in a row: every acknowledged write is on all
    three nodes, and the counters lie between what was acknowledged and what may have happened."""
    with Cluster() as cluster:
        kills = []
        with WriterLoad(cluster.addresses(), clients=8).start() as load:
            load.wait_for_success(0, wait_until)
            for number in range(rounds(20)):
                load.label = number
                time.sleep(0.2)
                leader = cluster.wait_for_leader()
                moment = time.monotonic()
                leader.kill9()
                kills.append(moment)
                load.wait_for_success(time.monotonic() + 0.001, wait_until)
                time.sleep(0.1)
                leader.start()
                wait_until_caught_up(cluster, leader)
            time.sleep(0.5)
        load.verify_everywhere(cluster)
        report(capsys, describe_times("time without a successful write, leader killed", load.gaps_around(kills)))
        report(capsys, "%d keys acknowledged, %d increments of unknown outcome"
               % (load.acknowledged_count(), load.unknown_count()))


@pytest.mark.tls
@pytest.mark.seconds(400)
def test_pitfall_10_nothing_acknowledged_is_lost_when_all_nodes_are_killed_at_once(capsys):
    """All three nodes get kill -9 at once under load and are started again, 10 times."""
    with Cluster(settings={"checkpoint-log-bytes": 256 * 1024}) as cluster:
        times = []
        with WriterLoad(cluster.addresses(), clients=8).start() as load:
            for number in range(rounds(10)):
                load.label = number
                load.wait_for_success(time.monotonic(), wait_until)
                time.sleep(0.3)
                for node in cluster.nodes:
                    node.process.kill()
                for node in cluster.nodes:
                    node.kill9()
                started = time.monotonic()
                cluster.restart_all()
                times.append(load.wait_for_success(started, wait_until, 30) - started)
            time.sleep(0.3)
        load.verify_everywhere(cluster)
        report(capsys, describe_times("from the start of all nodes to the first write", times))
        report(capsys, "%d keys acknowledged" % load.acknowledged_count())


@pytest.mark.tsan
def test_pitfall_4_a_paused_leader_reads_nothing_stale_when_it_wakes():
    """The reads wait in its sockets while its successor writes."""
    with Cluster() as cluster:
        for number in range(rounds(2)):
            cluster.wait_until_all_follow()
            leader = cluster.wait_for_leader()
            with leader.connect() as one, leader.connect() as other:
                assert (one.command("SET", "k", "old"), other.command("READONLY")) == ("OK", "OK")
                leader.pause()
                assert cluster.wait_for_leader().command("SET", "k", number) == "OK"
                one.send("GET", "k")
                other.send("GET", "k")
                leader.resume()
                for reply in one.read_reply(), other.read_reply():
                    assert isinstance(reply, ErrorReply) or reply == b"%d" % number


def test_pitfall_9_a_follower_killed_and_started_in_a_loop_never_spoils_the_vote():
    """A follower restarts again and again under load: terms only grow, one leader per term, nothing is
    lost."""
    with Cluster() as cluster:
        leaders_of_term = {}

        def look():
            for node in cluster.running:
                status = node.status()
                if status and status["role"] == "leader":
                    leaders_of_term.setdefault(status["term"], set()).add(node.id)

        with WriterLoad(cluster.addresses(), clients=4).start() as load:
            for number in range(rounds(8)):
                leader = cluster.wait_for_leader()
                victims = [node for node in cluster.nodes if node is not leader]
                victim = victims[number % 2]
                victim.kill9()
                look()
                victim.start()
                if number % 3 == 2:
                    leader.kill9()
                    look()
                    leader.start()
                wait_until_caught_up(cluster, victim)
                look()
        load.verify_everywhere(cluster)
        assert all(len(nodes) == 1 for nodes in leaders_of_term.values()), leaders_of_term
