"""Every machine and every key of a cluster is replaced under load, by the manual's lines. Then everything is rebooted."""
import json
import re
import shutil

import debian
import pytest
from installed import eventually, kvcli, load, snapshot
from manual import LOGIN, commands, execute, split_at_ssh, voters
from test_operating import VOTERS, bucket, fixture_tools, quoted
from test_secure_cluster import OWN_ARCHITECTURE, PAGE, application, refusal

pytestmark = pytest.mark.parametrize("system", ["bookworm"], indirect=True)
FIXTURES = [fixture_tools]


def twice(nodes, name, command):
    """Each kvd-setup of the line runs a second time, which changes nothing. Returns what the first run has printed."""
    if "kvd-setup" not in command:
        return execute(nodes, name, command)
    printed = ["", ""]
    for machine, part in split_at_ssh(name, command):
        first = nodes[machine].shell(part, stdin=printed[0])
        before = snapshot(nodes[machine])
        printed = [first, nodes[machine].shell(part, stdin=printed[1])]
        assert snapshot(nodes[machine]) == before, f"{machine}# {part}"
    return printed[0]


def follow_twice(nodes, page, heading):
    return [twice(nodes, name, command) for name, command in commands(page, heading)]


def offsite_ms(machine):
    return int(re.search(r"offsite_backup_ms:(\d+)", kvcli(machine, "RAFT", "STATUS"))[1])


def back_up(members, settings):
    """At the first one, until all know that the bucket has this moment."""
    machine = members[0]
    machine.shell("cat > /etc/kvd/rclone.conf", stdin=settings)
    for name, command in commands("object-storage.md", "Turn it on"):
        execute({name: machine}, name, command.replace("my-bucket", "bucket"))
    now_ms = int(machine.shell("date +%s%3N"))
    eventually(lambda: min(map(offsite_ms, members)) > now_ms, "no upload")


def test_the_ship_of_theseus(tools, tmp_path):
    with debian.machines(tools, 7, tmp_path) as machines, bucket(machines[6]) as settings:
        members, spare, app = machines[:3], machines[3:6], machines[6]
        for machine in machines:
            shutil.copy(debian.build_tarball(OWN_ARCHITECTURE), machine.root / "root")
            execute({"node1": machine}, "node1", quoted(PAGE, "Install on Debian and other Linux systems", "tar "))
        url = follow_twice({**dict(zip(VOTERS, members)), "app1": app}, PAGE, "Form a cluster")[0].strip()
        eventually(lambda: voters(members[0]) == 3, "no cluster of three")
        back_up(members, settings)
        old = {name: members[0].shell(f"cat /etc/kvd/{name}") for name in ("secret", "ca.crt", "ca.key", "admin.env")}

        with load(app, url) as counts:
            for number, new in enumerate(spare, 1):
                leaving = members.pop(0)
                leaving.shell("cat > /etc/kvd/admin.env", stdin=old["admin.env"])  # the operator's copy, from the first day
                for name, command in commands(PAGE, "Move to a new machine"):
                    twice({"node1": leaving, "node2": members[0], "node4": new}, name, command.replace("remove 1", f"remove {number}"))
                leaving.stop()
                members.append(new)
            nodes = {**dict(zip(VOTERS, members)), "app1": app}
            for heading in "Rotate the cluster secret", "Rotate the CA", "Rotate the administrator's password":
                follow_twice(nodes, "security.md", heading)

        for machine in nodes.values():
            machine.stop()
        for machine in nodes.values():
            machine.boot()
        first, second, third = members
        execute(nodes, "node1", "kvcli status")
        assert kvcli(first, "get", "a-telling-key") == str(counts[0]) and application(app, url, 1)[0] > counts[0]

        back_up(members, settings)
        report = json.loads(first.shell(f"{LOGIN}; kvcli --json check", check=False))
        assert {finding["code"] for finding in report["findings"]} <= {"slow-disk", "shared-machine"}, report

        assert "WRONGPASS" in refusal(second, f"{LOGIN}; kvcli get k")
        first.shell("cat > /root/old.crt", stdin=old["ca.crt"])
        assert "certificate" in refusal(first, f"{LOGIN}; KVCLI_CACERT=/root/old.crt kvcli get k")
        new = {name: third.shell(f"cat /etc/kvd/{name}") for name in ("secret", "ca.crt", "ca.key")}
        for keys, cause in ({"secret": old["secret"]}, "secret"), ({"ca.crt": old["ca.crt"] + new["ca.crt"], "ca.key": old["ca.key"]}, "certificate"):
            for name, text in {**new, **keys}.items():
                third.shell(f"cat > /etc/kvd/{name}", stdin=text)
            third.shell("systemctl restart kvd", check=False)
            eventually(lambda: re.search(f"node 6 .*{cause}", first.shell(f"{LOGIN}; kvcli status", check=False)), f"the old {cause} is accepted")
        first.shell("systemctl stop kvd-archive")  # else it waits for the bucket
