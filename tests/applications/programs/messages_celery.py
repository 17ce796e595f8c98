"""Celery. With a third argument: the worker of that name. Without: who sends tasks and orders, and hears events, as Flower does."""

import os
import queue
import signal
import sys
import threading

from celery import Celery

url = "redis://%s:%s/0" % (sys.argv[1], sys.argv[2])
app = Celery("site", broker=url, backend=url)
heard = queue.Queue()


@app.task(name="double")
def double(number):
    return 2 * number


def hear():
    def note(event):
        if event["type"].startswith("task-"):
            heard.put("%s,%s,%s" % (event["type"], event["uuid"], event["hostname"]))

    with app.connection() as connection:
        app.events.Receiver(connection, handlers={"*": note}).run()


def end_with_input():
    """The worker, and the process of its pool."""
    os.read(0, 1)
    os.killpg(os.getpid(), signal.SIGKILL)


def run(operation, *words):
    if operation == "ping":
        return sorted(name for answer in app.control.ping(timeout=5, limit=2) for name in answer)
    if operation == "serve":  # worker, queue
        return app.control.add_consumer(words[1], destination=[words[0]], reply=True, timeout=20)[0][words[0]]
    if operation == "revoke":
        return sorted(name for answer in app.control.revoke(words[0], reply=True, timeout=20, limit=2) for name in answer)
    if operation == "task":  # queue, id, number
        return [double.apply_async([int(words[2])], queue=words[0], task_id=words[1]).get(20)]
    return [heard.get() for _ in range(heard.qsize())]


if len(sys.argv) > 3:
    os.setpgid(0, 0)
    threading.Thread(target=end_with_input, daemon=True).start()
    app.worker_main(["--quiet", "worker", "--hostname", sys.argv[3], "--task-events", "--concurrency", "1", "--loglevel", "error"])
threading.Thread(target=hear, daemon=True).start()
for line in sys.stdin:
    try:
        print("ok", *run(*line.split()), flush=True)
    except Exception as error:  # noqa: B902 - the test judges it
        print("error", type(error).__name__, *str(error).split(), flush=True)
