#!/usr/bin/python3
"""What JSON commands cost beside strings, and Bloom filters beside sets.

It prints the processor time of one node for each request, the bytes that it writes, and the rate.
It needs redis-benchmark. Each figure is the median of several rounds, in which the commands take turns."""
import argparse
import json
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster" / "harness"))
from kvd_cluster import Cluster, Node  # noqa: E402

KEYS = 1000
ELEMENTS = 9800
STRING, DOCUMENT = "s:__rand_int__", "d:__rand_int__"


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def items(count: int) -> list[dict[str, object]]:
    return [{"sku": f"A-{n:06}", "title": "Cotton shirt with long sleeves, navy", "count": 2, "price": 19.95, "gift": False}
            for n in range(count)]


def order(items_count: int) -> str:
    return compact({"id": 48151623, "status": "paid", "customer": {"name": "Ada Example", "email": "ada@example.org"},
                    "address": {"street": "12 Harbour Road", "city": "Portsmouth", "zip": "PO1 3AX"},
                    "items": items(items_count), "note": "Leave at the door", "total": 319.2})


def counters(node: Node) -> tuple[float, ...]:
    """Microseconds of the processor, bytes written, and microseconds of the clock."""
    process = Path("/proc", str(node.process.pid))
    written = dict(line.split(": ") for line in (process / "io").read_text().splitlines())["write_bytes"]
    return sum(int(task.read_text().split()[0]) for task in process.glob("task/*/schedstat")) / 1e3, int(written), time.monotonic() * 1e6


def measure(node: Node, count: int, depth: int, command: list[str], names: int = KEYS) -> list[float]:
    before = counters(node)
    if "$[N].count" in command:  # each request changes another piece
        with node.connect() as client:
            for n in range(0, ELEMENTS, ELEMENTS // count):
                assert isinstance(client.command(*(word.replace("[N]", f"[{n}]") for word in command)), bytes)
    else:
        subprocess.run(["redis-benchmark", "-h", node.host, "-p", str(node.plain_port), "-n", str(count), "-P", str(depth),
                        "-c", "4" if depth > 1 else "1", "-r", str(names), *command], check=True, capture_output=True)
    assert node.command("SAVE") == "OK"
    return [(end - begin) / count for begin, end in zip(before, counters(node))]


def print_medians(commands: list[str], rounds: list[list[list[float]]]) -> None:
    for command, measured in zip(commands, zip(*rounds)):
        processor, written, elapsed = (statistics.median(figures) for figures in zip(*measured))
        print(f"  {command:42} {processor:8.2f} us {written:8,.0f} bytes {1e6 / elapsed:10,.0f} a second")


def compare(title: str, text: str, count: int, depth: int, commands: list[str], rounds: int) -> None:
    print(f"{title}: {len(text):,} bytes, pipelines of {depth}")
    with Cluster(1, plain=True) as cluster, cluster.nodes[0].connect() as client:
        assert client.command("JSON.SET", "one", "$", text) == "OK"
        for n in range(KEYS if STRING in commands[0] else 0):
            assert client.pipeline([("SET", f"s:{n:012}", text), ("JSON.SET", f"d:{n:012}", "$", text)]) == ["OK"] * 2
        assert client.command("SAVE") == "OK"
        results = [[measure(cluster.nodes[0], count, depth, [text if word == "TEXT" else word for word in command.split()])
                    for command in commands] for _ in range(rounds)]
        print_medians(commands, results)


def compare_filters(count: int, depth: int, rounds: int) -> None:
    """Each round begins with empty keys. The second filter begins with room for 100 items, and grows."""
    print(f"{count:,} new items, pipelines of {depth}")
    commands = ["SADD set item:__rand_int__", "BF.ADD reserved item:__rand_int__", "BF.ADD growing item:__rand_int__"]
    results = []
    for _ in range(rounds):
        with Cluster(1, plain=True) as cluster:
            assert cluster.nodes[0].command("BF.RESERVE", "reserved", 0.01, count) == "OK"
            results.append([measure(cluster.nodes[0], count, depth, command.split(), 2_000_000_000) for command in commands])
    print_medians(commands, results)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    whole = [f"SET {STRING} TEXT", f"JSON.SET {DOCUMENT} $ TEXT", f"GET {STRING}", f"JSON.GET {DOCUMENT}"]
    compare("An order", order(8), 64000, 32, whole + [f"JSON.GET {DOCUMENT} $.{name}" for name in ("status", "total")], rounds)
    compare("A long order", order(96), 1000, 1, whole, rounds)
    compare("An array", compact(items(ELEMENTS)), 100, 1, ["INCR n"] + [f"JSON.NUMINCRBY one $[{n}].count 1" for n in ("N", -1)], rounds)
    compare("A flat object", compact({f"name-{n}": n for n in range(54000)}), 200, 1, ["JSON.NUMINCRBY one name-53999 1"], rounds)
    compare_filters(640_000, 32, rounds)


if __name__ == "__main__":
    main()
