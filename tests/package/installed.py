"""What the tests do with machines that have the package."""
from __future__ import annotations

import time
from collections.abc import Callable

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


def snapshot(machine: Machine) -> str:
    """Differs after a file in /etc/kvd was written, or a unit was started, stopped, enabled or disabled."""
    return machine.shell("find /etc/kvd -type f -printf '%p %i %T@ %m\\n' -exec sha256sum {} + | sort; "
                         "systemctl show kvd kvd-gateway -p InvocationID -p ActiveState -p UnitFileState", check=False)
