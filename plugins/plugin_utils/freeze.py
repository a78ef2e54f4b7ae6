# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Freeze windows, during which no rollout may start: periods of dates, and hours of weekdays, in UTC. Pure."""

from __future__ import annotations

import json
import re
import typing as t
from datetime import datetime, time, timedelta, timezone

from ..module_utils._common import times, values
from ..module_utils._common.log import log_ignored_error

_FULL_DAY_NAMES = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
DAYS = tuple(day[:3] for day in _FULL_DAY_NAMES)
_ADVICE = (
    "write a list of windows such as {from: 2026-12-24, to: 2026-12-26}, {days: [sat, sun]} or {days: [mon], hours: "
    "08:00-18:00}. The last day is included. Times are UTC, unless written like 2026-12-24T18:00+08:00"
)
_HOURS = re.compile(r"([01]?\d|2[0-4]):([0-5]\d) ?- ?([01]?\d|2[0-4]):([0-5]\d)")
_DAY = timedelta(days=1)
_MAX_WINDOWS = 400  # more successive windows are taken for ones that never end

# Returns the end of the window if the moment lies in it, otherwise None.
Window = t.Callable[[datetime], "datetime | None"]


def find_freeze_end(value: t.Any, now: datetime) -> datetime | None:
    """Return the end of the current freeze, or None if there is none. Windows that follow each other count as one.

    Raise ValueError, with the allowed values in its message, if the windows are not valid.
    """
    windows, end = parse_windows(value), now
    for _window_number in range(_MAX_WINDOWS):
        next_end = max((window_end for window in windows if (window_end := window(end))), default=None)
        if next_end is None:
            return None if end == now else end
        end = next_end
    raise ValueError("the freeze windows never end, so no rollout could start; leave a gap between them")


def parse_windows(value: t.Any) -> list[Window]:
    """Parse a list of freeze windows. Strings are read as JSON, because `-e` and surveys pass strings.

    Raise ValueError, with the allowed values in its message, if the windows are not valid.
    """
    if value in (None, "", []):
        return []
    try:
        windows = json.loads(value) if isinstance(value, str) else value
    except ValueError:
        log_ignored_error()
        windows = None
    if not isinstance(windows, (list, tuple)):
        raise ValueError(f"{value} is not a list; {_ADVICE}")
    return [_parse_freeze_window(window) for window in windows]


def _parse_freeze_window(row: t.Any) -> Window:
    names = set(row) if isinstance(row, t.Mapping) else set()
    if names == {"from", "to"}:
        begin, end = _parse_window_start_or_end(row["from"]), _parse_window_start_or_end(row["to"], is_end=True)
        if begin < end:
            return lambda now: end if begin <= now < end else None
    elif names and names <= {"days", "hours"}:
        return _build_weekly_window(_parse_days(row.get("days")), *_parse_hours(row.get("hours")))
    window = dict(row) if names else row
    raise ValueError(f"{window} is not a valid window; {_ADVICE}")


def _build_weekly_window(days: t.Collection[int], begin: timedelta, end: timedelta) -> Window:
    """Return a window that recurs every week. If it ends after midnight, it belongs to the day on which it begins."""

    def find_end_of_current_window(now: datetime) -> datetime | None:
        today = datetime.combine(now.date(), time(), timezone.utc)
        days_of_window = (day for day in (today, today - _DAY) if day.weekday() in days)
        return next((day + end for day in days_of_window if day + begin <= now < day + end), None)

    return find_end_of_current_window


def _parse_days(days: t.Any) -> set[int]:
    """Parse names of weekdays into their numbers, where Monday is 0. None means every day."""
    if days is None:
        return set(range(7))
    names = values.parse_list("days", days) if isinstance(days, (str, list, tuple)) else []
    typed = [str(name).strip().lower() for name in names]
    short = [name[:3] if name in _FULL_DAY_NAMES else name for name in typed]
    if not short or any(name not in DAYS for name in short):
        raise ValueError(f"days: {days} is not a list of weekdays; write them like [sat, sun]")
    return {DAYS.index(name) for name in short}


def _parse_hours(hours: t.Any) -> tuple[timedelta, timedelta]:
    """Parse hours such as `08:00-18:00`. Return begin and end as times since midnight, by default the whole day.

    If the hours end on the next day, the end is later than 24:00.
    """
    if hours is None:
        return timedelta(), _DAY
    match = _HOURS.fullmatch(str(hours).strip())
    if not match:
        raise ValueError(f"hours: {hours} is not a range of times; write it like 08:00-18:00")
    begin, end = (timedelta(hours=int(match[group]), minutes=int(match[group + 1])) for group in (1, 3))
    return begin, end if begin < end else end + _DAY


def _parse_window_start_or_end(value: t.Any, *, is_end: bool = False) -> datetime:
    """Parse a date or time. With `is_end`, a date without a time means the end of that day."""
    day_only = ":" not in str(value)
    return times.parse_time(value) + (_DAY if is_end and day_only else timedelta())
