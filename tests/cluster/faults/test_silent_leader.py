"""With default settings, a leader that freezes or is cut off costs the clients of other nodes a pause and no error.
tests/proofs/test_default_timeouts.py is the long form."""

import pytest

import network as network_module
from kvd_cluster import Cluster, runs_under_sanitizer
from silent_leader import cut_off_in, describe, frozen, listen_plainly, lose_leader

REASON = network_module.why_not()
pytestmark = pytest.mark.skipif(runs_under_sanitizer(), reason="the defaults are made for a server at its usual speed")


def test_a_leader_that_freezes_costs_no_error():
    with Cluster(plain=True) as cluster:
        print(describe([lose_leader(cluster, frozen) for _ in range(2)]))


@pytest.mark.skipif(REASON is not None, reason="partition tests: %s" % REASON)
def test_a_leader_that_is_cut_off_costs_no_error():
    with network_module.Network() as network:
        cluster = Cluster(plain=True, configure=network_module.configure_cluster(network))
        listen_plainly(cluster)
        with cluster:
            print(describe([lose_leader(cluster, cut_off_in(network))]))
