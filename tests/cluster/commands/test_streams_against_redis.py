"""Stream commands get the same replies from kvd and from redis-server, and cause the same events. Each restores the other's dumps.

All runs with Redis 7.0, and with Redis 8 if KVD_TEST_NEWER_REDIS names one. What differs between either and Redis 7.4 is compared only
with the other. KVD_TEST_LONG=N repeats the random tests N times.
"""

import os
import random

import pytest

from key_listener import KeyListener, config_set, set_mark
from random_streams import AGE_MS, HIGHEST, KEYS, StreamCommands
from resp import Connection
from seeds import seeded_random
from stream_replies import NOT_IN_REDIS_7_0, OWN_FIELDS, comparable, described
from two_servers import TwoServers, Typed, leaves, pairs_of_servers

LONG = max(1, int(os.environ.get("KVD_TEST_LONG", 0)))
PROGRAMS = {"7.0": "redis-server", "8": os.environ.get("KVD_TEST_NEWER_REDIS")}
pytestmark = pytest.mark.seconds(120 + 60 * LONG)

OK = Typed("+", b"OK")
EVENTS = {"xadd", "xdel", "xtrim", "xsetid", "xgroup-create", "xgroup-createconsumer", "xgroup-delconsumer", "xgroup-destroy", "xgroup-setid"}


class WithStreams(TwoServers):
    def __init__(self, ours, theirs, protocol):
        super().__init__(ours, theirs, protocol)
        self.addresses = ours, theirs
        self.is_old = b"active-time" not in leaves(self.theirs.pipeline([
            ("XGROUP", "CREATE", "x", "g", 0, "MKSTREAM"), ("XGROUP", "CREATECONSUMER", "x", "g", "c"), ("XINFO", "STREAM", "x", "FULL"),
            ("DEL", "x"), ("CONFIG", "SET", "sanitize-dump-payload", "yes")])[2])
        self.left_out = OWN_FIELDS | (NOT_IN_REDIS_7_0 if self.is_old else {b"entries-read"})

    def compare(self, request, mine, reference):
        super().compare(request, *(comparable(request, reply, self.left_out) for reply in (mine, reference)))

    def compare_streams(self, keys=KEYS):
        self.ask(*(request for key in keys for request in (("XINFO", "STREAM", key, "FULL", "COUNT", 0), ("EXPIRETIME", key))))

    def exchange(self, key):
        """Both restore the dump of Redis, and then that of kvd. Redis also walks its entries backwards."""
        whole = ("XINFO", "STREAM", key, "FULL", "COUNT", 0)
        before = self.theirs.command(*whole)
        for dump in filter(None, [server.command("DUMP", key).value for server in (self.theirs, self.ours)]):
            self.do(("RESTORE", key, 0, dump, "REPLACE"), whole, ("XREVRANGE", key, "+", "-"))
            lost = OWN_FIELDS | {b"active-time"} | self.left_out
            assert described(self.theirs.command(*whole), lost) == described(before, lost)


@pytest.fixture(scope="module", params=[version for version, program in PROGRAMS.items() if program])
def servers(request):
    yield from pairs_of_servers(WithStreams, PROGRAMS[request.param])


@pytest.fixture
def choose():
    return seeded_random()


def play(choose, both, commands):
    both.do(("SET", "text", 1))
    for _ in range(25):
        both.ask(*(request for _ in range(30) for request in commands.next()))
        choose.choice([both.ask_in_transaction, both.ask_in_scripts])(*(request for _ in range(6) for request in commands.next()))
        both.compare_streams()
        if choose.random() < 0.3:
            both.exchange(choose.choice(KEYS))


@pytest.mark.parametrize("protocol", [2, 3])
def test_random_commands(servers, choose, protocol):
    for number in range(2 * LONG):
        with servers(protocol, choose.randrange(2)) as both:
            commands = StreamCommands(choose, number % 2 == 1, both.is_old)
            play(choose, both, commands)
            for request in (request for _ in range(15) for request in commands.next()):
                (both.ask_once if request[0].startswith("X") and request[0] != "XGROUP" else both.ask)(request)
            both.ask(("SELECT", 1))
            both.compare_streams()


def test_random_commands_cause_the_same_events(servers, choose):
    """Until each has come."""
    names = set()
    for number in range(10 + LONG):
        with servers(2, 1) as both, Connection(both.addresses[0], 60) as ours, Connection(both.addresses[1], 60) as theirs:
            listeners = [KeyListener(address) for address in both.addresses]
            both.do(config_set("KAn"))
            play(choose, both, StreamCommands(choose, False, both.is_old))
            mine, reference = (listener.until(set_mark(server)) for listener, server in zip(listeners, (ours, theirs)))
            both.do(config_set(""))
            for listener in listeners:
                listener.close()
        assert mine == reference
        names |= {message for _, message in mine}
        if number + 1 >= LONG and names >= EVENTS:
            break
    assert names >= EVENTS


def test_watch_sees_the_same_commands(servers, choose):
    with servers() as both:
        commands = StreamCommands(choose, False, both.is_old)
        both.ask(*(one for _ in range(300 * LONG) for one in (("WATCH", *KEYS), *commands.next(), ("MULTI",), ("EXEC",))))


def test_dumps_of_all_sizes(servers, choose):
    """Around each border of a listpack's strings and numbers, with differences of IDs that wrap."""
    sizes = [0, 63, 64, 124, 125, 126, 4095, 4096, 16377, 16378, 16379, 2**21 - 7, 2**21 - 6]
    numbers = [1, 128, 129, 2**15, 2**15 + 1, 2**31, 2**31 + 1, 2**63, 2**63 + 1, HIGHEST]
    with servers() as both:
        both.do(*(("XADD", "sizes", "1-*", "f", choose.randbytes(size)) for size in sizes),
                *(("XADD", "rising", f"{number}-{number}", "f", 1) for number in numbers),
                *(("XADD", "falling", f"{ms}-{HIGHEST - number + 1}", "f", 1) for ms, number in enumerate(numbers)),
                *(("XADD", "many", number, number % 3, bytes(number % 50)) for number in range(1, 700)), ("XDEL", "many", *range(1, 700, 3)),
                ("XADD", "empty", "MAXLEN", 0, 5, "f", 1), ("XGROUP", "CREATE", "new", "g", "$", "MKSTREAM"))
        for key in ("sizes", "rising", "falling", "many", "empty", "new"):
            both.exchange(key)
        both.do(("XADD", "wide", 1, *["f", ""] * 33000))  # more than a listpack counts
        assert both.theirs.command("RESTORE", "copy", 0, both.ours.command("DUMP", "wide").value) == OK
        assert both.ours.command("RESTORE", "copy", 0, both.theirs.command("DUMP", "wide").value) == OK
        assert both.ours.command("DUMP", "copy") == both.ours.command("DUMP", "wide")


def test_scripts_and_transactions_restore_streams(servers):
    with servers(3, 1) as both:
        both.do(*(("XADD", "x", number, "f", number) for number in range(1, 500)), ("XGROUP", "CREATE", "x", "g", 400))
        both.do(("EVAL", "return redis.call('RESTORE', 'x1', 0, redis.call('DUMP', 'x'))", 0))
        both.ask_in_transaction(("RESTORE", "x2", 0, both.ours.command("DUMP", "x").value), ("XREADGROUP", "GROUP", "g", "c", "STREAMS", "x2", ">"))
        both.compare_streams()


def test_released_entries_can_be_claimed_in_redis_and_come_back(servers):
    with servers() as both:
        both.ours.pipeline([*(("XADD", "x", number, "f", 1) for number in (1, 2, 3, 4)), ("XGROUP", "CREATE", "x", "g", 0),
                            ("XREADGROUP", "GROUP", "g", "kvd:released", "STREAMS", "x", ">"), ("XNACK", "x", "g", "FAIL", "IDS", 3, 1, 4, 2)])
        assert both.theirs.command("RESTORE", "x", 0, both.ours.command("DUMP", "x").value) == OK
        assert leaves(both.theirs.command("XCLAIM", "x", "g", "ann", AGE_MS, 1, 3, "JUSTID")) == [b"1-0"]
        assert both.ours.command("RESTORE", "y", 0, both.theirs.command("DUMP", "x").value) == OK
        assert leaves(both.ours.command("XPENDING", "y", "g", "-", "+", 9))[1::4] == [b"ann", b"", b"kvd:released", b""]
        assert leaves(both.ours.command("XREADGROUP", "GROUP", "g", "bob", "CLAIM", AGE_MS, "STREAMS", "y", ">"))[1::5] == [b"4-0", b"2-0"]


def test_commands_name_their_keys_as_in_redis(servers, choose):
    """Rights are checked for these keys, by these flags."""
    commands = StreamCommands(choose)
    requests = [commands.any() for _ in range(1000)]
    with servers() as both:
        both.do(*(("COMMAND", "GETKEYSANDFLAGS", *request) for request, reply in zip(requests, both.theirs.pipeline(requests))
                  if reply.kind != "-" and request[0].startswith("X")))
        both.ask(("COMMAND", "GETKEYS", "XREAD", "COUNT", 1, "x"))


def test_commands_are_described_as_in_redis(servers):
    """Without the notes on keys, which are prose, and a flag that only Redis 8 has."""
    with servers() as both:
        for name in leaves(both.theirs.command("ACL", "CAT", "stream")):
            mine, reference = (leaves(server.command("COMMAND", "INFO", name)) for server in (both.ours, both.theirs))
            assert mine == [word for before, word in zip([b"", *reference], reference) if b"notes" not in (before, word) and word != b"incomplete"]


def test_arguments_have_the_types_and_tokens_of_redis(servers):
    """redis-cli gives its hints by them. kvd has newer options between them, and other blocks."""
    with servers() as both:
        for name in leaves(both.theirs.command("ACL", "CAT", "stream")):
            mine, reference = ([word for before, word in zip(docs, docs[1:]) if before in (b"type", b"token") and word not in (b"block", b"STREAMS")]
                               for docs in (leaves(server.command("COMMAND", "DOCS", name)) for server in (both.ours, both.theirs)))
            left = iter(mine)
            assert all(word in left for word in reference), (name, mine, reference)


def test_the_generator_knows_all_commands(servers):
    commands = StreamCommands(random.Random(1))
    asked = {"|".join(map(str, request[:size])).lower() for request in (commands.any() for _ in range(2000)) for size in (1, 2)}
    with servers() as both:
        mine, reference = ({name.decode() for name in leaves(server.command("ACL", "CAT", "stream"))} for server in (both.ours, both.theirs))
        assert mine - {"xackdel", "xcfgset", "xdelex", "xidmprecord", "xnack"} == reference <= asked | {"xgroup|help", "xinfo|help"}
