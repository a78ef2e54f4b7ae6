# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses the pods that can restart at the same time: pods of one zone, without which every range keeps a live majority. Pure.

The database spreads the replicas of a range over the zones, so usually all pods of a zone can restart together. This is
not assumed: the lists of replicas decide.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ..spec.spec import Spec
from ..state import ranges
from ..state.engine_health import EngineHealth
from ..state.observed import Observed
from ..state.ranges import Range
from .step import RestartStep
from .step_kinds import Trait

ZONE = "zone"  # the value of option `restart_together` for all pods of a zone
# Limits the search in zones with many nodes and many ranges that do not allow it. After it, the best set so far counts.
_TRIES = 20_000


@dataclass(frozen=True)
class RestartBatch:
    """Database nodes that can restart at the same time."""

    nodes: tuple[int, ...]  # ids, in the order of the candidates
    left_out: int = 0  # id of a node of the zone that a range keeps out of the batch; 0 for none
    endangered_ranges: tuple[Range, ...] = ()  # the ranges that would lose their majority with it


def cut_locality_after_zone(locality: str | None) -> str:
    """Return the locality up to its tier `zone`, such as `region=eu-1,zone=eu-1a`; "" if it has no zone."""
    tiers = [tier.strip() for tier in (locality or "").split(",")]
    end = next((at for at, tier in enumerate(tiers, 1) if tier.startswith("zone=")), 0)
    return ",".join(tiers[:end])


def _count_replicas_above_majority(item: Range, live_ids: t.Collection[int]) -> int:
    """Return how many live replicas the range can lose and still have a majority; 0 if it has no majority now."""
    return max(0, len(item.replicas.intersection(live_ids)) - len(item.replicas) // 2 - 1)


def choose_restart_batch(
    candidates: t.Sequence[int],
    zones: t.Mapping[int, str],
    all_ranges: t.Collection[Range],
    live_ids: t.Collection[int],
    limit: int | None = None,
) -> RestartBatch:
    """Return the largest set of nodes of one zone that can restart together.

    Every range keeps a majority of its replicas on live nodes outside the set. The set has at least one node, because
    the gates decide whether a single node may restart.

    Args:
        candidates: ids of the nodes that have to restart.
        zones: the zone of each node. A node without a zone restarts alone.
        limit: the largest allowed size; None for no limit.
    """
    zone_names = filter(None, dict.fromkeys(map(zones.get, candidates)))
    live_candidates = [node for node in candidates if node in live_ids]
    members_by_zone = [[node for node in live_candidates if zones.get(node) == zone] for zone in zone_names]
    batches = [_find_largest_batch(members, all_ranges, live_ids, limit) for members in members_by_zone]
    largest = max((tuple(candidates[:1]), *batches), key=len)
    zone_members = next((members for members in members_by_zone if largest[0] in members), [])
    left_out = next((node for node in zone_members if node not in largest), 0)
    if not left_out or len(largest) == limit:
        return RestartBatch(largest)
    endangered_ranges = tuple(
        item
        for item in all_ranges
        if len(item.replicas.intersection((*largest, left_out))) > _count_replicas_above_majority(item, live_ids)
    )
    return RestartBatch(largest, left_out, endangered_ranges)


def _find_largest_batch(
    members: t.Sequence[int], all_ranges: t.Iterable[Range], live_ids: t.Collection[int], limit: int | None
) -> tuple[int, ...]:
    """Return the largest subset of these nodes without which every range keeps its majority; () if none does."""
    # Many ranges have the same replicas in this zone. Only the strictest of them matters.
    spare: dict[frozenset[int], int] = {}
    for item in all_ranges:
        replicas_in_zone = item.replicas.intersection(members)
        if len(replicas_in_zone) > (left := _count_replicas_above_majority(item, live_ids)):
            spare[replicas_in_zone] = min(left, spare.get(replicas_in_zone, left))
    # Nodes that share few ranges with others come first, so that the first set found is a good one.
    order = sorted(members, key=lambda node: sum(node in replicas_in_zone for replicas_in_zone in spare))
    best: tuple[int, ...] = ()
    size_limit, tries = limit or len(members), 0

    def search_larger_batches(chosen: tuple[int, ...], rest: t.Sequence[int]) -> None:
        nonlocal best, tries
        tries += 1
        best = chosen if len(chosen) > len(best) else best
        for at, node in enumerate(rest):
            if len(best) >= size_limit or len(chosen) + len(rest) - at <= len(best) or tries > _TRIES:
                return
            larger = (*chosen, node)
            if all(len(replicas_in_zone.intersection(larger)) <= left for replicas_in_zone, left in spare.items()):
                search_larger_batches(larger, rest[at + 1 :])

    search_larger_batches((), order)
    return tuple(node for node in members if node in best)


def max_pods_per_restart(spec: Spec) -> int | None:
    """Return how many pods may restart together at most; None for all of a zone."""
    return None if spec.restart_together == ZONE else int(spec.restart_together)


def may_restart_together(spec: Spec) -> bool:
    """Return whether the options let several pods restart at the same time. With `pause_after` they never do."""
    return max_pods_per_restart(spec) != 1 and not spec.pause_after and not spec.single_replica


def choose_pods_to_restart_together(
    spec: Spec, observed: Observed, health: EngineHealth, pods: t.Sequence[str]
) -> list[str]:
    """Return the largest set of these pods that can restart together at this moment."""
    nodes = {node.id: pod for pod in pods if (node := observed.database_node_of(pod))}
    zones = {node.id: cut_locality_after_zone(node.locality) for node in observed.member_nodes()}
    live_ids = {node.id for node in observed.member_nodes() if node.is_up}
    batch = choose_restart_batch([*nodes], zones, health.ranges, live_ids, max_pods_per_restart(spec))
    return [nodes[node] for node in batch.nodes]


def group_restart_steps_into_batches(
    spec: Spec, observed: Observed, health: EngineHealth, steps: t.Sequence[RestartStep]
) -> list[RestartStep]:
    """Merge the restart steps of single pods into steps that restart as many pods at once as the ranges allow.

    Pods that are down restart first and all together, because others can only restart once these are back.
    """
    revert_steps = [step for step in steps if not step.has(Trait.RESTARTS_PODS)]
    down_steps = [step for step in steps if step not in revert_steps and observed.is_certainly_down(step.pod)]
    step_by_node = {
        node.id: step
        for step in steps
        if step not in [*revert_steps, *down_steps] and (node := observed.database_node_of(step.pod))
    }
    zones = {node.id: cut_locality_after_zone(node.locality) for node in observed.member_nodes()}
    live_ids = {node.id for node in observed.member_nodes()}  # each restart waits until all nodes are live
    combined_steps = [*revert_steps, *([_merge_restart_steps(down_steps, "down anyway")] if down_steps else ())]
    while step_by_node:
        batch = choose_restart_batch([*step_by_node], zones, health.ranges, live_ids, max_pods_per_restart(spec))
        combined_steps.append(_build_batch_step([step_by_node.pop(node) for node in batch.nodes], zones, batch))
    return [
        replace(step, later_pods=tuple(pod for others in combined_steps[number:] for pod in others.batch))
        for number, step in enumerate(combined_steps, 1)
    ]


def _build_batch_step(steps: t.Sequence[RestartStep], zones: t.Mapping[int, str], batch: RestartBatch) -> RestartStep:
    """Return the step that restarts the pods of a batch. Its title says why the batch is not larger."""
    zone = zones.get(batch.nodes[0], "")
    merged_step = _merge_restart_steps(steps, zone)
    title = merged_step.title
    if not zone:
        title += "; alone, because the database does not know its zone"
    elif batch.endangered_ranges:
        range_names = ranges.format_ranges(batch.endangered_ranges, 2)
        title += f"; node {batch.left_out} not with it, for range {range_names} would lose its majority"
    return replace(merged_step, title=title)


def _merge_restart_steps(steps: t.Sequence[RestartStep], common_trait: str) -> RestartStep:
    """Return one step that restarts the pods of all these steps. `common_trait` says what they have in common."""
    first = steps[0]
    title = first.title
    if len(steps) > 1:
        title = f"together with {', '.join(step.pod for step in steps[1:])} ({common_trait}): {first.summary}"
    return replace(first, title=title, batch=tuple(step.pod for step in steps))
