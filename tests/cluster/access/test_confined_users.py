"""A user with db=1 neither reads nor changes nor learns anything of database 2: at the leader, a follower and a gateway."""

import contextlib

import pytest

import rights_requests
from gateways import Gateway
from http_port import ask, login, open_http_ports
from kvd_cluster import STEADY, Cluster, wait_until
from resp import Connection, ErrorReply

pytestmark = pytest.mark.without_tls
DENIED = "NOPERM No permissions to access database"
SECRET = "hush"  # in each value of database 2, and in the names that the user does not know
KEYS = {"string": ("SET", SECRET), "list": ("RPUSH", SECRET), "hash": ("HSET", "a", SECRET), "set": ("SADD", SECRET, "a"),
        "zset": ("ZADD", 1, SECRET), "stream": ("XADD", 1, "a", SECRET), SECRET: ("RPUSH", "a")}


class Teams:
    def __init__(self, address, stack):
        self.address, self.stack = address, stack
        self.other = self.connect(("FLUSHALL",), ("SELECT", 2), ("CLIENT", "SETNAME", SECRET), ("CONFIG", "SET", "notify-keyspace-events", "KEA"),
                                  *((words[0], key, *words[1:]) for key, words in KEYS.items()))
        self.allow("reset", "on", ">" + rights_requests.PASSWORD, "~*", "&*", "+@all", "db=1")

    def allow(self, *rules):
        assert self.other.command("ACL", "SETUSER", "shop", *rules) == "OK"

    def connect(self, *commands):
        connection = self.stack.enter_context(Connection(self.address, 20))
        replies = connection.pipeline(commands)
        assert not any(isinstance(reply, ErrorReply) for reply in replies), replies
        return connection

    def user(self, *commands, database=1):
        return self.connect(("SELECT", database), ("AUTH", "shop", rights_requests.PASSWORD), *commands)

    def content(self):
        return self.other.pipeline([("DBSIZE",), *((look, key) for key in KEYS for look in ("DUMP", "PTTL"))])


@pytest.fixture(scope="module")
def doors():
    settings = {**STEADY, "queues": "2=" + SECRET, "slowlog-log-slower-than": 0}
    with Cluster(settings=settings, plain=True, configure=open_http_ports) as cluster, Gateway(cluster) as gateway:
        yield {"leader": cluster.wait_for_leader().address, "follower": "127.0.0.1:%d" % cluster.followers()[0].plain_port,
               "gateway": gateway.address, "node": cluster.nodes[0]}


@pytest.fixture(params=["leader", "follower", "gateway"])
def teams(request, doors):
    with contextlib.ExitStack() as stack:
        yield Teams(doors[request.param], stack)


@pytest.mark.parametrize("database", [1, 2])
def test_each_command_of_the_table(teams, database):
    """A connection is in database 2 if it has selected that before it logged in."""
    teams.connect(("SUBSCRIBE", "__keyspace@2__:" + SECRET))
    assert teams.other.command("FEED", "CREATE", SECRET + "-feed", "PREFIX", SECRET + ":") == "OK"
    before = teams.content()
    for name in rights_requests.names_of_commands(teams.other):
        requests = {tuple(rights_requests.request(name, key)) for key in KEYS if key != SECRET}
        has_keys = len(requests) > 1
        # Any number may be that of a database.
        requests |= {tuple({"0": "2", "1": "2", "nothing": "*", "id": "*"}.get(word, word) for word in words) for words in requests}
        with teams.user(database=database) as user:
            replies = user.pipeline(sorted(requests))
        assert not any(sign in repr(replies) for sign in (SECRET, "db2:", "db.2")), name
        assert database == 1 or not has_keys or set(replies) == {DENIED}, name
        assert teams.content() == before, name
    assert teams.other.command("FEED", "DROP", SECRET + "-feed")


def test_what_crosses_databases_is_refused(teams):
    user, before = teams.user(("SET", "k", 1)), teams.content()
    for line in ("SELECT 2", "MOVE k 2", "COPY k k DB 1 REPLACE DB 2", "SWAPDB 1 2", "SWAPDB 2 3", "FLUSHALL", "PUBLISH __keyevent@2__:del k"):
        assert user.command(*line.split()) == DENIED
        assert "can't access the database" in user.command("EVAL", "redis.call(unpack(ARGV))", 0, *line.split())
        assert user.pipeline([("MULTI",), line.split(), ("EXEC",)])[2].code == "EXECABORT"
    for line in ("ONCE t 9 MOVE k 2", "MONITOR", "RAFT BACKUP", "ACL SETUSER shop alldbs", "FUNCTION FLUSH", "CONFIG SET cache-databases 2",
                 "CLIENT PAUSE 1", "SUBSCRIBE __keyspace@2__:k"):
        assert user.command(*line.split()) == DENIED
    assert user.command("EVAL", "return redis.acl_check_cmd('get', 'k')", 0) == 1 and b"db1:keys=1," in user.command("INFO")
    assert teams.content() == before
    teams.allow("db=1,3", "(+client|list)")
    assert user.pipeline([("MOVE", "k", 3), ("SWAPDB", 1, 3), ("GET", "k")]) == [1, "OK", b"1"]
    assert b"user=shop" in user.command("CLIENT", "LIST") and b"db2:" not in user.command("INFO")


def test_a_pipeline_is_judged_by_the_database_that_each_command_meets(teams):
    teams.allow("(db=2 ~* +get +select)")
    script = ("EVAL", "return redis.call('INCR', 'n')", 0)
    user, before = teams.user(database=0), teams.content()
    for first in (("BLPOP", "nothing", 0.01), ("INCR", "n"), ("GET", "n"), script):
        for select in ([("SELECT", 2)], [("MULTI",), ("INCR", "n"), ("SELECT", 2), ("EXEC",)]):
            replies = user.pipeline([("SELECT", 1), first, *select, ("DEL", "string"), script, ("GET", "string"), ("SELECT", 1), ("SET", "k", 1)])
            assert replies[-5:] == [DENIED, DENIED, SECRET.encode(), "OK", "OK"] and DENIED not in replies[:-5]
    stopped = [("WATCH", "k"), ("DEL", "k"), ("SELECT", 2), ("MULTI",), ("SELECT", 1), ("DEL", "k"), ("EXEC",), ("DEL", "string")]
    assert user.pipeline(stopped)[-2:] == [None, DENIED]
    assert teams.content() == before


def test_events_and_invalidations_are_only_of_its_databases(teams):
    subscriber = teams.user(("PSUBSCRIBE", "__keyspace@*"))
    caches = [teams.user(("HELLO", 3), ("CLIENT", "TRACKING", "on", *mode), ("MGET", "string", "k")) for mode in ((), ("BCAST",))]
    teams.other.pipeline([("SET", "string", 1), ("SET", "k", 1), ("SWAPDB", 2, 3), ("FLUSHDB",)])
    teams.user(("SET", "k", 1))
    assert subscriber.read_reply()[2:] == [b"__keyspace@1__:k", b"set"]
    assert [list(cache.read_reply()) for cache in caches] == [[b"invalidate", [b"k"]]] * 2


@pytest.mark.parametrize("selectors, database", [(["(+@read ~pub:*)", "(+publish &*)", "(+@pubsub &news)"], 1), (["(+@pubsub &*)"], 2)])
def test_only_selectors_that_may_subscribe_to_events_add_databases(teams, selectors, database):
    teams.allow(*selectors)
    subscriber = teams.user(("PSUBSCRIBE", "__keyspace@*"))
    assert teams.other.command("SET", "k", 1) == "OK" and teams.user(("SET", "k", 1)).command("SCRIPT", "FLUSH") == DENIED
    assert subscriber.read_reply()[2] == b"__keyspace@%d__:k" % database


def test_a_worker_loses_its_database_while_it_waits(teams):
    teams.allow("db=1,2")
    stays, loses = teams.user(), teams.user(database=2)
    for worker in (stays, loses):
        worker.send("BLPOP", "jobs", 0)
    wait_until(lambda: b"blocked_clients:2" in teams.other.command("INFO", "clients"), 10, "both to wait")
    teams.allow("db=1")
    assert teams.other.pipeline([("RPUSH", "jobs", SECRET), ("LLEN", "jobs")]) == [1, 1] and loses.read_reply() == DENIED
    teams.user(("RPUSH", "jobs", "a"))
    assert stays.read_reply() == [b"jobs", b"a"]


def test_the_rules_as_they_are_written_and_told(doors):
    with contextlib.ExitStack() as stack:
        teams = Teams(doors["leader"], stack)
        assert ask(doors["node"], "/metrics", headers=login("shop", rights_requests.PASSWORD)).code == 403
        assert teams.user().command("SELECT", 7) == DENIED
        assert teams.other.command("ACL", "LOG", 1)[0][3:8:2] == [b"database", b"toplevel", b"7"]
        assert teams.other.command("ACL", "GETUSER", "shop")[10:12] == [b"databases", b"db=1"]
        assert teams.other.command("ACL", "DRYRUN", "shop", "GET", "k").endswith(b"access database get")
        for rule, told in (("DB=255,3,3", b"&* db=3,255 +@all"), ("resetdbs", b"&* resetdbs +@all"), ("alldbs", b"&* +@all")):
            teams.allow(rule)
            assert teams.other.command("ACL", "LIST")[1].endswith(told)
        for rule in ("db=", "db=1,", "db=,1", "db=x", "db=-1", "db=256"):
            assert "modifier '%s'" % rule in teams.other.command("ACL", "SETUSER", "shop", rule)
