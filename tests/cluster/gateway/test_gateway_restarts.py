"""What a gateway remembers through a restart, and which cluster it serves at an address."""

import contextlib
import os
import pathlib
import time

import pytest

import earlier
from backups import restore
from certificates import Authority
from gateways import Gateway, Service
from growing import Growing
from kvcli import kvcli
from kvd_cluster import Cluster, wait_until
from secured import PASSWORD, SecuredCluster
from successions import replace_first, stranger_at, take_over, with_standby

pytestmark = pytest.mark.without_tls

WAY_OUT = "To move the gateway on purpose, let nodes name only the new cluster, delete the state-file if there is one, and restart the gateway"
NOTES = "kvd-replaced-clusters"


def wait_for_line(state, line):
    stored = pathlib.Path(state + ".members")
    wait_until(lambda: stored.is_file() and line in stored.read_text(errors="replace"), 10, "%r in the file" % line)


def restart(gateway, **settings):
    if gateway.running:
        gateway.kill9()
    gateway.settings.update(settings)
    gateway.start()


def wait_for_log(gateway, words):
    wait_until(lambda: words in gateway.last_log(), 10, words)


def expect_no_node(gateway):
    wait_for_log(gateway, "node-unavailable")
    with gateway.connect() as client:
        client.send("GET", "n")
        assert not client.read_for(1.5) and gateway.metric("ready") == 0


def test_it_finds_a_replaced_node_and_no_other_cluster_there(scratch):
    state = scratch + "/state"
    with Growing(2, 1) as cluster:
        cluster.start()
        old, new = cluster.nodes
        with Gateway(cluster, nodes=old.address + ",127.0.0.1:1", state_file=state) as gateway:
            assert gateway.command("INCR", "n") == 1
            replace_first(cluster)
            wait_for_line(state, " %d\n" % new.client_port)
            restart(gateway, nodes="127.0.0.1:1," + old.address)
            assert gateway.node() is new and gateway.command("INCR", "n") == 2
            wait_until(lambda: "lost_at_restart=no" in str(new.status()), 10, "the status")
            assert pathlib.Path(state).read_text() == ""  # 0.6.0 can still read it

            restart(gateway, nodes=old.address)
            expect_no_node(gateway)

            gateway.kill9()
            new.kill9()
            with stranger_at(new):
                restart(gateway, nodes=old.address + ",127.0.0.1:1")
                wait_for_log(gateway, "it belongs to another cluster")
                expect_no_node(gateway)
            new.start()
            assert gateway.node() is new and gateway.command("INCR", "n") == 3



def wait_until_forgotten(state, node):
    wait_until(lambda: " %d\n" % node.client_port not in pathlib.Path(state + ".members").read_text(), 30, "the file to lose a member")


def test_a_stranger_at_its_only_given_address_is_not_served(scratch):
    state = scratch + "/state"
    with Growing(2, 1) as cluster:
        old, new = cluster.start().nodes
        with Gateway(cluster, nodes=old.address, state_file=state) as gateway:
            assert gateway.command("INCR", "n") == 1
            replace_first(cluster)
            wait_until_forgotten(state, old)
            with stranger_at(old):
                restart(gateway)
                wait_for_log(gateway, "event=attached")
                assert gateway.command("INCR", "n") == 2 and "other-cluster" in gateway.last_log()
                for n, restarts in (3, False), (4, True):
                    new.kill9()
                    if restarts:
                        restart(gateway)
                    wait_for_log(gateway, WAY_OUT)
                    expect_no_node(gateway)
                    new.start()
                    assert gateway.node() is new and gateway.command("INCR", "n") == n
                restart(gateway, nodes=old.address + ",127.0.0.1:1")
                wait_for_log(gateway, "event=attached")
                assert gateway.command("GET", "n") is None


def back_up(node, scratch):
    assert kvcli([node], "backup", scratch + "/backup.kvd").returncode == 0
    return scratch + "/backup.kvd"


@contextlib.contextmanager
def copy_at(node, backup):
    """A restored cluster at the address of a node that does not run."""
    with Cluster(1, start=False) as copy:
        copy.node(1).client_port = node.client_port
        assert restore(backup, copy.node(1).directory).returncode == 0
        copy.start()
        yield copy


def test_it_waits_for_its_cluster_to_elect_a_leader(scratch):
    state = scratch + "/state"
    with Cluster(3) as cluster:
        lost, down, _ = cluster.nodes
        with Gateway(cluster, nodes=lost.address, state_file=state) as gateway:
            assert gateway.command("INCR", "n") == 1
            for node in cluster.nodes:
                wait_for_line(state, " %d\n" % node.client_port)
            backup = back_up(cluster.wait_for_leader(), scratch)
            for node in gateway, lost, down:
                node.kill9()
            with copy_at(lost, backup):
                restart(gateway)
                wait_for_log(gateway, "own may still run")
                expect_no_node(gateway)
                down.start()
                assert gateway.node() is not lost and gateway.command("INCR", "n") == 2


@pytest.mark.parametrize("how", ["address", "name", "service"])
def test_a_new_cluster_in_the_place_of_its_own_is_served_only_on_purpose(scratch, how):
    state = scratch + "/state"
    with Cluster(1) as cluster, Service(cluster.node(1)) as service:
        old = cluster.node(1)
        given = {"address": old.address, "name": "localhost:%d" % old.client_port, "service": service.address}[how]
        with Gateway(cluster, nodes=given, state_file=state) as gateway, Gateway(cluster, nodes=given) as plain:
            wait_for_line(state, "end\n")
            for process in gateway, old:
                process.kill9()
            with stranger_at(old):
                restart(gateway)
                for one in gateway, plain:
                    wait_for_log(one, WAY_OUT)
                    assert one.metric("ready") == 0
                os.remove(state)
                for one in gateway, plain:
                    restart(one)
                    wait_for_log(one, "event=attached")
                assert not os.listdir(plain.directory)


def test_it_follows_restores_and_closes_its_connections(scratch):
    """The second restore shows the stored origin: the id of a restored cluster does not tell it."""
    state = scratch + "/state"
    with Cluster(1) as cluster, Gateway(cluster, state_file=state) as gateway, Gateway(cluster) as running, running.connect() as client:
        old = cluster.node(1)
        assert client.command("INCR", "n") == 1
        backup = back_up(old, scratch)
        assert client.command("INCR", "n") == 2
        wait_for_line(state, "origin ")
        old.kill9()
        for _ in range(2):
            gateway.kill9()
            with copy_at(old, backup) as copy:
                restart(gateway)
                wait_for_line(state, "cluster " + copy.node(1).status()["cluster_id"])
                wait_until(lambda: running.metric("ready"), 10, "the move")
                assert [one.command("INCR", "n") for one in (gateway, running)] == [2, 3]
        assert client.socket.recv(1) == b"" and not os.listdir(running.directory)


def test_it_waits_while_its_standby_answers(scratch):
    state = scratch + "/state"
    with with_standby() as (cluster, first, standby), Gateway(cluster, nodes=first.address, state_file=state) as gateway:
        wait_for_line(state, "standby 127.0.0.1 %d\n" % standby.client_port)
        backup = back_up(first, scratch)
        for process in gateway, first:
            process.kill9()
        with copy_at(first, backup):
            restart(gateway)
            wait_for_log(gateway, "stop all old nodes and the standby")
            standby.kill9()
            wait_until(lambda: "cluster-changed" in gateway.last_log(), 20, "the move")


def test_a_member_that_fails_tls_is_not_left_for_a_copy(scratch):
    """A load balancer that only hangs up does not count as a member."""
    known, unknown = Authority(scratch), Authority(scratch, "unknown")
    good, bad = (dict(zip(("tls-cert-file", "tls-key-file"), one.issue("node-of-" + one.name))) for one in (known, unknown))

    with Cluster(1) as cluster, Cluster(1, start=False) as staging, Service(None) as empty:
        own, copy = cluster.node(1), staging.node(1)
        assert restore(back_up(own, scratch), copy.directory).returncode == 0
        own.kill9()
        for node in own, copy:
            node.is_closed = True
            node.settings.update({"listen": None, "tls-listen": node.address, "tls-auth-clients": "no", **good})
        own.start()
        with Gateway(cluster, nodes=",".join(one.address for one in (own, copy, empty)), tls_nodes="yes", tls_ca_cert_file=known.file) as gateway:
            own.kill9()
            own.settings.update(bad)
            own.start()
            staging.start()
            time.sleep(6)  # longer than a restart may take
            assert "cluster-changed" not in gateway.last_log()
            own.kill9()
            wait_until(lambda: "cluster-changed" in gateway.last_log(), 20, "the move")


def test_the_last_release_shares_its_files_and_its_nodes(scratch):
    state, last = scratch + "/state", earlier.released(earlier.LAST_RELEASE)
    with Cluster(1, start=False) as cluster:
        old = cluster.node(1)
        old.binary = last
        cluster.start()
        gateway = Gateway(cluster, state_file=state)
        gateway.binary = last
        with gateway, Gateway(cluster) as running:
            assert running.command("INCR", "n") == 1
            wait_for_line(state, "end\n")
            backup = back_up(old, scratch)
            for process in gateway, old:
                process.kill9()
            gateway.binary = None
            with stranger_at(old):
                restart(gateway)
                for one in gateway, running:
                    wait_for_log(one, WAY_OUT)
            with copy_at(old, backup):
                for one in gateway, running:
                    wait_for_log(one, "cluster-changed")
                wait_for_line(state, "origin ")
                gateway.binary = last
                restart(gateway)
                wait_for_log(gateway, "event=attached")
                assert gateway.command("INCR", "n") == 2 and "members-not-loaded" not in gateway.last_log()


def test_gateways_note_a_takeover_in_their_working_directory():
    """Two share a directory. The second gets a state-file later. The third cannot write at first, and follows no link."""
    with with_standby() as (cluster, first, standby):
        one, two, third = (Gateway(cluster, nodes=first.address + "," + standby.address) for _ in range(3))
        two.working_directory = one.directory
        notes, link = pathlib.Path(one.directory, NOTES), pathlib.Path(third.directory, NOTES)
        link.symlink_to("target")
        with one, two, third:
            old_id, earlier_notes = first.status()["cluster_id"], "a" * 32 + "\n\0\0cut sho"
            assert not os.listdir(one.directory) and "state-not-loaded" in third.last_log()
            notes.write_text(earlier_notes)
            take_over(first, standby)
            for gateway in one, two, third:
                wait_for_log(gateway, "cluster-changed")
            assert notes.read_text().startswith(earlier_notes + "\n" + old_id + "\n") and os.listdir(third.directory) == [NOTES]
            assert "state-not-stored" in third.last_log()
            link.unlink()
            wait_until(lambda: link.exists() and link.read_text() == old_id + "\n", 15, "the second try")
            standby.kill9()
            first.start()
            two.settings["state_file"] = two.directory + "/state"
            for gateway in one, two, third:
                restart(gateway)
            for gateway in one, two, third:
                wait_for_log(gateway, "given up and replaced")
            assert old_id in pathlib.Path(two.settings["state_file"]).read_text()
            first.kill9()
            with stranger_at(first):
                wait_for_log(one, "event=attached")


def test_it_finds_a_stored_member_by_tls_and_logs_in_there(scratch):
    state = scratch + "/state"
    with SecuredCluster() as cluster:
        given = cluster.followers()[0]
        assert cluster.wait_for_leader().command("ACL", "SETUSER", "gateway", "on", ">own", "+gateway") == "OK"
        with Gateway(cluster, nodes=given.address, state_file=state, user="gateway", password="own", tls_nodes="yes",
                     tls_ca_cert_file=cluster.authority.file) as gateway:
            for node in cluster.nodes:
                wait_for_line(state, " %d\n" % node.client_port)
            for process in gateway, given:
                process.kill9()
            restart(gateway)
            assert gateway.node() is not given
            with gateway.connect() as client:
                assert client.pipeline([("AUTH", "application", PASSWORD), ("INCR", "n")]) == ["OK", 1]


def test_it_follows_a_takeover_by_a_standby_that_it_was_not_given(scratch):
    state = scratch + "/state"
    with with_standby() as (cluster, first, standby):
        with Gateway(cluster, nodes=first.address, state_file=state) as gateway, Gateway(cluster, nodes=first.address) as running:
            assert gateway.command("INCR", "n") == 1
            wait_for_line(state, "standby 127.0.0.1 %d\n" % standby.client_port)
            restart(gateway)
            assert gateway.node() is first
            gateway.kill9()
            take_over(first, standby)
            for n in 2, 3:
                restart(gateway)
                assert gateway.node() is standby and gateway.command("INCR", "n") == n
                wait_for_line(state, "cluster " + standby.status()["cluster_id"])
            assert running.command("GET", "n") == b"3"


def test_it_stays_with_its_cluster_while_a_given_address_leads_there(scratch):
    state = scratch + "/state"
    with Growing(2, 1) as cluster:
        cluster.start()
        old, new = cluster.nodes
        with Gateway(cluster, nodes=new.address + "," + old.address, state_file=state) as gateway:
            replace_first(cluster)
            wait_for_line(state, " %d\n" % new.client_port)
            with stranger_at(old):
                for first, second in (new, old), (old, new):
                    restart(gateway, nodes=first.address + "," + second.address)
                    assert gateway.node() is new


def test_it_keeps_a_standby_that_its_restarted_node_has_not_met(scratch):
    state = scratch + "/state"
    with with_standby() as (cluster, first, standby):
        with Gateway(cluster, nodes=first.address, state_file=state) as gateway:
            wait_for_line(state, "standby 127.0.0.1 %d\n" % standby.client_port)
            standby.wait_until_durable()
            standby.kill9()
            first.kill9()
            first.start()
            assert gateway.command("INCR", "n") == 1
            time.sleep(2.5)  # it hears of the members about once a second
            gateway.kill9()
            standby.start()
            wait_until(standby.status, 20, "the standby")
            take_over(first, standby)
            restart(gateway)
            assert gateway.node() is standby


def test_a_file_as_people_save_it(scratch):
    state, stored = scratch + "/state", pathlib.Path(scratch, "state.members")
    with Growing(2, 1) as cluster:
        cluster.start()
        old, new = cluster.nodes
        with Gateway(cluster, nodes=old.address, state_file=state) as gateway:
            wait_for_line(state, "origin ")
            whole = stored.read_bytes()
            for damaged in b"", whole[:-6], whole[:whole.index(b"end\n")], whole.replace(b"cluster ", b"cluster x"), b"\0\xff" * 50000:
                gateway.kill9()
                stored.write_bytes(damaged)
                restart(gateway)
                wait_for_log(gateway, "members-not-loaded")
                wait_until(lambda: stored.read_bytes() == whole, 10, "a new file")
            replace_first(cluster)
            wait_for_line(state, " %d\n" % new.client_port)
            gateway.kill9()
            stored.write_bytes(b"\xef\xbb\xbf" + stored.read_bytes().replace(b"\n", b"\r\n"))
            restart(gateway)
            assert gateway.node() is new
            os.remove(state)
            restart(gateway)
            expect_no_node(gateway)


def test_the_status_tells_of_a_file_that_cannot_be_written(scratch):
    os.mkdir(scratch + "/state.members")
    with Growing(2, 1) as cluster:
        cluster.start()
        old, new = cluster.nodes
        with Gateway(cluster, nodes=old.address, state_file=scratch + "/state") as gateway:
            wait_for_log(gateway, "members-not-stored")
            replace_first(cluster)
            wait_until(lambda: "lost_at_restart=yes" in str(new.status()), 20, "the warning")
            os.rmdir(scratch + "/state.members")
            wait_until(lambda: "lost_at_restart=no" in str(new.status()), 20, "the end of the warning")
