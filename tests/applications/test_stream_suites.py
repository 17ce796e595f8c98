"""Libraries' own tests of streams: what passes with Redis 8.0 passes at a follower's plain listener.

They use port 6379 and others, and flush what they find there. So `make stream-suites` gives them a network of their own.
A second run tells the suites that kvd is Redis 8.8, whose stream commands it has. The tests that this adds must pass too.
"""

import concurrent.futures
import json
import os
import re
import subprocess
import sys
import types
from pathlib import Path
from xml.etree import ElementTree

import pytest

from balancer import Balancer
from failovers import BUILT, PROGRAMS, hand_over, kill_and_start_again
from kvd_cluster import STEADY, Cluster
from redis_reference import RedisReference

PORT = 6379
TRIES = 3  # centrifuge's tests count on times, and on messages that a failover may drop
DIFFERENCES = (
    "nil lag in XINFO GROUPS", "nil lag in XINFO STREAM FULL", "test_xgroup_setid",  # they expect a lag of nil or -1; kvd's is exact
    "_fixed_max_entries_read",  # Redis 8.2.2 caps ENTRIESREAD; kvd takes it as Redis 7.4 does
    "test_xinfo_stream_idempotent_fields",  # kvd shows these only for a stream that uses IDMP
)
pytestmark = [pytest.mark.seconds(1800), pytest.mark.skipif("KVD_TEST_OWN_NETWORK" not in os.environ, reason="run `make stream-suites`")]


def run(command, directory, **environment):
    return subprocess.run(command, cwd=directory, env={**os.environ, **environment}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", check=False).stdout


def read_report(path, output):
    """For each test that has run: why it failed, or "" if it passed."""
    assert path.exists(), output
    cases = [case for case in ElementTree.parse(path).iter("testcase") if case.find("skipped") is None]
    path.unlink()
    return {"%s %s" % (case.get("classname"), case.get("name")): "".join(part.text for part in case if part.tag in ("failure", "error"))
            for case in cases if not case.get("name").endswith("Suite]")}


def go_redis(directory, version, focus="Commands streams"):
    report, endpoints = Path(directory, "report.xml"), Path(directory, "endpoints.json")
    endpoints.write_text(json.dumps({"only": {"endpoints": ["redis://127.0.0.1:%d" % PORT]}}))
    command = [os.path.join(BUILT, "go-redis.test"), "-test.run", "^TestGinkgoSuite$", "-ginkgo.focus", focus,
               "-ginkgo.junit-report", report]
    # With RE_CLUSTER it needs only one server.
    return read_report(report, run(command, directory, RE_CLUSTER="true", REDIS_ENDPOINTS_CONFIG_PATH=endpoints, REDIS_VERSION=version))


def redis_py(directory, version, tests=("-k", "test_x", "tests/test_commands.py"), protocols="23"):
    tree = os.environ.get("REDIS_PY_TREE") or pytest.skip("REDIS_PY_TREE is not set")
    report, url, results = Path(directory, "report.xml"), "redis://127.0.0.1:%d/0" % PORT, {}
    for protocol in protocols:
        command = [sys.executable, "-B", "-m", "pytest", "-p", "no:cacheprovider", "-p", "redis_py_version", "--tb=short",
                   "--redis-url", url, "--redis-mod-url", url, "--protocol", protocol, "--junit-prefix", "RESP" + protocol,
                   "--junit-xml=%s" % report, "-o", "filterwarnings=", *tests]
        results.update(read_report(report, run(command, tree, PYTHONPATH=PROGRAMS, REDIS_VERSION=version)))
    return results


def centrifuge(directory, names=()):
    """Without those for Redis Cluster, Sentinel, replicas, Valkey and Dragonfly."""
    chosen = "^(%s)$" % "|".join(names) if names else "^TestRedis|TwoNodes"
    output = run([os.path.join(BUILT, "centrifuge.test"), "-test.v", "-test.parallel", "4", "-test.run", chosen, "-test.skip",
                  "Cluster|Sentinel|Sharded|DetachedReplica|ProbeStarves|SlotMigration|RejectsChannel|./(?i)cluster|./^(vk|df)_"], directory)
    assert re.search("^(PASS|FAIL)$", output, re.M), output[-5000:]
    return {name: "" if outcome == "PASS" else "failed: " + "".join(re.findall(r"^=== \w+ +%s\b.*\n((?: .*\n)*)" % name, output, re.M))
            for outcome, name in re.findall(r"^--- (PASS|FAIL): (\w+)", output, re.M)}


def at(node, suite, *arguments):
    with Balancer([node]) as balancer:
        balancer.address(port=PORT)
        return suite(*arguments)


def with_redis(suite, directory, *arguments):
    with RedisReference(directory, program=os.environ["KVD_TEST_NEWER_REDIS"]) as redis:
        results = at(types.SimpleNamespace(host="127.0.0.1", plain_port=redis.port), suite, directory, *arguments)
    print("\n%s: %s with Redis 8.0" % (suite.__name__, count(results)), *(name for name in results if results[name]))
    assert list(results.values()).count("") > 20, results
    return results


def count(results):
    return "%d of %d pass" % (list(results.values()).count(""), len(results))


def failed_only_here(ours, theirs):
    return {name: ours.get(name, "it did not run") for name in {**ours, **theirs} if ours.get(name) != "" and not theirs.get(name)}


def explain(failed):
    return "\n".join("==== %s\n%s" % (name, why[:1500]) for name, why in failed.items())


@pytest.mark.parametrize("suite", [go_redis, redis_py])
def test_a_client_passes_as_with_redis(suite, scratch):
    theirs = with_redis(suite, scratch, "8.0")
    with Cluster(settings=STEADY, plain=True) as cluster:
        ours = at(cluster.followers()[0], suite, scratch, "8.0")
        later = {name: why for name, why in at(cluster.followers()[0], suite, scratch, "8.8").items() if name not in ours}
        print("%s with kvd; of those for later versions, %s" % (count(ours), count(later)))
        failed = failed_only_here({**ours, **later}, theirs)
        known = {name for name in {**ours, **later} if name.endswith(DIFFERENCES)}
        assert later and set(failed) == known, explain({name: failed.get(name, "it passes now") for name in set(failed) ^ known})
        cluster.wait_until_equal()


def test_centrifuge_passes_while_leaders_are_killed(scratch):
    """Its own node stays: the tests expect no broken connection."""
    theirs, failed = with_redis(centrifuge, scratch), {}
    with Cluster(plain=True) as cluster, concurrent.futures.ThreadPoolExecutor() as threads:
        home, *others = cluster.nodes
        for _ in range(TRIES):
            task, kills = threads.submit(at, home, centrifuge, scratch, list(failed)), 0
            while concurrent.futures.wait([task], 3).not_done:
                hand_over(cluster, others[kills % 2])
                kill_and_start_again(cluster, others[kills % 2])
                kills += 1
            failed = failed_only_here(task.result(), dict.fromkeys(failed, "") or theirs)
            print("%s with kvd, while %d leaders were killed" % (count(task.result()), kills), *failed)
            if not failed:
                break
        assert not failed, explain(failed)
        cluster.wait_until_equal()
