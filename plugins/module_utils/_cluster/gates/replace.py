# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before the claim and volume of a lost database node are deleted. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._common.quantities import format_bytes
from ..._common.remedy import Remedy
from ..._common.wording import user_option_name
from ..state.engine_health import EngineHealth, Store
from ..state.lost_majority import check_majority
from ..state.lost_node import Loss, PodDiagnosis, Replacement
from ..state.observed import Observed
from .disruption import check_before_disruption, check_majority_without_node, check_replicas_can_move
from .gate import UNKNOWN, Gate, build_minimum_duration_gate


def check_before_replacement(
    observed: Observed, health: EngineHealth | None, replacement: Replacement, diagnosis: PodDiagnosis
) -> list[Gate]:
    """Return the gates that must hold before the claim and volume of a lost database node are deleted.

    Ranges may be under-replicated, but each one must have a live majority without the lost node. If most pods are
    down, the run does not wait: somebody must bring one of them back first.
    """
    relevant_gates = ("engine_answers", "ranges_unavailable")
    gates = [gate for gate in check_before_disruption(observed, health) if gate.name in relevant_gates]
    if health is None or observed.nodes is None:
        return [replace(gate, hopeless=not check_majority(observed).done) for gate in gates]
    may_return = (
        f"{diagnosis.explanation}. If it is switched off for good, confirm this with {user_option_name('lost')}=true, "
        "with the taint node.kubernetes.io/out-of-service, or by deleting the Node. Otherwise bring it back."
    )
    confirmation = Remedy("", {"lost": True}, is_decision=True)
    return [
        *(_doubt_lost_majority(gate, observed, replacement.pod) for gate in gates),
        _check_lost_node_dead(observed, health, replacement, diagnosis),
        Gate(
            "process_ended",
            diagnosis.kind,
            "never comes back",
            diagnosis.is_old_process_ended,
            may_return,
            remedies=(confirmation,),
        ),
        check_replicas_can_move(observed, health, replacement.before),
        _check_majority_steady(health),
    ]


def _doubt_lost_majority(gate: Gate, observed: Observed, lost_pod: str) -> Gate:
    """Let the run wait for `ranges_unavailable` while a ready pod counts as dead.

    The database learns who is live by gossip, which may have gone through the lost node.
    """
    unheard = [pod for pod in observed.ready_pods if pod != lost_pod and not observed.is_serving(pod)]
    if gate.name != "ranges_unavailable" or gate.holds or not unheard:
        return gate
    doubt = f"{unheard[0]} is ready, but the database does not report its node as live."
    return replace(gate, value=UNKNOWN, sentence=f"{doubt} {gate.sentence}")


def check_before_stopping_damaged_node(
    observed: Observed, health: EngineHealth | None, node_id: int, pod: str
) -> list[Gate]:
    """Return the gates before a live node is stopped for good. Ranges may lack replicas, which it may be the cause of."""
    relevant_gates = ("engine_answers", "nodes_live", "ranges_unavailable")
    gates = [gate for gate in check_before_disruption(observed, health, node_id, pod) if gate.name in relevant_gates]
    if health is None or observed.nodes is None:
        return gates
    return [
        *gates,
        check_majority_without_node(observed, health, node_id, ["ranges_underreplicated"]),
        check_replicas_can_move(observed, health, [node_id]),
        _check_majority_steady(health),
    ]


def check_room_on_same_disk(health: EngineHealth, node_id: int, *, keeps_old_store: bool) -> Gate:
    """Return the gate that checks whether a node's disk has room for its new store. Unreported sizes count as 0."""
    store = next((store for store in health.stores if store.node == node_id), Store(node_id, 0, 0, 0))
    needed = (store.bytes_to_move or store.logical) + store.largest_copy
    room = replace(
        store, available=store.available + (0 if keeps_old_store else store.used)
    ).free_bytes_for_moved_replicas
    ways = f"choose another {user_option_name('kubernetes_node')}"
    if keeps_old_store:
        ways += f", or erase the damaged store with {user_option_name('volumes')}=wipe"
    explanation = f"The new store needs {format_bytes(needed)}, but its disk has room for {format_bytes(room)}. Free space, {ways}."
    return Gate("space", format_bytes(needed), f"≤ {format_bytes(room)}", needed <= room, explanation)


def _check_majority_steady(health: EngineHealth) -> Gate:
    not_steady = f"Every range has a live majority now. This must still be so after {health.apart:.0f} s. Wait."
    return build_minimum_duration_gate("majority_steady", health.kept_for, health.apart, not_steady)


def _check_lost_node_dead(
    observed: Observed, health: EngineHealth, replacement: Replacement, diagnosis: PodDiagnosis
) -> Gate:
    """Return the gate that holds if the database counts the lost node as dead, or it is decommissioned and empty."""
    live_rows = [
        row
        for row in observed.all_database_nodes_of(replacement.pod)
        if row.is_live
        and (row.id in replacement.before or diagnosis.kind == Loss.NONE)
        and (not row.is_decommissioning or any(row.id in item.replicas for item in health.ranges))
    ]
    if not live_rows:
        return Gate("node_dead", "dead", "dead", True)
    live_ids = ", ".join(str(row.id) for row in live_rows)
    node = f"Node {live_ids} ({replacement.pod})"
    if live_rows[0].is_decommissioning:
        remedy = (
            "It is leaving. Wait until it has no replicas, or keep it (playbook decommission, "
            f"kaiwudb_node=id={live_rows[0].id}, kaiwudb_node_state=active)."
        )
        keeping = Remedy("decommission", {"node": f"id={live_rows[0].id}", "node_state": "active"}, is_decision=True)
        remedies: tuple[Remedy, ...] = (Remedy("decommission", {"node": f"id={live_rows[0].id}"}), keeping)
    elif diagnosis.kind in (Loss.NONE, Loss.LEFT):
        remedy = "To move a live node, decommission it first (playbook decommission)."
        remedies = (Remedy("decommission", {"node": replacement.pod}, is_decision=True),)
    else:
        # Kubernetes already says that the pod does not run. The database notices it some seconds later.
        explanation = f"{node} still counts as live. Wait: the database needs up to 15 s to notice that it has stopped."
        return Gate("node_dead", UNKNOWN, "dead", False, explanation)
    return Gate("node_dead", f"live: {live_ids}", "dead", False, f"{node} is live. {remedy}", remedies=remedies)
