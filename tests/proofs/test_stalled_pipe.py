"""A backup whose pipe stands still for over a minute fails, and says why."""

import pytest

from backup_shell import shell
from kvcli import SERVER_ERROR
from kvd_cluster import Cluster


@pytest.mark.seconds(240)
def test_a_stalled_pipe_is_named(tmp_path):
    with Cluster(1) as cluster:
        node = cluster.wait_for_leader()
        for number in range(40):
            node.command("SET", number, "v" * 1000000)
        made = shell(node, tmp_path, "{backup} | (sleep 75; wc -c)", seconds=180)
        assert made.returncode == SERVER_ERROR and "the output took nothing" in made.stderr, made
