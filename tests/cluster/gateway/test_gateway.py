"""`kvd gateway` without faults: its settings, its limits, and what nodes make of GATEWAY."""

import contextlib
import os
import signal
import socket
import struct
import subprocess
import time

import pytest

from gateways import Gateway
from http_port import ask, open_http_ports
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, kvd_binary, runs_under_sanitizer, wait_until
from resp import Connection, ConnectionLost, encode_command
from secured import SecuredCluster
from seeds import seeded_random


@pytest.fixture(scope="module")
def steady():
    with Cluster(3, STEADY, plain=True, configure=open_http_ports) as cluster:
        yield cluster


@pytest.mark.parametrize("sent", [
    b"SET k 'a b'\n\r\n\r\n*0\r\nGET k\r\nNOSUCH\r\nGET\r\nQUIT\r\nPING\r\n", b"PING\r\n*1\r\n:1\r\n", b"PING\r\n*2\r\n$3\r\nGET",
    b"CLIENT REPLY OFF\nSET k 1\nCLIENT REPLY ON\nCLIENT REPLY SKIP\nINCR k\nINCR k\n", b"SUBSCRIBE a b\nPING\nMULTI\nGET k\nRESET\nPING\n",
    b"EXEC\nMULTI\nMULTI\nSET k 1\nBLPOP l 0\nEXEC\nMULTI\nDISCARD\nMULTI\nEXEC 1\nPING\n", b"SELECT 0\nSET k 1\nINCR k\n",
    b"POST / HTTP/1.1\r\nPING\r\n"])
def test_it_answers_as_a_standalone_port_does(steady, sent):
    replies = []
    with Gateway(steady) as gateway:
        for address in (gateway.address, "127.0.0.1:%d" % steady.node(1).plain_port):
            with Connection(address) as connection:
                connection.send_raw(sent)
                connection.socket.shutdown(socket.SHUT_WR)
                replies.append(connection.read_until_closed())
    assert replies[0] == replies[1]


def test_a_client_that_hangs_up_gets_the_replies_behind_its_wait(steady):
    """Hanging up ends the wait, so the second follower may not have the write yet."""
    with Gateway(steady) as gateway, gateway.connect() as connection:
        connection.send_raw(b"SET k 1\nWAIT 3 10\nINCR k\n")
        connection.socket.shutdown(socket.SHUT_WR)
        assert connection.read_until_closed() in (b"+OK\r\n:1\r\n:2\r\n", b"+OK\r\n:2\r\n:2\r\n")


def test_a_client_that_reads_nothing_is_read_on_and_holds_up_nobody(steady, scratch):
    path, value = os.path.join(scratch, "kvd.sock"), b"x" * 10000
    with Gateway(steady, unixsocket=path) as gateway, Connection(path) as connection:
        assert os.stat(path).st_mode & 0o777 == 0o660
        connection.send_raw((encode_command("SET", "k", value) + encode_command("GET", "k")) * 3000)
        assert gateway.command("SET", "other", value * 100) == "OK"
        assert [connection.read_reply() for _ in range(6000)] == ["OK", value] * 3000
    assert not os.path.exists(path)


def test_its_memory_and_its_clients_are_limited(steady):
    with Gateway(steady, client_memory="8MiB", max_clients=2) as gateway, gateway.connect() as modest:
        for begin, more in ((b"*2\r\n$4\r\nECHO\r\n$400000000\r\n", b"x" * 100000), (b"", encode_command("ECHO", "x" * 100000))):
            wait_until(lambda: gateway.metric("clients") == 1, 10, "room")
            with gateway.connect() as greedy, gateway.connect() as third, contextlib.suppress(ConnectionLost):
                assert third.read_reply() == "ERR max number of clients reached"
                greedy.send_raw(begin + more * 1000)
        assert modest.command("PING") == "PONG" and gateway.metric("dropped_clients_total") == 2
        assert runs_under_sanitizer() or gateway.resident_bytes("VmHWM") < 48 << 20


def test_an_idle_gateway_is_small_and_writes_nothing_and_is_shown(steady):
    leader = steady.wait_for_leader()

    def is_quiet():
        before = leader.status()["last_index"]
        time.sleep(2.2)
        return leader.status()["last_index"] == before

    with Gateway(steady, name="shop-1") as gateway, gateway.connect() as connection:
        connection.command("SET", "k", 1)
        wait_until(is_quiet, 10, "a quiet log")
        assert runs_under_sanitizer() or gateway.resident_bytes() < 10 << 20
        assert "shop-1 at node %d" % leader.id in kvcli(steady.nodes, "status").stdout
        assert ask(steady.followers()[0], "/status.json").json()["gateways"] == [{"name": "shop-1", "node": leader.id}]
        gateway.kill9()
        wait_until(lambda: leader.status()["gateways"] == 0, 10, "the gateway to be gone")


def test_a_node_may_end_one_client_and_a_worker_that_leaves_takes_no_job(steady):
    with Gateway(steady) as gateway, gateway.connect() as one, gateway.connect() as other:
        assert one.command("CLIENT", "KILL", "ID", other.command("CLIENT", "ID")) == 1
        assert other.read_until_closed() == b""
        for number in range(1, 21):
            with gateway.connect() as worker:
                worker.send("BLPOP", "jobs", 0)
                worker.send("ECHO", "x" * (3 << 20 if number == 1 else 1))
                one.command("GET", "k")
            wait_until(lambda: number > 1 or gateway.metric("clients") == 1, 10, "the gateway to read up to the close")
            one.command("RPUSH", "jobs", number)
            wait_until(lambda: one.command("LPOP", "jobs"), 10, "the job")
        assert gateway.metric("failovers_total") == 0


def test_reads_between_writes_need_no_commits_of_their_own(steady):
    leader = steady.wait_for_leader()
    with Gateway(steady) as gateway, gateway.connect() as connection:
        before = leader.status()["last_index"]
        replies = connection.pipeline([("HINCRBY", "h", "f", 1), ("HVALS", "h")] * 200)
        assert replies[1::2] == [[b"%d" % number] for number in range(1, 201)]
        assert leader.status()["last_index"] - before < 20


def test_it_may_start_before_the_cluster_has_formed():
    with Cluster(start=False) as cluster:
        cluster.node(1).start()
        with Gateway(cluster, waits=False) as gateway:
            wait_until(lambda: "not formed" in gateway.log_text() or cluster.node(1).status(), 20, "the node")
            assert cluster.node(1).command("GATEWAY", "NODES").code == "CLUSTERDOWN"
            for node in cluster.nodes[1:]:
                node.start()
            assert gateway.command("INCR", "n") == 1


def attach(node, secret):
    connection = node.connect()
    assert connection.command("GATEWAY", "ATTACH", 1, secret, 1, "test") == "OK"
    assert connection.read_exactly(16)[:8] == struct.pack("<IHH", 8, 0, 11)  # attached, and nothing was kept
    return connection


def frame(kind, lane, body=b""):
    return struct.pack("<IHH", len(body), lane, kind) + body


def test_gateway_tells_nothing_to_strangers(steady):
    leader = steady.wait_for_leader()
    leader.command("ACL", "SETUSER", "application", "on", "nopass", "~*", "+@all", "-@admin")
    leader.command("CONFIG", "SET", "slowlog-log-slower-than", 0)
    with Gateway(steady) as gateway, leader.connect() as connection, leader.connect() as monitor:
        monitor.command("MONITOR")
        gateway.command("SET", "k", "private", "GET")
        attach(leader, "s" * 32).close()
        assert b"s" * 32 not in monitor.read_for(0.2) + repr(leader.command("SLOWLOG", "GET", 100)).encode() + leader.log_text().encode()
        for words in ((2, "s" * 32, 1, "n"), (1, "short", 1, "n"), (1, "s" * 32, -1, "n"), (1, "s" * 32, 0, "n"),
                      (1, "s" * 32, 1, "<b>"), (1,)):
            assert connection.command("GATEWAY", "ATTACH", *words).code == "ERR"
        assert gateway.command("GATEWAY", "ATTACH", 1, "s" * 32, 2, "n").code == "ERR"
        connection.command("AUTH", "application", "")
        assert {connection.command("GATEWAY", *words).code for words in (["NODES"], ["ATTACH", 1, "s" * 32, 2, "n"])} == {"NOPERM"}


def test_nodes_survive_rubbish_in_frames(steady):
    choose = seeded_random()
    lines = (b"INCR n,GET n,MULTI,EXEC,WATCH n,BLPOP l 0.01,RPUSH l 1,XREAD BLOCK 5 STREAMS s $,EVAL return 0,PUBLISH a b,SUBSCRIBE a,QUIT,"
             b"DBSIZE,SELECT 1,*2,$3,HELLO 3,MONITOR,RAFT BACKUP,WAIT 1 1,KEYS *,AUTH x").split(b",")

    def any_frames(lane):
        data = b"".join(line + b"\r\n" for line in choose.choices(lines, k=6))
        watched = struct.pack("<HBB", 1, choose.randrange(256), 0) + b"n" + choose.randbytes(8) + choose.choice([b"\xff" * 4, b"\xfe\xff\xff\xff", b"1"])
        flight = struct.pack("<QIIHHI", choose.randrange(3), len(data), choose.choice([6, 6, 0, 9]), choose.randrange(9), choose.randrange(3), 0)
        return (frame(3, lane, choose.randbytes(8) + choose.choice([b"", watched])) + frame(4, lane, flight) + frame(1, lane, data)
                + frame(choose.choice([2, 5, 6, 7, 7, 7, 8, choose.randrange(16)]), lane, choose.randbytes(choose.randrange(4, 40))))

    for _ in range(100):
        with attach(choose.choice(steady.nodes), choose.randbytes(32)) as connection, contextlib.suppress(ConnectionLost):
            connection.send(b"".join(any_frames(lane) for lane in choose.sample(range(65536), 10)))
            connection.read_for(0.01)
            connection.send_raw(choose.randbytes(30))
    steady.wait_until_equal()


def test_timeout_closes_an_idle_client_but_no_slow_sender():
    with Cluster(1, {"timeout": 1}) as cluster, Gateway(cluster) as gateway, gateway.connect() as idle, gateway.connect() as slow:
        assert [idle.command("PING"), slow.command("PING")] == ["PONG", "PONG"]
        for byte in encode_command("SET", "k", "v"):
            slow.send_raw(bytes([byte]))
            time.sleep(0.1)
        assert slow.read_reply() == "OK"
        assert idle.read_until_closed() == b""


def test_a_password_file_that_is_gone_is_named_in_the_log(scratch):
    path = os.path.join(scratch, "password")
    with open(path, "w") as file:
        file.write("any\n")
    with Cluster(1) as cluster, Gateway(cluster, user="default", password_file=path) as gateway:
        os.unlink(path)
        gateway.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "password-not-loaded" in gateway.log_text(), 10, "the warning")
        assert path in gateway.log_text() and gateway.command("PING") == "PONG"


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP], ids=lambda number: number.name)
def test_more_signals_while_it_stops_do_not_change_its_exit_code(number):
    with Cluster(1) as cluster, Gateway(cluster) as gateway:
        gateway.process.terminate()
        deadline = time.monotonic() + 30
        while gateway.process.poll() is None and time.monotonic() < deadline:
            gateway.process.send_signal(number)
        assert gateway.process.returncode == 0


def test_its_log_says_why_it_cannot_attach_and_it_lends_nobody_its_login(scratch):
    path = os.path.join(scratch, "password")
    with open(path, "wb") as file:
        file.write("\ufeffopen sesame\r\n".encode())
    with SecuredCluster(size=1) as cluster:
        tls = {"tls_nodes": "yes", "tls_ca_cert_file": cluster.authority.file}
        for settings, cause in (({}, "TLS"), (tls, "asks for a login"), ({**tls, "tls_node_name": "other"}, "another name"),
                                ({**tls, "user": "application", "password_file": path}, "NOPERM")):
            with Gateway(cluster, waits=False, **settings) as gateway:
                wait_until(lambda cause=cause: cause in gateway.log_text(), 10, cause)
        with Gateway(cluster, user="operator", password_file=path, **tls) as gateway:
            assert gateway.command("GET", "k").code == "NOAUTH"
            with gateway.connect() as stranger, gateway.connect() as user:
                stranger.send_raw(b"*1\r\n$100000000\r\n")
                assert "unauthenticated bulk length" in stranger.read_reply()
                assert user.pipeline([("AUTH", "operator", "open sesame"), ("SET", "k", "x" * 100000)]) == ["OK", "OK"]


@pytest.mark.parametrize("flags, variables, code, text", [
    (["--nodes", "[a, b:7001]"], {"KVD_ID": "1", "KVD_GATEWAY_OUTAGE_TIMEOUT": "30s"}, 0, "outage-timeout = 30s"),
    (["--node", "a"], {}, 2, 'Did you mean "nodes"'), ([], {"KVD_GATEWAY_NODE": "a"}, 2, "KVD_GATEWAY_NODES"),
    (["--nodes", "redis://a:1"], {}, 2, "is no address"), (["--tls-nodes", "yes"], {}, 2, "needs tls-ca-cert-file"),
    (["--node-timeout", "100s"], {}, 0, "# outage-timeout is not set"),
    (["--library-timeouts", "raised"], {}, 0, "library-timeouts = raised"),
    (["--node-timeout", "3s", "--outage-timeout", "2s"], {}, 2, "longer than outage-timeout"),
    (["--name", "a b"], {}, 2, "letters"), (["--password-file", "/nowhere"], {}, 2, "cannot be read")])
def test_settings(flags, variables, code, text):
    ended = subprocess.run([kvd_binary(), "gateway", "--check-config", *flags], env=variables, capture_output=True, text=True, timeout=30, check=False)
    assert ended.returncode == code and text in ended.stdout + ended.stderr
