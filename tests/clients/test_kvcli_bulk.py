"""kvcli with many commands and many keys: --pipe and --scan."""

import concurrent.futures
import contextlib
import os
import subprocess

import pytest

from kvcli import KVCLI, OK, SERVER_ERROR, command, environment, kvcli
from kvd_cluster import PATIENCE, wait_until

pytestmark = pytest.mark.skipif(not os.path.exists(KVCLI), reason="kvcli is not built")

COMMANDS = 20000


def test_piped_commands_are_executed_once_while_leadership_moves(shared_cluster):
    """Every INCR counts once, whoever leads meanwhile. A node that leads again while it still refuses a pipeline may execute the
    rest of it, and kvcli then stops. So each transfer waits until the pipe has reached the new leader."""
    nodes = shared_cluster.nodes
    process = subprocess.Popen(command(nodes, "--pipe"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                               text=True, env=environment())

    def count():
        return kvcli(nodes, "get", "pipe:count").stdout

    def move():
        for _ in range(5):
            assert kvcli(nodes, "transfer").returncode == OK
            wait_until(lambda before=count(): count() != before or process.poll() is not None, 30, "the pipe to go on")

    sent = 0
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.suppress(BrokenPipeError):
        moves = pool.submit(move)
        while sent < COMMANDS or not moves.done():
            process.stdin.write("INCR pipe:count\n" * 100)
            sent += 100
    out, errors = process.communicate(timeout=60 * PATIENCE)
    assert process.returncode == OK, errors
    moves.result()
    assert out == "errors: 0, replies: %d\n" % sent
    assert kvcli(nodes, "get", "pipe:count").stdout == "%d\n" % sent


def test_errors_in_a_pipe_are_named(shared_cluster):
    result = kvcli(shared_cluster.nodes, "--pipe", stdin="SET pipe:text a\nINCR pipe:text\nSET pipe:text b\n")
    assert (result.returncode, result.stdout) == (SERVER_ERROR, "errors: 1, replies: 3\n")
    assert result.stderr.startswith("command 2: ERR value is not an integer")


def test_scan_lists_all_keys_that_match(shared_cluster):
    nodes = shared_cluster.nodes
    keys = ["scan:%d" % i for i in range(3000)] + ["scan:with\nline"]
    assert kvcli(nodes, "--pipe", stdin="".join('SET "%s" x\n' % key.replace("\n", "\\n") for key in keys)).returncode == OK
    found = kvcli(nodes, "--scan", "--pattern", "scan:*", "--count", "100", "--no-raw").stdout.splitlines()
    assert sorted(set(found)) == sorted('"%s"' % key.replace("\n", "\\n") for key in keys)
