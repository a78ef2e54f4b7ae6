# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Turns the rows of Flyway's table into records. That table is only read. Pure."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..objects.change import quote_identifier, quote_literal
from .files import Migration, format_version, name_repeatable, parse_version
from .plan import BASELINE, ROLLED_BACK, Record, find_baseline, find_version, index_files

TABLE = "flyway_schema_history"
TAKEN_OVER = "flyway"  # in place of the id of a session
_COLUMNS = {"installed_rank", "version", "description", "type", "script", "checksum", "installed_by", "success"}


def convert_rows(rows: Iterable[Mapping[str, t.Any]]) -> list[Record]:
    """Return a record for the last row of each file. It keeps Flyway's checksum."""
    records: dict[str, Record] = {}
    complete = (row for row in rows if row.keys() >= _COLUMNS)  # another table may have this name
    for row in sorted(complete, key=lambda row: int(row["installed_rank"])):
        version = format_version(row["version"]) if row["version"] else name_repeatable(row["description"])
        is_success = str(row["success"]).lower() in ("t", "true")
        if is_success and row["type"].startswith(("DELETE", "UNDO")):
            deleted = records.pop(version, None)
            if deleted and deleted.is_baseline:  # its file is gone, but the earlier ones must still not run
                records[version] = replace(deleted, file=BASELINE)
        elif row["type"] != "SCHEMA":
            records[version] = Record(
                version=version,
                file=BASELINE if row["type"] == "BASELINE" else row["script"].rpartition("/")[2],
                checksum="" if row["checksum"] is None else str(row["checksum"]),
                statements_done=0,
                is_finished=is_success,
                applied_by=f"{row['installed_by']} with Flyway",
                session_id=TAKEN_OVER,
            )
    return list(records.values())


def choose_schema(histories: Mapping[str, Sequence[Record]], migrations: Sequence[Migration]) -> str | None:
    """Return the schema with the history of this folder, and not that of another application.

    It has most of the folder's files. If none has any, the only table counts unless it has passed their versions.
    """
    files = index_files(migrations)
    shared = {name: sum(_is_record_of(item, files.get(item.key)) for item in histories[name]) for name in histories}
    if any(shared.values()):
        return max(shared, key=lambda name: shared[name])
    if len(histories) != 1:
        return None
    [(schema, records)] = histories.items()
    baseline, reached = find_baseline(records), parse_version(find_version(records))
    has_passed = any(baseline < parse_version(item.version) <= reached for item in migrations if not item.is_baseline)
    return None if has_passed else schema


def select_new(
    theirs: Sequence[Record], ours: Sequence[Record], migrations: Sequence[Migration], table: str
) -> list[Record]:
    """Return the records to take over. Raise Refusal where Flyway would refuse to go on.

    A history that has begun gets only the records of this folder's files, which Flyway has applied meanwhile. A record
    that is rolled back gives way if Flyway has applied the file again.
    """
    files = index_files(migrations)
    kept = {record.version for record in ours if not record.is_rolled_back}
    rolled_back = {record.version for record in ours} - kept
    has_begun = any(record.session_id != ROLLED_BACK for record in ours)
    new = []
    for record in theirs:
        migration = files.get(record.key)
        if record.version in kept or (has_begun and not _is_record_of(record, migration)):
            continue
        if not record.is_finished:
            repair = f"DELETE FROM {table} WHERE NOT success"
            remedy = f"Undo its statements by hand. Then run `flyway repair`, or: {repair}"
            raise Refusal(f"Flyway has failed in {record.file}", Reason.MIGRATION_INCOMPLETE, remedy, resumable=False)
        if migration and not migration.has_checksum(record.checksum):
            if not migration.is_repeatable and not migration.is_baseline:
                raise _build_refusal_for_change(migration, record, table)
            if migration.is_repeatable and record.version in rolled_back:
                continue
        new.append(record)
    return new


def refuse_files_without_schema(pending: Sequence[Migration], schema: str) -> None:
    """Raise Refusal if Flyway has worked in a schema of its own, and a pending file would use `public` instead."""
    if schema == "public":
        return
    names_schema = re.compile(rf'\bsearch_path\b|(?<!\w){re.escape(schema)}"?\.', re.IGNORECASE)
    for migration in pending:
        if not names_schema.search(migration.placeholders.fill_verbatim(migration.read_text())):
            cause = f"Flyway has run its files in schema {schema}, but {migration.name} would run in schema public"
            remedy = f"Begin each pending file with: SET search_path = {quote_identifier(schema)}, public;"
            raise Refusal(cause, Reason.INVALID_OPTION, remedy, option="migrations", resumable=False)


def _is_record_of(record: Record, migration: Migration | None) -> bool:
    return migration is not None and (migration.name == record.file or migration.has_checksum(record.checksum))


def _build_refusal_for_change(migration: Migration, record: Record, table: str) -> Refusal:
    script = quote_literal(f"%{record.file}")
    accept = f"UPDATE {table} SET checksum = {migration.flyway_checksum} WHERE script LIKE {script}"
    remedy = f"Put the old file back. If the change needs no applying, run `flyway repair`, or: {accept}"
    cause = f"{migration.name} has changed since Flyway applied it"
    return Refusal(cause, Reason.MIGRATION_CHANGED, remedy, resumable=False)
