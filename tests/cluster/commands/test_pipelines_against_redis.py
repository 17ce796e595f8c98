"""A request changes what later ones of its pipeline may do, or causes a push. The bytes are those that redis-server sends."""

import re

import pytest

from gateways import Gateway
from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference
from resp import Connection, encode_command

PIPELINES = [
    "CONFIG SET maxmemory 1; SET a 1; CONFIG SET maxmemory 0; SET a 2",
    "CONFIG SET maxmemory 1; MULTI; INCR a; EXEC; CONFIG SET maxmemory 0; MULTI; INCR a; EXEC",
    "MULTI; CONFIG SET maxmemory 1; EXEC; MULTI; INCR a; EXEC; CONFIG SET maxmemory 0",
    "CLIENT TRACKING ON OPTIN; MULTI; CLIENT TRACKING OFF; EXEC; CLIENT CACHING YES",
    "MULTI; CLIENT TRACKING ON; SET a 0; EXEC; GET a; SET a 1; PING",
    "CLIENT TRACKING ON; GET a; SET a 1; SELECT 0",
    "CLIENT TRACKING ON; GET a; SET a 1; MULTI; GET a; EXEC; SET a 2; GET",
    "WATCH a; INCR a; MULTI; EXEC x; MULTI; INCR b; EXEC",
    "WATCH a; INCR a; MULTI; INCR b; EXEC; MULTI; EXEC x; WATCH a; INCR a; MULTI; INCR b; EXEC",
]


@pytest.fixture(scope="module")
def addresses(tmp_path_factory):
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster) as gateway, RedisReference(str(tmp_path_factory.mktemp("redis"))) as redis:
        cluster.wait_until_all_follow()
        nodes = {"leader": cluster.find_leader(), "follower": cluster.followers()[0]}
        yield {"redis": redis.address, "gateway": gateway.address, **{place: f"{node.host}:{node.plain_port}" for place, node in nodes.items()}}


def send(address, pipeline):
    """Of an error, only its code counts."""
    with Connection(address) as connection:
        connection.pipeline([("HELLO", 3), ("MSET", "a", 0, "b", 0), ("SAVE",)])
        connection.send_raw(b"".join(encode_command(*request.split()) for request in [*pipeline.split(";"), "ECHO END"]))
        return re.sub(rb"(?m)^(-\w+) .*", rb"\1", connection.read_until(b"END\r\n"))


@pytest.mark.parametrize("place", ["leader", "follower", "gateway"])
@pytest.mark.parametrize("pipeline", PIPELINES)
def test_a_pipeline_gets_what_it_gets_from_redis(addresses, pipeline, place):
    assert send(addresses[place], pipeline) == send(addresses["redis"], pipeline)


def test_a_command_that_is_out_of_place_counts_as_failed(addresses):
    def counts(address):
        replies = send(address, "CONFIG RESETSTAT") + send(address, "EXEC; DISCARD; MULTI; MULTI; WATCH a; DISCARD; INFO commandstats")
        return sorted(re.findall(rb"cmdstat_(exec|discard|multi|watch):calls=(\d+).*rejected_calls=(\d+),failed_calls=(\d+)", replies))

    assert counts(addresses["leader"]) == counts(addresses["redis"])
