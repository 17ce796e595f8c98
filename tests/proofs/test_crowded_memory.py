"""All that multiplies a write, at once, beside clients that stop reading. The leader has twice the memory of the others, and all
have default settings. No process ends by itself, and each starts again after a kill at any moment.

KVD_TEST_SECONDS: for how long, with each size.
"""

import contextlib
import itertools
import os
import random
import threading
import time
from collections import Counter

import pytest
from control_groups import Limits
from gateways import Gateway
from kvd_cluster import Cluster
from resp import Connection, ConnectionLost, ErrorReply, ReplyTimeout, encode_command

SECONDS = int(os.environ.get("KVD_TEST_SECONDS", "120"))
MB, GROUPS, FEEDS = 1000 * 1000, 40, 64


class Crowd(contextlib.AbstractContextManager):
    """Each client repeats its part, at any port, and connects again whenever it has to."""

    def __init__(self, addresses):
        self.addresses, self.counts, self.is_over, self.threads = addresses, Counter(), threading.Event(), []

    def add(self, name, count, part, pause_s=0.0):
        for number in range(count):
            self.threads.append(threading.Thread(target=self.repeat, args=(name, number, part, pause_s), daemon=True))
            self.threads[-1].start()

    def repeat(self, name, number, part, pause_s):
        while not self.is_over.wait(0.2):
            try:
                with Connection(random.choice(self.addresses), 20) as connection:
                    for _ in itertools.takewhile(lambda _: not self.is_over.wait(pause_s), range(20)):
                        reply = part(connection, number)
                        self.counts[name, reply.code if isinstance(reply, ErrorReply) else "nil" if reply is None else "ok"] += 1
            except (ConnectionLost, ReplyTimeout, OSError):
                self.counts[name, "lost"] += 1

    def stop_reading(self, *commands):
        def part(connection, _):
            connection.send_raw(b"".join(encode_command(*command) for command in commands))
            self.is_over.wait(10)
            raise ConnectionLost()
        return part

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()


def listen(*command):
    def part(connection, _):
        connection.command("HELLO", 3)
        connection.send(*command)
        return [len(connection.read_reply()) for _ in range(100)]
    return part


def add_clients(crowd, value, keys_count):
    pairs = [word for number in range(keys_count) for word in ("fed:%d" % number, bytes(16000))]
    names = [word for number in range(5000) for word in ("tracked:%0100d" % number, 1)]
    crowd.add("consumer", GROUPS, lambda c, n: c.command("XREADGROUP", "GROUP", n, "c", "COUNT", 1, "NOACK", "BLOCK", 5000, "STREAMS", "s", ">"))
    crowd.add("reader of the stream", 10, lambda c, _: c.command("XREAD", "BLOCK", 5000, "STREAMS", "s", "$"))
    crowd.add("XADD", 1, lambda c, _: c.command("XADD", "s", "MAXLEN", 2, "*", "f", value), 4)
    crowd.add("MSET with feeds", 1, lambda c, _: c.command("MSET", *pairs[:random.choice((2, 20, len(pairs)))]), 2)
    crowd.add("MSET with listeners", 1, lambda c, _: c.command("MSET", *names), 2)
    crowd.add("producer", 2, lambda c, _: c.pipeline([("LPUSH", "jobs", value), ("LTRIM", "jobs", 0, 10)])[0], 2)
    crowd.add("worker", 6, lambda c, _: c.command("BRPOP", "jobs", 2))
    crowd.add("publisher", 1, lambda c, _: c.command("PUBLISH", "news", value), 2)
    crowd.add("ONCE", 1, lambda c, _: c.command("ONCE", random.random(), 1, "SET", "large", value, "GET"), 3)
    crowd.add("reader", 10, lambda c, _: c.command("GET", "large"), 2)
    crowd.add("subscriber", 3, listen("PSUBSCRIBE", "*"))
    crowd.add("tracker", 3, listen("CLIENT", "TRACKING", "ON", "BCAST"))
    crowd.add("stuck worker", 6, crowd.stop_reading(("BRPOP", "jobs", 0)))
    crowd.add("stuck subscriber", 6, crowd.stop_reading(("PSUBSCRIBE", "*")))
    crowd.add("stuck tracker", 6, crowd.stop_reading(("HELLO", 3), ("CLIENT", "TRACKING", "ON", "BCAST")))
    crowd.add("stuck reader", 6, crowd.stop_reading(*[("GET", "large")] * 10))
    crowd.add("open transaction", 4, crowd.stop_reading(("MULTI",), ("SET", "never", value)))
    crowd.add("counter", 3, lambda c, _: c.command("INCR", "counter"), 0.1)


def set_up(node):
    commands = [("CONFIG", "SET", "notify-keyspace-events", "KEA")]
    commands += [("XGROUP", "CREATE", "s", number, "$", "MKSTREAM") for number in range(GROUPS)]
    commands += [("FEED", "CREATE", "feed%d" % number, "PREFIX", "fed:", "MAXLEN", 200, "VALUES") for number in range(FEEDS)]
    with node.connect() as connection:
        assert connection.pipeline(commands) == ["OK"] * len(commands)


@pytest.mark.seconds(3600)
@pytest.mark.parametrize("mib, value_bytes, keys_count", [(256, 7 * MB, 500), (2048, 30 * MB, 2500)])
def test_no_crowd_ends_a_process(mib, value_bytes, keys_count):
    def configure(cluster):
        cluster.node(1).settings["leader-priority"] = 1
        for node in cluster.nodes:
            limits.limit_memory(node, mib * 2 if node.id == 1 else mib)

    with Limits() as limits, Cluster(3, plain=True, configure=configure) as cluster:
        set_up(cluster.wait_for_leader())
        gateway = Gateway(cluster)
        limits.limit_memory(gateway, mib)
        processes, most = [*cluster.nodes, gateway], Counter()
        with gateway, Crowd([node.settings["plain-listen"] for node in cluster.nodes] + [gateway.address]) as crowd:
            add_clients(crowd, bytes(value_bytes), keys_count)
            for victim in itertools.islice(itertools.cycle(processes), SECONDS // 15):
                end = time.monotonic() + random.uniform(10, 20)
                while time.monotonic() < end:
                    for number, process in enumerate(processes):
                        assert process.running, "%s has ended" % process.log_path
                        most[number] = max(most[number], process.anonymous_bytes() >> 20)
                    time.sleep(0.02)
                victim.kill9()
                victim.start()
                print("at most %s MiB so far: nodes 1 to 3, and the gateway" % list(most.values()), flush=True)
            time.sleep(5)
        print(*("%s: %d %s" % (name, count, how) for (name, how), count in sorted(crowd.counts.items())), sep="\n")
        cluster.wait_until_equal(300)
        assert all(node.running for node in cluster.nodes)
        assert int(cluster.wait_for_leader().command("GET", "counter")) >= crowd.counts["counter", "ok"] > 0
        assert all(crowd.counts[name, "ok"] > 0 for name in ("consumer", "XADD", "MSET with feeds", "worker", "reader"))
