#!/usr/bin/python3
"""Processor time of commands that have much to do: one node beside one Redis with its defaults, at a size and at ten times that.

    make build/kvd && DEBIAN_RELEASE=experimental tests/get-server redis build/newest
    tests/bench/heavy_commands.py --redis build/newest/redis/redis-server

ACKED needs Redis 8.2. Ends with 1 if kvd takes more than five times as long. The figures are medians.
The node's data has to stay in the page cache, 5 GB at most. On a machine that trims it, set KVD_TEST_DIR=/dev/shm.
"""
import argparse
import contextlib
import os
import re
import statistics
import sys
import tempfile
import time
from typing import Callable, Iterator

import resources
from loads import BenchError
from systems import Cluster, Connection, end_on_sigterm

from redis_reference import RedisReference  # systems.py has put its folder on the path
from resp import ErrorReply

RATIO_MAX = 5
STEP = 10000
Work = Callable[[], object]


def ask(client: Connection, *words: object) -> object:
    reply = client.command(*words)
    if isinstance(reply, ErrorReply):
        raise BenchError("%s: %s" % (words[0], reply))
    return reply


def repeat(client: Connection, count: int, statement: str) -> None:
    """Runs Lua for each i below `count`."""
    for first in range(0, count, STEP):
        ask(client, "EVAL", "for i = %d, %d do %s end" % (first, min(first + STEP, count) - 1, statement), 0)


def used_memory(client: Connection) -> int:
    return int(re.findall(rb"used_memory:(\d+)", client.command("INFO", "memory"))[0])


def alike_strings(client: Connection, size: int) -> Work:
    repeat(client, size, """redis.call('RPUSH', 'jobs', '{"class":"SendMail","user":' .. (1000000 + i) .. ',"text":"' .. ('x'):rep(208) .. '"}')""")
    return lambda: ask(client, "EVAL", "return #redis.call('LRANGE', 'jobs', 0, -1)", 0)


def time_in_script(client: Connection, size: int) -> Work:
    return lambda: ask(client, "EVAL", "for i = 1, %d do redis.call('TIME') end" % size, 0)


def halve_cache(client: Connection, size: int) -> Work:
    client.command("CONFIG", "SET", "cache-databases", 0)  # Redis has no such setting
    ask(client, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
    for first in range(0, size, 1000):
        client.send_raw(b"*2001\r\n$4\r\nMSET\r\n" + b"".join(b"$14\r\ncache:%08d\r\n$100\r\n%0100d\r\n" % (i, i) for i in range(first, first + 1000)))
        client.read_reply()

    def work() -> None:
        half, end = used_memory(client) // 2, time.monotonic() + 300
        ask(client, "CONFIG", "SET", "maxmemory", half)
        while used_memory(client) > half * 1.02:
            if time.monotonic() > end:
                raise BenchError("the cache does not shrink")
            time.sleep(0.05)
    return work


def leave_pending(client: Connection, size: int) -> None:
    ask(client, "XGROUP", "CREATE", "s", "g", 0, "MKSTREAM")
    repeat(client, size, "redis.call('XADD', 's', '*', 'job', i)")
    for _ in range(0, size, STEP):
        ask(client, "EVAL", "redis.call('XREADGROUP', 'GROUP', 'g', 'stuck', 'COUNT', %d, 'STREAMS', 's', '>')" % STEP, 0)


def delete_consumer(client: Connection, size: int) -> Work:
    leave_pending(client, size)
    return lambda: ask(client, "XGROUP", "DELCONSUMER", "s", "g", "stuck")


def add_acked(client: Connection, size: int) -> Work:
    leave_pending(client, size)
    return lambda: [ask(client, "XADD", "s", "ACKED", "MAXLEN", 1000, "*", "job", 1) for _ in range(200)]


ROWS = {"alike-strings": (alike_strings, 60000), "time-in-script": (time_in_script, 100000), "halve-cache": (halve_cache, 1000000),
        "delconsumer": (delete_consumer, 1000000), "xadd-acked": (add_acked, 6000)}


@contextlib.contextmanager
def server(name: str, options: argparse.Namespace) -> Iterator[str]:
    """Yields its address."""
    if name == "kvd":
        with Cluster(1, {"command-timeout": "300s", "script-timeout": "300s"}, plain=True) as cluster:
            yield cluster.wait_for_leader().settings["plain-listen"]
    else:
        with tempfile.TemporaryDirectory() as directory, RedisReference(directory, program=options.redis) as redis:
            yield redis.address


def measure(name: str, prepare: Callable[[Connection, int], Work], size: int, options: argparse.Namespace) -> float:
    with server(name, options) as address, Connection(address, 600) as client:
        pid = int(re.findall(rb"process_id:(\d+)", client.command("INFO", "server"))[0])

        def seconds() -> float:
            return float(sum(resources.thread_seconds(pid).values()))

        work = prepare(client, size)
        before, now = -1.0, seconds()
        while now - before > 0.02:  # until what was prepared is on the disk
            time.sleep(1)
            before, now = now, seconds()
        work()
        return seconds() - now


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--redis", default="redis-server", help="the program (%(default)s)")
    parser.add_argument("--only", default=",".join(ROWS), help="%(default)s")
    parser.add_argument("--times", default="1,10", help="the sizes, as multiples of the usual one (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="how often each is measured (%(default)s)")
    options = parser.parse_args()
    options.redis = os.path.abspath(options.redis) if os.sep in options.redis else options.redis
    end_on_sigterm()
    worst = 0.0
    try:
        for row in options.only.split(","):
            prepare, usual = ROWS[row]
            for size in (usual * int(times) for times in options.times.split(",")):
                pairs = [(measure("kvd", prepare, size, options), measure("redis", prepare, size, options)) for _ in range(options.rounds)]
                ratio = statistics.median(kvd / redis for kvd, redis in pairs)
                worst = max(worst, ratio)
                print("%-15s %9d  kvd %7.3f s  Redis %7.3f s  ratio %.1f"
                      % (row, size, *(statistics.median(column) for column in zip(*pairs)), ratio), flush=True)
    except BenchError as error:
        print("heavy_commands: %s" % error, file=sys.stderr)
        return 1
    return int(worst > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
