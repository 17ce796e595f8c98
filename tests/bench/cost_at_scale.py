#!/usr/bin/python3
"""What a very small and a very large data set cost, with the default settings.

small  memory and disk of three nodes with 5 MB, under 220 commands a second, for an hour
large  20 GB on nodes of 2 GiB: the load, random overwrites, a backup, a new node, a kill. It needs root and 100 GB of disk
"""
import argparse
import contextlib
import random
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cost_data import DAY, KINDS, POOL, Command, job, session, token
from cost_systems import PATIENCE_S, Usage, save, send  # it puts the harness of tests/cluster on the path

import kvcli
from control_groups import Limits
from growing import Growing
from kvd_cluster import Cluster, wait_until

MIB = 1 << 20
WRITES_PER_SECOND = 5000


def disk_bytes(node: Any) -> int:
    return int(subprocess.run(["du", "-sB1", node.directory], capture_output=True, check=False).stdout.split()[0])


def small(scale: float) -> None:
    keys, most = 4000, [0, 0, 0]
    with Cluster() as cluster, cluster.wait_for_leader().connect() as client:
        send(client, (KINDS["session"].write(key, key) for key in range(keys)))
        begun = time.monotonic()
        for step in range(1, int(3600 * 20 * scale) + 1):
            some = random.choices(range(keys), k=7)
            send(client, [*(KINDS["session"].write(key, step + key) for key in some[:4]), *((b"GET", b"session:" + token(key)) for key in some[4:]),
                          (b"LPUSH", b"queue", job(step)), (b"RPOP", b"queue"), (b"SET", b"lock:%d" % step, b"1", b"EX", b"5"), (b"INCR", b"hits")])
            time.sleep(max(0, begun + step / 20 - time.monotonic()))
            for node in cluster.nodes if step % 100 == 0 else []:
                most = [max(pair) for pair in zip(most, (node.anonymous_bytes(), node.resident_bytes(), disk_bytes(node)))]
            if step % 6000 == 0:
                print(f"{step // 1200} minutes: a node has had at most {most[0] // MIB} MiB of its own memory, {most[1] // MIB} MiB with mapped files, "
                      f"and {most[2] // MIB} MiB of disk", flush=True)


def write(key: int, value: int) -> Command:
    """Names ascend with their numbers, which makes the first load faster and fills the pages."""
    return b"SET", b"session:%08x%s" % (key, token(key)[:24]), session(value % POOL), b"EX", DAY


def report(what: str, node: Any, begun: float, before: Usage, writes: int) -> None:
    seconds, cost, status = time.monotonic() - begun, Usage.of(node.process.pid).each_since(before, writes), node.status()
    print(f"{what}: {seconds:.0f} s, {writes / seconds:,.0f} writes a second; each {cost.written:,.0f} bytes written, {cost.pages:.1f} pages read, "
          f"{cost.microseconds:.0f} µs. GB of data {status['data_bytes'] / 1e9:.1f}, of pages in use {status['data_used_bytes'] / 1e9:.1f}, "
          f"of the data file {status['data_file_bytes'] / 1e9:.1f}, of all files {disk_bytes(node) / 1e9:.1f}", flush=True)


@contextlib.contextmanager
def under_load(what: str, node: Any, keys: int) -> Iterator[None]:
    def overwrite() -> int:
        count = 0
        with node.connect() as client:
            while not ended.wait(max(0, begun + count / WRITES_PER_SECOND - time.monotonic())):
                send(client, (write(random.randrange(keys), random.randrange(POOL)) for _ in range(500)))
                count += 500
        return count

    ended, begun, before = threading.Event(), time.monotonic(), Usage.of(node.process.pid)
    with ThreadPoolExecutor() as pool:
        writes = pool.submit(overwrite)
        try:
            yield
        finally:
            ended.set()
    report(what, node, begun, before, writes.result())


def large(scale: float) -> None:
    keys = int(16_700_000 * scale)
    with Limits() as limits, Growing(2, 1, {"command-timeout": "10m"}) as cluster:
        first, second = cluster.nodes
        for node in cluster.nodes:
            limits.limit_memory(node, 2048)
        cluster.start()
        begun, before = time.monotonic(), Usage.of(first.process.pid)
        with first.connect() as client:
            for tenth in range(10):
                send(client, (write(key, key) for key in range(keys * tenth // 10, keys * (tenth + 1) // 10)))
                report(f"load, {tenth + 1}0 %", first, begun, before, keys * (tenth + 1) // 10)
        save(first)
        with under_load("overwrites", first, keys):
            time.sleep(120 * scale)
        with under_load("a backup", first, keys):
            subprocess.run(kvcli.command([first], "backup", "-"), stdout=subprocess.DEVNULL, check=True, timeout=PATIENCE_S)
        with under_load("a new node has its snapshot", first, keys):
            cluster.join(second, first)
            wait_until(lambda: "event=snapshot-installed" in second.last_log(), 2 * PATIENCE_S, "the snapshot", 1)
        begun = time.monotonic()
        wait_until(lambda: (second.status() or {}).get("applied_index") == first.status()["applied_index"], PATIENCE_S, "the log", 1)
        print(f"without load it has caught up after {time.monotonic() - begun:.0f} s", flush=True)
        with under_load("overwrites of two nodes", cluster.wait_for_leader(), keys):
            time.sleep(20 * scale)
        first.kill9()
        begun = time.monotonic()
        first.start()
        cluster.wait_for_leader(PATIENCE_S)
        assert cluster.wait_until_equal(PATIENCE_S)["key_count"] == keys
        print(f"after a kill both have the same digest within {time.monotonic() - begun:.0f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=["small", "large"])
    parser.add_argument("--scale", type=float, default=1, help="of the time or the data")
    options = parser.parse_args()
    (small if options.part == "small" else large)(options.scale)


if __name__ == "__main__":
    main()
