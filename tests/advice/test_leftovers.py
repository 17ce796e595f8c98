"""What kvcli check finds among the users. Each finding is true, and its advice ends it."""

import hashlib
import json
import shlex
import time

import pytest

import earlier
from advised import Site
from gateways import Gateway
from kvd_cluster import wait_until
from secured import PASSWORD

HASH = "#" + hashlib.sha256(PASSWORD.encode()).hexdigest()
CODES = ("second-password", "open-invitation", "unused-gateway-user", "user-not-confined")
APPLICATION = ["on", HASH, "+@all", "-@admin", "-flushall", "-flushdb", "-swapdb"]  # as by kvd-setup user
PEEKS = ["+slowlog|get", "+raft|top", "+hotkeys|get"]  # administrative commands that only read


def findings(site, *options):
    return [finding for finding in json.loads(site.kvcli(*options, "--json", "check").stdout)["findings"] if finding["code"] in CODES]


def log_in(site, user, *words):
    return site.kvcli("--user", user, *words)


def invite(site, role, seconds=600):
    return site.run(["--raw", "ACL", "INVITE", role, seconds, HASH]).strip()


def redeem(site, role, host):
    invitation = invite(site, role)
    return log_in(site, invitation, "--raw", "ACL", "REDEEM", invitation, host, HASH).stdout.strip()


@pytest.fixture(name="site", scope="module")
def fixture_site():
    with Site() as site:
        for user in site.run(["--raw", "ACL", "USERS"]).split():
            if user not in ("default", site.user):
                site.run(["ACL", "DELUSER", user])
        site.wait_until_healthy()
        assert not findings(site)
        yield site


@pytest.mark.ends("keep-one-password")
def test_a_second_password(site):
    site.run(["ACL", "SETUSER", "default", "resetpass", ">older", HASH])
    assert not findings(site), "it is off"
    site.run(["ACL", "SETUSER", "default", "on"])
    advice = site.wait_for("keep-one-password", "check")
    site.run(advice.command("kvcli", {"PASSWORD": PASSWORD}))
    site.wait_until_over(advice)
    assert log_in(site, "default", "ping").returncode == 0


@pytest.mark.ends("withdraw-invitation")
@pytest.mark.parametrize("is_redeemed", [False, True])
def test_an_open_invitation(site, is_redeemed):
    name = redeem(site, "voter", "host") if is_redeemed else invite(site, "standby")
    advice = site.wait_for("withdraw-invitation", "-s %s/admin.sock check" % site.followers()[0].directory)
    assert advice.places["user"] == name and ("for another 5 min" if is_redeemed else "standby is open for another 10 min") in advice.line
    site.run(advice.command("kvcli"))
    site.wait_until_over(advice)


def test_invitations_that_let_nobody_in(site):
    expired = invite(site, "voter", 1)
    restored = "invitation:voter:%d:00000000:00000001" % (time.time() + 600)
    site.run(["ACL", "SETUSER", restored, "on", HASH])
    time.sleep(1.1)
    assert not findings(site)
    assert site.run(["--raw", "ACL", "DELUSER", expired, restored]).strip() == "2"


@pytest.mark.ends("confine-user")
@pytest.mark.parametrize("name, rules, database", [("shop", [], 0), ("-a$b*", ["db=3,4"], 3), ("all", ["+@all"], 0)])
def test_a_user_with_a_prefix(site, name, rules, database):
    site.run(["-n", database, "SET", "of-others", "v"])
    site.run(["ACL", "SETUSER", name, *APPLICATION, "~shop:*", *rules])
    assert "of-others" in log_in(site, name, "-n", database, "KEYS", "*").stdout
    advice = site.wait_for("confine-user", "check")
    assert "list all keys" in advice.line and ("functions" in advice.line) == (database == 0) and ("delete or move" in advice.line) == (name == "all")
    site.run(advice.command("kvcli"))
    site.wait_until_over(advice)
    for words in ("KEYS *", "SCAN 0", "RANDOMKEY", "FUNCTION FLUSH", "FLUSHDB", "SWAPDB 0 1", "EVAL \"return redis.call('KEYS', '*')\" 0"):
        assert log_in(site, name, "-n", database, *shlex.split(words)).returncode != 0, words
    assert log_in(site, name, "-n", database, "SET", "shop:k", "v").returncode == 0


@pytest.mark.parametrize("rule", ["+acl|setuser", "+acl|invite", "+config|set", "+raft|add", "+raft|replace", "+raft|address", *PEEKS])
def test_a_user_with_an_administrative_way_out(site, rule):
    site.run(["ACL", "SETUSER", "sly", "reset", *APPLICATION, "~a:*", "-keys", "-scan", "-randomkey", "-function", rule])
    advice = site.wait_for("confine-user", "check")
    assert advice.places["rules"] == "-@admin"
    site.run(advice.command("kvcli"))
    site.wait_until_over(advice)
    site.run(["ACL", "DELUSER", "sly"])


def test_a_user_who_may_read_all_keys_gains_nothing_by_a_peek(site):
    site.run(["ACL", "SETUSER", "auditor", "reset", *APPLICATION, "%R~*", "%W~a:*", "-function", *PEEKS])
    assert not findings(site)
    site.run(["ACL", "SETUSER", "auditor", "+acl|setuser"])
    assert [finding["code"] for finding in findings(site)] == ["user-not-confined"]
    site.run(["ACL", "DELUSER", "auditor"])


@pytest.mark.ends("confine-selectors")
def test_a_user_with_selectors(site):
    site.run(["ACL", "SETUSER", "reader", "on", HASH, "(%R~shop:* +@read)"])
    advice = site.wait_for("confine-selectors", "check")
    site.run(["ACL", "SETUSER", "reader", "clearselectors", "(%%R~shop:* +@read %s)" % " ".join(shlex.split(advice.places["rules"]))])
    site.wait_until_over(advice)


def test_users_who_are_not_confined_or_cannot_get_out(site):
    users = {"wide": ["~*"], "reads-all": ["~a:*", "%R~*", "-function"], "by-selector": ["~a:*", "(~* +get +set)"], "no-keys": [], "disabled": ["~a:*", "off"],
             "tight": ["~a:*", "-keys", "-scan", "-randomkey", "-function"], "gateway:by-hand": ["-@all", "+gateway"]}
    for name, rules in users.items():
        site.run(["ACL", "SETUSER", name, *APPLICATION, *rules])
    assert not findings(site)


@pytest.mark.parametrize("rule, said, not_said", [("%R~*", "functions", "list all"), ("(~* +get)", "functions", "list all"), ("%W~*", "list all", "functions")])
def test_a_user_who_is_confined_only_in_reading_or_in_writing(site, rule, said, not_said):
    site.run(["ACL", "SETUSER", "half", "reset", *APPLICATION, "~a:*", rule])
    finding, = findings(site)
    assert said in str(finding) and not_said not in str(finding)
    site.run(["ACL", "DELUSER", "half"])


def test_many_findings_and_few_rights(site):
    names = ["many%d" % number for number in range(10)]
    for name in names:
        site.run(["ACL", "SETUSER", name, *APPLICATION, "~a:*"])
    assert len(findings(site)) == 8
    for rules, words in ((["-acl"], "the users: NOPERM"), (["+acl|list"], "the rights of the users: NOPERM")):
        site.run(["ACL", "SETUSER", "watcher", "on", HASH, "~*", "+@all" if rules == ["-acl"] else "+ping", *rules])
        assert not findings(site, "--user", "watcher") and "not checked: " + words in log_in(site, "watcher", "check").stderr
    site.run(["ACL", "DELUSER", *names])


@pytest.mark.ends("delete-gateway-user")
def test_the_user_of_a_gateway_that_is_gone(site):
    used, gone = redeem(site, "gateway", "a" * 64), redeem(site, "gateway", "a" * 64)
    with Gateway(site, user=used, password=PASSWORD, tls_nodes="yes", tls_ca_cert_file=site.ca) as gateway:
        wait_until(lambda: len(findings(site)) == 1, 20, "one finding", 0.3)
        advice = site.wait_for("delete-gateway-user", "check")
        assert advice.places["user"] == gone
        site.run(advice.command("kvcli"))
        site.wait_until_over(advice)
        assert gateway.metric("ready")
    site.run(["ACL", "DELUSER", used])


def test_a_gateway_of_0_6_0_may_use_any_user(site):
    user = redeem(site, "gateway", "old")
    gateway = Gateway(site, user=user, password=PASSWORD, tls_nodes="yes", tls_ca_cert_file=site.ca)
    gateway.binary = earlier.released(earlier.SIXTH_RELEASE)
    with gateway:
        wait_until(lambda: "gateway_0" in site.wait_for_leader().status(), 20, "the gateway")
        assert not findings(site)
    site.run(["ACL", "DELUSER", user])
