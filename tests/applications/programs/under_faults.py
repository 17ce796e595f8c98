"""Counts, and pushes jobs for a worker of RQ, until the file in its argument exists. Any error ends it. Each job notes its number in TEST_JOBS."""

import concurrent.futures
import os
import subprocess
import sys
import time

import redis
import rq


def note(number):
    with open(os.environ["TEST_JOBS"], "a") as jobs:
        jobs.write(f"{number}\n")


def count(kvd):
    counted = 0
    while not os.path.exists(sys.argv[1]):
        counted += 1
        assert kvd.incr("counter") == counted
        time.sleep(0.001)
    return counted


def push(queue):
    pushed = 0
    while not os.path.exists(sys.argv[1]):
        queue.enqueue("under_faults.note", pushed, result_ttl=3600)
        pushed += 1
        while len(queue) > 5 and not os.path.exists(sys.argv[1]):
            time.sleep(0.01)
    return pushed


def main():
    url = os.environ["REDIS_URL"]
    kvd = redis.Redis.from_url(url)
    queue = rq.Queue(connection=kvd)
    with subprocess.Popen(["rq", "worker", "--quiet", "--url", url], stdout=sys.stderr) as worker, concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            counting, pushing = pool.submit(count, kvd), pool.submit(push, queue)
            counted, pushed = counting.result(), pushing.result()
            deadline = time.monotonic() + 60
            while queue.finished_job_registry.count < pushed:
                assert time.monotonic() < deadline and worker.poll() is None
                time.sleep(0.05)
            assert int(kvd.get("counter")) == counted and len(queue) == queue.failed_job_registry.count == 0
        finally:
            worker.kill()
    print(counted, pushed)


if __name__ == "__main__":
    main()
