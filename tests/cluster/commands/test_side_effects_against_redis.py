"""What requests do besides replying is the same as in redis-server, at the leader, a follower and a gateway."""

import re
import shlex

import pytest

from gateways import Gateway
from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference
from resp import Connection, encode_command


@pytest.fixture(scope="module", name="addresses")
def fixture_addresses(tmp_path_factory):
    with Cluster(3, STEADY, plain=True) as cluster, RedisReference(str(tmp_path_factory.mktemp("redis"))) as redis:
        cluster.wait_until_all_follow()
        with Gateway(cluster) as gateway:
            yield {"redis": redis.address, "gateway": gateway.address, "leader": "127.0.0.1:%d" % cluster.wait_for_leader().plain_port,
                   "follower": "127.0.0.1:%d" % cluster.followers()[0].plain_port}


def run(client, requests):
    return client.pipeline([shlex.split(request) for request in requests.split(";")])


def send(client, requests):
    client.send_raw(b"".join(encode_command(*shlex.split(request)) for request in requests.split(";")))


def compare(addresses, observe):
    seen = {}
    for place, address in addresses.items():
        with Connection(address) as client, Connection(address) as observer:
            assert observer.command("FLUSHALL") == "OK"
            seen[place] = observe(client, observer)
    assert seen == dict.fromkeys(addresses, seen["redis"])


def test_monitor_shows_the_database_after_the_command(addresses):
    def observe(client, monitor):
        assert monitor.command("MONITOR") == "OK"
        replies = run(client, "SELECT 1; RESET; SELECT 2; SELECT 999; GET a; RESET; GET a")
        return [re.sub(r"^\S+ | 127[^\]]*", "", monitor.read_reply()) for _ in replies]

    compare(addresses, observe)


@pytest.mark.parametrize("requests", [
    "exec; DISCARD; SET a 1; EXEC; SELECT 1; GET a; Discard; BLPOP none 0.01; EXEC x; DISCARD x",
    "MULTI; SELECT 1; INCR a; EXEC; MULTI; INCR a; WATCH a b; MULTI; WATCH; EXEC; MULTI; INCR a; EXEC",
    "MULTI; INCR a; WATCH a; EXEC; MULTI; MULTI; GET a; EXEC; MULTI; MULTI; DISCARD; MULTI; EXEC",
    "EVAL 'return 1' 0; MULTI; EVAL 'return 2' 0; MULTI; EXEC; MULTI; EVAL 'return 3' 0; EXEC",
    "INCR a; MULTI; EXEC x; MULTI; MULTI; RESET; MULTI; INCR a; EXEC",
    "INCR a; MULTI; INCR a; RESET; MULTI; INCR a; EXEC; SELECT 1; multi; reset; MULTI; RESET x; DISCARD",
    "ACL SETUSER u on >p ~* +@all -exec; AUTH u p; INCR a; MULTI; INCR a; EXEC; EXEC; MULTI; DISCARD; RESET; MULTI; INCR a; EXEC"])
def test_monitor_shows_commands_that_are_out_of_place(addresses, requests):
    def observe(client, monitor):
        assert monitor.command("MONITOR") == "OK"
        replies = run(client, requests + "; SELECT 0; ECHO END")
        return replies, list(iter(lambda: re.sub(r"^\S+ | 127[^\]]*", "", monitor.read_reply()), '[0] "ECHO" "END"'))

    compare(addresses, observe)


@pytest.mark.parametrize("requests", ["INCR a; QUIT", "INCR a; MULTI; INCR a; QUIT"])
def test_monitor_shows_quit(addresses, requests):
    def observe(client, monitor):
        assert monitor.command("MONITOR") == "OK"
        replies = run(client, requests)
        return replies, list(iter(lambda: re.sub(r"^\S+ | 127[^\]]*", "", monitor.read_reply()), '[0] "QUIT"'))

    compare(addresses, observe)


@pytest.mark.parametrize("first", ["PING", "GET a", "INCR a", "EVAL 'return 1' 0"])
def test_a_client_kills_itself_in_a_transaction(addresses, first):
    def observe(client, observer):
        send(client, "MULTI; %s; CLIENT KILL ID %d SKIPME no; EXEC; INCR a" % (first, client.command("CLIENT", "ID")))
        return client.read_until_closed(3), observer.command("GET", "a")

    compare(addresses, observe)


@pytest.mark.parametrize("requests", [
    "SCRIPT LOAD 'return 1'; EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0; INCR a; EVAL_RO 'return 2' 0; SCRIPT FLUSH",
    "EVALSHA %s 0; FCALL none 0; FUNCTION FLUSH; SCRIPT EXISTS x" % ("0" * 40),
    "INCR a; EVAL_RO \"return redis.call('llen', 'a')\" 0; EVAL \"return redis.call('incr', 'a')\" 0"])
def test_scripts_in_a_transaction_count_under_their_names(addresses, requests):
    def observe(client, observer):
        assert observer.command("CONFIG", "RESETSTAT") == "OK"
        run(client, "MULTI; %s; EXEC" % requests)
        counts = observer.command("INFO", "commandstats")
        return (sorted(re.findall(rb"cmdstat_(?!config|gateway|ping|raft|info)(\S+:calls=\d+).*(rejected\S+)", counts)),
                sorted(observer.command("INFO", "errorstats").split()))

    compare(addresses, observe)


@pytest.mark.parametrize("requests", ["MULTI; INCR a; %s; EXEC", "%s"])
def test_a_slow_script_has_its_time_and_one_slowlog_entry(addresses, requests):
    def observe(client, observer):
        run(observer, "CONFIG SET slowlog-log-slower-than 1000; CONFIG RESETSTAT; SLOWLOG RESET")
        run(client, "CLIENT SETNAME shop; " + requests % "EVAL 'for i = 1, 3e6 do end' 1 a")
        entries = [entry for entry in observer.command("SLOWLOG", "GET", -1) if entry[3][0] == b"EVAL"]
        counted = int(re.findall(rb"cmdstat_eval:calls=1,usec=(\d+)", observer.command("INFO", "commandstats"))[0])
        return counted >= 1000, [(entry[3], entry[5]) for entry in entries]

    compare(addresses, observe)


@pytest.mark.parametrize("requests", ["MULTI; SET a 1; PUBLISH c m; DEL a; PUBLISH c n; SET b 1; EXEC", "{script}",
                                      "MULTI; SET b 1; {script}; PUBLISH c n; EXEC"])
def test_messages_keep_their_place_among_keyspace_events(addresses, requests):
    script = "EVAL \"redis.call('set', 'a', 1) redis.call('publish', 'c', 'm') redis.call('del', 'a')\" 0"

    def observe(client, subscriber):
        run(subscriber, "CONFIG SET notify-keyspace-events KEA; PSUBSCRIBE *")
        run(client, requests.format(script=script) + "; SET last 1")
        return list(iter(lambda: subscriber.read_reply()[2:], [b"__keyevent@0__:set", b"last"]))

    compare(addresses, observe)


@pytest.mark.parametrize("operations", ["INCRBY u2 800 9", "SET u2 800 9 GET u2 0", "INCRBY u2 800 9 INCRBY u2 0 0", "SET u2 800 0",
                                        "INCRBY u2 8000000 9"])
@pytest.mark.parametrize("before", ["DEL a", "SET a 1 EX 100", "SETRANGE a 100000 1"])
def test_a_bitfield_that_only_adds_zeros_is_no_change(addresses, before, operations):
    def observe(client, observer):
        run(client, "CONFIG SET notify-keyspace-events KAn; %s" % before)
        watch = "PING" if before == "DEL a" else "WATCH a"  # in kvd, WATCH sees every new key
        run(observer, "HELLO 3; SUBSCRIBE __keyspace@0__:a; CLIENT TRACKING ON; EXISTS a; %s" % watch)
        replies = run(client, "BITFIELD a OVERFLOW FAIL %s; STRLEN a" % operations)
        send(observer, "STRLEN a; ECHO END")
        told = re.findall(rb"invalidate|setbit|new", observer.read_until(b"END\r\n"))
        return replies, sorted(told), run(observer, "MULTI; SET b 1; EXEC"), client.command("TTL", "a") > 0

    compare(addresses, observe)


@pytest.mark.parametrize("inside", ["GET a", "DEL a", "EVAL 'return 1' 0"])
def test_an_exec_that_watch_stops_is_counted(addresses, inside):
    def observe(client, observer):
        assert observer.command("CONFIG", "RESETSTAT") == "OK"
        replies = run(client, "WATCH a; INCR a; MULTI; %s; EXEC" % inside)
        return replies, re.findall(rb"cmdstat_exec:calls=\d+", observer.command("INFO", "commandstats"))

    compare(addresses, observe)


def test_a_command_that_is_out_of_place_counts_as_failed(addresses):
    def observe(client, observer):
        assert observer.command("CONFIG", "RESETSTAT") == "OK"
        run(client, "EXEC; DISCARD; MULTI; MULTI; WATCH a; DISCARD")
        return sorted(re.findall(rb"cmdstat_(exec|discard|multi|watch):calls=(\d+).*(rejected\S+)", observer.command("INFO", "commandstats")))

    compare(addresses, observe)


@pytest.mark.parametrize("requests", [
    "CONFIG SET maxmemory 1; SET a 1; CONFIG SET maxmemory 0; SET a 2",
    "CONFIG SET maxmemory 1; MULTI; INCR a; EXEC; CONFIG SET maxmemory 0; MULTI; INCR a; EXEC",
    "MULTI; CONFIG SET maxmemory 1; EXEC; MULTI; INCR a; EXEC; CONFIG SET maxmemory 0",
    "CLIENT TRACKING ON OPTIN; MULTI; CLIENT TRACKING OFF; EXEC; CLIENT CACHING YES",
    "MULTI; CLIENT TRACKING ON; SET a 0; EXEC; GET a; SET a 1; PING",
    "CLIENT TRACKING ON; GET a; SET a 1; SELECT 0",
    "CLIENT TRACKING ON; GET a; SET a 1; MULTI; GET a; EXEC; SET a 2; GET",
    "WATCH a; INCR a; MULTI; EXEC x; MULTI; INCR b; EXEC",
    "WATCH a; INCR a; MULTI; INCR b; EXEC; MULTI; EXEC x; WATCH a; INCR a; MULTI; INCR b; EXEC"])
def test_a_request_has_its_effect_before_the_next_of_its_pipeline(addresses, requests):
    def observe(client, _):
        run(client, "HELLO 3; MSET a 0 b 0; SAVE")
        send(client, requests + "; ECHO END")
        return re.sub(rb"(?m)^(-\w+) .*", rb"\1", client.read_until(b"END\r\n"))

    compare(addresses, observe)
