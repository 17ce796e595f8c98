"""requirepass, in the ways in which one may give it."""

import hashlib
import re

import pytest

from kvd_cluster import Cluster

PASSWORD = "pä ss\"w'ord#1"
HASH = "#" + hashlib.sha256(PASSWORD.encode()).hexdigest()


def lets_in(node, password):
    with node.connect() as connection:
        assert connection.command("GET", "k").code == "NOAUTH"
        return connection.command("AUTH", password) == "OK"


@pytest.mark.parametrize("value", [PASSWORD, HASH], ids=["password", "hash"])
def test_a_password_and_its_hash_mean_the_same(value):
    """At the start, and later."""
    with Cluster(size=1, start=False, settings={"requirepass": value}) as cluster:
        node, = cluster.nodes
        node.start()
        administrator = node.wait_for_administrator()
        assert lets_in(node, PASSWORD) and not lets_in(node, HASH)
        assert administrator.command("CONFIG", "SET", "requirepass", "another") == "OK"
        assert not lets_in(node, PASSWORD)
        assert administrator.command("CONFIG", "SET", "requirepass", value) == "OK"
        assert lets_in(node, PASSWORD) and not lets_in(node, HASH)
        administrator.close()


def test_a_password_that_does_not_count_is_not_taken_for_the_one_that_does():
    """Since ACL gave the user one."""
    with Cluster(size=1, start=False, settings={"requirepass": PASSWORD}) as cluster:
        node, = cluster.nodes
        node.start()
        with node.wait_for_administrator() as administrator:
            def warnings():
                return re.search(b"warnings:(.*)", administrator.command("RAFT", "STATUS"))[1].strip().decode().split(",")

            assert administrator.command("ACL", "SETUSER", "default", ">" + PASSWORD) == "OK"
            assert "password-is-old" not in warnings()
            assert administrator.command("ACL", "SETUSER", "default", "resetpass", ">another") == "OK"
            assert "password-is-old" in warnings()
            refusal = administrator.command("CONFIG", "SET", "log-level", "debug", "requirepass", "a third")
            assert "'requirepass'" in refusal and "ACL SETUSER default" in refusal
            assert administrator.command("CONFIG", "GET", "log-level")[1] == b"info"
            assert not lets_in(node, "a third") and lets_in(node, "another")
            assert administrator.command("CONFIG", "SET", "requirepass", "another") == "OK"
            assert "password-is-old" not in warnings()
