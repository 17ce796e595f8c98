"""Clients that know no clusters, on the plain listener: their leader goes again and again, and so does the node that serves
them. They continue by themselves. No acknowledged write is lost, and none counts twice, unless the client was told -UNKNOWN or
its connection broke."""

import os
import sys
import time
import types
import typing

import pytest

from failovers import BUILT, OUTAGES_S, PROGRAMS, after_failovers, chosen_names
from gateways import Gateway
from jobs import Exclusion
from kvd_cluster import Cluster, wait_until
from program import Program
from resp import Connection

HERE = os.path.dirname(os.path.abspath(__file__))


class Client(typing.NamedTuple):
    command: list
    options: tuple = ()
    repeats: bool = False  # it sends a command again if its connection broke


GO_REDIS = [os.path.join(BUILT, "goredis")]
REDIS_RB = ["ruby", os.path.join(PROGRAMS, "redis_rb.rb")]
CLIENTS = {
    "redis-py": Client([sys.executable, os.path.join(PROGRAMS, "redis_py.py")]),
    "hiredis": Client([os.path.join(BUILT, "hiredis")]),
    "go-redis": Client(GO_REDIS, repeats=True),
    "go-redis-without-retries": Client(GO_REDIS, ("-1",)),
    "redis-rb": Client(REDIS_RB, repeats=True),
    "redis-rb-without-retries": Client(REDIS_RB, ("0",)),
    "phpredis": Client(["php", os.path.join(PROGRAMS, "phpredis.php")]),
    "node-redis": Client(["env", "NODE_PATH=/usr/share/nodejs", "node", os.path.join(PROGRAMS, "node_redis.js")]),
}


class Use:
    """What one client does again and again, and what must have come of it. All clients take the same lock."""

    def __init__(self, client, exclusion):
        self.client = client
        self.exclusion = exclusion
        self.sets = []    # that were acknowledged
        self.last = None  # what INCR answered, and how many connections had broken by then

    def step(self, program, number):
        self.count(program)
        if program.ask("set", "%s:set:%d" % (program.name, number), number):
            self.sets.append(number)
        program.ask("multi", program.name + ":first", program.name + ":second")
        self.lock(program, "%s:%d" % (program.name, number))

    def count(self, program):
        answer, broken = program.ask("incr", program.name + ":count"), program.address.broken
        if answer and self.last and self.last[1] == broken:
            assert int(answer) == self.last[0] + 1, "INCR answered %s after %d" % (answer, self.last[0])
        self.last = (int(answer), broken) if answer else None

    def lock(self, program, token):
        broken = program.address.broken
        has_lock = program.ask("script", HERE + "/lock.lua", "lock", token)
        if has_lock == "1":
            self.exclusion.pass_through(program.name)
        gave_back = program.ask("script", HERE + "/unlock.lua", "lock", token)
        if None not in (has_lock, gave_back) and program.address.broken == broken:
            assert gave_back == has_lock, "a script ran twice"

    def check(self, program, connection):
        """Returns how many more were counted than acknowledged."""
        name = program.name
        lost = [number for number in self.sets if connection.command("GET", "%s:set:%d" % (name, number)) != b"%d" % number]
        keys = [name + ":count", name + ":first", name + ":second"]
        count, first, second = [int(value or 0) for value in connection.command("MGET", *keys)]
        assert not lost
        assert first == second
        perhaps_twice = program.address.broken if self.client.repeats else 0
        for operation, value in (("incr", count), ("multi", first)):
            acknowledged, failed = program.acknowledged[operation], program.failed[operation]
            assert acknowledged <= value <= acknowledged + failed + perhaps_twice, operation
        return count + first - program.acknowledged["incr"] - program.acknowledged["multi"]


@pytest.fixture(scope="module")
def outcome(request):
    """Of all clients that are tested now: they work at the same time."""
    exclusion = Exclusion()
    uses = {name: Use(CLIENTS[name], exclusion) for name in chosen_names(request)}
    with after_failovers({name: (use.client.command, use.client.options, use.step) for name, use in uses.items()}) \
            as (cluster, programs):
        yield cluster, programs, uses


@pytest.mark.seconds(600)
@pytest.mark.parametrize("name", CLIENTS)
def test_pitfall_29_client(name, outcome, capsys):
    cluster, programs, uses = outcome
    with capsys.disabled():
        print("\n    %s" % programs[name], end="")
    programs[name].check()
    with Connection("127.0.0.1:%d" % cluster.nodes[0].plain_port, 20) as connection:
        more = uses[name].check(programs[name], connection)
    with capsys.disabled():
        print(", %d more counted than acknowledged" % more)


@pytest.mark.seconds(900)
def test_go_redis_counts_no_write_twice_through_outages():
    """With MaxRetries -1, not even a write that was in flight counts twice. The timeout is the short default, so that calls do time out."""
    with Cluster() as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        programs = [Program("count:%d" % number, GO_REDIS, types.SimpleNamespace(port=gateway.client_port), ("-1",)) for number in range(8)]
        for program in programs:
            program.start(lambda own, _: own.ask("incr", own.name))
        for seconds in OUTAGES_S:
            before = [program.acknowledged["incr"] for program in programs]
            wait_until(lambda: all(program.acknowledged["incr"] > old + 20 for program, old in zip(programs, before)), 60, "the counters")
            for node in cluster.nodes:
                node.kill9()
            time.sleep(seconds)
            cluster.restart_all()
        for program in programs:
            program.stop()
        with gateway.connect() as client:
            counts = [int(client.command("GET", program.name)) for program in programs]
        print("\n%d counted, %d acknowledged, %d errors" % (
            sum(counts), sum(program.acknowledged["incr"] for program in programs), sum(len(program.errors) for program in programs)))
        for program, count in zip(programs, counts):
            assert program.failure is None and program.acknowledged["incr"] <= count <= program.acknowledged["incr"] + len(program.errors)
