#!/usr/bin/python3
"""Instructions for each request, of this build beside another one. It shows a change of a hundredth, which times cannot.

    git worktree add /tmp/before COMMIT && make -C /tmp/before build/kvd
    make bench-programs && tests/bench/instructions.py /tmp/before/build

Three nodes run under callgrind (Debian package: valgrind), which counts what they execute outside the kernel. The figure is their
sum, for 50 clients. It depends by a few hundredths on how many requests share a turn, so it is the median of several rounds.
For less than that, use --clients 1 --pipeline 16, and keep it on one processor with taskset -c 0.
With --gateway, the requests go through a gateway, and only that is counted.
"""
import argparse
import contextlib
import dataclasses
import glob
import os
import re
import statistics
import sys
import tempfile

import loads
from loads import BenchError, Load
from systems import Kvd, ask, end_on_sigterm

from gateways import Gateway

KEY = "key:000000000000"  # bench/load puts one of its keys here
KEYS, STORED_KEYS, FEW_REQUESTS = 1000, 50000, 500
SCRIPT = "redis.call('HSET', KEYS[1] .. ':job', 'a', ARGV[1], 'b', ARGV[1]) return redis.call('LPUSH', KEYS[1] .. ':queue', ARGV[1])"
SLOW_NODES = {"election-timeout": "5s", "command-timeout": "30s", "parking-time": "10s", "scrub-rate": "0"}


def command(*words: str) -> tuple[str]:
    return ("*%d\r\n" % len(words) + "".join("$%d\r\n%s\r\n" % (len(word), word) for word in words),)


def cells(pipeline: int) -> list[Load]:
    return [Load("set", 50, pipeline, keys=KEYS), Load("get", 50, pipeline, keys=KEYS),
            Load("lpush", 50, pipeline, keys=KEYS, commands=command("LPUSH", KEY + ":list", "x" * 20)),
            Load("zadd", 50, pipeline, keys=KEYS, commands=command("ZADD", KEY + ":sorted", "1", "999999999999")),
            Load("script", 50, pipeline, keys=KEYS, commands=command("EVAL", SCRIPT, "1", KEY, "x" * 20))]


def stored_cells(pipeline: int) -> list[Load]:
    """The keys are in the data file. The writes end with a checkpoint."""
    return [Load("get", 50, pipeline, keys=STORED_KEYS), Load("missing", 50, pipeline, keys=STORED_KEYS, commands=command("GET", KEY + ":none")),
            Load("set", 50, pipeline, keys=STORED_KEYS)]


class CountedKvd(Kvd):
    """ECHO sets a node's count to zero, and TIME writes it into a file."""

    def __init__(self, directory: str, build: str) -> None:
        super().__init__(directory, argparse.Namespace(build=build, kvd_option=[]), SLOW_NODES)
        wrapper = os.path.join(directory, "counted")
        with open(wrapper, "w", encoding="utf-8") as file:
            file.write('#!/bin/sh\nexec valgrind -q --tool=callgrind --zero-before=command_echo --dump-before=command_time '
                       '--callgrind-out-file="%s/counts.%%p" "%s/kvd" "$@"\n' % (self.directory, build))
        os.chmod(wrapper, 0o755)
        for node in self.cluster.nodes:
            node.binary = wrapper

    def save(self) -> None:
        for node in self.cluster.nodes:
            ask(node.client_port, "SAVE", timeout=60)

    def count(self, load: Load, requests: int, load_build: str) -> float:
        port = self.port()
        for node in self.cluster.nodes:
            ask(node.client_port, "ECHO", "zero")
        done = loads.own_load(load_build, port, load, requests=requests, seed=1).requests
        if load.keys == STORED_KEYS:
            self.save()
        for node in self.cluster.nodes:
            ask(node.client_port, "TIME", timeout=30)
        total = 0
        for path in glob.glob(os.path.join(self.directory, "counts.*.*")):
            with open(path, encoding="utf-8") as file:
                total += sum(map(int, re.findall(r"^totals: (\d+)", file.read(), re.MULTILINE)))
            os.remove(path)
        if total == 0:
            raise BenchError("callgrind has counted nothing")
        return total / done


def count_at_gateway(system: Kvd, build: str, load: Load, options: argparse.Namespace) -> float:
    """A gateway runs no commands that could begin and end a count. So it is one that has served many, less one that has served few."""
    def run(requests: int) -> int:
        wrapper, counts = os.path.join(system.directory, "counted"), os.path.join(system.directory, "counts")
        with open(wrapper, "w", encoding="utf-8") as file:
            file.write('#!/bin/sh\nexec valgrind -q --tool=callgrind --callgrind-out-file="%s" "%s/kvd" "$@"\n' % (counts, build))
        os.chmod(wrapper, 0o755)
        gateway = Gateway(system.cluster, node_timeout="20s")
        gateway.binary = wrapper
        with gateway:
            loads.own_load(options.build, gateway.client_port, load, requests=requests, seed=1)
        with open(counts, encoding="utf-8") as file:
            return sum(map(int, re.findall(r"^totals: (\d+)", file.read(), re.MULTILINE)))

    return (run(FEW_REQUESTS + options.requests) - run(FEW_REQUESTS)) / int(options.requests)


def measure_gateway(build: str, options: argparse.Namespace) -> list[float]:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-"))
        system = Kvd(directory, argparse.Namespace(build=os.path.abspath(build), kvd_option=[]), SLOW_NODES, nodes=1)
        system.cluster.nodes[0].binary = os.path.abspath(os.path.join(build, "kvd"))
        stack.callback(system.stop)
        system.start()
        loads.fill(options.build, system.port(), options.cells(1)[0].keys)
        counts = [statistics.median(count_at_gateway(system, os.path.abspath(build), load, options) for _ in range(options.rounds))
                  for load in chosen_cells(options)]
    return counts


def chosen_cells(options: argparse.Namespace) -> list[Load]:
    return [dataclasses.replace(load, clients=options.clients) for load in options.cells(options.pipeline)
            if not options.only or load.operation in options.only]


def measure(build: str, options: argparse.Namespace) -> list[float]:
    with contextlib.ExitStack() as stack:
        system = CountedKvd(stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-")), os.path.abspath(build))
        stack.callback(system.stop)
        system.start()
        loads.fill(options.build, system.port(), options.cells(1)[0].keys)
        if options.cells is stored_cells:
            system.save()
        counts = [statistics.median(system.count(load, options.requests, options.build) for _ in range(options.rounds))
                  for load in chosen_cells(options)]
    return counts


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("other", help="a folder with another kvd")
    parser.add_argument("--build", default="build", help="where kvd and bench/load are (build)")
    parser.add_argument("--rounds", type=int, default=5, help="how often each cell is measured (5)")
    parser.add_argument("--requests", type=int, default=10000, help="of a round (10000)")
    parser.add_argument("--clients", type=int, default=50, help="with 1, each run has the same turns (50)")
    parser.add_argument("--pipeline", type=int, default=1, help="requests that a client sends at once (1)")
    parser.add_argument("--stored", dest="cells", action="store_const", const=stored_cells, default=cells, help="keys in the data file")
    parser.add_argument("--gateway", action="store_true", help="count a gateway")
    parser.add_argument("--only", nargs="+", metavar="CELL", help="such as: set get")
    options = parser.parse_args()
    end_on_sigterm()
    try:
        figures = [(measure_gateway if options.gateway else measure)(build, options) for build in (options.build, options.other)]
    except BenchError as error:
        print("instructions: %s" % error, file=sys.stderr)
        return 1
    for load, ours, theirs in zip(chosen_cells(options), *figures):
        print("%-7s %6.0f instructions, beside %6.0f: %.3f" % (load.operation.upper(), ours, theirs, ours / theirs))
    return 0


if __name__ == "__main__":
    sys.exit(main())
