# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The status lines of findings. Pure.

A kind that is not here is shown by the headline, or by the table or the figures of its subject.
"""

from __future__ import annotations

import typing as t

from ..._common.remedy import Remedy
from .finding import Finding, FindingKind

_STUCK = ("ranges", "{why}")
# By kind: the label, and the text with the finding's facts and `about`.
_LINES: t.Mapping[FindingKind, tuple[str, str]] = {
    FindingKind.MAJORITY_LOST: ("majority", "{why}"),
    FindingKind.STUCK_UNSPLIT: _STUCK,
    FindingKind.STUCK_DEAD_KEPT: _STUCK,
    FindingKind.STUCK_DISKS_FULL: _STUCK,
    FindingKind.STUCK_ONE_COPY: _STUCK,
    FindingKind.PAUSED: ("paused", "{why}. To allow changes again, run playbook pause with -e kaiwudb_pause=false"),
    FindingKind.VERSION_HELD: ("version", "held at {version} since {since}."),
    FindingKind.VERSION_RELEASED: (
        "version",
        "{version} is no longer held. The database raises it when all nodes run the same release.",
    ),
    FindingKind.WINDOW: (
        "window",
        "{node} in maintenance since {since}, {who}: server.time_until_store_dead {raised}, was {was}",
    ),
    FindingKind.REPLACING: (
        "replace",
        "{about}: the replacement that {who} began at {since} is incomplete. Run playbook replace_node again.",
    ),
    FindingKind.SINGLE_COPY: ("copies", "{text}"),
    FindingKind.STORE_LOST: (
        "lost",
        "{about} has lost its data and now serves as a new database node. To remove the old node {id}, run "
        "playbook replace_node with kaiwudb_node={about}",
    ),
    FindingKind.NEW_CA_WAITS: (
        "CA",
        "deploy uses the certificates of the new CA from {day} on. When all applications have the new ca.crt, "
        "playbook finalize uses them at once",
    ),
    FindingKind.OLD_CA_TRUSTED: (
        "CA",
        "the old one is still trusted. When all applications have the new ca.crt, run playbook finalize",
    ),
    FindingKind.VOLUME: ("volume", "{text}"),
    FindingKind.WARNING: ("warning", "{text}"),
    FindingKind.STREAM_STOPPED: ("stream", "{name} DOES NOT WORK, {why}. Playbook start starts it on all nodes"),
    FindingKind.UPDATE: ("update", "playbook deploy brings objects of another release of the collection up to date"),
    FindingKind.MEMORY_MAPS: (
        "memory",
        "{about} uses {used:,} of the {limit:,} memory maps that {node} allows. The database fails at this limit. "
        "To raise it, run on each Kubernetes node: sysctl -w vm.max_map_count=10000000",
    ),
}


def format_finding_lines(findings: t.Iterable[Finding], *labels: str) -> list[str]:
    """Return the lines that begin with these labels, in the order of the labels."""
    with_line = [finding for finding in findings if finding.kind in _LINES]
    return [
        f"  {label:<9}{_format_text(finding)}"
        for label in labels
        for finding in with_line
        if _LINES[finding.kind][0] == label
    ]


def _format_text(finding: Finding) -> str:
    facts = {name: "?" if value is None else value for name, value in finding.facts.items()}
    text = _LINES[finding.kind][1].format(about=finding.about, **facts)
    if finding.kind is FindingKind.VERSION_HELD and finding.facts["image"]:
        text += f" A downgrade to {finding.facts['image']} is possible until playbook finalize has run."
    return text


def format_damaged_store_lines(findings: t.Iterable[Finding]) -> list[str]:
    """Return a sentence and the commands that end the crashes; [] if no store is damaged."""
    damaged = [item for item in findings if item.kind in (FindingKind.STORE_DAMAGED, FindingKind.MAJORITY_DAMAGED)]
    if not damaged:
        return []
    remedies = [finding.remedies[0] for finding in damaged]
    advice = "Put the old store aside, and copy its data from the other nodes:"
    if damaged[0].kind is FindingKind.MAJORITY_DAMAGED:
        advice = "Too few intact copies are left. Put the old stores aside, and rebuild from the newest backup:"
        remedies.append(Remedy("rebuild"))
    pods = ", ".join(finding.about for finding in damaged)
    return [
        f"  damaged  {pods}: the database crashes on its own files, as after a power failure. {advice}",
        *(f"           {remedy.format_command()}" for remedy in remedies),
    ]
