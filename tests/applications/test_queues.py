"""Job queues, unchanged, with a worker at each node, while the leader is killed every ten seconds, and workers too. And behind a gateway.

KVD_TEST_JOBS: so many jobs at least; 10,000 take about two minutes.
"""

import os
import sys
import time
import types

import pytest

from failovers import BUILT, OUTAGES_S, PROGRAMS, hand_over, kill_and_start_again, node_program
from gateways import Gateway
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
RESQUE = ["ruby", program("queue_resque.rb")]
WITH_DEFAULTS = {
    "RQ": RQ._replace(results=[]),  # they expire after 500 s
    "Resque": Library(RESQUE, [*RESQUE, "work"], 1, "none", 10),  # it looks for jobs every 5 s
    "Sidekiq": LIBRARIES["Sidekiq"]._replace(worker=["sidekiq", "-r", program("queue_sidekiq.rb")]),
    "Celery": CELERY._replace(worker=[sys.executable, "-m", "celery", "--app", "queue_celery", "worker", "--hostname", "w{number}"]),
    "BullMQ": LIBRARIES["BullMQ"],
}
NEEDS = {"Resque": "RESQUE_TREE", "RQ-2": "RQ_TREE", "BullMQ": "NODE_MODULES"}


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


@pytest.mark.seconds(1500)
@pytest.mark.parametrize("name", WITH_DEFAULTS)
def test_an_outage_behind_a_gateway_fails_no_job(name, scratch):
    """All settings are the defaults, but for Resque's timeout. All nodes are away for 3 to 30 s."""
    outages_s = OUTAGES_S if JOBS > 1000 else [3, 11]
    library = WITH_DEFAULTS[name]._replace(environment={"TEST_DEFAULTS": "1"})
    with Cluster() as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        address = types.SimpleNamespace(port=gateway.client_port, plain_port=gateway.client_port)
        with Run(library, [address] * 3, scratch, PER_SECOND, address) as run:
            for seconds in outages_s:
                done = len(run.done)
                run.wait(lambda: len(run.done) > done + 50, 90, "jobs")
                for node in cluster.nodes:
                    node.kill9()
                run.work_until(time.monotonic() + seconds)
                cluster.restart_all()
            run.wait_until_all_work()
            run.finish()
            run.work_until(time.monotonic() + 2)
        print("\n%s through %d outages: %s" % (name, len(outages_s), run))
        assert (run.lost(), run.ends()) == (set(), 0)
        # In a long outage, Celery returns the jobs that it could not acknowledge, and BullMQ's locks expire. So they do with Redis.
        assert len(run.twice()) <= library.at_once * sum(seconds > 10 for seconds in outages_s)
        with gateway.connect() as client:
            assert client.command("EXISTS", "retry", "dead", *client.command("KEYS", "bull:*:failed"), *client.command("KEYS", "rq:failed:*")) == 0
        assert gateway.metric("unknown_total") == gateway.metric("refused_total") == 0


@pytest.mark.parametrize("name", WITH_DEFAULTS)
def test_a_gateway_loses_and_repeats_no_job(name, scratch):
    """All settings are the defaults, but for Resque's timeout. The gateway's node is killed, and at least every second time it leads."""
    library = WITH_DEFAULTS[name]._replace(environment={"TEST_DEFAULTS": "1"})
    with Cluster() as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        address = types.SimpleNamespace(port=gateway.client_port, plain_port=gateway.client_port)
        with Run(library, [address] * 3, scratch, PER_SECOND, address) as run:
            kills = 0
            while len(run.acknowledged) < JOBS or kills < 2:
                begun, done = time.monotonic(), len(run.done)
                if kills % 2 == 0:
                    hand_over(cluster, gateway.node())
                node = gateway.node()
                run.leaders_killed += node is cluster.wait_for_leader()
                kill_and_start_again(cluster, node)
                kills += 1
                run.wait(lambda: len(run.done) > done, 90, "a job")
                run.work_until(begun + ROUND_S)
            run.wait_until_all_work()
            run.finish()
            run.work_until(time.monotonic() + 2)  # the last jobs could still come again
        print("\n%s through a gateway, whose node was killed %d times: %s" % (name, kills, run))
        assert (run.lost(), run.twice(), run.pusher.errors, run.ends()) == (set(), set(), [], 0)
        assert not library.results or sorted(run.results) == sorted(run.done)
        assert gateway.metric("unknown_total") == 0
        cluster.wait_until_equal()


@pytest.mark.parametrize("name", LIBRARIES)
def test_redis_loses_as_many_jobs_of_killed_workers(name, scratch):
    with RedisReference(scratch) as redis:
        with Run(LIBRARIES[name], [types.SimpleNamespace(host="127.0.0.1", plain_port=redis.port)] * 3, scratch, PER_SECOND) as run:
            for _ in range(WORKERS_KILLED):
                run.kill_worker()
            run.finish()
        check(run, name + " with redis-server")
