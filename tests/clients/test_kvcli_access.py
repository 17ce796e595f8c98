"""kvcli and servers that ask who it is: passwords, certificates, Unix sockets. What it tells when it is not let in."""

import contextlib
import json
import os
import subprocess

import pytest

from certificates import Authority
from kvcli import DENIED, KVCLI, NOT_EXECUTED, OK, environment
from kvd_cluster import PATIENCE, Cluster, free_ports, release_ports, wait_until

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")
PASSWORD = "open sesame"


@contextlib.contextmanager
def serve(authority, certificate, clients="no"):
    """A node with a password, at a plain port and one with TLS."""
    ports = free_ports(1)
    settings = {"requirepass": PASSWORD, "tls-listen": "127.0.0.1:%d" % ports[0], "tls-cert-file": certificate[0],
                "tls-key-file": certificate[1], "tls-ca-cert-file": authority.file, "tls-auth-clients": clients}
    with Cluster(size=1, settings=settings, start=False) as cluster:
        node = cluster.nodes[0]
        node.is_closed = True
        node.tls_port = ports[0]
        cluster.start()
        yield node
    release_ports(ports)


def run(*arguments, password=None, stdin="", **variables):
    """kvcli, with the password as an option, or with variables."""
    words = ["-a", password, "--no-auth-warning"] if password else []
    return subprocess.run([KVCLI, *words, *map(str, arguments)], input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True, env={**environment(), **variables}, timeout=60 * PATIENCE)


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(str(tmp_path_factory.mktemp("certificates")))


@pytest.fixture(scope="module")
def server(authority):
    with serve(authority, authority.issue("node")) as server:
        yield server


def test_password_from_everywhere(server, tmp_path):
    """An option, a file, the environment; a warning only for the option."""
    file = tmp_path / "password"
    file.write_text(PASSWORD + "\n")
    at = ("-p", server.client_port)
    assert run(*at, "set", "k", "v", KVCLI_AUTH=PASSWORD).stdout == "OK\n"
    for result in (run(*at, "get", "k", KVCLI_AUTH=PASSWORD), run(*at, "--passfile", file, "get", "k"),
                   run(*at, "--user", "default", "--passfile", file, "get", "k"), run(*at, "get", "k", password=PASSWORD)):
        assert (result.returncode, result.stdout, result.stderr) == (OK, "v\n", "")
    result = run(*at, "-a", PASSWORD, "get", "k")
    assert result.returncode == OK and "other users of this machine" in result.stderr


@pytest.mark.parametrize("text, has_blank", [(PASSWORD + " \n", True), (PASSWORD + "\t\r\n", True), (PASSWORD + "\u00a0", True), (" " + PASSWORD, True),
                                             ("wrong one\r\n", False)])
def test_wrongpass_names_a_blank_at_an_end(server, tmp_path, text, has_blank):
    file = tmp_path / "password"
    file.write_bytes(text.encode())
    for words in (("get", "k"), ("status",)):
        result = run("-p", server.client_port, "--passfile", file, *words)
        said = result.stdout + result.stderr
        assert "WRONGPASS" in said and ("ends with a blank" in said) == has_blank, result


def test_password_is_not_seen_for_long(server):
    """It is gone from the list of processes when kvcli works."""
    command = [KVCLI, "-p", str(server.client_port), "--no-auth-warning", "--pass=" + PASSWORD]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment()) as process:
        process.stdin.write("ping\n")
        process.stdin.flush()
        assert process.stdout.readline() == "PONG\n"
        with open("/proc/%d/cmdline" % process.pid) as file:
            assert "--pass=" + "x" * len(PASSWORD) in file.read().split("\0")
        process.stdin.close()


def test_further_commands_are_not_tried_by_who_is_not_let_in(server):
    """A wrong password is one guess, however many commands there are. The answer comes at once."""
    at = ("-p", server.client_port, "--timeout", "100s")
    for options in ((), ("--pipe",)):
        result = run(*at, *options, password="wrong", stdin="get k\n" * 100)
        assert result.returncode == DENIED and result.stderr.count("WRONGPASS") == 1, result
    answer = json.loads(run(*at, "--json", "get", "k", password="wrong").stdout)
    assert (answer["outcome"], answer["error"]["code"]) == ("denied", "WRONGPASS")


def test_login_among_the_commands(server):
    for options in ((), ("--pipe",)):
        result = run("-p", server.client_port, *options, stdin="auth '%s'\nset k v\nget k\n" % PASSWORD)
        assert result.returncode == OK, result


def test_a_password_that_is_read_has_no_line_end(server):
    for echoed, command in ((">new\n", ("acl", "setuser", "bob", "on")), ("new\r\n", ("auth", "bob"))):
        assert run("-p", server.client_port, "-x", *command, password=PASSWORD, stdin=echoed).stdout == "OK\n"
    assert run("-p", server.client_port, "--user", "bob", "auth", "bob", "new", password="new").returncode == OK
    assert run("-p", server.client_port, "-x", "echo", password=PASSWORD, stdin="a\n").stdout == "a\n\n"


def test_a_wrong_password_without_a_majority():
    """The node cannot say that it is wrong: somebody may have set it just now, elsewhere."""
    with Cluster(size=2) as cluster:
        assert cluster.wait_for_leader().command("ACL", "SETUSER", "bob", "on", ">" + PASSWORD, "+@all") == "OK"
        cluster.wait_until_equal()
        left, other = cluster.nodes
        other.kill9()
        at = ("-p", left.client_port, "--timeout", "5s", "--user", "bob")
        wait_until(lambda: "knows no leader" in run(*at, "status", password=PASSWORD).stdout, 30, "the end of its leadership")
        assert "CLUSTERDOWN The cluster is down. Without a majority, it takes only" in run(*at, "status", password="wrong").stdout


def test_unix_socket(server):
    """The password of the environment is for the network: whoever may open the socket is known there."""
    socket = os.path.join(server.directory, "admin.sock")
    assert run("-s", socket, "acl", "whoami", KVCLI_AUTH="wrong").returncode == OK
    assert run("-s", socket, "ping", password="wrong").returncode == DENIED
    result = run("-s", socket + "x", "--timeout", "200ms", "ping")
    assert result.returncode == NOT_EXECUTED and "No such file" in result.stderr


def test_tls(server, authority):
    """Commands, many commands, and values that fill many records in both directions."""
    at = ("-p", server.tls_port, "--tls", "--cacert", authority.file)
    assert run("-p", server.tls_port, "ping", password=PASSWORD, KVCLI_CACERT=authority.file).stdout == "PONG\n"
    value = "0123456789abcdef" * 300000
    assert run(*at, "-x", "set", "large", password=PASSWORD, stdin=value).stdout == "OK\n"
    assert run(*at, "get", "large", password=PASSWORD).stdout == value + "\n"
    result = run(*at, "--pipe", password=PASSWORD, stdin="".join("set p:%d %s\n" % (i, value[:1 + i % 3000]) for i in range(20000)))
    assert (result.returncode, result.stdout) == (OK, "errors: 0, replies: 20000\n"), result
    result = run(*at, "--pipe", "--timeout", "30s", password=PASSWORD, stdin="get large\n" * 20)
    assert result.stdout == "errors: 0, replies: 20\n", result


def certificates_that_are_refused(authority):
    stranger = Authority(os.path.dirname(authority.file), "stranger")
    return [
        (authority.issue("elsewhere", hosts=["kvd.example"]), authority, "not for 127.0.0.1"),
        (authority.issue("old", has_expired=True), authority, "has expired"),
        (authority.issue("node"), stranger, "signed by an authority that is not known here"),
    ]


def test_certificates_are_checked(authority):
    for certificate, trusted, words in certificates_that_are_refused(authority):
        with serve(authority, certificate) as server:
            at = ("-p", server.tls_port, "--timeout", "100s", "--tls")
            result = run(*at, "--cacert", trusted.file, "ping", password=PASSWORD)
            assert result.returncode == DENIED and words in result.stderr, result
            assert run(*at, "--insecure", "ping", password=PASSWORD).stdout == "PONG\n"
            if "not for" in words:
                assert run(*at, "--cacert", trusted.file, "--sni", "kvd.example", "ping", password=PASSWORD).stdout == "PONG\n"


def test_certificate_of_the_client(authority):
    """What a server asks for, and what it does not believe."""
    certificate, key = authority.issue("somebody")
    stranger = Authority(authority.directory, "stranger")
    with serve(authority, authority.issue("node"), clients="yes") as server:
        at = ("-p", server.tls_port, "--timeout", "100s", "--tls", "--cacert", authority.file)
        assert run(*at, "--cert", certificate, "--key", key, "ping", password=PASSWORD).stdout == "PONG\n"
        result = run(*at, "ping", password=PASSWORD)
        assert result.returncode == DENIED and "--cert and --key" in result.stderr, result
        result = run(*at, "--cert", stranger.file, "--key", stranger.path("stranger", "key"), "ping", password=PASSWORD)
        assert result.returncode == DENIED, result


def test_tls_where_there_is_none_and_the_other_way_round(server):
    for options in (("-p", server.client_port, "--tls"), ("-p", server.tls_port)):
        result = run(*options, "--timeout", "100s", "ping", password=PASSWORD)
        assert result.returncode == DENIED and "TLS" in result.stderr, result
