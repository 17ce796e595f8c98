"""The default time-outs fit together, from both sides: a leader that falls silent is replaced before clients of other nodes see an error
or Jedis sends again, and a leader that is only busy is not replaced.

  KVD_PROOF_FAULTS    how often the leader freezes, and how often it is cut off (30)
  KVD_PROOF_MINUTES   of full load (10)

The load needs redis-benchmark, the cut-offs root and iproute2.
"""

import contextlib
import os
import shutil
import sys
import time

import pytest

import network as network_module
from kvd_cluster import Cluster, spawn
from silent_leader import cut_off_in, describe, frozen, listen_plainly, lose_leader

FAULTS = int(os.environ.get("KVD_PROOF_FAULTS", "30"))
LOAD_S = float(os.environ.get("KVD_PROOF_MINUTES", "10")) * 60
JEDIS_S = 2
REASON = network_module.why_not()
LOADS = [  # each at every node
    ["-c", "30", "-P", "16", "-r", "1000000", "-d", "100", "-t", "set,get,incr"],
    ["-c", "4", "-r", "1000", "-d", "65536", "-n", "2000", "-t", "set"],
    ["-c", "10", "-r", "100000", "-n", "20000", "EVAL", "return redis.call('HINCRBY', 'hash', ARGV[1], 1)", "0", "__rand_int__"],
]


def prove(cluster, silence, what, capsys):
    rounds = [lose_leader(cluster, silence) for _ in range(FAULTS)]
    with capsys.disabled():
        print("\n%d %s of the leader, no error\n%s" % (FAULTS, what, describe(rounds)))
    assert max(wait for waits in rounds for wait in waits.values()) < JEDIS_S


@pytest.mark.seconds(60 + 20 * FAULTS)
def test_a_leader_that_freezes_costs_no_error(capsys):
    with Cluster(plain=True) as cluster:
        prove(cluster, frozen, "freezes", capsys)


@pytest.mark.seconds(60 + 20 * FAULTS)
@pytest.mark.skipif(REASON is not None, reason="partition tests: %s" % REASON)
def test_a_leader_that_is_cut_off_costs_no_error(capsys):
    with network_module.Network() as network:
        cluster = Cluster(plain=True, configure=network_module.configure_cluster(network))
        listen_plainly(cluster)
        with cluster:
            prove(cluster, cut_off_in(network), "cut-offs", capsys)


@contextlib.contextmanager
def running(programs, log_path):
    processes = [spawn(program, log_path) for program in programs]
    try:
        yield processes
    finally:
        for process in processes:
            process.kill()
            process.wait()


def commands_done(cluster):
    return sum(int(node.command("INFO", "stats").split(b"total_commands_processed:")[1].split()[0]) for node in cluster.nodes)


@pytest.mark.seconds(120 + int(LOAD_S))
@pytest.mark.skipif(shutil.which("redis-benchmark") is None, reason="redis-benchmark is not installed")
def test_full_load_on_a_busy_machine_causes_no_election(capsys, scratch):
    """Beside the nodes and their clients, a program without a pause runs for each processor."""
    busy = [[sys.executable, "-c", "while True: pass"] for _ in os.sched_getaffinity(0)]
    log_path = os.path.join(scratch, "load.log")
    with Cluster(plain=True) as cluster:
        leader = cluster.wait_for_leader()
        term = leader.status()["term"]
        loads = [["redis-benchmark", "-h", node.host, "-p", str(node.plain_port), "-l", "--csv", *load]
                 for node in cluster.nodes for load in LOADS]
        longest_s = 0
        with running(busy + loads, log_path) as processes, leader.connect() as connection:
            ends = time.monotonic() + LOAD_S
            while (begun := time.monotonic()) < ends:
                assert connection.command("PING") == "PONG"
                longest_s = max(longest_s, time.monotonic() - begun)
                time.sleep(0.05)
            ended = [process.args for process in processes if process.poll() is not None]
        assert [(status["term"], status["leader_id"]) for status in (node.status() for node in cluster.nodes)] == [(term, leader.id)] * 3
        with open(log_path, encoding="utf-8", errors="replace") as log:
            assert ended == [], [line for line in log if "rror" in line]  # redis-benchmark ends at the first error
        with capsys.disabled():
            print("\n%.0f s of full load, %d commands, no election; the leader's slowest PING took %.2f s" % (
                LOAD_S, commands_done(cluster), longest_s))
