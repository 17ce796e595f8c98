"""Commands for hashes, lists, sets and sorted sets get the same replies from kvd and from redis-server.

KVD_TEST_LONG=N repeats the random tests N times, and adds the sizes that take long.
"""

import os
import random

import pytest

from random_collections import ALL_KEYS, Commands
from random_pops import any_pop
from random_sort_and_geo import Places, sort_command, things_to_sort
from seeds import seeded_random
from two_servers import DRAWS, Typed, ask_in_any_way, leaves, pairs_of_servers

LONG = int(os.environ.get("KVD_TEST_LONG", 0))
TYPES = ["hash", "list", "set", "zset"]
pytestmark = pytest.mark.seconds(240 + 60 * LONG)


@pytest.fixture(scope="module")
def servers():
    yield from pairs_of_servers()


@pytest.fixture
def choose():
    return seeded_random()


def play(choose, both, commands, family):
    both.do(("SET", "string", 1))
    for _ in range(12):
        requests = [commands.any(family) for _ in range(25)]
        ask_in_any_way(choose, both, [request for request in requests if request[0] not in DRAWS])
        for request in requests:
            if request[0] in DRAWS:
                both.draw(request)
    for key in ALL_KEYS:
        both.exchange(key)
    for _ in range(10):  # last, because the tokens are keys
        request = commands.any(family)
        if request[0] not in {*DRAWS, "DBSIZE", "SCAN", "SWAPDB", "MOVE", "COPY"}:
            both.ask_once(request)
    for database in (0, 1):
        both.ask(("SELECT", database))
        both.compare_keys()


@pytest.mark.parametrize("family", [*TYPES, "mixed"])
def test_random_commands(servers, choose, family):
    for _ in range(max(LONG, 1)):
        for kind in ("few", "few", "integers", "many integers", "many", "long"):
            with servers(choose.choice([2, 3]), choose.randrange(2)) as both:
                commands = Commands(choose, kind)
                both.is_small = commands.is_small
                play(choose, both, commands, family)


def test_random_sorts(servers, choose):
    for number in range(2 * max(LONG, 1)):
        with servers(2 + number % 2, choose.randrange(2)) as both:
            both.do(*things_to_sort(choose))
            for _ in range(10):
                ask_in_any_way(choose, both, [one for _ in range(20) for one in (sort_command(choose), ("LRANGE", "sorted", 0, -1))])
            both.compare_keys()


def test_random_places(servers, choose):
    for number in range(4 * max(LONG, 1)):
        with servers(2 + number % 2, choose.randrange(2)) as both:
            places = Places(choose)
            both.do(*places.first())
            for _ in range(8):
                ask_in_any_way(choose, both, [places.any() for _ in range(25)])
            both.compare_keys()


def test_a_circle_near_a_pole_has_all_places_within_its_radius(servers, choose):
    """Redis misses some there, but it tells their distances."""
    places = [(choose.uniform(-180, 180), choose.uniform(65, 85), b"%d" % number) for number in range(500)]
    with servers() as both:
        both.do(("GEOADD", "key", 5, 79.5, "centre", *(word for place in places for word in place)))
        distances = both.theirs.pipeline([("GEODIST", "key", "centre", place[2]) for place in places])
        near = {place[2] for place, distance in zip(places, distances) if float(distance.value) < 1200000}
        assert set(leaves(both.ours.command("GEOSEARCH", "key", "FROMMEMBER", "centre", "BYRADIUS", 1200, "km"))) == near | {b"centre"}


def test_commands_name_their_keys_as_in_redis(servers, choose):
    """Rights are checked for these keys, by these flags."""
    commands, places = Commands(choose, "few"), Places(choose)
    requests = [request for _ in range(500) for request in (commands.any("mixed"), places.any(), sort_command(choose))]
    with servers() as both:
        requests = [request for request, reply in zip(requests, both.theirs.pipeline(requests)) if reply.kind != "-"]
        both.ask(*(("COMMAND", "GETKEYSANDFLAGS", *request) for request in requests))


def test_the_generators_know_all_commands(servers):
    """All that both servers have."""
    choose = random.Random(1)
    commands, places = Commands(choose, "few"), Places(choose)
    asked = {request[0] for _ in range(5000) for request in (commands.any("mixed"), places.any(), sort_command(choose), any_pop(choose))}
    with servers() as both:
        for category in ("hash", "list", "set", "sortedset", "geo"):
            mine, reference = ({name.decode().upper() for name in leaves(server.command("ACL", "CAT", category))}
                               for server in (both.ours, both.theirs))
            assert reference <= mine and reference <= asked


# ---- sizes ---------------------------------------------------------------------------------------------

def adding(kind, key, elements):
    """A hash has each as field and as value."""
    if kind == "hash":
        return ("HSET", key, *(word for element in elements for word in (element, element)))
    if kind == "zset":
        return ("ZADD", key, *(word for i, element in enumerate(elements) for word in (i % 7, element)))
    return ("RPUSH" if kind == "list" else "SADD", key, *elements)


def finding(kind, key, element):
    return ({"hash": "HGET", "list": "LPOS", "set": "SISMEMBER", "zset": "ZRANK"}[kind], key, element)


def removing(kind, key, elements):
    if kind == "list":
        return ("LREM", key, 0, elements[0]) if len(elements) == 1 else ("LPOP", key, len(elements))
    return ({"hash": "HDEL", "set": "SREM", "zset": "ZREM"}[kind], key, *elements)


@pytest.mark.parametrize("kind", TYPES)
def test_every_size_around_the_borders_of_a_leaf(servers, choose, kind):
    """Three elements and a fourth one, which grows byte by byte: past 255 bytes, and until all have more than 512 and 1,900."""
    others = [choose.randbytes(size) for size in (3, 30, 60)]
    sizes = range(2000) if LONG else [*range(150, 170), *range(244, 260), *range(385, 420), *range(835, 860), *range(1755, 1805)]
    with servers() as both:
        for step in range(0, len(sizes), 50):
            elements = {size: choose.randbytes(size) for size in sizes[step:step + 50]}
            both.do(*(request for key, element in elements.items() for request in (
                adding(kind, key, others), adding(kind, key, [element]), finding(kind, key, element))))
            both.compare_keys()
            both.do(*(request for key, element in elements.items() for request in (
                removing(kind, key, others[:1]), adding(kind, key, [element + b"x"]), removing(kind, key, [element]))))
            both.compare_keys()
            both.do(("FLUSHALL",))


@pytest.mark.parametrize("kind", TYPES)
def test_binary_elements_up_to_a_mebibyte(servers, choose, kind):
    elements = [choose.randbytes(size) for size in (0, 1, 63, 64, 254, 255, 256, 4095, 4096, 16383, 16384, 65535, 65536, 1 << 20)]
    elements += [bytes(70000), bytes(70000) + b"\1"]  # Redis compresses these in a dump
    with servers(3, 1) as both:
        both.do(adding(kind, "key", elements), *(finding(kind, "key", element) for element in elements))
        both.exchange("key")
        both.do(*(removing(kind, "key", [element]) for element in elements[::2]))
        both.compare_keys()


@pytest.mark.parametrize("kind", TYPES)
def test_many_elements_in_one_command(servers, choose, kind):
    """Also in dumps, in each form that Redis has for them."""
    for count in (1, 128, 129, 512, 513, 4095, 4096, 4097):
        elements = [b"%d" % number for number in choose.sample(range(-10**count.bit_length(), 10**count.bit_length()), count)]
        with servers() as both:
            both.do(adding(kind, "key", elements))
            both.compare_keys()
            both.exchange("key")
            both.do(adding(kind, "key", [b"word"]), removing(kind, "key", elements))
            both.exchange("key")


def scanned(connection, name, key):
    cursor, found = b"0", []
    for _ in range(10000):
        reply = connection.command(name, key, cursor, "COUNT", 700)
        cursor = reply.value[0].value
        found += leaves(reply.value[1])
        if cursor == b"0":
            return set(found) if name == "SSCAN" else set(zip(found[::2], found[1::2]))
    raise AssertionError("%s does not end" % name)


@pytest.mark.parametrize("kind", TYPES)
def test_a_load_of_250000_elements(servers, kind):
    """The short form looks at parts of it."""
    elements = [b"e%d" % number for number in range(250000)]
    length = {"hash": "HLEN", "list": "LLEN", "set": "SCARD", "zset": "ZCARD"}[kind]
    with servers() as both:
        both.do(adding(kind, "key", elements), (length, "key"), *(finding(kind, "key", element) for element in elements[::9973]))
        if LONG:
            both.exchange("key")
            both.do(removing(kind, "key", elements[:200000]))
            both.compare_keys()


@pytest.mark.parametrize("kind", ["hash", "set", "zset"])
def test_a_scan_in_steps_finds_all(servers, kind):
    with servers(2, 1) as both:
        both.do(adding(kind, "key", [b"e%d" % number for number in range(5000)]))
        name = kind[0].upper() + "SCAN"
        assert scanned(both.ours, name, "key") == scanned(both.theirs, name, "key")


# ---- what Redis 7.0 cannot tell --------------------------------------------------------------------------

@pytest.mark.parametrize("kind", ["hash", "set"])
def test_the_order_of_arrival_is_kept_up_to_1900_bytes(servers, choose, kind):
    """A leaf has 4 bytes, and 2 more for each item."""
    count = (1900 - 4) // (2 + (20 if kind == "hash" else 10))
    elements = [choose.randbytes(10) for _ in range(count)]
    with servers() as both:
        both.do(adding(kind, "key", elements), removing(kind, "key", elements[:1]), adding(kind, "key", elements[:2]))
        assert leaves(both.ours.command("HKEYS" if kind == "hash" else "SMEMBERS", "key")) == elements[1:] + elements[:1]


def test_scores_have_the_fewest_digits_and_come_with_ranks(servers):
    """As since Redis 7.2."""
    scores = [b"-inf", b"-2.5", b"0", b"1e-7", b"0.1", b"0.30000000000000004", b"100", b"1700000000000", b"1e+300", b"inf"]
    for protocol, kind, nothing in ((2, "$", "*"), (3, ",", "_")):
        with servers(protocol) as both:
            both.do(("ZADD", "key", *(word for score in scores for word in (score, score))))
            for rank, score in enumerate(scores):
                for name, expected in (("ZRANK", rank), ("ZREVRANK", len(scores) - 1 - rank)):
                    assert both.ours.command(name, "key", score, "WITHSCORE").value == [Typed(":", b"%d" % expected), Typed(kind, score)]
            assert both.ours.command("ZRANK", "key", "none", "WITHSCORE") == Typed(nothing, None)
