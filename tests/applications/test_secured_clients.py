"""The clients by TLS and with a user of their own, on plain listeners and as cluster clients, while leaders are killed. No
acknowledged write is lost, and none fails for want of rights."""

import re

import pytest

from failovers import after_failovers, chosen_names
from jobs import Exclusion, Writes
from kvd_cluster import rounds, wait_until
from program import Program
from secured import SecuredCluster
from test_clients import CLIENTS, Use

NAMES = ["redis-py", "go-redis", "phpredis"]
# None of these comes of a failover.
FAULTS = re.compile("NOAUTH|WRONGPASS|NOPERM|certificate|ERR ")


@pytest.fixture(scope="module")
def at_plain_listeners(request):
    exclusion = Exclusion()
    uses = {name: Use(CLIENTS[name], exclusion) for name in chosen_names(request)}
    jobs = {name: (use.client.command, use.client.options, use.step) for name, use in uses.items()}
    with after_failovers(jobs, secured=True) as (cluster, programs):
        yield cluster, programs, uses


@pytest.mark.seconds(600)
@pytest.mark.parametrize("name", NAMES)
def test_plain_client(name, at_plain_listeners, capsys):
    cluster, programs, uses = at_plain_listeners
    with capsys.disabled():
        print("\n    %s" % programs[name])
    programs[name].check()
    assert not [error for error in programs[name].errors if FAULTS.search(error)]
    with cluster.nodes[0].connect() as connection:
        uses[name].check(programs[name], connection)


class Seeds:
    """What a cluster client needs instead of a load balancer's address."""

    def __init__(self, node):
        self.port = node.client_port


LEADERS_KILLED = 3


def wait_until_all_write(programs, event):
    wanted = {program: program.acknowledged["set"] + 2 for program in programs}
    wait_until(lambda: all(program.failure or program.acknowledged["set"] >= count for program, count in wanted.items()), 60,
               "all to write after " + event)


@pytest.fixture(scope="module")
def in_a_cluster(request):
    """The leader is killed, and stays away until all clients go on."""
    writes = {name: Writes() for name in chosen_names(request)}
    with SecuredCluster() as cluster:
        environment = {**cluster.environment(), "TEST_NODES": ",".join(cluster.addresses())}
        programs = {name: Program(name, CLIENTS[name].command, Seeds(cluster.nodes[0]), (), environment) for name in writes}
        try:
            for name, program in programs.items():
                program.start(writes[name].step)
            for _ in range(rounds(LEADERS_KILLED)):
                wait_until_all_write(programs.values(), "a start")
                leader = cluster.wait_for_leader()
                leader.kill9()
                wait_until_all_write(programs.values(), "the end of the leader")
                leader.start()
                cluster.wait_until_all_follow()
        finally:
            for program in programs.values():
                program.stop()
        cluster.wait_until_equal()
        yield cluster, programs, writes


@pytest.mark.seconds(600)
@pytest.mark.parametrize("name", NAMES)
def test_cluster_client(name, in_a_cluster, capsys):
    cluster, programs, writes = in_a_cluster
    program = programs[name]
    with capsys.disabled():
        print("\n    %s, as a cluster client: %d operations acknowledged, %d errors" % (
            name, sum(program.acknowledged.values()), len(program.errors)))
    if program.failure:
        raise program.failure
    assert not [error for error in program.errors if FAULTS.search(error)]
    with cluster.nodes[0].connect() as connection:
        writes[name].check(program, connection, LEADERS_KILLED)
