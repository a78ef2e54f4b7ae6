# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the period in which a table can be read as of the past."""

from __future__ import annotations

import math
import typing as t
from functools import partial

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.times import format_rounded_duration
from ..._common.wording import user_option_name
from ..._sql.errors import SqlError
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.psycopg_session import WireSession
from ..reconnecting_session import RetryingSession, execute_sql
from .as_of import add_decimal_point, format_in_typed_time_zone

_FIRST_ATTEMPT_SECONDS = 1.0  # seconds before now for the first attempt
# Each attempt is that many times as long ago as the one before. The second finds a table that existed only briefly.
_SEARCH_FACTORS = (1.25, 1.05)
_PRECISION_SECONDS = 0.5
# Error reasons if the table or the cluster did not exist yet, or if the database has deleted the old rows.
_UNREADABLE_REASONS = ("not_found", "sql", "too_old")
_OLDEST_TABLE = "system.users"  # as old as the cluster

IsReadable = t.Callable[[float], bool]  # whether the table can be read as of a Unix time


class Period(t.NamedTuple):
    """A period between two Unix times."""

    first: float
    last: float


def find_readable_period(is_readable: IsReadable, now: float, seconds_to_search: float) -> Period | None:
    """Return the latest past period as of which the table can be read; None if there is none."""
    times = _find_readable_and_later_unreadable_time(is_readable, now, seconds_to_search)
    if times is None:
        return None
    last = _bisect_readable_boundary(is_readable, *times)
    first, age = times[0], 2 * (now - times[0])
    while age <= seconds_to_search and is_readable(now - age):
        first, age = now - age, 2 * age
    return Period(_bisect_readable_boundary(is_readable, first, now - min(age, seconds_to_search)), last)


def _find_readable_and_later_unreadable_time(
    is_readable: IsReadable, now: float, seconds_to_search: float
) -> tuple[float, float] | None:
    """Search backwards for a time as of which the table can be read. Return it and the time tried before it."""
    for factor in _SEARCH_FACTORS:
        age, later_time = _FIRST_ATTEMPT_SECONDS, now
        while age <= seconds_to_search:
            if is_readable(now - age):
                return now - age, later_time
            age, later_time = age * factor, now - age
    return None


def _bisect_readable_boundary(is_readable: IsReadable, readable_time: float, unreadable_time: float) -> float:
    """Return the time closest to `unreadable_time` as of which the table can still be read, by binary search."""
    while abs(readable_time - unreadable_time) > _PRECISION_SECONDS:
        middle = (readable_time + unreadable_time) / 2
        readable_time, unreadable_time = (middle, unreadable_time) if is_readable(middle) else (readable_time, middle)
    return readable_time


def add_readable_period_to_error(
    error: TaskError,
    session: RetryingSession,
    tables: t.Sequence[str],
    moment: str,
    typed_time: object,
    now: float,
    kept_seconds: float,
) -> TaskError:
    """Return an error that names the period in which a table can be read; `error` itself if it has another cause.

    Args:
        tables: Empty for the whole cluster.
        moment: The requested time in the database's format; `typed_time` is the same as the user typed it.
        kept_seconds: For how many seconds the database keeps old rows.
    """
    if error.reason not in _UNREADABLE_REASONS:
        return error
    for table in tables or (_OLDEST_TABLE,):
        if session.run_with_retries(partial(_is_table_readable, table=table, moment=moment)):
            continue
        period = session.run_with_retries(partial(_query_readable_period, table=table, now=now, seconds=kept_seconds))
        if period is None:
            duration = format_rounded_duration(kept_seconds)
            return Refusal(
                f"{table} did not exist in the last {duration}, and the cluster keeps no older data",
                Reason.NOT_FOUND,
                "Check the name, or restore the table from a backup.",
                resumable=False,
            )
        first = format_in_typed_time_zone(typed_time, math.ceil(period.first))
        last = format_in_typed_time_zone(typed_time, math.floor(period.last))
        is_dropped = now - period.last > 2 * _FIRST_ATTEMPT_SECONDS
        return Refusal(
            f"{table if tables else 'the cluster'} cannot be read as of {typed_time}. It can be read as of any time "
            f"from {first} to {last if is_dropped else 'now'}",
            error.reason,
            f"To save its last rows, run again with {user_option_name('as_of')}={last}."
            if is_dropped
            else "Choose a time in this period.",
            resumable=False,
            first=first,
            last=last,
        )
    return error


def _query_readable_period(session: WireSession, table: str, now: float, seconds: float) -> Period | None:
    return find_readable_period(
        lambda time: _is_table_readable(session, table, add_decimal_point(str(int(time * 1e9)))), now, seconds
    )


def _is_table_readable(session: WireSession, table: str, moment: str) -> bool:
    sql_name = quote_identifier(*table.split("."))
    query = f"SELECT 1 AS one FROM {sql_name} AS OF SYSTEM TIME {quote_literal(moment)} LIMIT 1"
    try:
        execute_sql(session, query)
    except SqlError as failure:
        if failure.reason in _UNREADABLE_REASONS:
            return False
        raise
    return True
