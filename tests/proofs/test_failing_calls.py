"""Each kind of system call on a node's files fails, and mapped pages give SIGBUS. A failure that passes costs no file and no
write. After one that stays, the node repairs itself or says why it cannot."""

import collections
import errno
import os
import traceback
from concurrent.futures import ProcessPoolExecutor

import pytest

from failing_calls import CALLS, FailingCluster, long_faults, passing_faults
from failing_disk import library
from seeds import seeded_random

FAULTS_OF_CLUSTER = 12
BAD_BLOCKS = [*((place, moment) for place in ("kept file", "log/data.mdb", "map-1/data.mdb", "head of log/data.mdb", "head of map-1/data.mdb")
                for moment in ("running", "start")),
              ("journal", "start"), ("head of log/journal-*", "start")]  # only a start reads these


def try_in_one_cluster(seed, settings, method, cases):
    """An outcome for each case. Those after a failure get a new cluster."""
    outcomes = []
    try:
        with FailingCluster(seed, settings) as cluster:
            cluster.failed = True  # keeps the logs
            for case in cases:
                outcomes.append(getattr(cluster, method)(*case))
            cluster.verify(newest=None)
            cluster.failed = False
    except Exception:
        done = outcomes[:len(cases) - 1]
        failure = f"failed: {', '.join(map(str, cases[len(done)]))}; logs: {os.path.basename(cluster.directory)}\n{traceback.format_exc(-2)}"
        rest = cases[len(done) + 1:]
        return [*done, failure, *(try_in_one_cluster(seed, settings, method, rest) if rest else [])]
    return outcomes


def try_all(method, cases, of_cluster=1, settings=None):
    random = seeded_random()
    random.shuffle(cases)
    library()
    with ProcessPoolExecutor(4 * os.cpu_count()) as pool:
        jobs = [pool.submit(try_in_one_cluster, random.randrange(1 << 32), settings, method, cases[first:first + of_cluster])
                for first in range(0, len(cases), of_cluster)]
        outcomes = collections.Counter(outcome for job in jobs for outcome in job.result())
    print(*(f"{count:4} {outcome}" for outcome, count in outcomes.most_common()), sep="\n")
    assert not any(outcome.startswith("failed") for outcome in outcomes)


@pytest.mark.seconds(1800)
def test_failures_that_pass():
    try_all("try_passing", [(fault,) for fault in passing_faults()], FAULTS_OF_CLUSTER)


@pytest.mark.seconds(900)
def test_each_call_of_a_start():
    try_all("try_whole_start", [(call,) for call, (_, moments) in CALLS.items() if "start" in moments])


def test_blocks_that_no_node_can_read_for_a_long_time():
    """The log stays whole. A node that dropped its unreadable entries would be healthy, and rightly send the others a copy."""
    try_all("try_passing", [(fault,) for fault in long_faults()], settings={"log-tail-bytes": "1GiB"})


def test_a_block_that_stays_unreadable():
    try_all("try_bad_block", [(place, moment, leads) for place, moment in BAD_BLOCKS for leads in (False, True)])


def test_calls_that_fail_during_a_repair():
    calls = [("rename", "*", 5), ("mkdir", "damaged*", 2), ("fsync", "damaged*", 2), ("access", "damaged*", 3), ("write", "REPAIRS*", 2),
             ("fdatasync", "rejoin*", 2)]
    try_all("try_during_repair", [(call, files, spared) for call, files, count in calls for spared in range(count)])


def test_a_disk_on_which_no_repair_works():
    eio = os.strerror(errno.EIO)
    try_all("try_dead_disk", [(" ".join([*CALLS, "page"]), "*", eio), ("write fsync fdatasync fallocate", "*", eio), ("read", "*", eio),
                              ("page", "log/lock.mdb", "log/lock.mdb")])
