"""Scripts that would hold up or bring down a server: their client gets an error, the others go on, and nothing of it stays."""

import select
import threading

import pytest

from kvd_cluster import PATIENCE, Cluster, free_ports, release_ports
from resp import Connection, ErrorReply, encode_command

ENDLESS = "while true do end"
STOPPED = {
    "loop in pcall": "while true do pcall(function() while true do end end) end",
    "loop in a coroutine": "return coroutine.wrap(function() while true do end end)()",
    "loop in an error handler": "return xpcall(error, function() while true do end end)",
    "pattern": "return string.find(string.rep('a', 40), string.rep('a?', 40) .. string.rep('a', 40) .. 'b')",
    "slow commands": "while true do redis.pcall('BITCOUNT', 'large') end",
    "large writes": "while true do redis.pcall('SET', 'bad', string.rep('x', 8e6)) end",
}
FAILED = {
    "memory": "local t = {} while true do t[#t + 1] = string.rep('x', 1e6) end",
    "string.rep": "return string.rep('x', 1e9)",
    "recursion": "local function f() return 1 + f() end return f()",
    "recursion in C": "local f f = function() return string.gsub('a', 'a', f) end return f()",
    "large reply": "local x = string.rep('x', 3e7) return {x, x, x, x, x, x}",
    "nested reply": "local t = {} for i = 1, 40 do t = {t, t} end return t",
}


@pytest.fixture(scope="module")
def cluster():
    ports = free_ports(3)

    def configure(cluster):
        for node, port in zip(cluster.nodes, ports):
            node.settings["plain-listen"] = "127.0.0.1:%d" % port
            node.settings.update({"script-timeout": "300ms", "request-memory": "4GiB"})

    with Cluster(configure=configure) as cluster:
        cluster.wait_for_leader().command("SET", "large", b"x" * 8000000)
        yield cluster
    release_ports(ports)


def connect(node):
    return Connection(node.settings["plain-listen"], 30 * PATIENCE)


def test_a_bad_script_leaves_nothing_behind(cluster):
    """Each is sent to another node than the one before, and one is sent within a transaction, too."""
    leader = cluster.wait_for_leader()
    with connect(leader) as here, connect(cluster.followers()[0]) as there:
        for number, (name, script) in enumerate({**STOPPED, **FAILED}.items()):
            connection = (here, there)[number % 2]
            if name in STOPPED:
                script = "redis.call('SET', 'bad', 1) " + script
            reply = connection.command("EVAL", script, 0)
            assert isinstance(reply, ErrorReply), "%s: %.100r" % (name, reply)
            assert connection.command("EXISTS", "bad") == 0, name
            if name == "slow commands":
                for request in (("MULTI",), ("SET", "bad", 1), ("EVAL", script, 0)):
                    connection.command(*request)
                assert isinstance(connection.command("EXEC"), ErrorReply), name
                assert connection.command("EXISTS", "bad") == 0, name
        assert here.command("STRLEN", "large") == 8000000
    assert cluster.find_leader() is leader


def test_a_string_of_hundreds_of_megabytes_holds_up_nobody(cluster):
    leader = cluster.wait_for_leader()
    with connect(leader) as script, connect(leader) as other:
        assert other.command("CONFIG", "SET", "script-timeout", "60s") == "OK"
        script.send_raw(encode_command("EVAL", "return #string.rep('x', 2e8)", 0))
        answered = 0
        while not select.select([script.socket], [], [], 0)[0]:
            answered += other.command("PING") == "PONG"
        assert other.command("CONFIG", "SET", "script-timeout", "300ms") == "OK"
        assert answered > 10 and script.read_reply()


def test_many_clients_with_endless_scripts_do_not_stop_the_others(cluster):
    leader = cluster.wait_for_leader()
    errors = []

    def send(node):
        with connect(node) as connection:
            errors.append(connection.command("EVAL", ENDLESS, 0))

    threads = [threading.Thread(target=send, args=(node,)) for node in cluster.nodes * 3]
    written = 0
    with connect(cluster.followers()[0]) as other:
        for thread in threads:
            thread.start()
        while any(thread.is_alive() for thread in threads):
            assert other.command("INCR", "written") == written + 1
            written += 1
    assert written > 10
    assert len(errors) == len(threads) and all(isinstance(error, ErrorReply) for error in errors), errors
    assert cluster.find_leader() is leader
