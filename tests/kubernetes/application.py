"""application.py: a counter and a job queue behind the chart's sidecar, in another namespace than the nodes. It repeats nothing."""
import contextlib
import ctypes
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from machines import wait_for
from release import Connection, Release, load

from resp import ErrorReply  # release.py has added its folder

FINISH = "redis.call('LREM', 'active', 1, ARGV[1]) return redis.call('RPUSH', 'done', ARGV[1])"


def network_of(pod: str) -> Path:
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if f"HOSTNAME={pod}\0".encode() in (process / "environ").read_bytes() and b"gateway" in (process / "cmdline").read_bytes():
                return process / "ns" / "net"
    raise AssertionError(f"{pod} has no gateway")


class Application:
    def __init__(self, kvd: Release) -> None:
        self.kvd, self.errors, self.longest_wait = kvd, list[str](), 0.0
        self.is_running, self.counts, self.jobs = False, [0], list[bytes]()
        elsewhere = f"-n {kvd.namespace}-shop"
        [example] = load(kvd.run("helm get values kvd -o yaml | "
                                 "helm template kvd deploy/helm/kvd -f - --set example.enabled=true -s templates/example.yaml"))
        example["spec"]["template"]["spec"]["nodeName"] = "m1"
        kvd.run(f"""kubectl create namespace {kvd.namespace}-shop
            kubectl {elsewhere} create secret generic kvd --from-literal=password={kvd.password}
            kubectl {elsewhere} create secret generic kvd-tls --from-file=ca.crt""")
        kvd.apply([example], elsewhere)
        kvd.run(f"kubectl {elsewhere} rollout status deployment kvd-example --timeout=2m")
        self.network = network_of(kvd.get(f"{elsewhere} pods")["items"][0]["metadata"]["name"])

    def connect(self) -> Connection:
        def from_the_pod() -> Connection:
            with open(self.network, "rb") as network:
                assert ctypes.CDLL(None).setns(network.fileno(), 0) == 0
            return Connection("127.0.0.1:6379", timeout=90)

        with ThreadPoolExecutor(1) as thread:
            connection = thread.submit(from_the_pod).result()
        assert connection.command("AUTH", self.kvd.password) == "OK"
        return connection

    def send(self, connection: Connection, *words: object) -> Any:
        began = time.monotonic()
        reply = connection.command(*words)
        self.longest_wait = max(self.longest_wait, time.monotonic() - began)
        if isinstance(reply, ErrorReply):
            self.errors.append(reply)
        return reply

    def count(self, connection: Connection) -> None:
        counts, doubtful = self.counts, 0
        while self.is_running:
            reply = self.send(connection, "INCR", "counter")
            if isinstance(reply, int):
                assert 0 <= reply - counts[-1] - 1 <= doubtful, "a count was lost or repeated"
                counts.append(reply)
                doubtful = 0
            else:
                doubtful += reply.code == "UNKNOWN"
            time.sleep(0.02)

    def add_jobs(self, connection: Connection) -> None:
        while self.is_running:
            job = b"%d" % time.monotonic_ns()
            if isinstance(self.send(connection, "LPUSH", "waiting", job), int):
                self.jobs.append(job)
            time.sleep(0.02)

    def work(self, connection: Connection) -> None:
        while self.is_running:
            job = self.send(connection, "BLMOVE", "waiting", "active", "RIGHT", "LEFT", 0.1)
            if isinstance(job, bytes):
                self.send(connection, "EVAL", FINISH, 0, job)

    def run(self, task: Callable[[Connection], None]) -> None:
        with self.connect() as connection:
            task(connection)

    @contextlib.contextmanager
    def running(self, what: str, keeps_majority: bool = True) -> Iterator[None]:
        self.errors, self.longest_wait, self.is_running = [], 0.0, True
        began, before = time.monotonic(), len(self.jobs)
        with ThreadPoolExecutor() as threads:
            tasks = [threads.submit(self.run, task) for task in (self.count, self.add_jobs, self.work)]
            try:
                time.sleep(1)
                yield
                counted = len(self.counts)
                wait_for("more counts", lambda: tasks[0].done() or len(self.counts) > counted + 20)
            finally:
                self.is_running = False
        print(f"\n  {what}: {time.monotonic() - began:.0f} s, {len(self.jobs) - before} jobs, {len(self.errors)} errors, "
              f"longest wait {self.longest_wait:.1f} s", end=" ", flush=True)
        for task in tasks:
            task.result()
        assert not (keeps_majority and self.errors), self.errors[:5]
        with self.connect() as connection:
            done, active, waiting = (connection.command("LRANGE", key, 0, -1) for key in ("done", "active", "waiting"))
            assert int(connection.command("GET", "counter")) == self.counts[-1]
        stored = done + active + waiting
        assert len(set(stored)) == len(stored) and set(stored) >= set(self.jobs), "a job was lost or repeated"
        assert len(done) > before and not (keeps_majority and active)
