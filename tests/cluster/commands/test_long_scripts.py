"""Scripts that empty a cache as shops and blogs do it, with 100,000 keys: they come to their end, and others go on meanwhile."""

import threading

import pytest

from changes import change_on_the_spot
from kvd_cluster import PATIENCE, Cluster, wait_until
from resp import Connection, ErrorReply

KEYS = 100000
SCRIPTS = {
    "page by page": """
        local cursor, gone = 0, 0
        repeat
            local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1])
            cursor = tonumber(page[1])
            for _, key in pairs(page[2]) do
                redis.call('DEL', key)
                gone = gone + 1
            end
        until cursor == 0
        return gone""",
    "large pages": """
        local cursor, gone = '0', 0
        repeat
            local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1], 'COUNT', 1000)
            cursor = page[1]
            for _, key in ipairs(page[2]) do gone = gone + redis.call('UNLINK', key) end
        until cursor == '0'
        return gone""",
    "all at once": """
        local keys = redis.call('KEYS', ARGV[1])
        for i = 1, #keys, 5000 do redis.call('DEL', unpack(keys, i, math.min(i + 4999, #keys))) end
        return #keys""",
}


class Others:
    """A client of each node that reads and writes without a pause."""

    def __init__(self, nodes):
        self.answers = []
        self.errors = []
        self.is_over = threading.Event()
        self.threads = [threading.Thread(target=self.ask, args=(node, number)) for number, node in enumerate(nodes)]

    def ask(self, node, number):
        with connect(node) as connection:
            count = 0
            while not self.is_over.is_set():
                count += 1
                for request, right in ((("INCR", "n%d" % number), count), (("GET", "n%d" % number), b"%d" % count)):
                    answer = connection.command(*request)
                    (self.answers if answer == right else self.errors).append(answer)

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()


@pytest.fixture(scope="module")
def cluster():
    with Cluster(settings={"script-timeout": "60s"}, plain=True) as cluster:  # the machine may be busy
        yield cluster


def connect(node):
    return Connection(node.settings["plain-listen"], 60 * PATIENCE)


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_script_empties_a_cache_while_others_go_on(cluster, name):
    leader = cluster.wait_for_leader()
    node = leader if name == "large pages" else cluster.followers()[0]
    with connect(node) as connection:
        for first in range(0, KEYS, 10000):
            pairs = (("blog:options:%d" % number, "value") for number in range(first, first + 10000))
            assert connection.command("MSET", *(word for pair in pairs for word in pair)) == "OK"
        with Others(cluster.nodes) as others:
            assert connection.command("EVAL", SCRIPTS[name], 0, "blog:*") == KEYS
        assert not others.errors and len(others.answers) > 0, others.errors[:3]
        assert connection.command("KEYS", "blog:*") == []
        connection.command("DEL", *("n%d" % number for number in range(len(cluster.nodes))))
    assert cluster.find_leader() is leader


def test_a_script_can_be_killed_from_each_node(cluster):
    for node in cluster.nodes:
        with connect(cluster.nodes[0]) as connection, connect(node) as administrator:
            connection.send("EVAL", "redis.call('SET', 'a', 1) while true do end", 0)
            while administrator.command("SCRIPT", "KILL") != "OK":
                pass
            answer = connection.read_reply()
            assert isinstance(answer, ErrorReply) and "killed" in str(answer), answer
            assert administrator.command("EXISTS", "a") == 0


def test_the_time_of_scripts_can_be_changed_while_a_node_runs(cluster):
    leader = cluster.wait_for_leader()
    with connect(leader) as connection:
        try:
            assert connection.command("CONFIG", "SET", "script-timeout", "100ms") == "OK"
            answer = connection.command("EVAL", "while true do end", 0)
            assert isinstance(answer, ErrorReply) and "script-timeout" in str(answer), answer
        finally:
            connection.command("CONFIG", "SET", "script-timeout", "60s")


ENDLESS = "redis.call('SET', 'a', 1) while true do end"


@pytest.fixture
def busy_leader(cluster):
    leader = cluster.wait_for_leader()
    change_on_the_spot(leader, lua_time_limit=10)
    yield leader
    with leader.connect_as_administrator() as administrator:
        administrator.command("SCRIPT", "KILL")
        assert administrator.command("CONFIG", "GET", "busy-reply-threshold") == [b"busy-reply-threshold", b"10"]
        administrator.command("CONFIG", "SET", "busy-reply-threshold", 0)


def load_endless_function(connection):
    library = "#!lua name=endless\nredis.register_function('endless', function() %s end)" % ENDLESS
    assert connection.command("FUNCTION", "LOAD", "REPLACE", library) == b"endless"


@pytest.mark.parametrize("request_, kind, other_kind", [(("EVAL", ENDLESS, 0), "SCRIPT", "FUNCTION"),
                                                        (("FCALL", "endless", 0), "FUNCTION", "SCRIPT")])
def test_others_are_told_that_the_leader_is_busy_if_they_want_that(cluster, busy_leader, request_, kind, other_kind):
    busy = "BUSY Redis is busy running a script. You can only call %s KILL." % kind
    follower = cluster.followers()[0]
    with connect(busy_leader) as runner, connect(busy_leader) as other, connect(busy_leader) as gathering:
        load_endless_function(runner)
        assert gathering.pipeline([("MULTI",), ("SET", "b", 1)]) == ["OK", "QUEUED"]
        runner.send(*request_)
        wait_until(lambda: other.command("PING") == busy, 30, "-BUSY")
        runner.send("PING")
        assert gathering.command("EXEC") == "EXECABORT Transaction discarded because of: " + busy
        assert other.pipeline([("SET", "b", 1), (other_kind, "KILL"), ("WATCH", "b"), ("MULTI",), ("SET", "b", 1)]) == \
            [busy, busy, "OK", "OK", busy]
        with connect(follower) as elsewhere, busy_leader.connect_as_administrator() as administrator:
            assert [elsewhere.command("EXISTS", "a"), administrator.command("EXISTS", "a")] == [0, 0]
        assert busy_leader.status() is not None
        assert gathering.command(kind, "KILL") == "OK"
        assert other.command("EXEC").startswith("EXECABORT Transaction discarded because of previous errors")
        assert "killed" in runner.read_reply() and runner.read_reply() == "PONG"
        assert other.command("EXISTS", "a", "b") == 0


@pytest.mark.parametrize("request_, kind", [(("EVAL", ENDLESS, 0), "SCRIPT"), (("FCALL", "endless", 0), "FUNCTION")])
def test_the_plain_clients_of_a_follower_are_told_so_too(cluster, busy_leader, request_, kind):
    busy = "BUSY Redis is busy running a script. You can only call %s KILL." % kind
    follower, second = cluster.followers()
    with connect(follower) as runner, connect(follower) as other, connect(second) as elsewhere:
        load_endless_function(runner)
        assert other.command("CONFIG", "SET", "lua-time-limit", 10) == "OK"
        runner.send(*request_)
        wait_until(lambda: other.command("PING") == busy, 30, "-BUSY")
        wait_until(lambda: elsewhere.command("PING") == busy, 30, "-BUSY at the other follower")
        runner.send("PING")
        assert [other.command("SET", "b", 1), follower.command("PING")] == [busy, "PONG"]
        assert other.command(kind, "KILL") == "OK"
        assert other.command("CONFIG", "GET", "lua-time-limit") == [b"lua-time-limit", b"10"]
        assert "killed" in runner.read_reply() and runner.read_reply() == "PONG"
        assert other.command("EXISTS", "a", "b") == 0
    for node in follower, second:
        change_on_the_spot(node, lua_time_limit=0)


def test_each_node_tells_which_function_runs(cluster):
    with connect(cluster.wait_for_leader()) as runner:
        load_endless_function(runner)
        follower = cluster.followers()[0]
        runner.send("FCALL", "endless", 1, "key", "value")
        for node in cluster.nodes:
            with connect(node) as other:
                running = wait_until(lambda: other.command("FUNCTION", "STATS")[1], 30, "the function")
                assert running[:5] == [b"name", b"endless", b"command", [b"fcall", b"endless", b"1", b"key", b"value"], b"duration_ms"]
                assert other.pipeline([("PING",), ("EXISTS", "a")]) == ["PONG", 0]
        with connect(follower) as other:
            assert other.command("SCRIPT", "KILL") == "OK"
            assert "killed" in runner.read_reply()
            assert other.command("FUNCTION", "STATS")[1] is None


def test_a_function_that_was_looked_at_from_another_node_counts_once(cluster):
    library = """#!lua name=slow
        redis.register_function('slow', function()
            redis.call('INCR', 'rounds')
            while not string.find(redis.call('INFO', 'clients'), 'maxclients:424') do end
            return redis.call('INCR', 'rounds')
        end)"""
    leader = cluster.wait_for_leader()
    with connect(leader) as runner, connect(cluster.followers()[0]) as other:
        assert runner.command("FUNCTION", "LOAD", library) == b"slow"
        runner.send("FCALL", "slow", 0)
        wait_until(lambda: other.command("FUNCTION", "STATS")[1], 30, "the function")
        assert other.command("GET", "rounds") is None
        change_on_the_spot(leader, maxclients=424)
        assert (runner.read_reply(), other.command("GET", "rounds")) == (2, b"2")
    cluster.wait_until_equal()
