"""FEED: every change of the keys with a prefix, in order, and an error in place of a gap."""

import contextlib
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from resp import Connection


def connect(node):
    return Connection("127.0.0.1:%d" % node.plain_port)


def entries(reply):
    return [(entry_id.decode(), {name.decode(): value.decode() for name, value in zip(fields[::2], fields[1::2])}) for entry_id, fields in reply]


class Reader:
    def __init__(self, connection, key, options):
        self.connection, self.key = connection, key
        assert self.ask(f"FEED CREATE {key} {options}") == "OK"
        self.position = "0"
        assert self.news() == ["begin"]

    def ask(self, line):
        return self.connection.command(*line.split())

    def read(self):
        reply = self.ask(f"XREAD STREAMS {self.key} {self.position}")
        assert not isinstance(reply, str), reply
        found = entries(reply[0][1]) if reply else []
        self.position = found[-1][0] if found else self.position
        return found

    def news(self, *lines):
        self.connection.pipeline([line.split() for line in lines])
        return [" ".join(value for name, value in fields.items() if name != "first") for _, fields in self.read()]

    def has_gap(self):
        return str(self.ask(f"XREAD STREAMS {self.key} {self.position}")).startswith("TRIMMED")


@pytest.fixture(scope="module")
def nodes():
    with Cluster(3, STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster
        cluster.wait_until_equal()


@pytest.fixture
def feed(nodes):
    with connect(nodes.followers()[0]) as connection:
        yield Reader(connection, "k:feed", "PREFIX k: VALUES")
        for row in connection.command("FEED", "LIST"):
            assert connection.pipeline([["SELECT", row[3]], ["FEED", "DROP", row[1]]]) == ["OK", 1]
        connection.command("FLUSHALL")


def test_each_kind_of_change_is_told_once(feed):
    assert feed.news("SET k:a 1", "INCR k:a", "SET other 1", "SET k:a 5 NX", "DEL k:none", "LPUSH k:a x") == ["put k:a set 1", "put k:a incr 2"]
    assert feed.news("MSET k:a 3 k:b 4 k:a 5") == ["put k:a mset 5", "put k:b mset 4"]
    assert feed.news("RENAME k:a k:c", "RENAME other k:d") == ["del k:a rename", "put k:c rename 5", "put k:d rename 1"]
    assert feed.news("EXPIRE k:b 100", "EXPIRE k:b -1") == ["put k:b expire 4", "del k:b expire"]
    assert feed.news("MOVE k:c 1", "SELECT 1", "SET k:x 1", "COPY k:c k:e DB 0", "SELECT 0") == ["del k:c move", "put k:e copy 5"]
    assert feed.news("RPUSH k:l x", "LMOVE k:l k:l LEFT RIGHT", "LPOP k:l") == ["put k:l rpush", "put k:l lmove", "del k:l lpop"]
    work = "XREADGROUP GROUP g c STREAMS k:s >"
    assert feed.news("XADD k:s 1 f v", "XGROUP CREATE k:s g 0", work, work, "XACK k:s g 1") == [
        "put k:s xadd", "put k:s xgroup", "put k:s xreadgroup", "put k:s xack"]
    assert feed.news("SET k:big " + "x" * 16384, "APPEND k:big x") == ["put k:big set " + "x" * 16384, "put k:big append"]


def test_expiry_is_told_but_no_token_of_once(feed):
    told = feed.news("ONCE k:token 1 SET k:a 1", "HSET k:h a 1 b 2", "HPEXPIRE k:h 200 FIELDS 1 a", "PEXPIRE k:a 1100")
    wait_until(lambda: told.extend(feed.news()) or "expired k:a" in told, 10, "the expiry")
    assert told == ["put k:a set 1", "put k:h hset", "put k:h hpexpire", "put k:a pexpire 1", "put k:h", "expired k:a"]


def test_changes_of_one_request_name_their_first_entry(feed):
    script = "redis.call('set', 'k:a', 1) redis.call('del', 'k:a') redis.call('del', 'k:b') return redis.call('xrange', 'k:feed', '-', '+')"
    seen = feed.connection.pipeline([["SET", "k:z", 1], ["MULTI"], ["SET", "k:a", 1], ["SET", "k:b", 1], ["EXEC"], ["EVAL", script, 0], ["EVAL", script, 0]])
    found = feed.read()
    ids = [entry_id for entry_id, _ in found]
    assert [fields.get("first") for _, fields in found] == [None, None, ids[1], None, ids[3], ids[3], None, ids[6]]
    assert entries(seen[-1])[1:] == found


def test_blocked_clients_are_served_from_a_feed_and_their_pops_are_told(feed, nodes):
    node = nodes.followers()[1]
    feed.ask("XGROUP CREATE k:feed g $")
    with connect(node) as reader, connect(node) as consumer, connect(node) as worker:
        reader.send("XREAD", "BLOCK", 0, "STREAMS", "k:feed", "$")
        consumer.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "k:feed", ">")
        worker.send("BLPOP", "k:l", 0)
        wait_until(lambda: b"blocked_clients:3" in node.command("INFO", "clients"), 10, "all wait")
        assert feed.news("RPUSH k:l x") == ["put k:l rpush", "del k:l blpop"]
        assert len(reader.read_reply()[0][1]) == len(consumer.read_reply()[0][1]) == 2
        assert worker.read_reply() == [b"k:l", b"x"]


def test_only_kvd_writes_a_feed(feed):
    feed.news("SET k:a 1", "RPUSH l 1")
    for line in ("DEL k:a k:feed", "SET k:feed 1", "XADD k:feed * a 1", "XDEL k:feed 1", "XSETID k:feed 99999999999999", "EXPIRE k:feed 1",
                 "RENAME k:feed x", "RENAME k:a k:feed", "MOVE k:feed 1", "COPY k:feed x", "SORT l STORE k:feed", "SUNIONSTORE k:feed x",
                 "XACKDEL k:feed g IDS 1 1", "SWAPDB 1 0"):
        assert "change feed" in str(feed.ask(line)), line
    replies = feed.connection.pipeline([line.split() for line in ("SELECT 1", "SET k:feed 1", "COPY k:feed k:feed DB 0 REPLACE", "SELECT 0")])
    assert replies[1] == "OK" and "change feed" in replies[2]
    assert feed.news() == []
    assert feed.connection.command("EVAL", "redis.pcall('del', 'k:feed') return redis.call('del', 'k:a')", 0) == 1
    assert feed.news() == ["del k:a del"]


def test_a_reader_that_is_too_far_behind_gets_an_error(feed):
    feed.ask("XGROUP CREATE k:feed g 0")
    assert feed.ask("FEED CREATE k:feed PREFIX k: VALUES MAXLEN 20") == "OK"
    for _ in range(5):
        assert len(feed.news(*["INCR k:a"] * 20)) == 20
    assert 20 <= feed.ask("XLEN k:feed") < 25
    feed.connection.pipeline([["INCR", "k:a"]] * 25)
    assert feed.has_gap()
    assert feed.ask("XREAD STREAMS k:feed 99999999999999").code == "TRIMMED"
    assert feed.ask("XREADGROUP GROUP g c BLOCK 0 STREAMS k:feed >").code == "TRIMMED"
    feed.ask("XGROUP SETID k:feed g 0")
    assert feed.ask("XREADGROUP GROUP g c STREAMS k:feed >") == feed.ask("XREAD STREAMS k:feed 0") != None


def test_old_entries_and_trimmed_ones_leave_a_gap(feed):
    aged = Reader(feed.connection, "aged", "PREFIX k: MAXAGE 1")
    feed.ask("SET k:a 1")
    time.sleep(1.05)
    feed.ask("SET k:a 2")
    assert aged.has_gap() and feed.ask("XLEN aged") == 1 and not feed.has_gap()
    assert feed.ask("XTRIM k:feed MAXLEN 1") == 2 and feed.has_gap()


def test_no_old_position_is_valid_after_a_flush_or_a_drop(feed):
    assert feed.news("SELECT 1", "FLUSHDB", "SELECT 0") == []
    assert feed.news("XGROUP CREATE k:feed g 0", "FLUSHDB", "SET k:a 1") == ["flush flushdb", "put k:a set 1"]
    assert feed.ask("XINFO GROUPS k:feed") == []
    feed.connection.command("EVAL", "redis.call('set', 'k:a', 2) redis.call('flushall')", 0)
    assert feed.has_gap()
    feed.position = "0"
    assert feed.news() == ["flush flushall"]
    lines = ("INCR k:a", "INCR k:a", "XREVRANGE k:feed + - COUNT 1", "FEED DROP k:feed", "FEED CREATE k:feed PREFIX k:", "INCR k:a", "INCR k:a")
    feed.position = feed.connection.pipeline([line.split() for line in lines])[2][0][0].decode()
    assert feed.has_gap()


def test_a_wrong_feed_is_refused_with_its_cause(feed):
    feed.ask("SET taken 1")
    for line, cause in (("f", "needs a PREFIX"), ("f PREFIX k:*", "no pattern"), ("f PREFIX a PREFIX b", "one PREFIX"), ("f PREFIX a MAXLEN 0", "MAXLEN"),
                        ("f PREFIX a MAXAGE -1", "MAXAGE"), ("f PREFIX a b", "syntax"), ("taken PREFIX a", "BUSYKEY"), ("k:feed PREFIX a", "exists")):
        assert cause in feed.ask("FEED CREATE " + line)
    assert feed.ask("FEED DROP taken") == 0
    assert "not allowed" in feed.connection.command("EVAL", "return redis.call('feed', 'drop', 'k:feed')", 0)
    assert "not allowed" in feed.connection.pipeline([["MULTI"], ["FEED", "DROP", "k:feed"], ["EXEC"]])[1]
    assert "not allowed" in feed.ask("ONCE t 1 FEED DROP k:feed")
    assert feed.ask("FEED LIST") == [[b"key", b"k:feed", b"db", 0, b"prefix", b"k:", b"maxlen", 1000000, b"maxage", 0, b"values", 1]]
    replies = feed.connection.pipeline([["FEED", "CREATE", f"f{i}", "PREFIX", ""] for i in range(64)])
    assert replies[:63] == ["OK"] * 63 and "64" in replies[63]
    assert feed.news("SET k:a 1") == ["put k:a set 1"] and feed.ask("XLEN f0") == feed.ask("XLEN f62") == 2


def test_the_example_of_the_manual_keeps_its_copy_through_failures(tmp_path):
    page = (Path(__file__).parents[3] / "docs" / "feed.md").read_text()
    with Cluster(3, {"checkpoint-idle": "100ms"}, plain=True) as cluster:
        node = cluster.wait_for_leader()
        program = page.split("```python\n")[1].split("```")[0].replace("7010", str(node.plain_port))

        def write(*lines):
            with connect(cluster.wait_for_leader()) as connection:
                connection.pipeline([line.split() for line in lines])

        def expect(**users):
            def is_copied():
                with contextlib.suppress(sqlite3.OperationalError), contextlib.closing(sqlite3.connect(tmp_path / "copy.db")) as copy:
                    return dict(copy.execute("SELECT * FROM users")) == {b"user:" + key.encode(): value.encode() for key, value in users.items()}
            wait_until(is_copied, 30, "the copy is up to date")

        write("SET user:a 1", "SET other 1", "FEED CREATE changes PREFIX user: VALUES MAXLEN 20")
        process = subprocess.Popen([sys.executable, "-c", program], cwd=tmp_path, stdout=subprocess.DEVNULL)
        try:
            expect(a="1")
            write("RENAME user:a user:b", "SET user:c 1 PX 50", "SET user:d " + "x" * 20000, "RPUSH user:list 1")
            expect(b="1", d="x" * 20000)
            node.kill9()
            write("DEL user:d", *["INCR user:b"] * 99, "SAVE")  # more than the feed keeps
            node.start()
            expect(b="100")
            cluster.restart_all()
            write("INCR user:b")
            expect(b="101")
            write("FLUSHALL", "SET user:e 1")
            expect(e="1")
        finally:
            process.kill()
            process.wait()
        cluster.wait_until_equal()


def test_the_dump_of_a_feed_becomes_an_ordinary_stream(feed):
    feed.news("SET k:dumped 1")
    assert feed.ask("XTRIM k:feed MAXLEN 1") == 1
    assert feed.connection.command("RESTORE", "restored", 0, feed.ask("DUMP k:feed")) == "OK"
    assert feed.ask("XREAD STREAMS restored 0-1")[0][1] == feed.ask("XRANGE k:feed - +")
    assert feed.ask("DEL restored") == 1


def test_trimming_what_is_acknowledged_leaves_no_hole(feed):
    feed.news("XGROUP CREATE k:feed g $", "MSET k:1 1 k:2 2 k:3 3")
    ids = [entry[0] for entry in feed.ask("XREADGROUP GROUP g c STREAMS k:feed >")[0][1]]
    assert feed.connection.command("XACK", "k:feed", "g", ids[0], ids[2]) == 2
    assert feed.ask("XTRIM k:feed MAXLEN 0 ACKED") == 2
    assert [entry[0] for entry in feed.ask("XRANGE k:feed - +")] == ids[1:]


def test_the_permission_to_write_does_not_allow_feeds(feed, nodes):
    assert feed.ask("ACL SETUSER app on >secret ~app:* +@read +@write +@stream +@keyspace") == "OK"
    with connect(nodes.followers()[0]) as app:
        assert app.command("AUTH", "app", "secret") == "OK"
        assert str(app.command("FEED", "CREATE", "app:all", "PREFIX", "")).startswith("NOPERM")
        assert str(app.command("FEED", "DROP", "app:all")).startswith("NOPERM")


def test_a_reader_that_waits_at_0_hears_of_what_was_trimmed_meanwhile(feed, nodes):
    node = nodes.followers()[1]
    feed.ask("XTRIM k:feed MAXLEN 0")
    with connect(node) as reader:
        reader.send("XREAD", "BLOCK", 0, "STREAMS", "k:feed", 0)
        wait_until(lambda: b"blocked_clients:1" in node.command("INFO", "clients"), 10, "it waits")
        feed.connection.pipeline([line.split() for line in ("MULTI", "MSET k:a 1 k:b 2", "XTRIM k:feed MAXLEN 1", "EXEC")])
        assert str(reader.read_reply()).startswith("TRIMMED")


def test_a_group_that_starts_over_forgets_its_trimmed_entries(feed):
    claim = "XREADGROUP GROUP g c CLAIM 0 STREAMS k:feed >"
    feed.news("XGROUP CREATE k:feed g $", "MSET k:a 1 k:b 2", claim)
    feed.ask("XTRIM k:feed MAXLEN 1")
    assert feed.ask(claim).code == "TRIMMED"
    feed.ask("XGROUP SETID k:feed g $")
    assert feed.ask("XPENDING k:feed g")[0] == len(feed.ask(claim)[0][1]) == 1


def test_a_feed_can_be_shortened_above_maxmemory(feed):
    feed.ask("CONFIG SET maxmemory 1")
    try:
        assert feed.ask("SET k:a 1").code == "OOM"
        assert feed.ask("FEED CREATE k:feed PREFIX k: VALUES MAXLEN 5") == "OK"
    finally:
        feed.ask("CONFIG SET maxmemory 0")


def test_removals_of_a_script_keep_the_names_of_their_commands(feed):
    feed.news("MSET k:a 1 k:b 2")
    feed.connection.command("EVAL", "redis.call('unlink', 'k:a') redis.call('del', 'k:b')", 0)
    assert feed.news() == ["del k:a unlink", "del k:b del"]
