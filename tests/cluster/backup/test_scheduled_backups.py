"""deploy/kvd-backup: backups with rotation, and drills that prove that the last one can be restored."""

import os
import time

import pytest

from backup_script import KEPT, Installed
from blocked_clients import await_blocked
from kvcli import KVCLI
from kvd_cluster import Cluster
from resp import Connection

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")


@pytest.fixture(scope="module")
def cluster():
    with Cluster(size=1, name="scheduled-backups") as cluster:
        yield cluster


@pytest.fixture
def installed(cluster, tmp_path):
    return Installed(tmp_path, os.path.join(cluster.nodes[0].directory, "admin.sock"))


def test_only_the_newest_backups_stay(installed):
    (installed.backups / "of-somebody-else").touch()
    made = []
    for _ in range(KEPT + 1):
        assert installed.run("make").returncode == 0
        made.append(installed.files()[-2])
        time.sleep(1)  # their names have seconds
    assert installed.files() == [*made[1:], installed.backups / "of-somebody-else"]


def test_a_drill_finds_all_keys_also_when_some_have_expired(cluster, installed):
    node = cluster.nodes[0]
    node.command("FLUSHALL")
    for number in range(10):
        node.command("SET", f"stays{number}", "x")
        node.command("SET", f"goes{number}", "x", "EX", 3)
    assert installed.run("make").returncode == 0
    time.sleep(3)
    (installed.room / "kvd-drill.killed").mkdir()
    drilled = installed.run("drill")
    assert (drilled.returncode, drilled.stderr) == (0, "")
    assert "can be restored: 10 keys" in drilled.stdout and "and 10 keys that have expired since" in drilled.stdout


def test_a_drill_passes_when_a_held_job_returns(tmp_path):
    with Cluster(settings={"command-timeout": "30s"}, plain=True) as three:
        leader, frozen = three.wait_for_leader(), three.followers()[0]
        installed = Installed(tmp_path, os.path.join(leader.directory, "admin.sock"))
        with Connection("127.0.0.1:%d" % frozen.plain_port, 10) as worker:
            worker.send("BLPOP", "jobs", 0)
            await_blocked(frozen, 1)
            frozen.pause()
            assert (leader.command("RPUSH", "jobs", 1), leader.command("LLEN", "jobs")) == (1, 0)
            assert installed.run("make").returncode == 0
            frozen.resume()
    drilled = installed.run("drill")
    assert (drilled.returncode, drilled.stderr) == (0, "")


def test_a_drill_fails_when_the_last_backup_is_damaged(installed):
    assert installed.run("make").returncode == 0
    last, = installed.files()
    content = bytearray(last.read_bytes())
    content[len(content) // 2] ^= 1
    last.write_bytes(content)
    drilled = installed.run("drill")
    assert drilled.returncode == 1 and f"{last} cannot be restored: " in drilled.stderr


def test_what_cannot_work_is_said(installed):
    drilled = installed.run("drill")
    assert drilled.returncode == 1 and "there is no backup" in drilled.stderr
    with open(installed.backups / "kvd-2026-01-01T000000Z.kvd", "wb") as file:
        file.truncate(1 << 43)
    drilled = installed.run("drill")
    assert drilled.returncode == 1 and "MiB free, and a restore needs" in drilled.stderr
    installed.environment["KVD_BACKUP_SOCKET"] = "/nowhere"
    made = installed.run("make")
    assert made.returncode == 1 and "does not answer at /nowhere" in made.stderr
