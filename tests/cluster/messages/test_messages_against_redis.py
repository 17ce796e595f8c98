"""Publish and subscribe: kvd's clients, spread over three nodes, get the bytes that those of one redis-server get."""


import pytest

from kvd_cluster import PATIENCE, STEADY, Cluster, wait_until
from redis_reference import RedisReference
from resp import Connection
from seeds import seeded_random
from two_servers import TypedConnection, in_any_order, leaves

CHANNELS = ["a", "b", "ab", "", b"\x00\r\n\xff", "*"]
PATTERNS = ["*", "a*", "?", "[ab]b", "", "\\*"]
KINDS = {"": CHANNELS, "P": PATTERNS, "S": CHANNELS}
OTHERS = [("PING",), ("PING", "text"), ("PING", 1, 2), ("GET", "k"), ("GET",), ("CONFIG", "GET", "nothing"), ("NOSUCH",), ("ECHO", "a"),
          ("SUBSCRIBE",), ("PUBLISH", "a"), ("DISCARD",), ("PUBSUB",), ("PUBSUB", "NOSUCH"), ("PUBSUB", "NUMPAT", 1),
          ("PUBSUB", "CHANNELS", 1, 2), ("PUBSUB", "NUMSUB"), ("EVAL", "return redis.pcall('SUBSCRIBE', 'a')", 0)]
END = "the end"


@pytest.fixture(scope="module")
def cluster():
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        yield cluster


@pytest.fixture(scope="module")
def redis(tmp_path_factory):
    with RedisReference(str(tmp_path_factory.mktemp("redis"))) as reference:
        yield reference


class Pushed(TypedConnection):
    def ask(self, *requests):
        """All that comes because of them."""
        for request in [*requests, ("PING", END)]:
            self.send(*request)
        replies = []
        while leaves(reply := self.read_reply())[-1:] != [END.encode()]:
            replies.append(reply)
        return replies


def plain(node):
    return node.settings["plain-listen"]


def draw_request(draw):
    letter = draw.choice(list(KINDS))
    names = draw.choices(KINDS[letter], k=draw.randint(1, 3))
    return draw.choice([(letter + "SUBSCRIBE", *names)] * 3 + [(letter + "UNSUBSCRIBE", *names)] * 3 +
                       [(letter + "UNSUBSCRIBE",), draw.choice(OTHERS), draw.choice(OTHERS)])


def draw_publishing(draw, number):
    publish = (draw.choice(["PUBLISH", "PUBLISH", "SPUBLISH"]), draw.choice(CHANNELS), draw.choice(["", "message %d" % number]))
    return draw.choice([[publish], [("MULTI",), publish, ("EXEC",)], [("MULTI",), ("DEL", "k"), publish, ("EXEC",)],
                        [("EVAL", "return redis.call(unpack(ARGV))", 0, *publish)]])


def without_order(replies):
    """Which pattern comes first, and which subscription ends first, is open."""
    return sorted(repr((reply.kind, reply.value[:2], reply.value[3:])) for reply in replies), \
        sorted(repr(reply.value[2]) for reply in replies)


@pytest.mark.parametrize("protocol", [2, 3])
def test_random_requests(cluster, redis, protocol):
    draw = seeded_random()
    subscribers, publishers = ([(Pushed(plain(node), 30 * PATIENCE), Pushed(redis.address)) for node in cluster.nodes] for _ in "sp")
    for connection in sum(subscribers + publishers, ()):
        connection.command("HELLO", protocol)
    for number in range(300):
        request = draw_request(draw)
        ours, theirs = (connection.ask(request) for connection in draw.choice(subscribers))
        ends_all = len(request) == 1 and request[0].endswith("UNSUBSCRIBE") and len(theirs) > 1
        assert without_order(ours) == without_order(theirs) if ends_all else ours == theirs, request

        requests = [*draw_publishing(draw, number), ("PUBSUB", "NUMPAT"), ("PUBSUB", draw.choice(["NUMSUB", "SHARDNUMSUB"]), *CHANNELS),
                    ("PUBSUB", draw.choice(["CHANNELS", "SHARDCHANNELS"]), *draw.choices(PATTERNS, k=draw.randint(0, 1)))]
        ours, theirs = (connection.ask(*requests) for connection in draw.choice(publishers))
        assert ours[:-1] == theirs[:-1] and in_any_order(ours[-1]) == in_any_order(theirs[-1]), requests
        for mine, reference in subscribers:
            expected = reference.ask()
            assert without_order([mine.read_reply() for _ in expected]) == without_order(expected), requests
    for mine, reference in subscribers:
        assert mine.ask(("RESET",), ("GET", "k")) == reference.ask(("RESET",), ("GET", "k"))
    for connection in sum(subscribers + publishers, ()):
        connection.close()


def test_what_command_tells(cluster, redis):
    names = ["subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe", "publish", "spublish",
             *("pubsub|" + name for name in ("channels", "help", "numpat", "numsub", "shardchannels", "shardnumsub"))]
    with cluster.nodes[0].connect() as ours, Connection(redis.address) as theirs:
        assert ours.command("COMMAND", "INFO", *names) == theirs.command("COMMAND", "INFO", *names)
        assert sorted(ours.command("ACL", "CAT", "pubsub")) == sorted(theirs.command("ACL", "CAT", "pubsub"))


def fields(text, names):
    return [[word for word in line.split() if word.split("=")[0] in names] for line in text.decode().splitlines()]


def look_at_clients(address):
    with Connection(address) as asker, Connection(address) as subscriber:
        wait_until(lambda: not asker.command("CLIENT", "LIST", "TYPE", "pubsub"), 30, "the end of earlier subscribers")
        subscriber.pipeline([("SUBSCRIBE", "a"), ("SUBSCRIBE", "b"), ("PSUBSCRIBE", "*"), ("SSUBSCRIBE", "a")])
        seen = [fields(asker.command("CLIENT", "LIST", "TYPE", "pubsub"), ("flags", "sub", "psub", "ssub", "cmd")),
                b"flags=P" in asker.command("CLIENT", "LIST", "TYPE", "normal"),
                sorted(line for line in asker.command("INFO", "stats").split() if line.startswith(b"pubsub")),
                asker.command("CLIENT", "KILL", "TYPE", "pubsub"), subscriber.read_until_closed()]
        return seen


def test_what_client_and_info_tell(cluster, redis):
    assert look_at_clients(plain(cluster.nodes[1])) == look_at_clients(redis.address)


def try_rights(address):
    requests = [("PUBLISH", "news.a", 1), ("PUBLISH", "other", 1), ("SPUBLISH", "other", 1), ("SUBSCRIBE", "news.a", "other"),
                ("SSUBSCRIBE", "other"), ("PSUBSCRIBE", "news.a*"), ("UNSUBSCRIBE", "other"), ("PUBSUB", "NUMSUB", "other"),
                ("PUBLISH", "second", 1), ("SUBSCRIBE", "second"), ("MULTI",), ("PUBLISH", "in multi", 1), ("EXEC",),
                ("EVAL", "return redis.pcall('PUBLISH', 'in a script', 1)", 0), ("PSUBSCRIBE", "news.*")]
    with Connection(address) as administrator, Connection(address) as user:
        administrator.pipeline([("ACL", "SETUSER", "reader", "reset", "on", ">p", "+@all", "&news.*", "(+publish &second)"),
                                ("ACL", "LOG", "RESET")])
        seen = [user.command(*request) for request in [("AUTH", "reader", "p"), *requests]]
        seen += [entry[:10] for entry in administrator.command("ACL", "LOG", 100)]
        seen += [administrator.command("ACL", "DRYRUN", "reader", *request) for request in requests[:8]]
        administrator.command("ACL", "SETUSER", "reader", "resetchannels")
        return [*seen, user.read_until_closed()]


def test_rights_on_channels(cluster, redis):
    assert try_rights(plain(cluster.wait_for_leader())) == try_rights(redis.address)
