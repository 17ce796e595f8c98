"""kvcli shows collections in their shape; it and redis-cli find the largest keys."""

import json
import os
import shutil
import subprocess
import threading

import pytest

from kvcli import KVCLI, OK, SERVER_ERROR, kvcli

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")

STRINGS = 6000


@pytest.fixture(scope="module")
def nodes(shared_cluster):
    """Database 0 has small collections, database 1 many keys."""
    with shared_cluster.wait_for_leader().connect() as connection:
        connection.pipeline([
            ("HSET", "hash", "name", "Ada", "born", 1815), ("HSET", "one", "f", "v"), ("SADD", "set", "red"), ("RPUSH", "list", "a", "b"),
            ("ZADD", "zset", 7.5, "bob", 100, "ada", "inf", "eve"), ("ZADD", "withscores", 1, "a", 2, "b"), ("SELECT", 1),
            ("MSET", *(word for i in range(STRINGS) for word in ("text:%d" % i, "x" * (i % 100)))),
            *(("SET", "long:%d" % i, "x" * 1024 * i) for i in range(1, 8)),
            ("HSET", "hash:wide", *range(2000)), ("HSET", "hash:heavy", "f", "x" * 100000),
            ("RPUSH", "list", *range(300)), ("SADD", b"set\xff", *range(20)), ("ZADD", "zset", *range(60)),
        ])
    return shared_cluster.nodes


SHAPES = [
    ("hgetall hash", '1# "name" => "Ada"\n2# "born" => "1815"\n', {"name": "Ada", "born": "1815"}),
    ("hgetall none", "(empty hash)\n", {}),
    ("hscan one 0", '1) "0"\n2) 1# "f" => "v"\n', ["0", {"f": "v"}]),
    ("hscan hash 0 novalues", '1) "0"\n2) 1) "name"\n   2) "born"\n', ["0", ["name", "born"]]),
    ("hscan one 0 match novalues", '1) "0"\n2) (empty hash)\n', ["0", {}]),
    ("hrandfield one -2 WITHVALUES", '1) "f" => "v"\n2) "f" => "v"\n', [["f", "v"], ["f", "v"]]),
    ("smembers set", '1~ "red"\n', ["red"]),
    ("lrange list 0 -1", '1) "a"\n2) "b"\n', ["a", "b"]),
    ("zrange zset 0 -1 withscores", '1) "bob" => (double) 7.5\n2) "ada" => (double) 100\n3) "eve" => (double) inf\n',
     [["bob", 7.5], ["ada", 100], ["eve", "inf"]]),
    ("zunion 1 withscores", '1) "a"\n2) "b"\n', ["a", "b"]),
    ("zunion 1 withscores withscores", '1) "a" => (double) 1\n2) "b" => (double) 2\n', [["a", 1], ["b", 2]]),
    ("zscan zset 0 match b*", '1) "0"\n2) 1) "bob" => (double) 7.5\n', ["0", [["bob", 7.5]]]),
    ("zpopmin none", "(empty array)\n", []),
    ("zmpop 1 none min", "(nil)\n", None),
]


@pytest.mark.parametrize("protocol", [(), ("-3",)], ids=["RESP2", "RESP3"])
def test_collections_have_their_shape(nodes, protocol):
    for line, for_people, in_json in SHAPES:
        assert kvcli(nodes, *protocol, "--no-raw", *line.split()).stdout == for_people
        assert json.loads(kvcli(nodes, *protocol, "--json", *line.split()).stdout)["reply"] == in_json
    assert kvcli(nodes, *protocol, "zrange", "zset", 0, 1, "withscores").stdout == "bob\n7.5\nada\n100\n"
    popped = kvcli(nodes, *protocol, "--json", stdin="zadd pop 1 a 2 b\nzpopmin pop\nzmpop 1 pop max\n").stdout.splitlines()
    assert [json.loads(line)["reply"] for line in popped] == [2, [["a", 1]], ["pop", [["b", 2]]]]


def largest(nodes, *arguments):
    result = kvcli(nodes, "-n", 1, "--json", *arguments)
    assert result.returncode == OK, result.stderr
    return json.loads(result.stdout), result.stderr


def test_bigkeys_counts_all_and_names_the_longest(nodes):
    found, progress = largest(nodes, "--bigkeys")
    assert (found["outcome"], found["keys"]) == ("ok", STRINGS + 12)
    assert found["types"] == {
        "MBbloom--": {"keys": 0, "unit": "item", "total": 0, "largest": []},
        "ReJSON-RL": {"keys": 0, "unit": "byte", "total": 0, "largest": []},
        "stream": {"keys": 0, "unit": "entry", "total": 0, "largest": []},
        "string": {"keys": STRINGS + 7, "unit": "byte", "total": sum(i % 100 for i in range(STRINGS)) + 28 * 1024,
                   "largest": [{"key": "long:%d" % i, "size": 1024 * i} for i in (7, 6, 5, 4, 3)]},
        "hash": {"keys": 2, "unit": "field", "total": 1001, "largest": [{"key": "hash:wide", "size": 1000}, {"key": "hash:heavy", "size": 1}]},
        "list": {"keys": 1, "unit": "element", "total": 300, "largest": [{"key": "list", "size": 300}]},
        "set": {"keys": 1, "unit": "member", "total": 20, "largest": [{"key": {"base64": "c2V0/w=="}, "size": 20}]},
        "zset": {"keys": 1, "unit": "member", "total": 30, "largest": [{"key": "zset", "size": 30}]},
    }
    assert " of %d keys, " % (STRINGS + 12) in json.loads(progress.splitlines()[0])["message"]


def test_bigkeys_measures_documents(nodes):
    assert kvcli(nodes, "-n", 5, "json.set", "document", "$", "[1,2]").returncode == OK
    found = json.loads(kvcli(nodes, "-n", 5, "--json", "--bigkeys").stdout)
    assert found["types"]["ReJSON-RL"]["largest"] == [{"key": "document", "size": 5}]


def test_memkeys_names_the_heaviest(nodes):
    hashes = largest(nodes, "--memkeys", "--pattern", "hash:*")[0]["types"]["hash"]
    assert hashes["largest"] == [{"key": key, "size": int(kvcli(nodes, "-n", 1, "memory", "usage", key).stdout)}
                                 for key in ("hash:heavy", "hash:wide")]


def test_bigkeys_prints_tables(nodes):
    assert [line.split() for line in kvcli(nodes, "-n", 1, "--bigkeys", "--pattern", "hash:*").stdout.splitlines()] == [
        ["TYPE", "SIZE", "KEY"], ["hash", "1000", "fields", '"hash:wide"'], ["hash", "1", "field", '"hash:heavy"'], [],
        ["TYPE", "TOTAL", "AVERAGE", "KEYS"], ["hash", "1001", "fields", "501", "fields", "2"]]
    assert kvcli(nodes, "-n", 2, "--bigkeys").stdout == "no keys\n"


def test_bigkeys_goes_on_while_leadership_moves(nodes):
    expected = largest(nodes, "--bigkeys")[0]
    mover = threading.Thread(target=lambda: [kvcli(nodes, "transfer") for _ in range(4)])
    mover.start()
    while mover.is_alive():
        assert largest(nodes, "--bigkeys")[0] == expected


def test_bigkeys_says_what_the_user_may_not_do(nodes):
    assert kvcli(nodes, "acl", "setuser", "counter", "on", ">a-long-password", "~*", "+@all", "-hlen").returncode == OK
    result = kvcli(nodes, "--user", "counter", "-a", "a-long-password", "--bigkeys")
    assert result.returncode == SERVER_ERROR and "NOPERM" in result.stderr and "hlen" in result.stderr


@pytest.mark.skipif(shutil.which("redis-cli") is None, reason="redis-cli is not installed (package redis-tools)")
@pytest.mark.parametrize("option, hash_found", [("--bigkeys", "hash:wide\"' has 1000 fields"), ("--memkeys", "hash:heavy\"' has 100")])
def test_redis_cli_finds_the_largest_keys(shared_cluster, nodes, option, hash_found):
    leader = shared_cluster.wait_for_leader()
    result = subprocess.run(["redis-cli", "-h", leader.host, "-p", str(leader.client_port), "-n", "1", option], capture_output=True,
                            text=True, timeout=60)
    assert (result.returncode, result.stderr) == (0, "")
    assert "Sampled %d keys" % (STRINGS + 12) in result.stdout and "hash found '\"" + hash_found in result.stdout
