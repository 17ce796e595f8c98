"""The sessions in the manual show real replies, and its recipes hold through failovers. manual_sessions.py has the form of a session."""

from pathlib import Path

import pytest

from gateways import Gateway
from kvd_cluster import REPOSITORY, STEADY, Cluster
from manual_sessions import differences, sessions_of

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
        assert differences(RIGHT_PAGE, cluster, address) == []
        for right, wrong in MISTAKES:
            assert differences(RIGHT_PAGE.replace(right, wrong), cluster, address), wrong
