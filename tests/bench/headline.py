#!/usr/bin/python3
"""SET with 50 clients: kvd beside Valkey and Redis, in turns and with the same load generator. It takes about a minute.

It writes the table into the README and docs/benchmarks.md, and draws the manual's chart from it.
First run `make programs bench-programs` and `tests/get-server valkey`.
"""
import argparse
import re
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from matplotlib import pyplot

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests" / "cluster" / "harness"))
from loads import Load, Result, own_load  # noqa: E402
from promise import with_waitaof  # noqa: E402
from systems import end_on_sigterm, raise_open_files, running  # noqa: E402

PAGES = [TREE / "docs" / "benchmarks.md", TREE / "README.md"]
CHART = TREE / "docs" / "pictures" / "benchmark.svg"
TABLE = re.compile(r"(?<=<!-- headline table -->\n).*?(?=<!-- end of headline table -->)", re.DOTALL)
LOAD = Load("set", clients=50)
TITLES = {
    "kvd": "kvd {version}, three nodes",
    "valkey": "Valkey, two replicas, `WAITAOF` after each write",
    "redis": "One Redis that syncs each write",
    "redis-defaults": "One Redis with its defaults, which syncs no write",
}


def measure(options: argparse.Namespace) -> dict[str, list[Result]]:
    results: dict[str, list[Result]] = {name: [] for name in TITLES}
    with tempfile.TemporaryDirectory(prefix="kvd-bench-", dir=options.directory) as directory, \
            running(TITLES, directory, options, say=sys.exit) as systems:  # the table needs all of them
        for system in systems:
            system.fill(LOAD.keys)
        for number in range(options.rounds):
            first = number % len(systems)
            for system in systems[first:] + systems[:first]:
                load = with_waitaof(LOAD) if system.name == "valkey" else LOAD
                results[system.name].append(own_load(options.build, system.port(), load, seconds=options.seconds))
    return results


def table(results: dict[str, list[Result]], version: str) -> str:
    lines = ["| `SET` of 100 bytes, 50 clients | writes a second | median latency |", "| --- | --- | --- |"]
    for name, runs in results.items():
        rate, latency = statistics.median(run.rps for run in runs), statistics.median(run.p50 for run in runs)
        lines.append(f"| {TITLES[name].format(version=version)} | {round(rate, -2):,.0f} | {latency:.1f} ms |")
    return "\n".join(lines) + "\n"


def draw(text: str) -> None:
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--draw", action="store_true", help="measure nothing, and draw the table that the manual has")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=float, default=2, help="of each run")
    parser.add_argument("--directory", default="/var/tmp", help="for the data, on a disk")
    parser.add_argument("--valkey", metavar="PROGRAM", help="instead of that of tests/get-server")
    parser.set_defaults(build=str(TREE / "build"), systems=list(TITLES), kvd_option=[])
    options = parser.parse_args()
    if not options.draw:
        end_on_sigterm()
        raise_open_files()
        version = subprocess.check_output([Path(options.build, "kvd"), "--version"], text=True).split()[1]
        text = table(measure(options), version)
        print(text, end="")
        for page in PAGES:
            page.write_text(TABLE.sub(text, page.read_text(encoding="utf-8")), encoding="utf-8")
    draw(TABLE.findall(PAGES[0].read_text(encoding="utf-8"))[0])


if __name__ == "__main__":
    main()
