# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Protects the tables that exist before a database has a history."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from ..._common.errors import InputError, Reason, Refusal
from ..._common.unquoted_texts import TextFromNumber, may_differ_from_typed
from ..._common.wording import join_first_few, user_option_name
from . import flyway
from .existing_tables import ExistingTables, Table
from .files import VERSION, Migration, format_version, parse_version
from .history import TABLE
from .plan import BASELINE, Record

NOTHING_APPLIED = "0"  # the baseline with which all files run
_HISTORIES = (TABLE, flyway.TABLE)


def parse_baseline(value: object) -> str:
    """Return the version of the option; "" if it is not given."""
    text = "" if value is None else str(value).strip()
    if isinstance(value, float):
        raise InputError("baseline", f"YAML has read the number {value}, so 1.10 would be 1.1; put it in quotes")
    if text and not re.fullmatch(f"[Vv]?{VERSION}", text):
        raise InputError("baseline", f"{text!r} is no version; write it like 3 or '2.1'")
    return TextFromNumber(text) if may_differ_from_typed(value) else format_version(text)


def check_unquoted_baseline(baseline: str, migrations: Sequence[Migration]) -> list[str]:
    """Return a warning if YAML has read the baseline as a number. Raise InputError if it may be another file's version."""
    if not isinstance(baseline, TextFromNumber):
        return []
    for migration in migrations:
        typed = re.match(f"[VB]({VERSION})", migration.name)
        if typed and migration.version != baseline and _read_as_yaml_integer(typed[1]) == int(baseline):
            problem = f"YAML has read the number {baseline}, which it also makes of {typed[1]} in {migration.name}"
            raise InputError("baseline", f"{problem}; put the version in quotes")
    return [f"{user_option_name('baseline')} is taken as {baseline}. YAML changes numbers such as 012, so use quotes."]


def _read_as_yaml_integer(text: str) -> int | None:
    if re.fullmatch("0[0-7_]*", text):
        return int(text.replace("_", ""), 8)
    return int(text) if re.fullmatch("[1-9][0-9_]*", text) else None


def add_baseline(records: Sequence[Record], baseline: str, who: str, *, has_tables: bool) -> list[Record]:
    """Begin with the baseline if there are tables without a history, or if a rollback has undone an earlier one."""
    kept = [record for record in records if not (record.file == BASELINE and record.is_rolled_back)]
    if baseline == NOTHING_APPLIED or not (has_tables or len(kept) < len(records)):
        return kept
    return [
        Record(str(baseline), BASELINE, "", 0, True, who),
        *(record for record in kept if record.version != baseline),
    ]


def select_files_up_to_baseline(pending: Sequence[Migration], baseline: str) -> list[Migration]:
    """Return the pending files that the user may believe to be skipped."""
    if baseline in ("", NOTHING_APPLIED):
        return []
    last = parse_version(baseline)
    return [item for item in pending if not item.is_repeatable and parse_version(item.version) <= last]


def explain_unused_baseline(records: Sequence[Record], baseline: str, database: str) -> str:
    why = "a history already." if records else "no tables yet."
    if records and all(record.is_finished and record.session_id != flyway.TAKEN_OVER for record in records):
        why += f" If it does have version {baseline}, drop the table {TABLE} there, and run again."
    return f"{user_option_name('baseline')} is not used: {database} has {why}"


def select_tables_in_reach(tables: Sequence[Table], migrations: Sequence[Migration], database: str) -> list[Table]:
    """Return the tables of this database, and of all that the files mention."""
    unmentioned = {table.database for table in tables} - {database}
    for migration in migrations:
        text = migration.placeholders.fill_verbatim(migration.read_text()).replace('""', '"')
        unmentioned -= {name for name in unmentioned if re.search(rf"(?i)(?<!\w){re.escape(name)}(?!\w)", text)}
    return [table for table in tables if table.database not in unmentioned and table.name not in _HISTORIES]


def warn_of_other_histories(tables: Sequence[Table], database: str) -> list[str]:
    others = [str(table) for table in tables if table.name in _HISTORIES and table.database != database]
    if not others:
        return []
    advice = f"If that is the history of this folder, set {user_option_name('database')} accordingly."
    return [f"a new history begins in {database}, but there is also {join_first_few(others, 3)}. {advice}"]


def warn_of_tables(tables: Sequence[Table], database: str) -> str:
    names = join_first_few([str(table) for table in tables], 3)
    advice = f"If some files are applied already, give the last one's version in {user_option_name('baseline')}."
    return f"{database} has no history of these files, so they run beside the existing {names}. {advice}"


def iterate_losses(
    pending: Sequence[Migration], tables: Sequence[Table], database: str
) -> Iterator[tuple[Migration, str]]:
    """Yield the file and a description for each statement that would drop or empty one of the tables."""
    existing = ExistingTables(table for table in tables if table.name not in _HISTORIES)
    for migration in pending:
        existing.database = database
        for statement in migration.read_statements():
            if lost := existing.find_lost(statement.text):
                place = f"{migration.name}, line {statement.find_line()}"
                yield migration, f"{place} would drop or empty the existing table {lost}"


def refuse_loss(pending: Sequence[Migration], tables: Sequence[Table], database: str, advice: str = "") -> None:
    """Raise Refusal if a file would drop or empty one of the tables. `advice` replaces the request for a baseline."""
    losses = list(iterate_losses(pending, tables, database))
    if not losses:
        return
    cause = f"{losses[0][1]}, and no history in {database} says whether this file was applied before"
    advice = advice or f"Give the version that the database has in {user_option_name('baseline')}."
    remedy = f"{advice} With the baseline {NOTHING_APPLIED}, all pending files run, and these rows are lost."
    if repeatable := [loss for migration, loss in losses if migration.is_repeatable]:
        remedy += f" NO BASELINE SKIPS A REPEATABLE FILE: {join_first_few(repeatable, 3, '; ')}."
    raise Refusal(cause, Reason.BASELINE_NEEDED, remedy, resumable=False)
