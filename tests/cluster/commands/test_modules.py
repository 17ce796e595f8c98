"""JSON and Bloom filters: their settings, an upgrade, and both together with the other features."""

from pathlib import Path

import pytest

from archives import Archive, position, restore, state
from gateways import Gateway, lossy_gateway
from kvcli import kvcli
from kvd_cluster import Cluster, kvd_binary, wait_until
from resp import encode_command
from upgrades import end_cleanly, plain, rules, start_unfinalized

WRITES = [("JSON.NUMINCRBY", "app:doc", "$.n", 1), ("BF.ADD", "app:seen", "a")]
READS = [("JSON.GET", "app:doc", ".n"), ("BF.CARD", "app:seen")]
CREATE = ("JSON.SET", "app:doc", "$", '{"n":0}')
CALL = "return redis.call(unpack(ARGV))"


def modules(client):
    names = [module[1].decode() for module in client.command("MODULE", "LIST")]
    assert client.command("HELLO", 2)[-1] == client.command("MODULE", "LIST")
    assert client.command("COMMAND", "COUNT") == len(client.command("COMMAND")) == len(client.command("COMMAND", "DOCS")) / 2
    for name, command in ("ReJSON", b"json.get"), ("bf", b"bf.add"):
        assert {b"module:name=%s,ver=20800" % name.encode() in client.command("INFO", "modules"),
                client.command("COMMAND", "INFO", command) != [None],
                command in client.command("COMMAND", "LIST", "FILTERBY", "MODULE", name)} == {name in names}
    return names


def expect_unknown(client):
    with client:
        for request in ("JSON.GET",), *READS, *WRITES:  # the first is Dapr's probe
            assert client.command(*request).startswith("ERR unknown command")
            assert client.command("ONCE", "t", 9, *request).startswith("ERR unknown command")
            assert client.command("EVAL", CALL, 0, *request).startswith("ERR Unknown Redis command")
            assert client.pipeline([("MULTI",), request, ("EXEC",)])[2].code == "EXECABORT"
        assert modules(client) == []


@pytest.mark.oldest_releases
def test_both_stay_unknown_after_an_upgrade_until_they_are_set():
    with Cluster(start=False, plain=True) as cluster:
        def upgrade(node):
            end_cleanly(node)
            node.binary = kvd_binary()
            node.start()
            cluster.wait_until_all_follow()
            expect_unknown(plain(node))

        start_unfinalized(cluster)
        for node in cluster.nodes:
            upgrade(node)
        with Gateway(cluster) as gateway:
            expect_unknown(gateway.connect())
        assert rules(cluster) == [11] * 3
        leader, late = cluster.wait_for_leader(), cluster.followers()[-1]
        with plain(late) as client:
            assert client.pipeline([("CONFIG", "SET", "json", "yes"), CREATE]) == ["OK", "OK"] and modules(client) == ["ReJSON"]
            late.pause()
            assert leader.command("CONFIG", "SET", "bloom", "yes") == "OK"
            client.send(*WRITES[1])
            late.resume()
            assert client.read_reply() == 1 and modules(client) == ["ReJSON", "bf"]
            assert client.pipeline([("CONFIG", "SET", "json", "no", "bloom", "no"), ("EXISTS", "app:doc", "app:seen")]) == ["OK", 2]
        expect_unknown(plain(late))
        cluster.wait_until_equal()


@pytest.fixture(scope="module")
def nodes():
    with Cluster(plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster


@pytest.fixture
def client(nodes):
    with plain(nodes.followers()[0]) as connection:
        assert modules(connection) == ["ReJSON", "bf"]
        assert connection.pipeline([("DEL", "app:seen"), CREATE])[1] == "OK"
        yield connection


def test_other_modules_are_refused_by_name(client):
    for name, word in ("FT.SEARCH", "no search"), ("TS.ADD", "time series"), ("CF.ADD", "cuckoo"), ("TOPK.ADD", "top-k"), ("BF.LOAD", "Valkey"):
        assert (reply := client.command(name, "k")).startswith("ERR unknown command") and word in reply


def test_only_changes_reach_events_feeds_caches_and_watchers(nodes, client):
    assert client.pipeline([("CONFIG", "SET", "notify-keyspace-events", "Kd"), ("FEED", "CREATE", "feed", "PREFIX", "app:", "VALUES")]) == ["OK"] * 2
    with plain(nodes.node(1)) as listener, plain(nodes.node(2)) as cache:
        listener.command("PSUBSCRIBE", "__keyspace@0__:*")
        cache.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON"), *READS])
        for write in WRITES:
            client.command(*write)
            assert cache.read_reply() == [b"invalidate", [write[1].encode()]]
        cache.pipeline([*READS, ("WATCH", "app:doc", "app:seen")])
        assert client.pipeline([("MULTI",), ("JSON.DEL", "app:doc", "$.none"), WRITES[1], ("EXEC",)])[-1] == [0, 0]
        assert cache.pipeline([("MULTI",), *READS, ("EXEC",)])[-1] == [b"1", 1]
        client.command(*CREATE)
        assert [listener.read_reply()[3] for _ in range(4)] == [b"json.numincrby", b"bloom.reserve", b"bloom.add", b"json.set"]
    assert [fields[1::2] for _, fields in client.command("XRANGE", "feed", "-", "+")[1:]] == [
        [b"put", key.encode(), name.lower().encode()] for name, key, *_ in (*WRITES, CREATE)]


def test_each_has_its_category(client):
    for category, allowed in ("json", [1, 0, 1, 0]), ("bloom", [0, 1, 0, 1]), ("read", [1, 1, 0, 0]):
        assert client.pipeline([("ACL", "SETUSER", category, "on", "nopass", "~app:*", "+@" + category), ("AUTH", category, "")]) == ["OK"] * 2
        assert [not str(reply).startswith("NOPERM") for reply in client.pipeline(READS + WRITES)] == allowed
        assert {reply.code for reply in client.pipeline([("JSON.MGET", "app:doc", "other", "$"), ("BF.CARD", "other")])} == {"NOPERM"}
        client.command("RESET")


@pytest.mark.without_tls
def test_the_deepest_reply_comes_through(nodes, client):
    text, read, wanted = "[" * 127 + "1" + "]" * 127, ("JSON.RESP", "deep", "$"), 1
    for _ in range(127):
        wanted = ["[", wanted]
    assert client.command("JSON.SET", "deep", "$", text) == "OK"
    with Gateway(nodes) as gateway, gateway.connect() as behind:
        for door, protocol in (client, 2), (behind, 2), (client, 3), (behind, 3):
            assert door.pipeline([("HELLO", protocol), read, ("EVAL", CALL, 0, *read)])[1:] == [[wanted]] * 2
            assert door.pipeline([("MULTI",), ("ONCE", "token", 99), ("INCR", "depths"), read, ("EXEC",)])[-1][-2:] == [1, [wanted]]
    assert kvcli(nodes.nodes, *read).stdout.count("[") == 127


@pytest.mark.without_tls
def test_a_write_that_is_refused_after_long_work_stays_out_of_the_log(nodes, client):
    """The overflow comes after the search, and much sooner than the limit on scanning."""
    def write(mark, number):
        return "JSON.NUMINCRBY", "slow", f"$[?(@..*..*..*..*.{mark} || @ > 0)]", number

    def is_logged(mark):
        return any(mark in path.read_bytes() for path in Path(nodes.node(1).directory).rglob("*") if path.is_file())
    refused = write("never_logged", 2 ** 63 - 1)
    with Gateway(nodes) as gateway, gateway.connect() as behind, plain(nodes.wait_for_leader()) as near:
        for i, door in enumerate((near, client, behind)):
            error = door.pipeline([("SELECT", 2 + i), ("JSON.SET", "slow", "$", "[1,%s]" % ("[" * 30 + "]" * 30)), refused])[-1]
            assert "overflow" in error and error in door.command("EVAL", CALL, 0, *refused)
            assert door.command("ONCE", f"slow{i}", 99, *refused) == error
            assert door.pipeline([("MULTI",), ("INCR", "n"), refused, write("is_logged", 1), ("EXEC",)])[-1] == [1, error, b"[2]"]
    nodes.wait_until_equal()
    assert is_logged(b"is_logged") and not is_logged(b"never_logged")


def kept(client, token, *reads):
    return client.pipeline([("MULTI",), ("ONCE", token, 99), ("INCR", "kept"), *reads, ("EXEC",)])[-1][2:]


def test_a_kept_read_has_the_shape_of_a_plain_one(client):
    reads = [*READS, ("BF.INFO", "app:seen"), ("BF.INFO", "app:seen", "EXPANSION"), ("BF.INFO", "app:seen", "none"), ("BF.MEXISTS", "app:seen", "a"),
             ("JSON.TYPE", "app:doc", "$.n"), ("JSON.RESP", "app:doc"), ("JSON.OBJKEYS", "app:doc", "$")]
    client.pipeline([CREATE, *WRITES])
    for protocol in 2, 3:
        client.command("HELLO", protocol)
        assert kept(client, "shapes", *reads) == client.pipeline(reads)


@pytest.mark.without_tls
def test_kept_reads_share_the_limits_of_one_command(nodes, client):
    """Every node runs them while other reads wait."""
    client.pipeline([("JSON.SET", "d", "$", '["%s"]' % ("x" * 2 ** 20)), ("BF.INSERT", "f", "ERROR", 1e-300, "CAPACITY", 9, "ITEMS", "a")])
    search, look_up = ("JSON.TYPE", "d", "$[?%s]" % "||".join(["@<$[0]"] * 200)), ("BF.MEXISTS", "f", *["b"] * 40000)
    replies = kept(client, "searches", *[search] * 9, ("JSON.TYPE", "d"))
    assert replies[0] == [] and all("1 GiB" in reply for reply in replies[-2:])
    first, second = kept(client, "look-ups", look_up, look_up)
    assert first == [0] * 40000 and "too many items" in second
    nodes.wait_until_equal()


def test_a_cache_evicts_both(client):
    client.pipeline([("CONFIG", "SET", "cache-databases", 1), ("SELECT", 1), ("JSON.SET", "doc", "$", str(list(range(5000)))),
                     ("BF.MADD", "seen", *range(2000))])
    assert client.pipeline([("DBSIZE",), ("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", 1)]) == [2, "OK"]
    wait_until(lambda: client.command("DBSIZE") == 0, 20, "the eviction")
    assert [reply.code for reply in client.pipeline([CREATE, WRITES[1]])] == ["OOM"] * 2
    assert client.command("CONFIG", "SET", "maxmemory", 0) == "OK"


@pytest.mark.without_tls
def test_writes_count_once_across_a_failover_and_in_the_archive(nodes, client, tmp_path):
    """The leader dies when it has carried them out, and the gateway has got none of its replies."""
    leader = nodes.wait_for_leader()
    with Archive(nodes.nodes, tmp_path / "archive") as archive, lossy_gateway(nodes, leader) as (gateway, proxy), gateway.connect() as behind:
        archive.wait_for_backups()
        assert behind.pipeline([("EVAL", CALL, 0, *WRITES[0]), ("EVAL", CALL, 0, "BF.ADD", "app:seen", "b")]) == [b"[1]", 1]
        assert behind.pipeline([("ONCE", "t", 99, *WRITES[0]), ("ONCE", "u", 99, "BF.ADD", "app:seen", "c")] * 2) == [b"[2]", 1] * 2
        proxy.loses_replies = True
        behind.send_raw(b"".join(encode_command(*request) for request in (*WRITES, ("MULTI",), *WRITES, ("EXEC",))))
        wait_until(lambda: client.pipeline(READS) == [b"4", 3], 20, "the writes")
        leader.kill9()
        assert [behind.read_reply() for _ in range(6)] == [b"[3]", 1, "OK", "QUEUED", "QUEUED", [b"[4]", 0]]
        assert behind.pipeline(READS) == [b"4", 3]
        leader.start()
        nodes.wait_until_equal()
        index, digest = state(leader)
        client.command("SET", "later", 1)
        archive.wait_for_entry(index + 1)
        archive.stop()
    assert position(restore(tmp_path / "archive", tmp_path / "restored", "--before", index + 1)) == (index, digest)
