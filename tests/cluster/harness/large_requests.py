"""large_requests.py: makes requests that take much memory, of every kind of write, and of reads.

A pattern is a command in which "#" stands for the number of the round. It is sent as a loop in a script, in a transaction,
and in a transaction with ONCE. Keys that begin with "t:" are made by it, and removed afterwards.
"""

from command_examples import examples
from redis_reference import RedisReference
from resp import Connection, ErrorReply, encode_command

MB = 1000 * 1000
STRINGS = 24  # of 8 MB each
MANY = 1000 * 1000  # elements of the huge collections, and small keys
SOME = 400 * 1000  # ... of those that one command may copy
GIANTS = 36  # elements of megabytes, which together are more than a node may take
PIECE = 5000


def _spread(number):
    """Members that follow each other here are far apart in a tree."""
    return number * 7919 % MANY


# key: the command that fills it, the one that counts it, how many elements it has, and the words of one
COLLECTIONS = {
    "hash": ("HSET", "HLEN", MANY, lambda n: ("f%d" % n, "v" * 30)),
    "set": ("SADD", "SCARD", MANY, lambda n: ("member-of-a-large-set-%d" % n,)),
    "zset": ("ZADD", "ZCARD", MANY, lambda n: (n, "member-of-a-large-sorted-set-%d" % n)),
    "list": ("RPUSH", "LLEN", MANY, lambda n: ("job-%d-" % n + "j" * 40,)),
    "some-hash": ("HSET", "HLEN", SOME, lambda n: ("f%d" % n, "v" * 100)),
    "some-set": ("SADD", "SCARD", SOME, lambda n: ("m" * 100 + "%d" % n,)),
    "some-zset": ("ZADD", "ZCARD", SOME, lambda n: (n, "m" * 100 + "%d" % n)),
    "few-set": ("SADD", "SCARD", 40000, lambda n: ("m" * 100 + "%d" % n,)),
    "few-zset": ("ZADD", "ZCARD", 20000, lambda n: (n, "m" * 100 + "%d" % n)),
    "places": ("GEOADD", "ZCARD", 200000, lambda n: (n % 500 / 1000, n // 500 / 1000, "p" * 100 + "%d" % n)),
    "numbers": ("RPUSH", "LLEN", STRINGS, lambda n: (n + 1,)),
    "fat-list": ("RPUSH", "LLEN", 600, lambda n: ("e" * 100000,)),
    "fat-hash": ("HSET", "HLEN", 8, lambda n: ("f%d" % n, "v" * 7 * MB)),
    "giant-list": ("RPUSH", "LLEN", GIANTS, lambda n: ("e" * 7 * MB,)),
    "giant-hash": ("HSET", "HLEN", GIANTS, lambda n: ("f%d" % n, "v" * 7 * MB)),
    "giant-set": ("SADD", "SCARD", GIANTS, lambda n: ("%d" % n + "m" * 7 * MB,)),
    "giant-zset": ("ZADD", "ZCARD", GIANTS, lambda n: (n, "%d" % n + "m" * 3 * MB)),
}


# key: how many entries it has, and the value of one. Group g has them all pending, and group h has read none.
STREAMS = {"stream": (200000, "v" * 50), "fat-stream": (600, "v" * 100000)}


def _expect_no_error(replies):
    errors = [reply for reply in replies if isinstance(reply, ErrorReply)]
    assert not errors, errors[0]


def _fill_stream(connection, name, count, value):
    piece = min(PIECE, MB // len(value))
    connection.command("DEL", name)
    _expect_no_error(connection.pipeline([("XGROUP", "CREATE", name, group, 0, "MKSTREAM") for group in "gh"]))
    for first in range(1, count + 1, piece):
        _expect_no_error([connection.command("EVAL", "for n = ARGV[1], ARGV[2] do redis.call('XADD', KEYS[1], n, 'f', ARGV[3]) end "
                                             "redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', KEYS[1], '>')",
                                             1, name, first, first + piece - 1, value)])


def fill(connection, names=None, streams=True):
    """Makes the keys that the patterns need, or those of them that have changed."""
    for name, (adds, counts, count, words) in COLLECTIONS.items():
        least = (0.6 if count == MANY else 0.9) * count  # the huge ones take minutes to make
        if (names is None or name in names) and not least <= connection.command(counts, name) <= 1.5 * count:
            connection.command("DEL", name)
            piece = max(1, min(PIECE, MB // len("".join(map(str, words(0))))))
            for first in range(0, count, piece):
                elements = (word for n in range(first, min(count, first + piece)) for word in words(n))
                _expect_no_error([connection.command(adds, name, *elements)])
    for name, (count, value) in STREAMS.items():
        if streams and (names is None or name in names):
            _fill_stream(connection, name, count, value)
    for n in range(1, STRINGS + 1):
        if connection.command("STRLEN", "big%d" % n) < 7 * MB:
            connection.command("DEL", "big%d" % n)
            _expect_no_error([connection.command("SETRANGE", "big%d" % n, 8 * MB - 1, "x")])
    if names is None:
        for first in range(0, MANY, PIECE):
            pairs = (word for n in range(first, first + PIECE) for word in ("k%d" % n, "v" * 60))
            _expect_no_error([connection.command("MSET", *pairs)])


# So many rounds, of these patterns. Several commands of one round are separated by ";".
PATTERNS = {
    60: """SETBIT t:# 60000000 1|SETRANGE t:# 8000000 x|BITFIELD t:# SET u8 60000000 1|COPY big1 t:#|BITOP NOT t:# big1
        |APPEND big# x|EXPIRE big# 100000|PEXPIRE big# 100000000|EXPIREAT big# 4000000000|PEXPIREAT big# 4000000000000
        |PERSIST big#|GETEX big# EX 100000|SET big# x GET|GETSET big# x|GETDEL big#|RENAME big# t:#|RENAMENX big# t:#
        |MOVE big# 1|DEL big#|UNLINK big#|DELEX big# IFNE x|DELIFEQ big# x|COPY big1 t:# DB 1
        |COPY some-hash t:#|COPY some-zset t:#|COPY few-set t:#|COPY fat-list t:#|COPY fat-hash t:#|MOVE few-zset 1
        |SUNIONSTORE t:# some-set|SUNIONSTORE t:# few-set|SINTERSTORE t:# few-set some-set|SDIFFSTORE t:# few-set set
        |ZUNIONSTORE t:# 1 some-zset|ZUNIONSTORE t:# 2 few-zset few-set|ZINTERSTORE t:# 2 few-zset some-zset
        |ZDIFFSTORE t:# 2 few-zset zset|ZRANGESTORE t:# zset 0 400000|ZRANGESTORE t:# zset 0 20000
        |SORT some-set ALPHA STORE t:#|SORT numbers GET big* LIMIT 0 7 STORE t:#
        |GEOSEARCHSTORE t:# places FROMLONLAT 0 0 BYRADIUS 500 km|GEORADIUS places 0 0 500 km STORE t:#
        |GEORADIUSBYMEMBER places PLACE 20 km STORE t:#|RESTORE t:# 0 PACKED_LIST|RESTORE t:# 0 PACKED_STRING
        |RESTORE t:# 0 PLAIN_LIST
        |SPOP set 200000|SPOP set 5000|ZPOPMIN zset 200000|ZPOPMAX zset 5000|ZMPOP 1 zset MIN COUNT 200000
        |BZMPOP 1 1 zset MAX COUNT 200000|ZREMRANGEBYRANK zset 0 240000|ZREMRANGEBYSCORE zset -inf #0000
        |ZREMRANGEBYLEX some-zset - +|LPOP fat-list 600|RPOP list 500000|LMPOP 1 fat-list LEFT COUNT 20
        |BLMPOP 1 1 fat-list RIGHT COUNT 600|LTRIM fat-list 0 290|LTRIM list 0 240000|LREM fat-list 0 FAT|LREM list 1 none
        |HGETDEL fat-hash FIELDS 8 f0 f1 f2 f3 f4 f5 f6 f7|HGETEX fat-hash EX 100000 FIELDS 8 f0 f1 f2 f3 f4 f5 f6 f7
        |SETBIT t:1 60000000 1;COPY t:1 t:#|SETBIT t:# 60000000 1;DEL t:#|COPY few-set t:#;DEL t:#
        |RENAME few-set t:1;COPY t:1 t:#;RENAME t:1 few-set
        |SELECT 1;SETBIT t:1 60000000 1;SETBIT t:2 60000000 1;FLUSHDB;SELECT 0
        |SWAPDB 0 1;SELECT 1;COPY few-set t:#;SELECT 0;SWAPDB 0 1|GET big#;SET t:# x|LRANGE fat-list 0 -1;SET t:# x
        |LPOP giant-list|BRPOP giant-list 1|LMOVE giant-list t:# LEFT LEFT|LSET giant-list # x|SPOP giant-set|SADD giant-set #
        |ZPOPMIN giant-zset|ZADD giant-zset #.5 x#|HSET giant-hash a# x;HDEL giant-hash a#
        |HEXPIRE giant-hash 100000 FIELDS 1 f#
        |COPY stream t:#|XTRIM stream MINID #0000|XTRIM stream MINID #0000 DELREF|XGROUP DELCONSUMER stream g c
        |XREADGROUP GROUP h c STREAMS stream >|XREADGROUP GROUP g c STREAMS fat-stream 0
        |XAUTOCLAIM stream g d# 0 0 COUNT 200000|XAUTOCLAIM fat-stream g d# 0 0 COUNT 600
        |HMGET fat-hash f1 f1 f1 f1 f1 f1 f1 f1 f1;SET t:# x|SRANDMEMBER giant-set -9;SET t:# x
        |SORT_RO numbers LIMIT 0 3 GET big* GET big* GET big*;SET t:# x""",
    100000: """SET t:# x|SETNX t:# x|SETEX t:# 1000 x|PSETEX t:# 1000000 x|MSET k#0 x k#5 x|MSETNX t:# x|MSETEX 1 t:# x EX 1000
        |INCR t:#|INCREX t:#|DECR t:#|INCRBY t:# 2|DECRBY t:# 2|INCRBYFLOAT t:# 1.5|SETRANGE t:# 2000 x|SETBIT t:# 30000 1
        |BF.INSERT t:1 CAPACITY 10000000 ERROR 1e-30 ITEMS #|BF.INSERT t:# CAPACITY 300000000 ITEMS a b c
        |PFADD t:# x|PFADD t:1 #;COPY t:1 t:#|INCRBYFLOAT t:# 1e308|HINCRBYFLOAT t:# f 1e308
        |RPUSH t:1 #|HSET t:1 # x|APPEND t:1 x|PFADD t:1 #;PFMERGE t:# t:1|EXPIRE k#1 100000|RENAME k#2 t:#
        |HSET hash f#0 x|HSET t:# f x|HMSET hash f#1 x|HSETNX hash new# x|HDEL hash f#2|HINCRBY hash n# 1
        |HINCRBYFLOAT hash r# 1.5|HSETEX hash EX 100000 FIELDS 1 f#3 x|HEXPIRE hash 100000 FIELDS 1 f#4
        |HPEXPIRE hash 100000000 FIELDS 1 f#5|HEXPIREAT hash 4000000000 FIELDS 1 f#6
        |HPEXPIREAT hash 4000000000000 FIELDS 1 f#7|HPERSIST hash FIELDS 1 f#4
        |SADD set #|SREM set member-of-a-large-set-#0|SMOVE set t:# member-of-a-large-set-#1|SPOP set
        |ZADD zset #7 member-of-a-large-sorted-set-#0|ZINCRBY zset 500 member-of-a-large-sorted-set-#1
        |ZREM zset member-of-a-large-sorted-set-#2|BZPOPMIN zset 1|BZPOPMAX zset 1|GEOADD places 1 1 #
        |LINSERT list AFTER PIVOT #|LPUSH t:# x|RPUSH list #|LPUSHX list #|RPUSHX list #|LSET list #0 x
        |LMOVE fat-list t:# LEFT LEFT|RPOPLPUSH fat-list t:#|BLMOVE fat-list t:# LEFT LEFT 1|BRPOPLPUSH list t:# 1
        |BLPOP fat-list 1|BRPOP list 1
        |XADD t:# # f x|XADD t:1 # f x;XIDMPRECORD t:1 p # #-0;XCFGSET t:1 IDMP-MAXSIZE 10000;XSETID t:1 #-1
        |XDEL stream #0;XDELEX stream IDS 1 #1;XACK stream g #2;XACKDEL stream g IDS 1 #3
        |XCLAIM stream g d# 0 #;XNACK stream g FAIL IDS 1 #0|XGROUP CREATE stream g# 0""",
}

NOT_IN_PATTERNS = {"feed", "flushall", "function", "once", "pfdebug", "restore-asking"}  # these make no data, or none but by others


def patterns():
    """A write that has no pattern is sent as the example in its row."""
    named = set(NOT_IN_PATTERNS)
    for rounds, text in PATTERNS.items():
        for pattern in text.split("|"):
            named |= {command.split()[0].lower() for command in pattern.split(";")}
            yield rounds, pattern.strip()
    yield from ((100000, " ".join(words)) for words in examples("t:#", "write") if words[0] not in named)


def commands_in_patterns():
    return {command.split()[0].lower() for _, pattern in patterns() for command in pattern.split(";")}


def special_words(connection, directory):
    """What is too long, or not printable, for a pattern."""
    _expect_no_error([connection.command("RPUSH", "t:list", *["e" * 10000] * 700)])
    with RedisReference(directory) as redis, Connection(redis.address) as other:  # it compresses what it dumps
        other.pipeline([["RPUSH", "list", *["e" * 10000] * 2000], ["SETRANGE", "string", 8 * MB - 1, "x"]])
        packed = other.pipeline([["DUMP", "list"], ["DUMP", "string"]])
    words = {"PLAIN_LIST": connection.command("DUMP", "t:list"), "PACKED_LIST": packed[0], "PACKED_STRING": packed[1],
             "FAT": "e" * 100000, "PLACE": "p" * 100 + "0", "PIVOT": "job-0-" + "j" * 40}
    connection.command("DEL", "t:list")
    _expect_no_error(words.values())
    return words


def forms(rounds, pattern, special):
    """(name, bytes to send, number of replies) for each way to send it."""
    templates = [command.split() for command in pattern.split(";")]

    def round_of(number):
        return [encode_command(*(special.get(word, word.replace("#", str(number))) for word in words)) for words in templates]

    def transaction(*head):
        queued = [encode_command(*words) for words in head]
        size = sum(map(len, queued))
        for number in range(1, rounds + 1):
            more = round_of(number)
            size += sum(map(len, more))
            if size > 15 * MB or len(queued) + len(more) > 100000:
                break
            queued += more
        return b"".join(queued) + encode_command("EXEC"), len(queued) + 1

    yield ("alone", b"".join(round_of(2)), len(templates))
    calls = " ".join("redis.pcall(%s)" % ", ".join(
        "ARGV[%d]" % (list(special).index(word) + 1) if word in special else "'%s'" % word.replace("#", "' .. i .. '")
        for word in words) for words in templates)
    arguments = [value if word in pattern else "" for word, value in special.items()]
    yield ("script", encode_command("EVAL", "for i = 1, %d do %s end" % (rounds, calls), 0, *arguments), 1)
    yield ("transaction", *transaction(["MULTI"]))
    if rounds < 1000 and "SELECT" not in pattern:
        yield ("once", *transaction(["MULTI"], ["ONCE", "t:0", 100]))


def single_requests():
    """(name, words): the largest commands, reads, and scripts that take memory without writing."""
    spread = [_spread(n) for n in range(400000)]
    yield "MSET of small values", ["MSET", *(word for n in spread for word in ("k%d" % n, "w" * 10))]
    yield "MSET of fewer", ["MSET", *(word for n in spread[:100000] for word in ("k%d" % n, "w" * 10))]
    yield "MSET of large values", ["MSET", "t:1", "v" * 8 * MB, "t:2", "v" * 8 * MB]
    yield "DEL", ["DEL", *("t:%d" % n for n in range(1000000))]
    yield "HSET", ["HSET", "hash", *(word for n in spread for word in ("f%d" % n, "w"))]
    yield "HDEL", ["HDEL", "hash", *("f%d" % n for n in spread)]
    yield "SADD", ["SADD", "set", *range(1000000)]
    yield "ZADD", ["ZADD", "zset", *(word for n in spread[:300000] for word in (-n, "member-of-a-large-sorted-set-%d" % n))]
    yield "HSET beside large values", ["HSET", "giant-hash", *(word for n in range(500) for word in ("b%d" % n, "w"))]
    yield "RPUSH", ["RPUSH", "t:1", *["x"] * 1000000]
    yield "RPUSH of large elements", ["RPUSH", "t:1", "e" * 8 * MB, "e" * 8 * MB]
    yield "PUBLISH in a script", ["EVAL", "for i = 1, 100 do redis.call('PUBLISH', 'c', ARGV[1]) end", 0, "m" * MB]
    yield "MGET", ["MGET", *["big1"] * 8]
    yield "HMGET", ["HMGET", "fat-hash", *["f1"] * 9]
    for begin, name, count in (("COMMAND INFO", "set", 1000000), ("COMMAND DOCS", "acl", 1000000), ("PUBSUB NUMSUB", "c", 1000000),
                               ("LATENCY HISTOGRAM", "set", 1000000), ("GEOPOS places", "1", 1000000),
                               ("ZUNION 1000000", "z", 1000000), ("ZUNIONSTORE t:1 1000000", "z", 1000000),
                               ("BITOP OR t:1", "b", 1000000), ("BITFIELD t:1", "GET u8 0", 330000),
                               ("SORT_RO some-set LIMIT 0 9", "GET #", 500000)):
        yield begin + " with a million arguments", begin.split() + name.split() * count
    yield "BITOP of a million keys", ["BITOP", "OR", "t:1", *("k%d" % n for n in range(MANY))]
    yield "PFMERGE of a million keys", ["PFMERGE", *("t:%d" % n for n in range(MANY))]
    yield "SUBSCRIBE", ["SUBSCRIBE", *range(1000000)]
    yield "LCS", ["EVAL", "redis.call('SET', 't:1', ARGV[1]) return redis.call('LCS', 't:1', 't:1', 'IDX')", 0, "ab" * 8000]
    for read in ("LRANGE fat-list 0 -1|LRANGE list 0 -1|HGETALL some-hash|HGETALL fat-hash|SMEMBERS set|SUNION set|KEYS *"
                 "|ZRANGE zset 0 -1 WITHSCORES|ZUNION 2 some-zset some-set WITHSCORES|SORT_RO some-set ALPHA|DUMP some-hash"
                 "|SRANDMEMBER some-set -200000|SRANDMEMBER some-set 200000|HRANDFIELD fat-hash -9 WITHVALUES"
                 "|GEOSEARCH places FROMLONLAT 0 0 BYRADIUS 500 km WITHCOORD|SCAN 0 COUNT 10000000"
                 "|HSCAN fat-hash 0 COUNT 1000").split("|"):
        yield read, read.split()
        yield read + " in a script", ["EVAL", "return redis.call(unpack(ARGV))", 0, *read.split()]
    for script in ("local t = {} for i = 1, 1e9 do t[i] = {} end",
                   "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e6) .. i end",
                   "local s = 'x' while true do s = s .. s end",
                   "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return cjson.encode(t)",
                   "local s = string.rep('x', 1e6) for i = 1, 15 do redis.call('SET', 't:' .. i, s) end return s:rep(6)",
                   "local s = string.rep('x', 1e6) for i = 1, 21 do redis.call('SET', 't:' .. i, s) end",
                   "local t = {} for i = 1, 3 do redis.call('COPY', 'big1', 't:' .. i) end "
                   "for i = 1, 1e9 do t[i] = string.rep('x', 1e6) .. i end"):
        yield script, ["EVAL", script, 0]


def remove_made_keys(connection):
    for database in (1, 0):
        connection.command("SELECT", database)
        for pattern in ["t:%d*" % digit for digit in range(10)] if database == 0 else ["*"]:  # earlier releases limit KEYS
            keys = connection.command("KEYS", pattern)
            _expect_no_error([keys] + [connection.command("DEL", *keys[at:at + PIECE]) for at in range(0, len(keys), PIECE)])
