# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The stored times of crashes that may have lost the last write in all replicas of a range. Pure.

Only its pod knows of a crash, so the journal's ConfigMap keeps the time until a user accepts the values. A removal
notes it on the volumes that it keeps.
"""

from __future__ import annotations

import typing as t

from .._common.times import format_utc, to_unix_time
from .._common.wording import join_first_few
from .findings import read_time_of_acceptance

_KEY = "doubtful-crashes"
_MOST_STORED = 100  # the last ones
_MOST_NAMED = 5
_PAGE = "docs/en/known-issues.md, Lost last write"
_SEND_AGAIN = "Let the devices send the rows of the two minutes before each crash again, and accept the values"
_KEEP_BACKUPS = "Keep the backups from around that time, because later ones may lack these rows too"


def read_crashes(entries: t.Mapping[str, str], now: float, notes_on_volumes: t.Iterable[str] = ()) -> list[float]:
    """Return the Unix times of the crashes after the last acceptance, the oldest first."""
    accepted = read_time_of_acceptance(entries, now)
    times = {to_unix_time(word) for text in (entries.get(_KEY, ""), *notes_on_volumes) for word in text.split()}
    return sorted(crash for crash in times if crash and crash > accepted)


def format_crashes(crashes: t.Sequence[float]) -> str | None:
    """Return the value of an entry or a note. None deletes it."""
    return " ".join(map(format_utc, crashes[-_MOST_STORED:])) or None


def build_changed_entry(entries: t.Mapping[str, str], crashes: t.Sequence[float]) -> dict[str, str | None]:
    """Return the entry of the ConfigMap that stores exactly these crashes; {} if it does already."""
    text = format_crashes(crashes)
    return {_KEY: text} if text != entries.get(_KEY) else {}


def describe_crashes(crashes: t.Sequence[float], advice: str = _SEND_AGAIN) -> str:
    times = join_first_few(list(map(format_utc, crashes)), _MOST_NAMED)
    return f"time series may lack the last rows from before a crash at {times}. {advice} ({_PAGE})."


def warn_of_crashes(cluster_name: str, crashes: t.Sequence[float], *, is_data_kept: bool = True) -> list[str]:
    advice = _SEND_AGAIN if is_data_kept else _KEEP_BACKUPS
    return [f"{cluster_name}: {describe_crashes(crashes, advice)}"] if crashes else []
