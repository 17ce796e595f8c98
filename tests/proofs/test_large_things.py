"""`make large`: large values, removals, reads and results on three nodes of 2 GiB, beside one Redis.

Each command runs at a tenth of its size and at its full size, while other clients read and write at every node. The
test asserts Redis' replies, and that nobody gets an error and no election happens. It prints the times.

KVD_TEST_ROUNDS: the times are medians of so many runs (3). KVD_TEST_PARTS: the sizes, as divisors (10,1).
"""

import contextlib
import os
import random
import statistics
import tempfile
import time
import zlib

import pytest
from control_groups import Limits, wait_for_checkpoint
from kvd_cluster import Cluster, rounds
from memory_watch import MemoryWatch
from pings import Pings
from redis_reference import RedisReference
from resp import Connection, ErrorReply, encode_command

MIB = 1 << 20
PARTS = [int(part) for part in os.environ.get("KVD_TEST_PARTS", "10,1").split(",")]
BATCH = 400000
END = b"the reply has ended"
EMPTY_QUEUE = """for done = 0, math.huge do
    local name = redis.call('LPOP', KEYS[1])
    if not name then return done end
    redis.call('DEL', 'rq:job:' .. name)
    redis.call('DEL', 'rq:job:' .. name .. ':dependents')
end"""


def plain_address(node):
    return "%s:%d" % (node.host, node.plain_port)


def timed(connection, request):
    """Seconds, and the reply's first line and size. The reply is not parsed: that would take longer than sending it."""
    room, size, first, last = bytearray(MIB), 0, b"", b""
    begun = time.monotonic()
    connection.send_raw(request)
    connection.send("ECHO", END)
    while not last.endswith(END + b"\r\n"):
        count = connection.socket.recv_into(room)
        assert count > 0
        size += count
        first = first or bytes(room[:min(count, 300)]).split(b"\r\n")[0]
        last = last[-64:] + room[max(0, count - 64):count]
    return time.monotonic() - begun, (first, size)


class Bench:
    def __init__(self, cluster, redis):
        self.cluster, self.seconds, self.part = cluster, {}, 1
        self.servers = [Connection(plain_address(cluster.wait_for_leader()), 300), Connection(redis.address, 300)]
        self.pings = Pings(cluster.nodes)
        self.others = Pings(cluster.nodes, [("SET", "other", 1), ("GET", "other")], plain_address)
        self.memory = MemoryWatch(cluster.nodes)
        self.memory.start()

    def both(self, *commands):
        data = b"".join(encode_command(*command) for command in commands)
        for server in self.servers:
            server.send_raw(data)
        for server in self.servers:
            errors = [reply for reply in (server.read_reply() for _ in commands) if isinstance(reply, ErrorReply)]
            assert not errors

    def fill(self, head, count, words_of, first=0):
        for at in range(first, first + count, BATCH):
            self.both([*head, *(word for n in range(at, min(at + BATCH, first + count)) for word in words_of(n))])

    def settle(self):
        for node in self.cluster.nodes:
            node.read("GET", "other", timeout=300)  # it has caught up
            assert node.command("SAVE", timeout=300) == "OK"
            node.command("MEMORY", "PURGE")

    def read_mib(self):
        """What the nodes have read from the disk so far."""
        return sum(int(open("/proc/%d/io" % node.process.pid).read().split("read_bytes:")[1].split()[0]) for node in self.cluster.nodes) >> 20

    def measure(self, name, *words, before=None, same_reply=True, only_reads=False):
        """A read is repeated at once, before its pages can leave memory, and Redis runs it once."""
        request, runs, of_redis = encode_command(*words), [], []
        for left in reversed(range(rounds(3))):
            if before:
                before()
            self.settle()
            resting, read = max(node.anonymous_bytes() for node in self.cluster.nodes) >> 20, self.read_mib()
            self.pings.take_ms(), self.others.take_ms(), self.memory.take_mib()
            seconds, reply = timed(self.servers[0], request)
            time.sleep(0.3)
            runs.append((seconds, self.read_mib() - read, max(self.pings.take_ms()), max(self.others.take_ms()), self.memory.take_mib() - resting))
            if left == 0 or not only_reads:
                self.settle()
                seconds, wanted = timed(self.servers[1], request)
                assert reply == wanted if same_reply else reply[0][:1] == wanted[0][:1], name
                of_redis.append(seconds)
        seconds, read, *seen = zip(*runs)
        seconds, read, of_redis = map(statistics.median, (seconds, read, of_redis))
        first = self.seconds.setdefault(name, (seconds, of_redis))
        print("| %s | 1/%d | %.3f | %.3f | %.1f | %.1f | %.1f | %d | %d | %d | %d |"
              % (name, self.part, seconds, of_redis, seconds / of_redis, seconds / first[0], of_redis / first[1], *map(max, seen), read), flush=True)


def values(bench, part):
    value = random.Random(1).randbytes(MIB) * (512 // part)
    bench.measure("SET", "SET", "value", value)
    bench.measure("GET", "GET", "value", only_reads=True)
    assert zlib.crc32(bench.servers[0].command("GET", "value")) == zlib.crc32(value)
    bench.measure("DUMP", "DUMP", "value", same_reply=False, only_reads=True)
    bench.measure("RESTORE", "RESTORE", "value", 0, bench.servers[0].command("DUMP", "value"), "REPLACE")
    bench.measure("HSET", "HSET", "hash", "field", value, before=lambda: bench.both(("DEL", "value", "hash")))
    bench.measure("HGET", "HGET", "hash", "field", only_reads=True)
    bench.measure("LPOP", "LPOP", "list", before=lambda: bench.both(("DEL", "hash"), ("RPUSH", "list", value)))


def removals(bench, part):
    count, jobs = 520000 // part, 120000 // part
    bench.fill(("ZADD", "all"), count, lambda n: (n, n))
    bench.measure("ZREMRANGEBYSCORE", "ZREMRANGEBYSCORE", "seen", "-inf", count // 2,
                  before=lambda: bench.both(("COPY", "all", "seen", "REPLACE")))
    bench.fill(("RPUSH", "queue"), jobs, lambda n: (b"%0600d" % n,))
    bench.measure("LPOS", "LPOS", "queue", b"%0600d" % (jobs - 1))
    bench.measure("LINSERT", "LINSERT", "queue", "AFTER", b"%0600d" % (jobs - 1), b"%0600d" % jobs)
    bench.measure("LREM", "LREM", "queue", 1, b"%0600d" % jobs)


def scripts(bench, part):
    def fill():
        bench.fill(("RPUSH", "queue"), 300000 // part, lambda n: (b"%036d" % n,))
        bench.fill(("MSET",), 300000 // part, lambda n: (b"rq:job:%036d" % n, 1))

    bench.measure("Queue.empty()", "EVAL", EMPTY_QUEUE, 1, "queue", before=fill)


def reading(head, words_of, *read):
    def family(bench, part):
        bench.fill(head, 10000000 // part, words_of)
        bench.measure(read[0], *read, only_reads=True)

    return pytest.param(family, id=read[0])


READS = [reading(("MSET",), lambda n: (b"x:%d" % n, 1), "KEYS", "*x*"),
         reading(("SADD", "k"), lambda n: (b"m:%d" % n,), "SMEMBERS", "k"),
         reading(("HSET", "k"), lambda n: (b"f:%d" % n, n), "HGETALL", "k"),
         reading(("RPUSH", "k"), lambda n: (b"e:%d" % n,), "LRANGE", "k", 0, -1),
         reading(("ZADD", "k"), lambda n: (n, b"m:%d" % n), "ZRANGE", "k", 0, -1, "WITHSCORES")]


def streams(bench, part):
    count = 10000000 // part
    for at in range(1, count, 50000):
        bench.both(("EVAL", "for n = ARGV[1], ARGV[1] + 49999 do redis.call('XADD', 'k', n, 'f', n) end", 0, at))
    bench.measure("XRANGE", "XRANGE", "k", "-", "+", only_reads=True)


def results(bench, part):
    count = 5000000 // part
    bench.fill(("SADD", "a"), count, lambda n: (b"member:%d" % n,))
    bench.measure("COPY of a set", "COPY", "a", "b", before=lambda: bench.both(("DEL", "b")))
    bench.measure("SINTER", "SINTER", "a", "b", only_reads=True)
    bench.measure("SINTERSTORE", "SINTERSTORE", "c", "a", "b", before=lambda: bench.both(("DEL", "c")))
    bench.measure("MOVE", "MOVE", "b", 1, before=lambda: bench.both(("SELECT", 1), ("MOVE", "b", 0), ("SELECT", 0)))
    bench.fill(("ZADD", "z"), count, lambda n: (n, b"member:%d" % n))
    bench.measure("ZUNIONSTORE", "ZUNIONSTORE", "c", 2, "a", "z", before=lambda: bench.both(("DEL", "c")))
    bench.measure("ZREMRANGEBYRANK", "ZREMRANGEBYRANK", "c", 0, count // 2,
                  before=lambda: bench.both(("COPY", "z", "c", "REPLACE")))
    bench.fill(("RPUSH", "l"), count, lambda n: (n * 2654435761 % 2**32,))
    bench.measure("SORT", "SORT", "l", only_reads=True)
    bench.measure("SORT STORE", "SORT", "l", "STORE", "c", before=lambda: bench.both(("DEL", "c")))


@pytest.mark.seconds(3600)
@pytest.mark.parametrize("family", [values, removals, scripts, *READS, streams, results])
def test_at_full_size(family):
    options = ["--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0", "--proto-max-bulk-len", "1gb"]
    with contextlib.ExitStack() as stack:
        limits = stack.enter_context(Limits())
        cluster = stack.enter_context(Cluster(3, plain=True))
        redis = stack.enter_context(RedisReference(stack.enter_context(tempfile.TemporaryDirectory()), options=options))
        limits.reboot(cluster, 2048)
        term, bench = cluster.wait_for_leader().status()["term"], Bench(cluster, redis)
        print("\n| command | size | kvd, s | Redis, s | ratio | growth | Redis' growth | longest PING, ms | longest SET or GET, ms | more memory, MiB | read from disk, MiB |")
        for bench.part in PARTS:
            bench.both(("FLUSHALL",))
            family(bench, bench.part)
        bench.pings.end()
        bench.others.end()
        assert cluster.wait_for_leader().status()["term"] == term
        cluster.wait_until_equal()


@pytest.mark.seconds(600)
def test_a_part_of_a_string():
    """Prints the processor time of all three nodes for each command, at random offsets, with its checkpoint.
    The first access to a page of the data file also pays for a page fault, so both cases are shown."""
    def processor_us():
        for node in cluster.nodes:
            assert node.command("SAVE") == "OK"
        tasks = ["/proc/%d/task/%s/schedstat" % (node.process.pid, task)
                 for node in cluster.nodes for task in os.listdir("/proc/%d/task" % node.process.pid)]
        return sum(int(open(task).read().split()[0]) for task in tasks) / 1000

    def cost_us(name, size, words_of, was_read):
        assert client.command("SET", "k", random.randbytes(8192) * (size // 8192)) == "OK"
        for node in cluster.nodes:
            wait_for_checkpoint(node)
        for node in cluster.nodes * 2 if was_read else ():
            node.read("BITCOUNT", "k", timeout=60)
        before = processor_us()
        for _ in range(500):
            replies = client.pipeline([(name, "k", *words_of(random.randrange(size))) for _ in range(10)])
            assert not any(isinstance(reply, ErrorReply) for reply in replies)
        return (processor_us() - before) / 5000

    with Cluster(3, settings={"checkpoint-idle": "500ms", "scrub-rate": "0"}) as cluster, cluster.wait_for_leader().connect() as client:
        print("\n| command | 8 KiB, µs | 256 MiB, µs | ratio | ratio at the first access |")
        for name, words_of in [("GETBIT", lambda at: (at * 8,)), ("SETBIT", lambda at: (at * 8, random.getrandbits(1))),
                               ("APPEND", lambda at: ("x",)), ("GETRANGE", lambda at: (at, at + 99)),
                               ("EXPIRE", lambda at: (1000 + at,))]:
            small, large, first = (statistics.median(cost_us(name, size, words_of, was_read) for _ in range(rounds(3)))
                                   for size, was_read in ((8192, True), (256 * MIB, True), (256 * MIB, False)))
            print("| %s | %.1f | %.1f | %.2f | %.2f |" % (name, small, large, large / small, first / small), flush=True)
