"""The upgrade from the last release, the way back, and finalizing, while all kinds of clients work."""

import contextlib
import itertools
import re
import subprocess
import time
import uuid

import pytest

import earlier
from gateway_chat import Chat
from gateways import Gateway
from growing import Growing
from job_flow import Jobs
from kvcli import command, kvcli
from kvd_cluster import kvd_binary, wait_until
from resp import Connection, ConnectionLost, encode_command
from test_upgrade import LAST_RULES, PlainLoad, check_all, finalize_with_a_member_down, roll, start_rolling, tell_gaps, wait_for_rules
from upgrades import expect_no_way_back, let_lead, plain, pretender, restart_with, rules
from workload import Workload

RULES_AFTER = 12
SETTINGS = {"checkpoint-idle": "200ms", "checkpoint-log-bytes": "256KiB", "command-timeout": "10s"}
LENGTHS = itertools.count(200)
DOCUMENT = "d" * 5000
ESCAPED = r'$["\u00fc"]'
NAMES = {11: rb"\\u00fc", 12: "ü".encode()}  # what that path means, by cluster version
ERRORS = {11: "ERR invalid JSON: expected a value", 12: "ERR invalid JSON: expected a value (line 1, column 4)"}
ADD = "redis.call('INCR', KEYS[2]) return redis.call('XADD', KEYS[1], 'MINID', '~', ARGV[1], ARGV[2], 'body', ARGV[3])"


class GatewayLoad(Workload):
    """Each gateway has a producer and a blocked consumer of a stream. They keep their connections, and each entry comes once."""

    def __init__(self, gateways):
        super().__init__()
        self.counts = {gateway.address: 0 for gateway in gateways}
        for gateway in gateways:
            with Connection(gateway.address) as client:
                assert client.command("XGROUP", "CREATE", gateway.address, "g", 0, "MKSTREAM") == "OK"
            self.run(self._produce, gateway.address)
            self.run(self._consume, gateway.address)

    def _produce(self, address):
        with Connection(address, 60) as client:
            for number in itertools.takewhile(lambda _: not self.stopping, itertools.count(1)):
                added = client.command("EVAL", ADD, 2, address, address + ":count", self.counts[address], number, DOCUMENT)
                assert (added, client.command("GET", address + ":count")) == (b"%d-0" % number, b"%d" % number)
                time.sleep(0.01)

    def _consume(self, address):
        with Connection(address, 60) as client:
            while not self.stopping:
                reply = client.command("XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "BLOCK", 500, "STREAMS", address, ">")
                if reply is not None:
                    assert reply == [[address.encode(), [[b"%d-0" % (self.counts[address] + 1), [b"body", DOCUMENT.encode()]]]]], str(reply)[:200]
                    assert client.command("XACK", address, "g", self.counts[address] + 1) == 1
                    self.counts[address] += 1


class MessageLoad(Workload):
    """A publisher, and a subscriber at each address. Messages may be lost at a restart, but never overtake each other."""

    def __init__(self, addresses):
        super().__init__()
        self.counts, self.numbers = dict.fromkeys(addresses, 0), itertools.count()
        self.run(self._reconnect, self._publish, addresses[0])
        for address in addresses:
            self.run(self._reconnect, self._listen, address)

    def _reconnect(self, work, address):
        while not self.stopping:
            with contextlib.suppress(ConnectionLost), Connection(address, 60) as client:
                work(client, address)
            time.sleep(0.02)

    def _publish(self, client, _):
        while not self.stopping:
            client.command("PUBLISH", "news", next(self.numbers))
            time.sleep(0.01)

    def _listen(self, client, address):
        client.send("SUBSCRIBE", "news")
        last = -1
        while not self.stopping:
            client.send("PING")  # so it need not wait for a message in order to stop
            while (reply := client.read_reply())[0] in (b"subscribe", b"message"):
                if reply[0] == b"message":
                    assert int(reply[2]) >= last
                    last = int(reply[2])
                    self.counts[address] += 1
            time.sleep(0.05)


class QueueLoad(Workload):
    """A worker at each address, with a producer. Those at a `lasting` one keep their connections. Others begin anew with another queue."""

    def __init__(self, addresses, lasting):
        super().__init__()
        self.counts = dict.fromkeys(addresses, 0)
        for address in addresses:
            self.run(self._work, address, lasting[0], () if address in lasting else (ConnectionLost,))

    def _work(self, address, of_producer, expected):
        while not self.stopping:
            queue = uuid.uuid4().hex.encode()
            with contextlib.suppress(*expected), Connection(address, 60) as worker, Connection(of_producer, 60) as producer:
                for number in itertools.takewhile(lambda _: not self.stopping, itertools.count()):
                    self._round(worker, producer, queue, number)
                    self.counts[address] += 1
            time.sleep(0.02)


class PollingLoad(QueueLoad):
    """The worker times out and asks again. A job comes between two pops, or during one."""

    def _round(self, worker, producer, queue, number):
        job, pop = b"%d" % number, ("BLPOP", queue, 0.02)
        assert [worker.command(*pop) for _ in range(3)] == [None] * 3
        if number % 2:
            worker.send(*pop)
        assert producer.command("RPUSH", queue, job) == 1
        reply = worker.read_reply() if number % 2 else None
        assert (reply or wait_until(lambda: worker.command(*pop), 30, "the job")) == [queue, job]


class PipelineLoad(QueueLoad):
    """Pops in the middle of a pipeline: one finds its job, one waits for it, and one times out."""

    def _round(self, worker, producer, queue, number):
        count, late = ("INCR", queue + b":count"), queue + b":late"
        requests = [("RPUSH", queue, "near"), ("BLPOP", queue, 0), count, ("BLPOP", late, 0), count, ("BLPOP", queue + b":empty", 0.02), count]
        worker.send_raw(b"".join(encode_command(*request) for request in requests))
        assert [worker.read_reply() for _ in range(3)] == [1, [queue, b"near"], 3 * number + 1]
        assert producer.pipeline([("GET", count[1]), ("RPUSH", late, "far")]) == [b"%d" % (3 * number + 1), 1]
        assert [worker.read_reply() for _ in range(4)] == [[late, b"far"], 3 * number + 2, None, 3 * number + 3]


class DocumentLoad(QueueLoad):
    """A script sets a member whose name has an escape, and sees what its entry stores. ONCE keeps an error on all nodes."""

    SCRIPT = "redis.call('JSON.SET', KEYS[1], '$', '{}') redis.call('JSON.SET', KEYS[1], ARGV[1], ARGV[2]) return redis.call('JSON.GET', KEYS[1])"

    def _round(self, worker, producer, queue, number):
        seen = worker.command("EVAL", self.SCRIPT, 1, queue, ESCAPED, number)
        assert seen in (b'{"%s":%d}' % (name, number) for name in NAMES.values()) and producer.command("JSON.GET", queue) == seen
        assert worker.command("ONCE", queue + b"%d" % number, 60, "JSON.SET", queue, "$", "[1,]") in ERRORS.values()
        time.sleep(0.01)


def expect_json_of(version, node):
    with plain(node) as client:
        replies = client.pipeline([("JSON.SET", "names", "$", "{}"), ("JSON.SET", "names", ESCAPED, 1), ("JSON.GET", "names"),
                                   ("JSON.GET", "names", ESCAPED), ("JSON.SET", "names", "$", "[1,]")])
    assert replies[2:] == [b'{"%s":1}' % NAMES[version], b"[1]", ERRORS[version]]


def expect_a_nil_to_take_nothing(of_producer, of_worker):
    with Connection(of_worker) as worker, Connection(of_producer) as producer:
        assert [worker.command("BLPOP", "polled", 0.02) for _ in range(3)] == [None] * 3
        assert producer.pipeline([("RPUSH", "polled", "job"), ("LREM", "polled", 0, "job")]) == [1, 1]


def try_streams(node):
    """What a trim removes, and what a group delivers of 50,001 entries."""
    with plain(node) as client:
        client.pipeline([("DEL", "documents"), *(("XADD", "documents", number, "body", DOCUMENT) for number in range(1, 10))])
        assert client.command("XGROUP", "SETID", "events", "g", 0) == "OK"
        kept = client.pipeline([("DEL", "token"), ("MULTI",), ("ONCE", "token", 100), ("XREAD", "STREAMS", "documents", 8), ("EXEC",)])
        assert kept[-1][1] == [[b"documents", [[b"9-0", [b"body", DOCUMENT.encode()]]]]]
        count = "return #redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'NOACK', 'STREAMS', KEYS[1], '>')[1][2]"
        return client.command("XTRIM", "documents", "MINID", "~", 8), client.command("EVAL", count, 1, "events")


def try_sharing(cluster, node):
    """How many nodes get a setting of a standalone client. Its pause is a short one."""
    length = str(next(LENGTHS)).encode()
    with plain(node) as client:
        assert client.pipeline([("CONFIG", "SET", "slowlog-max-len", length), ("CLIENT", "PAUSE", 20, "WRITE"), ("DEL", "token")])[:2] == ["OK"] * 2
    index = node.status()["applied_index"]
    wait_until(lambda: all(other.status()["applied_index"] >= index for other in cluster.nodes), 40, "all nodes to follow")
    return sum(other.command("CONFIG", "GET", "slowlog-max-len")[1] == length for other in cluster.nodes)


def try_new_forms(node):
    with plain(node) as client:
        return client.pipeline([("INCREX", "bounded", "UBOUND", 0), ("ACL", "SETUSER", "team", "db=1")])


def try_old_kvcli(released, cluster):
    def run(*arguments):
        return subprocess.run([released + "-cli", *command(cluster.nodes, *arguments)[1:]], capture_output=True, text=True, timeout=60, check=False).stdout

    assert run("SET", "by-old-kvcli", 1) == "OK\n"
    assert " LEADER " in run("status")


def begin_gateway(cluster, binary):
    gateway = Gateway(cluster)
    gateway.binary = binary
    return gateway


@pytest.mark.seconds(400)
@pytest.mark.parametrize("release, its_rules", [(earlier.LAST_RELEASE, LAST_RULES),
                                                pytest.param(earlier.SIXTH_RELEASE, 11, marks=pytest.mark.oldest_releases)])
def test_members_go_up_and_down_and_up_and_act_as_the_old_release_until_the_upgrade_is_finalized(release, its_rules, capsys):
    """If the release has the same cluster version, there is nothing to finalize, and the way back stays open."""
    released, rises = earlier.released(release), its_rules < RULES_AFTER
    with Growing(3, 3, {**SETTINGS, "script-timeout": "60s"}, plain=True) as cluster:
        with contextlib.ExitStack() as stack:
            load = stack.enter_context(start_rolling(cluster, released))
            load.wait_for_success(0, wait_until)
            wait_for_rules(cluster, its_rules)
            fill = "for i = 1, 50001 do redis.call('XADD', KEYS[1], i, 'f', 'v') end return redis.call('XGROUP', 'CREATE', KEYS[1], 'g', 0)"
            assert cluster.leader().command("EVAL", fill, 1, "events") == "OK"
            gateways = [stack.enter_context(begin_gateway(cluster, binary)) for binary in (released, kvd_binary())]
            addresses = ["%s:%d" % (node.host, node.plain_port) for node in cluster.nodes] + [gateway.address for gateway in gateways]
            loads = [stack.enter_context(one) for one in (PlainLoad(cluster), GatewayLoad(gateways), MessageLoad(addresses))]
            loads += [stack.enter_context(kind(addresses, lasting=addresses[3:])) for kind in (PollingLoad, PipelineLoad, DocumentLoad)]
            jobs = stack.enter_context(Jobs(cluster))

            def all_go_on():
                for one in loads:
                    counts = dict(one.counts)
                    wait_until(lambda: one.check() or all(one.counts[name] > count + 2 for name, count in counts.items()), 40,
                               "all clients of %s" % type(one).__name__)
                jobs.go_on()

            def while_mixed(changed):
                all_go_on()
                let_lead(cluster, changed)
                done = kvcli(cluster.nodes, "finalize")
                if rises:
                    assert done.returncode == 1 and re.search("member . does not support .*: upgrade it", done.stderr), done
                else:
                    assert done.returncode == 0 and "already" in done.stdout, done
                assert try_streams(changed) == (7, 50001)
                expect_json_of(its_rules, changed)
                try_old_kvcli(released, cluster)

            moments = []
            for binary in (kvd_binary(), released, kvd_binary()):
                moments += roll(cluster, load, binary, while_mixed)
                all_go_on()
                assert try_streams(cluster.followers()[0]) == (7, 50001)
                assert binary == released or try_sharing(cluster, cluster.followers()[0]) == 3
                expect_json_of(its_rules, cluster.followers()[0])
                assert rules(cluster) == [its_rules] * 3
            if rises:
                finalize_with_a_member_down(cluster)
            assert cluster.leader().command("FEED", "CREATE", "changes", "PREFIX", "nothing:") == "OK"
            finalized = kvcli(cluster.nodes, "finalize")
            assert finalized.returncode == 0, finalized
            if rises:
                assert finalized.stdout == "the cluster version is %d now; it was %d\n" % (RULES_AFTER, its_rules)
                assert "kvcli backup" in finalized.stderr
            wait_for_rules(cluster, RULES_AFTER)
            expect_json_of(RULES_AFTER, cluster.followers()[0])
            assert try_streams(cluster.followers()[0]) == (7, 50001)
            assert try_new_forms(cluster.followers()[0]) == [[0, 0], "OK"]
            assert try_sharing(cluster, cluster.followers()[0]) == 3
            try_old_kvcli(released, cluster)
            all_go_on()
            with Chat(gateways[1:], pause_s=0.02):
                restart_with(cluster, gateways[1].node(), kvd_binary())
                restart_with(cluster, cluster.leader(), kvd_binary())  # both gateways go through a failover by the new rules
            all_go_on()
            jobs.check()
            for one in loads:
                one.stop()
            for pair in itertools.pairwise(addresses):
                expect_a_nil_to_take_nothing(*pair)
        check_all(cluster, load)
        tell_gaps(capsys, "9 restarts", load, moments)
        if rises:
            expect_no_way_back(cluster, cluster.followers()[0], released, its_rules)
        else:
            restart_with(cluster, cluster.leader(), released)
            check_all(cluster, load)


def test_the_status_shows_mixed_releases_and_then_asks_to_finalize():
    """The last release has this cluster version, so only the next one brings something to finalize."""
    def has_no_advice():
        return (done := kvcli(cluster.nodes, "status")).returncode == 0 and not re.search("finalize|runs 0", done.stdout)

    with Growing(3, 3, SETTINGS) as cluster:
        for node in cluster.nodes:
            node.binary = earlier.released(earlier.LAST_RELEASE)
        cluster.start()
        cluster.wait_for_leader().command("SET", "k", "v")
        new, *old = cluster.nodes
        restart_with(cluster, new, None)
        wait_until(lambda: "and node 2 runs 0.7.0" in kvcli(cluster.nodes, "status").stdout, 20, "mixed releases", 0.2)
        for node in old:
            restart_with(cluster, node, None)
        wait_until(has_no_advice, 20, "a status without advice", 0.2)
        for node in cluster.nodes:
            restart_with(cluster, node, pretender("kvd-newer"))
        wait_until(lambda: "finalize" in kvcli(cluster.nodes, "status").stdout, 20, "the advice to finalize", 0.2)
        wait_until(lambda: kvcli(cluster.nodes, "finalize").returncode == 0, 20, "the upgrade is finalized", 0.2)
        wait_until(has_no_advice, 20, "a status without advice", 0.2)


def test_settings_keep_their_meaning_in_a_mixed_cluster():
    def values(name):
        return {node.command("CONFIG", "GET", name)[1] for node in cluster.nodes}
    with Growing(3, 3) as cluster:
        old, other, new = cluster.nodes
        old.binary = other.binary = earlier.released(earlier.LAST_RELEASE)
        old.settings["maxmemory-policy"] = other.settings["maxmemory-policy"] = "allkeys-lru"
        let_lead(cluster.start(), old)
        assert old.command("SET", "k", "v") == "OK"
        other.settings["cache-databases"] = 0
        restart_with(cluster, other, None)
        assert new.command("CONFIG", "SET", "slowlog-max-len", 5) == "OK"
        with new.connect() as client:
            assert "older than 0.8.0" in client.command("CONFIG", "SET", "maxclients", 500)
            assert "older than 0.8.0" in client.pipeline([("MULTI",), ("CONFIG", "SET", "timeout", 9, "max-clients", 500), ("EXEC",)])[-1]
        let_lead(cluster, other)
        assert new.command("CONFIG", "SET", "maxclients", 600) == "OK"
        cluster.wait_until_equal()
        assert [values(name) for name in ("maxclients", "slowlog-max-len", "timeout", "cache-databases")] == [{b"600"}, {b"5"}, {b"0"}, {b""}]
