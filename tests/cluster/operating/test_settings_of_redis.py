"""A redis.conf as kvd's file: each line is taken, passed over in one sentence, or refused with what stands in its place."""

import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

from kvd_cluster import EXIT_USAGE, Cluster, kvd_binary, run_kvd, wait_until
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
    ("replicaof hidden 6379", "join"), ("databases 257", "256"),
    ("client-output-buffer-limit normal 1mb 0 0", "pending-bytes"), ("bio_cpulist 1,3", "taskset"),
    ("tls-expected-peer-name hidden", "tls-member-name"), ("tls-alt-key-file-pass hidden", "one certificate"), ("rdma-port 6379", "TCP"),
    ("tls-groups-mode strict", "openssl.cnf"), ("preload-file rdb:/hidden", "kvcli import"), ("bf-error-rate 0.001", "BF.RESERVE"),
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
        assert re.search(r'event=settings-of-redis .*: save, hz"', node.log_text())


def test_names_of_newer_and_older_releases_are_known(scratch):
    result = check(scratch, "list-max-ziplist-entries 512", "list-max-ziplist-value 64", "list-max-ziplist-size -3", "lua-replicate-commands yes",
                   "lookahead 16", "backupdirname backupdir", "hash-min-template-entries 0", "hotkeys-top-k 0", "mptcp no", "rdma-port 0",
                   "search-timeout 500", "bf-error-rate 0.01", "tls-groups-mode permissive", "lua-enable-insecure-api no")
    assert result.returncode == 0 and result.stderr.count(PASSED_OVER) == 1, result.stderr
    assert "list-max-listpack-size = -3" in result.stdout


@pytest.mark.parametrize("name, size, thousands, binary", [
    ("maxmemory", "1g", "1000000000", "1GiB"), ("maxmemory", "100M", "100000000", "100MiB"), ("maxmemory", "1.5 g", "1500000000", "1536MiB"),
    ("entry-bytes", "64k", "64000", "64KiB"), ("hash-max-listpack-value", "1k", "1000", "1KiB"),
])
def test_a_short_unit_is_refused_with_both_choices(scratch, name, size, thousands, binary):
    for choice in (thousands, binary):
        assert check(scratch, f"{name} {choice}").returncode == 0
    results = [check(scratch, f"{name} {size}"), run_kvd("--check-config", "--" + name, size)]
    variable = {"KVD_" + name.upper().replace("-", "_"): size}
    results.append(subprocess.run([kvd_binary(), "--check-config"], env=variable, capture_output=True, text=True, check=False))
    for result in results:
        assert result.returncode == EXIT_USAGE and f"write {thousands} to" in result.stderr and f"or {binary} to" in result.stderr


def test_other_units_are_taken(scratch):
    result = check(scratch, "maxmemory 1gb", "scrub-rate 0m", "scrub-pause 1m", "entry-bytes 64Ki")
    assert result.returncode == 0 and "maxmemory = 1073741824" in result.stdout


@pytest.mark.parametrize("name", ["requirepass", "tls-key-file-pass", "tls-client-key-file-pass"])
def test_a_password_that_redis_reads_otherwise_is_refused(scratch, name):
    for written in (r'"hidden\xc3\xbc"', r'"hidden\\"', r'"hidden\" #"', r'"hidden\x00"', "'hidden'", "=hidden", '="hidden"', "#hidden",
                    'hidden"1"', '"hidden"1'):
        result = check(scratch, f"{name} {written}")
        assert result.returncode == EXIT_USAGE and f'redis.conf:1: {name}: ' in result.stderr, written
        assert f'{name} = "PASSWORD"' in result.stderr and "hidden" not in result.stderr


def test_other_passwords_are_read_as_they_stand(scratch):
    file = Path(scratch) / "kvd.conf"
    file.write_text("")
    lines = [(r' a\\b', r"a\\b"), (' "a #b"', "a #b"), (' "=a"', "=a"), (" it's", "it's"), (" a b", "a b"), (" a # comment", "a"), (" = b", "b"),
             ("=c", "c"), ("= d", "d"), (" = 'e'", "'e'"), (r' = "grün\"7"', r'grün\"7'), (' = "#f"', "#f"), (" 1g", "1g")]
    with Cluster(1, {"config": file}) as cluster:
        node = cluster.nodes[0]
        for written, password in lines:
            file.write_text(f"requirepass{written}\n", encoding="utf-8")
            node.process.send_signal(signal.SIGHUP)
            wait_until(lambda password=password: node.command("AUTH", password) == "OK", 10, written)
