"""Advice about the settings of nodes."""

import os
import signal
import subprocess

import pytest

from advised import Site, standalone_port


def roll(site, settings=None):
    for node in site.nodes:
        site.restart(node, settings)
        site.wait_until_healthy()


@pytest.mark.ends("set-for-all")
def test_a_setting_differs(site):
    site.restart(site.followers()[0], {"timeout": 500})
    advice = site.wait_for("set-for-all")
    site.run([*advice.command("CONFIG"), advice.line.split()[0], 300], at=standalone_port(site.followers()[0]))
    site.wait_until_over(advice)


@pytest.mark.ends("secret-is-public")
@pytest.mark.parametrize("setting", ["secret-file", "tls-ca-key-file"])
def test_a_secret_that_all_can_read(site, setting):
    os.chmod(site.settings[setting], 0o644)
    site.restart(site.followers()[0])
    advice = site.wait_for("secret-is-public")
    subprocess.run([*advice.command("chmod"), site.settings[setting]], check=True)
    site.wait_until_over(advice, 20)


@pytest.mark.ends("secret-is-public")
def test_a_secret_in_a_flag(site):
    node, path = site.followers()[0], site.settings["secret-file"]
    with open(path) as file:
        site.restart(node, {"secret-file": None, "cluster-secret": file.read()})
    advice = site.wait_for("secret-is-public")
    site.restart(node, {advice.setting("secret-file"): path, "cluster-secret": None})
    site.wait_until_over(advice)


@pytest.mark.ends("policy-without-cache")
def test_a_policy_without_a_cache(site):
    roll(site, {"maxmemory": "1GiB", "maxmemory-policy": "allkeys-lru"})
    advice = site.wait_for("policy-without-cache")
    site.run(advice.command("CONFIG"))
    site.wait_until_over(advice)


@pytest.mark.ends("stored-value-differs")
def test_the_cluster_has_stored_another_value(site):
    site.restart(site.followers()[0], {"notify-keyspace-events": "Ex"})
    advice = site.wait_for("stored-value-differs")
    site.run([*advice.command("CONFIG"), "notify-keyspace-events", "Ex"])
    site.wait_until_over(advice)


@pytest.mark.parametrize("row", [pytest.param(row, marks=pytest.mark.ends(row)) for row in ("old-secret-accepted", "tls-is-optional")])
def test_a_change_of_the_bus_is_not_finished(row):
    with Site(start=False) as site:
        site.settings.update({"tls-replication": "optional"} if row == "tls-is-optional" else {"old-secret-file": site.write("old", "o" * 32)})
        site.start()
        advice = site.wait_for(row)
        words = advice.command("CONFIG")
        for node in site.nodes:
            site.run(words, at=node)
        site.wait_until_over(advice)
        if "their settings" in advice.text:
            site.settings[words[2]] = words[3] or None
        roll(site)
        site.wait_until_over(advice, 5)


@pytest.mark.ends("no-login-by-certificate")
def test_clients_are_not_asked_for_certificates():
    with Site(settings={"tls-auth-clients-user": "CN"}) as site:
        advice = site.wait_for("no-login-by-certificate")
        roll(site, dict([advice.command("tls-auth-clients o")]))
        site.wait_until_over(advice)


@pytest.mark.ends("password-is-old")
def test_a_password_that_acl_has_changed():
    with Site(start=False) as site:
        site.settings["config"] = site.write("kvd.conf", "requirepass the-old-one\n")
        site.start()
        site.run(["ACL", "SETUSER", "default", "on", "resetpass", ">the-new-one"])
        advice = site.wait_for("password-is-old")
        site.write("kvd.conf", "%s the-new-one\n" % advice.setting("requirepass"))
        for node in site.nodes:
            node.process.send_signal(signal.Signals[advice.command("SIG")[0]])
        site.wait_until_over(advice)


@pytest.mark.ends("clients-unprotected")
def test_an_open_port_without_a_password():
    with Site(settings={"protected-mode": "no"}, start=False) as site:
        node = site.node(1)
        node.settings["tls-listen"] = "0.0.0.0:%d@%s" % (node.client_port, node.address)
        site.start()
        site.run(["ACL", "SETUSER", "default", "on", "nopass"])
        advice = site.wait_for("clients-unprotected")
        site.run(advice.command("ACL", {"PASSWORD": "a-long-password"}))
        site.wait_until_over(advice)


@pytest.mark.ends("file-size-limited")
def test_a_limit_on_the_size_of_files(site):
    node = site.followers()[0]
    node.prefix = ["prlimit", "--fsize=%d" % (1 << 30)]
    site.restart(node)
    advice = site.wait_for("file-size-limited")
    node.prefix = ["sh", "-c", " ".join(advice.command("ulimit")) + ' unlimited && exec "$@"', "sh"]
    site.restart(node)
    site.wait_until_over(advice)
