"""changes.py: settings that an operator changes on one node after the other, while clients write and must not notice."""

import os
import re
import time

from catching_up import report
from kvd_cluster import wait_until
from workload import WriterLoad, describe_times


def words_of(settings):
    return [word for name, value in settings.items() for word in (name.replace("_", "-"), value)]


def change(node, **settings):
    assert node.command("CONFIG", "SET", *words_of(settings)) == "OK"


def change_on_the_spot(node, **settings):
    """Of a node that is cut off: it may listen to nobody but its administrator."""
    with node.connect_as_administrator() as connection:
        assert connection.command("CONFIG", "SET", *words_of(settings)) == "OK"


def protection(node):
    """How this node is connected with each other member: {(tls, secret)}."""
    lines = [value for name, value in node.status().items() if name.startswith("member_") and "self=no" in value]
    return {tuple(re.search(r"bus_tls=(\w*),bus_secret=(\w*)", line).groups()) for line in lines}


def wait_for_protection(nodes, tls, secret):
    wait_until(lambda: all(protection(node) == {(tls, secret)} for node in nodes), 40,
               "all connections with tls=%s, secret=%s; they are %r" % (tls, secret, [protection(n) for n in nodes]))


def forget_logs(cluster):
    for node in cluster.running:
        os.truncate(node.log_path, 0)


def expect_steady(cluster):
    """No member has lost another one, since the logs were forgotten."""
    lost = [line for node in cluster.nodes for line in node.log_text().splitlines()
            if re.search("event=(leader-lost|peer-disconnected|peer-unreachable)", line)]
    assert not lost, lost


class Load:
    """Clients that follow the leader, and clients of plain listeners, whose writes go over the bus. No error is allowed."""

    def __init__(self, cluster):
        nodes = cluster.running
        self.parts = [WriterLoad([node.address for node in nodes], clients=4),
                      WriterLoad(["%s:%d" % (node.host, node.plain_port) for node in nodes], clients=6, name="-plain")]
        self.moments = []

    def __enter__(self):
        for part in self.parts:
            part.start()
            part.wait_for_success(0, wait_until)
        return self

    def __exit__(self, kind, *rest):
        for part in self.parts:
            part.__exit__(kind, *rest)

    def step(self):
        """Something is about to change."""
        self.moments.append(time.monotonic())

    def expect_no_error(self):
        for part in self.parts:
            part.wait_for_success(time.monotonic(), wait_until)
            for client in part.clients:
                errors = [error for error in client.refused + client.other_errors]
                assert (errors, client.unknown_replies, client.lost_connections) == ([], 0, 0)

    def tell(self, capsys, what):
        for name, part in zip(("clients of the leader", "plain clients"), self.parts):
            report(capsys, describe_times("%s, %s: time without a successful write" % (what, name),
                                          part.gaps_around(self.moments)))


def change_one_by_one(cluster, load, **settings):
    for node in cluster.running:
        load.step()
        change(node, **settings)
        time.sleep(0.3)
