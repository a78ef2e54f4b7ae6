# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restores a backup: loads its files into new tables, and compares the rows.

After an interrupted run, the next one continues the restore. A restore never drops an existing object and never
replaces a row, see `restore_obstacles`.
"""

from __future__ import annotations

import re
import time
import typing as t
from dataclasses import dataclass, field, replace

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error
from ..._common.times import format_utc, parse_duration
from ..._common.wording import join_first_few, pluralize, user_option_name
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.statements import split_statements
from ..._sql.table_names import TableName, list_table_names, rename_tables
from ..format.summary import SHORT_REPLICA
from ..reconnecting_session import REFUSAL_REASONS, OpenSession, RetryingSession
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema.functions_and_triggers import ACTIVE_KINDS
from ..storage.destination import Destination
from . import check_constraints, creation, loading, restore_obstacles, users_and_settings
from .loading import TableComparison, TableLoader
from .restore_obstacles import Leftovers
from .restore_plan import RestoredItem, RestorePlan, SavedName, replace_database_names
from .shares import RunWorkers

Say = t.Callable[[str], None]
# Waits until no crash can lose the loaded rows of time series. After a crash, it calls the function to load them again.
SecureRows = t.Callable[[t.Callable[[], None]], None]


@dataclass(frozen=True)
class RestoreResult:
    """The result of a restore."""

    tables: tuple[TableComparison, ...]
    left_out: dict[str, str]  # what could not be restored, and why
    history_seconds: float = 0  # the time for the rows of time series
    unfinished: dict[int, str] = field(default_factory=dict)  # of a rebuild, by id: how tables differ


def restore_backup(
    open_session: OpenSession,
    destination: Destination,
    plan: RestorePlan,
    session_count: int,
    say: Say,
    accept_differences: bool = False,
    run_workers: RunWorkers | None = None,
    secure_rows: SecureRows | None = None,
) -> RestoreResult:
    """Restore the tables of a plan, and everything else that it includes.

    Raise TaskError (differs) if some tables lack rows of the backup or have other values. This happens after everything
    else is restored, and these tables keep their temporary names. A rebuild gets them in the result instead.

    Args:
        accept_differences: Give tables that differ their final names, too, instead of raising TaskError.
    """
    with RetryingSession(open_session) as session:
        leftovers = restore_obstacles.check_target_and_find_leftovers(session, plan)
        if leftovers.partly_loaded or leftovers.completed:
            say("continuing an interrupted restore")
        users_and_settings.restore_settings_needed_before_tables(session, plan)
        left_out = users_and_settings.create_stored_programs(session, plan, ["function"])  # tables may need them
        refused, broken_defaults = creation.create_databases_and_tables(session, plan, leftovers)
        refused = _add_causes_of_refused_functions(plan, refused, left_out)
        left_out |= broken_defaults
        created = replace(plan, targets=tuple(target for target in plan.targets if target.item.id not in refused))
        unfinished_tables = [table for table in created.tables if table.item.id not in leftovers.completed]
        loader = TableLoader(open_session, destination, plan.backup, session_count, say, plan.limits)
        series = [table for table in unfinished_tables if table.item.series]
        relational = [table for table in unfinished_tables if not table.item.series]
        compared = loader.load_and_compare(relational, leftovers.partly_loaded)
        loader.insert_device_tags(series)

        def load_series(partly_loaded: t.Container[int], workers: RunWorkers | None = None) -> None:
            for table in series:
                compared.pop(table.item.id, None)
            if plan.history_later:
                compared.update(loader.find_differing_devices(series))
            else:
                compared.update(loader.load_and_compare(series, partly_loaded, workers))

        def load_series_again() -> None:
            loader.insert_device_tags(series)
            load_series({table.item.id for table in series})

        history_began = time.monotonic()
        load_series(leftovers.partly_loaded, run_workers)
        history_seconds = time.monotonic() - history_began
        if series and secure_rows:  # before the tables get their names, after which no run compares them again
            secure_rows(load_series_again)
        for table in plan.tables:
            if error_message := refused.get(table.item.id):
                compared[table.item.id] = loading.build_comparison_of_refused_table(plan.backup, table, error_message)
            elif (damage := plan.damaged.get(table.item.id)) and table.item.id not in leftovers.completed:
                compared[table.item.id] = loading.build_comparison_of_damaged_table(plan.backup, table, damage)
        problems = {table_id: table.differences for table_id, table in compared.items() if not table.whole}
        for target in plan.targets:
            if target.item.kind == "sequence" and (error_message := refused.get(target.item.id)):
                problems[target.item.id] = f"sequence {target.display_name} cannot be created ({error_message})"
                left_out[f"sequence {target.display_name}"] = error_message
        unfinished = {} if accept_differences else problems  # the user must decide what to do with these
        differing = [target for target in plan.targets if target.item.id in unfinished]
        missing = {target.name_in_backup for target in plan.targets if target in differing or target.item.id in refused}
        left_out |= _open_for_clients(session, created, leftovers, differing, missing, say)
        if not plan.history_later:
            left_out |= finish_after_last_row(session, created, differing)
    if unfinished and not plan.history_later:
        loaded = [table for table in differing if table.item.id not in refused and not table.is_loaded_under_final_name]
        raise _build_tables_differ_error([unfinished[each.item.id] for each in differing], loaded, compared, left_out)
    return RestoreResult(tuple(compared.values()), left_out, history_seconds, unfinished)


def _add_causes_of_refused_functions(
    plan: RestorePlan, refused_tables: t.Mapping[int, str], left_out: t.Mapping[str, str]
) -> dict[int, str]:
    """Return why tables were refused, by id. If one calls a function that was refused, add the cause of that."""
    functions = [program for program in plan.backup.catalogue.programs if program.display_name in left_out]
    causes = dict(refused_tables)
    for table in (target.item for target in plan.targets if target.item.id in refused_tables):
        for function in functions:
            if re.search(rf'\b{re.escape(function.name)}"?\(', table.create):
                causes[table.id] += f"; {function.display_name} was refused: {left_out[function.display_name]}"
    return causes


def _build_tables_differ_error(
    problems: t.Sequence[str],
    loaded_tables: t.Sequence[RestoredItem],
    comparisons: t.Mapping[int, TableComparison],
    left_out: dict[str, str],
) -> TaskError:
    differences = join_first_few(problems, 3, "; ")
    exceptions = f", except {', '.join(left_out)}" if left_out else ""
    remedy = f"If the differences are acceptable, run again with {user_option_name('accept_differences')}=true."
    if loaded_tables:
        temporary_names = join_first_few([table.temporary_sql_name for table in loaded_tables], 3)
        remedy += f" Until then these tables keep their temporary names: {temporary_names}."
        remedy += " To restore them once more, drop them and run again."
    return TaskError(
        f"some tables differ from the backup: {differences}. Everything else is restored{exceptions}. {remedy}",
        Reason.DIFFERS,
        tables=[vars(table) for table in comparisons.values()],
        left_out=left_out,
    )


def _open_for_clients(
    session: RetryingSession,
    plan: RestorePlan,
    leftovers: Leftovers,
    differing_tables: t.Sequence[RestoredItem],
    missing: set[SavedName],
    say: Say,
) -> dict[str, str]:
    """Make the restored tables usable. Return what could not be restored, and the reasons.

    1. Add foreign keys, give tables their final names, and create views.
    2. Restore users, privileges and settings.

    Args:
        differing_tables: The tables that keep their temporary names, because they differ from the backup.
        missing: The names in the backup of these tables, and of tables that could not be created.
    """
    unfinished_tables = [table for table in plan.tables if table.item.id not in leftovers.completed]
    for table in unfinished_tables:
        check_constraints.restore_check_constraints(session, table)
    left_out = _add_foreign_keys(session, plan, leftovers, say)
    for name in plan.databases.values():
        session.run_sql(f"COMMENT ON DATABASE {quote_identifier(name)} IS {quote_literal(plan.comment_while_renaming)}")
    whole_tables = [table for table in unfinished_tables if table not in differing_tables]
    _rename_tables_to_final_names(session, [table for table in whole_tables if not table.is_loaded_under_final_name])
    for table in plan.tables:
        if table not in differing_tables:
            left_out |= add_indexes_partitions_and_comments(session, table)
    for view in plan.targets:
        if view.item.kind == "view" and view.item.id not in leftovers.completed:
            left_out |= _create_view(session, plan, view, missing)
    for target in plan.targets:
        if target.item.kind != "table" and target.name_in_backup not in missing:
            for statement in target.item.alter:
                with catch_and_record_refusal(left_out, statement), ignore_failures(Reason.EXISTS):
                    renamed = replace_database_names(statement, plan.databases)
                    session.run_sql(creation.keep_start_of_sequence(renamed, target.item))
    databases = [database for database in plan.backup.catalogue.databases if database.name in plan.databases]
    for database in databases:
        if retention := creation.RETENTIONS.search(database.series):
            session.run_sql(
                f"ALTER TS DATABASE {quote_identifier(plan.databases[database.name])} SET RETENTIONS = {retention[1]}"
            )
    left_out |= users_and_settings.restore_users_and_settings(
        session, _omit_grants_and_zones_of_missing_tables(plan, missing)
    )
    return left_out


def finish_after_last_row(
    session: RetryingSession, plan: RestorePlan, differing_tables: t.Sequence[RestoredItem] = ()
) -> dict[str, str]:
    """Restore what needs all rows: retentions, streams and schedules. Return what could not be restored, and why.

    Last come the comments of the databases, which have marked the unfinished restore until now.
    """
    left_out: dict[str, str] = {}
    for table in plan.tables:
        retention = creation.RETENTIONS.search(table.item.create)
        if retention and table.item.series and table not in differing_tables:
            with catch_and_record_refusal(left_out, f"retentions of {table.display_name}", ("not_found",)):
                left_out |= _restore_retention(session, table, retention[1])
    left_out |= users_and_settings.create_stored_programs(session, plan, ACTIVE_KINDS)
    complete = plan.databases.keys() - {table.item.database for table in differing_tables}
    for database in plan.backup.catalogue.databases:
        if database.name in complete:
            comment = quote_literal(database.comment) if database.comment else "NULL"
            with ignore_failures(Reason.NOT_FOUND):  # a user has dropped it while the history was loading
                session.run_sql(f"COMMENT ON DATABASE {quote_identifier(plan.databases[database.name])} IS {comment}")
    return left_out


def _restore_retention(session: RetryingSession, table: RestoredItem, retention: str) -> dict[str, str]:
    """Give a time series its retention. If that hides rows, return their number with the way to keep them."""
    alter = f"ALTER TABLE {table.final_sql_name} SET RETENTIONS ="
    expired = 0
    if 0 < (seconds := parse_duration(retention) or 0) < time.time():
        condition = f"{quote_identifier(table.item.key[0])} < {quote_literal(format_utc(time.time() - seconds))}"
        [row] = session.run_sql(f"SELECT count(*) AS rows FROM {table.final_sql_name} WHERE {condition}")
        expired = row["rows"]
    session.run_sql(f"{alter} {retention}")
    if not expired:
        return {}
    why = f"the database hides and soon deletes what is older than its retentions of {retention}"
    return {f"{pluralize(expired, 'row')} of {table.display_name}": f"{why}. To keep all, run at once: {alter} 0s"}


def _create_view(
    session: RetryingSession, plan: RestorePlan, view: RestoredItem, missing: set[SavedName]
) -> dict[str, str]:
    """Create a view. If that is not possible, add the view to `missing`, and return its name with the reason."""
    title = f"view {view.display_name}"
    left_out = dict[str, str]()
    if missing & {view.item.resolve_table_name(name)[0] for name in list_table_names(view.item.create)}:
        left_out[title] = "it uses a table that differs from the backup or was not restored"
    else:
        with catch_and_record_refusal(left_out, title):
            creation.create_object_if_absent(session, view, replace_database_names(view.item.create, plan.databases))
    if left_out:
        missing.add(view.name_in_backup)
    return left_out


def _omit_grants_and_zones_of_missing_tables(plan: RestorePlan, missing: t.Collection[SavedName]) -> RestorePlan:
    """Return the plan without privileges and zone configurations of missing tables and views."""
    catalogue = plan.backup.catalogue
    grants = [row for row in catalogue.grants if (row["database"], row["schema"], row["table"]) not in missing]
    zones = [row for row in catalogue.zones if not set(list_table_names(row["target"])) & set(missing)]
    return replace(plan, backup=replace(plan.backup, catalogue=replace(catalogue, grants=grants, zones=zones)))


def plan_retry_of_tables(plan: RestorePlan, table_ids: t.Container[int]) -> RestorePlan:
    """Return the plan for another try at some tables, in a cluster whose users and settings may have changed since."""
    names = {
        target.name_in_backup for target in plan.targets if target.item.id in table_ids or target.item.kind == "view"
    }
    catalogue = plan.backup.catalogue
    grants = [row for row in catalogue.grants if (row["database"], row["schema"], row["table"]) in names]
    zones = [row for row in catalogue.zones if names.intersection(list_table_names(row["target"]))]
    programs = tuple(replace(program, grants=()) for program in catalogue.programs)
    backup = replace(plan.backup, catalogue=replace(catalogue, grants=grants, zones=zones, programs=programs))
    return replace(plan, backup=backup, include=("grants", "zones"))


def _add_foreign_keys(session: RetryingSession, plan: RestorePlan, leftovers: Leftovers, say: Say) -> dict[str, str]:
    """Add the foreign keys, and validate all rows against them. Return the refused ones with the errors.

    Rows may violate a foreign key because they did so in the backup, too, or because somebody has changed rows since.
    """
    left_out: dict[str, str] = {}
    for phase in ("alter", "validate"):
        for table in plan.tables:
            statements = getattr(table.item, phase)
            if statements and phase == "validate":
                say(f"checking the foreign keys of {table.display_name}")
            for statement in statements:
                title = f"foreign key of {table.display_name}: {statement}"
                # Without this clause, the engine refuses a key that was NOT VALID and that some rows violate.
                clause = " NOT VALID" if phase == "alter" and statement.startswith("ALTER TABLE ") else ""
                harmless = Reason.EXISTS if phase == "alter" else Reason.NOT_FOUND  # a refused key is reported once
                with catch_and_record_refusal(left_out, title), ignore_failures(harmless):
                    # The engine's statement omits the schema of the other table if that is public.
                    schemas = (table.item.schema, "public")
                    session.run_in_database(
                        table.database,
                        schemas,
                        plan.replace_database_and_table_names(statement, table, leftovers.completed) + clause,
                    )
    return left_out


def _rename_tables_to_final_names(session: RetryingSession, loaded_tables: t.Sequence[RestoredItem]) -> None:
    """Rename loaded tables to their final names. Raise TaskError (exists) if somebody has taken such a name."""
    # Rename tables in public last: in every schema, the engine refuses a new name that a table in public has
    # (pkg/sql/rename_table.go of KWDB 3.2.1).
    for table in sorted(loaded_tables, key=lambda table: table.item.schema == "public"):
        statement = f"ALTER TABLE {quote_identifier(table.temporary_name)} RENAME TO {quote_identifier(table.name)}"
        # Either somebody has taken the name, which is reported below, or the response to the first attempt was lost.
        with ignore_failures(Reason.EXISTS, Reason.NOT_FOUND):
            session.run_in_database(table.database, (table.item.schema,), statement)
    existing = {
        database: restore_obstacles.read_table_names(session, database)
        for database in {table.database for table in loaded_tables}
    }
    for table in loaded_tables:
        if (table.item.schema, table.temporary_name) in existing[table.database]:
            raise TaskError(
                f"somebody has created a table {table.display_name} during the restore. It was not changed, and the "
                f"restored table keeps its temporary name {table.temporary_sql_name}. Rename one of them.",
                Reason.EXISTS,
            )


def add_indexes_partitions_and_comments(session: RetryingSession, table: RestoredItem) -> dict[str, str]:
    """Add a table's tag indexes, partitions and comments. Return the refused statements with their errors."""

    def replace_with_final_name(name: TableName) -> TableName:
        return (table.name,) if name == (table.item.name,) else name

    left_out: dict[str, str] = {}
    database_and_schema = (table.database, (table.item.schema,))
    statements = [
        rename_tables(statement.text, replace_with_final_name) for statement in split_statements(table.item.create)[1:]
    ]
    try:
        session.run_in_database(*database_and_schema, *statements)
    except TaskError as error:
        if error.reason not in (Reason.EXISTS, *REFUSAL_REASONS):
            raise
        log_ignored_error()
        for statement in statements:
            with (
                ignore_failures(Reason.EXISTS),
                catch_and_record_refusal(left_out, f"{table.display_name}: {statement}"),
            ):
                session.run_in_database(*database_and_schema, statement)
    return left_out


def format_not_restored_warnings(left_out: t.Mapping[str, str]) -> list[str]:
    """Return warnings about all but damaged replicas, of which `choice` has warned if they concern this restore."""
    return [f"not restored: {name} ({why})" for name, why in left_out.items() if not why.startswith(SHORT_REPLICA)]
