"""kvcli compact: data files shrink while clients write; a node that is away, a backup in the way, a disk without room."""

import json
import os
import shutil
import signal
from pathlib import Path

import pytest

from compacting import data_file_bytes, delete_and_compact
from kvcli import INTERRUPTED, NOT_EXECUTED, OK, SERVER_ERROR, UNKNOWN, USAGE, Started, kvcli
from kvd_cluster import STEADY, Cluster, Node, wait_until
from small_disk import SmallDisk, why_not

SMALL = {**STEADY, "disk-reserve": "1MiB", "write-buffer-bytes": "4MiB", "checkpoint-log-bytes": "64KiB"}
NO_DISKS = why_not()


def has_copy(node: Node) -> bool:
    return any(Path(node.directory).glob("map-*.new"))


@pytest.mark.tsan
def test_files_shrink_while_clients_write() -> None:
    with Cluster(settings=SMALL) as cluster:
        leader = cluster.wait_for_leader()
        result = delete_and_compact(cluster, 1500, 60000)
    assert "kvcli compact would free up to" in result.advice
    assert max(result.sizes) < 2 * result.left_bytes < min(result.old_sizes) / 4
    done = [line for line in result.output.splitlines() if "the data file went from" in line]
    assert len(done) == 3 and done[-1].startswith(f"node {leader.id}: ")


def test_a_node_that_is_away_is_named_and_the_others_are_compacted(steady_cluster: Cluster) -> None:
    away, other = steady_cluster.followers()
    assert kvcli(steady_cluster.nodes, "compact", other.id).returncode == OK
    assert [node.id for node in steady_cluster.nodes if node.status()["compaction"] == "done"] == [other.id]
    wait_until(lambda: other.status()["data_disk_bytes"] == data_file_bytes(other), 20, "it tells the size of the new file")
    assert kvcli(steady_cluster.nodes, "compact", "all").returncode == USAGE
    assert "node 9 is no member" in kvcli(steady_cluster.nodes, "compact", 9).stderr
    away.kill9()
    result = kvcli(steady_cluster.nodes, "--json", "compact")
    lines = [json.loads(line) for line in result.stdout.splitlines()]
    assert result.returncode == NOT_EXECUTED and [line["phase"] for line in lines].count("done") == 2
    assert [line["message"].split(":")[0] for line in lines if line["phase"] == "failed"] == [f"node {away.id}"]


def test_it_waits_for_a_backup_and_can_be_interrupted() -> None:
    with Cluster(1, {**STEADY, "snapshot-rate": "64KiB"}) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("SET", "key", b"x" * 6000000) == "OK"
        with node.connect() as backup:
            backup.send("RAFT", "BACKUP")
            wait_until(lambda: "backup-begun" in node.log_text(), 20, "the backup begins")
            with Started([node], "compact") as command:
                wait_until(lambda: "waiting for a backup" in command.text(), 20, "kvcli says why it waits")
                command.process.send_signal(signal.SIGINT)
                assert command.end()[0] == INTERRUPTED
            wait_until(lambda: node.status()["compaction"] == "failed", 20, "the node gives up")
            assert not has_copy(node)
            with Started([node], "compact") as command:
                wait_until(lambda: "waiting for a backup" in command.text(), 20, "it waits again")
                node.kill9()
                assert command.end()[0] != OK
        assert has_copy(node)
        node.start()
        assert cluster.wait_for_leader().command("STRLEN", "key") == 6000000 and not has_copy(node)


def test_it_does_not_wait_long_for_a_client_that_reads_nothing() -> None:
    with Cluster(1, STEADY) as cluster:
        node = cluster.wait_for_leader()
        assert node.command("SET", "key", b"x" * 60000000) == "OK"
        with node.connect() as reader:
            reader.send("GET", "key")
            reader.read_exactly(10)
            assert node.command("RAFT", "COMPACT") == "OK"
            wait_until(lambda: node.status()["compaction"] == "done", 30, "the compaction")


def test_the_other_nodes_are_left_alone_when_one_dies_in_its_turn() -> None:
    with Cluster(settings={**STEADY, "snapshot-rate": "64KiB"}) as cluster:
        assert cluster.wait_for_leader().command("SET", "key", b"x" * 6000000) == "OK"
        cluster.wait_until_equal()
        first = cluster.followers()[0]
        with first.connect() as backup:
            backup.send("RAFT", "BACKUP")
            wait_until(lambda: "backup-begun" in first.log_text(), 20, "the backup begins")
            with Started(cluster.nodes, "--timeout", "30s", "compact") as command:
                wait_until(lambda: "waiting for a backup" in command.text(), 20, "the first node has its turn")
                first.kill9()
                code, _, errors = command.end()
        assert [node.status()["compaction"] for node in cluster.running] == ["none", "none"]
        assert code == UNKNOWN and "stopping here" in errors


@pytest.mark.skipif(NO_DISKS is not None, reason=f"full disks: {NO_DISKS}")
@pytest.mark.parametrize("mounted", [None, ".", "data.mdb"])
def test_a_map_on_another_filesystem_or_mount_is_refused(mounted: str | None) -> None:
    with SmallDisk(32) as disk, Cluster(1, SMALL) as cluster:
        node = cluster.wait_for_leader()
        node.kill9()
        folder = Path(node.directory, "map-1")
        if mounted is None:
            folder.symlink_to(shutil.move(folder, disk.path))
        else:
            node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', str(folder / mounted)]
        node.start()
        cluster.wait_for_leader()
        result = kvcli([node], "compact")
        assert result.returncode == SERVER_ERROR and "on another filesystem" in result.stderr
        assert node.command("SET", "after", "1") == "OK" and node.command("SAVE") == "OK" and not has_copy(node)


@pytest.mark.skipif(NO_DISKS is not None, reason=f"full disks: {NO_DISKS}")
def test_a_disk_without_room_for_the_copy_costs_no_write() -> None:
    with SmallDisk(128) as disk, Cluster(1, SMALL, configure=lambda made: setattr(
            made.nodes[0], "directory", disk.path + "/data")) as cluster:
        node = cluster.wait_for_leader()
        with node.connect() as connection:  # each value takes twice its size, so the copy is larger than expected
            assert set(connection.pipeline([("SET", f"key:{number}", os.urandom(2100)) for number in range(4000)])) == {"OK"}
        assert node.command("SAVE") == "OK"
        for free_megabytes, has_begun in ((16, True), (8, False)):
            disk.take(free_megabytes << 20)
            result = kvcli([node], "compact")
            assert result.returncode == SERVER_ERROR and "too little room for a copy" in result.stderr
            assert (int(node.status()["compaction_bytes"]) > 0) == has_begun and not has_copy(node)
            assert node.command("SET", "after", "1") == "OK" and "low-space" not in node.log_text()
        disk.give_back()
        assert kvcli([node], "compact").returncode == OK
        assert node.command("DBSIZE") == 4001
