"""containers.py: the client and the helpers of test-compose."""
import os
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "tests", "cluster", "harness"))
from resp import Connection, ConnectionLost, ErrorReply, ReplyTimeout  # noqa: E402


class Failed(Exception):
    pass


def run(*command, timeout=600, environment=None):
    return subprocess.run(command, capture_output=True, text=True, timeout=timeout, check=False, env=environment)


def say(text):
    print(text, flush=True)


def wait_for(what, seconds, question):
    deadline = time.monotonic() + seconds
    while True:
        answer = question()
        if answer:
            return answer
        if time.monotonic() > deadline:
            raise Failed(f"{what}: not within {seconds:.0f} s")
        time.sleep(0.05)


class Writer(threading.Thread):
    """One client on the host: numbered keys and a counter, following redirects and failovers, noting every outcome.
    A write of unknown outcome is never sent again."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.addresses = list(addresses)
        self.stopping = threading.Event()
        self.connection = None
        self.target = None
        self.turn = 0
        self.acknowledged = []  # (time, number), in order
        self.unknown = 0
        self.incremented = 0
        self.increments_unknown = 0
        self.seen = {}  # redirects, errors, lost connections

    def disconnect(self, target=None):
        if self.connection is not None:
            self.connection.close()
            self.connection = None
        self.target = target
        if target is None:
            self.turn += 1
            time.sleep(0.005)

    def try_write(self, words):
        """One attempt: the reply; None when it certainly did not happen, "unknown" when it may have."""
        sent = False
        try:
            if self.connection is None:
                target = self.target or self.addresses[self.turn % len(self.addresses)]
                self.connection = Connection(target, timeout=8.0, connect_timeout=1.0)
            sent = True
            reply = self.connection.command(*words)
        except (ConnectionLost, ReplyTimeout) as failure:
            self.note(type(failure).__name__)
            self.disconnect()
            return "unknown" if sent else None
        if not isinstance(reply, ErrorReply):
            return reply
        self.note(reply.code)
        if reply.code == "UNKNOWN":
            return "unknown"
        self.disconnect(reply.split(" ")[2] if reply.code == "MOVED" else None)
        return None

    def write(self, *words):
        """Tries until the outcome is known, or unknowable, or nobody wants to know."""
        while not self.stopping.is_set():
            reply = self.try_write(words)
            if reply is not None:
                return reply
        return None

    def note(self, text):
        self.seen[text] = self.seen.get(text, 0) + 1

    def run(self):
        number = 0
        while not self.stopping.is_set():
            number += 1
            reply = self.write("SET", f"key:{number}", f"value:{number}")
            if reply == "OK":
                self.acknowledged.append((time.monotonic(), number))
            self.unknown += reply == "unknown"
            reply = self.write("INCR", "counter")
            self.incremented += isinstance(reply, int)
            self.increments_unknown += reply == "unknown"

    def finish(self):
        self.stopping.set()
        self.join(timeout=20)

    def has_written_since(self, moment):
        return bool(self.acknowledged) and self.acknowledged[-1][0] > moment

    def longest_gap(self):
        """Seconds without an acknowledged write."""
        times = [when for when, _ in self.acknowledged]
        return max(after - earlier for earlier, after in zip(times, times[1:]))

    def find_missing(self, connection):
        """Numbers of acknowledged writes that are not there."""
        missing = []
        numbers = [number for _, number in self.acknowledged]
        for begin in range(0, len(numbers), 500):
            part = numbers[begin:begin + 500]
            values = connection.pipeline([("GET", f"key:{number}") for number in part])
            missing += [number for number, value in zip(part, values) if value != f"value:{number}".encode()]
        return missing
