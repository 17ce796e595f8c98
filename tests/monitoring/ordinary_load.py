#!/usr/bin/python3
"""ordinary_load.py: does an alert fire in ordinary load?

    tests/monitoring/ordinary_load.py [MINUTES]     60, if none are given

Three nodes, a Prometheus that looks at them every 5 s and has the rules of deploy/prometheus as they are, and 100 requests a
second, SET and GET in turns. Prints each alert that fired or was about to, and for how long. Ends with 1 if one fired.
"""
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster" / "harness"))
from kvd_cluster import Cluster  # noqa: E402
from prometheus_server import RULES, Prometheus, open_http_ports  # noqa: E402
from resp import Connection, ErrorReply  # noqa: E402

REQUESTS_PER_SECOND = 100
SECONDS_BETWEEN_LOOKS = 5


def load(cluster: Cluster, seconds: float) -> tuple[int, int]:
    """Requests and errors."""
    connections = [Connection(f"{node.host}:{node.plain_port}", 30) for node in cluster.nodes]
    begin, number, errors = time.monotonic(), 0, 0
    while time.monotonic() - begin < seconds:
        key = f"key:{number // 2 % 10000}"
        request = ("SET", key, "x" * 100) if number % 2 == 0 else ("GET", key)
        errors += isinstance(connections[number // 2 % len(connections)].command(*request), ErrorReply)
        number += 1
        time.sleep(max(0.0, begin + number / REQUESTS_PER_SECOND - time.monotonic()))
    return number, errors


def main() -> int:
    minutes = float(sys.argv[1]) if len(sys.argv) > 1 else 60
    with Cluster(configure=open_http_ports, plain=True) as cluster, \
            Prometheus(cluster, RULES.read_text(encoding="utf-8"), SECONDS_BETWEEN_LOOKS) as prometheus:
        prometheus.wait_for_nodes(len(cluster.nodes))
        requests, errors = load(cluster, minutes * 60)
        span = f"[{int(minutes * 60) + 60}s]"
        looks = prometheus.query(f"sum(count_over_time(up{span}))")[0]["value"][1]
        missed = prometheus.query(f"sum(count_over_time((up == 0){span[:-1]}:{SECONDS_BETWEEN_LOOKS}s]))")
        alerts = prometheus.query(f"count_over_time(ALERTS{span})")
    print(f"{minutes:g} minutes, {requests} requests, {errors} errors; {looks} looks at nodes, "
          f"{missed[0]['value'][1] if missed else 0} in vain")
    fired = 0
    for alert in alerts:
        labels, count = alert["metric"], int(alert["value"][1])
        fired += labels["alertstate"] == "firing"
        print(f"  {labels['alertname']} was {labels['alertstate']} for {count * SECONDS_BETWEEN_LOOKS} s: {labels}")
    print(f"{fired} alerts fired")
    return 1 if fired else 0


if __name__ == "__main__":
    sys.exit(main())
