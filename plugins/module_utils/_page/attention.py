# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders findings as the concerns of the report and the page. Pure."""

from __future__ import annotations

import typing as t

from .._cluster.status.condition import ClusterInfo, State
from .._cluster.status.finding import Finding, FindingKind
from .._cluster.status.findings import MAX_NAMED_TABLES
from .._common.remedy import Remedy
from .model import Concern, Sentence

# The page says these in its headline or with the operation, or leaves them to the status.
KINDS_WITHOUT_CONCERN = frozenset(
    {
        FindingKind.UNINITIALISED,
        FindingKind.MAJORITY_LOST,
        FindingKind.INTERRUPTED,
        FindingKind.VERSION_RELEASED,
        FindingKind.SINGLE_COPY,
        FindingKind.WARNING,
        FindingKind.UPDATE,
    }
)


def build_sentence(code: str, **figures: object) -> Sentence:
    """Return a sentence for later translation: its code in words.py and the values to fill in."""
    return {"code": code, "figures": figures}


def list_concerns(cluster_info: ClusterInfo) -> list[Concern]:
    """Return what needs attention according to the result of kaiwudb_cluster_info, the worst first."""
    findings = [Finding.from_result(item) for item in cluster_info["findings"]]
    asleep = [finding for finding in findings if finding.kind is FindingKind.ASLEEP]
    hidden = set(KINDS_WITHOUT_CONCERN)
    journal = cluster_info.get("journal") or {}
    if journal.get("operation") and not journal.get("interrupted"):
        hidden.add(FindingKind.STREAM_STOPPED)  # the run starts them at its end
    return [render_finding(finding) for finding in asleep or findings if finding.kind not in hidden]


def render_finding(finding: Finding) -> Concern:
    figures = dict(finding.facts)
    if isinstance(tables := figures.get("tables"), list):
        figures["tables"] = ", ".join(tables[:MAX_NAMED_TABLES]) + (" …" if tables[MAX_NAMED_TABLES:] else "")
    if finding.kind is FindingKind.LOST_WRITE:
        figures["crashes"] = ", ".join(reversed(figures["crashes"]))
    if finding.kind is FindingKind.DRIFT:
        figures["steps"] = ", ".join(figures["steps"])
    sentence = build_sentence(str(finding.kind), **figures)
    return build_concern(finding.severity, sentence, _format_remedy_of_finding(finding), about=finding.about)


def build_concern(state: State, sentence: Sentence, remedy: str, *, about: str = "") -> Concern:
    """Return a problem or hint. `remedy` is the playbook that solves it, and `about` the pod or table that has it."""
    return {"state": state, "about": about, "remedy": remedy, "code": sentence["code"], "figures": sentence["figures"]}


def _format_remedy_of_finding(finding: Finding) -> str:
    """Return the first playbook among the remedies, with its options; "" for none.

    A problem may pass, so a command that gives something up only shows its plan. A hint is no reason to run anything
    but its best remedy.
    """
    if finding.kind is FindingKind.OTHER_DATABASE:
        return "status"  # the user must first learn where the old data may be
    is_hint = finding.severity is State.HINT
    candidates = finding.remedies[:1] if is_hint else finding.remedies
    remedy = next((item for item in candidates if item.playbook), None)
    if remedy is None:
        return ""
    if finding.kind is FindingKind.DRIFT:
        return f"{remedy.format_arguments()} --check --diff"
    return remedy.format_arguments() + (" --check" if remedy.is_decision and not is_hint else "")


def format_first_remedy(remedies: t.Sequence[Remedy]) -> str:
    """Return the arguments of the best remedy that is a playbook; "" if there is none."""
    return next((remedy.format_arguments() for remedy in remedies if remedy.playbook), "")
