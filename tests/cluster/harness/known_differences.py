"""known_differences.py: where test_together_against_redis.py lets kvd differ from redis-server 7.0, and why.

All else must be equal, with its RESP types. two_servers.py and stream_replies.py add what holds for the replies of single commands.
Where only the order of steps avoids a harmless difference, random_clients.py gives the reason. mirrors.py has those for caches.
"""

import re

import random_commands
import stream_replies
from random_collections import Request
from two_servers import DRAWS, Typed

# ---- faults of kvd ------------------------------------------------------------------------------------
# An application can notice these. The draw avoids each while it is True.

CLIENTS_BELONG_TO_ONE_NODE = True  # CLIENT KILL, CLIENT UNBLOCK, REDIRECT and MONITOR do not reach the clients of other nodes
FAILOVERS_CLOSE_MONITORS = True  # behind a gateway
FAILOVERS_LOSE_MESSAGES = True  # for subscribers behind a gateway
SMALL_SCANS_COME_IN_PARTS = True

# These are never drawn:
# - CONFIG SET and CLIENT LIST, which apply to one node.
# - A new password, which a gateway needs at its next failover.
# - CLIENT REPLY inside a transaction, which has other replies.
# - A read that is sent before the write of another connection is answered, and may pass it.
# - The pattern *, which also gets the events of Sentinel behind a gateway.
# And an invalidation may come after the reply to a later request, so their order is not compared.

# ---- requests that are not drawn ----------------------------------------------------------------------

SOUND_XREAD = r"XREAD(GROUP GROUP \S* \S*)?( COUNT -?\d+| NOACK)* STREAMS( \S+ \S+)+"


def swaps_databases(features: set[str]) -> bool:
    return "databases" in features and "watch" not in features


def is_drawn(request: Request, features: set[str]) -> bool:
    name = request[0]
    if name in DRAWS or name in ("RANDOMKEY", "INFO"):  # two servers of Redis answer these differently too
        return False
    if name == "EXPIRE" and {"GT", "LT"} & set(request[3:]):  # the answer can depend on the millisecond
        return False
    if name.endswith("SCAN") and SMALL_SCANS_COME_IN_PARTS:
        return False
    if random_commands.model(request) != request:  # Redis 7.0 lacks the command
        return False
    # Redis finds keys in some malformed requests, and says NOPERM where kvd names the mistake. Neither runs them.
    if "users" in features and name.startswith("XREAD") and not re.fullmatch(SOUND_XREAD, " ".join(map(str, request))):
        return False
    # For WATCH, kvd counts SWAPDB as a change of absent keys too, and BITFIELD as a change if it makes a key and then overflows. That
    # costs a client one more try, which it must expect at any time.
    if "SWAPDB" in str(request[:2]) and not swaps_databases(features):
        return False
    return not (name == "BITFIELD" and "FAIL" in request and "watch" in features)


# ---- replies ------------------------------------------------------------------------------------------

def comparable(request: Request, reply: Typed) -> Typed:
    name = request[0]
    if reply.kind == "-" and name.startswith("EVAL"):  # the rest names the line of the script
        return Typed("-", reply.value.split()[0])
    if reply.kind == "-" and name == "XREADGROUP" and reply.value.startswith((b"UNBLOCKED the", b"NOGROUP", b"WRONGTYPE")):
        return Typed("-", b"NOGROUP") if "BLOCK" in request else reply  # kvd has the error of Redis 7.2 for a stream that went away
    if reply.kind == ":" and name in ("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME") and int(reply.value) > 0:  # time passes
        return Typed(":", stream_replies.Time(int(reply.value) * (1 if name[0] == "P" else 1000)))
    if reply.kind == "$" and name == "DUMP":  # the bytes have a meaning only for RESTORE, which is compared
        return Typed("$", reply.value is None)
    return stream_replies.comparable(request, reply, stream_replies.OWN_FIELDS | stream_replies.NOT_IN_REDIS_7_0)


def are_both_refusals(mine: Typed, reference: Typed) -> bool:
    """A script's call that is both malformed and forbidden gets either error. Nobody can rely on a call that never works."""
    forbidden = b"ERR The user executing"
    return mine.kind == reference.kind == "-" and reference.value.startswith(forbidden) and mine.value.startswith(b"ERR") and \
        not mine.value.startswith(forbidden)


def is_monitored(requests: list[Request], reply: Typed) -> bool:
    """MONITOR shows what has run. Redis leaves out some requests that it refuses, and kvd some more. A follower shows the calls of a script
    up to a limit, and then says that there were more."""
    if any(request[0].startswith(("EVAL", "FCALL")) for request in requests) and len(str(requests)) > 20_000:
        return False
    return all(part.kind != "-" for part in [reply, *(reply.value if reply.kind == "*" and reply.value else [])])


# ---- pushed messages ----------------------------------------------------------------------------------

def may_drop_cache(features: set[str], place: str, has_changing_rights: bool) -> bool:
    """kvd invalidates all keys where Redis leaves a cache stale (SWAPDB) or names keys that its user may not read. A gateway does so when its
    node has no leader. The application reads these keys once more."""
    return swaps_databases(features) or has_changing_rights or (place == "gateway" and bool(features & {"handovers", "crashes"}))


def line_of(message: Typed) -> tuple[bool, bytes, bytes]:
    """Messages are in order within their line. Redis has no order between the patterns that match a message. And an event and a
    published message come from two connections, or the message is sent after the event's write in both servers."""
    kind, channel = message.value[0].value, message.value[-2].value
    return channel.startswith(b"__key"), kind, message.value[1].value if kind == b"pmessage" else b""
