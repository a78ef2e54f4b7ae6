# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parses backup schedules: the five fields of cron, or words such as `daily 02:30 Asia/Shanghai`. Pure."""

from __future__ import annotations

import re
import typing as t
import zlib
from datetime import datetime, timezone
from itertools import pairwise

from ..._common.wording import user_option_name

NEVER = ("", "none", "never", "off", "false", "no")
_EXAMPLES = (
    "Write it like hourly, every 6 hours, daily 02:30, weekdays 02:30, sunday 03:00, 30 2 * * * (cron), or none. "
    "Times are UTC, unless you add a time zone such as Asia/Shanghai or +08:00"
)
_DAYS = ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")
_DAYS_BY_WORD = {"daily": "*", "nightly": "*", "every day": "*", "every night": "*", "weekdays": "1-5", "weekends": "0,6", "weekly": "0"}  # fmt: skip
_ZONE = re.compile(r"(?:\s+|^)(UTC|GMT|Z|[+-]\d\d(?::?\d\d)?|[A-Za-z_]+/[A-Za-z0-9_/+-]+)$")
_TIME = re.compile(r"(?:at )?([01]?\d|2[0-3]):([0-5]\d)")
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
# The lowest and the highest value of each field, and the names of its values.
_FIELDS = ((0, 59, ()), (0, 23, ()), (1, 31, ()), (1, 12, _MONTHS), (0, 7, [day[:3] for day in _DAYS]))


class Schedule(t.NamedTuple):
    """The times of a schedule."""

    fields: str  # cron's five fields
    zone: str  # a time zone that Kubernetes knows
    has_zone: bool  # whether the user named the time zone

    def __str__(self) -> str:
        return f"{self.fields} {self.zone}"


def parse_schedule(schedule: str, cluster_name: str) -> Schedule:
    """Parse a schedule in words or in the format of cron. Raise ValueError if it is neither.

    If it has no time, derive the minute from `cluster_name`, so that the backups of many clusters do not begin
    at the same time.
    """
    normalized = " ".join(re.sub(r"^(?:CRON_)?TZ=(\S+) (.*)$", r"\2 \1", schedule.strip()).split())
    if re.fullmatch(r"\d{2,4}", schedule):  # YAML reads 12:30 without quotes as the number 750
        normalized = f"{int(schedule) // 60}:{int(schedule) % 60:02}"
    match = _ZONE.search(normalized)
    zone, times = (match[1], normalized[: match.start()].strip()) if match else ("UTC", normalized)
    minute = zlib.crc32(cluster_name.encode()) % 60
    fields = _convert_words_to_cron(times.lower().removeprefix("@"), minute) or _normalize_cron_fields(times)
    if fields is None:
        raise ValueError(f"{schedule!r} is not allowed. {_EXAMPLES}")
    return Schedule(fields, _convert_to_time_zone_name(zone, schedule), bool(match))


def explain_assumed_time_zone(text: str, now: datetime) -> str | None:
    """Return a warning if the schedule's time is read as UTC although this machine has another time zone."""
    schedule = parse_schedule(text, "")
    if schedule.has_zone or not now.utcoffset() or not schedule.fields.split()[1].isdecimal():
        return None
    return (
        f"{user_option_name('backup_schedule')}: {text} was read as UTC, but this machine's time is "
        f"{now:%H:%M} at {now.astimezone(timezone.utc):%H:%M} UTC. Add the time zone: {text} "
        f"{now.isoformat()[-6:]}, or {text} UTC"
    )


def longest_interval_seconds(schedule: str) -> float:
    """Return the longest time between two runs of a CronJob, in seconds.

    If the schedule depends on the month or on the day of the month, or is not understood, return 31 days.
    """
    fields = _convert_words_to_cron(schedule.removeprefix("@"), 0) or schedule.lower()  # Kubernetes also accepts @daily
    numbers = [_expand_cron_field(text, field) for text, field in zip(fields.split(), _FIELDS, strict=False)]
    if len(numbers) < 5 or not all(numbers) or len(numbers[2]) < 31 or len(numbers[3]) < 12:
        return 31 * 86400.0
    minutes, hours, _days, _months, weekdays = numbers
    week = sorted(
        {(weekday % 7) * 1440 + hour * 60 + minute for weekday in weekdays for hour in hours for minute in minutes}
    )
    return max(60.0 * (later - sooner) for sooner, later in pairwise([*week, week[0] + 7 * 1440]))


def _expand_cron_field(text: str, field: tuple[int, int, t.Sequence[str]]) -> set[int]:
    """Return all numbers that a field of cron stands for; an empty set if the field is invalid."""
    low, high, names = field
    numbers: set[int] = set()
    for item in text.split(","):
        span, slash, step = item.partition("/")
        first, dash, last = span.partition("-")
        start, end = low, high
        if span not in ("*", "?"):
            start, end = _parse_number_or_name(first, low, names), _parse_number_or_name(last or first, low, names)
        if not low <= start <= end <= high or (slash and not (step.isdecimal() and int(step))):
            return set()
        numbers.update(range(start, (high if step and not dash else end) + 1, int(step or 1)))
    return numbers


def _parse_number_or_name(text: str, low: int, names: t.Sequence[str]) -> int:
    """Parse a number or a name such as `mon`. Return -1 if the text is neither."""
    if text in names:
        return names.index(text) + low
    return int(text) if text.isdecimal() else -1


def _convert_words_to_cron(text: str, default_minute: int) -> str | None:
    """Convert a schedule such as `daily 02:30` to the five fields of cron; None if the text is no such schedule."""
    if text in ("hourly", "every hour"):
        return f"{default_minute} * * * *"
    if interval := re.fullmatch(r"every (\d+) ?(m|min|minutes|h|hours?)", text):
        count, units_per_cycle = int(interval[1]), 24 if interval[2][0] == "h" else 60
        if count < 1 or units_per_cycle % count:  # otherwise the last interval would be shorter
            return None
        return f"{default_minute} */{count} * * *" if units_per_cycle == 24 else f"*/{count} * * * *"
    time = _TIME.search(text)
    day = (text[: time.start()] + text[time.end() :] if time else text).strip() or ("daily" if time else "")
    days = _DAYS_BY_WORD.get(day) or next(
        (str(number) for number, name in enumerate(_DAYS) if day in (name, name[:3], f"every {name}")), None
    )
    if days is None or (time and text[time.end() :].strip()):
        return None
    return f"{int(time[2])} {int(time[1])} * * {days}" if time else f"{default_minute} 2 * * {days}"


def _normalize_cron_fields(text: str) -> str | None:
    """Return the text in lower case if it consists of cron's five fields; otherwise None."""
    parts = text.lower().split()
    return " ".join(parts) if len(parts) == 5 and all(map(_expand_cron_field, parts, _FIELDS)) else None


def _convert_to_time_zone_name(zone: str, schedule: str) -> str:
    """Convert a time zone or an offset to a name that Kubernetes accepts. `schedule` is for the error message.

    In the names of offsets the sign is reversed: `+08:00` becomes `Etc/GMT-8`.
    """
    if zone[0] not in "+-":
        return "UTC" if zone in ("UTC", "GMT", "Z") else zone
    hours, minutes = int(zone[1:3]), zone[3:].strip(":")
    if hours > 14 or minutes not in ("", "00"):
        raise ValueError(f"the offset in {schedule!r} is not allowed. Write the time zone's name, such as Asia/Kolkata")
    return f"Etc/GMT{'-' if zone[0] == '+' else '+'}{hours}" if hours else "UTC"
