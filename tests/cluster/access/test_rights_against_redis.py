"""Users with random rules may do the same in kvd and in redis-server, command by command, and are told in the same words."""

import itertools

from kvd_cluster import Cluster
from random_rules import differences, text
from redis_reference import RedisReference
from resp import Connection
from seeds import seeded_random


def test_random_users_have_the_rights_of_redis(scratch):
    choose = seeded_random()
    with Cluster(1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.nodes[0].address, 30) as ours, Connection(redis.address, 30) as theirs:
        for number in range(300):
            for what, mine, reference in differences(choose, ours, theirs):
                raise AssertionError("user %d: %r\nkvd   %r\nredis %r" % (number, what, mine, reference))


def test_rules_may_name_all_commands_of_redis(scratch):
    with Cluster(1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.nodes[0].address, 30) as ours, Connection(redis.address, 30) as theirs:
        names = text(theirs.command("COMMAND", "LIST"))
        assert len(names) > 300
        assert not [name for name in names if ours.command("ACL", "SETUSER", "u", "+" + name) != "OK"]
        categories = text(theirs.command("ACL", "CAT"))
        assert text(ours.command("ACL", "CAT")) == [*categories, "json", "bloom"]
        known = {name for category in categories for name in text(ours.command("ACL", "CAT", category))}
        for category in categories:
            listed = [set(text(connection.command("ACL", "CAT", category))) for connection in (ours, theirs)]
            assert listed[0] & set(names) == listed[1] & known, category


def test_the_keys_behind_a_malformed_count_are_those_of_redis(scratch):
    shapes = [("ZINTERCARD", None), ("ZUNIONSTORE", "to", None), ("BLMPOP", 1, None), ("EVAL", "return 1", None)]
    counts = ["1.5", " 2", "+1", "0" * 40 + "2", "1x", "x", "3.0", "-1.0", 1 - 2**32]  # Redis 7.0 and 7.4 disagree on 2**32 + 1
    with Cluster(1) as cluster, RedisReference(scratch) as redis, \
            Connection(cluster.nodes[0].address, 30) as ours, Connection(redis.address, 30) as theirs:
        for keys, shape, count in itertools.product(["~none", "~a", "%R~*", "~a ~b"], shapes, counts):
            request = [count if word is None else word for word in shape] + ["a", "b"]
            questions = [("ACL", "SETUSER", "u", "reset", "+@all", *keys.split()), ("ACL", "DRYRUN", "u", *request),
                         ("COMMAND", "GETKEYSANDFLAGS", *request)]
            assert repr(ours.pipeline(questions)) == repr(theirs.pipeline(questions)), (keys, request)
