"""data_damage.py: data whose damage a node finds, and the damage."""

import mmap
import os
import signal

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


def stored_part_of(number):
    """What is left of that value when it is compressed."""
    return b"value-%06d-" % number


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


def change_memory(node):
    """A bit flips in the digest of its data."""
    os.kill(node.process.pid, signal.SIGSTOP)
    digest = int(node.known_digest, 16).to_bytes(8, "little")
    places = []
    with open(f"/proc/{node.process.pid}/maps", encoding="utf-8") as maps, open(f"/proc/{node.process.pid}/mem", "r+b", 0) as memory:
        for line in maps:
            area, rights, *_, name = (line + " -").split(maxsplit=5)[:6]
            if not rights.startswith("rw") or name.startswith("/"):
                continue
            begin, end = (int(place, 16) for place in area.split("-"))
            memory.seek(begin)
            content = memory.read(end - begin)
            place = content.find(digest)
            while place >= 0:
                places.append(begin + place)
                place = content.find(digest, place + 1)
        for place in places:
            memory.seek(place)
            memory.write(bytes([digest[0] ^ 1]))
    os.kill(node.process.pid, signal.SIGCONT)
    assert places
