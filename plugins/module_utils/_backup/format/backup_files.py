# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The files of a backup.

Every backup has a folder `CLUSTER/BACKUP` with these files:

- `begun.json` is written first. It says what is backed up, and as of which moment.
- `manifest.json` is written last and describes the whole backup. Without it the backup is unfinished. It also names
  the files of older backups that this backup reuses, because their rows have not changed.
- `summary.json` has what lists of backups show.
- `identity.vault` has the CA and the passwords, if the user has given a key.
- `verified-TIME.json` has the result of a complete restore. Earlier releases wrote it into the manifest.
- `suspect-TIME.json` has further entries for `left_out`, about wrong values that were found later (`suspect_backups`).

The rows are in `CLUSTER/files/BACKUP` (see `part_files`), so that a list of backups can skip them. Up to format 3 they
were in `CLUSTER/BACKUP/data`.

No file has to be replaced, so a bucket may forbid that.
"""

from __future__ import annotations

import calendar
import io
import itertools
import json
import re
import time
import typing as t
import zlib
from dataclasses import asdict, dataclass, field, replace

from ..._common.errors import Reason, TaskError
from ..._common.log import suppress
from ..._common.parallel import run_parallel
from ..._common.times import format_utc
from ..schema import catalogue
from ..schema.catalogue import Catalogue
from ..storage.bucket import ARCHIVED
from ..storage.destination import Destination, write_file_once
from . import older_formats
from .parts import ChangedRows, Part
from .summary import AnyBackup, Summary

SomeBackup = t.TypeVar("SomeBackup", bound=AnyBackup)

_TIME_FORMAT = "%Y%m%dT%H%M%SZ"
_VERIFICATION_PREFIX = "verified-"
_SUSPICION_PREFIX = "suspect-"
FILES_FOLDER = "files"
REMOVAL_MARKER = "removed.json"  # marks a removed backup, some of whose files other backups still need
_NAME = r"\d{8}T\d{6}Z-[0-9a-f]{4}"
_RECORD = (
    r"(begun|manifest|summary|dead|removed|(verified|suspect)-\w+)\.json|identity\.vault|restores/\d{8}T\d{6}Z-[^/]+"
)
_TABLE_FILE = r"\d+/[^/.]+(\.[0-9a-f]+)?\.(csv\.gz|marks|json|json\.gz)"
_OWN_PATH = re.compile(rf"[^/]+/({_NAME}/({_RECORD}|data/{_TABLE_FILE})|{FILES_FOLDER}/{_NAME}/{_TABLE_FILE})")


@dataclass(frozen=True)
class Backup(AnyBackup):
    """A backup, finished or not."""

    folder: str  # its path in the destination
    cluster: dict[str, str]  # name, namespace, id and version
    moment: str  # as of which all rows are read, in the database's format
    seconds: float  # the same moment as a Unix time
    window: int  # seconds after that moment for which the database keeps old rows
    asked: dict[str, t.Any]  # the options that select its content
    catalogue: Catalogue
    finished: str | None = None  # time when it was completed
    parts: dict[int, tuple[Part, ...]] = field(default_factory=dict)  # by table id, in key order
    follows: str = ""  # name of the older backup whose parts it may reuse
    before: dict[int, tuple[Part, ...]] = field(default_factory=dict)  # its parts; empty when this backup is finished
    verified: dict[str, t.Any] | None = None  # only of earlier releases, see `Summary.verified`
    reaches: str = ""  # the time before which it lacks values; empty if it has all
    reread: bool = False  # whether it belongs to a run that reads all rows again
    checked: tuple[int, str] | None = None  # table id and end of the last period whose turn it was to be checked

    @property
    def row_count(self) -> int:
        """The number of rows in the backup; 0 if it is unfinished."""
        return sum(part.rows for parts in self.parts.values() for part in parts)

    @property
    def size(self) -> int:
        """The size in bytes of all data files, including reused ones."""
        return sum(part.total_size for parts in self.parts.values() for part in parts)

    @property
    def size_of_new_files(self) -> int:
        """The size in bytes of the data files that this backup has written itself."""
        return sum(part.added_size for parts in self.parts.values() for part in parts)

    @property
    def share_count(self) -> int:
        """The number of workers for which an unfinished backup has rows; 0 if it is not divided."""
        return max(
            (part.share + 1 for parts in self.before.values() for part in parts if part.share is not None), default=0
        )

    @property
    def summary(self) -> Summary:
        return Summary(
            folder=self.folder,
            cluster=self.cluster,
            seconds=self.seconds,
            window=self.window,
            asked=self.asked,
            finished=self.finished,
            follows=self.follows,
            verified=self.verified,
            databases=[database.name for database in self.catalogue.databases],
            tables=len(self.catalogue.tables),
            rows=self.row_count,
            size=self.size,
            added=self.size_of_new_files,
            left_out=self.catalogue.left_out,
            parts=sum(
                part.part_count
                for table in self.catalogue.tables
                if table.series
                for part in self.parts.get(table.id, ())
            ),
            reaches=self.reaches,
            reread=self.reread,
        )

    def count_rows_of(self, table_id: int) -> int:
        return sum(part.rows for part in self.parts[table_id])

    def path_of_data_file(self, file: Part | ChangedRows) -> str:
        name = file.backup or self.name
        if file.file.startswith("data/"):  # up to format 3
            return f"{self.folder_of_other_backup(name)}/{file.file}"
        return f"{self.cluster_folder}/{FILES_FOLDER}/{name}/{file.file}"

    def path_of_new_file(self, file: str = "") -> str:
        return f"{self.cluster_folder}/{FILES_FOLDER}/{self.name}/{file}"

    def as_dict(self) -> dict[str, t.Any]:
        """Return the content of `begun.json` or `manifest.json`."""
        totals = {"at": self.formatted_time, "rows": self.row_count, "size": self.size, "added": self.size_of_new_files}
        return _convert_to_json_dict(replace(self, parts={}, before={}), **totals) | {
            name: {table_id: [part.as_dict() for part in parts] for table_id, parts in by_table.items()}
            for name, by_table in (("parts", self.parts), ("before", self.before))
        }


def _convert_to_json_dict(backup: Backup | Summary, **more_fields: t.Any) -> dict[str, t.Any]:
    fields = asdict(backup)
    del fields["folder"]
    return {"format": older_formats.FORMAT, **more_fields, **fields}


def choose_new_folder(
    destination: Destination, cluster: t.Mapping[str, str], timestamp: float, backup_options: t.Mapping[str, t.Any]
) -> str:
    """Return an unused folder for a new backup, such as `orders-1c2d3e4f/20261219T080000Z-5a2b`.

    Args:
        backup_options: The options of the backup, which tell apart two backups that begin in the same second.
    """
    prefix = f"{cluster['name']}-{cluster['id'][:8]}/{format_backup_time(timestamp)}-"
    used_suffixes = {name.removeprefix(prefix).partition("/")[0] for name in destination.list_files(prefix)}
    first_number = zlib.crc32(f"{timestamp} {backup_options}".encode())
    suffixes = (f"{(first_number + step) % 0x10000:04x}" for step in itertools.count())
    return prefix + next(suffix for suffix in suffixes if suffix not in used_suffixes)


def format_backup_time(timestamp: float) -> str:
    """Format a Unix time for the name of a backup, such as `20261219T080000Z`."""
    return time.strftime(_TIME_FORMAT, time.gmtime(timestamp))


def parse_backup_time(backup_name: str) -> float:
    return calendar.timegm(time.strptime(backup_name.partition("-")[0], _TIME_FORMAT))


def is_file_of_backup(path: str) -> bool:
    """Return whether backups write such a file. Others, such as a note or a renamed copy, are never deleted."""
    return _OWN_PATH.fullmatch(path) is not None


def find_writer_of_file(path: str) -> str:
    """Return the name of the backup that has written a file."""
    return path.replace(f"/{FILES_FOLDER}/", "/", 1).split("/")[1]


def mark_as_begun(destination: Destination, backup: Backup) -> None:
    """Write `begun.json`, which describes a backup until it is finished."""
    write_json(destination, f"{backup.folder}/begun.json", backup.as_dict())


def finish_backup(destination: Destination, backup: Backup, parts: dict[int, tuple[Part, ...]]) -> Backup:
    """Write the summary, then the manifest of a backup whose parts are complete. Return the finished backup.

    The summary contains the length of the manifest, and is ignored if it belongs to another attempt's manifest.
    """
    finished_backup = replace(backup, parts=parts, before={}, finished=format_utc())
    manifest = _encode_json(finished_backup.as_dict())
    summary = _convert_to_json_dict(finished_backup.summary, manifest=len(manifest))
    write_json(destination, f"{backup.folder}/summary.json", summary)
    write_file_once(destination, f"{backup.folder}/manifest.json", io.BytesIO(manifest))
    return finished_backup


def save_verification_result(destination: Destination, backup: Backup, verification: dict[str, t.Any]) -> None:
    """Save the result of a complete restore in the backup's folder, unless the backup was removed meanwhile."""
    if destination.list_files(f"{backup.folder}/manifest.json"):
        name = f"{_VERIFICATION_PREFIX}{format_backup_time(time.time())}.json"
        write_json(destination, f"{backup.folder}/{name}", verification)


def mark_as_suspect(destination: Destination, backup: Summary, left_out: t.Mapping[str, str]) -> None:
    name = f"{_SUSPICION_PREFIX}{format_backup_time(time.time())}.json"
    write_json(destination, f"{backup.folder}/{name}", {"left_out": left_out})


def mark_as_abandoned(destination: Destination, backup: Backup, explanation: str) -> None:
    write_json(destination, f"{backup.folder}/dead.json", {"why": explanation, "at": format_utc()})


def mark_as_removed(destination: Destination, backup: AnyBackup) -> None:
    """Mark a backup as removed. `unneeded_files` deletes its files later."""
    note = {"at": format_utc(), "why": "other backups may need files that lie here"}
    write_json(destination, f"{backup.folder}/{REMOVAL_MARKER}", note)


def read_backup(destination: Destination, folder: str) -> Backup | None:
    """Read a backup from `manifest.json`, or from `begun.json` if it is unfinished.

    Return None if there is neither file, or if another program wrote it. Raise TaskError if it cannot be read.
    """
    for file_name in ("manifest.json", "begun.json"):
        try:
            if data := read_json(destination, f"{folder}/{file_name}"):
                return _build_backup_from_json(folder, data) if "format" in data else None
        except TaskError as error:
            raise TaskError(f"backup {folder} cannot be read: {error.msg}", error.reason, resumable=False) from error
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            raise TaskError(
                f"{folder}/{file_name} is damaged, for example by an incomplete copy. Copy this file again. If you "
                "cannot, the backup is lost: delete only this file, because other backups may need the other files.",
                Reason.DAMAGED,
                resumable=False,
            ) from error
    return None


def _build_backup_from_json(folder: str, data: dict[str, t.Any]) -> Backup:
    """Create a backup from the content of its manifest. Damaged data causes a KeyError, TypeError or similar."""
    data = older_formats.convert_to_current_format(data)
    if not {"name", "id"} <= data["cluster"].keys():
        raise KeyError("cluster")
    names = ("cluster", "moment", "seconds", "window", "asked", "finished", "follows", "verified", "reaches", "reread")
    parts, before = (
        {int(table_id): tuple(map(Part.from_dict, table_parts)) for table_id, table_parts in data[name].items()}
        for name in ("parts", "before")
    )
    return Backup(
        folder=folder,
        catalogue=catalogue.parse_catalogue(data["catalogue"]),
        parts=parts,
        before=before,
        checked=data["checked"] and tuple(data["checked"]),
        **{name: data[name] for name in names},
    )


class BackupList(t.NamedTuple):
    """The backups in a destination."""

    backups: list[Summary]  # the newest first
    unreadable: dict[str, str]  # by folder: why it cannot be read


def list_backups(destination: Destination, cluster: str = "") -> BackupList:
    """List the backups in a destination, also unfinished ones, but not removed ones.

    Args:
        cluster: List only the backups of this cluster. Either its name, or the name of its folder.
    """
    sizes_by_folder: dict[str, dict[str, int]] = {}
    for name, size in destination.list_file_sizes(cluster, FILES_FOLDER).items():
        folder, _slash, file = name.rpartition("/")
        if folder.count("/") == 1:
            sizes_by_folder.setdefault(folder, {})[file] = size
    folders = [
        folder
        for folder, sizes in sizes_by_folder.items()
        if sizes.keys() & {"begun.json", "manifest.json"} and REMOVAL_MARKER not in sizes
    ]

    def read_summary_or_error(folder: str) -> Summary | str | None:
        """Return the summary of a backup, a message if it cannot be read, or None if the folder has no backup."""
        try:
            return _read_summary(destination, folder, sizes_by_folder[folder])
        except TaskError as error:
            if error.reason not in (Reason.DAMAGED, Reason.FORMAT):
                raise
            return error.msg

    summaries = list[Summary]()
    unreadable = dict[str, str]()
    for folder, result in sorted(run_parallel(read_summary_or_error, folders).items()):
        cluster_folder = folder.partition("/")[0]
        if isinstance(result, Summary) and cluster in ("", cluster_folder, result.cluster["name"]):
            summaries.append(result)
        elif isinstance(result, str) and cluster in ("", cluster_folder, cluster_folder.rpartition("-")[0]):
            unreadable[folder] = result
    return BackupList(sorted(summaries, key=lambda summary: summary.seconds, reverse=True), unreadable)


def list_backups_of_cluster(destination: Destination, cluster: t.Mapping[str, str]) -> list[Summary]:
    """Return the readable backups of the cluster with this name, namespace and id, the newest first."""
    backups = list_backups(destination, f"{cluster['name']}-{cluster['id'][:8]}").backups
    return [backup for backup in backups if backup.is_of_cluster(cluster)]


def _read_summary(destination: Destination, folder: str, file_sizes: t.Mapping[str, int]) -> Summary | None:
    """Return the summary of a backup with what has happened to it since; None if the folder has no backup."""
    summary = _read_valid_summary(destination, folder, file_sizes)
    if summary is None and (backup := read_backup(destination, folder)):
        summary = backup.summary
    if summary is None:
        return None
    if verifications := [name for name in file_sizes if name.startswith(_VERIFICATION_PREFIX)]:
        with suppress(ValueError):
            summary = replace(summary, verified=read_json(destination, f"{folder}/{max(verifications)}"))
    for name in sorted(name for name in file_sizes if name.startswith(_SUSPICION_PREFIX)):
        with suppress(ValueError, KeyError, TypeError):
            marker = read_json(destination, f"{folder}/{name}") or {}
            summary = replace(summary, left_out=summary.left_out | marker["left_out"])
    return replace(summary, window=0) if "dead.json" in file_sizes else summary


def _read_valid_summary(destination: Destination, folder: str, file_sizes: t.Mapping[str, int]) -> Summary | None:
    """Read `summary.json` of a backup. Return None if it is missing, damaged or does not match the manifest.

    `file_sizes` has the sizes of the files in the folder, by name.
    """
    if file_sizes.get("summary.json", ARCHIVED) == ARCHIVED:
        return None
    with suppress(ValueError, KeyError, TypeError, AttributeError):
        data = read_json(destination, f"{folder}/summary.json") or {}
        is_known_format = data.pop("format") in older_formats.SUMMARY_FORMATS
        is_current = data.pop("manifest") == file_sizes["manifest.json"]
        data.pop("lies_with", None)  # up to format 3
        return Summary(folder=folder, **data) if is_known_format and is_current else None
    return None


def find_newest_backup_of_whole_databases(backups: t.Iterable[SomeBackup]) -> SomeBackup | None:
    """Return the first backup that has all tables and values of its databases. `backups` must begin with the newest."""
    return next((backup for backup in backups if not backup.asked.get("tables") and not backup.reaches), None)


def write_json(destination: Destination, name: str, data: t.Mapping[str, t.Any]) -> None:
    write_file_once(destination, name, io.BytesIO(_encode_json(data)))


def _encode_json(data: t.Mapping[str, t.Any]) -> bytes:
    # A key that is not UTF-8 has surrogates, which Python escapes as JSON does.
    return json.dumps(data, separators=(",", ":"), ensure_ascii=False).encode(errors="backslashreplace")


def read_json(destination: Destination, name: str) -> dict[str, t.Any] | None:
    """Return the content of a JSON file; None if it does not exist. Raise ValueError if it is damaged."""
    content = destination.open_file(name)
    if content is None:
        return None
    with content:
        return t.cast("dict[str, t.Any]", json.load(content))
