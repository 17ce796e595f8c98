"""Who gets in by TLS, and how it ends: sessions that clients take up again, the authorities that the server names, and the closing
alert."""

import shutil
import signal
import socket
import ssl
import subprocess
import threading

import pytest

from certificates import Authority
from http_port import open_https_ports
from kvcli import kvcli
from kvd_cluster import PATIENCE, Cluster, free_ports, wait_until
from resp import split_address

pytestmark = pytest.mark.without_tls
VERSIONS = pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3], ids=["1.2", "1.3"])
PING, LIVE = b"PING\r\n", b"GET /live HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(str(tmp_path_factory.mktemp("authority")))


@pytest.fixture
def node(authority, tmp_path):
    """Whose authorities are in files of its own."""
    def configure(cluster):
        open_https_ports(cluster)
        one, = cluster.nodes
        one.tls_address = "127.0.0.1:%d" % free_ports(1)[0]
        one.authorities = str(tmp_path / "authorities.crt")
        shutil.copy(authority.file, one.authorities)
        certificate, key = authority.issue("node")
        one.settings.update({"tls-listen": one.tls_address, "tls-cert-file": certificate, "tls-key-file": key,
                             "tls-ca-cert-file": one.authorities, "tls-replication": "yes",
                             "bus-listen": bus_address(one)})

    with Cluster(1, configure=configure) as cluster:
        yield cluster.wait_for_leader()


def make_client(authority, version, certificate=None):
    client = ssl.create_default_context(cafile=authority.file)
    client.minimum_version = client.maximum_version = version
    client.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    if certificate:
        client.load_cert_chain(*certificate)
    return client


def dial(client, address, session=None):
    opened = socket.create_connection(split_address(address), 30 * PATIENCE)
    return client.wrap_socket(opened, server_hostname="127.0.0.1", session=session, suppress_ragged_eofs=False)


def ask(client, address, request, session=None):
    """The answer, the newest session, and whether the old one was taken up; (None, None, None): not let in."""
    try:
        with dial(client, address, session) as connection:
            connection.sendall(request)
            return connection.recv(1000), connection.session, connection.session_reused
    except OSError:
        return None, None, None


def https_address(node):
    return "127.0.0.1:%d" % node.https_port


def bus_address(node):
    return "%s:%d" % (node.bus_host, node.bus_port)


def reload(node):
    count = node.last_log().count("event=reloaded")
    node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: node.last_log().count("event=reloaded") > count, 20, "the files to be read again")


# ---- sessions ----------------------------------------------------------------------------------------

@VERSIONS
def test_a_session_is_taken_up_where_it_began_only(node, authority, version):
    """At the HTTP port nobody shows a certificate."""
    stranger = make_client(authority, version)
    answer, session, _ = ask(stranger, https_address(node), LIVE)
    assert answer.startswith(b"HTTP/1.1 200")
    assert ask(stranger, https_address(node), LIVE, session)[2]
    for address in (node.tls_address, bus_address(node)):
        assert ask(stranger, address, PING, session)[0] is None

    known = make_client(authority, version, authority.issue("client"))
    answer, session, _ = ask(known, node.tls_address, PING)
    assert answer == b"+PONG\r\n"
    assert ask(known, node.tls_address, PING, session)[::2] == (b"+PONG\r\n", True)


@VERSIONS
def test_who_came_without_a_certificate_needs_one_when_the_setting_says_so(node, authority, version):
    stranger = make_client(authority, version)
    assert node.command("CONFIG", "SET", "tls-auth-clients", "no") == "OK"
    session = ask(stranger, node.tls_address, PING)[1]
    assert ask(stranger, node.tls_address, PING, session)[2]
    assert node.command("CONFIG", "SET", "tls-auth-clients", "yes") == "OK"
    assert ask(stranger, node.tls_address, PING, session)[0] is None


@VERSIONS
def test_no_session_outlives_its_authority(node, authority, version, tmp_path):
    later = Authority(str(tmp_path), "later")
    client = make_client(authority, version, later.issue("client"))
    both = open(authority.file).read() + open(later.file).read()
    for forget in (lambda: reload(node), lambda: node.command("CONFIG", "SET", "tls-ca-cert-file", node.authorities),
                   lambda: node.command("CONFIG", "SET", "tls-ca-cert-file", authority.file)):
        with open(node.authorities, "w") as file:
            file.write(both)
        reload(node)
        session = ask(client, node.tls_address, PING)[1]
        assert ask(client, node.tls_address, PING, session)[2]
        shutil.copy(authority.file, node.authorities)
        forget()
        assert ask(client, node.tls_address, PING, session)[0] is None


def test_config_set_reads_a_file_again_whose_path_is_the_same(node, tmp_path):
    secret = tmp_path / "secret"
    secret.write_text("a secret that is long enough to be taken")
    for name, path in ("secret-file", secret), ("tls-ca-cert-file", node.authorities):
        assert [node.command("CONFIG", "SET", name, str(path)) for _ in range(2)] == ["OK", "OK"]
        open(path, "w").close()
        assert "CONFIG SET failed" in str(node.command("CONFIG", "SET", name, str(path)))
    assert node.command("CONFIG", "SET", "data", node.command("CONFIG", "GET", "data")[1]) == "OK"


# ---- names of authorities ----------------------------------------------------------------------------

def named_authorities(address, version):
    """As openssl shows them."""
    result = subprocess.run(["openssl", "s_client", "-connect", address, "-tls" + version.name[4:]],
                            input="", capture_output=True, text=True, timeout=30 * PATIENCE)
    _, found, rest = result.stdout.partition("Acceptable client certificate CA names\n")
    names = []
    for line in rest.splitlines() if found else []:
        if not line.startswith("CN = "):
            break
        names.append(line[5:])
    return names


@VERSIONS
def test_clients_hear_whose_certificates_count(node, authority, version, tmp_path):
    later, last = Authority(str(tmp_path), "later"), Authority(str(tmp_path), "last")
    for address in (node.tls_address, bus_address(node)):
        assert named_authorities(address, version) == ["ca"]
    assert named_authorities(https_address(node), version) == []
    with open(node.authorities, "a") as file:
        file.write(open(later.file).read())
    reload(node)
    assert sorted(named_authorities(node.tls_address, version)) == ["ca", "later"]

    directory = tmp_path / "directory"
    directory.mkdir()
    shutil.copy(last.file, directory)
    subprocess.run(["openssl", "rehash", str(directory)], check=True)
    assert node.command("CONFIG", "SET", "tls-ca-cert-dir", str(directory)) == "OK"
    assert sorted(named_authorities(node.tls_address, version)) == ["ca", "last", "later"]


# ---- the end -----------------------------------------------------------------------------------------

def read_to_the_end(connection):
    """An end without the closing alert is an ssl.SSLEOFError."""
    received = b""
    while True:
        more = connection.recv(1000)
        if not more:
            return received
        received += more


@VERSIONS
def test_each_end_is_told_by_tls(node, authority, version):
    client = make_client(authority, version, authority.issue("client"))
    with dial(client, https_address(node)) as connection:
        connection.sendall(LIVE.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n"))
        assert read_to_the_end(connection).endswith(b"alive\n")
    with dial(client, node.tls_address) as connection:
        connection.sendall(b"QUIT\r\n")
        assert read_to_the_end(connection) == b"+OK\r\n"
    with dial(client, node.tls_address) as connection:
        connection.sendall(b"CLIENT ID\r\n")
        assert node.command("CLIENT", "KILL", "ID", connection.recv(100)[1:].strip()) == 1
        assert read_to_the_end(connection) == b""
    with dial(client, node.tls_address) as connection, dial(client, https_address(node)) as http:
        connection.sendall(PING)
        http.sendall(LIVE)
        assert connection.recv(100) == b"+PONG\r\n" and http.recv(1000)
        node.terminate()
        assert read_to_the_end(connection) == b""
        read_to_the_end(http)


@VERSIONS
def test_kvcli_tells_its_end_by_tls(authority, version):
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(*authority.issue("server"))
    server.minimum_version = server.maximum_version = version
    server.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    ends = []

    def serve(listener):
        with server.wrap_socket(listener.accept()[0], server_side=True, suppress_ragged_eofs=False) as connection:
            try:
                while connection.recv(1000):
                    connection.sendall(b"+PONG\r\n")
                ends.append("told")
            except OSError as problem:
                ends.append(problem)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(30 * PATIENCE)
        thread = threading.Thread(target=serve, args=(listener,))
        thread.start()
        result = kvcli(["127.0.0.1:%d" % listener.getsockname()[1]], "--tls", "--cacert", authority.file, "PING")
        thread.join()
    assert (result.stdout, ends) == ("PONG\n", ["told"]), result
