"""CLIENT TRACKING with real processes: beside redis-server, between nodes, and without a majority."""

import contextlib
import random
import re
import time

import pytest

from gateways import Gateway
from kvd_cluster import PATIENCE, STEADY, Cluster, wait_until
from redis_reference import RedisReference
from resp import Connection

# To be drawn in any order. PING shows that nothing else has come.
REQUESTS = [line.strip() for line in re.split(r"[|\n]", """\
    client tracking on | client tracking on optin | client tracking on optout | client tracking on noloop | client trackinginfo
    client caching yes; get a | client caching no; get b | client caching yes; client getredir; client trackinginfo; get b; get c
    client caching yes; multi; get a; exists c; exec; get b | client caching no; multi; get a; exec | client caching maybe
    multi; get a; client caching yes; get b; exec | multi; get a; client caching no; get b; incr c; exec
    client caching yes; multi; discard; get a | client caching yes; nonsense; get a | watch a; unwatch | multi; get c; del c; exec
    get a | mget b c | type c | llen a | set a 1 | set a 2 nx | incr b | del a b | mset a 1 b 2 c 3 | rename a b | expire c 1000
    persist c | getdel c | copy a c replace | select 1; set a 1; ping x; select 0 | flushall | client tracking off; flushall""")]
OPTIONS = ["", "on optin optout", "on prefix a", "on bcast optin", "on redirect 999", "on redirect x", "on redirect", "maybe", "off nonsense",
           "on bcast prefix ab prefix a", "on bcast noloop prefix b prefix a", "on bcast prefix bc", "on", "on bcast", "off optin optout"]


def connect(address):
    connection = Connection(address)
    assert connection.command("HELLO", 3)[b"proto"] == 3
    return connection


def plain(node):
    return connect("127.0.0.1:%d" % node.plain_port)


def exchange(connection, requests):
    connection.send_raw(requests.replace("; ", "\r\n").encode() + b"\r\nping\r\n")
    return connection.read_until(b"+PONG\r\n")


@pytest.fixture(scope="module")
def shared():
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_replies_and_invalidations_are_those_of_redis(shared, scratch, role):
    node = shared.wait_for_leader() if role == "leader" else shared.followers()[0]
    draw, invalidations = random.Random(role), 0
    with RedisReference(scratch) as reference, connect(reference.address) as theirs, plain(node) as ours:
        assert ours.command("FLUSHALL") == "OK"
        for options in OPTIONS:
            requests = "client tracking %s; client trackinginfo" % options
            assert exchange(ours, requests) == exchange(theirs, requests), requests
            shown = [re.findall(rb"(?:flags|redir)=\S+", one.command("CLIENT", "INFO")) for one in (ours, theirs)]
            assert shown[0] == shown[1]
        for _ in range(150):
            requests = "; ping x; ".join(draw.choices(REQUESTS, k=4))
            expected = exchange(theirs, requests)
            assert exchange(ours, requests) == expected, requests
            invalidations += expected.count(b"invalidate")
    assert invalidations > 30


FILL = ("flushall; set s 10; set e 1 ex 1000; rpush l a b; sadd t a b; sadd t2 a; zadd z 1 a 2 b; hset h f 1; pfadd p a; pfcount p; geoadd g 1 1 a; "
        "xadd x 1 f v; xadd x 2 f v; xadd x 3 f v; xgroup create x g 0; xreadgroup group g c count 2 streams x >")
# Most of them leave the value as it is.
WRITES = [line.strip() for line in re.split(r"[|\n]", """\
    xack x g 1 | xreadgroup group g c streams x > | xreadgroup group g d streams x 0 | xclaim x g d 0 1 | xautoclaim x g d 0 0 | xsetid x 9
    xgroup create x h 0 | xgroup create n g 0 mkstream | xgroup setid x g 0 | xgroup destroy x g | xgroup createconsumer x g d
    xgroup delconsumer x g c | xdel x 1 | xdel x 9 | xtrim x maxlen 9 | xtrim x maxlen 1 | xadd n nomkstream 1 f v | xadd x 4 f v
    set s 10 | set s 1 nx | set n 1 xx | setnx s 1 | msetnx s 1 n 1 | append s "" | append n "" | setrange s 0 "" | setrange s 0 1 | setrange n 0 ""
    incrby s 0 | incrbyfloat s 0 | getset s 10 | getex s | getex s persist | getex e persist | getex s ex 100 | getdel n | setbit s 0 0 | setbit s 99 0
    bitfield s set u8 0 49 | bitfield s incrby u8 0 0 | bitfield s get u8 0 | bitfield s overflow fail incrby u2 0 9 | bitop and n n2 | bitop and s s
    bitfield s overflow fail incrby u2 99 9 | bitfield n overflow fail set u2 0 9 | bitfield s overflow fail set u2 99 9 set u8 0 49
    pfadd p a | pfadd p | pfadd n | pfmerge p | pfmerge p p | del n | unlink n | persist s | persist e
    expire s 100 xx | expire e 9 gt | expire n 9 | expire s -1 | rename s s | renamenx s e | copy s e | copy s e replace | move s 1 | move n 1
    lpop l 0 | lpushx n a | lset l 0 a | lrem l 0 n | ltrim l 0 -1 | ltrim n 0 1 | linsert l before n a | lmove l l left left | rpoplpush n l
    lmpop 2 n l left | blpop n l 0 | sort l alpha store l | sort n store n2 | sort n store s | sadd t a | srem t n | spop t 0 | smove t t a | smove t t2 a
    smove t t2 n | sinterstore n t n2 | sunionstore t t | sdiffstore s n | zadd z 1 a | zadd z xx 1 n | zadd n xx 1 a | zadd z gt 0 a | zincrby z 0 a
    zrem z n | zpopmin z 0 | zremrangebyscore z 8 9 | zremrangebyrank z 8 9 | zunionstore z 1 z | zinterstore n 1 n2 | zrangestore n z 8 9
    zrangestore s z 8 9 | zmpop 1 z min | hset h f 1 | hsetnx h f 2 | hdel h n | hincrby h f 0 | hincrbyfloat h f 0 | geoadd g 1 1 a
    geosearchstore n g fromlonlat 9 9 byradius 1 m | georadius g 9 9 1 m store s | lpush s a""")]


def test_a_write_ends_the_tracking_of_the_same_keys_as_in_redis(shared, scratch):
    """NOLOOP hides that, so a client that did not expect it would keep an old value for good."""
    def told(connection, write):
        exchange(connection, FILL + "; client tracking on; exists s e l t t2 z h p g x n n2")
        return sorted(re.findall(rb"invalidate\r\n\*1\r\n\$\d\r\n(\w+)", exchange(connection, write) + exchange(connection, "client tracking off")))

    with RedisReference(scratch) as reference, connect(reference.address) as theirs, plain(shared.wait_for_leader()) as ours:
        keys = {write: (told(ours, write), told(theirs, write)) for write in WRITES}
    assert keys["xdel x 1"] == ([b"x"], [b"x"])
    assert {write: both for write, both in keys.items() if both[0] != both[1]} == {}


def test_redirect_cannot_name_a_client_of_another_node(shared):
    with plain(shared.nodes[0]) as here, plain(shared.nodes[1]) as there:
        ids = [one.command("CLIENT", "ID") for one in (here, there)]
        assert [number // 10**12 for number in ids] == [1, 2]
        assert "does not exist" in here.command("CLIENT", "TRACKING", "ON", "REDIRECT", ids[1])


def test_prefixes_are_limited(shared):
    def add(numbers):
        return client.command("CLIENT", "TRACKING", "ON", "BCAST", *(word for number in numbers for word in ("PREFIX", "%d:" % number)))

    with plain(shared.nodes[0]) as client:
        assert "too many" in add(range(1025)) and add(range(1024)) == "OK"
        assert "too many" in add([1024]) and "too many" in add([])
    wait_until(lambda: b"tracking_total_prefixes:0\r" in shared.nodes[0].command("INFO", "stats"), 10, "the prefixes to go")


def test_a_node_that_is_cut_off_empties_caches_within_three_seconds():
    with Cluster(settings={"election-timeout": "1s"}, plain=True) as cluster:
        cluster.wait_until_all_follow()
        node = cluster.followers()[0]
        others = [other for other in cluster.nodes if other is not node]
        with connect(node.address) as client:
            assert client.pipeline([("READONLY",), ("CLIENT", "TRACKING", "ON"), ("GET", "a")]) == ["OK", "OK", None]
            time.sleep(0.3)  # leaves some room for a busy machine. The unit test has none
            for other in others:
                other.pause()
            try:
                assert client.read_until_closed(3 * PATIENCE) == b">2\r\n$10\r\ninvalidate\r\n_\r\n"
            finally:
                for other in others:
                    other.resume()


def test_a_read_that_timed_out_is_tracked(shared):
    with plain(shared.nodes[0]) as client:
        exchange(client, "client tracking on; xread block 1 streams quiet 0")
        assert b"quiet" in exchange(client, "xadd quiet * f v")


def test_a_cache_is_emptied_if_a_key_changes_that_its_user_may_no_longer_read(shared):
    with plain(shared.nodes[0]) as admin, plain(shared.nodes[0]) as client:
        exchange(admin, "acl setuser cache on >secret ~mine +@all")
        exchange(client, "auth cache secret; client tracking on bcast; get mine")
        for change, told in (("set theirs 1", b""), ("acl setuser cache resetkeys; set mine 1", b">2\r\n$10\r\ninvalidate\r\n_\r\n"), ("set mine 2", b"")):
            exchange(admin, change)
            assert exchange(client, "") == told + b"+PONG\r\n"


def test_a_write_through_a_gateway_reaches_the_caches_at_all_nodes(shared):
    """Only one node has the writer's connection. The others apply its write without a client."""
    with Gateway(shared) as gateway, connect(gateway.address) as writer, contextlib.ExitStack() as stack:
        caches = [stack.enter_context(plain(node)) for node in shared.nodes]
        for write in ("set price 5", "multi; incr price; publish news x; exec", "eval \"return redis.call('del', 'price')\" 0"):
            for cache in caches:
                exchange(cache, "client tracking on; get price")
            assert b"-" not in exchange(writer, write)
            for cache in caches:
                assert cache.read_until(b"price\r\n") == b">2\r\n$10\r\ninvalidate\r\n*1\r\n$5\r\nprice\r\n"
