#!/usr/bin/python3
"""Queues with waiting workers, of this build beside another one, in alternating runs.

    git worktree add /tmp/before COMMIT && make -C /tmp/before build/kvd
    make build/kvd && tests/bench/queues_beside.py /tmp/before/build

start   One job at a time: from the sending of its push at the leader until a worker has it.
flow    16 pushers at the leader and 48 workers. A pusher sends its next job when its last push is answered.
chain   The same, but only when a worker has its last job.

A ratio is this build's figure to the other's: the median of the rounds, with the smallest and the largest in brackets.
"""
import argparse
import contextlib
import functools
import os
import selectors
import statistics
import sys
import tempfile
import time
from collections.abc import Callable

from loads import BenchError
from queues import PATIENCE_S, Workers, connect, rounds, time_of_set
from systems import Connection, Kvd, end_on_sigterm
from two_builds import Figures, ratio

PUSHERS, WORKERS = 16, 48
PLACES = {"the leader": slice(0, 1), "the followers": slice(1, 3), "all nodes": slice(0, 3)}
SCRIPT = ("EVAL", "return redis.call('rpush', KEYS[1], ARGV[1])", "1")
Measure = Callable[[Kvd, Workers, float], Figures]


def start(system: Kvd, workers: Workers, seconds: float) -> Figures:
    times = []
    with connect(system.port()) as pusher:
        for _ in rounds(seconds):
            (worker,), took = workers.push(pusher, 1)
            times.append(took)
            workers.ask(worker)
            time_of_set(pusher)
    return {"microseconds": 1e6 * statistics.median(times)}


def carry(push: tuple[str, ...], is_chain: bool, workers: Workers, pushers: list[Connection], seconds: float) -> int:
    """Returns the number of jobs."""
    end, jobs, awaited = time.perf_counter() + seconds, len(pushers), 2 * len(pushers)  # a reply to each push, and its job
    for number, pusher in enumerate(pushers):
        workers.selector.register(pusher.socket, selectors.EVENT_READ, pusher)
        pusher.send(*push, workers.key, number)
    open_steps = [2 if is_chain else 1] * len(pushers)
    while awaited > 0:
        if time.perf_counter() > end + PATIENCE_S:
            raise BenchError("a job does not start, though a worker is free")
        for event, _ in workers.selector.select(1):
            reply, awaited = event.data.read_reply(), awaited - 1
            if event.data in workers.node:
                workers.ask(event.data)
                if not is_chain:
                    continue
            number = int(reply[1]) if event.data in workers.node else pushers.index(event.data)
            open_steps[number] -= 1
            if open_steps[number] == 0 and time.perf_counter() < end:
                pushers[number].send(*push, workers.key, number)
                open_steps[number], jobs, awaited = 2 if is_chain else 1, jobs + 1, awaited + 2
    return jobs


def flow(push: tuple[str, ...], is_chain: bool, system: Kvd, workers: Workers, seconds: float) -> Figures:
    with contextlib.ExitStack() as stack:
        pushers = [stack.enter_context(connect(system.port())) for _ in range(PUSHERS)]
        before, begun = system.usage().cpu_seconds, time.perf_counter()
        jobs = carry(push, is_chain, workers, pushers, seconds)
    return {"jobs a second": jobs / (time.perf_counter() - begun),
            "processor microseconds": 1e6 * (system.usage().cpu_seconds - before) / jobs}


MEASURES: dict[str, Measure] = {"start": start, "flow": functools.partial(flow, ("RPUSH",), False),
                                "flow by scripts": functools.partial(flow, SCRIPT, False),
                                "chain": functools.partial(flow, ("RPUSH",), True)}


def launch(stack: contextlib.ExitStack, build: str, options: argparse.Namespace) -> Kvd:
    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
    system = Kvd(directory, argparse.Namespace(build=os.path.abspath(build), kvd_option=options.kvd_option), plain="leader")
    for node in system.cluster.nodes:
        node.binary = os.path.abspath(os.path.join(build, "kvd"))
    stack.callback(system.stop)
    system.start()
    return system


def compare(systems: list[Kvd], measure: Measure, place: slice, options: argparse.Namespace) -> str:
    runs: list[list[Figures]] = [[], []]
    for number in range(options.rounds):
        for i in (number % 2, 1 - number % 2):
            leader = systems[i].port()
            ports = [leader, *(port for port in systems[i].plain_ports.values() if port != leader)][place]
            with Workers(ports, WORKERS // len(ports)) as workers:
                runs[i].append(measure(systems[i], workers, options.seconds))
    return "; ".join("%.0f %s, ratio %s" % (statistics.median(run[name] for run in runs[0]), name, ratio(runs[0], runs[1], name))
                     for name in runs[0][0])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other", metavar="OTHER", help="a folder with another kvd")
    parser.add_argument("--rounds", type=int, default=7, help="how often each case is measured (%(default)s)")
    parser.add_argument("--seconds", type=float, default=0.7, help="of a run (%(default)s)")
    parser.add_argument("--kvd-option", action="append", default=[], metavar="NAME=VALUE", help="a setting of the nodes")
    parser.add_argument("--build", default="build", help="where kvd is (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    options = parser.parse_args()
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            systems = [launch(stack, build, options) for build in (options.build, options.other)]
            for name, measure in MEASURES.items():
                for where, place in PLACES.items():
                    print("%s, workers at %s: %s" % (name, where, compare(systems, measure, place, options)), flush=True)
    except BenchError as error:
        print("queues_beside: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
