"""Publish and subscribe with real sockets: order under load, large messages, subscribers that do not read, nodes that stop."""

import threading

import pytest

from kvd_cluster import PATIENCE, STEADY, Cluster, kvd_binary, runs_under_sanitizer, wait_until
from resp import Connection, encode_command
from upgrades import start_unfinalized

SECONDS = 60 * PATIENCE


def subscribe(node, channel):
    connection = node.connect(SECONDS)
    assert connection.command("SUBSCRIBE", channel) == [b"subscribe", channel.encode(), 1]
    return connection


def as_message(channel, text):
    return encode_command("message", channel, text)


def test_a_publish_right_behind_the_confirmation_arrives(shared_cluster):
    subscriber, publisher = (node.connect(SECONDS) for node in shared_cluster.followers())
    with subscriber, publisher:
        for number in range(300):
            assert subscriber.command("SUBSCRIBE", number)[0] == b"subscribe"
            assert publisher.command("PUBLISH", number, "m") == 1
            assert subscriber.read_reply() == [b"message", b"%d" % number, b"m"]
            assert subscriber.command("UNSUBSCRIBE")[0] == b"unsubscribe"
            assert publisher.command("PUBLISH", number, "m") == 0


@pytest.mark.tsan
@pytest.mark.tls
@pytest.mark.parametrize("io_threads", [0, 2])
def test_messages_and_replies_of_all_sizes_keep_their_order(io_threads):
    def text(publisher, number):
        return b"%d %d " % (publisher, number) + b"x" * (300000 if number % 250 == 0 else number % 100)

    def publish(place):
        with cluster.nodes[place].connect(SECONDS) as connection:
            counts[place] = connection.pipeline([("PUBLISH", "ab"[number // 7 % 2], text(place, number)) for number in range(count)])

    count, counts, value = 1500, {}, b"v" * 200000
    with Cluster(settings={**STEADY, "io-threads": io_threads}) as cluster, cluster.wait_for_leader().connect(SECONDS) as subscriber:
        subscriber.pipeline([("HELLO", 3), ("SET", "k", value), ("SUBSCRIBE", "a"), ("PSUBSCRIBE", "b*")])
        threads = [threading.Thread(target=publish, args=(place,)) for place in range(3)]
        for thread in threads:
            thread.start()
        seen, asked = [0, 0, 0], 0
        while sum(seen) < 3 * count or asked > 0:
            reply = subscriber.read_reply()
            if reply == value:
                asked -= 1
                continue
            place = int(reply[-1][:1])
            assert reply[-1] == text(place, seen[place])
            seen[place] += 1
            if sum(seen) % 100 == 0:
                subscriber.send("GET", "k")
                asked += 1
        for thread in threads:
            thread.join()
        assert counts == {place: [1] * count for place in range(3)}


def test_subscribers_that_do_not_read_share_one_copy_and_are_closed():
    with Cluster(settings={**STEADY, "client-pending-bytes": "1MiB"}) as cluster:
        node, other = cluster.followers()
        term = node.status()["term"]
        deaf = [subscribe(node, "large") for _ in range(30)]
        before, text = node.anonymous_bytes(), b"x" * (8 << 20)
        with subscribe(node, "large") as reader, other.connect(SECONDS) as publisher:
            assert publisher.command("PUBLISH", "large", text) == 31
            assert reader.read_exactly(len(as_message("large", text))) == as_message("large", text)
            assert runs_under_sanitizer() or node.anonymous_bytes() - before < 12 * len(text)
            for _ in range(4):
                publisher.command("PUBLISH", "large", text)
                assert reader.read_reply()[2] == text
            wait_until(lambda: node.command("PUBSUB", "NUMSUB", "large")[1] == 1, SECONDS, "the end of those that do not read")
        assert "client-output-limit" in node.log_text() and node.status()["term"] == term
        for connection in deaf:
            connection.close()


def test_subscribers_stay_while_other_nodes_come_and_go(steady_cluster):
    stays, goes = steady_cluster.followers()
    with subscribe(stays, "c") as subscriber:
        for stop in (goes.kill9, lambda: (goes.terminate(), goes.wait_exit())):
            assert goes.command("PUBLISH", "c", "last words") == 1
            stop()
            assert stays.command("PUBLISH", "c", "meanwhile") == 1
            subscribe(stays, "d").close()
            goes.start()
            wait_until(goes.status, SECONDS, "the node")
            assert goes.command("PUBLISH", "c", "back") == 1
            assert sorted(subscriber.read_reply()[2] for _ in range(3)) == [b"back", b"last words", b"meanwhile"]


def test_subscribers_of_a_node_that_stood_still_learn_of_the_gap(cluster):
    leader, frozen = cluster.wait_for_leader(), cluster.followers()[0]
    with subscribe(frozen, "c") as subscriber, leader.connect(SECONDS) as publisher:
        frozen.pause()
        counts = [publisher.command("PUBLISH", "c", b"%d" % number + b" " * 100000) for number in range(40)]
        assert counts[0] == 1 and counts[-1] == 0
        frozen.resume()
        numbers = [int(line) for line in subscriber.read_until_closed().split(b"\r\n")[6::7]]
        assert numbers == list(range(len(numbers)))
        assert "subscribers-missed-messages" in frozen.log_text()


def test_a_client_that_ends_its_side_gets_the_confirmation(shared_cluster):
    with Connection(shared_cluster.nodes[0].address, SECONDS) as connection:
        connection.send("SUBSCRIBE", "c")
        connection.socket.shutdown(1)
        assert connection.read_until_closed() == b"*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n"


@pytest.mark.oldest_releases
def test_messages_of_scripts_arrive_once_through_an_upgrade_that_raises_the_rules():
    script = "return redis.call('PUBLISH', 'c', redis.call('INCR', 'n'))"
    is_over, errors = threading.Event(), []

    def publish(node):
        try:
            with Connection("127.0.0.1:%d" % node.plain_port, SECONDS) as connection:
                for _ in range(100000):
                    if not is_over.is_set():
                        assert connection.command("EVAL", script, 0) == 1
        except Exception as error:
            errors.append(error)

    def hear_through(action, publishers, listener):
        """Returns the numbers in the order in which they came."""
        is_over.clear()
        with subscribe(listener, "c") as subscriber:
            for node in publishers:
                wait_until(lambda: node.command("PUBLISH", "c", 0) == 1, SECONDS, "the old subscription to end")
            threads = [threading.Thread(target=publish, args=(node,)) for node in publishers]
            for thread in threads:
                thread.start()
            numbers = [int(subscriber.read_reply()[2]) for _ in range(100)]
            action()
            is_over.set()
            for thread in threads:
                thread.join()
            assert not errors
            last, numbers = int(cluster.wait_for_leader().command("GET", "n")), [number for number in numbers if number]
            while len(numbers) <= last - first[0]:
                numbers += filter(None, [int(subscriber.read_reply()[2])])
        assert sorted(numbers) == list(range(first[0], last + 1))
        first[0] = last + 1
        return numbers

    def upgrade(node):
        node.terminate()
        node.wait_exit()
        node.binary = kvd_binary()
        node.start()
        cluster.wait_until_all_follow()

    first = [1]
    with Cluster(settings=STEADY, plain=True, start=False) as cluster:
        start_unfinalized(cluster)
        cluster.wait_until_all_follow()
        one, two, three = *cluster.followers(), cluster.wait_for_leader()
        hear_through(lambda: upgrade(one), [two], three)
        hear_through(lambda: upgrade(two), [three], one)
        hear_through(lambda: None, [one, two], three)
        upgrade(three)
        numbers = hear_through(lambda: None, cluster.nodes, three)
        assert numbers == sorted(numbers)
