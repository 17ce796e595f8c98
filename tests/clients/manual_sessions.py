"""manual_sessions.py: finds the sessions on a page of the manual, types them into kvcli, and compares the replies.

A session is a ```text block with lines that start with a prompt:

    > GET key              a command. The lines below it are its reply, as kvcli shows it on a terminal
    A> GET key             the same on connection A. Connections and data last to the end of the page
    A>                     no command: the lines below arrive on A, which has subscribed or is blocked
    # 2 seconds later      waits for so long
    # The leader is killed.

A command without lines below it blocks, and a bare prompt shows its reply later. A connection that has subscribed is closed at the
end of its block, as by Ctrl-C. Empty lines before a prompt mean nothing. A block that starts with a shell's prompt, `$ `, is no session.
The page's function libraries, which are ```lua blocks that start with #!lua, are loaded first.

A reply must equal the page's, with three exceptions:

- A stream ID that comes from the clock, or the reply to CLIENT ID, stands for one real ID throughout the page, also in later commands.
- A time left, in the reply to one of TIMES_LEFT, may differ by SLACK_S. Both must be above 0.
- The columns `idle` and `inactive` in the tables of XPENDING and XINFO may hold any number.
"""

import contextlib
import os
import re
import select
import subprocess
import time
from dataclasses import dataclass, field

import kvcli
from kvd_cluster import PATIENCE, Cluster

PROMPT = re.compile(r"([A-Z]?)>(?: (.*))?")
PAUSE = re.compile(r"# (\d+) seconds? later")
KILL = "# The leader is killed."
CLOCK_ID = re.compile(r"\b\d{13}-\d+\b")
CLIENT_ID = re.compile(r"\b\d{13,}\b(?!-)")
TIMES_LEFT = {"TTL": 1, "HTTL": 1, "PTTL": 1000, "HPTTL": 1000}  # units in a second
SLACK_S = 5 * PATIENCE
REPLY_S = 10 * PATIENCE

# kvcli answers this line itself and sends nothing, so the answer marks the end of a reply, also inside MULTI.
MARK, MARK_ANSWER = '"', re.compile(r"kvcli: line \d+: unbalanced quotes")


@dataclass
class Step:
    line_number: int
    text: str
    reply: list[str] = field(default_factory=list)


def sessions_of(page: str) -> list[list[Step]]:
    sessions = []
    for block in re.finditer(r"^( *)```text\n(.*?)^\1```$", page, re.DOTALL | re.MULTILINE):
        lines = [line.removeprefix(block[1]) for line in block[2].splitlines()]
        if not any(map(PROMPT.fullmatch, lines)) or lines[0].startswith("$ "):
            continue
        steps: list[Step] = []
        for number, line in enumerate(lines, page.count("\n", 0, block.start(2)) + 1):
            if PROMPT.fullmatch(line) or PAUSE.fullmatch(line) or line == KILL:
                steps.append(Step(number, line))
            else:
                assert steps and (PROMPT.fullmatch(steps[-1].text) or not line), f"line {number} is no command's reply"
                steps[-1].reply.append(line)
        for step in steps:
            while step.reply[-1:] == [""]:
                step.reply.pop()
        sessions.append(steps)
    return sessions


def code_of(page: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", page, re.DOTALL | re.MULTILINE)


def load_libraries(page: str, address: str) -> None:
    for code in code_of(page, "lua"):
        if code.startswith("#!lua"):
            result = kvcli.kvcli([address], "-x", "FUNCTION", "LOAD", "REPLACE", stdin=code)
            assert result.returncode == kvcli.OK, result.stderr


class Terminal:
    """A running kvcli."""

    def __init__(self, address: str) -> None:
        self.process = subprocess.Popen(kvcli.command([address], "--no-raw", "--timeout", "60s"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, bufsize=0, env=kvcli.environment())
        self.command = ""
        self.is_busy = False
        self.unread = b""

    @property
    def follows(self) -> bool:
        return re.match(r"[PS]?SUBSCRIBE |MONITOR$", self.command, re.IGNORECASE) is not None

    def type(self, command: str) -> None:
        assert self.process.stdin and not self.is_busy, f"{command}: the connection still waits in {self.command}"
        self.command, self.is_busy = command, True
        self.process.stdin.write(f"{command}\n{MARK}\n".encode())

    def read(self, seconds: float, lines_max: int | None = None) -> list[str]:
        """To the end of the reply, or until nothing has come for so many seconds."""
        assert self.process.stdout
        lines: list[str] = []
        while self.is_busy and len(lines) != lines_max:
            if b"\n" in self.unread:
                line, self.unread = self.unread.split(b"\n", 1)
                self.is_busy = not MARK_ANSWER.fullmatch(line.decode())
                lines += [line.decode().rstrip()] if self.is_busy else []
            elif select.select([self.process.stdout], [], [], seconds)[0] and (data := os.read(self.process.stdout.fileno(), 1 << 16)):
                self.unread += data
            else:
                break
        while not self.is_busy and lines[-1:] == [""]:
            lines.pop()
        return lines

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()


def without_idle_times(lines: list[str]) -> list[list[str]]:
    rows = [re.split(r"  +", line) for line in lines]
    varying = [column for column, name in enumerate(rows[0]) if name in ("idle", "inactive")] if rows else []
    return [["" if column in varying and cell.isdigit() else cell for column, cell in enumerate(row)] for row in rows]


def is_same_time_left(shown: str, real: str, units: int) -> bool:
    first, second = (re.fullmatch(r"(.*\(integer\) )([1-9]\d*)", line) for line in (shown, real))
    if not first or not second:
        return shown == real
    return first[1] == second[1] and abs(int(first[2]) - int(second[2])) <= SLACK_S * units


class Player:
    """Plays the sessions of one page."""

    def __init__(self, cluster: Cluster, address: str) -> None:
        self.cluster, self.address = cluster, address
        self.terminals: dict[str, Terminal] = {}
        self.real_ids: dict[str, str] = {}  # by the page's
        self.differences: list[str] = []

    def with_real_ids(self, text: str) -> str:
        return re.sub(f"{CLOCK_ID.pattern}|{CLIENT_ID.pattern}", lambda found: self.real_ids.get(found[0], found[0]), text)

    def is_same(self, command: str, shown: list[str], real: list[str]) -> bool:
        ids = CLIENT_ID if command.upper() == "CLIENT ID" else CLOCK_ID
        for shown_id, real_id in zip(ids.findall("\n".join(shown)), ids.findall("\n".join(real))):
            if real_id not in self.real_ids.values():
                self.real_ids.setdefault(shown_id, real_id)
        shown = [self.with_real_ids(line.rstrip()) for line in shown]
        name = command.partition(" ")[0].upper()
        if name in TIMES_LEFT:
            return len(shown) == len(real) and all(is_same_time_left(*pair, TIMES_LEFT[name]) for pair in zip(shown, real))
        if name in ("XPENDING", "XINFO"):
            return without_idle_times(shown) == without_idle_times(real)
        return shown == real

    def note(self, step: Step, real: list[str]) -> None:
        self.differences.append("\n".join([f"line {step.line_number}: {step.text}", "-- the page:", *step.reply, "-- kvcli:", *real]))

    def converse(self, step: Step, name: str, command: str | None) -> None:
        if name not in self.terminals:
            self.terminals[name] = Terminal(self.address)
        terminal = self.terminals[name]
        if command:
            terminal.type(self.with_real_ids(command))
        real = terminal.read(REPLY_S, len(step.reply) if terminal.follows else None) if step.reply else terminal.read(0.3)
        if not self.is_same(terminal.command, step.reply, real):
            self.note(step, real)

    def kill_leader(self) -> None:
        leader = self.cluster.wait_for_leader()
        leader.kill9()
        self.cluster.wait_for_leader()
        leader.start()
        self.cluster.wait_until_all_follow()

    def play(self, steps: list[Step]) -> None:
        for step in steps:
            if prompt := PROMPT.fullmatch(step.text):
                self.converse(step, prompt[1], prompt[2])
            elif pause := PAUSE.fullmatch(step.text):
                time.sleep(int(pause[1]))
            else:
                self.kill_leader()
        for name, terminal in list(self.terminals.items()):
            if terminal.is_busy:
                rest = terminal.read(0.1)
                if rest or not terminal.follows:
                    self.note(Step(steps[-1].line_number, f"the end of the block, for {name}> {terminal.command}"), rest or ["(no reply yet)"])
                self.terminals.pop(name).close()

    def close(self) -> None:
        for terminal in self.terminals.values():
            terminal.close()


def differences(page: str, cluster: Cluster, address: str) -> list[str]:
    """Between the replies on the page and the real ones."""
    load_libraries(page, address)
    with contextlib.closing(Player(cluster, address)) as player:
        for steps in sessions_of(page):
            player.play(steps)
        return player.differences
