"""sentinels.py: nodes that are asked as Sentinels, and those of Redis."""

import contextlib
import os

from kvd_cluster import free_ports, spawn, wait_until
from redis_reference import RedisReference
from resp import Connection, ConnectionLost


def listen_as_sentinels(cluster):
    """For Cluster(plain=True, configure=...): each node gets a sentinel_port. Both kinds listen at the node's host."""
    ports = free_ports(len(cluster.nodes))
    cluster._ports += ports  # they are released with the others
    for node, port in zip(cluster.nodes, ports):
        node.sentinel_port = port
        node.plain_address = node.settings["plain-listen"] = "%s:%d" % (node.host, node.plain_port)
        node.sentinel_address = node.settings["sentinel-listen"] = "%s:%d" % (node.host, port)


def named(connection, name="mymaster"):
    """The address of the master."""
    reply = connection.command("SENTINEL", "get-master-addr-by-name", name)
    assert isinstance(reply, list), reply
    return b":".join(reply).decode()


@contextlib.contextmanager
def redis_replica(directory, master, options=()):
    with RedisReference(directory, options=options) as replica, Connection("127.0.0.1:%d" % replica.port) as connection:
        assert connection.command("REPLICAOF", "127.0.0.1", master.port) == "OK"
        yield replica


@contextlib.contextmanager
def redis_sentinel(directory, master, *replicas):
    port, = free_ports(1)
    path = os.path.join(directory, "sentinel-%d.conf" % port)
    with open(path, "w", encoding="ascii") as file:
        file.write("bind 127.0.0.1\nport %d\ndir %s\nsentinel monitor mymaster 127.0.0.1 %d 2\n" % (port, directory, master.port))
        file.writelines("sentinel known-replica mymaster 127.0.0.1 %d\n" % replica.port for replica in replicas)
    process = spawn(["redis-server", path, "--sentinel"], path + ".log")

    def connect():
        with contextlib.suppress(ConnectionLost):
            return Connection("127.0.0.1:%d" % port)

    try:
        with wait_until(connect, 30, "Redis' Sentinel") as connection:
            yield connection
    finally:
        process.kill()
        process.wait()
