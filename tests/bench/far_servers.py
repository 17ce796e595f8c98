"""far_servers.py: kvd and Valkey, each with a delay between its three nodes and on each sync.

Their files are in memory, so a sync takes only that delay.
"""
import contextlib
import dataclasses
import os
import subprocess
import tempfile
from collections.abc import Iterator

from systems import ask, wait_until

from kvd_cluster import Cluster, free_ports, release_ports  # systems.py has added their folder


@dataclasses.dataclass(frozen=True)
class Distance:
    round_trip_ms: float
    sync_ms: float

    @property
    def unit(self) -> float:
        """In seconds."""
        return (self.round_trip_ms + self.sync_ms) / 1000

    def __str__(self) -> str:
        return "round trip %g ms, sync %g ms" % (self.round_trip_ms, self.sync_ms)

    def prefix(self, build: str) -> list[str]:
        return ["env", "LD_PRELOAD=" + os.path.join(build, "bench", "long_sync.so"), "LONG_SYNC_US=%d" % (self.sync_ms * 1000)]


@contextlib.contextmanager
def process(*command: str) -> Iterator["subprocess.Popen[bytes]"]:
    with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdout=subprocess.PIPE) as started:
        try:
            yield started
        finally:
            started.kill()


@contextlib.contextmanager
def ports(count: int) -> Iterator[list[int]]:
    taken = free_ports(count)
    try:
        yield taken
    finally:
        release_ports(taken)


@contextlib.contextmanager
def long_links(build: str, distance: Distance, targets: dict[int, int]) -> Iterator[None]:
    links = ("%d:%d" % link for link in targets.items())
    with process(os.path.join(build, "bench", "long_link"), "%d" % (distance.round_trip_ms * 500), *links) as relay:
        assert relay.stdout is not None and relay.stdout.readline() == b"ready\n"
        yield


@contextlib.contextmanager
def far_kvd(build: str, distance: Distance, binary: str) -> Iterator[Cluster]:
    os.environ.update(KVD_BINARY=binary, KVD_TEST_DIR="/dev/shm")
    cluster = Cluster(3, {"log-level": "warning", "disk-reserve": "4MiB"}, plain=True)
    with ports(3) as own:
        for node, port in zip(cluster.nodes, own):
            node.settings["bus-listen"] = "127.0.0.1:%d" % port
            node.prefix = distance.prefix(build)
        with long_links(build, distance, {node.bus_port: port for node, port in zip(cluster.nodes, own)}), cluster:
            cluster.wait_for_leader().command("SET", "k", "v")
            yield cluster


@contextlib.contextmanager
def far_valkey(build: str, distance: Distance, program: str) -> Iterator[int]:
    """Yields the port of the primary."""
    with contextlib.ExitStack() as stack:
        link, primary, *replicas = stack.enter_context(ports(4))
        stack.enter_context(long_links(build, distance, {link: primary}))
        for port in (primary, *replicas):
            directory = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
            stack.enter_context(process(
                *distance.prefix(build), program, "--port", str(port), "--bind", "127.0.0.1", "--dir", directory, "--logfile", "log",
                "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--auto-aof-rewrite-percentage", "0",
                "--repl-diskless-sync-delay", "0", *(["--replicaof", "127.0.0.1", str(link)] if port != primary else [])))
        wait_until("both replicas of Valkey", 30, lambda: ask(primary, "WAITAOF", 1, 2, 1000) == [1, 2])
        yield primary
