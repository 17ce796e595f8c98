"""left_behind.py: a member that was away for longer than the log lasts."""

from kvd_cluster import wait_until

# A log that is short, so that being away for a moment is too long.
SHORT_LOG = {"log-tail-bytes": 1 << 20, "checkpoint-log-bytes": 256 << 10, "checkpoint-idle": "200ms"}


def fill(node, keys, first=0, value_bytes=1000):
    """Keys of a size, by MSET, on the leader."""
    value = "x" * value_bytes
    with node.connect() as connection:
        for start in range(first, first + keys, 100):
            pairs = [word for i in range(start, min(start + 100, first + keys))
                     for word in ("key:%d" % i, "%d:%s" % (i, value))]
            assert connection.command("MSET", *pairs) == "OK"


def leave_behind(cluster, node, keys=4000, meanwhile=lambda: None):
    """The node is killed, and what it needs is dropped by all others."""
    last = node.status()["last_index"]
    node.kill9()
    meanwhile()
    written = [keys]

    def is_compacted():
        leader = cluster.leader()
        fill(leader, 200, first=written[0])
        written[0] += 200
        return all(other.status()["first_index"] > last + 1 for other in cluster.running)

    fill(cluster.leader(), keys)
    wait_until(is_compacted, 60, "compaction", interval=0.2)
    return written[0]
