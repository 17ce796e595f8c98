"""Pushes jobs for `rq worker`. With the argument "results" it answers what the finished jobs have returned."""

import os
import sys

import redis
import rq

import queue_job

queue = rq.Queue(connection=redis.Redis.from_url(queue_job.URL))
if sys.argv[1] == "results":
    for _ in sys.stdin:
        jobs = rq.job.Job.fetch_many(queue.finished_job_registry.get_job_ids(), queue.connection)
        if not rq.VERSION.startswith("1."):  # it can wait for a result
            assert queue.enqueue(abs, -7).latest_result(timeout=30).return_value == 7
        print("ok", *(job.latest_result().return_value for job in jobs if job.func is queue_job.run), flush=True)
else:
    queue_job.serve(lambda number: queue.enqueue(queue_job.run, number, result_ttl=None if "TEST_DEFAULTS" in os.environ else 3600))
