"""Workers at all nodes get each job once while nothing fails: through an upgrade, and beside a long script."""


import pytest

import earlier
from growing import Growing
from job_flow import Jobs
from kvcli import kvcli
from kvd_cluster import Cluster, kvd_binary, wait_until
from resp import Connection
from upgrades import let_lead, restart_with


@pytest.mark.seconds(300)
@pytest.mark.parametrize("in_doubt", ["lose", "put-back"])
@pytest.mark.parametrize("first, between, rules", [
    pytest.param(earlier.THIRD_RELEASE, [earlier.FOURTH_RELEASE, earlier.FIFTH_RELEASE, earlier.SIXTH_RELEASE], 10, marks=pytest.mark.oldest_releases),
    pytest.param(earlier.FOURTH_RELEASE, [earlier.FIFTH_RELEASE, earlier.SIXTH_RELEASE], 10, marks=pytest.mark.oldest_releases),
    pytest.param(earlier.FIFTH_RELEASE, [earlier.SIXTH_RELEASE], 10, marks=pytest.mark.oldest_releases),
    pytest.param(earlier.SIXTH_RELEASE, [earlier.LAST_RELEASE], 11, marks=pytest.mark.oldest_releases), (earlier.LAST_RELEASE, [], 12)])
def test_a_rolling_upgrade_loses_no_job(first, between, rules, in_doubt):
    """Also by way of a release that was never finalized. At version 8 blocked clients ask again by themselves, and their pops meet the rise."""
    released = earlier.released(first)
    with Growing(3, 3, {"pops-in-doubt": in_doubt, "command-timeout": "10s"}, plain=True) as cluster:
        for node in cluster.nodes:
            node.binary = released
        cluster.start()
        with Jobs(cluster) as jobs:
            for release in between:
                for node in cluster.nodes:
                    jobs.go_on()
                    restart_with(cluster, node, earlier.released(release))
            wait_until(lambda: cluster.leader().status()["rules_version"] == rules, 20, "the rules of the release")
            for node in cluster.nodes:
                jobs.go_on()
                restart_with(cluster, node, kvd_binary())
                jobs.go_on()
                let_lead(cluster, node)
            assert cluster.leader().status()["rules_version"] == max(rules, 11)
            wait_until(lambda: kvcli(cluster.nodes, "finalize").returncode == 0, 20, "the upgrade is finalized")
            jobs.check()


BUSY = """local function now() local t = redis.call('TIME') return t[1] + t[2] / 1e6 end
local begin = now() while now() - begin < 2.6 do end return 1"""


def test_a_long_script_repeats_no_job():
    """It holds up all confirmations for longer than a node may be silent."""
    with Cluster(settings={"pops-in-doubt": "put-back", "command-timeout": "1s", "election-timeout": "1s"}, plain=True) as cluster:
        leader = cluster.wait_for_leader()
        with Jobs(cluster) as jobs, Connection("127.0.0.1:%d" % leader.plain_port, 30) as connection:
            jobs.go_on()
            assert connection.command("EVAL", BUSY, 0) == 1
            jobs.check()
