#!/usr/bin/python3
"""Clients that wait in BLPOP: what they cost, how soon a job starts, and who gets the jobs.

    make build/kvd && tests/bench/queues.py [--parts idle,start,free,shares] [--redis]

idle    Clients are connected to one node; then they all wait. Processor time and memory of the nodes, before and then.
start   One job at a time, for workers at all nodes: from the sending of the push to the job's arrival, beside SETs between the jobs.
free    The same in harder cases: the workers of some nodes are busy or gone, so their turns pass; several jobs come at once.
shares  Jobs come at a steady rate, and take time. How long did one wait while a worker was free?

One thread is all clients, so all times are of one clock. With --redis one redis-server stands in for each node.
"""
import argparse
import collections
import contextlib
import heapq
import itertools
import os
import selectors
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator

import resources
from loads import BenchError
from systems import Connection, Kvd, Redis, System, ask, end_on_sigterm, raise_open_files, wait_until

NAMES = ["leader", "follower 1", "follower 2"]
PATIENCE_S = 10
keys = ("queue:%d" % number for number in itertools.count())


def connect(port: int) -> Connection:
    return Connection("127.0.0.1:%d" % port, timeout=PATIENCE_S)


def blocked(ports: list[int]) -> int:
    return sum(int(ask(port, "INFO", "clients").split("blocked_clients:")[1].split()[0]) for port in set(ports))


def spread(seconds: list[float]) -> str:
    ordered = sorted(seconds)
    return "median %.2f ms, p99 %.2f, longest %.2f" % tuple(1000 * ordered[int(part * (len(ordered) - 1))] for part in (0.5, 0.99, 1))


def verdict(is_met: bool) -> str:
    return "met" if is_met else "NOT met"


# ---- clients that wait ---------------------------------------------------------------------------------

def cost(system: System, seconds: float) -> tuple[float, int]:
    """Of all nodes: the share of a processor that they take, and their memory."""
    def used() -> float:
        return sum(sum(resources.thread_seconds(pid).values()) for pid in system.pids())

    time.sleep(seconds / 2)
    before = used()
    time.sleep(seconds)
    return (used() - before) / seconds, system.usage().anonymous_bytes


def idle(system: System, ports: list[int], options: argparse.Namespace) -> None:
    """At a follower. Half of them share a key, half have their own; half have a time-out."""
    costs = {"none": cost(system, options.seconds)}
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(connect(ports[1])) for _ in range(options.clients)]
        for client in clients:
            client.send("SET", "k", "v")
        if any(client.read_reply() != "OK" for client in clients):
            raise BenchError("SET was refused")
        costs["connected"] = cost(system, options.seconds)
        for number, client in enumerate(clients):
            client.send("BLPOP", "shared" if number % 2 else "own:%d" % number, number // 2 % 2 * 600)
        wait_until("all clients wait", PATIENCE_S, lambda: blocked(ports) == options.clients)
        costs["waiting"] = cost(system, options.seconds)
    wait_until("no client waits", PATIENCE_S, lambda: blocked(ports) == 0)
    print("%d clients | processor of all nodes | memory | for each client" % options.clients)
    for name, (share, memory) in costs.items():
        print("  %-9s | %5.2f %% | %6.1f MiB | %5d bytes" % (name, 100 * share, memory / 2**20, (memory - costs["none"][1]) / options.clients))


# ---- jobs ----------------------------------------------------------------------------------------------

class Workers:
    """Of one queue, so many at each node. Use them in a `with` statement."""

    def __init__(self, ports: list[int], each: int) -> None:
        self.key, self.ports = next(keys), ports
        self.selector = selectors.SelectSelector()  # the only one whose time-outs are finer than a millisecond
        self.node = {connect(port): node for _ in range(each) for node, port in enumerate(ports)}
        self.jobs = collections.Counter[int]()  # by node
        for worker in self.node:
            self.selector.register(worker.socket, selectors.EVENT_READ, worker)
            self.ask(worker)
        self.settle(len(self.node))

    def __enter__(self) -> "Workers":
        return self

    def __exit__(self, *_: object) -> None:
        for worker in self.node:
            worker.close()
        self.settle(0)

    def ask(self, worker: Connection) -> None:
        worker.send("BLPOP", self.key, 0)

    def settle(self, count: int) -> None:
        wait_until("%d workers wait" % count, PATIENCE_S, lambda: blocked(self.ports) == count, 0.002)

    def arrivals(self, seconds: float) -> Iterator[tuple[Connection, int, float]]:
        """Who has got which job, and when."""
        events = self.selector.select(max(0, seconds))
        now = time.perf_counter()
        for event, _ in events:
            reply = event.data.read_reply()
            if not isinstance(reply, list):
                raise BenchError("BLPOP: %s" % reply)
            self.jobs[self.node[event.data]] += 1
            yield event.data, int(reply[1]), now

    def push(self, pusher: Connection, count: int) -> tuple[list[Connection], float]:
        """Who got these jobs, and how long it was until the last one had started."""
        begun = time.perf_counter()
        pusher.send("RPUSH", self.key, *range(count))
        got: list[tuple[Connection, int, float]] = []
        while len(got) < count:
            got += self.arrivals(1)
            if time.perf_counter() > begun + PATIENCE_S:
                raise BenchError("a job does not start, though a worker is free")
        pusher.read_reply()
        return [worker for worker, _, _ in got], got[-1][2] - begun

    def shares(self) -> str:
        return ", ".join("%s %.0f %%" % (name, 100 * self.jobs[node] / self.jobs.total()) for node, name in enumerate(NAMES))


def time_of_set(client: Connection) -> float:
    """After a write that is not timed, so that what was sent before is done."""
    client.command("SET", "k", "v")
    begun = time.perf_counter()
    if client.command("SET", "k", "v") != "OK":
        raise BenchError("SET was refused")
    return time.perf_counter() - begun


def rounds(seconds: float) -> Iterator[None]:
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        yield


def start(_: System, ports: list[int], options: argparse.Namespace) -> None:
    for node in (0, 1):
        with Workers(ports, options.workers) as workers, connect(ports[node]) as pusher:
            starts, sets = [], []
            for __ in rounds(2 * options.seconds):
                (worker,), seconds = workers.push(pusher, 1)
                starts.append(seconds)
                workers.ask(worker)
                sets.append(time_of_set(pusher))
            ratio = statistics.median(starts) / statistics.median(sets)
            print("%d jobs pushed at the %s: %s\n  SET there: %s\n  a start takes %.2f SETs (mark: 3, %s); jobs: %s" % (
                len(starts), NAMES[node], spread(starts), spread(sets), ratio, verdict(ratio <= 3), workers.shares()))


def start_beside_busy(workers: Workers, pusher: Connection, pushes: list[int]) -> float:
    """Of the last push. Who has got a job stays busy until then."""
    pushed = [workers.push(pusher, count) for count in pushes]
    for worker in (worker for busy, _ in pushed for worker in busy):
        workers.ask(worker)
    workers.settle(len(workers.node))
    return pushed[-1][1]


def start_after_leaving(ports: list[int], pusher: Connection) -> float:
    """The worker who has had the last job waits again. The others, whose turn it would be, have left."""
    with Workers(ports, 1) as workers:
        (stayer,), _ = workers.push(pusher, 1)
        workers.ask(stayer)
        workers.settle(3)
        for worker in set(workers.node) - {stayer}:
            workers.selector.unregister(worker.socket)
            worker.close()
        workers.settle(1)
        return workers.push(pusher, 1)[1]


def free(_: System, ports: list[int], options: argparse.Namespace) -> None:
    """One worker at each node."""
    print("Until the last job has started, with a free worker for each | in SETs | times")
    cases: dict[str, list[int]] = {"3 jobs at once": [3], "a job while 1 worker is busy": [1, 1],
                                   "a job while 2 workers are busy": [1, 1, 1], "a job after 2 workers have left": []}
    for name, pushes in cases.items():
        starts, sets = [], []
        with connect(ports[0]) as pusher, Workers(ports, 1 if pushes else 0) as workers:
            for __ in rounds(options.seconds):
                sets.append(time_of_set(pusher))
                starts.append(start_beside_busy(workers, pusher, pushes) if pushes else start_after_leaving(ports, pusher))
        print("  %-32s | %5.2f | %s" % (name, statistics.median(starts) / statistics.median(sets), spread(starts)))


def needless_waits(pushed: list[float], started: dict[int, float], changes: list[tuple[float, int]]) -> list[float]:
    """For each job, how long it waited while there was a free worker for it and for each job before it.
    changes: when a worker became free (1), or got a job (-1)."""
    events = sorted([(when, job, 0) for job, when in enumerate(pushed)] + [(when, job, 0) for job, when in started.items()]
                    + [(when, -1, change) for when, change in changes])
    waits, waiting, free_workers, before = [0.0] * len(pushed), dict[int, None](), 0, 0.0
    for when, job, change in events:
        for first in itertools.islice(waiting, max(free_workers, 0)):
            waits[first] += when - before
        before, free_workers = when, free_workers + change
        if job in waiting:
            del waiting[job]
        elif job >= 0:
            waiting[job] = None
    return waits


def steady(workers: Workers, pusher: Connection, count: int, gap_s: float, job_s: float) -> list[float]:
    pushed: list[float] = []
    started: dict[int, float] = {}
    busy: list[tuple[float, int, Connection]] = []
    begun = time.perf_counter()
    changes = [(begun, len(workers.node))]
    while len(started) < count:
        now, next_push = time.perf_counter(), begun + len(pushed) * gap_s if len(pushed) < count else float("inf")
        if now > begun + count * gap_s + PATIENCE_S:
            raise BenchError("%d of %d jobs have started" % (len(started), count))
        if busy and busy[0][0] <= now:
            changes.append((now, 1))
            workers.ask(heapq.heappop(busy)[2])
        elif next_push <= now:
            pusher.send("RPUSH", workers.key, len(pushed))
            pushed.append(now)
        else:
            for worker, job, when in workers.arrivals(min(next_push, busy[0][0] if busy else now + 1) - now):
                started[job] = when
                changes.append((when, -1))
                heapq.heappush(busy, (when + job_s, job, worker))
    for _ in range(count):
        pusher.read_reply()
    return needless_waits(pushed, started, changes)


def shares(_: System, ports: list[int], options: argparse.Namespace) -> None:
    job_s = 0.02
    with connect(ports[0]) as pusher:
        one_set = statistics.median(time_of_set(pusher) for __ in range(100))
        print("Jobs of %.0f ms, %d workers at each node; a SET takes %.2f ms. Waits while a worker was free:" % (
            1000 * job_s, options.workers, 1000 * one_set))
        for load in (0.2, 0.7, 1.2):
            with Workers(ports, options.workers) as workers:
                gap_s = job_s / len(workers.node) / load
                waits = steady(workers, pusher, max(3, int(1.5 * options.seconds / gap_s)), gap_s, job_s)
                print("  %3.0f %% of what they can do: %s; %.1f %% took more than 5 SETs; jobs: %s" % (
                    100 * load, spread(waits), 100 * sum(wait > 5 * one_set for wait in waits) / len(waits), workers.shares()))


PARTS = {"start": start, "free": free, "shares": shares, "idle": idle}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", default=",".join(PARTS), help="comma separated: %(default)s")
    parser.add_argument("--clients", type=int, default=10000, help="that wait in `idle` (%(default)s)")
    parser.add_argument("--workers", type=int, default=4, help="at each node (%(default)s)")
    parser.add_argument("--seconds", type=float, default=2, help="of a short measurement; there are about 18 (%(default)s)")
    parser.add_argument("--redis", action="store_true", help="measure redis-server with appendfsync always instead")
    parser.add_argument("--kvd-option", action="append", default=[], metavar="NAME=VALUE", help="a setting of the nodes")
    parser.add_argument("--build", default="build", help="where kvd is (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    if not set(options.parts.split(",")) <= set(PARTS):
        parser.error("the parts are " + ", ".join(PARTS))
    if raise_open_files() < options.clients + 100:
        parser.error("there are not enough open files (ulimit -n) for so many clients")
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
            system = Redis(directory, options) if options.redis else \
                Kvd(directory, options, {"max-clients": options.clients + 100}, plain="leader")
            stack.callback(system.stop)
            system.start()
            leader = system.port()
            ports = sorted(system.plain_ports.values(), key=lambda port: port != leader) if isinstance(system, Kvd) else [leader] * 3
            for name in options.parts.split(","):
                PARTS[name](system, ports, options)
            if system.port() != leader:
                raise BenchError("another node leads now: the names of the nodes may be wrong")
    except BenchError as error:
        print("queues: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
