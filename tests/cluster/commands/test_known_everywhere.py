"""What one node has answered counts at each node at once: users and their rights, scripts, functions."""

import hashlib

from kvd_cluster import Cluster
from resp import Connection, ConnectionLost, ErrorReply

ROUNDS = 40


def connect(node):
    return Connection("127.0.0.1:%d" % node.plain_port)


def log_in(node, name, password):
    connection = connect(node)
    assert connection.command("AUTH", name, password) == "OK"
    return connection


def test_rights_count_everywhere_when_they_are_answered():
    with Cluster(plain=True) as cluster:
        cluster.wait_for_leader()
        owner = connect(cluster.nodes[0])
        assert owner.command("ACL", "SETUSER", "app", "on", ">pw", "~*", "+multi", "+exec") == "OK"
        clients = [log_in(node, "app", "pw") for node in cluster.nodes]
        for number in range(ROUNDS):
            assert owner.command("ACL", "SETUSER", "app", "+get", "+set", "+eval") == "OK"
            for client in clients:
                assert client.command("SET", "key", number) == "OK"
                assert client.command("EVAL", "return redis.call('GET', KEYS[1])", 1, "key") == b"%d" % number
                assert client.command("MULTI") == "OK" and client.command("GET", "key") == "QUEUED"
                assert client.command("EXEC") == [b"%d" % number]
            assert owner.command("ACL", "SETUSER", "app", "-get", "-set", "-eval") == "OK"
            for client in clients:
                for request in (("GET", "key"), ("SET", "key", "x"), ("EVAL", "return 1", 0)):
                    reply = client.command(*request)
                    assert isinstance(reply, ErrorReply) and reply.code == "NOPERM", request


def test_users_and_passwords_count_everywhere_when_they_are_answered():
    with Cluster(plain=True) as cluster:
        cluster.wait_for_leader()
        owners = [connect(node) for node in cluster.nodes]
        for number in range(ROUNDS):
            name, password = "user-%d" % (number % 2), "password-%d" % number
            assert owners[0].command("ACL", "SETUSER", name, "on", ">" + password, "+ping") == "OK"
            for node, owner in zip(cluster.nodes, owners):
                assert name.encode() in owner.command("ACL", "USERS")
                with log_in(node, name, password) as client:
                    assert client.command("PING") == "PONG"
            assert owners[1].command("ACL", "DELUSER", name) == 1
            for node, owner in zip(cluster.nodes, owners):
                assert owner.command("ACL", "GETUSER", name) is None
                try:
                    with connect(node) as client:
                        assert client.command("AUTH", name, password).code == "WRONGPASS"
                except ConnectionLost:
                    raise AssertionError("the node ended a new connection") from None


def test_scripts_and_functions_are_known_everywhere_when_they_are_answered():
    with Cluster(plain=True) as cluster:
        cluster.wait_for_leader()
        clients = [connect(node) for node in cluster.nodes]
        for number in range(ROUNDS):
            loader = clients[number % 3]
            script = "return %d" % number
            digest = hashlib.sha1(script.encode()).hexdigest()
            assert loader.command("SCRIPT", "LOAD", script) == digest.encode()
            code = "#!lua name=lib\nredis.register_function{function_name='f', callback=function() return %d end, flags={'no-writes'}}"
            assert loader.command("FUNCTION", "LOAD", "REPLACE", code % number) == b"lib"
            for client in clients:
                assert client.command("SCRIPT", "EXISTS", digest) == [1]
                for request in (("EVALSHA", digest, 0), ("EVALSHA_RO", digest, 0), ("FCALL", "f", 0), ("FCALL_RO", "f", 0)):
                    assert client.command(*request) == number, request
