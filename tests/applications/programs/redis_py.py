"""redis-py with its default settings."""

import os
import sys

import redis
from redis.cluster import ClusterNode

from sentinel_settings import FOR_SENTINELS, SENTINELS


def connect(host, port, nodes):
    """`nodes`, if any: of a cluster."""
    settings = {}
    if "TEST_CA" in os.environ:
        settings = {"ssl": True, "ssl_ca_certs": os.environ["TEST_CA"], "ssl_check_hostname": True,
                    "username": os.environ.get("TEST_USER"), "password": os.environ.get("TEST_PASSWORD")}
    if SENTINELS:
        sentinel = redis.Sentinel(SENTINELS, sentinel_kwargs=FOR_SENTINELS, **settings)
        return (sentinel.slave_for if "TEST_REPLICA" in os.environ else sentinel.master_for)("mymaster")
    if not nodes:
        return redis.Redis(host=host, port=int(port), **settings)
    seeds = [ClusterNode(host, int(port), redis_connection=redis.Redis(host=host, port=int(port), **settings))
             for host, port in (node.split(":") for node in nodes.split(","))]
    return redis.RedisCluster(startup_nodes=seeds, dynamic_startup_nodes=False, **settings)


client = None
scripts = {}


def run(operation, *arguments):
    if operation == "incr":
        return client.incr(*arguments)
    if operation == "read":
        return "%s %s" % (client.get(*arguments).decode(), client.role()[0].decode())
    if operation == "set":
        return client.set(*arguments)
    if operation == "pop":
        return (client.rpop(*arguments) or b"").decode()
    if operation == "wait":
        return (client.brpop(arguments, 1) or [b""])[-1].decode()
    if operation == "multi":
        with client.pipeline() as pipe:
            for key in arguments:
                pipe.incr(key)
            return "%d %d" % tuple(pipe.execute())
    path, key, token = arguments
    if path not in scripts:
        with open(path) as file:
            scripts[path] = client.register_script(file.read())
    return scripts[path](keys=[key], args=[token])


for line in sys.stdin:
    try:
        client = client or connect(sys.argv[1], sys.argv[2], os.environ.get("TEST_NODES"))
        print("ok", run(*line.split()), flush=True)
    except (redis.RedisError, IndexError) as error:  # 4.3 has the second when a replica has become the master
        print("error", error, flush=True)
