# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the log of the time series engine tells about a node's replicas. Pure.

The log shows four faults of the database that leave no other trace (docs/en/known-issues.md):

- A node cannot write a range that it has received. It goes on with an empty replica.
- A node starts with a write-ahead log that has rows of devices which are gone, because their range has left or somebody
  has deleted them. It may give these rows to other devices, also to those of other tables. A dropped table counts too,
  because the engine keeps it until `gc.ttlseconds` have passed.
- A node of an early release is killed while `ts.wal.wal_level` is 1. It loses its last write.
- A node cannot parse its write-ahead log at a start, and discards it with all rows since the last checkpoint.

The scripts run in a pod, with the store as $1. They print only the lines that matter, because a log has many megabytes.
"""

from __future__ import annotations

import itertools
import re
import typing as t
from dataclasses import dataclass, replace
from datetime import datetime, timezone

from .profiles import Version

CHECKPOINT_INTERVAL = "ts.wal.checkpoint_interval"
DEFAULT_INTERVAL = "1m0s"
SHORT_INTERVAL_SECONDS = 5
REBALANCING = "kv.allocator.ts_consider_rebalance.enabled"
# KWDB's commit 383034dd2 has removed the handling of devices that are gone from TsVGroup::redoPut.
_LAST_RELEASE_THAT_KEEPS_DEVICES_APART = (3, 2, 1)
# The log names no release. These lines of ts_engine.cpp begin the recovery in 3.0.0, 3.0.1, 3.1.0, 3.2.0 and 3.2.1.
_HARMLESS_RECOVERY = re.compile(r"ts_engine\.cpp:(1809|1823|2136|2247|2280) ")
_LAST_HASH = 2**63
MOST_FILES = 20  # the newest ones of each node, of 10 MB each
ALL_TABLES = -1  # instead of the id of a table

# The engine begins a new file after 10 MB, and deletes none.
_READ_FILES = "cd \"$1/logs\" && export LC_ALL=C && ls TsEngine.*.log | tail -n {files} | xargs grep -ahE '{words}'"
_EVENT_WORDS = (
    "^E|DeleteTotalRange begin|Snapshot(ForWrite|Success)|WAL Checkpoint|Recover s|getEntityIdByPTag|tsdb/schema] succ"
    "|update wal level|TSClose"
)
# A checkpoint covers what came before its start. It is also logged as complete if it has failed.
_SELECT_EVENTS = r"""awk '
/DeleteTotalRange begin|WriteSnapshotSuccess/ { recent = recent $0 "\n" }
/WAL Checkpoint Start/ { covered = covered recent; recent = ""; failed = 0 }
/^E.* ts_engine.cpp:[0-9]+ Failed to/ { failed = 1 }
/WAL Checkpoint Complete/ && !failed { covered = "" }
/Recover start/ { printf "%s%s%s\n", covered, recent, $0; covered = recent = ""; recovering = 1; split("", seen) }
/WAL Checkpoint Start/ && !has_run { print }
/WAL Checkpoint Start|Recover start/ { has_run = 1 }
/update wal level|^E.*Now [Rr]eset (ALL )?WAL/ { print }
/TSClose/ { closing = $0 }
/WAL Checkpoint Complete/ && closing != "" { print closing; closing = "" }
/Recover start/ { closing = "" }
/Make directory.* succeeded/ { created = $0 }
/Recover success/ { recovering = 0; recovered = $0 }
/getEntityIdByPTag failed, table/ && recovering && !seen[$NF]++ { print }
/CreateSnapshotForWrite .* succeeded/ { receiving = $0 }
/^E.* ts_batch_data_worker.cpp:[0-9]+ (WriteBatchData|FinishWrite|NewSequential|Read batch|Invalid batch)/ { print receiving; print }
/WriteSnapshotSuccess/ { received[copies++ % 200] = $0 }
END { if (NR) { printf "%s%s", covered, recent; print "End of log"; print created; print recovered; for (n in received) print received[n] } }'"""
# The script prints a checkpoint only if it is the first sign of a process whose start is no longer in the log.
_LIFE_OF_PROCESS = ("WAL Checkpoint Start", "update wal level", "TSClose")
_DISCARDED_WAL = re.compile("Now [Rr]eset (ALL )?WAL")
_END = "End of log\n"
READ_LAST_CHECKPOINTS = _READ_FILES.format(files=1, words="WAL Checkpoint|Recover start") + " | tail -n 3"
READ_CHECKPOINTS = (
    _READ_FILES.format(files=2, words="^E|WAL Checkpoint|Recover start")
    + r""" | awk '
/WAL Checkpoint Start|Recover start/ { begun = $0; failed = 0 }
/Recover start|^E.* ts_engine.cpp:[0-9]+ Failed to/ { failed = 1 }
/WAL Checkpoint Complete/ && !failed { complete = begun }
END { print complete; if (NR) print "End of log"; print begun }'"""
)

_LINE = re.compile(r"^[IWE](\d{4}[ \d]\d \d\d:\d\d:\d\d\.\d+) \d+ \S+ (.*)$", re.MULTILINE)
_TABLE = re.compile(r"(?:table|table id|table_id|CreateSnapshotFor\w+ )\[(\d+)\]")
_HASHES = re.compile(r"hash\[(\d+) ~ (\d+)\]")


@dataclass(frozen=True)
class Span:
    """The devices of a time series whose hash is between two bounds. By default these are all."""

    table_id: int
    first: int = 0
    last: int = _LAST_HASH

    def overlaps(self, other: Span) -> bool:
        """Return whether this span, which may be one of all tables, has a device of the other one."""
        return self.table_id in (other.table_id, ALL_TABLES) and self.first <= other.last and other.first <= self.last


@dataclass(frozen=True)
class Event:
    """A line of the log."""

    at: float
    text: str
    span: Span


@dataclass(frozen=True)
class Kill:
    """The end of a process that may have had `ts.wal.wal_level` 1, and has not closed its store."""

    restarted_at: float
    is_level_known: bool  # whether the log shows level 1, for this process or the next
    is_early_release: bool  # by the log; the node may have been upgraded since


@dataclass(frozen=True)
class NodeLog:
    """The events of one node that endanger its replicas."""

    failed_writes: tuple[Event, ...] = ()  # each with the range that was being received
    risky_starts: tuple[Event, ...] = ()  # each with the table whose devices were gone
    received: tuple[Event, ...] = ()  # the last ranges that have arrived
    needs_checkpoint: bool = False  # whether a range has left since the last one
    recovered_at: float = 0.0  # when the node last ended the replay of its write-ahead log
    is_complete: bool = False  # whether it begins with the creation of the store
    kills: tuple[Kill, ...] = ()
    wal_discarded_at: tuple[float, ...] = ()
    unclean_starts: tuple[float, ...] = ()  # after any process that has not closed its store, also by a power failure


class Checkpoints(t.NamedTuple):
    """The last checkpoints of a node, as Unix times by its own clock."""

    begun_at: float  # the last one, or the process
    complete_until: float  # when the last successful one began


@dataclass(frozen=True)
class Transfer:
    """The beginning of a copy on its sender, or its end on the receiver."""

    at: float
    span: Span
    is_sent: bool


def may_mix_devices(release: Version | None) -> bool:
    """Return whether this release may give devices the values of others after it was killed."""
    return release is None or release > _LAST_RELEASE_THAT_KEEPS_DEVICES_APART


def build_events_script(files: int) -> str:
    return f"{_READ_FILES.format(files=files, words=_EVENT_WORDS)} | {_SELECT_EVENTS}"


def build_transfers_script(files: int, since: float) -> str:
    """Return the script that prints the copies which a node has sent or received since this Unix time."""
    moment = datetime.fromtimestamp(since, timezone.utc)
    stamp = f"{moment:%y%m}{moment.day:2} {moment:%H:%M:%S}"
    lines = _READ_FILES.format(files=files, words="need imgrating rows|WriteSnapshotSuccess")
    return f'{lines} | awk \'substr($0, 2) >= "{stamp}"; END {{ print "{_END.strip()}" }}\''


def parse_events(output: str) -> NodeLog | None:
    """Parse the output of `build_events_script`. Return None if the log is missing or was not read to its end."""
    history, end, summary = f"{output}\n".partition(_END)
    if not end:
        return None
    failed_writes = []
    risky_starts = []
    discarded = []
    departed: list[Span] = []
    receiving = Span(0)
    is_harmless = False
    for line, event in _parse_lines(history):
        if event.text.startswith("DeleteTotalRange"):  # a receiver logs this too, before the copy
            departed.append(event.span)
        elif event.text.startswith("WriteSnapshotSuccess"):
            departed = [span for span in departed if span != event.span]
        elif event.text.startswith("CreateSnapshotForWrite"):
            receiving = event.span
        elif event.text.startswith("Recover start"):
            is_harmless = bool(_HARMLESS_RECOVERY.search(line))
            tables = set() if is_harmless else {span.table_id for span in departed}
            risky_starts += [Event(event.at, "a range had left it", Span(table)) for table in sorted(tables)]
            departed = []
        elif event.text.startswith("getEntityIdByPTag"):
            risky_starts += [] if is_harmless else [Event(event.at, "devices had been deleted", event.span)]
        elif _DISCARDED_WAL.search(event.text):
            discarded.append(event.at)
        elif not event.text.startswith(_LIFE_OF_PROCESS):
            failed_writes.append(Event(event.at, event.text.partition(",")[0], receiving))
    latest = [event for _line, event in _parse_lines(summary)]
    received = tuple(event for event in latest if event.span.table_id)
    recovered_at = max((event.at for event in latest if not event.span.table_id), default=0.0)
    is_complete = any(event.text.startswith("Make directory") for event in latest)
    return NodeLog(
        tuple(failed_writes),
        tuple(risky_starts),
        received,
        bool(departed),
        recovered_at,
        is_complete,
        kills=tuple(_find_kills(history)),
        wal_discarded_at=tuple(discarded),
        unclean_starts=tuple(_find_unclean_starts(history)),
    )


def _find_unclean_starts(history: str) -> list[float]:
    events = (event for _line, event in _parse_lines(history))
    life = [event for event in events if event.text.startswith(("Recover start", *_LIFE_OF_PROCESS))]
    return [
        later.at
        for earlier, later in itertools.pairwise(life)
        if later.text.startswith("Recover start") and not earlier.text.startswith("TSClose")
    ]


def _find_kills(history: str) -> list[Kill]:
    """Return the kills. Each process begins with a level at which a kill loses nothing, and logs when it gets another.

    If the beginning of a killed process is no longer in the log, the next one tells its release and level.
    """
    kills: list[Kill] = []
    is_at_risk = False
    is_level_known = False
    is_early_release = False
    follows_kill = False
    for line, event in _parse_lines(history):
        if event.text.startswith("Recover start"):
            starts_early_release = bool(_HARMLESS_RECOVERY.search(line))
            if is_at_risk:
                kills.append(Kill(event.at, is_level_known, is_early_release or starts_early_release))
            follows_kill = is_at_risk
            is_at_risk = False
            is_early_release = starts_early_release
        elif event.text.startswith(_LIFE_OF_PROCESS):
            is_level_known = event.text.startswith("update wal level")
            is_at_risk = event.text.startswith(("update wal level to 1", "WAL Checkpoint Start"))
            if follows_kill and is_at_risk:
                kills[-1] = replace(kills[-1], is_level_known=True)
    return kills


def parse_transfers(output: str) -> list[Transfer] | None:
    """Parse the output of `build_transfers_script`. Return None if the log was not read to its end."""
    if not f"{output}\n".endswith(_END):
        return None
    events = (event for _line, event in _parse_lines(output))
    return [Transfer(event.at, event.span, is_sent=event.text.startswith("CreateSnapshotForRead")) for event in events]


def parse_checkpoints(output: str) -> Checkpoints | None:
    """Parse the output of `READ_CHECKPOINTS`. Return None if the log is missing."""
    complete, end, begun = output.partition(_END)

    def parse_time(text: str) -> float:
        return max((event.at for _line, event in _parse_lines(text)), default=0.0)

    return Checkpoints(parse_time(begun), parse_time(complete)) if end else None


def has_frequent_checkpoints(output: str) -> bool:
    """Return whether the short interval is in force, by the output of `READ_LAST_CHECKPOINTS`."""
    events = [event for _line, event in _parse_lines(output)]
    pauses = [later.at - earlier.at for earlier, later in itertools.pairwise(events) if "Start" in later.text]
    return bool(pauses) and pauses[-1] <= 2 * SHORT_INTERVAL_SECONDS


def _parse_lines(output: str) -> t.Iterator[tuple[str, Event]]:
    """Yield the lines of a log with their events. Skip what a full disk or a power failure has cut."""
    for match in _LINE.finditer(output):
        day = match[1][:6].replace(" ", "0")
        moment = datetime.strptime(f"{day}{match[1][6:]}Z", "%y%m%d %H:%M:%S.%f%z")
        table = _TABLE.search(match[2])
        hashes = _HASHES.search(match[2])
        span = Span(int(table[1]) if table else 0, *map(int, hashes.groups() if hashes else ()))
        yield match[0], Event(moment.timestamp(), match[2], span)
