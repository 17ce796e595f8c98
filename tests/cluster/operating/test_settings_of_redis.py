"""A redis.conf as kvd's file: each line is taken, passed over in one sentence, or refused with what stands in its place."""

import os
import re
from pathlib import Path

import pytest

from kvd_cluster import EXIT_USAGE, Cluster, run_kvd
from redis_reference import RedisReference
from resp import Connection

DEBIAN = "/etc/redis/redis.conf"
PASSED_OVER = "have no meaning for kvd"


def check(scratch, *lines):
    file = Path(scratch) / "redis.conf"
    file.write_text("\n".join(lines) + "\n")
    return run_kvd("--check-config", "--config", file)


def test_every_setting_of_redis_is_known(scratch):
    with RedisReference(scratch) as redis, Connection(redis.address) as connection:
        words = [word.decode() for word in connection.command("CONFIG", "GET", "*")]
    assert len(words) > 300
    errors = check(scratch, *('%s "%s"' % pair for pair in zip(words[::2], words[1::2]))).stderr
    assert "there is no setting" not in errors and errors.count(PASSED_OVER) == 1


@pytest.mark.skipif(not os.access(DEBIAN, os.R_OK), reason="Debian's redis.conf cannot be read")
def test_the_file_of_debian_needs_few_changes(scratch):
    lines = Path(DEBIAN).read_text().splitlines()
    refused = re.findall(r'redis.conf:(\d+): "?([\w-]+)', check(scratch, *lines).stderr)
    assert [name for _, name in refused] == ["bind", "port", "daemonize", "logfile", "dir"]
    for number, _ in refused:
        lines[int(number) - 1] = ""
    result = check(scratch, *lines)
    assert result.returncode == 0 and result.stderr.count(PASSED_OVER) == 1, result.stderr
    assert "protected-mode = yes" in result.stdout


@pytest.mark.parametrize("line, advice", [
    ("bind 10.0.0.1", "plain-listen"), ("Port 0", "tls-listen"), ("tls-port 6380", "tls-plain-listen"),
    ("tls-cluster yes", "tls-replication"), ("rename-command CONFIG hidden", "ACL SETUSER"),
    ("user worker on >hidden +@all", "ACL SETUSER"), ("aclfile /etc/users.acl", "ACL SETUSER"),
    ("masterauth hidden", "secret-file"), ("primaryauth 'hidden'", "secret-file"), ("include other.conf", "one file"),
    ("unixsocket /run/a.sock", "needs no password"), ("acl-pubsub-default allchannels", "allchannels"),
    ("replicaof hidden 6379", "join"), ("databases 257", "256"), ("notify-keyspace-events Ex", "CONFIG SET"),
    ("client-output-buffer-limit normal 1mb 0 0", "pending-bytes"), ("bio_cpulist 1,3", "taskset"),
])
def test_a_line_that_matters_stops_the_start(scratch, line, advice):
    result = check(scratch, line)
    assert result.returncode == EXIT_USAGE and advice in result.stderr
    assert "hidden" not in result.stderr and "Did you mean" not in result.stderr


@pytest.mark.parametrize("name, meant", [
    ("lisetn", "listen"), ("Requirepass", "requirepass"), ("cluster-secrett", "cluster-secret"), ("max_clients", "max-clients"),
    ("queue", "queues"), ("date", "data"), ("tls-key-files", "tls-key-file"), ("pid", None), ("host", None),
    ("master", None), ("cluster-name", None), ("password", None),
])
def test_only_a_slip_gets_a_guess(scratch, name, meant):
    result = check(scratch, name + " 1")
    assert result.returncode == EXIT_USAGE
    assert re.findall(r'Did you mean "(.*)"', result.stderr) == ([meant] if meant else [])


def test_flags_are_understood_as_redis_server_takes_them():
    result = run_kvd("--save", 60, 1, "--appendonly", "yes", "--loglevel", "notice", "--maxclients=77", "--check-config")
    assert result.returncode == 0 and "removed: save, appendonly." in result.stderr
    assert "max-clients = 77" in result.stdout and "log-level = info" in result.stdout
    assert "plain-listen" in run_kvd("--check-config", "--bind", "127.0.0.1", "::1").stderr


def test_a_node_names_what_it_passes_over(scratch):
    file = Path(scratch) / "redis.conf"
    file.write_text('save 900 1\nsave 300 10\nhz 10\nnotify-keyspace-events ""\ntimeout 300\n')
    with Cluster(1, {"config": file}) as cluster:
        node = cluster.nodes[0]
        assert node.command("CONFIG", "GET", "timeout") == [b"timeout", b"300"]
        assert re.search(r'event=settings-of-redis .*: save, hz, notify-keyspace-events"', node.log_text())


@pytest.mark.parametrize("lines, is_warned", [("hz 10\nmaxmemory 1g", True), ("hz 10\nmaxmemory 1gb", False), ("maxmemory 1g", False)])
def test_a_unit_that_differs_is_warned_of_in_a_file_of_redis(scratch, lines, is_warned):
    file = Path(scratch) / "node.conf"
    file.write_text(lines)
    result = run_kvd("--config", file, "--check-config")
    assert result.returncode == 0 and ("unit-differs" in result.stderr) == is_warned
