# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Notices a rollback, after which ranges look as if nobody had written to them, and ids of tables are given out again.

Every upgrade with a snapshot and every rollback ends by switching off the read-only mode. The row of that setting has
the time.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.times import to_unix_time
from ..._engine.profiles import READ_ONLY_SETTING
from ..format import periods
from ..format.backup_files import Backup, format_backup_time
from ..reconnecting_session import RetryingSession
from ..schema.descriptors import read_descriptors
from ..storage.destination import Destination

_OPENED = f"""SELECT "lastUpdated"::STRING AS moment FROM system.settings WHERE name = '{READ_ONLY_SETTING}' AND value = 'false'"""
_MODIFIED = "SELECT table_id, mod_time_logical::STRING AS moment FROM kwdb_internal.tables LIMIT ALL"


def may_have_rolled_back_since(session: RetryingSession, seconds: float) -> bool:
    return any((to_unix_time(row["moment"]) or seconds) >= seconds for row in session.run_sql(_OPENED))


def omit_files_of_other_tables(
    session: RetryingSession, destination: Destination, backup: Backup, *, opens_indexes: bool
) -> Backup:
    """Return the backup without the reusable parts of each table that is younger than one of its files.

    Args:
        opens_indexes: Whether to look at closed periods, too, in which release 1.4 may have put such files.
    """
    if not backup.before or not may_have_rolled_back_since(session, 0):
        return backup
    modified = {row["table_id"]: row["moment"] for row in session.run_sql(_MODIFIED)}
    before = dict(backup.before)
    for table_id, descriptor in read_descriptors(session.run_sql, backup.before).items():
        # The engine stores the time of creation with the first change of a table.
        nanoseconds = int(descriptor.get("createAsOfTime", {}).get("wallTime", 0)) or modified.get(table_id) or 0
        created = format_backup_time(float(nanoseconds) / 1e9)
        parts = periods.walk_parts(destination, backup, before[table_id]) if opens_indexes else before[table_id]
        if any(part.has_files and part.backup < created for part in parts):
            del before[table_id]
    return replace(backup, before=before)
