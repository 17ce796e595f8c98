"""restore_checks.py: what the model knows of a history, and how it holds the real programs to restore_rule.py."""

import contextlib
import math
import random
import re
import shutil
import time
from pathlib import Path

import restore_rule as rule
from archives import position, restore
from kvcli import kvcli
from object_store import BUCKET, Store
from restore_rule import File, Outcomes, Past, Place, Write
from restore_stage import Bucket, Files, Machine, Run


class Fault(AssertionError):
    """The programs have broken the rule."""


def demand(holds: object, what: str, *details: object) -> None:
    if not holds:
        raise Fault("\n".join(map(str, [what, *details])))


class Checks(contextlib.ExitStack):
    """`ways` to back up: "script" is kvd-backup, "manual" is kvcli backup and upload, and "archive"."""

    def __init__(self, store: Store, directory: Path, seed: int, ways: list[str], has_extras: bool) -> None:
        super().__init__()
        self.directory, self.seed, self.ways, self.draw = directory, seed, ways, random.Random(seed)
        self.kept, self.keep = self.draw.randint(1, 3), self.draw.choice(["1s", "1s", "1h"])
        self.has_extras, self.keep = has_extras, self.draw.choice(["1h", "1h", "4s"]) if has_extras else self.keep
        self.extras: set[str] = set()  # the names of backups that have had a mark
        self.trouble_share = self.draw.choice([0.1, 0.4, 0.6])
        self.files, self.past = Files(), Past()
        self.bucket = Bucket(store, self.files)
        self.machines: list[Machine] = []
        self.moments = [time.time()]
        self.steps: list[str] = []
        self.known_newest: dict[str, File] = {}  # by folder; see Place
        self.known_until: dict[str, float] = {}
        self.folders: dict[str, Place] = {}  # these two as of the last check
        self.local: dict[tuple[Machine, str], dict[File, str]] = {}  # with their names
        self.restorable: dict[Machine, set[Write]] = {}  # from its archive

    def say(self, text: str) -> None:
        self.steps.append(text)

    # ---- checks of the files ----

    def newest_in_folder(self, name: str) -> Write | None:
        folder = self.bucket.folders().get(name)
        return folder.newest() if folder else None

    def find_folder(self, machine: Machine, way: str, write: Write, run: Run) -> str:
        """After an upload with success, it must restore this write. If a clone shares the write, that may have gone on there."""
        is_shared = sum(write in other.timeline for other in self.machines) > 1
        for name in [machine.folder(way), *(self.bucket.folders() if machine.is_full else [])]:  # a full disk cannot note its name
            newest = self.newest_in_folder(name)
            if newest is write or (is_shared and newest and newest.number > write.number):
                return name
        raise Fault(f"{machine} reports success, but write {write.number} is not the newest in {machine.folder(way)}\n{run.said()}")

    def check_files(self) -> None:
        """Nothing is overwritten, and nothing has gone that had to stay."""
        demand(not self.bucket.overwritten, "a PUT goes over a whole object", *self.bucket.overwritten)
        for machine in self.machines:
            for way in self.ways:
                # An archive moves files from the directory to an unfinished one, and then renames that.
                directories = (path for pattern in ("", "/until-*.part", "/until-*Z") for path in Path(machine.disk.path).glob(way + pattern))
                places = [self.files.in_directory(directory) for directory in directories]
                present = {file: name for place in places for name, file in place.files.items()}
                self.extras |= {mark.stem + ".kvd" for mark in Path(machine.disk.path).glob("archive/*.extra")}
                lost = {file for file, name in self.local.get((machine, way), {}).items() if file not in present and name not in self.extras}
                demand(not lost or lost <= self.bucket.has_had(), f"{machine} has removed files that the bucket lacks", *lost)
                self.local[machine, way] = present
                if way == "archive" and self.keeps_all() and not machine.was_ever_full:
                    demand(not lost, f"{machine} has removed files too early", *lost)
        before, self.folders = self.folders, self.bucket.folders()
        for name, old in before.items():
            self.check_retention(old, self.folders.get(name, Place(name, old.is_archive)))
        for name, folder in self.folders.items():
            folder.known_newest, folder.known_until = self.known_newest.get(name), self.known_until.get(name, -math.inf)

    def keeps_all(self) -> bool:
        """No file of an archive is too old."""
        return self.keep == "1h" and self.past.wrong_clock_until < 0

    def check_moments(self, machine: Machine) -> None:
        """While its archive does not run."""
        directories = [machine.place("archive"), *machine.place("archive").glob("until-*")]
        now = {write for directory in directories for write in self.files.in_directory(directory).restorable()}
        if self.keeps_all() and not machine.was_ever_full and not any(path.suffix == ".part" for path in directories):
            demand(self.restorable.get(machine, set()) <= now, f"{machine} can no longer restore", *self.restorable.get(machine, set()) - now)
            self.restorable[machine] = now

    def check_retention(self, old: Place, new: Place) -> None:
        was, now = old.newest(), new.newest()
        demand(not was or (now and now.number >= was.number), "a folder has lost its newest data. It had:", old)
        if old.is_archive and self.keeps_all():
            demand(old.restorable() <= new.restorable(), "a folder has lost moments. It had:", old)
        for gone in set(old.backups()) - set(new.backups()):
            if old.is_archive:
                may_go = not self.keeps_all() or any(old.files.get(name) is gone for name in self.extras)
            else:
                may_go = sum(backup.time > gone.time for backup in new.backups()) >= self.kept
            demand(may_go, f"a folder has lost the backup of write {gone.writes[0].number} too early. It had:", old)

    # ---- checks by restoring ----

    def draw_moment(self, place: Place) -> float:
        """Mostly one that it may have."""
        near = [moment for moment in self.moments if place.writes() and place.writes()[0].time < moment]
        moments = near if self.draw.random() < 0.8 and near else self.moments
        return moments[int(self.draw.random() * len(moments))]

    def maybe_draw_moment(self, place: Place) -> float | None:
        return self.draw_moment(place) if self.draw.random() < 0.6 else None

    def check_restore(self, source: str, moment: float | None, right: Outcomes, trouble: str = "") -> None:
        until = [] if moment is None else ["--until", f"{moment:.3f}"]
        saved, data, downloaded = self.directory / "saved", self.directory / "restored", None
        for directory in saved, data:
            shutil.rmtree(directory, ignore_errors=True)
        with self.bucket.troubled(trouble, self.draw) as described:
            self.say(f"    restore {' '.join([source, *until])}{described}")
            if source.startswith(BUCKET):
                downloaded = kvcli(["127.0.0.1:1"], "download", source, saved, *until)
        right.allow(rule.STORE, self.bucket.has_struck)
        repeats_moment = self.draw.random() < 0.3
        result = restore(saved, data, *until * repeats_moment) if downloaded else restore(source, data, *until)
        if downloaded and downloaded.returncode != 0:
            demand(result.returncode != 0, "a download has failed, and has left something that can be restored", downloaded.stdout)
            result = downloaded
        said = result.stdout + result.stderr
        if result.returncode == 0:
            got = next((write for write in self.files.writes.values() if write.digest == position(result)[1]), None)
            demand(got in right.writes, f"the restore has {f'write {got.number}' if got else 'data that never was'}; right is {right}",
                   downloaded and downloaded.stdout, said)
        else:
            last_line = (result.stderr or result.stdout).strip().rpartition("\n")[2]
            demand(any(re.search(cause, last_line) for cause in right.causes), f"the restore fails; right is {right}", said)
        self.steps[-1] += f": {f'write {got.number}' if result.returncode == 0 and got else last_line}"

    def check_folder(self, folder: Place, moment: float | None, trouble: str = "") -> None:
        self.check_restore(folder.name, moment, rule.of_place(folder, moment, self.past), trouble)

    def check_bucket(self, moment: float | None, trouble: str = "") -> None:
        self.check_restore(BUCKET, moment, rule.of_bucket(list(self.folders.values()), moment, self.past), trouble)

    def check_directory(self, directory: Path) -> None:
        place = self.files.in_directory(directory)
        moment = self.maybe_draw_moment(place)
        self.check_restore(place.name, moment, rule.of_place(place, moment, self.past))

    def check_some(self, machine: Machine, way: str) -> None:
        trouble = self.draw.choice(Bucket.OF_READS) if self.draw.random() < self.trouble_share / 2 else ""
        folder = self.folders.get(machine.folder(way))
        moment = self.maybe_draw_moment(folder or Place("", False))
        if self.draw.random() < 0.3 or not folder:
            self.check_bucket(moment, trouble)
        else:
            self.check_folder(folder, moment, trouble)
        self.check_directory(machine.place(way))
