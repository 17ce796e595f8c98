"""The package's program, which is optimised with a profile, keeps the same data as one without. `make test-profile` runs this."""

import os

import pytest

from json_model import Model
from kvd_cluster import REPOSITORY, STEADY, Cluster
from random_collections import Commands
from random_commands import any_command
from random_sort_and_geo import Places
from random_streams import StreamCommands
from resp import ErrorReply
from seeds import seeded_random

PROFILED, PLAIN = (os.path.join(REPOSITORY, folder, "kvd") for folder in ("build-package", "build"))


def arithmetic(choose):
    """Here two compilations are most likely to differ."""
    number, key = repr(choose.uniform(-1, 1) * 10 ** choose.randint(-12, 12)), choose.randrange(5)
    return choose.choice([
        ("INCRBYFLOAT", f"float{key}", number), ("HINCRBYFLOAT", "floats", key, number), ("ZINCRBY", f"scores{key}", number, choose.randrange(20)),
        ("ZUNIONSTORE", "weighed", 2, f"scores{key}", "scores0", "WEIGHTS", number, 1 / 3), ("PFADD", f"sketch{key}", number),
        ("PFCOUNT", f"sketch{key}"), ("PFMERGE", "sketch0", f"sketch{key}"), ("BF.INSERT", f"filter{key}", "CAPACITY", 20, "ERROR", 0.003, "ITEMS", number)])


@pytest.mark.parametrize("programs", [(PROFILED, PLAIN, PLAIN), (PLAIN, PROFILED, PROFILED)], ids=["one with a profile", "two"])
def test_nodes_with_and_without_a_profile_stay_equal(programs):
    assert os.path.exists(os.path.join(REPOSITORY, "build-package", "training", "counts", "raft", "raft.gcda")), "the package has no profile"

    def configure(cluster):
        for node, program in zip(cluster.nodes, programs):
            node.binary = program

    choose = seeded_random()
    collections, places, streams, document = Commands(choose, "many"), Places(choose), StreamCommands(choose), Model(choose, "document", 20)
    draws = [lambda: any_command(choose), lambda: collections.any("mixed"), places.any, streams.for_entries, lambda: document.next()[0],
             lambda: arithmetic(choose)]
    with Cluster(3, STEADY, configure=configure, plain=True) as cluster, cluster.wait_for_leader().connect(60) as client:
        assert client.command("CONFIG", "SET", "json", "yes", "bloom", "yes") == "OK"
        for draw in draws:
            accepted = 0
            for _ in range(40):
                replies = client.pipeline([draw() for _ in range(200)])
                accepted += sum(not isinstance(reply, ErrorReply) for reply in replies)
                cluster.wait_until_equal()
            assert accepted > 2000
