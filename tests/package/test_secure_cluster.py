"""From fresh machines to a secure cluster, by the manual's lines: from the package and from the tarball."""
import contextlib
import json
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import debian
import pytest
from installed import acl, eventually, kvcli
from manual import LOGIN, commands, execute, follow, section, voters

PAGE = "install-debian.md"
OWN_ARCHITECTURE = subprocess.getoutput("dpkg --print-architecture")


@pytest.fixture(name="installed")
def fixture_installed(system, request, tmp_path):
    """Starts node1, node2, node3 and app1. Each has run the page's command that begins with this program."""
    def start(program="tar"):
        release = request.getfixturevalue("release") if program == "apt" else None
        file = release.packages[0] if release else debian.build_tarball(OWN_ARCHITECTURE)
        machines = stack.enter_context(debian.machines(release.systems if release else [debian.base(system)], 4, tmp_path))
        nodes = dict(zip(("node1", "node2", "node3", "app1"), machines))
        for name, machine in nodes.items():
            shutil.copy(file, machine.root / "root")
            execute(nodes, name, re.search(f"`({program} .*)`", section(PAGE, "Install on Debian and other Linux systems"))[1])
        return nodes

    with contextlib.ExitStack() as stack:
        yield start


def form(nodes, options=""):
    """Returns the application's URL."""
    said = [execute(nodes, name, command.replace(" init", f" init {options}")) for name, command in commands(PAGE, "Form a cluster")]
    eventually(lambda: voters(nodes["node1"]) == 3, "no cluster of three")
    return said[0].strip()


def application(machine, url, seconds, *members):
    """How far it has counted, and how many certificates each member has shown."""
    return list(map(int, debian.run("ip", "netns", "exec", machine.namespace, sys.executable, Path(__file__).with_name("application.py"), url, seconds,
                                    machine.root / "etc/kvd/ca.crt", *(member.address for member in members)).stdout.split()))


@contextlib.contextmanager
def captured(machine, file):
    """All that goes over the machines' own bridge."""
    hub = machine.namespace.rpartition("-")[0]
    with open(file, "wb") as out, subprocess.Popen(["ip", "netns", "exec", hub, "tcpdump", "--immediate-mode", "-B", "65536", "-i", "bridge0", "-w", "-"],
                                                   stdout=out, stderr=subprocess.PIPE) as tcpdump:
        try:
            assert b"listening" in tcpdump.stderr.readline()
            yield
        finally:
            tcpdump.terminate()
        assert b"\n0 packets dropped" in tcpdump.stderr.read()


def refusal(machine, command, stdin=""):
    result = machine.run("sh", "-c", command, stdin=stdin, check=False)
    assert result.returncode != 0, result
    return result.stderr


@pytest.mark.parametrize("program", ["apt", "tar"])
def test_two_commands_on_each_machine_and_nothing_in_clear_text(installed, program, tmp_path):
    nodes = installed(program)
    first, app = nodes["node1"], nodes["app1"]
    assert len(commands(PAGE, "Form a cluster")) == len(nodes)
    with captured(first, tmp_path / "capture"):
        begun = time.monotonic()
        url = form(nodes)
        print(f"formed in {time.monotonic() - begun:.1f} s")
        app.run("bash", "-c", f"echo a-word-in-clear-text > /dev/tcp/{first.address}/7443")
        assert application(app, url, 1)[0] > 0
        application(app, follow(nodes, PAGE, "Use it")[0].strip(), 0.1)
    keys = first.shell("sed -n 3p /etc/kvd/ca.key; cat /etc/kvd/secret").split()
    passwords = re.findall("[0-9a-f]{48}", url + first.shell("cat /etc/kvd/admin.env") + app.shell("cat /etc/kvd/gateway.password"))
    capture, logs = (tmp_path / "capture").read_bytes(), "".join(node.shell("journalctl -o cat") for node in nodes.values())
    assert b"a-word-in-clear-text" in capture and len(keys + passwords) == 5
    assert [text for text in (*keys, *passwords, "a-telling", "invitation") if text.encode() in capture] == []
    assert [text for text in keys + passwords if text in logs] == []
    assert app.shell("grep -rlFf - /etc/kvd; systemctl is-enabled kvd", stdin="\n".join(keys), check=False) == "disabled\n"
    assert re.fullmatch(r"billing\ndefault\ngateway:node4:\w+\nshop", acl(first, "USERS"))
    assert "NOAUTH" in refusal(app, "kvcli -p 6379 get text")
    report = json.loads(first.shell(f"{LOGIN}; kvcli --json check", check=False))
    assert {finding["code"] for finding in report["findings"]} - {"slow-disk", "shared-machine"} == {"no-backup"}, report


def test_invitations_a_standby_and_a_removal(installed):
    first, second, third, far = installed().values()
    assert "nothing is changed" in refusal(first, "kvd-setup init --ca-cert /etc/hostname --ca-key /etc/hostname")
    first.shell("cd /root; kvd new-ca own.crt own.key; kvd-setup init 10.215.0.99 --ca-cert own.crt --ca-key own.key")
    first.shell("kvd-setup init && systemctl reload kvd && kvd-setup user some '~a:*'")
    assert "exists" in refusal(first, "kvd-setup user default")
    assert [kvcli(first, "ACL", "DRYRUN", "some", "GET", key) == "OK" for key in ("a:1", "b:1")] == [True, False]
    short, invitation = first.shell("kvd-setup invite --expires 1s"), first.shell("kvd-setup invite")
    assert "still good" in refusal(second, "kvd-setup join", re.sub("fingerprint .{8}", "fingerprint 00000000", invitation))
    assert "not a whole one" in refusal(second, "kvd-setup join", invitation[:-9])
    second.shell("kvd-setup join", stdin="\ufeff" + invitation.replace("\n", " \r\n\t"))
    assert second.shell("cat /etc/kvd/ca.crt").strip() == first.shell("cat /root/own.crt").strip()
    assert "used up" in refusal(third, "kvd-setup join", invitation)
    time.sleep(1)
    assert "expired" in refusal(third, "kvd-setup join", short)
    refusal(third, "kvd-setup join", second.shell("kvd-setup invite --role gateway").replace(":gateway:", ":voter:"))
    assert third.shell("ls /etc/kvd", check=False) == ""
    third.shell("kvd-setup join", stdin=second.shell("kvd-setup invite"))
    far.shell("kvd-setup join", stdin=third.shell("kvd-setup invite --role standby"))
    eventually(lambda: voters(first) == 3 and "standby=yes" in kvcli(first, "RAFT", "STATUS"), "no standby")

    assert "a member of a cluster already" in refusal(second, "kvd-setup init")
    far.shell("systemctl stop kvd; test -e /etc/kvd/ca.key")
    first.shell(f"{LOGIN}; kvcli remove 4 && kvcli remove 3")
    far.shell("systemctl start kvd", check=False)
    for machine in (third, far):
        eventually(lambda: machine.shell("ls /etc/kvd").split() == ["ca.crt", "kvd.conf"], f"{machine.name} keeps its keys")
        refusal(machine, "rm -r /var/lib/kvd/*; systemctl start kvd")
    far.shell("kvd-setup join", stdin=first.shell("kvd-setup invite"))
    eventually(lambda: voters(first) == 3, "a new invitation does not let it in")


def move_all(nodes):
    """From 10.215.0.x to 10.215.1.x, by the manual's lines."""
    members = list(nodes.values())[:3]
    for name, line in re.findall(r"^    (\w+)# (.*)$", section("membership.md", "Move all nodes"), re.MULTILINE):
        command = line.replace(r"192\.0\.2", r"10\.215\.0").replace("198.51.100", "10.215.1")
        if name in nodes:
            execute(nodes, name, command)
            continue
        for member in members:
            said = member.shell(command, check=not command.endswith(" status"))  # there is no leader yet
            assert "admin.sock" in said or not command.endswith(" status")
        for machine in nodes.values() if name == "old" else ():
            machine.address = machine.address.replace("10.215.0", "10.215.1")
            debian.run("ip", "-n", machine.namespace, "addr", "flush", "dev", "lan0")
            debian.run("ip", "-n", machine.namespace, "addr", "add", f"{machine.address}/24", "dev", "lan0")


@pytest.mark.parametrize("system", ["bookworm"], indirect=True)
def test_new_addresses_lost_disks_and_wrong_addresses(installed):
    nodes = installed()
    first, second, third, app = nodes.values()
    url = form(nodes)
    count = application(app, url, 0.1)[0]
    move_all(nodes)
    for member in first, second, third:
        member.shell("systemctl restart kvd")
    execute(nodes, "node1", "kvcli status")
    assert "10.215.0." not in kvcli(first, "RAFT", "STATUS")
    later, *certificates = application(app, url, 3, first, second, third)
    assert later > count and certificates == [1, 1, 1]

    first.shell("systemctl stop kvd; rm -r /var/lib/kvd/*")
    assert "has the keys of a cluster" in refusal(first, "kvd-setup init")
    assert "a voter has this address" in refusal(first, "kvd-setup join", second.shell("kvd-setup invite --role standby"))
    first.shell("systemctl start kvd")
    eventually(lambda: re.search("member_4:.*kind=voter", kvcli(second, "RAFT", "STATUS")) and voters(second) == 3, "it does not come back")
    assert "do not reach 10.215.1.99:17000" in refusal(app, "kvd-setup join 10.215.1.99", second.shell("kvd-setup invite"))


@pytest.mark.parametrize("program", ["apt", "tar"])
def test_a_restore_on_new_machines_keeps_the_url(installed, program):
    old, new, _, app = installed(program).values()
    url = old.shell("kvd-setup init --user shop").strip()
    old.shell(f"{LOGIN}; kvcli set a-telling-key 1000000 && kvcli backup /root/saved && systemctl stop kvd")
    shutil.copy(old.root / "root/saved", new.root / "root")
    follow({"node1": new}, "backup.md", "Restore on new machines")
    app.shell("kvd-setup join", stdin=new.shell("kvd-setup invite --role gateway"))
    assert application(app, url, 0.1)[0] > 1000000 and new.shell(f"{LOGIN}; kvcli dbsize") == "2\n"


@pytest.mark.parametrize("system", ["bookworm"], indirect=True)
def test_ten_minutes_with_certificates_of_two(installed):
    """For five of them the first machine's node is off, so its certificate expires meanwhile."""
    nodes = installed()
    url = form(nodes, "--cert-lifetime 2m")
    first, second, third, app = nodes.values()
    first.shell("systemd-run sh -c 'sleep 150; systemctl stop kvd; sleep 300; systemctl start kvd'")
    count, *certificates = application(app, url, 600, second, third)
    print(f"{count} transactions, and {certificates} certificates")
    assert min(certificates) >= 14 and first.shell("journalctl -u kvd -o cat").count("asked to stop") == 1
    assert application(app, url, 3, first)[1] >= 1
    assert "certificate" not in first.shell(f"{LOGIN}; kvcli status")


@pytest.mark.parametrize("system", ["bookworm"], indirect=True)
def test_the_tarball_for_arm64_needs_only_the_c_library(system, tmp_path):
    """The cross compiler's folder has no library of kvd's. make-tarball itself checks the versions of the symbols."""
    debian.run("tar", "-xzf", debian.build_tarball("arm64"), "-C", tmp_path, "--strip-components=1")
    kvd, client = (["qemu-aarch64-static", "-L", "/usr/aarch64-linux-gnu", tmp_path / "bin" / name] for name in ("kvd", "kvcli"))
    debian.run(*kvd, "new-ca", tmp_path / "ca.crt", tmp_path / "ca.key")
    settings = "--tls-listen 127.0.0.1:29443 --tls-ca-cert-file ca.crt --tls-ca-key-file ca.key --tls-auth-clients no --data-map-size 256MiB " \
        "--log-map-size 128MiB --log-tail-bytes 16MiB --checkpoint-log-bytes 16MiB --write-buffer-bytes 8MiB"
    client += ["-p", "29443", "--tls", "--cacert", tmp_path / "ca.crt", "--timeout", "60s"]
    with subprocess.Popen(kvd + settings.split(), cwd=tmp_path, env=debian.environment()) as node:
        try:
            assert debian.run(*client, "eval", "return redis.call('INCRBYFLOAT', 'k', 1.5)", "0").stdout == "1.5\n"
            assert json.loads(debian.run(*client, "--json", "status").stdout)["health"] == "healthy"
        finally:
            node.terminate()
    assert node.returncode == 0
