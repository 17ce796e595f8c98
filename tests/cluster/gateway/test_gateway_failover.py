"""No fault of a node shows through a gateway. `make report` has many more faults."""

import os
import socket
import time

import pytest

import network
from gateways import ADD, Gateway, Load, hit, killed, lossy_gateway, stopped
from kvd_cluster import STEADY, Cluster, rounds, wait_until
from left_behind import SHORT_LOG
from resp import ErrorReply, encode_command, make_tls
from secured import PASSWORD, SecuredCluster
from silent_leader import cut_off_in, frozen
from upgrades import pretender


@pytest.fixture(scope="module")
def steady():
    with Cluster(3, STEADY) as cluster:
        yield cluster


@pytest.fixture(params=["leader", "follower"])
def lossy(steady, request):
    leader = steady.wait_for_leader()
    leader.command("FLUSHALL")
    with lossy_gateway(steady, leader if request.param == "leader" else steady.followers()[0], keep_subscribers="no") as (gateway, proxy):
        yield gateway, proxy, leader


def send_all(connection, requests):
    connection.send_raw(b"".join(encode_command(*request) for request in requests))


@pytest.mark.parametrize("fault", [killed, frozen, stopped])
def test_clients_see_no_fault_of_their_node(fault):
    with Cluster() as cluster, Gateway(cluster) as gateway, Load(gateway.address) as load:
        for number in range(2 * rounds(2)):
            hit(gateway, load, fault, number % 2 == 0)
        assert gateway.metric("failovers_total") >= 2


def test_clients_see_no_partition():
    if network.why_not():
        pytest.skip(network.why_not())
    with network.Network() as links, network.networked_cluster(links) as cluster, Gateway(cluster) as gateway, Load(gateway.address) as load:
        for leads in (True, False):
            hit(gateway, load, cut_off_in(links), leads)


def test_all_nodes_are_killed_and_then_upgraded_with_tls_and_users():
    with SecuredCluster() as cluster:
        assert cluster.wait_for_leader().command("ACL", "SETUSER", "gateway", "on", ">secret", "+gateway") == "OK"
        cluster.wait_for_leader().command("ACL", "SETUSER", "application", "&*")
        certificate, key = cluster.authority.issue("gateway")
        gateway = Gateway(cluster, listen=None, user="gateway", password="secret", tls_nodes="yes", tls_ca_cert_file=cluster.authority.file,
                          tls_cert_file=certificate, tls_key_file=key)
        gateway.settings["tls_listen"] = gateway.address
        with gateway, Load(gateway.address, make_tls(cluster.authority.file, (certificate, key)), ("application", PASSWORD)) as load:
            for _ in range(rounds(2)):
                for node in cluster.nodes:
                    node.command("SAVE")
                with killed(cluster.node(1)), killed(cluster.node(2)), killed(cluster.node(3)):
                    pass
                load.go_on()
                cluster.wait_until_all_follow()
            for node in cluster.nodes:
                with stopped(node):
                    node.binary = pretender("kvd-newer")
                cluster.wait_until_all_follow()
                load.go_on()


def test_a_node_has_the_kept_replies_of_its_snapshot():
    with Cluster(3, SHORT_LOG) as cluster:
        leader, late = cluster.wait_for_leader(), cluster.followers()[0]
        with lossy_gateway(cluster, leader) as (gateway, proxy), gateway.connect() as connection:
            with killed(late):
                proxy.loses_replies = True
                connection.send("INCR", "n")
                wait_until(lambda: leader.command("GET", "n"), 10, "the write")
                for _ in range(20):
                    leader.command("SET", "filler", "x" * (1 << 20))
                    leader.command("SAVE")
            cluster.wait_until_equal()
            assert b"snapshots_installed_total:0" not in late.command("INFO", "everything")
            leader.command("RAFT", "TRANSFER", late.id)
            wait_until(lambda: cluster.find_leader() is late, 20, "the transfer")
            proxy.cut()
            assert [connection.read_reply(), connection.command("GET", "n")] == [1, b"1"]


def lose_replies(proxy, leader, connection, requests):
    """They set n. The node that has their connection fails, so that the replies are those that another node has kept."""
    proxy.loses_replies = True
    send_all(connection, requests)
    wait_until(lambda: leader.command("GET", "n"), 10, "the writes")
    with frozen(proxy.node):
        proxy.cut()
        return [connection.read_reply() for _ in requests]


@pytest.mark.parametrize("protocol", [2, 3])
def test_local_commands_in_a_transaction_are_answered(steady, protocol):
    leader = steady.wait_for_leader()
    leader.command("FLUSHALL")
    with lossy_gateway(steady, steady.followers()[0]) as (gateway, proxy), gateway.connect() as connection:
        connection.pipeline([("HELLO", protocol), ("WATCH", "n")])
        own_id, begun = connection.command("CLIENT", "ID"), time.time()
        inside = [("INCR", "n"), ("TIME",), ("CLIENT", "SETNAME", "me"), ("CLIENT", "ID"), ("EVAL", ADD, 1, "m"), ("INFO", "server"),
                  ("SELECT", 2), ("PUBSUB", "NUMPAT"), ("INCR", "n"), ("SELECT", 100000), ("ACL", "WHOAMI"), ("WAIT", 0, 0), ("ECHO", "e")]
        replies = lose_replies(proxy, leader, connection, [("MULTI",), *inside, ("EXEC",), ("INCR", "n"), ("CLIENT", "GETNAME")])
        n, now, named, client_id, m, info, selected, patterns, other_n, refused, user, copies, echo = replies[-3]
        assert [n, named, client_id, m, selected, patterns, other_n, user, echo] == [1, "OK", own_id, 1, "OK", 0, 1, b"default", b"e"]
        assert begun <= int(now[0]) + int(now[1]) / 1e6 <= time.time()
        assert "redis_version" in str(info) and "out of range" in str(refused) and copies >= 0
        assert replies[-2:] == [2, b"me"] and leader.command("MGET", "{n}", "n") == [None, b"1"]


def test_a_transaction_with_hello_gets_the_reply_that_was_kept(steady):
    leader = steady.wait_for_leader()
    leader.command("FLUSHALL")
    with lossy_gateway(steady, steady.followers()[0]) as (gateway, proxy), gateway.connect() as connection:
        n, hello, now = lose_replies(proxy, leader, connection, [("MULTI",), ("INCR", "n"), ("HELLO", 2), ("TIME",), ("EXEC",)])[-1]
        assert n == 1 and isinstance(hello, ErrorReply) and len(now) == 2


def test_caches_are_flushed_and_subscribers_are_closed(lossy):
    gateway, proxy, leader = lossy
    with gateway.connect() as cache, gateway.connect() as old, gateway.connect() as listener, gateway.connect() as subscriber:
        cache.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k")])
        assert old.command("CLIENT", "TRACKING", "ON", "REDIRECT", listener.command("CLIENT", "ID")) == "OK"
        listener.command("SUBSCRIBE", "__redis__:invalidate")
        subscriber.command("SUBSCRIBE", "news")
        old.command("GET", "read")
        proxy.cut()
        assert [one.read_reply()[-1] for one in (cache, cache, listener)] == [None, None, [b"read"]]
        assert listener.command("PING") == [b"pong", b""]
        old.command("GET", "k")
        leader.command("SET", "k", 1)
        assert [cache.read_reply()[-1], listener.read_reply()[-1], subscriber.read_until_closed()] == [[b"k"], [b"k"], b""]


def test_large_values_are_written_once(lossy):
    gateway, proxy, leader = lossy
    value = os.urandom(20 << 20)
    with gateway.connect() as writer, gateway.connect() as taker, gateway.connect() as late:
        assert taker.command("SET", "taken", value) == "OK"
        writer.send("RPUSH", "list", value)
        wait_until(lambda: b"cmd=rpush" in proxy.node.command("CLIENT", "LIST"), 20, "the request")
        proxy.loses_replies = True
        taker.send("GETDEL", "taken")
        late.send("APPEND", "late", value)
        wait_until(lambda: leader.command("LLEN", "list") and not leader.command("EXISTS", "taken"), 20, "the writes")
        proxy.cut()
        assert [writer.read_reply(), late.read_reply(), taker.read_reply() == value] == [1, len(value), True]


def test_what_has_arrived_is_answered_after_a_half_close_or_sigterm(lossy):
    gateway, proxy, _ = lossy
    with gateway.connect() as brief, gateway.connect() as patient:
        proxy.holds_requests = True
        brief.socket.send(b"INCR n\r\n", socket.MSG_MORE)
        brief.socket.shutdown(socket.SHUT_WR)
        send_all(patient, [("CLIENT", "NO-EVICT", "ON"), ("INCR", "m")])
        wait_until(lambda: b"INCR" in proxy.held and b"EVICT" in proxy.held, 10, "the requests")
        time.sleep(0.1)
        gateway.terminate()
        wait_until(lambda: "event=stopping" in gateway.log_text(), 10, "the signal")
        proxy.cut()
        assert [brief.read_until_closed(), patient.read_until_closed(), gateway.wait_exit()] == [b":1\r\n", b"+OK\r\n:1\r\n", 0]


def test_a_slow_script_is_no_outage():
    with Cluster() as cluster, Gateway(cluster, nodes=cluster.followers()[0].address) as gateway, gateway.connect() as connection:
        connection.send("EVAL", "while true do end", 0)
        time.sleep(1.8)
        cluster.wait_for_leader().command("SCRIPT", "KILL")
        assert "node-lost" not in gateway.log_text()


def test_a_long_outage_gives_errors_and_workers_wait_on():
    with Cluster(1) as cluster, Gateway(cluster, outage_timeout="1s") as gateway, gateway.connect() as connection, gateway.connect() as worker:
        worker.send("BLPOP", "jobs", 0)
        with frozen(cluster.node(1)):
            begun = time.monotonic()
            assert [reply.code for reply in connection.pipeline([("INCR", "n"), ("PUBLISH", "c", 1)])] == ["UNKNOWN"] * 2
            assert time.monotonic() - begun >= 0.99
            assert connection.pipeline([("MULTI",), ("INCR", "m"), ("EXEC",)])[2].code == "CLUSTERDOWN"
            with pytest.raises(OSError, match="503"):
                gateway.get("/ready")
        wait_until(lambda: not isinstance(connection.command("PING"), ErrorReply), 30, "the node")
        assert connection.pipeline([("GET", "m"), ("RPUSH", "jobs", 1)]) == [None, 1]
        assert worker.read_reply() == [b"jobs", b"1"]


@pytest.mark.parametrize("size", [1, 9 << 20])
def test_a_job_that_the_gateway_returns_keeps_its_expiry(lossy, size):
    gateway, proxy, leader = lossy
    assert leader.command("RPUSH", "q", b"j" * size) == leader.command("EXPIREAT", "q", 9000000000) == 1
    with gateway.connect() as worker:
        assert worker.command("PING") == "PONG"
        proxy.loses_replies = True
        worker.send("BLPOP", "q", 0)
        wait_until(lambda: leader.command("EXISTS", "q") == 0, 10, "the pop")
        proxy.holds_requests = True
    assert gateway.metric("ready") == 1  # by then it has also seen the worker leave
    proxy.cut()
    wait_until(lambda: leader.command("LLEN", "q") == 1, 10, "the job to go back")
    assert leader.command("EXPIRETIME", "q") == 9000000000


def test_one_job_at_most_is_taken_ahead_of_the_gateway(lossy):
    gateway, proxy, leader = lossy
    job = b"j" * 100000
    with gateway.connect() as worker:
        leader.command("RPUSH", "q", "j", *[job] * 30)
        worker.command("BLPOP", "q", 0)
        proxy.loses_replies = True
        send_all(worker, [("BLPOP", "q", 0)] * 30)
        time.sleep(0.3)
        assert leader.command("LLEN", "q") >= 29
        proxy.cut()
        assert [worker.read_reply() for _ in range(30)] == [[b"q", job]] * 30
