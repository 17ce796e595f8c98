"""Messages that go through the log keep their place among the requests of other connections of their node."""

from gateways import Gateway
from kvd_cluster import STEADY, Cluster, standalone
from resp import Connection
from silent_leader import frozen


def test_unsubscribe_does_not_pass_a_message_on_its_way_to_the_leader():
    with Cluster(plain=True, settings=STEADY) as cluster, Gateway(cluster) as gateway:
        leader, follower = cluster.wait_for_leader(), cluster.followers()[0]
        with Connection(gateway.address) as far, standalone(follower) as subscriber, standalone(follower) as publisher:
            far.command("SUBSCRIBE", "news")  # so these messages take the log
            subscriber.command("SUBSCRIBE", "news")
            assert publisher.command("SET", "k", "v") == "OK"
            with frozen(leader):
                for client, request in (publisher, ("PUBLISH", "news", "last")), (subscriber, ("UNSUBSCRIBE",)):
                    client.send(*request)
                    assert follower.command("PING") == follower.command("PING") == "PONG"  # it has read the request
            assert subscriber.read_reply() == [b"message", b"news", b"last"]
            assert subscriber.read_reply() == [b"unsubscribe", b"news", 0]
