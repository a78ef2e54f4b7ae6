# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Past moments for AS OF SYSTEM TIME: parses what users type, and formats it for the database. Pure."""

from __future__ import annotations

import re
from datetime import datetime, timezone, tzinfo

from ..._common.errors import InputError
from ..._common.log import log_ignored_error
from ..._common.times import find_time_zone, format_utc, parse_duration, parse_time

_RELATIVE_TIME = re.compile(r"- ?(.+)|(.+) ago", re.IGNORECASE)
_LOGICAL_TIMESTAMP = re.compile(r"\d{19}(\.\d{1,10})?")  # the format of cluster_logical_timestamp()


def parse_past_moment(option: str, value: object, now: float) -> str | None:
    """Convert a time that the user typed to a value for AS OF SYSTEM TIME; None if it is empty.

    Raise InputError if it is invalid or in the future. The result is a time in UTC or a number of seconds before now,
    because the database ignores time zones, and reads `-2h30m` as 2 h less 30 min.
    """
    typed_time = str("" if value is None else value).strip()
    if not typed_time:
        return None
    if _LOGICAL_TIMESTAMP.fullmatch(typed_time):
        return add_decimal_point(typed_time)
    if match := _RELATIVE_TIME.fullmatch(typed_time):
        seconds = parse_duration(match[1] or match[2])
        if seconds is None or seconds < 1:
            raise InputError(option, f"{typed_time!r} is not a time in the past. Write -2h, -1h30m or 3 days ago.")
        return f"-{seconds:.0f}s"
    try:
        moment = parse_time(value)
    except ValueError as error:
        raise InputError(option, f"{error}. You can also write how long ago it was, such as -2h.") from None
    if moment.timestamp() > now:
        problem = f"{typed_time!r} is in the future: it is {format_utc(now)} now. Write an earlier time"
        zone_hint = "" if find_time_zone(value) else ", or add your time zone (such as +08:00) if it is not UTC"
        raise InputError(option, f"{problem}{zone_hint}.")
    return moment.isoformat(" ")


def add_decimal_point(nanoseconds: str) -> str:
    """Append `.0` to a timestamp without a decimal point, so that the database does not read it as a date."""
    return nanoseconds if "." in nanoseconds else f"{nanoseconds}.0"


def explain_assumed_time_zone(typed_time: object, user_time_zone: tzinfo | None = None) -> str | None:
    """Return a warning that a time without a time zone was read as UTC; None if no warning is needed.

    None is needed if the time has a time zone, is relative or invalid, or if the user's clock shows UTC.

    Args:
        user_time_zone: By default that of this machine.
    """
    try:
        moment = parse_time(typed_time)
    except ValueError:
        log_ignored_error()
        return None
    local_time = moment.astimezone(user_time_zone)
    if find_time_zone(typed_time) or not local_time.utcoffset():
        return None
    offset = local_time.isoformat()[-6:]
    without_zone = moment.replace(tzinfo=None).isoformat(timespec="minutes")
    return (
        f"{str(typed_time).strip()} has no time zone and was read as UTC. That is {local_time:%Y-%m-%d %H:%M} on this "
        f"machine. If you meant this machine's time, write {without_zone}{offset}"
    )


def format_in_typed_time_zone(typed_time: object, timestamp: float) -> str:
    """Format a Unix time in the time zone of a time that the user typed.

    Use UTC if `typed_time` has no time zone, and that of this machine if it is relative, such as `-2h`.
    """
    is_relative = _RELATIVE_TIME.fullmatch(str(typed_time).strip())
    zone = None if is_relative else find_time_zone(typed_time) or timezone.utc
    return datetime.fromtimestamp(timestamp, timezone.utc).astimezone(zone).isoformat().replace("+00:00", "Z")
