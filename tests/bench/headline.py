#!/usr/bin/python3
"""The README's table for figures.py: SET with 50 clients, through kvd's gateway and beside Valkey and Redis, in turns.

As a program, it draws the manual's chart from the table that the README has.
"""
import re
import statistics
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests" / "cluster" / "harness"))
from gateways import Gateway  # noqa: E402
from loads import Load, Result, own_load, run_program  # noqa: E402
from promise import with_waitaof  # noqa: E402
from systems import find_valkey, running  # noqa: E402

CHART = TREE / "docs" / "pictures" / "benchmark.svg"
TABLE = re.compile(r"(?<=<!-- headline table -->\n).*?(?=<!-- end of headline table -->)", re.DOTALL)
LOAD = Load("set", clients=50)
TITLES = {
    "kvd": "{kvd}, three nodes and a gateway",
    "valkey": "{valkey}, two replicas, `WAITAOF` after each write",
    "redis": "One Redis {redis} that syncs each write",
    "redis-defaults": "One Redis with its defaults, which syncs no write",
}


def rows(bench: Any) -> Iterator[tuple[str, str, str]]:
    options = bench.options
    results: dict[str, list[Result]] = {name: [] for name in TITLES}
    with running(TITLES, bench.directory, options, say=sys.exit) as systems, Gateway(systems[0].cluster) as gateway:
        for system in systems:
            system.fill(LOAD.keys)
        for number in range(2 * options.rounds - 1):
            first = number % len(systems)
            for system in systems[first:] + systems[:first]:
                load = with_waitaof(LOAD) if system.name == "valkey" else LOAD
                port = gateway.client_port if system.name == "kvd" else system.port()
                results[system.name].append(own_load(options.build, port, load, seconds=options.seconds))
    versions = {"kvd": options.release, "valkey": find_valkey(options)[1],
                "redis": re.findall(r"v=(\d+\.\d+)", run_program(["redis-server", "--version"]))[0]}
    yield "`SET` of 100 bytes, 50 clients", "writes a second", "median latency"
    for name, runs in results.items():
        rate, latency = statistics.median(run.rps for run in runs), statistics.median(run.p50 for run in runs)
        yield TITLES[name].format(**versions), f"{round(rate, -2):,.0f}", f"{latency:.1f} ms"


def draw() -> None:
    from matplotlib import pyplot  # nothing else needs it

    [text] = TABLE.findall((TREE / "README.md").read_text(encoding="utf-8"))
    head, _, *rows = (line.strip("| ").split(" | ") for line in text.replace("`", "").splitlines())
    pyplot.rcParams.update({"svg.hashsalt": "kvd"})  # the same file each time
    figure, axes = pyplot.subplots(figsize=(9, 1 + 0.45 * len(rows)), layout="tight")
    bars = axes.barh([row[0] for row in rows], [int(row[1].replace(",", "")) for row in rows], height=0.6,
                     color=["#1a7f37" if row[0].startswith("kvd") else "#8c959f" for row in rows])
    axes.bar_label(bars, [row[1] for row in rows], padding=4)
    axes.invert_yaxis()
    axes.margins(x=0.15)
    axes.locator_params(axis="x", nbins=5)
    axes.xaxis.set_major_formatter("{x:,.0f}")
    axes.set_xlabel(f"{head[0]}: {head[1]}")
    axes.spines[["top", "right"]].set_visible(False)
    figure.savefig(CHART, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    draw()
