"""control_groups.py: nodes with little memory or processor time, or a slow disk, by control groups of version 1 or 2."""

import contextlib
import itertools
import os
import time

import pytest

from kvd_cluster import wait_until

ROOT = "/sys/fs/cgroup"
_numbers = itertools.count()


def _parents(controller):
    """Where a group may be made, and whether it is of version 2: within our own group, if that is possible."""
    with open("/proc/self/cgroup") as file:
        for _, controllers, path in (line.strip().split(":", 2) for line in file):
            if controller in controllers.split(","):
                yield "%s/%s%s" % (ROOT, controller, path), False
    yield ROOT, True


def _make(controller, limits):
    """`limits`: a file and its text, for version 1 and for version 2."""
    for parent, is_version_2 in _parents(controller):
        path = "%s/kvd-test-%d-%d" % (parent, os.getpid(), next(_numbers))
        name, text = limits[is_version_2]
        try:
            os.mkdir(path)
        except OSError:
            continue
        try:
            with open(os.path.join(path, name), "r+") as file:
                file.write(text)
            return path
        except OSError:
            os.rmdir(path)
    pytest.skip("no control group can limit %s here" % controller)


def _disk_of(directory):
    device = os.stat(directory).st_dev
    number = "%d:%d" % (os.major(device), os.minor(device))
    block = os.path.realpath("/sys/dev/block/" + number)
    if os.path.exists(block + "/partition"):
        with open(os.path.dirname(block) + "/dev") as file:
            return file.read().strip()
    return number


class Limits(contextlib.AbstractContextManager):
    """Enter it before the cluster: groups can be removed only when their processes have ended."""

    def __init__(self):
        self.paths = []
        self.of_node = {}

    def _add(self, node, controller, limits):
        groups = self.of_node.setdefault(node.id, [])
        if groups and os.path.dirname(groups[0]) == ROOT:  # in version 2 a process has one group
            with open(os.path.join(groups[0], limits[1][0]), "r+") as file:
                file.write(limits[1][1])
            return
        groups.append(_make(controller, limits))
        self.paths.append(groups[-1])
        node.prefix = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', groups[-1]] + node.prefix

    def limit_memory(self, node, mib):
        """From its next start on. The limit covers its share of the page cache, too."""
        self._add(node, "memory", [("memory.limit_in_bytes", str(mib << 20)), ("memory.max", str(mib << 20))])

    def limit_reads(self, node, per_second):
        """From its next start on."""
        disk = _disk_of(node.cluster.directory)
        self._add(node, "blkio", [("blkio.throttle.read_iops_device", "%s %d" % (disk, per_second)),
                                  ("io.max", "%s riops=%d" % (disk, per_second))])

    def limit_processor(self, node, percent):
        """Of one processor, at once. It may be a gateway."""
        quota = percent * 1000
        self._move(node, [("cpu.cfs_quota_us", str(quota)), ("cpu.max", "%d 100000" % quota)])

    def lower_weight(self, node):
        """At once. Beside a busy program, it gets a hundredth of a processor."""
        self._move(node, [("cpu.shares", "10"), ("cpu.weight", "1")])

    def _move(self, node, limits):
        self.paths.append(_make("cpu", limits))
        with open(self.paths[-1] + "/cgroup.procs", "w") as file:
            file.write(str(node.process.pid))

    def reboot(self, cluster, memory_mib, reads_per_second=None):
        """All nodes come back with these limits, an empty page cache, and no log to apply."""
        for node in cluster.nodes:
            wait_for_checkpoint(node)
        for node in cluster.nodes:
            node.terminate()
        for node in cluster.nodes:
            node.wait_exit()
            empty_page_cache(node)
            self.limit_memory(node, memory_mib)
            if reads_per_second:
                self.limit_reads(node, reads_per_second)
        cluster.restart_all()
        cluster.wait_until_all_follow(120)

    def __exit__(self, *_):
        for path in self.paths:
            for _ in range(50):
                with contextlib.suppress(OSError):
                    os.rmdir(path)
                    break
                time.sleep(0.1)


def wait_for_checkpoint(node):
    wait_until(lambda: b"rdb_changes_since_last_save:0" in node.command("INFO", "persistence"), 300, "a checkpoint", 0.1)


def empty_page_cache(node, folder=""):
    """Of the files of a node that does not run, as after a reboot. `folder`: how the names of those in question begin."""
    for place, _, names in os.walk(node.directory):
        for path in (os.path.join(place, name) for name in names):
            if os.path.isfile(path) and path.startswith(os.path.join(node.directory, folder)):
                with open(path, "rb") as file:
                    os.fsync(file.fileno())
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
