"""The application of `celery worker`. As a program, it pushes jobs."""

import os

import celery

import queue_job

app = celery.Celery("queue_celery", broker=queue_job.URL)
app.conf.task_acks_late = "TEST_ACKS_LATE" in os.environ
if "TEST_DEFAULTS" not in os.environ:
    app.conf.broker_transport_options = {"visibility_timeout": 5}
run = app.task(name="run")(queue_job.run)

if __name__ == "__main__":
    queue_job.serve(run.delay)
