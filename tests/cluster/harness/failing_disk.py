"""failing_disk.py: the disk of a node, on which a test makes system calls fail. failing_disk.c does it inside the node."""

import atexit
import ctypes
import errno
import functools
import mmap
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from kvd_cluster import Node

ALWAYS = 1 << 60


class Rule(ctypes.Structure):
    _fields_ = [*((name, ctypes.c_int64) for name in ("failures_left", "spared_left", "error", "inode", "block")),
                ("calls", ctypes.c_char * 256), ("files", ctypes.c_char * 128)]


@functools.cache
def library() -> str:
    directory = tempfile.mkdtemp(prefix="kvd-test-library-")
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    path = os.path.join(directory, "failing_disk.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-pthread", "-D_GNU_SOURCE", "-o", path, Path(__file__).with_suffix(".c")], check=True)
    return path


class FailingDisk:
    """Make it before the node starts."""

    def __init__(self, node: Node) -> None:
        node.directory = os.path.realpath(node.directory)
        rule, self._record = Path(node.directory + ".rule"), Path(node.directory + "-failures.log")
        rule.write_bytes(bytes(ctypes.sizeof(Rule)))
        self._record.touch()
        self._record_bytes = 0
        with rule.open("r+b") as file:
            self._rule = Rule.from_buffer(mmap.mmap(file.fileno(), 0))
        node.prefix = ["env", f"FAILING_DISK_DATA={node.directory}", f"FAILING_DISK_RULE={rule}", f"FAILING_DISK_RECORD={self._record}",
                       f"LD_PRELOAD={library()}"]

    def fail(self, calls: str, error: int = errno.EIO, *, times: int = ALWAYS, spared: int = 0, files: str = "*", inode: int = 0,
             block: int = -1) -> None:
        """`calls` has names of failing_disk.c, with blanks between them; "page" is SIGBUS. The first `spared` calls work."""
        rule = self._rule
        self.heal()
        self._record_bytes = self._record.stat().st_size
        rule.calls, rule.files = f" {calls} ".encode(), files.encode()
        rule.spared_left, rule.error, rule.inode, rule.block = spared, error, inode, block
        rule.failures_left = times

    def heal(self) -> None:
        self._rule.failures_left = 0

    def count(self, calls: str, files: str = "*") -> None:
        self.fail(calls, spared=ALWAYS, files=files)

    def counted(self) -> int:
        return int(ALWAYS - self._rule.spared_left)

    def _lines(self) -> list[list[str]]:
        with self._record.open(encoding="utf-8") as file:
            file.seek(self._record_bytes)
            return [line[:-1].split(" ", 1) for line in file if line.endswith("\n")]

    def failures(self) -> list[str]:
        """The files whose calls have failed since fail()."""
        return [name for call, name in self._lines() if call != "synced-again"]

    def synced_again(self) -> list[str]:
        """The files that a process has synced since then, after a sync of them had failed."""
        return [name for call, name in self._lines() if call == "synced-again"]
