#!/usr/bin/python3
"""Client-side caching: a pipeline of misses as rueidis sends it, beside the same without CLIENT CACHING; and how late invalidations are.

    make build/kvd && tests/bench/caching.py

Ends with 1 if the pipeline with CLIENT CACHING takes more than twice as long. The figures are medians.
"""
import argparse
import contextlib
import os
import statistics
import sys
import tempfile
import time

from loads import BenchError
from systems import Connection, Kvd, end_on_sigterm

RATIO_MAX = 2


def time_misses(client: Connection, keys: range, is_cached: bool) -> float:
    request = is_cached * b"CLIENT CACHING YES\r\n" + b"MULTI\r\nPTTL key:%d\r\nGET key:%d\r\nEXEC\r\n"
    requests = b"".join(request % (key, key) for key in keys)
    replies = len(keys) * (is_cached * b"+OK\r\n" + b"+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:-2\r\n_\r\n")
    begun = time.perf_counter()
    client.send_raw(requests)
    if client.read_exactly(len(replies)) != replies:
        raise BenchError("the replies are not those to misses")
    return (time.perf_counter() - begun) * 1000


def time_invalidation(client: Connection, writer: Connection) -> float:
    client.pipeline([("CLIENT", "CACHING", "YES"), ("GET", "changed")])
    writer.command("INCR", "changed")
    begun = time.perf_counter()
    if client.read_reply() != [b"invalidate", [b"changed"]]:
        raise BenchError("the key was not invalidated")
    return (time.perf_counter() - begun) * 1000


def measure(name: str, port: int, leader_port: int, options: argparse.Namespace) -> float:
    with Connection("127.0.0.1:%d" % port) as client, Connection("127.0.0.1:%d" % leader_port) as writer:
        client.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON", "OPTIN")])
        rounds = [range(number * options.misses, (number + 1) * options.misses) for number in range(options.rounds)]
        times = [(time_misses(client, keys, True), time_misses(client, keys, False)) for keys in rounds]
        cached, plain = (float(statistics.median(column)) for column in zip(*times))
        late = statistics.median(time_invalidation(client, writer) for _ in rounds)
    print("%-9s %d misses: %.1f ms, beside %.1f ms: %.2f. An invalidation comes %.1f ms after the writer's reply" % (
        name, options.misses, cached, plain, cached / plain, late))
    return cached / plain


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--misses", type=int, default=1000, help="of a pipeline (%(default)s)")
    parser.add_argument("--rounds", type=int, default=51, help="how often each is measured (%(default)s)")
    parser.add_argument("--kvd-option", action="append", default=[], metavar="NAME=VALUE", help="a setting of the nodes")
    parser.add_argument("--build", default="build", help="where kvd is (build)")
    parser.add_argument("--directory", default="/var/tmp", help="data goes into a directory under this one")
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    end_on_sigterm()
    try:
        with contextlib.ExitStack() as stack:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory))
            system = Kvd(directory, options, {}, plain="leader")
            stack.callback(system.stop)
            system.start()
            leader = system.port()
            follower = next(port for port in system.plain_ports.values() if port != leader)
            ratio = max(measure("leader", leader, leader, options), measure("follower", follower, leader, options))
    except BenchError as error:
        print("caching: %s" % error, file=sys.stderr)
        return 1
    return int(ratio > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
