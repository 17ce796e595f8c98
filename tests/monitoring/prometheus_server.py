"""prometheus_server.py: a Prometheus of a test's own, which scrapes the nodes of a cluster and has the rules of deploy/prometheus."""
import json
import re
import shutil
import subprocess
import urllib.parse
import urllib.request
from pathlib import Path

from http_port import open_http_ports
from kvd_cluster import REPOSITORY, Cluster, free_ports, release_ports, spawn, wait_until

RULES = Path(REPOSITORY) / "deploy" / "prometheus" / "alerts.yml"
GATEWAY_RULES = RULES.with_name("gateway-alerts.yml")
__all__ = ["Prometheus", "open_http_ports"]


def rules_at_once(file: Path = RULES) -> str:
    """The rules, but alerts fire after 2 s of their cause. test_rules.py looks at the real times."""
    return re.sub(r"^(\s+for:) \w+$", r"\1 2s", file.read_text(encoding="utf-8"), flags=re.MULTILINE)


class Prometheus:
    """Use it in a `with` statement. `seconds`: between two looks at the nodes."""

    def __init__(self, cluster: Cluster, rules: str, seconds: int = 1, job: str = "kvd", targets: list[str] | None = None) -> None:
        self.directory = Path(cluster.directory) / "prometheus"
        self.directory.mkdir()
        self.ports = free_ports(1)
        self.address = f"127.0.0.1:{self.ports[0]}"
        targets = targets or [f"{node.host}:{node.http_port}" for node in cluster.nodes]
        (self.directory / "alerts.yml").write_text(rules, encoding="utf-8")
        (self.directory / "prometheus.yml").write_text(json.dumps({  # which is YAML, too
            "global": {"scrape_interval": f"{seconds}s", "scrape_timeout": f"{seconds}s", "evaluation_interval": f"{seconds}s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": job, "static_configs": [{"targets": targets}]}],
        }), encoding="utf-8")

    def __enter__(self) -> "Prometheus":
        program = shutil.which("prometheus")
        assert program
        self.process = spawn([program, f"--config.file={self.directory}/prometheus.yml", f"--storage.tsdb.path={self.directory}/data",
                              f"--web.listen-address={self.address}", "--log.level=warn"], self.directory / "prometheus.log")
        wait_until(self.is_ready, 60, "Prometheus")
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        release_ports(self.ports)

    def _get(self, path: str) -> bytes:
        with urllib.request.urlopen(f"http://{self.address}{path}", timeout=30) as answer:
            return answer.read()

    def is_ready(self) -> bool:
        try:
            return b"Ready" in self._get("/-/ready")
        except OSError:
            return False

    def query(self, expression: str) -> list[dict]:
        """The series of an instant vector; fails if Prometheus does not understand the expression."""
        answer = json.loads(self._get("/api/v1/query?" + urllib.parse.urlencode({"query": expression})))
        assert answer["status"] == "success", answer
        return answer["data"]["result"]

    def firing(self) -> dict[str, list[dict[str, str]]]:
        """The alerts that fire now: their labels, by their names."""
        alerts: dict[str, list[dict[str, str]]] = {}
        for alert in json.loads(self._get("/api/v1/alerts"))["data"]["alerts"]:
            if alert["state"] == "firing":
                alerts.setdefault(alert["labels"]["alertname"], []).append(alert["labels"])
        return alerts

    def wait_for_nodes(self, count: int) -> None:
        wait_until(lambda: len(self.query("up == 1")) == count, 60, "Prometheus to have seen %d nodes" % count)
