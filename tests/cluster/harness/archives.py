"""archives.py: `kvcli archive` beside a test, restores from what it wrote, and a load with all types."""

import glob
import json
import os
import random
import re
import shutil
import signal
import subprocess
import threading

from http_port import ask
from kvcli import OK, Started, kvcli
from kvd_cluster import REPOSITORY, run_kvd, wait_until
from workload import FollowingClient, Workload


def files(directory, kind):
    """The finished backups or logs, oldest first."""
    return sorted(glob.glob(os.path.join(glob.escape(str(directory)), {"backup": "backup-*.kvd", "log": "log-*.kvdlog"}[kind])))


def extras(directory):
    """Those of the backups that are extra ones."""
    return [path for path in files(directory, "backup") if os.path.exists(path.removesuffix("kvd") + "extra")]


def hasty(day_seconds):
    """The words that start a kvcli with such days. It makes an extra backup after 32 KiB of log."""
    return "env", f"HASTY_DAY_MS={day_seconds * 1000:.0f}", os.path.join(REPOSITORY, "build", "kvcli-hasty")


def span(path):
    return tuple(map(int, re.search(r"log-(\d+)-(\d+)\.kvdlog$", path).groups()))


class Archive(Started):
    def __init__(self, nodes, directory, *arguments, program=()):
        super().__init__(nodes, "archive", directory, "--interval", "100ms", *arguments, program=program)
        self.directory = str(directory)

    def wait_for(self, condition, what):
        def holds():
            assert self.process.poll() is None, self.end()
            return condition()
        return wait_until(holds, 60, what)

    def wait_for_backups(self, count=1):
        self.wait_for(lambda: len(files(self.directory, "backup")) >= count, "%d backups" % count)

    def wait_for_entry(self, index):
        self.wait_for(lambda: any(span(path)[1] >= index for path in files(self.directory, "log")), "entry %d" % index)

    def make_extra(self, cluster):
        """With a hasty kvcli. Returns the state before the writes that cause it, and the state in it."""
        before, known = write(cluster, "INCR", "count"), set(extras(self.directory))
        after = write(cluster, "MSET", *(word for _ in range(4) for word in ("filler", os.urandom(10000))))
        self.wait_for(lambda: set(extras(self.directory)) - known, "an extra backup")
        return [before, after]

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        code, out, errors = self.end()
        assert code == OK, (out, errors)
        return out


def find(directory, *arguments):
    result = kvcli(["127.0.0.1:1"], "--json", "archive", directory, "--find", *arguments)
    assert result.returncode == OK, result
    return [json.loads(line) for line in result.stdout.splitlines()]


def restore(source, directory, *arguments, binary=None):
    return run_kvd("restore", source, "--data", directory, "--id", 1, *arguments, binary=binary)


def position(result):
    """(entry, digest) of a restore that must have succeeded."""
    assert result.returncode == 0, result
    return int(re.search(r"position +entry (\d+)", result.stdout)[1]), re.search(r"digest (\w+)", result.stdout)[1]


def state(node):
    status = node.status()
    return status["applied_index"], status["digest"]


def archived_until(node):
    return float(re.search(r"^kvd_archive_timestamp_seconds (.*)$", ask(node, "/metrics").text, re.MULTILINE)[1])


def write(cluster, *command):
    """The state after it."""
    leader = cluster.wait_for_leader()
    leader.command(*command)
    return state(leader)


def while_stopped(cluster, change):
    """Calls change(node) for each node."""
    for node in cluster.nodes:
        node.terminate()
        node.wait_exit()
    results = [change(node) for node in cluster.nodes]
    cluster.restart_all()
    cluster.wait_for_leader()
    return results


def copy_data(source, target):
    shutil.rmtree(target, ignore_errors=True)
    os.makedirs(os.path.dirname(target), exist_ok=True)
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)


def take_snapshot(cluster, directory):
    while_stopped(cluster, lambda node: copy_data(node.directory, directory / str(node.id)))


def put_back(cluster, directory):
    while_stopped(cluster, lambda node: copy_data(directory / str(node.id), node.directory))


def restore_in_place(cluster, source):
    """Of a cluster of one node. Returns what the restore has said."""
    [result] = while_stopped(cluster, lambda node: shutil.rmtree(node.directory) or restore(source, node.directory))
    assert result.returncode == 0, result
    return result


SCRIPT = "redis.call('HINCRBY', KEYS[1], 'runs', 1) redis.call('SPOP', KEYS[2]) return redis.call('XADD', KEYS[3], '*', 'f', ARGV[1])"


class MixedLoad(Workload):
    """All types, scripts, transactions, expiry and blocking pops. Nothing is sent while `gate` is held."""

    def __init__(self, addresses):
        super().__init__()
        self.addresses, self.gate, self.rounds = addresses, threading.Lock(), 0

    def start(self):
        self.run(self._write)
        self.run(self._take)
        return self

    def wait_for_rounds(self, count):
        wanted = self.rounds + count
        wait_until(lambda: self.check() or self.rounds >= wanted, 60, "the load")

    def _write(self):
        client, draw = FollowingClient(self.addresses, seed=1), random.Random(1)
        while not self.stopping:
            n, text = draw.randrange(500), "v" * draw.randrange(300)
            with self.gate:
                replies = client.pipeline([
                    ("SET", "string:%d" % n, text), ("SET", "brief:%d" % n, text, "PX", 1 + n), ("INCR", "counter"),
                    ("SET", "dated:%d" % n, text, "EXAT", 4000000000), ("HSET", "hash", n, text), ("HPEXPIRE", "hash", 1 + n, "FIELDS", 1, n),
                    ("SADD", "set", n, n + 1000), ("SPOP", "set"), ("ZADD", "sorted", draw.random(), n), ("LPUSH", "jobs", n),
                    ("PFADD", "seen", n), ("SETBIT", "bits", n, 1), ("GEOADD", "places", n % 90, n % 80, n),
                    ("EVAL", SCRIPT, 3, "totals", "set", "stream", text), ("ONCE", "token:%d" % n, 60, "INCR", "once"),
                    ("MULTI",), ("APPEND", "text", n), ("PUBLISH", "news", n), ("XTRIM", "stream", "MAXLEN", 100), ("EXEC",)])
            self.rounds += bool(replies) and isinstance(replies[-1], list)
            self._stop.wait(0.002)
        client.close()

    def _take(self):
        client = FollowingClient(self.addresses, seed=2)
        while not self.stopping:
            client.execute("BLMOVE", "jobs", "done", "RIGHT", "LEFT", 0.2)
        client.close()
