"""restore_rule.py: what a restore must give. It only computes, from the writes and from the files that a place holds.

A restore gives the moment that was asked for; with backups alone, the last one before it. If none was asked for, it
gives the newest data that the place has. If it cannot, it fails and names a cause that is true.

A `time` is the real one. A `date` is what a clock has said, which may be a year off.
"""

import dataclasses
import math
from collections.abc import Iterator
from typing import TypeVar

YEAR = 365 * 86400

# The causes, as patterns for what the programs say.
NO_BACKUP = "holds no backup|no backup has reached|is empty"
NO_INDEX = "the index is missing"
CUT_INDEX = "the index .* is damaged"
GAP = r"entry \d+ is missing|entries from .* are missing"
TOO_EARLY = "begins (after|later)"
TOO_LATE = "ends earlier"
REMOVED = r"backup-\S* is missing"
CLOCK = "clock"
NO_ORDER = "cannot tell which backup is the newest"
SEVERAL = r"has \d+ folders"
STORE = "rclone has exited|cannot be read"
DISK = "No space left|MiB free"


@dataclasses.dataclass(frozen=True, eq=False)
class Write:
    """It stands for all data as of this write. Numbers grow with time, across all machines."""
    number: int
    parent: "Write | None" = dataclasses.field(repr=False)
    digest: str
    cluster: str
    entry: int
    time: float
    date: float

    def past(self) -> Iterator["Write"]:
        """This one first."""
        write: Write | None = self
        while write:
            yield write
            write = write.parent


@dataclasses.dataclass(frozen=True, eq=False)
class File:
    """A backup, which has only its last write here, or a log."""
    content: bytes = dataclasses.field(repr=False)
    writes: tuple[Write, ...]
    first: int  # entry; 0 in a backup
    last: int
    cluster: str = ""
    time: float = 0
    date: float = 0


@dataclasses.dataclass
class Outcomes:
    """All that is right: to restore one of these writes, or to fail for one of these causes."""
    writes: set[Write] = dataclasses.field(default_factory=set)
    causes: set[str] = dataclasses.field(default_factory=set)

    def allow(self, cause: str, is_true: object) -> None:
        if is_true:
            self.causes.add(cause)

    def __str__(self) -> str:
        return " or ".join([*(f"write {write.number}" for write in self.writes), *(f'"{cause}"' for cause in sorted(self.causes))])


@dataclasses.dataclass
class Past:
    timelines: list[list[Write]] = dataclasses.field(default_factory=list)  # of each machine, also what a restore has undone
    wrong_clock_until: float = -math.inf

    def states_at(self, moment: float) -> set[Write]:
        return {write for timeline in self.timelines for write in [write for write in timeline if write.time <= moment][-1:]}


@dataclasses.dataclass
class Place:
    """A folder of the bucket, or a directory. Only whole files count."""
    name: str
    is_archive: bool
    files: dict[str, File] = dataclasses.field(default_factory=dict)
    index_fault: str = ""  # NO_INDEX or CUT_INDEX
    has_removed: bool = False  # a backup, which its last index may still name
    known_newest: File | None = None  # a backup that was uploaded with success while its cluster ran
    known_until: float = -math.inf  # when its archive last stopped with success

    def backups(self) -> list[File]:
        return sorted((file for file in self.files.values() if not file.first), key=lambda file: file.time)

    def writes(self) -> list[Write]:
        return sorted({write for file in self.files.values() for write in file.writes}, key=lambda write: write.number)

    def chain(self, backup: File) -> list[File]:
        """The backup, and the logs that follow it without a gap."""
        chain = [backup]
        for log in sorted((file for file in self.files.values() if file.first), key=lambda file: file.first):
            if log.first <= chain[-1].last + 1 <= log.last:
                chain.append(log)
        return chain

    def reach(self, backup: File) -> Write:
        return max((write for file in self.chain(backup) for write in file.writes), key=lambda write: write.number)

    def newest(self) -> Write | None:
        return self.reach(self.backups()[-1]) if self.backups() else None

    def restorable(self) -> set[Write]:
        return {write for backup in self.backups() for file in self.chain(backup) for write in file.writes
                if write.number >= backup.writes[0].number}

    def has_gap_after(self, backup: File) -> bool:
        return self.chain(backup)[-1].last < max(file.last for file in self.files.values())

    def __str__(self) -> str:
        return "\n    ".join([self.name, *(f"{name}: to entry {file.last}, writes {[write.number for write in file.writes]}"
                                           for name, file in sorted(self.files.items()))])


Dated = TypeVar("Dated", Write, File)


def taken_for_earlier(writes: list[Dated], moment: float) -> set[Dated]:
    """A write or backup after the moment whose clock was behind, if no earlier date gives that away. Nobody can know better.

    A date that is still in the future is wrong itself, and says nothing about others."""
    return {write for i, write in enumerate(writes) if write.date <= moment < write.time
            and all(earlier.date <= write.date or earlier.date > earlier.time for earlier in writes[:i])
            and all(later.date > moment for later in writes[i + 1:])}


def of_backups(place: Place, moment: float | None) -> Outcomes:
    backups, right = place.backups(), Outcomes()
    right.allow(NO_ORDER, len({backup.cluster for backup in backups}) > 1 and backups[-1] is not place.known_newest)
    if moment is None:
        right.writes.add(backups[-1].writes[0])
        return right
    made = [backup.writes[0] for backup in backups if backup.time <= moment]
    written = [write for write in place.writes() if write.time <= moment]  # its backup may be later, and yet has that very moment
    right.writes = {*made[-1:], *written[-1:], *taken_for_earlier(place.writes(), moment),
                    *(backup.writes[0] for backup in taken_for_earlier(backups, moment))}
    right.allow(TOO_EARLY, not made)
    right.allow(CLOCK, any(backup.date != backup.time or backup.writes[0].date != backup.writes[0].time for backup in backups))
    return right


def of_archive(place: Place, moment: float | None, past: Past) -> Outcomes:
    backups, writes, right = place.backups(), place.writes(), Outcomes()
    if moment is None:
        right.writes.add(place.reach(backups[-1]))
        right.allow(GAP, place.has_gap_after(backups[-1]))
        return right
    wanted = next((write for write in writes[-1].past() if write.time <= moment), None)
    if wanted and (wanted is not writes[-1] or wanted in past.states_at(moment)):
        right.writes.add(wanted)
    right.writes |= taken_for_earlier(writes, moment)
    is_skewed = past.wrong_clock_until >= writes[0].time
    made = [backup for backup in backups if backup.time <= moment]
    right.allow(CLOCK, is_skewed)
    right.allow(TOO_EARLY, not made)
    right.allow(TOO_LATE, writes[-1].time <= moment and (is_skewed or moment > place.known_until))
    right.allow(TOO_LATE, writes[-1].date <= moment and is_skewed)  # by the date that a slow clock gave its end
    starts = backups if is_skewed else made[-1:] or backups[:1]  # a wrong date makes it begin with an earlier backup
    right.allow(GAP, any(place.has_gap_after(backup) and place.reach(backup).time <= moment for backup in starts))
    return right


def of_place(place: Place, moment: float | None, past: Past) -> Outcomes:
    if not place.backups():
        right = Outcomes(causes={NO_BACKUP})
    else:
        right = of_archive(place, moment, past) if place.is_archive else of_backups(place, moment)
    right.allow(REMOVED, place.has_removed and moment and all(max(backup.time, backup.date) > moment for backup in place.backups()[:1]))
    right.allow(place.index_fault, place.index_fault)
    return right


def have_parted(one: Write, other: Write) -> bool:
    """As a machine and its clone do."""
    return one.cluster == other.cluster and one not in other.past() and other not in one.past()


def of_bucket(folders: list[Place], moment: float | None, past: Past) -> Outcomes:
    """If no folder is named. It may choose one only if no other has a better claim."""
    newest = {folder.name: write for folder in folders if (write := folder.newest())}
    each = [(folder, of_place(folder, moment, past)) for folder in folders if folder.name in newest or not newest]
    right = Outcomes(causes={cause for _, outcomes in each for cause in outcomes.causes} if each else {NO_BACKUP})
    right.allow(SEVERAL, len(folders) > 1)
    for folder, outcomes in each:
        rivals = [(other, theirs) for other, theirs in each if other is not folder and newest]
        if moment is None:
            is_beaten = any(newest[other.name].number > newest[folder.name].number or
                            (other.is_archive == folder.is_archive and have_parted(newest[other.name], newest[folder.name])) for other, _ in rivals)
        else:
            is_beaten = any(not folder.is_archive or (other.is_archive and not theirs.causes and theirs.writes != outcomes.writes)
                            for other, theirs in rivals)
        right.writes |= set() if is_beaten else outcomes.writes
    return right
