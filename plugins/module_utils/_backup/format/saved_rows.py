# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the rows of a backup from its files."""

from __future__ import annotations

import gzip
import io
import typing as t
from collections import defaultdict
from itertools import islice
from operator import itemgetter

from ..._common.errors import Reason, TaskError
from ..._sql import raw_text
from ..schema import tags
from ..schema.items import Item
from ..storage.destination import Destination
from . import changed_rows, table_csv
from .backup_files import Backup
from .parts import ChangedRows, Part

_ROWS_AT_A_TIME = 1000  # rows that are processed at a time
_MOST_GROUPED_BYTES = 40 << 20  # that a session keeps in memory to group rows by device
_BYTES_OF_DEVICE = 250  # beside its rows


def read_rows_of_part(
    destination: Destination, backup: Backup, table: Item, part: Part, *, by_device: bool = False
) -> t.Iterator[list[str | None]]:
    """Yield all rows of a part of a backup, in any order.

    Rows that changed later are in files of their own, each of which replaces whole groups of rows.
    """
    if part.period:
        raise TaskError(f"the index {backup.path_of_data_file(part)} was damaged during the restore.", Reason.DAMAGED)
    groups_of_changes = [set(changed_rows.decode_group_numbers(change.groups)) for change in part.changes]
    for position, file in enumerate(part.files):
        replaced = set[int]().union(*groups_of_changes[position:])
        file_rows = _read_rows_of_file(destination, backup, table, file, by_device=by_device)
        while replaced and (rows := list(islice(file_rows, _ROWS_AT_A_TIME))):
            numbers = changed_rows.convert_keys_to_numbers(table, list(zip(*rows, strict=True)))
            yield from (
                row for row, number in zip(rows, numbers, strict=True) if number >> (part.bits or 0) not in replaced
            )
        yield from file_rows  # all of them, if none was replaced


def read_device_tags(destination: Destination, backup: Backup, table: Item) -> t.Iterator[list[str | None]]:
    """Yield the tags of each device of a time series, in the columns of `tags.build_device_table`."""
    parts, device_table = backup.parts[table.id], tags.build_device_table(table)
    if tag_part := next((part for part in parts if part.devices is not None), None):
        if tag_part.has_files:
            yield from _read_rows_of_file(destination, backup, device_table, tag_part)
        return
    # Earlier releases saved the tags with each row. The rows that were read last have the present tags.
    tags_by_device: dict[tuple[str | None, ...], list[str | None]] = {}
    for part in sorted(parts, key=lambda part: part.backup or backup.name):
        for row in _read_rows_of_file(destination, backup, device_table, part):
            tags_by_device[tuple(row[: len(device_table.key)])] = row
    yield from tags_by_device.values()


def _read_rows_of_file(
    destination: Destination, backup: Backup, table: Item, data_file: Part | ChangedRows, *, by_device: bool = False
) -> t.Iterator[list[str | None]]:
    """Yield the rows of a file, with only those columns that the table has."""
    path = backup.path_of_data_file(data_file)
    content = destination.open_file(path)
    if content is None:
        raise TaskError(
            f"the backup file {path} was deleted during the restore. Restore another backup.", Reason.DAMAGED
        )
    with (
        content,
        gzip.open(content) as packed,
        io.TextIOWrapper(packed, "utf-8", raw_text.ERRORS, newline="\n") as lines,
    ):
        rows = table_csv.parse_csv_rows(lines)
        header, names = next(rows, []), [column.name for column in table.columns]
        if by_device:
            positions = [header.index(tag.name) for tag in tags.parse_tag_columns(table).primary]
            rows = table_csv.parse_csv_rows(_group_by_device(lines, len(header), positions))
        if table.series and header == names[: len(header)] != names:  # the other columns were added later
            yield from ([*row, *[None] * (len(names) - len(header))] for row in rows)
            return
        if header == names or not set(names) <= set(header):
            yield from rows
            return
        positions = [header.index(name) for name in names]
        yield from ([row[position] for position in positions] for row in rows)


def _group_by_device(lines: t.Iterator[str], width: int, tag_positions: list[int]) -> t.Iterator[str]:
    """Yield the text of each row so that those of a device are adjacent, and in their order, as far as memory allows.

    A cluster with `durability=sync` syncs its disks for each device in a statement.
    """
    device_of = itemgetter(*(position - width for position in tag_positions))
    last_fields = width - min(tag_positions)
    records = table_csv.join_lines_of_rows(lines)
    while True:
        groups = defaultdict[object, list[str]](list)
        size = 0
        for record in records:
            if record.count(",") == width - 1:
                device = device_of(record[:-1].replace('"', "").rsplit(",", last_fields))
            else:
                [row] = table_csv.parse_csv_rows([record])
                device = device_of([(value or "").replace('"', "") for value in row])
            groups[device].append(record)
            size += record.__sizeof__()
            if size + len(groups) * _BYTES_OF_DEVICE > _MOST_GROUPED_BYTES:
                break
        if not groups:
            return
        for device in sorted(groups, key=str):
            yield from groups.pop(device)
