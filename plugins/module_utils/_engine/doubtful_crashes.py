# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The stored crashes that may have lost the last write in all replicas of a range. Pure.

A crash is named by the next start of its node, because no log has its own time. Logs can be deleted, so the journal's
ConfigMap keeps it until a user accepts the values. It also notes up to which crash counts have shown that nothing is lost.
"""

from __future__ import annotations

import typing as t

from .._common.times import format_utc, to_unix_time
from .._common.wording import join_first_few
from .findings import read_time_of_acceptance

_KEY = "doubtful-crashes"
_HARMLESS_KEY = "crashes-harmless-until"
_MOST_STORED = 100  # the last ones
_MOST_NAMED = 5
_PAGE = "docs/en/known-issues.md, Lost last write"
_SEND_AGAIN = "Repeat all writes of the two minutes before each crash, and accept the values"
_KEEP_BACKUPS = "Keep the backups from around that time, because later ones may lack these rows too"


def read_crashes(entries: t.Mapping[str, str], now: float) -> list[float]:
    """Return the Unix times of the crashes after the last acceptance, the oldest first."""
    accepted = read_time_of_acceptance(entries, now)
    times = map(to_unix_time, entries.get(_KEY, "").split())
    return sorted(crash for crash in times if crash and crash > accepted)


def read_settled_time(entries: t.Mapping[str, str], now: float) -> float:
    """Return the Unix time up to which crashes are accepted, or proven harmless."""
    return max(read_time_of_acceptance(entries, now), to_unix_time(entries.get(_HARMLESS_KEY)) or 0.0)


def build_changed_entries(
    entries: t.Mapping[str, str], doubtful: t.Sequence[float], harmless: t.Sequence[float]
) -> dict[str, str | None]:
    """Return the entries of the ConfigMap that have to change to store these crashes. None deletes one."""
    wanted = {_KEY: " ".join(map(format_utc, doubtful[-_MOST_STORED:])) or None}
    if harmless:
        wanted[_HARMLESS_KEY] = format_utc(max(harmless))
    return {key: text for key, text in wanted.items() if text != entries.get(key)}


def describe_lost_rows(crashes: t.Sequence[float]) -> dict[str, str]:
    """Return the entry for `left_out` of a backup that is made after these crashes."""
    if not crashes:
        return {}
    why = f"a node started again at {_name_times(crashes)}, and an older backup may have them; see {_PAGE}"
    return {"perhaps the last rows from before a crash": why}


def describe_unchecked_rows(starts: t.Sequence[float]) -> dict[str, str]:
    """Return the entry for `left_out` of a backup that is made after these starts, whose logs no check has read."""
    if not starts:
        return {}
    why = f"a node started at {_name_times(sorted(starts))}, and no check had read its log for a crash; see {_PAGE}"
    return {"perhaps the last rows from before a restart": why}


def _name_times(crashes: t.Sequence[float]) -> str:
    return join_first_few([format_utc(crash) for crash in reversed(crashes)], _MOST_NAMED)


def describe_crashes(crashes: t.Sequence[float], advice: str = _SEND_AGAIN) -> str:
    problem = "time series may lack the last rows from before a crash"
    return f"{problem}; a node started again at {_name_times(crashes)}. {advice} ({_PAGE})."


def warn_of_crashes(cluster_name: str, crashes: t.Sequence[float], *, is_data_kept: bool = True) -> list[str]:
    advice = _SEND_AGAIN if is_data_kept else _KEEP_BACKUPS
    return [f"{cluster_name}: {describe_crashes(crashes, advice)}"] if crashes else []
