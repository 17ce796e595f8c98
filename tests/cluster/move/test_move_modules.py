"""JSON and Bloom filters on their way in and out: payloads, files, and a Redis with mock_module.c."""

import json
import os
import struct
import subprocess
from pathlib import Path
from string import ascii_lowercase, ascii_uppercase, digits

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from moving import FUTURE_MS, Move, aof, chunks_of, contents, rdb, run_all, sealed, string

ITEMS = ["item-%d" % i for i in range(500)]


@pytest.fixture(scope="module")
def node():
    with Cluster(1, STEADY) as cluster:
        yield cluster


@pytest.fixture
def move(node, scratch):
    with Move(node, scratch) as move:
        move.empty()
        turn(move, "yes")
        yield move


@pytest.fixture(scope="module")
def mock(tmp_path_factory):
    library = tmp_path_factory.mktemp("module") / "mock.so"
    subprocess.run(["cc", "-std=gnu11", "-shared", "-fPIC", "-o", library, Path(__file__).parents[1] / "harness" / "mock_module.c"], check=True)
    return "loadmodule %s " % library


def turn(move, value):
    run_all(move.kvd, ["CONFIG SET json " + value, "CONFIG SET bloom " + value])


def settings(move):
    return [name for name in ("json", "bloom") if move.kvd.command("CONFIG", "GET", name)[1] == b"yes"]


def module_id(name, version):
    letters = ascii_uppercase + ascii_lowercase + digits + "-_"
    return b"\x81" + struct.pack(">Q", sum(letters.index(letter) << 58 - 6 * i for i, letter in enumerate(name)) + version)


def value(content, version=3, name="ReJSON-RL"):
    return module_id(name, version) + b"\5" + string(content) + b"\0"


def payload(*words):
    return sealed(b"\7" + value(*words), 9)


def record(key, *words):
    return b"\7" + string(key) + value(*words)


def written_by(server, version):
    return rdb(b"\xfa" + string(server + b"-ver") + string(version))


def fill(move):
    long = json.dumps([{"n": i, "text": 'é"\\' * 9} for i in range(500)])
    run_all(move.kvd, ["JSON.SET number $ 42", ["JSON.SET", "long", "$", long], ["PEXPIREAT", "long", FUTURE_MS], "BF.RESERVE scaled 0.01 20",
                       "BF.RESERVE sparse 0.01 500000", ["BF.MADD", "scaled", *ITEMS], "BF.ADD sparse a", ["PEXPIREAT", "scaled", FUTURE_MS]])
    return contents(move.kvd)


def source(move, *lines):
    """A Redis with the keys of fill(), and these. kvd is empty afterwards, and has both settings off."""
    keys, path = fill(move), Path(move.directory, "source.rdb")
    move.run("export", str(path))
    move.empty()
    turn(move, "no")
    return move.redis(*lines, files={"dump.rdb": path.read_bytes()}, program=("redis-server",)), keys


def catch_up(move, old):
    count = old.command("INCR", "mark")
    wait_until(lambda: move.kvd.command("GET", "mark") == b"%d" % count, 30, "the import")


CBOR = {"a3616101616280616183f4f5f6": '{"a":[false,true,null],"b":[]}', "82a0818120": "[{},[[-1]]]", "65c3a9220a00": r'"é\"\n\u0000"',
        "821bffffffffffffffff3b7fffffffffffffff": "[18446744073709551615,-9223372036854775808]",
        "84f95cb1f90001f98000fa3dcccccd": "[300.25,5.960464477539063e-8,-0.0,0.10000000149011612]", "fb4008000000000000": "3.0",
        "d84042ff00": "[255,0]", "d8484280ff": "[-128,-1]", "d84542ffff": "[65535]", "d84f480000000000000080": "[-9223372036854775808]",
        "d85442b15c": "[300.25]", "d85540": "[]", "da0001000042cd3d": "[0.10009765625]", "81" * 127 + "00": "[" * 127 + "0" + "]" * 127}
BAD_CBOR = ["", "0000", "81", "9bffffffffffffffff00", "7bffffffffffffffff", "9fff", "a10000", "61ff", "40", "f7", "f814", "f97c00", "fa7fc00000",
            "3b8000000000000000", "d8414200ff", "d8454100", "d84080", "d8405bffffffffffffffff", "81" * 128 + "00"]


def test_restore_reads_text_and_cbor_and_dump_writes_text(move):
    with move.kvd.connect() as client:
        for cbor, text in CBOR.items():
            assert client.command("RESTORE", "k", 0, payload(bytes.fromhex(cbor), 4), "REPLACE") == "OK", cbor
            assert client.command("JSON.GET", "k").decode() == text
        assert client.command("RESTORE", "k", 0, sealed(b"\7" + module_id("ReJSON-RL", 3) + b"\5\xc0\x2a\0", 9), "REPLACE") == "OK"
        refused = [(payload(bytes.fromhex(cbor), 4), "JSON") for cbor in BAD_CBOR] + [
            (payload(b"1", 2), "version 2 of ReJSON-RL"), (payload(b"1", 5), "too new"), (payload(b"12abc"), "not valid"), (payload(b""), "not valid"),
            (payload(b"[" * 128 + b"]" * 128), "127 levels"), (payload(b"", 1, "bloomfltr"), "Bloom filter of Valkey"),
            (sealed(b"\7" + value(b"1") + b"\0", 9), "malformed"), *((sealed(b"\7" + value(b"1")[:size], 9), "malformed") for size in range(17))]
        for bad, reason in refused:
            assert reason in client.command("RESTORE", "k", 0, bad, "REPLACE"), bad
        assert client.command("DUMP", "k") == sealed(b"\7" + module_id("ReJSON-RL", 3) + b"\5\00242\0", 9)
        assert client.command("RESTORE", "k", 1, payload(b"1"), "REPLACE", "ABSTTL") == "OK" and client.command("DBSIZE") == 0
        turn(move, "no")
        assert client.command("RESTORE", "k", 0, payload(b"1")) == "OK"  # the setting hides only the commands


def test_keys_come_back_from_a_payload_a_file_and_a_backup(move):
    keys, path, backup = fill(move), os.path.join(move.directory, "out.rdb"), os.path.join(move.directory, "backup")
    for (_, key), (_, expiry) in keys.items():
        dumped = move.kvd.command("DUMP", key)
        assert run_all(move.kvd, ["MULTI", ["DUMP", key], ["DEL", key], "EXEC"])[-1] == [dumped, 1]
        assert move.kvd.command("RESTORE", key, max(expiry, 0), dumped, "ABSTTL") == "OK"
    assert "Valkey cannot load" in move.run("export", path, "--for", "valkey-8", code=1)
    assert "needs the module" in move.run("export", path)
    move.empty()
    turn(move, "no")
    move.run("import", path)
    assert contents(move.kvd) == keys and move.kvd.command("BF.MEXISTS", "scaled", *ITEMS) == [1] * len(ITEMS)
    move.run("diff", path)
    run_all(move.kvd, ["BF.ADD sparse b", "JSON.NUMINCRBY long [499].n 1"])
    assert " 2 differ" in move.run("diff", path, code=1)
    run_all(move.kvd, ["BF.INSERT large CAPACITY 4000000 ITEMS a b"])
    keys = contents(move.kvd)
    move.run("backup", backup)
    move.empty()
    move.run("pull", backup)
    assert contents(move.kvd) == keys


def test_diff_ignores_only_the_order_of_members_and_last_digits(move):
    same = [('{"a":1.5,"b":{"c":2.5,"d":"\\""}}', '{"b":{"d":"\\u0022","c":25e-1},"a":1.50}'), ("0.9856906946328695", "0.9856906946328696"),
            ("1.0", "0.9999999999999999")]
    other = [("3", "3.0"), ("[1,2]", "[2,1]"), ('{"a":1.5,"b":2.5}', '{"b":1.5,"a":2.5}'), ("0.985690694632869", "0.98569069463287"), ("[]", "{}"),
             ("9007199254740993", "9007199254740992"), ("[[1],2]", "[[1,2]]"), ("1.5", "-1.5"), ('"a"', '"b"')]
    run_all(move.kvd, [["JSON.SET", ours, "$", ours] for ours, _ in same + other])
    for cases, code in ((other, 1), ([(ours, ours) for ours, _ in other], 0)):
        path = move.file(rdb(b"".join(record(ours.encode(), theirs.encode()) for ours, theirs in same + cases)))
        assert " %d differ" % (len(other) * code) in move.run("diff", path, code=code)


def test_an_import_sets_the_settings_only_in_an_empty_cluster(move):
    plain, document = move.file(rdb(b"\0\1a\1b"), "plain"), move.file(rdb(record(b"k", b"1")), "document")
    assert "CONFIG SET json no" in move.run("import", plain) and settings(move) == []
    for word in ("--check", "--replace"):
        assert "settings that are off" in move.run("import", document, word, code=1)
    move.empty()
    move.run("import", document, "--check")
    assert settings(move) == []
    move.run("import", document)
    move.run("import", plain, "--replace")
    assert settings(move) == ["json"]
    move.empty()
    move.follow("import", move.redis().url)
    assert settings(move) == []


def test_it_does_so_before_the_first_write_too(scratch):
    with Cluster(1, STEADY) as cluster, Move(cluster, scratch) as move:
        move.run("import", move.file(rdb(b"\0\1a\1b")))
        assert settings(move) == []


def test_what_kvd_lacks_is_named(move):
    path = move.file(rdb(record(b"a", b"", 4, "MBbloomCF") + record(b"b", b"", 0) + record(b"c", b'"\xff"') + record(b"good", b"1")))
    text = move.run("import", path, code=1)
    assert all(reason in text for reason in ("cuckoo filter", "version 0 of ReJSON-RL", "UTF-8"))
    for count in (0, 1):
        indexes = move.file(rdb(b"\xf7" + module_id("ft_index0", 23) + b"\2\1\2%c\0" % count), "indexes")
        assert ("no search" in move.run("import", "--check", indexes, code=count)) == count
    for head, line, reason in ((b"", 'JSON.DEL k $[?(@=~"a")]', "=~"), (b"", "JSON.SET k $ [1.5] FPHA FP16", "FPHA"), (b"", "BF.LOAD k x", "BF.LOAD"),
                               (written_by(b"valkey", b"8.1.0"), "JSON.SET k $ 1", "Valkey"), (written_by(b"valkey", b"8.1.0"), "BF.ADD k a", "Valkey")):
        text = move.run("import", move.file(head + aof(line), "commands"), code=1)
        assert reason in text and "--by-scan" in text
    assert "kvd has 1 keys" in move.run("import", path, "--skip-unfit")


@pytest.mark.parametrize("version", [b"7.4.7", b"8.0.2"])
def test_commands_mean_what_they_meant_at_their_server(move, version):
    is_new = version > b"8"
    run_all(move.kvd, ["BF.RESERVE rate %s 50" % (0.25 if is_new else 0.5), "BF.MADD rate error 0.9", "COPY rate inserted", 'JSON.SET kept $ {"b":2}',
                       "BF.INSERT full CAPACITY 1 NONSCALING ITEMS a", ["BF.INSERT", "large", "CAPACITY", 10 ** 6, "ITEMS", *ITEMS],
                       *["JSON.MSET object $ {} array $ []"] * (not is_new)])
    keys = contents(move.kvd)
    with move.kvd.connect() as client:
        head, bits = chunks_of(client, "large")
    move.empty()
    turn(move, "no")
    move.run("import", "--skip", "skipped", move.file(written_by(b"redis", version) + aof(
        'JSON.MSET object $ {"a":1} skipped $ 1 array $ [1] kept $ {"=~":1,"b":2}', "JSON.DEL object a", "JSON.FORGET array $[0]", "JSON.DEL kept $['=~']",
        "JSON.NUMINCRBY skipped $ 1", "BF.RESERVE rate 0.5 50", "BF.MADD rate error 0.9", "BF.INSERT inserted ERR 0.5 CAP 50 ITEM error 0.9",
        "BF.RESERVE full 0.01 1 NONSCALING", "BF.ADD full a", "BF.ADD full b", ["BF.LOADCHUNK", "large", 1, head], ["BF.LOADCHUNK", "large", 1 + len(bits), bits])))
    assert contents(move.kvd) == keys


@pytest.fixture
def small(move):
    """Gives the node the least request-memory, when it is called."""
    before = move.kvd.command("CONFIG", "GET", "request-memory")
    yield lambda: run_all(move.kvd, ["CONFIG SET request-memory 32mb"])
    run_all(move.kvd, [["CONFIG", "SET", *before]])


def test_long_lists_of_items_are_split_with_equal_results(move, small):
    def digests():
        return [move.kvd.command("BF.INFO", key) + move.kvd.command("BF.MEXISTS", key, *range(2500)) for key in ("a", "b", "items", "full")]
    writes = ["BF.RESERVE a 1e-20 10000000", ["BF.MADD", "a", *range(2000)], ["BF.INSERT", "b", "ERROR", "1e-20", "CAPACITY", 10 ** 7, "I", *range(2000)],
              ["BF.INSERT", "items", "ERROR", "0.2", "CAPACITY", 9, "ITEMS", "items", *range(500)], ["BF.INSERT", "full", "NONSCALING", "ITEMS", *range(500)]]
    run_all(move.kvd, writes)
    wanted = digests()
    move.empty()
    small()
    assert "request-memory" in move.kvd.command(*writes[2])
    move.run("import", move.file(aof(*writes)))
    assert digests() == wanted


def test_a_document_that_is_too_large_for_the_nodes_is_unfit(move, small):
    largest, longer = (b'"%s"' % (b"x" * ((8 << 20) - 2 + more)) for more in (0, 1))
    path = move.file(rdb(record(b"largest", largest) + record(b"longer", longer)))
    move.run("import", "--check", path)
    small()
    assert "too long" in move.kvd.command("JSON.SET", "longer", "$", longer)
    for file in path, move.file(aof(["JSON.SET", "longer", "$", longer]), "commands"):
        assert "request-memory" in move.run("import", "--check", file, code=1)
    move.run("import", "--skip-unfit", path)
    assert move.kvd.command("KEYS", "*") == [b"largest"]


def test_elements_are_unfit_as_documents_are_but_strings_come_in_pieces(move, small):
    longer = bytes((8 << 20) + 1)
    path = move.file(rdb(b"\0\6string" + string(longer) + b"\1\4list\1" + string(longer) + b"\4\4pair\1" + string(longer[1:]) * 2))
    small()
    writes = aof(["SET", "string", longer], ["SETBIT", "string", (64 << 20) - 1, 1], ["SETBIT", "bits", 64 << 20, 1], ["SADD", "set", longer],
                 f"BITFIELD string GET u8 {1 << 30} SET i16 #{(4 << 20) - 1} 1", f"BITFIELD field OVERFLOW SAT INCRBY i16 #{4 << 20} 1 SET u1 0 1")
    text = move.run("import", "--check", move.file(writes, "commands"), code=1)
    assert '"set"' in text and '"bits"' in text and '"field"' in text and '"string"' not in text and "request-memory" in text
    move.run("import", "--skip-unfit", path)
    assert move.kvd.command("KEYS", "*") == [b"string"]


def test_a_live_import_stops_at_a_refused_write_and_a_scan_repairs_it(move, mock):
    old, keys = source(move, mock + "ReJSON 80008")
    started = move.follow("import", old.url)
    assert contents(move.kvd) == keys
    move.run("diff", old.url)
    run_all(old, ["JSON.SET k $ [1]", "JSON.DEL k $[0]", "JSON.NUMINCRBY number $ 1", "BF.ADD scaled new"])
    catch_up(move, old)
    assert run_all(move.kvd, ["EXISTS k", "JSON.GET number", "BF.EXISTS scaled new"]) == [0, b"43", 1]
    run_all(old, ["MULTI", "JSON.DEL long $[0]", "JSON.NUMINCRBY number $ 9223372036854775807", "EXEC"])
    code, _, errors = started.end()
    assert code == 1 and "--by-scan" in errors and "--by-scan" in move.run("import", old.url, code=1)
    move.follow("import", old.url, "--by-scan")
    run_all(old, ["DEL k mark"])
    move.switch(old.url)
    assert contents(move.kvd) == keys


def test_a_scan_without_tracking_gets_the_filters_at_the_switch(move, mock):
    old, keys = source(move, mock + "bf 20820", "notify-keyspace-events EA", 'rename-command HELLO ""')
    move.follow("import", old.url, "--by-scan")
    run_all(old, ["MOCK.COPY sparse scaled"])
    move.switch(old.url)
    assert contents(move.kvd) == {**keys, (b"0", b"sparse"): (keys[b"0", b"scaled"][0], -1)}


def test_a_check_finds_search_other_types_and_other_defaults(move, mock):
    old = move.redis(mock + "bf 20820 INITIAL_SIZE 400", program=("redis-server",))
    run_all(old, [["RESTORE", "series", 0, payload(b"", 3, "TSDB-TYPE")], "JSON.SET k $ 1"])
    turn(move, "no")
    text = move.run("import", "--check", old.url, code=1)
    assert all(finding in text for finding in ('"products"', "INITIAL_SIZE", "a time series", "will fail: 3"))
    assert "--by-scan" in move.run("import", old.url, code=1) and settings(move) == []


def test_an_export_follows_documents_and_notices_other_writers(move, mock):
    new = move.redis(mock + "ReJSON 20819", program=("redis-server",))
    run_all(move.kvd, ["JSON.SET k $ [1]"])
    started = move.follow("export", new.url)
    run_all(move.kvd, ["JSON.ARRAPPEND k $ 2"])
    wait_until(lambda: b"[1,2]" in new.command("DUMP", "k"), 30, "the export")
    new.command("JSON.SET", "k", "$", 0)
    assert "someone else writes" in started.end()[2]
    run_all(move.kvd, ["BF.ADD filter a"])
    assert "not Valkey" in move.run("export", new.url, "--replace", code=1)


def test_an_export_leaves_a_server_alone_that_lacks_the_module(move):
    new = move.redis(program=("redis-server",))
    new.command("SET", "mine", 1)
    run_all(move.kvd, ["SET plain 1", "JSON.SET document $ 1", "BF.ADD filter a"])
    for skipped, named in ("filter", '"document"'), ("document", '"filter"'):
        assert named in move.run("export", new.url, "--replace", "--skip", skipped, code=1) and new.command("KEYS", "*") == [b"mine"]
    move.follow("export", new.url, "--replace", "--skip", "document", "--skip", "filter")
    assert new.command("KEYS", "*") == [b"plain"]


def test_a_pull_brings_back_a_document_that_no_command_could_set(move):
    backup, before = os.path.join(move.directory, "backup"), move.kvd.command("CONFIG", "GET", "request-memory")
    run_all(move.kvd, ["JSON.SET grown $ []", *[["JSON.ARRAPPEND", "grown", "$", '"%s"' % ("x" * (5 << 20))]] * 2])
    keys = contents(move.kvd)
    move.run("backup", backup)
    move.empty()
    turn(move, "no")
    run_all(move.kvd, ["CONFIG SET request-memory 128mb"])
    move.run("pull", backup)
    run_all(move.kvd, [["CONFIG", "SET", *before], "CONFIG SET json yes"])
    assert contents(move.kvd) == keys
