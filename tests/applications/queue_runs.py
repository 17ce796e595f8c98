"""queue_runs.py: one program pushes numbered jobs, workers run them, and leaders and workers are killed.

A job tells its number to its worker's desk, a Unix socket of the test, and ends when the desk answers. Before a worker is killed,
its desk stops answering. So the test knows exactly which jobs the worker had begun.
"""

import collections
import contextlib
import os
import signal
import socketserver
import threading
import time
import typing

from balancer import Balancer
from failovers import PROGRAMS, kill_and_start_again
from kvd_cluster import Failure, spawn, wait_until
from program import Program

JOB_S = 0.01
WAITING_MAX = 200  # more jobs are not pushed ahead


class Library(typing.NamedTuple):
    pusher: list
    worker: list       # with {port}, that of its node, and its own {number}
    at_once: int       # jobs that a worker runs
    recovers: str      # the jobs of a killed worker ("begun"), also those whose reply was lost ("all"), or "none"
    seconds: int = 5   # that this may take
    environment: dict = {}
    writes_first: bool = True  # between the pop and the job
    results: list = []         # a program that tells what the jobs have returned


class Desk(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, path, done):
        super().__init__(path, None)
        self.done = done
        self.held = None  # a list: jobs do not end, and are noted here
        self.count = 0

    def finish_request(self, request, _):
        line = request.recv(100)
        time.sleep(JOB_S)
        held = self.held
        if held is not None and line:
            held.append(int(line))
            request.recv(1)  # until the worker is dead
        elif line:
            self.done.append(int(line))
            self.count += 1
            with contextlib.suppress(OSError):
                request.send(b"\n")


class Worker:
    """It stays with its node. If it ends by itself it is started again, as systemd would."""

    def __init__(self, library, port, directory, number, done):
        path = os.path.join(directory, "worker-%d" % number)
        self.command = [word.format(port=port, number=number) for word in library.worker]
        self.log = path + ".log"
        self.environment = {**environment_of(library, port), "TEST_DESK": path}
        self.desk = Desk(path, done)
        threading.Thread(target=self.desk.serve_forever, daemon=True).start()
        self.ends = 0
        self.start()

    def start(self):
        self.process = spawn(self.command, self.log, environment=self.environment)

    def kill(self):
        """With its children."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def look_after(self):
        if self.process.poll() is not None:
            self.ends += 1
            self.kill()
            self.start()

    def close(self):
        self.kill()
        self.desk.shutdown()
        self.desk.server_close()


def environment_of(library, port):
    return {**os.environ, "PYTHONPATH": PROGRAMS, **library.environment, "TEST_PORT": str(port), "PYTHONDONTWRITEBYTECODE": "1"}


class Run:
    """nodes: each has a host and a plain_port, and gets a worker. The pusher goes to the port of `address`, or else through a balancer.
    Use it in a `with` statement."""

    def __init__(self, library, nodes, directory, per_second, address=None):
        self.library, self.gap_s = library, 1 / per_second
        self.acknowledged, self.done, self.held = set(), [], set()
        self.leaders_killed = self.workers_killed = 0
        self.next_push = 0.0
        self.results = []
        with contextlib.ExitStack() as stack:
            self.workers = [stack.enter_context(contextlib.closing(Worker(library, node.plain_port, directory, i, self.done)))
                            for i, node in enumerate(nodes)]
            address = address or stack.enter_context(Balancer(nodes)).address()
            if library.results:
                reader = Program("the reader of results", library.results, address, (), environment_of(library, address.port))
                self.reader = stack.enter_context(contextlib.closing(reader))
            self.pusher = Program("the pusher", library.pusher, address, (), environment_of(library, address.port))
            self.pusher.start(self.push)
            stack.callback(self.pusher.stop)
            self.wait_until_all_work()
            self.stack = stack.pop_all()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stack.close()

    def push(self, program, number):
        self.next_push = max(self.next_push + self.gap_s, time.monotonic() - 1)
        time.sleep(max(0, self.next_push - time.monotonic()))
        if len(self.acknowledged) - len(self.done) < WAITING_MAX + len(self.held) and program.ask("push", number) is not None:
            self.acknowledged.add(number)

    def wait(self, condition, seconds, what):
        def is_there():
            for worker in self.workers:
                worker.look_after()
            assert not self.pusher.failure, self.pusher.failure
            return condition()

        try:
            wait_until(is_there, seconds, what, 0.1)
        except Failure:
            print(self.pusher.errors[-3:])
            for worker in self.workers:
                with open(worker.log, errors="replace") as log:
                    print("==== %s, %d jobs ====\n%s" % (worker.log, worker.desk.count, "".join(log.readlines()[-25:])))
            raise

    def wait_until_all_work(self):
        counts = [worker.desk.count for worker in self.workers]
        self.wait(lambda: all(worker.desk.count > count for worker, count in zip(self.workers, counts)), 90, "a job for each worker")

    def work_until(self, moment):
        self.wait(lambda: time.monotonic() >= moment, max(0, moment - time.monotonic()) + 10, "the time")

    def kill_leader(self, cluster):
        kill_and_start_again(cluster, cluster.wait_for_leader())
        self.leaders_killed += 1
        self.wait_until_all_work()

    def kill_worker(self):
        """When it runs as many jobs as it can."""
        worker = self.workers[self.workers_killed % len(self.workers)]
        held = worker.desk.held = []
        self.wait(lambda: len(held) >= self.library.at_once, 60, "a busy worker")
        self.work_until(time.monotonic() + 1)  # Celery fetches some more, and would lose one that is on its way
        worker.kill()
        worker.desk.held = None
        self.held.update(held)
        self.workers_killed += 1
        worker.start()
        self.wait_until_all_work()

    def finish(self):
        """Until all jobs are done, or none has come for the time that the library needs to recover one."""
        self.pusher.stop()
        quiet = {}

        def is_over():
            since = quiet.setdefault(len(self.done), time.monotonic())
            return not self.lost() or time.monotonic() > since + self.library.seconds

        self.wait(is_over, 120 + 5 * self.library.seconds, "the last job")
        if self.library.results:
            end = time.monotonic() + self.library.seconds
            self.wait(lambda: self.has_all_results() or time.monotonic() > end, 120, "the last result")

    def has_all_results(self):
        self.results = [int(word) for word in self.reader.ask("results").split()]
        return set(self.results) == set(self.done)

    def lost(self):
        """A job that a worker has begun counts too, even if the reply to its push died with the leader."""
        return (self.acknowledged | self.held) - set(self.done)

    def twice(self):
        return {number for number, count in collections.Counter(self.done).items() if count > 1}

    def ends(self):
        return sum(worker.ends for worker in self.workers)

    def __str__(self):
        return ("%d jobs acknowledged, %d pushes failed; %d leaders killed; %d workers killed with %d jobs begun, %d of those lost; "
                "%d others lost; %d ran twice; workers did %s, and ended %d times by themselves") % (
            len(self.acknowledged), len(self.pusher.errors), self.leaders_killed, self.workers_killed, len(self.held),
            len(self.lost() & self.held), len(self.lost() - self.held), len(self.twice()),
            "/".join(str(worker.desk.count) for worker in self.workers), self.ends())
