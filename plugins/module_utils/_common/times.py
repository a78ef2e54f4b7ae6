# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Formats and parses times and durations."""

from __future__ import annotations

import re
import time
from datetime import date, datetime, timedelta, timezone, tzinfo
from datetime import time as day_time
from functools import lru_cache

from .log import suppress
from .wording import pluralize

UTC_FORMAT = "%Y-%m-%dT%H:%M:%SZ"  # of the journal


def format_utc(unix_seconds: float | None = None, time_format: str = UTC_FORMAT) -> str:
    """Format a Unix time in UTC, by default the current time, such as `2026-12-21T06:30:00Z`."""
    moment = time.time() if unix_seconds is None else unix_seconds
    return datetime.fromtimestamp(moment, timezone.utc).strftime(time_format)


def format_lease_time(unix_seconds: float | None = None) -> str:
    """Format a Unix time for a Kubernetes Lease (MicroTime in UTC); by default the current time."""
    return format_utc(unix_seconds, "%Y-%m-%dT%H:%M:%S.%fZ")


def format_rounded_duration(seconds: float) -> str:
    """Format a duration, rounded to one unit: `40 s`, `4 min`, `2 h`, `9 days`."""
    if seconds < 90:
        return f"{max(1, round(seconds))} s"
    if seconds < 5400:
        return f"{round(seconds / 60)} min"
    return f"{round(seconds / 3600)} h" if seconds < 3 * 86400 else f"{round(seconds / 86400)} days"


def format_duration(seconds: float) -> str:
    """Format a duration in minutes and seconds: `3 min 12 s`."""
    minutes, left = divmod(round(seconds), 60)
    return f"{minutes} min {left} s" if minutes else f"{left} s"


def format_exact_duration(seconds: int) -> str:
    """Format a duration in the largest unit that needs no rounding: `12 minutes`, `90 days`, `1 year`."""
    for size, noun in ((31536000, "year"), (86400, "day"), (3600, "hour"), (60, "minute")):
        if seconds and seconds % size == 0:
            return pluralize(seconds // size, noun)
    return pluralize(seconds, "second")


# Seconds of a unit, by the beginning of its name. Months have 30 days and years 365, as in the engine.
_UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 0.001, "mo": 2592000.0}
_UNITS |= {"s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0, "w": 604800.0, "y": 31536000.0}
_DURATION_PART = r"(\d{1,15}(?:\.\d{1,15})?) ?([nuµm]s|mon|months?|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?|y|years?)(?![a-z])"
_DURATION = re.compile(rf"{_DURATION_PART}(?: ?{_DURATION_PART})*", re.ASCII)
_CLOCK = re.compile(r"(\d{1,15}):([0-5]\d):([0-5]\d(?:\.\d+)?)", re.ASCII)


def parse_duration(text: object) -> float | None:
    """Parse a duration and return its seconds; None if the text is not a duration.

    Examples: `90m`, `26h`, `7d`, `2 hours`, `1d 12h`, `1h30m0s`, `00:30:00`, `6 months`.
    """
    typed = str(text).strip().lower()
    if clock := _CLOCK.fullmatch(typed):
        return int(clock[1]) * 3600 + int(clock[2]) * 60 + float(clock[3])
    if not _DURATION.fullmatch(typed):
        return None
    return sum(
        float(number) * next(size for name, size in _UNITS.items() if unit.startswith(name))
        for number, unit in re.findall(_DURATION_PART, typed)
    )


def spell_out_doubtful_m(text: object) -> tuple[str, str] | None:
    """Return a duration with `min` and with `mon`, if it has an `m` or `M` that could mean either; else None.

    After hours or before seconds, as in `1h30m`, it can only mean minutes.
    """
    typed = str(text).strip().lower()
    if parse_duration(typed) is None:
        return None
    typed = re.sub(r"\d ?h[a-z]*[\d. ]+m(?![a-z])|m(?=[\d. ]+s)", r"\g<0>in", typed)
    minutes, months = (re.sub(r"m(?![a-z])", unit, typed) for unit in ("min", "mon"))
    return None if minutes == months else (minutes, months)


TIME_EXAMPLES = (
    "write it like 2026-12-21T14:30+08:00, 2026-12-21 14:30 Asia/Shanghai, or 2026-12-21 06:30, which is UTC"
)
_TIME_PATTERN = re.compile(
    r"(\d{4})([-/])(\d\d?)\2(\d\d?)"
    r"(?:(?:T| +)(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)? *(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?|[a-z_]+/[a-z0-9_/+-]+)?)?",
    re.ASCII | re.IGNORECASE,
)


def parse_time(value: object) -> datetime:
    """Parse a time that a user typed and convert it to UTC. The default time zone is UTC, the default hour 0.

    `value` may also be the date or datetime that YAML has parsed. Raise ValueError if it is not a time.
    """
    if isinstance(value, date) and not isinstance(value, datetime):
        value = datetime.combine(value, day_time())
    typed_time = (value.isoformat() if isinstance(value, datetime) else str(value)).strip()
    match = _TIME_PATTERN.fullmatch(typed_time)
    if not match:
        raise ValueError(f"{typed_time!r} is not a time; {TIME_EXAMPLES}")
    year, _dash, month, day, hour, minute, second, fraction, zone = match.groups()
    try:
        local = datetime(int(year), int(month), int(day), int(hour or 0), int(minute or 0), int(second or 0))
        local = local.replace(microsecond=int((fraction or "")[:6].ljust(6, "0")))
        return _add_time_zone(local, zone or "UTC").astimezone(timezone.utc)
    except (ValueError, OverflowError) as error:
        raise ValueError(f"{typed_time!r} is not a time ({error}); {TIME_EXAMPLES}") from None


@lru_cache(4096)
def to_unix_time(value: object) -> float | None:
    """Convert a timestamp, such as `2026-12-21T06:30:00Z`, to Unix time; None if the value is not a timestamp."""
    with suppress(ValueError):
        return parse_time(value).timestamp() if value else None
    return None


def _add_time_zone(local: datetime, zone: str) -> datetime:
    """Add a time zone to a naive datetime. Raise ValueError if the zone is unknown or the time is ambiguous in it.

    `zone` is `Z`, `UTC`, `GMT`, `+08:00`, `+0800`, `+08` or a name such as `Asia/Shanghai`.
    """
    if zone.upper() in ("Z", "UTC", "GMT"):
        return local.replace(tzinfo=timezone.utc)
    if zone[0] in "+-":
        hours, minutes = int(zone[1:3]), int(zone[3:].strip(":") or 0)
        if hours > 14 or minutes > 59:
            raise ValueError(f"there is no time zone {zone}; the largest offset is 14 hours")
        offset = timedelta(hours=hours, minutes=minutes)
        return local.replace(tzinfo=timezone(-offset if zone[0] == "-" else offset))
    from zoneinfo import ZoneInfo

    try:
        zoned = local.replace(tzinfo=ZoneInfo(zone))
    except (KeyError, OSError, ValueError):
        raise ValueError(f"this machine does not know the time zone {zone}; write it like +08:00") from None
    if zoned.utcoffset() != zoned.replace(fold=1).utcoffset():  # this local time exists twice or not at all
        raise ValueError(f"the clocks in {zone} change at that time; write the time zone like +08:00")
    return zoned


def find_time_zone(value: object) -> tzinfo | None:
    """Return the time zone at the end of a typed time, such as `+08:00`; None if it has none."""
    match = _TIME_PATTERN.fullmatch(str(value).strip())
    return _add_time_zone(datetime(2000, 1, 1), match[9]).tzinfo if match and match[9] else None
