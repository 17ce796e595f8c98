"""Libraries that cache with CLIENT TRACKING, at a follower."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
import types

import pytest

from failovers import BUILT, PROGRAMS
from kvd_cluster import STEADY, Cluster, wait_until
from program import Program

RUEIDIS = os.path.join(BUILT, "rueidis")
REDIS_PY_TREE, JUICEFS = os.environ.get("REDIS_PY_TREE"), os.environ.get("JUICEFS")
LIBRARIES = [
    pytest.param([RUEIDIS], id="rueidis", marks=pytest.mark.skipif(not os.path.exists(RUEIDIS), reason="rueidis is not built")),
    pytest.param(["env", "PYTHONPATH=%s" % REDIS_PY_TREE, sys.executable, "-B", os.path.join(PROGRAMS, "tracking_redis_py.py")],
                 id="redis-py", marks=pytest.mark.skipif(not REDIS_PY_TREE, reason="REDIS_PY_TREE is not set")),
]


def info(node, field):
    return int(re.search(field + rb"(\d+)", node.command("INFO", "all"))[1])


@pytest.mark.parametrize("command", LIBRARIES)
def test_a_cache_follows_changes_and_ends_with_the_majority(command):
    def expect(value):
        wait_until(lambda: program.ask("k") == value, 10, "the cache to have %r" % value)
        assert program.ask("k") == value  # redis-py keeps no reply that comes right behind an invalidation

    def expect_hits(value):
        reads = info(node, b"cmdstat_get:calls=")
        assert [program.ask("k") for _ in range(20)] == 20 * [value]
        assert info(node, b"cmdstat_get:calls=") == reads

    with Cluster(settings={"election-timeout": "1s"}, plain=True) as cluster:
        cluster.wait_until_all_follow()
        leader, (node, other) = cluster.wait_for_leader(), cluster.followers()
        with contextlib.closing(Program("the library", command, types.SimpleNamespace(port=node.plain_port))) as program:
            for number, removal in enumerate([("DEL", "k"), ("PEXPIRE", "k", 50), ("FLUSHALL",), ("RENAME", "k", "other")]):
                for value in ("%d" % number, "%d again" % number):
                    leader.command("SET", "k", value)
                    expect(value)
                    expect_hits(value)
                leader.command(*removal)
                expect("")
            leader.command("SET", "k", "before")
            expect("before")
            leader.kill9()
            leader = cluster.wait_for_leader()
            expect_hits("before")
            leader.command("SET", "k", "after")
            expect("after")
            assert not program.errors
            other.kill9()
            time.sleep(3)
            assert program.ask("k") is None


@contextlib.contextmanager
def mounted(node, folder):
    """Without the kernel's caches, which would hide that of JuiceFS."""
    folder.mkdir()
    with subprocess.Popen([JUICEFS, "--no-agent", "mount", "--no-usage-report", "--no-syslog", "--metrics", "127.0.0.1:0",
                           "--cache-dir", "memory", "--backup-meta", "0", "--attr-cache", "0", "--entry-cache", "0",
                           "redis://127.0.0.1:%d/1?client-cache=true" % node.plain_port, folder]) as process:
        try:
            wait_until(folder.is_mount, 30, "the mount")
            yield folder / "file"
        finally:
            subprocess.run(["fusermount", "-uz", folder], check=False)
            process.terminate()


@pytest.mark.skipif(not JUICEFS, reason="JUICEFS is not set")
def test_juicefs_appends_behind_what_was_written(scratch):
    """Without invalidations it takes an old size from its cache, and overwrites the first line."""
    folder = pathlib.Path(scratch)
    with Cluster(settings=STEADY, plain=True) as cluster:
        cluster.wait_until_all_follow()
        nodes = cluster.followers()
        subprocess.run([JUICEFS, "--no-agent", "format", "--storage", "file", "--bucket", folder / "objects",
                        "redis://127.0.0.1:%d/1" % nodes[0].plain_port, "files"], check=True, timeout=60)
        with mounted(nodes[0], folder / "here") as here, mounted(nodes[1], folder / "there") as there:
            here.write_text("one\n")
            time.sleep(1.5)
            assert there.stat().st_size == 4
            here.chmod(0o600)
            with here.open("a") as file:
                file.write("two\n")
            time.sleep(1.5)
            assert here.read_text() == there.read_text() == "one\ntwo\n"
            assert all(info(node, b"tracking_clients:") > 0 for node in nodes)
