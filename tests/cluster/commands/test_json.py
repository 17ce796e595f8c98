"""The JSON commands, at a follower of nodes with the settings of 256 MiB."""

import os

import pytest

from json_model import REFUSED, Model
from kvd_cluster import REPOSITORY, STEADY, Cluster
from resp import Connection, ErrorReply
from seeds import seeded_random

BATCHES = int(os.environ.get("KVD_JSON_BATCHES", "20"))
NO_KEY = "-ERR could not perform this operation on a key that doesn't exist"


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, {**STEADY, "request-memory": "32MiB", "command-timeout": "60s"}, plain=True) as cluster:
        yield cluster
        cluster.wait_until_equal()


def connect(cluster):
    return Connection(cluster.followers()[0].settings["plain-listen"], 120)


@pytest.fixture
def client(cluster):
    with connect(cluster) as client:
        assert client.command("FLUSHALL") == "OK"
        yield client


def compare_with_model(client, string_size):
    model = Model(seeded_random(), "d", string_size)
    for batch in range(BATCHES):
        steps = [draw() for _ in range(50) for draw in (model.next, model.whole)]
        commands = [command for command, _ in steps]
        replies = client.pipeline([("MULTI",), *commands, ("EXEC",)])[-1] if batch % 2 else client.pipeline(commands)  # a transaction has a cache
        assert isinstance(replies, list), replies
        for i, ((command, wanted), reply) in enumerate(zip(steps, replies, strict=True)):
            assert (REFUSED if isinstance(reply, ErrorReply) else reply) == wanted, (command, reply, steps[i - 2:i])


def test_random_commands_agree_with_a_model(client):
    compare_with_model(client, 300)


def test_they_do_with_pieces_of_64_bytes(client):
    small = Cluster(1, configure=lambda cluster: setattr(cluster.node(1), "binary", os.path.join(REPOSITORY, "build", "kvd-small-nodes")))
    with small, small.node(1).connect() as other:
        sizes = [one.pipeline([("JSON.SET", "d", "$", str([1] * 9000)), ("MEMORY", "USAGE", "d")])[1] for one in (client, other)]
        assert sizes[1] > sizes[0] + 1000, "it has many more heads"
        compare_with_model(other, 40)


def raw(client, *command):
    client.send(*command)
    client.send("PING")
    return client.read_until(b"+PONG\r\n").decode().removesuffix("\r\n+PONG\r\n").replace("\r\n", " ")


def test_each_protocol_gets_its_shape_also_of_a_kept_reply(client):
    assert client.command("JSON.SET", "d", "$", '{"i":1,"f":2.0,"s":"x"}') == "OK"
    shapes = [("JSON.NUMMULTBY d $.* 1", "$12 [1,2.0,null]", "*3 :1 ,2 _"), ("JSON.NUMINCRBY d f 0", "$3 2.0", "*1 ,2"),
              ("JSON.NUMINCRBY d s 1", "-ERR Path does not exist or does not contains a number", "*1 _"),
              ("JSON.NUMINCRBY none $ 1", NO_KEY, NO_KEY), ("JSON.TYPE d $.f", "*1 $6 number", "*1 *1 $6 number"),
              ("JSON.TYPE none", "$-1", "*1 _"), ("JSON.RESP d f", "$1 2", ",2")]
    for protocol in (2, 3):
        raw(client, "HELLO", protocol)
        for command, *replies in shapes:
            assert raw(client, *command.split()) == replies[protocol - 2]
            if "NUM" in command:
                assert raw(client, "ONCE", command, 60, *command.split()) == replies[protocol - 2]


def test_several_keys_and_paths(client):
    assert client.pipeline([("JSON.MSET", "a", "$", '{"n":1}', "b", ".", "[2]"), ("SET", "s", 1), ("EXPIRE", "a", 999)]) == ["OK", "OK", 1]
    assert client.command("JSON.MSET", "a", "n", 5, "s", "$", 1) == "WRONGTYPE Existing key has wrong Redis type"
    assert client.command("JSON.MSET", "a", "n", 5, "c", "$", "{}", "c", "n", 1) == "ERR new objects must be created at the root"
    assert client.command("JSON.MGET", "a", "b", "c", "s", "$.n") == [b"[1]", b"[]", None, None]
    assert client.command("COMMAND", "GETKEYS", "JSON.MGET", "a", "b", "$") == [b"a", b"b"]
    assert client.command("JSON.GET", "a", "n", ".", "n") == b'{"n":1,".":{"n":1}}'
    assert client.command("JSON.GET", "a", "z", '$["n"]') == rb'{"z":[],"$[\"n\"]":[1]}'
    assert client.command("JSON.SET", "a", "$", 1) == "OK" and client.command("TTL", "a") > 0
    assert sorted(client.command("SCAN", 0, "TYPE", "ReJSON-RL", "COUNT", 1000)[1]) == [b"a", b"b"]
    assert client.pipeline([("JSON.DEBUG", "MEMORY", "b"), ("JSON.DEBUG", "MEMORY", "c", "$")]) == [3, []]


def test_text_is_made_compact_or_refused(client):
    many = ",".join('"n%d":%d' % (i % 300, i) for i in range(900))
    for sent, stored in [(r' { "k" : {"a":1,"a":2}, "z":1.50, "\u006b":[1E2 ,-0]} ', '{"k":[1E2,-0],"z":1.50}'),
                         (r'"\/\u000A\u001F\ud83d\udc1d"', r'"/\n\u001f🐝"'),
                         ("{%s}" % many, "{%s}" % many[many.index('"n0":600'):])]:
        assert client.pipeline([("JSON.SET", "d", "$", sent), ("JSON.GET", "d")]) == ["OK", stored.encode()]
    for sent in ["", " ", "01", "1.", "-", "1e", "1e309", "[1,]", "[1}", '{"a"}', '{"a":1,}', "tru", "1 2", "1\0", '"a', '"\n"', r'"\x"',
                 r'"\ud800"', r'"\udc00"', b'"\xc0\x80"', b'"\xed\xa0\x80"', b'"\xf4\x90\x80\x80"', b'"\xe2\x82']:
        assert client.command("JSON.SET", "d", "$", sent).startswith("ERR invalid JSON"), sent


def test_results_have_the_spelling_of_redis(client):
    for number, result in [("1e15", "1000000000000000.0"), ("10e15", "1e16"), ("1e-5", "0.00001"), ("-0.0000015", "-1.5e-6"),
                           ("-0", "-0.0"), ("9223372036854775807",) * 2, ("9223372036854775808", "9.223372036854776e18")]:
        assert client.pipeline([("JSON.SET", "d", "$", number), ("JSON.NUMMULTBY", "d", ".", 1)])[1] == result.encode()


def test_what_is_refused_is_named_and_changes_nothing(client):
    document = '{"n":[1,9223372036854775807],"e":[[[]]],"l":[%s],"s":["%s"]}' % (",".join("0" * 1000), "x" * 100000)
    deep, again, long = "[" * 126 + "]" * 126, str([0] * 1001), '"%s"' % ("x" * 40000)
    assert client.command("JSON.SET", "d", "$", document) == "OK"
    for name, *words, error in [
            ("NUMINCRBY", "$.n[*]", 1, "overflow"), ("NUMMULTBY", "$.n[*]", "1e300", "not a number"), ("NUMPOWBY", "n", 2, "kvd has no JSON.NUMPOWBY"),
            ("SET", "$", "[[%s]]" % deep, "127 levels"), ("SET", "$.n[0]", deep, "127 levels"), ("SET", "new", "[%s]" % deep, "127 levels"),
            ("ARRAPPEND", "n", deep, "127 levels"), ("MERGE", "n", '{"a":%s}' % deep, "127 levels"),
            ("DEL", "a" * 65537, "64 KiB"), ("DEL", "$.e" + again * 2, "1000000 matches"),
            ("DEL", "$" + "[?@" * 9 + "]" * 9, "8 levels"), ("DEL", "$[?" + "(" * 9999, "64 levels"),
            ("SET", "$.l[*]", "[%s,%s]" % (long, long), "64 MiB"), ("SET", "$.l[*]", long, "request-memory"),
            ("MERGE", "$.l[*]", '{"a":%s}' % long, "request-memory"), ("ARRPOP", "$" + str(["s"] * 400), "request-memory"),
            ("GET", "INDENT", " " * 1000000, "1 GiB"), ("GET", "FORMAT", "EXPAND", "FORMAT"), ("SET", "$", 1, "FPHA", "FP16", "FPHA"),
            ("DEL", "$[?@=~'a']", "=~"), ("DEL", "$[?!@.a]", "operator !"), ("DEL", "$.n.length()", "functions"),
            ("DEL", "$[?length(@)>1]", "functions"), ("DEL", "$[?(@.a * 2>1)]", "arithmetic")]:
        reply, after = client.pipeline([("JSON." + name, "d", *words), ("JSON.GET", "d")])
        assert isinstance(reply, ErrorReply) and error in reply and after == document.encode(), (name, error)
    assert client.command("JSON.SET", "d", "new", deep) == "OK"


def test_a_long_reply_leaves_in_parts_or_is_an_error(client):
    long, again = b"x" * 100000, str([0] * 1001)
    assert client.command("JSON.MSET", "d", "$", b'["%s"]' % long, "e", "$", "[[0]]") == "OK"
    assert client.command("JSON.MGET", *["d"] * 350, "[0]") == [b'"%s"' % long] * 350, "more than request-memory"
    assert client.command("JSON.RESP", "d", "$" + str([0] * 50)) == [long] * 50
    assert "matches" in client.command("JSON.MGET", "d", "e", "$" + again * 2)


def test_where_pieces_are_cut_is_part_of_the_rules(client):
    """Each piece adds its head to the size."""
    writes = [("JSON.SET", "d", "$", "[%s]" % ",".join([r'"\u0001a"'] * 18000)), ("JSON.STRAPPEND", "d", "$[::500]", '"abcdefg"'),
              ("JSON.DEL", "d", "$[1::2]"), ("JSON.SET", "d", "$[:5000]", 0)]
    assert [client.pipeline([write, ("MEMORY", "USAGE", "d")])[1] for write in writes] == [185727, 186339, 93883, 52217]


def test_only_changes_reach_events_feeds_and_watches(cluster, client):
    def run(commands):
        replies = client.pipeline([command.split() for command in commands.split("; ")])
        assert not any(isinstance(reply, ErrorReply) for reply in replies), replies
        return replies[-1]
    with connect(cluster) as listener:
        listener.command("SUBSCRIBE", "__keyspace@0__:d")
        before = run('CONFIG SET notify-keyspace-events Kd; FEED CREATE f PREFIX d VALUES; JSON.SET d $ {"l":[0],"s":""}; XLEN f')
        assert run('WATCH d; JSON.SET d l 1 NX; JSON.DEL d z; JSON.CLEAR d l[0]; JSON.ARRTRIM d l 0 -1; JSON.MERGE d $ {"z":null}; '
                   'JSON.STRAPPEND d s ""; JSON.TOGGLE d $.l; JSON.MSET d y.z 1; MULTI; XLEN f; EXEC') == [before]
        assert run("WATCH d; JSON.ARRPOP d l; MULTI; PING; EXEC") is None
        assert run("JSON.MSET d n 1; JSON.FORGET d n; JSON.DEL d; XLEN f") == before + 4
        assert [listener.read_reply()[2] for _ in range(5)] == [b"json.set", b"json.arrpop", b"json.mset", b"json.del", b"json.del"]
        run("FEED DROP f")
