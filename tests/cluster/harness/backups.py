"""backups.py: makes a backup, and restores it."""

import json

from kvcli import OK, kvcli
from kvd_cluster import EXIT_OK, run_kvd
from growing import Growing


def backup(nodes, path, *arguments):
    """The summary of a backup that must succeed."""
    result = kvcli(nodes, "--json", "backup", path, *arguments)
    assert result.returncode == OK, result
    return json.loads(result.stdout.splitlines()[-1])


def restore(path, directory, node_id=1):
    return run_kvd("restore", path, "--data", directory, "--id", node_id)


class Restored(Growing):
    """A cluster whose first node is one that was restored, and that others may join."""

    def __init__(self, path, size=1):
        super().__init__(size, 1)
        result = restore(path, self.nodes[0].directory)
        assert result.returncode == EXIT_OK, result
        self.said = result.stdout
