"""ways.py: the ways to install kvd. Each takes a site and a password, which may be empty.

It starts kvd with the defaults of that way, stores the stranger's prey, and returns the open ports as (address, port).
"""
import functools
import os
import re
import shutil
import subprocess
from pathlib import Path

import debian
import yaml
from debian import TREE, run
from kvd_cluster import kvd_binary, server_environment, spawn, wait_until
from site_of_containers import IMAGE, NODES, Compose
from stranger import KEY, VALUE

HELM = Path(os.environ.get("KVD_TEST_CHART_TOOLS", TREE / "build" / "chart-tools"), "helm")
SECRET = "the-secret-of-the-members"


def option(name, password):
    return [f"{name}={password}"] if password else []


def store(machine, *kvcli):
    wait_until(lambda: machine.run(*kvcli, "--timeout", "5s", "set", KEY, VALUE, check=False).stdout == "OK\n", 120, "a write", 0.5)


def ports_of(machines):
    return [door for machine in machines for door in machine.open_ports()]


def by_hand(site, password):
    """Nothing is open by default. So this opens each kind of port, at a node and at a gateway, and sets only what kvd insists on."""
    machine = site.machine()
    inside = ["nsenter", f"--net=/proc/{machine.pid}/ns/net"]
    node = [kvd_binary(), "--data", site.directory / "data", f"--bus-listen=0.0.0.0:17000@{machine.address}:17000",
            f"--listen=0.0.0.0:7000@{machine.address}:7000", "--plain-listen=0.0.0.0:6379", "--role-listen=0.0.0.0:6382",
            "--sentinel-listen=0.0.0.0:26379", "--http-listen=0.0.0.0:8000", *option("--requirepass", password)]
    refused = run(*inside, *node, check=False, seconds=60)
    assert refused.returncode == 2 and "secret-file" in refused.stderr, refused.stderr
    for words in [*node, f"--cluster-secret={SECRET}"], [kvd_binary(), "gateway", "--listen=0.0.0.0:7040", *option("--password", password)]:
        process = spawn(words, site.directory / "kvd.log", inside, server_environment(site.directory / "sanitizer"))
        site.stack.callback(process.wait)
        site.stack.callback(process.kill)
    store(machine, "env", f"KVCLI_AUTH={password}", "kvcli", "-p", "7040")
    return machine.open_ports()


def image(site, password):
    node = site.start(*option("--env=KVD_REQUIREPASS", password), IMAGE)
    store(node, "kvcli", "-s", "admin.sock")
    return node.open_ports()


def dev(site, password):
    container = site.start(IMAGE, "dev", *option("--requirepass", password))
    store(container, "env", f"KVCLI_AUTH={password}", "kvcli", "-p", "7040")
    return container.open_ports()


def compose(site, password):
    """With a password, it also publishes its ports to other machines."""
    project = Compose(site, **({"COMPOSE_PASSWORD": password, "COMPOSE_HOST_ADDRESS": site.host_address} if password else {}))
    project.type("docker compose up -d")
    services = project.running()
    assert set(services) == {*NODES, "gateway", "archive"}
    store(services["node2"], "kvcli", "-h", "gateway", "-p", "6379")
    wait_until(lambda: "archive: running" in services["node1"].run("kvcli", "status", check=False).stdout, 120, "the archive", 0.5)
    return ports_of(services.values()) + [(site.host_address, port) for port in project.ports.values() if password]


@functools.cache
def debian_package():
    return os.environ.get("KVD_TEST_PACKAGE") or debian.build_package("bookworm", "0.1.0")


def install_package(site):
    """A Debian with systemd, in the network of an idle container."""
    place, name = site.machine(), site.name
    root = site.stack.enter_context(debian.layer(debian.base("bookworm")))
    shutil.copy(debian_package(), root / "kvd.deb")
    debian.inside(root, "apt-get", "install", "-y", "--download-only", "/kvd.deb")
    run("ip", "netns", "attach", name, place.pid)
    site.stack.callback(run, "ip", "netns", "del", name)
    machine = debian.Machine(root, "node1", name, place.address, site.directory / "node1.log")
    site.stack.callback(machine.stop)
    machine.run("apt-get", "install", "-y", "/kvd.deb")
    store(machine, "kvcli")
    assert place.open_ports() == []
    return place, machine


def package(site, password):
    """It opens no port until kvd-setup does. `init` makes a password of its own, and `invite` alone makes none."""
    place, machine = install_package(site)
    machine.run("kvd-setup", "init" if password else "invite")
    return place.open_ports()


def start_pod(site, pod, container, name, secret):
    """What the kubelet would make of a container: its variables, its volumes and its names in DNS."""
    fields, variables = {"metadata.name": name, "metadata.namespace": "default"}, {}
    for variable in container["env"]:
        source = variable.get("valueFrom", {})
        if "secretKeyRef" in source:
            value = secret[source["secretKeyRef"]["key"]]
        else:
            value = fields[source["fieldRef"]["fieldPath"]] if source else variable["value"]
        variables[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], value)
    words = [f"--env={variable}={value}" for variable, value in variables.items()]
    volumes = {volume["name"]: volume for volume in pod["volumes"]}
    for mount in container["volumeMounts"]:
        folder = site.directory / name / mount["name"]
        folder.mkdir(parents=True)
        for item in volumes.get(mount["name"], {}).get("secret", {}).get("items", []):
            (folder / item["path"]).write_text(secret[item["key"]])
        run("chown", "-R", "7000:7000", folder)
        run("chmod", "-R", "o=", folder)
        words.append(f"--volume={folder}:{mount['mountPath']}")
    assert "command" not in container
    names = [f"{name}.kvd.default.svc", "kvd-plain.default.svc"] if container["name"] == "kvd" else []
    return site.start(*words, *(f"--network-alias={one}" for one in names), "--read-only", "--no-healthcheck", IMAGE, *container.get("args", []))


def chart(site, password):
    """The three pods, and the example's sidecar. If the secret's password is empty, they refuse to start."""
    text = subprocess.check_output([HELM, "template", "kvd", TREE / "deploy/helm/kvd", "--namespace=default", "--set=example.enabled=true"], text=True)
    pods = {item["kind"]: item["spec"]["template"]["spec"] for item in yaml.safe_load_all(text) if item and "template" in item.get("spec", {})}
    node, application, secret = pods["StatefulSet"], pods["Deployment"], {"members": SECRET, "password": password}
    nodes = [start_pod(site, node, node["containers"][0], f"kvd-{number}", secret) for number in range(3)]
    if not password:
        assert [run("docker", "wait", one.name, seconds=60).stdout for one in nodes] == ["2\n"] * 3
        return []
    sidecar = start_pod(site, application, application["initContainers"][0], "example", secret)
    assert sidecar.run("test", "-w", ".", check=False).returncode == 0, "the sidecar could not note a takeover"
    store(sidecar, "env", f"KVCLI_AUTH={password}", "kvcli", "-p", "6379")
    return ports_of([*nodes, sidecar])
