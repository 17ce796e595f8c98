"""Sources that are old, new, hosted or hard to reach: the move is whole, or kvcli says what is missing."""

import contextlib
import os
import random
import re
import socket
import struct
import threading
import time

import pytest

from certificates import Authority
from kvd_cluster import Cluster, free_ports, wait_until
from moving import FIXTURES, FUTURE_MS, LIBRARY, SOURCE, Load, contents, fill, rdb, read, run_all, source_is_old, version_of
from resp import encode_command

globals().update(FIXTURES)
both_ways = pytest.mark.parametrize("way", [[], ["--by-scan"]], ids=["psync", "scan"])
REDIS_7 = ["redis-server"]


def aof(*lines):
    return b"".join(encode_command(*line.split()) for line in lines)


def front(move, server, change):
    """The URL of a proxy. change() gets each piece of the server's replies, and must keep its size."""
    listener = move.enter_context(socket.create_server(("127.0.0.1", 0)))

    def pump(source, target, edit):
        with contextlib.suppress(OSError), source, target:
            while data := source.recv(1 << 20):
                target.sendall(edit(data))
            target.shutdown(socket.SHUT_RDWR)

    def accept():
        with contextlib.suppress(OSError):
            for _ in range(1000):
                near, far = listener.accept()[0], socket.create_connection(("127.0.0.1", server.port))
                for ends in (near, far, bytes), (far, near, change):
                    threading.Thread(target=pump, args=ends, daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    move.callback(listener.shutdown, socket.SHUT_RDWR)
    return "redis://127.0.0.1:%d" % listener.getsockname()[1]


def hiding(pattern):
    """These lines of INFO."""
    return lambda data: re.sub(rb"(?<=\n)(?:%s)[^\r]*" % pattern, lambda line: b"#" * len(line.group()), data)


def as_redis_6(data):
    return re.sub(rb"redis_version:\d", b"redis_version:6", data).replace(b" resetchannels ", b" " * 15)


def lacking(names):
    return ['rename-command %s ""' % name for name in names.split()]


# ---- the source comes to no harm ----

def test_failover_chooses_the_real_replica_and_the_switch_follows_it(move):
    old = move.redis(program=REDIS_7 if source_is_old() else [SOURCE])
    old.command("SET", "a", 1)
    started = move.follow("import", old.url)
    for count in (1, 2):  # first at offset 0
        assert old.command("FAILOVER") == "OK"
        wait_until(lambda: started.text().count("It was aborted") == count, 20, "kvcli to see that there is no replica")
        assert old.command("SET", "a", 2) == "OK"
        time.sleep(0.7)
    replica = move.replica(old)
    time.sleep(0.3)
    assert old.command("FAILOVER") == "OK"
    wait_until(lambda: replica.info("role") == "master" and old.info("master_link_status") == "up", 20, "the failover")
    replica.command("SET", "a", 3)
    assert "Switch its primary" in move.run("switch", old.url, code=1)
    move.switch(replica.url)
    move.expect_equal(replica)


def test_a_shutdown_does_not_wait_for_kvcli(move):
    old = move.redis("shutdown-timeout 100", program=REDIS_7)
    move.follow("import", old.url)
    old.command("SET", "a", 1)
    old.process.terminate()
    assert old.process.wait(20) == 0


def test_an_import_goes_on_from_the_primary_of_its_replica(move):
    old = move.redis()
    replica = move.replica(old)
    fill(old)
    assert "is a replica" in move.run("import", "--check", replica.url)
    first = move.follow("import", replica.url)
    assert "URL of its primary" in first.text()
    first.process.kill()
    assert "Continuing" in move.follow("import", old.url).text()
    move.switch(old.url)
    move.expect_equal(old)
    assert old.info("sync_full") == "1"


# ---- old servers ----

def old_source(move, *lines):
    server = move.redis(*lines, program=[SOURCE] if source_is_old() else REDIS_7)
    return server, server.url if server.is_old else front(move, server, as_redis_6)


def test_scripts_of_an_old_server_are_stopped_and_allowed_again(move):
    old, url = old_source(move, "user job on >pw ~* +@all -evalsha", "user reader on >pw ~* +get")
    write = ["EVAL", "return redis.call('incr', 'n')", 0]
    assert "ignore min-replicas-to-write" in move.run("import", "--check", url)
    started = move.follow("import", url, "--by-scan")
    started.process.kill()
    assert "not running" in move.run("switch", url, "--anyway", "--timeout", "1s", code=1)
    move.follow("import", url, "--by-scan")
    with old.connect() as queued:
        assert queued.pipeline([["AUTH", "job", "pw"], write, ["MULTI"], write]) == ["OK", 1, "OK", "QUEUED"]
        closed = move.start("switch", url, "--anyway", "--then", "sleep 1")
        queued.read_until_closed()
        assert closed.process.poll() is None
    assert closed.end()[0] == 0 and move.kvd.command("GET", "n") == b"1"
    old.kill()
    old.start()
    assert old.command(*write).code == "NOPERM"


def test_an_undone_switch_gives_each_user_what_it_had(move):
    old, url = old_source(move, "user job on >pw ~* +@all -evalsha", "user reader on >pw ~* +get")
    move.follow("import", url, "--by-scan").process.kill()
    run_all(move.kvd, [["IMPORT", "STEP", "switch", "", "fencing 1"]])
    assert "is closed for writes" in move.run("switch", url, "--timeout", "300ms", code=1)
    for user, codes in ("job", [None, "NOPERM"]), ("reader", ["NOPERM", "NOPERM"]):
        with old.connect() as client:
            replies = client.pipeline([["AUTH", user, "pw"], ["EVAL", "return 1", 0], ["EVALSHA", "0" * 40, 0]])
        assert [getattr(reply, "code", None) for reply in replies[1:]] == codes


@pytest.mark.parametrize("line", [*lacking("acl"), "user default on nopass ~* +@all -acl +acl|list"])
def test_an_old_server_without_acl_is_not_switched_under_scripts(move, line):
    old, url = old_source(move, line)
    old.command("EVAL", "return 1", 0)
    move.follow("import", url, "--by-scan")
    assert "--writers-stopped" in move.run("switch", url, "--anyway", code=1) and old.command("SET", "a", 1) == "OK"


def test_users_of_redis_6_keep_their_channels_and_scripts(move):
    _, url = old_source(move, "user shop on >pw ~* +@all", "notify-keyspace-events EA", *lacking("client"))
    move.follow("import", url, "--by-scan")
    move.switch(url)
    move.run("import", "--users", url)
    assert run_all(move.kvd, ["AUTH shop pw", "PUBLISH news 1", ["EVAL", "return 1", 0]]) == ["OK", 0, 1]
    move.kvd.command("ACL", "DELUSER", "shop")


# ---- hosted services ----

def test_a_service_that_tells_of_nothing_is_copied_again_by_the_switch(move):
    old = move.redis(*lacking("psync config client psubscribe"))
    url = front(move, old, hiding(rb"# Keyspace|db\d|rdb_|cmdstat_"))
    fill(old)
    assert "may not tell of changes" in move.run("import", "--check", url, code=1)
    assert "--anyway" in move.run("import", url, "--by-scan", code=1) and move.status()[b"state"] == b"closed"
    started = move.start("import", url, "--by-scan", "--anyway")
    wait_until(lambda: "Copied" in started.text(), 30, "the copy")
    assert "cannot notice a SWAPDB" in started.text()
    run_all(old, ["SELECT 2", "LSET list 0 new", "DEL set", "SADD other 1"])
    assert "cannot see whether" in move.run("switch", url, "--writers-stopped", code=1)
    move.switch(url, "--writers-stopped", "--anyway")
    move.expect_equal(old)


def test_a_writer_is_noticed_without_the_count_of_changes(move):
    old = move.redis()
    url = front(move, old, hiding(b"rdb_"))
    move.follow("import", url, "--by-scan")
    with Load(old):
        wait_until(lambda: "still writes" in move.run("switch", url, "--writers-stopped", code=1), 60, "a switch that is not behind")


def test_an_export_notices_other_writers_or_says_that_it_cannot(move):
    new = move.redis(*lacking("acl"), program=REDIS_7)
    started = move.follow("export", new.url)
    new.command("SET", "a", 1)
    assert "someone else writes" in started.end(20)[2]
    url = front(move, new, hiding(b"cmdstat_|maxmemory"))
    text = move.follow("export", url, "--replace", "--anyway").text()
    assert "cannot notice other writers" in text and "whether it evicts" in text


def test_logins_and_names_as_hosts_hand_them_out(move):
    authority, (port,) = Authority(move.directory), free_ports(1)
    certificate, key = authority.issue("redis", hosts=["redis.internal"])
    old = move.redis("requirepass p@ss/w%rd", "tls-port %d" % port, "tls-cert-file " + certificate, "tls-key-file " + key,
                     "tls-ca-cert-file " + authority.file, "tls-auth-clients no")
    for login in (":p%40ss%2Fw%25rd", "default:p@ss/w%rd", "p%40ss%2fw%25rd"):
        text = move.run("diff", "redis://%s@%s/0" % (login, old.address))
        assert "may have seen" in text and "rd" not in text.replace("password", "")
    started = move.follow("import", "redis://:p%40ss%2Fw%25rd@" + old.address)
    assert b"%40ss" not in read("/proc/%d/cmdline" % started.process.pid)
    assert "after '?'" in move.run("diff", old.url + "?ssl_cert_reqs=none", code=2)
    tunnel = ["diff", "rediss://:p%%40ss%%2Fw%%25rd@127.0.0.1:%d" % port, "--redis-cacert", authority.file]
    assert "--redis-sni" in move.run(*tunnel, code=5)
    move.run(*tunnel, "--redis-sni", "redis.internal")
    sentinel = move.redis("user default off", "user watch on >other +@all", "sentinel monitor main 127.0.0.1 %d 1" % old.port,
                          program=["redis-server", "--sentinel"])
    behind = ["diff", "redis://:p%40ss%2Fw%25rd@" + sentinel.address, "--sentinel", "main"]
    assert "--sentinel-passfile" in move.run(*behind, code=5)
    move.run(*behind, "--sentinel-user", "watch", "--sentinel-passfile", move.file(b"other\r\n"))


@pytest.mark.parametrize("lines", [[], ["requirepass secret"], ["user default off", "user mover on >secret +@all"]], ids=["open", "password", "user"])
def test_a_primary_with_a_user_behind_sentinels(move, lines):
    old = move.redis("user mover on >secret ~* &* +@all", "requirepass other", program=REDIS_7)
    run_all(old, ["AUTH other", "SET greeting hello"])
    sentinel = move.redis(*lines, "sentinel monitor main 127.0.0.1 %d 1" % old.port, program=["redis-server", "--sentinel"])
    move.follow("import", "redis://mover:secret@" + sentinel.address, "--sentinel", "main")
    assert move.kvd.command("GET", "greeting") == b"hello"


# ---- databases ----

def test_flushdb_in_a_cluster_empties_one_database(move):
    """Only Valkey 9 has several. Otherwise the front says that a single server is a cluster."""
    if version_of(SOURCE) >= (9, 0):
        old = move.redis("cluster-enabled yes", "cluster-databases 16")
        old.command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: b"state:ok" in old.command("CLUSTER", "INFO"), 30, "the cluster")
        url = old.url
    else:
        def as_cluster(data):
            if b"cluster support disabled" not in data:
                return data.replace(b"cluster_enabled:0", b"cluster_enabled:1")
            line = b"%s %s@1 myself,master - 0 0 1 connected 0-16383\n" % (b"a" * 40, url[len("redis://"):].encode())
            return b"$%d\r\n%s\r\n" % (len(line), line)
        old = move.redis()
        url = front(move, old, as_cluster)
    run_all(old, ["SET session 1", "SELECT 1", "SET cached 1"])
    move.follow("import", url)
    run_all(old, ["SELECT 1", "FLUSHDB"])
    move.switch(url)
    move.expect_equal(old)


@both_ways
def test_a_key_outside_the_slots_of_its_shard_is_left_out(move, way):
    shards = move.shards(3)
    run_all(shards[2], ["RPUSH a real"])
    shards[0].kill()
    move.file(rdb(b"\1\1a\1\5stray"), os.path.join(shards[0].directory, "dump.rdb"))
    shards[0].start()
    shards[0].command("CLUSTER", "SETSLOT", shards[0].command("CLUSTER", "KEYSLOT", "a"), "STABLE")
    wait_until(lambda: b"state:ok" in shards[0].command("CLUSTER", "INFO"), 30, "the shard")
    move.follow("import", shards[0].url, *way)
    move.switch(shards[0].url)
    assert move.kvd.command("LRANGE", "a", 0, -1) == [b"real"]
    move.run("diff", shards[0].url)


@both_ways
def test_one_database_moves_into_another(move, way):
    old, one = move.redis(), ["--database", 2, "--into", 7]
    fill(old)
    run_all(move.kvd, ["SELECT 2", "SET mine 1", ["FUNCTION", "LOAD", LIBRARY.replace("7", "8")]])
    assert "other databases" in move.run("import", old.url, *one, *way, code=1)
    move.follow("import", old.url, *one, *way, "--close-all")
    run_all(old, ["SELECT 2", "SET early 1", "FLUSHALL", "SWAPDB 0 1"] + ["FUNCTION FLUSH"] * (not old.is_old))
    fill(old)
    run_all(old, ["SELECT 2", "MOVE set 3", "SELECT 0", "FLUSHDB", "SET other 1", "SELECT 2"] + ["COPY list l2 DB 2", "COPY list l3 DB 7"] * (not old.is_old))
    assert "another import" in move.run("import", old.url, "--database", 0, *way, code=1)
    assert "would close them too" in move.run("switch", old.url, code=1)
    move.switch(old.url, "--close-all")
    move.run("diff", old.url, *one)
    expected = {(b"7", key): value for (database, key), value in contents(old).items() if database == b"2"}
    assert contents(move.kvd) == {**expected, (b"2", b"mine"): (b"1", -1)} and move.kvd.command("FCALL", "seven", 0) == 8


def test_one_database_of_a_redis_that_stays_in_use(move):
    old = move.redis()
    run_all(old, ["SELECT 1", "SET other 1"])
    move.follow("import", old.url, "--database", 1)
    with Load(old), old.connect() as neighbour:
        refused = move.start("switch", old.url, "--writers-stopped", "--timeout", "20s")
        wait_until(lambda: run_all(old, ["SELECT 1", "INCR n"]) and refused.process.poll() is not None, 60, "the refusal", interval=0.1)
        assert re.search("still writes|s behind", refused.end()[2])
        move.switch(old.url, "--writers-stopped")
        move.switch(old.url, "--writers-stopped")
        assert neighbour.command("PING") == "PONG"


def test_anyway_hides_no_failed_write_and_allows_no_later_loss(move):
    old = move.redis()
    old.command("MSET", "a", 1, "b", 2)
    started = move.follow("import", old.url, "--anyway")
    old.kill()
    old.start()
    assert "only 0 keys" in started.end()[2] and move.kvd.command("DBSIZE") == 2
    move.follow("import", old.url, "--anyway")
    run_all(move.kvd, ["MULTI", "IMPORT STEP other  x".split(" "), "SET t x", "INCR t", "EXEC"])
    assert "Failed in kvd: incr t" in move.run("switch", old.url, "--anyway")


def test_one_database_of_a_file(move):
    move.kvd.command("SET", "mine", 1)
    move.run("import", move.file(rdb(b"\0\1a\1b\xfe\3\0\1c\1d")), "--database", 3, "--into", 9)
    assert set(contents(move.kvd)) == {(b"0", b"mine"), (b"9", b"c")}
    for line in ("MOVE a 3", "COPY a b DB 3", "SWAPDB 3 4"):
        assert re.search("cannot repeat|may bring keys", move.run("import", move.file(aof("SET a 1", line)), "--database", 3, "--close-all", code=1))


# ---- what servers send ----

def test_forms_of_newer_servers(move):
    move.run("import", move.file(aof(
        "XADD s IDMP shop one 5-1 n 1", "XADD s IDMPAUTO shop MAXLEN = 9 LIMIT 4 5-2 n 2", "XADD s IDMP shop one 5-3 n 3",
        "XADD s IDMP shop earlier * n 4", "HSETEX h FIELDS 2 a 1 b 2 PXAT %d FNX" % FUTURE_MS, "HPEXPIREAT h %d FIELDS 1 a LT" % (FUTURE_MS - 1),
        "HPEXPIREAT h 5 FIELDS 1 b GT", "HSET h n text", "HGETDEL h FIELDS 1 n", "HINCRBY h n 1")))
    assert run_all(move.kvd, ["XADD s IDMP shop one * n 5", "XADD s IDMPAUTO shop * n 2", "XLEN s", "HPEXPIRETIME h FIELDS 2 a b"]) == [
        b"5-3", b"5-2", 3, [FUTURE_MS - 1, FUTURE_MS]]
    move.empty()
    move.run("import", move.file(encode_command("HSETEX", "h", "FIELDS", 2, "a", 1, "large", bytes(9 << 20), "KEEPTTL")))
    assert move.kvd.command("HSTRLEN", "h", "large") == 9 << 20
    assert run_all(move.kvd, ["XGROUP CREATE s g 0 MKSTREAM", "XCLAIM s g c 0 0-0 FORCE JUSTID KEEPREF"])[1] == []
    assert "auto-generated" in move.kvd.command("XADD", "s", "IDMP", "shop", "two", "6-1", "n", 6)
    assert run_all(move.kvd, ["HGETEX h FIELDS 1 a PERSIST", "HTTL h FIELDS 1 a"]) == [[b"1"], [-1]]
    for line, said in [("HEXPIRE h 9 NX FIELDS 1 a GT", "Multiple"), ("HGETEX h FIELDS 1 a EX", "missing"), ("HGETEX h EX 9 FIELDS 1 a PERSIST", "Only one"),
                       ("HSETEX h FIELDS 1 a 1 KEEPTTL what", "unknown"), ("HEXPIRE h 9 FIELDS 1 a b", "numfields"), ("BITOP DIFF r a", "at least two")]:
        assert said in move.kvd.command(*line.split())


def test_newer_bit_operations(move):
    values = [random.Random(size).randbytes(size) for size in (70001, 200000, 3)]
    first, second, third = (int.from_bytes(value.ljust(200000, b"\0")) for value in values)
    run_all(move.kvd, [["MSET", *(word for pair in zip("abc", values) for word in pair)]])
    for name, bits in {"DIFF": first & ~(second | third), "DIFF1": ~first & (second | third), "ANDOR": first & (second | third),
                       "ONE": (first ^ second ^ third) & ~(first & second & third)}.items():
        assert run_all(move.kvd, [["BITOP", name, "r", "a", "none", "b", "c"], "GET r"]) == [200000, bits.to_bytes(200000)]


@both_ways
def test_pending_entries_that_were_trimmed_move_in_and_out(move, way):
    old = move.redis()
    run_all(old, [*("XADD s %d f v" % i for i in range(1, 5)), "XGROUP CREATE s g 0", "XREADGROUP GROUP g ann STREAMS s >", "XTRIM s MAXLEN 2", "XDEL s 4"])
    move.follow("import", old.url, *way)
    old.command("XCLAIM", "s", "g", "bob", 0, 1)  # Redis 6 moves it, and later ones drop it
    move.switch(old.url)
    move.expect_equal(old)
    new = move.redis(program=REDIS_7)
    started = move.follow("export", new.url)
    assert contents(new) == contents(old)
    assert move.kvd.command("XACK", "s", "g", 2) == 1 and "consumer groups" in move.run("diff", old.url, code=1)
    move.kvd.command("XADD", "s", 9, "f", random.randbytes(3 << 20))
    wait_until(lambda: "drops pending entries" in started.text(), 30, "the warning")


@pytest.mark.parametrize("size", [(8 << 20) + 1, 16 << 20, 17 << 20])
def test_a_long_compressed_string_comes_in_slices(move, size):
    old = move.redis()
    run_all(old, [["SET", "long", (random.Random(size).randbytes(8000) * 2300)[:size]], ["PEXPIREAT", "long", FUTURE_MS]])
    whole = read(old.save())
    assert len(whole) < size / 10
    move.run("import", old.save())
    move.expect_equal(old)
    move.run("diff", old.url)
    move.kvd.command("SETRANGE", "long", size - 1, b"!" if old.command("GETRANGE", "long", -1, -1) != b"!" else b"?")
    assert "other content" in move.run("diff", old.save(), code=1)
    for wrong in (size - 1, size + 1):
        damaged = whole[:-8].replace(b"\x80" + struct.pack(">I", size), b"\x80" + struct.pack(">I", wrong), 1) + bytes(8)
        assert "damaged" in move.run("import", "--check", move.file(damaged), code=1)


def test_a_file_that_lacks_later_writes(move):
    base = rdb(b"\xfa\x08aof-base\xc0\x01\0\1a\1b")
    for path in (move.file(base), move.file(aof("SET a b"), "appendonly.aof.1.base.aof")):
        for words in (["--check"], []):
            assert "Name the directory" in move.run("import", *words, path, code=1)
    move.run("import", move.file(base + aof("SET a c")))
    move.run("import", move.file(base), "--replace", "--anyway")
    dump = move.file(rdb(b""), "dump.rdb")
    os.utime(dump, (0, 0))
    move.file(b"", "appendonly.aof")
    assert "may have later writes" in move.run("import", dump, "--replace")


# ---- kvcli pull ----

def test_keys_come_back_from_another_cluster(move):
    with Cluster(1) as other:
        restored = other.wait_for_leader()
        fill(restored, (3, 40000))
        run_all(restored, [["SET", "long", bytes(9 << 20), "PXAT", FUTURE_MS], "SELECT 2", "XDEL stream 1", "XADD stream IDMP shop one * f v"])
        run_all(move.kvd, ["SET list newer", "SET mine 1", "SELECT 2", "SET set newer"])
        before = contents(move.kvd)
        assert "-c names" in move.run("pull", move.kvd.address.replace("127.0.0.1", "localhost"), code=2)
        assert "Copied 1 key." in move.run("pull", restored.address, "--pattern", "h*", "--skip", "hll", "--database", 2, "--into", 5)
        assert run_all(move.kvd, ["SELECT 5", "HLEN hash", "DEL hash"])[1:] == [40000, 1]
        text = move.run("pull", restored.address)
        assert "Skipped 2 that already existed" in text and '"stream" is large, so its tokens' in text
        assert contents(move.kvd) == {**contents(restored), **before}
        move.run("pull", restored.address, "--replace")
        assert contents(move.kvd) == {**before, **contents(restored)}
        for node in (restored, move.kvd):
            node.command("FEED", "CREATE", "changes", "PREFIX", "user:")
        assert "Skipped 1 that already existed" in move.run("pull", restored.address, "--replace", "--pattern", "changes")
        move.kvd.command("FEED", "DROP", "changes")


def test_a_large_key_is_pulled_whole_or_not_at_all(move):
    with Cluster(1) as other:
        restored = other.wait_for_leader()
        run_all(restored, [["RPUSH", "big", *[bytes(1000)] * 4000]] * 10)
        started = move.start("pull", restored.address)
        drafts = wait_until(lambda: move.kvd.command("KEYS", "kvcli-pull:*"), 30, "the draft", interval=0.001)
        was_in_time = move.kvd.command("UNLINK", *drafts) == 1
        assert (started.end()[0], move.kvd.command("LLEN", "big")) == ((1, 0) if was_in_time else (0, 40000))
