"""Random faults in the files of real servers. No reply is wrong, and the cluster is whole again without an operator."""

import collections
import os
from concurrent.futures import ProcessPoolExecutor

from disk_faults import try_one_fault
from kvd_cluster import rounds


def outcome_of(seed):
    try:
        return try_one_fault(seed)
    except Exception as error:
        return "failed", f"seed {seed}: {error!r:.300}"


def test_300_faults():
    with ProcessPoolExecutor(3 * os.cpu_count()) as pool:
        outcomes = collections.Counter(pool.map(outcome_of, range(rounds(300))))
    print("repair, and whether the node's own client met an error or a closed connection:", *outcomes.items(), sep="\n")
    assert all(how != "failed" for how, _ in outcomes)
