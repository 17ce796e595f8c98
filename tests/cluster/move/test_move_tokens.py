"""The tokens of XADD IDMP and their settings move in and out, or kvcli names the stream."""

import os
import re
import time

import pytest

from kvd_cluster import Cluster
from moving import FIXTURES, SOURCE, Move, contents, pairs, rdb, read, run_all, version_of

globals().update(FIXTURES)
HAS_TOKENS = version_of(SOURCE) >= (8, 6) and "valkey" not in SOURCE  # with `make move-versions`
RETRIES = ["XADD s IDMP shop deleted * n 1", "XADD s IDMP shop kept * n 2"]


def fill_stream(server, entries_count=0):
    """Returns what RETRIES must answer."""
    run_all(server, [*["XADD s * n 0"] * entries_count, "XGROUP CREATE s g $ MKSTREAM", "XCFGSET s IDMP-DURATION 3600 IDMP-MAXSIZE 7"])
    ids = run_all(server, RETRIES)
    run_all(server, ["XREADGROUP GROUP g ann COUNT 1 STREAMS s >", "XREADGROUP GROUP g bob STREAMS s >", ["XDEL", "s", ids[0]],
                     "XGROUP CREATE quiet g $ MKSTREAM", "XCFGSET quiet IDMP-MAXSIZE 5", "XADD plain 1 n 1"])
    return ids


def settings_of(server, key):
    facts = pairs(server.command("XINFO", "STREAM", key))
    return facts.get(b"idmp-duration"), facts.get(b"idmp-maxsize")


def expect_tokens(server, ids):
    assert run_all(server, RETRIES) == ids and settings_of(server, "s") == (3600, 7) and settings_of(server, "quiet") == (100, 5)


def stream_record(name, tokens, seconds=100):
    """An empty stream of Redis 8.6. A token is a name, and its age in seconds."""
    def length(number):
        return b"\x81" + number.to_bytes(8)

    producers = [tokens[at:at + 10000] for at in range(0, len(tokens), 10000)]
    return b"\x1a" + length(len(name)) + name + bytes(10) + length(seconds) + length(10000 if tokens else 100) + length(len(producers)) + b"".join(
        b"\2p%d" % i + length(len(some)) + b"".join(length(len(token)) + token + length(int(time.time() - age) * 1000) + b"\0" for token, age in some)
        for i, some in enumerate(producers)) + length(len(tokens)) + b"\0"


def test_tokens_move_in_a_file(move):
    ids, path = fill_stream(move.kvd), os.path.join(move.directory, "out.rdb")
    before, text = contents(move.kvd), move.run("export", path)
    assert '"s" loses its tokens' in text and '"quiet" loses' in text and "plain" not in text
    move.kvd.command("XADD", "auto", "IDMPAUTO", "shop", "*", "n", 1)
    assert re.findall(r'stream "(\w+)" (\w+)', move.run("export", path, "--replace", "--for", "redis-8.6")) == [("auto", "may")]
    move.empty()
    assert "IDMP" not in move.run("import", path, "--skip", "auto")
    assert contents(move.kvd) == before
    expect_tokens(move.kvd, ids)
    if HAS_TOKENS:
        expect_tokens(move.redis(files={"dump.rdb": read(path)}), ids)


def test_tokens_keep_their_age_and_those_that_cannot_move_are_named(move):
    path = move.file(rdb(stream_record(b"aged", [(b"old", 200), (b"young", 5)]) + stream_record(b"plain", []) + stream_record(b"long", [], 900) +
                         stream_record(b"auto", [(bytes(16), 0)]) + stream_record(b"many", [(b"%d" % i, 0) for i in range(50001)]), b"REDIS0013"))
    for words in (["--check"], []):
        text = move.run("import", path, *words)
        assert '"auto"' in text and '"many"' in text and not any('"%s"' % name in text for name in ("aged", "plain", "long"))
    assert [settings_of(move.kvd, key) for key in ("plain", "long", "many")] == [(None, None), (900, 100), (100, 10000)]
    assert run_all(move.kvd, ["XADD aged IDMP p0 young * n 1", "XLEN aged", "XADD aged IDMP p0 old * n 1", "XLEN aged"])[1::2] == [0, 1]


def test_the_smallest_node_takes_all_tokens_that_kvcli_sends(scratch):
    with Cluster(1, {"request-memory": "32MiB"}) as cluster, Move(cluster, scratch) as move:
        cluster.wait_for_leader()
        text = move.run("import", move.file(rdb(b"".join(stream_record(name, [(b"%0*d" % (size, i), 0) for i in range(50000)])
                                                         for name, size in [(b"most", 39), (b"more", 40)]), b"REDIS0013")))
        assert '"more"' in text and '"most"' not in text and pairs(move.kvd.command("XINFO", "STREAM", "most"))[b"iids-tracked"] == 50000


@pytest.mark.parametrize("entries_count", [0, 33000], ids=["small", "large"])
def test_the_way_back_moves_tokens_or_warns(move, entries_count):
    ids, new = fill_stream(move.kvd, entries_count), move.redis(program=[SOURCE if HAS_TOKENS else "redis-server"])
    move.kvd.command("CONFIG", "SET", "stream-idmp-duration", 500)
    move.callback(lambda: move.kvd.command("CONFIG", "SET", "stream-idmp-duration", 100))
    started = move.follow("export", new.url)
    assert new.command("XPENDING", "s", "g")[0] == (2 if HAS_TOKENS or entries_count == 0 else 1)
    move.switch("--back")
    move.run("import", "--abort")
    text = started.end()[1]
    assert entries_count > 0 or contents(new) == contents(move.kvd)
    assert "stream-idmp-duration 500" in text and "plain" not in text
    assert text.count('"s" loses its tokens') == text.count('"quiet" loses') == (not HAS_TOKENS)
    if HAS_TOKENS:
        expect_tokens(new, ids)
        assert new.command("CONFIG", "GET", "stream-idmp-duration")[1] == b"500"


if HAS_TOKENS:
    @pytest.mark.parametrize("entries_count", [0, 33000], ids=["small", "large"])
    @pytest.mark.parametrize("way", [[], ["--by-scan"]], ids=["psync", "scan"])
    def test_tokens_move_from_a_server(move, way, entries_count):
        old = move.redis()
        ids = fill_stream(old, entries_count)
        old.command("CONFIG", "SET", "stream-idmp-duration", 500)
        move.callback(lambda: move.kvd.command("CONFIG", "SET", "stream-idmp-duration", 100))
        assert "stream-idmp-duration 500" in move.run("import", "--check", old.url)
        started = move.follow("import", old.url, *way)
        lines = ["XADD s IDMP shop late * n 3", "XADD new IDMP shop late * n 3"] + ["XADD new IDMPAUTO shop * n 4"] * (not way)
        late = run_all(old, lines)
        move.switch(old.url)
        move.expect_equal(old)
        expect_tokens(move.kvd, ids)
        assert run_all(move.kvd, lines) == late
        assert settings_of(move.kvd, "new") == (500, 100) and "A retried" not in started.end()[1]

    def test_a_scan_without_dump_warns_of_tokens(move):
        old = move.redis('rename-command dump ""')
        fill_stream(old)
        assert '"s"' in move.run("import", "--check", old.url)
        text = move.follow("import", old.url, "--by-scan").text()
        assert '"s" is too large for DUMP, or DUMP is refused' in text and "quiet" not in text and settings_of(move.kvd, "s") == (3600, 7)
