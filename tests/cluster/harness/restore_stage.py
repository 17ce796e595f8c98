"""restore_stage.py: the real machines and the real store on which a history plays, and the files that they hold."""

import contextlib
import ctypes
import json
import os
import random
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from backup_script import Installed
from false_clock import Clock
from kvcli import KVCLI
from kvd_cluster import Cluster, spawn
from object_store import BUCKET, Request, Store
from restore_rule import CUT_INDEX, NO_INDEX, YEAR, File, Place, Write
from small_disk import SmallDisk

ZSTD = ctypes.CDLL("libzstd.so.1")
FILE_BYTES_MAX = 4 << 20
OBJECT = re.compile(r"shop/([^/]+)/((?:backup|log)-.*)\.(\d+)\.zst")
INDEX = re.compile(r"shop/([^/]+)/indexes/.*\.index\.(\d+)")

# Once, it gives only the beginning of what it has read, and exits with 0.
SHORT_RCLONE = """#!/bin/sh
PATH=${PATH#*:}
case " $* " in
*" cat "*) if rm "$0.armed" 2>/dev/null; then rclone "$@" | head -c %d; exit 0; fi ;;
esac
exec rclone "$@"
"""


class Files:
    """Knows a file by its content. Each write leaves its number there."""

    def __init__(self) -> None:
        self.writes: dict[int, Write] = {}
        self.known: dict[bytes, File] = {}

    def read(self, name: str, content: bytes) -> File:
        if content not in self.known:
            writes = tuple(self.writes[int(number)] for number in re.findall(rb"<write (\d+)>", content))
            if span := re.match(r"log-(\d+)-(\d+)", name):
                self.known[content] = File(content, writes, int(span[1]), int(span[2]))
            else:
                head = json.loads(subprocess.run([KVCLI, "--json", "verify", "-"], input=content, capture_output=True, check=True).stdout)
                date = head["created_ms"] / 1000
                self.known[content] = File(content, writes, 0, head["applied_index"], head["cluster_id"],
                                           date - YEAR * round((date - time.time()) / YEAR), date)
        return self.known[content]

    def unpack(self, name: str, packed: bytes) -> File:
        room = ctypes.create_string_buffer(FILE_BYTES_MAX)
        size = ZSTD.ZSTD_decompress(room, ctypes.c_size_t(len(room)), packed, ctypes.c_size_t(len(packed)))
        assert size > 0, f"{name} in the bucket has its whole size, and cannot be unpacked"
        return self.read(name, ctypes.string_at(room, size))

    def in_directory(self, directory: Path) -> Place:
        place = Place(str(directory), directory.name.startswith(("archive", "until-")))
        for path in [*directory.glob("*.kvd"), *directory.glob("*.kvdlog")]:
            with contextlib.suppress(FileNotFoundError):  # an archive may be at work
                place.files[path.name] = self.read(path.name, path.read_bytes())
        return place


class Bucket:
    """Watches the store, and makes its troubles. Each begins at the k-th request that it concerns."""

    LASTING = ("outage", "kill")
    OF_READS = ("outage", "refusal", "failed HEAD", "short read")
    OF_UPLOADS = (*OF_READS, "lost answer", "cut object", "kill", "kill", "short read")

    def __init__(self, store: Store, files: Files) -> None:
        self.store, self.files = store, files
        self.objects: dict[str, bytes] = {}
        self.ever_whole: dict[str, bytes] = {}
        self.overwritten: list[str] = []
        self.trouble, self.countdown, self.has_struck = "", 0, False
        self.victims: list[subprocess.Popen] = []
        store.refuses, store.loses_answer = self.before, self.after

    def strikes(self, trouble: str, concerns: bool = True) -> bool:
        if trouble != self.trouble or not concerns:
            return False
        self.countdown -= 1
        self.has_struck |= self.countdown == 0
        return self.countdown == 0 or (self.countdown < 0 and trouble in self.LASTING)

    def before(self, request: Request) -> bool:
        if request.method == "PUT" and request.key in self.objects and self.objects[request.key] == self.ever_whole.get(request.key):
            self.overwritten.append(request.key)
        if self.strikes("kill"):
            for process in self.victims:
                kill(process)
            return True
        return self.strikes("outage") or self.strikes("refusal") or self.strikes("failed HEAD", request.method == "HEAD")

    def after(self, request: Request) -> bool:
        if request.method == "DELETE":
            self.objects.pop(request.key, None)
        if request.method != "PUT":
            return False
        content = self.store.ask("GET", request.key)
        if self.strikes("cut object", len(content) > 0):  # as over SFTP
            self.objects[request.key] = content[:len(content) // 2]
            self.store.ask("PUT", request.key, self.objects[request.key])
            return True
        self.objects[request.key] = self.ever_whole[request.key] = content
        return self.strikes("lost answer")

    @contextlib.contextmanager
    def troubled(self, trouble: str, draw: random.Random) -> Iterator[str]:
        """Yields its description."""
        self.trouble, self.has_struck, self.victims = trouble, False, []
        self.countdown = draw.randint(1, {"lost answer": 4, "cut object": 4, "failed HEAD": 5}.get(trouble, draw.choice([3, 10, 25])))
        path, armed = os.environ["PATH"], self.store.directory / "short/rclone.armed"
        if trouble == "short read":
            armed.parent.mkdir(exist_ok=True)
            armed.with_suffix("").write_text(SHORT_RCLONE % draw.choice([0, 1, 40]))
            armed.with_suffix("").chmod(0o755)
            armed.touch()
            os.environ["PATH"] = f"{armed.parent}:{path}"
        try:
            yield trouble and f", {trouble}" + f" at request {self.countdown}" * (trouble != "short read")
        finally:
            self.has_struck |= trouble == "short read" and not armed.exists()
            self.trouble, os.environ["PATH"] = "", path

    def whole_files(self, objects: dict[str, bytes]) -> Iterator[tuple[str, str, File]]:
        """(folder, name, file)"""
        for key, content in objects.items():
            if (match := OBJECT.fullmatch(key)) and int(match[3]) == len(content):
                yield match[1], match[2], self.files.unpack(match[2], content)

    def has_had(self) -> set[File]:
        with self.store.turn:
            return {file for _, _, file in self.whole_files(self.ever_whole)}

    def folders(self) -> dict[str, Place]:
        with self.store.turn:
            objects, removed = dict(self.objects), self.ever_whole.keys() - self.objects.keys()
        last_index = {match[1]: "" if int(match[2]) == len(objects[key]) else CUT_INDEX for key in sorted(objects) if (match := INDEX.fullmatch(key))}
        folders = {name: Place(f"{BUCKET}/{name}", name.startswith("archive"), index_fault=last_index.get(name, NO_INDEX))
                   for name in dict.fromkeys(key.split("/")[1] for key in objects)}
        for folder, name, file in self.whole_files(objects):
            folders[folder].files[name] = file
        for key in removed:
            folders[key.split("/")[1]].has_removed |= "/backup-" in key
        return folders


def kill(process: subprocess.Popen) -> None:
    """With what it has started."""
    if process.returncode is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)


class Machine(contextlib.ExitStack):
    """A cluster of one node. Its tools have a clock of their own, and a small disk with a directory for each way to back up."""

    def __init__(self, name: str, directory: Path, has_clocks: bool) -> None:
        super().__init__()
        directory.mkdir()
        self.name, self.directory = name, directory
        self.process_ids: list[int] = []
        self.callback(self.clean_up_after_faketime)
        self.timeline: list[Write] = []
        self.node_clock, self.tool_clock = Clock(0), Clock(0)
        self.cluster = self.enter_context(Cluster(1, start=False, configure=self.node_clock.configure if has_clocks else None))
        self.node = self.cluster.nodes[0]
        self.tool_clock.path = str(directory / "clock")
        self.tool_clock.set(0)
        self.socket = os.path.join(self.node.directory, "admin.sock")
        self.installed = Installed(directory, self.socket)
        self.disk = self.enter_context(SmallDisk(16))
        self.is_full = self.was_full = self.was_ever_full = False  # the second: since its archive has started

    def __str__(self) -> str:
        return self.name

    def place(self, way: str) -> Path:
        (Path(self.disk.path) / way).mkdir(exist_ok=True)
        return Path(self.disk.path) / way

    def folder(self, way: str) -> str:
        mark = self.place(way) / "bucket-folder"
        return mark.read_text().partition(" ")[0].strip() if mark.exists() else ""

    def start_node(self) -> None:
        self.cluster.start()
        self.process_ids.append(self.node.process.pid)

    def clean_up_after_faketime(self) -> None:
        """A process that is killed leaves these behind."""
        for number in self.process_ids:
            if not os.path.exists(f"/proc/{number}"):
                Path(f"/dev/shm/faketime_shm_{number}").unlink(missing_ok=True)
                Path(f"/dev/shm/sem.faketime_sem_{number}").unlink(missing_ok=True)

    def start(self, *words: object, **variables: str) -> "Run":
        clock = [f"FAKETIME_TIMESTAMP_FILE={self.tool_clock.path}" if "TIMESTAMP_FILE" in word else word for word in self.node.prefix]
        log = self.directory / f"run-{len(self.process_ids)}.log"
        environment = {name: value for name, value in self.installed.environment.items() if name != "KVD_BINARY"}  # no setting of kvd
        process = spawn([*clock, *map(str, words)], log, environment={**environment, "PATH": os.environ["PATH"], **variables})
        self.process_ids.append(process.pid)
        self.callback(process.wait)
        self.callback(kill, process)
        return Run(process, log)

    def kvcli(self, *words: object, program: tuple[str, ...] = (KVCLI,)) -> "Run":
        return self.start(*program, "-s", self.socket, *words)

    def script(self, word: str, kept: int) -> "Run":
        return self.start("sh", self.installed.script, word, KVD_BACKUP_DIRECTORY=str(self.place("script")), KVD_BACKUP_BUCKET=BUCKET,
                          KVD_BACKUPS_KEPT=str(kept))


class Run:
    def __init__(self, process: subprocess.Popen, log: Path) -> None:
        self.process, self.log = process, log

    def code(self) -> int:
        return self.process.wait(60)

    def said(self) -> str:
        return self.log.read_text(errors="replace")
