#!/usr/bin/python3
"""failover_picture.py FILE: takes the manual's picture of the web UI: a real cluster under load, after its leader was killed."""
import sys
import time
from pathlib import Path

from browser import Browser

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster" / "harness"))
from gateways import Gateway  # noqa: E402
from http_port import open_http_ports  # noqa: E402
from kvd_cluster import Cluster, wait_until  # noqa: E402
from workload import WriterLoad  # noqa: E402

SECONDS_SHOWN = 12  # before the kill, and after it


def main(path: str) -> None:
    with Cluster(3, {"queues": "queue:mail"}, configure=open_http_ports) as cluster, Gateway(cluster, name="local") as gateway, \
            Browser() as browser, WriterLoad([gateway.address]).start():
        cluster.wait_for_leader().command("RAFT", "TRANSFER", 1)  # as in the README
        leader = cluster.node(1)
        wait_until(lambda: cluster.wait_for_leader() is leader, 30, "node 1 to lead")
        gateway.command("RPUSH", "queue:mail", *range(12))
        browser.set_screen(1200, moves=False)
        browser.get(f"http://127.0.0.1:{cluster.followers()[0].http_port}/")
        time.sleep(SECONDS_SHOWN)
        leader.kill9()
        wait_until(lambda: "took over" in browser.text("#story"), 30, "the failover")
        time.sleep(SECONDS_SHOWN)
        browser.save_whole_page(Path(path))


if __name__ == "__main__":
    main(sys.argv[1])
