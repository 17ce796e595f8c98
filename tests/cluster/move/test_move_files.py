"""kvcli import, export and diff with files; IMPORT and RESTORE themselves."""

import gzip
import os
import re
import struct
import subprocess
import time

import pytest

from kvd_cluster import wait_until
from moving import FIXTURES, FUTURE_MS, NEWER_REDIS, SOURCE, aof, contents, fill, needs_redis_7, rdb, read, run_all, sealed, string, with_checksum
from resp import Connection

globals().update(FIXTURES)
OLD = ("redis-server",)


def test_a_cluster_with_shared_settings_is_exported(own):
    with Connection(own.kvd.settings["plain-listen"]) as client:
        assert client.command("CONFIG", "SET", "slowlog-max-len", 100) == "OK"
    own.run("export", os.path.join(own.directory, "out.rdb"))


def test_an_rdb_file_goes_in_and_out(move):
    old = move.redis()
    fill(old, (3, 700, 25000))
    move.run("import", "-", stdin=read(old.save()))
    move.expect_equal(old)
    assert "0 differ" in move.run("diff", old.save())
    for server in (old, move.kvd):
        server.command("SWAPDB", 0, 4)
    move.kvd.command("ONCE", "token", 100, "SET", "", "a" * 100)
    old.command("SET", "", "a" * 100)
    path, backup = os.path.join(move.directory, "out.rdb"), os.path.join(move.directory, "backup")
    move.run("backup", backup)
    has_times = NEWER_REDIS and old.command("HTTL", "no", "FIELDS", 1, "f") == [-2]
    for options in ([["--for", "valkey-9" if "valkey" in SOURCE else "redis-7.4"]] if has_times else
                    [["--for", "redis-6"]] + [["--backup", backup], []] * (not old.is_old)):
        move.run("export", path, "--replace", *options)
        assert NEWER_REDIS or subprocess.run(["redis-check-rdb", path], capture_output=True).returncode == 0
        new = move.redis(files={"dump.rdb": read(path)})
        assert contents(new) == contents(old)
        move.run("diff", path)
    assert new.is_old or new.command("FCALL", "seven", 0) == 7
    assert "exists" in move.run("export", path, code=1)


@pytest.mark.parametrize("server", ["redis-7.4", "valkey-9"])
def test_fields_that_expire_need_a_newer_format(move, server):
    run_all(move.kvd, ["SELECT 20", "HSET h a 1 b 2", ["HPEXPIREAT", "h", FUTURE_MS, "FIELDS", 1, "a"]])
    before, path = contents(move.kvd), os.path.join(move.directory, "out.rdb")
    assert '"h" has fields' in move.run("export", path, code=1) and os.listdir(move.directory) == []
    assert "databases 21" in move.run("export", path, "--for", server)
    move.empty()
    move.run("import", path)
    assert contents(move.kvd) == before


def test_a_damaged_file_imports_nothing(move):
    old = move.redis()
    run_all(old, ["SET a 1", "RPUSH l x", "XADD s 1 f v", "SELECT 1", "SET last abcdef EX 1000"])
    whole = read(old.save())
    for size in range(len(whole)):
        move.run("import", move.file(whole[:size]), code=1)
    assert "checksum" in move.run("import", move.file(whole.replace(b"abcdef", b"abcdeg")), code=1)
    assert "compressed" in move.run("import", move.file(gzip.compress(whole)), code=1)
    assert "--config" in move.run("import", move.file(b"# Redis\nport 1\n"), code=1)
    assert "type 99 at offset 9" in move.run("import", move.file(rdb(b"\x63")), code=1)
    assert 'in the key "last"' in move.run("import", move.file(whole[:-12]), code=1)
    assert contents(move.kvd) == {} and move.status()[b"state"] == b"closed"
    assert "kvd has 3 keys" in move.run("import", move.file(whole[:-12]), "--salvage")


def test_keys_that_do_not_fit_are_listed(move):
    path = move.file(rdb(b"\0\1a\1b" + b"\1\3big\2\1x" + string(bytes(65 << 20)) + b"\0" + string(b"k" * 70000) + b"\1v" +
                         b"\7\4json\1\5\1x\0" + b"\xfe\x41\x00\0\3far\1v", b"REDIS0099"))
    for words in (["--check"], []):
        text = move.run("import", path, *words, code=1)
        assert all(cause in text for cause in ("64 MiB", "65,535", "module", "above 255", "newer than kvcli"))
    assert "kvd has 1 keys" in move.run("import", path, "--skip-unfit")


def test_an_array_is_named_and_left_out_when_told(move):
    elements = b"\0\0" + string(b"a long string") + b"\1\1" + struct.pack("<q", -1) + b"\2\2" + struct.pack("<d", 0.5) + b"\x43\xe8\3\2ab"
    path = move.file(rdb(b"\x1c\4ring\4\1\x43\xe8" + elements + b"\x1c\4rows\4\0" + elements + b"\0\1a\1b", b"REDIS0014"))
    for words in (["--check"], [], ["--skip", "rows"]):
        assert '"ring" in database 0 is an array' in move.run("import", path, *words, code=1)
    for words in (["--skip", "r*"], ["--skip-unfit"]):
        move.empty()
        move.run("import", path, *words)
        assert contents(move.kvd) == {(b"0", b"a"): (b"b", -1)}


@pytest.mark.parametrize("record, said", [(b"\x63\3new\1x", 'type 99 at offset 14, in the key "new"'), (b"\xf0\1x", "type 240 at offset 14, which"),
                                          (b"\x1c\3new\1\0\0\4\1x", 'an encoding at offset 14, in the key "new"')], ids=["type", "opcode", "encoding"])
def test_what_kvcli_cannot_read_is_damage_only_by_the_checksum(move, record, said):
    whole = with_checksum(b"REDIS0014\0\1a\1b" + record + b"\0\1c\1d\xff")
    for content in (whole, whole + aof("SET e f")):
        text = move.run("import", move.file(content), code=1)
        assert said in text and "--by-scan" in text and "damage" not in text and "--salvage" not in text
        assert "is damaged" in move.run("import", move.file(content.replace(b"\1c\1d", b"\1c\1e")), code=1)
    assert contents(move.kvd) == {}


def test_replace_keeps_other_keys(move):
    run_all(move.kvd, ["RPUSH l old", "SET mine 1"])
    path = move.file(rdb(b"\1\1l\1\3new"))
    assert "not empty" in move.run("import", path, code=1)
    move.run("import", path, "--replace")
    assert run_all(move.kvd, ["LRANGE l 0 -1", "GET mine"]) == [[b"new"], b"1"]


@pytest.mark.parametrize("preamble", ["yes", "no"])
@needs_redis_7("append-only directory")
def test_an_append_only_directory(move, preamble):
    old = move.redis("appendonly yes", "appendfsync always", "aof-timestamp-enabled yes", "aof-use-rdb-preamble " + preamble)
    fill(old)
    old.command("BGREWRITEAOF")
    wait_until(lambda: old.info("aof_rewrite_in_progress") == "0", 30, "the rewrite")
    run_all(old, ["MULTI", "SET kept 1 PX 1", "PERSIST kept", "EXEC", "SELECT 2", "SPOP set 3", "XTRIM stream MAXLEN ~ 5 LIMIT 200",
                  ["RESTORE", "copy", 0, old.command("DUMP", "stream")], ["RPUSH", "long", *range(50000)], ["MSETNX", *["same", 1] * 15000, "z", 2]])
    directory = os.path.join(old.directory, "appendonlydir")
    assert "directory" in move.run("import", directory + "/appendonly.aof.2.incr.aof", code=1)
    move.run("import", directory)
    move.expect_equal(old)


def test_an_old_append_only_file(move):
    whole = rdb(b"\0\1n\0015") + aof("SELECT 0", "EVAL redis.call('incr','n') 0", "INCR n", "MULTI", "INCR n", "EXEC")
    assert "offset" in move.run("import", move.file(whole.replace(b"$4\r\nINCR", b"$400\r\nINCR", 1)), code=1)
    assert "TS.ADD" in move.run("import", move.file(whole + aof("TS.ADD j 1 1")), code=1)
    assert "left out" in move.run("import", move.file(whole[:-3]))
    assert move.kvd.command("GET", "n") == b"7"
    move.empty()
    assert "lpush n in database 0: WRONGTYPE" in move.run("import", move.file(whole + aof("LPUSH n 1")), code=1)


def test_a_step_that_is_too_much_work_is_halved(move):
    move.run("import", move.file(aof("SELECT 1", "SETRANGE big 4000000 x", *["APPEND big y", "INCR n"] * 140)))
    assert run_all(move.kvd, ["SELECT 1", "STRLEN big", "GET n"])[1:] == [4000141, b"140"]


@pytest.mark.parametrize("kind", ["rdb", "aof"])
def test_an_import_continues_in_the_middle_of_a_key(own, kind):
    elements = [b"%0100d" % i for i in range(200000)]
    path = own.file(rdb(b"\xfe\3\0\1a\1b\1\1l\x80" + struct.pack(">I", len(elements)) + b"".join(map(string, elements))) if kind == "rdb"
                    else aof("SELECT 3", ["RPUSH", "l", *elements[:-1]], ["RPUSH", "l", elements[-1]]))
    first = own.start("import", path)
    with own.kvd.connect() as client:
        wait_until(lambda: client.pipeline([["SELECT", 3], ["LLEN", "l"]])[1], 30, "the first step", interval=0.001)
    first.process.kill()
    assert "import is open" in own.run("status", code=1)
    assert "another import" in own.run("import", own.file(rdb(b""), "other"), code=1)
    own.cluster.restart_all()
    own.cluster.wait_for_leader()
    assert "Continuing" in own.run("import", path)
    assert run_all(own.kvd, ["SELECT 3", "LRANGE l 0 -1"])[1] == elements


def test_a_step_counts_once_and_nothing_else_writes(move):
    def step(start, end, *lines):
        with move.kvd.connect() as client:
            return client.pipeline([["MULTI"], ["IMPORT", "STEP", "s", start, end], *map(str.split, lines), ["EXEC"]])[-1]

    assert step("", "1", "INCR n").code == "STALE"
    move.run("IMPORT", "BEGIN", "FOLLOW")
    assert step("", "1", "INCR n", "PEXPIREAT n 5", "HSET h f 1", "HPEXPIRE h 1 FIELDS 1 f") == 0
    assert step("", "1", "INCR n").code == step("", "1", "EVAL redis.call('incr','n') 0").code == "STALE"
    assert step("1", "2", *["LPOP n"] * 20) == 20 and len(move.status()[b"first-errors"]) == 16
    for line in ("SET a 1", "FLUSHALL", "SWAPDB 0 1", "BLPOP q 0", "ONCE t 5 INCR a", "EVAL redis.call('del','n') 0", "XGROUP CREATE x g 0 MKSTREAM"):
        assert move.kvd.command(*line.split()).code == "READONLY", line
    time.sleep(0.05)
    assert run_all(move.kvd, ["GET n", "TTL n", "HGET h f", "DBSIZE"]) == [b"1", 0, b"1", 2]
    assert move.kvd.command("IMPORT", "END", "s", "1").code == "STALE"
    assert run_all(move.kvd, ["IMPORT END s 2", "EXISTS n h"]) == ["OK", 0]
    assert move.kvd.command("IMPORT", "BEGIN", "FOLLOW", "ENDED", move.status()[b"ended"] - 1).code == "STALE"


@pytest.mark.parametrize("value, version, moment", [
    (b"\x09" + string(b"\2\1a\1\2x..\1b\1\0y\xff"), 6, -1),
    (b"\x16\2\1a\1x" + struct.pack("<q", FUTURE_MS) + b"\1b\1y" + struct.pack("<q", -1), 80, FUTURE_MS),
    (b"\x16\2\x81" + struct.pack(">q", FUTURE_MS) + b"\1a\1x\0\1b\1y", 12, FUTURE_MS)], ids=["zipmap", "valkey", "release candidate"])
def test_restore_takes_rare_hashes(move, value, version, moment):
    assert "Bad data" in move.kvd.command("RESTORE", "h", 0, sealed(value[:-1], version))
    assert run_all(move.kvd, [["RESTORE-ASKING", "h", 0, sealed(value, version)], "HMGET h a b", "HPEXPIRETIME h FIELDS 2 a b"]) == [
        "OK", [b"x", b"y"], [moment, -1]]


def test_diff_names_each_difference(move):
    old = move.redis(program=OLD)
    fill(old, (3, 40000))
    move.run("import", old.save())
    keys_count = int(re.search(r"(\d+) keys compared", move.run("diff", old.url))[1])
    run_all(move.kvd, ["PFCOUNT hll", "SET extra 1", "DEL set", "PERSIST hash", "XACK stream g 1", "SET zset 1", "SELECT 2", "LSET list 7 m8",
                       "LSET list 8 m7", "ZINCRBY zset 0.001 m9", "XGROUP SETID stream g 9", "SELECT 200", "SET far 1"])
    for other in (old.url, old.save()):
        text = move.run("diff", other, code=1)
        assert {line for line in text.replace(" in database", "").splitlines() if line[0] == '"'} == {
            '"extra" 0 is only in kvd', '"set" 0 is missing in kvd', '"hash" 0 has another expiry', '"stream" 0 has other consumer groups',
            '"zset" 0 has another type', '"list" 2 has other content', '"zset" 2 has other content', '"stream" 2 has other consumer groups',
            '"far" 200 is only in kvd'}
        assert f"{keys_count + 2} keys compared: 9 differ" in text
