"""Logins: how many wrong passwords somebody may try, whom that holds up, and what the log tells."""

import hashlib
import os
import re
import threading
import time

import pytest

from kvd_cluster import STEADY, Cluster, wait_until
from resp import ConnectionLost, ReplyTimeout

AT_ONCE, PER_SECOND = 20, 20  # server/replica/session/auth/guesses.h
PASSWORD = "long-and-secret"


@pytest.fixture(scope="module")
def closed_cluster():
    """A leader whose users need passwords."""
    with Cluster(settings=STEADY) as cluster:
        leader = cluster.wait_for_leader()
        with leader.connect_as_administrator() as administrator:
            assert administrator.command("ACL", "SETUSER", "default", "off") == "OK"
            for name in ("app", "other"):
                assert administrator.command("ACL", "SETUSER", name, "on", ">" + PASSWORD, "+@all", "~*") == "OK"
        yield leader


class Guesser(threading.Thread):
    """One connection that tries one password after the other; or each on a new connection."""

    def __init__(self, node, reconnects, password=None):
        super().__init__(daemon=True)
        self.node = node
        self.reconnects = reconnects
        self.password = password
        self.ends = False
        self.answers = 0

    def run(self):
        connection = None
        try:
            while not self.ends:
                connection = connection or self.node.connect(60)
                reply = connection.command("AUTH", "app", self.password or "%d-%d" % (id(self), self.answers))
                assert reply.code == "WRONGPASS"
                self.answers += 1
                if self.reconnects:
                    connection.close()
                    connection = None
        except (ConnectionLost, ReplyTimeout):
            if not self.ends:
                raise
        if connection:
            connection.close()


class Guessers:
    """Many of them. Use it in a `with` statement."""

    def __init__(self, *guessers):
        self.guessers = guessers

    def __enter__(self):
        self.begun = time.monotonic()
        for guesser in self.guessers:
            guesser.start()
        return self

    def __exit__(self, *_):
        for guesser in self.guessers:
            guesser.ends = True
        for guesser in self.guessers:
            guesser.join(60)

    def answers(self):
        return sum(guesser.answers for guesser in self.guessers)

    def answers_max(self):
        return AT_ONCE + PER_SECOND * (time.monotonic() - self.begun) + 1


def log_in(node, name):
    """Returns how long it took."""
    begun = time.monotonic()
    with node.connect(60) as connection:
        assert connection.command("AUTH", name, PASSWORD) == "OK"
        assert connection.command("SET", "k", "v") == "OK"
    return time.monotonic() - begun


def forget(node):
    """Until all wrong passwords of the test before are forgotten."""
    time.sleep((AT_ONCE + 1) / PER_SECOND)


@pytest.mark.parametrize("reconnects", [False, True], ids=["connection", "connections"])
def test_guesses_are_few_and_those_who_know_a_password_get_in(closed_cluster, reconnects):
    """30 guess at once, from the address from which others log in, too. Who is logged in notices nothing."""
    forget(closed_cluster)
    with closed_cluster.connect() as known:
        assert known.command("AUTH", "app", PASSWORD) == "OK"
        with Guessers(*(Guesser(closed_cluster, reconnects) for _ in range(30))) as guessers:
            waits, pings = [], []
            while time.monotonic() < guessers.begun + 4:
                waits.append(log_in(closed_cluster, "app"))
                begun = time.monotonic()
                assert known.command("PING") == "PONG"
                pings.append(time.monotonic() - begun)
                assert guessers.answers() <= guessers.answers_max()
            assert guessers.answers() >= AT_ONCE / 2
        print("guesses %d, logins %d, the longest took %.3f s, the longest PING %.4f s"
              % (guessers.answers(), len(waits), max(waits), max(pings)))


def test_a_program_with_an_old_password_holds_up_nobody(closed_cluster):
    """It comes back with it as fast as it can."""
    forget(closed_cluster)
    with Guessers(*(Guesser(closed_cluster, True, "old") for _ in range(4))) as guessers:
        while guessers.answers() < 5 * AT_ONCE:
            log_in(closed_cluster, "app")
        answers, wait = guessers.answers(), log_in(closed_cluster, "other")
    assert answers > AT_ONCE and guessers.answers() > answers
    print("%d answers, and a login took %.3f s" % (answers, wait))


def test_the_log_tells_of_logins_without_passwords():
    """One line at once for each user and address, and the sum of the others at the end."""
    with Cluster(size=1) as cluster:
        node, = cluster.nodes
        with node.connect_as_administrator() as administrator:
            assert administrator.command("ACL", "SETUSER", "app", "on", ">" + PASSWORD, "+@all") == "OK"
            assert administrator.command("ACL", "SETUSER", "no\"body=") == "OK"
            assert administrator.command("CONFIG", "SET", "requirepass", PASSWORD) == "OK"
        for _ in range(50):
            with node.connect() as connection:
                assert connection.command("AUTH", "app", PASSWORD) == "OK"
                assert connection.command("AUTH", "app", "wrong-password").code == "WRONGPASS"
                assert connection.command("HELLO", "3", "AUTH", "no\"body=", "wrong-password").code == "WRONGPASS"
                assert connection.command("AUTH", PASSWORD, "app").code == "WRONGPASS"
        with node.connect_as_administrator() as administrator:
            assert PASSWORD not in str(administrator.command("ACL", "LOG"))
            assert administrator.pipeline([("ACL", "SETUSER", ">" + PASSWORD), ("ACL", "DELUSER", ">" + PASSWORD)]) == ["OK", 1]
        assert len(re.findall(r"event=login ", node.log_text())) == 1
        node.terminate()
        assert node.wait_exit() == 0
        log = node.log_text()
    assert "event=exiting" in log.splitlines()[-1]
    lines = re.findall(r"level=(\w+) event=(login\S*) node=1 client=127.0.0.1(:\d+)? (.*)", log)
    assert [(level, event, rest) for level, event, _, rest in lines] == [
        ("info", "login", 'user="app"'),
        ("warning", "login-failed", 'user="app"'),
        ("warning", "login-failed", 'user="no\\u0022body="'),
        ("warning", "login-failed", 'user="(unknown)"'),
        ("info", "login", 'user="app" more=49'),
        ("warning", "login-failed", 'user="app" more=49'),
        ("warning", "login-failed", 'user="no\\u0022body=" more=49'),
        ("warning", "login-failed", 'user="(unknown)" more=49')]
    assert re.search(r'event=order node=1 client=unix-uid-\d+:\d+ user="\S+" command="acl SETUSER app on # \+@all"', log)
    for password in (PASSWORD, "wrong-password"):
        assert password not in log and hashlib.sha256(password.encode()).hexdigest() not in log


def test_orders_by_way_of_a_follower_are_in_a_log_with_who_gave_them():
    """What the leader runs, in its log; what only passes through it, in that of the client's node."""
    with Cluster(settings=STEADY) as cluster:
        leader = cluster.wait_for_leader()
        follower, _ = cluster.followers()
        assert leader.command("ACL", "SETUSER", "first", "on") == "OK"  # from now on, nodes tell each other who asks
        with follower.connect_as_administrator() as administrator:
            wait_until(lambda: b"\nrules_version:1\n" not in administrator.command("RAFT", "STATUS"), 30, "new rules")
            assert administrator.command("ACL", "SETUSER", "app", "on") == "OK"
            assert administrator.command("EVAL", "return redis.call('FLUSHDB')", 0) == "OK"
            assert administrator.command("FLUSHALL") == "OK"
            assert administrator.pipeline([("MULTI",), ("FLUSHALL", "ASYNC"), ("EXEC",)])[2] == ["OK"]
        who = r'client=unix-uid-\d+:%d user="\(administrator\)" command="' % os.getpid()
        for node, orders in ((leader, ["acl SETUSER app on", "flushdb"]), (follower, ["flushall", "flushall ASYNC"])):
            assert re.findall(r"event=order .*" + who + '(.*)"', node.log_text()) == orders


def connect_at_once(node):
    """As soon as it listens, which is before it knows what it has on disk."""
    while True:
        try:
            return node.connect()
        except ConnectionLost:
            pass


def test_a_node_that_starts_lets_nobody_in_without_a_password():
    """Not even before it has applied its log, and whatever needs no log."""
    with Cluster(size=1, settings={"checkpoint-idle": "3600s"}) as cluster:
        node, = cluster.nodes
        with node.connect_as_administrator() as administrator:
            assert administrator.command("ACL", "SETUSER", "app", "on", ">" + PASSWORD, "+@all", "~*") == "OK"
            assert administrator.command("ACL", "SETUSER", "default", "off") == "OK"
            index = int(administrator.command("RAFT", "STATUS").split(b"\napplied_index:")[1].split()[0])
            wait_until(lambda: int(administrator.command("RAFT", "STATUS").split(b"\nmap_durable_index:")[1].split()[0]) >= index,
                       30, "the users on disk")
        for _ in range(5):
            node.kill9()
            node.start()
            with connect_at_once(node) as stranger:
                replies = stranger.pipeline([("CONFIG", "SET", "log-level", "debug"), ("SET", "k", "v"), ("INFO",)])
                assert [reply.code for reply in replies] == ["NOAUTH"] * 3, replies
