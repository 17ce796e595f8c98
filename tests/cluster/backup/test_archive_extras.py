"""An archive makes extra backups while its log grows fast, and removes them. The slow tests are in proofs/test_extra_backups.py."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from archive_damage import flip
from archives import Archive, extras, files, hasty, position, restore, span, write
from kvd_cluster import Cluster

LONG_DAYS, SHORT_DAYS = hasty(3600), hasty(1)


@pytest.mark.parametrize("mishap", ["none", "a log is gone", "a log is damaged", "the backup is damaged"])
def test_extra_backups_go_after_a_day_unless_a_moment_needs_them(tmp_path, mishap):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            states = archive.make_extra(cluster) + archive.make_extra(cluster)
            archive.stop()
        regular, first, second = files(directory, "backup")
        assert extras(directory) == [first, second]
        log = next(path for path in files(directory, "log") if span(path)[1] >= states[0][0])
        if mishap == "a log is gone":
            os.unlink(log)
        elif mishap != "none":
            flip(log if "log" in mishap else regular, -50)
        with Archive(cluster.nodes, directory, program=SHORT_DAYS) as archive:
            archive.wait_for(lambda: not os.path.exists(second), "the removal")
            assert ("a file before it is damaged" in archive.stop()) == ("damaged" in mishap)
    assert os.path.exists(regular) and os.path.exists(first) == (mishap != "none")
    assert len(list(directory.glob("*.extra"))) == (mishap == "a log is gone")
    for state in states[mishap != "none":]:
        assert position(restore(directory, tmp_path / str(state[0]), "--before", state[0] + 1)) == state


def test_a_kill_after_an_extra_backup_leaves_no_gap(tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path, "--interval", "1h", program=LONG_DAYS) as archive:
            archive.wait_for_entry(1)  # the first backup has ended
            index = archive.make_extra(cluster)[1][0]
            assert span(files(tmp_path, "log")[-1])[1] >= index
        with Archive(cluster.nodes, tmp_path, program=LONG_DAYS) as archive:
            archive.wait_for_entry(write(cluster, "INCR", "count")[0])
            assert "no moment between" not in archive.stop()


def test_the_log_counts_across_a_restart_but_not_with_backup_every(tmp_path):
    with Cluster(1) as cluster:
        with Archive(cluster.nodes, tmp_path, "--backup-every", "1h", program=LONG_DAYS) as archive:
            archive.wait_for_backups()
            archive.wait_for_entry(write(cluster, "SET", "k", bytes(40000))[0])
            time.sleep(1.5)
            archive.stop()
        assert len(files(tmp_path, "backup")) == 1
        with Archive(cluster.nodes, tmp_path, program=LONG_DAYS) as archive:
            archive.wait_for_backups(2)
            archive.stop()
    assert len(extras(tmp_path)) == 1


def test_a_restore_goes_on_if_its_extra_backup_is_removed_while_it_plans(tmp_path):
    directory = tmp_path / "archive"
    with Cluster(1) as cluster, Archive(cluster.nodes, directory, program=LONG_DAYS) as archive:
        archive.wait_for_backups()
        archive.make_extra(cluster)
        wanted = archive.make_extra(cluster)[0]
        archive.stop()
    pause = directory / "download-note"  # which a restore reads after it has listed the backups
    os.mkfifo(pause)
    with ThreadPoolExecutor() as pool:
        result = pool.submit(restore, directory, tmp_path / "data", "--before", wanted[0] + 1)
        with open(pause, "w") as note:
            note.write(f"kvd-download {2 ** 64 - 1} 0 0 0\n")
            os.unlink(extras(directory)[0])
            pause.unlink()
        assert position(result.result()) == wanted and "is not restored" not in result.result().stderr
