"""No fault of a node shows through a gateway. `make report` has many more faults."""

import os
import re
import socket
import time
from contextlib import ExitStack

import pytest

import network
from gateways import ADD, Gateway, Load, hit, killed, lossy_gateway, stopped
from kvd_cluster import STEADY, Cluster, rounds, wait_until
from left_behind import SHORT_LOG
from resp import Connection, ErrorReply, encode_command, make_tls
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


def wait_until_blocked(node, count):
    wait_until(lambda: b"blocked_clients:%d\r" % count in node.command("INFO", "clients"), 10, "%d blocked clients" % count)


@pytest.mark.parametrize("fault", [killed, frozen, stopped])
def test_clients_see_no_fault_of_their_node(fault):
    with Cluster() as cluster, Gateway(cluster) as gateway, Load(gateway.address) as load:
        for number in range(2 * rounds(2)):
            hit(gateway, load, fault, number % 2 == 0)
        assert gateway.metric("failovers_total") >= 2


@pytest.mark.parametrize("timeouts, protocol", [(0, 2), (2, 2), (2, 3)])
def test_a_move_whose_item_has_gone_on_is_not_repeated(steady, timeouts, protocol):
    """Its node has not claimed the item yet, and it cannot go back either. After two timeouts, the log does not have the request."""
    leader, node = steady.wait_for_leader(), steady.followers()[0]
    leader.command("FLUSHALL")
    with lossy_gateway(steady, node) as (gateway, proxy), gateway.connect() as worker:
        worker.command("HELLO", protocol)
        move = ("BLMOVE", "{q}new", "{q}taken", "LEFT", "LEFT", 1 if timeouts else 0)
        assert [worker.command(*move) for _ in range(timeouts)] == [None] * timeouts
        worker.send(*move)
        wait_until_blocked(node, 1)
        time.sleep(0.3)
        with frozen(node):
            assert leader.command("RPUSH", "{q}new", "a", "b") == 2 and leader.command("BLPOP", "{q}taken", 5)[1] == b"a"
            proxy.cut()
            assert worker.read_reply() == b"a"
        assert leader.command("LRANGE", "{q}new", 0, -1) == [b"b"]


def test_blocked_clients_keep_their_order_through_a_failover():
    """Two gateways and a node take turns. Some workers poll, some have a state to restore, and two block in the outage."""
    with Cluster(3, plain=True) as cluster, Gateway(cluster) as one, Gateway(cluster) as other, ExitStack() as stack:
        leader = cluster.wait_for_leader()
        wait_until(lambda: one.node() is leader and other.node() is leader, 10, "both gateways at the leader")
        follower = cluster.followers()[0]
        addresses = [one.address] * 2 + [follower.settings["plain-listen"], other.address, one.address] * 3
        workers = [stack.enter_context(Connection(address)) for address in addresses][::-1]
        for worker in workers[1::2]:
            worker.command("CLIENT", "SETNAME", "worker")
        pop = ("BLPOP", "q", 4)
        for worker in workers[:5]:
            send_all(worker, [pop, pop])
        assert [worker.read_reply() for worker in workers[:5] * 2] == [None] * 10
        for worker in workers:
            if worker is workers[-2]:
                stack.enter_context(frozen(leader))
            worker.send(*pop)
            time.sleep(0.03)
        wait_until(lambda: one.metric("failovers_total") > 0 and other.metric("failovers_total") > 0, 10, "both failovers")
        assert other.command("SET", "after", "its workers") == "OK"
        assert one.command("RPUSH", "q", *range(len(workers))) == len(workers)
        assert [int(worker.read_reply()[1]) for worker in workers] == list(range(len(workers)))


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


def test_lost_replies_come_from_the_table(lossy):
    gateway, proxy, leader = lossy
    requests, wanted = zip(
        (("SET", "k", "v"), "OK"), (("GET", "k"), b"v"), (("GETRANGE", "k", 0, 1), b"v"),
        (("INCR", "k"), "ERR value is not an integer or out of range"), (("SREM", "s", 1), 0),
        (("EVAL", "return redis.call('GET', 'k')", 0), b"v"), (("ZINCRBY", "z", 1.5, "m"), 1.5), (("PUBLISH", "c", 1), 1),
        (("CLIENT", "REPLY", "SKIP"), None), (("DEL", "k"), None), (("SET", "k", "v", "BAD"), "ERR the command was refused by a node that has failed since"),
        (("MULTI",), "OK"), *((one, "QUEUED") for one in (("INCR", "n"), ("HGETALL", "h"), ("PUBLISH", "c", 2), ("ECHO", 1), ("SELECT", 2))),
        (("EXEC",), [1, {}, 1, b"1", "OK"]), (("INCR", "n"), 1))
    with gateway.connect() as connection, leader.connect() as subscriber:
        connection.command("HELLO", 3)
        subscriber.command("SUBSCRIBE", "c")
        proxy.loses_replies = True
        send_all(connection, requests)
        wait_until(lambda: leader.command("GET", "n"), 10, "the writes")
        proxy.cut()
        assert [connection.read_reply() for one in wanted if one is not None] == [one for one in wanted if one is not None]
        connection.command("PUBLISH", "c", 3)
        assert [subscriber.read_reply()[2] for _ in range(3)] == [b"1", b"2", b"3"]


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


def test_requests_that_arrive_late_do_nothing(lossy):
    gateway, proxy, leader = lossy
    with gateway.connect() as one, gateway.connect() as other:
        proxy.holds_requests = True
        one.send("INCR", "n")
        other.send("EVAL", ADD, 1, "m")
        wait_until(lambda: proxy.held.count(b"INCR") == 2, 10, "the requests")
        proxy.cut()
        assert [one.read_reply(), other.read_reply()] == [1, 1]
        proxy.far.send(proxy.held)
        assert [leader.command("INCR", key) for key in "nm"] == [2, 2]


def test_a_connection_keeps_its_state(lossy):
    gateway, proxy, leader = lossy
    leader.command("ACL", "SETUSER", "ann", "on", ">a", "~*", "+@all")
    leader.command("MSET", "same", 1, "same too", 1, "changed", 1, "other", 1)
    with gateway.connect() as named, gateway.connect() as same, gateway.connect() as changed, gateway.connect() as aborted:
        named.pipeline([("AUTH", "ann", "a"), ("AUTH", "ann", "wrong"), ("HELLO", 3, "SETNAME", "n"), ("SELECT", 7), ("CLIENT", "SETINFO", "LIB-NAME", "l")])
        shown = {word for word in named.command("CLIENT", "INFO").split() if word.split(b"=")[0] in b"id user name db resp lib-name".split()}
        same.pipeline([("WATCH", "changed"), ("EXEC", "is refused"), ("WATCH", "same", "same too"), ("MULTI",), ("INCR", "n")])
        changed.pipeline([("WATCH", "same"), ("WATCH", "changed"), ("SELECT", 0), ("WATCH", "other"), ("MULTI",), ("INCR", "n")])
        aborted.pipeline([("MULTI",), ("INCR",), ("INCR", "n")])
        leader.command("INCR", "changed")
        proxy.cut()
        assert len(shown) == 6 and shown <= set(named.command("CLIENT", "INFO").split())
        assert [same.command("EXEC"), changed.command("EXEC"), aborted.command("EXEC").code] == [[1], None, "EXECABORT"]


def test_a_connection_keeps_its_state_unless_it_has_logged_in_within_multi(lossy):
    gateway, proxy, leader = lossy
    for user in ("ann", "bob"):
        leader.command("ACL", "SETUSER", user, "reset", "on", ">a", "~*", "+@all")
    with gateway.connect() as ann, gateway.connect() as bob, gateway.connect() as changed:
        ann.command("AUTH", "ann", "a")
        bob.pipeline([("AUTH", "bob", "a"), ("MULTI",), ("INCR", "n")])
        leader.command("ACL", "SETUSER", "ann", "resetpass", ">b")
        leader.command("ACL", "SETUSER", "bob", "-multi")
        gateway.command("GET", "n")  # its node knows the new rules then
        assert changed.pipeline([("AUTH", "bob", "a"), ("MULTI",), ("AUTH", "ann", "b")])[2] == "OK"
        proxy.cut()
        assert changed.read_until_closed() == b""
        assert [ann.command("ACL", "WHOAMI"), leader.command("GET", "n"), bob.command("EXEC")] == [b"ann", None, [1]]


def test_blocked_clients_miss_nothing(lossy):
    gateway, proxy, leader = lossy
    leader.command("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM")
    with gateway.connect() as worker, gateway.connect() as reader, gateway.connect() as consumer, gateway.connect() as leaver:
        worker.send("BLPOP", "jobs", 0)
        reader.send("XREAD", "BLOCK", 0, "STREAMS", "s", "$")
        consumer.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "s", ">")
        leaver.send("BLPOP", "left", 0)
        wait_until_blocked(proxy.node, 4)
        gateway.command("PING")
        proxy.loses_replies = True
        leader.command("EVAL", "redis.call('RPUSH', 'jobs', 1, 2) redis.call('RPUSH', 'left', 1, 2) redis.call('XADD', 's', '1-1', 'f', 'v')", 0)
        wait_until_blocked(proxy.node, 0)
        leaver.close()
        gateway.metric("ready")
        proxy.cut()
        assert worker.read_reply() == [b"jobs", b"1"]
        assert reader.read_reply() == consumer.read_reply() == [[b"s", [[b"1-1", [b"f", b"v"]]]]]
        wait_until(lambda: leader.command("LRANGE", "left", 0, -1) == [b"1", b"2"], 10, "the job to go back")
        assert leader.command("LRANGE", "jobs", 0, -1) == [b"2"]


def test_a_worker_that_polls_writes_nothing_and_loses_no_job(lossy):
    gateway, proxy, leader = lossy
    poll = ("BLPOP", "jobs", 0.7)

    def applied():
        return re.search(rb"applied_index:(\d+)", leader.command("RAFT", "STATUS"))[1]

    def writes_nothing():
        before = applied()
        return [worker.command(*poll) for _ in range(4)] == [None] * 4 and applied() == before
    with gateway.connect() as worker:
        assert any(writes_nothing() for _ in range(5))
        worker.send(*poll)
        wait_until_blocked(proxy.node, 1)
        gateway.command("PING")
        proxy.loses_replies = True
        leader.command("RPUSH", "jobs", 1, 2)
        wait_until_blocked(proxy.node, 0)
        proxy.cut()
        assert worker.read_reply() == [b"jobs", b"1"]
        assert leader.command("LRANGE", "jobs", 0, -1) == [b"2"]


def test_caches_are_flushed_and_subscribers_are_closed(lossy):
    gateway, proxy, leader = lossy
    with gateway.connect() as cache, gateway.connect() as old, gateway.connect() as listener, gateway.connect() as subscriber:
        cache.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k")])
        assert old.command("CLIENT", "TRACKING", "ON", "REDIRECT", listener.command("CLIENT", "ID")) == "OK"
        listener.command("SUBSCRIBE", "__redis__:invalidate")
        subscriber.command("SUBSCRIBE", "news")
        proxy.cut()
        assert [one.read_reply()[-1] for one in (cache, cache, listener, listener)] == [None] * 4
        old.command("GET", "k")
        leader.command("SET", "k", 1)
        assert [cache.read_reply()[-1], listener.read_reply()[-1], subscriber.read_until_closed()] == [[b"k"], [b"k"], b""]


def test_subscribers_are_kept(steady):
    leader = steady.wait_for_leader()
    with lossy_gateway(steady, leader) as (gateway, proxy), gateway.connect() as subscriber:
        subscriber.pipeline([("SUBSCRIBE", "a"), ("SUBSCRIBE", "b"), ("PSUBSCRIBE", "c*"), ("UNSUBSCRIBE", "a")])
        proxy.cut()
        assert subscriber.command("PING") == [b"pong", b""]
        assert [gateway.command("PUBLISH", channel, channel) for channel in "abc"] == [0, 1, 1]
        assert [subscriber.read_reply()[-1] for _ in "bc"] == [b"b", b"c"]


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


def test_sigterm_does_not_end_a_request_that_waits_at_the_node():
    with Cluster(1) as cluster, Gateway(cluster) as gateway, gateway.connect() as writer, cluster.node(1).connect() as operator:
        assert operator.command("CLIENT", "PAUSE", 60000, "WRITE") == "OK"
        writer.send("INCR", "n")
        wait_until(lambda: b"cmd=incr" in operator.command("CLIENT", "LIST"), 10, "the write")
        gateway.terminate()
        wait_until(lambda: "event=stopping" in gateway.log_text(), 10, "the signal")
        time.sleep(0.1)
        assert operator.command("CLIENT", "UNPAUSE") == "OK"
        assert [writer.read_until_closed(), gateway.wait_exit()] == [b":1\r\n", 0]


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


def test_pops_among_writes_keep_their_replies(lossy):
    gateway, proxy, leader = lossy
    requests = [("RPUSH", "q", "a", "b", "c"), ("BLPOP", "q", 0), ("BLPOP", "empty", 0.01), ("BLPOP", "q", 0), ("INCR", "n"), ("BLPOP", "late", 0),
                ("INCR", "n")]
    with gateway.connect() as client:
        proxy.loses_replies = True
        send_all(client, requests)
        wait_until(lambda: leader.command("LLEN", "q") == 2, 10, "the first pop")
        proxy.cut()
        assert [client.read_reply() for _ in range(5)] == [3, [b"q", b"a"], None, [b"q", b"b"], 1]
        assert leader.command("GET", "n") == b"1" and leader.command("RPUSH", "late", "x") == 1
        assert [client.read_reply(), client.read_reply(), client.command("LRANGE", "q", 0, -1)] == [[b"late", b"x"], 2, [b"c"]]


def test_the_job_of_a_pipeline_goes_back_if_its_worker_leaves(steady):
    leader = steady.wait_for_leader()
    leader.command("FLUSHALL")
    with lossy_gateway(steady, leader) as (gateway, _), gateway.connect() as worker, leader.connect() as other:
        assert worker.command("SELECT", 1) == other.command("SELECT", 1) == "OK"
        index, followers = leader.status()["last_index"], steady.followers()
        with frozen(followers[0]), frozen(followers[1]):
            send_all(worker, [("RPUSH", "q", "a", "b", "c", "d"), ("BLPOP", "q", 0), ("BLPOP", "q", 0), ("INCR", "n")])
            wait_until(lambda: leader.status()["last_index"] > index, 10, "the entry")
            time.sleep(0.1)
            worker.close()
            assert gateway.metric("ready") == 1  # by then it has also seen the worker leave
        wait_until(lambda: other.pipeline([("GET", "n"), ("LRANGE", "q", 0, -1)]) == [None, [b"a", b"b", b"c", b"d"]], 10, "the job to go back")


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


def test_a_gateway_that_stops_returns_a_job_and_runs_nothing_behind_its_pop(steady):
    leader = steady.wait_for_leader()
    leader.command("FLUSHALL")
    with lossy_gateway(steady, leader) as (gateway, _), gateway.connect() as worker:
        index, followers = leader.status()["last_index"], steady.followers()
        with frozen(followers[0]), frozen(followers[1]):
            send_all(worker, [("RPUSH", "q", "a", "b"), ("BLPOP", "q", 0), ("LPOP", "q")])
            wait_until(lambda: leader.status()["last_index"] > index, 10, "the entry")
            gateway.process.terminate()
            time.sleep(0.1)
        assert worker.read_until_closed() == b":2\r\n"
        worker.close()
        assert gateway.process.wait(10) == 0 and leader.command("LRANGE", "q", 0, -1) == [b"a", b"b"]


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
