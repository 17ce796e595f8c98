"""api_server.py: Kubernetes' API server with its etcd, on loopback, and helm for it."""
import json
import os
import secrets
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests" / "cluster" / "harness"))
from kvd_cluster import free_ports, release_ports  # noqa: E402

TOOLS = Path(os.environ.get("KVD_TEST_CHART_TOOLS", TREE / "build" / "chart-tools"))
CHART = TREE / "deploy" / "helm" / "kvd"
START_SECONDS = 300

Object = dict[str, Any]


def wait_for(what: str, question: Callable[[], bool]) -> None:
    deadline = time.monotonic() + START_SECONDS
    while not question():
        assert time.monotonic() < deadline, f"{what}: not within {START_SECONDS} s"
        time.sleep(0.5)


class ApiServer:
    def __init__(self, directory: Path, port: int, token: str) -> None:
        self.directory, self.url, self.token = directory, f"https://127.0.0.1:{port}", token
        self.certificate = directory / "apiserver.crt"
        self.configuration = directory / "kubeconfig"
        self.configuration.touch(mode=0o600)
        self.configuration.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.url, "certificate-authority": str(self.certificate)}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def problems(self, method: str, path: str, body: Object | None = None) -> list[str]:
        """Errors and warnings."""
        request = urllib.request.Request(self.url + path, json.dumps(body).encode() if body else None, method=method, headers={
            "Authorization": f"Bearer {self.token}", "Content-Type": "application/apply-patch+yaml"})
        try:
            context = ssl.create_default_context(cafile=self.certificate)
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
            with opener.open(request, timeout=60) as answer:
                return list(answer.headers.get_all("Warning", []))
        except urllib.error.HTTPError as error:
            return [error.read().decode()]
        except OSError as error:
            return [str(error)]

    def apply(self, namespace: str | None, *objects: Object) -> list[str]:
        """As `kubectl apply --server-side`. Returns errors and warnings."""
        problems = []
        for item in objects:
            group = ("/apis/" if "/" in item["apiVersion"] else "/api/") + item["apiVersion"]
            place = f"{group}/namespaces/{namespace}" if namespace else group
            plural = item["kind"].lower().replace("policy", "policie") + "s"
            path = f"{place}/{plural}/{item['metadata']['name']}?fieldManager=test&fieldValidation=Strict"
            problems += self.problems("PATCH", path, item)
        return problems

    def new_namespace(self) -> str:
        """One that warns of each pod that does not meet the strictest Pod Security Standard."""
        name = "test-" + secrets.token_hex(4)
        labels = {"pod-security.kubernetes.io/warn": "restricted"}
        assert self.apply(None, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}) == []
        return name

    def helm(self, *arguments: str, values: Object | None = None) -> subprocess.CompletedProcess[str]:
        """It knows no other cluster than this one."""
        environment = {"KUBECONFIG": str(self.configuration), "HOME": str(self.directory)}
        return subprocess.run([str(TOOLS / "helm"), *arguments, *(["--values", "-"] if values else [])], env=environment,
                              input=json.dumps(values), capture_output=True, text=True, timeout=300, check=False)


@contextmanager
def process(directory: Path, *command: str) -> Iterator[subprocess.Popen[bytes]]:
    with open(directory / f"{Path(command[0]).name}.log", "wb") as log, \
            subprocess.Popen(command, cwd=directory, stdout=log, stderr=log) as started:
        try:
            yield started
        finally:
            started.kill()


@contextmanager
def running(directory: Path) -> Iterator[ApiServer]:
    ports = free_ports(3)
    clients, peers = (f"http://127.0.0.1:{port}" for port in ports[:2])
    server = ApiServer(directory, ports[2], secrets.token_hex(16))
    (directory / "tokens").write_text(f"{server.token},test,1,system:masters\n")
    subprocess.run(["openssl", "genrsa", "-out", directory / "accounts.key"], check=True, capture_output=True)
    release_ports(ports)
    with ExitStack() as stack:
        stack.enter_context(process(directory, "etcd", "--listen-client-urls", clients, "--advertise-client-urls", clients,
                                    "--listen-peer-urls", peers))
        started = stack.enter_context(process(
            directory, str(TOOLS / "kube-apiserver"), f"--etcd-servers={clients}", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", f"--secure-port={ports[2]}", "--endpoint-reconciler-type=none", "--cert-dir=.",
            "--token-auth-file=tokens", "--service-account-issuer=test", "--service-account-key-file=accounts.key",
            "--service-account-signing-key-file=accounts.key", "--service-cluster-ip-range=192.0.2.0/24",
            "--disable-admission-plugins=ServiceAccount"))  # no controller makes the account `default`
        wait_for("the API server", lambda: started.poll() is not None or not server.problems("GET", "/readyz"))
        assert started.poll() is None, (directory / "kube-apiserver.log").read_text()[-2000:]
        for kind in "servicemonitors", "prometheusrules":
            assert server.apply(None, yaml.safe_load((TOOLS / "kinds" / f"monitoring.coreos.com_{kind}.yaml").read_text())) == []
            wait_for(kind, lambda: not server.problems("GET", f"/apis/monitoring.coreos.com/v1/{kind}"))
        yield server
