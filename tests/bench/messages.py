#!/usr/bin/python3
"""Delivered messages a second beside Redis: one publisher, and five or 10,000 subscribers of its channel.

    make bench-programs && tests/bench/messages.py
    tests/bench/messages.py --subscribers 5 --pipelines 1 32 256 --beside /tmp/before/build     # see two_builds.py

kvd has three nodes. Its subscribers are at the publisher's node, or spread over all three. The runs alternate. A ratio is kvd's
figure to Redis': the median of the rounds, with the smallest and the largest in brackets. Processor time is that of all nodes.
"""
import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile

from loads import BenchError
from systems import Kvd, Redis, System, end_on_sigterm, raise_open_files

from gateways import Gateway

TARGET = 0.8
TARGET_OF_ONE_BY_ONE = 0.4  # with subscribers at other nodes, each answer waits for these


class Fan:
    """A fan_out with its connections."""

    def __init__(self, title: str, system: System, arguments: list[str]) -> None:
        self.title, self.system = title, system
        self.process = subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()

    def read(self) -> list[str]:
        assert self.process.stdout
        words = self.process.stdout.readline().split()
        if not words:
            raise BenchError("%s: the load has ended" % self.title)
        return words

    def run(self, pipeline: int, seconds: float) -> tuple[float, float]:
        """Messages a second, and nanoseconds of processor time for each."""
        before = self.system.usage().cpu_seconds
        print(pipeline, int(seconds * 1000), file=self.process.stdin, flush=True)
        delivered, took = map(float, self.read())
        return delivered / took, (self.system.usage().cpu_seconds - before) / delivered * 1e9


def compare(fans: list[Fan], cell: str, pipeline: int, options: argparse.Namespace) -> None:
    """The first is Redis."""
    runs: list[list[tuple[float, float]]] = [[] for _ in fans]
    for number in range(options.rounds):
        for turn in range(len(fans)):
            i = (number + turn) % len(fans)
            runs[i].append(fans[i].run(pipeline, options.seconds))
    for fan, own in zip(fans, runs):
        ratios = [ours[0] / theirs[0] for ours, theirs in zip(own, runs[0])]
        ratio = statistics.median(ratios)
        target = TARGET_OF_ONE_BY_ONE if pipeline == 1 and fan.title.endswith("three nodes") else TARGET
        verdict = "%.2f (%.2f-%.2f) %s" % (ratio, min(ratios), max(ratios), "met" if ratio >= target else "NOT met")
        rate, nanoseconds = map(statistics.median, zip(*own))
        print("%-34s %-20s %11.0f a second %7.0f ns each  %s" % (
            cell, fan.title, rate, nanoseconds, "" if fan is fans[0] else verdict), flush=True)


def measure(builds: dict[str, Kvd], redis: Redis, subscribers: int, options: argparse.Namespace) -> None:
    cases: list[tuple[str, System, list[int]]] = [("Redis", redis, [redis.port()])]
    with contextlib.ExitStack() as stack:
        for name, kvd in builds.items():
            ports = [node.client_port for node in kvd.cluster.nodes]
            if options.gateway:
                gateways = [Gateway(kvd.cluster), Gateway(kvd.cluster)]
                for gateway in gateways:
                    gateway.binary = kvd.cluster.nodes[0].binary
                ports = [stack.enter_context(gateway).client_port for gateway in gateways]
                cases += [(name + ", a gateway", kvd, ports[:1]), (name + ", two gateways", kvd, ports)]
            else:
                cases += [(name + ", one node", kvd, ports[:1]), (name + ", three nodes", kvd, ports)]
        fans = []
        for title, system, used in cases:
            fans.append(Fan(title, system, [os.path.join(options.build, "bench", "fan_out"), "news:%d:%d" % (subscribers, len(used)),
                                            *map(str, [subscribers, options.bytes, *used])]))
            stack.callback(fans[-1].close)
            fans[-1].read()
        for pipeline in options.pipelines:
            compare(fans, "%d subscribers, pipelines of %d" % (subscribers, pipeline), pipeline, options)


def start_kvd(stack: contextlib.ExitStack, directory: str, build: str, options: argparse.Namespace) -> Kvd:
    kvd = Kvd(directory, options, {"max-clients": max(options.subscribers) * 3 // 2 + 100})
    for node in kvd.cluster.nodes:
        node.binary = os.path.abspath(os.path.join(build, "kvd"))
    stack.callback(kvd.stop)
    kvd.start()
    return kvd


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--subscribers", type=int, nargs="+", default=[5, 10000], help="of the channel (5 10000)")
    parser.add_argument("--pipelines", type=int, nargs="+", default=[1, 32], help="messages that are published at once (1 32)")
    parser.add_argument("--gateway", action="store_true", help="the publisher and the subscribers are behind one gateway, or spread over two")
    parser.add_argument("--bytes", type=int, default=100, help="of a message (100)")
    parser.add_argument("--rounds", type=int, default=5, help="how often each cell is measured (5)")
    parser.add_argument("--seconds", type=float, default=1.0, help="for how long a run publishes (1)")
    parser.add_argument("--build", default="build", help="where kvd and bench/fan_out are (build)")
    parser.add_argument("--beside", metavar="FOLDER", help="where another build of kvd is, to measure it too")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one, on a disk")
    parser.add_argument("--kvd-option", action="append", default=[], metavar="NAME=VALUE", help="a setting of the nodes")
    options = parser.parse_args()
    end_on_sigterm()
    raise_open_files()
    try:
        with contextlib.ExitStack() as stack:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
            builds = {name: start_kvd(stack, os.path.join(directory, name), build, options)
                      for name, build in (("kvd", options.build), ("other", options.beside)) if build}
            redis = Redis(directory, options)
            stack.callback(redis.stop)
            redis.start()
            for subscribers in options.subscribers:
                measure(builds, redis, subscribers, options)
    except BenchError as error:
        print("messages: %s" % error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
