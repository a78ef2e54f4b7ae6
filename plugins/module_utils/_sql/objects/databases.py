# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Databases for relational data and for time series. Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._common import times
from ..._common.errors import Reason, Refusal, TaskError
from ..._common.unquoted_texts import refuse_unquoted_number
from ..._common.wording import pluralize
from .change import Change, Row, RunQuery, quote_identifier, quote_literal
from .entry import OptionReader

OPTIONS = ("name", "state", "engine", "retentions", "partition_interval", "comment", "drop_tables")
_TIME_SERIES = "TIME SERIES"
_MAX_SECONDS = 1000 * 365 * 86400
# How long each table keeps its values. A table copies the retention of its database when it is created (KWDB sql/create_table.go). SHOW RETENTIONS does not
# show it.
TABLE_RETENTIONS_QUERY = """SELECT database_name, schema_name, name, lifetime, retentions FROM kwdb_internal.kwdb_retention AS r
JOIN kwdb_internal.tables AS t ON t.table_id = r.table_id ORDER BY t.table_id LIMIT ALL"""


@dataclass(frozen=True)
class Database:
    """A declared database."""

    name: str
    present: bool = True
    series: bool = False  # whether it holds time series
    retentions: int | None = None  # seconds for which rows are kept; 0 means forever
    interval: int | None = None  # seconds in one partition; None keeps the current value
    comment: str | None = None
    drop_tables: bool = False
    hint: str = ""  # explains the unit m in `retentions`, which users may mistake for months


def parse_database(given: Any, location: str = "", name_option: str = "name") -> Database:
    """Parse the declaration of a database. Raise InputError if a value is not valid."""
    entry = OptionReader(given, location, OPTIONS, name_option)
    database = entry.get_required_name(name_option)
    series = entry.get_choice("engine", ("relational", "time_series")) == "time_series"
    present = entry.is_declared_present()
    if database == "system":
        raise entry.build_input_error(name_option, "system is the name of a built-in database; choose another name")
    if series and not database.isascii():
        raise entry.build_input_error(name_option, f"{database!r} is not allowed for time series; use only ASCII")
    retention = _parse_duration_option(entry, "retentions", 0)
    interval = _parse_duration_option(entry, "partition_interval", 86400)
    if not series and (retention, interval) != (None, None):
        option = "retentions" if retention is not None else "partition_interval"
        raise entry.build_input_error(option, "is for time series only; set engine=time_series, or leave it out")
    minutes = re.fullmatch(r"0*([1-9]\d*) ?m", (entry.get_text("retentions") or "").strip().lower(), re.ASCII)
    hint = f"m means minutes; {minutes[1]} months are {minutes[1]}mon." if minutes else ""
    comment, drop_tables = entry.get_text("comment"), entry.get_boolean("drop_tables")
    return Database(database, present, series, retention, interval, comment, drop_tables, hint)


def _parse_duration_option(entry: OptionReader, name: str, minimum: int) -> int | None:
    """Return an option's duration in seconds, or None. Unless `minimum` is 0, it must be a multiple of `minimum`."""
    text = entry.get_text(name)
    if text is None:
        return None
    seconds = 0.0 if text.strip() == "0" else times.parse_duration(text)
    if seconds is None or not minimum <= seconds <= _MAX_SECONDS or seconds % (minimum or 1):
        units = "d, w, mon or y" if minimum else "s, m, h, d, w, mon or y, or 0 for ever"
        advice = f"write a duration of up to 1000 years, such as 30d: a whole number with {units}"
        raise entry.build_input_error(name, f"{text!r} is not allowed; {advice}")
    return int(seconds)


def plan_database_changes(desired: Sequence[Database], run_query: RunQuery) -> list[Change]:
    """Return the changes that these databases need. Raise Refusal if one cannot be changed, or would be dropped with its tables."""
    if not desired:
        return []
    existing = {row["database_name"]: row for row in run_query("SHOW DATABASES WITH COMMENT")}
    changes: list[Change] = []
    for database in desired:
        row = existing.get(database.name)
        if row is None:
            changes += [_plan_creation(database)] if database.present else []
        elif database.present:
            changes += _plan_alteration(database, row, run_query)
        else:
            changes.append(_plan_drop(database, run_query))
    return changes


def _plan_creation(database: Database) -> Change:
    refuse_unquoted_number("databases.name", database.name)
    name, change_id = quote_identifier(database.name), f"database/{database.name}"
    words = [f"CREATE {'TS ' if database.series else ''}DATABASE {name}"]
    words += [f"RETENTIONS {database.retentions}s"] if database.retentions else []
    words += [f"PARTITION INTERVAL {database.interval // 86400}d"] if database.interval else []
    words += [f"COMMENT = {quote_literal(database.comment)}"] if database.comment else []
    title = f"create database {database.name}"
    if database.series:
        title += f" for time series: {_describe_retention(database.retentions or 0)}"
        title += f" ({database.hint.rstrip('.')})" if database.hint else ""
    return Change(change_id, title, " ".join(words), diff={change_id: (None, "created")})


def _plan_alteration(database: Database, existing: Row, run_query: RunQuery) -> list[Change]:
    """Return the changes that an existing database needs. Raise Refusal if one of them is not possible."""
    name, change_id, changes = quote_identifier(database.name), f"database/{database.name}", []
    if database.series and existing["engine_type"] != _TIME_SERIES:
        raise _build_unchangeable_refusal(database, "is relational and cannot store time series")
    if database.retentions is not None or database.interval is not None:
        text = run_query(f"SHOW CREATE DATABASE {name}")[0]["create_statement"]
        interval = find_duration_in_create_statement(text, "partition interval")
        if database.interval not in (None, interval):
            problem = f"has partition_interval={interval // 86400}d, which cannot be changed"
            raise _build_unchangeable_refusal(database, problem)
        if database.retentions is not None:
            retention = find_duration_in_create_statement(text, "retentions")
            changes += _plan_retention_change(database, database.retentions, retention, run_query)
    current_comment = existing["comment"] or ""
    if database.comment not in (None, current_comment):
        statement = f"COMMENT ON DATABASE {name} IS {quote_literal(database.comment or '')}"
        diff = {f"{change_id} comment": (current_comment or None, database.comment)}
        title = f"change the comment of database {database.name}"
        changes.append(Change(f"{change_id}/comment", title, statement, diff=diff))
    return changes


def _plan_retention_change(database: Database, desired: int, existing: int, run_query: RunQuery) -> list[Change]:
    """Return the changes that set the retention of a database and its tables from `existing` to `desired` seconds.

    The database comes last, so that after an interruption the next run still finds the tables with its old value.
    A table with a retention of its own keeps it. A table without one is also changed if it deletes rows earlier than
    `desired`, which happens if somebody has changed only the database.
    """
    changes, exceptions = [], []
    for table in run_query(TABLE_RETENTIONS_QUERY):
        if table["database_name"] != database.name:
            continue
        current = int(table["lifetime"] or 0)
        if current == desired:
            continue
        if current == existing or (table["retentions"] is None and _is_longer_retention(desired, current)):
            names = [table[column] for column in ("database_name", "schema_name", "name")]
            title = f"table {names[0]}.{names[2]}: {_describe_retention_change(current, desired)}"
            target = f"TABLE {quote_identifier(*names)}"
            changes.append(_build_retention_change(f"table/{'.'.join(names)}", title, target, desired, current))
        else:
            exceptions.append(f"{table['name']} ({times.format_exact_duration(current) if current else 'for ever'})")
    if desired != existing:
        title = f"database {database.name}: {_describe_retention_change(existing, desired)}"
        title += f"; tables with a value of their own keep it: {', '.join(exceptions)}" if exceptions else ""
        target = f"TS DATABASE {quote_identifier(database.name)}"
        change = _build_retention_change(f"database/{database.name}", title, target, desired, existing)
        deletes_in = database.name if _is_longer_retention(existing, desired) else ""
        changes.append(replace(change, deletes_in=deletes_in, hint=database.hint))
    return changes


def _build_retention_change(change_id: str, title: str, target: str, desired: int, existing: int) -> Change:
    diff = {f"{change_id} retentions": (f"{existing}s", f"{desired}s")}
    return Change(f"{change_id}/retentions", title, f"ALTER {target} SET RETENTIONS = {desired}s", diff=diff)


def _is_longer_retention(retention: int, other_retention: int) -> bool:
    """Return whether the first retention keeps data longer than the other. 0 means for ever."""
    return (retention or math.inf) > (other_retention or math.inf)


def _describe_retention(seconds: int) -> str:
    duration = times.format_exact_duration(seconds)
    return f"values older than {duration} are deleted" if seconds else "values are kept for ever"


def _describe_retention_change(old_seconds: int, new_seconds: int) -> str:
    before = f"was {times.format_exact_duration(old_seconds)}" if old_seconds else "were kept for ever"
    return f"{_describe_retention(new_seconds)}, {before}"


def find_duration_in_create_statement(statement: str, keyword: str) -> int:
    """Return the duration after a keyword in seconds, as in `partition interval 10d`; 0 if it is missing."""
    match = re.search(rf"\b{keyword} (\d+[a-z]+)", statement, re.IGNORECASE)
    return int(times.parse_duration(match[1]) or 0) if match else 0


def _build_unchangeable_refusal(database: Database, explanation: str) -> TaskError:
    advice = "Remove this option, or create a database with another name."
    return Refusal(f"database {database.name} {explanation}", Reason.DATABASE_FIXED, advice, resumable=False)


def _plan_drop(database: Database, run_query: RunQuery) -> Change:
    """Return the change that drops a database. Raise Refusal if it has tables and `drop_tables` is not set."""
    name, change_id = quote_identifier(database.name), f"database/{database.name}"
    tables = len(run_query(f"SHOW TABLES FROM {name}"))
    counted_tables = pluralize(tables, "table")
    if tables and not database.drop_tables:
        why = f"database {database.name} has {counted_tables}, and state=absent would drop them with all their rows"
        advice = "To confirm this, set drop_tables to true."
        raise Refusal(why, Reason.DATABASE_NOT_EMPTY, advice, resumable=False)
    # Without RESTRICT, the engine would also drop tables that were created since the check above.
    statement = f"DROP DATABASE {name} {'CASCADE' if database.drop_tables else 'RESTRICT'}"
    title = f"drop database {database.name}" + (f" with {counted_tables}" if tables else "")
    before = f"present, {counted_tables}" if tables else "present"
    return Change(change_id, title, statement, diff={change_id: (before, None)})
