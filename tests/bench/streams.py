#!/usr/bin/python3
"""Streams beside Redis: the rate of XADD, what a long stream costs, its size on the disk, and the price of a feed.

    make bench-programs && tests/bench/streams.py

Three nodes, 50 clients, values of 100 bytes. A ratio is the median of the rounds, with the smallest and the largest in brackets.
"""
import argparse
import contextlib
import dataclasses
import statistics
import sys
import tempfile
from collections.abc import Callable

import loads
from instructions import command
from loads import BenchError, Load
from systems import Kvd, Redis, System, ask, end_on_sigterm

VALUE_BYTES = 100
MILLION = 1000 * 1000
SET = Load("set")


def xadd(key: str) -> Load:
    return Load("xadd", commands=command("XADD", key, "*", "f", "x" * (VALUE_BYTES - 1)))


def grow(system: System, key: str, count: int) -> None:
    loads.own_load(system.options.build, system.port(), dataclasses.replace(xadd(key), clients=10, pipeline=100), requests=count)


def rate(system: System, load: Load) -> float:
    result = loads.own_load(system.options.build, system.port(), load, seconds=system.options.seconds)
    system.settle()
    return result.rps


def in_turns(cells: list[Callable[[], float]], rounds: int) -> list[list[float]]:
    rates: list[list[float]] = [[] for _ in cells]
    for number in range(rounds):
        for turn in range(len(cells)):
            i = (number + turn) % len(cells)
            rates[i].append(cells[i]())
    return rates


def tell(what: str, ours: list[float], theirs: list[float]) -> list[float]:
    ratios = [a / b for a, b in zip(ours, theirs)]
    print("%s: %.2f (%.2f-%.2f)" % (what, statistics.median(ratios), min(ratios), max(ratios)), flush=True)
    return ratios


def measure_disk(kvd: Kvd) -> None:
    """Two streams grow in turns, so that neither has the end of the file to itself."""
    for _ in range(10):
        for key in ("long", "other"):
            grow(kvd, key, MILLION // 10)
    ask(kvd.port(), "SAVE", timeout=120)
    stored = int(kvd.info(kvd.leader())["map_file_bytes"])
    print("streams of a million entries, on the disk: %.2f times their size" % (stored / (2 * MILLION * VALUE_BYTES)), flush=True)


def measure_rates(kvd: Kvd, redis: Redis, rounds: int) -> None:
    sets, redis_sets, adds, redis_adds = in_turns(
        [lambda: rate(kvd, SET), lambda: rate(redis, SET), lambda: rate(kvd, xadd("s")), lambda: rate(redis, xadd("s"))], rounds)
    of_sets = tell("SET, %.0f a second, beside Redis" % statistics.median(sets), sets, redis_sets)
    of_adds = tell("XADD, %.0f a second, beside Redis" % statistics.median(adds), adds, redis_adds)
    tell("the ratio of XADD beside that of SET", of_adds, of_sets)


def measure_length(kvd: Kvd, millions: int, rounds: int) -> None:
    def burst(key: str) -> float:
        """So short that the short stream stays short."""
        ask(kvd.port(), "XTRIM", "short", "MAXLEN", 1000)
        return loads.own_load(kvd.options.build, kvd.port(), xadd(key), requests=2000).rps

    grow(kvd, "short", 1000)
    for _ in range(millions - 1):
        grow(kvd, "long", MILLION)
    ask(kvd.port(), "SAVE", timeout=120)
    tell("XADD to %d million entries beside 1,000" % millions, *in_turns([lambda: burst("long"), lambda: burst("short")], 10 * rounds))


def measure_feed(kvd: Kvd, rounds: int) -> None:
    def with_feed() -> float:
        ask(kvd.port(), "FEED", "CREATE", "feed", "PREFIX", "key:", "VALUES")
        result = rate(kvd, SET)
        if ask(kvd.port(), "XLEN", "feed") < 2 or ask(kvd.port(), "FEED", "DROP", "feed") != 1:
            raise BenchError("the feed has got nothing")
        return result

    tell("SET with a feed of its values beside SET", *in_turns([with_feed, lambda: rate(kvd, SET)], rounds))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=7, help="how often each cell is measured (7)")
    parser.add_argument("--seconds", type=float, default=2.0, help="how long a run takes (2)")
    parser.add_argument("--millions", type=int, default=10, help="of entries in the long stream (10)")
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    options = parser.parse_args(namespace=argparse.Namespace(kvd_option=[]))
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
            kvd, redis = Kvd(directory, options), Redis(directory, options)
            for system in (kvd, redis):
                stack.callback(system.stop)
                system.start()
            measure_disk(kvd)
            measure_rates(kvd, redis, options.rounds)
            measure_feed(kvd, options.rounds)
            measure_length(kvd, options.millions, options.rounds)
    except BenchError as error:
        print("streams: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
