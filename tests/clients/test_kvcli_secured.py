"""kvcli at a cluster that lets nobody in without TLS and a password: whatever it does, each connection logs in."""

import json
import os
import subprocess

import pytest

from catching_up import wait_until_caught_up
from kvcli import DENIED, KVCLI, NOT_EXECUTED, OK, UNKNOWN, environment
from kvd_cluster import PATIENCE, STEADY, rounds
from secured import PASSWORD, SecuredCluster

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")


def options(cluster, user="operator"):
    return ["-c", ",".join(cluster.addresses()), "--tls", "--cacert", cluster.authority.file, "--user", user]


def run(*arguments, stdin="", password=PASSWORD):
    variables = {"KVCLI_AUTH": password} if password else {}
    return subprocess.run([KVCLI, *map(str, arguments)], input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          env={**environment(), **variables}, timeout=60 * PATIENCE)


@pytest.fixture(scope="module")
def secured():
    with SecuredCluster(settings=STEADY) as cluster:
        yield cluster


def test_each_way_to_ask(secured, tmp_path):
    at = options(secured)
    assert run(*at, "set", "k", "v").stdout == "OK\n"
    result = run(*at[:1], secured.followers()[0].address, *at[2:], "get", "k")
    assert (result.returncode, result.stdout) == (OK, "v\n"), result
    assert run(*at, "--pipe", stdin="set a 1\nset b 2\n").stdout == "errors: 0, replies: 2\n"
    assert "k" in run(*at, "--scan").stdout.split()
    result = run(*at, "backup", tmp_path / "backup")
    assert result.returncode == OK, result
    result = run(*at, "transfer")
    assert result.returncode == OK, result


def test_status(secured):
    """The addresses that nodes tell are those with TLS."""
    one = secured.nodes[0].address
    result = run("-c", one, *options(secured)[2:], "--json", "status")
    assert result.returncode == OK, result
    assert sorted(node["address"] for node in json.loads(result.stdout)["nodes"]) == sorted(secured.addresses())


def test_nobody_and_a_wrong_password(secured, tmp_path):
    at = options(secured)
    for arguments in (["get", "k"], ["status"], ["backup", tmp_path / "none"], ["transfer"], ["--scan"]):
        for result in (run(*at[:-2], *arguments, password=None), run(*at, *arguments, password="wrong")):
            assert result.returncode == DENIED, result
            assert "NOAUTH" in result.stdout + result.stderr or "WRONGPASS" in result.stdout + result.stderr, result


def test_rights_are_those_of_the_user(secured):
    result = run(*options(secured, "application"), "acl", "list")
    assert result.returncode == 1 and "NOPERM" in result.stderr, result


def test_without_tls(secured):
    result = run("-c", secured.nodes[0].address, "--timeout", "1s", "get", "k")
    assert result.returncode in (DENIED, NOT_EXECUTED) and "TLS" in result.stderr, result


def test_administrator_needs_no_password(secured):
    """On any node, and also for the status."""
    node = secured.followers()[0]
    socket = os.path.join(node.directory, "admin.sock")
    assert run("-s", socket, "set", "k", "administrator", password=None).stdout == "OK\n"
    result = run("-s", socket, "status", password=None)
    assert "node %d" % node.id not in result.stderr and result.returncode == OK
    assert run("-s", socket, *options(secured)[2:], "status").returncode == OK


def test_each_connection_logs_in_while_leaders_are_killed():
    """One kvcli for each command, and one for all of them: it has to log in at the next leader."""
    with SecuredCluster(settings={"parking-time": "30s"}) as cluster:
        at = [*options(cluster, "application"), "--timeout", "30s"]
        done = unknown = 0
        for _ in range(rounds(3)):
            leader = cluster.wait_for_leader()
            with subprocess.Popen([KVCLI, *at], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                                  env={**environment(), "KVCLI_AUTH": PASSWORD}) as lines:
                for number in range(20):
                    if number == 10:
                        leader.kill9()  # nothing is on its way
                    code = run(*at, "incr", "n").returncode
                    assert code in (OK, UNKNOWN), code
                    done += code == OK
                    unknown += code == UNKNOWN
                    lines.stdin.write("incr n\n")
                    assert lines.stdout.readline().strip().isdigit()
                    done += 1
                lines.stdin.close()
                assert lines.wait(60) == OK
            leader.start()
            wait_until_caught_up(cluster, leader)
        value = int(cluster.wait_for_leader().command("GET", "n"))
        assert done <= value <= done + unknown, (done, value, unknown)
