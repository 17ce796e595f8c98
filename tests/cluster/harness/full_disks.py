"""full_disks.py: fills the disks of a cluster with drawn data, and deletes nine tenths of it in a drawn way.

No deletion may stall or fail, except that one of many items may be told to delete less at once, and one inside a stream to trim it.
Afterwards the cluster takes new data.
"""

import contextlib
import time
from random import Random

from kvd_cluster import PATIENCE, STEADY, Cluster, standalone, wait_until
from resp import ErrorReply
from small_disk import SmallDisk

NO_ROOM = "OOM command not allowed: too few nodes have room left"
TOO_MUCH = "Delete or change less at once"
GAPS = "Use XTRIM or DEL"
KEYS = ("string", "expiring string", "small hash")
ELEMENTS = ("hash", "set", "sorted set", "list", "stream")
EACH = "for i = 3, #ARGV do redis.call(ARGV[1], unpack(ARGV[2] == '' and {ARGV[i]} or {ARGV[2], ARGV[i]})) end return #ARGV - 2"


@contextlib.contextmanager
def cluster_on_small_disks(size, megabytes, settings, binary=None):
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(SmallDisk(megabytes)) for _ in range(size)]

        def configure(cluster):
            cluster.disks = disks
            for node, disk in zip(cluster.nodes, disks):
                node.directory, node.binary = disk.path + "/data", binary

        yield stack.enter_context(Cluster(size, {**STEADY, "command-timeout": "30s", **settings}, configure=configure, plain=True))


class Data:
    """Items with numbers: each is a key, or an element of the one key `all`."""

    def __init__(self, kind, value_bytes, random):
        self.kind, self.value_bytes, self.count = kind, value_bytes, 0
        self.was_trimmed = False  # in the place of XDEL, so the items that are named next may be gone
        self.noise = random.randbytes(100_000 + value_bytes)

    def value(self, number):
        return self.noise[(at := number * 37 % 100_000):at + self.value_bytes]

    def name(self, number):
        if self.kind == "stream":
            return f"1-{number + 1}"
        return b"%08d" % number + (self.value(number) if self.kind in ("set", "sorted set") else b"")

    def add(self, number):
        name, value = self.name(number), self.value(number)
        return {"string": ("SET", name, value), "expiring string": ("SET", name, value, "EX", 100_000 + number * 7919 % 50_000),
                "small hash": ("HSET", name, "a", value, "b", number), "hash": ("HSET", "all", name, value), "set": ("SADD", "all", name),
                "sorted set": ("ZADD", "all", number * 7919 % 1_000_003, name), "list": ("RPUSH", "all", value),
                "stream": ("XADD", "all", name, "f", value)}[self.kind]

    def fill(self, client, seconds=1):
        """Until all writes have been refused for so long."""
        step, taken = max(1, min(500, 200_000 // (self.value_bytes + 1))), time.monotonic()
        for _ in range(100_000):
            replies = client.pipeline([("MULTI",), *(self.add(n) for n in range(self.count, self.count + step)), ("EXEC",)])
            if isinstance(replies[-1], list):
                self.count, taken = self.count + step, time.monotonic()
            elif TOO_MUCH in replies[-1]:
                step = (step + 1) // 2
            else:
                assert NO_ROOM in replies[-1], replies[-1]
                if time.monotonic() > taken + seconds:
                    return
                time.sleep(0.1)
        raise AssertionError("the disks never fill up")

    def left(self, client):
        counter = {"hash": "HLEN", "set": "SCARD", "sorted set": "ZCARD", "list": "LLEN", "stream": "XLEN"}.get(self.kind)
        return client.command(counter, "all") if counter else client.command("DBSIZE")

    def ways(self):
        if self.kind == "list":
            return ["pipeline", "range", "transaction"]
        own = ["expiry"] if self.kind in KEYS else [] if self.kind == "hash" else ["range"]  # HPEXPIRE needs room
        return ["pipeline", "one command", "transaction", "script", *own]

    def remove(self, way, numbers, left):
        """The requests that remove so many items. Only a range chooses them by itself."""
        names, count = [self.name(number) for number in numbers], len(numbers)
        head = {"hash": ("HDEL", "all"), "set": ("SREM", "all"), "sorted set": ("ZREM", "all"), "stream": ("XDEL", "all")}.get(self.kind, ("DEL",))
        singles = [("LPOP", "all") if self.kind == "list" else (*head, name) for name in names]
        if way == "range":
            return [{"set": ("SPOP", "all", count), "sorted set": ("ZREMRANGEBYRANK", "all", 0, count - 1), "list": ("LTRIM", "all", count, -1),
                     "stream": ("XTRIM", "all", "MAXLEN", left - count)}[self.kind]]
        if way == "expiry":
            return [("PEXPIRE", name, 200) for name in names]
        return {"pipeline": singles, "one command": [(*head, *names)], "transaction": [("MULTI",), *singles, ("EXEC",)],
                "script": [("EVAL", EACH, 0, head[0], "".join(head[1:]), *names)]}[way]

    def delete(self, client, way, numbers, at_once):
        left, way = self.left(client), "range" if self.was_trimmed else way
        while numbers:
            replies = client.pipeline(self.remove(way, numbers[:at_once], left), timeout=120 * PATIENCE)
            errors = [reply for reply in replies if isinstance(reply, ErrorReply)]
            if errors and GAPS in errors[0]:
                assert self.kind == "stream" and way != "range"
                goal, left = left - len(numbers), self.left(client)
                way, numbers, self.was_trimmed = "range", numbers[:left - goal], True
            elif errors:
                assert TOO_MUCH in errors[0] and at_once > 1 and way not in ("pipeline", "expiry"), errors[0]
                assert self.left(client) == left
                at_once //= 2
            else:
                left, numbers = left - len(numbers[:at_once]), numbers[at_once:]
        wait_until(lambda: self.left(client) == left, 120, "the items to be gone", interval=0.1)


def take_new_data(cluster, megabytes):
    """All nodes have room again, and use it."""
    wait_until(lambda: all(node.status()["low_space"] == "no" for node in cluster.nodes), 60, "low space to end", interval=0.1)
    with standalone(cluster.nodes[0]) as client:
        for number in range(10 * megabytes):
            wait_until(lambda: client.command("SET", f"new:{number}", Random(number).randbytes(100_000)) == "OK", 20, "a write that is taken")
    cluster.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in cluster.nodes)


def restart_all(cluster):
    for node in cluster.nodes:
        node.kill9()
    cluster.restart_all()
    cluster.wait_for_leader()


def try_one_full_disk(seed, size, megabytes, reserve=None, value_sizes=(30, 200, 900, 3000, 20_000)):
    random = Random(seed)
    data = Data(random.choice(KEYS * 2 + ELEMENTS), random.choice(value_sizes), random)
    order, ways = random.choice(["random", "random", "ascending", "descending", "strided"]), random.choices(data.ways(), k=2)
    at_once, restarts, is_shared = random.choice([300, 3000, 10_000, 50_000]), random.random() < 0.3, random.random() < 0.3
    at_once = min(at_once, 4_000_000 // len(data.name(0)))
    if "range" in ways[:1]:  # it would leave other items than those that are named next
        ways.reverse()
    print(f"seed {seed}: {size} x {megabytes} MiB of {data.kind}, {data.value_bytes} bytes each; {order}, {at_once} at once, by {ways}; "
          f"restart: {restarts}; another file takes the rest: {is_shared}", flush=True)
    with cluster_on_small_disks(size, megabytes, {"disk-reserve": reserve}) as cluster:
        with standalone(cluster.nodes[0]) as client:
            data.fill(client)
            assert data.left(client) == data.count
        for disk in cluster.disks if is_shared else ():
            disk.take(0)
        numbers = {"random": random.sample(range(data.count), data.count), "ascending": list(range(data.count)),
                   "descending": list(range(data.count))[::-1], "strided": sorted(range(data.count), key=lambda n: n % 97)}[order]
        half = data.count * 9 // 20 + 1
        for part, way in enumerate(ways):
            if part == 1 and restarts:
                restart_all(cluster)
            with standalone(random.choice(cluster.nodes)) as client:
                data.delete(client, way, numbers[part * half:][:half], at_once)
        take_new_data(cluster, megabytes // 16)
