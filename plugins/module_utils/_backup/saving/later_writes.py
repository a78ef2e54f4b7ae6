# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds what somebody has written to a database since its last backup. It reads only the newest rows of time series."""

from __future__ import annotations

from ..format import series_rows
from ..format.backup_files import Backup
from ..format.parts import pair_with_starts
from ..format.slices import Slice
from ..reconnecting_session import RetryingSession
from ..schema import tags
from ..schema.catalogue import read_catalogue
from ..schema.items import Item
from . import series


def list_changed_definitions(session: RetryingSession, backup: Backup) -> list[str]:
    """Return the objects that were created, altered or dropped."""
    saved, asked = backup.catalogue, backup.asked
    current = read_catalogue(session.run_sql, asked["databases"], asked["tables"], False, previous_catalogue=saved)
    before, after = ({(item.display_name, item.id, item.create) for item in each.items} for each in (saved, current))
    changed = {name for name, _id, _create in before ^ after}
    users = {user["name"] for user in saved.users} ^ {user["name"] for user in current.users}
    return [
        *sorted(name for name in changed if f"table {name}" not in saved.left_out),
        *(f"user {name}" for name in sorted(users)),
    ]


def has_series_changed(session: RetryingSession, backup: Backup, item: Item) -> bool:
    """Return whether a time series has other devices, another number of rows, or other values in its newest parts."""
    parts = backup.parts[item.id]
    devices = series_rows.read_rows_of_time_window(session, tags.build_device_table(item), item.sql_name, None, None)
    if all(part.mark != devices.checksum for part in parts):
        return True
    table = tags.remove_secondary_tags(item)
    slices = [Slice(table, after=after, until=part.last, older=part) for after, part in pair_with_starts(parts)]
    groups = series.group_adjacent_series_slices(slices, backup.seconds, 0)
    unchanged = {each.after for group in groups for each in series.find_unchanged_slices(session, group)}
    may_have_expired = "retentions 0s" not in item.create  # that takes the oldest rows
    for after, part in pair_with_starts(parts):
        rows = part.rows
        if after not in unchanged:
            rows = series_rows.count_rows(session, table, item.sql_name, after, part.last)
            if rows > part.rows or (rows < part.rows and not may_have_expired):
                return True
            if rows == part.rows and part.mark and not part.period:
                current = series_rows.read_rows_of_time_window(session, table, item.sql_name, after, part.last)
                if current.checksum != part.mark:
                    return True
        may_have_expired = may_have_expired and not rows
    return False
