"""maxmemory: a limit on the size of the data, with the rules of Redis for transactions, scripts and functions."""

import pytest

from changes import change_on_the_spot
from kvd_cluster import EXIT_USAGE, PATIENCE, STEADY, Cluster, run_kvd, wait_until
from redis_reference import RedisReference
from resp import Connection, ErrorReply

OOM = "OOM command not allowed when used memory > 'maxmemory'."
LIMIT = 8 << 20
VALUE = b"v" * 100000
LIBRARY = """#!lua name=%s
local function set() return redis.call('SET', 'k', 'new') end
redis.register_function('%s', set)
redis.register_function{function_name='%s_anyway', callback=set, flags={'allow-oom'}}
redis.register_function{function_name='%s_reads', callback=function() return 1 end, flags={'no-writes'}}"""
FULL = "the limit is reached here"
CASES = {
    "commands": [FULL, ("SET", "k", "new"), ("RPUSH", "l", 1), ("GET", "k"), ("EXPIRE", "k", 100), ("DEL", "k")],
    "while gathering": [("MULTI",), ("DEL", "k"), FULL, ("SET", "k", "new"), ("EXEC",)],
    "discard": [FULL, ("MULTI",), ("SET", "k", "new"), ("DISCARD",)],
    "at exec": [("MULTI",), ("DEL", "k"), ("SET", "other", 1), FULL, ("EXEC",)],
    "at exec, watched": [("WATCH", "k"), ("MULTI",), ("SET", "k", "new"), FULL, ("EXEC",)],
    "exec that adds nothing": [("MULTI",), ("GET", "k"), ("DEL", "k"), FULL, ("EXEC",)],
    "exec with a function": [("MULTI",), ("DEL", "k"), ("FCALL", "f", 0), FULL, ("EXEC",)],
    "first write": [FULL, ("EVAL", "return redis.pcall('SET', 'k', 'new')", 0), ("EVAL", "return redis.call('GET', 'k')", 0)],
    "later write": [FULL, ("EVAL", "redis.call('DEL', 'k') return redis.call('SET', 'k', 'new')", 0)],
    "behind a message": [FULL, ("EVAL", "redis.call('PUBLISH', 'c', 'm') return redis.pcall('SET', 'k', 'new')", 0)],
    "flags": [FULL, ("EVAL", "#!lua\nreturn 1", 0), ("EVAL", "#!lua flags=no-writes\nreturn 1", 0),
              ("EVAL", "#!lua flags=allow-oom\nreturn redis.call('SET', 'k', 'new')", 0)],
    "functions": [FULL, ("FCALL", "f", 0), ("GET", "k"), ("FCALL", "f_reads", 0), ("FCALL", "f_anyway", 0)],
    "loading": [FULL, ("FUNCTION", "LOAD", LIBRARY % (("g",) * 4)), ("SCRIPT", "LOAD", "return 'kept'"),
                ("ACL", "SETUSER", "somebody")],
}


@pytest.fixture(scope="module")
def cluster():
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster


def connect(node):
    return Connection(node.settings["plain-listen"], 60 * PATIENCE)


def set_limit(addresses, limit):
    for address in addresses:
        with Connection(address) as connection:
            assert connection.command("CONFIG", "SET", "maxmemory", limit) == "OK"


def addresses_of(cluster):
    return [node.settings["plain-listen"] for node in cluster.nodes]


def info(connection):
    return dict(line.split(":") for line in connection.command("INFO", "memory").decode().split()[2:])


def play(address, addresses, steps):
    set_limit(addresses, 0)
    with Connection(address) as connection:
        connection.pipeline([("FLUSHALL",), ("SET", "k", "old"), ("FUNCTION", "LOAD", "REPLACE", LIBRARY % (("f",) * 4))])
        return [set_limit(addresses, 1) if step is FULL else connection.command(*step) for step in [*steps, ("GET", "k")]]


def test_the_same_is_refused_as_in_redis(cluster, tmp_path):
    with RedisReference(str(tmp_path)) as redis:
        for name, steps in CASES.items():
            expected = play(redis.address, [redis.address], steps)
            for node in (cluster.wait_for_leader(), cluster.followers()[0]):
                assert play(node.settings["plain-listen"], addresses_of(cluster), steps) == expected, name


def test_a_transaction_that_only_deletes_is_taken(cluster):
    steps = [FULL, ("MULTI",), ("GET", "k"), ("DEL", "k"), ("EXEC",)]
    assert play(addresses_of(cluster)[0], addresses_of(cluster), steps)[-2:] == [[b"old", 1], None]


def test_a_refusal_within_a_script_counts_once(cluster):
    address = cluster.wait_for_leader().settings["plain-listen"]
    for script in ("redis.pcall('SET', 'k', 1)", "redis.call('SET', 'k', 1)"):
        steps = [FULL, ("CONFIG", "RESETSTAT"), ("EVAL", script, 0), ("INFO", "errorstats")]
        assert play(address, [address], steps)[-2].split()[2:] == [b"errorstat_OOM:count=1"]


def test_a_repeated_once_gets_its_answer(cluster):
    alone, gathered = ("ONCE", "a", 60, "INCR", "n"), [("MULTI",), ("ONCE", "b", 60), ("INCR", "n"), ("EXEC",)]
    steps = [alone, *gathered, FULL, alone, *gathered, ("ONCE", "c", 60, "INCR", "n"), ("GET", "n")]
    for address in addresses_of(cluster):
        answers = play(address, addresses_of(cluster), steps)
        assert answers[:5] == answers[6:11] and answers[11:13] == [OOM, b"2"], answers


def fill(connection, command):
    """Until it is refused. Returns the bytes that were taken."""
    for number in range(20 * LIMIT // len(VALUE)):
        answer = connection.command(*command(number))
        if isinstance(answer, ErrorReply):
            assert answer == OOM
            return number * len(VALUE)
    pytest.fail("nothing was refused")


@pytest.mark.parametrize("command, removal", [
    (lambda number: ("SET", number, VALUE), ("FLUSHALL",)),
    (lambda number: ("RPUSH", "jobs", VALUE), ("DEL", "jobs")),
], ids=["strings", "one list"])
def test_data_grows_to_the_limit_and_a_deletion_makes_room(cluster, command, removal):
    node = cluster.followers()[0]
    set_limit(addresses_of(cluster), "8mb")
    with connect(node) as connection:
        assert fill(connection, command) > LIMIT / 2
        fields = info(connection)
        assert int(fields["data_bytes"]) > int(fields["maxmemory"]) == LIMIT
        assert connection.command("CONFIG", "GET", "maxmemory") == [b"maxmemory", b"%d" % LIMIT]
        connection.command(*removal)
        wait_until(lambda: int(info(connection)["data_bytes"]) < LIMIT / 2, 30, "room")
        assert connection.command("SET", "k", "v") == "OK"
    assert "event=over-maxmemory " in node.log_text() and "event=over-maxmemory-ended" in node.log_text()
    cluster.wait_until_equal()


def scattered(number):
    return b"%016x" % (number * 0x9E3779B97F4A7C15 % (1 << 64))


@pytest.mark.parametrize("add, remove", [
    (lambda name: ("SET", name, b"v" * 200), lambda name: ("DEL", name)),
    (lambda name: ("SET", name * 40, 1, "EX", 1000), lambda name: ("PEXPIRE", name * 40, 1)),
    (lambda name: ("HSET", "hash", name, b"v" * 200), lambda name: ("HDEL", "hash", name)),
    (lambda name: ("ZADD", "sorted", int(name[:8], 16), name * 8), lambda name: ("ZREM", "sorted", name * 8)),
], ids=["strings", "long keys that expire", "fields", "members"])
def test_what_is_deleted_here_and_there_makes_room_at_once(cluster, add, remove):
    """No page becomes empty by this."""
    names = [scattered(number) for number in range(5000)]
    set_limit(addresses_of(cluster), 0)
    with connect(cluster.wait_for_leader()) as connection:
        def size():
            return int(info(connection)["data_bytes"])

        def is_written():
            return b"rdb_changes_since_last_save:0" in connection.command("INFO", "persistence")

        connection.pipeline([("FLUSHALL",), *map(add, names)])
        set_limit(addresses_of(cluster), 1)
        wait_until(is_written, 30, "a checkpoint")
        full = size()
        assert 1_000_000 < full < 6_000_000
        set_limit(addresses_of(cluster), full * 92 // 100)
        assert connection.command("SET", "k", "v") == OOM
        assert connection.pipeline([remove(name) for name in names[:500]]) == [1] * 500
        wait_until(lambda: connection.command("SET", "k", "v") == "OK", 30, "room")
        assert size() > full * 0.88
        connection.command("FLUSHALL")
        set_limit(addresses_of(cluster), 1)
        wait_until(lambda: size() < full / 10, 30, "an empty map")


def test_what_is_overwritten_does_not_count(cluster):
    set_limit(addresses_of(cluster), LIMIT)
    with connect(cluster.wait_for_leader()) as connection:
        for number in range(3 * LIMIT // len(VALUE)):
            assert connection.command("SET", number % 50, VALUE) == "OK"


def test_a_follower_with_a_lower_limit_takes_what_the_leader_would_take(cluster):
    strict = cluster.followers()[0]
    set_limit(addresses_of(cluster), 0)
    with connect(strict) as refused, connect(cluster.wait_for_leader()) as taken:
        refused.command("EXISTS", "k")  # now it has applied the cluster's setting
        change_on_the_spot(strict, maxmemory=1)
        wait_until(lambda: refused.command("SET", "k", "a") == "OK", 10, "the follower to hear of the leader's limit")
        assert taken.command("CONFIG", "SET", "maxmemory", 1) == "OK"
        assert refused.pipeline([("GET", "k")]) + [refused.command("SET", "k", "b")] == [b"a", OOM]
        set_limit(addresses_of(cluster), 0)
    cluster.wait_until_equal()


def test_who_asks_for_eviction_without_a_cache_is_told(cluster):
    set_limit(addresses_of(cluster), 0)
    with connect(cluster.nodes[0]) as connection:
        assert "no database is a cache" in connection.command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
        assert connection.command("CONFIG", "GET", "maxmemory") == [b"maxmemory", b"0"]
        assert (info(connection)["maxmemory_human"], info(connection)["maxmemory_policy"]) == ("0B", "noeviction")
    assert run_kvd("--check-config", "--maxmemory", "1gb", "--maxmemory-policy", "noeviction").returncode == 0
    result = run_kvd("--check-config", "--maxmemory", "1gb", "--maxmemory-policy", "lru")
    assert result.returncode == EXIT_USAGE and "is not one of noeviction|allkeys-lru|" in result.stderr
