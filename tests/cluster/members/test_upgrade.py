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

import pytest

import earlier
from catching_up import report, wait_until_caught_up
from growing import Growing
from kvcli import kvcli
from kvd_cluster import EXIT_OK, EXIT_REFUSED, EXIT_START, Node, kvd_binary, wait_until
from left_behind import SHORT_LOG, leave_behind
from resp import ConnectionLost, ReplyTimeout
from upgrades import end_cleanly, expect_no_way_back, let_lead, plain, pretender, restart_with, rules
from workload import WriterLoad, Workload, describe_times

OLDER_RULES = 3  # of the first release
UNASKED_RULES = 6  # up to these they rise with any write; later ones when they are needed
LONG_KEY = "k" * 511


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
    """From the first release to this version, and on to the next. While they are mixed members change, and the older ones
    can read what the newer ones write; one goes back, and up again. The next version's rules wait for the command that
    they bring, which kvd-newer takes SWAPDB for. Then there is no way back."""
    older, newer = earlier.released(earlier.FIRST_RELEASE), pretender("kvd-newer")
    with Growing(4, 3, {"checkpoint-idle": "200ms"}) as cluster:
        with start_rolling(cluster, older) as load:
            load.wait_for_success(0, wait_until)
            wait_for_rules(cluster, OLDER_RULES)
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
                assert rules(cluster) == [OLDER_RULES] * 3

            moments = roll(cluster, load, kvd_binary(), change_members)
            this_rules = cluster.node(1).status()["rules_known"]
            wait_for_rules(cluster, UNASKED_RULES)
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


@pytest.mark.seconds(100)
def test_scans_expiries_and_snapshots_go_over_an_upgrade():
    """An upgraded member gets the map from an older one, and then an older one from it. A SCAN begun before goes on, page
    by page, on members of both versions. Commands that the older ones do not know are refused until they do."""
    older = earlier.released(earlier.FIRST_RELEASE)
    with Growing(3, 3, SHORT_LOG) as cluster:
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

        for node, binary in ((first, kvd_binary()), (second, older)):
            leave_behind(cluster, node)
            node.binary = binary
            node.start()
            wait_until_caught_up(cluster, node)
            assert "event=snapshot-loaded" in node.last_log()
            scan_on(node, 1000)
            if cluster.leader() is not first:
                cluster.tell("TRANSFER", first.id)
                wait_until(lambda: cluster.leader() is first, 40, "the upgraded one leads")
        for command in (("RENAME", "moment", "other"), ("SCRIPT", "LOAD", "return 1"), ("FUNCTION", "LOAD", "#!lua name=a"),
                        ("SELECT", 1), ("MOVE", "moment", 1), ("SWAPDB", 0, 1)):
            assert re.search(r"'%s'(?: with .*)? needs rules version \d+, which member [%d%d] does not know yet"
                             % (command[0].lower(), second.id, leader.id), first.command(*command))
        for node in (second, leader):
            restart_with(cluster, node, kvd_binary())
        assert cluster.leader().command("COPY", "moment", "copy") == 1  # its entry brings new rules
        wait_for_rules(cluster, UNASKED_RULES)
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


@pytest.mark.seconds(300)
def test_members_are_upgraded_from_the_second_release_and_go_back_until_something_new_is_used(capsys):
    """Under load, at all kinds of listeners."""
    released = earlier.released(earlier.SECOND_RELEASE)
    with Growing(3, 3, {"checkpoint-idle": "200ms", "checkpoint-log-bytes": "64KiB"}, plain=True) as cluster:
        with start_rolling(cluster, released) as load, PlainLoad(cluster) as plain_load:
            load.wait_for_success(0, wait_until)
            before = cluster.node(1).status()["rules_known"]
            wait_for_rules(cluster, before)  # a new cluster begins with the first rules
            moments = []

            def all_go_on(_=None):
                plain_load.check()
                counts = dict(plain_load.counts)
                wait_until(lambda: all(plain_load.counts[name] > count + 3 for name, count in counts.items()), 40,
                           "transactions and scripts at each node")
                assert rules(cluster) == [before] * 3

            for binary in (kvd_binary(), released, kvd_binary()):
                moments += roll(cluster, load, binary, all_go_on)
                load.wait_for_success(time.monotonic(), wait_until)
                all_go_on()
                for node in cluster.nodes:
                    assert (b"kvd_build:released" in node.command("INFO", "server")) == (binary == released)
                    durable = node.status()["applied_index"]  # the next version finds a checkpoint of this one
                    wait_until(lambda: node.status()["map_durable_index"] >= durable, 40, "a checkpoint")
            with plain(cluster.followers()[0]) as client:
                assert client.pipeline([("SELECT", 1), ("SET", "k", "v")]) == ["OK", "OK"]
            wait_for_rules(cluster, cluster.node(1).status()["rules_known"])
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)
        tell_gaps(capsys, "9 restarts", load, moments)
        expect_no_way_back(cluster, cluster.followers()[0], released, before)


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


def answers_kept(node):
    """Those that have changed since the third release. ONCE makes them a part of the data."""
    reads = [("HSCAN", "kept", 0, "NOVALUES"), ("HSCAN", "kept", 0, "MATCH", "x" * 2000), ("LCS", "kept", "kept"), ("MEMORY", "HELP")]
    with plain(node) as client:
        client.pipeline([("DEL", "token"), ("HSET", "kept", "field", "value")])
        return client.pipeline([("MULTI",), ("ONCE", "token", 1000), *reads, ("EXEC",)])[-1][1:]


@pytest.mark.seconds(300)
def test_members_are_upgraded_from_the_third_release_and_draw_as_it_does_until_the_new_rules_are_asked_for(capsys):
    """SPOP leaves the way back open. Members of both versions take the same members, whichever leads."""
    released = earlier.released(earlier.THIRD_RELEASE)
    with Growing(3, 3, {"checkpoint-idle": "200ms", "checkpoint-log-bytes": "64KiB"}, plain=True) as cluster:
        with start_rolling(cluster, released) as load:
            load.wait_for_success(0, wait_until)
            before = cluster.node(1).status()["rules_known"]
            wait_for_rules(cluster, before)

            def count_different_draws():
                members = [b"%600d" % number for number in range(200)]  # each has a leaf, and so a place, of its own
                assert cluster.leader().command("SADD", "set", *members) in (0, 200)
                return len(set(cluster.leader().command("EVAL", POP_AND_PUT_BACK, 1, "set")))

            with DrawingLoad(cluster) as draws:
                def all_go_on():
                    counts = dict(draws.counts)
                    wait_until(lambda: draws.check() or all(draws.counts[name] > count + 3 for name, count in counts.items()),
                               40, "draws at each node")

                def while_mixed(changed):
                    all_go_on()
                    let_lead(cluster, changed)
                    assert changed.command("SWAPDB", 0, 0) == "OK"
                    refused = kvcli(cluster.nodes, "finalize")
                    assert refused.returncode == 1 and re.search("member . does not support .*: upgrade it", refused.stderr), refused
                    kept.append(answers_kept(changed))
                    all_go_on()
                    assert rules(cluster) == [before] * 3

                moments, kept = [], [answers_kept(cluster.leader())]
                for binary in (kvd_binary(), released, kvd_binary()):
                    moments += roll(cluster, load, binary, while_mixed)
                    all_go_on()
                    assert rules(cluster) == [before] * 3 and count_different_draws() == 1
                known = cluster.node(1).status()["rules_known"]
                finalize_with_a_member_down(cluster)
                assert kvcli(cluster.followers(), "finalize").stdout == "the cluster version is %d now; it was %d\n" % (known, before)
                wait_for_rules(cluster, known)
                assert json.loads(kvcli(cluster.nodes, "--json", "finalize").stdout) == {
                    "phase": "done", "message": "the cluster version is already %d" % known}
                all_go_on()
                assert count_different_draws() > 20 and kept == kept[:1] * 7
                assert all(new != old for new, old in zip(answers_kept(cluster.leader()), kept[0]))
        check_all(cluster, load)
        tell_gaps(capsys, "9 restarts", load, moments)
        expect_no_way_back(cluster, cluster.followers()[0], released, before)


@pytest.mark.seconds(300)
@pytest.mark.parametrize("write, read", [(("SETNX", LONG_KEY, 1), ("GET", LONG_KEY)), (("HSET", "h", "f", 1), ("HGET", "h", "f"))],
                         ids=["long key", "collection"])
def test_nothing_new_reaches_the_second_release_and_its_first_use_ends_the_way_back(write, read):
    """It would stop, or skip a write that the others carry out."""
    released = earlier.released(earlier.SECOND_RELEASE)
    with Growing(3, 3, {"checkpoint-idle": "60m"}, plain=True) as cluster:
        old, new = cluster.node(3), cluster.node(1)
        old.binary = released
        cluster.start()
        assert cluster.leader().command("SET", "a", 1) == "OK"
        for leader in (new, old):
            let_lead(cluster, leader)
            for commands in ([("MULTI",), ("SELECT", 1), ("SELECT", 0), ("INCR", "a"), ("EXEC",)],
                             [("COPY", "a", "b", "DB", 1, "DB", 0)],
                             [("MULTI",), read, ("INCR", "a"), ("EXEC",)],
                             [("CONFIG", "SET", "notify-keyspace-events", "Ex")],
                             [write]):
                with plain(new) as client:
                    assert "which member 3 does not know yet" in client.pipeline(commands)[-1], commands
        with plain(new) as client:
            assert client.command("CONFIG", "SET", "notify-keyspace-events", "") == "OK"
            exec_ = [("MULTI",), ("INCR", "a"), ("EXEC",)]
            assert "which member 3 does not know yet" in client.pipeline([("WATCH", LONG_KEY), *exec_])[-1]
            assert client.pipeline([("WATCH", "a"), *exec_])[-1] == [2]
        cluster.wait_until_equal()
        restart_with(cluster, old, kvd_binary())
        assert cluster.leader().command(*read) is None and rules(cluster) == [UNASKED_RULES] * 3
        assert cluster.leader().command(*write) == 1
        cluster.wait_until_equal()
        end_cleanly(old)  # before a checkpoint: only its log has the new rules
        old.binary = released
        old.start()
        wait_until(lambda: re.search(r"start it with a newer kvd|newer rules; upgrade this node", old.last_log()), 40, "a refusal")
        old.kill9()
        old.binary = kvd_binary()
        old.start()
        wait_until_caught_up(cluster, old)
        assert old.read(*read) == b"1"


def value_for_the_way_back(number):
    """Each 50th is so large that most of a journal's record is this one."""
    return b"%d" % number * (250000 if number % 50 == 49 else 5000)


@pytest.mark.seconds(300)
@pytest.mark.parametrize("release, end", [(earlier.SECOND_RELEASE, Node.kill9), (earlier.FIRST_RELEASE, end_cleanly)],
                         ids=["second", "first"])
def test_a_release_goes_on_with_what_this_one_has_written(release, end):
    """The way back, which one member has kept open. The log has kept files by then (storage/log/kept_files.h)."""
    released = earlier.released(release)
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
            end(node)
            node.binary = released
        for node in cluster.nodes:
            node.start()
        wait_until(cluster.leader, 40, "a leader")
        cluster.wait_until_equal()
        for number in range(1499, 0, -7):
            assert cluster.leader().command("GET", "way-back:%d" % number) == value_for_the_way_back(number)


@pytest.mark.seconds(400)
def test_there_are_users_as_soon_as_no_member_is_of_the_first_release():
    """Until then an error names the one that has to be upgraded, and all goes on as before."""
    released = earlier.released(earlier.FIRST_RELEASE)
    order = ("ACL", "SETUSER", "bob", "on", ">pw", "~bob:*", "+@all")
    with Growing(3, 3) as cluster:
        with start_rolling(cluster, released) as load:

            def expect_refused(upgraded):
                old = [node.id for node in cluster.nodes if node.binary == released]
                let_lead(cluster, upgraded)
                found = re.search(r"needs rules version 6, which member (\d) does not know yet", upgraded.command(*order))
                assert found and int(found.group(1)) in old

            load.wait_for_success(0, wait_until)
            roll(cluster, load, kvd_binary(), expect_refused)
            wait_until(lambda: cluster.leader().command(*order) == "OK", 40, "users")
            wait_for_rules(cluster, UNASKED_RULES)
            for node in cluster.nodes:
                with node.connect() as bob:
                    assert bob.command("AUTH", "bob", "pw") == "OK"
                    assert bob.command("READONLY") == "OK"
                    assert bob.command("GET", "bob:k") is None and bob.command("GET", "k").code == "NOPERM"
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)


@pytest.mark.seconds(400)
def test_large_things_begin_when_no_member_is_of_the_third_release():
    old, large = os.urandom(3 << 20), os.urandom(20 << 20)
    with Growing(3, 3) as cluster:
        with start_rolling(cluster, earlier.released(earlier.THIRD_RELEASE)) as load:

            def expect_old_limits(upgraded):
                let_lead(cluster, upgraded)
                assert "needs rules version 9" in upgraded.command("SET", "large", large)
                assert "finalize" in upgraded.command("SETBIT", "old", 2**27, 1)
                assert "finalize" in upgraded.command("COPY", "list", "copy")
                assert upgraded.command("SETRANGE", "old", 0, old[:9]) == len(old)
                assert upgraded.command("MGET", *["old"] * 23) == [old] * 23

            load.wait_for_success(0, wait_until)
            assert cluster.leader().command("SET", "old", old) == "OK"
            assert cluster.leader().command("RPUSH", "list", old, *["x"] * 500000) == 500001
            roll(cluster, load, kvd_binary(), expect_old_limits)
            assert max(rules(cluster)) < 9
            wait_until(lambda: cluster.leader().command("SET", "large", large) == "OK", 40, "a large value")
            with cluster.leader().connect() as client:
                assert client.pipeline([("APPEND", "old", "x"), ("COPY", "list", "copy"), ("LPOP", "copy")]) == [len(old) + 1, 1, old]
                assert client.command("MGET", "old", "large") == [old + b"x", large]
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)


@pytest.mark.seconds(300)
def test_eviction_begins_when_no_member_is_of_the_third_release():
    value, names = b"v" * 1000, ["cached:%d" % number for number in range(8000)]
    with Growing(3, 3, plain=True) as cluster:
        with start_rolling(cluster, earlier.released(earlier.THIRD_RELEASE)) as load:

            def expect_no_cache(upgraded):
                let_lead(cluster, upgraded)
                assert "needs rules version 9" in upgraded.command("CONFIG", "SET", "cache-databases", 1)

            load.wait_for_success(0, wait_until)
            with plain(cluster.leader()) as client:
                assert client.pipeline([("SELECT", 1), *(("SET", name, value) for name in names)]) == ["OK"] * (len(names) + 1)
            roll(cluster, load, kvd_binary(), expect_no_cache)
            wait_until(lambda: cluster.leader().command("CONFIG", "SET", "cache-databases", 1) == "OK", 40, "a cache")
            with plain(cluster.leader()) as client:
                assert client.pipeline([("SELECT", 1), ("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "6MiB")]) == ["OK"] * 2
                wait_until(lambda: client.command("DBSIZE") < len(names) * 0.9, 40, "eviction")
                assert client.command("CONFIG", "SET", "maxmemory", 0) == "OK"
            load.wait_for_success(time.monotonic(), wait_until)
        check_all(cluster, load)
