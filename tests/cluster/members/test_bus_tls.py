"""Members talk by TLS. An open cluster goes over to it, and its certificates change, while clients write. Who has no good
certificate does not get in, and whoever tries does no harm."""

import os
import shutil
import signal
import socket
import ssl
import time

import pytest

import earlier
from certificates import Authority
from changes import (Load, change, change_on_the_spot, change_one_by_one, expect_steady, forget_logs,
                     wait_for_protection)
from catching_up import report
from growing import Growing
from kvcli import kvcli
from kvd_cluster import EXIT_REFUSED, STEADY, Cluster, kvd_binary, wait_until
from left_behind import SHORT_LOG, leave_behind
from seeds import seeded_random
from test_bus import MIB, dial, is_closed, send_all
from upgrades import restart_with
from workload import WriterLoad

pytestmark = pytest.mark.without_tls


def settings_of(authority, name, **names):
    """For a node with a certificate of this name, which is made now."""
    certificate, key = authority.issue(name, **names)
    return {"tls_cert_file": certificate, "tls_key_file": key, "tls_ca_cert_file": authority.file}


def as_flags(settings):
    return {name.replace("_", "-"): value for name, value in settings.items()}


@pytest.mark.seconds(300)
@pytest.mark.parametrize("protocol", ["TLSv1.2", "TLSv1.3"])
def test_members_that_talk_by_tls_are_upgraded_from_the_last_release(scratch, protocol):
    released, secret = earlier.released(earlier.LAST_RELEASE), os.path.join(scratch, "secret")
    with open(secret, "w") as file:
        file.write("the secret of these members\n")
    settings = {**as_flags(settings_of(Authority(scratch), "member")), "tls-replication": "yes", "tls-protocols": protocol,
                "secret-file": secret}
    with Growing(3, 3, {**STEADY, **settings}) as cluster:
        for node in cluster.nodes:
            node.binary = released
        cluster.start()
        for node in cluster.nodes:
            restart_with(cluster, node, kvd_binary())
            wait_for_protection(cluster.running, "yes", "yes")
        cluster.wait_until_equal()


@pytest.mark.seconds(300)
def test_a_cluster_goes_over_to_tls_and_changes_its_certificates_and_clients_notice_nothing(scratch, capsys):
    old, new = Authority(scratch, "old-authority"), Authority(scratch, "new-authority")
    both = os.path.join(scratch, "both.crt")
    with open(both, "wb") as file:
        for authority in (old, new):
            with open(authority.file, "rb") as one:
                file.write(one.read())
    with Growing(5, 3, STEADY, plain=True) as cluster:
        cluster.start()
        with Load(cluster) as load:
            forget_logs(cluster)
            first = settings_of(old, "first")
            change_one_by_one(cluster, load, **first, tls_replication="optional")
            wait_for_protection(cluster.running, "yes", "no")
            change_one_by_one(cluster, load, tls_replication="yes")

            # Another certificate of the same authority stands in the same files.
            second = settings_of(old, "second")
            for name in ("tls_cert_file", "tls_key_file"):
                shutil.copy(second[name], first[name])
            for node in cluster.running:
                load.step()
                os.kill(node.process.pid, signal.SIGHUP)
                time.sleep(0.3)

            # Another authority.
            third = settings_of(new, "third")
            change_one_by_one(cluster, load, tls_ca_cert_file=both)
            change_one_by_one(cluster, load, tls_cert_file=third["tls_cert_file"], tls_key_file=third["tls_key_file"])
            change_one_by_one(cluster, load, tls_ca_cert_file=new.file)
            outdated_at = time.monotonic() + 11  # connections that were not renewed end by then
            wait_for_protection(cluster.running, "yes", "no")
            load.expect_no_error()
        load.tell(capsys, "18 changes of certificates")
        for part in load.parts:
            for node in cluster.running:
                part.verify_on(node)
        time.sleep(max(0, outdated_at - time.monotonic()))
        expect_steady(cluster)

        # A further node with a certificate of the new authority becomes a member; one with an old one does not.
        guest, stranger = cluster.node(4), cluster.node(5)
        guest.settings.update(as_flags(third), **{"tls-replication": "yes"})
        stranger.settings.update(as_flags(dict(second, tls_ca_cert_file=both)), **{"tls-replication": "yes"})
        cluster.join(guest, cluster.node(1))
        cluster.wait_for_voters(1, 2, 3, 4)
        cluster.join(stranger, cluster.node(1))
        wait_until(lambda: "it does not know the authority that signed our certificate" in stranger.log_text(), 40,
                   "the stranger to say why it cannot join")
        wait_until(lambda: "signed by an authority that is not known here" in cluster.node(1).log_text(), 10, "the member to say so too")


def test_rounds_that_follow_each_other_at_once_harm_nobody(scratch, capsys):
    """Each change comes while members still renew their connections for those before it, in any order of the nodes."""
    source = seeded_random()
    authority = Authority(scratch)
    certificates = [settings_of(authority, "member-%d" % number) for number in range(3)]
    with Cluster(settings=STEADY, plain=True) as cluster, Load(cluster) as load:
        for mode in ("optional", "yes"):
            for node in cluster.nodes:
                change(node, **certificates[0], tls_replication=mode)
        wait_for_protection(cluster.nodes, "yes", "no")
        forget_logs(cluster)
        old = "none"
        for number in range(40):
            new = os.path.join(scratch, "secret-%d" % number)
            with open(new, "w") as file:
                file.write("secret number %d of this cluster" % number)
            for settings in ({"secret_file": new, "old_secret_file": old}, {"old_secret_file": ""}):
                for node in source.sample(cluster.nodes, 3):
                    change(node, **settings, **source.choice(certificates))
                    time.sleep(source.choice((0, 0, 0.002, 0.02, 0.1)))
            old = new
        wait_for_protection(cluster.nodes, "yes", "yes")
        load.expect_no_error()
        expect_steady(cluster)


def test_a_member_that_stands_still_during_a_renewal_keeps_its_connections(scratch):
    """On a busy machine, a member may see the answer to its hello late."""
    source = seeded_random()
    authority = Authority(scratch)
    certificates = [settings_of(authority, "member-%d" % number) for number in range(2)]
    settings = {**STEADY, **as_flags(certificates[0]), "tls-replication": "yes"}
    with Cluster(settings=settings, plain=True) as cluster, Load(cluster) as load:
        wait_for_protection(cluster.nodes, "yes", "no")
        forget_logs(cluster)
        for number in range(40):
            node = source.choice(cluster.nodes)
            change(node, **certificates[number % 2])
            time.sleep(source.uniform(0, 0.006))
            node.pause()
            time.sleep(0.2)
            node.resume()
        load.expect_no_error()
        expect_steady(cluster)


@pytest.mark.seconds(200)
def test_a_member_that_was_away_gets_a_snapshot_by_tls(scratch):
    """From a leader that takes members by TLS only, with a secret that is proven there."""
    settings = as_flags(settings_of(Authority(scratch), "member"))
    settings.update({"tls-replication": "yes", "cluster-secret": "0123456789abcdef"}, **SHORT_LOG, **STEADY)
    with Growing(3, 3, settings) as cluster:
        cluster.start()
        away = cluster.followers()[0]
        keys = leave_behind(cluster, away)
        away.start()
        wait_until(lambda: "event=snapshot-installed" in away.last_log(), 60, "a snapshot")
        wait_for_protection(cluster.nodes, "yes", "yes")
        assert away.read("GET", "key:%d" % (keys - 1))
        cluster.wait_until_equal()


def test_a_member_whose_authority_counts_no_more_is_cut_off_and_comes_back(scratch):
    """Its connections stand, and are ended all the same: the certificate may have been stolen."""
    old, new = Authority(scratch, "old-authority"), Authority(scratch, "new-authority")
    settings = as_flags(settings_of(old, "old"))
    with Cluster(settings={"tls-replication": "yes", **settings, **STEADY}) as cluster:
        late, others = cluster.followers()[0], []
        others = [node for node in cluster.nodes if node is not late]
        for node in others:
            change(node, **settings_of(new, "new-%d" % node.id))
        wait_until(lambda: "was not renewed" in others[0].log_text() + others[1].log_text(), 40, "the old connections to end")
        wait_until(lambda: late.status()["leader_id"] == 0, 40, "the third member to lose its leader")
        change_on_the_spot(late, **settings_of(new, "late"))
        wait_for_protection(cluster.nodes, "yes", "no")
        cluster.wait_until_all_follow()


def test_a_certificate_that_was_made_for_a_client_makes_no_member(scratch):
    """Both are of the same authority; the members' have a name that no others have."""
    authority = Authority(scratch)
    members = {"tls-replication": "yes", "tls-member-name": "members.kvd.test", **STEADY}
    with Growing(4, 3, members) as cluster:
        for node in cluster.nodes[:3]:
            files = settings_of(authority, "node-%d" % node.id, hosts=("members.kvd.test", "127.0.0.1"))
            node.settings.update(as_flags(files))
        cluster.start()
        client = cluster.node(4)
        client.settings.update(as_flags(settings_of(authority, "client")), **{"tls-member-name": "localhost"})
        cluster.join(client, cluster.node(1))
        reason = "does not have the name of members (tls-member-name)"
        wait_until(lambda: reason in client.log_text(), 40, "the client to hear that it is no member")
        time.sleep(1.1)  # a line about strangers may be written each second
        assert client.log_text().count("peer-without-tls") == 1  # though it has asked several times
        change(client, tls_member_name="")  # it takes any name; they do not
        assert client.wait_exit() == EXIT_REFUSED
        time.sleep(1.1)  # the member may just have written a line about the last time
        del client.settings["tls-member-name"]
        cluster.join(client, cluster.node(1))
        assert client.wait_exit() == EXIT_REFUSED
        assert reason in cluster.node(1).log_text()


def test_status_says_why_a_cluster_does_not_form(scratch):
    """One node has a certificate of another authority, and believes only that."""
    authorities = [Authority(scratch, name) for name in ("one", "other")]
    with Cluster(settings={"tls-replication": "yes"}, start=False) as cluster:
        for node in cluster.nodes:
            node.settings.update(as_flags(settings_of(authorities[node.id == 3], "node-%d" % node.id)))
            node.start()
        line = "nodes 1, 2 cannot connect to node 3: its certificate is signed by an authority that is not known here"
        wait_until(lambda: line in kvcli(cluster.nodes, "status").stdout, 20, line)


# ---- strangers ----------------------------------------------------------------------------------------

@pytest.fixture(scope="module")
def closed_cluster():
    """Members that talk by TLS only. `authority` has signed their certificates."""
    with Cluster(settings=STEADY, start=False) as cluster:
        cluster.authority = Authority(cluster.directory)
        cluster.settings.update(as_flags(settings_of(cluster.authority, "member")), **{"tls-replication": "yes"})
        cluster.start()
        yield cluster


def make_context(files=None):
    """Of a client that shows this certificate, and believes any."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if files:
        context.load_cert_chain(*files)
    return context


def client_hello():
    outgoing = ssl.MemoryBIO()
    try:
        make_context().wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    except ssl.SSLWantReadError:
        return outgoing.read()
    raise AssertionError("there was nobody to shake hands with")


def say_by_tls(connection, data=b"", files=None, context=None):
    """Until the other side ends it."""
    try:
        with (context or make_context(files)).wrap_socket(connection) as encrypted:
            encrypted.sendall(data)
            while encrypted.recv(65536):
                pass
    except OSError:
        pass


def without_own_key(files):
    """One who makes TLS 1.2 without the extended master secret."""
    no_extended_master_secret = 1  # of OpenSSL's options
    context = make_context(files)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.options |= no_extended_master_secret
    return context


def cut_off(connection):
    connection.sendall(client_hello()[:100])
    connection.shutdown(socket.SHUT_WR)


STRANGERS = {
    "it showed no certificate": lambda ca, other, connection: say_by_tls(connection),
    "its certificate, or that of its authority, has expired":
        lambda ca, other, connection: say_by_tls(connection, files=ca.issue("late", has_expired=True)),
    "its certificate is signed by an authority that is not known here":
        lambda ca, other, connection: say_by_tls(connection, files=other.issue("other")),
    "it has neither TLS 1.3 nor the extended master secret of TLS 1.2":
        lambda ca, other, connection: say_by_tls(connection, context=without_own_key(ca.issue("client"))),
    "these bytes are no frame of the bus":
        lambda ca, other, connection: say_by_tls(connection, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", ca.issue("client")),
    "closed by the other side during the handshake": lambda ca, other, connection: cut_off(connection),
    "no handshake of TLS in time": lambda ca, other, connection: connection.sendall(client_hello()),
    "no hello in time": lambda ca, other, connection: None,
}


@pytest.mark.parametrize("reason", STRANGERS)
def test_a_stranger_is_closed_for_a_reason_that_one_line_of_the_log_names(closed_cluster, scratch, reason):
    leader = closed_cluster.wait_for_leader()
    time.sleep(1.1)  # a line about strangers may be written each second
    forget_logs(closed_cluster)
    with dial(leader) as connection:
        STRANGERS[reason](closed_cluster.authority, Authority(scratch, "other-authority"), connection)
        assert connection.fileno() < 0 or is_closed(connection)
    wait_until(lambda: "stranger-on-the-bus" in leader.log_text(), 10, "a line of the log")
    lines = [line for line in leader.log_text().splitlines() if "stranger-on-the-bus" in line]
    assert len(lines) == 1 and 'reason="%s"' % reason in lines[0], lines
    expect_steady(closed_cluster)


def test_thousands_of_half_open_connections_cost_little_memory_and_no_election(closed_cluster, capsys):
    """Half of them say nothing, half begin a handshake; the clients of the cluster hardly notice."""
    leader = closed_cluster.wait_for_leader()
    before, hello, strangers = leader.anonymous_bytes(), client_hello(), []
    forget_logs(closed_cluster)
    with WriterLoad(closed_cluster.addresses(), clients=4).start() as load:
        load.wait_for_success(0, wait_until)
        begin = time.monotonic()
        try:
            for number in range(10000):
                strangers.append(dial(leader))
                if number % 2:
                    send_all(strangers[-1], hello)
            load.wait_for_success(time.monotonic(), wait_until)
            assert leader.anonymous_bytes() - before < 32 * MIB
        finally:
            for connection in strangers:
                connection.close()
        gap = max(load.gaps_around([begin]))
        assert not [client for client in load.clients if client.refused or client.other_errors or client.unknown_replies]
    expect_steady(closed_cluster)
    report(capsys, "10,000 half-open connections: longest time without a successful write %.3f s" % gap)
