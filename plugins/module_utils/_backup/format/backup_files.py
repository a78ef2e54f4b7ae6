# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The files of a backup.

Every backup has a folder `CLUSTER/BACKUP` with these files:

- `begun.json` is written first. It says what is backed up, and as of which moment.
- `data/ID/NUMBER.HASH.csv.gz` has rows of the table with that id. A small JSON file beside it has their number and
  checksums.
- `manifest.json` is written last and describes the whole backup. Without it the backup is unfinished. It also names
  the files in folders of older backups that this backup reuses, because their rows have not changed.
- `summary.json` has what lists of backups show.
- `identity.vault` has the CA and the passwords, if the user has given a key.
- `verified-TIME.json` has the result of a complete restore. Earlier releases wrote it into the manifest.

No file has to be replaced, so a bucket may forbid that.
"""

from __future__ import annotations

import calendar
import hashlib
import io
import itertools
import json
import time
import typing as t
import zlib
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace

from ..._common.errors import Reason, TaskError
from ..._common.parallel import run_parallel
from ..._common.times import format_utc
from ..refusals import ignore_failures
from ..schema import catalogue
from ..schema.catalogue import Catalogue
from ..storage.bucket import ARCHIVED
from ..storage.destination import Destination, write_file_once
from . import changed_rows, older_formats
from .parts import ChangedRows, Part
from .slices import Slice
from .summary import AnyBackup, Summary

SomeBackup = t.TypeVar("SomeBackup", bound=AnyBackup)

_BYTES_PER_READ = 1 << 20
_TIME_FORMAT = "%Y%m%dT%H%M%SZ"
_VERIFICATION_PREFIX = "verified-"
REMOVAL_MARKER = "removed.json"  # marks a removed backup, some of whose files other backups still need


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

    @property
    def row_count(self) -> int:
        """The number of rows in the backup; 0 if it is unfinished."""
        return sum(part.rows for parts in self.parts.values() for part in parts)

    @property
    def data_files(self) -> list[Part | ChangedRows]:
        """All data files of the backup, including those that it reuses from older backups."""
        return [file for parts in self.parts.values() for part in parts for file in part.files]

    @property
    def size(self) -> int:
        """The size in bytes of all data files, including reused ones."""
        return sum(file.size for file in self.data_files)

    @property
    def size_of_new_files(self) -> int:
        """The size in bytes of the data files that this backup has written itself."""
        return sum(file.size for file in self.data_files if not file.backup)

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
            lies_with=sorted({file.backup for part in self._own_and_reusable_parts for file in part.files} - {""}),
            verified=self.verified,
            databases=[database.name for database in self.catalogue.databases],
            tables=len(self.catalogue.tables),
            rows=self.row_count,
            size=self.size,
            added=self.size_of_new_files,
            left_out=self.catalogue.left_out,
        )

    def path_of_data_file(self, file: Part | ChangedRows) -> str:
        return f"{self.folder_of_other_backup(file.backup or self.name)}/{file.file}"

    @property
    def paths_of_needed_files(self) -> set[str]:
        """The paths of all data and checksum files that the backup uses or may still reuse."""
        parts = self._own_and_reusable_parts
        return {self.path_of_data_file(file) for part in parts for file in part.files} | {
            path_of_checksum_file(self.path_of_data_file(file))
            for part in parts
            if part.bits is not None
            for file in (part.files[0], part.files[-1])
        }

    @property
    def _own_and_reusable_parts(self) -> list[Part]:
        return [part for by_table in (self.parts, self.before) for parts in by_table.values() for part in parts]

    def as_dict(self) -> dict[str, t.Any]:
        """Return the content of `begun.json` or `manifest.json`."""
        return _convert_to_json_dict(
            self, at=self.formatted_time, rows=self.row_count, size=self.size, added=self.size_of_new_files
        )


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


def path_of_checksum_file(data_file: str) -> str:
    """Return the path of the file that has the checksums of a data file's row groups."""
    return data_file.removesuffix(".csv.gz") + ".marks"


def mark_as_begun(destination: Destination, backup: Backup) -> None:
    """Write `begun.json`, which describes a backup until it is finished."""
    _write_json(destination, f"{backup.folder}/begun.json", backup.as_dict())


def finish_backup(destination: Destination, backup: Backup, parts: dict[int, tuple[Part, ...]]) -> Backup:
    """Write the summary, then the manifest of a backup whose parts are complete. Return the finished backup.

    The summary contains the length of the manifest, and is ignored if it belongs to another attempt's manifest.
    """
    finished_backup = replace(backup, parts=parts, before={}, finished=format_utc())
    manifest = _encode_json(finished_backup.as_dict())
    summary = _convert_to_json_dict(finished_backup.summary, manifest=len(manifest))
    _write_json(destination, f"{backup.folder}/summary.json", summary)
    write_file_once(destination, f"{backup.folder}/manifest.json", io.BytesIO(manifest))
    return finished_backup


def save_verification_result(destination: Destination, backup: Backup, verification: dict[str, t.Any]) -> None:
    """Save the result of a complete restore in the backup's folder, unless the backup was removed meanwhile."""
    if destination.list_files(f"{backup.folder}/manifest.json"):
        name = f"{_VERIFICATION_PREFIX}{format_backup_time(time.time())}.json"
        _write_json(destination, f"{backup.folder}/{name}", verification)


def mark_as_abandoned(destination: Destination, backup: Backup, explanation: str) -> None:
    _write_json(destination, f"{backup.folder}/dead.json", {"why": explanation, "at": format_utc()})


def mark_as_removed(destination: Destination, backup: AnyBackup) -> None:
    """Mark a backup as removed. `retention.delete_unneeded_files` deletes its files later."""
    note = {"at": format_utc(), "why": "other backups may need files that lie here"}
    _write_json(destination, f"{backup.folder}/{REMOVAL_MARKER}", note)


def read_backup(destination: Destination, folder: str) -> Backup | None:
    """Read a backup from `manifest.json`, or from `begun.json` if it is unfinished.

    Return None if there is neither file, or if another program wrote it. Raise TaskError if it cannot be read.
    """
    for file_name in ("manifest.json", "begun.json"):
        try:
            if data := _read_json(destination, f"{folder}/{file_name}"):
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
    names = ("cluster", "moment", "seconds", "window", "asked", "finished", "follows", "verified")
    parts, before = (
        {int(table_id): tuple(map(_build_part_from_json, table_parts)) for table_id, table_parts in data[name].items()}
        for name in ("parts", "before")
    )
    return Backup(
        folder=folder,
        catalogue=catalogue.parse_catalogue(data["catalogue"]),
        parts=parts,
        before=before,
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
    for name, size in destination.list_file_sizes(cluster).items():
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


def _read_summary(destination: Destination, folder: str, file_sizes: t.Mapping[str, int]) -> Summary | None:
    """Return the summary of a backup with what has happened to it since; None if the folder has no backup."""
    summary = _read_valid_summary(destination, folder, file_sizes)
    if summary is None and (backup := read_backup(destination, folder)):
        summary = backup.summary
    if summary is None:
        return None
    if verifications := [name for name in file_sizes if name.startswith(_VERIFICATION_PREFIX)]:
        with suppress(ValueError):
            summary = replace(summary, verified=_read_json(destination, f"{folder}/{max(verifications)}"))
    return replace(summary, window=0) if "dead.json" in file_sizes else summary


def _read_valid_summary(destination: Destination, folder: str, file_sizes: t.Mapping[str, int]) -> Summary | None:
    """Read `summary.json` of a backup. Return None if it is missing, damaged or does not match the manifest.

    `file_sizes` has the sizes of the files in the folder, by name.
    """
    if file_sizes.get("summary.json", ARCHIVED) == ARCHIVED:
        return None
    try:
        data = _read_json(destination, f"{folder}/summary.json") or {}
        is_known_format = data.pop("format") in older_formats.SUMMARY_FORMATS
        is_current = data.pop("manifest") == file_sizes["manifest.json"]
        return Summary(folder=folder, **data) if is_known_format and is_current else None
    except (ValueError, KeyError, TypeError, AttributeError):
        return None


def find_newest_backup_of_whole_databases(backups: t.Iterable[SomeBackup]) -> SomeBackup | None:
    """Return the first backup that is not limited to single tables. `backups` must begin with the newest."""
    return next((backup for backup in backups if not backup.asked.get("tables")), None)


def read_part_of_interrupted_run(destination: Destination, backup: Backup, slice: Slice) -> Part | None:
    """Return the files that an interrupted run has already saved for this slice; None if they cannot be used.

    They cannot be used if they begin at another key (each run divides time series differently), or if they need files
    of an older backup that are gone.
    """
    try:
        data = _read_json(destination, f"{backup.folder}/{_path_prefix_of_slice(slice)}.json")
        if not data:
            return None
        after = data.pop("after", None if slice.table.series else slice.after)  # release 1.0 did not save it
        part = _build_part_from_json(data)
        if slice.table.series and not part.mark:
            return None  # an earlier release saved all tags with each row
        needs_older = any(file.backup for file in part.files)
        return part if tuple(after or ()) == (slice.after or ()) and (slice.older or not needs_older) else None
    except (ValueError, KeyError, TypeError):
        return None  # an incomplete file: read the slice again
    except TaskError as error:
        if error.reason != Reason.DAMAGED:
            raise
        return None  # an archived one


class SavedFile(t.NamedTuple):
    """A data file that was written to the destination."""

    file: str
    size: int
    sha256: str


def save_data_file(destination: Destination, backup: Backup, slice: Slice, content: t.BinaryIO) -> SavedFile:
    """Write compressed rows to a data file. The file belongs to the backup only after `write_part_metadata`.

    Its name contains a hash of the content. So two runs that make the same backup at the same time never overwrite each
    other's files.
    """
    digest, size = _compute_sha256_and_size(content)
    content.seek(0)
    saved_file = SavedFile(f"{_path_prefix_of_slice(slice)}.{digest[:8]}.csv.gz", size, digest)
    write_file_once(destination, f"{backup.folder}/{saved_file.file}", content)
    return saved_file


def write_part_metadata(
    destination: Destination, backup: Backup, slice: Slice, part: Part, group_checksums: dict[int, int]
) -> Part:
    """Write the JSON file and the checksum file that describe the data files of a slice. Return `part`.

    Args:
        group_checksums: The checksum of each row group, from which the next backup finds changed rows. For a part with
            changes, only the groups that have changed since the first file are saved.
    """
    if part.bits is not None:
        replaced = part.replaced_groups if part.changes else group_checksums
        checksums = {number: checksum for number, checksum in group_checksums.items() if number in replaced}
        write_file_once(
            destination,
            f"{backup.folder}/{path_of_checksum_file(part.files[-1].file)}",
            io.BytesIO(changed_rows.encode_group_checksums(checksums)),
        )
    _write_json(
        destination, f"{backup.folder}/{_path_prefix_of_slice(slice)}.json", asdict(part) | {"after": slice.after}
    )
    return part


def read_group_checksums(destination: Destination, backup: Backup, part: Part) -> dict[int, int] | None:
    """Return the checksums of a part's row groups, by group number; None if they are not known."""
    first = _read_checksum_file(destination, backup, part) if part.bits is not None else None
    if first is None or not part.changes:
        return first
    later = _read_checksum_file(destination, backup, part.changes[-1])
    replaced = part.replaced_groups
    return None if later is None else {number: first[number] for number in first.keys() - replaced} | later


def _read_checksum_file(
    destination: Destination, backup: Backup, data_file: Part | ChangedRows
) -> dict[int, int] | None:
    """Return the row group checksums that belong to a data file; None if their file is missing or damaged."""
    with ignore_failures(Reason.DAMAGED), suppress(ValueError):
        if content := destination.open_file(path_of_checksum_file(backup.path_of_data_file(data_file))):
            with content:
                return changed_rows.decode_group_checksums(content.read())
    return None


def describe_damaged_files(destination: Destination, backup: Backup, part: Part) -> str:
    """Read the data files of a part, and say which are missing or changed; an empty text if all are intact."""
    return "; ".join(filter(None, (_describe_file_damage(destination, backup, file) for file in part.files)))


def _describe_file_damage(destination: Destination, backup: Backup, data_file: Part | ChangedRows) -> str:
    """Return what is wrong with a data file; an empty text if nothing is."""
    file_name = f"{data_file.file} of backup {data_file.backup}" if data_file.backup else data_file.file
    try:
        content = destination.open_file(backup.path_of_data_file(data_file))
    except TaskError as error:
        if error.reason != Reason.DAMAGED:
            raise
        return f"{file_name} is archived, and must be thawed first"
    if content is None:
        return f"{file_name} is missing"
    with content:
        digest, size = _compute_sha256_and_size(content)
    if size != data_file.size:
        return f"{file_name} has {size} bytes instead of {data_file.size}"
    return "" if digest == data_file.sha256 else f"{file_name} has changed: its SHA-256 is wrong"


def _path_prefix_of_slice(slice: Slice) -> str:
    """Return the beginning of the paths of a slice's files, such as `data/78/000001`."""
    return f"data/{slice.table.id}/{slice.file_name_prefix}"


def _compute_sha256_and_size(content: t.BinaryIO) -> tuple[str, int]:
    digest = hashlib.sha256()
    size = 0
    while chunk := content.read(_BYTES_PER_READ):
        digest.update(chunk)
        size += len(chunk)
    return digest.hexdigest(), size


def _build_part_from_json(data: t.Mapping[str, t.Any]) -> Part:
    last = None if data["last"] is None else tuple(data["last"])
    changes = tuple(ChangedRows(**change) for change in data.get("changes", ()))
    return Part(**{**data, "last": last, "changes": changes, "seen": tuple(data.get("seen", ()))})


def _write_json(destination: Destination, name: str, data: t.Mapping[str, t.Any]) -> None:
    write_file_once(destination, name, io.BytesIO(_encode_json(data)))


def _encode_json(data: t.Mapping[str, t.Any]) -> bytes:
    return json.dumps(data, indent=1, ensure_ascii=False).encode()


def _read_json(destination: Destination, name: str) -> dict[str, t.Any] | None:
    """Return the content of a JSON file; None if it does not exist. Raise ValueError if it is damaged."""
    content = destination.open_file(name)
    if content is None:
        return None
    with content:
        return t.cast("dict[str, t.Any]", json.load(content))
