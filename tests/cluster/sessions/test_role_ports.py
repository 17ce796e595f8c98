"""Role ports tell the story of a Redis with two replicas and a Sentinel, before and after each kind of failover."""

import contextlib
import signal

import pytest

from gateways import Gateway, killed, stopped
from kvd_cluster import Cluster, free_ports, standalone, wait_until
from redis_reference import RedisReference
from resp import Connection, ConnectionLost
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
        assert [client.command("SET", "k", "v") for client in (plain, *clients.values())] == ["OK"] * 2
    cluster.wait_until_all_follow()
    wait_for_story(cluster.nodes)


def test_both_roles_take_writes_and_every_master_lists_the_replicas(cluster):
    leader = wait_for_story(cluster.nodes)
    of_master = story_of(leader.role_address, [node.role_address for node in cluster.followers()])[leader.role_address]
    for node in cluster.nodes:
        with Connection(node.role_address) as client, standalone(node) as plain:
            assert client.pipeline([("SET", "by", node.id), ("GET", "by")]) == ["OK", b"%d" % node.id]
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
