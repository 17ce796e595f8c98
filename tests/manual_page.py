"""manual_page.py: runs the commands of a page of the manual as they stand there, and compares what they print."""
import contextlib
import os
import pty
import re
import select
import shlex
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

SECONDS_MAX = 120
END = b"\x1e"  # in front of the exit code of a command
TYPED = re.compile(r"[A-Z]+( |$)")  # a line of a session that begins with a word in capitals
LEFT_OUT = "..."  # in a telnet session: lines that the page does not show
LOG_LINE = re.compile(r"^ *\d+\.\d{3} s  (.*)", re.MULTILINE)  # of kvd dev


def _goes_on(command: str) -> bool:
    """It has more lines."""
    check = subprocess.run(["bash", "-n"], input=command, capture_output=True, text=True, check=False)
    return command.endswith("\\") or bool(check.stderr)


def steps(page: Path) -> Iterator[tuple[str, list[str]]]:
    """Each command, and the lines below it in its block: what it prints."""
    for block in re.findall(r"(?:^(?: {4}.*)?\n)+", page.read_text(encoding="utf-8"), re.MULTILINE):
        lines = [line[4:] for line in block.splitlines()]
        starts = [i for i, line in enumerate(lines) if line.startswith("$ ")]
        for start, end in zip(starts, [*starts[1:], len(lines)]):
            command, below = lines[start][2:], lines[start + 1:end]
            while below and _goes_on(command):
                command += "\n" + below.pop(0)
            yield command, [line for line in below if line]


def plain(text: str) -> str:
    """Without what differs from run to run. Addresses and values in quotes stay."""
    text = re.sub(r"\b(\d+[dhm])?\d+[hms]\b", "time", text)
    text = re.sub(r'(127\.0\.0\.1:\d+|"\d+")|\d+', lambda match: match[1] or "0", text)
    return " ".join(re.sub(r"LEADER|follower", "role", text).split())


def converse(command: str, lines: list[str], directory: str, environment: dict[str, str] | None = None) -> str:
    """Runs it on a terminal. Lines that begin with a word in capitals are typed, and the others must appear. Returns what went wrong."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen(shlex.split(command), cwd=directory, env=environment, stdin=theirs, stdout=theirs, stderr=theirs)
    os.close(theirs)
    printed = bytearray()
    is_telnet = "telnet" in command.split()

    def read() -> bool:
        size = len(printed)
        with contextlib.suppress(OSError):  # it has ended
            if select.select([ours], [], [], SECONDS_MAX)[0]:
                printed.extend(os.read(ours, 65536))
        return len(printed) > size

    try:
        for line in ["Escape character", *lines] if is_telnet else lines:
            if TYPED.match(line):
                os.write(ours, line.encode() + b"\n")
                continue
            while line.encode() not in printed:
                if not read():
                    return f"no {line} in: {printed.decode(errors='replace')}"
            del printed[:printed.index(line.encode()) + len(line)]
        while read():
            pass
        code = process.wait(SECONDS_MAX)  # telnet may end with 1 when the server closes the connection
        return "" if code == 0 or is_telnet else f"exit code {code}: {printed.decode(errors='replace')}"
    finally:
        process.kill()
        process.wait()
        os.close(ours)


def telnet(command: str, lines: list[str]) -> str:
    """As converse(), but the server must send exactly the lines that are not typed, and then close. Returns what went wrong.

    A session may begin with a request in the form of an array, which is typed too. Commands that follow each other are sent at once.
    """
    array_lines = 1 + 2 * int(lines[0][1:]) if lines[0].startswith("*") else 0
    with subprocess.Popen(["timeout", str(SECONDS_MAX), *shlex.split(command)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True) as process:
        assert process.stdin and process.stdout
        try:
            received = (line.removesuffix("\n") for line in process.stdout)
            if not any(line.startswith("Escape character") for line in received):
                return "telnet has not connected"
            may_skip = False
            for number, line in enumerate(lines):
                if number < array_lines or TYPED.match(line):
                    process.stdin.write(line + "\n")
                elif line == LEFT_OUT:
                    may_skip = True
                else:
                    process.stdin.flush()
                    found = next((one for one in received if one == line or not may_skip), None)
                    if found != line:
                        return f"line {number + 1} of the session is {line!r}, but the server sent {found!r}"
                    may_skip = False
            process.stdin.flush()
            rest = list(received)
            return f"the server also sent {rest}" if rest else ""
        finally:
            process.terminate()


def log_lines(text: str) -> list[str]:
    """The lines of kvd dev in a page or a log, without what differs from run to run: numbers, units of time, why a connection broke."""
    return [plain(re.sub(r'[\d.]+ m?s\b|reason=".*"', "", line)) for line in LOG_LINE.findall(text)]


class Shell:
    """One bash for all commands, on a terminal: programs print for people there."""

    def __init__(self, directory: str) -> None:
        self.ours, theirs = pty.openpty()
        self.script = tempfile.NamedTemporaryFile("w", dir=directory, prefix=".command-")
        loop = "while read -r; do . %s < /dev/null; printf '\\036%%d\\n' $?; done" % self.script.name
        self.bash = subprocess.Popen(["bash", "-c", loop], cwd=directory, stdin=subprocess.PIPE, stdout=theirs, stderr=theirs)
        os.close(theirs)

    def run(self, command: str) -> tuple[int, str]:
        """The exit code, and what was printed."""
        self.script.seek(0)
        self.script.truncate()
        self.script.write(command + "\n")
        self.script.flush()
        assert self.bash.stdin
        os.write(self.bash.stdin.fileno(), b"\n")
        printed = b""
        deadline = time.monotonic() + SECONDS_MAX
        while not re.search(END + rb"\d+\r\n$", printed):
            if not select.select([self.ours], [], [], max(0.0, deadline - time.monotonic()))[0]:
                raise TimeoutError("after %d s: %s\n%s" % (SECONDS_MAX, command, printed.decode(errors="replace")))
            printed += os.read(self.ours, 65536)
        text, _, code = printed.decode(errors="replace").replace("\r\n", "\n").rpartition(END.decode())
        return int(code), text

    def holds(self, command: str, expected: list[str], show: bool) -> bool:
        """Runs it, and says whether it printed what the page shows. If that is nothing, it only has to succeed. One that only
        looks is repeated until it is so: nodes may need a moment."""
        wanted = plain("\n".join(expected))
        deadline = time.monotonic() + SECONDS_MAX
        while True:
            code, printed = self.run(command)
            good = plain(printed) == wanted if expected else code == 0
            if good or not command.endswith(" status") or time.monotonic() > deadline:
                break
            time.sleep(0.2)
        report(command, printed, expected, good, show)
        return good


def report(command: str, printed: str, expected: list[str], good: bool, show: bool) -> None:
    print(f"  {'ok    ' if good else 'FAILED'} {command}", flush=True)
    if show or not good:
        print(printed)
    if not good:
        print("the page shows:\n" + "\n".join(expected))
