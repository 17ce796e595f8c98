"""Migrations at full size: `make migration`. The sample files need KVD_TEST_SAMPLES, a directory of RDB and append-only files."""

import contextlib
import glob
import hashlib
import json
import os
import struct
import subprocess
import time
from pathlib import Path

import pytest

from kvcli import kvcli
from kvd_cluster import Cluster, Failure, resident_bytes, wait_until
from moving import FIXTURES, NEWER_REDIS, Move, chunks_of, contents, fill, follow_the_manual, pairs, read, run_all, string

globals().update(FIXTURES)
pytestmark = pytest.mark.seconds(1800)
MODULE_SAMPLES = Path(os.environ.get("KVD_TEST_MODULE_SAMPLES", "/nonexistent"))  # files with JSON and filters; NAME.json lists the keys of each
MILLION = 10 ** 6


@pytest.fixture
def big(scratch):
    with Cluster(3, {"election-timeout": "3s"}, plain=True) as cluster, Move(cluster, scratch) as move:
        cluster.wait_for_leader()
        yield move


def import_and_measure(move, path):
    began, started, most = time.monotonic(), move.start("import", path), 0
    while started.process.poll() is None:
        with contextlib.suppress(Failure):  # it has just ended
            most = max(most, resident_bytes(started.process, "RssAnon"))
        time.sleep(0.05)
    seconds = time.monotonic() - began
    print("\n%d keys and %d MB in %.1f s, with %d MiB" % (move.kvd.command("DBSIZE"), os.path.getsize(path) // MILLION, seconds, most >> 20))
    assert started.end()[0] == 0 and most < 256 << 20


def test_small_keys(big):
    old = big.redis()
    old.command("DEBUG", "POPULATE", 3 * MILLION)
    import_and_measure(big, old.save())
    assert big.kvd.command("DBSIZE") == 3 * MILLION


def test_ten_gigabytes(big):
    path, value = big.file(b"REDIS0009"), os.urandom(20000)
    with open(path, "ab") as file:
        file.writelines(b"\0" + string(b"key:%d" % i) + string(value + struct.pack("I", i)) for i in range(MILLION // 2))
        file.write(b"\xff" + bytes(8))
    import_and_measure(big, path)
    assert run_all(big.kvd, ["DBSIZE", "GET key:77777"]) == [MILLION // 2, value + struct.pack("I", 77777)]


@pytest.mark.parametrize("add, length", [("'rpush','k',i", "LLEN"), ("'hset','k',i,i", "HLEN"), ("'xadd','k',i,'f',i", "XLEN")])
def test_ten_million_elements_with_a_kill(big, add, length):
    old = big.redis()
    old.command("EVAL", "for i = 1, 1e7 do redis.call(%s) end" % add, 0)
    path = old.save()
    first = big.start("import", path)
    wait_until(lambda: big.kvd.command(length, "k") > 4 * MILLION, 600, "the middle")
    first.process.kill()
    assert big.kvd.command(length, "k") < 10 * MILLION
    import_and_measure(big, path)
    assert big.kvd.command(length, "k") == 10 * MILLION and big.start("diff", path).end(600)[0] == 0


def test_sidekiq_and_a_million_keys_there_and_back(big):
    old = big.redis(program=["redis-server"])
    fill(old)
    run_all(old, [["EVAL", "local c = redis.call for i = 1, 170000 do c('set','s'..i,i) c('rpush','l'..i,i,2) c('hset','h'..i,'f',i) "
                   "c('sadd','t'..i,i,'a') c('zadd','z'..i,i,'a') if i % 100 == 0 then c('xadd','x'..i,'*','f',i) end "
                   "c('setex','e'..i,9999,i) end", 0]])
    program = os.path.join(os.path.dirname(__file__), "migration_jobs.rb")
    address, done, pushed = big.file(b"%d" % old.port, "address"), big.file(b"", "done"), big.file(b"", "pushed")
    worker, pusher = (subprocess.Popen(words, cwd=big.directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                      for words in (["sidekiq", "-r", program], ["ruby", program]))
    big.callback(worker.kill)
    big.callback(pusher.kill)

    def after(line):
        if pusher.poll() is None:
            count = read(done).count(b"\n")
            wait_until(lambda: read(done).count(b"\n") > count + 100, 60, "more jobs")
        if "--back" in line:
            big.file(b"", "stop")
            assert pusher.wait(60) == 0

    point = "{ [ $1 = kvd ] && echo %d || echo %d; } > @.new && mv @.new @" % (big.cluster.followers()[0].plain_port, old.port)
    follow_the_manual(big, old, point.replace("@", address), after, 300)
    numbers, waits = zip(*map(bytes.split, read(pushed).splitlines()))
    wait_until(lambda: old.command("LLEN", "queue:default") == 0, 30, "the last jobs")
    print("%d jobs; the longest write took %.2f s" % (len(numbers), max(map(float, waits))))
    assert sorted(read(done).split()) == sorted(numbers) and max(map(float, waits)) <= 2
    assert old.command("MGET", *(b"session:" + number for number in numbers)) == list(numbers)
    assert old.command("EVAL", "return #redis.call('keys', '[slhtzxe][0-9]*')", 0) == 6 * 170000 + 1700


@pytest.mark.parametrize("path", sorted(glob.glob(os.environ.get("KVD_TEST_SAMPLES", "/nonexistent") + "/**/*.[ra][do][bf]", recursive=True)))
def test_a_sample_file(move, path):
    result = kvcli(move.cluster.nodes, "import", path)
    is_aof = path.endswith(".aof")
    for program in (NEWER_REDIS, "redis-server"):
        server = move.redis(*["appendonly yes"] * is_aof, files={"appendonly.aof" if is_aof else "dump.rdb": read(path)}, program=[program])
        with contextlib.suppress(subprocess.TimeoutExpired):
            server.process.wait(0.1)
        if server.process.poll() is None:
            assert result.returncode == 0, result
            ours, theirs = contents(move.kvd), contents(server)
            assert {key: value for key, (value, _) in ours.items()} == {key: value for key, (value, _) in theirs.items()}
            assert all(abs(ours[key][1] - theirs[key][1]) <= 5000 * is_aof for key in ours)  # old files have durations
            return
    print("\nNo server loads %s: %s%s" % (os.path.basename(path), result.stdout, result.stderr))
    assert result.returncode == 0 or (result.returncode == 1 and contents(move.kvd) == {})


def describe(client, key, items):
    """As the lists beside the sample files have it."""
    kind = client.command("TYPE", key)
    facts = {"key": key, "type": kind, "expires_ms": client.command("PEXPIRETIME", key)}
    if kind != "MBbloom--":
        return {**facts, "value": client.command("GET", key).decode() if kind == "string" else json.loads(client.command("JSON.GET", key))}
    found = client.command("BF.MEXISTS", key, *("other-%d" % i for i in range(100)), *("item-%d" % i for i in range(items)))
    return {**facts, "info": pairs(client.command("BF.INFO", key)), "items": sum(found[100:]), "false_positives": [i for i in range(100) if found[i]],
            "bitmaps_sha256": hashlib.sha256(chunks_of(client, key)[1]).hexdigest()}


@pytest.mark.parametrize("listing", sorted(MODULE_SAMPLES.glob("*.json")), ids=lambda path: getattr(path, "stem", None))
def test_a_file_of_the_real_modules(move, listing):
    path, out = str(listing.with_suffix("" if listing.stem.endswith("aof") else ".rdb")), os.path.join(move.directory, "out.rdb")
    if listing.stem.startswith("refused"):
        assert listing.stem.split("-")[1] in move.run("import", path, code=1).lower().split(" in database 0 ")[1] and contents(move.kvd) == {}
        return
    keys = json.loads(listing.read_text())
    for file in (path, out):
        move.empty()
        run_all(move.kvd, ["CONFIG SET json no", "CONFIG SET bloom no"])
        assert "kvd has %d keys" % len(keys) in move.run("import", file)
        with move.kvd.connect() as client:
            for key in keys:
                client.command("SELECT", key["db"])
                assert json.dumps({"db": key["db"], **describe(client, key["key"], key.get("items"))}, sort_keys=True) == json.dumps(key, sort_keys=True)
        move.run("export", out, "--replace")
        move.run("diff", path if path.endswith(".rdb") else out)
