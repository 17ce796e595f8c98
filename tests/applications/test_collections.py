"""Applications that keep their data in hashes, lists, sets and sorted sets. Each program checks its own results.

They run at a follower's plain listener. They run on redis-server too: a program that fails there is wrong itself.
"""

import os
import re
import subprocess
import sys

import pytest

from failovers import PROGRAMS
from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference
from resp import Connection

# The program, and some commands that it must have used: many libraries hide errors, and go on without their cache.
APPLICATIONS = {
    "Laravel-tags": (["php", "types_laravel_tags.php"], "sadd sscan"),
    "Laravel-queue": (["php", "types_laravel_queue.php"], "rpush lpop zadd zrem zrangebyscore zremrangebyrank"),
    "Symfony-tags": (["php", "types_symfony.php"], "sadd sscan"),
    "django-cacheops": ([sys.executable, "types_cacheops.py"], "sadd sunion"),
    "requests-cache": ([sys.executable, "types_requests_cache.py"], "hset hget hgetall"),
    "tooz": ([sys.executable, "types_tooz.py"], "sadd hset hkeys hdel"),
    "CHI": (["perl", "types_chi.pl"], "sadd smembers srem"),
    "SpamAssassin": (["perl", "types_spamassassin.pl"], "hincrby hmget"),
    "rspamd": ([sys.executable, "types_rspamd.py"], "hincrby hget hset"),
    "Docker-registry": ([sys.executable, "types_registry.py"], "sadd sismember hmset hmget"),
}
EXPECTED_ERRORS = {"NOSCRIPT"}  # clients load a script when they are told so


def run(name, port, directory):
    environment = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
    subprocess.run([*APPLICATIONS[name][0], "127.0.0.1", str(port), directory], cwd=PROGRAMS, env=environment, check=True, timeout=120)


@pytest.mark.parametrize("name", APPLICATIONS)
def test_the_program_is_right(name, scratch):
    with RedisReference(scratch) as redis:
        run(name, redis.port, scratch)


@pytest.mark.parametrize("name", APPLICATIONS)
def test_application(name, scratch):
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        run(name, cluster.followers()[0].plain_port, scratch)
        cluster.wait_until_equal()
        counted = ""
        for node in cluster.nodes:
            with Connection(node.address) as connection:
                counted += connection.command("INFO", "commandstats", "errorstats").decode()
        assert set(APPLICATIONS[name][1].split()) <= set(re.findall(r"cmdstat_(\w+):calls=[1-9]", counted))
        assert set(re.findall(r"errorstat_(\w+)", counted)) <= EXPECTED_ERRORS, counted
