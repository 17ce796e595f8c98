"""A node that waits for the others, or for a cluster that lets it join, has no data yet. No command may end it."""

import pytest

from kvd_cluster import Cluster
from resp import Connection, ConnectionLost, encode_command

LEFT_OUT = {"shutdown", "client|pause", "client|kill"}  # they would keep the others from running
WORDS = ["0", "1", "get", "everything"]


def all_commands():
    """(words of the name, least number of further words)"""
    with Cluster(1) as cluster, cluster.node(1).connect() as connection:
        names = {name.decode() for name in connection.command("COMMAND", "LIST")} - LEFT_OUT
        arities = {name: connection.command("COMMAND", "INFO", name)[0][1] for name in sorted(names)}
    return [(name.split("|"), abs(arity) - len(name.split("|"))) for name, arity in arities.items()]


def requests(name, least):
    for count in (least, least + 1, least + 2):
        for word in WORDS if count > 0 else [""]:
            yield encode_command(*name, *[word] * count)
    yield encode_command("MULTI") + encode_command(*name, *["1"] * least) + encode_command("EXEC")


@pytest.mark.parametrize("joins", [False, True], ids=["forming", "joining"])
def test_no_command_ends_a_node_without_data(joins):
    # A node that knows no leader closes its standalone port some time after the election timeout.
    with Cluster(start=False, plain=True, settings={"command-timeout": "200ms", "election-timeout": "30s"}) as cluster:
        node, absent = cluster.nodes[:2]
        node.start({"join": "%s:%d" % (absent.bus_host, absent.bus_port), "cluster": None} if joins else None)
        node.wait_for_administrator().close()
        for name, least in all_commands():
            for number, request in enumerate(requests(name, least)):
                try:
                    with Connection("%s:%d" % (node.host, node.plain_port if number % 2 else node.client_port)) as connection:
                        connection.send_raw(encode_command("PING") + request)
                        assert connection.read_reply() == "PONG"
                except ConnectionLost:
                    pytest.fail("the node ended at %r, or just before" % request)
        assert node.command("COMMAND", "INFO", "info")[0][0] == b"info"


@pytest.mark.parametrize("attempt", range(3))
def test_select_waits_while_the_cluster_forms(attempt):
    with Cluster(start=False, plain=True, settings={"command-timeout": "30s"}) as cluster:
        node = cluster.nodes[attempt]
        node.start()
        node.wait_for_administrator().close()
        with Connection("%s:%d" % (node.host, node.plain_port)) as connection:
            connection.send("SELECT", 1)
            cluster.restart_all()
            assert connection.read_reply() == "OK"
