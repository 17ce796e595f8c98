"""site_of_containers.py: a Docker network of the test's own, with containers and Compose projects. `make-images` makes their images."""
import ctypes
import json
import os
import re
import secrets
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from debian import TREE, run
from kvd_cluster import free_ports, release_ports

IMAGE, RELEASED_IMAGE = "kvd-test-pods:current", "kvd-test-pods:released"
NODES = "node1", "node2", "node3"
CLONE_NEWNET = 0x40000000


def docker(*words, **options):
    return run("docker", *words, **options).stdout.strip()


class Container:
    def __init__(self, name):
        self.name = name

    def facts(self):
        return json.loads(docker("inspect", self.name))[0]

    @property
    def pid(self):
        return self.facts()["State"]["Pid"]

    @property
    def address(self):
        return next(iter(self.facts()["NetworkSettings"]["Networks"].values()))["IPAddress"]

    def run(self, *words, **options):
        return run("docker", "exec", "-i", self.name, *words, **options)

    def in_network(self, function, *arguments):
        """Calls it in a thread that has entered the container's network. Sockets that it opens stay there."""
        def enter_and_call():
            with open(f"/proc/{self.pid}/ns/net") as namespace:
                assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
            return function(*arguments)

        with ThreadPoolExecutor(1) as thread:
            return thread.submit(enter_and_call).result()

    def open_ports(self):
        """(address, port) of all that listens in its network, but not on loopback."""
        pid, address = self.pid, self.address
        sockets = "".join(path.read_text() for path in Path(f"/proc/{pid}/net").glob("tcp*"))
        listeners = re.findall(r"^ *\d+: (\w+):(\w+) \S+ 0A ", sockets, re.MULTILINE)
        return sorted({(address, int(port, 16)) for host, port in listeners if not re.fullmatch(r"\w{6}7F|0{24}01000000", host)})


class Site:
    def __init__(self, stack, directory):
        self.stack, self.directory, self.name = stack, directory, "kvdinstalls" + secrets.token_hex(4)
        self.network = self.name + "_default"  # Compose takes it for its own
        docker("network", "create", "--label=com.docker.compose.network=default", f"--label=com.docker.compose.project={self.name}", self.network)
        stack.callback(docker, "network", "rm", self.network, check=False)

    @property
    def host_address(self):
        """This machine's address in that network."""
        return docker("network", "inspect", "--format", "{{(index .IPAM.Config 0).Gateway}}", self.network)

    def start(self, *words):
        """Takes the words of `docker run`."""
        name = docker("run", "--detach", "--network", self.network, *words)
        self.stack.callback(docker, "rm", "--force", "--volumes", name)
        self.stack.callback(lambda: print(run("docker", "logs", "--tail", "15", name).stderr))
        return Container(name)

    def machine(self, image=IMAGE):
        """It runs nothing yet."""
        return self.start("--no-healthcheck", "--entrypoint", "sleep", image, "3600")


class Compose:
    """A project in a folder of its own, with free ports of the host."""

    def __init__(self, site, **variables):
        self.name, self.directory = site.name, site.directory / "deploy"
        self.directory.mkdir()
        self.file = Path(shutil.copy(TREE / "deploy" / "docker-compose.yml", self.directory))
        names = sorted(set(re.findall(r"\$\{(COMPOSE_\w+_PORT)", self.file.read_text())))
        self.ports = dict(zip(names, free_ports(len(names))))
        release_ports(self.ports.values())
        self.variables = {"COMPOSE_PROJECT_NAME": self.name, "COMPOSE_KVD_IMAGE": IMAGE, **self.ports, **variables}
        site.stack.callback(self.type, "docker compose logs --no-color --tail 15; docker compose down --volumes --timeout 1", check=False)

    def type(self, script, check=True):
        if shutil.which("docker-compose"):
            script = script.replace("docker compose", "docker-compose")
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("COMPOSE_", "KVD_"))}
        done = subprocess.run(["timeout", "900", "bash", "-ec", script], cwd=self.directory, stdin=subprocess.DEVNULL, text=True, check=False,
                              env=environment | {name: str(value) for name, value in self.variables.items()},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        print(done.stdout)
        assert done.returncode == 0 or not check, script
        return done

    def running(self):
        """The containers, by service."""
        lines = docker("ps", f"--filter=label=com.docker.compose.project={self.name}", "--format", '{{.Label "com.docker.compose.service"}} {{.ID}}')
        return {service: Container(name) for service, name in map(str.split, lines.splitlines())}
