"""blocked_clients.py: waits until clients are blocked."""

import time

from resp import Connection


def plain(node):
    return "127.0.0.1:%d" % node.plain_port


def await_blocked(node, count):
    with Connection(plain(node), 10) as connection:
        for _ in range(1000):
            if b"blocked_clients:%d\r\n" % count in connection.command("INFO", "clients"):
                return
            time.sleep(0.01)
    raise AssertionError("not %d clients wait" % count)
