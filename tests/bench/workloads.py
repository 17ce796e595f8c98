"""workloads.py: what applications send, beside a Valkey with two replicas and WAITAOF 1 1 behind each command or pipeline.

Rows with the same data share their servers. In rows with workers, 15 clients add jobs and 35 wait for them. The rate is that of
finished jobs, and p99 is the higher one of adding and finishing.
"""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import functools
import glob
import hashlib
import itertools
import os
from typing import Any

import plan
from loads import Load, Result, own_load
from systems import Kvd, System, ask, running

from resp import encode_command

KEY, SCORE, VALUE = "key:000000000000", "999999999999", "x" * 100  # load.c replaces the first two
MILLION, PRODUCERS, WORKERS = 1000000, 15, 35
ADD = """redis.call('HSET', KEYS[1], 'data', ARGV[1], 'time', ARGV[2])
redis.call('LPUSH', KEYS[2], KEYS[1])
redis.call('LTRIM', KEYS[2], 0, 99999)
return redis.call('ZADD', KEYS[3], ARGV[2], KEYS[1])"""
FINISH = """redis.call('LREM', KEYS[1], -1, ARGV[1])
redis.call('ZREM', KEYS[2], ARGV[1])
return redis.call('DEL', ARGV[1])"""


def command(*words: object) -> str:
    return str(encode_command(*words).decode())


def script(text: str, *words: object) -> str:
    return command("EVALSHA", hashlib.sha1(text.encode()).hexdigest(), *words)


@dataclasses.dataclass(frozen=True)
class Data:
    command: str
    keys: int = 100000
    fill: str = ""  # is sent for each key first
    take: str = ""
    finish: str = ""  # its last argument is empty, and becomes the job's name
    is_saved: bool = False  # kvd reads it from LMDB, which is slower than the write buffer


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    title: str
    data: Data
    wanted: float
    clients: int = 50
    pipeline: int = 1
    rival: str = "valkey"

    @property
    def cell(self) -> str:
        return "workload-" + self.name

    @property
    def load(self) -> Load:
        return Load(self.name, self.clients, self.pipeline, keys=self.data.keys, commands=(self.data.command,))


SET, ZADD, ADD_JOB = command("SET", KEY, VALUE), command("ZADD", "z", SCORE, KEY), script(ADD, 3, KEY, "wait", "times", VALUE, SCORE)
STRINGS, LIST, MEMBERS, JOBS = Data(SET, fill=SET), Data(command("LPUSH", "l", VALUE)), Data(ZADD, MILLION, ZADD), Data(ADD_JOB, fill=ADD_JOB)
ROWS = [
    Row("set", "SET", STRINGS, 2.5),
    Row("set-256", "SET, 256 clients", STRINGS, 2.05, clients=256),
    Row("set-x16", "SET, pipelines of 16", STRINGS, 3.1, pipeline=16),
    Row("lpush", "LPUSH", LIST, 2.6),
    Row("lpush-x16", "LPUSH, pipelines of 16", LIST, 2.0, pipeline=16),
    Row("zadd", "ZADD among a million", MEMBERS, 2.2),
    Row("zadd-x16", "ZADD, pipelines of 16", MEMBERS, 1.5, pipeline=16),
    Row("script", "a script adds a job", JOBS, 2.0),
    Row("script-x16", "script, pipelines of 16", JOBS, 1.4, pipeline=16),
    Row("job", "a whole job", Data(ADD_JOB, 1000 * MILLION, take=command("BLMOVE", "wait", "active", "RIGHT", "LEFT", 0),
                                   finish=script(FINISH, 2, "active", "times", "")), 1.5, PRODUCERS),
    Row("stream", "XADD with a group", Data(command("XADD", "s", "*", "f", VALUE), finish=command("XACK", "s", "g", ""),
                                            take=command(*"XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS s >".split())), 1.5, PRODUCERS),
    Row("get-x16", "GET, a million keys", Data(command("GET", KEY), MILLION, SET, is_saved=True), 1.0, pipeline=16, rival="redis"),
]


def prepare(system: System, data: Data, build: str) -> None:
    for words in (("SCRIPT", "LOAD", ADD), ("SCRIPT", "LOAD", FINISH), ("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM")):
        ask(system.port(), *words)
    if data.fill:
        own_load(build, system.port(), Load("fill", 16, 64, keys=data.keys, distribution="sequential", commands=(data.fill,)), requests=data.keys)
    if data.is_saved and isinstance(system, Kvd):
        ask(system.port(), "SAVE", timeout=60)
    system.settle()


def measure(system: System, row: Row, build: str, seconds: float) -> Result:
    durable = {"behind": command("WAITAOF", 1, 1, 10000), "integer_min": 1} if system.name == "valkey" else {}
    send = functools.partial(own_load, build, system.port(), seconds=seconds, **durable)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        adding: concurrent.futures.Future[Result] = pool.submit(send, row.load)
        if not row.data.take:
            return adding.result()
        done: Result = send(Load("finish", WORKERS, commands=(row.data.finish.removesuffix("$0\r\n\r\n"),)), take=row.data.take)
        return dataclasses.replace(done, p99=max(done.p99, adding.result().p99))


def start_other_build(stack: contextlib.ExitStack, directory: str, options: argparse.Namespace) -> System:
    system = Kvd(os.path.join(directory, "before"), options)
    system.name, system.title = "before", "the other kvd"
    for node in system.cluster.nodes:
        node.binary = os.path.abspath(os.path.join(options.before, "kvd"))
    stack.callback(system.stop)
    system.start()
    return system


def warm_up(system: System, row: Row, build: str) -> None:
    """Some kernels drop cached pages that were idle while the other systems ran."""
    for node in system.cluster.nodes if isinstance(system, Kvd) else ():
        for path in glob.glob(os.path.join(node.directory, "map-*", "data.mdb")):
            with open(path, "rb") as file:
                while file.read(1 << 20):
                    pass
    if row.data.is_saved:
        own_load(build, system.port(), dataclasses.replace(row.load, distribution="sequential"), requests=2 * row.data.keys)


def take(bench: Any, system: System, row: Row, number: int) -> None:
    """Also notes the rate at which the servers and the load would use all processors all the time."""
    warm_up(system, row, bench.options.build)
    before = sum(os.times()[2:4])
    taken = bench.book.take("workloads", row.cell, number, system, row.load,
                            functools.partial(measure, system, row, bench.options.build, bench.level.seconds))
    seconds = taken.cpu_seconds_per_million / MILLION + (sum(os.times()[2:4]) - before) / taken.result.requests
    bench.book.note("workloads", row.name + ": limit", system.name, number, len(os.sched_getaffinity(0)) / seconds, "/s")
    bench.book.note("workloads", row.name, system.name, number, taken.rps, "/s")


def run(bench: Any) -> None:
    options, rounds, measured = bench.options, bench.options.rounds or bench.level.rounds, {}
    chosen = [row for row in ROWS if not options.workloads or row.name in options.workloads.split(",")]
    for data, group in itertools.groupby(chosen, lambda row: row.data):
        rows = list(group)
        directory = os.path.join(bench.directory, rows[0].cell)
        with contextlib.ExitStack() as stack:
            systems = list(stack.enter_context(running(["kvd", rows[0].rival], directory, options, bench.say)))
            systems += [start_other_build(stack, directory, options)] if options.before else []
            for system in systems:
                prepare(system, data, options.build)
                measured[system.name] = system
            for row, number in itertools.product(rows, range(1, rounds + 1)):
                first = number % len(systems)
                for system in systems[first:] + systems[:first]:
                    take(bench, system, row, number)
    bench.show_cells("Workloads", "workloads", [plan.Cell(row.cell, row.title, row.load, {None: rounds}) for row in chosen], list(measured.values()))
