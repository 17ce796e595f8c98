"""sizing_example.py: the tables of docs/sizing.md, which are worked out from measurements. The page explains the arithmetic."""
from collections.abc import Sequence

from cost_systems import Usage
from manual_tables import Rows

WRITES_PER_SECOND, LOG_BYTES_PER_WRITE, BACKUP_MB = 5000, 1070, 53_000
SNAPSHOT_MB_PER_SECOND = (100 << 20) / 1e6  # the default of snapshot-rate
PAGE_BYTES = 4096


def load(cold_write: Usage) -> Rows:
    read, written = (round(WRITES_PER_SECOND * pages, -3) for pages in (cold_write.pages, cold_write.written / PAGE_BYTES))
    yield "what the writes need", "on each node"
    yield "Processor cores", f"{WRITES_PER_SECOND * cold_write.microseconds / 1e6:.1f}"
    yield "Pages read each second", f"{read:,.0f}"
    yield "Pages written each second", f"{written:,.0f}"
    yield "IOPS, if each page takes one operation", f"{read + written:,.0f}"


def duration(seconds: float) -> str:
    if seconds < 90:
        return "1 minute"
    return f"{seconds / 60:.0f} minutes" if seconds < 5400 else f"{seconds / 3600:.{int(seconds < 36000)}f} hours"


def times(reading: Sequence[float], loading: Sequence[float], applying: Sequence[float], replaying: Sequence[float]) -> Rows:
    """Each has a rate for each disk: MB a second of a backup that is made and loaded, and writes a second of a new node and a restore."""
    sending = [BACKUP_MB / min(rate, SNAPSHOT_MB_PER_SECOND) for rate in reading]
    yield "task", "local SSD", "cloud volume"
    yield "Make a backup, or send a snapshot to a new node", *map(duration, sending)
    yield "After its snapshot, the new node catches up", *(
        duration(seconds * WRITES_PER_SECOND / (rate - WRITES_PER_SECOND)) if rate > WRITES_PER_SECOND else "only with less load"
        for seconds, rate in zip(sending, applying))
    yield "Restore a backup", *(duration(BACKUP_MB / rate) for rate in loading)
    yield "Then replay the log up to a moment of the last day, at most", *(duration(BACKUP_MB * 1e6 / LOG_BYTES_PER_WRITE / rate) for rate in replaying)
    yield "Or replay it up to an older moment, at most", *(duration(WRITES_PER_SECOND * 86400 / rate) for rate in replaying)
