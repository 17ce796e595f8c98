"""The class of jobs for `rq worker`. As a program, it pushes jobs."""

import redis
import rq

import queue_job


class Job(rq.job.Job):
    """kvd has no streams: results stay in the job's hash."""

    supports_redis_streams = False


if __name__ == "__main__":
    queue = rq.Queue(connection=redis.Redis.from_url(queue_job.URL), job_class=Job)
    queue_job.serve(lambda number: queue.enqueue(queue_job.run, number))
