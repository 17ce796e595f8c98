"""The application of `celery worker`. As a program, it pushes jobs."""
import os

import celery

import jobs

app = celery.Celery("celery_jobs", broker=os.environ["REDIS_URL"])
note = app.task(name="note")(jobs.note)

if __name__ == "__main__":
    jobs.serve(note.delay)
