"""Nodes that are asked as Sentinels: their answers beside those of Redis, their addresses, and what their subscribers hear. Real clients
are in tests/applications, and nodes that are cut off in tests/unit/server/replica/session/sentinel/test_session_sentinel.c too."""

import pytest

from kvd_cluster import EXIT_USAGE, STEADY, Cluster, run_kvd, wait_until
from redis_reference import RedisReference
from resp import Connection, ErrorReply
from sentinels import listen_as_sentinels, named, redis_replica, redis_sentinel


def sentinel_cluster(**settings):
    return Cluster(plain=True, configure=listen_as_sentinels, settings={**STEADY, **settings})


@pytest.fixture(scope="module")
def sentinels():
    with sentinel_cluster() as cluster:
        yield cluster


def form(reply):
    """What does not depend on the cluster: types, errors, and the names of fields in their order."""
    if isinstance(reply, list) and reply[:1] in ([b"name"], [b"server"]):
        return "flat", form(dict(zip(reply[::2], reply[1::2])))
    if isinstance(reply, dict):
        return [(name, value if name in (b"flags", b"mode", b"role-reported") else type(value)) for name, value in reply.items()]
    if isinstance(reply, list):
        return [form(item) for item in (reply[:1] if reply and not isinstance(reply[0], bytes) else reply)]
    return reply if isinstance(reply, ErrorReply) else type(reply)


QUESTIONS = ["SENTINEL masters", "SENTINEL myid", "SENTINEL", "SENTINEL master", "SENTINEL nothing", "ROLE", "PING", "GET a", "SELECT 0",
             *("SENTINEL %s %s" % (question, name) for name in ("mymaster", "MYMASTER", "other")
               for question in ("master", "replicas", "slaves", "sentinels", "get-master-addr-by-name", "ckquorum"))]


@pytest.mark.without_tls
def test_answers_have_the_form_of_those_of_redis(sentinels, scratch):
    with RedisReference(scratch) as master, redis_replica(scratch, master) as replica, redis_sentinel(scratch, master, replica) as theirs, \
            redis_sentinel(scratch, master, replica), Connection(sentinels.nodes[0].sentinel_address) as ours:
        wait_until(lambda: any(table[9] == b"sentinel" for table in theirs.command("SENTINEL", "sentinels", "mymaster")), 60, "them to meet")
        for question in ["HELLO 2", *QUESTIONS, "HELLO 3", *QUESTIONS]:
            assert form(ours.command(*question.split())) == form(theirs.command(*question.split())), question


@pytest.mark.tls
def test_every_node_names_the_plain_listener_of_the_leader(sentinels):
    leader = sentinels.wait_for_leader()
    for node in sentinels.nodes:
        for address in (node.plain_address, node.sentinel_address):
            with Connection(address) as connection:
                wait_until(lambda: named(connection) == leader.plain_address, 30, "the leader's address")


@pytest.mark.tls
def test_subscribers_hear_of_each_master_until_their_node_is_alone():
    with sentinel_cluster(**{"election-timeout": "1s"}) as cluster:
        old = cluster.wait_for_leader()
        node, other = cluster.followers()

        def hear(connection, master):
            """On a busy machine there may be others before."""
            while (event := connection.read_reply())[2].split()[3:] != master.plain_address.encode().split(b":"):
                assert event[:2] == [b"message", b"+switch-master"]

        with Connection(node.sentinel_address) as listens, Connection(node.sentinel_address) as asks, Connection(node.plain_address) as plain:
            assert listens.command("HELLO", 3)[b"mode"] == b"sentinel"
            assert listens.command("SUBSCRIBE", "+switch-master") == [b"subscribe", b"+switch-master", 1]
            old.kill9()
            hear(listens, cluster.wait_for_leader())
            other.kill9()
            listens.read_until_closed()
            plain.read_until_closed()
            with Connection(node.sentinel_address) as new:
                assert {named(asks), named(new)} <= {old.plain_address, other.plain_address}


def replicas(address):
    with Connection(address) as connection:
        return [table[1].decode() for table in connection.command("SENTINEL", "replicas", "mymaster")]


@pytest.mark.tls
def test_replicas_say_so_and_have_the_latest_write(sentinels):
    leader = sentinels.wait_for_leader()
    wait_until(lambda: len(replicas(leader.sentinel_address)) == 2, 30, "two replicas")
    for address in replicas(leader.sentinel_address):
        with Connection(address) as connection:
            assert connection.command("ROLE")[0] == b"slave"
            assert leader.command("SET", "latest", address) == "OK"
            assert connection.command("GET", "latest") == address.encode()


@pytest.mark.without_tls
@pytest.mark.parametrize("plain, replica, told", [
    ("0.0.0.0:%d", None, []), ("127.0.0.1:%d@127.0.0.1:1", None, []), ("127.0.0.1:%d", "no", []),
    ("0.0.0.0:%d", "127.0.0.1:0@one.example.org:6381", ["one.example.org:6381"])])
def test_replica_ports_for_other_machines_must_be_set(plain, replica, told):
    def configure(cluster):
        listen_as_sentinels(cluster)
        cluster.nodes[0].settings["plain-listen"] = plain % cluster.nodes[0].plain_port

    with Cluster(1, {"replica-listen": replica, "protected-mode": "yes"}, plain=True, configure=configure) as cluster:
        assert replicas(cluster.nodes[0].sentinel_address) == told


def test_addresses_that_are_told_may_differ_from_those_that_are_bound():
    """Node 1 is told what to say. Node 2 listens everywhere, and says the host of `listen`."""
    def configure(cluster):
        listen_as_sentinels(cluster)
        first, second = cluster.nodes
        first.settings["plain-listen"] += "@one.example.org:6379"
        first.settings["sentinel-listen"] += "@one.example.org:26379"
        second.listeners = second.address + "@two.example.org:7000"
        second.settings["plain-listen"] = "0.0.0.0:%d" % second.plain_port

    with Cluster(2, {**STEADY, "sentinel-master-name": "shop", "protected-mode": "yes"}, plain=True, configure=configure) as cluster, \
            Connection(cluster.nodes[1].sentinel_address) as connection:
        for node, address in zip(cluster.nodes, ("one.example.org:6379", "two.example.org:%d" % cluster.nodes[1].plain_port)):
            if cluster.wait_for_leader() is not node:
                assert cluster.wait_for_leader().command("RAFT", "TRANSFER", node.id).startswith("OK")
            wait_until(lambda: cluster.find_leader() is node and named(connection, "shop") == address, 30, address)
        other, = connection.command("SENTINEL", "sentinels", "shop")
        assert other[2:6] == [b"ip", b"one.example.org", b"port", b"26379"]
        assert connection.command("SENTINEL", "get-master-addr-by-name", "mymaster") is None


@pytest.mark.parametrize("flags, words", [
    ("--sentinel-listen=127.0.0.1:1", "set plain-listen or tls-plain-listen too"),
    ("--replica-listen=127.0.0.1:1", "set plain-listen or tls-plain-listen too"),
    ("--plain-listen=127.0.0.1:1 --sentinel-listen=127.0.0.1:1", "has port 1 already"),
    ("--plain-listen=127.0.0.1:1@0.0.0.0:1", "is not of the form HOST:PORT[@HOST:PORT]"),
    ("--plain-listen=127.0.0.1:1 --tls-sentinel-listen=127.0.0.1:2", "tls-cert-file"),
    ("--plain-listen=" + ",".join("127.0.0.1:%d" % port for port in range(1, 10)), "more than 8 listeners"),
    ("--sentinel-master-name=a,b", "without blanks and commas"),
    ("--sentinel-master-name=" + "a" * 129, "1 to 128 characters")])
def test_settings_that_make_no_sense_are_refused(flags, words):
    result = run_kvd("--check-config", *flags.split())
    assert result.returncode == EXIT_USAGE and words in result.stderr, result


SIGNS_OF_STACKEXCHANGE = {
    "all that it sends": [("CLIENT", "SETNAME", "web(SE.Redis-v2.8.16)"), ("CLIENT", "SETINFO", "lib-name", "SE.Redis"), ("CLIENT", "ID"),
                          ("CONFIG", "GET", "replica-read-only"), ("CONFIG", "GET", "databases")],
    "CONFIG turned off": [("CLIENT", "SETINFO", "lib-name", "SE.Redis-shop"), ("CLIENT", "ID")],
    "no name of the library": [("CONFIG", "GET", "slave-read-only"), ("CONFIG", "GET", "databases")],
}


@pytest.mark.parametrize("rights", ["+@all", "+@all -@dangerous", "+@all -client -config"])
def test_stackexchange_redis_finds_a_server_where_others_find_a_sentinel(sentinels, rights):
    """Any answer to SENTINEL MASTERS but an error makes a Sentinel for it, and redis-py needs that answer."""
    node = sentinels.wait_for_leader()
    assert node.command("ACL", "SETUSER", "dotnet", "reset", "on", ">secret", "~*", *rights.split()) == "OK"

    def ask(address, before):
        with Connection(address) as connection:
            return connection.pipeline([("AUTH", "dotnet", "secret"), *before, ("SENTINEL", "MASTERS")])[-1]

    for before in SIGNS_OF_STACKEXCHANGE.values():
        assert ask(node.plain_address, before).startswith("ERR this connection uses the node as a server")
        assert isinstance(ask(node.sentinel_address, before), list)
    for before in ([], [("CLIENT", "SETINFO", "lib-name", "redis-py")], [("GET", "k"), ("CONFIG", "GET", "maxmemory")],
                   [("HELLO", 3, "SETNAME", "web(SE.Redis-v2.8.16)")]):  # the last: that library, when it looks for Sentinels
        assert isinstance(ask(node.plain_address, before), list)
