"""What an operator gets wrong on an installed machine: he is told at once, and what he has mended counts at once."""
from __future__ import annotations

import re

from debian import Machine
from installed import Start, eventually, install, kvcli

SETTINGS = "/etc/kvd/kvd.conf"
MISSPELT, CORRECTED = (f"sed -i 's/^{old} .*/{new} 127.0.0.1:7000/' {SETTINGS}" for old, new in (("listen", "lissen"), ("lissen", "listen")))


def serves(machine: Machine) -> bool:
    return kvcli(machine, "set", "k", "v") == "OK"


def process(machine: Machine) -> str:
    return machine.run("systemctl", "show", "kvd", "--property=MainPID", "--value").stdout


def test_a_corrected_setting_counts_at_once(start: Start) -> None:
    node, = start(1)
    install(node)
    node.shell(MISSPELT)
    for _ in range(7):
        assert node.run("systemctl", "restart", "kvd", check=False).returncode != 0
    assert "lissen" in node.shell("journalctl -u kvd -o cat") and node.run("systemctl", "is-failed", "kvd").stdout == "failed\n"
    assert node.shell("systemctl show kvd --property=NRestarts --value") == "0\n", "nobody tries bad settings again"
    node.shell(CORRECTED)
    node.run("systemctl", "start", "kvd")
    eventually(lambda: serves(node), "the node does not serve")


def test_what_goes_away_by_itself_is_tried_until_it_has(start: Start) -> None:
    """Longer than systemd would by default: five times in ten seconds."""
    node, = start(1)
    install(node)
    node.shell("systemctl stop kvd && systemd-run --unit=other --property=StateDirectory=other kvd --data /var/lib/other --listen 127.0.0.1:7000")
    assert node.run("systemctl", "start", "kvd", check=False).returncode != 0
    eventually(lambda: int(node.shell("systemctl show kvd --property=NRestarts --value")) > 6, "systemd has given up")
    node.run("systemctl", "stop", "other")
    eventually(lambda: serves(node), "the node does not serve")


def test_a_package_says_that_settings_are_wrong_and_leaves_a_node_alone(start: Start) -> None:
    node, = start(1)
    install(node)
    eventually(lambda: serves(node), "the node does not serve")
    before = process(node)
    node.shell(MISSPELT)
    upgraded = node.run("apt-get", "install", "-y", "/later.deb", check=False)
    assert upgraded.returncode != 0 and re.search(r"lissen.*dpkg --configure kvd", upgraded.stdout + upgraded.stderr, re.DOTALL)
    assert process(node) == before and serves(node)
    node.shell(CORRECTED)
    node.run("dpkg", "--configure", "kvd")
    assert process(node) != before
    eventually(lambda: serves(node), "the later version does not serve")

    node.run("apt-get", "remove", "-y", "kvd")
    node.shell(MISSPELT)
    assert node.run("apt-get", "install", "-y", "/kvd.deb", check=False).returncode != 0
    node.shell(CORRECTED)
    node.run("dpkg", "--configure", "kvd")
    eventually(lambda: serves(node), "the node that is installed again does not serve")


def test_a_package_says_that_the_node_does_not_start(start: Start) -> None:
    node, = start(1)
    node.shell("mkdir -p /etc/systemd/system/kvd.service.d && "
               "printf '[Service]\\nExecStart=\\nExecStart=/bin/false\\n' > /etc/systemd/system/kvd.service.d/wrong.conf")
    installed = node.run("apt-get", "install", "-y", "/kvd.deb", check=False)
    assert installed.returncode != 0 and "journalctl -u kvd" in installed.stdout + installed.stderr
    node.shell("rm -r /etc/systemd/system/kvd.service.d && systemctl daemon-reload && dpkg --configure kvd")
    eventually(lambda: serves(node), "the node does not serve")


def test_a_node_that_has_the_last_copy_is_not_restarted(start: Start) -> None:
    node, = start(1)
    install(node)
    eventually(lambda: serves(node), "the node does not serve")
    before = process(node)
    node.shell("rm -rf /var/lib/kvd/*")
    eventually(lambda: "deleted" in kvcli(node, "RAFT", "STATUS"), "the node does not notice")
    for command in ("apt-get install -y /later.deb", "kvd-setup start", "kvd-setup invite"):
        refused = node.run("sh", "-c", command, check=False)
        assert refused.returncode != 0 and "kvcli backup" in refused.stdout + refused.stderr
        assert process(node) == before and kvcli(node, "get", "k") == "v"
    node.shell("systemctl stop kvd && dpkg --configure kvd")
    assert process(node) != before


def test_the_first_machine_begins_no_second_cluster_when_its_disk_was_emptied(start: Start) -> None:
    first, second, third = nodes = start(3)
    for node in nodes:
        install(node)
    for node, members in ((second, 2), (third, 3)):
        node.run("kvd-setup", "join", stdin=first.run("kvd-setup", "invite").stdout)
        eventually(lambda: kvcli(first, "RAFT", "STATUS").count("kind=voter") == members, "the new node does not vote")
    assert serves(first)
    first.shell("systemctl stop kvd && rm -rf /var/lib/kvd/* && systemctl start kvd")
    eventually(lambda: kvcli(first, "get", "k") == "v", "the emptied node does not get its data again")
    assert kvcli(second, "RAFT", "STATUS").count("kind=voter") == 3


def test_purge_empties_mount_points(start: Start) -> None:
    node, = start(1)
    node.shell("for name in kvd kvd-backups; do mkdir -p /var/lib/disk-$name/lost+found /var/lib/$name; "
               "mount --bind /var/lib/disk-$name /var/lib/$name; done")
    install(node)
    eventually(lambda: serves(node), "the node does not serve")
    said = node.run("apt-get", "purge", "-y", "kvd").stdout
    assert "/var/lib/kvd is a mount point" in said
    assert node.shell("ls -A /var/lib/kvd; stat -c %U /var/lib/kvd; getent passwd kvd || echo nobody") == "lost+found\nroot\nnobody\n"


def test_nodes_by_name_form_a_cluster_where_each_calls_itself_127_0_1_1(start: Start) -> None:
    """As the installers of Debian and Ubuntu leave /etc/hosts."""
    nodes = start(3)
    cluster = ",".join(f"{number}={node.name}:17000" for number, node in enumerate(nodes, 1))
    for number, node in enumerate(nodes, 1):
        others = "\n".join(f"{other.address} {other.name}" for other in nodes if other is not node)
        node.shell("cat > /etc/hosts", stdin=f"127.0.0.1 localhost\n127.0.1.1 {node.name}\n{others}\n")
        install(node)
        node.shell(f"systemctl stop kvd && rm -r /var/lib/kvd/* && sed -i 's/^id .*/id {number}\\ncluster {cluster}/' {SETTINGS}")
        node.shell("cat > /etc/kvd/secret", stdin="the secret of these three members")
    for node in nodes:
        node.run("systemctl", "start", "kvd")
    eventually(lambda: serves(nodes[0]), "no cluster forms")
    assert kvcli(nodes[2], "RAFT", "STATUS").count("kind=voter") == 3


def test_a_node_without_a_secret_invites_nobody_and_goes_on(start: Start) -> None:
    node, = start(1)
    install(node)
    node.shell(f"sed -i '/^secret-file/d' {SETTINGS} && systemctl restart kvd")
    eventually(lambda: serves(node), "the node does not serve")
    before = process(node), node.shell(f"cat {SETTINGS}")
    assert "no secret" in node.run("kvd-setup", "invite", check=False).stderr
    assert (process(node), node.shell(f"cat {SETTINGS}")) == before


def test_a_node_goes_on_if_its_new_program_would_refuse_an_open_bus(start: Start) -> None:
    """As after a new tarball was unpacked."""
    node, = start(1)
    install(node)
    eventually(lambda: serves(node), "the node does not serve")
    before = process(node)
    node.shell(f"sed -i 's/^secret-file.*/bus-listen 0.0.0.0:17000@{node.address}:17000/' {SETTINGS}")
    node.shell("cp /usr/bin/kvd /usr/bin/kvd.new && mv /usr/bin/kvd.new /usr/bin/kvd")
    refused = node.run("kvd-setup", "start", check=False)
    assert refused.returncode == 1 and "secret-file" in refused.stderr, refused.stderr
    assert process(node) == before and serves(node)


def test_nobody_is_invited_to_a_loopback_address(start: Start) -> None:
    node, = start(1)
    install(node)
    for host in ("localhost", "127.0.1.1", "::1"):
        refused = node.run("kvd-setup", "invite", host, check=False)
        assert refused.returncode == 1 and "only this machine" in refused.stderr
