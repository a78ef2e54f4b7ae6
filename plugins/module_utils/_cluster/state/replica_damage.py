# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds damaged and suspect replicas in logs and counts, and the ranges that would be left without a sound one. Pure."""

from __future__ import annotations

import typing as t
from collections import defaultdict

from ..._common.times import format_utc
from ..._engine.findings import ALL_SERIES, Fault, Finding, merge_findings
from ..._engine.replica_counts import Comparison, Layout, SeriesRange
from ..._engine.series_log import ALL_TABLES, NodeLog, Span, Transfer
from .observed import Observed

_CLOCK_OFFSET = 1.0  # seconds; a node ends itself if its clock is off by half of that


def _name_table(layout: Layout, span: Span) -> str:
    return layout.tables.get(span.table_id, f"table {span.table_id}")


def find_faults_in_log(node: int, log: NodeLog, layout: Layout, *, may_mix_devices: bool) -> list[Finding]:
    findings = []
    for event in log.failed_writes:
        evidence = f"it could not write a range that it received at {format_utc(event.at)} ({event.text})"
        findings.append(
            Finding(node, Fault.FAILED_WRITE, _name_table(layout, event.span), event.span, event.at, evidence)
        )
    for event in log.risky_starts if may_mix_devices else ():
        evidence = f"it was killed just after {event.text}, and may have mixed up devices at {format_utc(event.at)}"
        findings.append(Finding(node, Fault.RISKY_START, ALL_SERIES, Span(ALL_TABLES), event.at, evidence))
    return findings


def follow_copies(
    findings: t.Sequence[Finding], transfers: t.Mapping[int, t.Sequence[Transfer]], layout: Layout
) -> list[Finding]:
    """Return the findings, with each copy that has come from one of their replicas, or into a node's spoilt files.

    `transfers` are those of the nodes whose logs could be read. If none of these has sent a copy, it is taken to be
    from a suspect node whose log is missing.
    """
    by_table = _group_by_table(findings)
    failed_writes = [finding for finding in findings if finding.fault is Fault.FAILED_WRITE]
    sent: defaultdict[Span, list[tuple[int, float]]] = defaultdict(list)
    events = ((node, transfer) for node, own in transfers.items() for transfer in own)
    for node, transfer in sorted(events, key=lambda event: event[1].at - _CLOCK_OFFSET * event[1].is_sent):
        span = transfer.span
        if transfer.is_sent:
            sent[span].append((node, transfer.at))
            continue
        sender, sent_at = sent[span].pop() if sent[span] else (None, transfer.at)
        known = by_table[span.table_id]
        sources = [
            finding.node
            for finding in (*known, *by_table[ALL_TABLES])
            if finding.span.overlaps(span)
            and finding.since <= sent_at
            and (finding.node == sender or (sender is None and finding.node not in transfers))
        ]
        # A new copy replaces the old one.
        known[:] = [item for item in known if item.key != (node, Fault.BAD_COPY, span) or item.since >= transfer.at]
        if sources:
            evidence = f"it received a range from the suspect node {sources[0]} at {format_utc(transfer.at)}"
        elif any(item.node == node and item.since < transfer.at and item.span != span for item in failed_writes):
            evidence = f"it received a range at {format_utc(transfer.at)}, after a failed write"
        else:
            continue
        known.append(Finding(node, Fault.BAD_COPY, _name_table(layout, span), span, transfer.at, evidence))
    return merge_findings(*by_table.values())


def _group_by_table(findings: t.Iterable[Finding]) -> defaultdict[int, list[Finding]]:
    by_table = defaultdict(list)
    for finding in findings:
        by_table[finding.span.table_id].append(finding)
    return by_table


def add_short_replicas(
    findings: t.Sequence[Finding],
    comparison: Comparison,
    now: float,
    *,
    live_nodes: t.AbstractSet[int],
    untrusted_nodes: t.AbstractSet[int],
    logs: t.Mapping[int, NodeLog],
) -> list[Finding]:
    """Return the findings with the short replicas, and without those that have all their rows again.

    Wrong values can add rows, and the log that would show this can be lost. So if one of `untrusted_nodes` is the only
    one with more rows, and no finding explains that, no replica of the range counts as sound.
    """
    counted = {item.span: counts for item, counts in comparison.equal.items()}

    def has_caught_up(finding: Finding) -> bool:
        nodes = counted.get(finding.span, {})
        has_sound_peer = any(not is_affected(findings, node, finding.span) for node in nodes)
        return finding.fault is Fault.SHORT and finding.node in nodes and has_sound_peer

    new = []
    for replica in comparison.short:
        item = replica.range
        short_nodes = {other.node for other in comparison.short if other.range == item}
        fullest, *as_full = (item.nodes & live_nodes) - short_nodes
        is_explained = any(is_affected(findings, node, item.span) for node in item.nodes)
        is_disputed = fullest in untrusted_nodes and not as_full and not is_explained
        fault = Fault.DISPUTED if is_disputed else Fault.SHORT
        evidence = f"its replica of range {item.id} has {replica.rows:,} of {replica.expected_rows:,} rows"
        new.append(Finding(replica.node, fault, item.table, item.span, now, evidence))
        if is_disputed:
            # Even a complete log is no proof, because a crash or a full disk can swallow its last lines.
            has_whole_log = fullest in logs and logs[fullest].is_complete
            log = "its log is complete and shows no dangerous crash" if has_whole_log else "its log is incomplete"
            evidence = f"it alone has {replica.expected_rows:,} rows of range {item.id}, and {log}"
            new.append(Finding(fullest, fault, item.table, item.span, now, evidence))
    return merge_findings([finding for finding in findings if not has_caught_up(finding)], new)


def omit_disputed(findings: t.Iterable[Finding]) -> list[Finding]:
    return [finding for finding in findings if finding.fault is not Fault.DISPUTED]


def is_affected(findings: t.Iterable[Finding], node: int, span: Span) -> bool:
    return any(finding.concerns(node, span) for finding in findings)


def has_table(layout: Layout, finding: Finding) -> bool:
    """Return whether a time series still exists that the finding is about."""
    return bool(layout.ranges) if finding.span.table_id == ALL_TABLES else finding.span.table_id in layout.tables


def select_findings_in_force(findings: t.Sequence[Finding], observed: Observed, layout: Layout) -> list[Finding]:
    """Return the findings that still matter.

    All end when their node has left. One about a single table also ends with that, and one about a bad copy when that
    has moved on. A failed write may have spoilt files that all tables share.
    """
    holders = {node for item in layout.ranges for node in item.nodes}
    members = {node.id for node in observed.member_nodes() if not node.is_decommissioning or node.id in holders}
    by_table = _group_by_table(findings)
    held = {
        finding
        for item in layout.ranges
        for finding in by_table[item.span.table_id]
        if finding.node in item.nodes and finding.span.overlaps(item.span)
    }

    def is_in_force(finding: Finding) -> bool:
        if finding.fault is Fault.BAD_COPY and finding.span.table_id != ALL_TABLES:
            return finding in held
        return finding.fault is Fault.FAILED_WRITE or has_table(layout, finding)

    return [finding for finding in findings if finding.node in members and is_in_force(finding)]


def find_sound_nodes(findings: t.Sequence[Finding], observed: Observed, layout: Layout) -> dict[SeriesRange, set[int]]:
    """Return the ranges that have a damaged or suspect replica, each with the members that have a sound one."""
    members = {node.id for node in observed.member_nodes()}
    by_table = _group_by_table(findings)
    of_all_tables = {finding.node for finding in by_table[ALL_TABLES]}
    affected = {
        item: {
            node
            for node in item.nodes
            if node in of_all_tables or is_affected(by_table[item.span.table_id], node, item.span)
        }
        for item in layout.ranges
    }
    return {item: set(item.nodes & members) - nodes for item, nodes in affected.items() if nodes}


def list_tables_that_need_node(
    sound_nodes: t.Mapping[SeriesRange, set[int]], node: int, drained: t.Iterable[int]
) -> list[str]:
    """Return the tables that could get a bad copy, or would have no sound replica, if this node were replaced.

    The copy that takes the place of its replica is sound only if no bad replica can hold the lease. The new, empty node
    also attracts a copy of other ranges, which can take the place of their last sound replica.
    """
    without_lease = {node, *drained}

    def needs_node(item: SeriesRange, sound: set[int]) -> bool:
        has_bad_sender = bool(item.nodes - sound - without_lease)
        if node in item.nodes:
            return has_bad_sender or not sound - {node}
        return has_bad_sender and len(sound) == 1

    return sorted({item.table for item, sound in sound_nodes.items() if needs_node(item, sound)})


def choose_nodes_to_drain(
    sound_nodes: t.Mapping[SeriesRange, set[int]], replaced: int, draining: t.AbstractSet[int]
) -> list[int]:
    """Return the other nodes that are drained while this one is replaced, so that they send no bad copy.

    The holder of a range's lease sends the copies, and a drained node holds no lease. Only one node is drained, because
    a range whose three nodes are all stopped or drained would not serve. A node is left out if its leases could then go
    only to bad replicas.
    """
    if draining - {replaced}:
        return sorted(draining - {replaced})
    senders = sorted({node for item, sound in sound_nodes.items() for node in item.nodes - sound} - {replaced})
    drainable = [node for node in senders if all(sound - {replaced} != {node} for sound in sound_nodes.values())]
    return sorted(drainable, key=lambda node: len(list_tables_that_need_node(sound_nodes, replaced, [node])))[:1]
