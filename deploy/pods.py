"""pods.py: runs Kubernetes' objects in a Docker engine. It stands in for the kubelet, and for the controllers that the chart needs."""
import os
import re
import ssl
import subprocess
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from containers import Failed, run, say, wait_for
from kvd_cluster import free_ports, release_ports
from resp import Connection

NAMESPACE = "default"
SERVICES_SECONDS = 3  # a slow cluster takes so long to tell its services that a pod stops

Object = dict[str, Any]


def docker(*arguments: str) -> str:
    result = run("docker", *arguments, timeout=1800)  # a build on a busy machine
    if result.returncode != 0:
        raise Failed(f"docker {' '.join(arguments)}\n{result.stdout[-2000:]}{result.stderr[-2000:]}")
    return str(result.stdout.strip())


def remove_container(name: str) -> None:
    try:
        docker("rm", "-fv", name)
    except Failed:  # Docker cannot remove a container that is just ending by itself
        time.sleep(2)
        docker("rm", "-fv", name)


@dataclass
class Pod:
    spec: Object
    claims: dict[str, str]  # of a StatefulSet: {volume: its claim}
    domain: str = ""

    @property
    def containers(self) -> list[Object]:
        """Sidecars first. The first one has the network and the name of the pod."""
        return [*self.spec.get("initContainers", []), *self.spec["containers"]]

    def port(self, port: int | str) -> int:
        return port if isinstance(port, int) else next(p["containerPort"] for p in self.containers[0]["ports"] if p["name"] == port)


class Namespace:
    """A network with pods, volumes and secrets. All containers have one image."""

    def __init__(self, image: str, directory: Path) -> None:
        self.image, self.directory = image, directory
        self.project = f"kvdkube{os.getpid()}"
        self.secrets: dict[str, dict[str, str]] = {}
        self.objects: dict[tuple[str, str], Object] = {}  # by kind and name
        self.pods: dict[str, Pod] = {}
        self.host_ports: dict[tuple[str, int], int] = {}
        docker("network", "create", self.project)

    def remove(self) -> None:
        for container in self.container_names():
            remove_container(container)
        for volume in docker("volume", "ls", "-q", "--filter", f"name={self.project}-").split():
            docker("volume", "rm", volume)
        docker("network", "rm", self.project)

    def container_names(self) -> list[str]:
        return docker("ps", "-a", "--format", "{{.Names}}", "--filter", f"name={self.project}-").split()

    # ---- the kubelet ----

    def address(self, name: str, port: int) -> str:
        """Where this machine reaches a pod's port, also after the pod was replaced."""
        if (name, port) not in self.host_ports:
            [self.host_ports[name, port]] = free_ports(1)
            release_ports([self.host_ports[name, port]])  # the engine takes it
        return f"127.0.0.1:{self.host_ports[name, port]}"

    def volume(self, name: str, pod: Pod, volume_name: str) -> str:
        """What stands before the path in `docker run -v`."""
        group = pod.spec["securityContext"]["fsGroup"]
        volume = {"persistentVolumeClaim": {"claimName": pod.claims[volume_name]}} if volume_name in pod.claims else \
            next(volume for volume in pod.spec["volumes"] if volume["name"] == volume_name)
        if "emptyDir" in volume:
            return ""
        if "secret" in volume:
            return self.secret_volume(self.directory / f"{name}-{volume_name}", volume["secret"], group) + ":"
        claim = f"{self.project}-{volume['persistentVolumeClaim']['claimName']}"
        if run("docker", "volume", "inspect", claim).returncode != 0:
            # A new file system, as the provisioner leaves it: of root, open to the pod's group, with a folder of its own.
            docker("run", "--rm", "--user", "0", "-v", f"{claim}:/volume", "--entrypoint", "sh", self.image, "-c",
                   f"chown 0:{group} /volume && chmod 2775 /volume && mkdir -m 0700 /volume/lost+found")
        return claim + ":"

    def secret_volume(self, directory: Path, volume: Object, group: int) -> str:
        directory.mkdir(exist_ok=True)
        for item in volume["items"]:
            path = directory / item["path"]
            path.write_text(self.secrets[volume["secretName"]][item["key"]])
            os.chown(path, 0, group)
            path.chmod(volume.get("defaultMode", 0o644))
        return str(directory)

    def environment(self, name: str, container: Object) -> dict[str, str]:
        """Kubernetes puts the values of earlier variables into later ones."""
        fields = {"metadata.name": name, "metadata.namespace": NAMESPACE}
        values: dict[str, str] = {}
        for variable in container["env"]:
            if "value" in variable:
                value = re.sub(r"\$\((\w+)\)", lambda match: values[match.group(1)], variable["value"])
            elif "fieldRef" in variable["valueFrom"]:
                value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            else:
                value = self.secrets[variable["valueFrom"]["secretKeyRef"]["name"]][variable["valueFrom"]["secretKeyRef"]["key"]]
            values[variable["name"]] = value
        return values

    def container_name(self, name: str, container: Object) -> str:
        return f"{self.project}-{name}" + ("" if container is self.pods[name].containers[0] else f".{container['name']}")

    def network_options(self, name: str, pod: Pod, container: Object) -> list[str]:
        if container is not pod.containers[0]:
            return ["--network", f"container:{self.project}-{name}"]
        options = ["--network", self.project, "--hostname", name] + (["--network-alias", f"{name}.{pod.domain}"] if pod.domain else [])
        ports = {port["containerPort"] for port in container.get("ports", [])}
        ports |= {pod.port(container[kind]["httpGet"]["port"]) for kind in container if kind.endswith("Probe")}
        return options + [f"--publish={self.address(name, port)}:{port}" for port in ports]

    def start(self, name: str, pod: Pod) -> None:
        self.pods[name] = pod
        context = pod.spec["securityContext"]
        for container in pod.containers:
            rights = container["securityContext"]
            options = ["--name", self.container_name(name, container), "--restart", "always", "--no-healthcheck",
                       "--user", f"{context['runAsUser']}:{context['runAsGroup']}", "--group-add", str(context["fsGroup"]),
                       "--memory", container["resources"]["limits"]["memory"].removesuffix("i")]
            options += self.network_options(name, pod, container)
            options += ["--read-only"] if rights["readOnlyRootFilesystem"] else []
            options += [] if rights["allowPrivilegeEscalation"] else ["--security-opt", "no-new-privileges"]
            options += [f"--cap-drop={capability}" for capability in rights["capabilities"]["drop"]]
            options += [f"--volume={self.volume(name, pod, mount['name'])}{mount['mountPath']}{':ro' if mount.get('readOnly') else ''}"
                        for mount in container.get("volumeMounts", [])]
            options += [f"--env={variable}={value}" for variable, value in self.environment(name, container).items()]
            command = container.get("command", [])
            options += ["--entrypoint", command[0]] if command else []
            docker("run", "-d", *options, self.image, *command[1:], *container.get("args", []))
            if "startupProbe" in container:
                wait_for(f"the sidecar of {name}", 180, lambda: self.probe(name, "startupProbe"))

    def stop(self, name: str, kill: bool = False) -> None:
        """The pod is gone, and its claims stay."""
        pod = self.pods[name]
        deadline = time.monotonic() + pod.spec.get("terminationGracePeriodSeconds", 30)
        for container in reversed(pod.containers):
            container_name = self.container_name(name, container)
            if not kill:
                if "lifecycle" in container:
                    self.leave_services(name, container["lifecycle"]["preStop"]["exec"]["command"])
                docker("stop", "--time", str(max(1, int(deadline - time.monotonic()))), container_name)
                if docker("inspect", "--format", "{{.State.ExitCode}}", container_name) == "137":
                    raise Failed(f"{name}: {container['name']} did not stop in its time")
            remove_container(container_name)
        del self.pods[name]

    def leave_services(self, name: str, command: list[str]) -> None:
        """They send it new clients for a while after it was told to stop. Ends with an exception if it would not serve them."""
        with subprocess.Popen(["docker", "exec", f"{self.project}-{name}", *command]) as hook:
            time.sleep(SERVICES_SECONDS)
            if hook.poll() is not None or not self.probe(name, "livenessProbe"):
                raise Failed(f"{name} stops while its services still send it clients")
        if hook.returncode != 0:
            raise Failed(f"{name}: {' '.join(command)} ended with {hook.returncode}")

    def probe(self, name: str, kind: str) -> bool:
        pod = self.pods[name]
        probe = pod.containers[0][kind]
        get = probe["httpGet"]
        url = f"{get.get('scheme', 'HTTP').lower()}://{self.address(name, pod.port(get['port']))}{get['path']}"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # as the kubelet
        try:
            with urllib.request.urlopen(url, timeout=probe.get("timeoutSeconds", 1), context=context) as answer:
                return bool(answer.status < 400)
        except OSError:
            return False

    def connect(self, name: str, port: str, tls: ssl.SSLContext | None = None) -> Connection:
        return Connection(self.address(name, self.pods[name].port(port)), tls=tls)

    def delete_claim(self, claim: str) -> None:
        docker("volume", "rm", f"{self.project}-{claim}")

    # ---- the controllers ----

    def apply(self, objects: list[Object]) -> None:
        """Returns when the pods are as the objects say."""
        for item in objects:
            self.objects[item["kind"], item["metadata"]["name"]] = item
        for item in sorted(objects, key=lambda item: item["kind"] != "StatefulSet"):
            name = item["metadata"]["name"]
            if item["kind"] == "StatefulSet":
                self.reconcile(name)
            elif item["kind"] in ("Deployment", "Pod"):
                pod = Pod(item["spec"].get("template", item)["spec"], {})
                if self.pods.get(name, pod) != pod:
                    self.stop(name)
                if name not in self.pods:
                    self.start(name, pod)

    def reconcile(self, set_name: str) -> None:
        """Missing pods start together. Then those of an older template are replaced from the last to the first, each when all are ready."""
        spec = self.objects["StatefulSet", set_name]["spec"]
        claims = [claim["metadata"]["name"] for claim in spec["volumeClaimTemplates"]]
        names = [f"{set_name}-{number}" for number in range(spec["replicas"])]
        wanted = {name: Pod(spec["template"]["spec"], {claim: f"{claim}-{name}" for claim in claims}, f"{spec['serviceName']}.{NAMESPACE}.svc")
                  for name in names}
        for name in [name for name in self.pods if re.fullmatch(rf"{set_name}-\d+", name) and name not in wanted]:
            self.stop(name, kill=True)  # a removed member has ended already
        for name in names:
            if name not in self.pods:
                self.start(name, wanted[name])
        self.wait_until_ready(names, spec["minReadySeconds"])
        for name in reversed(names):
            if self.pods[name] != wanted[name]:
                self.stop(name)
                self.start(name, wanted[name])
                self.wait_until_ready(names, spec["minReadySeconds"])
                say(f"         {name} is replaced")

    def wait_until_ready(self, names: list[str], seconds: int) -> None:
        def are_ready() -> bool:
            return all(self.probe(name, "readinessProbe") for name in names)

        wait_for(f"{', '.join(names)} are ready", 180, are_ready)
        time.sleep(seconds)
        wait_for(f"{', '.join(names)} stay ready", 5, are_ready)  # a probe may fail twice
