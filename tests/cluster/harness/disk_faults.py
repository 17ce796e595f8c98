"""disk_faults.py: one random fault in the files of one node of three, and what must hold after it."""

import contextlib
import os
from pathlib import Path
from random import Random

from kvd_cluster import Cluster, standalone, wait_until
from resp import ConnectionLost, ErrorReply

PAGE = 4096
SETTINGS = {"scrub-rate": "64MiB", "scrub-pause": "300ms", "disk-reserve": "1MiB", "election-timeout": "500ms"}
KEYS = 300
COUNT_ALL = """local count, cursor = #redis.call('KEYS', 'key:1*'), '0'
               repeat local part = redis.call('SCAN', cursor) cursor, count = part[1], count + #part[2] until cursor == '0' return count"""
READS = [*(("GET", f"key:{i}") for i in range(KEYS + 5)), ("HGETALL", "hash"), ("LRANGE", "list", 0, -1), ("SMEMBERS", "set"),
         ("ZRANGE", "sorted", 0, -1, "WITHSCORES"), ("XRANGE", "stream", "-", "+"), ("BITCOUNT", "pieces"), ("DBSIZE",),
         ("EVAL", COUNT_ALL, 0)]
COPY_ALL = "for i = 0, ARGV[1] - 1 do redis.call('SET', 'key:' .. i, redis.call('GET', 'key:' .. i) or 'lost', 'KEEPTTL') end return 1"


def fill_with_all_types(cluster):
    """Returns the replies to READS. The last writes are only in the log."""
    with standalone(cluster.wait_for_leader()) as client:
        for part in (range(0, KEYS - 5), range(KEYS - 5, KEYS)):
            cluster.wait_until_equal()
            assert all(node.command("SAVE") == "OK" for node in cluster.nodes)
            for first in part[::max(1, len(part) // 10)]:
                client.pipeline([write for i in range(first, min(part.stop, first + max(1, len(part) // 10))) for write in (
                    ("SET", f"key:{i}", str(i) * (2000 if i % 50 == 1 else 9), *(("EX", 9000) if i % 2 else ())), ("HSET", "hash", i, "h" * 30),
                    ("RPUSH", "list", f"{i:030}"), ("SADD", "set", f"{i:030}"), ("ZADD", "sorted", i, f"{i:030}"),
                    ("XADD", "stream", f"1-{i + 1}", "f", i), ("SETBIT", "pieces", i % 3 * 2_000_000 + i, 1))])
        return client.pipeline(READS)


def damage(path, kind, random):
    content = path.read_bytes()
    used = [at for at in range(0, len(content), PAGE) if content[at:at + PAGE].strip(b"\0")]
    at, other = random.choice(used), random.choice(used)
    page = bytearray(content[at:at + PAGE])
    page[random.choice([random.randrange(48), random.choice([i for i in range(PAGE) if page[i]])])] ^= 1 << random.randrange(8)
    with path.open("r+b") as file:
        file.seek(at)
        if kind == "cut":
            file.truncate()
        else:
            file.write({"bit": page, "zeros": bytes(PAGE), "misplaced": content[other:other + PAGE]}[kind])


def write_over_old_copies(cluster, node):
    """Changes keys and changes them back. Returns what the node's data file held while they differed."""
    with standalone(cluster.wait_for_leader()) as client:
        values = client.pipeline([("GET", f"key:{i}") for i in range(KEYS)])
        for changed in (True,) * 6 + (False,) * 3:
            client.pipeline([write for i, value in enumerate(values) for write in (
                ("SET", f"key:{i}", b"x" * len(value) if changed else value, "KEEPTTL"), ("HSET", "hash", i, "hx"[changed] * 30))])
            cluster.wait_until_equal()
            assert node.command("SAVE") == "OK"
            if changed:
                older = Path(node.directory, "map-1", "data.mdb").read_bytes()
    return older


def keep_old_pages(path, older, random):
    """Pages get their older content again. They are leaves or large values, as they were then."""
    content = path.read_bytes()
    places = [at for at in range(0, len(older), PAGE) if content[at:at + PAGE] != older[at:at + PAGE]
              and content[at:at + 8] == older[at:at + 8] and content[at + 10] == older[at + 10] and content[at + 10] in (2, 4)]
    with path.open("r+b") as file:
        for at in random.sample(places, random.choice([1, 1, 3])):
            file.seek(at)
            file.write(older[at:at + PAGE])


def is_whole(cluster):
    assert len(cluster.running) == len(cluster.nodes), "a node has ended"
    statuses = [node.status() or {} for node in cluster.nodes]
    return all(status.get("repair") == "none" and not status["damage"] and status["leader_id"] and status["members"] == len(statuses)
               and "kind=voter" in status.get(f"member_{status['node_id']}", "") for status in statuses)


def wait_until_scrubbed_and_whole(cluster, node):
    """Two passes end in one life of the node, so one has read everything."""
    seen = []

    def is_done():
        status = node.status() if is_whole(cluster) else None
        seen[:] = [*seen, status["scrubs_total"]] if status else []
        return status and seen[-1] >= seen[0] + 2

    wait_until(is_done, 60, "a whole cluster", interval=0.1)


def try_one_fault(seed, keeps_old=False):
    """Returns how the node was repaired, and what its client has noticed. A node that runs sees old pages as it does
    when the page cache has dropped the good ones."""
    random = Random(seed)
    files, kind = random.choice(["map-1/data.mdb", "map-1/data.mdb", "log/data.mdb", "log/journal-*"]), random.choice(["bit", "bit", "zeros", "misplaced", "cut"])
    files, kind = ("map-1/data.mdb", "old pages") if keeps_old else (files, kind)
    leads, runs = random.random() < 0.5, random.random() < 0.5
    print(f"{kind} in {files}; leads: {leads}; runs: {runs}")
    with Cluster(3, {**SETTINGS, **({"scrub-pause": "3s"} if keeps_old else {})}, plain=True) as cluster:
        right = fill_with_all_types(cluster)
        node = cluster.wait_for_leader() if leads else cluster.followers()[0]
        other = next(other for other in cluster.nodes if other is not node)
        older = write_over_old_copies(cluster, node) if keeps_old else None
        cluster.wait_until_equal()
        if not runs:
            node.kill9()
        path = random.choice(sorted(Path(node.directory).glob(files)))
        if keeps_old:
            keep_old_pages(path, older, random)
        else:
            damage(path, kind, random)
        if not runs:
            node.start()
            wait_until(node.status, 60, "the node to answer")
        replies = []
        with contextlib.suppress(ConnectionLost), standalone(node) as client:
            requests = list(zip([*READS, ("EVAL", COPY_ALL, 0, KEYS)], [*right, 1]))[::random.choice([1, -1])]
            replies = client.pipeline([request for request, _ in requests])
            for (request, expected), reply in zip(requests, replies):
                assert reply == expected or isinstance(reply, ErrorReply) and reply.code in ("CLUSTERDOWN", "UNKNOWN"), request
            client.command("SAVE")
        wait_until_scrubbed_and_whole(cluster, node)
        cluster.wait_until_equal()
        for one in (node, other):
            with standalone(one) as client:
                assert client.pipeline(READS) == right
        assert other.status()["recent_repairs"] == 0
        wait_until(lambda: not os.path.exists(os.path.join(node.directory, "damaged")), 30, "the old files to go")
        status = node.status()
        how = "new member" if status["node_id"] != node.id else "new copy" if status["recent_repairs"] else "not needed"
        errors = {reply.code for reply in replies if isinstance(reply, ErrorReply)}
        if how != "new member":
            assert replies or any(crash in node.log_text() for crash in ("SIGBUS", "SIGSEGV", "LMDB stumbled")), "the connection was closed"
            assert not errors or "UNKNOWN" in errors, "a read failed, and no write was in flight"
        return how, " ".join(sorted(errors)) if replies else "closed"
