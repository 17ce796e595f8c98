"""failovers.py: programs work while one leader after the other goes."""

import contextlib
import os
import time

from balancer import Balancer
from kvd_cluster import REPOSITORY, Cluster, Failure, rounds, wait_until
from program import Program
from secured import SecuredCluster

FAILOVERS = 20
PROGRAMS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "programs")
BUILT = os.path.join(REPOSITORY, "build", "applications")
OUTAGES_S = [3, 4, 6, 8, 11, 3, 5, 7, 16, 30] * 2  # how long all nodes are away


def node_program(name):
    """For libraries that Debian does not have: NODE_MODULES names their folder."""
    return ["env", "NODE_PATH=%s:/usr/share/nodejs" % os.environ.get("NODE_MODULES", ""), "node", os.path.join(PROGRAMS, name)]


def chosen_names(request):
    """Of the tests of this module that were chosen, and that use this fixture."""
    return [item.callspec.params["name"] for item in request.session.items if item.module is request.module and request.fixturename in item.fixturenames]


def hand_over(cluster, node):
    """Until that node leads."""

    def leads():
        leader = cluster.wait_for_leader()
        if leader is not node:
            leader.command("RAFT", "TRANSFER", node.id)
        return leader is node

    wait_until(leads, 30, "node %d to lead" % node.id)


def kill_and_start_again(cluster, node):
    node.kill9()
    cluster.wait_for_leader()
    time.sleep(0.2)
    node.start()
    cluster.wait_until_all_follow()


def fail_over(cluster, number, programs):
    """One of three kinds: the leader is killed; it hands over to another node; the node that serves one of the programs
    leads, and is killed."""
    leader = cluster.wait_for_leader()
    if number % 3 == 0:
        kill_and_start_again(cluster, leader)
    elif number % 3 == 1:
        hand_over(cluster, next(node for node in cluster.nodes if node is not leader))
    else:
        node = programs[number // 3 % len(programs)].address.node
        hand_over(cluster, node)
        kill_and_start_again(cluster, node)


def wait_until_all_go_on(programs, event):
    """By themselves. One that does not is left behind."""
    wanted = [(program, program.steps + 2) for program in programs]
    waiting = []

    def all_go_on():
        waiting[:] = [program for program, steps in wanted if program.steps < steps and not program.failure]
        return not waiting

    try:
        wait_until(all_go_on, 40, "programs to go on")
    except Failure as failure:
        for program in waiting:
            program.failure = Failure("%s does not go on after %s: %s; asked for %s; errors: %s" % (
                program.name, event, failure, program.asked, program.errors[-3:]))


@contextlib.contextmanager
def after_failovers(jobs, secured=False):
    """jobs: for each name the command of a program, its options, and the step that it repeats. Gives the cluster and the programs by
    name, when all is over. secured: by TLS and with a password."""
    with (SecuredCluster if secured else Cluster)(plain=True) as cluster, Balancer(cluster.nodes) as balancer:
        environment = cluster.environment() if secured else None
        programs = {name: Program(name, command, balancer.address(), options, environment)
                    for name, (command, options, _) in jobs.items()}
        try:
            for name, (_, _, step) in jobs.items():
                programs[name].start(step)
            wait_until_all_go_on(programs.values(), "the start")
            for number in range(rounds(FAILOVERS)):
                fail_over(cluster, number, list(programs.values()))
                wait_until_all_go_on(programs.values(), "failover %d" % number)
        finally:
            for program in programs.values():
                program.stop()
        cluster.wait_until_equal()
        yield cluster, programs
