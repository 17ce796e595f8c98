"""random_collections.py: commands for hashes, lists, sets and sorted sets with any options, chosen at random.

Some are wrong: a word is missing, is one too many, or is nonsense; or the key has another type.
"""

import random
from typing import Any

Request = tuple[Any, ...]

KEYS = {"hash": ["h1", "h2"], "list": ["l1", "l2", "l3"], "set": ["s1", "s2", "s3"], "zset": ["z1", "z2", "z3"]}
ALL_KEYS = [key for keys in KEYS.values() for key in keys] + ["text", "none"]
LARGEST = 2**63 - 1
WORDS = [b"", b"a", b"b", b"ab", b"a\0", b"\xff\r\n", b"01", b"-0", b"+1", b"1 ", b"%d" % (LARGEST + 1)]
INTEGERS = [b"%d" % number for number in (0, 1, 2, -1, 10, 127, 128, -4097, 70000, 2**31, LARGEST, -LARGEST - 1)]
SCORES = [0, 0, 1, 1, 2, 3, -1, 1.5, 0.1, -2.25, "1e3", "1e-7", "1e300", 2**53 + 1, "inf", "+inf", "-inf", "-0", ".5", "0x10"]
NONSENSE = ["", "x", -1, 0, 1, 2, 1.5, " 1", LARGEST + 1, "nan", "(", "[", "NX", "LIMIT", "COUNT", "WITHSCORES", "LEFT"]
PATTERNS = ["*", "a*", "?", "[0-9]*", "*1", ""]


def spoiled(choose: random.Random, request: Request) -> Request:
    at, word = choose.randint(1, len(request)), choose.choice(NONSENSE)
    return choose.choice([request[:at] + request[at + 1:], (*request[:at], word, *request[at:]),
                          (*request[:at], word, *request[at + 1:]), request[:at]])


def some(choose: random.Random, *options: Request) -> Request:
    """Each of them or not, in any order."""
    chosen = [option for option in options if choose.random() < 0.35]
    choose.shuffle(chosen)
    return tuple(word for option in chosen for word in option)


def elements_of(choose: random.Random, kind: str) -> list[bytes]:
    """What the collections of one round are made of."""
    if kind == "few":
        return WORDS + INTEGERS
    if kind == "integers":
        return INTEGERS
    if kind == "many integers":
        return [b"%d" % number for number in range(-300, 400)]
    if kind == "many":
        return WORDS + [b"%x" % choose.getrandbits(choose.choice([16, 64, 160])) for _ in range(1500)]
    assert kind == "long"  # some differ only at their very end
    return WORDS[:3] + [b"e" * (size - 1) + end for size in (120, 247, 248, 254, 255, 256, 257, 500, 512, 940, 1890, 1900, 5000)
                        for end in (b"\0", b"e", b"\xff")]


class Commands:
    """For the keys in ALL_KEYS."""

    def __init__(self, choose: random.Random, kind: str) -> None:
        self.choose = choose
        self.pool = elements_of(choose, kind)
        self.most = max(4, len(self.pool) // 5)  # elements in one command
        self.is_small = kind in ("few", "integers")  # no hash grows beyond the size that keeps its order

    def key(self, kind: str) -> str:
        return self.choose.choice(KEYS[kind] if self.choose.random() < 0.93 else ALL_KEYS)

    def keys(self, *kinds: str) -> list[str]:
        return [self.key(self.choose.choice(kinds)) for _ in range(self.choose.randint(1, 3))]

    def element(self) -> bytes:
        return self.choose.choice(self.pool)

    def elements(self) -> list[bytes]:
        return self.choose.choices(self.pool, k=self.choose.randint(1, self.choose.choice([2, self.most])))

    def position(self) -> int:
        far = self.choose.randint(-2 * self.most, 2 * self.most)
        return self.choose.choice([0, 0, 1, 2, -1, -1, -2, far, far, far, self.choose.choice([LARGEST, -LARGEST])])

    def count(self) -> int:
        return self.choose.choice([0, 1, 1, 2, 3, -1, -3, self.choose.randint(-self.most, 2 * self.most)])

    def maybe(self, *words: Any) -> Request:
        return words if self.choose.random() < 0.5 else ()

    def scan(self, name: str, key: str) -> Request:
        return (name, key, 0, "COUNT", 100000, *self.maybe("MATCH", self.choose.choice(PATTERNS)))

    def for_hash(self) -> Request:
        choose, key, field = self.choose, self.key("hash"), self.element()
        pairs = [word for name in self.elements() for word in (name, self.element())]
        return choose.choice([
            *[("HSET", key, *pairs)] * 4, ("HMSET", key, *pairs), ("HSETNX", key, field, self.element()), ("HGET", key, field),
            ("HMGET", key, *self.elements()), ("HDEL", key, *self.elements()), ("HDEL", key, field), ("HLEN", key),
            ("HSTRLEN", key, field), ("HEXISTS", key, field), ("HKEYS", key), ("HVALS", key), ("HGETALL", key),
            ("HINCRBY", key, field, choose.choice(INTEGERS)), self.scan("HSCAN", key),
            ("HINCRBYFLOAT", key, field, choose.choice([1, -1, 0.1, 10.5, "3.0e3", "inf", "1e-5"])),
            ("HRANDFIELD", key, *self.maybe(self.count(), *self.maybe("WITHVALUES"))),
        ])

    def for_list(self) -> Request:
        choose, key, other, element = self.choose, self.key("list"), self.key("list"), self.element()
        end, other_end, keys = choose.choice(["LEFT", "right"]), choose.choice(["left", "RIGHT"]), self.keys("list")
        return choose.choice([
            *[(name, key, *self.elements()) for name in ("LPUSH", "RPUSH", "LPUSH", "RPUSH", "LPUSHX", "RPUSHX")],
            ("LPOP", key, *self.maybe(self.count())), ("RPOP", key, *self.maybe(self.count())), ("LLEN", key),
            ("LINDEX", key, self.position()), ("LSET", key, self.position(), element), ("LREM", key, self.count(), element),
            ("LRANGE", key, self.position(), self.position()), ("LTRIM", key, self.position(), self.position()),
            ("LINSERT", key, choose.choice(["BEFORE", "after"]), element, self.element()),
            ("LPOS", key, element, *some(choose, ("RANK", self.count()), ("COUNT", self.count()), ("MAXLEN", self.count()))),
            ("RPOPLPUSH", key, other), ("LMOVE", key, other, end, other_end),
            ("LMPOP", len(keys), *keys, end, *self.maybe("COUNT", self.count())),
        ])

    def for_set(self) -> Request:
        choose, key, keys = self.choose, self.key("set"), self.keys("set")
        name = choose.choice(["SINTER", "SUNION", "SDIFF"])
        return choose.choice([
            *[("SADD", key, *self.elements())] * 5, ("SREM", key, *self.elements()), ("SCARD", key), ("SMEMBERS", key),
            ("SISMEMBER", key, self.element()), ("SMISMEMBER", key, *self.elements()), self.scan("SSCAN", key),
            ("SMOVE", key, self.key("set"), self.element()), (name, *keys), (name, *keys), (name + "STORE", key, *keys),
            ("SINTERCARD", len(keys), *keys, *self.maybe("LIMIT", self.count())),
            ("SPOP", key, *self.maybe(self.count())), ("SRANDMEMBER", key, *self.maybe(self.count())),
        ])

    def score(self) -> Any:
        return self.choose.choice([self.choose.choice(SCORES), self.choose.randint(-self.most, self.most) / 4])

    def scores(self) -> Request:
        """A range."""
        low, high = (self.choose.choice(["", "("]) + str(self.score()) for _ in range(2))
        return self.choose.choice([(low, high), (low, "+inf"), ("-inf", high), ("inf", low), (high, "-inf")])

    def names(self) -> Request:
        """A range."""
        low, high = (self.choose.choice([b"[", b"("]) + self.element() for _ in range(2))
        return self.choose.choice([(low, high), (low, "+"), ("-", high), ("+", low), (high, "-"), ("-", "+"), ("+", "-")])

    def limit(self) -> Request:
        return ("LIMIT", self.count(), self.count())

    def sorted_set(self) -> Request:
        choose, key, member = self.choose, self.key("zset"), self.element()
        pairs = [word for name in self.elements() for word in (self.score(), name)]
        flags = choose.choice([some(choose, ("NX",), ("XX",), ("GT",), ("lt",), ("CH",)), (choose.choice(["NX", "XX", "GT", "LT"]), "CH")])
        keys = self.keys("zset")
        return choose.choice([
            *[("ZADD", key, *pairs)] * 4, *[("ZADD", key, *flags, *pairs)] * 2, ("ZADD", key, *flags, "INCR", *pairs[:2]),
            ("ZINCRBY", key, self.score(), member), ("ZREM", key, *self.elements()), ("ZCARD", key), ("ZSCORE", key, member),
            ("ZMSCORE", key, *self.elements()), (choose.choice(["ZRANK", "ZREVRANK"]), key, member), self.scan("ZSCAN", key),
            (choose.choice(["ZPOPMIN", "ZPOPMAX"]), key, *self.maybe(self.count())),
            ("ZMPOP", len(keys), *keys, choose.choice(["MIN", "max"]), *self.maybe("COUNT", self.count())),
            ("ZRANDMEMBER", key, *self.maybe(self.count(), *self.maybe("WITHSCORES"))),
        ])

    def sorted_range(self) -> Request:
        choose, key, ranks = self.choose, self.key("zset"), (self.position(), self.position())
        options = some(choose, ("WITHSCORES",), self.limit())
        way = choose.choice([(*ranks, *some(choose, ("REV",))), (*self.scores(), "BYSCORE", *some(choose, ("REV",), self.limit()))])
        return choose.choice([
            *[("ZRANGE", key, *way, *self.maybe("WITHSCORES"))] * 3, ("ZRANGESTORE", self.key("zset"), key, *way),
            ("ZRANGE", key, *ranks, *options), ("ZREVRANGE", key, *ranks, *self.maybe("withscores")), ("ZCOUNT", key, *self.scores()),
            ("ZRANGEBYSCORE", key, *self.scores(), *options), ("ZREVRANGEBYSCORE", key, *self.scores(), *options),
            choose.choice([("ZREMRANGEBYSCORE", key, *self.scores()), ("ZREMRANGEBYRANK", key, *ranks)]),
        ])

    def sorted_algebra(self) -> Request:
        """Sums depend on the order of the keys, which Redis chooses by size. So only two are summed."""
        choose, keys = self.choose, self.keys("zset", "zset", "set")
        name = choose.choice(["ZUNION", "ZINTER", "ZDIFF"])
        options = some(choose, ("WEIGHTS", *(choose.choice([0, 1, 2, -1, 0.5, 0.1, "inf"]) for _ in keys)),
                       ("AGGREGATE", choose.choice(["SUM", "min", "MAX"])))
        if name == "ZDIFF" and choose.random() < 0.9:
            options = ()
        elif len(keys) > 2:
            options = (*options, "AGGREGATE", choose.choice(["MIN", "MAX"]))
        return choose.choice([(name, len(keys), *keys, *options, *self.maybe("WITHSCORES")),
                              (name + "STORE", self.key("zset"), len(keys), *keys, *options),
                              ("ZINTERCARD", len(keys), *keys, *self.maybe("LIMIT", self.count()))])

    def by_names(self) -> Request:
        """Ranges of names have a meaning only where all scores are equal: in the key "names". No other command makes these keys."""
        choose, key = self.choose, self.choose.choice(["names"] * 12 + ["nothing", "string"])
        way = (*self.names(), "BYLEX", *some(choose, ("REV",), self.limit()))
        return choose.choice([
            *[("ZADD", key, *(word for name in self.elements() for word in (0, name)))][:key == "names"] * 2,
            ("ZRANGE", key, *way), ("ZRANGESTORE", "named", key, *way), ("ZLEXCOUNT", key, *self.names()),
            (choose.choice(["ZRANGEBYLEX", "ZREVRANGEBYLEX"]), key, *self.names(), *self.maybe(*self.limit())),
            ("ZREMRANGEBYLEX", key, *self.names()),
        ])

    def any_type(self) -> Request:
        choose, key = self.choose, self.choose.choice(ALL_KEYS)
        other = self.key(choose.choice([kind for kind in KEYS if key in KEYS[kind]] or ["set"]))
        return choose.choice([
            ("DEL", key), ("UNLINK", key), ("TYPE", key), ("EXISTS", key), ("RENAME", key, other), ("RENAMENX", key, other),
            ("COPY", key, other, *some(choose, ("REPLACE",), ("DB", 1))), ("MOVE", key, 1), ("SWAPDB", 0, 1),
            ("EXPIREAT", key, 4102444800), ("EXPIREAT", other, 4102444800), ("EXPIRETIME", key), ("PERSIST", key), ("EXPIRE", key, -1),
            ("SET", "text", "x"), ("SET", key, "x", "GET"), ("SETNX", key, 1), ("MGET", key, other), ("DBSIZE",),
            (choose.choice(["GET", "STRLEN", "INCR", "GETDEL", "GETEX", "BITCOUNT", "PFCOUNT"]), key), ("APPEND", key, "x"),
            ("SCAN", 0, "COUNT", 1000, "TYPE", choose.choice([*KEYS, "string"])),
        ])

    def any(self, family: str) -> Request:
        """`family`: a type, or "mixed"."""
        ways = {"hash": [self.for_hash], "list": [self.for_list], "set": [self.for_set],
                "zset": [self.sorted_set] * 4 + [self.sorted_range] * 3 + [self.sorted_algebra, self.by_names] * 2}
        if self.choose.random() < 0.06:
            return self.any_type()
        way = self.choose.choice(ways[self.choose.choice(list(ways)) if family == "mixed" else family])
        request = way()
        if way == self.by_names and request[0] == "ZADD":
            return request
        if self.choose.random() < 0.15 and request[0] not in ("ZRANK", "ZREVRANK"):  # these take one word more than in Redis 7.0
            wrong = spoiled(self.choose, request)
            keys_end = 3 if request[0] == "ZRANGESTORE" else 2
            return wrong if way != self.by_names or wrong[:keys_end] == request[:keys_end] else request
        return request
