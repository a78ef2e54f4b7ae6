# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The files with the rows of a backup, in `CLUSTER/files/BACKUP/TABLE-ID`.

- `SLICE.HASH.csv.gz` has rows. SLICE is a number, or the start of a time window.
- `SLICE.HASH.marks` has the checksums of their groups, for a relational table.
- `SLICE.json` describes both, so that the next run can continue an interrupted backup.
- `SLICE.HASH.json.gz` is an index, see `periods`.
"""

from __future__ import annotations

import hashlib
import io
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..refusals import ignore_failures
from ..storage.destination import Destination, write_file_once
from . import changed_rows, table_csv
from .backup_files import Backup, read_json, write_json
from .parts import ChangedRows, Part
from .slices import Slice

_BYTES_PER_READ = 1 << 20


def path_of_checksum_file(data_file: str) -> str:
    """Return the path of the file that has the checksums of a data file's row groups."""
    return data_file.removesuffix(".csv.gz") + ".marks"


def list_paths_of_part(backup: Backup, part: Part) -> set[str]:
    """Return the paths of all data and checksum files of a part; of an index only its own."""
    if not part.file:
        return set()
    with_checksums = () if part.bits is None else (part.files[0], part.files[-1])
    checksum_files = {path_of_checksum_file(backup.path_of_data_file(file)) for file in with_checksums}
    return {*map(backup.path_of_data_file, part.files), *checksum_files}


def read_part_of_interrupted_run(destination: Destination, backup: Backup, slice: Slice) -> Part | None:
    """Return the files that an interrupted run has already saved for this slice; None if they cannot be used.

    They cannot be used if they have other bounds (each run divides time series differently), or if they need files of
    an older backup that are gone.
    """
    try:
        data = read_json(destination, backup.path_of_new_file(f"{_path_prefix_of_slice(slice)}.json"))
        if not data or tuple(data.pop("after") or ()) != (slice.after or ()):
            return None
        part = Part.from_dict(data)
        if slice.table.series and slice.until and not (part.last and part.last <= slice.until):
            return None
        return part if slice.older or not any(file.backup for file in part.files) else None
    except (ValueError, KeyError, TypeError):
        log_ignored_error()
        return None  # an incomplete file: read the slice again
    except TaskError as error:
        if error.reason != Reason.DAMAGED:
            raise
        log_ignored_error()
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
    write_file_once(destination, backup.path_of_new_file(saved_file.file), content)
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
            backup.path_of_new_file(path_of_checksum_file(part.files[-1].file)),
            io.BytesIO(changed_rows.encode_group_checksums(checksums)),
        )
    if not slice.table.series or part.rows * 100 >= table_csv.count_rows_per_slice(slice.table):  # others are soon read
        description = part.as_dict() | {"after": slice.after}
        write_json(destination, backup.path_of_new_file(f"{_path_prefix_of_slice(slice)}.json"), description)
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
        log_ignored_error()
        return f"{file_name} is archived, and must be thawed first"
    if content is None:
        return f"{file_name} is missing"
    with content:
        digest, size = _compute_sha256_and_size(content)
    if size != data_file.size:
        return f"{file_name} has {size} bytes instead of {data_file.size}"
    return "" if digest == data_file.sha256 else f"{file_name} has changed: its SHA-256 is wrong"


def _path_prefix_of_slice(slice: Slice) -> str:
    """Return the beginning of the paths of a slice's files, such as `78/000001`."""
    return f"{slice.table.id}/{slice.file_name_prefix}"


def _compute_sha256_and_size(content: t.BinaryIO) -> tuple[str, int]:
    digest = hashlib.sha256()
    size = 0
    while chunk := content.read(_BYTES_PER_READ):
        digest.update(chunk)
        size += len(chunk)
    return digest.hexdigest(), size
