"""Members are upgraded one after the other while clients write: two versions in one cluster, and what is said to a node
that is too old.

Released servers are built from the repository's history; without history these tests are skipped. kvd-newer is this tree's
server, which pretends to be the next release (Makefile)."""

import json
import os
import re
import shutil
import socket
import threading
import time
import urllib.error
import urllib.request

import pytest

import earlier
from catching_up import report, wait_until_caught_up
from gateways import Gateway
from growing import Growing
from kvcli import kvcli
from kvd_cluster import EXIT_OK, EXIT_REFUSED, EXIT_START, STEADY, free_ports, kvd_binary, wait_until
from resp import ConnectionLost, ReplyTimeout
from upgrades import end_cleanly, let_lead, plain, pretender, restart_with, rules, start_unfinalized
from workload import WriterLoad, Workload, describe_times

LAST_RULES = 12  # of the last release
SERVED_RULES = 11  # older ones rise to these unasked


# ---- rolling ----------------------------------------------------------------------------------------


def roll(cluster, load, binary, each=None):
    """Followers first, the leader last. `each` is called while the versions are mixed."""
    moments = []
    for count in range(3):
        left = [node for node in cluster.nodes[:3] if node.binary != binary]
        node = next((node for node in left if node is not cluster.leader()), left[0])
        moments.append(time.monotonic())
        restart_with(cluster, node, binary)
        load.check()
        if each and count < 2:
            each(node)
    return moments


def start_rolling(cluster, binary):
    for node in cluster.nodes:
        node.binary = binary
    cluster.start()
    return WriterLoad(cluster.addresses()[:3], clients=4).start()


def wait_for_rules(cluster, expected):
    wait_until(lambda: rules(cluster) == [expected] * len(cluster.running), 40, "rules %d in force" % expected)


def check_all(cluster, load):
    cluster.wait_until_equal()
    for node in cluster.running:
        load.verify_on(node)
    assert not [error for client in load.clients for error in client.other_errors]
    for node in cluster.nodes:
        assert not re.search(r"cannot be applied|upgrade this node", node.log_text()), cluster.log_tails()


def finalize_with_a_member_down(cluster):
    """It is refused. The member runs again afterwards."""
    node = cluster.followers()[0]
    node.terminate()
    assert node.wait_exit() == EXIT_OK
    refused = kvcli(cluster.running, "finalize")
    assert refused.returncode == 1 and "member %d is not connected" % node.id in refused.stderr, refused
    node.start()
    wait_until_caught_up(cluster, node)
    wait_until(lambda: all("connected=no" not in str(other.status()) for other in cluster.nodes), 40, "all connections")


def test_finalize_needs_a_leader():
    with Growing(3, 3) as cluster:
        cluster.node(1).start()
        wait_until(cluster.node(1).status, 40, "the node to answer")
        refused = kvcli([cluster.node(1)], "finalize")
        assert refused.returncode == 3 and "knows no leader" in refused.stderr, refused


@pytest.mark.without_tls
def test_finalize_without_a_reply_has_changed_nothing():
    def hang_up_at_the_status(listener):
        with listener.accept()[0] as connection:
            while (request := connection.recv(4096)) and b"STATUS" not in request:
                connection.sendall(b"-ERR unknown command\r\n" * request.count(b"*"))

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=hang_up_at_the_status, args=(listener,), daemon=True).start()
        refused = kvcli(["127.0.0.1:%d" % listener.getsockname()[1]], "finalize")
    assert refused.returncode == 3 and "nothing has changed" in refused.stderr, refused


def tell_gaps(capsys, what, load, moments):
    report(capsys, describe_times("%s: time without a successful write" % what, load.gaps_around(moments)))
    report(capsys, "%d keys acknowledged, %d of unknown outcome" % (load.acknowledged_count(), load.unknown_count()))


@pytest.mark.seconds(200)
def test_pitfall_30_members_are_upgraded_one_by_one_twice(capsys):
    """From the last release to this version, and on to the next. While they are mixed members change, and the older ones
    can read what the newer ones write; one goes back, and up again. The next version's rules wait for the command that
    they bring, which kvd-newer takes SWAPDB for. Then there is no way back."""
    older, newer = earlier.released(earlier.LAST_RELEASE), pretender("kvd-newer")
    with Growing(4, 3, {"checkpoint-idle": "200ms"}) as cluster:
        with start_rolling(cluster, older) as load:
            load.wait_for_success(0, wait_until)
            wait_for_rules(cluster, LAST_RULES)
            guest = cluster.node(4)

            def change_members(upgraded):
                if not guest.process:
                    cluster.tell("TRANSFER", upgraded.id)
                    cluster.join(guest, upgraded)
                    cluster.wait_for_voters(1, 2, 3, 4)
                    cluster.tell("REMOVE", 4)
                    cluster.expect_removed(guest)
                else:
                    restart_with(cluster, upgraded, older)
                    restart_with(cluster, upgraded, kvd_binary())
                assert rules(cluster) == [LAST_RULES] * 3

            moments = roll(cluster, load, kvd_binary(), change_members)
            this_rules = cluster.node(1).status()["rules_known"]
            assert kvcli(cluster.running, "finalize").returncode == 0
            wait_for_rules(cluster, this_rules)

            def expect_refused(upgraded):
                let_lead(cluster, upgraded)
                assert "needs rules version %d" % (this_rules + 1) in upgraded.command("SWAPDB", 0, 0)

            moments += roll(cluster, load, newer, expect_refused)
            load.wait_for_success(time.monotonic(), wait_until)
            assert rules(cluster) == [this_rules] * 3
            assert cluster.leader().command("SWAPDB", 0, 0) == "OK"
            wait_for_rules(cluster, this_rules + 1)
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)
        tell_gaps(capsys, "8 restarts", load, moments)

        # This version is too old now: for its own data, and for a cluster that it would join.
        late = cluster.followers()[0]
        wait_until(lambda: (status := late.status()) and status["map_durable_index"] == status["applied_index"], 40,
                   "a checkpoint")
        late.terminate()
        assert late.wait_exit() == EXIT_OK
        late.binary = guest.binary = kvd_binary()
        late.start()
        assert late.wait_exit() == EXIT_START
        assert "start this node with a newer kvd" in late.last_log()
        shutil.rmtree(guest.directory)
        cluster.join(guest, cluster.leader())
        assert guest.wait_exit() == EXIT_REFUSED
        assert "start it with a newer kvd" in guest.last_log()


@pytest.mark.oldest_releases
@pytest.mark.seconds(100)
@pytest.mark.parametrize("release", [earlier.FIRST_RELEASE, earlier.SECOND_RELEASE])
def test_members_that_are_too_old_are_refused_with_advice_and_their_data_opens(release):
    """All are stopped, and one stays away. A SCAN that was begun before goes on."""
    older = earlier.released(release)
    with Growing(3, 3) as cluster:
        for node in cluster.nodes:
            node.binary = older
        cluster.start()
        leader, (first, second) = cluster.leader(), cluster.followers()
        moment = int(time.time()) + 100000
        keys = {b"scanned:%d" % number for number in range(500)}
        assert leader.command("MSET", *[word for key in keys for word in (key, "v")]) == "OK"
        assert leader.command("SET", "moment", "v", "EXAT", moment) == "OK"
        assert leader.command("SET", "duration", "v", "EX", 100000) == "OK"
        cursor, seen = leader.command("SCAN", 0, "MATCH", "scanned:*", "COUNT", 100)

        def scan_on(node, count):
            nonlocal cursor
            cursor, more = node.read("SCAN", cursor, "MATCH", "scanned:*", "COUNT", count)
            seen.extend(more)

        cluster.wait_until_equal()
        end_cleanly(first)
        first.binary = kvd_binary()
        first.start()
        wait_until(lambda: all("one release at a time" in node.last_log() for node in cluster.nodes), 40, "advice at all members")
        assert leader.command("SET", "meanwhile", "v") == "OK"
        end_cleanly(second)
        end_cleanly(leader)
        second.binary = leader.binary = kvd_binary()
        second.start()
        wait_until(second.status, 40, "the node")
        wait_for_rules(cluster, SERVED_RULES)
        assert cluster.leader().command("COPY", "moment", "copy") == 1 and cluster.leader().command("GET", "meanwhile") == b"v"
        scan_on(first, 1000)
        leader.start()
        wait_until_caught_up(cluster, leader)
        with cluster.leader().connect() as client:
            assert client.pipeline([("SELECT", 1), ("SET", "moment", "v"), ("MOVE", "moment", 0)]) == ["OK", "OK", 0]
        while cursor != b"0":
            scan_on(second, 10000)
        assert set(seen) == keys
        cluster.wait_until_equal()
        for node in cluster.nodes:
            assert node.read("EXPIRETIME", "moment") == node.read("EXPIRETIME", "copy") == moment
            assert 0 < node.read("TTL", "duration") <= 100000


class PlainLoad(Workload):
    """A client for each node's plain listener. Each sends transactions and scripts, and checks that it sees all of
    what it was told."""

    def __init__(self, cluster):
        super().__init__()
        self.counts = {node.id: 0 for node in cluster.nodes}
        for node in cluster.nodes:
            self.run(self._work, node)

    def _work(self, node):
        while not self.stopping:
            try:
                with plain(node) as client:
                    while not self.stopping:
                        self._round(client, node.id)
            except (ConnectionLost, ReplyTimeout):
                time.sleep(0.01)  # it is being upgraded

    def _round(self, client, name):
        """Whoever lost a connection does not know what became of the last round, so each begins with what is there."""
        both = ("plain:%d:a" % name, "plain:%d:b" % name)
        a, b = client.command("MGET", *both)
        assert a == b, "half of a transaction: %r, %r" % (a, b)
        count = int(a or 0)
        assert client.pipeline([("MULTI",), ("INCR", both[0]), ("INCR", both[1]), ("EXEC",)])[-1] == [count + 1] * 2
        script = "redis.call('SET', KEYS[1], ARGV[1], 'EX', 100) return redis.call('INCRBY', KEYS[2], 0)"
        assert client.command("EVAL", script, 2, "plain:%d:c" % name, both[0], count) == count + 1
        assert client.command("GET", "plain:%d:c" % name) == b"%d" % count
        self.counts[name] += 1


POP_AND_PUT_BACK = """local drawn = {}
for i = 1, 40 do
    drawn[i] = redis.call('SPOP', KEYS[1])
    redis.call('SADD', KEYS[1], drawn[i])
end
return drawn"""


class DrawingLoad(PlainLoad):
    """Each client pops members of a set of its own in all ways. What it was told must be what is gone."""

    def _round(self, client, name):
        key, token = "drawn:%d" % name, "token:%d" % name
        members = {b"member %d" % number for number in range(100)}
        client.pipeline([("DEL", token), ("SADD", key, *members)])
        assert set(client.command("EVAL", POP_AND_PUT_BACK, 1, key)) <= members
        script = ("EVAL", "return redis.call('SPOP', KEYS[1], 3)", 1, key)
        one, two, three, *_, inside = client.pipeline([("SPOP", key, 2), script, script, ("MULTI",), ("ONCE", token, 60),
                                                      ("SRANDMEMBER", key), ("SPOP", key, 1), script, ("EXEC",)])
        assert sorted(one + two + three + inside[2] + inside[3] + client.command("SMEMBERS", key)) == sorted(members)
        self.counts[name] += 1


@pytest.mark.oldest_releases
@pytest.mark.seconds(300)
@pytest.mark.parametrize("first", ["leads", "follows"])
def test_an_older_release_is_upgraded_by_way_of_0_6_0_which_was_never_finalized(first, capsys):
    """Under load, at all kinds of listeners. The first new node has the rules raised, and the way back stays open."""
    last = earlier.released(earlier.SIXTH_RELEASE)
    with Growing(3, 3, {"checkpoint-idle": "200ms", "checkpoint-log-bytes": "64KiB"}, plain=True) as cluster:
        with start_rolling(cluster, earlier.released(earlier.FIFTH_RELEASE)) as load:
            load.wait_for_success(0, wait_until)
            before = cluster.node(1).status()["rules_known"]
            wait_for_rules(cluster, before)
            with DrawingLoad(cluster) as plain_load:

                def all_go_on(_=None):
                    counts = dict(plain_load.counts)
                    wait_until(lambda: plain_load.check() or all(plain_load.counts[name] > count + 3 for name, count in counts.items()),
                               40, "transactions and scripts at each node")

                moments = roll(cluster, load, last, all_go_on)
                assert rules(cluster) == [before] * 3
                leader, node = cluster.leader(), cluster.followers()[0]
                if first == "leads":  # with a member away, only a new leader can raise the rules
                    away = cluster.followers()[1]
                    end_cleanly(away)
                    restart_with(cluster, node, kvd_binary())
                    assert rules(cluster) == [before] * 2 or cluster.leader() is node
                    let_lead(cluster, node)
                    wait_for_rules(cluster, SERVED_RULES)
                    away.start()
                    wait_until_caught_up(cluster, away)
                else:
                    restart_with(cluster, node, kvd_binary())
                    wait_for_rules(cluster, SERVED_RULES)
                    assert cluster.leader() is leader
                restart_with(cluster, node, last)
                for binary in (kvd_binary(), last):
                    moments += roll(cluster, load, binary, all_go_on)
                    all_go_on()
                    assert rules(cluster) == [SERVED_RULES] * 3
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)
        tell_gaps(capsys, "9 restarts", load, moments)


@pytest.mark.oldest_releases
@pytest.mark.seconds(200)
def test_a_new_follower_says_why_it_cannot_serve_and_leaves_a_leader_of_0_6_0_alone():
    """That leader cannot raise the rules while a member is away. It would hand over at each command that needs them."""
    with Growing(5, 5, STEADY, plain=True) as cluster:
        start_unfinalized(cluster)
        leader, (away, new, *_) = cluster.leader(), cluster.followers()
        term = leader.status()["term"]
        end_cleanly(away)
        (http_port,) = free_ports(1)
        new.settings["http-listen"] = "127.0.0.1:%d" % http_port
        restart_with(cluster, new, kvd_binary())
        with Gateway(cluster, waits=False, nodes=new.address):
            with plain(new) as client:
                assert "below cluster version 11" in client.command("GET", "k")
            with pytest.raises(urllib.error.HTTPError, match="503"):
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:%d/ready" % http_port, timeout=10)
            assert leader.status()["term"] == term and rules(cluster) == [10] * 4
            away.start()
            wait_until(away.status, 40, "the node")
            wait_for_rules(cluster, SERVED_RULES)
            with plain(new) as client:
                assert client.command("GET", "old") == b"1"


@pytest.mark.oldest_releases
def test_nodes_and_gateways_refuse_a_node_of_0_5_0_and_say_why():
    with Growing(3, 3) as cluster:
        for node in cluster.nodes:
            node.binary = earlier.released(earlier.FIFTH_RELEASE)
        cluster.start()
        assert cluster.wait_for_leader().command("SET", "k", "v") == "OK"
        gateway = Gateway(cluster, waits=False)
        gateway.binary = kvd_binary()
        with gateway:
            wait_until(lambda: "older than kvd 0.6.0: upgrade the nodes" in gateway.log_text(), 30, "the gateway's reason")
            new = cluster.followers()[0]
            end_cleanly(new)
            new.binary = kvd_binary()
            new.start()
            wait_until(lambda: all("one release at a time" in node.last_log() for node in cluster.nodes), 40, "advice at all members")
            assert "event=attached" not in gateway.log_text()


@pytest.mark.oldest_releases
def test_the_clients_of_a_gateway_of_0_4_0_are_told_to_upgrade_it():
    with Growing(3, 3) as cluster:
        cluster.start()
        gateway = Gateway(cluster, waits=False)
        gateway.binary = earlier.released(earlier.FOURTH_RELEASE)
        with gateway, wait_until(lambda: "attached" in gateway.log_text() and gateway.connect(), 30, "the gateway") as client:
            assert "upgrade it" in client.command("GET", "k")


@pytest.mark.oldest_releases
def test_check_says_that_a_member_of_0_6_0_tells_no_links():
    def codes():
        return {finding["code"] for finding in json.loads(kvcli(cluster.nodes, "--json", "check").stdout)["findings"]}

    with Growing(3, 3, STEADY) as cluster:
        cluster.node(3).binary = earlier.released(earlier.SIXTH_RELEASE)
        cluster.start()
        wait_until(lambda: codes() >= {"mixed-releases", "links-not-checked"}, 40, "both findings", 0.5)


def value_for_the_way_back(number):
    """Each 50th is so large that most of a journal's record is this one."""
    return b"%d" % number * (250000 if number % 50 == 49 else 5000)


@pytest.mark.seconds(300)
def test_the_last_release_goes_on_with_what_this_one_has_written():
    """The way back, which one member has kept open. The log has kept files by then (storage/log/kept_files.h)."""
    released = earlier.released(earlier.LAST_RELEASE)
    with Growing(3, 3) as cluster:
        cluster.node(3).binary = released
        cluster.start()
        if cluster.leader() is cluster.node(3):
            cluster.tell("TRANSFER", 1)
            wait_until(lambda: cluster.leader() in cluster.nodes[:2], 40, "one of this version leads")
        with cluster.leader().connect() as client:
            for number in range(1500):
                assert client.command("SET", "way-back:%d" % number, value_for_the_way_back(number)) == "OK"
        cluster.wait_until_equal()
        for node in cluster.nodes[:2]:
            assert len([name for name in os.listdir(os.path.join(node.directory, "log")) if name.startswith("journal-")]) > 2
        for node in cluster.nodes:
            node.kill9()
            node.binary = released
        for node in cluster.nodes:
            node.start()
        wait_until(cluster.leader, 40, "a leader")
        cluster.wait_until_equal()
        for number in range(1499, 0, -7):
            assert cluster.leader().command("GET", "way-back:%d" % number) == value_for_the_way_back(number)
