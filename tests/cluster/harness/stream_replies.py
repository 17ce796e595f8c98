"""stream_replies.py: the replies to stream commands, without what may differ between kvd and redis-server."""

import re
from typing import Any

from random_collections import Request
from random_streams import AGE_MS
from two_servers import Typed

OWN_FIELDS = {b"lag", b"radix-tree-keys", b"radix-tree-nodes"}
NOT_IN_REDIS_7_0 = {b"inactive", b"active-time"}
TIMES = {b"idle", b"inactive", b"seen-time", b"active-time"}


class Time(int):
    """Milliseconds, equal to those that are near. -1 is "never"."""

    def __eq__(self, other: Any) -> bool:
        return bool((self < 0) == (other < 0) and abs(self - other) < AGE_MS // 100)


def with_times(pendings: Typed) -> Typed:
    return Typed(pendings.kind, [Typed(one.kind, [*one.value[:-2], Typed(one.value[-2].kind, Time(one.value[-2].value)), one.value[-1]])
                                 for one in pendings.value])


def described(reply: Typed, left_out: set[bytes]) -> Typed:
    """Of XINFO: a map, or a list of maps."""
    if not reply.value or reply.value[0].kind != "$":
        return Typed(reply.kind, [described(part, left_out) for part in reply.value])
    parts: list[Typed] = []
    for name, value in zip(reply.value[::2], reply.value[1::2]):
        if name.value in TIMES:
            value = Typed(value.kind, Time(value.value))
        elif value.kind == "*" and name.value in (b"groups", b"consumers", b"pending"):
            value = with_times(value) if name.value == b"pending" else described(value, left_out)
        parts += [] if name.value in left_out else [name, value]
    return Typed(reply.kind, parts)


def comparable(request: Request, reply: Typed, left_out: set[bytes]) -> Typed:
    """`left_out`: fields of XINFO."""
    if reply.kind == "-":
        return Typed("-", re.sub(rb"(?<=Unbalanced).*", b"", reply.value))  # each version has other words
    if request[0] == "XINFO":
        return described(reply, left_out)
    if request[0] == "MEMORY":
        return Typed(reply.kind, reply.value and int(reply.value) > 0)
    return with_times(reply) if request[0] == "XPENDING" and len(request) > 3 else reply
