"""backup_script.py: runs deploy/kvd-backup."""

import os
import subprocess
from pathlib import Path

from kvcli import KVCLI, environment
from kvd_cluster import kvd_binary

SCRIPT = Path(__file__).resolve().parents[3] / "deploy" / "kvd-backup"
KEPT = 2


class Installed:
    """The script beside the programs, as `make install` has it, for the node of one cluster."""

    def __init__(self, directory, socket):
        self.backups, self.room = directory / "backups", directory / "room"
        for folder in ("bin", "sbin", "backups", "room"):
            (directory / folder).mkdir()
        (directory / "bin/kvd").symlink_to(os.path.abspath(kvd_binary()))
        (directory / "bin/kvcli").symlink_to(os.path.abspath(KVCLI))
        self.script = directory / "sbin/kvd-backup"
        self.script.write_bytes(SCRIPT.read_bytes())
        self.environment = {**environment(), "KVD_BACKUP_DIRECTORY": str(self.backups), "KVD_BACKUPS_KEPT": str(KEPT),
                            "KVD_BACKUP_SOCKET": socket, "TMPDIR": str(self.room)}

    def run(self, word):
        result = subprocess.run(["sh", self.script, word], env=self.environment, capture_output=True, text=True, timeout=120, check=False)
        assert list(self.room.iterdir()) == [], "something is left of the drill"
        return result

    def files(self):
        return sorted(self.backups.iterdir())
