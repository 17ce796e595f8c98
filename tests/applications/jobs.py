"""jobs.py: what applications use a server for, and what must hold. Several programs share one job."""

import threading
import time


class Exclusion:
    """A lock: two that are inside at a time are an error."""

    def __init__(self):
        self.mutex = threading.Lock()
        self.entries = 0

    def pass_through(self, name):
        assert self.mutex.acquire(blocking=False), "%s has the lock, and another one is inside" % name
        self.entries += 1
        time.sleep(0.002)
        self.mutex.release()

    def step(self, program, _):
        if program.ask("lock") == "1":
            self.pass_through(program.name)
            program.ask("unlock")

    def check(self, programs):
        assert self.entries == sum(program.acknowledged["unlock"] + program.failed["unlock"] for program in programs)
        return "%d times inside" % self.entries


class Limit:
    """So many requests a second are allowed, and as many at once."""

    PER_SECOND = 20

    def __init__(self):
        self.allowed = []  # when

    def step(self, program, _):
        if program.ask("allow") == "1":
            self.allowed.append(time.monotonic())

    def check(self, _):
        seconds = max(self.allowed) - min(self.allowed)
        most = self.PER_SECOND * (seconds + 2)
        assert most / 4 < len(self.allowed) <= most, (len(self.allowed), seconds)
        return "%d requests allowed in %.1f s" % (len(self.allowed), seconds)


class Session:
    """It counts visits. None is forgotten, and none has the number of another."""

    def __init__(self):
        self.numbers = []

    def step(self, program, _):
        number = program.ask("visit")
        if number:
            self.numbers.append(int(number))

    def check(self, programs):
        failed = sum(program.failed["visit"] for program in programs)
        assert len(set(self.numbers)) == len(self.numbers) <= max(self.numbers) <= len(self.numbers) + failed
        return "%d visits counted" % max(self.numbers)


class Writes:
    """Of one client, which may repeat a command whose connection broke."""

    def __init__(self):
        self.sets = []  # that were acknowledged

    def step(self, program, number):
        program.ask("incr", program.name + ":count")
        if program.ask("set", "%s:set:%d" % (program.name, number), number):
            self.sets.append(number)

    def check(self, program, connection, repeated):
        """repeated: how often that may have happened."""
        lost = [number for number in self.sets if connection.command("GET", "%s:set:%d" % (program.name, number)) != b"%d" % number]
        count = int(connection.command("GET", program.name + ":count"))
        acknowledged, failed = program.acknowledged["incr"], program.failed["incr"]
        assert self.sets and not lost
        assert acknowledged <= count <= acknowledged + failed + repeated
