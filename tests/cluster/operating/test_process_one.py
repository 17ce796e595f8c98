"""A node or a gateway that is process 1 of a container leaves no zombies."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from gateways import Gateway
from kvd_cluster import Cluster, wait_until

UNSHARE = ["unshare", "--map-root-user", "--pid", "--mount-proc", "--fork", "--kill-child"]
# An entry point with two children: one has ended, and the other has a child of its own.
ENTER = """
import os, sys, time
os.waitid(os.P_PID, os.fork() or os._exit(0), os.WEXITED | os.WNOWAIT)
if os.fork() == 0:
    os.fork()
    time.sleep(300)
    os._exit(0)
os.execvp(sys.argv[1], sys.argv[1:])
"""

pytestmark = pytest.mark.skipif(subprocess.run([*UNSHARE, "true"], check=False).returncode != 0, reason="it needs a process namespace")


def children(pid):
    return [int(child) for path in Path(f"/proc/{pid}/task").glob("*/children") for child in path.read_text().split()]


def expect_no_zombies(server):
    first, = children(server.process.pid)
    probe, = children(first)
    wait_until(lambda: children(probe), 10, "the probe's command")
    orphan, = children(probe)
    for ending, left in (probe, [orphan]), (orphan, []):
        os.kill(ending, signal.SIGKILL)
        wait_until(lambda: children(first) == left, 10, "the end of the zombie")
    assert server.command("SET", "k", "v") == "OK"


def test_a_node_and_a_gateway_collect_orphans():
    with Cluster(1, start=False) as cluster:
        node, gateway = cluster.node(1), Gateway(cluster)
        node.prefix = gateway.prefix = [*UNSHARE, sys.executable, "-c", ENTER]
        cluster.start()
        with gateway:
            try:
                expect_no_zombies(node)
                expect_no_zombies(gateway)
            finally:
                gateway.kill9()  # unshare does not hand SIGTERM on
                node.kill9()
