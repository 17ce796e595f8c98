"""stand_ins.py: clients that behave on the wire as libraries do with their defaults, for the libraries that Debian lacks.

Each row of STAND_INS describes its library. A stand-in knows the operations of the programs in programs/.
"""

import collections
import concurrent.futures
import contextlib
import random
import socket
import threading
import time
import typing
from pathlib import Path

from kvd_cluster import wait_until
from resp import Connection, ConnectionLost, ErrorReply, encode_command

HEARTBEAT_S = 30
RECONNECT_S = 0.05
THINKING_S = 1  # inside a transaction that is not sent at once


class Habits(typing.NamedTuple):
    greeting: list = []         # it sends nothing else until these requests are answered
    timeout_s: float = None     # after this time, a call fails
    stays: bool = False         # the connection stays open after a timeout
    silence_s: float = None     # but it is closed when a request has waited so long
    shares: bool = False        # all callers use one connection, except for blocking pops
    repeats: int = 0            # so many times, it sends a failed call again
    replays: bool = False       # after a close, it sends all that had no reply on a new connection
    blocks: bool = True         # it can wait in a blocking pop
    transaction: str = "whole"  # "watched": after a WATCH. "piecemeal": it does not wait for QUEUED
    pool: int = 0               # Redisson's connections


def named(name):
    return [("CLIENT", "SETINFO", "LIB-NAME", name), ("CLIENT", "SETINFO", "LIB-VER", "1.0")]


STAND_INS = {
    "redis-py 8": Habits(named("redis-py"), 5, repeats=10),
    "Jedis": Habits(named("jedis"), 2),
    "node-redis 6": Habits(named("node-redis"), shares=True),
    "ioredis": Habits(named("ioredis"), shares=True, replays=True, transaction="watched"),
    "Bun, Vert.x, fred": Habits(shares=True),
    "Lettuce": Habits(named("Lettuce"), 60, stays=True, shares=True, replays=True, transaction="piecemeal"),
    "GLIDE": Habits(named("GlideJS"), 0.25, stays=True, shares=True),
    "redis-rs, async": Habits(named("redis-rs"), 0.5, stays=True, shares=True, blocks=False),
    "redis-rs, blocking": Habits(named("redis-rs")),
    "StackExchange.Redis": Habits(named("SE.Redis"), 5, stays=True, silence_s=20, shares=True, blocks=False),
    "Redisson": Habits([("PING",), ("PING",)], 3, stays=True, repeats=4, pool=24),
}


def timeout_of(habits, command):
    """A blocking pop gets its own time, and at least 500 ms more."""
    if habits.timeout_s and command[0] in ("BRPOP", b"BRPOP"):
        return float(command[-1]) + max(habits.timeout_s, 0.5)
    return habits.timeout_s


class Call(concurrent.futures.Future):
    def __init__(self, command):
        super().__init__()
        self.command, self.sent_at = command, None

    def end(self, reply):
        with contextlib.suppress(concurrent.futures.InvalidStateError):  # the caller has given up, so the reply is thrown away
            self.set_result(reply)


class Link:
    """A connection that is opened again when a call needs it."""

    def __init__(self, habits, port):
        self.habits, self.port = habits, port
        self.lock = threading.RLock()
        self.calls = collections.deque()
        self.connection, self.is_greeted = None, False

    def send(self, *commands):
        """Returns the call of the last command. If that is cancelled before the commands have left, none of them leaves."""
        calls = [Call(command) for command in commands]
        calls[-1].add_done_callback(lambda last: last.cancelled() and [call.cancel() for call in calls[:-1]])
        with self.lock:
            self.calls.extend(calls)
            if self.is_greeted:
                self.write(calls)
            elif not self.connection:
                self.open()
        return calls[-1]

    def write(self, calls):
        for call in calls:
            call.sent_at = time.monotonic()
        with contextlib.suppress(ConnectionLost):  # serve() sees that too
            self.connection.send_raw(b"".join(encode_command(*call.command) for call in calls))

    def open(self):
        self.connection = Connection("127.0.0.1:%d" % self.port, 3600)
        threading.Thread(target=self.serve, args=(self.connection,), daemon=True).start()

    def serve(self, connection):
        with connection, contextlib.suppress(ConnectionLost):
            for command in self.habits.greeting:
                if isinstance(connection.command(*command), ErrorReply):
                    raise ConnectionLost
            with self.lock:
                if self.connection is connection:
                    self.calls = collections.deque(call for call in self.calls if not call.cancelled())
                    self.is_greeted = True
                    self.write(self.calls)
            while True:
                reply = connection.read_reply()
                with self.lock:
                    if self.connection is connection:
                        self.calls.popleft().end(reply)
        time.sleep(RECONNECT_S)
        with self.lock:
            if self.connection is connection:
                self.close()

    def close(self):
        with self.lock:
            if self.connection:
                with contextlib.suppress(OSError):
                    self.connection.socket.shutdown(socket.SHUT_RDWR)
            self.connection, self.is_greeted = None, False
            if self.habits.replays:
                self.open()
            while self.calls and not self.habits.replays:
                self.calls.popleft().end(ErrorReply("CLOSED"))

    def wait(self, call):
        timeout_s = timeout_of(self.habits, call.command)
        with contextlib.suppress(TimeoutError):
            return call.result(timeout_s)
        if call.sent_at and not self.habits.stays:  # these time each reply, so the wait for the greeting does not count
            with contextlib.suppress(TimeoutError):
                return call.result(call.sent_at + timeout_s - time.monotonic())
        with self.lock:
            if not call.cancel():
                return call.result()
            is_silent = self.habits.silence_s and self.is_greeted and time.monotonic() > self.calls[0].sent_at + self.habits.silence_s
            if is_silent or not stays_after(self.habits, call.command):
                self.close()
        return ErrorReply("TIMEOUT")

    def call(self, *commands):
        return self.wait(self.send(*commands))


def stays_after(habits, command):
    """Redisson closes a connection whose blocking pop is overdue."""
    return habits.stays and not (habits.pool and command[0] in ("BRPOP", b"BRPOP"))


class StandIn:
    """One application. Its callers are threads."""

    def __init__(self, habits, port):
        self.habits = habits
        self.links = collections.defaultdict(lambda: Link(habits, port))
        self.shared = Link(habits, port)
        self.free = collections.deque(Link(habits, port) for _ in range(habits.pool))
        for link in self.free:
            link.open()
        if habits.pool:
            threading.Thread(target=self.beat, daemon=True).start()

    def beat(self):
        """Busy connections skip their PING."""
        wait_until(lambda: all(link.is_greeted for link in list(self.free)), 30, "the pool's connections")
        while True:
            time.sleep(HEARTBEAT_S)
            for link in list(self.free):
                if link.is_greeted and not link.calls:
                    link.send(("PING",))

    def own_link(self):
        return self.links[threading.get_ident()]

    def call(self, *commands):
        if self.habits.pool:
            return self.call_in_pool(commands)
        link = self.shared if self.habits.shares and commands[0][0] != "BRPOP" else self.own_link()
        for _ in range(self.habits.repeats + 1):
            if (reply := link.call(*commands)) not in ("TIMEOUT", "CLOSED"):
                break
        return reply

    def call_in_pool(self, commands):
        """It repeats any call that was refused. After a timeout, it repeats only scripts and batches."""
        for _ in range(self.habits.repeats + 1):
            link = self.free.pop()
            reply = link.call(*commands)
            code = reply.code if isinstance(reply, ErrorReply) else None
            (self.free.appendleft if code == "TIMEOUT" else self.free.append)(link)
            if code not in ("CLUSTERDOWN", "TRYAGAIN") and not (code == "TIMEOUT" and commands[0][0] in ("EVAL", "MULTI")):
                break
            time.sleep(random.uniform(0.5, 2))
        return reply

    def multi(self, first, second):
        commands = [("MULTI",), ("INCR", first), ("INCR", second), ("EXEC",)]
        if self.habits.transaction == "whole":
            return self.call(*commands)
        link, is_watched = self.own_link(), self.habits.transaction == "watched"
        if (reply := link.call(("WATCH", first) if is_watched else commands.pop(0))) != "OK":
            link.close()
            return reply
        if not is_watched:
            link.send(commands.pop(0))
        time.sleep(THINKING_S)
        return link.call(*commands)

    def ask(self, operation, *words):
        """As Program.ask(): the answer, or None after an error."""
        reply = {
            "get": lambda key: self.call(("GET", key)),
            "incr": lambda key: self.call(("INCR", key)),
            "multi": self.multi,
            "script": lambda path, key, argument: self.call(("EVAL", Path(path).read_text(), 1, key, argument)),
            "pop": lambda key: self.call(("RPOP", key)),
            "wait": lambda key: self.call(("BRPOP", key, 1)),
        }[operation](*words)
        if isinstance(reply, ErrorReply) or (operation == "multi" and reply is None):
            return None
        last = reply[-1] if isinstance(reply, list) else reply
        return last.decode() if isinstance(last, bytes) else str(last or "")
