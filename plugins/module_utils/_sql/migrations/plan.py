# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares migrations with the records of a database."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.wording import join_first_few, user_option_name
from ..objects.change import quote_literal
from .files import Migration, parse_version
from .namespaces import Namespaces
from .placeholders import find_password

BASELINE = "<< baseline >>"  # in place of the name of a file
ROLLED_BACK = "rollback"  # in place of the id of a session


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
    session_id: str = ""

    @property
    def is_rolled_back(self) -> bool:
        """Whether a rollback has undone all its effects but those on time series."""
        return not self.is_finished and self.session_id == ROLLED_BACK

    @property
    def is_baseline(self) -> bool:
        """Whether it stands for all versions up to its own."""
        return self.file == BASELINE or re.match(r"B[0-9]", self.file) is not None

    @property
    def key(self) -> tuple[str, bool]:
        return self.version, self.is_baseline


def index_files(migrations: Sequence[Migration]) -> dict[tuple[str, bool], Migration]:
    """Return the files by the keys of their records. A baseline file may share its version with an ordinary one."""
    return {(migration.version, migration.is_baseline): migration for migration in migrations}


def find_version(records: Sequence[Record]) -> str:
    """Return the highest version that is wholly applied; "" if there is none."""
    return max(["", *(record.version for record in records if record.is_finished)], key=parse_version)


def find_baseline(records: Sequence[Record]) -> tuple[int, ...]:
    return max((parse_version(record.version) for record in records if record.is_baseline), default=())


def list_pending(migrations: Sequence[Migration], records: Sequence[Record], table: str) -> list[Migration]:
    """Return the migrations to apply. Raise Refusal if the records do not fit them."""
    files = index_files(migrations)
    for record in records:
        _check_record(record, files.get(record.key), table)
    applied = {record.version: record.checksum for record in records if record.is_finished}
    rolled_back = {record.version for record in records if record.is_rolled_back}
    pending = [migration for migration in migrations if _can_begin_with(migration, records)][-1:]
    baseline = parse_version(pending[0].version) if pending else find_baseline(records)
    version = find_version(records)
    for migration in migrations:
        numbers = parse_version(migration.version)
        if migration.is_repeatable:
            if not migration.has_checksum(applied.get(migration.version, "")):
                pending.append(migration)
        elif not migration.is_baseline and numbers > baseline and migration.version not in applied:
            if numbers < parse_version(version) and migration.version not in rolled_back:
                cause = f"{migration.name} was never applied, but the database has the later version {version}"
                remedy = f"Give the file a version above {version}."
                raise Refusal(cause, Reason.MIGRATION_CHANGED, remedy, resumable=False)
            pending.append(migration)
    return pending


def _can_begin_with(migration: Migration, records: Sequence[Record]) -> bool:
    """Return whether this is a baseline file, and no other file has left anything that it would repeat."""
    if not migration.is_baseline:
        return False
    if baselines := [record for record in records if record.is_baseline]:
        return any(record.is_rolled_back and record.version == migration.version for record in baselines)
    versioned = (record for record in records if parse_version(record.version))
    numbers = parse_version(migration.version)
    return all(record.is_rolled_back and parse_version(record.version) > numbers for record in versioned)


def _check_record(record: Record, migration: Migration | None, table: str) -> None:
    if record.is_rolled_back:
        if record.file == BASELINE:
            cause = f"a rollback has returned the relational tables to a time before the baseline {record.version}"
            remedy = f"Check which version they have now, and give it in {user_option_name('baseline')}."
            raise Refusal(cause, Reason.BASELINE_NEEDED, remedy, resumable=False)
        if record.is_baseline and not migration:
            cause = f"a rollback has undone {record.file} except in time series, and the folder lacks this file"
            raise Refusal(cause, Reason.MIGRATION_INCOMPLETE, "Put it back.", resumable=False)
    elif record.is_running:
        raise build_refusal_for_other_run(record.file, record.applied_by)
    elif not record.is_finished:
        cause = f"{record.file} is half applied: {_describe_progress(record)}"
        remedy = explain_repair(record.version, migration.checksum if migration else record.checksum, table)
        raise Refusal(cause, Reason.MIGRATION_INCOMPLETE, remedy, resumable=False)
    elif migration and not (migration.is_repeatable or record.is_baseline or migration.has_checksum(record.checksum)):
        accept = f"UPDATE {table} SET checksum = '{migration.checksum}' {_select(record.version)}"
        remedy = f"Put the old file back, and write the change into a new one. If it needs no applying: {accept}"
        cause = f"{migration.name} has changed since it was applied"
        raise Refusal(cause, Reason.MIGRATION_CHANGED, remedy, resumable=False)


def count_safe_to_apply(pending: Sequence[Migration], records: Sequence[Record], namespaces: Namespaces) -> int:
    """Return the number of files before the first one whose effects may have outlived a rollback."""
    checksums = {record.version: record.checksum for record in records if record.is_rolled_back}
    for position, migration in enumerate(pending):
        if migration.version in checksums:
            is_edited = not migration.is_repeatable and not migration.has_checksum(checksums[migration.version])
            if is_edited or not all(namespaces.admit_as_relational(item.text) for item in migration.read_statements()):
                return position
    return len(pending)


def build_error_after_rollback(migration: Migration, table: str) -> TaskError:
    cause = f"{migration.name} is half applied: a rollback has kept what it did to time series, and undone the rest"
    remedy = explain_repair(migration.version, migration.checksum, table)
    return TaskError(cause, Reason.MIGRATION_INCOMPLETE, remedy, resumable=False)


def warn_of_missing_files(migrations: Sequence[Migration], records: Sequence[Record]) -> list[str]:
    files = index_files(migrations)
    missing = [record.file for record in records if record.key not in files and record.file != BASELINE]
    return [f"the database has got {join_first_few(missing, 20)}, which the folder lacks."] if missing else []


def warn_of_high_baseline(migrations: Sequence[Migration], records: Sequence[Record]) -> list[str]:
    newest = max(parse_version(migration.version) for migration in migrations)
    return [
        f"the baseline {record.version} is above all files. A new file runs only if it has a higher version."
        for record in records
        if record.file == BASELINE and parse_version(record.version) > newest
    ]


def check_placeholders(pending: Sequence[Migration]) -> list[str]:
    """Return a warning for each placeholder without a value.

    Raise Refusal if one would become a password, and InputError for a value that needs quotes.
    """
    advice = f"Give it one in {user_option_name('placeholders')}."
    files: dict[str, list[str]] = {}
    for migration in pending:
        text = migration.read_text()
        migration.placeholders.refuse_unquoted(text, migration.name)
        if not (missing := migration.placeholders.list_missing(text)):
            continue
        for statement in migration.read_statements():
            if name := find_password(statement.text, missing):
                place = f"{migration.name}, line {statement.find_line()}"
                cause = f"{place}: {name} has no value, and would become a password"
                raise Refusal(cause, Reason.INVALID_OPTION, advice, option="placeholders", resumable=False)
        for name in missing:
            files.setdefault(name, []).append(migration.name)
    return [
        f"the placeholder {name} in {join_first_few(names, 3)} has no value, and stays as it is written. {advice}"
        for name, names in files.items()
    ]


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
    return f"up to statement {record.statements_done}, and perhaps later ones"
