"""A cluster of the last release, on several machines and without a secret or a password, takes the steps in docs/releases.md."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

import earlier
import network
from catching_up import wait_until_caught_up
from gateways import Gateway, Load
from kvd_cluster import EXIT_USAGE, REPOSITORY, Cluster, kvd_binary, run_kvd, wait_until
from upgrades import end_cleanly


def commands(heading):
    """(prompt, command) below that heading."""
    text = Path(REPOSITORY, "docs", "releases.md").read_text().split("### %s\n" % heading)[1].split("\n#")[0]
    found = re.findall(r"^    (\$|node#) (.*)", text, re.MULTILINE)
    assert found, heading
    return found


def folder(node):
    """Its /etc/kvd."""
    return Path(node.cluster.directory, "etc-%d" % node.id)


def settle(node, binary):
    """It gets its settings from a file, and none from the harness."""
    folder(node).mkdir()
    settings = folder(node) / "kvd.conf"
    settings.write_text(f"id {node.id}\ncluster {node.cluster.members_setting()}\nlisten {node.address}\ndata {node.directory}\n")
    node.binary, node.arguments = binary, lambda _=None: [node.binary, "--config", str(settings)]


def follow(cluster, heading, kvcli, load):
    for prompt, command in commands(heading):
        if "old-secret-file ''" in command:
            wait_until(lambda: all(str(node.status()).count("bus_secret=yes") == 2 for node in cluster.nodes), 40, "the secret on all links")
        for node in cluster.nodes if prompt == "node#" else cluster.nodes[:1]:
            line = command.replace("/etc/kvd", str(folder(node))).replace("/var/lib/kvd", node.directory).replace("kvcli ", kvcli + " ")
            subprocess.run(["sh", "-ec", line], cwd=cluster.directory, check=True, timeout=60)
        if command.endswith("> secret)"):
            for node in cluster.nodes:
                shutil.copy(os.path.join(cluster.directory, "secret"), folder(node))
        load.go_on()


@pytest.mark.without_tls
@pytest.mark.skipif(network.why_not() is not None, reason="no network namespaces")
def test_an_open_cluster_is_upgraded_without_an_error_at_its_gateway():
    released = earlier.released(earlier.LAST_RELEASE)
    with network.Network() as links, Cluster(start=False, configure=network.configure_cluster(links)) as cluster:
        for node in cluster.nodes:
            settle(node, released)
        cluster.start()
        refused = run_kvd("--config", folder(cluster.nodes[0]) / "kvd.conf", "--check-config")
        assert refused.returncode == EXIT_USAGE and "releases.md" in refused.stderr, refused
        old_gateway = Gateway(cluster)
        old_gateway.binary = released
        with old_gateway, Load(old_gateway.address) as load:
            for heading in "Add a cluster secret", "Keep serving without a password":
                follow(cluster, heading, released + "-cli", load)
            for node in [*cluster.followers(), cluster.wait_for_leader()]:
                end_cleanly(node)
                node.binary = kvd_binary()
                node.start()
                wait_until_caught_up(cluster, node)
                load.go_on()
        with Gateway(cluster) as gateway, Load(gateway.address, database=4):
            assert not any("old-secret-accepted" in str(node.status()) for node in cluster.nodes)
