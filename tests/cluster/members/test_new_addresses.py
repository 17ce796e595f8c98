"""Members that get new addresses find each other by member-addresses, and lose no write."""

import re
import shutil
import time

import pytest

from changes import change_on_the_spot
from earlier import LAST_RELEASE, released
from growing import Growing
from kvd_cluster import EXIT_USAGE, STEADY, Node, free_ports, run_kvd, wait_until
from left_behind import SHORT_LOG, leave_behind
from workload import WriterLoad


def bus(node):
    return "%s:%d" % (node.bus_host, node.bus_port)


def hints(nodes):
    return ",".join("%d=%s" % (node.id, bus(node)) for node in nodes)


def stored(node):
    return {int(name[7:]): "%s:%s" % re.search(r"bus_host=([^,]*),bus_port=(\d+)", value).groups()
            for name, value in node.status().items() if re.fullmatch(r"member_\d+", name)}


def move(nodes, ports=None):
    """They are killed, and get other bus ports."""
    for node, port in zip(nodes, ports or free_ports(len(nodes))):
        if node.running:
            node.kill9()
        node.bus_port = port
        node.settings["bus-listen"] = bus(node) + "@" + bus(node)


def start(nodes, addresses):
    for node in nodes:
        node.settings["member-addresses"] = addresses
        node.start()
    for node in nodes:
        wait_until(node.status, 30, "node %d" % node.id)


def store(cluster, nodes):
    for node in nodes:
        cluster.tell("ADDRESS", node.id, bus(node))
    wait_until(lambda: all(stored(other)[node.id] == bus(node) for other in cluster.running for node in nodes), 20, "the new addresses")


def warned(cluster):
    return [node.id for node in cluster.running if "address-not-stored" in node.status()["warnings"]]


@pytest.mark.tls
@pytest.mark.parametrize("how", ["old cluster setting", "no cluster setting", "swapped", "by name"])
def test_all_voters_and_a_standby_move_under_load(how):
    with Growing(4, 3) as cluster:
        cluster.start()
        nodes = cluster.nodes
        if how == "no cluster setting":  # and no entry of the log has the addresses either
            nodes = cluster.nodes = nodes[:3]
        else:
            nodes[3].settings.update({"join": bus(nodes[0]), "join-as": "standby"})
            nodes[3].start()
            wait_until(lambda: (nodes[3].status() or {}).get("applied_index") and len(cluster.kinds() or ()) == 4, 30, "the standby")
        disks = [node.status()["disk_id"] for node in nodes]
        with WriterLoad(cluster.addresses(), clients=3, pause=0.01).start() as load:
            load.wait_for_success(0, wait_until)
            move(nodes, [node.bus_port for node in nodes[1:] + nodes[:1]] if how == "swapped" else None)
            for node in nodes if how == "no cluster setting" else []:
                node.settings["cluster"] = None
            start(nodes, None)
            assert not cluster.leader()
            for node in nodes:
                change_on_the_spot(node, member_addresses=hints(nodes).replace("127.0.0.1", "localhost" if how == "by name" else "127.0.0.1"))
            load.wait_for_success(time.monotonic(), wait_until)
            cluster.wait_until_all_follow()
            assert warned(cluster) or how == "no cluster setting"
            store(cluster, nodes)
            wait_until(lambda: not warned(cluster), 10, "the end of the warning")
            move(nodes, [node.bus_port for node in nodes])
            start(nodes, None)
            load.wait_for_success(time.monotonic(), wait_until)
        load.verify_everywhere(cluster)
        assert disks == [node.status()["disk_id"] for node in nodes]


def test_a_snapshot_goes_to_the_new_address():
    with Growing(3, 3, SHORT_LOG) as cluster:
        cluster.start()
        away = cluster.followers()[0]
        leave_behind(cluster, away)
        move(cluster.nodes)
        start(cluster.nodes, hints(cluster.nodes))
        wait_until(lambda: "event=snapshot-installed" in away.last_log(), 30, "the snapshot")
        cluster.wait_until_equal()


def test_wrong_and_forgotten_hints_change_nothing():
    with Growing(3, 3) as cluster, Growing(3, 3) as other:
        cluster.start()
        other.start()
        leader, (moved, third) = cluster.leader(), cluster.followers()
        with WriterLoad(cluster.addresses(), clients=2, pause=0.01).start() as load:
            move([moved])
            for wrong, reason in ((other.node(moved.id), "another cluster"), (third, "came looking for")):
                assert leader.command("CONFIG", "SET", "member-addresses", "%d=%s" % (moved.id, bus(wrong))) == "OK"
                wait_until(lambda: re.search("event=peer-not-at-new-address.*" + reason, leader.last_log()), 10, reason)
            for node in (leader, third):
                assert node.command("CONFIG", "SET", "member-addresses", hints([moved])) == "OK"
            start([moved], None)
            store(cluster, [moved])
            wait_until(lambda: "has the address" in leader.command("RAFT", "ADDRESS", third.id, bus(moved)), 10, "the refusal")
            later, = free_ports(1)
            cluster.tell("ADDRESS", moved.id, "127.0.0.1:%d" % later)
            moved.kill9()
            start([moved], None)  # where the forgotten hint leads
            wait_until(lambda: leader.id in warned(cluster), 20, "the warning")
            assert stored(leader)[moved.id] == "127.0.0.1:%d" % later
            move([moved], [later])
            moved.start()
            cluster.wait_until_all_follow()
            wait_until(lambda: not warned(cluster), 10, "the end of the warning")
            load.wait_for_success(time.monotonic(), wait_until)
        load.verify_everywhere(cluster)


def test_another_cluster_may_have_the_old_addresses():
    with Growing(3, 3) as cluster, Growing(3, 3) as other:
        cluster.start()
        old = [node.bus_port for node in cluster.nodes]
        move(cluster.nodes)
        move(other.nodes, old)
        for node in other.nodes:
            node.settings["cluster"] = hints(other.nodes)
        other.start()
        start(cluster.nodes, hints(cluster.nodes))
        cluster.wait_until_all_follow()
        store(cluster, cluster.nodes)


def test_copies_of_machines_that_still_run_form_no_second_cluster():
    with Growing(3, 3, STEADY) as cluster:
        cluster.start()
        assert cluster.leader().command("SET", "k", "v") == "OK"
        time.sleep(1)  # a new leader has entries of its own to write
        cluster.wait_until_equal()
        old = list(cluster.nodes)
        copies = [Node(cluster, node.id, *free_ports(2)) for node in old]
        for node, copy in zip(old, copies):
            node.wait_until_durable()
            node.pause()
            copy.directory, copy.log_path = copy.directory + "-copy", copy.log_path + ".copy.log"
            shutil.copytree(node.directory, copy.directory, ignore=shutil.ignore_patterns("admin.sock"))
            node.resume()
            copy.settings.update({"cluster": node.settings["cluster"], "member-addresses": hints(copies)})
            move([copy], [copy.bus_port])
        cluster.nodes += copies
        for copy in copies:
            copy.start({"self-repair": "no"})
            copy.told_to_end = True
        wait_until(lambda: any("is connected by another process" in copy.last_log() for copy in copies), 20, "the refusal")
        time.sleep(1)
        assert not [copy.id for copy in copies if "new-address" in copy.last_log()]


def test_a_member_of_the_last_release_is_found_at_its_new_address():
    with Growing(3, 3) as cluster:
        older = cluster.node(3)
        older.binary = released(LAST_RELEASE)
        cluster.start()
        with WriterLoad(cluster.addresses(), clients=2, pause=0.01).start() as load:
            load.wait_for_success(0, wait_until)
            move([older])
            cluster.node(2).kill9()
            start([older], None)
            change_on_the_spot(cluster.node(1), member_addresses=hints([older]))
            store(cluster, [older])
            cluster.node(2).start()
            load.wait_for_success(time.monotonic(), wait_until)
        load.verify_everywhere(cluster)


@pytest.mark.parametrize("value, problem", [("a:1", "is not of the form ID=HOST:PORT"), ("1=a:1,1=b:1", "is there twice"),
                                            ("1=a:1,2=a:1", "have the same address")])
def test_a_faulty_list_is_refused(value, problem):
    done = run_kvd("--check-config", "--member-addresses", value)
    assert done.returncode == EXIT_USAGE and "member-addresses" in done.stderr and problem in done.stderr
