# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Repeats on older stores what has changed in their time series. Each function can be repeated after a kill."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ..._common.errors import Reason
from ..._sql.objects.change import quote_identifier
from ..format.backup_files import Backup
from ..reconnecting_session import MOST_SECONDS_OF_RETRIES, REFUSAL_REASONS, RetryingSession
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema import series_changes
from ..schema.items import Item
from . import names
from .survey import Survey, list_time_series, read_time_series

_ATTEMPTS = 3  # a statement whose answer was lost is repeated, and then refused
_PAUSE_SECONDS = 3.0


def carry_back_schema(
    session: RetryingSession, backup: Backup, survey: Survey, warn: t.Callable[[str], None]
) -> Survey:
    """Alter and rename the tables. Return the survey in which those count as new whose change the database refuses."""
    for kind, *name in survey.programs:
        with ignore_failures(*REFUSAL_REASONS):  # an interrupted run may have renamed its database afterwards
            session.run_sql(f"DROP {'STREAM' if kind == 'stream' else 'PROCEDURE'} IF EXISTS {quote_identifier(*name)}")
    for table, why in alter_tables(session, backup, survey).items():
        warn(f"{table.display_name} cannot be altered ({why}), so all its rows are loaded into a new table.")
        survey = replace(survey, new={**survey.new, str(table.id): table.id})
    names.rename_old_objects(session, backup.catalogue, survey.new, survey.is_old_id)  # `newer_tables` tries again
    return survey


def alter_tables(session: RetryingSession, backup: Backup, survey: Survey) -> dict[Item, str]:
    """Give the tables their saved columns, and the longer retention. Return those that were refused, and why."""
    tables = [table for table in list_time_series(backup) if not survey.is_new(table)]
    if survey.last_id:
        tables = [table for table in tables if str(table.id) in survey.altered or str(table.id) in survey.retentions]
    refused = dict.fromkeys(tables, "")
    for attempt in range(_ATTEMPTS):
        if not refused:
            break
        time.sleep(attempt * _PAUSE_SECONDS)
        present = _wait_for_definitions(session)
        tables = [table for table in refused if table.id in present]
        refused = {}
        for table in tables:
            with catch_and_record_refusal(refused, table, (*REFUSAL_REASONS, Reason.EXISTS)):
                for statement in _plan_changes(present[table.id], table, survey):
                    session.run_sql(statement)
    return refused


def _plan_changes(present: Item, saved: Item, survey: Survey) -> t.Iterator[str]:
    if retention := series_changes.find_longer_retention(present.create, saved.create):
        yield f"ALTER TABLE {present.sql_name} SET RETENTIONS = {retention}"
    if survey.last_id:
        pairs = series_changes.pair_columns(present, saved, survey.altered.get(str(saved.id), 0))
    else:
        pairs = series_changes.pair_columns_in_use(present, saved)
    yield from series_changes.plan_column_changes(present, saved, pairs)


def _wait_for_definitions(session: RetryingSession) -> dict[int, Item]:
    """Read the time series when none is being changed. The statement of a killed run goes on as a job."""
    deadline = time.monotonic() + MOST_SECONDS_OF_RETRIES
    while time.monotonic() < deadline:
        with ignore_failures(Reason.SCHEMA_CHANGE):
            return read_time_series(session)
        time.sleep(_PAUSE_SECONDS)
    return read_time_series(session)
