"""Bloom filters: their bits against a plain model of RedisBloom's, their limits, and heads that a client has made up."""

import decimal
import math
import random
import struct

import pytest

from kvd_cluster import Cluster

MULTIPLIER, MASK = 0xc6a4a7935bd1e995, 2 ** 64 - 1
FULL = "ERR non scaling filter is full"
TOO_LARGE = "ERR the filter would be too large"


def murmur(item, seed):
    value = seed ^ len(item) * MULTIPLIER & MASK
    for at in range(0, len(item), 8):
        word = int.from_bytes(item[at:at + 8], "little")
        if at + 8 <= len(item):
            word = word * MULTIPLIER & MASK
            word = (word ^ word >> 47) * MULTIPLIER & MASK
        value = (value ^ word) * MULTIPLIER & MASK
    value = (value ^ value >> 47) * MULTIPLIER & MASK
    return value ^ value >> 47


class Part:
    def __init__(self, error, capacity):
        self.error, self.capacity, self.items, self.power = error, capacity, 0, 0
        self.per_item = -float(decimal.Decimal(error).ln()) / 0.480453013918201
        self.hashes = math.ceil(0.693147180559945 * self.per_item)
        self.size = math.ceil(max(1, int(capacity * self.per_item)) / 64) * 8
        self.bits, self.bitmap = self.size * 8, bytearray(self.size)

    def places(self, first, step):
        return (divmod((first + i * step & MASK) % self.bits, 8) for i in range(self.hashes))


class Model:
    def __init__(self, error, capacity, expansion):
        self.expansion, self.options, self.items = expansion, 5 if expansion else 13, 0
        self.parts = [Part(error / 2 if expansion else error, capacity)]

    def add(self, item):
        first = murmur(item, MULTIPLIER)
        step, last = murmur(item, first), self.parts[-1]
        if any(all(part.bitmap[at] >> bit & 1 for at, bit in part.places(first, step)) for part in self.parts):
            return 0
        if last.items == last.capacity:
            if not self.expansion:
                return FULL
            self.parts.append(last := Part(last.error / 2, last.capacity * self.expansion))
        for at, bit in last.places(first, step):
            last.bitmap[at] |= 1 << bit
        last.items += 1
        self.items += 1
        return 1

    def head(self):
        return struct.pack("<QIII", self.items, len(self.parts), self.options, self.expansion) + b"".join(
            struct.pack("<QQQddIQB", p.size, p.bits, p.items, p.error, p.per_item, p.hashes, p.capacity, p.power) for p in self.parts)


@pytest.fixture(scope="module")
def node():
    with Cluster(1, settings={"request-memory": "32MiB"}) as cluster:
        yield cluster.wait_for_leader()


@pytest.fixture
def client(node):
    with node.connect() as connection:
        assert connection.command("FLUSHALL") == "OK"
        yield connection


def chunks(client, key):
    found = [client.command("BF.SCANDUMP", key, 0)]
    while found[-1] != [0, b""]:
        found.append(client.command("BF.SCANDUMP", key, found[-1][0]))
    return found[:-1]


@pytest.mark.parametrize("shape", [(0.01, 100, 2), (0.3, 9, 1), (0.001, 3, 500), (0.125, 400, 0), (0.01, 10 ** 6, 2)])
def test_answers_and_bits_are_those_of_the_model_also_in_each_kind_of_copy(client, shape):
    model, draw = Model(*shape), random.Random(1)
    assert client.command("BF.RESERVE", "f", *shape[:2], "EXPANSION", shape[2]) == "OK"
    for _ in range(40):
        items, expected = [draw.randbytes(draw.randrange(20)) for _ in range(draw.choice((1, 3, 70)))], []
        while len(expected) < len(items) and FULL not in expected:
            expected.append(model.add(items[len(expected)]))
        assert client.command("BF.MADD", "f", *items) == expected
        assert client.command("BF.MEXISTS", "f", *items[:len(expected)]) == [answer != FULL for answer in expected]
    assert client.pipeline([("COPY", "f", "copied"), ("RESTORE", "restored", 0, client.command("DUMP", "f"))]) == [1, "OK"]
    assert set(client.pipeline([("BF.LOADCHUNK", "loaded", *chunk) for chunk in chunks(client, "f")])) == {"OK"}
    for key in "f", "copied", "restored", "loaded":
        assert [data for _, data in chunks(client, key)] == [model.head(), *(part.bitmap for part in model.parts)], key


def test_the_logarithm_is_right_to_the_last_bit(client):
    draw = random.Random(2)
    errors = [2.0 ** -k for k in (*range(1, 70), 1074)] + [1 - 2.0 ** -53] + [draw.random() ** 9 for _ in range(300)]
    client.pipeline([("BF.RESERVE", repr(error), repr(error), 7, "EXPANSION", 0) for error in errors])
    assert client.pipeline([("BF.SCANDUMP", repr(error), 0) for error in errors]) == [[1, Model(error, 7, 0).head()] for error in errors]


def test_defaults_options_and_other_types(client):
    for request, reply in (
            ("BF.CARD f", 0), ("BF.EXISTS f a", 0), ("BF.INSERT f NOCREATE ITEMS a", "ERR not found"), ("BF.ADD f a", 1), ("EXPIRE f 999", 1),
            ("BF.INFO f", ["Capacity", 100, "Size", 240, "Number of filters", 1, "Number of items inserted", 1, "Expansion rate", 2]),
            ("BF.RESERVE f 0.1 5", "ERR item exists"), ("BF.ADD f b", 1), ("PERSIST f", 1), ("OBJECT ENCODING f", b"raw"),
            ("SET s x", "OK"), ("BF.EXISTS s a", 0), ("SCAN 0 TYPE MBbloom--", [b"0", [b"f"]]),
            ("BF.INSERT h noc i a", "ERR not found"), ("BF.INSERT h cap 1 err 1e-9 n item a b", [1, FULL]),
            ("BF.INSERT i E 7 I a", [1]), ("BF.INFO i EXPANSION", [7]),
            ("BF.INSERT g CAPACITY 1 ERROR 1e-9 NONSCALING ITEMS a b a", [1, FULL]), ("BF.INFO g EXPANSION", [None])):
        assert client.command(*request.split()) == reply, request
    assert {reply.code for reply in client.pipeline([("BF.ADD", "s", "a"), ("GET", "f"), ("SETBIT", "f", 0, 1)])} == {"WRONGTYPE"}
    assert "Valkey" in client.command("BF.INSERT", "f", "SEED", "x", "ITEMS", "a")


def test_an_empty_filter_takes_little_room_and_limits_refuse_without_a_change(node, client):
    assert client.pipeline([("BF.RESERVE", "wide", 0.01, 380_000_000), ("BF.ADD", "wide", "a")]) == ["OK", 1]
    assert client.command("SAVE") == "OK" and node.status()["data_used_bytes"] < 1_000_000
    assert 1 < client.command("MEMORY", "USAGE", "wide") / client.command("BF.INFO", "wide", "SIZE")[0] < 1.001  # it counts for maxmemory
    assert "request-memory" in client.command("BF.MADD", "wide", *range(20000)) and client.command("BF.CARD", "wide") == 1
    for words in "0.01 400000000", "5e-324 1":
        assert client.command("BF.RESERVE", "f", *words.split()).startswith(TOO_LARGE)
    assert client.command("BF.INSERT", "f", "CAPACITY", 4000, "ERROR", 1e-9, "EXPANSION", 32768, "ITEMS", *range(3999)) == [1] * 3999
    before = chunks(client, "f")
    assert client.command("BF.MADD", "f", "a", "b").startswith(TOO_LARGE) and chunks(client, "f") == before
    assert client.command("BF.MADD", "f", 1, 2, "a") == [0, 0, 1]
    assert "too many items" in client.command("BF.INSERT", "g", "CAPACITY", 1, "EXPANSION", 1, "ITEMS", *range(1000))
    assert client.command("EXISTS", "g") == 0


def test_heads_and_chunks_are_checked(client):
    for change in ({"bits": 0}, {"bits": 1153}, {"size": 0}, {"size": MASK}, {"power": 11}, {"power": 64}, {"hashes": 9}, {"capacity": 0},
                   {"hashes": 0, "per_item": 0}, {"hashes": 6932, "per_item": 10000}, {"error": 1}, {"error": math.nan}, {"items": 1},
                   {"options": 1}, {"options": 7}, {"expansion": 0}, {"parts": []}):
        model = Model(0.01, 100, 2)
        vars(model.parts[0] if set(change) <= set(vars(model.parts[0])) else model).update(change)
        assert client.command("BF.LOADCHUNK", "f", 1, model.head()).startswith("ERR"), change
    head = Model(0.01, 100, 2).head()
    assert [client.command("BF.LOADCHUNK", "f", 1, data) == "OK" for data in (head[:-1], head + b"x", head)] == [False, False, True]
    for cursor in -1, 0, 2, 146, 147, 2 ** 63 - 1:
        assert client.command("BF.LOADCHUNK", "f", cursor, "xx").startswith("ERR"), cursor
    assert chunks(client, "f") == [[1, head], [145, bytes(144)]]
