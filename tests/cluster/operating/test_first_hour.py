"""What a new user meets first: the log of a start, and the habits that come from redis-cli."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from kvcli import DENIED, KVCLI, NOT_EXECUTED, OK, USAGE, environment, kvcli
from kvd_cluster import Cluster, free_ports, kvd_binary, release_ports, wait_until

pytestmark = pytest.mark.without_tls
PASSWORD = "p@ss:/ w"
ENCODED = "p%40ss%3A%2F%20w"


def run(*words, stdin="", **variables):
    return subprocess.run([KVCLI, *map(str, words)], input=stdin, capture_output=True, text=True, env={**environment(), **variables}, timeout=120)


@pytest.fixture(scope="module")
def node():
    with Cluster(1, plain=True) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("CONFIG", "SET", "json", "yes") == node.command("ACL", "SETUSER", "app", "on", ">" + PASSWORD, "~*", "+@all") == "OK"
        yield node


def test_the_log_of_a_first_start_has_the_release_and_the_ports(node):
    release = subprocess.check_output([kvd_binary(), "--version"], text=True).split()[1]
    started = re.search(r"event=started .*", node.last_log())[0]
    assert f" version={release} " in started and f" plain-listen={node.host}:{node.plain_port}" in started


def test_the_log_names_the_leader_that_was_lost():
    with Cluster(3) as cluster:
        old = cluster.wait_for_leader()
        others = [node for node in cluster.nodes if node is not old]
        wait_until(lambda: all(node.status()["leader_id"] == old.id for node in others), 30, "that all know the leader")
        old.kill9()
        wait_until(lambda: any(re.search(rf"event=leader-lost node=\d+ leader={old.id} ", node.last_log()) for node in others), 30, "the line")


def test_help_explains_the_own_commands_without_a_server():
    ports = free_ports(1)
    backup, everything, usage = (run("-p", ports[0], *words.split()) for words in ("help backup", "help", "import --help"))
    release_ports(ports)
    assert backup.returncode == OK and "--stale" in backup.stdout and not backup.stderr
    assert everything.returncode == NOT_EXECUTED and "backup file" in everything.stdout
    assert usage.returncode == OK and "--by-scan" in usage.stdout and "--backup-every" not in usage.stdout and "--then" not in usage.stdout


def test_help_shows_costs_and_groups(node):
    assert kvcli([node], "help", "import").stdout.startswith("import file | url\n")
    assert "  cost: O(1)\n" in kvcli([node], "help", "SET").stdout
    names = re.findall(r"^\w+", kvcli([node], "help", "@sorted_set").stdout, re.MULTILINE)
    assert "zadd" in names and "lpush" not in names
    unknown = kvcli([node], "help", "@lists")
    assert unknown.returncode == USAGE and " @list" in unknown.stderr


@pytest.mark.parametrize("words", ["-c -p 7000 get k", "-h -p 7000 get k", "-u -p 7000 get k", "backup x --from --stale"])
def test_an_option_is_not_taken_for_a_host(words):
    done = run(*words.split())
    assert done.returncode == USAGE and "is missing before -" in done.stderr


def test_a_url_gives_the_address_the_login_and_the_database(node):
    address = f"{node.host}:{node.plain_port}"
    done = run("-u", f"redis://app:{ENCODED}@{address}/3", stdin="acl whoami\nset in three\n")
    assert done.stdout == "app\nOK\n" and "may have seen the password" in done.stderr
    assert kvcli([node], "-n", 3, "get", "in").stdout == "three\n"
    assert run("-u", f"redis://app@{address}", "acl", "whoami", KVCLI_AUTH=PASSWORD).stdout == "app\n"
    assert run("-u", f"redis://{address}/", "acl", "whoami").stdout == "default\n"
    assert run("-u", f"redis://app:wrong@{address}", "ping").returncode == DENIED
    assert run("-u", f"rediss://{address}", "--timeout", "1s", "ping").returncode in (NOT_EXECUTED, DENIED)


@pytest.mark.parametrize("url", ["http://u:secret@h", "redis", "redis://u:secret@", "redis://u:secret@h/x", "redis://u:secret@h?db=1", "redis://u:secret%00@h"])
def test_a_wrong_url_is_refused_and_not_repeated(url):
    done = run("-u", url, "ping")
    assert done.returncode == USAGE and "URL" in done.stderr and "secret" not in done.stderr


@pytest.mark.parametrize("start, end", [(b"", b"\n"), (b"\xef\xbb\xbf", b"\r\n")], ids=["clean", "from Windows"])
def test_eval_takes_keys_a_comma_and_arguments(node, scratch, start, end):
    script = Path(scratch, "script.lua")
    script.write_bytes(start + b"-- lists what it gets" + end + b"return {KEYS, ARGV}" + end)
    for words, reply in ("status b , c ,", [["status", "b"], ["c", ","]]), ("", [[], []]), (", a", [[], ["a"]]), ("a", [["a"], []]):
        assert json.loads(kvcli([node], "--json", "--eval", script, *words.split()).stdout)["reply"] == reply


def test_eval_says_why_a_file_does_not_do(node, scratch):
    Path(scratch, "wide.lua").write_text("return 1", encoding="utf-16")
    for name, problem in ("wide.lua", "UTF-16"), ("none.lua", "No such file"), (".", "Is a directory"):
        done = kvcli([node], "--eval", f"{scratch}/{name}")
        assert done.returncode == USAGE and problem in done.stderr


def test_people_get_documents_indented_and_programs_get_them_as_they_are(node):
    document = {"a": [1, {}, [], 12345678901234567], "é": 'x"{,:\\', "b": {"c": None}}
    compact = json.dumps(document, separators=(",", ":"), ensure_ascii=False)
    assert node.command("JSON.SET", "doc", "$", compact) == node.command("JSON.SET", "odd", "$", '"\u009b\u202e\\u001b"') == "OK"
    assert kvcli([node], "--no-raw", "json.get", "doc").stdout == json.dumps(document, indent=2, ensure_ascii=False) + "\n"
    assert kvcli([node], "json.get", "doc").stdout == compact + "\n"
    assert kvcli([node], "--no-raw", "json.mget", "doc", "none", "$.b.c").stdout == "1) [\n     null\n   ]\n2) (nil)\n"
    assert kvcli([node], "--no-raw", "json.get", "odd").stdout == '"\\u009b\\u202e\\u001b"\n'
