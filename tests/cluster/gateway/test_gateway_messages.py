"""A subscriber behind a gateway gets each acknowledged message once, or is disconnected. `make report` has many more faults."""

import select
import time

import pytest

from gateway_chat import Chat
from gateways import Gateway, hit, killed, lossy_gateway
from kvd_cluster import STEADY, Cluster, rounds, wait_until
from resp import Connection
from silent_leader import frozen


@pytest.fixture(scope="module")
def steady():
    with Cluster(3, {**STEADY, "pending-bytes": "4MiB"}, plain=True) as cluster:
        yield cluster


@pytest.mark.parametrize("fault", [killed, frozen])
def test_no_message_is_lost_or_repeated(fault):
    with Cluster() as cluster, Gateway(cluster) as one, Gateway(cluster) as other, Chat([one, other]) as chat:
        for number in range(2 * rounds(1)):
            hit(one, chat, fault, number % 2 == 0)
        assert one.metric("failovers_total") >= 2


def test_messages_of_clients_at_nodes_are_sent_again(steady):
    leader, follower = steady.wait_for_leader(), steady.followers()[0]
    with lossy_gateway(steady, leader) as (gateway, proxy), gateway.connect() as subscriber, follower.connect() as publisher:
        assert publisher.command("PUBLISH", "news", "too early") == 0
        subscriber.command("SUBSCRIBE", "news")
        assert publisher.command("PUBLISH", "news", 0) == 1 and subscriber.read_reply()[2] == b"0"
        proxy.loses_replies = True
        replies = publisher.pipeline([("PUBLISH", "news", 1), ("MULTI",), ("PUBLISH", "news", 2), ("EXEC",), ("PUBLISH", "news", 3)])
        assert replies == [1, "OK", "QUEUED", [1], 1]
        proxy.cut()
        publisher.command("PUBLISH", "news", 4)
        assert [subscriber.read_reply()[2] for _ in range(4)] == [b"1", b"2", b"3", b"4"]
        assert subscriber.command("PING") == [b"pong", b""]


def test_only_those_are_disconnected_whose_messages_are_not_kept(steady):
    leader = steady.wait_for_leader()
    with lossy_gateway(steady, leader) as (gateway, proxy), gateway.connect() as large, gateway.connect() as small:
        large.command("SUBSCRIBE", "large")
        small.command("SUBSCRIBE", "small")
        proxy.loses_replies = True
        assert [leader.command("PUBLISH", "large", "x" * 300000), leader.command("PUBLISH", "small", "x")] == [1, 1]
        proxy.cut()
        assert small.read_reply()[2] == b"x" and large.read_until_closed() == b""


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_flood_on_other_channels_matters_only_within_the_gap(steady, is_lost):
    leader = steady.wait_for_leader()
    with lossy_gateway(steady, leader) as (gateway, proxy), gateway.connect() as subscriber, gateway.connect() as publisher:
        subscriber.command("SUBSCRIBE", "quiet")
        proxy.loses_replies = is_lost
        for _ in range(20):
            leader.command("EVAL", "redis.call('PUBLISH', 'loud', ARGV[1])", 0, "x" * 100000)
        time.sleep(0.5)
        proxy.cut()
        publisher.command("PUBLISH", "quiet", "x")
        assert subscriber.read_until_closed() == b"" if is_lost else subscriber.read_reply()[2] == b"x"


def test_a_subscriber_is_counted_once_and_outlives_the_waking_of_its_old_node():
    with Cluster() as cluster, Gateway(cluster) as gateway, gateway.connect() as subscriber, gateway.connect() as asker:
        subscriber.command("SUBSCRIBE", "room")
        old, sent = gateway.node(), 0
        with frozen(old):
            end = time.monotonic() + 5
            while time.monotonic() < end:
                assert asker.command("PUBSUB", "NUMSUB", "room")[1] <= 1 and asker.command("PUBLISH", "room", sent) <= 1
                sent += 1
                time.sleep(0.02)
        cluster.wait_until_all_follow()
        time.sleep(1)
        assert old.command("PUBLISH", "room", sent) == 1
        assert [int(subscriber.read_reply()[2]) for _ in range(sent + 1)] == list(range(sent + 1))


def test_other_messages_stay_out_of_the_log(steady):
    leader = steady.wait_for_leader()

    def stays_out(channel):
        before = leader.status()["last_index"]
        publisher.command("PUBLISH", channel, "x")
        return leader.status()["last_index"] == before

    with Gateway(steady) as gateway, gateway.connect() as subscriber, Connection(leader.settings["plain-listen"]) as publisher:
        subscriber.command("PSUBSCRIBE", "behind:*")
        wait_until(lambda: stays_out("direct"), 30, "the nodes to stop expecting gateways", 0.5)
        assert not stays_out("behind:the gateway")


@pytest.mark.parametrize("leads", [True, False])
def test_a_message_does_not_pass_subscriptions_that_nobody_has_waited_for(steady, leads):
    node = steady.wait_for_leader() if leads else steady.followers()[0]
    with Gateway(steady, nodes=node.address) as gateway, gateway.connect() as subscriber, gateway.connect() as publisher:
        assert subscriber.command("PING") == publisher.command("PING")
        for number in range(50):
            for name in "abc":
                subscriber.send("SUBSCRIBE", "%s%d" % (name, number))
            assert publisher.command("PUBLISH", "c%d" % number, "hello") == 1
            assert [subscriber.read_reply()[0] for _ in range(4)] == [b"subscribe"] * 3 + [b"message"]


def test_subscriptions_reach_the_node_while_an_earlier_one_is_not_confirmed():
    with Cluster(3, STEADY) as cluster, Gateway(cluster, nodes=cluster.wait_for_leader().address) as gateway, gateway.connect() as subscriber:
        leader = cluster.wait_for_leader()
        subscriber.command("SUBSCRIBE", "old")
        with frozen(cluster.followers()[0]):
            for name in b"first", b"second":
                subscriber.send("SUBSCRIBE", name)
                assert gateway.command("SET", "k", name) == "OK" and leader.command("PUBSUB", "NUMSUB", name) == [name, 1]
            assert not select.select([subscriber.socket], [], [], 0)[0]
        assert [subscriber.read_reply()[2] for _ in range(2)] == [2, 3]


def test_a_message_that_goes_into_the_log_in_pieces_is_answered():
    message = b"m" * (9 << 20)
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster) as gateway, gateway.connect() as subscriber:
        subscriber.command("SUBSCRIBE", "news")
        follower = cluster.followers()[0]
        for address in gateway.address, follower.address, "127.0.0.1:%d" % follower.plain_port:
            with Connection(address) as publisher:
                assert publisher.command("PUBLISH", "news", message) == 1 and len(subscriber.read_reply()[2]) == len(message)
        with follower.connect() as publisher:
            assert publisher.pipeline([("MULTI",), ("PUBLISH", "news", message), ("EXEC",)])[2] == [1]
        assert len(subscriber.read_reply()[2]) == len(message)
