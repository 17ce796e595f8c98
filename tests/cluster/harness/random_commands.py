"""random_commands.py: commands for strings and keys with any options, chosen at random, and what their replies have in common.

What differs on purpose (docs/compatibility.md) is not asked. Redis 7.0 lacks some of them. For those there is a model: a script that does the same on redis-server.
"""

import re

from resp import ErrorReply

KEY_BYTES_MAX = 65535  # COMMAND_KEY_BYTES_MAX in server/state/commands/command.h
SHORT_KEYS = ["a", "b", "c", "d"]
# Some differ only at their very end. The map has a hash in place of keys over 510 bytes.
LONG_KEYS = ["", *("l" * (size - 1) + end for size in (95, 96, 509, 510, 511, 1024, KEY_BYTES_MAX) for end in "lm")]
DATABASES = [0, 0, 0, 1, 1, 255, 255, 256, -1, "x"]
PATTERNS = ["*", "[a-c]", "?", "h*", "l*", "l" * 200 + "*", "*m", "l" * 100 + "*m", ""]
NUMBERS = [0, 1, -1, 5, 7, 10, 64, 100, -100]
VALUES = [*NUMBERS, "", "x", "abcabc", "10.5", " 1", "+1", "01", "1 ", "0x10", "nan", "inf", "9223372036854775807",
          "-9223372036854775808", "9223372036854775808", "\0\xff".encode("latin-1"), "long" * 30]
EXPONENTS = ["3.0e3", "1e200"]  # no values: with digits behind them, they would be numbers that kvd does not have
FAR = 4102444800  # seconds: 2100-01-01

# Each takes two keys and a digit.
SCRIPTS = [
    "return redis.call('GET', KEYS[1])",
    "return redis.call('INCRBY', KEYS[1], ARGV[1])",
    "redis.call('SET', KEYS[1], ARGV[1]); return {redis.call('GET', KEYS[1]), redis.call('STRLEN', KEYS[2]), 1.9, false}",
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end",
    "local answer = redis.pcall('INCR', KEYS[1]); return type(answer) == 'table' and answer or {answer}",
    "return redis.call('RENAME', KEYS[1], KEYS[2])",
    "redis.call('SET', KEYS[1], '3.0e' .. ARGV[1]); return redis.call('INCRBYFLOAT', KEYS[1], ARGV[1])",
    "return {redis.sha1hex(ARGV[1]), cjson.encode({1, ARGV[1]}), bit.bxor(5, ARGV[1])}",
    "redis.call('SET', KEYS[1], 1); redis.call('DEL', KEYS[1]); return redis.call('EXISTS', KEYS[2])",
    "redis.call('SET', ARGV[1], 1); redis.call('DEL', KEYS[1]); local keys = redis.call('KEYS', '*'); table.sort(keys); "
    "local size = redis.call('DBSIZE'); redis.call('DEL', ARGV[1]); return {size, keys, redis.call('SCAN', 0, 'COUNT', 100)[1]}",
    "redis.call('FLUSHALL'); redis.call('SET', KEYS[1], 'x'); return {redis.call('RANDOMKEY'), redis.call('DBSIZE')}",
    "return redis.call('EXISTS', redis.call('RANDOMKEY') or 'none')",
    "redis.call('SELECT', ARGV[1]); redis.call('APPEND', KEYS[1], 'x'); return {redis.call('GET', KEYS[2]), redis.call('DBSIZE')}",
    "local moved = redis.call('MOVE', KEYS[1], 2); redis.call('SELECT', 2); redis.call('RENAME', KEYS[1], KEYS[2]); return moved",
    "redis.call('SET', KEYS[1], 'x'); redis.call('SELECT', ARGV[1]); redis.call('FLUSHDB'); return redis.call('COPY', KEYS[1], KEYS[1], 'DB', 1)",
    "redis.call('SWAPDB', 0, ARGV[1]); return redis.call('GET', KEYS[1])",
]


def any_key(choose):
    return choose.choice(SHORT_KEYS if choose.random() < 0.7 else LONG_KEYS)


def expiry(choose):
    return choose.choice([(), (), ("EX", 1000), ("PX", 1000000), ("EXAT", FAR), ("PXAT", FAR * 1000), ("KEEPTTL",), ("EX", 0),
                          ("EX", "x"), ("EX",), ("PX", -5), ("EX", 10, "PX", 10), ("EX", "9223372036854775807")])


def some(choose, *options):
    """Each of them or not."""
    return tuple(word for option in options if choose.random() < 0.3 for word in option)


def set_command(choose, key, value):
    words = [*some(choose, ("GET",)), *choose.choice([(), (), ("NX",), ("XX",), ("NX", "XX"), ("nonsense",)])]
    return ("SET", key, value, *words, *expiry(choose))


def conditional(choose, key, value):
    other, condition = choose.choice(VALUES), choose.choice(["IFEQ", "IFNE"])
    return choose.choice([("SET", key, value, condition, other), ("SET", key, value, condition, other, "EX", 1000),
                          ("DELEX", key, condition, other), ("DELEX", key), ("DELIFEQ", key, other)])


def msetex(choose, key, value):
    pairs = (key, value, any_key(choose), choose.choice(VALUES))
    return ("MSETEX", 2, *pairs, *choose.choice([(), ("NX",), ("XX",)]), *choose.choice([(), ("EX", 1000), ("KEEPTTL",)]))


def bitfield(choose, key):
    words = []
    for _ in range(choose.randint(1, 4)):
        kind, offset = choose.choice(["u1", "u4", "i5", "u8", "i8", "i64", "u63", "u64", "i0"]), choose.choice([0, 1, 9, "#2", "#x"])
        words += choose.choice([("GET", kind, offset), ("SET", kind, offset, choose.choice(NUMBERS)),
                                ("INCRBY", kind, offset, choose.choice(NUMBERS)),
                                ("OVERFLOW", choose.choice(["WRAP", "SAT", "FAIL", "x"]))])
    return ("BITFIELD", key, *words)


def text_command(choose, key, other, value):
    number, start, end = (choose.choice(NUMBERS) for _ in range(3))
    return choose.choice([
        ("GET", key), ("GETDEL", key), ("GETSET", key, value), ("SETNX", key, value), ("SETEX", key, number * 1000, value),
        ("PSETEX", key, 1000000, value), ("STRLEN", key), ("APPEND", key, value), ("GETRANGE", key, start, end),
        ("SUBSTR", key, start, end), ("SETRANGE", key, number, value), ("INCR", key), ("DECR", key), ("INCRBY", key, value),
        ("DECRBY", key, value), ("INCRBYFLOAT", key, choose.choice([value, *EXPONENTS])), ("MGET", key, other, "none"), ("MSET", key, value, other, number),
        ("MSET", key, value, other), ("MSETNX", key, value, other, number), ("GETEX", key, *expiry(choose)),
        ("GETEX", key, "PERSIST"), ("LCS", key, other, *some(choose, ("LEN",), ("IDX",), ("WITHMATCHLEN",), ("MINMATCHLEN", number))),
    ])


def bit_command(choose, key, other, value):
    number, start, end = (choose.choice(NUMBERS) for _ in range(3))
    unit = choose.choice([(), ("BYTE",), ("BIT",), ("x",)])
    return choose.choice([
        ("SETBIT", key, number, choose.choice([0, 1, 2])), ("GETBIT", key, number), ("BITCOUNT", key),
        ("BITCOUNT", key, start, end, *unit), ("BITPOS", key, choose.choice([0, 1, 2])), ("BITPOS", key, 1, start),
        ("BITPOS", key, 0, start, end, *unit), ("BITOP", choose.choice(["AND", "or", "XOR", "NOT", "x"]), key, other, "c"),
        ("BITOP", "NOT", key, other), bitfield(choose, key), ("BITFIELD_RO", key, "GET", "u8", 3),
        ("PFADD", "hll", value, number), ("PFCOUNT", "hll", "hll2"), ("PFMERGE", "hll2", "hll"), ("PFCOUNT", key), ("GET", "hll"),
    ])


def key_command(choose, key, other):
    number = choose.choice([*NUMBERS, "x"])
    when = choose.choice([(), (), ("NX",), ("XX",), ("GT",), ("LT",), ("NX", "GT"), ("x",)])
    return choose.choice([
        ("DEL", key, other), ("UNLINK", key), ("EXISTS", key, key, other), ("TOUCH", key, other), ("TYPE", key),
        ("RENAME", key, other), ("RENAMENX", key, other), ("COPY", key, other, *some(choose, ("REPLACE",), ("DB", choose.choice(DATABASES)))),
        ("EXPIRE", key, choose.choice([choose.randrange(2000, 10**6, 100), "x"]), *when), ("PEXPIRE", key, 1500000, "NX"), ("EXPIRE", key, -1, *when),
        ("EXPIREAT", key, FAR + choose.randint(0, 2), *when), ("PEXPIREAT", key, FAR * 1000, *when), ("EXPIRETIME", key),
        ("PEXPIRETIME", key), ("TTL", key), ("PTTL", key), ("PERSIST", key), ("DBSIZE",), ("KEYS", choose.choice(PATTERNS)),
        ("SCAN", 0, "COUNT", 1000, *some(choose, ("MATCH", choose.choice(PATTERNS)))), ("RANDOMKEY",), ("INFO", "keyspace"),
        ("OBJECT", "ENCODING", "none"), ("FLUSHALL",), ("FLUSHDB", "ASYNC"), ("FLUSHALL", number), ("ECHO", number), ("PING", number),
        ("PING",), ("NOSUCH", "x"), ("GET",), ("SELECT", choose.choice(DATABASES)),
        ("MOVE", key, choose.choice(DATABASES)), ("SWAPDB", choose.choice(DATABASES), choose.choice(DATABASES)),
    ])


def any_command(choose):
    key, other, value = any_key(choose), any_key(choose), choose.choice(VALUES)
    return choose.choices([
        lambda: set_command(choose, key, value), lambda: text_command(choose, key, other, value),
        lambda: bit_command(choose, key, other, value), lambda: key_command(choose, key, other),
        lambda: conditional(choose, key, value), lambda: msetex(choose, key, value),
    ], (3, 6, 3, 5, 1, 1))[0]()


# ---- what redis-server 7.0 lacks ----------------------------------------------------------------------

CONDITION = {"IFEQ": "redis.call('GET', KEYS[1]) == ARGV[1]", "IFNE": "redis.call('GET', KEYS[1]) ~= ARGV[1]"}
ONLY_STRINGS = """local kind = redis.call('TYPE', KEYS[1]).ok
    if kind ~= 'string' and kind ~= 'none' then return {err = 'ERR Key should be of string type if conditions are specified'} end """


def model(command):
    """The command for redis-server."""
    name = command[0]
    if name == "SET" and len(command) > 3 and command[3] in CONDITION:
        _, key, value, condition, operand, *options = command
        return ("EVAL", "if %s then return redis.call('SET', KEYS[1], unpack(ARGV, 2)) end return false" % CONDITION[condition],
                1, key, operand, value, *options)
    if name == "DELEX" and len(command) == 2:
        return ("DEL", command[1])
    if name in ("DELEX", "DELIFEQ"):
        _, key, condition, operand = command if name == "DELEX" else ("", command[1], "IFEQ", command[2])
        check = ONLY_STRINGS if name == "DELEX" else ""
        return ("EVAL", check + "if %s then return redis.call('DEL', KEYS[1]) end return 0" % CONDITION[condition], 1, key, operand)
    if name == "MSETEX":
        _, _, first, value, second, other, *options = command
        condition = [word for word in options if word in ("NX", "XX")]
        options = [word for word in options if word not in condition]
        return ("EVAL", """
            local there = redis.call('EXISTS', unpack(KEYS))
            if ARGV[1] == 'NX' and there > 0 or ARGV[1] == 'XX' and there < #KEYS then return 0 end
            for i, key in ipairs(KEYS) do redis.call('SET', key, ARGV[i + 1], unpack(ARGV, 4)) end
            return 1""", 2, first, second, condition[0] if condition else "", value, other, *options)
    return command


# ---- replies ------------------------------------------------------------------------------------------

def comparable(command, reply):
    """Without what may differ: the order of keys, which key RANDOMKEY chooses, and the time that has passed since the other server was asked."""
    if command[0] == "KEYS" and isinstance(reply, list):
        return sorted(reply)
    if command[0] == "SCAN" and isinstance(reply, list):
        return reply[0], sorted(reply[1])
    if command[0] == "RANDOMKEY" and isinstance(reply, bytes):
        return "a key"
    if command[0] == "INFO" and isinstance(reply, bytes):
        return re.sub(rb"avg_ttl=\d+", b"", reply)
    if command[0] in ("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME") and isinstance(reply, int) and reply > 0:
        unit = 1000 if command[0].startswith("P") else 1
        return round(reply / unit / 100)
    if isinstance(reply, ErrorReply) and command[0].startswith("EVAL"):
        return "error %s" % reply.split()[0]  # the rest names lines and hashes
    return reply
