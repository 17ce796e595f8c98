"""Clients that wait, at the leader, at a follower and behind a gateway: their rights end on time, and earlier replies are not held back."""

import pytest

from gateways import Gateway
from kvd_cluster import STEADY, Cluster, wait_until
from resp import Connection, encode_command

POPS = [("BLPOP", "jobs", 0), ("BLMOVE", "jobs", "taken", "LEFT", "LEFT", 0), ("ONCE", "token", 600, "BLMOVE", "jobs", "taken", "LEFT", "LEFT", 0)]


def plain(node):
    return "127.0.0.1:%d" % node.plain_port


@pytest.fixture(scope="module")
def steady():
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster) as gateway:
        yield cluster, {"leader": plain(cluster.find_leader()), "follower": plain(cluster.followers()[0]), "gateway": gateway.address}


@pytest.fixture(params=["leader", "follower", "gateway"])
def place(request, steady):
    """A connection to the leader, and the address of the client that waits."""
    cluster, addresses = steady
    with Connection(plain(cluster.find_leader())) as admin:
        assert admin.command("FLUSHALL") == "OK"
        yield admin, addresses[request.param]


def connect_app(admin, address):
    assert admin.command("ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all") == "OK"
    app = Connection(address)
    assert app.command("AUTH", "app", "pw") == "OK"
    return app


def await_waiter(admin, address):
    """The read shows that the leader has applied its pop, too."""
    with Connection(address) as beside:
        wait_until(lambda: b"blocked_clients:1\r\n" in beside.command("INFO", "clients"), 30, "the waiter")
    assert admin.command("EXISTS", "jobs") == 0


@pytest.mark.parametrize("pop", POPS, ids=lambda pop: pop[0])
def test_a_job_that_follows_the_change_stays_in_its_queue(place, pop):
    admin, address = place
    with connect_app(admin, address) as worker:
        worker.send(*pop)
        await_waiter(admin, address)
        assert admin.pipeline([("ACL", "SETUSER", "app", "resetkeys"), ("RPUSH", "jobs", "job"), ("LLEN", "jobs")]) == ["OK", 1, 1]
        assert worker.read_reply().code == "NOPERM"


def test_a_message_that_follows_the_change_is_not_delivered(place):
    admin, address = place
    for _ in range(10):
        with connect_app(admin, address) as subscriber:
            assert subscriber.command("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]
            assert admin.pipeline([("ACL", "DELUSER", "app"), ("PUBLISH", "news", "secret")])[0] == 1
            assert subscriber.read_until_closed() == b""


@pytest.mark.parametrize("waits", [
    *POPS, ("XREAD", "BLOCK", 0, "STREAMS", "stream", "$"), ("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "stream", ">"),
    ("ONCE", "token", 600, "XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "stream", ">")], ids=lambda words: " ".join(map(str, words[:4])))
def test_the_reply_before_a_command_that_waits_is_sent(place, waits):
    admin, address = place
    assert admin.command("XGROUP", "CREATE", "stream", "g", "$", "MKSTREAM") == "OK"
    for before, reply in ((("SET", "k", "v"), "OK"), (("GET", "k"), b"v"), (("PING",), "PONG")):
        with Connection(address) as worker:
            worker.send_raw(encode_command(*before) + encode_command(*waits))
            assert worker.read_reply() == reply


def test_the_reply_before_a_paused_transaction_is_sent(place):
    _, address = place
    with Connection(address) as client, Connection(address) as other:
        commands = [("CLIENT", "PAUSE", 600000, "WRITE"), ("PING",), ("ONCE", "token", 600, "INCR", "n")]
        client.send_raw(b"".join(encode_command(*command) for command in commands))
        assert [client.read_reply(), client.read_reply()] == ["OK", "PONG"]
        assert other.command("CLIENT", "UNPAUSE") == "OK"
        assert client.read_reply() == 1


def test_the_reply_before_a_transaction_without_a_majority_is_sent():
    with Cluster(2, STEADY, plain=True) as cluster, Connection(plain(cluster.find_leader())) as client:
        assert client.command("SET", "k", "v") == "OK"
        follower = cluster.followers()[0]
        follower.pause()
        client.send_raw(b"PING\r\nMULTI\r\nINCR n\r\nEXEC\r\n")
        assert client.read_reply() == "PONG"
        follower.resume()
        assert [client.read_reply() for _ in range(3)] == ["OK", "QUEUED", [1]]
