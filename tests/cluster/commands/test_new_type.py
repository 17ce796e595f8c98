"""A type takes one file (harness/note_type.c) and one row. build/kvd-notes and build/kvcli-notes have nothing else of it."""

import string
import struct
import subprocess

from kvcli import command, environment
from kvd_cluster import Cluster
from upgrades import end_cleanly, pretender


def fields(text):
    letters = string.ascii_uppercase + string.ascii_lowercase + string.digits + "-_"
    number = sum(letters.index(letter) << 58 - 6 * at for at, letter in enumerate("test-note"))
    length = bytes([len(text)]) if len(text) < 64 else struct.pack(">BI", 0x80, len(text))
    return struct.pack(">BBQB", 7, 0x81, number, 5) + length + text + b"\0"


def sealed(value):
    value, checksum = value + b"\x09\0", 0
    for byte in value:
        checksum ^= byte
        for _ in range(8):
            checksum = checksum >> 1 ^ (checksum & 1) * 0x95ac9329ac4bc9b5
    return value + struct.pack("<Q", checksum)


def test_a_new_type_is_copied_dumped_restarted_exported_and_imported(tmp_path):
    notes = {"short": fields(b"hello"), "long": fields(bytes(range(256)) * 80)}

    def run(*arguments):
        subprocess.run([pretender("kvcli-notes"), *command([node], *arguments)[1:]], env=environment(), timeout=60, check=True)

    def check():
        for name, value in notes.items():
            assert node.command("TYPE", name) == "test-note" and node.command("DUMP", name)[:-10] == value
            assert node.command("TTL", name) > 0 and node.command("MEMORY", "USAGE", name) > len(value)
            assert node.command("GET", name).code == "WRONGTYPE"

    with Cluster(1, start=False) as cluster:
        node = cluster.node(1)
        node.binary = pretender("kvd-notes")
        cluster.start()
        cluster.wait_for_leader()
        for name, value in notes.items():
            assert node.command("RESTORE", "first", 10 ** 7, sealed(value)) == "OK"
            assert node.command("COPY", "first", name) == node.command("DEL", "first") == 1
        check()
        end_cleanly(node)
        node.start()
        cluster.wait_for_leader()
        check()
        run("export", tmp_path / "notes.rdb")
        assert node.command("FLUSHALL") == "OK"
        run("import", tmp_path / "notes.rdb")
        check()
