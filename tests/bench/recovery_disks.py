"""recovery_disks.py: a node with an empty page cache, on this disk or on a slow one, and how often it waits for that disk.

A wait is a page fault that blocks, in any thread, or one list of pages that are read together.
"""
import contextlib
import dataclasses
import os
import struct
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import resources
from cost_systems import Usage  # it puts the harness of tests/cluster on the path
from loads import run_program

from control_groups import Limits, empty_page_cache
from kvd_cluster import wait_until

HERE = Path(__file__).resolve().parent


@dataclasses.dataclass
class Counts:
    seconds: float
    waits: float
    pages: float  # read from the disk

    def since(self, before: "Counts") -> "Counts":
        return Counts(self.seconds - before.seconds, self.waits - before.waits, self.pages - before.pages)


def compile_helper(source: str, directory: Path, *flags: str) -> Path:
    program = directory / Path(source).stem
    if not program.exists():
        run_program(["cc", "-O2", "-D_GNU_SOURCE", "-pthread", "-o", str(program), str(HERE / source), *flags])
    return program


class Disk:
    """Its helpers and counters are in `directory`, and so is the data of the nodes that use it."""

    def __init__(self, directory: Path, is_slow: bool) -> None:
        self.directory, self.is_slow = directory, is_slow
        self.batches, self.read_bytes = directory / "batches", directory / "read-bytes"
        self.preload = compile_helper("preload/count_batches.c", directory, "-shared", "-fPIC")
        self.volume = compile_helper("volume/slow_volume.c", directory, "-lfuse3")

    def counts(self, pid: int) -> Counts:
        """Since the start of the process; the seconds are those of the clock."""
        batches, read_bytes = (struct.unpack("Q", path.read_bytes())[0] for path in (self.batches, self.read_bytes))
        return Counts(time.monotonic(), batches + resources.of_process(pid).major_faults, read_bytes / 4096 if self.is_slow else Usage.of(pid).pages)

    @contextlib.contextmanager
    def mounted(self, data: Path) -> Iterator[Path]:
        point = self.directory / "slow"
        point.mkdir(exist_ok=True)
        with subprocess.Popen(["setpriv", "--pdeathsig", "TERM", self.volume, data, point, self.read_bytes]) as process:
            try:
                wait_until(lambda: process.poll() is not None or os.path.ismount(point), 30, "the slow disk")
                assert process.poll() is None, "FUSE cannot be mounted"
                yield point
            finally:
                process.terminate()

    @contextlib.contextmanager
    def under(self, node: Any, memory_mib: int | None) -> Iterator[None]:
        """For one start of the node, which is killed at the end."""
        data = node.directory
        for counter in self.batches, self.read_bytes:
            counter.write_bytes(bytes(8))
        empty_page_cache(node)
        with Limits() as limits, self.mounted(data) if self.is_slow else contextlib.nullcontext(data) as shown:
            node.directory, node.prefix = str(shown), ["env", f"LD_PRELOAD={self.preload}", f"COUNT_BATCHES={self.batches}"]
            try:
                if memory_mib:
                    limits.limit_memory(node, memory_mib)
                yield
            finally:
                if node.running:
                    node.kill9()
                node.directory, node.prefix = data, []
