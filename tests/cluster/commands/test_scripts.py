"""Scripts and functions that were loaded once are there for good: after failovers, restarts, on new members, and in
backups. What is said of them is what redis-server says."""

import hashlib
import os
import re
import time

import pytest

from backups import Restored, backup
from gateways import Gateway
from growing import Growing
from kvd_cluster import STEADY, Cluster, free_ports, release_ports, wait_until
from left_behind import SHORT_LOG, fill
from redis_reference import RedisReference
from resp import Connection, ErrorReply, encode_command
from seeds import seeded_random
from upgrades import plain

SCRIPT = "return {KEYS[1], redis.call('GET', KEYS[1])}"
LIBRARY = """#!lua name=counters
redis.register_function('add', function(keys, args) return redis.call('INCRBY', keys[1], args[1]) end)"""
SENT = "return 'sent'"


def sha1_of(text):
    return hashlib.sha1(text.encode()).hexdigest()


class Loaded:
    """A cluster whose nodes have a plain listener each, and that knows a script and a function."""

    def __init__(self, cluster, ports):
        self.ports = ports
        self.sum = 0
        self.follow(cluster)

    def follow(self, cluster):
        self.cluster = cluster
        for node, port in zip(cluster.nodes, self.ports):
            node.settings["plain-listen"] = "127.0.0.1:%d" % port

    def ask(self, node, *arguments):
        with Connection("127.0.0.1:%d" % self.ports[node.id - 1], 30) as connection:
            return connection.command(*arguments)

    def load(self, at):
        self.sha1 = self.ask(at, "SCRIPT", "LOAD", SCRIPT)
        assert self.ask(at, "FUNCTION", "LOAD", LIBRARY) == b"counters"
        assert self.ask(at, "EVAL_RO", SENT, 0) == b"sent"

    def check(self):
        for node in self.cluster.running:
            self.sum += 5
            assert self.ask(node, "FCALL", "add", 1, "sum", 5) == self.sum
            assert self.ask(node, "EVALSHA", self.sha1, 1, "sum") == [b"sum", b"%d" % self.sum]
            assert self.ask(node, "EVALSHA", sha1_of(SENT), 0) == b"sent"


@pytest.mark.seconds(100)
def test_what_was_loaded_is_there_whatever_becomes_of_the_nodes(scratch):
    ports = free_ports(4)
    with Growing(4, 3, dict(SHORT_LOG, **STEADY)) as cluster:
        loaded = Loaded(cluster, ports)
        cluster.start()
        leader = cluster.leader()
        loaded.load(at=cluster.followers()[0])
        loaded.check()

        leader.kill9()
        wait_until(cluster.leader, 40, "another leader")
        loaded.check()

        for node in list(cluster.running):
            node.kill9()
        for node in cluster.nodes[:3]:
            node.start()
        wait_until(cluster.leader, 40, "a leader")
        loaded.check()

        written = 0
        while cluster.leader().status()["first_index"] == 1:
            fill(cluster.leader(), 200, first=written)
            written += 200
        cluster.join(cluster.node(4), cluster.leader())
        cluster.wait_for_voters(1, 2, 3, 4)
        assert "snapshot" in cluster.node(4).log_text()
        cluster.tell("TRANSFER", 4)
        wait_until(lambda: cluster.leader() is cluster.node(4), 40, "the new member to lead")
        loaded.check()

        path = os.path.join(scratch, "backup")
        backup(cluster.nodes, path, "--from", cluster.node(4).address)
    with Restored(path) as restored:
        loaded.follow(restored)
        restored.start()
        loaded.check()
    release_ports(ports)


def let_lead(cluster, node):
    def leads():
        leader = cluster.wait_for_leader()
        if leader is not node:
            leader.command("RAFT", "TRANSFER", node.id)
        return leader is node
    wait_until(leads, 40, "node %d to lead" % node.id)


class Sender:
    """As ioredis does, it sends a script's text once for its connection."""

    def __init__(self, connection, key):
        self.connection, self.text, self.count = connection, "return redis.call('INCR', '%s')" % key, 0
        self.run()

    def run(self):
        call = ("EVALSHA", sha1_of(self.text), 0) if self.count else ("EVAL", self.text, 0)
        self.count += 1
        assert self.connection.pipeline([("MULTI",), call, ("EXEC",)])[-1] == [self.count]


def test_a_script_that_was_sent_is_known_while_its_connection_lives():
    with Cluster(3, plain=True) as cluster, Gateway(cluster) as gateway:
        old, followers = cluster.wait_for_leader(), cluster.followers()
        old.command("SET", "k", "v")
        with plain(old) as at_leader, plain(followers[0]) as at_follower, gateway.connect() as behind:
            senders = [Sender(connection, key) for connection, key in zip((at_leader, at_follower, behind), "abc")]
            let_lead(cluster, followers[1])
            for sender in senders:
                sender.run()
            gateway.node().kill9()
            senders[-1].run()
            assert behind.pipeline([("SCRIPT", "FLUSH"), ("SCRIPT", "EXISTS", sha1_of(senders[-1].text))]) == ["OK", [0]]


def test_a_monitor_behind_a_gateway_sees_the_calls_of_scripts():
    with Cluster(3) as cluster, Gateway(cluster) as gateway, gateway.connect() as monitor, gateway.connect() as connection:
        let_lead(cluster, next(node for node in cluster.nodes if node is not gateway.node()))
        monitor.command("MONITOR")
        connection.command("EVAL", "redis.call('get', 'k')", 0)
        assert [monitor.read_reply() for _ in range(2)][1].endswith('[0 lua] "get" "k"')


def library(name, *functions, flags=""):
    return "#!lua name=%s\n%s" % (name, "\n".join(
        "redis.register_function{function_name='%s', flags={%s}, callback=function(keys, args) return '%s' .. (args[1] or '') end}"
        % (function, flags, name) for function in functions))


LIBRARIES = [library("a", "f", "g"), library("a", "f", flags="'no-writes'"), library("b", "g", "h"), library("c", "F"), library("c"),
             "#!lua name=b c", "#!lua name=d\nnonsense", "return 1"]
TEXTS = ["return 1", "return KEYS[1]", "return redis.call('INCR', KEYS[1])", "no nonsense"]


def any_request(choose, dumps):
    """`dumps`: what FUNCTION DUMP has returned lately."""
    name, function, text = choose.choice("abcx"), choose.choice(["f", "F", "g", "h", "x"]), choose.choice(TEXTS)
    sha1 = hashlib.sha1(text.encode()).hexdigest()
    keys = choose.choice([(0,), (1, "k"), (1, "k", "v"), (2, "k"), (-1,), ("x",)])
    return choose.choice([
        ("FUNCTION", "LOAD", *choose.choice([(), ("REPLACE",), ("nonsense",)]), choose.choice(LIBRARIES)),
        ("FUNCTION", "LOAD", "REPLACE", choose.choice(LIBRARIES)), ("FUNCTION", "DELETE", name), ("FUNCTION", "DUMP"),
        ("FUNCTION", "LIST", *choose.choice([(), ("WITHCODE",), ("LIBRARYNAME", name), ("LIBRARYNAME", "*", "WITHCODE"), ("x",)])),
        ("FUNCTION", "RESTORE", choose.choice(dumps), *choose.choice([(), ("REPLACE",), ("FLUSH",), ("APPEND",), ("x",)])),
        ("FUNCTION", "STATS"), ("FUNCTION", choose.choice(["KILL", "nonsense", "LOAD"])),
        ("FUNCTION", "FLUSH", *choose.choice([(), ("ASYNC",), ("x",)])),
        (choose.choice(["FCALL", "FCALL", "FCALL_RO"]), function, *keys), (choose.choice(["EVAL", "EVAL_RO"]), text, *keys),
        (choose.choice(["EVALSHA", "EVALSHA_RO"]), choose.choice([sha1, sha1.upper(), "x"]), *keys),
        ("SCRIPT", "LOAD", text), ("SCRIPT", "EXISTS", sha1, "x"), ("SCRIPT", "KILL"), ("SCRIPT", "FLUSH")])


def test_what_a_script_says_is_one_field_of_one_line():
    texts = ("", "a b", 'x" event="y', "two\nlines", "%s%n", "\\")
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        for text in texts:
            assert node.command("EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", 0, text) is None
        assert re.findall("event=script-says node=1 (.*)\n", node.last_log()) == [
            'text="%s"' % text.replace("\\", "\\u005c").replace('"', "\\u0022").replace("\n", "\\u000a") for text in texts]


def comparable(request, reply):
    """Redis lists libraries and functions in the order of a hash table, and finds conflicts so."""
    if request[:2] == ("FUNCTION", "LIST") and isinstance(reply, list):
        return sorted(repr(comparable(request, one)) for one in reply)
    return re.sub(r"\S+ already exists", "exists", "error %s" % reply) if isinstance(reply, ErrorReply) else reply


def test_what_is_said_of_functions_is_what_redis_says(scratch):
    """To the letter, errors too. Libraries move between the two by FUNCTION DUMP."""
    choose = seeded_random()
    port, = free_ports(1)
    with Cluster(1, {"plain-listen": "127.0.0.1:%d" % port}), RedisReference(scratch) as redis, \
            Connection("127.0.0.1:%d" % port, 30) as ours, Connection(redis.address, 30) as theirs:
        dumps = ["x"]
        for number in range(500):
            request = any_request(choose, dumps)
            mine, reference = ours.command(*request), theirs.command(*request)
            if request[1] == "DUMP":
                dumps = [*dumps[-4:], mine, reference]
                continue
            assert comparable(request, mine) == comparable(request, reference), \
                "request %d: %r\nkvd   %r\nredis %r" % (number, request, mine, reference)
    release_ports([port])


def test_a_pause_of_writes_judges_a_script_that_this_node_has_not_compiled():
    with Cluster(plain=True) as cluster:
        leader, follower = cluster.wait_for_leader(), cluster.followers()[0]
        reads, writes = (leader.command("SCRIPT", "LOAD", text) for text in ("#!lua flags=no-writes\nreturn 1", "return 2"))
        cluster.wait_until_equal()
        with Connection("%s:%d" % (follower.host, follower.plain_port)) as connection:
            assert follower.command("CLIENT", "PAUSE", 600000, "WRITE") == "OK"
            assert connection.command("EVALSHA", reads, 0) == 1
            connection.send("EVALSHA", writes, 0)
            assert not connection.read_for(0.3)
            assert follower.command("CLIENT", "UNPAUSE") == "OK"
            assert connection.read_reply() == 2


def test_a_script_never_sees_a_time_from_before_it_was_sent():
    """Beside many others, it must not join a round that began earlier: its lock would expire too soon."""
    slow = encode_command("EVAL", "for i = 1, 30000 do end return redis.call('INCR', 'n')", 0)
    lock = ("EVAL", "redis.call('SET', 'lock', 1, 'PX', 60000) return redis.call('PEXPIRETIME', 'lock')", 0)
    with Cluster(1) as cluster, cluster.node(1).connect() as busy, cluster.node(1).connect() as connection:
        early_ms = []
        for _ in range(15):
            busy.send_raw(slow * 100)
            time.sleep(0.008)
            early_ms.append(time.time() * 1000 + 60000 - connection.command(*lock))
            for _ in range(100):
                busy.read_reply()
        assert sorted(early_ms)[-3] < 5


def test_slow_reads_keep_no_round_of_scripts_open():
    """Such a round would stay open for 25 ms, and the script would be answered behind far more reads than a SET is."""
    with Cluster(1) as cluster, cluster.node(1).connect() as reader, cluster.node(1).connect() as connection:
        reader.command("SADD", "s", *("m%d" % number for number in range(1000)))

        def reads_before(*write):
            connection.command("CONFIG", "RESETSTAT")
            reader.send_raw(encode_command("SINTERCARD", 2, "s", "s") * 1000)
            reader.read_reply()
            counts = [int(re.search(rb"sintercard:calls=(\d+)", info)[1])
                      for info in connection.pipeline([("INFO", "commandstats"), write, ("INFO", "commandstats")])[::2]]
            for _ in range(999):
                reader.read_reply()
            return counts[1] - counts[0]

        of_set, of_script = zip(*((reads_before("SET", "k", 1), reads_before("EVAL", "return redis.call('INCR', 'n')", 0)) for _ in range(9)))
        assert min(of_script) <= 3 * sorted(of_set)[4]
