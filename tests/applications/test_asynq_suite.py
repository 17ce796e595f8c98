"""asynq's own tests: what passes with redis-server passes at a follower's plain listener. They take some minutes, mostly asleep."""

import concurrent.futures
import json
import os
import socket
import subprocess

import pytest

from failovers import PROGRAMS
from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference

TRIES = 3  # some count on times, and fail with any server on a busy machine


def run_suite(package, port, only="."):
    """For each test whether it has passed, and what it said."""
    result = subprocess.run([os.environ.get("GO", "go"), "test", "-json", "-count=1", "-vet=off", "-timeout=20m", "-run", only, package,
                             "-redis_addr", "127.0.0.1:%d" % port], cwd=os.path.join(PROGRAMS, "asynq"), stdout=subprocess.PIPE, check=False)
    passed, said = {}, {}
    for event in map(json.loads, result.stdout.splitlines()):
        name = event.get("Test", "").split("/")[0]
        said[name] = said.get(name, "") + event.get("Output", "")
        if name and name == event["Test"] and event["Action"] in ("pass", "fail"):
            passed[name] = event["Action"] == "pass"
    return passed, said


@pytest.mark.seconds(1800)
@pytest.mark.parametrize("package", ["github.com/hibiken/asynq", "github.com/hibiken/asynq/internal/rdb"], ids=["asynq", "rdb"])
def test_it_passes_as_with_redis(package, scratch):
    with socket.socket() as nobody, RedisReference(scratch) as redis, Cluster(settings=STEADY, plain=True) as cluster, \
            concurrent.futures.ThreadPoolExecutor() as threads:
        nobody.bind(("127.0.0.1", 9876))  # one of them expects no server there
        ports = redis.port, cluster.followers()[0].plain_port
        (theirs, _), (ours, said) = threads.map(lambda port: run_suite(package, port), ports)
        print("\n%s: of %d tests, %d pass with redis-server, %d with kvd" % (package, len(theirs), sum(theirs.values()), sum(ours.values())))
        assert sum(theirs.values()) > 50
        failed = [name for name in theirs if theirs[name] and not ours.get(name)]
        for _ in range(TRIES - 1):
            if failed:
                print("again:", *failed)
                ours, said = run_suite(package, ports[1], "^(%s)$" % "|".join(failed))
                failed = [name for name in failed if not ours.get(name)]
        assert not failed, "\n".join(said.get(name, name)[-1500:] for name in failed)
        cluster.wait_until_equal()
