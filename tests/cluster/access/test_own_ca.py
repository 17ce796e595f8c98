"""A cluster with its own CA: certificates that renew themselves, and invitations. tests/package has kvd-setup on top of them."""

import concurrent.futures
import contextlib
import hashlib
import pathlib
import ssl
import subprocess

import pytest

from certificates import Authority
from false_clock import Clock
from gateways import Gateway
from kvcli import DENIED, kvcli
from kvd_cluster import EXIT_START, EXIT_USAGE, STEADY, Cluster, kvd_binary, wait_until
from resp import Connection, ConnectionLost, make_tls

pytestmark = pytest.mark.without_tls
SECRET = "the secret of these members"
DAY = 86400


def kvd(*arguments):
    return subprocess.run([kvd_binary(), *map(str, arguments)], capture_output=True, text=True, env={}, timeout=60)


def hashed(password):
    return "#" + hashlib.sha256(password.encode()).hexdigest()


@contextlib.contextmanager
def with_ca(certificate, key, size=3, configure=None):
    settings = {**STEADY, "tls-ca-cert-file": certificate, "tls-ca-key-file": key, "tls-replication": "yes", "tls-auth-clients": "no",
                "cluster-secret": SECRET, "tls-member-name": "members.kvd.internal"}
    with Cluster(size, settings, start=False, plain=True, configure=configure) as cluster:
        for node in cluster.nodes:
            node.tls_address = node.settings["tls-plain-listen"] = node.settings.pop("plain-listen")
        cluster.tls = make_tls(certificate)
        cluster.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        cluster.start()
        yield cluster


@pytest.fixture(scope="module", name="ca")
def fixture_ca(tmp_path_factory):
    files = [tmp_path_factory.mktemp("ca") / name for name in ("ca.crt", "ca.key")]
    assert kvd("new-ca", *files).returncode == 0
    return files


@pytest.fixture(scope="module", name="cluster")
def fixture_cluster(ca):
    with with_ca(*ca) as cluster:
        yield cluster


def ask(cluster, node, login, *request):
    with Connection(node.tls_address, tls=cluster.tls) as client:
        reply = client.command("AUTH", *login)
        return client.command(*request) if reply == "OK" else reply


def invite(cluster, role="voter", seconds=600):
    return cluster.wait_for_leader().command("ACL", "INVITE", role, seconds, hashed("token")), "token"


def redeem(cluster, node, login):
    return ask(cluster, node, login, "ACL", "REDEEM", login[0], "host1", hashed("own")), "own"


def test_a_ca_is_private_and_never_overwritten(ca, tmp_path):
    before = ca[1].read_bytes()
    assert ca[1].stat().st_mode & 0o077 == 0
    assert kvd("new-ca", tmp_path / "other.crt", ca[1]).returncode == EXIT_START
    assert ca[1].read_bytes() == before and not list(tmp_path.iterdir())


@pytest.mark.parametrize("role", ["voter", "standby"])
def test_a_member_gets_the_keys_after_it_has_redeemed_and_no_file_has_them(cluster, ca, role, tmp_path):
    invitation, nodes = invite(cluster, role), cluster.followers()
    assert ask(cluster, nodes[0], invitation, "ACL", "CREDENTIAL", "ca-cert") == ca[0].read_bytes()
    for request in ("ACL CREDENTIAL ca-key", "ACL CREDENTIAL secret", "GET k", "ACL INVITE voter 9 " + hashed("x")):
        assert ask(cluster, nodes[0], invitation, *request.split()).code == "NOPERM"
    own = redeem(cluster, nodes[0], invitation)
    assert own[0].startswith(b"joining:" + role.encode())
    assert [ask(cluster, nodes[1], own, "ACL", "CREDENTIAL", name) for name in ("ca-key", "secret")] == [ca[1].read_bytes(), SECRET.encode()]
    assert redeem(cluster, nodes[1], invitation)[0].code == "WRONGPASS"
    assert cluster.wait_for_leader().command("ACL", "CREDENTIAL", "ca-key").code == "NOPERM"
    with Gateway(cluster) as gateway, Connection(gateway.address) as client:
        assert "at a node" in client.pipeline([("AUTH", *own), ("ACL", "CREDENTIAL", "ca-key")])[1]
    assert kvcli(cluster.nodes, "backup", tmp_path / "backup").returncode == 0
    for text, is_there in ((own[0], True), (ca[1].read_bytes().splitlines()[2], False)):
        for place in (tmp_path / "backup", cluster.directory):
            assert (subprocess.run(["grep", "-rqF", "-e", text, place]).returncode == 0) == is_there


def test_an_invitation_withdraws_only_itself(cluster):
    one, other, node = invite(cluster), invite(cluster), cluster.followers()[0]
    assert ask(cluster, node, one, "ACL", "REDEEM", other[0]).code == "ERR"
    assert ask(cluster, node, one, "ACL", "REDEEM", one[0]) == "OK"
    users = cluster.wait_for_leader().command("ACL", "USERS")
    assert one[0] not in users and other[0] in users


def test_a_gateway_replaces_only_a_former_user_of_its_own_host(cluster):
    node = cluster.followers()[0]
    former = redeem(cluster, node, invite(cluster, "gateway"))[0]
    for host, user, stays in ("host2", former, True), ("host1", b"default", True), ("host1", former, False):
        login = invite(cluster, "gateway")
        own = ask(cluster, node, login, "ACL", "REDEEM", login[0], host, hashed("own"), user)
        users = cluster.wait_for_leader().command("ACL", "USERS")
        assert own in users and (user in users) == stays


def test_a_gateway_gets_a_user_and_no_key(cluster):
    own = redeem(cluster, cluster.node(1), invite(cluster, "gateway"))
    assert ask(cluster, cluster.node(2), own, "ACL", "CREDENTIAL", "secret").code == "NOPERM"
    with Gateway(cluster, user=own[0].decode(), password="own") as gateway:
        assert gateway.command("SET", "k", "v") == "OK"


def test_of_many_who_use_one_invitation_at_once_one_gets_in(cluster):
    invitation = invite(cluster, "gateway")
    clients = [Connection(node.tls_address, tls=cluster.tls) for node in cluster.nodes * 3]
    assert all(client.command("AUTH", *invitation) == "OK" for client in clients)

    def use(number):
        with clients[number] as client, contextlib.suppress(ConnectionLost):
            return client.command("ACL", "REDEEM", invitation[0], "rival%d" % number, hashed("own"))

    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        winners = [reply for reply in pool.map(use, range(len(clients))) if isinstance(reply, bytes)]
    assert len(winners) == 1 and [name for name in cluster.wait_for_leader().command("ACL", "USERS") if b"rival" in name] == winners


def test_wrong_words_use_up_nothing(cluster):
    leader, own, other = cluster.wait_for_leader(), invite(cluster, "gateway"), invite(cluster)
    for words in (("king", 5, hashed("x")), ("voter", 0, hashed("x")), ("voter", 31 * DAY, hashed("x")), ("voter", 5, "nopass")):
        assert leader.command("ACL", "INVITE", *words).code == "ERR"
    for words in ((other[0], "host", hashed("x")), (own[0], "a b", hashed("x")), (own[0], "host", "+@all"), ("default", "host", hashed("x"))):
        assert ask(cluster, leader, own, "ACL", "REDEEM", *words).code == "ERR"
    assert isinstance(redeem(cluster, leader, own)[0], bytes) and isinstance(redeem(cluster, leader, other)[0], bytes)


def test_a_restore_brings_no_invitation_back(cluster, tmp_path):
    name, token = invite(cluster)
    assert kvcli(cluster.nodes, "backup", tmp_path / "backup").returncode == 0
    with Cluster(1, start=False) as restored:
        assert kvd("restore", tmp_path / "backup", "--data", restored.node(1).directory).returncode == 0
        restored.start()
        with restored.node(1).connect() as client:
            assert "expired" in client.pipeline([("AUTH", name, token), ("ACL", "REDEEM", name, "host", hashed("x"))])[1]


def test_certificates_follow_the_clock_and_invitations_expire(ca):
    def end_s(node):
        text = ssl.get_server_certificate((node.host, node.plain_port))
        return ssl.cert_time_to_seconds(subprocess.check_output(["openssl", "x509", "-noout", "-enddate"], input=text, text=True)[9:].strip())

    clock = Clock(0)
    with with_ca(*ca, configure=clock.configure) as cluster:
        old, joining = invite(cluster), redeem(cluster, cluster.node(1), invite(cluster))
        off = cluster.followers()[0]
        off.kill9()
        clock.set(200 * DAY)
        off.start()
        cluster.wait_until_all_follow()
        wait_until(lambda: all(end_s(node) > clock.now() + 60 * DAY for node in cluster.nodes), 20, "new certificates", 0.5)
        with cluster.wait_for_leader().connect() as client:
            assert "expired" in client.pipeline([("AUTH", *old), ("ACL", "REDEEM", old[0], "host", hashed("x"))])[1]
            assert client.pipeline([("AUTH", *joining), ("ACL", "CREDENTIAL", "ca-key")])[1].code == "NOPERM"
        new = invite(cluster)
        assert cluster.wait_for_leader().command("ACL", "USERS") == [b"default", new[0]]


def test_an_intermediate_ca_of_a_company_and_its_fingerprint(tmp_path, ca):
    root = Authority(tmp_path, "root")
    middle = Authority(tmp_path, "middle", root)
    (tmp_path / "chain").write_text(pathlib.Path(root.file).read_text() + pathlib.Path(middle.file).read_text())
    with with_ca(tmp_path / "chain", middle.path("middle", "key"), 1) as cluster:
        node = cluster.node(1)
        with Connection(node.tls_address, tls=make_tls(root.file)) as client:
            told = client.command("ACL", "CREDENTIAL", "ca-fingerprint").decode()
        printed, other = (subprocess.check_output(["openssl", "x509", "-in", file, "-noout", "-fingerprint", "-sha256"], text=True).strip().split("=")[1]
                          for file in (middle.file, ca[0]))
        for fingerprint, code in ((told, 0), (printed, 0), (other, DENIED), (told[:62], DENIED), ("", DENIED)):
            assert kvcli([node.tls_address], "--ca-fingerprint", fingerprint, "ping").returncode == code
        assert kvcli([node.tls_address], "--ca-fingerprint", told, "--sni", "other.example", "ping").returncode == DENIED


def test_a_key_that_cannot_sign_is_named(tmp_path, ca):
    leaf = Authority(tmp_path).issue("leaf")
    for certificate, key, words in ((ca[0], leaf[1], "does not belong"), (*leaf, "not that of a CA")):
        said = kvd("--check-config", "--tls-replication", "yes", "--tls-ca-cert-file", certificate, "--tls-ca-key-file", key)
        assert said.returncode == EXIT_USAGE and words in said.stderr
