"""nightly.py: a directory of backups, made by hand, and what a restore makes of it."""

import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import pytest

from archives import position, restore, write
from kvcli import KVCLI, OK, command, environment, kvcli
from object_store import BUCKET, restored

State = tuple[int, str]  # entry, digest


class Nightly:
    def __init__(self, cluster: Any, directory: Path, bucket: str = BUCKET) -> None:
        self.cluster, self.directory, self.bucket = cluster, directory, bucket
        directory.mkdir(exist_ok=True)

    def make(self, name: str) -> State:
        """After a write of its own."""
        state: State = write(self.cluster, "SET", "k", name)
        result = kvcli(self.cluster.nodes, "backup", self.directory / f"{name}.kvd")
        assert result.returncode == OK, result
        return state

    def upload(self, *options: object, code: int = OK, program: str = KVCLI, nodes: Any = None) -> str:
        """What it has said."""
        words = command(nodes or self.cluster.nodes, "upload", self.directory, self.bucket, *options)
        result = subprocess.run([program, *words[1:]], capture_output=True, text=True, env=environment(), timeout=120, check=False)
        assert result.returncode == code, result
        return result.stdout + result.stderr

    def night(self, name: str, *options: object) -> State:
        state = self.make(name)
        self.upload(*options)
        return state

    def folder(self) -> str:
        return folder_of(self.directory, self.bucket)

    def scratch(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.directory.parent))

    def from_bucket(self, *arguments: object, bucket: str = "") -> str:
        """The digest."""
        return str(restored(self.scratch(), *arguments, bucket=bucket or self.bucket)[1])

    def from_directory(self, *arguments: object) -> str:
        return str(position(restore(self.directory, self.scratch(), *arguments))[1])


def folder_of(directory: Path, bucket: str = BUCKET) -> str:
    return bucket + "/" + (directory / "bucket-folder").read_text().split()[0]


def wrap_rclone(directory: Path, monkeypatch: pytest.MonkeyPatch, script: str) -> None:
    """Puts a shell script in rclone's place. It finds the real one in $real, which runs when the script ends."""
    (directory / "wrapper").mkdir()
    wrapper = directory / "wrapper/rclone"
    wrapper.write_text(f'#!/bin/sh\nreal={shlex.quote(shutil.which("rclone") or "")}\n{script}\nexec "$real" "$@"\n')
    wrapper.chmod(0o755)
    monkeypatch.setenv("PATH", str(wrapper.parent), prepend=":")
