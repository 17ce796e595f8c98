#!/usr/bin/python3
"""Measures the figures of the manual, and writes their tables. `make figures` prepares and runs it. Use a quiet machine.

A measurement has a row in MEASUREMENTS, and gives one table or more. Each stands between "<!-- NAME table -->" and
"<!-- end of NAME table -->" in its page, and is written as soon as it is measured. A measurement that lacks a server or a figure ends
the run.
"""
import argparse
import dataclasses
import os
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench import Bench  # first, because it puts the harness of tests/cluster on the path

import cost
import failover
import gateway_bench
import headline
import job_queues
import operations
import plan
import recovery
import resources
import round_trips
import workloads
from far_servers import Distance
from loads import BenchError
from manual_tables import Rows, Tables, as_table, release_of
from measurements import run_cells
from systems import SYSTEMS, end_on_sigterm, find_valkey, raise_open_files, running

from gateways import Gateway
from kvd_cluster import kvd_binary

TREE = Path(__file__).resolve().parents[2]

CELLS = {"set-1": "`SET`, 1 client", "set-256": "`SET`, 256 clients", "get-50": "`GET`, 50 clients"}
WORKLOADS = {"set-x16": "`SET`, pipelined", "lpush": "`LPUSH`", "lpush-x16": "`LPUSH`, pipelined",
             "zadd": "`ZADD` among a million members", "zadd-x16": "`ZADD` among a million members, pipelined",
             "script": "A script that adds a job", "script-x16": "A script that adds a job, pipelined",
             "job": "A job that is added, taken and finished", "stream": "A stream entry that is added, read by a group and acknowledged"}
FAILURES = {"SIGTERM, longest gap": ("The leader is stopped with SIGTERM", "writes"),
            "kill -9": ("The leader crashes", "writes"),
            "SIGSTOP": ("The leader freezes", "writes"),
            "messages, frozen leader": ("The leader freezes", "pub/sub messages"),
            "messages, frozen follower": ("A follower freezes", "pub/sub messages")}
WAITS = {"SET": "`SET`", "GET": "`GET`", "a script that reads, among scripts": "A script that only reads, while other scripts write",
         "WATCH, GET, EXEC": "`WATCH`, then `GET`, then a transaction", "a transaction that publishes": "A transaction that publishes",
         "100 commands: SET, EVAL": "A pipeline of 100 writes and scripts",
         "a page: a script, 12 GETs, a SET": "A web page: a script, twelve `GET`s and a `SET`, one after the other"}


def rate(bench: Bench, cell: str) -> str:
    return f"{round(bench.book.median(cell, 'kvd', lambda one: one.rps), -2):,.0f}"


def ratio(bench: Bench, cell: str, other: str) -> str:
    return f"{statistics.median(bench.book.ratios(cell, 'kvd', other)):.2f}"


def machine(bench: Bench) -> Rows:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    yield "measured on", "cores", "memory", "filesystem"
    yield time.strftime("%F"), str(len(os.sched_getaffinity(0))), f"{memory / (1 << 30):.0f} GiB", resources.filesystem_of(bench.directory)[0]


def beside_redis(bench: Bench) -> Rows:
    with running(["kvd", "redis", "etcd"], bench.directory, bench.options, sys.exit) as systems:
        run_cells(bench.book, "cells", [plan.all_cells()[name] for name in CELLS], systems, bench.level.seconds, bench.level.rounds)
    yield (f"load ({bench.options.release})", "requests a second", "median latency", "99th percentile", "rate relative to Redis",
           f"rate relative to {systems[2].title.split(',')[0]}")
    for name, title in CELLS.items():
        times = (f"{statistics.median(one.result[share] for one in bench.book.of(name, 'kvd')):.2f} ms" for share in ("p50", "p99"))
        yield title, rate(bench, name), *times, ratio(bench, name, "redis"), ratio(bench, name, "etcd")


def beside_valkey(bench: Bench) -> Rows:
    yield f"load ({bench.options.release})", "operations a second", f"rate relative to {find_valkey(bench.options)[1]}"
    bench.level = dataclasses.replace(bench.level, seconds=max(bench.level.seconds, 1.2))  # its replicas may report only once a second
    workloads.run(bench)
    for name, title in WORKLOADS.items():
        yield title, rate(bench, "workload-" + name), ratio(bench, "workload-" + name, "valkey")


def failovers(bench: Bench) -> Rows:
    failover.run(bench)
    yield f"failure ({bench.options.release})", "what pauses", "median pause", "longest pause"
    for name, titles in FAILURES.items():
        seconds = bench.book.values("failover", name)
        yield *titles, *(f"{one * 1000:,.0f} ms" for one in (statistics.median(seconds), max(seconds)))


def gateway(bench: Bench) -> Rows:
    with running(["kvd"], bench.directory, bench.options, sys.exit) as (kvd,), Gateway(kvd.cluster) as proxy:
        idle = proxy.resident_bytes()
        sets, gets = (gateway_bench.compare(kvd, proxy, gateway_bench.LOADS[f"{name}, 50 clients"], bench.options) for name in ("SET", "GET"))
    yield f"the gateway ({bench.options.release})", "measured"
    yield "Rate of `SET`, relative to the rate without a gateway", f"{sets[1]:.2f}"
    yield "Rate of `GET`, relative to the rate without a gateway", f"{gets[1]:.2f}"
    yield "Processor time for each `SET`", f"{sets[3]:.0f} µs"
    yield "Memory when idle", f"{idle / (1 << 20):.0f} MiB"


def far_apart(bench: Bench) -> Rows:
    distance, rows = Distance(10, 1), {row.title: row for row in round_trips.UNITS}
    yield (f"wait in round trips ({bench.options.release})", "at the leader", "through a gateway", "at a follower", "with a lease",
           find_valkey(bench.options)[1])
    with round_trips.targets(bench.options, distance, all_ways=True) as targets:
        for name, title in WAITS.items():
            yield title, *(f"{round_trips.count_units(bench.options, target, rows[name], distance):.1f}" for target in targets)


def scale(bench: Bench) -> float:
    return 0.01 if bench.options.quick else 1


def alone(name: str, rows: Callable[[Bench], Rows]) -> Callable[[Bench], Tables]:
    return lambda bench: {name: rows(bench)}


SINGLE_TABLES: dict[str, Callable[[Bench], Rows]] = {
    "machine": machine, "headline": headline.rows, "redis": beside_redis, "valkey": beside_valkey, "queues": job_queues.rows,
    "failover": failovers, "gateway": gateway, "distance": far_apart}
MEASUREMENTS: dict[str, Callable[[Bench], Tables]] = {
    **{name: alone(name, rows) for name, rows in SINGLE_TABLES.items()},
    "space": lambda bench: cost.space(scale(bench), []),
    "requests": lambda bench: cost.requests(scale(bench), []),
    "operations": lambda bench: operations.tables(bench.options.release, operations.measure(bench)),
    "recovery": lambda bench: recovery.for_manual(*recovery.measure(bench.options.quick, bench.options.build)),
}
PAGES = dict.fromkeys([*SINGLE_TABLES, "space", "zstd", "compressibility", "written", "read", "processor", "operations", "import", "compaction",
                       "tls", "recovery", "waits", "backups", "snapshot-rate"], "docs/benchmarks.md") | {
    "headline": "README.md", "load": "docs/sizing.md", "times": "docs/sizing.md"}


def with_table(name: str, table: str) -> str:
    """The text of its page."""
    text, count = re.subn(f"(?<=<!-- {name} table -->\n).*?(?=<!-- end of {name} table -->)", lambda _: table,
                          (TREE / PAGES[name]).read_text(encoding="utf-8"), flags=re.DOTALL)
    if count != 1:
        raise BenchError(f"{PAGES[name]} has {count} places for the table {name}")
    return text


def publish(name: str, table: str, options: argparse.Namespace) -> None:
    text = with_table(name, table)
    if not options.quick:
        (TREE / PAGES[name]).write_text(text, encoding="utf-8")


def measure(name: str, options: argparse.Namespace) -> dict[str, str]:
    level = dataclasses.replace(plan.QUICK, seconds=0.1) if options.quick else plan.DEFAULT
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory) as directory:
        os.environ["KVD_TEST_DIR"] = directory
        vars(options).update(rounds=level.rounds, seconds=level.seconds, tries=3 * level.rounds, output=directory)
        return {table: as_table(rows) for table, rows in MEASUREMENTS[name](Bench(options, level, directory)).items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=MEASUREMENTS, default=list(MEASUREMENTS), help="these measurements")
    parser.add_argument("--quick", action="store_true", help="does it run? The figures mean nothing, and no page is written")
    parser.add_argument("--directory", default="/var/tmp", help="for the data: a disk with 50 GB of room")
    parser.add_argument("--valkey", metavar="PROGRAM", help="instead of that of tests/get-server")
    parser.add_argument("--build", default=str(TREE / "build-package"), help="the programs; by default the package's")
    parser.add_argument("--etcd", metavar="PROGRAM", help="instead of Debian's")
    parser.set_defaults(systems=list(SYSTEMS), kvd_option=[], kvd=None, before=None,
                        workloads=",".join(WORKLOADS))
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    if resources.filesystem_of(options.directory)[0] in ("tmpfs", "ramfs", "overlay"):
        parser.error(f"{options.directory} is not on a disk")
    os.environ["KVD_BINARY"] = f"{options.build}/kvd"
    program = kvd_binary()  # the harness copies it once, which must not be into the folder of a table
    options.release = release_of(program)
    end_on_sigterm()
    raise_open_files()
    for name in PAGES:
        with_table(name, "")  # if a page has lost a table's place, that must not show only after hours
    for name in options.only:
        begun = time.monotonic()
        tables = measure(name, options)
        print(*tables.values(), f"{name} took {time.monotonic() - begun:,.0f} s\n", sep="\n", flush=True)
        for place, table in tables.items():
            publish(place, table, options)
        if name == "headline" and not options.quick:
            headline.draw()


if __name__ == "__main__":
    main()
