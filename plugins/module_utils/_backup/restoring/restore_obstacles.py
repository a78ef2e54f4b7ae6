# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds existing objects that prevent a restore, and what an interrupted restore has left. Reads only.

Tables are loaded under temporary names, which no application uses. When all of them are complete, they get their final
names. From then on they belong to the applications, and no restore changes them.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.wording import user_option_name
from ..._sql.objects.change import quote_identifier, quote_literal
from ..reconnecting_session import RetryingSession
from ..schema.catalogue import SYSTEM_NAMES
from .loading import has_same_rows_as_backup
from .restore_plan import LOADING_COMMENT, REBUILD_COMMENT, RENAMING_COMMENT, RestoredItem, RestorePlan
from .table_parts import list_table_parts

_TEMPORARY_NAME = re.compile(r"(.+) \d{8}T\d{6}Z-[0-9a-f]{4}")


@dataclass(frozen=True)
class Leftovers:
    """What interrupted restores have created, by the ids in the backup."""

    partly_loaded: frozenset[int] = frozenset()  # tables that an interrupted restore of the same backup was loading
    completed: frozenset[int] = frozenset()  # its complete tables, which have their final names, and its views
    of_others: tuple[str, ...] = ()  # for messages: tables that restores of other backups were loading


def check_target_and_find_leftovers(session: RetryingSession, plan: RestorePlan) -> Leftovers:
    """Check that nothing in the cluster prevents the restore, and return the tables left by interrupted restores.

    Raise Refusal if a database or table exists already (exists), or if a target database is missing (not_found).
    """
    comments = {row["database_name"]: row["comment"] or "" for row in session.run_sql("SHOW DATABASES WITH COMMENT")}
    existing = {
        name: read_table_names(session, name)
        for name in {target.database for target in plan.targets}
        if name in comments
    }
    for saved_name, name in plan.databases.items():
        if existing.get(name) and comments[name] not in (plan.comment_while_loading, plan.comment_while_renaming):
            raise _build_database_exists_error(name, comments[name], saved_name)
    partly_loaded, completed = set[int](), set[int]()
    for target in plan.targets:
        if target.database not in comments and not plan.databases:
            remedy = "Create it, or restore the table into another database."
            raise Refusal(f"there is no database {target.database}", Reason.NOT_FOUND, remedy, resumable=False)
        tables = existing.get(target.database, set())
        is_loading = (target.item.schema, target.temporary_name) in tables
        if not target.is_loaded_under_final_name and (target.item.schema, target.name) in tables:
            is_restored = (
                comments[target.database] == plan.comment_while_renaming
                if plan.databases
                else _was_renamed_by_interrupted_restore(session, plan, target, existing)
            )
            if not is_restored or (is_loading and target.temporary_name != target.name):
                raise _build_table_exists_error(target, bool(plan.databases))
            completed.add(target.item.id)
            continue
        if is_loading:
            partly_loaded.add(target.item.id)
        if not plan.databases and target.item.schema != "public" and ("public", target.name) in tables:
            raise _build_exists_error(
                f"table {target.display_name} cannot be restored under this name: schema public has a table "
                f"{target.name}, and the database then refuses this name in all other schemas.",
                "Restore it under another name.",
            )
    own_tables = {(target.database, target.item.schema, target.temporary_name) for target in plan.targets}
    names = {target.name for target in plan.targets if not plan.databases}
    of_others = sorted(
        quote_identifier(database, schema, table)
        for database, tables in existing.items()
        for schema, table in tables
        if (match := _TEMPORARY_NAME.fullmatch(table))
        and match[1] in names
        and (database, schema, table) not in own_tables
    )
    return Leftovers(frozenset(partly_loaded), frozenset(completed), tuple(of_others))


def read_table_names(session: RetryingSession, database: str) -> set[tuple[str, str]]:
    """Return the schema and name of each table and view in a database."""
    rows = session.run_sql(
        f"SELECT table_schema, table_name FROM {quote_identifier(database)}.information_schema.tables"
        f" WHERE table_catalog = {quote_literal(database)} AND table_schema NOT IN ({', '.join(map(quote_literal, SYSTEM_NAMES))})"
    )
    return {(row["table_schema"], row["table_name"]) for row in rows}


def _was_renamed_by_interrupted_restore(
    session: RetryingSession, plan: RestorePlan, target: RestoredItem, existing: t.Mapping[str, set[tuple[str, str]]]
) -> bool:
    """Return whether an interrupted restore of single tables has already given this table its final name."""
    are_others_loading = any(
        (other.item.schema, other.temporary_name) in existing.get(other.database, ())
        for other in plan.targets
        if other != target
    )
    renamed = RestoredItem(target.item, target.database, target.name, target.name)
    return are_others_loading and all(
        has_same_rows_as_backup(session, part) for part in list_table_parts(plan.backup, [renamed])
    )


def _build_database_exists_error(name: str, comment: str, saved_name: str) -> TaskError:
    for prefix in (LOADING_COMMENT, RENAMING_COMMENT):
        if comment.startswith(prefix) and not comment.endswith(REBUILD_COMMENT):
            folder, backup_name = comment.removeprefix(prefix), comment.rpartition("/")[2]
            return _build_exists_error(
                f"database {name} is only half restored: a restore of backup {folder} was interrupted.",
                f"To continue it, run again with {user_option_name('backup')}={backup_name}. Otherwise "
                f"restore {saved_name} under another name, or drop database {name} if nobody needs its content.",
            )
    return _build_exists_error(
        f"database {name} exists, and a restore never overwrites anything.",
        f"Restore it under another name with {user_option_name('databases')}, such as "
        f"{saved_name}={saved_name}_restored, or drop the existing database.",
    )


def _build_table_exists_error(target: RestoredItem, is_whole_database: bool) -> TaskError:
    if not is_whole_database:
        return _build_exists_error(
            f"table {target.display_name} exists, and a restore never overwrites anything.",
            "Restore it under another name, or drop the existing one.",
        )
    return _build_exists_error(
        f"{target.item.kind} {target.display_name} exists, but the interrupted restore of database "
        f"{target.database} did not create it. It may have rows that were written since.",
        f"Restore under another name, or drop database {target.database} if nobody needs its content, and run again.",
    )


def _build_exists_error(problem: str, remedy: str) -> TaskError:
    return Refusal(problem, Reason.EXISTS, remedy, resumable=False)
