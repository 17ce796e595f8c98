"""Each command of kvd-setup can be repeated, and changes nothing on a wrong machine."""
import shutil

import debian
import pytest
from installed import acl, eventually, kvcli, snapshot
from manual import LOGIN, commands, execute, voters
from test_secure_cluster import OWN_ARCHITECTURE, PAGE, application, fixture_installed, refusal

pytestmark = pytest.mark.parametrize("system", ["bookworm"], indirect=True)
FIXTURES = [fixture_installed]


def unchanged(machine, command, stdin="", code=0):
    """Returns what it has said."""
    before = snapshot(machine)
    result = machine.run("sh", "-c", command, stdin=stdin, check=False)
    assert result.returncode == code and snapshot(machine) == before, result
    return result.stdout + result.stderr


def test_a_second_run_changes_nothing(installed):
    nodes = installed()
    first, second, third, app = nodes.values()
    assert first.shell("kvd-setup init --user shop").startswith("redis://")
    assert "redis://" not in unchanged(first, "kvd-setup init --user shop")
    for name, command in commands(PAGE, "Form a cluster"):
        execute(nodes, name, command)
        before = [snapshot(machine) for machine in nodes.values()]
        execute(nodes, name, command)
        changed = [machine for machine, was in zip(nodes.values(), before) if snapshot(machine) != was]
        assert changed == ([first] if "@node2" in command else []), command  # only now has it another member to write down
    eventually(lambda: voters(first) == 3, "no cluster of three")
    first.shell("kvd-setup invite | kvd-setup join; kvd-setup user billing '~b:*'")
    before, users = [snapshot(machine) for machine in nodes.values()], acl(first, "LIST")
    assert [execute(nodes, name, command) for name, command in commands(PAGE, "Form a cluster")] == [""] * 4
    for machine in nodes.values():
        machine.shell("kvd-setup start")
    assert second.shell("kvd-setup user billing '~b:*' && kvd-setup user billing") == ""
    assert "other rules" in refusal(second, "kvd-setup user billing '~c:*'")
    assert [snapshot(machine) for machine in nodes.values()] == before and acl(first, "LIST") == users

    for machine, role in (second, "voter"), (app, "gateway"):
        invitation = first.shell(f"kvd-setup invite --role {role}")
        assert ["withdrawn" in unchanged(machine, "kvd-setup join", invitation) for _ in range(2)] == [False, False]
    listed = "grep -E '^(join|export KVCLI_CLUSTER)' /etc/kvd/kvd.conf /etc/kvd/admin.env"
    assert first.shell(listed).count(second.address) == 2
    first.shell(f"{LOGIN}; kvcli remove 2; kvd-setup invite")
    assert [first.shell(listed).count(machine.address) for machine in (second, third)] == [0, 2]
    assert kvcli(first, "ACL", "SETUSER", "default", "resetpass", ">changed") == "OK"
    unchanged(first, "kvd-setup init")
    assert acl(first, "LIST").split("\n")[1].count("#") == 1


def test_wrong_machines_stay_as_they_are(installed):
    first, second, other, app = installed().values()
    for command in "user shop", "invite":
        assert "no node here" in unchanged(app, f"kvd-setup {command}", code=1)
    first.shell("kvd-setup init")
    other.shell("kvd-setup init")
    app.shell("kvd-setup join", stdin=first.shell("kvd-setup invite --role gateway"))
    eventually(lambda: "gateway_0" in kvcli(first, "RAFT", "STATUS"), "the gateway is not attached")
    assert "gateways rely" in unchanged(first, "kvd-setup init --new-ca", code=1)
    second.shell("kvd-setup join", stdin=first.shell("kvd-setup invite"))
    eventually(lambda: voters(first) == 2, "it does not join")
    for command in "init", "user shop", "invite":
        assert "has a gateway, and no node" in unchanged(app, f"kvd-setup {command}", code=1)
    for machine, command in (second, "init"), (first, "init --new-ca"), (first, "init 10.215.0.99"):
        assert "a member of a cluster already" in unchanged(machine, f"kvd-setup {command}", code=1)
    for machine, inviter, role, words, cause in (
            (app, other, "gateway", "", "serves another cluster"), (app, other, "voter", "", "belongs to another cluster"),
            (second, other, "gateway", "", "belongs to another cluster"), (second, other, "voter", "", "data of its own"),
            (other, first, "voter", "", "data of its own"), (second, first, "standby", "", "is a voter"),
            (second, first, "voter", "10.215.0.99", "already, at"), (second, first, "voter", "--port 6380", "for a gateway")):
        assert cause in unchanged(machine, f"kvd-setup join {words}", inviter.shell(f"kvd-setup invite --role {role}"), code=1)
    first.shell(f"{LOGIN}; kvcli remove 2")
    eventually(lambda: "ca.key" not in second.shell("ls /etc/kvd"), "it keeps its keys")
    for command in "init", "start", "user shop", "invite":
        assert "was removed" in unchanged(second, f"kvd-setup {command}", code=1)


def test_a_gateway_beside_redis_and_one_that_joins_again(installed):
    first, _, _, app = installed().values()
    url = first.shell("kvd-setup init --user shop").strip()
    app.shell("systemd-run --unit other systemd-socket-activate --listen 6379 --accept true; systemctl is-active other")
    eventually(lambda: ":18EB " in app.shell("cat /proc/net/tcp*"), "nobody listens")
    invitation = first.shell("kvd-setup invite --role gateway")
    assert "--port" in unchanged(app, "kvd-setup join", invitation, code=1)

    app.shell("mkdir /etc/kvd; echo max-clients none > /etc/kvd/gateway.conf")
    said = refusal(app, "kvd-setup join --port 6380", invitation)
    assert app.shell("cat /etc/kvd/*; systemctl is-enabled kvd-gateway; systemctl is-active kvd-gateway", check=False).split() == \
        ["max-clients", "none", "disabled", "inactive"]
    first.shell(f"{LOGIN}; {said[said.index('kvcli ACL DELUSER'):]}")

    app.shell("rm /etc/kvd/gateway.conf; kvd-setup join --port 6380", stdin=first.shell("kvd-setup invite --role gateway"))
    assert application(app, url.replace(":6379", ":6380"), 0.1)[0] > 0
    former = acl(first, "USERS")
    app.shell("rm /etc/kvd/gateway.password; kvd-setup join", stdin=first.shell("kvd-setup invite --role gateway"))
    users = acl(first, "USERS")
    assert users != former and users.count("gateway") == former.count("gateway") == 1
    assert application(app, url.replace(":6379", ":6380"), 0.1)[0] > 0


def test_a_ca_that_is_not_valid_yet_and_an_upgrade(installed, tmp_path):
    first = installed()["node1"]
    first.shell("kvd-setup init")
    debian.run("faketime", "+30 days", first.root / "usr/local/bin/kvd", "new-ca", tmp_path / "ca.crt", tmp_path / "ca.key")
    for name in "ca.crt", "ca.key":
        first.shell(f"cat > /etc/kvd/{name}", stdin=(tmp_path / name).read_text())
    assert "clock" in unchanged(first, "kvd-setup init", code=1)
    first.shell(f"kvd-setup init --new-ca; {LOGIN}; kvcli set k v")

    first.shell("sed -i '/kvd-setup nodes/d; s/10.215.0.1:/10.215.0.99:/' /etc/kvd/admin.env")  # as 0.6.0 wrote it, long ago
    process = first.shell("systemctl show kvd -p MainPID")
    shutil.copy(debian.build_tarball(OWN_ARCHITECTURE), first.root / "root/later.tar.gz")
    first.shell("tar -xzf /root/later.tar.gz -C /usr/local --strip-components=1")
    assert all("kvd-setup start" in unchanged(first, f"kvd-setup rotate {kind}", code=1) for kind in ("secret", "ca"))
    first.shell("kvd-setup start")
    assert first.shell("systemctl show kvd -p MainPID") != process and first.shell(f"{LOGIN}; kvcli get k") == "v\n"


def test_machines_of_one_image_and_a_join_that_is_interrupted(installed):
    first, second, *_ = installed().values()
    first.shell("kvd-setup start; systemctl stop kvd")
    second.shell("kvd-setup prepare; base64 -d | tar -x -C /; kvd-setup start", stdin=first.shell("tar -c /etc/kvd /var/lib/kvd | base64"))
    first.shell("kvd-setup start; kvd-setup init")
    first.shell("sed -i 's/^secret-file/  &/; s/^tls-replication .*/& # keep/; s/^tls-auth-clients .*/tls-auth-clients optional/' /etc/kvd/kvd.conf")
    unchanged(first, "kvd-setup init")

    second.shell("mkdir /root/bin; cat > /root/bin/systemctl; chmod +x /root/bin/systemctl",
                 stdin='#!/bin/sh\n/bin/systemctl "$@" || exit\n[ "$1" != restart ] || { sleep 3; kill -TERM $PPID; }\n')
    refusal(second, "PATH=/root/bin:$PATH kvd-setup join", first.shell("kvd-setup invite"))
    eventually(lambda: voters(first) == 2 and kvcli(first, "set", "k", "v") == "OK", "the new member is gone")
    assert "stays as it is" in unchanged(second, "kvd-setup join", first.shell("kvd-setup invite"))
    first.shell("kvd-setup rotate secret")
    unchanged(first, "kvd-setup init")
    second.shell("systemctl stop kvd")
    assert "does not run" in unchanged(second, "kvd-setup init", code=1)


def test_a_gateway_keeps_its_cluster_and_its_ca(installed):
    first, other, _, app = installed().values()
    first.shell("cd /root; kvd new-ca own.crt own.key")
    other.shell("base64 -d | tar -x -C /root", stdin=first.shell("tar -c -C /root own.crt own.key | base64"))
    for machine in first, other:
        machine.shell("cd /root; kvd-setup init --ca-cert own.crt --ca-key own.key")
    app.shell("kvd-setup join", stdin=first.shell("kvd-setup invite --role gateway"))
    eventually(lambda: app.shell("cat /var/lib/kvd-gateway/*.members", check=False), "it stores no members")
    assert "serves another cluster" in unchanged(app, "kvd-setup join", other.shell("kvd-setup invite --role gateway"), code=1)
    app.shell("systemctl stop kvd-gateway")
    eventually(lambda: "\ngateway_0" not in kvcli(first, "RAFT", "STATUS"), "it is still attached")
    assert "gateways rely" in unchanged(first, "kvd-setup init --new-ca", code=1)
    app.shell("kvd-setup join", stdin=other.shell("kvd-setup invite --role gateway"))
    eventually(lambda: "\ngateway_0" in kvcli(other, "RAFT", "STATUS"), "the stopped gateway does not move to the other cluster")
