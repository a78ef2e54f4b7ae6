# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates the databases, schemas, sequences and empty tables of a restore."""

from __future__ import annotations

import re
from dataclasses import replace

from ..._common.errors import Reason
from ..._engine.profiles import Version, parse_version
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.statements import split_statements
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema import hidden_columns
from ..schema.broken_definitions import remove_broken_defaults
from ..schema.items import Item
from ..schema.table_statements import remove_unsupported_clauses
from .restore_obstacles import Leftovers
from .restore_plan import RestoredItem, RestorePlan, replace_database_names

# The retention time of a time series. It is set last, or the database would delete old rows before they are compared.
RETENTIONS = re.compile(r"\bretentions (\d+[a-z]+)", re.IGNORECASE)
_ENABLE_HASHED_INDEXES = "SET experimental_enable_hash_sharded_indexes = on"  # required for indexes with USING HASH
_SEQUENCE = re.compile(r" INCREMENT (-?\d+) START (-?\d+)")


def create_databases_and_tables(
    session: RetryingSession, plan: RestorePlan, leftovers: Leftovers
) -> tuple[dict[int, str], dict[str, str]]:
    """Create databases, sequences, and tables under temporary names. Foreign keys and views come later.

    Return why the database refused a table or a sequence, by its id, and the defaults that tables had to go without.
    """
    _create_databases_and_schemas(session, plan)
    [engine] = session.run_sql("SELECT version() AS version")
    release = parse_version(engine["version"].partition(" ")[2])
    pending = [item for item in plan.targets if item.item.kind != "view" and item.item.id not in leftovers.completed]
    broken_defaults: dict[str, str] = {}
    while True:  # a table may have a broken default, or be interleaved in a newer one, so try the refused ones again
        refused: dict[int, str] = {}
        for target in pending:
            with catch_and_record_refusal(refused, target.item.id):
                if target.item.kind == "sequence":
                    create_object_if_absent(session, target, replace_database_names(target.item.create, plan.databases))
                    _restore_sequence_value(session, target)
                else:
                    _create_table(session, plan, target, leftovers, release)
        again = [target for target in pending if target.item.id in refused]
        items, broken = remove_broken_defaults(session, (target.item for target in again), plan.backup.catalogue)
        broken_defaults |= broken
        if len(again) in (0, len(pending)) and not broken:
            return refused, broken_defaults
        pending = [replace(target, item=item) for target, item in zip(again, items, strict=True)]


def _create_databases_and_schemas(session: RetryingSession, plan: RestorePlan) -> None:
    series_options = {database.name: database.series for database in plan.backup.catalogue.databases}
    comments = {row["database_name"]: row["comment"] for row in session.run_sql("SHOW DATABASES WITH COMMENT")}
    for saved_name, name in plan.databases.items():
        if comments.get(name) != plan.comment_while_renaming:
            kind = "TS DATABASE" if series_options[saved_name] else "DATABASE"
            options = RETENTIONS.sub("retentions 0s", series_options[saved_name])
            with ignore_failures(Reason.EXISTS):
                session.run_sql(f"CREATE {kind} {quote_identifier(name)} {options}".rstrip())
            session.run_sql(
                f"COMMENT ON DATABASE {quote_identifier(name)} IS {quote_literal(plan.comment_while_loading)}"
            )
    schemas = {(target.database, target.item.schema) for target in plan.targets}
    for database in plan.backup.catalogue.databases:
        if database.name in plan.databases:
            schemas |= {(plan.databases[database.name], schema) for schema in database.schemas}
    for name, schema in sorted(schemas):
        if schema != "public":
            session.run_in_database(name, ("public",), f"CREATE SCHEMA IF NOT EXISTS {quote_identifier(schema)}")


def _create_table(
    session: RetryingSession, plan: RestorePlan, table: RestoredItem, leftovers: Leftovers, release: Version | None
) -> None:
    if table.item.id not in leftovers.partly_loaded:
        create = split_statements(hidden_columns.correct_families(table.item))[0].text
        create = plan.replace_database_and_table_names(create, table, leftovers.completed)
        if table.item.series:
            create = remove_unsupported_clauses(RETENTIONS.sub("retentions 0s", create), release)
        create_object_if_absent(session, table, create)
    if names := hidden_columns.find_renamed_row_number(table.item):
        given, saved = map(quote_identifier, names)
        with ignore_failures(Reason.NOT_FOUND):  # an interrupted run has renamed it
            session.run_sql(f"ALTER TABLE {table.temporary_sql_name} RENAME COLUMN {given} TO {saved}")


def create_object_if_absent(session: RetryingSession, target: RestoredItem, create_statement: str) -> None:
    """Create a table, view or sequence, and ignore the error that it exists already.

    Then the response to an earlier attempt was lost: `restore_obstacles` has checked before that it did not exist.
    """
    hashed = (_ENABLE_HASHED_INDEXES,) if "USING HASH" in create_statement else ()
    with ignore_failures(Reason.EXISTS):
        session.run_in_database(target.database, (target.item.schema, "public"), *hashed, create_statement)


def keep_start_of_sequence(statement: str, item: Item) -> str:
    """Return a statement that alters this item. The engine resets the START of a sequence unless it is repeated."""
    numbers = _SEQUENCE.search(item.create) if item.kind == "sequence" else None
    return f"{statement} START {numbers[2]}" if numbers else statement


def _restore_sequence_value(session: RetryingSession, target: RestoredItem) -> None:
    """Set a sequence to its saved value.

    Never set back a sequence that was used after an interrupted restore, because it would return the same numbers
    twice.
    """
    numbers = _SEQUENCE.search(target.item.create)
    if target.item.value is None or numbers is None or target.item.create.endswith(" VIRTUAL"):
        return
    step, start = map(int, numbers.groups())
    [row] = session.run_sql(f"SELECT last_value, is_called FROM {target.temporary_sql_name}")
    value = row["last_value"]
    is_called = row["is_called"]
    if (value, is_called) == (target.item.value, target.item.called):
        return  # also if it was never used: no statement can set a sequence to that state
    next_value, next_saved_value = value + step * is_called, target.item.value + step * target.item.called
    if (next_value - next_saved_value) * step > 0 and next_value != start:
        return
    set_value = f"SELECT setval({quote_literal(target.temporary_sql_name)}, "
    with ignore_failures(*REFUSAL_REASONS):  # the last value of an altered sequence may be out of its bounds
        session.run_sql(f"{set_value}{target.item.value}, {'true' if target.item.called else 'false'})")
        return
    session.run_sql(f"{set_value}{next_saved_value}, false)")
