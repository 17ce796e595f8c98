"""restore_history.py: draws a history from a seed, plays it with the real programs, and checks them after each step.

A seed decides the steps. It does not decide how processes interleave, so a fault may need a few runs to show again.
"""

import contextlib
import math
import os
import random
import re
import shutil
import signal
import time
from collections.abc import Callable
from pathlib import Path

import restore_rule as rule
from archives import copy_data, extras, hasty, position, restore
from kvd_cluster import Failure, wait_until
from object_store import BUCKET, Store
from restore_checks import Checks, demand
from restore_rule import YEAR, Outcomes, Write
from restore_stage import Bucket, Machine, Run, kill

MARGIN = 0.01  # seconds between a moment and the writes around it
DAY = 3  # seconds, for an archive with extra backups


def seeds(*usual: int) -> list[int]:
    """KVD_TEST_SEED names another, or is `new`."""
    wanted = os.environ.get("KVD_TEST_SEED")
    return list(usual) if not wanted else [random.SystemRandom().randrange(1 << 32) if wanted == "new" else int(wanted)]


class History(Checks):
    def __init__(self, store: Store, directory: Path, seed: int, ways: list[str], has_extras: bool) -> None:
        super().__init__(store, directory, seed, ways, has_extras)
        # Each seed leaves out some mishaps, so that the others meet more often, and are no excuse for each other.
        self.mishaps = [step for step in (self.restart, self.set_clock, self.clone, self.restore_cluster, self.fill_disk, self.lock)
                        if self.draw.random() < 0.6]

    def note_moment(self) -> None:
        time.sleep(MARGIN)
        self.moments.append(round(time.time(), 3))
        time.sleep(MARGIN)

    # ---- what happens to a machine ----

    def add_machine(self) -> Machine:
        name = "ABC"[len(self.machines)]
        self.machines.append(self.enter_context(Machine(name, self.directory / name, self.set_clock in self.mishaps)))
        self.past.timelines.append(self.machines[-1].timeline)
        return self.machines[-1]

    def write(self, machine: Machine, parent: Write | None = None, filler: tuple[object, ...] = ()) -> None:
        number, now = len(self.files.writes) + 1, time.time()
        reply = machine.node.command("MSET", *filler, "last", f"<write {number}>", number % 5, self.draw.randbytes(self.draw.choice([10, 10000])))
        assert reply in ("OK", b"OK"), reply
        status = machine.node.status()
        parent = parent or (machine.timeline[-1] if machine.timeline else None)
        self.files.writes[number] = Write(number, parent, status["digest"], status["cluster_id"], status["applied_index"], now,
                                          now + machine.node_clock.offset)
        machine.timeline.append(self.files.writes[number])
        self.note_moment()
        self.say(f"{machine}: write {number}, entry {status['applied_index']}; then it is {self.moments[-1]:.3f}")

    def write_much(self, machine: Machine) -> None:
        """More log than a backup has, until an extra backup comes. Mostly it then waits for that to go. A mishap may prevent both."""
        def within(seconds: float, condition: Callable[[], object]) -> bool:
            with contextlib.suppress(Failure):
                wait_until(condition, seconds, "an extra backup", interval=0.05)
            self.check_files()
            return bool(condition())

        def made() -> set[str]:
            return {Path(path).name for path in extras(machine.place("archive"))} - known

        known, waits = set(self.extras), self.draw.random() < 0.6
        for _ in range(1 if machine.is_full else 3):
            self.write(machine, filler=("filler", bytes(70000), "filler", ""))
            if within(1.5, made):
                name = min(made(), default="nothing")
                is_sent = within(DAY, lambda: self.bucket.store.keys(name))
                has_gone = waits and within(3 * DAY, lambda: name not in made() and not self.bucket.store.keys(name))
                self.say(f"{machine}: the extra {name} is made{', uploaded' * is_sent}{', removed' * has_gone}")
                return

    def stop_node(self, machine: Machine) -> None:
        if self.draw.random() < 0.5:
            machine.node.kill9()
        else:
            machine.node.terminate()
            machine.node.wait_exit()

    def restart(self, machine: Machine) -> None:
        self.say(f"{machine}: the node restarts")
        self.stop_node(machine)
        machine.start_node()

    def set_clock(self, machine: Machine) -> None:
        """Wrong, or right again."""
        offset = 0 if machine.node_clock.offset or machine.tool_clock.offset else self.draw.choice([YEAR, YEAR, -YEAR])
        node, tools = self.draw.choice([(offset, offset), (offset, offset), (offset, 0), (0, offset)])
        self.say(f"{machine}: the node's clock is {node // YEAR:+} years off, that of the tools {tools // YEAR:+}")
        machine.node_clock.set(node)
        machine.tool_clock.set(tools)
        self.past.wrong_clock_until = math.inf if any(m.node_clock.offset or m.tool_clock.offset for m in self.machines) else time.time() + 1

    def clone(self, machine: Machine) -> None:
        if len(self.machines) == 3:
            return
        clone = self.add_machine()
        self.say(f"{machine}: is cloned to {clone}")
        self.stop_node(machine)
        copy_data(machine.node.directory, clone.node.directory)
        for way in self.ways:
            copy_data(machine.place(way), clone.place(way))
        clone.timeline += machine.timeline
        for one in machine, clone:
            one.start_node()
            self.write(one)

    def restore_cluster(self, machine: Machine) -> None:
        """To one of its earlier backups."""
        backups = sorted((file for file in self.files.known.values() if not file.first and file.writes[0] in machine.timeline),
                         key=lambda file: file.time)
        share = self.draw.random()
        if backups:
            backup = backups[int(share * share * len(backups))]
            self.say(f"{machine}: the cluster is restored to write {backup.writes[0].number}")
            machine.node.kill9()
            shutil.rmtree(machine.node.directory)
            (self.directory / "old.kvd").write_bytes(backup.content)
            position(restore(self.directory / "old.kvd", machine.node.directory))
            machine.start_node()
            self.write(machine, backup.writes[0])

    def fill_disk(self, machine: Machine) -> None:
        """Or frees it."""
        machine.is_full = not machine.is_full
        self.say(f"{machine}: the disk is {'full' if machine.is_full else 'free again'}")
        if machine.is_full:
            machine.was_full = machine.was_ever_full = True
            machine.disk.take(self.draw.choice([0, 0, 8192, 40960]))
        else:
            machine.disk.give_back()

    def lock(self, _: Machine) -> None:
        """Or unlocks."""
        self.bucket.store.locked = not self.bucket.store.locked
        self.say(f"the store is {'locked' if self.bucket.store.locked else 'unlocked'}")

    # ---- backing up ----

    def judge(self, machine: Machine, run: Run, *more_causes: str) -> bool:
        """Whether it has succeeded. If not, it must have a cause."""
        if run.code() != 0 and not (self.bucket.has_struck and run.code() == -signal.SIGKILL):
            causes = [*more_causes, *[rule.STORE] * self.bucket.has_struck, *[rule.DISK] * machine.is_full]
            demand(any(re.search(cause, run.said()) for cause in causes), f"{machine} fails with {run.code()}, and names no true cause", run.said())
        return run.code() == 0

    def back_up_nightly(self, machines: list[Machine], way: str, trouble: str, may_skip: bool) -> None:
        """They upload at the same time."""
        self.bucket.has_struck = False
        skipped = self.draw.choice(["", "", "", "", "backup", "upload"]) if way == "manual" and may_skip else ""
        last = ["--last", str(self.kept)] if self.draw.random() < 0.6 else []
        for machine in machines:
            if way == "script":
                name = time.strftime("kvd-%Y-%m-%dT%H%M%SZ.kvd", time.gmtime(machine.tool_clock.now()))
                if (machine.place(way) / name).exists():
                    time.sleep(1.02 - time.time() % 1)  # its names have seconds
            elif skipped != "backup":
                self.say(f"{machine}: kvcli backup")
                self.judge(machine, machine.kvcli("backup", machine.place(way) / f"{self.draw.randrange(1 << 32):x}.kvd"))
        self.check_files()
        machines = [machine for machine in machines if way == "script" or (skipped != "upload" and any(machine.place(way).glob("*.kvd")))]
        with self.bucket.troubled(trouble, self.draw) as described:
            what = "kvd-backup make" if way == "script" else " ".join(["kvcli upload", *last])
            self.steps += [f"{machine}: {what}{described}" for machine in machines]
            runs = [machine.script("make", self.kept) if way == "script" else machine.kvcli("upload", machine.place(way), BUCKET, *last)
                    for machine in machines]
            self.bucket.victims = [run.process for run in runs]
            for run in runs:
                run.code()
        for machine, run in zip(machines, runs):
            self.judge_upload(machine, way, run)

    def judge_upload(self, machine: Machine, way: str, run: Run) -> None:
        place = self.files.in_directory(machine.place(way))
        backups = place.backups()
        is_current = backups and backups[-1].cluster == machine.timeline[-1].cluster
        if not self.judge(machine, run, *[rule.NO_ORDER] * (not is_current and len({backup.cluster for backup in backups}) > 1)):
            if machine.is_full and machine.folder(way) and is_current and not self.bucket.has_struck:
                demand(backups[-1] in self.bucket.has_had(), f"a full disk keeps {machine} from uploading", run.said(), place)
            return
        folder = self.find_folder(machine, way, machine.timeline[-1] if way == "script" else backups[-1].writes[0], run)
        if is_current:
            self.known_newest[folder] = backups[-1]
        if way == "script":
            demand(len(backups) <= self.kept, f"{machine} keeps too many backups", place)
        else:  # as an operator's own script would
            self.check_files()
            for name, file in place.files.items():
                if file in backups[:-1] and file in self.bucket.has_had():
                    (machine.place(way) / name).unlink()

    def start_archive(self, machine: Machine, options: list[str]) -> Run:
        machine.was_full = machine.is_full
        words = "archive", machine.place("archive"), "--bucket", BUCKET, *options
        return machine.kvcli(*words, program=hasty(DAY)) if self.has_extras else machine.kvcli(*words)

    def keep_archives(self, machines: list[Machine], trouble: str, events_count: int) -> None:
        """They run at the same time, while things happen, and are then stopped or killed."""
        options = ["--interval", "100ms", "--keep", self.keep, "--backup-every", self.draw.choice(["1s", "1s", "1h"])]
        events = [self.write] * 4 + [step for step in self.mishaps if step not in (self.clone, self.lock)]
        makes_extras = self.has_extras and self.draw.random() < 0.9
        options = options[:-2] if makes_extras else options
        with self.bucket.troubled(trouble, self.draw) as described:
            self.steps += [f"{machine}: kvcli archive {' '.join(options)}{described}" for machine in machines]
            runs = [self.start_archive(machine, options) for machine in machines]
            self.bucket.victims = [run.process for run in runs]
            for _ in range(events_count):
                time.sleep(self.draw.choice([0.05, 0.3, 0.7]))
                self.draw.choice(events)(self.draw.choice(machines))
                self.check_files()
                if makes_extras and self.draw.random() < 0.6:
                    self.write_much(self.draw.choice(machines))
            for machine, run in zip(machines, runs):
                if trouble in Bucket.LASTING or (events_count > 0 and self.draw.random() < 0.2):
                    self.say(f"{machine}: the archive is killed")
                    self.has_archive_ended(machine, run)
                    kill(run.process)
                    run.code()
                else:
                    self.stop_archive(machine, run, options)
                self.check_moments(machine)

    def has_uploaded_what_waits(self, machine: Machine) -> bool:
        return set(self.files.in_directory(machine.place("archive")).files.values()) <= self.bucket.has_had()

    def has_archive_ended(self, machine: Machine, run: Run) -> bool:
        """By itself it may end only if its disk is full, and uploads cannot help."""
        if run.process.poll() not in (None, -signal.SIGKILL):
            demand(machine.was_full and re.search(rule.DISK, run.said().splitlines()[-1]) and self.has_uploaded_what_waits(machine),
                   f"the archive of {machine} has ended by itself", run.said())
        return run.process.returncode is not None

    def stop_archive(self, machine: Machine, run: Run, options: list[str]) -> None:
        """It must first catch up, whatever has happened."""
        def wait_for(condition: Callable[[], bool], what: str) -> None:
            try:
                wait_until(condition, 60, what, interval=0.1)
            except Failure:
                demand(False, f"the archive of {machine} does not {what}", run.said(), self.files.in_directory(machine.place("archive")))

        def has_caught_up() -> bool:
            nonlocal run
            if self.has_archive_ended(machine, run):
                run = self.start_archive(machine, options)  # as systemd does
            return self.newest_in_folder(machine.folder("archive")) is machine.timeline[-1]

        if machine.is_full:
            wait_for(lambda: self.has_archive_ended(machine, run) or self.has_uploaded_what_waits(machine), "upload with a full disk")
            self.fill_disk(machine)
        self.write(machine)
        wait_for(has_caught_up, "catch up")
        self.write(machine)
        self.say(f"{machine}: the archive is stopped")
        run.process.terminate()
        demand(run.code() == 0, f"the archive of {machine} stops with {run.code()}", run.said())
        self.known_until[self.find_folder(machine, "archive", machine.timeline[-1], run)] = self.moments[-1]

    def back_up(self, machines: list[Machine], way: str, is_calm: bool = False) -> None:
        trouble = self.draw.choice(Bucket.OF_UPLOADS) if self.draw.random() < self.trouble_share and not is_calm else ""
        if way == "archive":
            self.keep_archives(machines, trouble, 0 if is_calm else self.draw.randint(1, 5))
        else:
            self.back_up_nightly(machines, way, trouble, not is_calm)

    # ---- the whole ----

    def step(self) -> None:
        machine, way, kind = self.draw.choice(self.machines), self.draw.choice(self.ways), self.draw.random()
        if kind < 0.5 and self.mishaps:
            self.draw.choice(self.mishaps)(machine)
        else:
            machines = self.machines if self.draw.random() < 0.5 else [machine]
            for one in machines:
                if self.draw.random() < 0.9:
                    self.write(one)
            self.back_up(machines, way)
            self.note_moment()
            self.check_files()
            self.check_some(machine, way)

    def finish(self) -> None:
        """All is well again, but the lock and the clocks stay. Each machine must get its own last write back."""
        for machine in self.machines:
            if machine.is_full:
                self.fill_disk(machine)
            self.write(machine)
        for way in self.ways:
            self.back_up(self.machines, way, is_calm=True)
            self.check_files()
        for machine in self.machines:
            for way in self.ways:
                self.check_restore(f"{BUCKET}/{machine.folder(way)}", None, Outcomes({machine.timeline[-1]}))
            for directory in sorted(Path(machine.disk.path).glob("archive/until-*Z")):
                self.check_directory(directory)
            if "script" in self.ways:
                drill = machine.script("drill", self.kept)
                demand(drill.code() == 0 and machine.timeline[-1].digest in drill.said(),
                       f"the drill of {machine} does not restore its last write", drill.said())
        for folder in self.folders.values():
            if not any(folder.name.endswith(machine.folder(way)) for machine in self.machines for way in self.ways):
                self.check_folder(folder, None)
            self.check_folder(folder, self.draw_moment(folder))
        self.check_bucket(None)
        self.check_bucket(self.draw.choice(self.moments))

    def play(self, steps_count: int) -> None:
        self.say(f"it keeps {self.kept} backups")
        self.add_machine().start_node()
        self.write(self.machines[0])
        for number in range(steps_count):
            self.draw = random.Random(f"{self.seed} {number}")  # what one step draws does not change the next
            self.step()
        self.finish()


def play(store: Store, directory: Path, seed: int, ways: list[str], steps_count: int, has_extras: bool = False) -> None:
    with History(store, directory, seed, ways, has_extras) as history:
        try:
            history.play(steps_count)
        except Exception:
            directories = [history.files.in_directory(machine.place(way)) for machine in history.machines for way in ways]
            print("The files:", *history.bucket.folders().values(), *directories, sep="\n")
            raise
        finally:
            test = os.environ["PYTEST_CURRENT_TEST"].partition("[")[0]
            print("The steps:", *history.steps, f"To run it again: KVD_TEST_SEED={seed} /usr/bin/python3 -m pytest {test}", sep="\n")
