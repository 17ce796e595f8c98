"""random_streams.py: the stream commands of Redis 7.4 with any options, chosen at random. Some are wrong.

None depends on a clock: there is no ID `*`, nothing waits for long, and idle times lie far from what claims ask for.
`~` comes only where it is refused, or has nothing to trim.
"""

import random
import re
import time
from typing import Any

from random_collections import INTEGERS, WORDS, Request, some, spoiled

KEYS = ["x1", "x2", "x3"]
GROUPS = ["g", "h", ""]
AGE_MS = 10**7  # idle times are multiples of it
HIGHEST = 2**64 - 1
ODD_IDS = ["0-0", "0-1", "-", "+", "$", ">", "1-", "-1", "1-2-3", "01-01", "+3", " 3", "3-+1", "3-*", "(", "(-", "((1", HIGHEST + 1]


class StreamCommands:
    def __init__(self, choose: random.Random, is_large: bool = False, is_for_redis_7_0: bool = False) -> None:
        self.choose, self.is_for_redis_7_0 = choose, is_for_redis_7_0
        self.words = WORDS + INTEGERS + ([choose.randbytes(size) for size in (63, 64, 126, 300, 600, 2000)] if is_large else [])
        self.ms = 1

    def one_of(self, *choices: Any) -> Any:
        return self.choose.choice(choices)

    def seldom(self, usual: Any, *others: Any) -> Any:
        return usual if self.choose.random() < 0.92 else self.one_of(*others)

    def key(self) -> Any:
        return self.seldom(self.one_of(KEYS[0], *KEYS), "text", "none")

    def id(self) -> Any:
        ms = max(0, self.ms - int(self.choose.expovariate(0.25)))
        return self.seldom(self.one_of(ms, f"{ms}-0", f"{ms}-1"), *ODD_IDS, f"{ms}-{HIGHEST}")

    def ids(self) -> list[Any]:
        return [self.id() for _ in range(self.choose.randint(1, 4))]

    def bound(self, end: str) -> Any:
        return self.seldom(self.one_of(end, end, self.id(), f"({self.id()}"), "(0-0", f"({HIGHEST}-{HIGHEST}", HIGHEST)

    def count(self) -> Any:
        return self.seldom(self.one_of(1, 2, 3, 100), 0, -1)

    def trim(self) -> Request:
        kind, threshold = self.one_of(("MAXLEN", self.seldom(self.one_of(5, 20, 60), 0, 1, -1)), ("minid", self.seldom(self.ms // 2, self.id())))
        return (kind, *self.one_of((), ("=",)), threshold, *self.seldom((), ("LIMIT", self.count()), ("MAXLEN", 1)))

    def add(self) -> Request:
        self.ms += self.choose.random() < 0.25
        fields = self.one_of(["a"], ["a"], ["a", 7], self.choose.choices(self.words, k=3))
        return ("XADD", self.key(), *some(self.choose, ("NOMKSTREAM",), self.trim()), self.seldom(f"{self.ms}-*", self.id()),
                *(word for field in fields for word in (field, self.one_of(*self.words))))

    def streams(self, *usual_ids: Any) -> Request:
        keys = [self.key() for _ in range(self.one_of(1, 1, 2, 3))]
        return ("STREAMS", *keys, *(self.one_of(*usual_ids, 0, self.id()) for _ in keys))

    def for_entries(self) -> Any:
        key, count = self.key(), some(self.choose, ("COUNT", self.count()))
        return self.one_of(
            ("XLEN", key), ("XDEL", key, *self.ids()), ("XTRIM", key, *self.trim()),
            ("XRANGE", key, self.bound("-"), self.bound("+"), *count), ("XREVRANGE", key, self.bound("+"), self.bound("-"), *count),
            ("XREAD", *count, *self.streams("$", "+")), ("XINFO", "STREAM", key, *self.one_of((), ("FULL", *count))),
            ("XSETID", key, self.one_of(self.ms + 1, self.id()), *some(self.choose, ("ENTRIESADDED", self.count()), ("MAXDELETEDID", self.id()))))

    def for_groups(self) -> Any:
        choose, key, group, consumer = self.choose, self.key(), self.one_of(GROUPS[0], *GROUPS), self.one_of("ann", "bob", "", 7)
        idle, count = self.one_of(0, 0, -1, AGE_MS // 2, 3 * AGE_MS // 2), ("COUNT", self.count())
        place = (self.one_of("$", 0, self.id()), *some(choose, ("ENTRIESREAD", self.count())))
        age = self.one_of(-1, 0, 1, 2) * AGE_MS
        claim = some(choose, ("IDLE", age), ("TIME", int(time.time() * 1000) - age), ("RETRYCOUNT", self.count()), ("FORCE",), ("JUSTID",),
                     ("LASTID", self.id()))
        return self.one_of(
            *[("XREADGROUP", "GROUP", group, consumer, *some(choose, count, ("NOACK",)), *self.streams(">", ">", ">"))] * 4,
            *[("XGROUP", "CREATE", key, group, *place, *some(choose, ("MKSTREAM",)))] * 2,
            *[("XCLAIM", key, group, consumer, idle, *self.ids(), *claim)] * 2,
            self.one_of(("XGROUP", "SETID", key, group, *place), ("XGROUP", "DESTROY", key, group),
                        ("XGROUP", "CREATECONSUMER", key, group, consumer), ("XGROUP", "DELCONSUMER", key, group, consumer)),
            ("XAUTOCLAIM", key, group, consumer, idle, self.bound("-"), *some(choose, count, ("JUSTID",))),
            ("XACK", key, group, *self.ids()), ("XPENDING", key, group), ("XINFO", "GROUPS", key), ("XINFO", "CONSUMERS", key, group),
            ("XPENDING", key, group, *some(choose, ("IDLE", idle)), self.bound("-"), self.bound("+"), self.count(), *some(choose, (consumer,))))

    def for_keys(self) -> Any:
        key, other = self.one_of(*KEYS), self.one_of(*KEYS)
        return self.one_of(("COPY", key, other, "REPLACE"), ("COPY", key, other, "DB", 1), ("MOVE", key, 1), ("RENAME", key, other), ("DEL", key),
                           ("TYPE", key), ("OBJECT", "ENCODING", key), ("MEMORY", "USAGE", key), ("EXPIREAT", key, 4102444800), ("GET", key),
                           ("SORT", key), ("ZUNION", 1, key), ("SCAN", 0, "COUNT", 1000, "TYPE", "stream"),
                           ("XTRIM", key, "MAXLEN", "~", 10**6, "LIMIT", self.count()))

    def any(self) -> Request:
        way = self.choose.random()
        request: Request = self.add() if way < 0.3 else self.for_entries() if way < 0.5 else self.for_groups() if way < 0.96 else self.for_keys()
        if way < 0.96 and self.choose.random() < 0.15:
            request = spoiled(self.choose, request)
        return request if self.is_comparable(request) else self.any()

    def is_comparable(self, request: Request) -> bool:
        idle_times = request[4:5] if request[0].endswith("CLAIM") or request[3:4] == ("IDLE",) else ()
        idle_times += tuple(word for option, word in zip(request, request[1:]) if option == "TIME")
        if any(str(word).isdigit() and 0 < int(word) < AGE_MS // 2 for word in idle_times):
            return False
        if self.is_for_redis_7_0 and request[0] == "XSETID":  # it may go back behind a deleted entry
            return request[2:3] == (self.ms + 1,)
        if self.is_for_redis_7_0 and request[0] == "XDEL":  # then XSETID never goes back behind a deleted entry
            return all(int(ms) <= self.ms for word in request[2:] for ms in re.findall(r"\d+", str(word))[:1])
        if self.is_for_redis_7_0 and request[0] == "XADD":  # it has another error when a sequence number overflows
            return not any(str(word).endswith(f"-{HIGHEST}") for word in request)
        return not (self.is_for_redis_7_0 and request[0].startswith("XREAD") and "+" in request)

    def next(self) -> list[Request]:
        """Redis 7.0 creates a consumer only when it gets an entry, so there the consumer is created first."""
        request = self.any()
        self.ms += request[0] == "XSETID"
        if self.is_for_redis_7_0 and request[0] == "XREADGROUP":
            return [*(("XGROUP", "CREATECONSUMER", key, *request[2:4]) for key in request[5:-1]), request]
        if self.is_for_redis_7_0 and request[0].endswith("CLAIM"):
            return [("XGROUP", "CREATECONSUMER", *request[1:4]), request]
        return [request]
