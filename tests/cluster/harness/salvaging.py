"""salvaging.py: runs kvd salvage, reads its list, and compares the restored data with the truth."""

import hashlib
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from backups import Restored
from kvd_cluster import Node, server_environment

COMPLETE, INCOMPLETE = 0, 1
SETTINGS = {"checkpoint-idle": "3600s", "checkpoint-replay-time": "600s", "scrub-rate": 0, "disk-reserve": "1MiB", "compression": "none"}
DATABASES = (0, 1, 2)

Key = tuple[int, bytes]
Content = dict[Key, Any]


def content_of(node: Node) -> Content:
    content: Content = {}
    with node.connect() as client:
        for database in DATABASES:
            client.command("SELECT", database)
            keys = client.command("KEYS", "*")
            values = client.pipeline([(name, key) for key in keys for name in ("DUMP", "TTL")])
            content.update({(database, key): (str(value), left > 0) for key, value, left in zip(keys, values[::2], values[1::2])})
    return content


def files_of(directory: str) -> dict[str, bytes]:
    """Without the locks, which hold no data."""
    return {str(path): hashlib.sha1(path.read_bytes()).digest() for path in Path(directory).rglob("*")
            if path.is_file() and path.name not in ("lock.mdb", "LOCK")}


def run_offline(node: Node, *words: object) -> subprocess.CompletedProcess[str]:
    """With the node's settings, and on its disk."""
    binary, *settings = node.arguments()
    return subprocess.run([*node.prefix, binary, *map(str, words), *settings], capture_output=True, text=True, check=False, timeout=120,
                          env=server_environment(node.log_path + ".offline"))


@dataclass
class Salvaged:
    code: int
    said: str
    file: Path

    def keys(self, title: str) -> set[Key]:
        found = re.findall(rf'^{title}  key in database (\d+): "(.*)"', self.said, re.MULTILINE)
        return {(int(database), key.encode().decode("unicode_escape").encode("latin-1")) for database, key in found}

    def writes(self, title: str) -> list[str]:
        return re.findall(rf"^{title}  write in entry \d+, database \d+: (.*)", self.said, re.MULTILINE)

    def restored(self) -> Content:
        with Restored(self.file) as cluster:
            return content_of(cluster.start().leader())

    def check(self, truth: Content) -> Content:
        """Each key is right, or listed, or a warning covers it."""
        assert self.code in (COMPLETE, INCOMPLETE), self.said
        content, lost = self.restored(), self.keys("left out")
        listed = lost | self.keys("in doubt")
        assert not lost & set(content), self.said
        beginnings = [(database, key) for database, key in lost if len(key) == 95]
        wrong = {key for key in {*truth, *content} - listed if truth.get(key) != content.get(key) and (key[0], key[1][:95]) not in beginnings}
        assert self.code == INCOMPLETE or not wrong | listed, (wrong, self.said)
        for database in DATABASES:
            unnamed = re.search(rf"database {database} has lost (\d+) keys", self.said)
            own = {key for key in wrong if key[0] == database}
            is_covered = f"database {database} is in doubt as a whole" in self.said or "writes after entry" in self.said
            assert is_covered or not own & set(content) and len(own) <= int(unnamed[1] if unnamed else 0), (own, self.said)
        return content


def salvage(node: Node, *words: object) -> Salvaged:
    file = Path(node.directory + ".salvaged")
    file.unlink(missing_ok=True)
    before = files_of(node.directory)
    result = run_offline(node, "salvage", file, *words)
    assert files_of(node.directory) == before
    assert not list(file.parent.glob(file.name + ".*")) and file.exists() == (result.returncode in (COMPLETE, INCOMPLETE)), result
    return Salvaged(result.returncode, result.stdout + result.stderr, file)
