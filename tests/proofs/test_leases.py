"""With leader-reads lease, no read is stale through kills and freezes of the leader, and a crash costs little more time."""

import contextlib
import statistics
import threading
import time

from kvd_cluster import Cluster, rounds, wait_until
from resp import Connection, ConnectionLost, ReplyTimeout
from silent_leader import frozen


class Clients(contextlib.AbstractContextManager):
    """At each node one client raises a counter, and one reads it. A read must not be below what was acknowledged before it was sent."""

    def __init__(self, cluster):
        self.acknowledged, self.reads, self.stale, self.is_over = dict.fromkeys(cluster.nodes, 0), 0, [], False
        self.threads = [threading.Thread(target=self.run, args=(node, work)) for node in cluster.nodes for work in (self.write, self.read)]
        for thread in self.threads:
            thread.start()

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()

    def highest(self):
        return max(self.acknowledged.values())

    def write(self, node, connection):
        reply = connection.command("INCR", "n")
        self.acknowledged[node] = reply if isinstance(reply, int) else self.acknowledged[node]
        time.sleep(0.001)

    def read(self, node, connection):
        least, reply = self.highest(), connection.command("GET", "n")
        self.reads += isinstance(reply, bytes)
        if (reply is None or isinstance(reply, bytes)) and int(reply or 0) < least:
            self.stale.append((node.id, reply, least))
        time.sleep(0.001)

    def run(self, node, work):
        """A request that times out stays in the socket of a frozen node. So new connections bring newer ones there."""
        while not self.is_over:
            with contextlib.suppress(OSError, ConnectionLost, ReplyTimeout), Connection("%s:%d" % (node.host, node.plain_port), timeout=0.15) as connection:
                while not self.is_over:
                    work(node, connection)
            time.sleep(0.005)

    def await_write(self):
        """Writes that were in flight do not count."""
        wanted = self.highest() + 2 * len(self.acknowledged)
        wait_until(lambda: self.highest() > wanted, 30, "a write", interval=0.001)


def crash(cluster, clients):
    """Returns how long nothing was written."""
    leader = cluster.wait_for_leader()
    began = time.monotonic()
    leader.kill9()
    clients.await_write()
    took = time.monotonic() - began
    leader.start()
    cluster.wait_until_all_follow()
    time.sleep(0.3)  # a node that starts may have given the longest lease
    return took


def test_no_read_is_stale():
    with Cluster(settings={"leader-reads": "lease", "election-timeout": "200ms", "heartbeat-interval": "20ms"}, plain=True) as cluster:
        with Clients(cluster) as clients:
            for number in range(rounds(200)):
                clients.await_write()
                if number % 2:
                    crash(cluster, clients)
                    continue
                with frozen(cluster.wait_for_leader()):
                    clients.await_write()
                    time.sleep(0.16)
                cluster.wait_until_all_follow()
        print("%d reads, %d writes" % (clients.reads, clients.highest()))
        assert clients.stale == [] and clients.reads > 10 * rounds(200)


def test_a_crash_costs_at_most_50_ms_more():
    times = {"confirmed": [], "lease": []}
    with Cluster(plain=True) as cluster, Clients(cluster) as clients:
        for _ in range(rounds(20)):
            for setting, taken in times.items():
                clients.await_write()
                with Connection("127.0.0.1:%d" % cluster.wait_for_leader().plain_port) as connection:
                    assert connection.command("CONFIG", "SET", "leader-reads", setting) == "OK"
                time.sleep(0.1)
                taken.append(crash(cluster, clients))
    medians = {setting: statistics.median(taken) for setting, taken in times.items()}
    print(medians)
    assert medians["lease"] - medians["confirmed"] <= 0.05 and clients.stale == []
