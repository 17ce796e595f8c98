"""The secret of the members changes on one node after the other while clients write, and none of them notices. At the end
nobody gets in who does not know it."""

import os
import re
import time

import pytest

from changes import (Load, change, change_on_the_spot, change_one_by_one, expect_steady, forget_logs, protection,
                     wait_for_protection)
from data_damage import flip
from growing import Growing
from kvd_cluster import EXIT_REFUSED, STEADY, Cluster, free_ports, release_ports, run_kvd, wait_until
from workload import WriterLoad

pytestmark = pytest.mark.without_tls

FIRST, SECOND = "the first secret of this cluster", "the second secret,\r\nwhich has two lines"


class Secrets:
    """Files with secrets, for all nodes of a cluster."""

    def __init__(self, cluster):
        self.cluster = cluster

    def path(self, secret):
        path = os.path.join(self.cluster.directory, "secret-%d" % len(secret))
        with open(path, "w", newline="") as file:
            file.write(secret + "\n")
        os.chmod(path, 0o600)
        return path


def expect_refused(cluster, **settings):
    """A node with these settings that wants to join."""
    flags = [word for name, value in settings.items() for word in ("--" + name.replace("_", "-"), value)]
    member, ports = cluster.node(1), free_ports(1)
    done = run_kvd("--id", 9, "--join", "%s:%d" % (member.bus_host, member.bus_port), "--listen", "127.0.0.1:0",
                   "--bus-listen", "127.0.0.1:%d" % ports[0], "--data",
                   os.path.join(cluster.directory, "stranger-%d" % time.monotonic_ns()), *flags)
    release_ports(ports)
    assert done.returncode == EXIT_REFUSED, done.stderr
    return done.stderr


@pytest.fixture
def open_cluster():
    """Three nodes without a secret, each with a plain listener."""
    with Cluster(settings=STEADY, plain=True) as cluster:
        yield cluster


def test_a_cluster_gets_a_secret_changes_it_and_clients_notice_nothing(open_cluster, capsys):
    cluster, secrets = open_cluster, Secrets(open_cluster)
    leader = cluster.wait_for_leader()
    first, second = secrets.path(FIRST), secrets.path(SECOND)
    with Load(cluster) as load:
        forget_logs(cluster)
        assert protection(leader) == {("no", "no")}
        change_one_by_one(cluster, load, secret_file=first, old_secret_file="none")
        wait_for_protection(cluster.nodes, "no", "yes")
        assert "only its present members" in expect_refused(cluster)
        assert "old-secret-accepted" in leader.status()["warnings"]
        change_one_by_one(cluster, load, old_secret_file="")
        wait_for_protection(cluster.nodes, "no", "yes")
        assert "cluster secret" in expect_refused(cluster)
        change_one_by_one(cluster, load, secret_file=second, old_secret_file=first)
        wait_for_protection(cluster.nodes, "no", "yes")
        change_one_by_one(cluster, load, old_secret_file="")
        wait_for_protection(cluster.nodes, "no", "yes")
        assert "another cluster secret" in expect_refused(cluster, secret_file=first)
        load.expect_no_error()
        expect_steady(cluster)
    load.tell(capsys, "12 changes of secrets")
    for part in load.parts:
        part.verify_everywhere(cluster)


def test_a_member_that_was_left_out_is_cut_off_and_comes_back(open_cluster):
    """Two members have a secret, and take none without it: the third one is refused, until it has it too."""
    cluster = open_cluster
    secret = Secrets(cluster).path(FIRST)
    late = cluster.followers()[0]
    others = [node for node in cluster.nodes if node is not late]
    with WriterLoad([node.address for node in others], clients=4).start() as load:
        load.wait_for_success(0, wait_until)
        for old in ("none", ""):
            for node in others:
                change(node, secret_file=secret, old_secret_file=old)
        wait_until(lambda: "was not renewed" in others[0].log_text(), 40, "the old connection to end")
        wait_until(lambda: late.status()["leader_id"] == 0, 40, "the third member to lose its leader")
        wait_until(lambda: "has a cluster secret, and all members need the same one" in others[0].log_text(), 40,
                   "the third member to be refused")
        time.sleep(2)  # it comes again and again
        assert others[0].log_text().count("all members need the same one") == 1
        load.wait_for_success(time.monotonic(), wait_until)
        change_on_the_spot(late, secret_file=secret)
        wait_for_protection(cluster.nodes, "no", "yes")
        assert not [client for client in load.clients if client.refused or client.other_errors or client.unknown_replies]
    load.verify_everywhere(cluster)


def test_a_member_restarts_with_the_secret_while_the_others_have_none(open_cluster):
    cluster = open_cluster
    settings = {"secret-file": Secrets(cluster).path(FIRST), "old-secret-file": "none"}
    assert "has none" in expect_refused(cluster, **settings)  # it could not tell who the members are
    node = cluster.followers()[0]
    node.kill9()
    assert cluster.wait_for_leader().command("SET", "k", "v") == "OK"
    node.start(settings)
    cluster.wait_until_equal()
    wait_for_protection(cluster.nodes, "no", "no")


@pytest.mark.parametrize("way", ["requirepass", "acl"])
def test_with_a_password_and_no_secret_a_node_is_announced_or_repairs_itself(way):
    """In one of the two ways, the damage hits the cluster's id too."""
    with Growing(4, 3, {"requirepass": "a-long-password"} if way == "requirepass" else {}) as cluster:
        for node in cluster.nodes:
            node.is_closed = True
        leader, new = cluster.start().leader(), cluster.node(4)
        if way == "acl":
            assert leader.command("ACL", "SETUSER", "default", ">a-long-password") == "OK"
        assert leader.command("SET", "card", "1234") == "OK"
        cluster.join(new, leader)
        words = wait_until(lambda: re.search(r"kvcli (add 4 \S+)", new.log_text()), 40, "the advice")[1].split()
        assert len(cluster.kinds()) == 3
        cluster.tell(*words)
        cluster.wait_for_voters(1, 2, 3, 4)

        new.kill9()
        flip(new, "log", b"hard_state" if way == "acl" else b"identity")
        cluster.join(new, leader)
        cluster.wait_for_voters(1, 2, 3, 5)
