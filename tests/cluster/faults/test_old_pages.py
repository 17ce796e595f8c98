"""A disk confirms a write, and keeps the old page. tests/proofs/test_disk_faults.py draws many more."""

from pathlib import Path

import pytest

import earlier
from disk_faults import PAGE, try_one_fault
from kvd_cluster import EXIT_CORRUPT, EXIT_OK, Cluster, kvd_binary, wait_until
from resp import ConnectionLost, ErrorReply
from upgrades import restart_with

NO_SCRUB = {"scrub-rate": 0, "disk-reserve": "1MiB"}


def data_file(node):
    return Path(node.directory, "map-1", "data.mdb")


def write_price_over_old_one(node):
    """Returns the price, the place of its page, and an earlier copy of the same page."""
    content = b""
    for number in range(100, 200):
        price = b"price-%d" % number
        assert node.command("SET", "price", price) == "OK" and node.command("SAVE") == "OK"
        older, content = content, data_file(node).read_bytes()
        at = content.index(price) // PAGE * PAGE
        if b"price-" in older[at:at + PAGE]:
            return price, at, older[at:at + PAGE]
    raise AssertionError("no page was written over a copy of itself")


def put_back(node, at, page):
    with data_file(node).open("r+b") as file:
        file.seek(at)
        file.write(page)


def lose_stamps(node):
    for path in data_file(node).parent.glob("stamps-*"):
        path.unlink()


def stop(node):
    node.terminate()
    assert node.wait_exit() == EXIT_OK


def expect_only_errors(node):
    def has_ended():
        try:
            reply = node.command("GET", "price")
            assert isinstance(reply, ErrorReply), reply
        except (ConnectionLost, OSError):
            pass
        return node.process.poll() is not None

    wait_until(has_ended, 60, "the node to end")
    assert node.wait_exit() == EXIT_CORRUPT


@pytest.mark.parametrize("with_stamps", [True, False])
def test_a_lone_node_gives_no_old_value(with_stamps):
    with Cluster(1, NO_SCRUB) as cluster:
        node = cluster.wait_for_leader()
        _, at, page = write_price_over_old_one(node)
        node.kill9()
        put_back(node, at, page)
        if not with_stamps:
            lose_stamps(node)
        node.start()
        expect_only_errors(node)


def test_a_sound_file_without_its_stamps_is_checked_and_served():
    with Cluster(1, NO_SCRUB) as cluster:
        node = cluster.wait_for_leader()
        price, _, _ = write_price_over_old_one(node)
        stop(node)
        lose_stamps(node)
        node.start()
        wait_until(lambda: cluster.wait_for_leader().command("GET", "price") == price, 30, "the price")
        assert "check-found-nothing" in node.last_log() and "stamps" in node.last_log()


@pytest.mark.parametrize("seed", [0, 4])
def test_a_cluster_repairs_old_pages(seed):
    try_one_fault(seed, keeps_old=True)


def test_going_back_to_the_last_release_and_forth_raises_no_alarm():
    released = earlier.released(earlier.LAST_RELEASE)

    def begin_with_release(cluster):
        cluster.nodes[0].binary = released

    with Cluster(1, {"scrub-pause": "100ms", "disk-reserve": "1MiB"}, configure=begin_with_release) as cluster:
        node = cluster.wait_for_leader()
        price, _, _ = write_price_over_old_one(node)
        for turn, binary in enumerate([kvd_binary(), released] * 3 + [kvd_binary()]):
            restart_with(cluster, node, binary)
            wait_until(lambda: node.status()["scrubs_total"] > 0, 30, "a pass of the scrub")
            assert node.command("GET", "price") == price
            price = b"turn-%d" % turn
            assert node.command("SET", "price", price) == "OK" and node.command("SAVE") == "OK"
            if turn in (2, 3):
                compacted = data_file(node).stat().st_ino
                assert node.command("RAFT", "COMPACT") == "OK"
                wait_until(lambda before=compacted: data_file(node).stat().st_ino != before, 30, "a new file")
        assert "check-begun" not in node.log_text() and "damage" not in node.log_text()
        _, at, page = write_price_over_old_one(node)
        put_back(node, at, page)
        expect_only_errors(node)
