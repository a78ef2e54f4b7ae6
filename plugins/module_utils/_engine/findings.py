# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What is wrong with the replicas of a node, and its stored form. Pure.

Logs can be deleted, and an empty replica can move away and leave spoilt files behind. So a finding stays until its node
has left. Each node has an entry of its own in the journal's ConfigMap, which is written without the lock.
"""

from __future__ import annotations

import json
import typing as t
from collections import Counter
from dataclasses import asdict, dataclass, replace

from .._common import stored_format
from .._common.log import suppress
from .._common.times import to_unix_time
from .._common.types import StrEnum
from .series_log import ALL_TABLES, Span

FORMAT = 1
KEY_PREFIX = "findings-of-node-"
ALL_SERIES = "all time series"  # instead of the name of a table
_ACCEPTED = "wrong-values-accepted-until"  # a time that a user writes
_MOST_STORED = 100  # for each node; a ConfigMap has room for 1 MiB


class Fault(StrEnum):
    """Why replicas are damaged or suspect."""

    SHORT = "short"  # it has fewer rows than another one; only this proves a damage
    FAILED_WRITE = "failed_write"  # the node could not write a range that it received
    RISKY_START = "risky_start"  # the node replayed rows of devices that were gone
    BAD_COPY = "bad_copy"  # it came from a suspect replica, or to a node after a failed write
    DISPUTED = "disputed"  # one node alone has more rows, which may be wrong ones; this is never stored


@dataclass(frozen=True)
class Finding:
    """The replicas of one node that are damaged or suspect for one reason."""

    node: int
    fault: Fault
    table: str  # DATABASE.TABLE, or `ALL_SERIES`
    span: Span
    since: float  # Unix time
    evidence: str

    @property
    def key(self) -> tuple[int, Fault, Span]:
        return self.node, self.fault, self.span

    @property
    def verdict(self) -> str:
        return "damaged" if self.fault is Fault.SHORT else "suspect"

    @property
    def may_have_wrong_values(self) -> bool:
        return self.fault in (Fault.RISKY_START, Fault.BAD_COPY)

    def concerns(self, node: int, span: Span) -> bool:
        return self.node == node and self.span.overlaps(span)

    def for_all_tables(self) -> Finding:
        return replace(self, table=ALL_SERIES, span=Span(ALL_TABLES))

    def to_dict(self) -> dict[str, t.Any]:
        return {**asdict(self), "fault": str(self.fault)}

    @classmethod
    def from_dict(cls, stored: t.Mapping[str, t.Any]) -> Finding:
        span = Span(**{name: int(number) for name, number in dict(stored["span"]).items()})
        texts = {name: str(stored[name]) for name in ("table", "evidence")}
        return cls(int(stored["node"]), Fault(stored["fault"]), span=span, since=float(stored["since"]), **texts)


def merge_findings(*groups: t.Iterable[Finding]) -> list[Finding]:
    """Return the oldest finding of each node, fault and span, the oldest first."""
    merged: dict[object, Finding] = {}
    findings = (finding for group in groups for finding in group)
    for finding in sorted(findings, key=lambda finding: (finding.since, finding.node)):
        merged.setdefault(finding.key, finding)
    return list(merged.values())


def join_numerous_findings(findings: t.Sequence[Finding]) -> list[Finding]:
    """Return the findings. If a node's entry has no room for its own, those about wrong values count for all tables."""
    counts = Counter(finding.node for finding in findings)
    return merge_findings(
        item.for_all_tables() if item.may_have_wrong_values and counts[item.node] > _MOST_STORED else item
        for item in findings
    )


def format_entry(findings: t.Sequence[Finding]) -> str:
    """Return the entry of the ConfigMap for the findings of one node."""
    # No count finds wrong values again, so they come first.
    ranked = sorted(findings, key=lambda finding: not finding.may_have_wrong_values)
    stored = [finding.to_dict() for finding in ranked[:_MOST_STORED]]
    return json.dumps({stored_format.FORMAT_KEY: FORMAT, "findings": stored}, sort_keys=True)


def parse_findings(entries: t.Mapping[str, str], now: float) -> list[Finding]:
    """Return the findings in the entries of the ConfigMap, without invalid and accepted ones."""
    return omit_accepted(parse_all_findings(entries), entries, now)


def parse_all_findings(entries: t.Mapping[str, str]) -> list[Finding]:
    findings = []
    for entry in (stored_format.parse_json_dict(text) for key, text in entries.items() if key.startswith(KEY_PREFIX)):
        stored_format.get_supported_format_number(entry, FORMAT, "a finding about replicas")
        with suppress(KeyError, TypeError, ValueError):
            findings += [Finding.from_dict(stored) for stored in entry["findings"]]
    return findings


def read_time_of_acceptance(entries: t.Mapping[str, str], now: float) -> float:
    """Return the Unix time up to which a user has accepted wrong values. A time in the future accepts nothing."""
    accepted = to_unix_time(entries.get(_ACCEPTED)) or 0.0
    return accepted if accepted <= now else 0.0


def omit_accepted(findings: t.Iterable[Finding], entries: t.Mapping[str, str], now: float) -> list[Finding]:
    """Return the findings without those about wrong values that a user has corrected or accepted.

    Nothing else ends them if no sound replica is left.
    """
    accepted = read_time_of_acceptance(entries, now)
    return [item for item in findings if not (item.may_have_wrong_values and item.since <= accepted)]
