"""The commands of the manual for operators, word for word, on fresh machines."""
from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

from debian import Machine
from installed import Start, eventually, install, kvcli
from manual import commands, execute, follow, replace_disk, section, voters


def install_services(machines: list[Machine]) -> list[tuple[str, str]]:
    """Those commands of the page that are for the end of a node are left."""
    for machine in machines:
        install(machine)
    follow({"app1": machines[1], **{machine.name: machine for machine in machines}}, "install-debian.md", "Form a cluster")
    eventually(lambda: voters(machines[0]) == 3, "no cluster of three")
    return commands("install-debian.md", "Remove a node")


def test_deleted_data_of_services(start: Start) -> None:
    machines = start(3)
    install_services(machines)
    assert kvcli(machines[0], "set", "k", "v") == "OK"
    for machine in machines:
        machine.shell("rm -rf /var/lib/kvd/*")
    for machine in machines:
        eventually(lambda: "deleted" in kvcli(machine, "RAFT", "STATUS"), f"{machine.name} does not notice that its files were deleted")
    nodes = {machine.name: machine for machine in machines}
    execute(nodes, "node1", "kvcli backup saved.kvd")
    for name, member in ("node3", "node1"), ("node2", "node1"), ("node1", "node2"):
        replace_disk(nodes, name, member)
    assert [kvcli(machine, "get", "k") for machine in machines] == ["v"] * 3 and voters(machines[0]) == 3


def test_deployment_as_a_service(start: Start) -> None:
    machines = start(3)
    nodes = {machine.name: machine for machine in machines}
    removal = install_services(machines)
    assert execute(nodes, "node1", "kvcli set k v") == "OK\n"

    follow(nodes, "backup.md", "Nightly backups")
    assert "can be restored: 1 keys" in machines[0].shell("journalctl -u kvd-backup-drill -o cat")
    assert kvcli(machines[0], "set", "k", "later") == "OK"
    follow(nodes, "backup.md", "Restore on Debian")
    for name in "node2", "node3":
        replace_disk(nodes, name)
    eventually(lambda: voters(machines[0]) == 3, "the others do not join after a restore")
    assert kvcli(machines[2], "get", "k") == "v"

    for machine in machines[1:]:
        machine.shell("systemctl stop kvd && rm -rf /var/lib/kvd/*")
    follow(nodes, "troubleshooting.md", "Quorum loss on Debian")
    eventually(lambda: kvcli(machines[0], "get", "k") == "v", "the survivor does not serve")
    for name in "node2", "node3":
        replace_disk(nodes, name)
    eventually(lambda: voters(machines[0]) == 3, "the others do not join the survivor")

    for name, command in removal:
        execute(nodes, name, command)
    assert voters(machines[0]) == 2


def test_members(start: Start) -> None:
    """Where a command waits for a node, the page starts that next."""
    machine, = start(1)
    machine.run("apt-get", "install", "-y", "/kvd.deb")
    machine.shell("mkdir /var/lib/members")
    environment, waiting = "", []
    with ThreadPoolExecutor() as terminals:
        for heading in ("Try it", "Add a node", "Remove a node", "Replace a node", "Transfer leadership", "Move a node"):
            for command in re.findall(r"^    \$ (.*?)(?:  +# .*)?$", section("membership.md", heading), re.MULTILINE):
                number = re.search(r"--data d(\d)", command)
                if command.startswith("export "):
                    environment = f"{command}; "
                elif number:
                    machine.shell(f"systemd-run --collect --unit=d{number[1]} --working-directory=/var/lib/members {command}")
                elif command.startswith("kill "):
                    machine.run("systemctl", "stop", "d3")
                elif command.startswith(("kvcli add ", "kvcli replace ")):
                    waiting.append(terminals.submit(machine.shell, environment + command))
                    member = f"member_{command.partition(':3900')[2][0]}:"
                    eventually(lambda: member in machine.shell(environment + "kvcli RAFT STATUS"), "the command has not begun")
                    continue
                elif command.endswith(" status"):
                    eventually(lambda: machine.run("sh", "-c", environment + "kvcli status", check=False).returncode == 0, "no cluster")
                else:
                    machine.shell(environment + command)
                while waiting:
                    waiting.pop().result()
    status = machine.shell(environment + "kvcli RAFT STATUS")
    assert sorted(re.findall(r"member_(\d):.*,kind=voter", status)) == ["3", "4", "5", "6"], status
