"""Pushes jobs for `rq worker`."""
import os

import redis
import rq

import jobs

queue = rq.Queue(connection=redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=70))
jobs.serve(lambda: queue.enqueue(jobs.note))
