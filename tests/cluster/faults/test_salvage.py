"""kvd salvage saves what is sound in a damaged node, and lists the rest."""

import errno
import os
import shutil
import struct
from pathlib import Path
from random import Random

import pytest

from backups import Restored
from data_damage import flip, stored_part_of, value_of
from disk_faults import PAGE, damage
from failing_disk import FailingDisk
from gateways import Gateway
from kvcli import OK, kvcli
from kvd_cluster import EXIT_CORRUPT, Cluster, rounds, runs_under_sanitizer, wait_until
from salvaging import COMPLETE, DATABASES, INCOMPLETE, SETTINGS, content_of, run_offline, salvage

LOST = (0, b"key:77")
LIBRARY = "#!lua name=lib\nredis.register_function('seven', function() return 7 end)"
ODD_KEY = b'odd "\\\n\x1b\xff'


def filled(cluster):
    node = cluster.wait_for_leader()
    with node.connect() as client:
        client.pipeline([*(("SET", f"key:{i}", value_of(i)) for i in range(200)), ("SET", ODD_KEY, value_of(777)),
                         ("SET", "long" * 200, value_of(778)), ("RPUSH", "list", *(f"item-{i:06}-" * 3 for i in range(2000))),
                         ("SADD", "set", *range(20)), ("FUNCTION", "LOAD", LIBRARY), ("ACL", "SETUSER", "caroline", "on", ">secret", "+@all"),
                         ("SELECT", 1), ("SET", "other", "of another database")])
    cluster.wait_until_equal()
    assert all(one.command("SAVE") == "OK" for one in cluster.nodes)
    return node


@pytest.fixture
def node():
    with Cluster(1, SETTINGS) as cluster:
        yield filled(cluster)


def stop_after(node, *writes):
    """The writes are only in the log. Returns the truth."""
    with node.connect() as client:
        for write in writes:
            client.command(*write)
    truth = content_of(node)
    node.kill9()
    return truth


def data_file(node):
    return Path(node.directory, "map-1", "data.mdb")


def records_of(content, number):
    return content[number * PAGE + struct.unpack_from("<H", content, number * PAGE + 14)[0]:(number + 1) * PAGE]


def page_with(node, text):
    """A page that was split may have remains of other records before its own."""
    content = data_file(node).read_bytes()
    return next(at // PAGE for at in range(0, len(content), PAGE) if text in records_of(content, at // PAGE))


def write_page(node, number, content):
    with data_file(node).open("r+b") as file:
        file.seek(number * PAGE)
        file.write(content)


def test_a_lone_node_that_cannot_start_gets_its_sound_keys_back(node):
    assert "stop the node first" in run_offline(node, "salvage", node.directory + ".early").stderr
    truth = stop_after(node, ("DEL", "key:77"), ("SET", "later", "v"))
    flip(node, "map-1", stored_part_of(77))
    node.start()
    assert node.wait_exit() == EXIT_CORRUPT
    result = salvage(node)
    assert result.code == COMPLETE and result.writes("replaced") == ['DEL "key:77" has replaced or removed a lost key']
    assert f"kvd restore {result.file}" in result.said.splitlines()[-1]
    assert kvcli([node], "verify", result.file).returncode == OK
    with Restored(result.file) as cluster:
        restored = cluster.start().leader()
        assert content_of(restored) == truth
        assert restored.command("FCALL", "seven", 0) == 7 and restored.command("AUTH", "caroline", "secret") == "OK"
    again = run_offline(node, "salvage", result.file)
    assert again.returncode == 3 and kvcli([node], "verify", result.file).returncode == OK


@pytest.mark.parametrize("writes, lost, doubted, lost_writes", [
    ([("SET", "key:77", "new", "EX", 9000), ("APPEND", "key:77", "!")], [], [], []),
    ([("APPEND", "key:77", "!"), ("SET", "key:77", "new", "NX")], ["key:77"], [], ['APPEND "key:77"', 'SET "key:77"']),
    ([("RENAME", "key:77", "key:1"), ("COPY", "key:1", "copy"), ("SET", "key:77", "new")], ["key:1", "copy"], [],
     ['RENAME "key:77" "key:1"', 'COPY "key:1" "copy"']),
    ([("MULTI",), ("SETNX", "key:77", "x"), ("INCR", "counter"), ("EXEC",)], ["key:77"], [], ['SETNX "key:77"']),
    ([("EVAL", "redis.call('SET', 'read', redis.call('GET', 'key:77')) return redis.call('APPEND', 'key:77', '!')", 0)], ["key:77"], [],
     ['APPEND "key:77"']),
    ([("ONCE", "token", 9000, "APPEND", "key:77", "!")], ["key:77", "token"], [], ['APPEND "key:77"']),
    ([("RENAME", "key:1", "key:77")], [], ["key:1", "key:77"], []),
    ([("SPOP", "set"), ("SORT", "set", "GET", "key:7*", "STORE", "sorted")], ["key:77"], ["set", "sorted"], []),
    ([("SWAPDB", 0, 1), ("APPEND", "key:77", "!"), ("SELECT", 1), ("FLUSHDB",)], [], [], []),
], ids=["overwritten", "appended", "renamed", "multi", "script", "once", "target", "depends-on-all", "databases"])
def test_writes_that_depend_on_a_lost_key_are_listed(node, writes, lost, doubted, lost_writes):
    truth = stop_after(node, *writes)
    flip(node, "map-1", stored_part_of(77))
    result = salvage(node)
    assert (result.keys("left out"), result.keys("in doubt")) == ({(0, key.encode()) for key in lost}, {(0, key.encode()) for key in doubted})
    assert result.writes("left out") == lost_writes and "warning  " not in result.said
    result.check(truth)


def test_a_blocked_client_and_a_feed_carry_the_doubt_further(node):
    assert node.command("FEED", "CREATE", "feed", "PREFIX", "") == "OK"
    with node.connect() as worker:
        worker.send("BLMOVE", "jobs", "taken", "LEFT", "LEFT", 0)
        wait_until(lambda: b"blocked_clients:1" in node.command("INFO", "clients"), 30, "the worker")
        assert node.command("SAVE") == "OK"
        node.command("LMOVE", "list", "jobs", "LEFT", "LEFT")
        assert worker.read_reply() == b"item-000000-" * 3
    truth = stop_after(node)
    flip(node, "map-1", b"item-001000-")
    result = salvage(node)
    assert (result.keys("left out"), result.keys("in doubt")) == ({(0, b"list"), (0, b"jobs")}, {(0, b"taken"), (0, b"feed")})
    result.check(truth)


def test_keys_are_named_and_escaped_whatever_part_of_them_is_damaged(node):
    truth = stop_after(node)
    for text in (b"kkey:77\x01\x01", stored_part_of(777), stored_part_of(778), b"item-001000-"):
        flip(node, "map-1", text)
    result = salvage(node)
    assert result.keys("left out") == {LOST, (0, ODD_KEY), (0, (b"long" * 200)[:95]), (0, b"list")}
    assert result.said.isascii() and "\x1b" not in result.said and not result.keys("in doubt")
    assert len(result.check(truth)) == len(truth) - 4


@pytest.mark.parametrize("kind", ["zeroed", "misplaced", "unreadable"])
def test_a_lost_page_costs_only_its_keys(node, kind):
    if kind == "unreadable" and runs_under_sanitizer():
        pytest.skip("a sanitizer must be loaded first")
    truth = stop_after(node, ("SET", "later", "v"))
    number, other = page_with(node, stored_part_of(77)), page_with(node, stored_part_of(150))
    content = data_file(node).read_bytes()
    on_page = {(0, b"key:%d" % i) for i in range(200) if stored_part_of(i) in records_of(content, number)}
    if kind == "unreadable":
        FailingDisk(node).fail("read page", files="map-1/data.mdb", block=number)
    else:
        write_page(node, number, bytes(PAGE) if kind == "zeroed" else content[other * PAGE:(other + 1) * PAGE])
    result = salvage(node)
    assert result.keys("left out") == on_page and "in doubt as a whole" not in result.said
    assert result.check(truth) == {key: value for key, value in truth.items() if key not in on_page}


def test_the_leaves_below_a_lost_branch_are_found(node):
    truth = stop_after(node)
    content = data_file(node).read_bytes()
    branches = [at // PAGE for at in range(0, len(content), PAGE) if struct.unpack_from("<QxxH", content, at) == (at // PAGE, 1)]
    assert len(branches) >= 4
    for number in branches:
        write_page(node, number, bytes(PAGE))
        result = salvage(node)
        assert result.code == COMPLETE and "The log has all writes" not in result.said, result.said
        write_page(node, number, content[number * PAGE:(number + 1) * PAGE])
    assert result.restored() == truth


def test_a_page_with_old_values_gets_a_warning(node):
    number = page_with(node, stored_part_of(77))
    old = data_file(node).read_bytes()[number * PAGE:(number + 1) * PAGE]
    node.command("SET", "key:77", value_of(977))
    node.command("SAVE")
    truth = stop_after(node)
    number = page_with(node, stored_part_of(977))
    write_page(node, number, struct.pack("<Q", number) + old[8:])
    result = salvage(node)
    assert result.code == INCOMPLETE and "database 0 is in doubt as a whole: some values may be old" in result.said
    assert "database 1" not in result.said and result.check(truth).keys() == truth.keys()


def test_a_file_that_is_cut_off_is_made_up_for_by_a_whole_log(node):
    truth = stop_after(node, ("SET", "later", "v"))
    os.truncate(data_file(node), 3 * PAGE)
    assert salvage(node).restored() == truth
    shutil.rmtree(Path(node.directory, "log"))
    result = salvage(node)
    assert result.code == EXIT_CORRUPT and "restore a backup" in result.said


def test_the_pages_of_a_file_without_its_tables_are_searched(node):
    node.command("SET", "key:1", "newer")
    node.command("SAVE")
    truth = stop_after(node)
    shutil.rmtree(Path(node.directory, "log"))
    sound = data_file(node).read_bytes()
    flip(node, "map-1", b"meta\x01\0\0\0")
    result = salvage(node)
    assert result.code == INCOMPLETE and "ALL DATABASES ARE IN DATABASE 0" in result.said and result.keys("left out") == {(0, b"list")}
    assert result.restored() == {(0, key): value for (_, key), value in truth.items() if key != b"list"}
    data_file(node).write_bytes(sound[:(page_with(node, stored_part_of(77)) + 1) * PAGE])
    assert salvage(node).restored()[LOST] == truth[LOST]


def test_large_writes_and_those_of_a_gateway_replace_lost_keys(node):
    with Gateway(node.cluster) as gateway, gateway.connect() as client:
        assert client.command("SET", "key:77", "new") == "OK"
    truth = stop_after(node, ("SET", "key:78", b"large" * 3_500_000), ("RPUSH", "list", b"large" * 3_500_000))
    for text in (stored_part_of(77), stored_part_of(78), b"item-001000-"):
        flip(node, "map-1", text)
    result = salvage(node)
    assert result.keys("left out") == {(0, b"list")} and result.writes("left out") == ['RPUSH "list"'], result.said
    result.check(truth)


def test_damaged_users_are_left_out_with_a_warning(node):
    truth = stop_after(node, ("ACL", "SETUSER", "caroline", "-set"), ("SET", "later", "v"))
    flip(node, "map-1", b"caroline")
    result = salvage(node)
    assert result.code == INCOMPLETE and "MAY NEED NO PASSWORD" in result.said
    with Restored(result.file) as cluster:
        restored = cluster.start().leader()
        assert content_of(restored) == truth and restored.command("ACL", "USERS") == [b"default"]


def test_a_damaged_entry_ends_the_data_there_and_later_writes_are_listed(node):
    node.command("SET", "before", "v")
    before = content_of(node)
    stop_after(node, ("SET", "hit", "the entry that is hit"), ("DEL", "key:1"), ("SET", "after", "v"))
    flip(node, "log", b"the entry that is hit", next(path.name for path in Path(node.directory, "log").iterdir() if b"is hit" in path.read_bytes()))
    result = salvage(node)
    assert result.writes("left out") == ['DEL "key:1"', 'SET "after"'] and result.keys("in doubt") == {(0, b"key:1"), (0, b"after")}
    assert "cannot be applied, because it is damaged" in result.said and result.restored() == before


def test_without_a_log_the_data_file_is_saved(node):
    before = content_of(node)
    truth = stop_after(node, ("SET", "later", "v"))
    flip(node, "log", b"hard_state")  # no node opens this log, but its entries are sound
    assert salvage(node).restored() == truth
    os.truncate(Path(node.directory, "log", "data.mdb"), 0)
    result = salvage(node)
    assert result.code == INCOMPLETE and "the log cannot be read" in result.said and "are missing" in result.said
    assert result.restored() == before


def test_a_disk_without_room_is_named(node):
    if runs_under_sanitizer():
        pytest.skip("a sanitizer must be loaded first")
    stop_after(node)
    FailingDisk(node).fail("write", errno.ENOSPC, files="*.part")
    result = run_offline(node, "salvage", Path(node.directory, "saved"))
    assert result.returncode == 5 and "name a file on another disk" in result.stderr and not list(Path(node.directory).glob("saved*"))


def test_each_of_three_damaged_members_tells_its_position():
    with Cluster(3, SETTINGS) as cluster:
        leader, behind = filled(cluster), cluster.followers()[0]
        behind.kill9()
        leader.command("SET", "later", "v")
        truth = content_of(leader)
        positions = {}
        for node in cluster.running:
            node.kill9()
        for node in cluster.nodes:
            flip(node, "map-1", stored_part_of(70 + node.id))
            result = salvage(node)
            assert result.keys("left out") == {(0, b"key:%d" % (70 + node.id))}
            positions[node] = int(result.said.split("position  entry ")[1].split()[0])
        assert positions[leader] > positions[behind]
        assert len(salvage(leader).check(truth)) == len(truth) - 1


# ---- random writes and faults ----

def random_write(random):
    def name(kind):
        return f"{kind}:{random.randrange(25)}" + ("-long" * 120 if random.random() < 0.03 else "")

    text = f"text-{random.randrange(10 ** 9):09}-" * random.choice([1, 1, 5, 300])
    kind, items = random.choice("slthz"), [f"{text[:15]}{i}" for i in range(random.choice([2, 2, 200]))]
    return random.choice([
        ("SET", name("s"), text), ("SET", name("s"), text, random.choice(["NX", "XX", "KEEPTTL"])), ("SET", name("s"), text, "EX", 9000),
        ("MSET", name("s"), text, name("s"), "v"), ("MSETNX", name("s"), text, name("s"), "v"), ("APPEND", name("s"), text),
        ("BITOP", "OR", name("s"), name("s"), name("s")), ("GETDEL", name("s")), ("SETRANGE", name("s"), random.choice([3, 70000]), "x"),
        ("RPUSH", name("l"), *items), ("LMOVE", name("l"), name("l"), "LEFT", "RIGHT"), ("LMPOP", 2, name("l"), name("l"), "LEFT"),
        ("SADD", name("t"), *items), ("SPOP", name("t")), ("SUNIONSTORE", name("t"), name("t"), name("t")),
        ("SORT", name("l"), "ALPHA", "STORE", name("l")), ("HSET", name("h"), *items), ("ZADD", name("z"), 1, text),
        ("ZUNIONSTORE", name("z"), 2, name("z"), name("t")), ("ZRANGESTORE", name("z"), name("z"), 0, -1), ("DEL", name(kind)),
        ("EXPIRE", name(kind), 9000), ("RENAME", name(kind), name(kind)), ("RENAMENX", name(kind), name(kind)),
        ("COPY", name(kind), name(kind), "DB", random.choice(DATABASES), *random.choice([(), ("REPLACE",)])),
        ("MOVE", name(kind), random.choice(DATABASES))])


def write_at_random(node, random, count):
    requests = []
    for _ in range(count):
        one, other = random_write(random), random_write(random)
        requests += random.choices([[one], [("MULTI",), one, other, ("EXEC",)], [("EVAL", "return redis.pcall(unpack(ARGV))", 0, *one)],
                                    [("ONCE", f"token:{random.randrange(30)}", 9000, *one)], [("SELECT", random.choice(DATABASES))],
                                    [("SWAPDB", *random.sample(DATABASES, 2))], [("FLUSHDB",)]], [700, 80, 80, 60, 70, 8, 1])[0]
    with node.connect() as client:
        for at in range(0, len(requests), 7):
            client.pipeline(requests[at:at + 7])


def flip_some_values(path, random):
    content = bytearray(path.read_bytes())
    for _ in range(random.choice([1, 4, 20])):
        at = content.find(b"text-", random.randrange(content.rindex(b"text-")))
        content[at + 6] ^= 1
    path.write_bytes(content)


@pytest.mark.seconds(3600)
@pytest.mark.parametrize("seed", range(int(os.environ.get("KVD_TEST_SALVAGES", rounds(2)))))
def test_after_random_faults_each_key_is_right_or_listed(seed):
    random = Random(seed)
    with Cluster(1, {**SETTINGS, "compression": random.choice(["none", "lz4"])}) as cluster:
        node = cluster.wait_for_leader()
        for _ in range(3):
            write_at_random(node, random, 500)
            assert node.command("SAVE") == "OK"
        write_at_random(node, random, 300)
        # The journal's last record looks as if it was never written once its first block is gone. So it changes nothing here.
        truth = stop_after(node, ("MULTI",), ("SET", "last", "v"), ("DEL", "last"), ("EXEC",))
        assert salvage(node).restored() == truth
        for kind in ("values", "values", "bit", "zeros", "misplaced", "cut", "log"):
            path = random.choice(sorted(Path(node.directory, "log").glob("[dj]*"))) if kind == "log" else data_file(node)
            sound = path.read_bytes()
            if kind == "values":
                flip_some_values(path, random)
            else:
                damage(path, random.choice(["bit", "zeros", "misplaced", "cut"]) if kind == "log" else kind, random)
            result = salvage(node)
            print(kind, result.said[result.said.find("warning"):].split("\n\n")[0] if "warning  " in result.said else result.said.split("saved  ")[-1][:250])
            result.check(truth)
            path.write_bytes(sound)
