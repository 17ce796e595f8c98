"""Clients at the leader, at followers and behind gateways use random sets of features while the leader changes. They get the replies and
pushes that the clients of one redis-server get, and leave the same data.

A failure names its round, and prints its requests. KVD_TEST_ROUND plays only that one, and KVD_TEST_LONG=N plays N times as many.
"""

import os
import random
from collections import Counter

import pytest

from mirrored_cluster import MirroredCluster, patient_cluster
from random_clients import FEATURES, Round
from redis_reference import RedisReference
from seeds import seeded_random

LONG = max(1, int(os.environ.get("KVD_TEST_LONG", 0)))
ROUNDS, STEPS = 16 * LONG, 150
pytestmark = pytest.mark.seconds(300 * LONG)

# What must have happened, or the test has proved little.
EXPECTED = {"woken", "messages", "events", "invalidations", "closed by the server", "failovers of a gateway", "hand_over", "change_rights", "monitor",
            "restore", *("requests at a %s in RESP%d" % (place, protocol) for place in ("leader", "follower", "gateway") for protocol in (2, 3))}


def play(seed, cluster, redis, tally):
    choose = random.Random(seed)
    share = choose.choice([0.3, 0.6, 0.9])
    features = {feature for feature in FEATURES if choose.random() < share}
    with MirroredCluster(cluster, redis.address, *choose.sample(cluster.nodes, 2), tally) as both:
        try:
            Round(choose, both, features).play(STEPS)
        except Exception as error:
            print(both.story())
            raise AssertionError("KVD_TEST_ROUND=%d (%s)\n%s" % (seed, ", ".join(sorted(features)), error)) from error


def test_features_are_right_together(scratch):
    choose, tally = seeded_random(), Counter()
    seeds = [int(os.environ["KVD_TEST_ROUND"])] if "KVD_TEST_ROUND" in os.environ else [choose.getrandbits(32) for _ in range(ROUNDS)]
    with patient_cluster() as cluster, RedisReference(scratch, options=("--hz", "500")) as redis:
        for seed in seeds:
            play(seed, cluster, redis, tally)
    print(dict(tally))
    assert len(seeds) == 1 or not EXPECTED - set(+tally)
