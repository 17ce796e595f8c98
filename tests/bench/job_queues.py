"""job_queues.py: the manual's table of real queues: jobs a second through a gateway, and with two kinds of Valkey.

Four programs push jobs that do next to nothing, one after the other, while workers take them. A run lasts until the last job has run.
Each server has its own workers, and the servers take turns.
"""
import contextlib
import dataclasses
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from loads import BenchError, run_program
from systems import System, find_valkey, running, wait_until

from gateways import Gateway

PROGRAMS = Path(__file__).resolve().parent / "queue_programs"
PUSHERS, PATIENCE_S = 4, 300


@dataclasses.dataclass(frozen=True)
class Library:
    name: str
    package: str
    pusher: tuple[str, ...]
    workers: tuple[tuple[str, ...], ...]
    jobs: int  # of a run


LIBRARIES = [
    Library("Sidekiq", "ruby-sidekiq", ("ruby", "sidekiq_jobs.rb"), (("sidekiq", "-r", "./sidekiq_jobs.rb", "-c", "10"),), 6000),
    Library("Celery", "python3-celery", (sys.executable, "celery_jobs.py"),
            ((sys.executable, "-m", "celery", "--app", "celery_jobs", "worker", "--concurrency", "4"),), 1200),
    Library("RQ", "python3-rq", (sys.executable, "rq_jobs.py"), (("rq", "worker", "--quiet"),) * 4, 240),
]


class ValkeyInMemory(System):
    def __init__(self, directory: str, options: Any) -> None:
        super().__init__("valkey-in-memory", "Valkey without a disk", directory, options)

    def start(self) -> None:
        self.client_port, = self.take_ports(1)
        self.launch([find_valkey(self.options)[0], "--port", str(self.client_port), "--bind", "127.0.0.1", "--dir", self.directory, "--save", ""])
        self.wait_for_port(self.client_port)


class Queue:
    """The pushers and workers of one library at one server."""

    def __init__(self, stack: contextlib.ExitStack, library: Library, port: int, directory: str) -> None:
        self.done, self.log = (Path(directory, f"{library.name}-{port}.{kind}") for kind in ("done", "log"))
        self.done.touch()
        self.stack = stack
        self.environment = {**os.environ, "REDIS_URL": f"redis://127.0.0.1:{port}/0", "RQ_REDIS_URL": f"redis://127.0.0.1:{port}/0",
                            "JOBS_DONE": str(self.done), "PYTHONDONTWRITEBYTECODE": "1", "C_FORCE_ROOT": "1"}
        self.pushers = [self.start(library.pusher) for _ in range(PUSHERS)]
        self.processes = self.pushers + [self.start(worker) for worker in library.workers]

    def start(self, command: tuple[str, ...]) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            process = subprocess.Popen(command, cwd=PROGRAMS, env=self.environment, stdin=subprocess.PIPE, stdout=log, stderr=log, bufsize=0)
        self.stack.enter_context(process)
        self.stack.callback(process.terminate)
        return process

    def has_done(self, count: int) -> bool:
        if any(process.poll() is not None for process in self.processes):
            raise BenchError("a program of the queue has ended: " + self.log.read_text(errors="replace")[-2000:])
        return self.done.stat().st_size >= count

    def rate(self, jobs: int) -> float:
        wanted, begun = self.done.stat().st_size + jobs, time.monotonic()
        for pusher in self.pushers:
            assert pusher.stdin is not None
            pusher.stdin.write(b"%d\n" % (jobs // PUSHERS))
        wait_until(f"{jobs} jobs", PATIENCE_S, lambda: self.has_done(wanted), 0.005)
        return jobs / (time.monotonic() - begun)


@contextlib.contextmanager
def servers(directory: str, options: Any) -> Iterator[list[int]]:
    """The ports of the gateway, of the Valkey that syncs, and of the one without a disk."""
    with running(["kvd", "valkey"], directory, options, sys.exit) as (kvd, syncing), Gateway(kvd.cluster) as gateway, contextlib.ExitStack() as stack:
        in_memory = ValkeyInMemory(directory, options)
        stack.callback(in_memory.stop)
        in_memory.start()
        yield [gateway.client_port, syncing.port(), in_memory.port()]


def measure(library: Library, bench: Any) -> list[list[float]]:
    """For each round, the rates at the three servers."""
    directory, jobs = os.path.join(bench.directory, library.name), 10 * PUSHERS if bench.options.quick else library.jobs
    with servers(directory, bench.options) as ports, contextlib.ExitStack() as stack:
        queues = [Queue(stack, library, port, directory) for port in ports]
        for queue in queues:
            queue.rate(jobs)  # until all its programs are up
        rounds = []
        for number in range(bench.level.rounds):
            rates = {queue: queue.rate(jobs) for queue in queues[number % 3:] + queues[:number % 3]}
            rounds.append([rates[queue] for queue in queues])
    return rounds


def rows(bench: Any) -> Iterator[tuple[str, ...]]:
    valkey = find_valkey(bench.options)[1]
    yield ("jobs a second", f"{bench.options.release} with a gateway", f"{valkey} that syncs", "Valkey without a disk",
           "kvd relative to Valkey that syncs", "kvd relative to Valkey without a disk")
    for library in LIBRARIES:
        rounds = measure(library, bench)
        version = ".".join(run_program(["dpkg-query", "-W", "-f", "${Version}", library.package]).split(".")[:2])
        yield (f"{library.name} {version}", *(f"{statistics.median(rates):,.0f}" for rates in zip(*rounds)),
               *(f"{statistics.median(rates[0] / rates[other] for rates in rounds):.2f}" for other in (1, 2)))
