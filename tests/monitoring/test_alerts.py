"""Each alert of deploy/prometheus fires when its reason is there, and ends with it. test_rules.py has the times."""
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from archives import Archive
from certificates import Authority
from data_damage import SETTINGS as SCRUBBED, change_memory, fill, flip
from gateways import Gateway
from kvcli import kvcli
from kvd_cluster import STEADY, Cluster, Node, free_ports, release_ports, wait_until
from object_store import BUCKET, FIXTURES, Store
from prometheus_server import GATEWAY_RULES, Prometheus, open_http_ports, rules_at_once
from resp import ConnectionLost
from small_disk import SmallDisk, why_not

globals().update(FIXTURES)
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


@contextmanager
def watched(size: int = 3, settings: dict | None = None, configure: Callable[[Cluster], None] = lambda _: None,
            rules: str | None = None) -> Iterator[tuple[Cluster, Prometheus]]:
    """A cluster of which Prometheus has seen each node."""
    def prepare(cluster: Cluster) -> None:
        open_http_ports(cluster)
        configure(cluster)

    with Cluster(size, {**STEADY, **(settings or {})}, configure=prepare) as cluster, \
            Prometheus(cluster, rules or rules_at_once()) as prometheus:
        prometheus.wait_for_nodes(size)
        yield cluster, prometheus


def expect(prometheus: Prometheus, alert: str, **labels: str) -> None:
    wait_until(lambda: any(labels.items() <= found.items() for found in prometheus.firing().get(alert, [])), 90, alert)


def expect_no(prometheus: Prometheus, *alerts: str) -> None:
    wait_until(lambda: not prometheus.firing().keys() & set(alerts), 90, "the end of " + " and ".join(alerts))


def at(node: Node) -> str:
    return f"{node.host}:{node.http_port}"


def test_nodes_that_go_one_by_one() -> None:
    with watched() as (cluster, prometheus):
        time.sleep(5)
        # Small disks have few bytes left; the machine that runs this may have one.
        assert not prometheus.firing().keys() - {"KvdDiskNearlyFull"}
        first, second, third = cluster.followers() + [cluster.wait_for_leader()]
        first.kill9()
        expect(prometheus, "KvdNodeDown", instance=at(first))
        expect(prometheus, "KvdNoSpareNode")
        assert "KvdUnavailable" not in prometheus.firing()
        second.kill9()
        expect(prometheus, "KvdUnavailable")
        third.kill9()
        expect(prometheus, "KvdNodeDown", instance=at(third))
        expect(prometheus, "KvdNoMetrics")
        cluster.restart_all()
        expect_no(prometheus, "KvdUnavailable", "KvdNoMetrics", "KvdNodeDown", "KvdNoSpareNode")


def test_a_prometheus_with_a_wrong_password_does_not_say_that_the_cluster_is_down() -> None:
    with watched() as (cluster, prometheus):
        assert cluster.wait_for_leader().command("ACL", "SETUSER", "default", "resetpass", ">a-long-password") == "OK"
        expect(prometheus, "KvdNoMetrics")
        time.sleep(5)
        assert "KvdUnavailable" not in prometheus.firing()


@pytest.mark.skipif(why_not() is not None, reason=f"small disks: {why_not()}")
def test_a_full_disk_and_a_node_that_is_behind_for_it() -> None:
    with ExitStack() as stack:
        disk = stack.enter_context(SmallDisk(64))

        def configure(cluster: Cluster) -> None:
            cluster.nodes[0].directory = disk.path + "/data"

        cluster, prometheus = stack.enter_context(watched(settings={"disk-reserve": "8MiB", "log-tail-bytes": "1MiB"},
                                                          configure=configure))
        victim = cluster.nodes[0]
        expect(prometheus, "KvdDiskNearlyFull", instance=at(victim))
        if cluster.wait_for_leader() is victim:
            kvcli(cluster.nodes, "transfer", str(cluster.nodes[1].id))
            wait_until(lambda: cluster.wait_for_leader() is not victim, 30, "another leader")
        disk.take(0)
        leader = cluster.wait_for_leader()
        with leader.connect() as connection:  # more than its reserve holds
            for number in range(3000):
                assert connection.command("SET", f"key:{number}", os.urandom(20000)) == "OK"
        expect(prometheus, "KvdLowSpace", instance=at(victim))
        expect(prometheus, "KvdNodeLags", member=str(victim.id))
        disk.grow(512)
        expect_no(prometheus, "KvdLowSpace", "KvdNodeLags")


def test_data_that_reaches_its_limit() -> None:
    with watched(1, {"data-map-size": "64MiB", "checkpoint-idle": "200ms", "checkpoint-log-bytes": "1MiB"}) as (cluster, prometheus):
        for number in range(185):
            assert cluster.nodes[0].command("SET", f"key:{number}", os.urandom(100000)) == "OK"
        expect(prometheus, "KvdDataNearLimit")


def test_a_node_with_other_data() -> None:
    with watched(settings={"self-repair": "no"}) as (cluster, prometheus):
        leader, victim = cluster.wait_for_leader(), cluster.followers()[0]
        assert leader.command("SET", "k", "v") == "OK"
        victim.known_digest = cluster.wait_until_equal()["digest"]
        change_memory(victim)
        with leader.connect() as connection:
            for _ in range(9000):  # digests are compared now and then
                connection.command("INCR", "n")
        expect(prometheus, "KvdDataDiffers", member=str(victim.id))


def test_a_bit_that_flips_on_a_disk() -> None:
    with watched(settings=SCRUBBED) as (cluster, prometheus):
        fill(cluster)
        victim = cluster.followers()[0]
        flip(victim, "map-1", b"value-000077-")
        expect(prometheus, "KvdDiskRepaired", instance=at(victim))


def test_a_data_directory_that_is_deleted() -> None:
    with watched() as (cluster, prometheus):
        victim = cluster.followers()[0]
        shutil.rmtree(victim.directory)
        expect(prometheus, "KvdDamagedDisk", instance=at(victim))


@pytest.mark.skipif(FAKETIME is None, reason="needs libfaketime (package faketime)")
def test_a_clock_that_is_wrong() -> None:
    def configure(cluster: Cluster) -> None:
        cluster.nodes[1].prefix = ["env", f"LD_PRELOAD={FAKETIME}", "FAKETIME=+5s", "DONT_FAKE_MONOTONIC=1",
                                   "FAKETIME_DONT_FAKE_MONOTONIC=1"]

    with watched(configure=configure) as (cluster, prometheus):
        expect(prometheus, "KvdClockSkew", member="2")
        assert len(prometheus.firing()["KvdClockSkew"]) == 1


def test_no_backup_for_long(scratch: str) -> None:
    """For 26 s instead of hours. What a member knows of, all know."""
    rules = rules_at_once().replace("26 * 3600", "26").replace("[26h]", "[26s]").replace("[1h] offset 25h", "[20s] offset 6s")
    with watched(rules=rules) as (cluster, prometheus):
        assert cluster.wait_for_leader().command("SET", "k", "v") == "OK"
        expect(prometheus, "KvdNoBackup")
        begun = time.time()
        made = kvcli(cluster.followers()[:1], "backup", os.path.join(scratch, "backup"))
        assert made.returncode == 0, made
        expect_no(prometheus, "KvdNoBackup")
        wait_until(lambda: len(prometheus.query(f"kvd_last_backup_timestamp_seconds > {int(begun) - 1}")) == 3, 30, "all to know")
        expect(prometheus, "KvdNoBackup")


def test_a_standby_that_is_away() -> None:
    """For 2 s instead of 60."""
    with watched(rules=rules_at_once().replace("lag_seconds) > 60", "lag_seconds) > 2")) as (cluster, prometheus):
        assert kvcli(cluster.nodes, "finalize").returncode == 0
        assert kvcli(cluster.nodes, "add", 4, "127.0.0.1:1", "standby", "--no-wait").returncode == 0
        expect(prometheus, "KvdStandbyBehind", member="4")
        assert kvcli(cluster.nodes, "remove", 4).returncode == 0
        expect_no(prometheus, "KvdStandbyBehind")


def test_an_archive_that_stands_still(scratch: str) -> None:
    """For 10 s instead of 300."""
    with watched(rules=rules_at_once().replace("> 0) > 300", "> 0) > 10")) as (cluster, prometheus), Archive(cluster.nodes, scratch) as archive:
        wait_until(lambda: prometheus.query("kvd_archive_timestamp_seconds > 0"), 30, "the archive")
        assert "KvdArchiveBehind" not in prometheus.firing()
        archive.process.send_signal(signal.SIGSTOP)
        expect(prometheus, "KvdArchiveBehind")
        archive.process.send_signal(signal.SIGCONT)
        expect_no(prometheus, "KvdArchiveBehind")


def test_a_bucket_that_has_never_worked(scratch: str, store: Store) -> None:
    store.go_down()
    with watched() as (cluster, prometheus), Archive(cluster.nodes, scratch, "--bucket", BUCKET):
        expect(prometheus, "KvdBucketBehind")
        store.come_up()
        expect_no(prometheus, "KvdBucketBehind")


def test_a_backup_that_does_not_leave_the_machine(scratch: str, store: Store) -> None:
    store.go_down()
    with watched() as (cluster, prometheus):
        assert kvcli(cluster.nodes, "backup", os.path.join(scratch, "nightly.kvd")).returncode == 0
        assert kvcli(cluster.nodes, "upload", scratch, BUCKET).returncode == 1
        expect(prometheus, "KvdNoOffsiteBackup")
        store.come_up()
        assert kvcli(cluster.nodes, "upload", scratch, BUCKET).returncode == 0
        expect_no(prometheus, "KvdNoOffsiteBackup")


def test_a_certificate_that_ends_soon(scratch: str) -> None:
    authority, port = Authority(scratch), free_ports(1)
    certificate, key = authority.issue("node", age_days=28)
    settings = {"tls-listen": f"127.0.0.1:{port[0]}", "tls-cert-file": certificate, "tls-key-file": key,
                "tls-ca-cert-file": authority.file}
    with watched(1, settings) as (cluster, prometheus):
        expect(prometheus, "KvdCertificateEnds")
        authority.issue("node")
        cluster.nodes[0].process.send_signal(signal.SIGHUP)
        expect_no(prometheus, "KvdCertificateEnds")
    release_ports(port)


def test_a_ca_that_has_expired(scratch: str) -> None:
    authority, port = Authority(scratch), free_ports(1)
    authority.renew(seconds_left=-60)
    settings = {"tls-listen": f"127.0.0.1:{port[0]}", "tls-ca-cert-file": authority.file, "tls-ca-key-file": authority.path("ca", "key")}
    with watched(1, settings) as (_, prometheus):
        expect(prometheus, "KvdCaEnds")
        expect(prometheus, "KvdCertificateExpired")
        authority.renew(days=365)
        expect_no(prometheus, "KvdCaEnds", "KvdCertificateExpired")
    release_ports(port)


def test_too_many_clients() -> None:
    with watched(1, {"max-clients": "20"}) as (cluster, prometheus), ExitStack() as stack:
        for _ in range(25):
            try:
                stack.enter_context(cluster.nodes[0].connect()).command("PING")
            except ConnectionLost:
                pass
        expect(prometheus, "KvdRefusesClients")


def test_a_queue_without_workers() -> None:
    with watched(settings={"queues": "3=queue:mail,3=schedule"}) as (cluster, prometheus), cluster.wait_for_leader().connect() as client:
        assert client.pipeline([("SELECT", 3), ("ZADD", "schedule", 1, "later"), ("RPUSH", "queue:mail", "a", "b")]) == ["OK", 1, 2]
        expect(prometheus, "KvdQueueWaits", database="3", key="queue:mail")
        assert len(prometheus.firing()["KvdQueueWaits"]) == 1
        assert client.command("LPOP", "queue:mail", 2) == [b"a", b"b"]
        expect_no(prometheus, "KvdQueueWaits")


def test_a_group_whose_worker_has_died() -> None:
    with watched(settings={"queues": "orders,events"}) as (cluster, prometheus), cluster.wait_for_leader().connect() as client:
        client.pipeline([("XADD", "events", 1, "a", "b"), ("XADD", "orders", 1, "a", "b"), ("XGROUP", "CREATE", "orders", "mail", 0)])
        expect(prometheus, "KvdQueueWaits", key="orders", group="mail")
        assert len(prometheus.firing()["KvdQueueWaits"]) == 1
        assert client.command("XREADGROUP", "GROUP", "mail", "ada", "STREAMS", "orders", ">")
        expect_no(prometheus, "KvdQueueWaits")
        assert client.command("XCLAIM", "orders", "mail", "ada", 0, 1, "IDLE", 900000)
        expect(prometheus, "KvdEntryStaysPending", key="orders", group="mail")
        assert client.command("XACK", "orders", "mail", 1) == 1
        expect_no(prometheus, "KvdEntryStaysPending")


def test_slow_disks(scratch: str) -> None:
    library, setting = os.path.join(scratch, "slow_disk.so"), os.path.join(scratch, "slow")
    source = Path(__file__).resolve().parent.parent / "cluster" / "harness" / "slow_disk.c"
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", library, source], check=True)

    def configure(cluster: Cluster) -> None:
        for node in cluster.nodes:
            node.prefix = ["env", "LD_PRELOAD=" + library, "SLOW_DISK=" + setting]

    with watched(settings={"command-timeout": "20s"}, configure=configure) as (cluster, prometheus):
        leader = cluster.wait_for_leader()
        assert leader.command("SET", "k", "v") == "OK"
        Path(setting).write_text("1500", encoding="utf-8")
        for _ in range(3):
            assert leader.command("SET", "k", "v") == "OK"
        expect(prometheus, "KvdSlow")
        expect(prometheus, "KvdSlowDisk")


def test_a_gateway_that_loses_its_login_its_leader_and_its_life() -> None:
    with Cluster(3, STEADY) as cluster, Gateway(cluster, outage_timeout="2s") as gateway, gateway.connect() as client, \
            Prometheus(cluster, rules_at_once(GATEWAY_RULES), job="gateway-kvd", targets=[f"127.0.0.1:{gateway.ports[1]}"]) as prometheus:
        prometheus.wait_for_nodes(1)
        assert not prometheus.firing()
        assert client.command("ACL", "SETUSER", "default", ">secret") == "OK"
        expect(prometheus, "KvdGatewayLockedOut")
        assert client.command("ACL", "SETUSER", "default", "nopass") == "OK"
        expect_no(prometheus, "KvdGatewayLockedOut")
        for node in cluster.nodes:
            node.pause()
        assert client.command("INCR", "n").code == "UNKNOWN"
        expect(prometheus, "KvdGatewayUnknownWrites")
        expect(prometheus, "KvdGatewayNotReady")
        for node in cluster.nodes:
            node.resume()
        expect_no(prometheus, "KvdGatewayNotReady")
        gateway.kill9()
        expect(prometheus, "KvdGatewayDown")
