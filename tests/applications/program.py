"""program.py: a client or an application in a process of its own, and the thread that tells it what to do.

The process gets a line for each operation, and answers with a line: `ok ANSWER`, or `error TEXT`.
"""

import collections
import contextlib
import subprocess
import threading
import time


class Program:
    def __init__(self, name, command, address, options=(), environment=None):
        self.name = name
        self.address = address  # of the balancer
        self.spawn = lambda: subprocess.Popen([*command, "127.0.0.1", str(address.port), *options],
                                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1, env=environment)
        self.process = self.spawn()
        self.acknowledged = collections.Counter()  # by the first word of the operation
        self.failed = collections.Counter()
        self.errors = []
        self.longest = 0.0   # that it took for an answer
        self.longest_pause = 0.0  # between two operations that were acknowledged
        self.acknowledged_at = None
        self.asked = None    # the last operation
        self.steps = 0       # that have begun
        self.failure = None  # why it works no more
        self.end = threading.Event()
        self.thread = None

    def ask(self, *words):
        """The answer, or None after an error."""
        begin = time.monotonic()
        self.asked = words
        self.process.stdin.write(" ".join(map(str, words)) + "\n")
        outcome, _, text = self.process.stdout.readline().rstrip("\n").partition(" ")
        if self.steps > 1:  # else it has only just started
            self.longest = max(self.longest, time.monotonic() - begin)
        if outcome == "ok":
            self.acknowledged[words[0]] += 1
            now = time.monotonic()
            self.longest_pause, self.acknowledged_at = max(self.longest_pause, now - (self.acknowledged_at or now)), now
            return text
        assert outcome == "error", "%s ended, or said: %s %s" % (self.name, outcome, text)
        self.failed[words[0]] += 1
        self.errors.append(text)
        return None

    def start(self, step):
        """Calls step(program, number) again and again, until stop()."""

        def work():
            try:
                while not self.end.is_set():
                    self.steps += 1
                    step(self, self.steps)
                    time.sleep(0.005)
            except Exception as error:  # noqa: B902 - kept for the test of this program
                self.failure = error

        self.thread = threading.Thread(target=work, daemon=True)
        self.thread.start()

    def stop(self):
        self.end.set()
        self.thread.join(30)
        if self.thread.is_alive():
            self.failure = self.failure or AssertionError("%s waits for ever" % self.name)
            self.process.kill()
            self.thread.join()
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.wait(30)
        self.process.stdout.close()

    def close(self):
        """For one that was only asked, and not started. It ends with its input."""
        with contextlib.suppress(BrokenPipeError, subprocess.TimeoutExpired):
            self.process.communicate(timeout=20)
        self.process.kill()
        self.process.wait()

    def start_again_if_ended(self):
        """As a service manager does."""
        if self.process.poll() is not None:
            self.close()
            self.process = self.spawn()

    def check(self):
        """It has worked to the end. Each connection that broke may have cost one error; others are only -UNKNOWN."""
        if self.failure:
            raise self.failure
        others = [error for error in self.errors if "UNKNOWN" not in error]
        assert len(others) <= self.address.broken, (self.address.broken, others)

    def __str__(self):
        return "%s: %d operations acknowledged, %d errors, %d connections broke, longest wait %.2f s" % (
            self.name, sum(self.acknowledged.values()), len(self.errors), self.address.broken, self.longest)
