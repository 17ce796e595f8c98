"""kvd force-new-cluster offers the files that a node has moved to damaged/, and takes them back."""

import shutil
import subprocess
from pathlib import Path

import pytest

from data_damage import flip, stored_part_of, value_of
from earlier import SIXTH_RELEASE, released
from kvd_cluster import EXIT_CORRUPT, EXIT_OK, Cluster, runs_under_sanitizer, wait_until
from salvaging import COMPLETE, SETTINGS, content_of, files_of, run_offline, salvage
from upgrades import keep_way_back_open

CONSENT = "--accept-data-loss"
ASKS = 2


def force(node, *words):
    result = run_offline(node, "force-new-cluster", *words)
    return result.returncode, " ".join((result.stdout + result.stderr).split())


def fill(cluster):
    leader = cluster.wait_for_leader()
    with leader.connect() as client:
        client.pipeline([("SET", f"key:{i}", value_of(i)) for i in range(200)])
    cluster.wait_until_equal()
    assert all(node.command("SAVE") == "OK" for node in cluster.nodes)
    assert leader.command("SET", "later", "v") == "OK"
    return leader, content_of(leader)


def stop(cluster):
    for node in cluster.running:
        node.kill9()


def give_up_sound_files(node, is_added=False):
    """0.6.0 gives up a log that it cannot read. The damage is then undone, as if it had passed."""
    tables = Path(node.directory, "log", "data.mdb")
    sound = tables.read_bytes()
    flip(node, "log", b"hard_state")
    node.binary = released(SIXTH_RELEASE)
    node.start()
    wait_until(lambda: (node.status() or {}).get("repair") == "rejoining", 30, "the node to give up its log")
    wait_until(lambda: not is_added or (node.status() or {}).get("node_id") == 4, 30, "its new id")
    node.kill9()
    node.binary = None
    folder, = Path(node.directory, "damaged").iterdir()
    Path(folder, "log", "data.mdb").write_bytes(sound)
    return folder


def serves(node, truth):
    node.start()
    wait_until(lambda: (node.status() or {}).get("leader_ready") == "yes", 30, "the new cluster")
    assert content_of(node) == truth and node.command("SET", "later", "v") == "OK"
    assert node.status()["repair"] == "none"


@pytest.fixture
def new_cluster():
    with Cluster(3, SETTINGS) as made:
        yield made


@pytest.fixture
def cluster(new_cluster):
    """0.6.0 can run on its data."""
    keep_way_back_open(new_cluster, SIXTH_RELEASE)
    return new_cluster


@pytest.mark.oldest_releases
@pytest.mark.parametrize("is_auto", [False, True])
def test_sound_files_are_offered_and_taken_back(is_auto):
    with Cluster(3, {**SETTINGS, "id": "auto"} if is_auto else SETTINGS) as cluster:
        keep_way_back_open(cluster, SIXTH_RELEASE)
        node, truth = fill(cluster)
        stop(cluster)
        folder = give_up_sound_files(node)
        other = shutil.copytree(folder, folder.with_name("0-1"))
        node.start()
        wait_until(node.status, 30, "the node")
        node.kill9()
        assert force(node)[0] == ASKS  # opening the empty log in use settles its journal
        before = files_of(node.directory)
        code, said = force(node)
        assert code == ASKS and f"data directory {folder}" in said and "its log ends at entry" in said, said
        assert "LOST WRITES" in said and "REPLACED" in said and files_of(node.directory) == before
        saved = salvage(node)
        assert saved.code == COMPLETE and saved.restored() == truth

        assert force(node, CONSENT)[0] == EXIT_OK
        serves(node, truth)
        node.kill9()
        serves(node, truth)
        newcomer = next(one for one in cluster.nodes if one is not node)
        shutil.rmtree(newcomer.directory)
        newcomer.start({"cluster": None, "join": f"{node.bus_host}:{node.bus_port}"})
        wait_until(lambda: (newcomer.status() or {}).get("applied_index", 0) >= node.status()["commit_index"], 60, "a new member")
        assert newcomer.read("GET", "later") == b"v"
        assert Path(node.directory, "set-aside", other.name, "map-1", "data.mdb").exists()


@pytest.mark.oldest_releases
def test_a_node_that_was_added_but_has_got_nothing_offers_its_old_files():
    with Cluster(3, {**SETTINGS, "snapshot-rate": "64KiB", "log-tail-bytes": "1MiB", "checkpoint-log-bytes": "64KiB"}) as cluster:
        keep_way_back_open(cluster, SIXTH_RELEASE)
        leader = cluster.wait_for_leader()
        for _ in range(12):
            assert leader.command("SET", "ballast", "x" * 1_000_000) == "OK"
        _, truth = fill(cluster)
        node = cluster.followers()[0]
        cluster.wait_until_equal()
        node.wait_until_durable()
        wait_until(lambda: leader.status()["first_index"] > 2, 30, "a shorter log")
        node.kill9()
        give_up_sound_files(node, is_added=True)
        stop(cluster)
        code, said = force(node, CONSENT)
        assert code == EXIT_OK and f"files in use {node.directory}: no data" in said, said
        serves(node, truth)
        assert node.status()["node_id"] == node.id


@pytest.mark.oldest_releases
def test_damaged_files_are_refused_and_salvaged(cluster):
    node, truth = fill(cluster)
    stop(cluster)
    folder = give_up_sound_files(node)
    flip(node, folder / "map-1", stored_part_of(77))
    before = files_of(folder)
    code, said = force(node, CONSENT)
    assert code == EXIT_CORRUPT and "kvd salvage FILE" in said and "nothing was ever written" not in said, said
    assert files_of(folder) == before
    saved = salvage(node)
    assert saved.keys("left out") == {(0, b"key:77")} and len(saved.check(truth)) == len(truth) - 1


@pytest.mark.parametrize("takes_old", [True, False])
def test_the_operator_chooses_if_old_files_reach_further(new_cluster, takes_old):
    cluster = new_cluster
    leader, earlier = fill(cluster)
    node, other = cluster.followers()
    cluster.wait_until_equal()
    node.wait_until_durable()
    node.kill9()
    assert leader.command("SET", "latest", "v") == "OK"
    truth = content_of(leader)
    stop(cluster)
    shutil.copytree(other.directory, Path(node.directory, "damaged", "1-1"), ignore=shutil.ignore_patterns("[A-Z]*", "*.sock"))
    node.settings["id"] = "auto"  # so the files of another member may be its own earlier ones
    code, said = force(node, CONSENT)
    assert code == ASKS and "reach further" in said and "--from" in said, said
    assert "not used" in salvage(node).said and salvage(node, "--from", "damaged/1-1").restored() == truth
    shutil.copytree(Path(other.directory, "log"), Path(node.directory, "rejoin"))  # as a stand-in that a leader has added
    assert force(node, CONSENT, "--from", "elsewhere")[0] == 3
    assert force(node, CONSENT, "--from", "damaged/1-1" if takes_old else node.directory)[0] == EXIT_OK
    serves(node, truth if takes_old else earlier)
    assert len(list(Path(node.directory, "set-aside").glob("*/map-1/data.mdb"))) == 1


@pytest.mark.oldest_releases
def test_a_crash_at_any_step_loses_nothing(cluster):
    if runs_under_sanitizer() or not shutil.which("strace"):
        pytest.skip("it needs strace, and a kvd without a sanitizer")
    node, truth = fill(cluster)
    stop(cluster)
    give_up_sound_files(node)
    start = shutil.copytree(node.directory, node.directory + ".start", ignore=shutil.ignore_patterns("*.sock"))
    crashes = 0
    for call in ("?rename,?renameat,?renameat2", "?link,?linkat", "?rmdir"):
        for number in range(1, 20):
            shutil.rmtree(node.directory)
            shutil.copytree(start, node.directory)
            binary, *settings = node.arguments()
            if subprocess.run(["strace", "-o", "/dev/null", "-e", f"inject={call}:signal=KILL:when={number}", binary, "force-new-cluster", CONSENT,
                               *settings], capture_output=True, check=False, timeout=60).returncode == EXIT_OK:
                break
            crashes += 1
            node.start()
            status = wait_until(lambda: node.status() or not node.running and {"forced": 0, "last_index": 0}, 30, "the node to answer or end")
            assert status["forced"] == 1 or status["last_index"] == 0, "it has taken its old files back by itself"
            node.kill9()
            code, said = force(node, CONSENT)
            assert code == EXIT_OK or "the only voter" in said, said
            serves(node, truth)
            node.kill9()
    assert crashes >= 8


@pytest.mark.oldest_releases
def test_data_that_is_marked_as_damaged_is_checked(cluster):
    node, truth = fill(cluster)
    stop(cluster)
    data = Path(node.directory, "map-1", "data.mdb")
    sound = data.read_bytes()
    flip(node, "map-1", b"meta\x01\0\0\0")
    node.binary = released(SIXTH_RELEASE)
    node.start()
    wait_until(lambda: (node.status() or {}).get("repair", "none") != "none", 30, "the mark")
    node.kill9()
    node.binary = None
    data.write_bytes(sound)
    flip(node, "map-1", stored_part_of(77))
    code, said = force(node, CONSENT)
    assert code == EXIT_CORRUPT and "kvd salvage FILE" in said, said
    data.write_bytes(sound)
    assert "any value may be wrong" in salvage(node).said
    code, said = force(node, CONSENT)
    assert code == EXIT_OK and "WRONG VALUES" in said, said
    serves(node, truth)
