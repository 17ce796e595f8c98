"""How much memory the nodes of a cluster take."""

import contextlib
import threading

from kvd_cluster import Failure


class MemoryWatch(threading.Thread):
    """The most that a node has taken, without the page cache."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.most, self.is_over = nodes, 0, threading.Event()

    def run(self):
        while not self.is_over.wait(0.01) and all(node.running for node in self.nodes):
            with contextlib.suppress(Failure, OSError):  # it has just ended
                now = max(node.anonymous_bytes() for node in self.nodes)  # take_mib() may run meanwhile
                self.most = max(self.most, now)

    def take_mib(self):
        most, self.most = self.most, 0
        return most >> 20
