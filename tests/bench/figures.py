#!/usr/bin/python3
"""Measures the figures of the manual, and writes their tables. `make figures` prepares and runs it. Use a quiet machine.

A table stands between "<!-- NAME table -->" and "<!-- end of NAME table -->", and has a row in TABLES. Each is written as soon as it
is measured. One that lacks a server or a figure ends the run.
"""
import argparse
import dataclasses
import os
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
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
from loads import BenchError, run_program
from measurements import run_cells
from systems import SYSTEMS, end_on_sigterm, find_valkey, raise_open_files, running

from gateways import Gateway
from kvd_cluster import kvd_binary

TREE = Path(__file__).resolve().parents[2]
Rows = Iterable[Iterable[str]]  # the head comes first

CELLS = {"set-1": "`SET`, 1 client", "set-256": "`SET`, 256 clients", "get-50": "`GET`, 50 clients"}
WORKLOADS = {"set-x16": "`SET`, pipelines of 16", "lpush": "`LPUSH`", "lpush-x16": "`LPUSH`, pipelined",
             "zadd": "`ZADD` among a million members", "zadd-x16": "The same, pipelined", "script": "A script that adds a job",
             "script-x16": "The same, pipelined", "job": "A job that is added, taken and finished", "stream": "`XADD` with a consumer group"}
FAILURES = {"SIGTERM, longest gap": ("The leader is stopped with SIGTERM, and hands over", "writes"),
            "kill -9": ("The leader crashes (`kill -9`)", "writes"),
            "SIGSTOP": ("The leader freezes (SIGSTOP), as when its machine loses power", "writes"),
            "messages, frozen leader": ("The leader freezes", "messages at a gateway"),
            "messages, frozen follower": ("A follower freezes", "messages at a gateway")}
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
    yield bench.options.release, "requests a second", "median, ms", "p99, ms", "times Redis' rate", f"times {systems[2].title.split(',')[0]}'s"
    for name, title in CELLS.items():
        times = (f"{statistics.median(one.result[share] for one in bench.book.of(name, 'kvd')):.2f}" for share in ("p50", "p99"))
        yield title, rate(bench, name), *times, ratio(bench, name, "redis"), ratio(bench, name, "etcd")


def beside_valkey(bench: Bench) -> Rows:
    yield f"{bench.options.release}, 50 clients", "requests a second", f"times {find_valkey(bench.options)[1]}'s rate"
    bench.level = dataclasses.replace(bench.level, seconds=max(bench.level.seconds, 1.2))  # its replicas may report only once a second
    workloads.run(bench)
    for name, title in WORKLOADS.items():
        yield title, rate(bench, "workload-" + name), ratio(bench, "workload-" + name, "valkey")


def failovers(bench: Bench) -> Rows:
    failover.run(bench)
    yield bench.options.release, "time without", f"median of {bench.level.faults}", "longest"
    for name, titles in FAILURES.items():
        seconds = bench.book.values("failover", name)
        yield *titles, *(f"{one * 1000:,.0f} ms" for one in (statistics.median(seconds), max(seconds)))


def gateway(bench: Bench) -> Rows:
    with running(["kvd"], bench.directory, bench.options, sys.exit) as (kvd,), Gateway(kvd.cluster) as proxy:
        idle = proxy.resident_bytes()
        sets, gets = (gateway_bench.compare(kvd, proxy, gateway_bench.LOADS[f"{name}, 50 clients"], bench.options) for name in ("SET", "GET"))
    yield f"a gateway of {bench.options.release}, on the same cores", ""
    yield "Rate of `SET`; of `GET`", f"{sets[1]:.2f}; {gets[1]:.2f} times that without it"
    yield "Processor time for a request", f"{sets[3]:.0f} µs"
    yield "Memory when idle", f"{idle / (1 << 20):.0f} MiB"


def far_apart(bench: Bench) -> Rows:
    distance, rows = Distance(10, 1), {row.title: row for row in round_trips.UNITS}
    yield (bench.options.release, "at the leader", "through a gateway", "at a follower", "with a [lease](guarantees.md#reads-under-a-lease)",
           find_valkey(bench.options)[1])
    with round_trips.targets(bench.options, distance, all_ways=True) as targets:
        for name, title in WAITS.items():
            yield title, *(f"{round_trips.count_units(bench.options, target, rows[name], distance):.1f}" for target in targets)


BENCHMARKS = "docs/benchmarks.md"
TABLES: dict[str, tuple[str, Callable[[Bench], Rows]]] = {
    "machine": (BENCHMARKS, machine),
    "headline": ("README.md", headline.rows),
    "redis": (BENCHMARKS, beside_redis),
    "valkey": (BENCHMARKS, beside_valkey),
    "queues": (BENCHMARKS, job_queues.rows),
    "failover": (BENCHMARKS, failovers),
    "gateway": (BENCHMARKS, gateway),
    "distance": (BENCHMARKS, far_apart),
    "space": (BENCHMARKS, lambda bench: cost.space(0.01 if bench.options.quick else 1, [])),
    "requests": (BENCHMARKS, lambda bench: cost.requests(0.01 if bench.options.quick else 1, [])),
    "operations": (BENCHMARKS, operations.rows),
    "recovery": (BENCHMARKS, recovery.rows),
}
PAGES = {name: page for name, (page, _) in TABLES.items()} | {"times": "docs/sizing.md"}  # that one is worked out from "recovery"


def as_table(rows: Rows) -> str:
    head, *body = [list(row) for row in rows]
    if any(len(row) != len(head) for row in body):
        raise BenchError(f"a figure is missing: {body}")
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *body])


def with_table(name: str, table: str) -> str:
    """The text of its page."""
    text, count = re.subn(f"(?<=<!-- {name} table -->\n).*?(?=<!-- end of {name} table -->)", lambda _: table,
                          (TREE / PAGES[name]).read_text(encoding="utf-8"), flags=re.DOTALL)
    if count != 1:
        raise BenchError(f"{PAGES[name]} has {count} places for the table {name}")
    return text


def publish(name: str, table: str, options: argparse.Namespace) -> None:
    print(table, flush=True)
    text = with_table(name, table)
    if not options.quick:
        (TREE / PAGES[name]).write_text(text, encoding="utf-8")


def measure(name: str, options: argparse.Namespace) -> str:
    level = dataclasses.replace(plan.QUICK, seconds=0.1) if options.quick else plan.DEFAULT
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory) as directory:
        os.environ["KVD_TEST_DIR"] = directory
        vars(options).update(rounds=level.rounds, seconds=level.seconds, tries=3 * level.rounds, output=directory)
        return as_table(TABLES[name][1](Bench(options, level, directory)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=TABLES, default=list(TABLES), help="these tables")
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
    options.release = "kvd " + run_program([program, "--version"]).split()[1]
    end_on_sigterm()
    raise_open_files()
    for name in options.only:
        table = measure(name, options)
        publish(name, table, options)
        if name == "recovery":
            publish("times", as_table(recovery.times(table)), options)
        if name == "headline" and not options.quick:
            headline.draw()


if __name__ == "__main__":
    main()
