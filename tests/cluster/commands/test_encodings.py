"""OBJECT ENCODING answers by the settings of the node, but not where its answer becomes a part of the data."""

from kvd_cluster import Cluster

ASK = ["OBJECT", "ENCODING", "h"]


def test_settings_count_everywhere_but_within_once():
    with Cluster(1, {"hash-max-ziplist-entries": "1"}) as cluster, cluster.wait_for_leader().connect() as client:
        assert client.command("HSET", "h", "a", "1", "b", "2") == 2
        assert client.command(*ASK) == b"hashtable"
        assert client.command("EVAL", "return redis.call('OBJECT', 'ENCODING', 'h')", "0") == b"hashtable"
        assert client.pipeline([["MULTI"], ["SET", "k", "v"], ASK, ["EXEC"]])[-1][-1] == b"hashtable"
        assert client.pipeline([["MULTI"], ["ONCE", "token", "60"], ASK, ["EXEC"]])[-1][-1] == b"listpack"
        assert client.command("CONFIG", "SET", "hash-max-ziplist-entries", "2") == "OK"
        assert client.command("CONFIG", "GET", "hash-max-listpack-entries") == [b"hash-max-listpack-entries", b"2"]
        assert client.command(*ASK) == b"listpack"
