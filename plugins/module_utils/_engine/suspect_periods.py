# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The times in which a time series may have served wrong values, and their stored form. Pure.

A finding ends with its repair, but the backups that were made meanwhile stay. So the journal's ConfigMap keeps the
periods that are over in an entry of its own.
"""

from __future__ import annotations

import json
import math
import typing as t
from dataclasses import asdict, dataclass, replace

from .._common import stored_format
from .._common.log import suppress
from .findings import ALL_SERIES, Finding, parse_all_findings, read_time_of_acceptance
from .series_log import ALL_TABLES

FORMAT = 1
KEY = "suspect-periods"
_MOST_STORED = 200  # the last ones; a ConfigMap has room for 1 MiB


@dataclass(frozen=True)
class SuspectPeriod:
    """A time in which one time series, or each, had a replica that may have had wrong values."""

    table_id: int
    table: str  # DATABASE.TABLE, when it began
    node: int
    evidence: str
    since: float  # Unix time
    until: float = math.inf

    @property
    def has_ended(self) -> bool:
        return self.until < math.inf

    @property
    def cause(self) -> str:
        return f"node {self.node} {'was' if self.has_ended else 'is'} suspect, because {self.evidence}"

    def concerns(self, table_id: int) -> bool:
        return self.table_id in (table_id, ALL_TABLES)

    def for_all_tables(self) -> SuspectPeriod:
        return replace(self, table_id=ALL_TABLES, table=ALL_SERIES)

    @classmethod
    def from_finding(cls, finding: Finding, until: float = math.inf) -> SuspectPeriod:
        return cls(finding.span.table_id, finding.table, finding.node, finding.evidence, finding.since, until)

    @classmethod
    def from_dict(cls, stored: t.Mapping[str, t.Any]) -> SuspectPeriod:
        table_id, node = int(stored["table_id"]), int(stored["node"])
        since, until = float(stored["since"]), float(stored["until"])
        return cls(table_id, str(stored["table"]), node, str(stored["evidence"]), since, until)


def list_periods(
    entries: t.Mapping[str, str], now: float, in_force: t.Collection[Finding] | None = None
) -> list[SuspectPeriod]:
    """Return the ended and the open periods, from the entries of the ConfigMap.

    Args:
        in_force: The findings of a check that was just made. Stored ones that are not among them end now.
    """
    accepted = read_time_of_acceptance(entries, now)
    stored = parse_all_findings(entries)
    current = {finding for finding in stored if finding.since > accepted} if in_force is None else set(in_force)
    periods = _parse_ended_periods(entries)
    for finding in dict.fromkeys([*stored, *(in_force or ())]):
        if finding.may_have_wrong_values:
            end = accepted if finding.since <= accepted else now
            periods.append(SuspectPeriod.from_finding(finding, math.inf if finding in current else end))
    return periods


def list_unnoticed_periods(entries: t.Mapping[str, str], now: float, found: t.Iterable[Finding]) -> list[SuspectPeriod]:
    """Return the times from each fault until now, for the findings that are new.

    No backup of that time has known of them. That stays so if the table is gone, or a user accepts only an earlier time.
    """
    ended = _parse_ended_periods(entries)

    def is_known(finding: Finding) -> bool:
        return any(each.concerns(finding.span.table_id) and each.since <= finding.since <= each.until for each in ended)

    new = (finding for finding in found if finding.may_have_wrong_values and not is_known(finding))
    return [SuspectPeriod.from_finding(finding, max(now, finding.since)) for finding in new]


def format_ended_periods(periods: t.Iterable[SuspectPeriod]) -> str | None:
    """Return the entry of the ConfigMap; None if no period has ended."""
    ended = _join_overlapping(period for period in periods if period.has_ended)
    if len(ended) > _MOST_STORED:
        ended = _join_overlapping(period.for_all_tables() for period in ended)
    last = sorted(ended, key=lambda period: period.until)[-_MOST_STORED:]
    entry = {stored_format.FORMAT_KEY: FORMAT, "periods": [asdict(period) for period in last]}
    return json.dumps(entry, sort_keys=True) if last else None


def _join_overlapping(periods: t.Iterable[SuspectPeriod]) -> list[SuspectPeriod]:
    joined: list[SuspectPeriod] = []
    for period in sorted(periods, key=lambda period: (period.table_id, period.since)):
        if joined and joined[-1].table_id == period.table_id and period.since <= joined[-1].until:
            joined[-1] = replace(joined[-1], until=max(joined[-1].until, period.until))
        else:
            joined.append(period)
    return joined


def _parse_ended_periods(entries: t.Mapping[str, str]) -> list[SuspectPeriod]:
    entry = stored_format.parse_json_dict(entries.get(KEY))
    stored_format.get_supported_format_number(entry, FORMAT, "the record of repaired replicas")
    with suppress(KeyError, TypeError, ValueError):
        return [SuspectPeriod.from_dict(stored) for stored in entry.get("periods", ())]
    return []
