"""Random commands of all types reach the source during an import, which restarts and fails over. After the switch,
ordinary reads find the same data in kvd, or the switch has refused. KVD_TEST_SOURCE names the server."""

import contextlib
import os
import re
import time

import pytest

from kvcli import kvcli
from kvd_cluster import wait_until
from moving import FIXTURES, FUTURE_MS, SOURCE, contents, source_is_old, version_of
from random_collections import Commands, some
from random_commands import SCRIPTS, any_command
from random_sort_and_geo import Places, sort_command, things_to_sort
from random_streams import GROUPS, StreamCommands
from resp import ConnectionLost, ErrorReply
from seeds import seeded_random

globals().update(FIXTURES)
pytestmark = pytest.mark.seconds(900)
ROUNDS, BURST = int(os.environ.get("KVD_TEST_ROUNDS", 8)), 2000
# kvcli may end with these. The same command continues, with the options of its advice.
ADVICE = {"only": ["--anyway"], "Leave it out with --skip": ["--by-scan"]}


def meets_a_bug(request):
    """Newer servers cut the index of LSET to 32 bits. Redis 6.0 takes MAXLEN twice, and numbers that overflow. kvd refuses such
    writes, and then the switch would refuse each time."""
    is_huge = any(re.fullmatch(r"-?\d{19}", str(word)) for word in request[2:])
    if source_is_old():
        return request.count("MAXLEN") > 1 or (is_huge and ("EX" in request or re.search("DECRBY|EX", request[0])))
    return request[0] == "LSET" and any(re.fullmatch(r"-?\d{10,}", str(word)) for word in request[2:3])


class Writes:
    def __init__(self, choose, is_cluster=False):
        self.is_cluster = is_cluster
        self.choose, self.collections, self.places = choose, Commands(choose, choose.choice(["few", "integers", "many"])), Places(choose)
        self.streams = StreamCommands(choose, is_for_redis_7_0=version_of(SOURCE) < (8, 0))

    def with_fields(self):
        choose, key = self.choose, self.choose.choice(["h1", "h2", "h3"])
        when = choose.choice([("EX", 5000), ("PX", 20), ("PXAT", FUTURE_MS), ("PXAT", 1)])
        field = choose.choice("abc")
        head, options, fields = choose.choice([
            (("HPEXPIRE", key, choose.choice([20, 10 ** 7])), choose.choice([(), ("NX",), ("XX",), ("GT",), ("LT",)]), (field,)),
            (("HSETEX", key), (*choose.choice([(), ("FNX",), ("FXX",), ("NX",), ("XX",)]), *choose.choice([when, ("KEEPTTL",), ()])), (field, 1)),
            (("HGETEX", key), choose.choice([when, ("PERSIST",)]), (field,)), (("HGETDEL", key), (), (field,)), (("HPERSIST", key), (), (field,))])
        fields = ("FIELDS", 1, *fields)
        return (*head, *options, *fields) if choose.random() < 0.5 else (*head, *fields, *options)

    def newer(self):
        choose, streams = self.choose, self.streams
        keys, how = choose.choices("abcd", k=choose.randint(2, 4)), choose.choice(["KEEPREF", "DELREF", "ACKED"])
        token = choose.choice([("IDMP", "p", choose.randrange(20)), ("IDMPAUTO", "p"), ()])
        key, ids, group = choose.choice(["x1", "x2", "auto"]), ("IDS", 1, streams.id()), choose.choice(GROUPS)
        return choose.choice([
            ("BITOP", choose.choice(["DIFF", "DIFF1", "ANDOR", "ONE"]), *keys), ("XDELEX", key, how, *ids), ("XACKDEL", key, group, how, *ids),
            ("XADD", "auto", *token, *some(choose, (how,), ("MAXLEN", "~", 5)), "*", "n", choose.randrange(20)),
            ("XTRIM", key, "MAXLEN", choose.choice("~="), 3, how), ("XGROUP", "CREATE", "auto", "g", 0), ("XCFGSET", "auto", "IDMP-MAXSIZE", 5),
            ("XREADGROUP", "GROUP", "g", "cy", "COUNT", 2, *some(choose, ("CLAIM", 0)), "STREAMS", key, ">"),
            ("PFADD", choose.choice(["p1", "p2"]), choose.random()), ("PFMERGE", "p1", "p2"), ("PFCOUNT", "p1"), ("PSETEX", "short", 20, 1),
            ("PUBLISH", "news", 1)])

    def next(self):
        choose = self.choose
        ways = {lambda: [any_command(choose)]: 25, lambda: [self.collections.any("mixed")]: 30, self.streams.next: 20,
                lambda: [self.with_fields()]: 6, lambda: [self.newer()]: 10, lambda: [self.places.any()]: 2, lambda: [sort_command(choose)]: 1,
                lambda: things_to_sort(choose): 0.1, self.places.first: 0.1, lambda: [("SELECT", choose.choice([0, 0, 1]))]: 0.3,
                lambda: [("EVAL", choose.choice(SCRIPTS), 2, *choose.choices("abcd", k=2), choose.randrange(3))]: 1,
                lambda: [("RPUSH", "l1", 1), ("BRPOPLPUSH", "l1", "l2", 0.01), ("ZADD", "z1", 1, 1), ("BZPOPMIN", "z1", 0.01)]: 0.5,
                lambda: [("MULTI",), any_command(choose), self.collections.any("mixed"), ("EXEC",)]: 2}
        requests = choose.choices(list(ways), list(ways.values()))[0]()
        is_rare = "FLUSH" in str(requests) and choose.random() < 0.98
        is_stray = self.is_cluster and "MSETEX" in str(requests)  # Valkey 9.1 stores its keys whatever their slots
        return self.next() if is_rare or is_stray or any(map(meets_a_bug, requests)) else requests

    def send(self, servers):
        """Returns how many had no error. In a cluster, each shard takes its own."""
        requests = [request for _ in range(BURST) for request in self.next()]
        count = 0
        for server in servers:
            with server.connect() as client:
                for at in range(0, len(requests), 100):
                    count += sum(not isinstance(reply, ErrorReply) for reply in client.pipeline(requests[at:at + 100]))
        return count


class Source:
    """`servers` are the primaries. Each call leaves them ready for writes."""

    def __init__(self, move, kind):
        self.move, self.kind, self.options = move, kind, []
        self.lines = ["appendonly yes", "repl-backlog-size 200kb"]
        if kind == "cluster":
            databases = ["cluster-databases 16"] * (version_of(SOURCE) >= (9, 0))
            *self.servers, self.spare = move.shards(4, *self.lines, *databases)
            wait_until(lambda: self.spare.command("CLUSTER", "REPLICATE", self.servers[2].command("CLUSTER", "MYID")) == "OK", 30, "the replica")
        else:
            self.servers = [move.redis(*self.lines)]
            self.spare = move.replica(self.servers[0], *self.lines)
        self.url = self.servers[0].url
        if kind == "sentinel":
            self.sentinel = move.redis("sentinel monitor main 127.0.0.1 %d 1" % self.servers[0].port, program=["redis-server", "--sentinel"])
            self.url, self.options = self.sentinel.url, ["--sentinel", "main"]

    def restart(self, is_clean):
        server = self.servers[-1]
        if is_clean:
            with contextlib.suppress(ConnectionLost):
                server.command("SHUTDOWN", "SAVE")
        server.kill()
        server.start()
        if self.kind == "cluster":
            wait_until(lambda: b"state:ok" in server.command("CLUSTER", "INFO"), 30, "the shard")

    def fail_over(self):
        """The replica may lack the last writes, which kvd may have."""
        spare = self.spare
        wait_until(lambda: spare.info("master_link_status") == "up", 30, "the replica")
        if self.kind == "sentinel":
            wait_until(lambda: self.sentinel.command("SENTINEL", "FAILOVER", "main") == "OK", 40, "Sentinel", interval=0.2)
            wait_until(lambda: self.sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")[1] == b"%d" % spare.port, 30, "a failover")
        elif self.kind == "cluster":
            spare.command("CLUSTER", "FAILOVER", "TAKEOVER")
            wait_until(lambda: all(server.command("GET", "{a}").endswith(spare.address) for server in self.servers[:2]), 30, "a failover")
        else:
            spare.command("REPLICAOF", "NO", "ONE")
            spare.command("CONFIG", "REWRITE")
            self.url = spare.url
        self.servers[-1].kill()
        self.servers[-1] = spare

    def cut_links(self):
        for server in self.servers:
            for kind in ("replica", "normal"):
                server.command("CLIENT", "KILL", "TYPE", kind)


class Importer:
    def __init__(self, move, source, way):
        self.move, self.source, self.options, self.started = move, source, way, None

    def start(self):
        if self.started is not None:
            self.started.process.kill()
        self.started = self.move.start("import", self.source.url, *self.source.options, *self.options)

    def tend(self):
        """As an operator would, by what kvcli has said."""
        if self.started.process.poll() is None:
            return
        code, _, said = self.started.end()
        print("kvcli has ended:", said.strip()[:200])
        if "another import" in said:  # by SCAN, or with another history
            self.move.run("import", "--abort")
            self.move.empty()
        elif code != 3:  # it has found no server
            self.options = self.options + next(options for words, options in ADVICE.items() if words in said)
        self.start()


def lasting(server):
    """Without the keys that are about to expire."""
    for _ in range(20):
        with contextlib.suppress(KeyError, TypeError):  # one has expired meanwhile
            return {key: found for key, found in contents(server).items() if not 0 <= found[1] < time.time() * 1000 + 600000}
    return contents(server)


@pytest.mark.parametrize("way", [[], ["--by-scan"]], ids=["psync", "scan"])
@pytest.mark.parametrize("kind", ["single", "sentinel", "cluster"])
def test_random_commands_and_failures(move, kind, way):
    choose = seeded_random()
    choose.seed(str((choose.random(), kind, way)))
    source, writes = Source(move, kind), Writes(choose, kind == "cluster")
    importer = Importer(move, source, way)
    count = writes.send(source.servers)
    importer.start()
    failover_round = choose.randrange(1, ROUNDS - 2)
    for turn in range(ROUNDS):
        count += writes.send(source.servers)
        if turn == failover_round:
            source.fail_over()
            if kind == "single":
                importer.start()
        elif turn < ROUNDS - 2:  # the last writes come as commands, and not in a new copy
            choose.choice([lambda: source.restart(True), lambda: source.restart(False), source.cut_links, importer.start])()
        time.sleep(choose.choice([0, 0.7]) if turn < ROUNDS - 3 else 1.5)
        importer.tend()
    for _ in range(15):
        importer.tend()
        result = kvcli(move.cluster.nodes, "switch", source.url, *source.options)
        if "s behind" not in result.stderr and "does not follow" not in result.stderr:
            break
    else:
        pytest.fail("the import does not catch up: " + importer.started.text()[-1000:])
    if result.returncode != 0:
        print("%s %s: the switch has refused: %s" % (kind, way, result.stdout + result.stderr))
        assert move.kvd.command("SET", "a", 1).code == "READONLY" and "some writes have failed" in result.stderr
        return
    time.sleep(0.1)
    ours, theirs = lasting(move.kvd), {key: found for server in source.servers for key, found in lasting(server).items()}
    different = {key: (ours.get(key), theirs.get(key)) for key in {*ours, *theirs} if not ours.get(key) == theirs.get(key)}
    print("%s %s: %d commands taken, %d keys, %d differ" % (kind, way, count, len(theirs), len(different)))
    assert theirs and not different, "\n".join(str(part)[:1500] for key, both in different.items() for part in (key, *both))
