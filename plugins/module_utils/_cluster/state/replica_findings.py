# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What is wrong with the replicas of a node, and how the journal's ConfigMap keeps that. Pure.

Logs can be deleted, and an empty replica can move away and leave spoilt files behind. So a finding stays until its node
has left. Each node has an entry of its own beside the journal, which is written without the lock.
"""

from __future__ import annotations

import json
import typing as t
from dataclasses import asdict, dataclass

from ..._common import stored_format
from ..._common.log import suppress
from ..._common.times import to_unix_time
from ..._common.types import StrEnum
from ..._common.wording import join_first_few
from ..._engine.series_log import Span
from .observed import Observed

FORMAT = 1
_KEY = "findings-of-node-"
_ACCEPTED = "wrong-values-accepted-until"  # a time that a user writes
_MOST_STORED = 100  # for each node; a ConfigMap has room for 1 MiB


class Fault(StrEnum):
    """Why replicas are damaged or suspect."""

    SHORT = "short"  # it has fewer rows than another one; only this proves a damage
    FAILED_WRITE = "failed_write"  # the node could not write a range that it received
    RISKY_START = "risky_start"  # the node replayed rows of devices that were gone
    BAD_COPY = "bad_copy"  # it came from a suspect replica, or to a node after a failed write


@dataclass(frozen=True)
class Finding:
    """The replicas of one node that are damaged or suspect for one reason."""

    node: int
    fault: Fault
    table: str  # DATABASE.TABLE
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


def _read_configmap(observed: Observed) -> dict[str, str]:
    return observed.objects["ConfigMap"].get(observed.names.journal, {}).get("data") or {}


def _read_entries(observed: Observed) -> dict[str, str]:
    return {key: text for key, text in _read_configmap(observed).items() if key.startswith(_KEY)}


def read_stored_findings(observed: Observed) -> list[Finding]:
    """Return the findings of earlier checks, also of nodes that have left since. Invalid ones are ignored."""
    findings = []
    for entry in map(stored_format.parse_json_dict, _read_entries(observed).values()):
        stored_format.get_supported_format_number(entry, FORMAT, "a finding about replicas")
        with suppress(KeyError, TypeError, ValueError):
            findings += [Finding.from_dict(stored) for stored in entry["findings"]]
    return omit_accepted_findings(observed, findings)


def omit_accepted_findings(observed: Observed, findings: t.Iterable[Finding]) -> list[Finding]:
    """Return the findings without those about wrong values that a user has corrected or accepted.

    Nothing else ends them if no sound replica is left. A time in the future accepts nothing.
    """
    accepted = to_unix_time(_read_configmap(observed).get(_ACCEPTED)) or 0.0
    is_valid = accepted <= observed.at.timestamp()
    return [item for item in findings if not (is_valid and item.may_have_wrong_values and item.since <= accepted)]


def has_stored_findings(observed: Observed, node_id: int) -> bool:
    return f"{_KEY}{node_id}" in _read_entries(observed)


def build_changed_entries(observed: Observed, findings: t.Sequence[Finding]) -> dict[str, str | None]:
    """Return the entries of the ConfigMap that have to change to store exactly these findings. None deletes one."""
    stored = _read_entries(observed)
    entries: dict[str, str | None] = dict.fromkeys(stored)
    for node in {finding.node for finding in findings}:
        own = [finding.to_dict() for finding in findings if finding.node == node][:_MOST_STORED]
        entries[f"{_KEY}{node}"] = json.dumps({stored_format.FORMAT_KEY: FORMAT, "findings": own}, sort_keys=True)
    return {key: text for key, text in entries.items() if text != stored.get(key)}


def find_pod_of_node(observed: Observed, node_id: int) -> str:
    """Return the pod in which a node runs or has run; "" if the cluster has no such pod."""

    def has_run_in(pod: str) -> bool:
        return any(row.id == node_id for row in observed.all_database_nodes_of(pod))

    return next(filter(has_run_in, observed.expected_pods()), "")


def warn_of_stored_findings(observed: Observed) -> list[str]:
    """Return a warning about the nodes that an earlier check has found, without a new check."""
    members = {node.id for node in observed.member_nodes() if not node.is_decommissioning}
    nodes = sorted({finding.node for finding in read_stored_findings(observed)} & members)
    if not nodes:
        return []
    pods = join_first_few([find_pod_of_node(observed, node) or f"node {node}" for node in nodes], 5)
    return [
        f"time series on {pods} were found damaged or suspect. Playbook status checks again, and prints the repair."
    ]
