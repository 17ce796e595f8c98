"""secured.py: a cluster that lets clients in only by TLS and with a password. The harness itself comes by the administrator's
sockets."""

import os
import tempfile

from certificates import Authority
from kvd_cluster import Cluster, test_directory_root

PASSWORD = "open sesame"
USERS = {"application": ("~*", "+@all", "-@admin", "-@dangerous", "+info"), "operator": ("~*", "+@all")}


class SecuredCluster(Cluster):
    """With `plain`, node.plain_port is one by TLS too, and so is a listener for Sentinel's clients."""

    def __init__(self, configure=None, **options):
        self.certificates = tempfile.TemporaryDirectory(prefix="kvd-test-", dir=test_directory_root())
        self.authority = Authority(self.certificates.name)
        super().__init__(configure=configure, **options)
        self._secure()

    def _secure(self):
        certificate, key = self.authority.issue("node", sorted({"localhost", *(node.host for node in self.nodes)}))
        for node in self.nodes:
            node.is_closed = True
            node.settings.update({
                "listen": None, "tls-listen": node.address, "tls-cert-file": certificate, "tls-key-file": key,
                "tls-ca-cert-file": self.authority.file, "tls-auth-clients": "no"})
            for name in node.settings.keys() & {"plain-listen", "sentinel-listen"}:
                node.settings["tls-" + name] = node.settings.pop(name)

    def start(self):
        super().start()
        leader = self.wait_for_leader()
        for user, rights in USERS.items():
            assert leader.command("ACL", "SETUSER", user, "on", ">" + PASSWORD, *rights) == "OK"
        assert leader.command("ACL", "SETUSER", "default", "off") == "OK"

    def close(self, check=True):
        super().close(check)
        self.certificates.cleanup()

    def environment(self):
        """For the programs of tests/applications."""
        return {**os.environ, "TEST_CA": self.authority.file, "TEST_USER": "application", "TEST_PASSWORD": PASSWORD}
