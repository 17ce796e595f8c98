"""Celery, with its broker and its results behind Sentinels. Starts a worker; each operation is a task, and its result is the answer."""

import os
import subprocess
import sys
from urllib.parse import quote

from celery import Celery

from sentinel_settings import FOR_SENTINELS, PASSWORD, SENTINELS, TLS, USER

LOGIN = "%s:%s@" % (USER, quote(PASSWORD)) if PASSWORD else ""
URL = ";".join("sentinel://%s%s:%d/1" % (LOGIN, *address) for address in SENTINELS)
OPTIONS = {"master_name": "mymaster", "sentinel_kwargs": FOR_SENTINELS}
app = Celery("celery_site", broker=URL, backend=URL)
app.conf.update(broker_transport_options=OPTIONS, result_backend_transport_options=OPTIONS, redis_username=USER,
                broker_use_ssl=TLS or None, redis_backend_use_ssl=TLS or None)


@app.task(name="double")
def double(number):
    return 2 * number


def main():
    worker = subprocess.Popen(["setpriv", "--pdeathsig", "TERM", sys.executable, "-B", "-m", "celery", "-q", "-A", "celery_site", "worker",
                               "--concurrency=1", "--loglevel=error"],
                              cwd=os.path.dirname(os.path.abspath(__file__)), stdin=subprocess.DEVNULL, stdout=sys.stderr)
    try:
        for line in sys.stdin:
            try:
                print("ok", double.delay(int(line.split()[1])).get(timeout=10), flush=True)
            except Exception as error:  # noqa: B902 - Celery, Kombu and redis-py have their own
                print("error", repr(error).replace("\n", " "), flush=True)
    finally:
        worker.terminate()
        worker.wait(20)


if __name__ == "__main__":
    main()
