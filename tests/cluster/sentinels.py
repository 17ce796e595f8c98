"""sentinels.py: nodes that are asked as Sentinels."""

from kvd_cluster import free_ports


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
