"""Mistakes and bad luck during a migration destroy no data, and do not pass silently."""

import os
import re
import signal

import pytest

from gateways import Gateway
from kvd_cluster import Cluster, wait_until
from moving import FIXTURES, LIBRARY, Move, needs_redis_7, run_all

globals().update(FIXTURES)


@needs_redis_7("commands for an export")
def test_an_export_keeps_what_redis_took_while_kvd_was_down(own):
    new = own.redis()
    own.kvd.command("SET", "a", 1)
    started = own.follow("export", new.url)
    for node in own.cluster.nodes:
        node.kill9()
    new.command("MSET", "a", 2, "b", 3)
    own.cluster.start()
    assert "someone else writes" in started.end(20)[2] and new.command("MGET", "a", "b") == [b"2", b"3"]


@needs_redis_7("commands for an export")
def test_an_empty_kvd_does_not_empty_redis(move):
    new = move.redis()
    new.command("SET", "a", 1)
    assert "only 0 keys" in move.start("export", new.url, "--replace").end(10)[2] and new.command("DBSIZE") == 1


@needs_redis_7("commands for an export")
def test_an_import_ends_a_forgotten_export(move):
    old = move.redis()
    started = move.follow("export", old.url)
    move.follow("import", old.url)
    assert "an import has begun" in started.end(10)[2]
    assert "import is open" in move.run("export", os.path.join(move.directory, "out.rdb"))


@pytest.mark.parametrize("lines, said", [(["SELECT 20", "SET a twenty"], "databases 21"), (["HSETEX h EX 100 FIELDS 1 f v"], "Redis 7.4")])
def test_a_target_that_lacks_something(move, lines, said):
    new = move.redis(program=["redis-server"])
    move.kvd.command("SET", "a", "zero")
    started = move.follow("export", new.url)
    run_all(move.kvd, lines)
    assert said in started.end(10)[2] and new.command("GET", "a") == b"zero"


def test_all_replicas_are_closed_and_a_repeated_switch_looks_again(move):
    old = move.redis()
    last = move.replica(move.replica(old))
    move.follow("import", old.url)
    move.switch(old.url)
    assert last.command("CONFIG", "GET", "min-replicas-to-write")[1] == b"1000"
    old.command("CONFIG", "SET", "min-replicas-to-write", 0)
    assert "takes writes again" in move.run("switch", old.url, code=1)


@needs_redis_7("functions")
def test_libraries_are_compared_and_renewed(move):
    old = move.redis()
    old.command("FUNCTION", "LOAD", LIBRARY)
    move.follow("import", old.url, "--by-scan").process.send_signal(signal.SIGKILL)
    run_all(old, ["FUNCTION FLUSH", ["FUNCTION", "LOAD", LIBRARY.replace("shop", "shop2")]])
    assert 'library "shop2"' in move.run("diff", old.url, code=1)
    move.follow("import", old.url, "--by-scan")
    move.run("diff", old.url)


def test_the_rules_of_a_default_user_without_a_password_are_reported(move):
    old = move.redis("user default on nopass ~* +@all -keys")
    assert "-keys" in move.run("import", "--check", old.url) and "-keys" in move.run("import", "--users", old.url)


@pytest.mark.without_tls
def test_gateways_are_listed_before_their_login_changes(scratch):
    def warnings(*words):
        text = move.run("import", *words, "redis://mover:secret@" + old.address)
        found = re.findall(r'changes "(\w+)". Gateways that log in as this user need (the new password|a user)', text)
        assert all(text.count("    %s\n" % name) == len(found) for name in ("first", "second"))
        return found

    with Cluster(1) as cluster, Move(cluster, scratch) as move:
        old = move.redis("user mover on >secret ~* +@all", "user same on >a >b +@all", "user shop on >new +get", "user door on >a +@all -@admin",
                         program=["redis-server"])
        run_all(move.kvd, ["ACL SETUSER same on >a +gateway", "ACL SETUSER shop on >old +get", "ACL SETUSER door on >a +gateway"])
        assert warnings("--check") == []
        with Gateway(cluster, name="first"), Gateway(cluster, name="second"):
            assert warnings("--check") == [("door", "a user")]
            old.command("CONFIG", "SET", "requirepass", "hush")
            assert sorted(warnings("--check")) == sorted(warnings("--users")) == [("default", "the new password"), ("door", "a user")]


def test_a_sort_by_skipped_keys_stops_the_import_and_by_scan_continues_it(move):
    old = move.redis()
    started = move.follow("import", old.url, "--skip", "w_?")
    run_all(old, ["SET w_1 x", "RPUSH l 1", "SORT l GET w* GET w_* STORE out"])
    assert "--by-scan" in started.end(10)[2]
    move.follow("import", old.url, "--skip", "w_?", "--by-scan")
    wait_until(lambda: move.kvd.command("LINDEX", "out", 1) == b"x", 10, "the copy")
