"""Every node shows each gateway's user and CAs, and whether a restart would lose it."""

import hashlib
import pathlib
import ssl

import pytest

import earlier
from certificates import Authority
from gateways import Gateway
from growing import Growing
from kvd_cluster import STEADY, Cluster, wait_until
from secured import SecuredCluster
from successions import with_standby

pytestmark = pytest.mark.without_tls


def shown(node):
    lines = [dict(pair.split("=") for pair in value.split(",")) for name, value in node.status().items() if name.startswith("gateway_")]
    return {line.pop("name"): line for line in lines}


def expect(nodes, name, **facts):
    wait_until(lambda: all(facts.items() <= shown(node).get(name, {}).items() for node in nodes), 20, "%s to show %r" % (name, facts))


def fingerprint(authority):
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(pathlib.Path(authority.file).read_text())).hexdigest()[:16]


def test_all_nodes_show_the_user_and_the_loaded_cas(scratch):
    user, trusted, second = "a,cas=é%", pathlib.Path(scratch, "trusted.crt"), Authority(scratch, "second")
    with SecuredCluster() as cluster:
        assert cluster.wait_for_leader().command("ACL", "SETUSER", user, "on", ">secret", "+gateway") == "OK"
        first = pathlib.Path(cluster.authority.file).read_text()
        trusted.write_text(first)
        certificate, key = cluster.authority.issue("gateway")
        with Gateway(cluster, name="shop", user=user, password="secret", tls_nodes="yes", tls_ca_cert_file=trusted,
                     tls_cert_file=certificate, tls_key_file=key) as gateway:
            expect(cluster.nodes, "shop", user="a%2Ccas%3D%C3%A9%25", cas=fingerprint(cluster.authority), lost_at_restart="no")
            trusted.write_text(first + pathlib.Path(second.file).read_text())
            both = {fingerprint(cluster.authority), fingerprint(second)}
            wait_until(lambda: all(set(shown(node)["shop"]["cas"].split("+")) == both for node in cluster.nodes), 20, "both CAs")
            trusted.write_text("no certificate")
            wait_until(lambda: "certificates-not-loaded" in gateway.log_text(), 20, "the refusal")
            gateway.node().kill9()
            expect(cluster.running, "shop", lost_at_restart="no")
            assert set(shown(cluster.running[0])["shop"]["cas"].split("+")) == both


def test_a_gateway_is_lost_only_when_no_given_address_leads_to_a_member():
    with Growing(3, 3, plain=True) as cluster:
        cluster.start()
        first, second, third = *(node for node in cluster.nodes if node is not cluster.leader()), cluster.leader()
        with Gateway(cluster, name="shop", nodes="%s,localhost:%d" % (first.address, second.client_port)):
            expect(cluster.nodes, "shop", user="default", cas="", lost_at_restart="no")
            cluster.tell("REMOVE", first.id)
            cluster.expect_removed(first)
            expect([second, third], "shop", lost_at_restart="no")
            cluster.wait_for_voters(second.id, third.id)
            cluster.tell("REMOVE", second.id)
            cluster.expect_removed(second)
            expect([third], "shop", lost_at_restart="yes")


@pytest.mark.oldest_releases
def test_a_gateway_of_0_6_0_tells_nothing_and_skips_the_standby():
    with with_standby() as (cluster, first, _):
        old = Gateway(cluster, name="old", nodes=first.address)
        old.binary = earlier.released(earlier.SIXTH_RELEASE)
        with old, Gateway(cluster, name="shop"):
            expect(cluster.nodes, "shop", user="default")
            assert shown(first)["old"] == {"node": "1"} and old.command("SET", "k", "v") == "OK" and "level=warning" not in old.log_text()


@pytest.mark.oldest_releases
def test_a_node_of_0_6_0_serves_a_gateway_that_tells():
    with Cluster(1, STEADY, start=False) as cluster:
        cluster.node(1).binary = earlier.released(earlier.SIXTH_RELEASE)
        cluster.start()
        with Gateway(cluster, name="shop") as gateway:
            assert gateway.command("SET", "k", "v") == "OK" and gateway.metric("failovers_total") == 0
            assert shown(cluster.node(1)) == {"shop": {"node": "1"}}
