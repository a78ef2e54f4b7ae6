# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds what somebody has written to a database since a backup. Of most time series rows, it compares only aggregates."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from .._backup.format import periods, saved_rows, series_rows, table_csv
from .._backup.format.backup_files import Backup
from .._backup.format.parts import Part, pair_with_starts
from .._backup.format.series_rows import Key
from .._backup.format.slices import Slice
from .._backup.reconnecting_session import RetryingSession, TextRows
from .._backup.restoring import comparison, loading
from .._backup.rollback.last_writes import list_unsaved_tables
from .._backup.saving import series
from .._backup.schema import tags
from .._backup.schema.catalogue import Catalogue, read_catalogue
from .._backup.schema.items import Item
from .._backup.storage.destination import Destination


def list_changes(session: RetryingSession, location: Destination, backup: Backup) -> list[str]:
    """Return the objects that were created, altered or dropped, and the tables with other rows."""
    saved, asked = backup.catalogue, backup.asked
    current = read_catalogue(session.run_sql, asked["databases"], asked["tables"], False, previous_catalogue=saved)
    altered = {name for name, _definition in _list_definitions(saved) ^ _list_definitions(current)}
    same = saved.leave_out({item: "" for item in saved.items if item.display_name in altered})
    time_series = (_Series(session, location, backup, item) for item in same.tables if item.series)
    return [
        *sorted(name for name in altered if f"table {name}" not in saved.left_out),
        *list_unsaved_tables(session, replace(backup, catalogue=same)),
        *(each.item.display_name for each in time_series if each.has_changed()),
    ]


def _list_definitions(catalogue: Catalogue) -> set[tuple[str, str]]:
    return {
        *((item.display_name, f"{item.id} {item.create}") for item in catalogue.items),
        *((program.display_name, program.create) for program in catalogue.programs),
        *((f"database {database.name}", "") for database in catalogue.databases),
        *((f"user {user['name']}", "") for user in catalogue.users),
    }


class _Series:
    """A time series, which is compared from its oldest part to its newest."""

    def __init__(self, session: RetryingSession, location: Destination, backup: Backup, item: Item) -> None:
        self.session = session
        self.location = location
        self.backup = backup
        self.item = item
        self._table = tags.remove_secondary_tags(self.item)
        self._may_have_expired = "retentions 0s" not in self.item.create  # until the first row that is left

    def has_changed(self) -> bool:
        parts = self.backup.parts[self.item.id]
        device_table = tags.build_device_table(self.item)
        devices = series_rows.read_rows_of_time_window(self.session, device_table, self.item.sql_name, None, None)
        return all(part.mark != devices.checksum for part in parts) or self._have_parts_changed(parts, None)

    def _have_parts_changed(self, parts: t.Sequence[Part], start: Key | None) -> bool:
        windows = list(pair_with_starts(parts, start))
        slices = [Slice(self._table, after=after, until=part.last, older=part) for after, part in windows]
        groups = series.group_adjacent_series_slices(slices, self.backup.seconds, 0)
        unchanged = {each.after for group in groups for each in series.find_unchanged_slices(self.session, group)}
        for after, part in windows:
            rows = part.rows
            if after not in unchanged:
                rows = series_rows.count_rows(self.session, self._table, self.item.sql_name, after, part.last)
                if self._has_part_changed(part, after, rows):
                    return True
            if rows:
                self._may_have_expired = False
        return False

    def _has_part_changed(self, part: Part, after: Key | None, rows: int) -> bool:
        if rows > part.rows or (rows < part.rows and not self._may_have_expired):
            return True
        if not rows or (part.period and not self._may_have_expired):
            return False
        if part.period:  # expired rows can hide new ones in a count
            entries = periods.read_index(self.location, self.backup, part)
            return entries is None or self._have_parts_changed(entries, after)

        def has_unsaved_rows(found: TextRows) -> bool:
            saved = saved_rows.read_rows_of_part(self.location, self.backup, self._table, part)
            current = loading.convert_rows_to_backup_format(self._table, found)
            return comparison.compare_rows(self._table, saved, current).added > 0

        query = table_csv.build_slice_query(self._table, "", after, part.last)
        return self.session.stream_query_result(query, has_unsaved_rows)
