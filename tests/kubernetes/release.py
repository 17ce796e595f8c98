"""release.py: one installation of kvd in a namespace of its own, and what an operator does with it."""
import json
import os
import re
import secrets
import subprocess
import sys
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]
from machines import HERE, Object, wait_for

TREE = HERE.parents[1]
sys.path.insert(0, str(TREE / "tests" / "cluster" / "harness"))
from resp import Connection, ConnectionLost, ReplyTimeout, make_tls  # noqa: E402

PAGE = "install-kubernetes.md"
IMAGE = "image.repository=kvd-test-pods,image.tag=current"
SMALL = IMAGE + ",minReadySeconds=1,resources.requests.cpu=100m,resources.requests.memory=256Mi,resources.limits.memory=256Mi"
NEW_CERTIFICATE = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"


def load(text: str) -> list[Object]:
    return [item for item in yaml.safe_load_all(text) if item]


def manual(heading: str, page: str = PAGE) -> list[str]:
    """The first commands below a heading."""
    text = (TREE / "docs" / page).read_text(encoding="utf-8")
    block = re.search(r"^#+ %s\n(?:.*?\n)??\n((?:    [^\n]*\n)+)" % re.escape(heading), text, re.MULTILINE | re.DOTALL)
    assert block is not None, f"{page} has no commands below {heading}"
    return [line.split("  #")[0].strip() for line in block.group(1).splitlines()]


class Release:
    def __init__(self, directory: Path) -> None:
        self.directory, self.namespace, self.password = directory, "test-" + secrets.token_hex(3), secrets.token_hex(16)
        self.has_tls = False
        (directory / "deploy").symlink_to(TREE / "deploy")
        self.run(f"""cp {os.environ['KUBECONFIG']} kubeconfig
            kubectl config set-context --current --namespace {self.namespace}
            kubectl create namespace {self.namespace}
            kubectl label namespace {self.namespace} pod-security.kubernetes.io/enforce=restricted
            kubectl create secret generic kvd --from-literal=members={secrets.token_hex(24)} --from-literal=password={self.password}
            {NEW_CERTIFICATE} -subj /CN=CA -keyout ca.key -out ca.crt""")
        self.issue_certificate()
        self.tls = make_tls(directory / "ca.crt")
        self.tls.check_hostname = False  # the tests are outside the cluster, and have no DNS

    def attempt(self, command: str, text: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(["bash", "-eo", "pipefail", "-c", command], input=text, cwd=self.directory, capture_output=True, text=True,
                              env={**os.environ, "KUBECONFIG": str(self.directory / "kubeconfig")}, timeout=600, check=False)

    def run(self, command: str, text: str = "") -> str:
        done = self.attempt(command, text)
        assert done.returncode == 0, f"{command}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout

    def get(self, what: str) -> Any:
        return json.loads(self.run(f"kubectl get -o json {what}"))

    def apply(self, objects: list[Object], options: str = "") -> None:
        self.run(f"kubectl apply {options} -f -", yaml.dump_all(objects))

    def install(self, values: str = "", chart: str = "deploy/helm/kvd") -> None:
        self.run(f"helm install kvd {chart} --wait --set {SMALL},{values}")
        self.has_tls = "tls.secret" in values

    def upgrade(self, values: str) -> None:
        self.run(f"helm upgrade kvd deploy/helm/kvd --reset-then-reuse-values --wait --set '{values}'")

    def follow(self, heading: str, page: str = PAGE) -> None:
        for command in manual(heading, page):
            (self.attempt if command.endswith(" force-new-cluster") else self.run)(command)

    def issue_certificate(self) -> None:
        self.run(f"""{NEW_CERTIFICATE} -subj /CN=kvd -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
                -addext 'subjectAltName=DNS:*.kvd.{self.namespace}.svc,DNS:kvd-plain.{self.namespace}.svc'
            kubectl create secret generic kvd-tls --from-file=tls.crt,tls.key,ca.crt --dry-run=client -o json | kubectl apply -f -""")

    def pods(self) -> dict[str, Object]:
        return {pod["metadata"]["name"]: pod for pod in self.get("pods -l app.kubernetes.io/name=kvd")["items"]}

    def containers(self) -> set[str]:
        """A restart gives a container a new id."""
        return {pod["status"]["containerStatuses"][0]["containerID"] for pod in self.pods().values()}

    def connect(self, pod: str = "kvd-0", port: int = 6379) -> Connection:
        address = self.pods().get(pod, {}).get("status", {}).get("podIP")
        if address is None:
            raise ConnectionLost(f"{pod} has no address")
        connection = Connection(f"{address}:{port + self.has_tls}", connect_timeout=2, tls=self.tls if self.has_tls else None)
        connection.command("AUTH", self.password)
        return connection

    def ask(self, *words: object, pod: str = "kvd-0") -> Any:
        """None: the pod does not answer."""
        try:
            with self.connect(pod) as connection:
                return connection.command(*words)
        except (ConnectionLost, ReplyTimeout):
            return None

    def members(self) -> list[dict[str, str]]:
        """The leader is first."""
        lines = re.findall(r"member_(\d+):(.*?,bus_host=(kvd-\d).*?)\\n", str(self.ask("RAFT", "STATUS")))
        return [dict((pair.split("=") for pair in fields.split(",")), id=number, pod=pod) for number, fields, pod in lines]

    def leader(self) -> str:
        return str(wait_for("a leader", lambda: [member["pod"] for member in self.members() if member["leader"] == "yes"])[0])

    def wait_until_whole(self, count: int = 3) -> None:
        wanted = [(f"kvd-{number}", "voter") for number in range(count)]
        wait_for(f"{count} voters", lambda: sorted((member["pod"], member["kind"]) for member in self.members()) == wanted and
                 all(self.ask("EXISTS", "none", pod=pod) == 0 for pod, _ in wanted))
        wait_for(f"{count} pods", lambda: len(self.pods()) == count)
        self.run("kubectl wait --for=condition=Ready --timeout=2m pod -l app.kubernetes.io/name=kvd")
