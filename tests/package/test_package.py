"""The Debian package, in fresh systems of each release that it is for."""
from __future__ import annotations

import re
import shutil

import debian
import pytest
from conftest import Release
from debian import Machine
from installed import Start, eventually, install, kvcli

PAGES = {"kvd": 8, "kvd.conf": 5, "kvcli": 1, "kvd-commands": 7, "kvd-setup": 8, "kvd-backup": 8}
BACKUPS = "/var/lib/kvd-backups"
# What the system itself writes at any time. Backups of its lists of users are its own, too.
CHANGES_BY_ITSELF = re.compile(r"/(var/(log|cache|tmp)|tmp|run|root|etc/(passwd|group|g?shadow|subuid|subgid)-|etc/\.pwd\.lock|etc/ld\.so\.cache"
                               r"|var/lib/(dpkg|apt|systemd)/(?!deb-systemd-helper))")

def starts(machine: Machine) -> int:
    return machine.shell("journalctl -u kvd -o cat").count("event=started ")


def files(machine: Machine) -> set[str]:
    listed = machine.shell("find / /var/lib -xdev -print").split("\n")
    return {path for path in listed if path and not CHANGES_BY_ITSELF.match(path)}


def names(machine: Machine) -> str:
    return machine.shell("cat /etc/passwd /etc/group")


def test_lintian_finds_nothing(release: Release) -> None:
    if shutil.which("lintian") is None:
        pytest.skip("lintian is not installed")
    found = debian.run("lintian", "--allow-root", "--fail-on=none", release.packages[0]).stdout
    assert found.strip() == ""


def test_an_installed_node_serves_this_machine_and_no_other(start: Start) -> None:
    node, other = start(2)
    install(node)
    eventually(lambda: kvcli(node, "set", "greeting", "hello") == "OK", "the node does not serve")
    assert node.run("kvcli", "get", "greeting").stdout == "hello\n"
    listening = node.shell("cat /proc/net/tcp /proc/net/tcp6")
    assert re.findall(r": (\w+):\w+ 0+:0000 0A", listening) == ["0100007F"]
    assert "protected-mode = yes" in node.shell("kvd --config /etc/kvd/kvd.conf --check-config")
    assert node.run("kvd", "--config", "/etc/kvd/kvd.conf", "--check-config").stderr == ""
    assert node.shell("stat -c '%U %G %a' /etc/kvd/secret /etc/kvd/kvd.conf") == "root kvd 640\n" * 2
    assert node.shell("systemctl is-enabled kvd").strip() == "enabled"
    assert other.shell(f"exec 3<>/dev/tcp/{node.address}/7000 && echo open", check=False) == ""


def test_manual_pages_are_right_and_shells_complete(start: Start) -> None:
    node, = start(1)
    install(node)
    for page, section in PAGES.items():
        shown = node.run("man", "--warnings", str(section), page)
        assert shown.stdout.startswith(f"{page}({section})".upper()) and shown.stderr == ""
    assert node.shell("cat /usr/share/doc/kvd/docs/recipes.md").startswith("# Recipes")
    assert "--print-tables" not in node.shell("man kvd")
    for setting in re.findall(r"^(?:# )?([a-z-]+) (?:=|is)", node.shell("kvd --check-config"), re.MULTILINE):
        assert re.search(rf"^ +{setting} [^ ]", node.shell("MANWIDTH=100 man kvd.conf"), re.MULTILINE), setting
    complete = "source /usr/share/bash-completion/bash_completion; _completion_loader kvcli; COMP_WORDS=(kvcli conf); COMP_CWORD=1; " \
        "COMP_LINE='kvcli conf'; COMP_POINT=10; _kvd kvcli; echo ${COMPREPLY[@]}"
    assert node.run("bash", "-c", complete).stdout == "config\n"


def test_one_command_adds_the_next_node(start: Start) -> None:
    first, second, third = start(3)
    for machine in (first, second, third):
        install(machine)
    eventually(lambda: kvcli(first, "set", "k", "v") == "OK", "the first node does not serve")
    for machine in (second, third):  # as it would be by ssh
        invitation = first.run("kvd-setup", "invite").stdout
        machine.run("kvd-setup", "join", stdin=invitation)
    eventually(lambda: kvcli(first, "RAFT", "STATUS").count("kind=voter") == 3, "the others do not become voters")
    assert kvcli(third, "get", "k") == "v"
    assert kvcli(second, "set", "by", "the second") == "OK"

    refused = third.run("kvcli", "-h", first.address, "get", "k", check=False)
    assert refused.returncode != 0 and "protected mode" in refused.stderr, "nobody has a password yet"
    again = first.run("kvd-setup", "join", stdin=invitation, check=False)
    assert again.returncode == 0 and "a member of this cluster already" in again.stderr

    first.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", "kvd")
    eventually(lambda: kvcli(second, "set", "k", "later") == "OK", "two of three do not serve")
    eventually(lambda: kvcli(first, "get", "k") == "later", "the first does not come back")

    third.shell("systemctl stop kvd && rm -rf /var/lib/kvd/*")  # its disk is lost
    third.run("kvd-setup", "join", stdin=second.run("kvd-setup", "invite").stdout)
    eventually(lambda: sorted(re.findall(r"member_(\d):.*,kind=voter", kvcli(first, "RAFT", "STATUS"))) == ["1", "2", "4"],
               "it has not its place again")


def test_nobody_joins_with_another_secret(start: Start) -> None:
    first, second = start(2)
    for machine in (first, second):
        install(machine)
    invitation = first.run("kvd-setup", "invite").stdout
    wrong = re.sub(r"(?m)^secret .*", "secret " + "QUJD" * 12, invitation)
    refused = second.run("kvd-setup", "join", stdin=wrong, check=False)
    assert refused.returncode == 1 and "secret" in refused.stderr, refused.stderr
    assert second.run("kvd-setup", "join", stdin="hello", check=False).returncode == 1
    second.run("kvd-setup", "join", stdin=invitation)


def test_upgrade_and_downgrade_start_the_node_once_and_keep_everything(start: Start) -> None:
    node, = start(1)
    install(node)
    eventually(lambda: kvcli(node, "set", "k", "v") == "OK", "the node does not serve")
    node.shell("sed -i 's/^#plain-listen.*/plain-listen 127.0.0.1:6379/' /etc/kvd/kvd.conf")
    settings = node.shell("cat /etc/kvd/kvd.conf /etc/kvd/secret")
    for number, (package, version) in enumerate([("/later.deb", "0.1.1"), ("/kvd.deb", "0.1.0")], 2):
        install(node, package, "--allow-downgrades")
        eventually(lambda: kvcli(node, "get", "k") == "v", "the node does not serve")
        assert version in node.run("kvd", "--version").stdout
        assert starts(node) == number
        assert node.shell("journalctl -u kvd -o cat").count('code=0 reason="asked to stop"') == number - 1
        assert node.shell("cat /etc/kvd/kvd.conf /etc/kvd/secret") == settings
    assert "sed" not in settings and node.run("kvcli", "-h", "127.0.0.1", "-p", "6379", "get", "k").stdout == "v\n"


def test_a_gateway_runs_once_it_is_enabled(start: Start) -> None:
    node, = start(1)
    install(node)
    assert "disabled" in node.shell("systemctl is-enabled kvd-gateway || true")
    node.shell("echo 'nodes = 127.0.0.1' > /etc/kvd/gateway.conf; systemctl enable --now kvd-gateway")
    eventually(lambda: "OK" in node.shell("kvcli -p 6379 set k v || true"), "the gateway does not serve")


def test_an_archive_runs_once_it_is_enabled_and_outlives_the_package(start: Start) -> None:
    node, = start(1)
    install(node)
    assert "disabled" in node.shell("systemctl is-enabled kvd-archive || true")
    node.run("systemctl", "enable", "--now", "kvd-archive")
    eventually(lambda: ".kvd\n" in node.shell("ls /var/lib/kvd-archive", check=False), "there is no backup")
    kvcli(node, "flushall")
    eventually(lambda: "FLUSHALL" in node.shell("kvcli archive /var/lib/kvd-archive --find", check=False), "the log is not followed")
    assert "/var/lib/kvd-archive are kept" in node.shell("dpkg --purge kvd")
    assert node.shell("find /var/lib/kvd-archive ! -user root") == ""


def test_backups_are_made_tried_and_kept(start: Start) -> None:
    node, = start(1)
    install(node)
    assert "kvd" not in node.shell("systemctl list-timers --all"), "timers are off until somebody enables them"
    eventually(lambda: kvcli(node, "set", "k", "v") == "OK", "the node does not serve")
    node.run("systemctl", "enable", "--now", "kvd-backup.timer", "kvd-backup-drill.timer")
    assert node.shell("systemctl list-timers").count("kvd-backup") == 4
    node.run("systemctl", "start", "kvd-backup")
    node.run("systemctl", "start", "kvd-backup-drill")
    assert "can be restored: 1 keys" in node.shell("journalctl -u kvd-backup-drill -o cat")
    assert node.shell(f"find {BACKUPS} -name 'kvd-drill*'") == "", "the drill leaves nothing"

    node.shell(f"printf X | dd of=$(ls {BACKUPS}/*) bs=1 seek=300 conv=notrunc")
    assert node.run("systemctl", "start", "kvd-backup-drill", check=False).returncode != 0
    assert node.run("systemctl", "is-failed", "kvd-backup-drill").stdout == "failed\n"
    said = node.run("apt-get", "purge", "-y", "kvd").stdout
    assert f"The backups in {BACKUPS} are kept" in said and node.shell(f"stat -c %U {BACKUPS}/*") == "root\n"


def test_removal_keeps_the_data_and_purge_leaves_nothing(start: Start) -> None:
    node, = start(1)
    node.run("apt-get", "install", "-y", "--no-download", "--download-only", "/kvd.deb")
    before, users = files(node), names(node)
    install(node, "/kvd.deb", "--no-install-recommends")  # apt would keep what systemd recommends too
    eventually(lambda: kvcli(node, "set", "k", "v") == "OK", "the node does not serve")
    node.run("apt-get", "remove", "-y", "kvd")
    assert node.run("systemctl", "is-active", "kvd", check=False).returncode != 0
    install(node)
    eventually(lambda: kvcli(node, "get", "k") == "v", "the data is gone")
    node.run("apt-get", "purge", "-y", "--auto-remove", "kvd")
    assert sorted(files(node) - before) == []
    assert names(node) == users
