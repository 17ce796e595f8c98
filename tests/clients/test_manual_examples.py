"""The sessions in the manual show real replies, and its recipes hold through failovers. manual_sessions.py has the form of a session."""

import contextlib
import itertools
import random
import sqlite3
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from gateways import Gateway
from kvd_cluster import REPOSITORY, STEADY, Cluster, wait_until
from manual_sessions import code_of, differences, load_libraries, sessions_of

redis = pytest.importorskip("redis", reason="redis-py is not installed (package python3-redis)")
pytestmark = pytest.mark.without_tls

MANUAL = Path(REPOSITORY, "docs")
PAGES = {str(path.relative_to(MANUAL)): path.read_text(encoding="utf-8") for path in sorted(MANUAL.rglob("*.md"))}


@pytest.mark.parametrize("name", [name for name, page in PAGES.items() if sessions_of(page)])
def test_a_page_shows_the_real_replies(name):
    with Cluster(3, STEADY) as cluster, Gateway(cluster) as gateway:
        found = differences(PAGES[name], cluster, gateway.address)
    if found:
        pytest.fail("\n\n".join(f"docs/{name}, {one}" for one in found), pytrace=False)


RIGHT_PAGE = """```text
> FLUSHALL
OK
> SET word one EX 100
OK
> GET word
"one"
> TTL word
(integer) 99
> XADD log * n 1
"1700000000000-0"
> XADD log * n 2
"1700000000001-0"
> XRANGE log 1700000000001-0 +
1700000000001-0  "n" => "2"
> XGROUP CREATE log all 0
OK
> XREADGROUP GROUP all ada COUNT 1 STREAMS log >
"log":
  1700000000000-0  "n" => "1"
> XPENDING log all - + 1
id               consumer  idle  deliveries
1700000000000-0  "ada"     4711  1
```"""
BLOCKING_PAGE = """```text
A> BLPOP jobs 0
B> RPUSH jobs mail
(integer) 1
A>
1) "jobs"
2) "mail"
```"""
MISTAKES = [('"one"\n', '"two"\n'), ('"one"\n', ""), ('"one"\n', '"one"\n"one"\n'), ("(integer) 99", "(integer) 9"), ("(integer) 1\n", "(integer) 2\n"),
            ('1-0  "n" => "2"', '0-0  "n" => "2"'), ("4711  1", "4711  2"), ('2) "mail"\n', ""), ('A>\n1) "jobs"\n2) "mail"\n', "")]


def test_a_wrong_reply_on_a_page_is_found():
    with Cluster(1) as cluster:
        address = cluster.nodes[0].address
        assert differences(RIGHT_PAGE + "\n" + BLOCKING_PAGE, cluster, address) == []
        for right, wrong in MISTAKES:
            page = RIGHT_PAGE if right in RIGHT_PAGE else BLOCKING_PAGE
            assert differences(page.replace(right, wrong), cluster, address), wrong


# ---- the recipes under faults ----

RECIPES = PAGES["recipes.md"]
LOCK_S = 0.2
LOCK_KEYS = ("lock", "lock:token")


def compete(work, progress):
    """Runs work(client, is_over) at a gateway twice, and at each node, where replies get lost. Meanwhile the leader is killed, frozen
    and killed again. progress() must rise between these faults."""
    is_over = threading.Event()
    with Cluster(3, {"election-timeout": "500ms"}, plain=True) as cluster, Gateway(cluster) as gateway, ThreadPoolExecutor(5) as pool:
        load_libraries(RECIPES, gateway.address)
        ports = [gateway.client_port] * 2 + [node.plain_port for node in cluster.nodes]
        workers = [pool.submit(work, redis.Redis("127.0.0.1", port, socket_timeout=0.3), is_over) for port in ports]

        def go_on():
            before = progress()
            wait_until(lambda: progress() > before or any(worker.done() for worker in workers), 30, "the clients to go on")

        try:
            for freezes in (False, True, False):
                go_on()
                leader = cluster.wait_for_leader()
                fail, recover = (leader.pause, leader.resume) if freezes else (leader.kill9, leader.start)
                fail()
                cluster.wait_for_leader()
                go_on()
                recover()
                cluster.wait_until_all_follow()
            go_on()
        finally:
            is_over.set()
        for worker in workers:
            worker.result()


def assert_rising(spans):
    """Of (start, end, number): what starts after the end of another has no lower number."""
    latest_start = 0.0
    for number, group in itertools.groupby(sorted(spans, key=lambda span: span[2]), key=lambda span: span[2]):
        starts, ends, _ = zip(*group)
        assert min(ends) >= latest_start, f"a lower number than {number} came after it"
        latest_start = max(latest_start, *starts)


class Report:
    """The protected resource, with the SQL of the page."""

    def __init__(self):
        self.write, self.claim = code_of(RECIPES, "sql")
        self.mutex, self.database = threading.Lock(), sqlite3.connect(":memory:", check_same_thread=False)
        self.database.execute("CREATE TABLE reports AS SELECT 1 AS id, 0 AS body, 0 AS token")

    def update(self, statement, token, body=None):
        with self.mutex:
            return self.database.execute(statement, {"id": 1, "token": token, "body": body}).rowcount == 1

    def read(self):
        with self.mutex:
            return self.database.execute("SELECT body FROM reports").fetchone()[0]


def test_tokens_of_the_lock_rise_and_fence_off_holders_that_pause():
    report, grants, written, refused = Report(), [], [], []

    def work(client, is_over):
        def ask(*command):
            """Repeats what has no reply, and also throws some replies away."""
            while not is_over.is_set():
                with contextlib.suppress(redis.RedisError):
                    reply = client.execute_command(*command)
                    if random.random() < 0.8:
                        return reply
                time.sleep(0.005)
            return None

        while not is_over.wait(0.01):
            owner, start = uuid.uuid4().hex, time.monotonic()
            if (token := ask("FCALL", "lock_acquire", 2, *LOCK_KEYS, owner, int(LOCK_S * 1000))) is None:
                continue
            grants.append((start, time.monotonic(), token))
            if report.update(report.claim, token):
                body = report.read()
                if token % 4 == 0:  # pauses until the next holder has written
                    while report.read() == body and not is_over.wait(0.01):
                        pass
                is_superseded = max(other for _, _, other in grants) > token
                is_renewed = ask("FCALL", "lock_renew", 2, *LOCK_KEYS, token, int(LOCK_S * 1000))
                assert not (is_superseded and is_renewed), token
                (written if report.update(report.write, token, body + 1) else refused).append(token)
            ask("DELIFEQ", LOCK_KEYS[0], owner)

    compete(work, lambda: len(written) if refused else 0)
    assert len({token for _, _, token in grants}) == len(grants), "a token was given out twice"
    assert_rising(grants)
    assert report.read() == len(written), "a holder has overwritten the work of another"


def test_the_election_has_one_leader_at_a_time_and_in_each_term():
    names, leaders, beliefs = {}, {}, []
    exec(code_of(RECIPES, "python")[0], names)  # pylint: disable=exec-used

    def work(client, is_over):
        election, rests_until = names["Election"](client, "leader", LOCK_S), 0.0
        while not is_over.wait(0.01):
            if time.monotonic() > rests_until:
                election.campaign()
            start, term = time.monotonic(), election.term()
            if term is not None:
                beliefs.append((start, time.monotonic(), term))
                assert leaders.setdefault(term, election.id) == election.id, f"two leaders in term {term}"
                if random.random() < 0.3:  # as if it were cut off: it goes on leading for as long as term() lets it
                    rests_until = start + 2 * LOCK_S

    compete(work, lambda: len(leaders))
    assert len(set(leaders.values())) > 1, "nobody has taken over"
    assert_rising(beliefs)
