"""kvcli check and kvd check: each finding is provoked at one node, and is not made of the others."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

import pytest

import earlier
from certificates import Authority
from control_groups import Limits
from false_clock import Clock
from kvcli import DENIED, NOT_EXECUTED, SERVER_ERROR, kvcli
from kvd_cluster import EXIT_USAGE, STEADY, Cluster, free_ports, kvd_binary, release_ports, wait_until

pytestmark = pytest.mark.without_tls
HARNESS = pathlib.Path(__file__).parent.parent / "harness"
LONG_LINK = HARNESS.parents[2] / "build/bench/long_link"


def found(result):
    report = json.loads(result.stdout)
    assert report["fit"] == (not report["findings"]) == (result.returncode == 0)
    return {(finding["code"], finding["node"]) for finding in report["findings"]}


def check(cluster):
    return found(kvcli(cluster.nodes, "--json", "check"))


def expect(cluster, wanted):
    """A busy machine may make any disk or link slow."""
    findings = wait_until(lambda: wanted <= (now := check(cluster)) and now, 20, repr(wanted), 0.3)
    assert {code for code, _ in findings - wanted} <= {"slow-disk", "slow-link", "no-backup", "shared-machine"}


def check_machine(*settings, prefix=()):
    return subprocess.run([*prefix, kvd_binary(), "check", *map(str, settings)], capture_output=True, text=True, env={"PATH": os.environ["PATH"]})


def preload(directory, source):
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", directory / "preload.so", "-xc", "-"], input=source, text=True, check=True)
    return ["env", "LD_PRELOAD=%s/preload.so" % directory]


@pytest.fixture(name="slow_disk")
def fixture_slow_disk(tmp_path):
    (tmp_path / "ms").write_text("40")
    return preload(tmp_path, (HARNESS / "slow_disk.c").read_text()) + ["SLOW_DISK=%s/ms" % tmp_path]


def test_a_plain_cluster_and_the_exit_codes():
    with Cluster(3, STEADY) as cluster:
        expect(cluster, {("shared-machine", 2), ("shared-machine", 3), ("no-backup", None)})
        said = kvcli(cluster.nodes, "check")
        assert said.returncode == SERVER_ERROR and "The voters 1 and 2 run on one machine" in said.stdout and "Not fit" in said.stdout
        for hours, wanted in ((27, {"old-backup"}), (25, set())):
            assert cluster.wait_for_leader().command("RAFT", "OFFSITE", "BACKUP", int(time.time() - 3600 * hours) * 1000) == "OK"
            assert {code for code, _ in check(cluster) if "backup" in code} == wanted
        lost = cluster.followers()[0]
        lost.kill9()
        expect(cluster, {("node-lost", lost.id), ("not-checked", lost.id)})
        assert kvcli([lost], "check").returncode == NOT_EXECUTED
        assert cluster.wait_for_leader().command("ACL", "SETUSER", "default", ">secret") == "OK"
        assert kvcli(cluster.nodes, "check").returncode == DENIED


def test_disks_files_and_clocks(slow_disk):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory, Cluster(3, STEADY, start=False, configure=Clock(30).configure) as cluster:
        cluster.node(1).prefix = slow_disk
        cluster.node(2).prefix = ["prlimit", "--nofile=1024"]
        cluster.node(2).settings.update({"data": memory, "disk-reserve": "1MiB"})
        cluster.start()
        expect(cluster, {("slow-disk", 1), ("few-files", 2), ("unsafe-filesystem", 2), ("clock-skew", 3)})


def test_memory():
    with Limits() as limits, Cluster(2, STEADY, start=False) as cluster:
        limits.limit_memory(cluster.node(2), 200)
        cluster.start()
        expect(cluster, {("less-memory", 2), ("little-memory", 2), ("few-voters", None)})


def test_ports_and_certificates(tmp_path):
    certificate, key = Authority(tmp_path).issue("old", age_days=29)
    with Cluster(3, STEADY, start=False, plain=True) as cluster:
        first, second, third = cluster.nodes
        cluster.settings.update({"secret-file": cluster.secret_file(), "protected-mode": "no"})
        first.settings.update({"plain-listen": "0.0.0.0:%d" % first.plain_port, "bus-listen": "0.0.0.0:%d" % first.bus_port})
        second.settings["sentinel-listen"] = "127.0.0.1:0"
        third.settings.update({"sentinel-listen": "127.0.0.1:0", "role-listen": "127.0.0.1:0", "tls-http-listen": "127.0.0.1:0",
                               "tls-cert-file": certificate, "tls-key-file": key})
        cluster.start()
        expect(cluster, {("clients-unprotected", 1), ("no-tls", 1), ("no-role-port", 2), ("certificate-expires-soon", 3)})


def test_a_slow_link():
    with contextlib.ExitStack() as stack:
        cluster, ports = stack.enter_context(Cluster(3, start=False)), free_ports(3)
        stack.callback(release_ports, ports)
        for node, port in zip(cluster.nodes, ports):
            node.settings["bus-listen"] = "127.0.0.1:%d" % port
        links = ["%d:%d" % (node.bus_port, port) for node, port in zip(cluster.nodes, ports)]
        relay = stack.enter_context(subprocess.Popen([LONG_LINK, "60000", *links], stdout=subprocess.PIPE))
        stack.callback(relay.kill)
        assert relay.stdout.readline() == b"ready\n"
        cluster.start()
        expect(cluster, {("slow-link", node.id) for node in cluster.followers()})


@pytest.mark.seconds(900)
def test_mixed_releases():
    with Cluster(3, STEADY, start=False) as cluster:
        cluster.node(3).binary = earlier.released(earlier.LAST_RELEASE)
        cluster.start()
        expect(cluster, {("mixed-releases", None), ("setting-differs", None)})  # the defaults of pops-in-doubt and protected-mode


@pytest.mark.parametrize("state, code", [("TIME_OK", 0), ("TIME_ERROR", 1)])
def test_a_machine_is_fit_if_its_clock_is_set_and_nothing_is_left_behind(scratch, tmp_path, state, code):
    quick_disk = "long pwrite(int file, void *bytes, long size, long at) { return size; }"
    prefix = preload(tmp_path, "#include <sys/timex.h>\nint ntp_adjtime(struct timex *t) { return %s; } %s" % (state, quick_disk))
    said = check_machine("--data", scratch + "/not/yet", "--max-clients", 100, prefix=prefix)
    assert said.returncode == code and ("clock-not-set" if code else "Fit for production") in said.stdout
    assert os.listdir(scratch) == []


def test_what_is_wrong_with_a_machine(slow_disk, tmp_path):
    port, = free_ports(1)
    said = check_machine("--json", "--data", "/dev/shm/kvd", "--join", "127.0.0.1:%d" % port, "--id", "auto", "--listen", "0.0.0.0:7000",
                         "--bus-listen", "0.0.0.0:17000@127.0.0.1:17000", "--protected-mode", "no",
                         prefix=["prlimit", "--nofile=1024", "--fsize=1000000000", *slow_disk])
    release_ports([port])
    assert {code for code, _ in found(said)} >= {"slow-disk", "unsafe-filesystem", "few-files", "file-size-limited", "member-unreachable",
                                                 "clients-unprotected", "bus-unprotected", "no-tls"}
    assert ("cannot-write", None) in found(check_machine("--data", tmp_path / "ms" / "below-a-file", "--json"))
    assert check_machine("--no-such", "setting").returncode == EXIT_USAGE


def test_a_machine_with_a_new_disk_does_not_look_for_itself(scratch):
    ports = free_ports(2)
    own, other = ("127.0.0.1:%d" % port for port in ports)
    said = check_machine("--data", scratch, "--join", f"{own},{other}", "--id", "auto", "--bus-listen", own)
    release_ports(ports)
    assert f"{other} cannot be reached" in said.stdout and f"{own} cannot" not in said.stdout


def test_an_address_of_another_cluster():
    with Cluster(3, STEADY) as one, Cluster(4, STEADY) as other:
        for node in other.nodes[:3]:
            node.kill9()
        wait_until(lambda: ("not-healthy", None) in found(kvcli([*one.nodes, other.node(4)], "--json", "check")), 20, "the finding", 0.3)
