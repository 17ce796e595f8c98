"""random_rules.py: words of ACL SETUSER, chosen at random, and whether two servers understand the same by them."""

from random_commands import any_command, model

CATEGORIES = ["keyspace", "read", "write", "string", "bitmap", "hyperloglog", "list", "set", "sortedset", "hash", "geo", "admin", "fast", "slow", "dangerous",
              "connection", "transaction", "scripting", "pubsub", "blocking", "all"]
COMMANDS = ["get", "set", "mget", "del", "incr", "select", "client", "client|id", "client|list", "config", "config|get",
            "config|set", "object", "object|encoding", "memory|usage", "script", "eval", "lpush", "xinfo", "xinfo|stream", "debug",
            "publish", "memory|doctor", "acl", "acl|whoami", "keys", "command", "command|count", "function|load"]
PATTERNS = ["a", "b*", "[ab]", "?", "a*b", "h*", "*", "\\a", "[^a]*", "none", "c**", "", "d)", "'a'"]
PASSWORDS = ["pw", "", "another one", "x" * 600]
HASH = "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"
WRONG = ["+nonsense", "+@nonsense", "-select|0", "+config|get|port", "+config|nonsense", "+get|", "nonsense", "#12", "~a b", "&a b", "%X~a",
         "%RR~a", "!" + "0" * 64, ")", "+", "-", "+|", "@read", "+@"]
OTHERS = [("DBSIZE",), ("SELECT", 0), ("SELECT", 1), ("CLIENT", "ID"), ("CLIENT", "LIST"), ("CLIENT", "SETNAME", "a"), ("CONFIG", "GET", "a"),
          ("CONFIG", "SET", "a", "b"), ("COMMAND",), ("COMMAND", "COUNT"), ("COMMAND", "INFO", "get"), ("OBJECT", "ENCODING", "a"),
          ("OBJECT", "HELP"), ("MEMORY", "USAGE", "b"), ("EVAL", "return 1", 2, "a", "b", "c"), ("EVAL_RO", "return 1", 1, "a"),
          ("EVALSHA", "x", 0), ("FCALL", "f", 1, "b"), ("EVAL", "x", 5, "a"), ("EVAL", "x", -1, "a"), ("SCRIPT", "LOAD", "x"),
          ("SCRIPT", "HELP"), ("FUNCTION", "LIST"), ("FUNCTION", "LOAD", "x"), ("MULTI",), ("EXEC",), ("WATCH", "a", "b"),
          ("UNWATCH",), ("DISCARD",), ("AUTH", "x"), ("HELLO",), ("QUIT",), ("RESET",), ("PING",), ("ECHO", "x"), ("INFO",), ("KEYS", "*"),
          ("SCAN", 0), ("RANDOMKEY",), ("TIME",), ("ROLE",), ("WAIT", 0, 0), ("READONLY",), ("CLUSTER", "INFO"), ("ACL", "WHOAMI"),
          ("ACL", "SETUSER", "a"), ("SLOWLOG", "GET"), ("LATENCY", "RESET"), ("DUMP", "a"), ("RESTORE", "b", 0, "x"), ("GET", ""),
          ("MGET", "a", ""), ("HSET", "a", "f", 1), ("LPOP", "a"), ("LMOVE", "a", "b", "LEFT", "LEFT"), ("SINTERSTORE", "a", "b", "c"),
          ("ZUNIONSTORE", "a", 2, "b", "c"), ("ZMPOP", 2, "a", "b", "MIN"), ("SORT", "a", "STORE", "b"), ("SORT_RO", "a"),
          ("GEORADIUS", "a", 1, 1, 1, "m", "STORE", "b")]


def selector_word(choose):
    sign, pattern = choose.choice("+-"), choose.choice(PATTERNS)
    return choose.choices([
        lambda: sign + choose.choice(COMMANDS), lambda: sign + "@" + choose.choice(CATEGORIES),
        lambda: choose.choice(["~", "~", "%R~", "%W~", "%RW~", "%wr~"]) + pattern, lambda: "&" + pattern,
        lambda: choose.choice(["+select|0", "+select|1", "+get|a", "+DEBUG|Object", "+echo|X"]),
        lambda: choose.choice(["allkeys", "resetkeys", "allchannels", "resetchannels", "allcommands", "NoCommands"]),
    ], (8, 5, 6, 1, 1, 1))[0]()


def user_word(choose):
    word = choose.choices([
        lambda: selector_word(choose), lambda: choose.choice(["on", "off", "nopass", "resetpass", "reset", "clearselectors", "sanitize-payload",
                                                              "skip-sanitize-payload", ""]),
        lambda: choose.choice("><") + choose.choice(PASSWORDS), lambda: choose.choice("#!") + HASH,
        lambda: "(%s)" % " ".join(selector_word(choose) for _ in range(choose.randint(0, 5))), lambda: choose.choice(WRONG),
    ], (20, 3, 2, 1, 2, 0.3))[0]()
    return word.upper() if choose.random() < 0.05 and "~" not in word and "#" not in word and "!" not in word else word


def any_rules(choose):
    rules = [*choose.choice([(), (), ("+@all",), ("~*",), ("~*", "+@all"), ("resetkeys", "~a", "+@all")])]
    rules += [user_word(choose) for _ in range(choose.randint(1, 8))]
    if choose.random() < 0.1:  # a selector in several arguments
        rules += ["(" + selector_word(choose), selector_word(choose), *choose.choice([(")",), (selector_word(choose) + ")",), ()])]
    return rules


def comparable(reply):
    """kvd names a password that is not there by its hash."""
    words = str(reply).split("'", 2)
    return (*words[::2], "password") if words[1:2] and words[1][:1] in ("<", "!") else reply


def any_request(choose):
    """One that both servers have."""
    while choose.random() < 0.8:
        request = any_command(choose)
        if model(request) == request and request[0] != "NOSUCH":
            return request
    return choose.choice(OTHERS)


def text(reply):
    """Bulk strings as text."""
    return reply.decode("latin-1") if isinstance(reply, bytes) else [text(one) for one in reply] if isinstance(reply, list) else reply


def fields(reply):
    """Of ACL GETUSER, in RESP2."""
    return reply and dict(zip(reply[::2], reply[1::2], strict=True))


def without_commands(reply):
    """kvd tells the rules for commands as they were given; Redis guesses some. And kvd tells "~*" only where no pattern can
    follow."""
    def told(part):
        return {**part, "commands": None, "keys": ["~*" if word == "%RW~*" else word for word in part["keys"].split()]}

    user = fields(reply)
    return user and {**told(user), "selectors": [told(fields(selector)) for selector in user["selectors"]]}


def with_sorted_commands(reply):
    """The order in which Redis tells single commands changes from start to start."""
    def told(part):
        return {**part, "commands": sorted(part["commands"].split())}

    user = fields(reply)
    return {**told(user), "selectors": [told(fields(selector)) for selector in user["selectors"]]}


def typed(line):
    """A line of ACL LIST as arguments of ACL SETUSER, with quotes in selectors: patterns may hold some."""
    first, *selectors = line.split(" (")
    return [*first.split(" ")[2:], *("(%s)" % " ".join('"%s"' % word.replace("\\", "\\\\") for word in selector[:-1].split(" "))
                                     for selector in selectors)]


def differences(choose, ours, theirs):
    """Makes a user on both servers, and yields (what was asked, kvd's answer, Redis' answer) where they differ."""
    def ask(*command):
        return [text(connection.command(*command)) for connection in (ours, theirs)]

    ask("ACL", "DELUSER", "u", "copy")
    for _ in range(choose.randint(1, 3)):
        rules = any_rules(choose)
        answers = ask("ACL", "SETUSER", "u", *rules)
        if comparable(answers[0]) != comparable(answers[1]):
            yield rules, *answers
    mine, reference = ask("ACL", "GETUSER", "u")
    if without_commands(mine) != without_commands(reference):
        yield "GETUSER", mine, reference
    if reference is None:
        return
    # What kvd lists makes the same user in Redis: so it means the same for all commands, also those that kvd does not have.
    line, = (line for line in text(ours.command("ACL", "LIST")) if line.startswith("user u "))
    assert theirs.command("ACL", "SETUSER", "copy", *typed(line)) == "OK", line
    copy = text(theirs.command("ACL", "GETUSER", "copy"))
    if with_sorted_commands(copy) != with_sorted_commands(reference):
        yield "LIST", line, (reference, copy)
    for _ in range(20):
        request = any_request(choose)
        answers = ask("ACL", "DRYRUN", "u", *request)
        if answers[0] != answers[1]:
            yield request, *answers
