"""A generator does to an archive what operators do. It then restores to what its metric claims, or the metric stands
still, which fires its alert. It needs root, for a small disk.

KVD_TEST_SEED chooses the mishaps, and KVD_TEST_MISHAPS how many.
"""

import collections
import contextlib
import os
import random
import shutil
import signal
import subprocess
import time

import pytest

from archive_damage import flip
from archives import Archive, archived_until, files, position, put_back, restore, restore_in_place, take_snapshot, write
from false_clock import Clock
from http_port import open_http_ports
from kvd_cluster import Cluster

SEED = int(os.environ.get("KVD_TEST_SEED", 1))
MISHAPS = int(os.environ.get("KVD_TEST_MISHAPS", 100))
NOTICED_S = 3  # a check begins each second
MENDED_S = 20


class Operator:
    def __init__(self, cluster, clock, scratch, directory):
        self.cluster, self.clock, self.scratch, self.directory = cluster, clock, scratch, directory
        self.draw, self.archive, self.undo = random.Random(SEED), None, contextlib.ExitStack()
        self.copies = []  # of files that it once had
        self.start()

    def start(self):
        if self.archive is None or self.archive.process.poll() is not None:
            self.end()
            self.archive = Archive(self.cluster.nodes, self.directory, "--backup-every", "20s", "--keep", "40s")

    def end(self):
        if self.archive is not None:
            self.archive.__exit__()
        self.archive = None

    def any_file(self):
        return self.draw.choice(files(self.directory, "backup")[-2:] + files(self.directory, "log")[-3:])

    def stop(self):
        self.archive.process.send_signal(self.draw.choice([signal.SIGTERM, signal.SIGKILL]))
        self.archive.process.wait(30)

    def delete_one(self):
        os.remove(self.any_file())

    def delete_all(self):
        for path in files(self.directory, "backup") + files(self.directory, "log"):
            os.remove(path)

    def damage(self):
        path = self.any_file()
        if self.draw.random() < 0.5 and os.path.getsize(path) > 0:
            flip(path, self.draw.randrange(os.path.getsize(path)))
        else:
            os.truncate(path, os.path.getsize(path) // 2)

    def copy_back(self):
        """Perhaps of another history."""
        self.copies.append(shutil.copy(self.any_file(), self.scratch))
        copy = self.draw.choice(self.copies)
        target = os.path.join(self.directory, os.path.basename(copy))
        if not os.path.exists(target):
            shutil.copy(copy, target)
            self.undo.callback(lambda: os.path.exists(target) and os.remove(target))

    def fill_disk(self):
        with contextlib.suppress(OSError), open(os.path.join(self.directory, "ballast"), "wb") as ballast:
            self.undo.callback(os.remove, ballast.name)
            ballast.write(bytes(shutil.disk_usage(self.directory).total))

    def set_clock(self):
        self.clock.set(self.draw.choice([0, 0, 3600, -3600, 30 * 86400]))

    def take_snapshot(self):
        take_snapshot(self.cluster, self.scratch / "snapshot")

    def put_back(self):
        put_back(self.cluster, self.scratch / "snapshot")
        for _ in range(self.draw.choice([0, 30])):
            write(self.cluster, "INCR", "other")

    def restore(self):
        restore_in_place(self.cluster, self.freeze())

    def freeze(self):
        """A copy of one moment."""
        copy = self.scratch / "copy"
        shutil.rmtree(copy, ignore_errors=True)
        self.archive.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.archive.process.pid, os.WUNTRACED)
        shutil.copytree(self.directory, copy, ignore=shutil.ignore_patterns("ballast", "until-*"))
        self.archive.process.send_signal(signal.SIGCONT)
        return copy

    def is_claim_true(self, seconds):
        """None: it does not claim to have a new write."""
        wanted = write(self.cluster, "HINCRBY", "counts", self.draw.randrange(100), 1)
        written, end = time.time() + 0.05, time.monotonic() + seconds
        while not written < archived_until(self.cluster.nodes[0]) - self.clock.offset < time.time() + 1:
            if time.monotonic() > end or self.archive.process.poll() is not None:
                return None
            time.sleep(0.1)
        shutil.rmtree(self.scratch / "restored", ignore_errors=True)
        index, digest = position(restore(self.freeze(), self.scratch / "restored"))
        return index >= wanted[0] and digest == wanted[1]


@pytest.fixture
def small_disk(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("only root can make a small disk")
    disk = tmp_path / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", disk], check=True)
    yield disk
    subprocess.run(["umount", "--lazy", disk], check=True)


@pytest.mark.seconds(60 + 30 * MISHAPS)
def test_the_metric_is_true_or_stands_still(tmp_path, small_disk):
    clock, outcomes = Clock(0), collections.Counter()
    with Cluster(1, configure=lambda made: (clock.configure(made), open_http_ports(made))) as cluster:
        operator = Operator(cluster, clock, tmp_path, small_disk)
        try:
            operator.take_snapshot()
            for number in range(MISHAPS):
                assert operator.is_claim_true(MENDED_S), (number, operator.archive.text(), operator.archive.process.poll())
                mishap = operator.draw.choice([operator.delete_one, operator.delete_all, operator.damage, operator.copy_back, operator.fill_disk,
                                               operator.set_clock, operator.take_snapshot, operator.put_back, operator.restore])
                is_stopped = mishap != operator.restore and operator.draw.random() < 0.3
                print(number, mishap.__name__, "while it is stopped" if is_stopped else "", flush=True)
                if is_stopped:
                    operator.stop()
                mishap()
                operator.start()
                time.sleep(NOTICED_S)
                is_true = operator.is_claim_true(3)
                assert is_true is not False, (number, operator.archive.text())
                outcomes[mishap.__name__, "restores" if is_true else "alert"] += 1
                operator.undo.close()
                operator.start()
        finally:
            operator.end()
    print(sorted(outcomes.items()))
