"""mirrors.py: a client with one connection to kvd and one to redis-server. Both are sent the same, and must get the same.

Redis is read first. It tells how much kvd owes, so nothing here waits for a time to pass.
"""

import select
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from typing import Any, NamedTuple

import known_differences
from kvd_cluster import PATIENCE
from random_collections import Request
from resp import ConnectionLost, ReplyTimeout, encode_argument, encode_command
from two_servers import Typed, TypedConnection, compare_replies, short

SECONDS_MAX = 60 * PATIENCE
OK, QUEUED = Typed("+", b"OK"), Typed("+", b"QUEUED")
PUSHES = (b"message", b"pmessage", b"smessage", b"invalidate")  # no value of the tests is one of these


class Id(NamedTuple):
    """Of a client. In a request, each server gets its own."""
    ours: int
    theirs: int


class Silent(tuple[Any, ...]):
    """A request that has no reply, because of CLIENT REPLY."""


class Racing(tuple[Any, ...]):
    """A PUBLISH that may count a subscriber who is just being closed. Redis too counts subscribers that never read the message."""


class Wait(tuple[Any, ...]):
    """A request that blocks until its key is filled."""
    kind: str
    key: str


class Wrapped(tuple[Any, ...]):
    """A script or function that answers what its `inner` request does."""
    inner: Request


def encoded(requests: list[Request], side: int) -> bytes:
    return b"".join(encode_command(*(word[side] if isinstance(word, Id) else word for word in request)) for request in requests)


def is_push(frame: Typed) -> bool:
    return frame.kind in "*>" and bool(frame.value) and frame.value[0].value in PUSHES


def is_invalidation(push: Typed) -> bool:
    return push.value[0].value == b"invalidate" or push.value[1].value == b"__redis__:invalidate"


class Side(TypedConnection):
    """One of the two connections. It sorts what comes into replies, messages and invalidated keys (None: all keys)."""

    def __init__(self, address: str) -> None:
        super().__init__(address, SECONDS_MAX)
        self.replies: deque[Typed] = deque()
        self.messages: list[Typed] = []
        self.invalidated: Counter[bytes | None] = Counter()

    def keep(self, frame: Typed) -> None:
        if not is_push(frame):
            self.replies.append(frame)
        elif is_invalidation(frame):
            keys = frame.value[-1].value
            self.invalidated.update([None] if keys is None else [key.value for key in keys])
        else:
            self.messages.append(frame)

    def receive(self) -> None:
        self.keep(TypedConnection._parse(self, self._deadline(None)))

    def has_reply(self) -> bool:
        while not self.replies and (self._buffer or select.select([self.socket], [], [], 0)[0]):
            self.receive()
        return bool(self.replies)

    def next_reply(self) -> Typed:
        while not self.replies:
            self.receive()
        return self.replies.popleft()

    def take_lines(self) -> defaultdict[Any, list[Typed]]:
        lines = defaultdict(list)
        for message in self.messages:
            lines[known_differences.line_of(message)].append(message)
        self.messages.clear()
        return lines

    def receive_until(self, has_come: Callable[[], bool]) -> None:
        """What has not come in time is left for the comparison to name."""
        try:
            while not has_come():
                self.receive()
        except ReplyTimeout:
            pass

    def receive_until_closed(self) -> None:
        try:
            while True:
                self.receive()
        except ConnectionLost:
            self.close()


class RedisSide(Side):
    def _parse(self, deadline: float) -> Typed:
        """A part of a reply. Redis 7.0 puts the pushes that a command causes into the middle of its reply."""
        while (part := super()._parse(deadline)).kind == ">":
            self.keep(part)
        return part


class Cache:
    """What a client with CLIENT TRACKING was told. kvd must invalidate each key as often as Redis.

    It may also invalidate the keys in `loose` more often, and all keys if it `may_forget`. That costs a cache one more read, and
    Redis does the same when its table is full. Such a key is no longer tracked, so that invalidation stands for the next one of Redis.
    """

    def __init__(self, options: Request = (), may_forget: bool = False) -> None:
        self.is_broadcast, self.is_noloop = "BCAST" in options, "NOLOOP" in options
        self.own: set[bytes] = set()  # only Redis may name them
        self.named: set[bytes] = set()  # all words that its client has sent
        self.loose: set[bytes] = set()
        self.may_forget = may_forget

    def compare(self, ours: Side, theirs: Side) -> None:
        mine, reference = ours.invalidated, theirs.invalidated
        if self.is_broadcast:  # each server names a key once for as many changes as it likes
            self.loose |= {key for key in reference if key is not None}
            reference = Counter({key: count if key is None else 1 for key, count in reference.items() if key not in self.own})
        ours.receive_until(lambda: mine[None] > reference[None] or not reference - mine)
        if mine[None] > reference[None]:
            assert self.may_forget, "kvd has invalidated all keys"
            self.loose |= self.named
            ours.invalidated = Counter(self.named)
        else:
            assert not reference - mine, f"kvd has not invalidated {short(reference - mine)}"
            ours.invalidated = mine - reference
            if self.may_forget:  # a gateway that loses its node names the keys that were read
                self.loose |= self.named & set(ours.invalidated)
            assert set(ours.invalidated) <= self.loose, f"only kvd has invalidated {short(set(ours.invalidated) - self.loose)}"
        if self.is_broadcast:
            ours.invalidated.clear()
        theirs.invalidated.clear()


class Mirror:
    def __init__(self, name: str, ours: str, theirs: str) -> None:
        self.name, self.address = name, ours
        self.ours, self.theirs = Side(ours), RedisSide(theirs)
        self.id = Id(*(int(side.command("CLIENT", "ID").value) for side in (self.ours, self.theirs)))
        self.protocol, self.user = 2, "default"
        self.unanswered: deque[Request] = deque()
        self.queued: list[Request] | None = None  # since MULTI
        self.subscriptions: set[tuple[bytes, bytes]] = set()
        self.scripts: list[str] = []  # that it has sent
        self.cache: Cache | None = None
        self.inbox = self  # gets its invalidations

    @property
    def wait(self) -> Wait | None:
        first = self.unanswered[0] if self.unanswered else None
        return first if isinstance(first, Wait) else None

    @property
    def is_idle(self) -> bool:
        return not self.unanswered and self.queued is None

    @property
    def takes_commands(self) -> bool:
        return not self.unanswered and (self.protocol == 3 or not self.subscriptions)

    def close(self) -> None:
        self.ours.close()
        self.theirs.close()

    def send(self, requests: list[Request]) -> None:
        self.ours.send_raw(encoded(requests, 0))
        # Redis 7.0 closes the clients of a deleted user after the pipeline. Until then it gives them jobs, which are lost.
        alone = int(bool(requests) and requests[0][:2] == ("ACL", "DELUSER"))
        self.theirs.send_raw(encoded(requests[:alone], 1))
        self.theirs.receive_until(lambda: len(self.theirs.replies) >= alone)
        self.theirs.send_raw(encoded(requests[alone:], 1))
        self.unanswered += [request for request in requests if not isinstance(request, Silent)]
        if self.cache:
            for request in requests:
                words = set(map(encode_argument, request))
                self.cache.named |= words
                # kvd tracks what a script reads, as Redis 7.4 does. And NOLOOP does not cover a pop that has waited.
                if request[0].startswith(("EVAL", "FCALL")) or isinstance(request, Wait):
                    self.cache.loose |= words
                # With BCAST, Redis 7.0 ignores NOLOOP for the writes of scripts. kvd does what the client has asked for.
                if request[0].startswith(("EVAL", "FCALL")) and self.cache.is_broadcast and self.cache.is_noloop:
                    self.cache.own |= words

    def collect(self, is_blocked_in_redis: Callable[["Mirror"], bool]) -> list[Typed]:
        """Compares the replies, up to a request that blocks. Returns those of Redis."""
        replies: list[Typed] = []
        while self.unanswered:
            while self.wait and not self.theirs.has_reply():
                if is_blocked_in_redis(self):
                    return replies
            request = self.unanswered.popleft()
            replies.append(self.compare_next(request))
            if request[0].endswith("SUBSCRIBE") and replies[-1].kind != "-":
                replies += [self.compare_next(request) for _ in request[2:]]
        return replies

    def compare_next(self, request: Request) -> Typed:
        reference = self.theirs.next_reply()
        try:
            mine = self.ours.next_reply()
        except (ConnectionLost, ReplyTimeout) as error:
            raise AssertionError(f"{self.name}: {short(request)}\nkvd   {error}\nredis {short(reference)}") from None
        if request == ("EXEC",) and mine.kind == reference.kind == "*" and mine.value and reference.value:
            for three in zip(self.queued or [], mine.value, reference.value, strict=True):
                self.compare(*three)
        elif reference == QUEUED:
            assert mine == QUEUED, f"{self.name}: {short(request)}\nkvd   {short(mine)}\nredis QUEUED"
        else:
            self.compare(request, mine, reference)
        self.follow(request, reference)
        return reference

    def compare(self, request: Request, mine: Typed, reference: Typed) -> None:
        if request[0] == "HELLO" and reference.kind != "-":  # it has the server's name and version
            mine, reference = (Typed(reply.kind, reply.value[4:6]) for reply in (mine, reference))
        if isinstance(request, Racing) and mine.kind == reference.kind == ":":
            mine = Typed(":", b"%d" % min(int(mine.value), int(reference.value)))
        if known_differences.are_both_refusals(mine, reference):
            return
        inner = request.inner if isinstance(request, Wrapped) else request
        try:
            compare_replies(inner, known_differences.comparable(inner, mine), known_differences.comparable(inner, reference))
        except AssertionError as error:
            raise AssertionError(f"{self.name}: {error}") from None

    def follow(self, request: Request, reply: Typed) -> None:
        """Keeps the state of the connection."""
        if reply == QUEUED and self.queued is not None:
            self.queued.append(request)
        elif request == ("MULTI",) and reply == OK:
            self.queued = []
        elif request in (("EXEC",), ("DISCARD",)):
            self.queued = None
        elif request[0].endswith("SUBSCRIBE") and reply.kind != "-":
            kind, channel = (part.value for part in reply.value[:2])
            change = self.subscriptions.discard if b"unsub" in kind else self.subscriptions.add
            change((kind.replace(b"unsub", b"sub"), channel))

    def compare_pushes(self) -> None:
        """Redis has sent all of them."""
        self.ours.receive_until(lambda: len(self.ours.messages) >= len(self.theirs.messages))
        mine, reference = self.ours.take_lines(), self.theirs.take_lines()
        for line in sorted({*mine, *reference}):
            at = next((i for i, pair in enumerate(zip(mine[line], reference[line])) if pair[0] != pair[1]), min(len(mine[line]), len(reference[line])))
            assert mine[line] == reference[line], f"{self.name}: message {at}\nkvd   {short(mine[line][at:])}\nredis {short(reference[line][at:])}"
        try:
            (self.cache or Cache()).compare(self.ours, self.theirs)
        except AssertionError as error:
            raise AssertionError(f"{self.name}: {error}") from None
        assert not self.ours.replies, f"{self.name}: only kvd has sent {short(self.ours.replies)}"
