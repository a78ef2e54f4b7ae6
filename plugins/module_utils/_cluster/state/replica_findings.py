# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The findings about replicas that a cluster's journal has stored, and the pods that they concern. Pure."""

from __future__ import annotations

import typing as t

from ..._common.times import to_unix_time
from ..._common.wording import join_first_few
from ..._engine import checked_starts, doubtful_crashes, suspect_periods
from ..._engine.findings import (
    KEY_PREFIX,
    Finding,
    format_entry,
    omit_accepted,
    parse_findings,
    read_time_of_acceptance,
)
from ..._engine.release_pairs import parse_build
from ..._engine.series_log import may_mix_devices
from ..._engine.suspect_periods import SuspectPeriod
from .observed import Observed

# Since when a run has waited for pods, until the replicas have passed their check. A run that only waits has no lock,
# so this is an entry of its own beside the journal.
UNCHECKED_WAIT = "unchecked-wait"


def _read_configmap(observed: Observed) -> dict[str, str]:
    return observed.objects["ConfigMap"].get(observed.names.journal, {}).get("data") or {}


def has_unchecked_wait(observed: Observed) -> bool:
    return UNCHECKED_WAIT in _read_configmap(observed)


def read_stored_findings(observed: Observed) -> list[Finding]:
    """Return the findings of earlier checks, also of nodes that have left since."""
    return parse_findings(_read_configmap(observed), observed.at.timestamp())


def omit_accepted_findings(observed: Observed, findings: t.Iterable[Finding]) -> list[Finding]:
    return omit_accepted(findings, _read_configmap(observed), observed.at.timestamp())


def read_accepted_time(observed: Observed) -> float:
    return read_time_of_acceptance(_read_configmap(observed), observed.at.timestamp())


def read_stored_crashes(observed: Observed) -> list[float]:
    return doubtful_crashes.read_crashes(_read_configmap(observed), observed.at.timestamp())


def read_time_of_settled_crashes(observed: Observed) -> float:
    return doubtful_crashes.read_settled_time(_read_configmap(observed), observed.at.timestamp())


def build_entries_of_crashes(
    observed: Observed, doubtful: t.Sequence[float], harmless: t.Sequence[float]
) -> dict[str, str | None]:
    return doubtful_crashes.build_changed_entries(_read_configmap(observed), doubtful, harmless)


def list_nodes_that_may_have_extra_rows(observed: Observed) -> set[int]:
    """Return the nodes whose release can mix up devices at a start, unless a user has accepted their values since."""
    accepted = read_accepted_time(observed)
    return {
        node.id
        for node in observed.nodes or ()
        if may_mix_devices(parse_build(node.build)) and accepted <= (to_unix_time(node.started_at) or 0.0)
    }


def has_stored_findings(observed: Observed, node_id: int) -> bool:
    return f"{KEY_PREFIX}{node_id}" in _read_configmap(observed)


def list_suspect_periods(
    observed: Observed, findings: t.Sequence[Finding], ended_findings: t.Sequence[Finding] = ()
) -> list[SuspectPeriod]:
    """Return the stored periods, and those of the stored findings and of these, which a check has just returned."""
    entries = _read_configmap(observed)
    # Backups have their times from the database's clock.
    now = next((node.seen_at for node in observed.nodes or () if node.seen_at), observed.at.timestamp())
    unnoticed = suspect_periods.list_unnoticed_periods(entries, now, [*findings, *ended_findings])
    return [*unnoticed, *suspect_periods.list_periods(entries, now, findings)]


def read_stored_periods(observed: Observed) -> list[SuspectPeriod]:
    return suspect_periods.list_periods(_read_configmap(observed), observed.at.timestamp())


def build_changed_entries(
    observed: Observed, findings: t.Sequence[Finding], ended_findings: t.Sequence[Finding] = ()
) -> dict[str, str | None]:
    """Return the entries of the ConfigMap that have to change to store exactly these findings. None deletes one."""
    stored = _read_configmap(observed)
    entries: dict[str, str | None] = {key: None for key in stored if key.startswith(KEY_PREFIX)}
    periods = list_suspect_periods(observed, findings, ended_findings)
    entries[suspect_periods.KEY] = suspect_periods.format_ended_periods(periods)
    for node in {finding.node for finding in findings}:
        entries[f"{KEY_PREFIX}{node}"] = format_entry([finding for finding in findings if finding.node == node])
    return {key: text for key, text in entries.items() if text != stored.get(key)}


def read_time_of_checked_starts(observed: Observed) -> float:
    return checked_starts.read_checked_time(_read_configmap(observed))


def build_entry_of_checked_starts(observed: Observed, logged_nodes: t.Collection[int]) -> dict[str, str]:
    """Return the entry that notes the nodes' starts as checked; {} if it is current, or if a log was not read."""
    if any(node.id not in logged_nodes for node in observed.member_nodes()):
        return {}
    starts = checked_starts.select_risky_starts((node.build, node.started_at) for node in observed.nodes or ())
    return checked_starts.build_changed_entry(_read_configmap(observed), starts)


def find_pod_of_node(observed: Observed, node_id: int) -> str:
    """Return the pod in which a node runs or has run; "" if the cluster has no such pod."""

    def has_run_in(pod: str) -> bool:
        return any(row.id == node_id for row in observed.all_database_nodes_of(pod))

    return next(filter(has_run_in, observed.expected_pods()), "")


def warn_of_stored_findings(observed: Observed) -> list[str]:
    """Return warnings about the nodes and crashes that an earlier check has found, without a new check."""
    crashes = doubtful_crashes.warn_of_crashes(observed.names.name, read_stored_crashes(observed))
    return [*_warn_of_nodes(observed), *crashes]


def warn_before_restart(observed: Observed) -> list[str]:
    risk = "Repair them before a restart, after which a damaged node may answer all queries."
    return [f"{warning} {risk}" for warning in _warn_of_nodes(observed)]


def _warn_of_nodes(observed: Observed) -> list[str]:
    members = {node.id for node in observed.member_nodes() if not node.is_decommissioning}
    nodes = sorted({finding.node for finding in read_stored_findings(observed)} & members)
    if not nodes:
        return []
    pods = join_first_few([find_pod_of_node(observed, node) or f"node {node}" for node in nodes], 5)
    return [
        f"time series on {pods} were found damaged or suspect. Playbook status checks again, and prints the repair."
    ]
