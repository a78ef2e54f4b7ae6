# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Says whether a cluster survives the loss of a zone, and why not. Pure.

It does if every range keeps a majority of its replicas without any one zone.
"""

from __future__ import annotations

import typing as t
from collections import Counter

from ..._common.wording import pluralize, user_option_name
from ..._engine.parse import NodeRow
from ..spec.spec import Spec
from .observed import Observed
from .ranges import Range, find_ranges_lacking_replicas, format_ranges, needed_replicas

_SYSTEM_REPLICAS = 5  # of the database's own ranges, if there are enough nodes
_SINGLE_COPY = "it keeps only one copy of its data"


def describe_unknown(reason: str) -> str:
    return f"not known whether it survives the loss of a zone: {reason}"


def judge_planned_cluster(spec: Spec, zones: t.Sequence[str]) -> str:
    """Return the sentence for a plan that puts one node into each of these zones. "" is an unknown zone."""
    if spec.is_replicated and not all(zones):
        return describe_unknown(_explain_missing_zones(zones))
    if reason := _explain_weak_layout(spec, zones):
        return f"will not survive the loss of a zone: {reason}"
    return f"will survive the loss of a zone, with {_format_layout(zones)}"


def judge_running_cluster(
    spec: Spec, observed: Observed, ranges: t.Sequence[Range], kube_zones: t.Mapping[int, str]
) -> str:
    """Return the sentence for the status.

    Args:
        kube_zones: the zone in which each database node runs, by its id. For others, the database's word counts.
    """
    if not spec.is_replicated:
        return f"does not survive the loss of a zone: {_SINGLE_COPY}"
    members = observed.member_nodes()
    zones = {node.id: kube_zones.get(node.id) or _parse_zone(node) for node in members}
    layout = list(zones.values())
    if not all(layout):
        return describe_unknown(_explain_missing_zones(layout))
    live = {node.id for node in members if node.is_up}
    if lost := sorted(set(layout) - {zones[node] for node in live}):
        return _describe_lost_zones(lost, _list_without_majority(ranges, live))
    reason = (
        _explain_weak_layout(spec, layout)
        or (not spec.has_own_locality and _explain_wrong_zones(observed, zones))
        or _explain_endangered_ranges(ranges, zones, live)
    )
    if reason:
        return f"does not survive the loss of a zone: {reason}"
    return f"survives the loss of a zone, with {_format_layout(layout)}"


def _parse_zone(node: NodeRow) -> str:
    """Return the zone in the node's locality; "" if it has none."""
    tiers = [tier.strip() for tier in (node.locality or "").split(",")]
    return next((tier.removeprefix("zone=") for tier in tiers if tier.startswith("zone=")), "")


def _format_layout(zones: t.Sequence[str]) -> str:
    return ", ".join(f"{pluralize(count, 'node')} in {zone}" for zone, count in sorted(Counter(zones).items()))


def _explain_missing_zones(zones: t.Sequence[str]) -> str:
    return f"no zone is known for {zones.count('')} of its {len(zones)} nodes"


def _explain_weak_layout(spec: Spec, zones: t.Sequence[str]) -> str:
    """Return why the database cannot keep every majority out of a single zone; "" if it can."""
    if not spec.is_replicated:
        return _SINGLE_COPY
    counts = Counter(zones).values()
    if len(counts) < 3:
        return f"that needs three zones, but it has {_format_layout(zones)}"
    replicas = needed_replicas(_SYSTEM_REPLICAS, len(zones))
    if sum(min(count, replicas // 2) for count in counts) < replicas:
        return f"with {_format_layout(zones)}, one zone has 3 of the 5 replicas of system ranges. Add a node elsewhere"
    if max(counts) > 1 and not (spec.passes_zone_to_pods or spec.has_own_locality):
        remedy = f"Run deploy with {user_option_name('locality')}=node, which restarts them one by one"
        return f"the nodes do not know their zones, so replicas can share one. {remedy}"
    return ""


def _explain_wrong_zones(observed: Observed, zones: t.Mapping[int, str]) -> str:
    """Return which nodes share a zone without knowing it; "" if there are none."""
    counts = Counter(zones.values())
    pods = [
        observed.pod_of_database_node(node)
        for node in observed.member_nodes()
        if _parse_zone(node) != zones[node.id] and counts[zones[node.id]] > 1
    ]
    if not pods:
        return ""
    return f"the database has no zone or a wrong one for {', '.join(pods)}. Run playbooks deploy and restart"


def _list_without_majority(ranges: t.Sequence[Range], live: t.AbstractSet[int]) -> t.Sequence[Range]:
    return find_ranges_lacking_replicas(ranges, live, len(live)).unavailable


def _explain_endangered_ranges(ranges: t.Sequence[Range], zones: t.Mapping[int, str], live: t.AbstractSet[int]) -> str:
    """Return which ranges depend on a single zone at the moment; "" if none does."""
    for zone in sorted(set(zones.values())):
        if endangered := _list_without_majority(ranges, {node for node in live if zones[node] != zone}):
            remedy = "The database spreads replicas by itself, as far as their zone configurations allow"
            if len(live) < len(zones):
                remedy = "Bring back the nodes that are down"
            return f"without {zone}, {pluralize(len(endangered), 'range')} would have no majority now. {remedy}"
    return ""


def _describe_lost_zones(lost: t.Sequence[str], unavailable: t.Sequence[Range]) -> str:
    down = f"all nodes in {' and '.join(lost)} are down"
    if unavailable:
        return f"{down}, and these ranges have no majority: {format_ranges(unavailable)}"
    return f"{down}. Every range still has a majority, so reads and writes go on; another failure may stop them"
