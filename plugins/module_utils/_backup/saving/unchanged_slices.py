# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds slices that nobody has written to since an older backup. Their parts are reused without reading a row.

The engine stores for each range when a row in it was last written, as the time of the transaction (pkg/storage/mvcc.go,
updateStatsOnPut and ...OnResolve, of KWDB 3.2.1). First, all keys are counted as of the new backup's moment, which
costs a tenth of a checksum. After that, no transaction can write a row before this moment, and those that were running
have ended.

A change of a table's definition may give its rows other values without writing them, or write them to other ranges. So
all rows are compared after such a change. They are also compared if rows were only added to a slice: the engine counts
replaced values, but its consistency check may correct these counts (pkg/kv/kvserver/replica_consistency.go).
"""

from __future__ import annotations

import math
import re
import typing as t
from dataclasses import dataclass, field

from ..._common.errors import TaskError
from ..._common.log import suppress
from ..._common.parallel import TaskQueue
from ..._sql.objects.change import quote_identifier, quote_literal
from ..format import backup_files, changed_rows
from ..format.backup_files import Backup
from ..format.slices import Slice
from ..reconnecting_session import OpenSession, RetryingSession, run_in_parallel_sessions
from ..schema.items import Item, format_object_name
from .rollbacks import may_have_rolled_back_since

# Table, index, and the first column of the key if that is a whole number.
_KEY = re.compile(r"/Table/(\d+)(?:/(\d+)(?:/(-?\d+)(?=/|$))?)?")
_INTERLEAVED = "INTERLEAVE IN PARENT"  # the rows of such a table are in the ranges of another table
# Tolerance in seconds. A range that was created by a split may report the beginning of the split, although rows were
# written until its end. A range that an import has written to reports the time of a single node's clock.
_TOLERANCE = 60

KeyPosition = tuple[float, float, float]  # table, index, and the first column of a key
KeySpan = tuple[float, float]  # first and last value of the key's first column


@dataclass
class WrittenKeyRanges:
    """Where tables were written to, by table id. A table without an entry may have changed anywhere."""

    rows: dict[int, int] = field(default_factory=dict)  # number of rows as of the new backup's moment
    spans: dict[int, list[KeySpan]] = field(default_factory=dict)

    def is_unchanged(self, slice: Slice) -> bool:
        """Return whether nobody has written to the slice since the older backup; False if that is not known."""
        table_id = slice.table.id
        if table_id not in self.rows or slice.table.series:
            return False
        if not changed_rows.has_integer_first_key_column(slice.table):
            return not self.spans[table_id]
        first = int(slice.after[0]) if slice.after else -math.inf
        last = int(slice.until[0]) if slice.until else math.inf
        return not any(low <= last and first <= high for low, high in self.spans[table_id])


def query_written_key_ranges(
    open_session: OpenSession, session_count: int, backup: Backup, tables: t.Sequence[Item]
) -> WrittenKeyRanges:
    """Return the key ranges of these tables that were written to since the previous backup, and their row counts.

    The result is empty if the engine does not report it, or if the previous backup is not of this cluster's past.
    """
    written = WrittenKeyRanges()
    tables = [item for item in tables if _INTERLEAVED not in item.create.upper()]
    if not tables or backup.seconds < backup_files.parse_backup_time(backup.follows):
        return written
    since = (int(backup_files.parse_backup_time(backup.follows)) - _TOLERANCE) * 10**9
    with suppress(TaskError), RetryingSession(open_session) as session:
        if may_have_rolled_back_since(session, backup_files.parse_backup_time(backup.follows)):
            return written
        indexes = _read_primary_indexes(session, {item.database for item in tables}, backup.moment, since)
        tables = [item for item in tables if item.id in indexes]

        def query_written_key_spans(items: t.Sequence[Item]) -> None:
            ranges = _query_recently_written_ranges(session, since)
            for item in items:
                written.spans[item.id] = _clip_ranges_to_table(ranges, item.id, indexes[item.id][0])

        def count_rows(session: RetryingSession, item: Item) -> None:
            index = quote_identifier(indexes[item.id][1])
            query = (
                f"SELECT count(*) AS rows FROM {item.sql_name}@{index} AS OF SYSTEM TIME {quote_literal(backup.moment)}"
            )
            written.rows[item.id] = session.run_sql(query)[0]["rows"]

        query_written_key_spans(tables)
        if partly_written := [item for item in tables if not _is_whole_table_covered(written.spans[item.id])]:
            run_in_parallel_sessions(open_session, TaskQueue(partly_written), session_count, count_rows, lambda: None)
            query_written_key_spans(partly_written)
        return written
    return WrittenKeyRanges()


def list_tables_changed_since(session: RetryingSession, seconds: float) -> list[str]:
    """Return the relational tables that were created, altered or perhaps written to since this Unix time."""
    since = int(seconds * 10**9)
    ranges = _query_recently_written_ranges(session, since)
    databases = {
        row["database_name"] for row in session.run_sql("SHOW DATABASES") if row["engine_type"] != "TIME SERIES"
    }
    tables = session.run_sql(
        f"SELECT table_id, database_name, schema_name, name, mod_time_logical >= {since} AS is_altered "
        "FROM kwdb_internal.tables WHERE state = 'PUBLIC' AND database_name != 'system' LIMIT ALL"
    )
    return sorted(
        format_object_name(row["database_name"], row["schema_name"], row["name"])
        for row in tables
        for begin, end in [((row["table_id"], -math.inf, -math.inf), (row["table_id"], math.inf, math.inf))]
        if row["database_name"] in databases
        and (row["is_altered"] or any(first <= end and last > begin for first, last in ranges))
    )


def _read_primary_indexes(
    session: RetryingSession, databases: set[str], moment: str, since: int
) -> dict[int, tuple[int, str]]:
    """Return the number and name of the primary index of each table, by table id.

    Omit tables whose definition has changed between `since`, in nanoseconds of the epoch, and `moment`.
    """
    return {
        row["descriptor_id"]: (row["index_id"], row["index_name"])
        for database in sorted(databases)
        for schema in [f"{quote_identifier(database)}.kwdb_internal"]
        for row in session.run_sql(
            f"SELECT descriptor_id, index_id, index_name FROM {schema}.table_indexes JOIN {schema}.tables ON table_id = descriptor_id"
            f" AS OF SYSTEM TIME {quote_literal(moment)} WHERE index_type = 'primary' AND mod_time_logical < {since}"
        )
    }


def _query_recently_written_ranges(session: RetryingSession, since: int) -> list[tuple[KeyPosition, KeyPosition]]:
    """Return the first and last key of each range that may have been written to after `since` (Unix nanoseconds).

    This includes ranges with unfinished writes, and those without statistics.
    """
    query = "SELECT start_pretty, end_pretty, kwdb_internal.range_stats(start_key) AS stats FROM kwdb_internal.ranges_no_leases"
    ranges = []
    for row in session.run_sql(query):
        stats = row["stats"] or {}
        if stats.get("intent_count") != 0 or stats.get("last_update_nanos", math.inf) >= since:
            ranges.append(
                (_parse_range_key(row["start_pretty"], -math.inf), _parse_range_key(row["end_pretty"], math.inf))
            )
    return ranges


def _parse_range_key(key: str, unknown_value: float) -> KeyPosition:
    """Parse a range key such as `/Table/78/1/1000` into table id, index id and first key column.

    `unknown_value` stands for a column that is not an integer.
    """
    match = _KEY.match(key)
    if not match:  # the engine's own keys come before all tables
        return (math.inf if key == "/Max" else -math.inf, -math.inf, -math.inf)
    # A key with fewer columns comes before all keys that begin with it. A column that cannot be parsed may have any value.
    # Use whole numbers, because a float would lose the last digits of row numbers that the engine generates.
    rest = -math.inf if match.end() == len(key) else unknown_value
    table, index, first = (int(part) if part else rest for part in match.groups())
    return table, index, first


def _clip_ranges_to_table(
    ranges: t.Iterable[tuple[KeyPosition, KeyPosition]], table_id: int, index_id: int
) -> list[KeySpan]:
    """Return the lowest and highest key of the table in each of these ranges that overlaps its index."""
    begin, end = (table_id, index_id, -math.inf), (table_id, index_id, math.inf)
    return [(max(first, begin)[2], min(last, end)[2]) for first, last in ranges if first <= end and last > begin]


def _is_whole_table_covered(spans: list[KeySpan]) -> bool:
    reached = -math.inf
    for first, last in sorted(spans):
        if first > reached:
            return False
        reached = max(reached, last)
    return reached == math.inf
