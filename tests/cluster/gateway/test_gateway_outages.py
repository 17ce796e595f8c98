"""With default settings, the commands of a real library wait through an outage."""

import threading
import time

import redis

from gateways import Gateway
from kvd_cluster import Cluster, rounds, wait_until


def test_counters_of_redis_py_are_exact():
    def count(client, number):
        while not is_over.is_set():
            replies[number].append(client.incr("count:%d" % (number % 2)))

    with Cluster() as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        client = redis.Redis(gateway.host, gateway.client_port)
        is_over, replies = threading.Event(), [[] for _ in range(8)]
        threads = [threading.Thread(target=count, args=(client, number), daemon=True) for number in range(len(replies))]
        for thread in threads:
            thread.start()
        for _ in range(rounds(1)):
            before = [len(own) for own in replies]
            wait_until(lambda: all(len(own) > old + 10 for own, old in zip(replies, before)), 30, "the counters")
            for node in cluster.nodes:
                node.kill9()
            time.sleep(3.5)
            assert gateway.metric("ready") == 0
            cluster.restart_all()
        is_over.set()
        for thread in threads:
            thread.join(30)
        for key in (0, 1):
            assert sorted(sum(replies[key::2], [])) == list(range(1, int(client.get("count:%d" % key)) + 1))
        assert gateway.metric("unknown_total") == gateway.metric("refused_total") == 0


def test_a_pop_of_glide_is_overdue_unless_its_timeout_was_raised():
    with Cluster(1) as cluster, Gateway(cluster, outage_timeout=None) as plain, plain.connect() as hasty, \
            Gateway(cluster, outage_timeout=None, library_timeouts="raised") as raised, raised.connect() as patient:
        for connection in (hasty, patient):
            assert connection.command("CLIENT", "SETINFO", "LIB-NAME", "GlideJS") == "OK"
        assert hasty.command("RPUSH", "jobs", "a", "b") == 2
        cluster.nodes[0].kill9()
        wait_until(lambda: plain.metric("ready") == raised.metric("ready") == 0, 30, "the outage")
        patient.send("LPOP", "jobs")
        refusal = hasty.command("LPOP", "jobs")
        assert refusal.startswith("TRYAGAIN") and "library-timeouts raised" in refusal
        cluster.restart_all()
        assert patient.read_reply() == b"a"
        assert hasty.command("LRANGE", "jobs", 0, -1) == [b"b"]
        assert (plain.metric("overdue_total"), raised.metric("overdue_total")) == (1, 0)
