# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Closes the gaps of the read-only mode, and looks for writes that have come through them.

In relational tables, that mode allows COPY, `WITH … INSERT`, `nextval`, and the COMMIT of an open transaction.
"""

from __future__ import annotations

from ..._common.errors import Reason, TaskError
from ..._common.log import suppress
from ..._sql.objects.change import quote_literal
from ..format.backup_files import Backup
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import ignore_failures
from ..restoring.loading import has_same_rows_as_backup
from ..restoring.restore_plan import RestoredItem
from ..restoring.table_parts import list_table_parts
from ..saving.unchanged_slices import list_tables_changed_since
from ..schema.items import Item

_CLIENTS = (
    "SELECT session_id FROM kwdb_internal.cluster_sessions WHERE application_name NOT LIKE '$ internal%' LIMIT ALL"
)


def end_client_sessions(session: RetryingSession) -> None:
    with ignore_failures(Reason.UNSUPPORTED):  # their writes are still found
        for row in session.run_sql(_CLIENTS):
            if row["session_id"]:  # a node that does not answer has a row without one
                with ignore_failures(*REFUSAL_REASONS):  # it has just ended
                    session.run_sql(f"CANCEL SESSION IF EXISTS {quote_literal(row['session_id'])}")


def list_unsaved_tables(session: RetryingSession, backup: Backup) -> list[str]:
    """Return the relational tables and sequences that differ from the backup."""
    items = [item for item in backup.catalogue.items if not item.series and item.kind != "view"]
    with suppress(TaskError):  # without the statistics of ranges, all are compared
        written = set(list_tables_changed_since(session, backup.seconds))
        items = [
            item
            for item in items
            if item.display_name in written or item.kind == "sequence" or " INTERLEAVE " in item.create
        ]
    return [item.display_name for item in items if not _is_as_saved(session, backup, item)]


def _is_as_saved(session: RetryingSession, backup: Backup, item: Item) -> bool:
    if item.kind == "sequence":
        [row] = session.run_sql(f"SELECT last_value, is_called FROM {item.sql_name}")
        return (row["last_value"], row["is_called"]) == (item.value, item.called)
    parts = list_table_parts(backup, [RestoredItem(item, item.database, item.name, item.name)])
    return all(has_same_rows_as_backup(session, part) for part in parts)
