"""kvcli as people and scripts use it: what it prints, and the code that it ends with."""

import json
import os

import pytest

from http_port import ask, open_http_ports
from kvcli import KVCLI, OK, SERVER_ERROR, kvcli
from kvd_cluster import STEADY, Cluster

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")


def test_a_secret_that_everybody_can_read_has_advice_while_all_is_healthy(tmp_path):
    secret = tmp_path / "secret"
    secret.write_text("0123456789abcdef\n")
    secret.chmod(0o644)
    with Cluster(settings={"secret-file": str(secret)}) as cluster:
        cluster.wait_for_leader()
        cluster.wait_until_equal()
        result = kvcli(cluster.nodes, "status")
        assert result.returncode == OK, result
        assert "\nhealthy: " in result.stdout
        assert "nodes 1, 2, 3: every user of the machine can read the members' secret" in result.stdout
        status = json.loads(kvcli(cluster.nodes, "--json", "status").stdout)
        assert status["health"] == "healthy" and len(status["advice"]) == 1, status


def test_a_pipe_may_begin_with_what_every_node_answers():
    """A follower answers it, and refuses the writes behind it, but not all that stands between them."""
    with Cluster(settings=STEADY) as cluster:
        leader = cluster.wait_for_leader()
        for node in cluster.nodes:
            result = kvcli([node], "--pipe", stdin="CLIENT SETNAME a\nINCR n\nCLIENT SETNAME b\nINCR\nINCR n\n")
            assert (result.returncode, result.stdout) == (SERVER_ERROR, "errors: 1, replies: 5\n"), result
            assert result.stderr.startswith("command 4: ERR wrong number of arguments"), result
        assert leader.command("GET", "n") == b"6"


def test_a_pipe_goes_on_after_a_value_that_is_too_long():
    """It is refused before all of it has arrived."""
    with Cluster(settings={**STEADY, "request-memory": "32MiB"}) as cluster:
        leader = cluster.wait_for_leader()
        result = kvcli([leader], "--pipe", stdin="INCR n\nINCR n\nSET k %s\nINCR n\nINCR n\n" % ("x" * (20 << 20)))
        assert (result.returncode, result.stdout) == (SERVER_ERROR, "errors: 1, replies: 5\n"), result
        assert result.stderr.startswith("command 3: ERR value is too long"), result
        assert leader.command("GET", "n") == b"4"


def test_commands_go_to_their_database():
    """Also after a SELECT, within MULTI, and on the next connection."""
    goodbye = "CLIENT KILL TYPE normal SKIPME no\n"
    with Cluster(settings=STEADY, configure=open_http_ports) as cluster:
        leader = cluster.wait_for_leader()
        follower = cluster.followers()[0]
        assert kvcli([follower], "-n", 1, "set", "k", "1").returncode == OK
        lines = f"SELECT 3\nSET k 3\n{goodbye}GET k\nMULTI\nSELECT 4\nSET k 4\nEXEC\n{goodbye}GET k\nMULTI\nSELECT 5\nDISCARD\nGET k\nRESET\nGET k\n"
        result = kvcli([leader], stdin=lines)
        assert result.stdout.split() == ("OK OK 1 3 OK QUEUED QUEUED OK OK 1 4 OK QUEUED OK 4 RESET").split(), result
        result = kvcli([follower], "-n", 2, "--pipe", stdin="CLIENT SETNAME x\nSET a 1\nSELECT 6\nSET b 1\nSET c 1\n")
        assert (result.returncode, result.stdout) == (OK, "errors: 0, replies: 5\n"), result
        keys = {number: sorted(kvcli([follower], "-n", number, "--scan").stdout.split()) for number in range(8)}
        assert keys == {0: [], 1: ["k"], 2: ["a"], 3: ["k"], 4: ["k"], 5: [], 6: ["b", "c"], 7: []}
        cluster.wait_until_equal()
        status = json.loads(kvcli(cluster.nodes, "-n", 1, "--json", "status").stdout)
        assert [node["key_count"] for node in status["nodes"]] == [6, 6, 6]
        metrics = ask(leader, "/metrics").text
        assert "\nkvd_keys 6\n" in metrics and '\nkvd_database_keys{database="6"} 2\n' in metrics
