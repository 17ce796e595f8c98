"""Runs the manual's commands, word for word. `node2# COMMAND` is for the machine node2, as root."""
from __future__ import annotations

import os
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import CompletedProcess
from typing import IO

from debian import TREE, Machine
from installed import eventually, kvcli

LOGIN = ". /etc/kvd/admin.env"
COMMAND = re.compile(r"^    (\w+\d)# (.*?)(?:  +# .*)?$", re.MULTILINE)


def section(page: str, heading: str) -> str:
    """Up to the next heading of any kind."""
    text = Path(TREE, "docs", page).read_text(encoding="utf-8")
    found = re.search(rf"^#+ {re.escape(heading)}\n(.*?)(?=^#|\Z)", text, re.MULTILINE | re.DOTALL)
    assert found, heading
    return found[1]


def commands(page: str, heading: str) -> list[tuple[str, str]]:
    found = COMMAND.findall(section(page, heading))
    assert found, heading
    return found


def split_at_ssh(name: str, command: str) -> list[tuple[str, str]]:
    """The machines and their commands, in the order of the pipe."""
    if ssh := re.fullmatch(r"ssh root@(\w+) (.*?) \| (.*)", command):
        return [(ssh[1], ssh[2]), (name, ssh[3])]
    if ssh := re.fullmatch(r"(.*?) \| ssh root@(\w+) (.*)", command):
        return [(name, ssh[1]), (ssh[2], ssh[3])]
    return [(name, command)]


def pipe(nodes: dict[str, Machine], sender: tuple[str, str], receiver: tuple[str, str]) -> str:
    """As in a shell, both run at once. The sender begins later, as it does after the login of ssh."""
    reading, writing = os.pipe()

    def send() -> None:
        with open(writing, "w") as file:
            time.sleep(1.5)
            file.write(execute(nodes, *sender))

    with ThreadPoolExecutor(1) as pool, open(reading) as file:
        sent = pool.submit(send)
        printed = execute(nodes, *receiver, file)
        sent.result()
    return printed


def execute(nodes: dict[str, Machine], name: str, command: str, stdin: str | IO[str] = "") -> str:
    """What the machines lack are a terminal, and ssh to each other."""
    if len(parts := split_at_ssh(name, command)) == 2:
        return pipe(nodes, *parts)
    command = re.sub(r"^apt ", "apt -y ", command)
    if name in ("node1", "node4") and command.startswith("kvcli "):  # each command gets a new shell here
        command = f"{LOGIN}; {command}"
    if " force-new-cluster " in command and not command.endswith(" --accept-data-loss"):
        assert "Nothing was changed" in nodes[name].shell(command, check=False)
        return ""
    if not command.endswith(" status"):
        return nodes[name].shell(f"cd /root && {command}", stdin=stdin)
    eventually(lambda: is_steady(nodes[name].run("sh", "-c", command, check=False)), f"{name}# {command}")
    return ""


def is_steady(status: CompletedProcess) -> bool:
    """All is well, or what is wrong is only that files are lost."""
    return status.returncode == 0 or ("damaged" in status.stdout and "3 of 3 nodes are up" in status.stdout)


def follow(nodes: dict[str, Machine], page: str, heading: str) -> list[str]:
    return [execute(nodes, name, command) for name, command in commands(page, heading)]


def voters(node: Machine) -> int:
    return kvcli(node, "RAFT", "STATUS").count("kind=voter")


def lines(page: str, heading: str) -> list[str]:
    """The commands of a section that name no machine. Where they have prompts, the other lines are what they print."""
    found = re.findall(r"^    (.*?)(?:  +# .*)?$", section(page, heading), re.MULTILINE)
    assert found, heading
    return [line[2:] for line in found if line.startswith("$ ")] or found


def replace_disk(nodes: dict[str, Machine], name: str, member: str = "node1") -> None:
    """The page's steps for node3, on this machine."""
    for machine, command in commands("install-debian.md", "Replace a disk or a machine"):
        execute(nodes, member if " invite " in command else machine.replace("node3", name), command.replace("root@node3", f"root@{name}"))
