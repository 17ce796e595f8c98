"""Role ports tell the story of a Redis with two replicas and a Sentinel, before and after each kind of failover."""

import contextlib
import hashlib
import signal

import pytest

from gateways import Gateway, killed, stopped
from kvcli import OK, SERVER_ERROR, kvcli
from kvd_cluster import Cluster, free_ports, standalone, wait_until
from redis_reference import RedisReference
from resp import Connection, ConnectionLost, ErrorReply
from sentinels import listen_as_sentinels, named, redis_replica, redis_sentinel
from silent_leader import frozen


def listen_with_roles(cluster):
    listen_as_sentinels(cluster)
    ports = free_ports(len(cluster.nodes))
    cluster._ports += ports
    for node, port in zip(cluster.nodes, ports):
        node.role_address = node.settings["role-listen"] = "%s:%d" % (node.host, port)


@pytest.fixture(scope="module")
def cluster():
    with Cluster(plain=True, configure=listen_with_roles) as made:
        yield made


def fields(words):
    return {name.decode(): value.decode() if isinstance(value, bytes) else value for name, value in zip(words[::2], words[1::2])}


def role_of(connection):
    """What INFO, ROLE and HELLO say, without offsets."""
    info = dict(line.split(":", 1) for line in connection.command("INFO", "replication").decode().split() if ":" in line)
    role, hello = connection.command("ROLE"), fields(connection.command("HELLO", 2))
    if info["role"] == "slave":
        return (info["role"], role[0], hello["role"], "%s:%s" % (info["master_host"], info["master_port"]), "%s:%d" % (role[1].decode(), role[2]),
                info["master_link_status"], role[3], info["connected_slaves"])
    listed = [dict(part.split("=") for part in info["slave%d" % i].split(",")) for i in range(int(info["connected_slaves"]))]
    return (info["role"], role[0], hello["role"], sorted("%(ip)s:%(port)s %(state)s" % one for one in listed),
            sorted(b":".join(one[:2]).decode() for one in role[2]))


def story(sentinel, addresses):
    replicas = [fields(one) for one in sentinel.command("SENTINEL", "replicas", "mymaster")]
    told = {"master": named(sentinel), "replicas": sorted("%(ip)s:%(port)s" % one for one in replicas if one["flags"] == "slave")}
    for address in addresses:
        with Connection(address) as connection:
            told[address] = role_of(connection)
    return told


def story_of(master, replicas):
    replicas = sorted(replicas)
    return {"master": master, "replicas": replicas, master: ("master", b"master", "master", [one + " online" for one in replicas], replicas),
            **{one: ("slave", b"slave", "replica", master, master, "up", b"connected", "0") for one in replicas}}


def wait_for_story(nodes):
    """Returns the leader."""
    def is_told():
        leader = next((node for node in nodes if node.status()["role"] == "leader"), nodes[0])
        wanted = story_of(leader.role_address, [node.role_address for node in nodes if node is not leader])
        try:
            return all(story(sentinel, [node.role_address for node in nodes]) == wanted for sentinel in sentinels) and leader
        except ConnectionLost:  # a role port closes its connections when the role changes
            return False

    with contextlib.ExitStack() as stack:
        sentinels = [stack.enter_context(Connection(node.sentinel_address)) for node in nodes]
        return wait_until(is_told, 30, "one story")


def switch_of(events):
    """The old master and the new one."""
    words = events.read_reply()[2].decode().split()
    assert words[0] == "mymaster"
    return ":".join(words[1:3]), ":".join(words[3:])


@pytest.mark.parametrize("fault", [None, signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP], ids=["handed_over", "stopped", "killed", "frozen"])
def test_redis_tells_this_story(scratch, fault):
    options = ("--repl-diskless-sync-delay", "0")
    with (RedisReference(scratch, options=options) as master, redis_replica(scratch, master, options) as one,
          redis_replica(scratch, master, options) as other, redis_sentinel(scratch, master, one, other) as sentinel,
          Connection(sentinel.address, 60) as events):
        addresses = [master.address, one.address, other.address]
        wait_until(lambda: story(sentinel, addresses) == story_of(master.address, addresses[1:]), 30, "Redis' story")
        events.command("SUBSCRIBE", "+switch-master")
        if fault is None:
            wait_until(lambda: sentinel.command("SENTINEL", "FAILOVER", "mymaster") == "OK", 30, "a replica that can take over")
        else:
            master.send_signal(fault)
            addresses.remove(master.address)
            assert sentinel.command("SENTINEL", "SET", "mymaster", "quorum", 1, "down-after-milliseconds", 1500) == "OK"
        old, new = switch_of(events)
        assert old == master.address

        def is_told():  # a server that changes its role closes its connections
            with contextlib.suppress(ConnectionLost):
                return story(sentinel, addresses) == story_of(new, set(addresses) - {new})

        wait_until(is_told, 60, "Redis' story after the failover")


@contextlib.contextmanager
def handed_over(node):
    assert node.command("RAFT", "TRANSFER", node.cluster.followers()[0].id).startswith("OK")
    wait_until(lambda: node.status()["role"] != "leader", 10, "the handover")
    yield


@pytest.mark.parametrize("fault", [handed_over, stopped, killed, frozen])
def test_the_story_holds_through_a_failover(cluster, fault):
    old = wait_for_story(cluster.nodes)
    others = [node for node in cluster.nodes if node is not old]
    with Connection(others[0].sentinel_address) as events, standalone(others[0]) as plain, contextlib.ExitStack() as stack:
        clients = {node: stack.enter_context(Connection(node.role_address)) for node in cluster.nodes}
        assert [client.command("PING") for client in clients.values()] == ["PONG"] * 3
        events.command("SUBSCRIBE", "+switch-master")
        with fault(old):
            new = wait_for_story(cluster.nodes if fault is handed_over else others)
            assert switch_of(events) == (old.role_address, new.role_address)
        assert [clients.pop(node).read_until_closed() for node in (old, new)] == [b""] * 2
        assert plain.command("SET", "k", "v") == "OK" and [client.command("GET", "k") for client in clients.values()] == [b"v"]
    cluster.wait_until_all_follow()
    wait_for_story(cluster.nodes)


def test_both_roles_serve_reads_and_every_master_lists_the_replicas(cluster):
    leader = wait_for_story(cluster.nodes)
    of_master = story_of(leader.role_address, [node.role_address for node in cluster.followers()])[leader.role_address]
    for node in cluster.nodes:
        with Connection(node.role_address) as client, standalone(node) as plain:
            assert plain.command("SET", "by", node.id) == "OK" and client.command("GET", "by") == b"%d" % node.id
            assert role_of(plain) == of_master
    with Gateway(cluster) as gateway, gateway.connect() as client:
        assert role_of(client) == of_master


def test_a_single_node_lists_no_copy():
    """Redisson waits for as many copies of a lock as INFO lists."""
    with Cluster(1, plain=True) as single, standalone(single.wait_for_leader()) as client:
        assert role_of(client) == ("master", b"master", "master", [], [])


def test_a_pattern_behind_a_gateway_or_at_a_role_port_gets_no_events(cluster):
    leader = wait_for_story(cluster.nodes)
    with Gateway(cluster) as gateway, gateway.connect() as behind, Connection(cluster.followers()[1].role_address) as direct:
        for listener in (behind, direct):
            listener.pipeline([("CLIENT", "SETINFO", "lib-name", "Lettuce"), ("PSUBSCRIBE", "*")])
        with handed_over(leader):
            wait_for_story(cluster.nodes).command("PUBLISH", "orders", "last")
        assert [listener.read_reply()[2] for listener in (behind, direct)] == [b"orders"] * 2


# ---- writes at a replica ----

WRITE = "return redis.call('incr', 'n')"
LIBRARY = """#!lua name=shop
redis.register_function('any', function() return 1 end)
redis.register_function{function_name='reads', callback=function() return redis.call('get', 'n') end, flags={'no-writes'}}"""


def codes(reply):
    return [codes(one) for one in reply] if isinstance(reply, list) else reply.code if isinstance(reply, ErrorReply) else reply


@pytest.fixture(name="redis_pair")
def fixture_redis_pair(scratch):
    options = ("--repl-diskless-sync-delay", "0")
    with RedisReference(scratch, options=options) as master, redis_replica(scratch, master, options) as replica:
        yield master.address, replica.address


def test_a_follower_refuses_what_a_replica_of_redis_refuses(cluster, redis_pair):
    requests = [
        ("SET", "n", 5), ("SET", "n"), ("SET", "n", 5, "wrong"), ("DEL", "absent"), ("BLPOP", "list", 0), ("FLUSHALL",), ("SORT", "list"),
        ("SORT_RO", "list"), ("GETEX", "n"), ("PFCOUNT", "absent"), ("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"), ("XREAD", "STREAMS", "s", 0),
        ("EVAL", WRITE, 0), ("EVAL", "return redis.call('get', 'n')", 0), ("EVAL", "redis.pcall('incr', 'n') return 7", 0),
        ("EVAL", "#!lua\nreturn 1", 0), ("EVAL", "#!lua flags=no-writes\nreturn 1", 0), ("EVAL_RO", "return 1", 0), ("SCRIPT", "LOAD", WRITE),
        ("EVALSHA", hashlib.sha1(WRITE.encode()).hexdigest(), 0), ("EVAL", "return redis.call('publish', 'c', 'm')", 0), ("PUBLISH", "c", "m"),
        ("FCALL", "any", 0), ("FCALL", "reads", 0), ("FUNCTION", "LOAD", "REPLACE", LIBRARY), ("FUNCTION", "DELETE", "shop"), ("FUNCTION", "FLUSH"),
        ("MULTI",), ("GET", "n"), ("INCR", "n"), ("EXEC",), ("MULTI",), ("GET", "n"), ("EVAL", WRITE, 0), ("PUBLISH", "c", "m"), ("EXEC",),
        ("WATCH", "n"), ("MULTI",), ("GET", "n"), ("EXEC",), ("CONFIG", "SET", "maxmemory", 0), ("CONFIG", "SET", "notify-keyspace-events", ""),
        ("ACL", "SETUSER", "reader"), ("ACL", "DELUSER", "reader"), ("GET", "n"),
    ]

    def told(master_address, replica_address):
        with Connection(master_address) as master, Connection(replica_address) as replica:
            assert master.pipeline([("FUNCTION", "LOAD", "REPLACE", LIBRARY), ("SET", "n", 1)]) == [b"shop", "OK"]
            wait_until(lambda: replica.command("GET", "n") == b"1", 30, "the replica")
            assert b"slave_read_only:1" in replica.command("INFO", "replication")
            replies = [codes(replica.command(*request)) for request in requests]
            assert codes(replica.pipeline(requests)) == replies and master.command("GET", "n") == b"1"
            return list(zip(requests, replies)), str(replica.command("INCR", "n"))

    assert told(wait_for_story(cluster.nodes).role_address, cluster.followers()[0].role_address) == told(*redis_pair)


@pytest.mark.without_tls
def test_who_has_connected_to_a_frozen_leader_is_sent_away(cluster):
    """It accepts 64 connections in a turn, so some only after it has stepped down."""
    old = wait_for_story(cluster.nodes)
    with contextlib.ExitStack() as stack:
        with frozen(old):
            clients = [stack.enter_context(Connection(old.role_address)) for _ in range(200)]
            wait_for_story([node for node in cluster.nodes if node is not old])
            for client in clients:
                client.send("INCR", "late")
        assert {client.read_until_closed() for client in clients} == {b""}
    cluster.wait_until_all_follow()

    def is_refused():
        with contextlib.suppress(ConnectionLost), Connection(old.role_address) as client:
            return codes(client.command("INCR", "late")) == "READONLY"

    wait_until(is_refused, 10, "READONLY for those who come later")
    assert wait_for_story(cluster.nodes).command("GET", "late") is None


def test_a_refused_script_sends_no_message(cluster):
    wait_for_story(cluster.nodes)
    with standalone(cluster.nodes[0]) as listener, Connection(cluster.followers()[0].role_address) as client:
        listener.command("SUBSCRIBE", "news")
        script = ("EVAL", "redis.call('publish', 'news', 'lost') " + WRITE, 0)
        assert codes(client.pipeline([script, ("MULTI",), script, ("EXEC",), ("ONCE", "token", 60, "INCR", "n")])) == [
            "READONLY", "OK", "QUEUED", "READONLY", "READONLY"]
        client.command("PUBLISH", "news", "last")
        assert listener.read_reply()[2] == b"last"


def test_the_replica_port_of_a_leader_takes_no_writes():
    def configure(made):
        made._ports += free_ports(1)
        made.nodes[0].settings["replica-listen"] = "%s:%d" % (made.nodes[0].host, made._ports[-1])

    with Cluster(1, plain=True, configure=configure) as single:
        port = single.wait_for_leader().settings["replica-listen"]
        with Connection(port) as client:
            assert codes(client.pipeline([("INCR", "n"), ("EVAL", WRITE, 0), ("GET", "n")])) == ["READONLY", "READONLY", None]
        assert kvcli([port], "incr", "n").stdout == "1\n"


def test_a_gateway_writes_through_the_role_port_of_a_follower(cluster):
    wait_for_story(cluster.nodes)
    with Gateway(cluster, nodes=cluster.followers()[0].role_address) as gateway, gateway.connect() as client:
        assert client.pipeline([("SET", "n", 1), ("EVAL", WRITE, 0)]) == ["OK", 2]


@pytest.mark.parametrize("words, lines", [
    (("incr", "n"), None), (("eval", WRITE, 0), None), ((), "get n\nmulti\nincr n\nexec\n"), ((), "watch n\nmulti\nincr n\nexec\n"),
    (("--pipe",), "get n\nincrby n 3\ndecrby n 2\n"), (("--pipe",), "auth app secret\nincr n\n"), (("-3", "-n", 1), "set n 7\nselect 0\nincr n\n"),
    (("--user", "app", "-a", "secret", "incr", "n"), None),
])
def test_kvcli_goes_on_to_the_leader(cluster, words, lines):
    with standalone(wait_for_story(cluster.nodes)) as client:
        client.pipeline([("FLUSHALL",), ("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-@dangerous")])
        result = kvcli([cluster.followers()[0].role_address], *words, stdin=lines)
        assert result.returncode == OK and client.command("GET", "n") == b"1", result


def test_kvcli_stays_where_readonly_is_no_redirect(cluster, redis_pair):
    leader = wait_for_story(cluster.nodes)
    assert kvcli([cluster.followers()[0].role_address], "role").stdout.startswith("slave")
    script = "redis.call('incr', 'runs') return redis.error_reply('READONLY of my own')"
    assert kvcli([leader.role_address], "eval", script, 0).returncode == SERVER_ERROR and leader.command("GET", "runs") == b"1"
    assert kvcli([redis_pair[1]], "incr", "n").returncode == SERVER_ERROR


def test_kvcli_imports_through_the_role_port_of_a_follower(cluster, tmp_path):
    leader = wait_for_story(cluster.nodes)
    file = tmp_path / "appendonly.aof"
    file.write_bytes(b"*3\r\n$3\r\nSET\r\n$5\r\nmoved\r\n$1\r\n1\r\n")
    leader.command("FLUSHALL")
    result = kvcli([cluster.followers()[0].role_address], "import", file)
    assert result.returncode == OK and leader.command("GET", "moved") == b"1", result
