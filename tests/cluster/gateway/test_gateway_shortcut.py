"""Messages between the gateways of one node need no log. Each still arrives once, whatever is lost on the way."""

import contextlib
import time

import pytest

import network
from gateways import Gateway, lossy_gateway
from kvd_cluster import STEADY, Cluster, wait_until
from resp import ErrorReply, encode_command
from silent_leader import frozen


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, STEADY, plain=True) as made:
        yield made


def publish(connection, channel, numbers):
    return connection.pipeline([("PUBLISH", channel, number) for number in numbers])


@contextlib.contextmanager
def subscribed(gateway, *request, protocol=2):
    with gateway.connect() as connection:
        connection.command("HELLO", protocol)
        connection.command(*request)
        yield connection


def take_all(subscriber):
    """The texts of all that it has got."""
    subscriber.send_raw(encode_command("PING"))
    return [int(reply[-1]) for reply in iter(subscriber.read_reply, [b"pong", b""])]


def wait_for_shortcut(cluster, publisher):
    def is_open():
        before = leader.status()["last_index"]
        publisher.command("PUBLISH", "nobody", "x")
        return leader.status()["last_index"] == before

    leader = cluster.wait_for_leader()
    wait_until(is_open, 30, "the leader to know all subscribers")


def last_index(cluster):
    return cluster.wait_for_leader().status()["last_index"]


def test_all_kinds_of_subscribers_get_them_without_the_log(cluster):
    with (Gateway(cluster) as one, Gateway(cluster) as other, one.connect() as publisher, subscribed(one, "SUBSCRIBE", "a") as beside,
          subscribed(other, "SUBSCRIBE", "a", protocol=3) as resp3, subscribed(other, "SSUBSCRIBE", "a") as shard,
          subscribed(other, "PSUBSCRIBE", "[ab]") as both):
        both.command("SUBSCRIBE", "a")
        wait_for_shortcut(cluster, publisher)
        before = last_index(cluster)
        for _ in range(100):
            assert publisher.pipeline([("PUBLISH", "a", 1), ("PUBLISH", "a", 2), ("SPUBLISH", "a", 3), ("PUBLISH", "b", 4)]) == [4, 4, 1, 1]
            for subscriber in (beside, resp3):
                assert [subscriber.read_reply() for _ in range(2)] == [[b"message", b"a", b"1"], [b"message", b"a", b"2"]]
            assert shard.read_reply() == [b"smessage", b"a", b"3"]
            assert [(reply[0], reply[-1]) for reply in (both.read_reply() for _ in range(5))] == [
                (b"message", b"1"), (b"pmessage", b"1"), (b"message", b"2"), (b"pmessage", b"2"), (b"pmessage", b"4")]
        assert last_index(cluster) < before + 50  # on a busy machine a receipt may be late


@pytest.mark.parametrize("loss", ["loses_replies", "holds_requests"])
def test_without_a_receipt_the_log_brings_them(cluster, loss):
    with (lossy_gateway(cluster, cluster.wait_for_leader()) as (lossy, proxy), Gateway(cluster) as sound, Gateway(cluster) as own,
          own.connect() as publisher, contextlib.ExitStack() as stack):
        subscribers = [stack.enter_context(subscribed(gateway, "SUBSCRIBE", "news")) for gateway in (lossy, sound, own)]
        wait_for_shortcut(cluster, publisher)
        assert publish(publisher, "news", [1]) == [3]
        before = last_index(cluster)
        setattr(proxy, loss, True)
        assert publish(publisher, "news", [2, 3]) == [3, 3] and last_index(cluster) > before
        assert publish(publisher, "news", [4]) == [3]
        proxy.cut()
        publish(publisher, "news", [5])
        for subscriber in subscribers:
            assert [int(subscriber.read_reply()[2]) for _ in range(5)] == [1, 2, 3, 4, 5] and take_all(subscriber) == []


def test_a_publisher_whose_replies_are_lost_repeats_nothing(cluster):
    with (lossy_gateway(cluster, cluster.wait_for_leader()) as (lossy, proxy), Gateway(cluster) as other, lossy.connect() as publisher,
          subscribed(lossy, "SUBSCRIBE", "news") as beside, subscribed(other, "SUBSCRIBE", "news") as far):
        wait_for_shortcut(cluster, publisher)
        proxy.loses_replies = True
        publisher.send_raw(encode_command("PUBLISH", "news", 1) + encode_command("PUBLISH", "news", 2))
        assert [far.read_reply()[2] for _ in range(2)] == [b"1", b"2"]
        publisher.send_raw(encode_command("PUBLISH", "news", 3))
        proxy.cut()
        assert all(isinstance(publisher.read_reply(), int) for _ in range(3))
        assert far.read_reply()[2] == b"3" and [beside.read_reply()[2] for _ in range(3)] == [b"1", b"2", b"3"]
        assert take_all(far) == take_all(beside) == []


def test_what_is_refused_or_paused_does_not_arrive(cluster):
    with Gateway(cluster) as gateway, gateway.connect() as publisher, gateway.connect() as admin, subscribed(gateway, "PSUBSCRIBE", "[oc+]*") as subscriber:
        assert admin.command("ACL", "SETUSER", "few", "on", "nopass", "+publish", "&open", "&+sentinel") == "OK"
        assert publisher.command("AUTH", "few", "x") == "OK"
        wait_for_shortcut(cluster, admin)
        replies = publisher.pipeline([("PUBLISH", "open", 1), ("PUBLISH", "closed", 2), ("PUBLISH", "open", 3)])
        replies.append(publisher.command("PUBLISH", "+sentinel", 4))
        assert [isinstance(reply, ErrorReply) for reply in replies] == [False, True, False, True]
        assert take_all(subscriber) == [1, 3]
        assert admin.command("CLIENT", "PAUSE", 60000, "WRITE") == "OK"
        publisher.send_raw(encode_command("PUBLISH", "open", 5))
        assert admin.command("GET", "later") is None and take_all(subscriber) == []
        assert admin.command("CLIENT", "UNPAUSE") == "OK" and publisher.read_reply() == 1
        assert take_all(subscriber) == [5]


def test_a_slow_subscriber_and_one_at_a_node_get_all_in_order(cluster):
    count, filler = 3000, " " * 5000
    with Gateway(cluster) as gateway, gateway.connect() as publisher, subscribed(gateway, "SUBSCRIBE", "bulk") as slow:
        wait_for_shortcut(cluster, publisher)
        for first in range(0, count, 20):
            assert publish(publisher, "bulk", ("%d%s" % (n, filler) for n in range(first, first + 20))) == [1] * 20
        with subscribed(cluster.followers()[0], "SUBSCRIBE", "bulk") as direct:
            assert publish(publisher, "bulk", [count]) == [2] and take_all(direct) == [count]
        assert take_all(slow) == list(range(count + 1))


def test_a_late_receipt_changes_no_reply(cluster):
    with Gateway(cluster) as own, Gateway(cluster) as slow, own.connect() as publisher, own.connect() as admin, subscribed(slow, "SUBSCRIBE", "news") as far:
        assert admin.command("ACL", "SETUSER", "fired", "on", "nopass", "+publish", "allchannels") == publisher.command("AUTH", "fired", "x") == "OK"
        with subscribed(own, "SUBSCRIBE", "news") as near:
            wait_for_shortcut(cluster, admin)
            with frozen(slow):
                publisher.send("PUBLISH", "news", 1)
                assert near.read_reply()[2] == b"1"
                near.command("UNSUBSCRIBE")
                assert admin.command("ACL", "SETUSER", "fired", "-publish") == "OK"
                assert publisher.read_reply() == 2
        assert take_all(far) == [1] and publisher.command("PUBLISH", "news", 2).code == "NOPERM"


def test_a_repeat_that_is_refused_may_have_arrived(cluster):
    with (lossy_gateway(cluster, cluster.wait_for_leader()) as (lossy, proxy), Gateway(cluster) as other, lossy.connect() as publisher,
          other.connect() as admin, subscribed(other, "SUBSCRIBE", "news") as far):
        assert admin.command("ACL", "SETUSER", "late", "on", "nopass", "+publish", "allchannels") == publisher.command("AUTH", "late", "x") == "OK"
        wait_for_shortcut(cluster, admin)
        proxy.loses_replies = True
        publisher.send("PUBLISH", "news", 1)
        assert far.read_reply()[2] == b"1" and admin.command("ACL", "SETUSER", "late", "-publish") == "OK"
        proxy.cut()
        assert publisher.read_reply().code == "UNKNOWN" and publisher.command("PUBLISH", "news", 2).code == "NOPERM"


@pytest.mark.parametrize("subscribers_count, texts", [(60, ["x" * 100000]), (200, ["x"] * 1000)], ids=["memory of a gateway", "time of a node"])
def test_what_would_take_too_much_goes_through_the_log(cluster, subscribers_count, texts):
    with Gateway(cluster) as gateway, gateway.connect() as publisher, contextlib.ExitStack() as stack:
        subscribers = [stack.enter_context(subscribed(gateway, "PSUBSCRIBE", "wide:*")) for _ in range(subscribers_count)]
        wait_for_shortcut(cluster, publisher)
        before = last_index(cluster)
        replies = publisher.pipeline([("PUBLISH", "wide:%d" % number, text) for number, text in enumerate(texts)])
        assert replies == [subscribers_count] * len(texts) and last_index(cluster) > before
        assert [subscribers[-1].read_reply()[3].decode() for _ in texts] == texts


def test_subscribers_outlive_the_waking_of_their_old_node():
    with Cluster() as cluster, Gateway(cluster) as gateway, gateway.connect() as publisher, subscribed(gateway, "SUBSCRIBE", "news") as subscriber:
        wait_for_shortcut(cluster, publisher)
        publish(publisher, "news", [0])
        with frozen(gateway.node()):
            for number in range(1, 31):
                publish(publisher, "news", [number])
                time.sleep(0.05)
        cluster.wait_until_all_follow()
        time.sleep(1)
        assert take_all(subscriber) == list(range(31))


@pytest.mark.skipif(network.why_not() is not None, reason="it needs network namespaces")
@pytest.mark.parametrize("later", ["message", "subscriber"])
def test_a_leader_that_only_seems_dead_takes_no_shortcut_past_a_later(later):
    """Its followers see their connections break, and elect another one at once. It notices nothing, and keeps its gateway."""
    with (network.Network() as links, network.networked_cluster(links, STEADY) as cluster, Gateway(cluster) as gateway,
          gateway.connect() as publisher, subscribed(gateway, "SUBSCRIBE", "news") as subscriber):
        wait_for_shortcut(cluster, publisher)
        old = gateway.node()
        links.isolate(old.id)
        links.break_connections_to(old.id)
        new = wait_until(lambda: (leader := cluster.find_leader()) is not old and leader, 30, "another leader")
        if later == "message":
            assert isinstance(new.command("PUBLISH", "news", 1), int)
            publish(publisher, "news", [2])
            assert [subscriber.read_reply()[2] for _ in range(2)] == [b"1", b"2"]
            return
        with Gateway(cluster, nodes=new.address) as other, subscribed(other, "SUBSCRIBE", "news") as late:
            publish(publisher, "news", [1])
            assert late.read_reply(10)[2] == b"1"
