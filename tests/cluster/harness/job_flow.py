"""job_flow.py: workers that take jobs with blocking pops."""

import itertools
import threading
import time

from kvd_cluster import wait_until
from resp import Connection, ConnectionLost


class Jobs:
    """A pusher and three workers at each node. They connect again when their node has restarted."""

    def __init__(self, cluster):
        self.numbers, self.pushed, self.got = itertools.count(), set(), []
        self.pushes_end, self.pops_end = threading.Event(), threading.Event()
        self.pushers = [self.start(node, self.push, self.pushes_end) for node in cluster.nodes]
        self.workers = [self.start(node, self.pop, self.pops_end) for node in cluster.nodes for _ in range(3)]

    @staticmethod
    def start(node, step, end):
        def run():
            while not end.is_set():
                try:
                    with Connection("127.0.0.1:%d" % node.plain_port, 30) as connection:
                        while not end.is_set():
                            step(connection)
                except (OSError, ConnectionLost):
                    time.sleep(0.02)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def push(self, connection):
        number = next(self.numbers)
        if isinstance(connection.command("RPUSH", "jobs", number), int):
            self.pushed.add(number)
        time.sleep(0.003)

    def pop(self, connection):
        reply = connection.command("BLPOP", "jobs", 0.5)
        if isinstance(reply, list):
            self.got.append(int(reply[1]))

    def go_on(self):
        count = len(self.got)
        wait_until(lambda: len(self.got) > count + 100, 40, "more jobs")

    def check(self):
        self.go_on()
        self.pushes_end.set()
        for pusher in self.pushers:
            pusher.join()
        wait_until(lambda: self.pushed <= set(self.got), 20, "all jobs have arrived")
        assert len(self.got) == len(set(self.got))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.pushes_end.set()
        self.pops_end.set()
        for thread in self.pushers + self.workers:
            thread.join()
