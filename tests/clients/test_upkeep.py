"""What programs send to look after a server, by redis-py and redis-cli: saving, memory, clients, and commands that kvd lacks."""

import os
import shutil
import subprocess
import time

import pytest

from kvd_cluster import Cluster, runs_under_sanitizer, wait_until
from redis_reference import RedisReference
from resp import Connection

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")


@pytest.fixture(scope="module", name="node")
def follower():
    with Cluster(plain=True) as cluster:
        cluster.wait_for_leader()
        yield cluster.followers()[0]


@pytest.fixture(name="client")
def client_of_follower(node):
    with connect(node) as client:
        yield client


@pytest.fixture(name="both")
def ours_and_theirs(node, scratch):
    with RedisReference(scratch) as reference, Connection(reference.address, 10) as theirs, \
            Connection("%s:%d" % (node.host, node.plain_port), 10) as ours:
        yield ours, theirs


def connect(node):
    return redis.Redis(node.host, node.plain_port, socket_timeout=20, single_connection_client=True)


def test_data_is_saved(client):
    assert client.set("saved", 1) and client.execute_command("WAITAOF", 1, 2, 0) == [1, 2]
    assert client.save() and client.info("persistence")["rdb_changes_since_last_save"] == 0
    before = client.lastsave()
    wait_until(lambda: client.bgsave() and client.lastsave() > before, 10, "a later save")
    assert client.bgrewriteaof()
    assert client.eval("return redis.call('LASTSAVE')", 0) > 1_700_000_000


@pytest.mark.skipif(shutil.which("redis-cli") is None, reason="redis-cli is not installed")
def test_redis_cli_saves_and_is_told_what_to_use(node):
    lines = "SET cli 1\nWAITAOF 1 2 0\nSAVE\nBGSAVE\nMEMORY PURGE\nREPLICAOF NO ONE\nREPLICAOF other 6379\n"
    told = subprocess.run(["redis-cli", "-h", node.host, "-p", str(node.plain_port)], input=lines, capture_output=True,
                          text=True, timeout=30, check=True).stdout
    assert told.startswith("OK\n1\n2\nOK\nBackground saving started\nOK\nOK\nERR kvd cannot be a replica") and "RAFT ADD" in told


@pytest.mark.skipif(runs_under_sanitizer(), reason="the sanitizer has an allocator of its own")
def test_memory_purge_gives_back_what_is_free():
    """Subscriptions are small pieces, and those that stay keep the heap from shrinking by itself."""
    with Cluster(1, plain=True) as cluster:
        node = cluster.wait_for_leader()

        def resident():
            with open("/proc/%d/statm" % node.process.pid, encoding="ascii") as statm:
                return int(statm.read().split()[1]) * os.sysconf("SC_PAGESIZE")

        with Connection("%s:%d" % (node.host, node.plain_port), 20) as many, connect(node) as client:
            channels = [b"%500d" % number for number in range(40000)]
            for first in range(0, len(channels), 1000):
                many.pipeline([("SUBSCRIBE", channel) for channel in channels[first:first + 1000]])
            full = resident()
            for first in range(0, len(channels), 1000):
                many.pipeline([("UNSUBSCRIBE", channel) for channel in channels[first:first + 999]])
            assert client.memory_purge()
            assert resident() < full - 10_000_000 and client.info("memory")["used_memory"] < full - 10_000_000


def test_the_peak_of_memory_is_never_below_what_was_shown(client):
    shown = 0
    for number in range(30):
        client.set("large", b"x" * 100_000 * number)
        client.memory_purge()  # the next INFO looks anew
        memory = client.info("memory")
        shown = max(shown, memory["used_memory"])
        assert memory["used_memory_peak"] >= shown


def test_scripts_may_call_blocking_commands_which_do_not_wait(client):
    def call(line):
        return client.eval("return redis.call(unpack(ARGV))", 0, *line.split())

    for line in ("blpop no 0", "brpop no 0", "brpoplpush no to 0", "blmove no to left left 0", "bzpopmin no 0", "bzpopmax no 0"):
        assert call(line) is None
    assert call("wait 9 0") <= 2
    client.rpush("jobs", "a", "b")
    assert call("blpop jobs 0") == [b"jobs", b"a"] and client.lpop("jobs", 9) == [b"b"]


def test_watched_keys_and_denials_are_counted(client, both):
    other = both[0]
    other.command("WATCH", "a", "b", "a")
    assert b" watch=2 " in other.command("CLIENT", "INFO") and client.info()["watching_clients"] == 1
    client.execute_command("ACL", "SETUSER", "few", "on", ">secret", "+get", "+publish")
    client.config_resetstat()
    other.pipeline([("AUTH", "few", "wrong"), ("AUTH", "few", "secret")] + 2 * [("DEL", "a")] + 3 * [("GET", "a")] + 4 * [("PUBLISH", "a", 1)])
    assert [client.info()["acl_access_denied_" + what] for what in ("auth", "cmd", "key", "channel")] == [1, 2, 3, 4]
    assert abs(client.acl_log(1)[0]["timestamp-created"] / 1000 - time.time()) < 60


def test_go_redis_gets_no_field_that_redis_lacks(both):
    def last_fields():
        info, (entry,) = both[0].pipeline([("CLIENT", "INFO"), ("ACL", "LOG", 1)])
        assert info.count(b"\n") == 1 and info.endswith(b"\n")
        return [line.split()[-1].split(b"=")[0] for line in (info, entry[entry.index(b"client-info") + 1])]

    both[0].command("AUTH", "nobody", "wrong")
    assert last_fields() == [b"queued", b"queued"]
    both[0].command("CLIENT", "SETINFO", "LIB-NAME", "go-redis(,go1.22)")
    assert last_fields() == [b"watch", b"watch"]


def test_memory_stats_has_the_fields_of_redis_and_agrees_with_info(client, both):
    for server in both:
        server.command("SET", "any", 1)
    ours, theirs = (server.command("MEMORY", "STATS")[::2] for server in both)
    of_redis_7_4 = {b"overhead.db.hashtable.lut", b"overhead.db.hashtable.rehashing", b"allocator.muzzy"}
    assert of_redis_7_4 < set(ours) and [name for name in ours if name not in of_redis_7_4] == theirs
    stats, memory = client.pipeline().memory_stats().info("memory").execute()
    assert stats["keys.count"] == client.dbsize()
    assert stats["total.allocated"] == memory["used_memory"] > stats["dataset.bytes"] == memory["used_memory_dataset"]


def test_old_clients_are_killed_and_flags_are_shown(node, client):
    with connect(node) as old:
        old_id = old.client_id()
        assert old.execute_command("CLIENT NO-TOUCH", "ON") and old.client_info()["flags"] == "T"
        assert old.execute_command("CLIENT NO-EVICT", "ON") and old.client_info()["flags"] == "eT"
        assert old.execute_command("RESET") and old.client_info()["flags"] == "N"
        assert client.execute_command("CLIENT", "KILL", "ID", old_id, "MAXAGE", 1000) == 0
        wait_until(lambda: client.execute_command("CLIENT", "KILL", "ID", old_id, "MAXAGE", 1) == 1, 10, "its end")
    for age, error in ((0, "maxage should be greater than 0"), ("x", "maxage is not an integer or out of range")):
        with pytest.raises(redis.ResponseError, match=error):
            client.execute_command("CLIENT", "KILL", "MAXAGE", age)


def test_fields_are_scanned_without_their_values(both):
    ours, _ = both
    fields = {b"field %d" % number for number in range(500)}
    ours.command("HSET", "scanned", *(word for field in fields for word in (field, "value")))
    cursor, seen = None, set()
    while cursor != b"0":
        cursor, more = ours.command("HSCAN", "scanned", cursor or 0, "NOVALUES", "COUNT", 50)
        seen.update(more)
    assert seen == fields
    assert ours.command("HSCAN", "scanned", 0, "MATCH", "novalues", "COUNT", 1000, "novalues") == [b"0", []]
    ours.command("SADD", "members", "a")
    assert ours.command("SSCAN", "members", 0, "NOVALUES") == "ERR NOVALUES option can only be used in HSCAN"


def test_a_script_measures_time_and_has_no_more_of_os(client):
    begun = time.monotonic()
    taken = client.eval("local begun = os.clock() while os.clock() < begun + 0.02 do end return tostring(os.clock() - begun)", 0)
    assert 0.02 <= float(taken) + 1e-6 and float(taken) <= time.monotonic() - begun
    assert client.eval("local names = {} for name in pairs(os) do names[#names + 1] = name end return names", 0) == [b"clock"]
    with pytest.raises(redis.ResponseError, match="readonly table"):
        client.eval("os.clock = nil", 0)


def test_no_command_has_a_flag_twice(both):
    for row in both[0].command("COMMAND"):
        for command in (row, *row[9]):
            assert len(set(command[2])) == len(command[2]), command[0]


def test_lcs_of_another_type_is_refused_as_in_redis(both):
    requests = [("RPUSH", "lcs", 1), ("LCS", "lcs", "none"), ("LCS", "none", "lcs", "LEN", "IDX"), ("LCS", "none", "none", "x")]
    assert both[0].pipeline(requests) == both[1].pipeline(requests)


def test_the_slow_log_hides_secrets_and_nothing_else(client):
    client.config_set("slowlog-log-slower-than", 0)
    shown = ["CONFIG SET slowlog-max-len 128 log-level info", "CONFIG GET port id", "CONFIG SET secret-file /none", "ACL CAT string"]
    hidden = ["CONFIG SET nothing 1 " + name for name in ("requirepass", "cluster-secret", "tls-key-file-pass", "MASTERAUTH")]
    for request, expected in [(line, line) for line in shown] + [(line + " hush", line + " (redacted)") for line in hidden]:
        client.pipeline(transaction=False).execute_command(*request.split()).execute(raise_on_error=False)
        assert client.slowlog_get(1)[0]["command"].decode() == expected
    client.config_set("slowlog-log-slower-than", 10000)


def test_each_command_of_redis_is_there_or_says_what_to_use(both):
    """But for those of streams."""
    ours, theirs = both
    missing = {name.decode() for name in set(theirs.command("COMMAND", "LIST")) - set(ours.command("COMMAND", "LIST"))}
    assert len(missing) > 25
    for name in sorted(missing | {"CF.ADD", "ft.search", "sentinel|failover"}):
        if name.startswith("x"):
            continue
        words = name.split("|")
        told = ours.command(*words, "y" * 200)
        is_subcommand = len(words) > 1
        plain = theirs.command(*(("CLIENT", "?") if is_subcommand else ("?", *words[1:])), "y" * 200)
        plain = plain.replace("?", words[is_subcommand]).replace("CLIENT", words[0].upper())
        assert told.startswith(plain) and len(told) > len(plain) + 20 and told.endswith("."), name
        assert ours.command("EVAL", "return redis.pcall(unpack(ARGV))", 0, *words).endswith(told[len(plain):].lstrip(" -"))
    for name in ("json.", "debugger", "sy"):
        assert ours.command(name) == theirs.command(name)
