"""What the tests do with machines that have the package."""
from __future__ import annotations

import contextlib
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from debian import Machine

SOCKET = "/var/lib/kvd/admin.sock"
SECONDS_MAX = 60

Start = Callable[[int], "list[Machine]"]


def install(machine: Machine, package: str = "/kvd.deb", *options: str) -> None:
    machine.run("apt-get", "install", "-y", *options, package)


def eventually(what: Callable[[], object], message: str) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while not what():
        assert time.monotonic() < deadline, message
        time.sleep(0.2)


def kvcli(machine: Machine, *arguments: str) -> str:
    return machine.run("kvcli", "-s", SOCKET, *arguments, check=False).stdout.strip()


def acl(machine: Machine, subcommand: str) -> str:
    """The admin socket lists the users that its node knows, and a follower may be a moment behind."""
    machine.run("kvcli", "-s", SOCKET, "RAFT", "STATUS", "READ")
    return kvcli(machine, "--raw", "ACL", subcommand)


def snapshot(machine: Machine) -> str:
    """Differs after a file in /etc/kvd was written, or a unit was started, stopped, enabled or disabled."""
    return machine.shell("find /etc/kvd -type f -printf '%p %i %T@ %C@ %m\\n' -exec sha256sum {} + | sort; "
                         "systemctl show kvd kvd-gateway -p InvocationID -p ActiveState -p UnitFileState", check=False)


@contextlib.contextmanager
def load(machine: Machine, url: str) -> Iterator[list[int]]:
    """An application counts through this machine's gateway, which must not restart. The list gets the last acknowledged count.

    The application fails at its first error, and at a count that is not the next.
    """
    counts: list[int] = []
    gateway = machine.shell("systemctl show kvd-gateway -p InvocationID")
    with subprocess.Popen(["ip", "netns", "exec", machine.namespace, sys.executable, Path(__file__).with_name("application.py"), url, "1800"],
                          stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None and process.stdout.readline() == "\n"
            yield counts
            assert process.poll() is None
        finally:
            process.terminate()
        counts.append(int(process.stdout.read()))
    assert process.returncode == 0 and machine.shell("systemctl show kvd-gateway -p InvocationID") == gateway
