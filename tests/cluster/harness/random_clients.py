"""random_clients.py: one round of clients that use a random set of features, step by step, in kvd and in redis-server."""

import contextlib
import hashlib
import itertools
import random
from collections.abc import Callable

import random_commands
from known_differences import (CLIENTS_BELONG_TO_ONE_NODE, FAILOVERS_CLOSE_MONITORS, FAILOVERS_LOSE_MESSAGES, is_drawn, is_monitored,
                               may_drop_cache)
from mirrored_cluster import MirroredCluster, listed, plain
from mirrors import OK, Cache, Mirror, Racing, Side, Silent, Wait, Wrapped, encoded
from random_collections import ALL_KEYS, KEYS, Commands, Request
from random_pops import any_pop
from random_streams import KEYS as STREAMS, StreamCommands
from resp import encode_argument
from two_servers import CALL, short

FEATURES = ("strings", "collections", "streams", "transactions", "watch", "scripts", "functions", "blocking", "pubsub", "events", "tracking",
            "users", "monitor", "reply", "kill", "dumps", "databases", "pipelines", "large", "handovers", "crashes")
CLIENTS = 7
HOT_KEYS = ["a", "b", "l1", "z1"]
CHANNELS = ["news", "news.a", "other"]
EVENT_CHANNELS = ["__keyspace@0__:a", "__keyspace@0__:l1", "__keyevent@0__:del"]
USERS = ["ann", "bob"]
ALL_RIGHTS = ("allkeys", "allchannels", "+@all")
# Who may read a stream may also make its consumers, which Redis 7.0 needs: see random_streams.py.
FEWER_RIGHTS: list[Request] = [("resetkeys",), ("resetkeys", "~[ab]", "~s*"), ("resetkeys", "%R~[^xj]*"), ("-@write",), ("-@blocking",),
                               ("resetchannels",), ("resetchannels", "&news*")]
LIBRARY = "#!lua name=together\nredis.register_function('call', function(_, words) return redis.pcall(unpack(words)) end)"
NOT_IN_SCRIPTS = ("NOSUCH", "SELECT", "SWAPDB", "EVAL", "BL", "BR", "BZ", "XREAD")
NAMES_OF_DATABASES = {"SELECT", "SWAPDB", "MOVE", "DB"}


def sha(script: str) -> str:
    return hashlib.sha1(script.encode()).hexdigest()


def lines_between(monitor: Side, mark: bytes) -> list[tuple[bytes, bool, bytes]]:
    """Those of the client that has sent the marks: the database, whether a script has called it, and the command."""
    lines = (monitor.next_reply().value.split(b" ", 3) for _ in itertools.count())
    client = next(line[2] for line in lines if mark in line[3])
    between = itertools.takewhile(lambda line: mark not in line[3], lines)
    return [(line[1], line[2] != client, line[3]) for line in between if line[2] in (client, b"lua]")]


class Round:
    def __init__(self, choose: random.Random, both: MirroredCluster, features: set[str]) -> None:
        self.choose, self.both, self.features = choose, both, features
        self.collections = Commands(choose, choose.choice(["few", "few", "long" if "large" in features else "integers"]))
        self.streams = StreamCommands(choose, "large" in features, is_for_redis_7_0=True)
        self.numbers = itertools.count(1)
        self.clients: list[Mirror] = []
        self.monitors: dict[str, Mirror] = {}

    def has(self, feature: str, chance: float = 1) -> bool:
        return feature in self.features and self.choose.random() < chance

    def anywhere(self) -> str:
        return self.choose.choice(self.both.addresses())

    def administer(self, *requests: Request) -> None:
        with self.both.visitor(self.anywhere()) as administrator:
            self.both.ask(administrator, *requests)

    # ---- requests ----

    def plain_requests(self) -> list[Request]:
        """So few keys that clients meet."""
        key, number = self.choose.choice(HOT_KEYS[:2]), next(self.numbers)
        return [self.choose.choice([("GET", key), ("MGET", "a", "b"), ("SET", key, number), ("INCR", key), ("DEL", self.choose.choice(HOT_KEYS)),
                                    ("RPUSH", "l1", number), ("LRANGE", "l1", 0, -1), ("ZADD", "z1", number, number), ("ZCARD", "z1")])]

    def large_requests(self) -> list[Request]:
        value = bytes([self.choose.randrange(256)]) * self.choose.choice([20_000, 70_000, 300_000, 1_100_000])
        return [self.choose.choice([("SET", "large", value), ("APPEND", "large", value), ("GET", "large"), ("GETDEL", "large"),
                                    ("RPUSH", "l3", value), ("LPOP", "l3"), ("PUBLISH", "news", value)])]

    def publishing(self) -> list[Request]:
        channel = self.choose.choice(CHANNELS)
        return [self.choose.choice([("PUBLISH", channel, next(self.numbers))] * 3 + [("SPUBLISH", channel, 1), ("PUBSUB", "NUMSUB", *CHANNELS)])]

    def script_requests(self) -> list[Request]:
        script = self.choose.choice([script for script in random_commands.SCRIPTS if "RANDOMKEY" not in script and "'KEYS'" not in script])
        return [("EVAL", script, 2, *self.choose.choices(random_commands.SHORT_KEYS, k=2), self.choose.randint(0, 9))]

    def data_requests(self) -> list[Request]:
        choose = self.choose
        sources: dict[str, tuple[int, Callable[[], list[Request]]]] = {
            "strings": (4, lambda: [random_commands.any_command(choose)]),
            "collections": (5, lambda: [self.collections.any("mixed")]),
            "streams": (5, self.streams.next),
            "blocking": (1, lambda: [choose.choice([any_pop(choose), ("RPUSH", "list", 1, 2), ("ZADD", "sorted", 1.5, "a")])]),
            "databases": (1, lambda: [choose.choice([("SELECT", 0), ("SELECT", 0), ("SELECT", 1), ("MOVE", choose.choice(HOT_KEYS), 1), ("SWAPDB", 0, 1)])]),
            "scripts": (1, self.script_requests), "pubsub": (3, self.publishing), "large": (1, self.large_requests),
        }
        weights, ways = zip((4, self.plain_requests), *(source for feature, source in sources.items() if feature in self.features))
        requests: list[Request] = choose.choices(ways, weights)[0]()
        if all(is_drawn(request, self.features) and ("databases" in self.features or not NAMES_OF_DATABASES & set(request)) for request in requests):
            return requests
        return self.data_requests()

    def wrapped(self, client: Mirror, request: Request) -> Request:
        """Perhaps in a script or a function. As ioredis does, a connection sends a script's text once, and from then on its hash."""
        if request[0].startswith(NOT_IN_SCRIPTS):
            return request
        if self.has("functions", 0.15):
            call = Wrapped(("FCALL", "call", 0, *request))
        elif self.has("scripts", 0.25):
            script = f"{CALL} -- {client.name} {self.choose.randrange(2)}"
            may_use_hash = "CREATECONSUMER" not in request  # Redis 7.0 needs the consumer, even after a SCRIPT FLUSH before EXEC
            is_sent = may_use_hash and script in client.scripts and self.both.redis_probe.command("SCRIPT", "EXISTS", sha(script)) == [1]
            call = Wrapped(("EVALSHA", sha(script), 0, *request) if is_sent else ("EVAL", script, 0, *request))
            client.scripts.append(script)
        else:
            return request
        call.inner = request
        return call

    def stores_to_awaited_key(self, request: Request) -> bool:
        """If that replaces a key of another type, Redis forgets to wake the waiter."""
        words = [encode_argument(word) for word in request]
        return any(word.upper().endswith(b"STORE") for word in words) and \
            any(encode_argument(waiter.wait.key) in words for waiter in self.both.waiters() if waiter.wait)

    def may_wake_in_any_order(self, request: Request) -> bool:
        """After SWAPDB, Redis serves the keys in the order of a hash that each start draws anew. Their events would show it."""
        return "events" in self.features and any(b"SWAPDB" in encode_argument(word) for word in request) and len(self.both.waiters()) > 1

    def requests(self, client: Mirror, most: int = 1) -> list[Request]:
        count = self.choose.randint(1, 12 if self.has("pipelines", 0.5) else most)
        requests = [self.wrapped(client, request) for _ in range(count) for request in self.data_requests()]
        requests = [("PING",) if self.stores_to_awaited_key(request) or self.may_wake_in_any_order(request) else request
                    for request in requests]
        if client.cache and self.choose.random() < 0.4:
            requests.insert(0, ("CLIENT", "CACHING", self.choose.choice(["YES", "NO"])))
        return requests

    # ---- clients ----

    def join(self) -> None:
        choose, client = self.choose, self.both.connect(self.anywhere())
        self.clients.append(client)
        client.protocol = choose.choice([2, 3])
        client.user = choose.choice(USERS) if self.has("users", 0.7) else choose.choice(["default", "app"])
        login = () if client.user == "default" else ("AUTH", client.user, "secret")
        self.both.ask(client, *choose.choice([[("HELLO", client.protocol, *login)], [*[login] * bool(login), ("HELLO", client.protocol)]]))
        if self.has("tracking", 0.5):
            self.track(client)
        if self.features & {"pubsub", "events"} and choose.random() < 0.4:
            self.subscribe(client)

    def track(self, client: Mirror) -> None:
        """Once in the life of a connection: Redis remembers keys beyond CLIENT TRACKING OFF. BCAST of Redis ignores rights."""
        choose = self.choose
        modes = [(), (), ("OPTIN",), ("OPTOUT",), ("BCAST",), ("BCAST", "PREFIX", "a", "PREFIX", "l")]
        options: Request = (*choose.choice(modes[:4] if client.user in USERS else modes), *choose.choice([(), (), ("NOLOOP",)]))
        self.both.settle()
        if client.protocol == 2 or choose.random() < 0.2:
            client.inbox = self.both.connect(self.near(client))
            client.inbox.protocol = choose.choice([2, 3])
            self.both.ask(client.inbox, ("HELLO", client.inbox.protocol), ("SUBSCRIBE", "__redis__:invalidate"))
            options += ("REDIRECT", client.inbox.id)
        self.both.ask(client, ("CLIENT", "TRACKING", "ON", *options))
        client.cache = client.inbox.cache = Cache(options, may_drop_cache(self.features, self.both.place(client.address), client.user in USERS))

    def near(self, client: Mirror) -> str:
        return client.address if CLIENTS_BELONG_TO_ONE_NODE else self.anywhere()

    def finish(self, client: Mirror) -> None:
        """Ends its wait or its transaction."""
        if client.queued is not None:
            self.both.ask(client, ("EXEC",))
        for _ in range(CLIENTS):
            if client.wait:
                self.feed(client)
        assert client.is_idle

    # ---- steps ----

    def ask(self, client: Mirror) -> None:
        self.both.ask(client, *self.requests(client))

    def transact(self, client: Mirror) -> None:
        """A transaction may stay open while others take their steps."""
        end = self.choose.choice([[("EXEC",)]] * 6 + [[], [], [("DISCARD",)]])
        self.both.ask(client, *[("MULTI",)] * (client.queued is None), *self.requests(client, 4), *end)

    def watch(self, client: Mirror) -> None:
        if self.choose.random() < 0.5:
            self.transact(client)
        else:
            self.both.ask(client, self.choose.choice([("WATCH", *self.choose.sample(HOT_KEYS + ALL_KEYS[:4], 2))] * 5 + [("UNWATCH",)]))

    def ask_silently(self, client: Mirror) -> None:
        requests = self.requests(client, 3)
        if self.has("transactions", 0.3):
            requests = [("MULTI",), *requests, ("EXEC",)]
        elif self.choose.random() < 0.5:
            self.both.ask(client, Silent(("CLIENT", "REPLY", "SKIP")), Silent(requests[0]), *requests[1:], ("GET", "a"))
            return
        self.both.ask(client, Silent(("CLIENT", "REPLY", "OFF")), *(Silent(request) for request in requests), ("CLIENT", "REPLY", "ON"))

    def change_scripts(self, client: Mirror) -> None:
        script = f"return {next(self.numbers)}"
        if self.choose.random() < 0.7:
            self.both.ask(client, ("SCRIPT", "LOAD", script), ("EVALSHA", sha(script), 0))
        else:
            self.both.ask(client, ("SCRIPT", "FLUSH"), *(("EVALSHA", sha(old), 0, "PING") for old in client.scripts[-1:]))

    def change_functions(self, client: Mirror) -> None:
        self.both.ask(client, *[("FUNCTION", "DELETE", "together")] * self.choose.randrange(2), ("FCALL", "call", 0, "GET", "a"),
                      ("FCALL_RO", "call", 0, "GET", "a"), ("FUNCTION", "LOAD", *self.choose.choice([(), ("REPLACE",)]), LIBRARY))

    def restore(self, client: Mirror) -> None:
        """What either server has dumped."""
        keys = self.choose.choice([HOT_KEYS, ["large"], STREAMS, *KEYS.values()])
        dump = ("DUMP", self.choose.choice(keys))
        if self.both.ask(client, dump)[0].kind == "$":
            with self.both.visitor(client.address) as visitor:
                side = self.choose.choice([visitor.ours, visitor.theirs])
                payload = side.pipeline([("SELECT", self.database_of(client)), dump])[1].value
            if payload:
                self.both.ask(client, ("RESTORE", self.choose.choice(keys), self.choose.choice([0, 10**7]), payload, "REPLACE"))

    def database_of(self, client: Mirror) -> int:
        return int(listed(self.both.redis_probe)[client.id.theirs]["db"])

    def subscribe(self, client: Mirror) -> None:
        """All nodes catch up first. A follower may send an event a moment late, which looks like the later write of another client."""
        names = {"": CHANNELS * self.has("pubsub") + EVENT_CHANNELS * self.has("events"), "S": CHANNELS * self.has("pubsub"),
                 "P": ["news*", "?ther"] * self.has("pubsub") + ["__key*", "__keyevent@*"] * self.has("events")}
        letter = self.choose.choice([letter for letter in names if names[letter]])
        self.both.settle()
        self.both.ask(client, (letter + self.choose.choice(["SUBSCRIBE", "SUBSCRIBE", "UNSUBSCRIBE"]), *self.choose.choices(names[letter], k=2)))

    def any_wait(self, client: Mirror) -> tuple[list[Request], Wait]:
        """And what must come before. Only one of its keys is ever filled: Redis 7.0 and 7.2 try several in different orders."""
        choose, kind = self.choose, self.choose.choice(["list", "list", "zset", *["group", "stream"] * self.has("streams")])
        key = {"group": "jobs", "stream": f"news{next(self.numbers)}"}.get(kind) or choose.choice(KEYS[kind][:2])
        keys, seconds = choose.choice([(key,), ("never", key)]), choose.choice([0, 3600])
        waits: dict[str, list[Request]] = {
            "list": [("BLPOP", *keys, seconds), ("BRPOP", *keys, seconds), ("BLMOVE", key, "l3", "LEFT", "RIGHT", seconds),
                     ("BLMPOP", seconds, len(keys), *keys, "LEFT", "COUNT", 2)],
            "zset": [("BZPOPMIN", *keys, seconds), ("BZMPOP", seconds, len(keys), *keys, "MAX", "COUNT", 2)],
            "group": [("XREADGROUP", "GROUP", "g", client.name, "COUNT", 1, "BLOCK", seconds * 1000, "STREAMS", key, ">")],
            "stream": [("XREAD", "BLOCK", seconds * 1000, "STREAMS", key, "$")],
        }
        wait = Wait(choose.choice(waits[kind]))
        wait.kind, wait.key = kind, key
        if kind == "group":
            return [("XGROUP", "CREATE", key, "g", "$", "MKSTREAM"), ("XGROUP", "CREATECONSUMER", key, "g", client.name)], wait
        return [("DEL", key)] * choose.randrange(2), wait

    def block(self, client: Mirror) -> None:
        if len(self.both.waiters()) < 3:
            before, wait = self.any_wait(client)
            self.both.ask(client, *before, wait, *[("ECHO", "behind")] * self.has("pipelines", 0.5))

    def feeding(self, waiter: Mirror) -> list[Request]:
        assert waiter.wait
        select, kind, key = ("SELECT", self.database_of(waiter)), waiter.wait.kind, waiter.wait.key
        if kind in ("group", "stream"):
            return [select, ("XADD", key, next(self.numbers), "job", 1)]
        return [select, ("DEL", key), ("RPUSH", key, "job") if kind == "list" else ("ZADD", key, 1, "job")]

    def feed(self, waiter: Mirror) -> None:
        with self.both.visitor(self.anywhere()) as producer:
            select, *requests = self.feeding(waiter)
            requests = [self.wrapped(producer, request) for request in requests]
            self.both.ask(producer, select, *([("MULTI",), *requests, ("EXEC",)] if self.has("transactions", 0.3) else requests))

    def wake(self, waiter: Mirror) -> None:
        if self.choose.random() < 0.8:
            self.feed(waiter)
        else:
            with self.both.visitor(self.near(waiter)) as visitor:
                self.both.ask(visitor, ("CLIENT", "UNBLOCK", waiter.id, *self.choose.choice([(), ("ERROR",)])))

    def kill(self, victim: Mirror) -> None:
        self.both.settle()
        with self.both.visitor(self.near(victim)) as visitor:
            self.both.send(visitor, ("CLIENT", "KILL", "ID", victim.id))
        self.both.expect_closed()

    def change_rights(self, client: Mirror) -> None:
        """What the user may no longer get is sent right behind the change."""
        choose, both = self.choose, self.both
        users = [one for one in self.clients if one.user == client.user]
        rules: Request | None = choose.choice([None, None, None, ALL_RIGHTS, *FEWER_RIGHTS, *FEWER_RIGHTS[:1] * 4 * bool(client.wait)])
        # The job must reach this waiter. And a transaction that has lost a right fails in both servers, but Redis 7.0 runs a part of it.
        for one in self.clients:
            if (one in users and one.queued is not None) or (one.wait and one is not client):
                self.finish(one)
        both.settle()
        behind: list[Request] = [*(Racing(("PUBLISH", channel, "too late")) for channel in CHANNELS), ("SET", "a", 0)]
        asks_again = rules is not None and self.is_refused(client, rules)
        # A waiter that only loses a channel may take its job before it is closed, like any worker that loses its connection.
        if client.wait and (rules is None or asks_again or not client.subscriptions):
            behind += self.feeding(client)
        with both.visitor(self.anywhere()) as administrator:
            if asks_again:  # as Redis does since 7.2 when the waiter is woken
                both.redis_probe.command("CLIENT", "UNBLOCK", client.id.theirs)
                for _ in client.unanswered:
                    client.theirs.next_reply()
            change: Request = ("ACL", "DELUSER", client.user) if rules is None else ("ACL", "SETUSER", client.user, *ALL_RIGHTS, *rules)
            with both.lagging(client) if client.subscriptions and not client.wait else contextlib.nullcontext():
                both.send(administrator, change, *behind)
            if asks_again:
                client.theirs.send_raw(encoded(list(client.unanswered), 1))
            both.expect_closed()
            both.collect_woken()
            if rules is None:
                both.ask(administrator, ("ACL", "SETUSER", client.user, "on", ">secret", *ALL_RIGHTS))

    def is_refused(self, client: Mirror, rules: Request) -> bool:
        """Whether it waits with a command that these rules forbid."""
        probe = self.both.redis_probe
        probe.command("ACL", "SETUSER", "trial", "reset", *ALL_RIGHTS, *rules)
        return client.wait is not None and probe.command("ACL", "DRYRUN", "trial", *client.wait) != "OK"

    def monitor(self, client: Mirror) -> None:
        """What a monitor shows of a few requests, without times and addresses."""
        address = self.near(client)
        if address not in self.monitors:
            self.monitors[address] = self.both.connect(address)
            assert self.both.ask(self.monitors[address], ("MONITOR",)) == [OK]
            self.both.mirrors.remove(self.monitors[address])
        requests, mark = self.requests(client, 3)[:3], ("ECHO", "mark %d" % next(self.numbers))
        transaction: list[Request] = [("MULTI",), *requests, ("EXEC",)]
        for some in [transaction] if self.has("transactions", 0.3) else [[request] for request in requests]:
            marked: list[Request] = [mark, *some, mark]
            replies = [self.both.ask(client, request)[0] for request in marked]
            mine, reference = (lines_between(side, mark[1].encode()) for side in (self.monitors[address].ours, self.monitors[address].theirs))
            assert mine == reference or not is_monitored(some, replies[-2]), f"the monitor of {client.name}\nkvd   {short(mine)}\nredis {short(reference)}"

    def has_lost_its_key(self, client: Mirror) -> bool:
        """Its key has another type now, or a stream without its consumer. So it shows that the command is sent again."""
        if not client.wait:
            return False
        kind, key = client.wait.kind, client.wait.key
        _, found, consumers, _ = self.both.redis_probe.pipeline([("SELECT", self.database_of(client)), ("TYPE", key),
                                                                 ("XINFO", "CONSUMERS", key, "g"), ("SELECT", 0)])
        return client.name not in str(consumers) if kind == "group" else found not in ("none", kind)

    def prepare_gateways(self) -> list[Mirror]:
        """For a failover, which a slow handover causes too. Returns their clients."""
        both = self.both
        for address in list(self.monitors):
            if both.place(address) == "gateway" and FAILOVERS_CLOSE_MONITORS:
                self.monitors.pop(address).close()
        clients = [client for client in self.clients if both.place(client.address) == "gateway"]
        for client in clients:  # a waiter queues up again: another worker may get the next job, and none is lost
            shares_key = client.wait and any(one.wait and one.wait.key == client.wait.key for one in both.waiters() if one is not client)
            if shares_key or self.has_lost_its_key(client) or (client.subscriptions and FAILOVERS_LOSE_MESSAGES):
                self.finish(client)
        both.settle()
        return clients

    def hand_over(self, _: Mirror) -> None:
        self.prepare_gateways()
        self.both.hand_over(self.choose.choice([node for node in self.both.cluster.nodes if node is not self.both.leader]))

    def crash(self, _: Mirror) -> None:
        """Clients of gateways go on at once, without waiting for the election."""
        both, clients = self.both, self.prepare_gateways()
        both.hand_over(self.choose.choice(both.homes))
        if plain(both.leader) in self.monitors:
            self.monitors.pop(plain(both.leader)).close()
        for client in self.clients:
            if client.address == plain(both.leader):
                both.disconnect(client)
        is_quiet = both.waiters() or (FAILOVERS_LOSE_MESSAGES and any(client.subscriptions for client in clients))
        with both.leader_killed(self.choose.choice(both.cluster.nodes)):
            for client in clients:
                if client.takes_commands and not is_quiet:
                    self.ask(client)

    # ---- the round ----

    def step(self) -> None:
        self.clients = [client for client in self.clients if client in self.both.mirrors]
        while len(self.clients) < CLIENTS:
            self.join()
        everybody = self.clients
        able = [client for client in everybody if client.takes_commands]
        free = [client for client in able if client.is_idle]
        users = [client for client in everybody if client.user in USERS]
        steps: list[tuple[str, float, Callable[[Mirror], None], list[Mirror]]] = [  # feature, weight, step, who can take it
            ("", 30, self.ask, able), ("", 1.5, self.both.disconnect, everybody), ("", 6, self.transact, [one for one in able if one not in free]),
            ("transactions", 10, self.transact, able), ("watch", 8, self.watch, able), ("reply", 3, self.ask_silently, free),
            ("scripts", 0.5, self.change_scripts, free), ("functions", 1, self.change_functions, free), ("dumps", 3, self.restore, free),
            ("blocking", 6, self.block, free), ("blocking", 3, self.wake, self.both.waiters()), ("kill", 1, self.kill, everybody),
            *((feature, 2, self.subscribe, [one for one in everybody if one.is_idle]) for feature in ("pubsub", "events")),
            ("users", 1, self.change_rights, users), ("users", 3, self.change_rights, [one for one in users if one.wait or one.subscriptions]),
            ("monitor", 3, self.monitor, free), ("handovers", 1.5, self.hand_over, everybody), ("crashes", 0.7, self.crash, everybody),
        ]
        steps = [step for step in steps if step[3] and step[0] in {"", *self.features}]
        _, _, step, clients = self.choose.choices(steps, [step[1] for step in steps])[0]
        self.both.tally[step.__name__] += 1
        step(self.choose.choice(clients))
        if self.choose.random() < 0.2:
            self.both.settle()

    def play(self, steps: int) -> None:
        self.administer(("FLUSHALL",), ("SCRIPT", "FLUSH"), ("FUNCTION", "LOAD", "REPLACE", LIBRARY),
                        ("CONFIG", "SET", "notify-keyspace-events", "KEAn" if "events" in self.features else ""),
                        *(("ACL", "SETUSER", user, "reset", "on", ">secret", *ALL_RIGHTS) for user in ("app", *USERS)))
        try:
            for _ in range(steps):
                self.step()
            clients = [client for client in self.clients if client in self.both.mirrors]
            for client in clients:
                self.finish(client)
            for client in clients:
                self.both.disconnect(client)
            self.both.compare_data(self.anywhere())
        finally:
            for monitor in self.monitors.values():
                monitor.close()
