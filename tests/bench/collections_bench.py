#!/usr/bin/python3
"""Hashes, lists, sets and sorted sets: their speed beside Redis and beside SET and GET, and what large ones cost others.

    make build/kvd && tests/bench/collections_bench.py [--parts writes,reads,large,long] [--members 10000000]

A ratio is the median of the ratios within each round, with the smallest and the largest in brackets.
"""
import argparse
import concurrent.futures
import contextlib
import os
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

import loads
from loads import BenchError
from systems import Connection, Kvd, Redis, System, end_on_sigterm

CLIENTS = 50
AT_A_TIME = 50000
VALUE = "v" * 100
FILLS: dict[str, Callable[[str], tuple[str, ...]]] = {
    "RPUSH": lambda name: (name,), "SADD": lambda name: (name,), "HSET": lambda name: (name, "v"),
    "ZADD": lambda name: (name[-5:], name)}
Cell = tuple[int, str]  # how many numbers __rand_int__ stands for, and the command


def connect(system: System) -> Connection:
    return Connection("127.0.0.1:%d" % system.port(), timeout=120)


def fill(system: System, command: str, key: str, count: int) -> None:
    """With the names that redis-benchmark makes of m:__rand_int__."""
    with connect(system) as connection:
        for first in range(0, count, AT_A_TIME):
            names = ("m:%012d" % number for number in range(first, min(first + AT_A_TIME, count)))
            reply = connection.command(command, key, *(word for name in names for word in FILLS[command](name)))
            if not isinstance(reply, int):
                raise BenchError("%s %s: %s" % (command, key, reply))
            if first % 1000000 == 0 and count > 1000000:
                print("  %s %s: %d of %d" % (command, key, first, count), file=sys.stderr, flush=True)


def rate(system: System, cell: Cell, requests: int) -> float:
    numbers, command = cell
    result = loads.parse_redis_benchmark(loads.run_program(
        ["redis-benchmark", "-h", "127.0.0.1", "-p", str(system.port()), "-c", str(CLIENTS), "-n", str(requests),
         "-r", str(numbers), "--precision", "3", *command.split()]))
    system.settle()
    return result.rps


def ratio(above: list[float], below: list[float]) -> str:
    ratios = [a / b for a, b in zip(above, below)]
    return "%.2f (%.2f-%.2f)" % (statistics.median(ratios), min(ratios), max(ratios))


def writes(kvd: Kvd, redis: Redis, options: argparse.Namespace) -> None:
    """RPOP takes what LPUSH has put."""
    cells = {"SET": (100000, "SET k:__rand_int__ " + VALUE), "LPUSH": (1, "LPUSH queue " + VALUE), "RPOP": (1, "RPOP queue"),
             "HSET": (10000, "HSET h:__rand_int__ field __rand_int__"), "SADD": (10000, "SADD set m:__rand_int__"),
             "ZADD": (10000, "ZADD zset __rand_int__ m:__rand_int__")}
    ratios: dict[str, list[float]] = {name: [] for name in cells}
    for number in range(options.rounds):
        for name, cell in cells.items():
            order: list[System] = [kvd, redis] if number % 2 else [redis, kvd]
            rates = {system: rate(system, cell, options.requests) for system in order}
            ratios[name].append(rates[kvd] / rates[redis])
    for name in cells:
        print("%-6s to Redis %s; to the ratio of SET %s" % (
            name, ratio(ratios[name], [1.0] * options.rounds), ratio(ratios[name], ratios["SET"])), flush=True)


def beside_first(kvd: Kvd, cells: dict[str, Cell], options: argparse.Namespace) -> None:
    rounds = [[rate(kvd, cell, options.requests) for cell in cells.values()] for _ in range(options.rounds)]
    for i, name in enumerate(cells):
        rates = [one[i] for one in rounds]
        print("%-28s %7.0f a second, %s of the first" % (
            name, statistics.median(rates), ratio(rates, [one[0] for one in rounds])), flush=True)


def reads(kvd: Kvd, _: Redis, options: argparse.Namespace) -> None:
    count = max(1, options.members // 10)
    for command in ("RPUSH", "SADD", "ZADD"):
        fill(kvd, command, "read:" + command, count)
    rate(kvd, (10000, "SET g:__rand_int__ " + VALUE), options.requests)
    beside_first(kvd, {"GET": (10000, "GET g:__rand_int__"), "LINDEX of %d" % count: (1, "LINDEX read:RPUSH %d" % (count // 2)),
                       "ZRANK": (count, "ZRANK read:ZADD m:__rand_int__"), "SRANDMEMBER": (1, "SRANDMEMBER read:SADD")}, options)


def timed(connection: Connection, *words: str) -> tuple[float, object]:
    begun = time.monotonic()
    reply = connection.command(*words)
    return (time.monotonic() - begun) * 1000, reply


@contextlib.contextmanager
def bystander(kvd: Kvd, what: str) -> Iterator[None]:
    """Another client writes meanwhile."""
    ends, leader = threading.Event(), kvd.leader()
    term = leader.status()["term"]

    def longest_wait() -> float:
        longest = 0.0
        with connect(kvd) as connection:
            while not ends.wait(0.005):
                milliseconds, reply = timed(connection, "SET", "bystander", "v")
                if reply != "OK":
                    raise BenchError("%s: another client got %s" % (what, reply))
                longest = max(longest, milliseconds)
        return longest

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waited = pool.submit(longest_wait)
        try:
            yield
            time.sleep(0.5)
        finally:
            ends.set()
        print("%s: another client waited %.0f ms at most; the leader %s" % (
            what, waited.result(), "stayed" if leader.status()["term"] == term else "CHANGED"), flush=True)


def all_at_once(kvd: Kvd, command: str) -> None:
    with bystander(kvd, "%d times %s" % (CLIENTS, command)), contextlib.ExitStack() as stack:
        port = kvd.port()
        connections = [stack.enter_context(Connection("127.0.0.1:%d" % port, timeout=120)) for _ in range(CLIENTS)]
        for connection in connections:
            connection.send(*command.split())
        replies = [connection.read_reply() for connection in connections]
        print("  answered: %s" % {reply if isinstance(reply, (str, int)) else "elements" for reply in replies})


def large(kvd: Kvd, _: Redis, options: argparse.Namespace) -> None:
    fill(kvd, "ZADD", "few", 10000)
    for command in FILLS:
        fill(kvd, command, command, options.members)
    beside_first(kvd, {"ZADD among 10000": (10000, "ZADD few __rand_int__ m:__rand_int__"),
                       "ZADD among %d" % options.members: (options.members, "ZADD ZADD __rand_int__ m:__rand_int__")}, options)
    for command in ("HGETALL HSET", "SMEMBERS SADD", "SUNIONSTORE union SADD SADD", "LRANGE RPUSH 0 -1"):
        all_at_once(kvd, command)
    with connect(kvd) as connection:
        sets = [timed(connection, "SET", "k", "v")[0] for _ in range(101)]
        deletions = [timed(connection, "DEL", key)[0] for key in FILLS]
    print("DEL of %d elements: %s ms; SET: %.2f ms" % (
        options.members, ", ".join("%.2f" % ms for ms in deletions), statistics.median(sets)))
    with bystander(kvd, "While their nodes go"):
        time.sleep(min(10, options.members / 1000000))


def long(kvd: Kvd, _: Redis, options: argparse.Namespace) -> None:
    """Commands that are within the limits, and take long."""
    count = max(1, options.members // 10)
    fill(kvd, "SADD", "some", max(1, count // 10))
    fill(kvd, "SADD", "many", count)
    all_at_once(kvd, "SUNIONSTORE union some some")
    with connect(kvd) as connection:
        names = ["m:%012d" % number for number in range(0, count, 4)][:250000]
        with bystander(kvd, "SMISMEMBER of %d names among %d" % (len(names), count)):
            connection.command("SMISMEMBER", "many", *names)


PARTS = {"writes": writes, "reads": reads, "large": large, "long": long}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--parts", default=",".join(PARTS), help="comma separated: %(default)s")
    parser.add_argument("--members", type=int, default=10000000, help="of large collections; a tenth for reads (%(default)s)")
    parser.add_argument("--rounds", type=int, default=5, help="how often each cell is measured (5)")
    parser.add_argument("--requests", type=int, default=50000, help="in a run (50000)")
    parser.add_argument("--build", default="build", help="where kvd is (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    options = parser.parse_args(namespace=argparse.Namespace(kvd_option=[]))
    options.build = os.path.abspath(options.build)
    if not set(options.parts.split(",")) <= set(PARTS):
        parser.error("the parts are " + ", ".join(PARTS))
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
            kvd, redis = Kvd(directory, options), Redis(directory, options)
            for system in (kvd, redis):
                stack.callback(system.stop)
                system.start()
            for name in options.parts.split(","):
                PARTS[name](kvd, redis, options)
    except BenchError as error:
        print("collections_bench: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
