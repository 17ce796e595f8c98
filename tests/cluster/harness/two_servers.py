"""two_servers.py: asks kvd and redis-server the same about collections, and fails where their replies differ.

Replies are compared with their RESP types. What may differ: the order of members where Redis has none, the digits of a score
(Redis 7.0 writes 17, kvd the fewest that are exact), what is drawn at random, and the last digits of distances that are stored
in the key "found" (kvd has a sine of its own, the same on all machines).
"""

import itertools
import random
import re
import shutil
import tempfile
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import pytest

from kvd_cluster import STEADY, Cluster, test_directory_root as directory_root
from random_collections import Request
from redis_reference import RedisReference
from resp import Connection

SORTED_INTEGERS_MAX = 512  # SET_ORDER_MEMBERS_MAX in server/state/commands/types/set_order.h
KEPT_REPLY_BYTES_MAX = 64 * 1024  # by ONCE
DRAWS = {"SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER"}
READ_ALL = {"string": ("GET",), "hash": ("HGETALL",), "list": ("LRANGE", 0, -1), "set": ("SMEMBERS",),
            "zset": ("ZRANGE", 0, -1, "WITHSCORES")}
CALL = "return redis.pcall(unpack(ARGV))"


class Typed(NamedTuple):
    """A part of a reply: its first byte, and its bytes or its elements. A map has key, value, key, value."""
    kind: str
    value: Any


class TypedConnection(Connection):
    def _parse(self, deadline: float) -> Typed:
        line = self._take_line(deadline)
        kind, rest = chr(line[0]), line[1:]
        if kind in "*~%>" and rest != b"-1":
            return Typed(kind, [self._parse(deadline) for _ in range(int(rest) * (2 if kind == "%" else 1))])
        if kind == "$" and rest != b"-1":
            return Typed(kind, self._take(int(rest) + 2, deadline)[:-2])
        return Typed(kind, None if kind in "*$_" else rest)


def leaves(reply: Typed) -> list[Any]:
    if isinstance(reply.value, list):
        return [leaf for part in reply.value for leaf in leaves(part)]
    return [] if reply.value is None else [reply.value]


def outline(reply: Typed) -> Any:
    """Types and counts only."""
    return reply.kind, [outline(part) for part in reply.value] if isinstance(reply.value, list) else reply.value is None


def in_any_order(reply: Typed, step: int = 1) -> Typed:
    if not isinstance(reply.value, list):
        return reply
    return Typed(reply.kind, sorted((reply.value[i:i + step] for i in range(0, len(reply.value), step)), key=repr))


def with_scores_as_numbers(reply: Typed) -> Typed:
    if isinstance(reply.value, list):
        return Typed(reply.kind, [with_scores_as_numbers(part) for part in reply.value])
    if reply.kind in "$," and reply.value and re.fullmatch(rb"-0|-?\d+(\.\d+(e[-+]\d+)?|e[-+]\d+|\d{15})", reply.value):
        return Typed(reply.kind, float(reply.value) + 0.0)  # kvd has no -0
    return Typed(reply.kind, 0.0) if reply.kind in "$," and reply.value == b"0" else reply


def comparable(request: Request, reply: Typed, is_small: bool) -> Any:
    """`is_small`: hashes have their order of arrival."""
    name = request[0]
    if reply.kind == "-":
        return reply
    if name.startswith(("Z", "BZ", "GEO")):
        reply = with_scores_as_numbers(reply)
    if name.endswith("SCAN"):
        has_order = is_small and name in ("HSCAN", "ZSCAN")
        return reply if has_order else (reply.value[0], in_any_order(reply.value[1], 2 if name[0] in "HZ" else 1))
    if name in ("SMEMBERS", "SINTER", "SUNION", "SDIFF", "KEYS") or (name in ("HKEYS", "HVALS") and not is_small):
        return in_any_order(reply)
    if name == "HGETALL" and not is_small:
        return in_any_order(reply, 2)
    if name.startswith(("GEOSEARCH", "GEORADIUS")) and not {"ASC", "desc"} & set(request):
        return in_any_order(reply)
    return reply


def check_order_of_integers(request: Request, reply: Typed) -> None:
    members = leaves(reply)
    if request[0] in ("SMEMBERS", "SINTER", "SUNION", "SDIFF") and len(members) <= SORTED_INTEGERS_MAX and \
            all(re.fullmatch(rb"0|-?[1-9]\d*", member) and -2**63 <= int(member) < 2**63 for member in members):
        assert members == sorted(members, key=int), f"{short(request)}: integers are not sorted: {short(members)}"


def short(thing: Any) -> str:
    text = re.sub(r"(\\+x..|.)\1{20,}", lambda run: f"{run[1]}<{len(run[0]) // len(run[1])} times>",
                  repr(thing).replace("Typed(kind=", "(").replace("value=", ""))
    return text if len(text) < 700 else text[:500] + " ... " + text[-200:]


def compare_replies(request: Request, mine: Typed, reference: Typed, is_small: bool = False) -> None:
    if request[0].endswith("SCAN") and mine.kind == reference.kind == "*" and \
            (mine.value[0].value, reference.value[0].value, request[1 if request[0] == "SCAN" else 2]) != (b"0", b"0", 0):
        return  # a part of a walk: each server has its own steps
    if request[:2] in (("ZRANGE", "found"), ("ZRANGE", b"found")) and outline(mine) == outline(reference):
        numbers = [leaves(with_scores_as_numbers(reply)) for reply in (mine, reference)]
        assert numbers[0] == pytest.approx(numbers[1], rel=1e-12)
        return
    if comparable(request, mine, is_small) != comparable(request, reference, is_small):
        pairs = zip(*(leaves(with_scores_as_numbers(reply)) for reply in (mine, reference)))
        first = next((pair for pair in pairs if pair[0] != pair[1]), None)
        raise AssertionError(f"{short(request)}\nkvd   {short(mine)}\nredis {short(reference)}\nfirst difference: {short(first)}")
    check_order_of_integers(request, mine)


class TwoServers:
    tokens = itertools.count()

    def __init__(self, ours: str, theirs: str, protocol: int = 2) -> None:
        self.ours, self.theirs = TypedConnection(ours, 60), TypedConnection(theirs, 60)
        self.is_small = False
        for connection in (self.ours, self.theirs):
            connection.pipeline([("HELLO", protocol), ("FLUSHALL",)])
        # Redis keeps the order of arrival in a hash as long as these allow.
        self.theirs.command("CONFIG", "SET", "hash-max-listpack-entries", 1000, "hash-max-listpack-value", 2000)

    def __enter__(self) -> "TwoServers":
        return self

    def __exit__(self, *_: Any) -> None:
        self.ours.close()
        self.theirs.close()

    def compare(self, request: Request, mine: Typed, reference: Typed) -> None:
        compare_replies(request, mine, reference, self.is_small)

    def ask(self, *requests: Request) -> list[Typed]:
        """Sends them at once."""
        replies = self.ours.pipeline(requests)
        for request, mine, reference in zip(requests, replies, self.theirs.pipeline(requests), strict=True):
            self.compare(request, mine, reference)
        return list(replies)

    def do(self, *requests: Request) -> None:
        """The same, and none may be refused."""
        assert not [reply for reply in self.ask(*requests) if reply.kind == "-"]

    def ask_in_transaction(self, *requests: Request) -> None:
        mine, reference = (server.pipeline([("MULTI",), *requests, ("EXEC",)])[1:] for server in (self.ours, self.theirs))
        assert mine[:-1] == reference[:-1] and outline(mine[-1])[0] == outline(reference[-1])[0], short((requests, mine, reference))
        if mine[-1].kind == "*":
            for three in zip(requests, mine[-1].value, reference[-1].value, strict=True):
                self.compare(*three)

    def ask_in_scripts(self, *requests: Request) -> None:
        calls = [("EVAL", CALL, 0, *request) for request in requests]
        for request, mine, reference in zip(requests, self.ours.pipeline(calls), self.theirs.pipeline(calls), strict=True):
            self.compare(request, mine, reference)

    def ask_once(self, request: Request) -> None:
        """kvd is asked twice with one token: the reply that it has kept is that of Redis, too. A read is put into a script."""
        writes = b"write" in leaves(self.theirs.command("COMMAND", "INFO", request[0]))
        call = request if writes else ("EVAL", CALL, 0, *request)
        reference = self.theirs.command(*call)
        if reference.kind != "-":
            first, again = self.ours.pipeline([("ONCE", f"once:{next(self.tokens)}", 100, *call)] * 2)
            self.compare(request, first, reference)
            if sum(len(leaf) + 16 for leaf in leaves(first)) < KEPT_REPLY_BYTES_MAX:
                self.compare(request, again, reference)

    def draw(self, request: Request) -> None:
        """As many as Redis draws, in the same form, of those that are there; with a positive count, none twice."""
        name, key = request[0], request[1] if len(request) > 1 else ""
        read = READ_ALL[{"S": "set", "H": "hash", "Z": "zset"}[name[0]]]
        there = leaves(with_scores_as_numbers(self.theirs.command(read[0], key, *read[1:])))
        self.theirs.command("COPY", key, "before", "REPLACE")
        mine, reference = self.ours.command(*request), self.theirs.command(*request)
        if reference.kind == "-" or not leaves(reference):
            self.compare(request, mine, reference)
        else:
            assert outline(mine) == outline(reference), f"{short(request)}\nkvd   {short(mine)}\nredis {short(reference)}"
            drawn = leaves(with_scores_as_numbers(mine))
            if len(request) == 4:
                drawn, there = list(zip(drawn[::2], drawn[1::2])), list(zip(there[::2], there[1::2]))
            elif name[0] != "S":
                there = there[::2]
            assert set(drawn) <= set(there), short((request, drawn))
            names = leaves(mine)[::2 if len(request) == 4 else 1]
            assert len(request) == 2 or int(request[2]) < 0 or len(set(names)) == len(names), short((request, names))
            if name == "SPOP":
                self.theirs.pipeline([("RENAME", "before", key), ("SREM", key, *names)])
        self.theirs.command("DEL", "before")

    def exchange(self, key: Any) -> None:
        """Each restores what the other has dumped. The key is not changed by that."""
        dumps = [server.command("DUMP", key).value for server in (self.theirs, self.ours)]
        assert (dumps[0] is None) == (dumps[1] is None), key
        if dumps[0] is None:
            return
        read = READ_ALL[self.theirs.command("TYPE", key).value.decode()]
        expected = self.theirs.command(read[0], key, *read[1:])
        expiry = max(0, int(self.theirs.command("PEXPIRETIME", key).value))
        for server, dump in zip((self.ours, self.theirs), dumps):
            assert server.command("RESTORE", key, expiry, dump, "REPLACE", "ABSTTL") == Typed("+", b"OK"), key
            self.compare((read[0], key, "restored"), server.command(read[0], key, *read[1:]), expected)

    def compare_keys(self) -> None:
        """Of the database that is selected; without the tokens of ONCE."""
        keys = [sorted(key for key in leaves(server.command("KEYS", "*")) if not key.startswith(b"once:"))
                for server in (self.ours, self.theirs)]
        assert keys[0] == keys[1]
        types = self.ask(*(("TYPE", key) for key in keys[0]))
        reads = [READ_ALL[kind.value.decode()] for kind in types]
        self.ask(*((read[0], key, *read[1:]) for key, read in zip(keys[0], reads)), *(("EXPIRETIME", key) for key in keys[0]))


def pairs_of_servers(kind: type[TwoServers] = TwoServers, program: str = "redis-server") -> Iterator[Callable[..., TwoServers]]:
    """For a fixture that makes them, with a connection to kvd at the leader or at a follower. In the end all nodes have the same data."""
    directory = tempfile.mkdtemp(prefix="kvd-test-", dir=directory_root())
    with Cluster(settings=STEADY, plain=True) as cluster, RedisReference(directory, program=program) as redis:
        nodes = [cluster.wait_for_leader(), cluster.followers()[0]]
        yield lambda protocol=2, node=0: kind("127.0.0.1:%d" % nodes[node].plain_port, redis.address, protocol)
        cluster.wait_until_equal()
    shutil.rmtree(directory)


def ask_in_any_way(choose: random.Random, both: TwoServers, requests: list[Request]) -> None:
    way = choose.random()
    if way < 0.15:
        both.ask_in_transaction(*requests[:4])
        both.ask(*requests[4:])
    elif way < 0.25:
        both.ask_in_scripts(*(request for request in requests if request[0] != "SWAPDB"))
    else:
        both.ask(*requests)
