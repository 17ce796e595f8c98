"""Random commands, transactions and scripts, decided by a seed, get the same replies from kvd and from redis-server."""

import os
import random
import re

from kvd_cluster import Cluster, kvd_binary
from random_commands import KEY_BYTES_MAX, LONG_KEYS, SCRIPTS, any_command, any_key, comparable, model
from redis_reference import RedisReference
from resp import Connection
from seeds import seeded_random

# SWAPDB changes all keys of both databases that are watched, also absent ones. BITFIELD makes a key even if each of
# its operations fails; Redis does not tell those who watch it.
SEEN_BY_WATCH_IN_KVD = ["SWAPDB", "FAIL"]


def any_request(choose):
    """Transactions are common, and not always right."""
    kind, key, other = choose.random(), any_key(choose), any_key(choose)
    if kind < 0.12:
        return ("MULTI",)
    if kind < 0.3:
        return ("EXEC",)
    if kind < 0.33:
        return ("DISCARD",)
    if kind < 0.43:
        return ("WATCH", *("a" if word == LONG_KEYS[-1] else word for word in (key, other)))  # two of the longest keys are too much
    if kind < 0.45:
        return ("UNWATCH",)
    if kind < 0.5:
        return ("EVAL", choose.choice(SCRIPTS), 2, key, other, choose.randint(0, 9))
    return any_command(choose)


def comparable_answer(request, queued, reply):
    """`queued`: the commands that EXEC answers."""
    if request[0] == "EXEC" and isinstance(reply, list):
        return [comparable(*one) for one in zip(queued, reply, strict=True)]
    return comparable(request, reply)


class Pair:
    """A connection to kvd and one to redis-server, which are asked the same."""

    def __init__(self, ours, theirs):
        self.ours, self.theirs = Connection(ours, 30), Connection(theirs, 30)
        self.queue = None  # what was sent since MULTI

    def differences(self, *requests):
        """Sends them at once. Yields (what was asked, kvd's answer, Redis' answer) where they differ."""
        answers = self.ours.pipeline(requests), self.theirs.pipeline([model(request) for request in requests])
        for request, mine, reference in zip(requests, *answers, strict=True):
            if comparable_answer(request, self.queue, mine) != comparable_answer(request, self.queue, reference):
                yield request, mine, reference
            if mine == "QUEUED":
                self.queue.append(request)
            elif request[0] == "MULTI":
                self.queue = self.queue or []
            elif request[0] in ("EXEC", "DISCARD"):
                self.queue = None


def any_requests(choose, left_out):
    """Some that are sent at once. INFO counts what the node itself has: after a read, that is all."""
    for _ in range(choose.choice([1, 1, 1, 2, 5])):
        request = any_request(choose)
        if request[0] == "INFO":
            yield ("GET", "a")
        if not any(word in str(request) for word in left_out):
            yield request


def all_differences(choose, addresses, reference):
    """Several connections to each server take turns at random, so WATCH has something to see. In the end, all databases must have the
    same keys, values and times to live."""
    pairs = [Pair(address, reference) for address in addresses]
    left_out = choose.choice([["WATCH"], SEEN_BY_WATCH_IN_KVD])
    for _ in range(300):
        yield from choose.choice(pairs).differences(*any_requests(choose, left_out))
    yield from pairs[0].differences(("DISCARD",))
    for database in (*range(10), 255):
        yield from pairs[0].differences(("SELECT", database), ("KEYS", "*"))
        yield from pairs[0].differences(*((name, key) for key in pairs[0].theirs.command("KEYS", "*") for name in ("GET", "TTL")))
    for pair in pairs:
        pair.ours.close()
        pair.theirs.close()


def test_random_requests_get_the_replies_of_redis(scratch):
    """In kvd, one connection is at the leader and one at a follower."""
    choose = seeded_random()
    with Cluster(plain=True) as cluster, RedisReference(scratch) as redis:
        nodes = [cluster.wait_for_leader(), cluster.followers()[0]]
        addresses = ["127.0.0.1:%d" % node.plain_port for node in nodes]
        for number in range(10):
            for difference in all_differences(choose, addresses, redis.address):
                raise AssertionError("round %d: %r\nkvd   %r\nredis %r" % (number, *difference))


def test_keys_have_a_limit():
    with Cluster(1) as cluster, cluster.wait_for_leader().connect() as client:
        longest = "k" * KEY_BYTES_MAX
        assert client.command("SET", longest, "v") == "OK" and client.command("GET", longest) == b"v"
        for request in (("SET", longest + "k", "v"), ("GET", longest + "k"), ("EVAL", "return redis.call('GET', KEYS[1])", 1, longest + "k")):
            assert "key is too long: %d bytes, at most %d are possible" % (KEY_BYTES_MAX + 1, KEY_BYTES_MAX) in client.command(*request)


def test_dumps_travel_between_kvd_and_redis(scratch):
    choose = random.Random(7)
    values = [b"", b"0", b"-129", b"70000", b"x" * 300, b"abc" * 40000, choose.randbytes(20000)]
    with Cluster(1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.nodes[0].address, 30) as ours, Connection(redis.address, 30) as theirs:
        for value in values:
            for here, there in ((ours, theirs), (theirs, ours)):
                here.command("SET", "here", value)
                assert there.command("RESTORE", "there", 0, here.command("DUMP", "here"), "REPLACE") == "OK"
                assert there.command("GET", "there") == value


def info_fields(connection, *sections):
    """{section: {field: value}}"""
    fields, section = {}, None
    for line in connection.command("INFO", *sections).decode().split("\r\n"):
        if line.startswith("# "):
            section = fields.setdefault(line[2:], {})
        elif line:
            name, value = line.split(":", 1)
            section[name] = value
    return fields


# kvd does not count what members send each other.
NOT_IN_INFO = {"total_net_repl_input_bytes", "total_net_repl_output_bytes", "instantaneous_input_repl_kbps",
               "instantaneous_output_repl_kbps"}


def is_number(text):
    return re.fullmatch(r"-?\d+(\.\d+)?%?", text) is not None


def test_info_has_the_fields_of_redis(scratch):
    """In the same sections, and numbers where Redis has numbers."""
    with Cluster(size=1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.wait_for_leader().address, 30) as ours, Connection(redis.address, 30) as theirs:
        for connection in (ours, theirs):
            connection.command("SET", "a", 1, "EX", 100)
        for sections in ((), ("everything",)):
            mine, reference = info_fields(ours, *sections), info_fields(theirs, *sections)
            assert [name for name in reference if name not in mine] == []
            for section, fields in reference.items():
                if section in ("Commandstats", "Latencystats"):
                    continue
                missing = set(fields) - set(mine[section]) - NOT_IN_INFO
                assert not missing, "%s lacks %s" % (section, ", ".join(sorted(missing)))
                for name in set(fields) - NOT_IN_INFO - {"redis_build_id"}:
                    assert is_number(fields[name]) == is_number(mine[section][name]), name
        server = info_fields(ours)["Server"]
        assert re.fullmatch("[0-9a-f]{40}", server["run_id"]) and server["os"].startswith("Linux ")
        assert os.path.samefile(server["executable"], kvd_binary())


COUNTED = [
    [("MULTI",), ("SETEX", "a", 9, "x"), ("GET", "a"), ("INCR", "a"), ("EXEC",)],
    [("MULTI",), ("GET", "a"), ("STRLEN", "a"), ("EXEC",)],
    [("MULTI",), ("GET",), ("EXEC",)], [("MULTI",), ("nosuch",), ("EXEC",)], [("MULTI",), ("GET", "a"), ("DISCARD",)],
    [("MULTI",), ("SET", "a", 1), ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "a"), ("PING",), ("EXEC",)],
    [("WATCH", "a"), ("MULTI",), ("SET", "a", "x"), ("EXEC",)],
    [("EVAL", "redis.call('SET', KEYS[1], 'x'); return redis.call('GET', KEYS[1])", 1, "a")],
    [("EVAL", "return redis.call('INCR', KEYS[1])", 1, "a")], [("EVAL", "return redis.pcall('INCR', KEYS[1])", 1, "a")],
    [("EVAL", "redis.pcall('INCR', KEYS[1]); return 1", 1, "a")], [("EVAL", "return redis.call('GET')", 0)],
    [("EVAL", "return redis.call('nosuch')", 0)], [("EVAL", "return nosuch", 0)],
    [("SCRIPT", "LOAD", "return redis.call('PING')"), ("EVALSHA", "b79a4ef5ecb5ad0d56c9fd9bb5e5c2fa2d4b2f6f", 0)],
]


def counted(connection, requests):
    """What INFO counts of these requests: calls, rejected and failed calls of each command, errors, and looks at keys."""
    connection.command("CONFIG", "RESETSTAT")
    for request in requests:
        connection.command(*request)
    info = info_fields(connection, "everything")
    calls = {name: re.sub("usec.*?,rej", "rej", value) for name, value in info["Commandstats"].items() if "|resetstat" not in name}
    latencies = {name.rsplit("_", 1)[-1] for name in info["Latencystats"]}
    return calls, latencies, info["Errorstats"], [info["Stats"][name] for name in ("total_error_replies", "keyspace_hits", "keyspace_misses")]


def test_commands_in_transactions_and_scripts_are_counted_as_in_redis(scratch):
    with Cluster(size=1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.wait_for_leader().address, 30) as ours, Connection(redis.address, 30) as theirs:
        for requests in COUNTED:
            assert counted(ours, requests) == counted(theirs, requests), requests


def test_the_slow_log_shows_what_that_of_redis_shows(scratch):
    """Names as they were sent, and what scripts call."""
    with Cluster(size=1) as cluster, RedisReference(scratch) as redis:
        seen = []
        for address in (cluster.wait_for_leader().address, redis.address):
            with Connection(address, 30) as connection:
                connection.command("CONFIG", "SET", "slowlog-log-slower-than", 0)
                connection.command("SLOWLOG", "RESET")
                for request in (("Set", "k", "v"), ("GETRANGE", "k", 0, 1), ("EVAL", "return redis.call('Get', KEYS[1])", 1, "k")):
                    connection.command(*request)
                seen.append([entry[3] for entry in connection.command("SLOWLOG", "GET")])
        assert seen[0] == seen[1] and [b"Set", b"k", b"v"] in seen[0]


def test_a_monitor_gets_large_values_whole_up_to_its_limit():
    with Cluster(size=1, settings={"pending-bytes": "256MiB"}) as cluster, cluster.wait_for_leader().connect() as monitor:
        monitor.command("MONITOR")
        for size, end in ((2 << 20, '\\xaf"'), (5 << 20, '... (1048576 more bytes)"')):
            cluster.nodes[0].command("SET", "k", b"\xaf" * size)
            assert monitor.read_reply()[-len(end):] == end


SEEN_BY_MONITORS = [
    ("Set", "k", 'a "b\\ \n\r\t\a\b\x00\xe4'), ("GET", "k"), ("incr", "k"), ("get",), ("nosuch",), ("ping", "a"),
    ("MULTI",), ("SET", "k", "1"), ("INCR", "k"), ("EXEC",), ("multi",), ("get", "k"), ("discard",),
    ("multi",), ("nosuch",), ("exec",),
    ("eval", "redis.call('INCR', KEYS[1]); return redis.pcall('get', KEYS[1])", 1, "k"),
    ("select", 3), ("multi",), ("get", "k"), ("select", 2), ("get", "k"), ("exec",), ("select", "x"),
    ("eval", "redis.call('select', 1); return redis.call('get', KEYS[1])", 1, "k"), ("get", "k"), ("select", 0),
    ("client", "setname", "me"), ("client", "list"), ("config", "get", "port"), ("acl", "setuser", "u", "on", ">secret"),
    ("slowlog", "len"), ("auth", "u", "wrong"), ("auth", "wrong"),
    ("hello", 2, "auth", "u", "wrong", "setname", "me"), ("hello", 2, "setname", "me"), ("echo", "end"),
]


def seen_by_monitor(address):
    """What MONITOR shows of these commands: without the time, and with "me" for the client's address."""
    with Connection(address, 30) as monitor, Connection(address, 30) as client:
        assert monitor.command("MONITOR") == "OK"
        for request in SEEN_BY_MONITORS:
            client.command(*request)
        lines = []
        while not lines or not lines[-1].endswith('"echo" "end"'):
            line = monitor.read_reply()
            assert re.match(r"\d+\.\d{6} \[\d (127\.0\.0\.1:\d+|lua)\] ", line), line
            lines.append(re.sub(r"^\S+ |127\.0\.0\.1:\d+", "", line))
        return lines


def test_monitor_shows_what_that_of_redis_shows(scratch):
    with Cluster(size=1) as cluster, RedisReference(scratch) as redis:
        assert seen_by_monitor(cluster.wait_for_leader().address) == seen_by_monitor(redis.address)
