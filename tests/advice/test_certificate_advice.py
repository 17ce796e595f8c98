"""Advice about certificates and CAs."""

import os
import shutil
from pathlib import Path

import pytest

from advised import Site
from certificates import Authority
from kvd_cluster import PATIENCE

SECONDS_LEFT = round(20 * PATIENCE)  # enough to load a certificate before it expires


class SiteWithFiles(Site):
    """Each node has its certificate in a file of its own, from the CA `authority`."""

    def __init__(self):
        super().__init__()
        self.authority = Authority(self.directory)
        self.authority.renew(days=365)
        self.settings["tls-ca-key-file"] = None
        for node in self.nodes:
            node.settings["tls-cert-file"], node.settings["tls-key-file"] = self.authority.issue("node-%d" % node.id)

    def put(self, node, setting, *sources):
        """Writes these files, one behind the other, into the file of that setting."""
        Path(node.settings[setting]).write_bytes(b"".join(Path(source).read_bytes() for source in sources))

    def certify(self, node, authority=None, **how):
        (authority or self.authority).issue("node-%d" % node.id, **how)


@pytest.fixture(scope="module")
def shared_site():
    with SiteWithFiles() as site:
        yield site


def at_socket(node):
    """No TLS connection can be made to a node whose certificate has expired."""
    return "-s %s status" % os.path.join(node.directory, "admin.sock")


def renew_and_see_it_end(site, node, *advices):
    site.certify(node)
    for advice in advices:
        assert advice.places.get("setting", "tls-cert-file") == "tls-cert-file"
        advice.source = "status"
        site.wait_until_over(advice)


@pytest.mark.ends("certificate-ends-soon", "bus-certificate-has-expired")
def test_a_certificate_that_expires_while_it_is_in_use(site):
    node = site.followers()[0]
    site.certify(node, age_days=30 - SECONDS_LEFT / 86400)
    soon = site.wait_for("certificate-ends-soon")
    assert site.read()[0]
    expired = site.wait_for("bus-certificate-has-expired", seconds=SECONDS_LEFT + 5)
    assert not site.read()[0]
    renew_and_see_it_end(site, node, soon, expired)


@pytest.mark.parametrize("row, age_days", [pytest.param(row, age_days, marks=pytest.mark.ends(row, "certificate-is-not-loaded"))
                                           for row, age_days in [("certificate-has-expired", 60), ("certificate-is-not-valid-yet", -1)]])
def test_a_new_certificate_with_wrong_dates(site, row, age_days):
    node = site.nodes[0]
    site.certify(node, age_days=age_days)
    advices = site.wait_for(row), site.wait_for("certificate-is-not-loaded")
    assert site.read()[0]
    renew_and_see_it_end(site, node, *advices)


@pytest.mark.ends("key-does-not-match")
def test_a_key_that_was_not_replaced(site):
    node = site.nodes[0]
    certificate, key = site.authority.issue("new")
    site.put(node, "tls-cert-file", certificate)
    advice = site.wait_for("key-does-not-match")
    site.put(node, advice.places["setting"], key)
    site.wait_until_over(advice)


@pytest.mark.ends("tls-file-is-unreadable")
@pytest.mark.parametrize("setting", ["tls-cert-file", "tls-key-file"])
def test_a_file_that_is_empty(site, setting):
    node = site.nodes[0]
    saved = shutil.copy(node.settings[setting], site.path("saved"))
    site.put(node, setting)
    advice = site.wait_for("tls-file-is-unreadable")
    site.put(node, advice.places["setting"], saved)
    site.wait_until_over(advice)


@pytest.mark.ends("certificate-is-refused")
def test_a_certificate_of_an_unknown_ca(site):
    other, node = Authority(site.directory, "other-ca"), site.nodes[0]
    site.certify(node, other)
    advice = site.wait_for("certificate-is-refused")
    assert advice.setting("tls-ca-cert-file")
    both = Path(site.ca).read_text() + Path(other.file).read_text()
    site.write("ca.crt", both)
    site.wait_until_over(advice)
    site.certify(node)


@pytest.mark.ends("ca-expires-soon")
def test_an_intermediate_ca_behind_the_certificate(site):
    middle, node = Authority(site.directory, "middle", site.authority), site.nodes[0]
    middle.renew(days=1000, seconds_left=90 * 86400, signer=site.authority)
    certificate, key = middle.issue("new")
    site.put(node, "tls-key-file", key)
    site.put(node, "tls-cert-file", certificate, middle.file)
    advice = site.wait_for("ca-expires-soon")
    middle.renew(days=300, signer=site.authority)
    site.put(node, advice.places["setting"], certificate, middle.file)
    site.wait_until_over(advice)
    site.certify(node)


@pytest.mark.ends("certificate-may-be-refused")
def test_a_certificate_without_its_intermediate():
    with Site(voters=1, start=False) as site:
        root, node = Authority(site.directory, "root"), site.nodes[0]
        middle = Authority(site.directory, "middle", root)
        certificate, key = middle.issue("node")
        site.write("ca.crt", Path(root.file).read_text() + Path(middle.file).read_text())
        node.settings.update({"tls-ca-cert-file": root.file, "tls-ca-key-file": None, "tls-replication": "no",
                              "tls-cert-file": certificate, "tls-key-file": key})
        site.start()
        advice = site.wait_for("certificate-may-be-refused")
        with open(node.settings[advice.setting("tls-cert-file")], "a") as file:
            file.write(Path(middle.file).read_text())
        site.ca = root.file
        site.wait_until_over(advice)


@pytest.mark.ends("ca-expires-soon", "ca-has-expired")
@pytest.mark.parametrize("kind", [Site, SiteWithFiles])
def test_a_ca_that_expires_while_it_is_in_use(kind):
    site = kind()
    authority = getattr(site, "authority", None) or Authority(site.directory)
    with site:
        authority.renew(seconds_left=SECONDS_LEFT)
        soon = site.wait_for("ca-expires-soon")
        assert site.read()[0]
        node = site.followers()[0]
        expired = site.wait_for("ca-has-expired", at_socket(node), seconds=SECONDS_LEFT + 5)
        assert not site.read(at_socket(node))[0]
        assert site.settings[soon.places["setting"]] == site.settings[expired.places["setting"]] == authority.file
        authority.renew(days=365)
        expired.source = "status"
        site.wait_until_over(expired)
        site.wait_until_over(soon)
        site.restart(node)
        site.wait_until_healthy()


@pytest.mark.ends("own-certificate-is-not-renewed", "own-certificate-has-expired")
def test_a_node_that_cannot_renew_its_own_certificate():
    with Site(settings={"tls-cert-lifetime": "90s"}) as site:
        node = site.followers()[0]
        key = shutil.copy(site.ca_key, site.path("own.key"))
        site.restart(node, {"tls-ca-key-file": key})
        os.remove(key)
        soon = site.wait_for("own-certificate-is-not-renewed", seconds=90)
        expired = site.wait_for("own-certificate-has-expired", at_socket(node))
        assert not site.read(at_socket(node))[0]
        shutil.copy(site.ca_key, node.settings[expired.setting("tls-ca-key-file")])
        expired.source = "status"
        site.wait_until_over(expired)
        site.wait_until_over(soon)
