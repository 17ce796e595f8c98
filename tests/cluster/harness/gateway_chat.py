"""gateway_chat.py: publishers and subscribers that know which message has to come next."""

import collections
import itertools
import threading
import time

from gateways import Clients
from kvd_cluster import wait_until

EVENTS = "__keyspace@0__:"


def ways_to_publish(name, n):
    """Lists of requests. The last one of each way has its messages up to n + 2."""
    publish = [("PUBLISH", "chat:" + name, n + i) for i in range(3)]
    script = ("EVAL", "for i = 0, 2 do redis.call('PUBLISH', ARGV[1], ARGV[2] + i) end", 0, "chat:" + name, n)
    return [[[one] for one in publish], [publish], [[("MULTI",), *publish, ("EXEC",)]], [[script]],
            [[publish[0], ("GET", "nothing"), ("MULTI",), publish[1], ("INCR", "writes"), ("EXEC",), publish[2]]]]


class Chat(Clients):
    """Each gateway has a publisher and two subscribers. Anything but the next message fails the `with` statement."""

    def __init__(self, gateways, pause_s=0.003):
        self.names, self.pause_s = ["p%d" % number for number in range(len(gateways))], pause_s
        self.acknowledged, self.heard, self.problems = dict.fromkeys(self.names, 0), [], []
        self.connections, self.threads, self.is_quiet, self.is_over = [], [], False, False
        for gateway, protocol in itertools.product(gateways, (2, 3)):
            connection = self.add(gateway, self.listen, collections.Counter())
            connection.command("HELLO", protocol)
            assert connection.command("PSUBSCRIBE", "chat:*")[0] == b"psubscribe"
            for channel in [prefix + name for name in self.names for prefix in ("chat:", EVENTS)]:
                assert connection.command("SUBSCRIBE", channel)[0] == b"subscribe"
        for gateway, name in zip(gateways, self.names):
            assert self.add(gateway, self.publish, name).command("CONFIG", "SET", "notify-keyspace-events", "K$") == "OK"

    def add(self, gateway, function, argument):
        def run():
            try:
                function(connection, argument)
            except Exception as error:
                self.problems += [] if self.is_over else [(function.__name__, error)]

        connection = gateway.connect(120)
        self.connections.append(connection)
        self.threads.append(threading.Thread(target=run, daemon=True))
        self.heard += [argument] if function == self.listen else []
        return connection

    def publish(self, connection, name):
        for number in itertools.takewhile(lambda _: not self.is_quiet, itertools.count()):
            ways = ways_to_publish(name, 3 * number + 1)
            for requests in [*ways[number % len(ways)], [("INCR", name)] * 3]:
                replies = connection.pipeline(requests)
                assert all(reply in ("OK", "QUEUED") for reply in replies if isinstance(reply, str)), replies
            self.acknowledged[name] = 3 * number + 3
            time.sleep(self.pause_s)

    def listen(self, connection, heard):
        while True:
            kind, *_, channel, text = connection.read_reply()
            heard[kind, channel] += 1
            assert text == (b"incrby" if channel.startswith(b"__") else b"%d" % heard[kind, channel]), (channel, text, dict(heard))

    def counts(self, name):
        """How far each subscription has come."""
        channel = b"chat:" + name.encode()
        return [heard[key] for heard in self.heard for key in ((b"message", channel), (b"pmessage", channel), (b"message", (EVENTS + name).encode()))]

    def go_on(self):
        before = dict(self.acknowledged)
        wait_until(lambda: self.problems or all(min(self.counts(name)) > before[name] + 15 for name in self.names), 40, "further messages")
        assert not self.problems, self.problems

    def finish(self):
        self.is_quiet = True
        for thread in self.threads[-len(self.names):]:
            thread.join()
        wait_until(lambda: self.problems or all(set(self.counts(name)) == {count} for name, count in self.acknowledged.items()),
                   20, "each acknowledged message, once")
        assert not self.problems, self.problems
