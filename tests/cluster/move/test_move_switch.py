"""kvcli switch never lets both servers take writes; kvcli import --check tells beforehand what will not fit."""

import contextlib
import select
import signal
import socket

import pytest

from kvd_cluster import wait_until
from moving import FIXTURES, LIBRARY, Load, needs_redis_7, run_all, source_is_old

globals().update(FIXTURES)


def is_open(redis):
    return redis.command("CONFIG", "GET", "min-replicas-to-write")[1] == b"0"


def test_the_source_stays_closed(move):
    old = move.redis("min-replicas-max-lag 0")
    replica = move.replica(old)
    move.follow("import", old.url)
    with Load(old) as load, old.connect() as waiter:
        waiter.send("SUBSCRIBE", "nothing")
        load.go_on()
        assert "--then has failed" in move.run("switch", old.url, "--anyway", "--then", "false", code=1)
        waiter.read_until_closed()
    assert move.kvd.command("GET", "counter") == b"%d" % load.count
    old.kill()
    replica.command("REPLICAOF", "NO", "ONE")
    old.start()
    assert old.command("SET", "a", 1).code == replica.command("SET", "a", 1).code == "NOREPLICAS"
    assert "is done" in move.run("switch", old.url, "--abort", code=1)


@contextlib.contextmanager
def switch_until(move, old, count):
    """Runs a switch through a proxy, which holds its count-th write to kvd back. Yields kvcli and that request, or None."""
    with socket.create_server(("127.0.0.1", 0)) as listener, contextlib.ExitStack() as sockets:
        started, peers, held = move.start("-c", "127.0.0.1:%d" % listener.getsockname()[1], "switch", old.url, "--anyway"), {}, None
        leader = move.kvd
        while held is None and started.process.poll() is None:
            for ready in select.select([listener, *peers], [], [], 0.02)[0][:1]:
                if ready is listener:
                    ends = [sockets.enter_context(end) for end in (listener.accept()[0], socket.create_connection((leader.host, leader.client_port)))]
                    peers.update([ends, ends[::-1]])
                elif not (data := ready.recv(1 << 16)):
                    del peers[peers.pop(ready)]
                elif (count := count - (b"\nSTEP\r" in data or b"\nEND\r" in data)) == 0:
                    held = data
                else:
                    peers[ready].sendall(data)
        yield started, held


@pytest.mark.without_tls
@pytest.mark.parametrize("fate", ["arrives", "arrives after --abort", "is lost"])
def test_a_switch_is_killed_at_each_step(move, fate):
    def deliver():
        with move.kvd.connect() as client:
            client.send_raw(held)
            client.read_reply()

    last = 5 + source_is_old()  # its user is noted too
    for count in range(1, last + 1):
        move.empty()
        old = move.redis()
        importer = move.follow("import", old.url)
        with Load(old) as load:
            with switch_until(move, old, count) as (started, held):
                started.process.kill()
            assert (b"END" in held) == (count == last)
            if "--abort" in fate:
                move.run("switch", old.url, "--abort")
                load.go_on()
            if "arrives" in fate:
                deliver()
            assert not (is_open(old) and move.status()[b"state"] == b"closed")
            move.switch(old.url)
        assert int(move.kvd.command("GET", "counter") or 0) == load.count and not is_open(old)
        assert importer.end()[0] == 0


@pytest.mark.without_tls
def test_redis_is_opened_again_if_kvd_dies(own):
    old = own.redis()
    own.follow("import", old.url)
    with switch_until(own, old, 4 + old.is_old) as (started, _):
        assert not is_open(old) and "unfinished" in own.run("import", "--abort", code=1)
        for node in own.cluster.nodes:
            node.kill9()
    assert "Nothing was switched" in started.end()[1] and old.command("SET", "a", 1) == "OK"


def test_a_switch_is_refused(move):
    old = move.redis()
    assert "does not follow" in move.run("switch", old.url, code=1)
    started = move.follow("import", old.url)
    assert "does not follow" in move.run("switch", move.redis().url, code=1)
    started.process.send_signal(signal.SIGSTOP)
    run_all(old, ["CONFIG SET proto-max-bulk-len 1gb", ["SETRANGE", "bits", 2 ** 29, 1], "DEL bits"])
    assert "behind" in move.run("switch", old.url, code=1)
    started.process.send_signal(signal.SIGCONT)
    wait_until(lambda: "Failed in kvd: setrange bits" in started.text(), 30, "the error")
    assert "setrange bits" in move.run("switch", old.url, code=1)
    with Load(old):
        assert "still writes" in move.run("switch", old.url, "--anyway", "--writers-stopped", code=1)
    assert is_open(old) and move.status()[b"state"] == b"following"
    move.run("import", "--abort")
    assert started.end()[0] == 1


@needs_redis_7("functions")
def test_the_check_finds_each_kind_and_changes_nothing(move):
    old = move.redis("maxmemory-policy allkeys-lru", "notify-keyspace-events Ex", "user shop on >hush +get", "user odd on +select|0")
    run_all(old, ["SET a 1", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0", ["HSET", "wide", "f", bytes(65 << 20)], ["FUNCTION", "LOAD", LIBRARY]])
    move.file(b'rename-command FLUSHALL ""\r\nrequirepass "hush"\r\ntls-port 1\r\nuser series on +ts.get\r\n', "more.conf")
    config = move.file("\ufeffinclude mor*.conf\n".encode("utf-16-le"), "redis.conf")
    text = move.run("import", "--check", old.url, "--config", config, "--spool", "/proc", code=1)
    for finding in ("Will fail: a server that evicts", '"wide"', "renamed", "a password", "tls-plain-listen", "notify-keyspace-events xE",
                    "Will fail: ACL rules", '"shop"', "room for the spool", "writes a second", "Not checked: options"):
        assert finding in text
    assert "hush" not in text and "libraries" not in text
    assert run_all(move.kvd, ["ACL USERS", "FUNCTION LIST", "DBSIZE"]) == [[b"default"], [], 0]


def test_the_check_of_a_server_with_modules(move):
    """A mock, because Redis here has no modules, and the same clock."""
    info = b"# Stats\r\ncmdstat_ts.add:calls=7,\r\ncmdstat_psync:calls=1,\r\n"
    library = b"*1\r\n*4\r\n+library_name\r\n+old\r\n+library_code\r\n+#!js name=old\r\n"
    with socket.create_server(("127.0.0.1", 0)) as listener:
        started = move.start("import", "--check", "redis://127.0.0.1:%d" % listener.getsockname()[1])
        for _ in range(2):
            with listener.accept()[0] as client:
                while request := client.recv(1000):
                    client.sendall(b"$%d\r\n%s\r\n" % (len(info), info) if b"INFO" in request else library if b"FUNCTION" in request
                                   else b"*2\r\n+5\r\n+0\r\n" if b"TIME" in request else b"-ERR no\r\n")
    code, text, _ = started.end()
    assert code == 1 and '"ts.add": 7 calls' in text and "psync" not in text and "libraries that kvd refuses" in text and "ACL LIST" in text
    assert "Differs: clocks" in text


@pytest.mark.parametrize("line, said", [
    ("import", "needs a file"), ("switch dump.rdb", "needs a server"), ("import redis://127.0.0.1:1 --replace", "RDB file"),
    ("import redis://127.0.0.1:1/3", "all databases"), ("import http://127.0.0.1:1", "begins with"), ("export x --for mysql", "redis-6"),
    ("-n 3 import x", "all databases"), ("import redis://KVD", "is kvd")])
@pytest.mark.without_tls
def test_wrong_use(move, line, said):
    assert said in move.run(*line.replace("KVD", move.kvd.address).split(), code=2)
