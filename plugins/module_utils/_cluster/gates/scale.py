# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before a database node leaves: the others must be enough, and have room for its data. Pure."""

from __future__ import annotations

import typing as t

from ..._common.quantities import format_bytes
from ..._common.remedy import Remedy
from ..state import ranges
from ..state.engine_health import MAX_FILL_PERCENT, EngineHealth
from ..state.not_serving import format_node_with_pod
from ..state.observed import Observed
from . import disruption
from .gate import UNKNOWN, Gate, build_gate_that_fails_if_any


def check_before_scale_in(
    observed: Observed,
    health: EngineHealth | None,
    node_id: int | None,
    pod: str,
    later_node_ids: t.Collection[int] = (),
) -> list[Gate]:
    """Return the gates before one database node is decommissioned.

    `later_node_ids` are the ids of the nodes that the same run removes after this one. Whether enough nodes remain is
    judged without all of them, so that no run begins which would have to stop half-way.

    An unfinished rollout prevents the removal of a live node, but not of a dead one or of a pod that never joined,
    because the rollout may be waiting for that very pod.
    """
    gates = disruption.check_before_disruption(observed, health, node_id, pod)
    if health is None or observed.nodes is None:
        return gates
    is_dead = any(node.id == node_id and not node.is_live for node in observed.nodes)
    if is_dead:
        # Ranges that lack only the dead node's replica get a new one by this very step, not before it.
        lacking = health.assess_replication(observed, assumed_live=node_id).underreplicated
        relaxed = disruption.check_underreplicated_ranges(observed, health, lacking)
        gates = [relaxed if gate.name == relaxed.name else gate for gate in gates if gate.name != "ranges_steady"]
    leaving_ids = {number for number in (*later_node_ids, node_id) if number is not None}
    staying = [node for node in observed.member_nodes() if node.id not in leaving_ids and not node.is_decommissioning]
    live_ids = [str(node.id) for node in observed.all_database_nodes_of(pod) if node.is_live]
    explanation = (
        f"Nodes {', '.join(live_ids)} all have the address of {pod}, but only one of them can be running. Wait until "
        "the database reports the others as dead."
    )
    gates += [
        _check_enough_nodes_remain(
            health, remaining_nodes=len(staying), current_nodes=len(staying) + len(leaving_ids), pods=observed.replicas
        ),
        _check_zone_constraints(observed, health, leaving_ids),
        disruption.check_replicas_can_move(observed, health, leaving_ids),
        Gate("one_node", str(len(live_ids)), "≤ 1", len(live_ids) <= 1, explanation),
    ]
    if node_id is not None and not is_dead:
        gates.append(disruption.check_rollout_finished(observed))
    if leaving_ids:
        total = _check_disk_space(health.bytes_to_move_and_free_bytes(observed, leaving_ids))
        each = check_receivers_have_room(observed, health, leaving_ids, copies=2)
        gates.append(each if total.holds and not each.holds else total)
    return gates


def check_receivers_have_room(
    observed: Observed, health: EngineHealth, leaving_ids: t.Collection[int], *, copies: int
) -> Gate:
    """Return the gate that checks whether each possible receiver has room for so many copies of the largest range.

    A node first stores a time series in a temporary file. If the range then does not fit, its replica stays empty.
    """
    needed = copies * max((store.largest_copy for store in health.stores if store.node in leaving_ids), default=0)
    moving = {item.replicas for item in health.ranges if item.replicas.intersection(leaving_ids)}
    receivers = {node.id: node for node in observed.live_nodes() if any(node.id not in nodes for nodes in moving)}
    stores = [store for store in health.stores if store.node in receivers and store.capacity]
    fullest = min(stores, key=lambda store: store.available, default=None)
    if fullest is None or fullest.available >= needed:
        return Gate("space", format_bytes(needed), "free on each receiver", True)
    explanation = (
        f"Node {format_node_with_pod(observed, receivers[fullest.node])} has {format_bytes(fullest.available)} free, but "
        f"needs {format_bytes(needed)} to receive the largest range, which it first stores in a temporary file. "
        "Free or add space."
    )
    return Gate("space", format_bytes(needed), f"≤ {format_bytes(fullest.available)}", False, explanation)


def _check_enough_nodes_remain(health: EngineHealth, *, remaining_nodes: int, current_nodes: int, pods: int) -> Gate:
    """Return the gate that checks whether enough nodes remain for the replicas of every range."""
    desired = {item.desired_replicas for item in health.ranges} or {3}
    current_replicas = max(ranges.needed_replicas(number, current_nodes) for number in desired)
    needed_nodes = max(3, *(ranges.needed_replicas(number, remaining_nodes) for number in desired))
    other_way = "Keep the nodes, or first lower num_replicas of the zones (ALTER RANGE default CONFIGURE ZONE …), but not below 3."
    explanation = (
        f"{remaining_nodes} nodes would remain, but the ranges need {needed_nodes} (they have {current_replicas} "
        f"replicas now). {other_way if remaining_nodes >= 3 else 'Keep the nodes, or add one first.'}"
    )
    more_pods = {"replicas": pods + needed_nodes - remaining_nodes}
    remedies = (Remedy("scale", more_pods, is_decision=True, changes_inventory=True),)
    return Gate(
        "nodes_needed",
        str(remaining_nodes),
        f"≥ {needed_nodes}",
        remaining_nodes >= needed_nodes,
        explanation,
        remedies=remedies,
    )


def _check_disk_space(moved_and_free_bytes: tuple[int, int] | None) -> Gate:
    """Return the gate that checks whether the other disks have room for the data that moves."""
    if moved_and_free_bytes is None:
        explanation = (
            "Some live nodes have not reported yet how much data they have. Wait: after a start this takes a minute "
            "(setting capacity.stats.period)."
        )
        return Gate("space", UNKNOWN, "known", False, explanation)
    moved_bytes, free_bytes = moved_and_free_bytes
    explanation = (
        f"{format_bytes(moved_bytes)} would move, but the disks of the other nodes only have room for "
        f"{format_bytes(free_bytes)}: a disk counts as full at {MAX_FILL_PERCENT} %. Free or add space."
    )
    limit = f"≤ {format_bytes(free_bytes)}"
    return Gate("space", format_bytes(moved_bytes), limit, moved_bytes <= free_bytes, explanation)


def check_data_fits_volumes(observed: Observed, health: EngineHealth, volume_bytes: int) -> Gate:
    """Return the gate that checks whether all data fits smaller volumes, also while the last node is being replaced."""
    live_ids = {node.id for node in observed.live_nodes()}
    stores = [store for store in health.stores if store.node in live_ids]
    if not stores or not all(store.used for store in stores):
        return _check_disk_space(None)
    share = sum(store.bytes_to_move for store in stores) // max(1, observed.replicas - 1)
    room = volume_bytes * MAX_FILL_PERCENT // 100
    explanation = (
        f"While one node is replaced, each other one holds {format_bytes(share)}, but a new volume only has room for "
        f"{format_bytes(room)}: it counts as full at {MAX_FILL_PERCENT} %. Choose a larger size, or add nodes."
    )
    return Gate("space", format_bytes(share), f"≤ {format_bytes(room)}", share <= room, explanation)


def _check_zone_constraints(observed: Observed, health: EngineHealth, leaving_ids: t.Collection[int]) -> Gate:
    """Return the gate that checks whether the remaining nodes can meet the constraints of all zone configurations.

    If only a leaving node meets a constraint, the database never moves the replicas away from it.
    """
    members = [node for node in observed.member_nodes() if not node.is_decommissioning or node.id in leaving_ids]
    remaining_count = sum(node.id not in leaving_ids for node in members)
    unmet_constraints = []
    for rule in health.constraints:
        matching_nodes = [node for node in members if rule.is_met_by(node.locality)]
        staying = [node for node in matching_nodes if node.id not in leaving_ids]
        needed_nodes = ranges.needed_replicas(rule.count, remaining_count) if rule.is_for_all_replicas else rule.count
        if len(staying) < min(needed_nodes, len(matching_nodes)):
            requirement = f"{rule.target} requires {needed_nodes} on {rule.zone_config_text}"
            unmet_constraints.append(f"{requirement}, but {len(staying)} such nodes would remain")
    remedy = "Change the constraint first (… CONFIGURE ZONE = 'constraints: …'), or keep the node."
    return build_gate_that_fails_if_any(
        "zone_constraints", unmet_constraints, f"{'; '.join(unmet_constraints)}. {remedy}"
    )


def check_node_is_empty(health: EngineHealth | None, node_id: int) -> list[Gate]:
    """Return the gate that checks whether a decommissioned node has no replicas left, before its pod is removed.

    It reads the replica lists of the ranges, not the node's own counter. If SQL does not answer, the gate
    `engine_answers` is returned instead.
    """
    if health is None:
        explanation = "SQL does not answer, so it is not known whether the node still has replicas. Run again later."
        return [Gate("engine_answers", "no", "yes", False, explanation)]
    remaining_ranges = [item for item in health.ranges if node_id in item.replicas]
    range_names = ranges.format_ranges(remaining_ranges)
    explanation = f"Node {node_id} still has replicas of range {range_names}. Wait until the database has moved them."
    return [build_gate_that_fails_if_any("emptied", remaining_ranges, explanation)]
