#!/usr/bin/python3
"""machines.py: starts a Kubernetes of four machines, and runs a command beside its API server.

    tests/kubernetes/isolated tests/kubernetes/machines.py TOOLS IMAGES COMMAND...

Machine N has the address 10.1.N.2, and its pods 10.2.N.*. Services have 10.3.*. All have IPv6 addresses too.
"""
import json
import os
import secrets
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
MACHINES = "m1", "m2", "m3", "m4"  # m1 is for the applications
API = "10.1.0.1"
VOLUMES = 80

Object = dict[str, Any]


def folder() -> Path:
    return Path(os.environ["KUBECONFIG"]).parent


def run(command: str, text: str = "") -> str:
    done = subprocess.run(["bash", "-ec", command], input=text, cwd=folder(), capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


def wait_for(what: str, question: Callable[[], Any], seconds: float = 180) -> Any:
    deadline = time.monotonic() + seconds
    while not (answer := question()):
        assert time.monotonic() < deadline, f"{what}: not within {seconds} s"
        time.sleep(0.5)
    return answer


def start(place: Path, command: str) -> int:
    with open(place / f"{Path(command.split()[0]).name}.log", "ab") as log:
        return subprocess.Popen(command.split(), cwd=place, stdin=subprocess.DEVNULL, stdout=log, stderr=log).pid


def boot(machine: str) -> None:
    number, disk = machine[1:], folder() / machine
    disk.mkdir(exist_ok=True)
    pid = start(disk, f"{HERE}/isolated {HERE}/machine {number}")
    first = wait_for(machine, lambda: run(f'pgrep -P "$(pgrep -P {pid} unshare)" || true')).strip()
    (disk / "pid").write_text(first)
    run("ip -batch -", f"""link add {machine} up type veth peer name eth0 netns {first}
        address add 10.1.{number}.1/24 dev {machine}
        address add fd00:1:{number}::1/64 dev {machine}
        route add 10.2.{number}.0/24 via 10.1.{number}.2
        route add fd00:2:{number}::/64 via fd00:1:{number}::2\n""")


def cut_power(machine: str) -> None:
    """Its cable goes first, so that no connection is closed."""
    run(f"ip link delete {machine}")
    file = folder() / machine / "pid"
    pid = int(file.read_text())
    file.unlink()
    os.kill(pid, signal.SIGKILL)
    wait_for(f"the end of {machine}", lambda: not Path(f"/proc/{pid}").exists())  # its first process is the last to go


def start_control_plane() -> None:
    token = secrets.token_hex(16)
    run(f"""ip address add {API}/32 dev lo
        ip route add blackhole default
        ip route add blackhole ::/0
        openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=api -addext subjectAltName=IP:{API} -keyout key -out certificate
        echo {token},test,1,system:masters >tokens
        kubectl config set-cluster test --server https://{API}:6443 --certificate-authority certificate --embed-certs
        kubectl config set-credentials test --token {token}
        kubectl config set-context test --cluster test --user test
        kubectl config use-context test""")
    start(folder(), "etcd --data-dir /run/etcd")
    start(folder(), f"""kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address={API} --token-auth-file=tokens --cert-dir=.
        --tls-cert-file=certificate --tls-private-key-file=key --service-account-issuer=test --service-account-key-file=key
        --service-account-signing-key-file=key --service-cluster-ip-range=10.3.0.0/16,fd00:3::/112
        --kubelet-preferred-address-types=InternalIP --feature-gates=SizeBasedListCostEstimate=false""")
    wait_for("the API server", lambda: run("kubectl get --raw /readyz || true") == "ok")
    for program in "kube-scheduler", "kube-controller-manager --flex-volume-plugin-dir=/run/plugins":
        start(folder(), f"{program} --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false")


def volume(number: int) -> Object:
    """Any machine can mount it, like a disk of a cloud."""
    path = folder() / "volumes" / str(number)
    path.mkdir(parents=True)
    anywhere = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"}, "spec": {
        "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": str(path)}, "nodeAffinity": {"required": anywhere}}}


def put_name_servers_on(*machines: str) -> None:
    for machine in MACHINES:
        run(f"kubectl label --overwrite node {machine} name-server={machine in machines}")
    wanted = sorted(f"{machine}=true" for machine in machines)
    wait_for("the name servers", lambda: wanted == sorted(run(
        "kubectl -n kube-system get pods -o jsonpath='{range .items[*]}{.spec.nodeName}={.status.containerStatuses[0].ready} {end}'").split()))


def main(tools: str, images: str, *command: str) -> int:
    with tempfile.TemporaryDirectory(prefix="kvd-", dir="/var/tmp") as top:
        os.environ.update(KUBECONFIG=f"{top}/kubeconfig", HOME=top, PATH=f"{tools}:{os.environ['PATH']}:/usr/sbin", no_proxy="*", NO_PROXY="*")
        os.symlink(images, f"{top}/images.tar")
        print("starting Kubernetes", flush=True)
        start_control_plane()
        for machine in MACHINES:
            boot(machine)
        try:
            run("kubectl create -f -", "".join(json.dumps(volume(number)) for number in range(VOLUMES)))
            run(f"kubectl create -f {tools}/kinds/monitoring.coreos.com_servicemonitors.yaml -f {tools}/kinds/monitoring.coreos.com_prometheusrules.yaml")
            run("kubectl -n kube-system create secret generic names --from-file kubeconfig")
            run("kubectl create -f -", (HERE / "name-servers.yaml").read_text().replace("TOOLS", tools))
            wait_for("the machines", lambda: run("kubectl get nodes").count(" Ready ") == len(MACHINES))
            run("kubectl taint node m1 applications:NoSchedule")
            put_name_servers_on("m1", "m2")
            return subprocess.call(command)
        except AssertionError:
            print(run("tail -n 8 *.log m1/*.log m1/log/{containerd,kube*}; kubectl get events -A | tail -n 20"))
            raise
        finally:
            for file in list(folder().glob("m?/pid")):
                cut_power(file.parent.name)


if __name__ == "__main__":
    if os.getppid() != 1 or len(sys.argv) < 4:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
