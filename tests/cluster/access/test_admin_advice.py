"""Without a majority, a refusal names the admin socket if the command would work there."""

import os
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from kvcli import KVCLI, NOT_EXECUTED, environment, kvcli
from kvd_cluster import Cluster, wait_until
from resp import Connection, ErrorReply
from rights_requests import PASSWORD, REQUESTS
from upgrades import plain

DOWN = "CLUSTERDOWN The cluster is down"
IMPATIENT = {"command-timeout": "300ms", "parking-time": "100ms"}
# They would work at the admin socket, but they are of no use to an application there.
OF_APPLICATIONS = ("client caching", "client getredir", "client tracking", "pubsub", "wait")
OF_NO_OPERATOR = ("gateway",)


def lose_majority(cluster):
    """The node that is left."""
    leader = cluster.wait_for_leader()
    assert wait_until(lambda: leader.command("ACL", "SETUSER", "reader", "on", ">" + PASSWORD, "~*", "+@read") == "OK", 20, "a user")
    cluster.wait_until_equal()
    left = cluster.followers()[0]
    for node in cluster.nodes:
        if node is not left:
            node.kill9()
    wait_until(lambda: left.status()["leader_id"] == 0, 20, "no leader")
    return left


@pytest.fixture(scope="module")
def alone():
    with Cluster(2, IMPATIENT, start=False) as cluster:
        for node in cluster.nodes:
            node.settings["admin-socket"] = os.path.join(os.path.dirname(node.directory), "socket of %d" % node.id)
        cluster.start()
        yield lose_majority(cluster)


def is_down(reply):
    return isinstance(reply, ErrorReply) and reply.code == "CLUSTERDOWN"


def test_all_commands_of_operators_that_work_at_the_admin_socket_name_it_and_no_other_does(alone):
    def ask(request):
        with alone.connect() as client, Connection(alone.settings["admin-socket"]) as administrator:
            reply = client.command(*request)
            return " ".join(request), reply, administrator.command(*request) if is_down(reply) else None

    requests = [request for request in REQUESTS if request[:2] != ["client", "pause"] and request[0] != "quit"]
    requests += [line.split() for line in ("get k", "set k v", "config set json yes", "raft status read", "eval return 0")]
    with ThreadPoolExecutor(8) as pool:
        refused = [(line, reply, there) for line, reply, there in pool.map(ask, requests) if is_down(reply)]
    advised = {line for line, reply, _ in refused if reply != DOWN}
    assert advised == {line for line, _, there in refused
                       if not is_down(there) and not line.startswith(OF_APPLICATIONS + OF_NO_OPERATOR) and "subscribe" not in line}
    assert advised >= {"raft trust", "raft backup", "config set log-level info", "acl list"}
    assert all(reply.startswith(DOWN + ". ") and "admin socket" in reply for line, reply, _ in refused if line in advised)
    assert all(there == DOWN for _, _, there in refused if is_down(there))


def follow(advice, directory, **words):
    """Runs the command at the end of an error."""
    arguments = [words.get(word, word) for word in shlex.split(advice.split(": kvcli ")[-1])]
    return subprocess.run([KVCLI, *arguments], cwd=directory, env=environment(), capture_output=True, text=True, timeout=60, check=False)


def test_the_advice_can_be_typed(alone, tmp_path):
    refused = kvcli([alone], "backup", "--stale", tmp_path / "refused")
    assert refused.returncode != 0 and follow(refused.stderr, tmp_path, FILE="saved").returncode == 0
    assert os.listdir(tmp_path) == ["saved"]
    refused = kvcli([alone], "--timeout", "2s", "RAFT", "TRUST")
    assert refused.returncode == NOT_EXECUTED and "node %d runs this" % alone.id in refused.stderr, refused
    done = follow(alone.command("RAFT", "TRUST"), tmp_path)
    assert "no doubt about its" in done.stdout + done.stderr


def test_neither_arguments_are_repeated_nor_is_the_path_shown_to_who_lacks_the_right(alone):
    assert alone.command("CONFIG", "SET", "requirepass", "a secret").endswith("' CONFIG SET ...")
    with alone.connect() as client:
        assert client.command("AUTH", "reader", PASSWORD) == "OK"
        assert client.command("RAFT", "TRUST").endswith("only at its admin socket")
        assert client.command("SET", "k", "v") == DOWN


def test_a_pause_of_the_node_is_ended_at_the_admin_socket(alone):
    with Connection(alone.settings["admin-socket"]) as administrator:
        assert administrator.command("CLIENT", "PAUSE", 60000, "WRITE") == "OK"
        assert alone.command("CLIENT", "UNPAUSE").endswith(" CLIENT UNPAUSE")
        assert administrator.command("CLIENT", "UNPAUSE") == "OK"


def test_a_node_without_the_socket_says_so_also_at_a_standalone_port():
    with Cluster(2, {**IMPATIENT, "admin-socket": "no"}, plain=True) as cluster:
        with plain(lose_majority(cluster)) as client:
            for setting in ("log-level", "info"), ("timeout", 0):
                assert client.command("CONFIG", "SET", *setting).endswith("admin socket. It has none: set admin-socket, and restart it")
