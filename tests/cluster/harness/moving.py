"""moving.py: Redis servers, data and loads for the tests of import, export, diff and switch."""

import contextlib
import functools
import os
import re
import shlex
import socket
import struct
import subprocess
import tempfile
import threading
import time

import pytest

from kvcli import Started, kvcli
from kvd_cluster import REPOSITORY, Cluster, free_ports, spawn, wait_until
from resp import WITHOUT_TLS, Connection, ConnectionLost, ErrorReply, ReplyTimeout, encode_command

NEWER_REDIS = os.environ.get("KVD_TEST_NEWER_REDIS")
SOURCE = os.environ.get("KVD_TEST_SOURCE") or NEWER_REDIS or "redis-server"  # `make move-versions` names each in turn
LIBRARY = "#!lua name=shop\nredis.register_function('seven', function() return 7 end)"
FUTURE_MS = 4102444800000


@functools.cache
def version_of(program):
    """Valkey's own numbers go on from those of Redis."""
    return tuple(map(int, re.search(r"v=(\d+)\.(\d+)", subprocess.check_output([program, "--version"], text=True)).groups()))


def source_is_old():
    return version_of(SOURCE) < (7, 0)


def is_free(port):
    with contextlib.suppress(OSError, OverflowError), socket.create_server(("127.0.0.1", port)):
        return True
    return False


def needs_redis_7(what):
    return pytest.mark.skipif("KVD_TEST_SOURCE" in os.environ and source_is_old(), reason="Redis 6.0 has no " + what)


class Redis:
    def __init__(self, directory, lines, program):
        self.directory, self.program = directory, program
        self.port, bus_port = free_ports(2)
        self.is_old = version_of(program[0]) < (7, 0)
        while self.is_old and "cluster-enabled yes" in lines and not is_free(bus_port := self.port + 10000):
            self.port, = free_ports(1)
        self.bus_port, self.address = bus_port, "127.0.0.1:%d" % self.port
        self.url, self.config = "redis://" + self.address, os.path.join(directory, "redis.conf")
        WITHOUT_TLS.add(self.address)
        with open(self.config, "w") as file:
            file.write("\n".join(["port %d" % self.port, "bind 127.0.0.1", "dir " + directory, 'save ""', "repl-diskless-sync yes",
                                  "repl-diskless-sync-delay 0", *["cluster-port %d" % bus_port, "enable-debug-command yes"] * (not self.is_old), *lines, ""]))

    def start(self):
        self.process = spawn([*self.program[:1], self.config, *self.program[1:]], os.path.join(self.directory, "log"))

        def answers():
            with contextlib.suppress(ConnectionLost):
                return self.process.poll() is not None or not self.command("PING").startswith("LOADING")
        wait_until(answers, 60, "redis-server")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def connect(self):
        return Connection(self.address, 120)

    def command(self, *words):
        with self.connect() as connection:
            return connection.command(*words)

    def info(self, name):
        return re.search(r"^%s:(.*)\r" % name, self.command("INFO").decode(), re.MULTILINE).group(1)

    def save(self):
        assert self.command("SAVE") == "OK"
        return os.path.join(self.directory, "dump.rdb")


class Move(contextlib.ExitStack):
    def __init__(self, cluster, directory):
        super().__init__()
        self.cluster, self.directory = cluster, directory

    @property
    def kvd(self):
        return self.cluster.wait_for_leader()

    def redis(self, *lines, files=None, program=(SOURCE,)):
        server = Redis(tempfile.mkdtemp(dir=self.directory), lines, program)
        for name, content in (files or {}).items():
            self.file(content, os.path.join(server.directory, name))
        server.start()
        self.callback(server.kill)
        return server

    def replica(self, primary, *lines):
        server = self.redis("replicaof 127.0.0.1 %d" % primary.port, *lines, program=primary.program)
        wait_until(lambda: server.info("master_link_status") == "up", 30, "the replica")
        return server

    def shards(self, count, *lines, program=(SOURCE,)):
        """The first three have slots."""
        servers = [self.redis("cluster-enabled yes", *lines, program=program) for _ in range(count)]
        for i, server in enumerate(servers):
            server.command("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
            if i < 3:
                server.command("CLUSTER", "ADDSLOTS", *range(i * 16384 // 3, (i + 1) * 16384 // 3))
            for other in servers[:i]:
                server.command("CLUSTER", "MEET", "127.0.0.1", other.port, other.bus_port)
        wait_until(lambda: all(b"state:ok" in server.command("CLUSTER", "INFO") for server in servers), 30, "the shards")
        return servers

    def file(self, content, name="file"):
        path = os.path.join(self.directory, name)
        with open(path, "wb") as file:
            file.write(content)
        return path

    def run(self, *words, code=0, stdin=None):
        result = kvcli(self.cluster.nodes, *words, stdin=stdin, text=False)
        text = (result.stdout + result.stderr).decode(errors="replace")
        assert result.returncode == code, text
        return text

    def start(self, *words):
        return self.enter_context(Started(self.cluster.nodes, *words))

    def follow(self, *words, seconds=60):
        started = self.start(*words)
        wait_until(lambda: "Following" in started.text() or started.process.poll() is not None, seconds, "it follows")
        assert started.process.poll() is None, started.end()
        return started

    def switch(self, *words):
        """On a busy machine, the import may be over a second behind."""
        for _ in range(40):
            result = kvcli(self.cluster.nodes, "switch", *words)
            if "s behind" not in result.stderr:
                break
        assert result.returncode == 0, result

    def status(self):
        status = pairs(self.kvd.command("IMPORT", "STATUS"))
        return {**status, **pairs(status[b"positions"])}

    def empty(self):
        run_all(self.kvd, ["IMPORT END", "IMPORT BEGIN", "IMPORT END", "FLUSHALL", "FUNCTION FLUSH"])

    def expect_equal(self, server):
        assert contents(self.kvd) == contents(server)
        assert self.status()[b"errors"] == 0


@pytest.fixture(name="move")
def shared_move(shared_cluster, scratch):
    with Move(shared_cluster, scratch) as move:
        move.empty()
        yield move


@pytest.fixture(name="own")
def own_move(scratch):
    """With a cluster whose nodes may be killed."""
    with Cluster(3, {"election-timeout": "1s"}, plain=True) as cluster, Move(cluster, scratch) as move:
        cluster.wait_for_leader()
        yield move


FIXTURES = {"shared_move": shared_move, "own_move": own_move}


def pairs(words):
    return dict(zip(words[::2], words[1::2]))


def read(path):
    with open(path, "rb") as file:
        return file.read()


def run_all(server, commands):
    with server.connect() as client:
        replies = client.pipeline([line.split() if isinstance(line, str) else line for line in commands])
    assert not [reply for reply in replies if isinstance(reply, ErrorReply)]
    return replies


def rdb(records, head=b"REDIS0009"):
    return head + records + b"\xff" + bytes(8)


def aof(*lines):
    return b"".join(encode_command(*(line.split() if isinstance(line, str) else line)) for line in lines)


def with_checksum(value):
    total = 0
    for byte in value:
        total ^= byte
        for _ in range(8):
            total = total >> 1 ^ 0x95ac9329ac4bc9b5 * (total & 1)
    return value + struct.pack("<Q", total)


def sealed(value, version):
    return with_checksum(value + struct.pack("<H", version))


def string(value):
    return b"\x80" + struct.pack(">I", len(value)) + value


def fill(server, sizes=(3, 700)):
    commands = [["SET", b"\0\r\n\xff", b""], ["SET", "", "a" * 100], ["SET", "k" * 600, -5], ["PEXPIREAT", "k" * 600, FUTURE_MS], "PFADD hll a b",
                "XGROUP CREATE empty g $ MKSTREAM", "ZADD ends inf a -inf b 1e-300 c", "SADD numbers 1 70000"]
    commands += [["FUNCTION", "LOAD", LIBRARY]] * (not getattr(server, "is_old", False))
    for database, size in enumerate(sizes):
        members = ["m%d" % i for i in range(size)]
        scored = [word for i, member in enumerate(members) for word in (str(i / 7), member)]
        commands += [["SELECT", 2 * database], ["RPUSH", "list", *members], ["SADD", "set", *members], ["HSET", "hash", *scored],
                     ["ZADD", "zset", *scored], ["PEXPIREAT", "hash", FUTURE_MS], *(["XADD", "stream", i + 1, "f", i] for i in range(size)),
                     "XGROUP CREATE stream g 0", "XREADGROUP GROUP g ann COUNT 2 STREAMS stream >", ["XDEL", "stream", size]]
        if NEWER_REDIS:
            commands += [["HPEXPIREAT", "hash", FUTURE_MS - 5, "FIELDS", 1, "0.0"]] * (server.command("HTTL", "no", "FIELDS", 1, "f") == [-2])
    run_all(server, commands)


def stream_of(client, key):
    entries, groups = client.command("XRANGE", key, "-", "+"), map(pairs, client.command("XINFO", "GROUPS", key))
    return (entries, pairs(client.command("XINFO", "STREAM", key))[b"last-generated-id"],
            [(group[b"name"], group[b"last-delivered-id"],
              [row[:2] for row in client.command("XPENDING", key, group[b"name"], "-", "+", 10 ** 6)]) for group in groups])


def hash_of(client, key):
    fields = pairs(client.command("HGETALL", key))
    moments = client.command("HPEXPIRETIME", key, "FIELDS", len(fields), *fields)
    return fields, {field: ms for field, ms in zip(fields, moments) if isinstance(ms, int) and ms > 0}


def chunks_of(client, key):
    """The head of a Bloom filter, and its bitmaps."""
    replies = [client.command("BF.SCANDUMP", key, 0)]
    while replies[-1][0] != 0 and len(replies) < 1000:
        replies.append(client.command("BF.SCANDUMP", key, replies[-1][0]))
    return replies[0][1], b"".join(chunk for _, chunk in replies[1:])


class Moment(int):
    """Of a server without PEXPIRETIME. Its replicas get durations, so they are late by their lag."""

    __hash__ = None

    def __eq__(self, other):
        return abs(self - other) < 20000


def expiry_of(client, key):
    moment = client.command("PEXPIRETIME", key)
    if isinstance(moment, int):
        return moment
    left = client.command("PTTL", key)
    return left if left < 0 else Moment(time.time() * 1000 + left)


def contents(server):
    """By ordinary reads, so it does not depend on kvcli diff."""
    readers = {"string": lambda client, key: re.sub(b"(?s)^(HYLL....).{8}", br"\1", client.command("GET", key)), "hash": hash_of,
               "list": lambda client, key: client.command("LRANGE", key, 0, -1), "stream": stream_of,
               "ReJSON-RL": lambda client, key: client.command("JSON.GET", key), "MBbloom--": chunks_of,
               "set": lambda client, key: set(client.command("SMEMBERS", key)),
               "zset": lambda client, key: {a: float(b) for a, b in pairs(client.command("ZRANGE", key, 0, -1, "WITHSCORES")).items()}}
    found = {}
    with server.connect() as client:
        for database in re.findall(rb"db(\d+):", client.command("INFO", "keyspace")):
            client.command("SELECT", database)
            for key in client.command("KEYS", "*"):
                found[database, key] = readers[client.command("TYPE", key)](client, key), expiry_of(client, key)
    return found


class Load(threading.Thread):
    """Writes to `server`, which may change. `count` is the number of acknowledged INCRs of `counter`."""

    def __init__(self, server, tag=""):
        super().__init__()
        self.server, self.tag, self.count, self.counter, self.stopped = server, tag, 0, tag + "counter", threading.Event()
        server.command("XGROUP", "CREATE", tag + "jobs", "g", 0, "MKSTREAM")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join()

    def go_on(self):
        wanted = self.count + 30
        wait_until(lambda: self.count >= wanted, 30, "more writes")

    def write(self, client):
        if client.command("INCR", self.counter) == self.count + 1:
            self.count += 1
        limit = "" if getattr(self.server, "is_old", False) else "LIMIT 500"
        lines = ["RPUSH @queue #", "LTRIM @queue -200 -1", "MULTI", "HINCRBY @sums a 1", "SADD @pool # x#", "EXEC",
                 "EVAL redis.call('spop',KEYS[1])redis.call('incrbyfloat',KEYS[2],0.5) 2 @pool @half", "XADD @jobs MAXLEN ~ 100 %s * n #" % limit,
                 "XREADGROUP GROUP g w STREAMS @jobs >", "PUBLISH news #"]
        jobs = client.pipeline([line.replace("@", self.tag).replace("#", str(self.count)).split() for line in lines])[-2]
        if isinstance(jobs, list) and self.count % 5:
            client.command("XACK", self.tag + "jobs", "g", jobs[0][1][0][0])

    def run(self):
        deadline = time.monotonic() + 600
        while not self.stopped.wait(0.02) and time.monotonic() < deadline:
            server = self.server
            with contextlib.suppress(ConnectionLost, ReplyTimeout), server.connect() as client:
                while server is self.server and not self.stopped.wait(0.004):
                    self.write(client)


def follow_the_manual(move, old, point, after, seconds=60):
    """Runs its commands in order. `point` is the body of point-clients-at; after() gets each line."""
    script = move.file(b"#!/bin/sh\n" + point.encode(), "point-clients-at")
    os.chmod(script, 0o755)
    followers = []
    for line in re.findall(r"^    (\S.*)", read(os.path.join(REPOSITORY, "docs", "migrating.md")).decode(), re.MULTILINE):
        program, *words = shlex.split(line.replace("old:6379", old.address).replace("./point-clients-at", script)
                                      .replace("dump.rdb", os.path.join(move.directory, "dump.rdb")))
        began = time.monotonic()
        if program == "redis-cli":
            assert subprocess.check_output([program, *words]) == b"OK\n"
        elif words[0] in ("import", "export") and words[1] == old.url:
            followers.append(move.follow(*words, seconds=seconds))
        elif words[0] == "switch":
            move.switch(*words[1:])
            assert followers.pop().end()[0] == 0
        else:
            result = move.start(*words).end(seconds)
            assert result[0] == 0, result
        print("%5.1f s: %s" % (time.monotonic() - began, line))
        after(line)
        if "--back" in words:
            move.run("import", "--abort")
