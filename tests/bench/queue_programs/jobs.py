"""Pushes jobs to Celery or RQ: for each line of its input, that many. A job adds one byte to the file JOBS_DONE."""
import os
import sys
from collections.abc import Callable


def note() -> None:
    with open(os.environ["JOBS_DONE"], "ab") as done:
        done.write(b".")


def serve(push: Callable[[], object]) -> None:
    for line in sys.stdin:
        for _ in range(int(line)):
            push()
