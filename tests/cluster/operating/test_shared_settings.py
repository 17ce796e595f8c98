"""What a client sets at any port that serves data holds for all nodes, and outlives failovers and restarts."""

import os
import re
import signal

import pytest

from changes import change_on_the_spot
from gateways import Gateway, Load
from kvd_cluster import REPOSITORY, STEADY, Cluster, standalone, wait_until
from resp import Connection, ConnectionLost


def value(node, name):
    return node.command("CONFIG", "GET", name)[1].decode()


def wait_for_values(nodes, name, wanted):
    def have_it():
        try:
            return all(value(node, name) == wanted for node in nodes)
        except ConnectionLost:
            return False
    wait_until(have_it, 20, "%s %s" % (name, wanted))


@pytest.fixture(scope="module", name="cluster")
def fixture_cluster():
    with Cluster(3, STEADY, plain=True) as cluster, Gateway(cluster, node_timeout="3s") as gateway:
        cluster.gateway = gateway
        yield cluster


@pytest.fixture(params=["leader", "follower", "gateway", "cluster port"], name="client")
def fixture_client(request, cluster):
    node = cluster.wait_for_leader() if request.param in ("leader", "cluster port") else cluster.followers()[0]
    with {"gateway": cluster.gateway.connect, "cluster port": node.connect}.get(request.param, lambda: standalone(node))() as client:
        yield client
        assert client.pipeline([("CONFIG", "SET", "maxmemory", 0, "maxmemory-policy", "noeviction", "cache-databases", ""), ("FLUSHALL",)]) == ["OK"] * 2


def test_every_port_answers_with_the_new_value_at_once(cluster, client):
    for limit in range(10 ** 9, 10 ** 9 + 20):
        assert client.command("CONFIG", "SET", "maxmemory", limit) == "OK"
        for node in cluster.nodes:
            with standalone(node) as other:
                assert other.command("CONFIG", "GET", "maxmemory") == [b"maxmemory", b"%d" % limit]
            assert value(node, "maxmemory") == str(limit)


def test_a_short_unit_counts_in_thousands_as_in_redis(cluster, client):
    for size, number in (("1g", 10 ** 9), ("1gb", 2 ** 30), ("200M", 2 * 10 ** 8), ("300000k", 3 * 10 ** 8)):
        assert client.command("CONFIG", "SET", "MaxMemory", size) == "OK"
        wait_for_values(cluster.nodes, "maxmemory", str(number))
    assert client.command("CONFIG", "SET", "entry-bytes", "1m", "checkpoint-idle", "1m").startswith("OK")
    assert client.command("CONFIG", "GET", "entry-bytes", "checkpoint-idle") == [b"entry-bytes", b"1000000", b"checkpoint-idle", b"60s"]


def test_a_limit_holds_for_the_next_write_of_any_client(cluster, client):
    script = ("EVAL", "return redis.call('SET', 'k', 'w')", 0)
    assert client.command("SET", "k", "v") == "OK"
    replies = client.pipeline([("CONFIG", "SET", "maxmemory", 1), ("DEL", "other")])
    assert replies == ["OK", 0]
    wait_until(lambda: str(client.command("SET", "k", "v")).startswith("OOM"), 10, "the size to be known")
    for node in cluster.nodes:
        with standalone(node) as other:
            wait_until(lambda: all("OOM" in str(reply) for reply in other.pipeline([("SET", "k", "v"), script])), 10, "refusals")
    assert client.pipeline([("CONFIG", "SET", "maxmemory", 0), ("SET", "k", "x"), script]) == ["OK"] * 3


def test_each_setting_that_the_manual_marks_is_shared(cluster, client):
    with open(os.path.join(REPOSITORY, "docs", "settings.md"), encoding="utf-8") as page:
        names = re.findall(r"^\| `([a-z-]+)` †", page.read(), re.MULTILINE)
    assert len(names) > 20
    others = {"follower-reads": "stale", "leader-reads": "lease", "plain-outage": "close", "pops-in-doubt": "lose", "queues": "jobs", "parking-time": "9s",
              "command-timeout": "9s", "script-timeout": "9s", "protected-mode": "no"}
    for name in sorted(set(names) - {"maxmemory-policy", "requirepass"}):
        before = value(cluster.node(1), name)
        for wanted in (others.get(name, "127"), before):
            assert client.command("CONFIG", "SET", name, wanted) == "OK", name
            wait_for_values(cluster.nodes, name, wanted)


def test_old_names_and_settings_of_the_cluster_may_stand_in_one_command(cluster, client):
    assert client.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "cache-databases", 0, "appendonly", "yes",
                          "LUA-TIME-LIMIT", 7000) == "OK"
    for name, wanted in (("maxmemory-policy", "allkeys-lru"), ("cache-databases", "0"), ("busy-reply-threshold", "7000")):
        wait_for_values(cluster.nodes, name, wanted)
    assert client.command("CONFIG", "SET", "busy-reply-threshold", 0) == "OK"
    wait_for_values(cluster.nodes, "lua-time-limit", "0")


def test_a_wrong_value_changes_nothing(cluster, client):
    assert "argument 'slowlog-max-len'" in client.command("CONFIG", "SET", "maxmemory", "1gb", "slowlog-max-len", "many")
    assert "duplicate parameter" in client.command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory", "2gb")
    assert "no database is a cache" in client.command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
    assert client.command("CONFIG", "GET", "maxmemory") == [b"maxmemory", b"0"]


def test_a_transaction_sees_what_it_has_set(cluster, client):
    replies = client.pipeline([("MULTI",), ("EVAL", "return redis.call('INCR', 'n')", 0), ("CONFIG", "SET", "maxmemory", "much"),
                               ("CONFIG", "SET", "maxmemory", "1gb"), ("CONFIG", "GET", "maxmemory"), ("CONFIG", "SET", "maxmemory", "2gb"),
                               ("INCR", "n"), ("EXEC",)])[-1]
    assert "is not a size" in replies.pop(1)
    assert replies == [1, "OK", [b"maxmemory", b"1073741824"], "OK", 2]
    wait_for_values(cluster.nodes, "maxmemory", "2147483648")


def test_later_commands_of_a_transaction_go_by_its_settings(client):
    replies = client.pipeline([("HSET", "h", "a", 1, "b", 2), ("MULTI",), ("CONFIG", "SET", "cache-databases", 0),
                               ("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"), ("CONFIG", "SET", "hash-max-listpack-entries", 1),
                               ("OBJECT", "ENCODING", "h"), ("CONFIG", "SET", "hash-max-listpack-entries", 512), ("EXEC",)])[-1]
    assert replies == ["OK", "OK", "OK", b"hashtable", "OK"]


def test_scripts_get_their_turn_between_changes(cluster):
    with standalone(cluster.wait_for_leader()) as operator, standalone(cluster.wait_for_leader()) as client:
        for _ in range(2000):
            operator.send("CONFIG", "SET", "slowlog-max-len", 128)
        assert client.command("EVAL", "return 1", 0) == client.command("EVAL", "return 1", 0) == 1
        before = cluster.wait_for_leader().status()["last_index"]
        assert [operator.read_reply() for _ in range(2000)] == ["OK"] * 2000
        assert cluster.wait_for_leader().status()["last_index"] > before


def test_only_the_admin_socket_changes_one_node(cluster, client):
    change_on_the_spot(cluster.node(2), maxmemory="2gb")
    assert client.command("CONFIG", "SET", "slowlog-max-len", 99) == "OK"
    assert "'maxmemory') - it holds for the whole cluster" in client.command("CONFIG", "SET", "log-level", "error", "maxmemory", "1gb")
    assert [value(node, "maxmemory") for node in cluster.nodes] == ["0", "2147483648", "0"]
    assert "error" not in [value(node, "log-level") for node in cluster.nodes]
    assert client.command("CONFIG", "SET", "maxmemory", 0) == "OK"
    wait_for_values(cluster.nodes, "maxmemory", "0")


def test_maxclients_is_shared_under_both_names(cluster):
    follower = cluster.followers()[0]
    for name, wanted in (("maxclients", "500"), ("max-clients", "600")):
        assert follower.command("CONFIG", "SET", name, wanted) == "OK"
        assert [value(node, "maxclients") for node in cluster.nodes] == [wanted] * 3
    assert follower.command("CONFIG", "UNSET", "maxclients") == "OK"
    assert [value(node, "max-clients") for node in cluster.nodes] == ["10000"] * 3


def test_a_replica_port_shares_too(cluster):
    with standalone(cluster.node(1)) as sentinel:
        words = sentinel.command("SENTINEL", "REPLICAS", "mymaster")[0]
    with Connection("127.0.0.1:%d" % int(words[words.index(b"port") + 1])) as client:
        assert b"role:slave" in client.command("INFO", "replication") and client.command("CONFIG", "SET", "slowlog-max-len", 77) == "OK"
    assert [value(node, "slowlog-max-len") for node in cluster.nodes] == ["77"] * 3


def test_no_request_is_lost_or_repeated_while_settings_change(cluster):
    with standalone(cluster.followers()[0]) as operator, Load(cluster.gateway.address), Load("127.0.0.1:%d" % cluster.followers()[1].plain_port, database=4):
        for length in range(100):
            assert operator.pipeline([("CONFIG", "SET", "slowlog-max-len", length), ("CLIENT", "PAUSE", 2, "WRITE")]) == ["OK"] * 2
    assert cluster.wait_for_leader().command("FLUSHALL") == "OK"


def test_it_outlives_restarts_and_wins_over_the_file(tmp_path):
    path = tmp_path / "kvd.conf"
    path.write_text("maxmemory 5gb\n")
    with Cluster(3, {"config": path}, plain=True) as cluster:
        late = cluster.followers()[0]
        late.kill9()
        with standalone(cluster.wait_for_leader()) as client:
            assert client.command("CONFIG", "SET", "maxmemory", "1gb") == "OK"
        for node in cluster.running:
            node.kill9()
        cluster.start()
        wait_for_values(cluster.nodes, "maxmemory", "1073741824")
        assert re.search(r"warning .*setting-changed .*name=maxmemory .*overrides=.*kvd.conf", late.log_text())
        late.terminate()
        assert late.wait_exit() == 0
        late.start()
        wait_for_values([late], "maxmemory", "1073741824")
        path.write_text("maxmemory 6gb\nslowlog-max-len 5\n")
        late.process.send_signal(signal.SIGHUP)
        wait_for_values([late], "slowlog-max-len", "5")
        assert value(late, "maxmemory") == "1073741824"
        for length in (6, 7):  # the first reload only takes the setting out of the file
            change_on_the_spot(late, maxmemory="2gb")
            path.write_text("slowlog-max-len %d\n" % length)
            late.process.send_signal(signal.SIGHUP)
            wait_for_values([late], "slowlog-max-len", str(length))
        assert value(late, "maxmemory") == "2147483648"


def test_a_node_that_has_just_started_shares_too():
    """It has to learn the cluster's version first."""
    with Cluster(3, plain=True) as cluster:
        late = cluster.followers()[0]
        late.kill9()
        assert cluster.wait_for_leader().command("SET", "k", "v") == "OK"
        late.start()
        late.wait_for_administrator()
        with standalone(late) as client:
            assert client.command("CONFIG", "SET", "maxmemory", "1gb") == "OK"
        wait_for_values(cluster.nodes, "maxmemory", "1073741824")


def test_unset_works_at_every_door_and_in_a_transaction(cluster, client):
    give_back = [("CONFIG", "SET", "timeout", 500), ("CONFIG", "UNSET", "TIMEOUT"), ("CONFIG", "GET", "timeout")]
    assert client.pipeline(give_back) == ["OK", "OK", [b"timeout", b"0"]]
    assert client.pipeline([("MULTI",), *give_back, ("EXEC",)])[-1] == ["OK", "OK", [b"timeout", b"0"]]
    for words in ((), ("log-level",), ("cache-databases",), ("timeout", "maxmemory")):
        assert client.command("CONFIG", "UNSET", *words).code == "ERR"


def test_after_unset_each_node_goes_by_its_own_file(tmp_path):
    with Cluster(3, STEADY, start=False, plain=True) as cluster:
        for node in cluster.nodes:
            node.settings["config"] = tmp_path / str(node.id)
            node.settings["config"].write_text("timeout %d00" % node.id)
        cluster.start()
        leader, away = cluster.wait_for_leader(), cluster.followers()[0]
        with standalone(leader) as client:
            assert client.command("CONFIG", "SET", "timeout", 999) == "OK"
        wait_for_values(cluster.nodes, "timeout", "999")
        away.kill9()
        assert leader.command("CONFIG", "UNSET", "timeout") == "OK"
        away.start()
        cluster.wait_until_equal()
        assert [value(node, "timeout") for node in cluster.nodes] == ["100", "200", "300"]
        away.settings["config"].write_text("timeout 777")
        away.process.send_signal(signal.SIGHUP)
        wait_for_values([away], "timeout", "777")
