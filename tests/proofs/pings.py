"""How long the nodes of a cluster let a PING wait, or other commands. Each has a process of its own, so the test's work delays no PING."""

import itertools
import multiprocessing
import time

from resp import Connection, ErrorReply


def _ping_until_told(address, commands, is_over, longest_ms):
    with Connection(address, 120) as connection:
        commands = itertools.cycle(commands)
        while not is_over.wait(0.005):
            begun = time.monotonic()
            reply = connection.command(*next(commands))
            assert not isinstance(reply, ErrorReply), reply
            with longest_ms.get_lock():
                longest_ms.value = max(longest_ms.value, (time.monotonic() - begun) * 1000)


class Pings:
    def __init__(self, nodes, commands=(("PING",),), address_of=lambda node: node.address):
        self.is_over = multiprocessing.Event()
        self.longest = [multiprocessing.Value("d") for _ in nodes]
        self.processes = [multiprocessing.Process(target=_ping_until_told, args=(address_of(node), commands, self.is_over, ms), daemon=True)
                          for node, ms in zip(nodes, self.longest)]
        self.longest_ms = 0  # of all that take_ms() has returned
        for process in self.processes:
            process.start()

    def take_ms(self):
        """The longest wait at each node since the last call."""
        taken = []
        for ms in self.longest:
            with ms.get_lock():
                taken.append(int(ms.value))
                ms.value = 0
        self.longest_ms = max(self.longest_ms, *taken)
        return taken

    def end(self):
        self.is_over.set()
        for process in self.processes:
            process.join()
            assert process.exitcode == 0
        self.take_ms()
