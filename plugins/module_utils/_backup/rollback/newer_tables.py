# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates the time series and devices that a backup has, and the older stores of a rollback lack."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.parallel import TaskQueue
from ..._sql.objects import users
from ..._sql.objects.change import quote_identifier
from ..format import inserts, saved_rows, table_csv
from ..format.backup_files import Backup
from ..reconnecting_session import RetryingSession, run_in_parallel_sessions
from ..refusals import catch_and_record_refusal
from ..restoring import loading, restore, restore_plan, users_and_settings
from ..restoring.loading import TableLoader
from ..restoring.restore_plan import RestoredItem, RestorePlan
from ..schema import catalogue, series_changes, tags
from ..schema.functions_and_triggers import StoredProgram
from ..schema.items import Item
from . import names, older_tables
from .survey import Survey, list_time_series


def prepare_tables(loader: TableLoader, survey: Survey, warn: t.Callable[[str], None]) -> list[str]:
    """Create and complete the time series. Return why some devices are not back, and warn of all else that is not."""
    backup = loader.backup
    with RetryingSession(loader.open_session) as session:
        left_out = names.rename_old_objects(session, backup.catalogue, survey.new, survey.is_old_id)
        if not survey.last_id:
            refused = older_tables.alter_tables(session, backup, survey)
            left_out |= {f"columns of {table.display_name}": why for table, why in refused.items()}
        databases = names.list_series_databases(session)
        _lengthen_retentions(session, [each for each in backup.catalogue.databases if each.name in databases])
        new = [table for table in list_time_series(backup) if survey.is_new(table) and table.database in databases]
        if new:
            left_out |= _create_tables(loader, session, new)
        tables = list_tables_in_place(session, backup, survey)
        left_out |= _restore_programs_and_grants(session, backup, survey, list(filter(survey.is_new, tables)))
        for object_id, name in (names.read_database_names(session) | names.read_table_names(session)).items():
            if names.is_set_aside(object_id, name):
                warn(f"{'.'.join(name)} has given up its name to a newer one. Drop it if you do not need its rows.")

    def complete_table(session: RetryingSession, table: Item) -> None:
        with catch_and_record_refusal(loader.refused, table.id):
            _restore_devices(loader, session, table)

    run_in_parallel_sessions(loader.open_session, TaskQueue(tables), loader.session_count, complete_table, lambda: None)
    for warning in restore.format_not_restored_warnings(left_out):
        warn(warning)
    in_place = [RestoredItem(table, table.database, table.name, table.name) for table in tables]
    return [table.differences for table in loader.find_differing_devices(in_place).values()]


def list_tables_in_place(session: RetryingSession, backup: Backup, survey: Survey) -> list[Item]:
    """Return the saved time series whose names belong to the right tables, or to ones that were created for them."""
    ids = {name: table_id for table_id, name in names.read_table_names(session).items()}

    def is_in_place(table: Item) -> bool:
        holder = ids.get((table.database, table.name), 0)
        return not survey.is_old_id(holder) or (holder == table.id and not survey.is_new(table))

    return list(filter(is_in_place, list_time_series(backup)))


def _lengthen_retentions(session: RetryingSession, databases: t.Iterable[catalogue.SavedDatabase]) -> None:
    for database in databases:
        present = catalogue.read_time_series_options(session.run_sql, database.name)
        if retention := series_changes.find_longer_retention(present, database.series):
            session.run_sql(f"ALTER TS DATABASE {quote_identifier(database.name)} SET RETENTIONS = {retention}")


def _create_tables(loader: TableLoader, session: RetryingSession, tables: t.Sequence[Item]) -> dict[str, str]:
    taken = set(names.read_table_names(session).values())
    plan = restore_plan.plan_restore(loader.backup, None, {each.display_name: each.display_name for each in tables}, ())
    missing = tuple(target for target in plan.targets if (target.database, target.name) not in taken)
    creation = replace(plan, targets=missing, history_later=True)
    created = restore.restore_backup(
        loader.open_session, loader.destination, creation, loader.session_count, loader.say, accept_differences=True
    )
    left_out = created.left_out | {f"table {each.table}": each.differences for each in created.tables if not each.whole}
    for target in plan.targets:
        if target not in missing:  # an interrupted run has created it
            left_out |= restore.add_indexes_partitions_and_comments(session, target)
    return left_out | restore.finish_after_last_row(session, plan)


def _restore_programs_and_grants(
    session: RetryingSession, backup: Backup, survey: Survey, new_tables: t.Sequence[Item]
) -> dict[str, str]:
    """Create the saved versions of dropped streams and procedures. Give those, and new tables, their privileges."""
    saved, dropped = backup.catalogue, {(each[0], each[-1]) for each in survey.programs}
    if not (dropped or new_tables):
        return {}
    programs = tuple(_without_start(each) for each in saved.programs if (each.kind, each.name) in dropped)
    objects = {(table.database, table.name) for table in new_tables}
    objects |= {(table.database, "") for table in new_tables if not survey.is_old_id(table.database_id)}
    grants = [row for row in saved.grants if (row["database"], row["table"]) in objects]
    chosen = replace(backup, catalogue=replace(saved, programs=programs, grants=grants))
    plan = RestorePlan(chosen, {database.name: database.name for database in saved.databases}, (), {})
    gone = dropped - {(program.kind, program.name) for program in programs}
    left_out = {f"{kind} {name}": "it was dropped after the upgrade, and its table changed" for kind, name in gone}
    left_out |= users_and_settings.create_stored_programs(session, plan, ("procedure", "stream"))
    grantees = {"public", *filter(None, users.read_password_hashes(session.query_as_text))}
    return left_out | users_and_settings.grant_privileges(session, plan, grantees)


def _without_start(program: StoredProgram) -> StoredProgram:
    """Leave a stream stopped. The journal has its name, so the run starts it after the last row."""
    return replace(program, then=tuple(each for each in program.then if not each.endswith("(enable = 'on')")))


def _restore_devices(loader: TableLoader, session: RetryingSession, table: Item) -> None:
    devices = tags.build_device_table(table)
    present = session.stream_query_result(
        table_csv.build_slice_query(devices, "", None, None),
        lambda rows: set(loading.convert_rows_to_backup_format(devices, rows)),
    )
    known = {row[: len(devices.key)] for row in present}
    others = [
        row
        for row in saved_rows.read_device_tags(loader.destination, loader.backup, table)
        if tuple(row) not in present
    ]
    missing = [row for row in others if tuple(row[: len(devices.key)]) not in known]
    loader.insert_rows(session, RestoredItem(devices, table.database, table.name, table.name), missing)
    for row in others:
        if tuple(row[: len(devices.key)]) in known:
            with catch_and_record_refusal(loader.refused, table.id):
                session.run_sql(inserts.build_tag_update(devices, table.sql_name, row))
