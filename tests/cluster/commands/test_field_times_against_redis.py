"""Hash fields that expire get the same replies from kvd and from Redis 8, which KVD_TEST_NEWER_REDIS names.

Moments are compared exactly. What depends on when a server got a command may differ by SLACK_S.
"""

import itertools
import os
import random
import time

import pytest

from kvd_cluster import wait_until
from random_collections import KEYS, Commands, spoiled
from seeds import seeded_random
from two_servers import DRAWS, TwoServers, ask_in_any_way, leaves, outline, pairs_of_servers

LONG = int(os.environ.get("KVD_TEST_LONG", 0))
NEWER = os.environ.get("KVD_TEST_NEWER_REDIS")
pytestmark = [pytest.mark.seconds(240 + 60 * LONG), pytest.mark.skipif(not NEWER, reason="needs Redis 8: make newer-redis")]

SLACK_S = 100
FAR_S = 4102444800  # the year 2100: durations end before it, and moments lie behind it
LAST_MS = 2**46 - 1
TELLERS = {"HTTL": 1, "HPTTL": 1000, "HEXPIRETIME": 1, "HPEXPIRETIME": 1000}  # and their units in a second
SETTERS = {"EX": "HEXPIRE", "PX": "HPEXPIRE", "EXAT": "HEXPIREAT", "PXAT": "HPEXPIREAT"}


def has_option_behind_fields(words):
    """kvd reads these as Redis 8.4 does. Redis 8.0, with which it is compared here, takes them for further fields."""
    words = [word.upper() for word in words]
    options = {*SETTERS, "NX", "XX", "GT", "LT", "FNX", "FXX", "PERSIST", "KEEPTTL"}
    step = 2 if words[0] == "HSETEX" else 1
    return any(word == "FIELDS" and count.isascii() and count.isdigit() and options & set(words[at + 2 + step * int(count):][:1])
               for at, (word, count) in enumerate(zip(words, words[1:])))


class WithTimes(TwoServers):
    def compare(self, request, mine, reference):
        if request[0] in TELLERS and mine.kind == "*" and outline(mine) == outline(reference):
            unit = TELLERS[request[0]]
            for ours, theirs in zip(map(int, leaves(mine)), map(int, leaves(reference))):
                is_exact = theirs < 0 or (request[0].endswith("TIME") and theirs >= FAR_S * unit)
                assert abs(ours - theirs) <= (0 if is_exact else SLACK_S * unit), (request, mine, reference)
        else:
            super().compare(request, mine, reference)

    def compare_times(self):
        self.compare_keys()
        for key in leaves(self.theirs.command("SCAN", 0, "COUNT", 100000, "TYPE", "hash").value[1]):
            fields = leaves(self.theirs.command("HKEYS", key))
            self.do(("HPEXPIRETIME", key, "FIELDS", len(fields), *fields), ("HLEN", key))


@pytest.fixture(scope="module")
def servers():
    yield from pairs_of_servers(WithTimes, NEWER)


@pytest.fixture
def choose():
    return seeded_random()


class TimeCommands(Commands):
    def __init__(self, choose, kind):
        super().__init__(choose, kind)
        # No two durations are near each other: GT and LT would depend on milliseconds.
        self.durations = itertools.cycle(choose.sample(range(10 * SLACK_S, 10**9, 10 * SLACK_S), 5000))

    def time(self, form):
        if self.choose.random() < 0.15:
            return self.choose.choice([0, 0, -1, 2**48, 2**63 - 1, *([1, 1000] if form.endswith("AT") else [])])
        return {"EX": next(self.durations), "PX": next(self.durations) * 1000, "EXAT": FAR_S + self.choose.randrange(3),
                "PXAT": self.choose.choice([FAR_S * 1000 + late for late in (0, 1, 999, 1000, 1500)] + [LAST_MS])}[form]

    def for_times(self):
        one_of, key, names = self.choose.choice, self.key("hash"), self.elements()
        form = one_of(list(SETTERS))
        moment, fields = self.time(form), ("FIELDS", len(names), *names)
        pairs = ("fields", len(names), *(word for name in names for word in (name, self.element())))
        options = [self.maybe(one_of(["FNX", "fxx"])), one_of([(), ("KEEPTTL",), (form, moment), (form, moment)])]
        self.choose.shuffle(options)
        return one_of([
            *[(SETTERS[form], key, moment, *self.maybe(one_of(["NX", "XX", "gt", "LT"])), *fields)] * 4,
            *[(one_of(list(TELLERS)), key, *fields)] * 2, ("HPERSIST", key, *fields), ("HGETDEL", key, *fields),
            *[("HGETEX", key, *one_of([(), ("persist",), (form, moment), (form, moment)]), *fields)] * 2,
            *[("HSETEX", key, *options[0], *options[1], *pairs)] * 3,
        ])

    def wrong(self):
        """Without a duration that would end while the test runs."""
        while True:
            request = spoiled(self.choose, self.for_times())
            words = [word.decode("latin-1") if isinstance(word, bytes) else str(word) for word in request]
            durations = [words[i + 1] for i, word in enumerate(words[:-1]) if word in ("EX", "PX")]
            durations += words[2:3] if request[0] in ("HEXPIRE", "HPEXPIRE") else []
            if not any(word.isdigit() and 0 < int(word) < 10 * SLACK_S for word in durations) and not has_option_behind_fields(words):
                return request

    def mixed(self):
        way = self.choose.random()
        request = self.any("hash") if way < 0.35 else self.wrong() if way < 0.5 else self.for_times()
        return self.mixed() if request[0] == "HSCAN" and request[2:3] != (0,) else request  # Redis 8 takes more for a cursor


@pytest.mark.parametrize("kind", ["few", "integers", "many", "long"])
def test_random_commands(servers, choose, kind):
    for number in range(4 * max(LONG, 1)):
        with servers(2 + number % 2, choose.randrange(2)) as both:
            commands = TimeCommands(choose, kind)
            for _ in range(20):
                ask_in_any_way(choose, both, [request for request in (commands.mixed() for _ in range(25)) if request[0] not in DRAWS])
                both.compare_times()
            for key in KEYS["hash"]:
                both.exchange(key)
            for _ in range(10):
                both.ask_once(commands.for_times())
            both.compare_times()


@pytest.mark.parametrize("kind", ["few", "many", "long"])
def test_the_same_is_left_when_times_have_come(servers, choose, kind):
    """Redis counts a field until it has removed it, so the test waits for that."""
    with servers(3, 1) as both:
        commands, left = TimeCommands(choose, kind), {}
        for key, share in (("h1", choose.random()), ("h2", 1)):
            names = list({*commands.elements(), *commands.elements()})
            going = [name for name in names if choose.random() < share] or names[:1]
            left[key] = len(names) - len(going)
            both.do(("HSETEX", key, "EXAT", FAR_S, "FIELDS", len(names), *(word for name in names for word in (name, 1))),
                    ("HPEXPIRE", key, 200, "FIELDS", len(going), *going))
        time.sleep(0.3)
        wait_until(lambda: all(int(both.theirs.command("HLEN", key).value) == count for key, count in left.items()), 10, "Redis")
        both.compare_times()
        both.ask(*(commands.for_times() for _ in range(50)))
        both.compare_times()


def test_commands_name_their_keys_as_in_redis(servers, choose):
    commands = TimeCommands(choose, "few")
    with servers() as both:
        both.do(*(("COMMAND", "GETKEYSANDFLAGS", *commands.for_times()) for _ in range(300)))


def test_the_generator_knows_all_commands_for_hashes(servers):
    commands = TimeCommands(random.Random(1), "few")
    with servers() as both:
        mine, reference = ({name.decode().upper() for name in leaves(server.command("ACL", "CAT", "hash"))}
                           for server in (both.ours, both.theirs))
        assert mine == reference <= {commands.mixed()[0] for _ in range(5000)}
