"""Advice that only kvcli check and kvd check give."""

import contextlib
import json
import re
import subprocess
import uuid
from pathlib import Path

import pytest

import advised
import earlier
from advised import Site, as_new
from backup_script import Installed
from certificates import Authority
from kvd_cluster import REPOSITORY, free_ports, release_ports


@pytest.mark.ends("raise-file-limit")
@pytest.mark.parametrize("way", ["ulimit", "max-clients"])
def test_too_few_files(way):
    with Site(settings={"max-clients": 2000}, start=False) as site:
        node = site.node(3)
        node.prefix = ["prlimit", "--nofile=1024"]
        site.start()
        advice = site.wait_for("raise-file-limit", "check")
        if way == "ulimit":
            node.prefix = ["sh", "-c", " ".join(advice.command(way)) + ' 8192 && exec "$@"', "sh"]
            site.restart(node)
        else:
            site.run(["CONFIG", "SET", advice.setting(way), re.search(r"only (\d+) of", advice.line)[1]], at=node)
        site.wait_until_over(advice)


@pytest.mark.ends("use-tls")
def test_a_port_without_tls(site):
    node = site.followers()[0]
    site.restart(node, {"listen": "0.0.0.0:%d@%s" % (node.client_port, node.address),
                        "tls-listen": node.settings.pop("tls-plain-listen")})
    advice = site.wait_for("use-tls", "check")
    site.restart(node, {advice.setting("tls-listen"): node.settings["listen"], "listen": None})
    site.wait_until_over(advice)


@pytest.mark.ends("set-role-port")
def test_a_sentinel_port_without_a_role_port(site):
    node = site.followers()[0]
    site.restart(node, {"tls-sentinel-listen": "127.0.0.1:0", "tls-plain-listen": "127.0.0.1:%d" % node.plain_port})
    advice = site.wait_for("set-role-port", "check")
    site.restart(node, {advice.setting("tls-role-listen"): "127.0.0.1:0"})
    site.wait_until_over(advice)


@pytest.mark.ends("send-backups")
def test_no_backup_has_left_its_machine(site, tmp_path, monkeypatch):
    (tmp_path / "rclone.conf").write_text("[store]\ntype = local\n")
    monkeypatch.setenv("RCLONE_CONFIG", str(tmp_path / "rclone.conf"))
    advice = site.wait_for("send-backups", "check")
    page = Path(REPOSITORY, "deploy", "manual", advice.command("man")[1] + ".8").read_text()
    assert "KVD_BACKUP_BUCKET" in page
    script = Installed(tmp_path, site.followers()[0].directory + "/admin.sock")
    script.environment["KVD_BACKUP_BUCKET"] = "store:%s/bucket" % tmp_path
    done = script.run("make")
    assert done.returncode == 0, done
    site.wait_until_over(advice)
    assert not [line for line in site.read("check")[1] if "backup" in line]


@pytest.mark.ends("add-voters")
def test_a_single_node_gets_two_more():
    with Site(voters=1, spare=2) as site:
        advice = site.wait_for("add-voters", "check")
        for node in site.nodes[1:]:
            site.join(node, site.node(1))
        site.wait_until_over(advice)


@pytest.mark.ends("move-voter")
def test_two_voters_on_one_machine():
    """A node knows its machine by the id of the kernel's boot."""
    with Site(spare=1, start=False) as site:
        for node in site.nodes[2:]:
            node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"',
                           site.write("boot-%d" % node.id, "%s\n" % uuid.uuid4())]
        site.start()
        advice = site.wait_for("move-voter", "check")
        site.replace(advice.command("kvcli", as_new(site.node(4))), site.node(4))
        site.expect_removed(site.node(2))
        site.wait_until_over(advice)


@pytest.mark.ends("raise-timeouts")
def test_a_slow_link():
    with contextlib.ExitStack() as stack:
        site, ports = stack.enter_context(Site(settings={"election-timeout": "1s"}, start=False)), free_ports(3)
        stack.callback(release_ports, ports)
        for node, port in zip(site.nodes, ports):
            node.settings["bus-listen"] = "127.0.0.1:%d" % port
        links = ["%d:%d" % (node.bus_port, port) for node, port in zip(site.nodes, ports)]
        relay = stack.enter_context(subprocess.Popen([REPOSITORY + "/build/bench/long_link", "60000", *links], stdout=subprocess.PIPE))
        stack.callback(relay.kill)
        assert relay.stdout.readline() == b"ready\n"
        site.start()
        advice = site.wait_for("raise-timeouts", "check")
        needed_ms = int(re.search(r"election-timeout of (\d+) ms", advice.line)[1])
        for node in site.nodes:
            site.restart(node, {advice.setting(name): "%dms" % (needed_ms * times)
                                for name, times in (("election-timeout", 2), ("command-timeout", 4), ("parking-time", 4))})
            site.wait_until_healthy()
        site.wait_until_over(advice)


@pytest.mark.seconds(900)
@pytest.mark.ends("upgrade-node")
def test_a_node_that_is_too_old_to_be_checked():
    with Site(start=False) as site:
        authority = Authority(site.directory, "older-ca")  # that release makes no certificates itself
        site.ca, (certificate, key) = authority.file, authority.issue("node")
        site.settings.update({"tls-ca-cert-file": site.ca, "tls-ca-key-file": None, "tls-cert-file": certificate, "tls-key-file": key})
        for node in site.nodes:
            node.binary = earlier.released(earlier.FIFTH_RELEASE)
        site.start()
        advice = site.wait_for("upgrade-node", "check")
        for node in site.nodes:
            node.binary = earlier.released(earlier.SIXTH_RELEASE)
            site.restart(node)
            site.wait_until_healthy()
        site.wait_until_over(advice)


@pytest.mark.ends("change-data-directory")
def test_a_data_directory_that_cannot_be_made():
    with Site(start=False) as site:
        node = site.node(1)

        def findings():
            said = json.loads(site.offline(node, ["kvd", "check", "--json"]).stdout)
            return [finding["advice"] for finding in said["findings"] if finding["code"] == "cannot-write"]

        node.settings["data"] = site.write("file", "") + "/data"
        advice = advised.Advice("change-data-directory", "status", advised.pattern_of("change-data-directory").search(*findings()))
        node.settings[advice.setting("data")] = node.directory
        assert findings() == []
        site.start()
        site.wait_until_over(advice)
