#!/usr/bin/python3
"""Random writes to one large sorted set: how many bytes a node writes for each, and how long a restart takes.

A checkpoint rewrites nearly every page of such a set. So fewer checkpoints mean fewer bytes, and a longer restart.
"""
import argparse
import os
import sys
import tempfile
import types

import workloads
from start import all_killed
from systems import end_on_sigterm, running


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    parser.add_argument("--members", type=int, default=10000000, help="of the set (10000000)")
    parser.add_argument("--seconds", type=float, default=300, help="of the run (300)")
    parser.add_argument("--restarts", type=int, default=3, help="how often all nodes are killed afterwards (3)")
    parser.add_argument("--kvd-option", action="append", default=[], metavar="NAME=VALUE")
    parser.set_defaults(systems=["kvd"])
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    row = workloads.Row("zadd", "ZADD", workloads.Data(workloads.ZADD, options.members, workloads.ZADD), 0, pipeline=16)
    end_on_sigterm()
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir="/var/tmp") as directory, running(["kvd"], directory, options, print) as (kvd,):
        print("adding %d members" % options.members, flush=True)
        workloads.prepare(kvd, row.data, options.build)
        print("changing their scores for %g s" % options.seconds, flush=True)
        before, checkpoints = kvd.usage(), kvd.checkpoints()
        result = workloads.measure(kvd, row, options.build, options.seconds)
        after, applied = kvd.usage(), result.requests * len(kvd.pids())
        print("%.0f ZADDs a second, %d checkpoints. A node writes %.0f bytes for each ZADD, and takes %.1f us"
              % (result.rps, kvd.checkpoints() - checkpoints, (after.written_bytes - before.written_bytes) / applied,
                 (after.cpu_seconds - before.cpu_seconds) * 1e6 / applied), flush=True)
        for number in range(options.restarts):
            print("all nodes killed: the first write after %.1f s" % all_killed(types.SimpleNamespace(options=options), kvd, row.load, 4 + 3 * number))
    return 0


if __name__ == "__main__":
    sys.exit(main())
