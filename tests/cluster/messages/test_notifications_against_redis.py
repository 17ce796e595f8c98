"""Random commands cause the same keyspace notifications in kvd and in redis-server, in the same order, at every node."""

import os
import shutil
import tempfile

import pytest

from key_listener import CONFIG_GET, KeyListener, config_set, set_mark
from kvd_cluster import STEADY, Cluster, test_directory_root as directory_root
from random_collections import ALL_KEYS, Commands
from random_commands import any_command, model
from random_sort_and_geo import Places, sort_command, things_to_sort
from redis_reference import RedisReference
from resp import Connection
from seeds import seeded_random
from two_servers import CALL, short

LONG = max(1, int(os.environ.get("KVD_TEST_LONG", 0)))
NOT_IN_SCRIPTS = {"SWAPDB", "SELECT", "EVAL", "NOSUCH"}
pytestmark = pytest.mark.seconds(120 + 60 * LONG)

NAMES = """
    append copy_to del expire georadiusstore geosearchstore hdel hincrby hincrbyfloat hset incrby incrbyfloat linsert lpop lpush lrem
    lset ltrim move_from move_to new persist pfadd rename_from rename_to restore rpop rpush sadd sdiffstore set setbit setrange
    sinterstore sortstore spop srem sunionstore zadd zdiffstore zincr zinterstore zpopmax zpopmin zrangestore zrem zremrangebylex
    zremrangebyrank zremrangebyscore zunionstore""".split()


class Both:
    def __init__(self, cluster, redis, choose):
        self.choose = choose
        self.addresses = ["127.0.0.1:%d" % node.plain_port for node in cluster.nodes], redis.address
        self.listeners = [KeyListener(address) for address in self.addresses[0]]
        self.reference = KeyListener(redis.address)
        self.ours = self.theirs = self.classes = None
        self.names, self.count = set(), 0

    def close(self):
        for connection in (self.ours, self.theirs, self.reference, *self.listeners):
            connection.close()

    def begin(self, classes):
        """With no keys, and at any node."""
        self.classes = classes
        if self.ours:
            self.ours.close()
            self.theirs.close()
        self.ours, self.theirs = Connection(self.choose.choice(self.addresses[0]), 60), Connection(self.addresses[1], 60)
        for server in (self.ours, self.theirs):
            assert server.pipeline([("FLUSHALL",), config_set(classes)]) == ["OK", "OK"]

    def in_any_way(self, requests):
        """What kvd is sent, and what redis-server."""
        way = self.choose.random()
        models = [model(request) for request in requests]
        if way < 0.15:
            return ([("MULTI",), *some[:5], ("EXEC",), *some[5:]] for some in (requests, models))
        if way < 0.3:
            return ([mine if other[0] in NOT_IN_SCRIPTS else ("EVAL", CALL, 0, *mine) for mine, other in zip(some, models)]
                    for some in (requests, models))
        return requests, models

    def ask(self, requests):
        mine, reference = self.in_any_way(requests)
        self.ours.pipeline(mine)
        self.theirs.pipeline(reference)
        expected = self.reference.until(set_mark(self.theirs, self.classes))
        mark = set_mark(self.ours)
        for heard in [listener.until(mark) for listener in self.listeners]:  # all are read first: a failure leaves no events for the next test
            at = next((i for i, pair in enumerate(zip(heard, expected)) if pair[0] != pair[1]), min(len(heard), len(expected)))
            assert heard == expected, "event %d: kvd %s, redis %s, of\n%s" % (
                at, short(heard[at:at + 4]), short(expected[at:at + 4]), "\n".join(map(short, mine)))
        self.names |= {message for channel, message in expected if channel.startswith("__keyspace")}
        self.count += len(expected)


def strings_and_keys(choose):
    return [[any_command(choose) for _ in range(30)] for _ in range(30)]


def collections(choose, family):
    """SPOP takes other members in each server: so the key goes afterwards."""
    commands = Commands(choose, choose.choice(["few", "few", "integers", "many"]))
    return [[one for request in (commands.any(family) for _ in range(30))
             for one in ([request, ("DEL", *request[1:2])] if request[0] == "SPOP" else [request])] for _ in range(15)]


def sorts(choose):
    return [things_to_sort(choose), *([sort_command(choose) for _ in range(30)] for _ in range(3))]


def searches(choose):
    places = Places(choose)
    return [places.first(), *([places.any() for _ in range(30)] for _ in range(8))]


def restores(both):
    dumps = [dump for dump in both.theirs.pipeline([("DUMP", key) for key in ALL_KEYS]) if dump]
    return [("RESTORE", both.choose.choice(ALL_KEYS), *both.choose.choice([(0, dump), (10**7, dump, "REPLACE"), (1, dump, "REPLACE", "ABSTTL")]))
            for dump in dumps]


@pytest.fixture(scope="module")
def both():
    directory = tempfile.mkdtemp(prefix="kvd-test-", dir=directory_root())
    with Cluster(settings=STEADY, plain=True) as cluster, RedisReference(directory) as redis:
        cluster.wait_until_all_follow()
        servers = Both(cluster, redis, seeded_random())
        yield servers
        servers.close()
        cluster.wait_until_equal()
    shutil.rmtree(directory)


def play(both, classes):
    choose = both.choose
    families = (collections(choose, family) for family in ("hash", "list", "set", "zset", "zset", "mixed"))
    for batches in (strings_and_keys(choose), *families, sorts(choose), searches(choose)):
        both.begin(classes())
        for requests in batches:
            both.ask(requests)
        both.ask(restores(both))


def test_all_events(both, capsys):
    """Until each name has come."""
    for number in range(20 + LONG):
        play(both, lambda: "KEAn")
        if number + 1 >= LONG and both.names >= set(NAMES):
            break
    assert sorted(both.names) == NAMES
    with capsys.disabled():
        print("\n    %d messages at each of 3 nodes" % both.count)


def test_some_classes(both):
    for _ in range(LONG):
        play(both, lambda: both.choose.choice(["K", "E", "KE"]) + "".join(both.choose.sample("g$lshzxetdn", 5)))


def test_classes_are_read_and_told_as_in_redis(both):
    both.begin("")
    for text in ["A", "KA", "EAm", "g$lshzxetd", "AKE?", " ", "k", *("".join(both.choose.choices("g$lshzxetdnKEm", k=6)) for _ in range(30))]:
        requests = [("CONFIG", "SET", "Notify-Keyspace-Events", text), CONFIG_GET]
        mine, reference = (str(server.pipeline(requests)).lower() for server in (both.ours, both.theirs))
        assert mine == reference
