# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares migrations with the records of a database."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from ..._common.errors import Reason, Refusal, TaskError
from ..objects.change import quote_literal
from .files import Migration, parse_version
from .reach import Namespaces


@dataclass(frozen=True)
class Record:
    """A row of the table of migrations."""

    version: str
    file: str
    checksum: str
    statements_done: int
    is_finished: bool
    applied_by: str
    is_running: bool = False  # whether the session that has begun it still exists
    is_rolled_back: bool = False  # whether a rollback has undone all its effects but those on time series


def find_version(records: Sequence[Record]) -> str:
    """Return the highest version that is wholly applied; "" if there is none."""
    return max((record.version for record in records if record.is_finished), key=parse_version, default="")


def list_pending(migrations: Sequence[Migration], records: Sequence[Record], table: str) -> list[Migration]:
    """Return the migrations to apply. Raise Refusal if the records do not fit them."""
    by_version = {migration.version: migration for migration in migrations}
    rolled_back = {record.version for record in records if record.is_rolled_back}
    records = [record for record in records if not record.is_rolled_back]
    for record in records:
        migration = by_version.get(record.version)
        if record.is_running:
            raise build_refusal_for_other_run(record.file, record.applied_by)
        if not record.is_finished:
            cause = f"{record.file} is half applied: {_describe_progress(record)}"
            remedy = explain_repair(record.version, migration.checksum if migration else record.checksum, table)
            raise Refusal(cause, Reason.MIGRATION_INCOMPLETE, remedy, resumable=False)
        if migration and migration.checksum != record.checksum:
            accept = f"UPDATE {table} SET checksum = '{migration.checksum}' {_select(record.version)}"
            remedy = f"Put the old file back, and write the change into a new one. If it needs no applying: {accept}"
            cause = f"{migration.name} has changed since it was applied"
            raise Refusal(cause, Reason.MIGRATION_CHANGED, remedy, resumable=False)
    recorded, version = {record.version for record in records}, find_version(records)
    pending = [migration for migration in migrations if migration.version not in recorded]
    new = [migration for migration in pending if migration.version not in rolled_back]
    if new and parse_version(new[0].version) < parse_version(version):
        cause = f"{new[0].name} was never applied, but the database has the later version {version}"
        raise Refusal(cause, Reason.MIGRATION_CHANGED, f"Give the file a version above {version}.", resumable=False)
    return pending


def count_safe_to_apply(pending: Sequence[Migration], records: Sequence[Record], namespaces: Namespaces) -> int:
    """Return the number of files before the first one whose effects may have outlived a rollback."""
    checksums = {record.version: record.checksum for record in records if record.is_rolled_back}
    for position, migration in enumerate(pending):
        if migration.version in checksums:
            is_relational = all(namespaces.admit_as_relational(item.text) for item in migration.read_statements())
            if migration.checksum != checksums[migration.version] or not is_relational:
                return position
    return len(pending)


def build_error_after_rollback(migration: Migration, table: str) -> TaskError:
    cause = f"{migration.name} is half applied: a rollback has kept what it did to time series, and undone the rest"
    remedy = explain_repair(migration.version, migration.checksum, table)
    return TaskError(cause, Reason.MIGRATION_INCOMPLETE, remedy, resumable=False)


def warn_of_missing_files(migrations: Sequence[Migration], records: Sequence[Record]) -> list[str]:
    versions = {migration.version for migration in migrations}
    missing = [record.file for record in records if record.version not in versions]
    if not missing:
        return []
    more = f" and {len(missing) - 1} more" if missing[1:] else ""
    return [f"the database has got {missing[0]}{more}, which the folder lacks."]


def build_refusal_for_other_run(file: str, who: str = "") -> Refusal:
    cause = f"another run{f' ({who})' if who else ''} has begun {file}"
    return Refusal(cause, Reason.LOCKED, "Run again when it has ended.")


def explain_repair(version: str, checksum: str, table: str) -> str:
    table = re.sub(r'^"defaultdb"\.', "defaultdb.", table)  # Ansible's JSON output would put backslashes before quotes
    complete = f"UPDATE {table} SET finished_at = now(), checksum = '{checksum}' {_select(version)}"
    return (
        f"Either undo its statements by hand, and run: DELETE FROM {table} {_select(version)}; "
        f"or apply the others by hand, and run: {complete}"
    )


def _select(version: str) -> str:
    return f"WHERE version = {quote_literal(version)}"


def _describe_progress(record: Record) -> str:
    if not record.statements_done:
        return "its first statement or transaction may have taken effect"
    return f"up to statement {record.statements_done}, and perhaps the next statement or transaction"
