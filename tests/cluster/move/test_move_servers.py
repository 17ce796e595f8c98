"""kvcli import and export of live servers, under load and through failures."""

import random
import signal
import time

import pytest

from certificates import Authority
from kvd_cluster import free_ports, wait_until
from moving import FIXTURES, NEWER_REDIS, Load, contents, fill, follow_the_manual, run_all, source_is_old

globals().update(FIXTURES)
both_ways = pytest.mark.parametrize("way", [[], ["--by-scan"]], ids=["psync", "scan"])


def kill_leader(move):
    leader = move.kvd
    leader.kill9()
    move.cluster.wait_for_leader()
    leader.start()


def cut_off(started, server, commands):
    """For longer than the backlog lasts."""
    started.process.send_signal(signal.SIGSTOP)
    for line in server.command("CLIENT", "LIST").decode().splitlines():
        client = dict(field.split("=", 1) for field in line.split())
        if set(client["flags"]) & set("St"):
            server.command("CLIENT", "KILL", "ID", client["id"])
    run_all(server, [*commands, *[["SET", "{b}filler", "x" * 10000]] * 400])
    started.process.send_signal(signal.SIGCONT)


def test_the_commands_of_the_manual(move):
    old = move.redis(program=["redis-server"])
    fill(old)

    def after(line):
        if "switch redis" in line:
            assert move.kvd.command("RPUSH", "list", "new") == 4
    follow_the_manual(move, old, "echo $1 >> %s/pointed" % move.directory, after)
    move.expect_equal(old)
    assert open(move.directory + "/pointed").read() == "kvd\nredis\n" and old.command("LLEN", "list") == 4


@both_ways
def test_a_move_behind_sentinel_survives_each_failure(own, way):
    old = own.redis()
    fill(old, (3, 40000))
    replica = own.replica(old)
    sentinel = own.redis("sentinel monitor main 127.0.0.1 %d 1" % old.port, "sentinel down-after-milliseconds main 1500",
                         program=["redis-server", "--sentinel"])
    source = [sentinel.url, "--sentinel", "main"]
    assert "--sentinel" in own.run("import", sentinel.url, code=2)
    with Load(old) as load:
        own.follow("import", *source, *way).process.kill()
        started = own.follow("import", *source, *way)
        kill_leader(own)
        cut_off(started, old, ["DEL set"])
        wait_until(lambda: own.kvd.command("EXISTS", "set") == 0 and own.kvd.command("EXISTS", "{b}filler"), 60, "a new copy")
        load.go_on()
    wait_until(lambda: replica.command("GET", "counter") == b"%d" % load.count, 30, "the replica")
    with Load(old, "second"):
        time.sleep(0.1)
        old.kill()
    wait_until(lambda: sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")[1] == b"%d" % replica.port, 60, "a failover")
    run_all(replica, ["SELECT 2", "XREADGROUP GROUP g bob COUNT 3 STREAMS stream >"])
    with Load(replica, "third") as last:
        last.go_on()
        own.switch(*source)
    own.expect_equal(replica)
    assert own.kvd.command("MGET", load.counter, last.counter) == [b"%d" % load.count, b"%d" % last.count]
    assert started.end()[0] == 0 and (old.is_old or own.kvd.command("FCALL", "seven", 0) == 7)


@both_ways
def test_three_shards(own, way):
    *shards, spare = own.shards(4)
    spare.command("CLUSTER", "REPLICATE", shards[2].command("CLUSTER", "MYID"))
    run_all(shards[0], ["SET {b}gone 1"])
    run_all(shards[1], ["SET {c}flushed 1"])
    with Load(shards[0], "{b}") as load, Load(shards[2], "{a}") as other:
        own.follow("import", shards[0].url, *way).process.kill()
        started = own.follow("import", shards[1].url, *way)
        run_all(shards[1], ["FLUSHALL", "SET {c}new 1"])
        kill_leader(own)
        cut_off(started, shards[0], ["DEL {b}gone"])
        wait_until(lambda: spare.info("master_link_status") == "up" and spare.command("DBSIZE") > 5, 30, "the replica")
        shards[2].kill()
        spare.command("CLUSTER", "FAILOVER", "TAKEOVER")
        shards[2] = other.server = spare
        wait_until(lambda: shards[0].command("GET", "{a}").endswith(spare.address), 30, "a failover")
        own.switch(shards[0].url)
    assert contents(own.kvd) == {key: value for shard in shards for key, value in contents(shard).items()}
    assert own.kvd.command("GET", load.counter) == b"%d" % load.count
    own.run("diff", shards[0].url)


def test_a_moving_slot_stops_the_import(move):
    first, second, _ = move.shards(3)
    started = move.follow("import", first.url)
    first.command("CLUSTER", "SETSLOT", 5, "MIGRATING", second.command("CLUSTER", "MYID"))
    assert "moving" in started.end()[2]
    for words in (["import"], ["import", "--check"], ["switch"]):
        assert "moving" in move.run(*words, second.url, code=1)


def test_the_way_back_survives_each_failure(own):
    new = own.redis(program=["redis-server"])
    fill(new, (3, 40000))
    own.run("import", new.save())
    new.command("SET", "stale", 1)
    assert "not empty" in own.run("export", new.url, code=1)
    with Load(own.kvd) as load:
        first = own.follow("export", new.url, "--replace")
        assert "another kvcli export" in own.run("export", new.url, "--replace", code=1)
        first.process.kill()
        assert "not running" in own.run("switch", "--back", code=1)
        load.go_on()
        started = own.follow("export", new.url, "--replace")
        new.kill()
        new.start()
        kill_leader(own)
    with Load(own.kvd, "last") as load:
        wait_until(lambda: new.command("EXISTS", load.counter), 60, "a new copy")
        new.command("FLUSHALL")
        own.switch("--back")
    own.expect_equal(new)
    assert new.command("GET", load.counter) == b"%d" % load.count and started.end()[0] == 0
    assert own.kvd.command("SET", "a", 1).code == "READONLY"
    assert "newer data" in own.run("export", new.url, "--replace", code=1)


def test_keys_that_are_prolonged_outlive_a_stopped_kvcli(move):
    old = move.redis("repl-diskless-sync no")
    lines = ["INCR session", "PEXPIRE session @", "HINCRBY h f 1"]
    lines += ["HPEXPIRE h @ FIELDS 1 f"] * (NEWER_REDIS is not None and old.command("HTTL", "h", "FIELDS", 1, "f") == [-2])
    started = move.follow("import", old.url)
    for turn in range(260):
        if turn == 10:
            started.process.send_signal(signal.SIGSTOP)
        run_all(old, [line.replace("@", "200" if turn < 259 else "1000000") for line in lines])
        time.sleep(0.02)
    started.process.send_signal(signal.SIGCONT)
    move.switch(old.url)
    move.expect_equal(old)


def test_a_second_kvcli_takes_over_in_the_same_database(move):
    old = move.redis()
    first = move.follow("import", old.url)
    assert run_all(old, ["SELECT 5", "INCR n", "WAIT 1 20000"])[-1] == 1
    move.follow("import", old.url)
    run_all(old, ["SELECT 5", "INCR n"])
    assert "taken this import over" in first.end()[2]
    move.switch(old.url)
    move.expect_equal(old)
    assert old.info("sync_full") == "1"


@both_ways
def test_a_source_that_comes_back_empty_deletes_nothing(move, way):
    old = move.redis()
    old.command("SET", "precious", 1)
    started = move.follow("import", old.url, *way)
    old.kill()
    old.start()
    assert "only 0 keys" in started.end()[2] and move.kvd.command("GET", "precious") == b"1"


@both_ways
def test_a_key_that_outgrows_kvd_can_be_skipped(move, way):
    old = move.redis()
    old.command("MSET", "page", 1, "a", 1)
    started = move.follow("import", old.url, *way)
    run_all(old, ["MSET b 1 page 2", "DEL page", ["RPUSH", "page", bytes(65 << 20)], "RPUSH page x", "SET c page"])
    assert '"page"' in started.end()[2]
    move.follow("import", old.url, "--skip", "pag?", *way)
    assert "--skip" in move.run("import", old.url, *way, code=1)
    assert "another import" in move.run("import", move.redis().url, "--skip", "pag?", code=1)
    move.switch(old.url)
    assert sorted(move.kvd.command("KEYS", "*")) == [b"a", b"b", b"c"]


def test_large_values_move_in_and_out(move):
    old, value = move.redis(), random.randbytes(1 << 20) * 9
    run_all(old, [["SET", "first", value, "EX", 9999], ["HSET", "hash", "f", value]])
    move.follow("import", old.url)
    run_all(old, [["SET", "later", value * 8, "EX", 9999], ["APPEND", "first", value]])
    move.switch(old.url)
    move.expect_equal(old)
    path = move.file(b"") + ".rdb"
    move.run("export", path)
    assert "0 differ" in move.run("diff", path)


def test_a_managed_service(move):
    lacking = "psync config client dump memory".split() + ["pexpiretime"] * (not source_is_old())
    old = move.redis("notify-keyspace-events EA", *('rename-command %s ""' % name for name in lacking))
    fill(old)
    assert "--by-scan" in move.run("import", old.url, code=1) and move.status()[b"state"] == b"closed"
    assert "notify-keyspace-events" in move.run("import", old.url, "--by-scan", code=1)
    move.follow("import", old.url, "--by-scan", "--anyway")
    run_all(old, ["SWAPDB 0 7", "SET new 1"])
    assert "--writers-stopped" in move.run("switch", old.url, "--anyway", code=1)
    move.switch(old.url, "--writers-stopped")
    move.run("diff", old.save())


def test_a_large_busy_key_waits_for_the_switch(move):
    old = move.redis()
    old.command("RPUSH", "queue", *range(40000))
    started = move.follow("import", old.url, "--by-scan")
    wait_until(lambda: old.command("RPOPLPUSH", "queue", "queue") and "large and busy" in started.text(), 60, "it waits")
    old.command("LPOP", "queue")
    move.switch(old.url)
    move.expect_equal(old)


def test_tls_a_password_and_users(own):
    authority, (port,) = Authority(own.directory), free_ports(1)
    certificate, key = authority.issue("redis")
    old = own.redis("tls-port %d" % port, "tls-cert-file " + certificate, "tls-key-file " + key, "tls-ca-cert-file " + authority.file,
                    "user mover on >secret ~* +@all", "user shop on >pw ~a +get " + ("~b +set" if source_is_old() else "(~b +set)"))
    fill(old)
    source = ["rediss://mover@127.0.0.1:%d" % port, "--redis-cacert", authority.file, "--redis-cert", certificate, "--redis-key", key, "--redis-passfile"]
    assert "secret" not in own.run("import", "--check", "redis://mover:secret@" + old.address)
    own.run("import", *source, own.file(b"wrong"), code=5)
    source.append(own.file(b"\xef\xbb\xbfsecret\r\n"))
    own.follow("import", *source)
    own.switch(*source)
    own.expect_equal(old)
    assert 'Skipped "default"' in own.run("import", "--users", *source)
    run_all(own.kvd, ["AUTH shop pw", "SET b 1"])
