"""Job queues, unchanged, with a worker at each node, while the leader is killed every ten seconds, and workers too.

KVD_TEST_JOBS: so many jobs at least; 10,000 take about two minutes.
"""

import os
import sys
import time
import types

import pytest

from failovers import BUILT, PROGRAMS, node_program
from kvd_cluster import Cluster
from queue_runs import Library, Run
from redis_reference import RedisReference

JOBS = int(os.environ.get("KVD_TEST_JOBS", 300))
PER_SECOND = 100
ROUND_S = 10 if JOBS > 1000 else 0
WORKERS_KILLED = 5 if JOBS > 1000 else 1
pytestmark = pytest.mark.seconds(600 + JOBS // 5)


def program(name):
    return os.path.join(PROGRAMS, name)


# With mingle, Debian's Celery may take no more jobs after a broken connection, also from redis-server.
CELERY = Library([sys.executable, program("queue_celery.py")],
                 [sys.executable, "-m", "celery", "--app", "queue_celery", "worker", "--concurrency", "2", "--hostname", "w{number}",
                  "--without-mingle", "--without-gossip"],
                 2, "none", 115)  # it looks for jobs to restore every 100 s
RQ = Library([sys.executable, program("queue_rq.py")],
             [sys.executable, "-c", "from rq.cli import main; main()", "worker", "--quiet", "--url", "redis://127.0.0.1:{port}/0"], 1, "none",
             results=[sys.executable, program("queue_rq.py"), "results"])
BULLMQ = node_program("queue_bullmq.js")
LIBRARIES = {
    "Celery": CELERY,
    "Celery-acks_late": CELERY._replace(recovers="begun", environment={"TEST_ACKS_LATE": "1"}),
    "RQ": RQ,
    "RQ-2": RQ._replace(environment={"PYTHONPATH": "%s:%s" % (PROGRAMS, os.environ.get("RQ_TREE"))}),
    "BullMQ": Library(BULLMQ, [*BULLMQ, "work"], 4, "all", 30, results=[*BULLMQ, "results"]),
    "Symfony": Library(["php", program("queue_symfony.php")], ["php", program("queue_symfony.php"), "work", "w{number}"], 1, "all", 20),
    "Sidekiq": Library(["ruby", program("queue_sidekiq.rb")], ["sidekiq", "-r", program("queue_sidekiq.rb"), "-c", "4"], 4, "none",
                       writes_first=False),
    "Laravel": Library(["php", program("queue_laravel.php")], ["php", program("queue_laravel.php"), "work"], 1, "all", 20),
    "asynq": Library([os.path.join(BUILT, "queue_asynq")], [os.path.join(BUILT, "queue_asynq"), "work"], 4, "all", 140),
}
NEEDS = {"RQ-2": "RQ_TREE", "BullMQ": "NODE_MODULES"}


# put-back is for those that take their jobs by a blocking pop.
CASES = [*((name, "lose") for name in LIBRARIES), *((name, "put-back") for name in ("Celery-acks_late", "RQ", "Sidekiq"))]


@pytest.fixture(autouse=True)
def library_is_there(name):
    if name in NEEDS and NEEDS[name] not in os.environ:
        pytest.skip(NEEDS[name] + " is not set")


def check(run, name, puts_back=False):
    """A node that is killed may cost one job for each that its worker can run: its reply is lost, or the worker drops the job
    because its next write fails."""
    library = run.library
    print("\n%s: %s" % (name, run))
    assert len(run.lost() & run.held) == (library.at_once * run.workers_killed if library.recovers == "none" else 0)
    is_safe = library.recovers == "all" or (puts_back and not library.writes_first)
    assert len(run.lost() - run.held) <= (0 if is_safe else library.at_once * run.leaders_killed)
    if library.results:
        print("%d results of %d jobs that ran" % (len(run.results), len(set(run.done))))
        assert len(run.results) == len(set(run.results)) and set(run.results) <= set(run.done)
        assert len(set(run.done)) - len(run.results) <= (0 if is_safe else library.at_once * run.leaders_killed)


@pytest.mark.parametrize("name,doubts", CASES)
def test_jobs_run_through_failovers(name, doubts, scratch):
    with Cluster(settings={"pops-in-doubt": doubts}, plain=True) as cluster:
        with Run(LIBRARIES[name], cluster.nodes, scratch, PER_SECOND) as run:
            while len(run.acknowledged) < JOBS or run.workers_killed < WORKERS_KILLED:
                begun = time.monotonic()
                run.kill_leader(cluster)
                if run.workers_killed < WORKERS_KILLED:
                    run.kill_worker()
                run.work_until(begun + ROUND_S)
            run.finish()
        check(run, "%s, pops-in-doubt %s" % (name, doubts), doubts == "put-back")
        cluster.wait_until_equal()


@pytest.mark.parametrize("name", LIBRARIES)
def test_redis_loses_as_many_jobs_of_killed_workers(name, scratch):
    with RedisReference(scratch) as redis:
        with Run(LIBRARIES[name], [types.SimpleNamespace(host="127.0.0.1", plain_port=redis.port)] * 3, scratch, PER_SECOND) as run:
            for _ in range(WORKERS_KILLED):
                run.kill_worker()
            run.finish()
        check(run, name + " with redis-server")
