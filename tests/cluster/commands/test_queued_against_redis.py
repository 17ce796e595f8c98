"""What redis-server refuses when a command is queued behind MULTI, kvd refuses then, with the same words."""

from kvd_cluster import Cluster
from redis_reference import LONGER_THAN_IN_REDIS_7_0, RedisReference
from resp import Connection, ErrorReply

ENDS = {"discard", "exec", "multi", "quit", "reset"}  # they are not queued
REFUSED_BY_KVD_ONLY = ("ERR Command not allowed inside a transaction", "ERR This instance has cluster support disabled")

SEQUENCES = [
    ["MULTI", "SET a 1", "EXEC x", "GET a", "EXEC"],
    ["MULTI", "SET a 1", "DISCARD x", "EXEC", "GET a"],
    ["MULTI", "SET a 1", "MULTI x", "EXEC", "GET a"],
    ["MULTI", "SET a 1", "WATCH", "EXEC", "GET a"],
    ["MULTI", "SET a 1", "WATCH a", "MULTI", "EXEC", "GET a", "DEL a"],
    ["EXEC x", "DISCARD x", "MULTI x", "PING"],
    ["WATCH a", "SET a 2", "MULTI", "EXEC x", "MULTI", "PING", "EXEC", "DEL a"],
    ["WATCH a", "SET a 2", "EXEC x", "MULTI", "SET a 3", "EXEC", "GET a", "DEL a"],
    ["MULTI", "SCRIPT LAOD x", "DISCARD", "MULTI", "SET a 1", "EXEC", "DEL a"],
    ["CONFIG RESETSTAT", "CONFIG GET", "CONFIG NOSUCH", "MULTI", "CONFIG GET", "OBJECT NOSUCH", "EXEC",
     "INFO errorstats"],
]


def names_of(connection):
    """Each command, and each with its subcommands: ("set",), ("config", "get")."""
    names = set()
    for row in connection.command("COMMAND"):
        names.add((row[0].decode(),))
        names.update(tuple(subcommand[0].decode().split("|")) for subcommand in row[9])
    return names


def queue(connection, request):
    assert connection.command("MULTI") == "OK"
    answer = connection.command(*request)
    assert connection.command("DISCARD") == "OK"
    return answer


def test_wrong_requests_are_refused_when_they_are_queued(scratch):
    with Cluster(1, plain=True) as cluster, RedisReference(scratch) as redis:
        cluster.wait_for_leader()
        with Connection("127.0.0.1:%d" % cluster.nodes[0].plain_port) as ours, Connection(redis.address) as theirs:
            names = names_of(ours) & names_of(theirs)
            names |= {(name[0], "nosuch") for name in names if len(name) == 2}
            assert len(names) > 150
            for name in sorted(name for name in names if name[0] not in ENDS):
                for count in range(3 if name[0] in LONGER_THAN_IN_REDIS_7_0 else 5):
                    request = name + ("x",) * count
                    answer, reference = queue(ours, request), queue(theirs, request)
                    is_stricter = reference == "QUEUED" and answer in REFUSED_BY_KVD_ONLY
                    assert answer == reference or is_stricter, request
            for sequence in SEQUENCES:
                for line in sequence:
                    answer, reference = ours.command(*line.split()), theirs.command(*line.split())
                    assert answer == reference, (sequence, line)
                    assert isinstance(answer, ErrorReply) == isinstance(reference, ErrorReply)
