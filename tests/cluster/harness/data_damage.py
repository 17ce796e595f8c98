"""data_damage.py: data whose damage a node finds, and the damage."""

import mmap
import os

from kvd_cluster import STEADY, wait_until

SETTINGS = {
    **STEADY,
    "checkpoint-idle": "200ms",
    "scrub-rate": "64MiB",
    "scrub-pause": "200ms",
}
KEYS = 200


def value_of(number):
    return "value-%06d-" % number * 60


def fill(cluster):
    leader = cluster.wait_for_leader()
    with leader.connect() as connection:
        for number in range(KEYS):
            assert connection.command("SET", "key:%d" % number, value_of(number)) == "OK"
    wait_until(lambda: all(node.status()["map_durable_index"] >= KEYS for node in cluster.nodes), 60, "checkpoints")


def flip(node, folder, text, name="data.mdb"):
    """Flips a bit in the middle of every place where the file has this text; also in a file that is in use, for what
    LMDB has mapped is the same page cache."""
    with open(os.path.join(node.directory, folder, name), "r+b") as file:
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
            places = []
            at = content.find(text)
            while at >= 0:
                places.append(at)
                at = content.find(text, at + 1)
        assert places, "nowhere in the file"
        for place in places:
            file.seek(place + len(text) // 2)
            byte = file.read(1)
            file.seek(place + len(text) // 2)
            file.write(bytes([byte[0] ^ 1]))
