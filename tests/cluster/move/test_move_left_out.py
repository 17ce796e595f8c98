"""The way back deletes nothing that an import left in Redis, and leaves no key of kvd behind."""

import pytest

from kvd_cluster import wait_until
from moving import FIXTURES, LIBRARY, aof, contents, read, run_all

globals().update(FIXTURES)


def redis_with(move, commands, *lines):
    old = move.redis(*lines, program=["redis-server"])
    run_all(old, commands)
    return old


def keys_of(server):
    return {"%s/%s" % (database.decode(), key.decode()[:20]): value for (database, key), (value, _) in contents(server).items()}


def refusal(move, old, *words):
    before = contents(old)
    code, _, error = move.start("export", old.url, "--replace", *words).end(10)
    assert code == 1 and contents(old) == before
    return error


def go_back(move, started):
    move.switch("--back")
    assert started.end()[0] == 0
    move.run("import", "--abort")


def test_skipped_keys_stay_and_new_ones_go_back(move):
    long = "x" * 600
    old = redis_with(move, ["MSET a 1 gone 1 old:1 left old:2 left old:3 left old:4 left", ["SET", long, "left"], "SELECT 1", "MSET b 1 old:new left"])
    move.follow("import", old.url, "--skip", "old:*", "--skip", long)
    move.switch(old.url)
    old.command("CONFIG", "SET", "min-replicas-to-write", 0)
    assert "not running" in move.run("switch", "--back", code=1)  # it has opened an import, and the record must outlast that
    run_all(move.kvd, ["DEL gone", "MSET old:early 1 old:brief 1"])
    started = move.follow("export", old.url, "--replace")
    assert "keeps 6 keys" in started.text() and old.command("EXISTS", "old:brief") == 1
    run_all(move.kvd, ["SET old:new 1", "DEL old:brief"])
    go_back(move, started)
    assert keys_of(old) == {"0/a": b"1", "1/b": b"1", "0/old:early": b"1", "0/old:new": b"1", "1/old:new": b"left", "0/" + long[:20]: b"left",
                            **{"0/old:%d" % i: b"left" for i in range(1, 5)}}


def test_a_key_on_both_sides_needs_a_decision(move):
    old = redis_with(move, ["MSET a 1 old:1 left old:2 left"])
    move.run("import", old.save(), "--skip", "old:*")
    started = move.follow("export", old.url, "--replace")
    move.kvd.command("SET", "old:1", "new")
    assert 'both have the key "old:1"' in started.end(10)[2]
    move.kvd.command("SET", "a", 2)
    assert 'both have the key "old:1"' in refusal(move, old)
    for words, values in [(["--replace", "--skip", "old:1"], [b"left", b"left"]), (["--replace", "--anyway"], [b"new", b"left"]), (["--replace-all"], [b"new", None])]:
        started = move.follow("export", old.url, *words)
        assert ("keeps %d keys" % values.count(b"left") in started.text()) == (b"left" in values)
        go_back(move, started)
        assert old.command("MGET", "a", "old:1", "old:2") == [b"2", *values]


def test_only_an_import_into_an_empty_kvd_forgets_the_record(move):
    old, other = redis_with(move, ["MSET a 1 old left"]), redis_with(move, ["SET b 1"])
    move.run("import", old.save(), "--skip", "old")
    move.run("import", other.save(), "--replace")
    go_back(move, move.follow("export", old.url, "--replace"))
    assert old.command("DBSIZE") == 3
    move.kvd.command("FLUSHALL")
    move.run("import", old.save())
    move.kvd.command("DEL", "old")
    move.follow("export", old.url, "--replace")
    assert set(keys_of(old)) == {"0/a", "0/b"}


def test_an_aborted_import_needs_a_decision(move):
    old = redis_with(move, ["MSET a 1 brief 1"])
    started = move.follow("import", old.url)
    move.run("import", "--abort")
    started.end()
    run_all(old, ["SET late left", ["FUNCTION", "LOAD", LIBRARY]])
    move.kvd.command("INCR", "a")
    assert "cut short" in refusal(move, old)
    move.run("import", redis_with(move, ["SET b 1"]).save(), "--replace")
    assert "cut short" in refusal(move, old)
    started = move.follow("export", old.url, "--replace", "--anyway")
    move.kvd.command("DEL", "brief")
    go_back(move, started)
    assert keys_of(old) == {"0/a": b"2", "0/b": b"1", "0/late": b"left"} and old.command("FCALL", "seven", 0) == 7
    go_back(move, move.follow("export", old.url, "--replace-all"))
    move.expect_equal(old)
    move.kvd.command("FLUSHALL")
    move.run("import", old.save())
    move.follow("export", old.url, "--replace")


@pytest.mark.parametrize("way", ["salvage", "failed write", "lost record, abort", "lost record, import"])
def test_other_imports_that_are_not_whole(move, way):
    old = redis_with(move, ["MSET a 1 b 1 c 1"])
    if way == "salvage":
        move.run("import", move.file(read(old.save())[:-10]), "--salvage")
    elif way == "failed write":
        move.run("import", move.file(aof("MSET a 1 b 1", "RENAME none c")), code=1)
    else:
        move.run("import", old.save(), "--skip", "c")
        move.kvd.command("IMPORT", "BEGIN")  # all that has arrived of a kvcli that was killed
        move.run("import", *(["--abort"] if "abort" in way else [redis_with(move, ["SET d 1"]).save(), "--replace"]))
    assert move.kvd.command("EXISTS", "a", "b", "c") == 2 and "cut short" in refusal(move, old)
    move.follow("export", redis_with(move, ["PING"]).url)


def test_a_refused_switch_back_does_not_cut_an_import_short(move):
    old = redis_with(move, ["SET a 1"])
    move.follow("import", old.url)
    assert "nothing to switch back" in move.run("switch", "--back", code=1)
    move.switch(old.url)
    old.command("CONFIG", "SET", "min-replicas-to-write", 0)
    move.follow("export", old.url, "--replace")


def test_keys_that_did_not_fit_stay(move):
    old = redis_with(move, ["MSET a 1 gone 1", ["SET", "k" * 70000, "left"], "SELECT 280", "SET far left"], "databases 300")
    move.run("import", old.save(), "--skip-unfit")
    move.kvd.command("DEL", "gone")
    started = move.follow("export", old.url, "--replace")
    move.kvd.command("SET", "far", 1)
    go_back(move, started)
    assert keys_of(old) == {"0/a": b"1", "0/far": b"1", "0/" + "k" * 20: b"left", "280/far": b"left"}


def test_one_database_goes_back_where_it_came_from(move):
    old = redis_with(move, ["MSET a left b left c left", "SELECT 7", "SET a left", "SELECT 3", "MSET a 1 gone 1", ["FUNCTION", "LOAD", LIBRARY]])
    others = {key: value for key, value in keys_of(old).items() if value == b"left"}
    move.run("import", old.save(), "--database", 3, "--into", 7)
    run_all(move.kvd, ["SELECT 7", "DEL gone", "INCR a"])
    started = move.follow("export", old.url + "/3", "--replace")
    assert keys_of(old) == {**others, "3/a": b"2"}
    move.kvd.command("SET", "mine", 1)
    assert "keys in database 0" in started.end(10)[2] and "add --database 7" in refusal(move, old)
    assert 'both have the key "a"' in refusal(move, old, "--database", 7, "--into", 0)
    started = move.follow("export", old.url, "--database", 7, "--into", 4)
    assert "database 0 of kvd are not exported" in started.text()
    go_back(move, started)
    assert keys_of(old) == {**others, "3/a": b"2", "4/a": b"2"} and old.command("FCALL", "seven", 0) == 7
    move.run("import", old.save(), "--database", 4)
    assert "several databases" in refusal(move, old)


def test_the_numbers_of_the_import_are_not_those_of_the_export(move):
    old = redis_with(move, ["SELECT 3", "SET a 1"])
    move.run("import", old.save(), "--database", 3, "--into", 7)
    run_all(move.kvd, ["SELECT 3", "SET other 1"])
    for words in [[], ["--into", 7]]:
        assert "names a database of kvd" in refusal(move, old, "--database", 3, *words)
    move.follow("export", old.url, "--replace", "--database", 3, "--anyway")
    assert set(keys_of(old)) == {"3/other"}


def test_the_advice_for_replace_all_deletes(move):
    old = redis_with(move, ["MSET a 1 old:1 left old:2 left"])
    move.run("import", old.save(), "--skip", "old:*")
    assert "use --replace-all --anyway" in refusal(move, old, "--replace-all")
    move.follow("export", old.url, "--replace-all", "--anyway")
    move.expect_equal(old)


def test_databases_with_their_own_numbers_go_back_together(move):
    old = redis_with(move, ["MSET a left b left", "SELECT 3", "MSET a 1 gone 1", "SELECT 4", "SET a 1", ["FUNCTION", "LOAD", LIBRARY]])
    for database in (3, 4):
        move.run("import", old.save(), "--database", database)
    run_all(move.kvd, ["SET mine 1", "SELECT 3", "DEL gone", ["FUNCTION", "LOAD", LIBRARY.replace("7", "8")]])
    assert 'different libraries named "shop"' in refusal(move, old)
    run_all(move.kvd, ["FUNCTION FLUSH", ["FUNCTION", "LOAD", LIBRARY.replace("shop", "mine").replace("seven", "own")]])
    move.follow("export", old.url, "--replace")
    assert keys_of(old) == {"0/a": b"left", "0/b": b"left", "0/mine": b"1", "3/a": b"1", "4/a": b"1"}
    move.kvd.command("FLUSHALL")
    wait_until(lambda: run_all(old, ["EXISTS mine", "SELECT 3", "EXISTS a", "SELECT 4", "EXISTS a"])[::2] == [0, 0, 0], 10, "the flush")
    assert set(keys_of(old)) == {"0/a", "0/b"} and run_all(old, ["FCALL seven 0", "FCALL own 0"]) == [7, 7]


def test_the_record_and_the_new_keys_outlast_a_failover(own):
    old = redis_with(own, ["MSET a 1 old:1 left"])
    own.run("import", old.save(), "--skip", "old:*")
    run_all(own.kvd, ["MSET old:2 1 old:3 1"])
    started = own.follow("export", old.url, "--replace")
    own.kvd.kill9()
    run_all(own.kvd, ["INCR old:2", "DEL old:3"])
    go_back(own, started)
    assert keys_of(old) == {"0/a": b"1", "0/old:1": b"left", "0/old:2": b"2"}
