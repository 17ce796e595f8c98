"""Names that cannot be looked up, or have an old address. The programs get an /etc/hosts of their own."""

import os
import shutil
import time

import pytest

from gateways import Gateway
from kvd_cluster import Cluster, wait_until

pytestmark = [pytest.mark.without_tls, pytest.mark.skipif(os.geteuid() != 0, reason="not root, who may mount")]

ENTER = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"'
ORIGIN = "127.0.0.1"  # of all connections


class NamedCluster(Cluster):
    def __init__(self, **settings):
        super().__init__(settings=settings)
        self.prefix = ["unshare", "--mount", "sh", "-c", ENTER, self.directory]
        for node in self.nodes:
            node.prefix = self.prefix
            self.place(node, "127.0.0.1%d" % node.id)
        self.write("nsswitch.conf", "hosts: files\n")
        self.write("hosts", "".join("%s node%d.test\n" % (node.host, node.id) for node in self.nodes))

    def members_setting(self):
        return ",".join("%d=node%d.test:%d" % (node.id, node.id, node.bus_port) for node in self.nodes)

    def write(self, name, text):
        with open(os.path.join(self.directory, name), "w") as file:
            file.write(text)

    @staticmethod
    def place(node, address):
        node.host = address
        for setting, port in (("listen", node.client_port), ("bus-listen", node.bus_port)):
            node.settings[setting] = "%s:%d@node%d.test:%d" % (address, port, node.id, port)

    def move(self, node):
        node.kill9()
        self.place(node, ORIGIN)
        node.start()
        self.wait_until_all_follow(20)


@pytest.mark.parametrize("secret", [None, "0123456789abcdef"])
def test_all_nodes_move_one_after_the_other_while_their_names_stay(secret):
    with NamedCluster(**{"cluster-secret": secret}) as cluster:
        for node in cluster.nodes:
            cluster.move(node)
            wait_until(lambda: node.last_log().count("event=peer-connected") >= 2, 10, "both connections")
            assert cluster.wait_for_leader().command("INCR", "moves") == node.id


def test_a_node_that_lost_its_disk_returns_at_a_new_address():
    with NamedCluster(id="auto") as cluster:
        leader, node = cluster.node(3), cluster.node(1)  # so it asks a follower first
        cluster.wait_for_leader().command("RAFT", "TRANSFER", leader.id)
        wait_until(lambda: cluster.find_leader() is leader, 20, "the transfer")
        assert leader.command("SET", "k", "v") == "OK"
        node.pause()
        shutil.rmtree(node.directory)
        cluster.move(node)
        wait_until(lambda: (node.status() or {}).get("key_count") == 1, 10, "its data")


@pytest.mark.parametrize("lookups_hang", [False, True])
def test_a_cluster_restarts_without_names_and_with_a_damaged_file(lookups_hang):
    with NamedCluster() as cluster:
        wait_until(lambda: all(node.log_text().count("event=peer-connected") >= 2 for node in cluster.nodes), 10, "all connections")
        for node in cluster.nodes:
            node.kill9()
        cluster.write("hosts", "")
        if lookups_hang:
            os.remove(cluster.directory + "/hosts")
            os.mkfifo(cluster.directory + "/hosts")
        cluster.write("data-3/ADDRESSES", "node1.test\nnode2.test " + "x" * 5000 + "\n\0\nnode1.test y\n")
        cluster.place(cluster.node(3), ORIGIN)
        cluster.restart_all()
        assert cluster.wait_for_leader(10).command("SET", "k", "v") == "OK"
        for node in cluster.nodes:
            node.kill9()


def test_a_gateway_fails_over_without_names_to_nodes_that_it_has_learnt():
    with NamedCluster() as cluster:
        leader = cluster.wait_for_leader()
        gateway = Gateway(cluster, nodes="node%d.test:%d" % (leader.id, leader.client_port), outage_timeout="9s")
        gateway.prefix = cluster.prefix
        with gateway, gateway.connect() as connection:
            assert connection.command("INCR", "n") == 1
            time.sleep(1.5)
            cluster.write("hosts", "")
            leader.kill9()
            assert connection.command("INCR", "n") == 2
            wait_until(lambda: "event=name-lookup-failed" in gateway.log_text(), 5, "the warning")
