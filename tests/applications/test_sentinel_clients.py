"""Clients and applications that are given the three nodes as their Sentinels, and no load balancer. Nodes are killed, stopped, or cut off
from the others, and stay away until all go on. No acknowledged write is lost."""

import collections
import contextlib
import os
import re
import sys
import time
import types

import pytest

import network
from failovers import BUILT, FAILOVERS, PROGRAMS, hand_over, node_program
from jobs import Session, Writes
from kvd_cluster import Cluster, Failure, rounds, wait_until
from program import Program
from secured import SecuredCluster
from sentinels import listen_as_sentinels
from test_clients import CLIENTS

CUTS = 6
SENTINEL_PASSWORD = "only-for-asking"
OAUTH2_PROXY = os.path.join(BUILT, "oauth2-proxy")
# None of these comes of a failover.
FAULTS = re.compile("NOAUTH|WRONGPASS|NOPERM|certificate|ERR ")


class Visits(Session):
    def check(self, program, *_):
        """A write that got -UNKNOWN at a node that is cut off may arrive when the link is back, and set the count back."""
        steps_back = sum(new <= old for old, new in zip(self.numbers, self.numbers[1:]))
        assert steps_back <= sum("UNKNOWN" in error for error in program.errors)
        if not steps_back:
            super().check([program])


class Tasks:
    def step(self, program, number):
        assert program.ask("task", number) in (None, str(2 * number))

    def check(self, program, *_):
        """That they go on is all: Celery itself loses a task whose way to the worker breaks."""


class Logins:
    def step(self, program, _):
        program.ask("login")
        time.sleep(0.02)

    def check(self, program, *_):
        assert program.ask("sessions") == str(program.acknowledged["login"])


class Reads:
    """A counter grows with each fault. A reader must see its latest value, at a port that says `slave`."""

    KEY = "faults"

    def __init__(self):
        self.latest, self.roles = 0, collections.Counter()

    def step(self, program, _):
        latest = self.latest
        if answer := program.ask("read", self.KEY):
            value, role = answer.split()
            assert int(value) >= latest
            self.roles[role] += 1

    def check(self, *_):
        assert self.roles["slave"] > self.roles["master"], self.roles  # some fall back to the master for a while


def python(name, *arguments):
    return [sys.executable, "-B", os.path.join(PROGRAMS, name), *arguments]


USES = {
    **{name: (CLIENTS[name].command, Writes) for name in ("redis-py", "go-redis", "redis-rb")},
    "phpredis": (["php", "-d", "openssl.cafile=${TEST_CA}", os.path.join(PROGRAMS, "phpredis.php")], Writes),
    "Predis": (["php", os.path.join(PROGRAMS, "predis.php")], Writes),
    "django-redis": (python("django_site.py"), Visits),
    "Celery": (python("celery_site.py"), Tasks),
    "oauth2-proxy": (python("oauth2_site.py", OAUTH2_PROXY), Logins),
    "ioredis-replica": (node_program("ioredis_reader.js"), Reads),
}
USES.update({name + "-replica": (["env", "TEST_REPLICA=1", *USES[name][0]], Reads) for name in ("redis-py", "go-redis", "redis-rb", "Predis")})


# ---- what happens to the cluster. Each yields whenever all are to go on. ----

def failovers(cluster, _):
    for number in range(rounds(FAILOVERS)):
        node = cluster.wait_for_leader()
        if number % 4 >= 2:
            hand_over(cluster, cluster.nodes[node.id % 3])
            yield "a hand-over"
        if number % 4 == 1:
            node.terminate()
            assert node.wait_exit() == 0
        else:  # the leader; or the former one, where some have stayed
            node = cluster.wait_for_leader() if number % 4 == 3 else node
            node.kill9()
        yield "the end of node %d" % node.id
        node.start()
        cluster.wait_until_all_follow()


def cutoffs(cluster, links):
    """Each node as the leader, and then as one that has just handed over."""
    for number in range(rounds(CUTS)):
        node = cluster.nodes[number % 3]
        hand_over(cluster, node)
        yield "a hand-over"
        if number >= 3:
            hand_over(cluster, cluster.nodes[node.id % 3])
        links.isolate(node.id)
        wait_until(lambda: node.status()["leader_id"] == 0, 30, "node %d to notice" % node.id)
        yield "node %d was cut off" % node.id
        links.heal()
        cluster.wait_until_all_follow()


# ---- the run ----

@contextlib.contextmanager
def sentinels(setup, links):
    """The cluster, and the environment of the programs.
    open:     sentinel-listen, without TLS and passwords
    login:    tls-sentinel-listen with a password, and a user for the data
    oneport:  tls-plain-listen for both, with `sentinel-login no`
    -close:   with `plain-outage close`"""
    setup, _, outage = setup.partition("-")

    def configure(cluster):
        if links:
            network.configure_cluster(links)(cluster)
        listen_as_sentinels(cluster)
        for node in cluster.nodes if links else ():  # on loopback, kvd opens one by itself
            node.settings["replica-listen" if setup == "open" else "tls-replica-listen"] = node.host + ":6381"

    settings = {"sentinel-login": "no" if setup == "oneport" else None, "plain-outage": outage or None}
    with (Cluster if setup == "open" else SecuredCluster)(plain=True, settings=settings, configure=configure) as cluster:
        environment = dict(os.environ) if setup == "open" else cluster.environment()
        environment["TEST_SENTINELS"] = ",".join(node.plain_address if setup == "oneport" else node.sentinel_address
                                                 for node in cluster.nodes)
        leader = cluster.wait_for_leader()
        if setup != "open":  # channels for Celery, ROLE and INFO for clients that check the role
            assert leader.command("ACL", "SETUSER", "application", "&*", "+role", "+info") == "OK"
        if setup == "login":
            assert leader.command("ACL", "SETUSER", "default", "reset", "on", ">" + SENTINEL_PASSWORD, "+@connection", "-@admin") == "OK"
            environment["TEST_SENTINEL_PASSWORD"] = SENTINEL_PASSWORD
        cluster.wait_until_equal()
        yield cluster, environment


def wait_until_all_succeed(programs, event, seconds=60):
    """One that does not is left behind."""
    wanted = {program: sum(program.acknowledged.values()) + 3 for program in programs}

    def behind():
        return [program for program, count in wanted.items() if not program.failure and sum(program.acknowledged.values()) < count]

    try:
        wait_until(lambda: not behind(), seconds, "programs to go on")
    except Failure:
        for program in behind():
            program.failure = Failure("%s does not go on after %s; errors: %s" % (program.name, event, program.errors[-3:]))


def count_for_readers(cluster, jobs, number):
    wait_until(lambda: cluster.wait_for_leader().command("SET", Reads.KEY, number) == "OK", 30, "a write")
    for job in jobs.values():
        if isinstance(job, Reads):
            job.latest = number


def why_not(setup, faults, name):
    if name == "oauth2-proxy" and not os.path.exists(OAUTH2_PROXY):
        return "it was not built"
    if name == "ioredis-replica" and "NODE_MODULES" not in os.environ:
        return "NODE_MODULES is not set"
    if name == "Celery" and faults is cutoffs and not setup.endswith("-close"):
        return "its worker ends at -UNKNOWN: it needs `plain-outage close`"
    return "Predis 1.1 gives Sentinels no password" if setup.startswith("login") and name.startswith("Predis") else None


RUNS = [(setup, faults) for faults in (failovers, cutoffs) for setup in ("open", "login", "oneport")]
RUNS += [("open-close", cutoffs), ("login-close", cutoffs)]


@pytest.fixture(scope="module", params=RUNS, ids=lambda run: "%s-%s" % (run[1].__name__, run[0]))
def outcome(request):
    """Of all that are tested with this setup and these faults: they work at the same time."""
    setup, faults = request.param
    if faults is cutoffs and network.why_not():
        pytest.skip(network.why_not())
    names = [item.callspec.params["name"] for item in request.session.items
             if item.module is request.module and item.callspec.params["outcome"] == request.param]
    jobs = {name: USES[name][1]() for name in names if not why_not(setup, faults, name)}
    with network.Network() if faults is cutoffs else contextlib.nullcontext() as links, \
            sentinels(setup, links) as (cluster, environment), contextlib.ExitStack() as stack:
        count_for_readers(cluster, jobs, 0)
        unused = types.SimpleNamespace(port=cluster.nodes[0].plain_port)  # ours: for 0, a library takes its default
        programs = {name: Program(name, USES[name][0], unused, (), environment) for name in jobs}
        for name, program in programs.items():
            program.start(jobs[name].step)
            stack.callback(program.stop)
        wait_until_all_succeed(programs.values(), "the start", 300)
        events = 0
        for event in faults(cluster, links) if programs else ():
            events += 1
            count_for_readers(cluster, jobs, events)
            wait_until_all_succeed(programs.values(), event)
        for program in programs.values():
            program.end.set()
        yield request.param, cluster, programs, jobs, events


@pytest.mark.seconds(1200)
@pytest.mark.parametrize("name", USES)
def test_by_sentinels(outcome, name, capsys):
    run, cluster, programs, jobs, events = outcome
    if why_not(*run, name):
        pytest.skip(why_not(*run, name))
    program = programs[name]
    program.thread.join(30)
    with capsys.disabled():
        print("\n    %s: %d operations acknowledged, %d errors, longest pause %.2f s" % (
            name, sum(program.acknowledged.values()), len(program.errors), program.longest_pause))
        for error, count in collections.Counter(re.sub(r"\d+", "N", error)[:100] for error in program.errors).most_common(3):
            print("        %d times: %s" % (count, error))
    if program.failure:
        raise program.failure
    assert not program.thread.is_alive()
    assert not [error for error in program.errors if FAULTS.search(error)]
    with cluster.wait_for_leader().connect() as connection:
        jobs[name].check(program, connection, events)
