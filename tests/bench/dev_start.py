#!/usr/bin/python3
"""dev_start.py: how soon `kvd dev` is ready, from its exec until its command runs.

    tests/bench/dev_start.py [PROGRAM]      default: build/kvd
"""
import statistics
import subprocess
import sys
import time

RUNS = 21


def seconds_until_ready(program: str, nodes: int) -> float:
    begun = time.time()
    done = subprocess.run([program, "dev", "--nodes", str(nodes), "--", "date", "+%s.%N"], capture_output=True, text=True, timeout=60, check=True)
    return float(done.stdout) - begun


def main() -> None:
    for nodes in 3, 1:
        times = [seconds_until_ready(sys.argv[1] if len(sys.argv) > 1 else "build/kvd", nodes) for _ in range(RUNS)]
        print(f"--nodes {nodes}: median {statistics.median(times):.3f} s, longest {max(times):.3f} s, of {RUNS} starts")


if __name__ == "__main__":
    main()
