"""message_pauses.py: how long a subscriber at a gateway gets no message, after a node has frozen.

One client of the gateway publishes, and another one gets each message before the next is sent. The figure is the longest time between
two of them. The gateway is not attached to the follower that freezes.
"""
import time

from gateways import Gateway
from kvd_cluster import Cluster, Node

SETTLE_S = 0.4
FROZEN_S = 2.5  # longer than the other nodes wait for a frozen one


def longest_pause(gateway: Gateway, frozen: Node) -> float:
    with gateway.connect() as subscriber, gateway.connect() as publisher:
        subscriber.command("SUBSCRIBE", "news")
        moments = [time.monotonic()]
        frozen.pause()
        while moments[-1] < moments[0] + FROZEN_S:
            text = b"%d" % len(moments)
            assert publisher.command("PUBLISH", "news", text) == 1 and subscriber.read_reply()[-1] == text
            moments.append(time.monotonic())
            time.sleep(0.001)
        frozen.resume()
    return max(later - earlier for earlier, later in zip(moments, moments[1:]))


def measure(cluster: Cluster, role: str, count: int) -> list[float]:
    """`role` is "leader" or "follower". Returns seconds."""
    pauses = []
    with Gateway(cluster) as gateway:
        for _ in range(count):
            time.sleep(SETTLE_S)
            frozen = cluster.wait_for_leader() if role == "leader" else next(one for one in cluster.followers() if one is not gateway.node())
            pauses.append(longest_pause(gateway, frozen))
            cluster.wait_until_all_follow()
    return pauses
