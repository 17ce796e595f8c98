"""A machine gets a new disk, and its node comes back at the same address. A standby joins a cluster that nobody has written to."""

import pytest

from growing import Growing
from kvcli import Started, kvcli
from kvd_cluster import wait_until


def role(cluster, node_id):
    line = wait_until(cluster.leader, 20, "a leader").status().get("member_%d" % node_id, "")
    return "active=yes" in line and ("standby" if "standby=yes" in line else "voter" if "kind=voter" in line else None)


@pytest.mark.parametrize("wanted", ["voter", "standby"])
def test_the_advice_of_status_works_at_the_same_address(wanted):
    with Growing(5, 3) as cluster:
        cluster.start()
        old, new = cluster.node(4), cluster.node(5)
        address, new.bus_port = "127.0.0.1:%d" % old.bus_port, old.bus_port
        old.settings["join-as"] = wanted
        cluster.join(old, cluster.node(1))
        assert wait_until(lambda: role(cluster, 4), 20, "node 4") == wanted
        assert kvcli(cluster.running, "set", "k", "v").returncode == 0
        assert kvcli(cluster.running, "replace", 4, 5, address).returncode == 1, "it still runs"
        old.kill9()
        wait_until(lambda: "kvcli replace 4" in kvcli(cluster.running, "status").stdout, 20, "the advice")
        with Started(cluster.running, "--timeout", "20s", "replace", 4, 5, address) as replace:
            cluster.join(new, cluster.node(1))
            code, said, errors = replace.end()
        assert code == 0 and "node 5 has taken the place of node 4" in said, errors
        assert role(cluster, 5) == wanted and sorted(cluster.kinds()) == [1, 2, 3, 5] and new.read("GET", "k") == b"v"
