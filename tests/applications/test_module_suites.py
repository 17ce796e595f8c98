"""Libraries' own tests of JSON and Bloom filters, in RESP2 and RESP3, at a follower's plain listener and through a gateway.

They flush what they find on fixed ports, so `make module-suites` gives them a network of their own.
"""

import os
import re
import types
from pathlib import Path

import pytest

import test_stream_suites as suites
from balancer import Balancer
from failovers import BUILT
from gateways import Gateway
from kvd_cluster import STEADY, Cluster

PORTS = (suites.PORT, 6356, 6378, 6381, 6382, 7007, 7010)
# The JSON tests in Go always ask for RESP3. For RESP2, these requests become HELLO 2. rueidis ignores the reply to its one.
GREETINGS = {"go_redis": rb"\*2\r\n\$5\r\nhello\r\n\$1\r\n3\r\n",
             "rueidis": rb"\*4\r\n\$6\r\nCLIENT\r\n\$7\r\nSETINFO\r\n\$7\r\nLIB-VER\r\n\$\d+\r\n.*\r\n"}
# A pattern for the protocol and a test's name, and a part of its error.
EXCEPTIONS = {
    "JSON and RediSearch operations": "FT.CREATE",
    "test_bf_reserve$": "CF.RESERVE",
    "test_bf_scandump_and_loadchunk$": "bf.debug",
    r"JSON(Del|Forget) with \$": r'[{\"b\":[\"a\",\"b\"],\"nested\"',  # Redis fills the gap in an object with its last member
    # These expect the replies of RESP3:
    r"^2 .*JSONNumIncrBy with \$": "[7.0]",
    "^2 Adapter.*(with specific options|BFInfoCapacity)": "is not a map",
}
pytestmark = [pytest.mark.seconds(1800), pytest.mark.skipif("KVD_TEST_OWN_NETWORK" not in os.environ, reason="run `make module-suites`")]


def go_redis(directory, _):
    return suites.go_redis(directory, "7.4", "JSON Commands|Advanced JSON|Probabilistic commands.* bloom ")


def rueidis(directory, _):
    report = Path(directory, "report.xml")
    command = [os.path.join(BUILT, "rueidiscompat.test"), "-test.run", "^TestAdapter$", "-ginkgo.focus", "JSON Commands|ProbabilisticCmdable bloom",
               "-ginkgo.junit-report", report]
    return suites.read_report(report, suites.run(command, directory))


def redis_py(directory, protocol):
    return suites.redis_py(directory, "7.4.0", ("-k", "test_json.py or test_bf_", "tests/test_json.py", "tests/test_bloom.py"), protocol)


@pytest.mark.parametrize("place", ["follower", "gateway"])
@pytest.mark.parametrize("protocol", "23")
@pytest.mark.parametrize("suite", [go_redis, rueidis, redis_py])
def test_a_client_passes(suite, protocol, place, scratch):
    changed = []

    def to_resp2(requests):
        changed.extend(re.findall(GREETINGS[suite.__name__], requests))
        return re.sub(GREETINGS[suite.__name__], b"HELLO 2\r\n", requests)

    rewrites = protocol == "2" and suite is not redis_py
    with Cluster(settings=STEADY, plain=True) as cluster, Gateway(cluster) as gateway:
        node = cluster.followers()[0] if place == "follower" else types.SimpleNamespace(host=gateway.host, plain_port=gateway.client_port)
        with Balancer([node], to_resp2 if rewrites else bytes) as balancer:
            for port in PORTS:
                balancer.address(port=port)
            results = suite(scratch, protocol)
        print(suites.count(results))
        assert len(results) > 30 and bool(changed) == rewrites, suites.explain(results)
        expected = {name: error for name in results for pattern, error in EXCEPTIONS.items() if re.search(pattern, protocol + " " + name)}
        wrong = {name: why or "it passes now" for name, why in results.items() if (expected[name] not in why if name in expected else why)}
        assert not wrong, suites.explain(wrong)
        cluster.wait_until_equal()
