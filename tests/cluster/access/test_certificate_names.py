"""The names in the certificate that a node makes itself: those of its machine, as far as all its CAs allow them."""

import contextlib
import pathlib
import shutil
import socket
import ssl
import subprocess

import pytest

from kvcli import kvcli
from kvd_cluster import STEADY, Cluster

pytestmark = pytest.mark.without_tls
ANNOUNCED, LOOPBACK = {"127.0.0.1"}, {"localhost", "127.0.0.1", "0:0:0:0:0:0:0:1"}
FULL = "node1.corp.example"
ALL = LOOPBACK | {"node1", FULL}


@pytest.fixture(scope="module", autouse=True)
def may_name_the_machine():
    if subprocess.run(["unshare", "-r", "--uts", "--mount", "true"], check=False).returncode != 0:
        pytest.skip("it needs namespaces")


def make_ca(directory, name, constraints=None, signer=None, copy_of=None):
    key = ["-key", copy_of + ".key"] if copy_of else ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", name + ".key"]
    subprocess.run(["openssl", "req", "-x509", *key, "-subj", "/CN=" + (copy_of or name), "-out", name + ".crt",
                    "-addext", "keyUsage=critical,keyCertSign", *(["-addext", "nameConstraints=critical," + constraints] if constraints else []),
                    *(["-CA", signer + ".crt", "-CAkey", signer + ".key"] if signer else [])], cwd=directory, check=True, capture_output=True)
    return (directory / (name + ".crt")).read_text()


@contextlib.contextmanager
def running(directory, chain, host=FULL, hosts="", settings=None):
    """A node that has the key of the CA "own", on a machine with this name and this /etc/hosts."""
    for name, text in (("chain", chain), ("hosts", "127.0.0.1 localhost\n" + hosts)):
        (directory / name).write_text(text)
    with Cluster(1, {**STEADY, "tls-ca-cert-file": directory / "chain", "tls-ca-key-file": directory / "own.key", "tls-auth-clients": "no",
                     **(settings or {})}, start=False, plain=True) as cluster:
        node = cluster.node(1)
        node.settings["tls-plain-listen"] = node.settings.pop("plain-listen")
        name_it = "import os, socket, sys; socket.sethostname(sys.argv[1]); os.execvp(sys.argv[2], sys.argv[2:])"
        node.prefix = ["unshare", "-r", "--uts", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(directory / "hosts"),
                       "/usr/bin/python3", "-c", name_it, host]
        cluster.start()
        yield node


def names_of(node, trusted):
    """As a strict client sees them, who checks the constraints."""
    context = ssl.create_default_context(cadata=trusted)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    with socket.create_connection((node.host, node.plain_port), 10) as plain, context.wrap_socket(plain, server_hostname=node.host) as client:
        return {name for _, name in client.getpeercert()["subjectAltName"]}


@pytest.mark.parametrize("host, hosts, wanted", [
    (FULL, "", ALL),
    ("node1", "# 10.0.0.1 node1.old.example node1\r\n10.0.0.2 node1.other.example\r\n10.0.0.1\tdb.example %s node1\r\n" % FULL, ALL),
    ("node1", "10.0.0.1 node1.under_score node1", LOOPBACK | {"node1"}),
    ("my_node", "", LOOPBACK),
    ("10.1.2.3", "", LOOPBACK),
    ("node1..example", "", LOOPBACK | {"node1"}),
], ids=range(6))
def test_the_names_of_the_machine(tmp_path, host, hosts, wanted):
    own = make_ca(tmp_path, "own")
    with running(tmp_path, own, host, hosts) as node:
        assert names_of(node, own) == wanted
        assert kvcli(["localhost:%d" % node.plain_port], "--tls", "--cacert", tmp_path / "chain", "ping").returncode == 0


@pytest.mark.parametrize("of_root, of_own, left_out", [
    ("permitted;DNS:corp.example", None, {"localhost", "node1"}),
    (None, "permitted;DNS:elsewhere.example", {"localhost", "node1", FULL}),
    (None, "permitted;IP:127.0.0.0/255.0.0.0", {"0:0:0:0:0:0:0:1"}),
    ("excluded;IP:::/::", "excluded;DNS:corp.example", {"0:0:0:0:0:0:0:1", FULL}),
    ("excluded;DNS:localhost", "permitted;DNS:localhost,permitted;DNS:node1", {"localhost", FULL}),
])
def test_each_ca_of_the_chain_may_forbid_names(tmp_path, of_root, of_own, left_out):
    root = make_ca(tmp_path, "root", of_root)
    with running(tmp_path, root + make_ca(tmp_path, "own", of_own, "root"), settings={"tls-replication": "yes"}) as node:
        assert names_of(node, root) == ALL - left_out
        assert "certificate-is" not in node.status().get("warnings", "")


def test_the_root_may_be_in_the_directory(tmp_path):
    root, directory = make_ca(tmp_path, "root", "excluded;DNS:localhost"), pathlib.Path(tmp_path, "roots")
    directory.mkdir()
    shutil.copy(tmp_path / "root.crt", directory)
    subprocess.run(["openssl", "rehash", directory], check=True)
    with running(tmp_path, make_ca(tmp_path, "own", signer="root"), settings={"tls-ca-cert-dir": directory}) as node:
        assert names_of(node, root) == ALL - {"localhost"}


def test_no_name_is_added_if_only_the_clients_know_the_root(tmp_path):
    root = make_ca(tmp_path, "root", "permitted;DNS:corp.example")
    own = make_ca(tmp_path, "own", signer="root")
    with running(tmp_path, own) as node:
        assert names_of(node, root + own) == ANNOUNCED


def test_a_client_may_take_the_way_over_a_cross_signed_copy(tmp_path):
    own, root = make_ca(tmp_path, "own"), make_ca(tmp_path, "root", "permitted;DNS:corp.example")
    copy = make_ca(tmp_path, "copy", signer="root", copy_of="own")
    with running(tmp_path, own + copy + root) as node:
        assert names_of(node, root + copy) == ALL - {"localhost", "node1"}
