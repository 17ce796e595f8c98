"""A request with several faults gets the error that redis-server finds first: each command, with each argument wrong, on each type of key."""

import itertools

import pytest

from command_examples import examples
from kvd_cluster import Cluster
from redis_reference import LONGER_THAN_IN_REDIS_7_0, RedisReference
from resp import Connection, ErrorReply

SETUPS = ["EXISTS k", "SET k 1", "SET k text", "RPUSH k a", "SADD k a", "ZADD k 1 a", "HSET k f v", "XGROUP CREATE k g 0 MKSTREAM"]
WORDS = ["x", "", "0", "-1", "1.5", "nan", "inf", "9223372036854775808"]
WITH_OPTIONS = """
    SET k v GET EX 100; GETEX k PX 100000; EXPIRE k 100 NX; COPY k k DB 1; BITCOUNT k 0 1 BIT; BITPOS k 1 0 1 BYTE; LCS k k IDX MINMATCHLEN 1;
    BITFIELD k OVERFLOW SAT INCRBY u8 0 1; LPOP k 1; LPOS k a RANK 1 COUNT 1 MAXLEN 1; LMPOP 1 k LEFT COUNT 1; SORT k LIMIT 0 1 ALPHA;
    SPOP k 1; SRANDMEMBER k 1; SINTERCARD 1 k LIMIT 1; SSCAN k 0 COUNT 1; HSCAN k 0 COUNT 1; ZSCAN k 0 COUNT 1; HRANDFIELD k 1 WITHVALUES;
    ZADD k GT INCR 1 a; ZPOPMIN k 1; ZRANDMEMBER k 1 WITHSCORES; ZRANGE k 0 1 BYSCORE LIMIT 0 1; ZRANGESTORE k k - + BYLEX LIMIT 0 1;
    ZUNION 1 k WEIGHTS 1 AGGREGATE MIN; ZINTERSTORE k 1 k WEIGHTS 1; ZINTERCARD 1 k LIMIT 1; ZMPOP 1 k MIN COUNT 1;
    GEOADD k NX 1 1 a; GEODIST k a a km; GEOSEARCH k FROMMEMBER a BYBOX 1 1 km COUNT 1 ANY; GEORADIUS k 1 1 1 km COUNT 1 STORE k;
    XADD k NOMKSTREAM MAXLEN ~ 1 LIMIT 1 1-1 f v; XTRIM k MINID 1; XRANGE k - + COUNT 1; XREAD COUNT 1 STREAMS k 0;
    XREADGROUP GROUP g c COUNT 1 STREAMS k >; XPENDING k g IDLE 1 - + 1 c; XCLAIM k g c 1 1-1 IDLE 1 RETRYCOUNT 1;
    XAUTOCLAIM k g c 1 0 COUNT 1; XGROUP CREATE k h 0 ENTRIESREAD 1; XGROUP SETID k g 0; XINFO STREAM k FULL COUNT 1;
    XSETID k 1-1 ENTRIESADDED 1 MAXDELETEDID 0-1"""


def replace(request, at, word):
    return [*request[:at], word, *request[at + 1:]]


def variants_of(request):
    yield request[:-1]
    places = [at for at in range(1, len(request) + (request[0] not in LONGER_THAN_IN_REDIS_7_0)) if request[at:at + 1] != ["k"]]
    for at, word in itertools.product(places, WORDS):
        yield replace(request, at, word)
    for (first, second), word in itertools.product(itertools.combinations(places, 2), ["x", "-1"]):
        yield replace(replace(request, first, word), second, "x")


def error_of(reply):
    return reply if isinstance(reply, ErrorReply) else None


def as_since_7_2(request, error):
    """Redis 7.2 has corrected two texts, and kvd has the new ones."""
    name = request[0].lower()
    if error == "ERR timeout is negative" and "-1" not in request:
        return "ERR timeout is out of range"
    if error and error.startswith("ERR Unbalanced XREAD"):
        return error.replace("XREAD", "'%s'" % name).replace("$", "$" if name == "xread" else ">")
    return error


def errors_at(connection, cases, is_queued):
    """The error of each (setup, request), or None."""
    before, after = ([["MULTI"]], [["EXEC"]]) if is_queued else ([], [])
    steps = [[["DEL", "k", *WORDS], setup.split(), *before, request, *after] for setup, request in cases]
    replies = connection.pipeline([request for step in steps for request in step])[len(steps[0]) - 1::len(steps[0])]
    return [error_of(reply[0] if is_queued and reply and isinstance(reply, list) else reply) for reply in replies]


@pytest.mark.seconds(300)
@pytest.mark.parametrize("is_queued", [False, True])
def test_the_first_of_several_faults_is_named(scratch, is_queued):
    with Cluster(1, plain=True) as cluster, RedisReference(scratch) as redis:
        cluster.wait_for_leader()
        with Connection("127.0.0.1:%d" % cluster.nodes[0].plain_port, 30) as ours, Connection(redis.address, 30) as theirs:
            names = {row[0].decode() for row in theirs.command("COMMAND") if is_queued or "blocking" not in row[2]}
            requests = [*examples("k"), *map(str.split, WITH_OPTIONS.split(";"))]
            requests = [request for request in requests if request[0].lower() in names and "k" in request]
            assert len(requests) > 150
            differences = []
            for request in requests:
                cases = [(setup, variant) for variant in variants_of(request) for setup in SETUPS]
                errors = zip(cases, errors_at(ours, cases, is_queued), errors_at(theirs, cases, is_queued), strict=True)
                differences += ["%s: %s, not %s" % (case, mine, reference) for case, mine, reference in errors
                                if mine != as_since_7_2(case[1], reference)]
            print("\n".join(differences))
            assert not differences
