# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before database nodes are stopped or restarted. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.remedy import Remedy
from ..._common.wording import user_option_name
from ..._engine.parse import NodeRow
from ..spec.names import ordinal_in_name
from ..state import ranges
from ..state.drained_pods import awaits_repair, check_pod_not_drained
from ..state.engine_health import EngineHealth
from ..state.lost_majority import check_majority, explain_lost_majority, list_remedies_for_lost_majority
from ..state.not_serving import explain_pod_outage, find_pod_that_lost_its_data, format_node_with_pod
from ..state.observed import Observed
from ..state.pods import is_being_deleted, may_database_be_running
from ..state.scheduling import CORDONED, NOT_READY, Tainted
from ..state.stuck_ranges import find_stuck_ranges
from ..state.transfers import calculate_long_wait_seconds
from ..state.unfinished_change import build_undoing_remedy, find_earlier_values
from ..state.volumes import has_lost_volume
from ..state.way_back import (
    describe_how_to_make_node_schedulable,
    describe_kube_node_remedy,
    list_remedies_for_down_pod,
    list_remedies_for_leaving_node,
)
from .gate import UNKNOWN, Gate, build_gate_that_fails_if_any, build_minimum_duration_gate

_WITHOUT_DOWN_NODE = Remedy("", {"waive": ["nodes_live"]}, is_decision=True)


def _describe_remedy_for_down_nodes(observed: Observed, down_nodes: t.Sequence[NodeRow]) -> str:
    """Return advice on how to bring back or replace database nodes that are not live."""
    if pod := next(filter(None, (find_pod_that_lost_its_data(observed, node) for node in down_nodes)), ""):
        return (
            f"{pod} has lost its data and now serves as a new database node. Complete its replacement first "
            f"(playbook replace_node, kaiwudb_node={pod})."
        )
    pods = [pod for node in down_nodes if (pod := observed.pod_of_database_node(node))]
    if remedy := next(filter(None, (describe_kube_node_remedy(observed, pod) for pod in pods)), ""):
        return remedy
    if pod := next(iter(pods), ""):
        advice = f"Bring it back first, or replace it if its data is lost (playbook replace_node, kaiwudb_node={pod})."
        gossip = (
            " If the network works, the nodes may have split into groups that exchange no gossip. "
            f"Then delete pod {pod} (docs/en/known-issues.md)."
        )
        return advice + gossip if pod in observed.ready_pods else advice
    return "Bring it back first, or decommission it as dead (playbook decommission)."


def _list_remedies_for_down_nodes(observed: Observed, down_nodes: t.Sequence[NodeRow]) -> tuple[Remedy, ...]:
    """Return the remedies for the first of these nodes."""
    for node in down_nodes:
        if pod := find_pod_that_lost_its_data(observed, node):
            return (Remedy("replace_node", {"node": pod}),)
        if pod := observed.pod_of_database_node(node):
            return tuple(list_remedies_for_down_pod(observed, pod))
        removal = Remedy("decommission", {"node": f"id={node.id}"}, is_decision=True)
        return Remedy(first=f"Bring node {node.id} back."), removal
    return ()


def _describe_leaving_node(node: NodeRow, pod: str) -> str:
    keep = "keep the node (playbook decommission, kaiwudb_node_state=active)"
    if node.gossiped_replicas:
        return (
            f"A node that is being decommissioned still has replicas: node {node.id} ({pod}). If a run is moving them, "
            f"wait until it ends. Otherwise complete the decommission, or {keep}."
        )
    return f"A decommissioned node still has its pod: node {node.id} ({pod}). Remove or replace the pod, or {keep}."


def _check_nodes_settled(observed: Observed, members: t.Sequence[NodeRow], exempt_pod: str) -> Gate:
    """Return the gate that fails while nodes are leaving or starting.

    A decommissioned node counts as leaving until its pod is removed, which only another run can do.
    """
    leaving = [node for node in members if node.is_decommissioning or node.is_draining]
    missing_pods = [name for name in observed.expected_pods() if name not in observed.pods and name != exempt_pod]
    unsettled = [*(f"node {format_node_with_pod(observed, node)}" for node in leaving), *missing_pods]
    explanation = (
        f"Database nodes are still leaving or starting: {', '.join(unsettled)}. Wait until they have finished, or "
        "cancel the change."
    )
    gate = build_gate_that_fails_if_any("nodes_settled", unsettled, explanation)
    for node in leaving:
        if node.is_decommissioning and (pod := observed.pod_of_database_node(node)):
            explanation = _describe_leaving_node(node, pod)
            # Otherwise the database may only be late in reporting that the node is active again.
            is_intended = observed.journal.was_decommissioned(pod) or pod in observed.journal.leaving_pods
            remedies = tuple(list_remedies_for_leaving_node(observed, node))
            return replace(gate, sentence=explanation, hopeless=is_intended, remedies=remedies)
        drained = check_pod_not_drained(observed, observed.pod_of_database_node(node) or "")
        if not drained.done:
            is_lasting = awaits_repair(observed, node.id)
            return replace(gate, sentence=f"{drained.why}.", hopeless=is_lasting, remedies=drained.remedies)
    return gate


def _explain_dead_node(observed: Observed, node: NodeRow) -> str:
    pod = observed.pod_of_database_node(node)
    return f"Node {node.id} is not live: {explain_pod_outage(observed, pod)}" if pod else f"Node {node.id} is not live"


def check_underreplicated_ranges(
    observed: Observed, health: EngineHealth, underreplicated_ranges: t.Sequence[ranges.Range]
) -> Gate:
    """Return the gate that fails if a range lacks replicas. The run waits for it, unless a range can never be copied."""
    stuck_ranges = find_stuck_ranges(health, observed, underreplicated_ranges)
    remedy = " ".join(item.message for item in stuck_ranges) or "Wait until the database has created the missing ones."
    explanation = f"Range {ranges.format_ranges(underreplicated_ranges)} has too few live replicas. {remedy}"
    gate = build_gate_that_fails_if_any("ranges_underreplicated", underreplicated_ranges, explanation)
    return replace(gate, hopeless=bool(stuck_ranges), may_last=calculate_long_wait_seconds(health, observed))


def check_replicas_can_move(observed: Observed, health: EngineHealth, leaving_ids: t.Collection[int]) -> Gate:
    """Return the gate that checks whether all replicas on the leaving nodes can be copied to other nodes."""
    moving_ranges = [item for item in health.ranges if item.replicas.intersection(leaving_ids)]
    stuck_ranges = find_stuck_ranges(health, observed, moving_ranges)
    blocked_ranges = [item for group in stuck_ranges for item in group.ranges]
    return build_gate_that_fails_if_any(
        "ranges_can_move", blocked_ranges, " ".join(item.message for item in stuck_ranges)
    )


def check_before_disruption(
    observed: Observed, health: EngineHealth | None, node_id: int | None = None, pod: str = ""
) -> list[Gate]:
    """Return the gates before every step that stops, restarts or removes database nodes.

    If the database does not answer, the only gate is `engine_answers`, which does not hold.

    If the step is about one database node, `node_id` is its id and `pod` its pod. This node may itself be leaving or
    restarting, and its pod may be missing.
    """
    if observed.nodes is None or health is None:
        cause = observed.engine_silence or "its SQL does not answer"
        # A busy database answers late, and its probes fail. So the value is unknown while a pod may be running, and the
        # run waits.
        may_answer = any(map(may_database_be_running, observed.pods.values())) and not check_majority(observed).never
        explanation = (
            explain_lost_majority(observed)
            or f"No database node answers ({cause}), so nothing can be checked. Look at the pods' logs first."
        )
        remedies = tuple(list_remedies_for_lost_majority(observed))
        return [Gate("engine_answers", UNKNOWN if may_answer else "no", "yes", False, explanation, remedies=remedies)]
    members = [node for node in observed.member_nodes() if node.id != node_id]
    down = [node for node in members if not node.is_up]
    nodes_that_are_not_live = "; ".join(_explain_dead_node(observed, node) for node in down)
    others_suffix = " others" if len(members) < len(observed.member_nodes()) else ""
    replication = health.assess_replication(observed)
    unavailable_ranges = replication.unavailable
    steady_seconds = health.apart
    jobs = [f"{job.kind} {job.id}" for job in health.jobs if job.blocks_restarts]
    return [
        Gate("engine_answers", "yes", "yes", True),
        Gate(
            "nodes_live",
            f"{len(members) - len(down)} of {len(members)}{others_suffix}",
            "all",
            not down,
            f"{nodes_that_are_not_live}. No other node may stop while one is down. "
            f"{_describe_remedy_for_down_nodes(observed, down)}",
            remedies=_list_remedies_for_down_nodes(observed, down),
        ),
        _check_nodes_settled(observed, members, pod),
        build_gate_that_fails_if_any(
            "ranges_unavailable",
            unavailable_ranges,
            f"No live majority: range {ranges.format_ranges(unavailable_ranges)}. Bring the stopped nodes back first.",
        ),
        check_underreplicated_ranges(observed, health, replication.underreplicated),
        build_minimum_duration_gate(
            "ranges_steady",
            health.whole_for,
            steady_seconds,
            f"All ranges have their replicas now. This must still be so after {steady_seconds:.0f} s. Wait."
            if replication.is_complete
            else "Some ranges do not have all their replicas yet. Wait until the database has created the missing ones.",
        ),
        build_gate_that_fails_if_any(
            "jobs_running",
            jobs,
            f"These database jobs are running: {', '.join(jobs)}. Wait until they end, or cancel them.",
        ),
    ]


def check_before_pod_restart(observed: Observed, health: EngineHealth | None) -> list[Gate]:
    """Return the gates before a pod is restarted or evicted: those before any disruption, and one for its claim and volume."""
    return [*check_before_disruption(observed, health), check_pods_have_volumes(observed)]


def check_nodes_caught_up(observed: Observed, health: EngineHealth | None) -> list[Gate]:
    """Return the gate that checks whether the other nodes could take over at once while one is away."""
    if health is None or observed.keeps_single_copy:
        return []
    lag = health.describe_lag(observed)
    explanation = (
        f"A node is behind by {lag}. Writes would hang if another one stopped now. Wait until it has caught up."
    )
    seconds = calculate_long_wait_seconds(health, observed)
    return [Gate("nodes_caught_up", lag or "yes", "yes", not lag, explanation, may_last=seconds)]


def check_before_stopping_cluster(observed: Observed, health: EngineHealth | None) -> list[Gate]:
    """Return the gates before all database nodes are stopped together."""
    return [*check_before_pod_restart(observed, health), check_rollout_finished(observed)]


def fold_gates_of_down_nodes(observed: Observed, gates: t.Sequence[Gate]) -> list[Gate]:
    """Return the gates before a stop of all nodes. If a node is down, `nodes_live` stands for all that follows from it.

    So the user has to waive only this gate, and `ranges_unavailable` still holds.
    """
    if all(gate.holds for gate in gates if gate.name == "nodes_live"):
        return list(gates)
    members = observed.member_nodes()
    down = "; ".join(_explain_dead_node(observed, node) for node in members if not node.is_up)
    explanation = (
        f"{down}. Its data is out of date, so after a stop the cluster needs all other nodes to serve again. Bring it "
        f"back first, or stop anyway with {user_option_name('waive')}=nodes_live."
    )
    implied = {"ranges_underreplicated", "ranges_steady"}
    if not any(node.is_decommissioning for node in members):
        implied.add("nodes_settled")
    kept = [gate for gate in gates if gate.name not in implied]
    return [
        replace(gate, sentence=explanation, remedies=(*gate.remedies, _WITHOUT_DOWN_NODE))
        if gate.name == "nodes_live"
        else gate
        for gate in kept
    ]


def check_before_single_replica_restart(observed: Observed, health: EngineHealth | None) -> list[Gate]:
    """Return the gates before a cluster with a single copy of its data restarts: no running jobs, and no lost claims.

    A node that is down does not prevent the restart: the database hardly works without it, and the restart may be the
    repair.
    """
    relevant_gates = ("jobs_running", "claims_kept")
    return [gate for gate in check_before_pod_restart(observed, health) if gate.name in relevant_gates]


def check_pods_have_volumes(observed: Observed) -> Gate:
    """Return the gate that checks whether every pod still has its claim and volume, which it needs after a restart."""
    lost_claims = [observed.names.claim_name(ordinal) for ordinal in _ordinals_with_lost_claim(observed)]
    claims_without_volume = [name for name in lost_claims if has_lost_volume(observed.claims.get(name, {}))]
    if claims_without_volume and (observed.options_in_force or {}).get("storage") == "dynamic":
        explanation = (
            f"Somebody deleted the PersistentVolume of claim {', '.join(claims_without_volume)}, and it cannot be "
            "created again. Its pod still runs, but would not start again. Move its data away and give it another "
            "volume (playbook decommission, then replace_node)."
        )
        pod = observed.names.pod_name(ordinal_in_name(claims_without_volume[0]) or 0)
        remedy = Remedy("decommission", {"node": pod}, is_decision=True)
    else:
        explanation = (
            f"Claim {', '.join(lost_claims)} is missing, is being deleted, or has lost its volume. Run playbook "
            "deploy first, which repairs this."
        )
        remedy = Remedy("deploy")
    return build_gate_that_fails_if_any("claims_kept", lost_claims, explanation, [remedy])


def _ordinals_with_lost_claim(observed: Observed) -> list[int]:
    """Return the ordinals whose claim is missing, is being deleted, or has lost its volume."""
    return [
        ordinal
        for ordinal in range(observed.replicas)
        if (claim := observed.claim(ordinal)) is None or is_being_deleted(claim) or has_lost_volume(claim)
    ]


def list_pods_that_would_start_without_data(observed: Observed) -> list[str]:
    """Return the pods of a stopped cluster that would start without their data.

    A pod with a local volume only needs that volume, because the start creates a missing claim.
    """
    return [
        observed.names.pod_name(ordinal)
        for ordinal in _ordinals_with_lost_claim(observed)
        if observed.claim(ordinal) is not None or observed.volume(ordinal) is None
    ]


def check_volumes_before_start(observed: Observed) -> Gate:
    """Return the gate that checks whether every pod of a stopped cluster will find its data.

    If only one pod lacks its data and the others have copies, return the gate `nodes_live`, which can be waived.
    """
    pods = list_pods_that_would_start_without_data(observed)
    problem = f"The claim or volume of {', '.join(pods)} is missing, so it would start without its data."
    if len(pods) != 1 or observed.replicas < 3 or observed.keeps_single_copy:
        explanation = f"{problem} Bring it back, or restore a backup into a new cluster."
        return build_gate_that_fails_if_any("claims_kept", pods, explanation)
    (pod,) = pods
    explanation = (
        f"{problem} Bring it back. If its data is lost for good, start the others ({user_option_name('waive')}"
        f"=nodes_live), which have copies. Then replace it (playbook replace_node, kaiwudb_node={pod})."
    )
    remedies = Remedy(first=f"Bring the volume of {pod} back."), _WITHOUT_DOWN_NODE
    return Gate(
        "nodes_live", f"{observed.replicas - 1} of {observed.replicas}", "all", False, explanation, remedies=remedies
    )


def check_no_volume_lacks_node_affinity(claims_without_affinity: t.Sequence[str]) -> Gate:
    """Return the gate that refuses a restart of pods whose data may stay behind on another Kubernetes node.

    `claims_without_affinity` names the claims whose volume is a host directory without node affinity.
    """
    explanation = (
        f"The volume of {', '.join(claims_without_affinity)} is a host directory without node affinity. If its pod "
        "moved to another Kubernetes node, it would start without its data. Make a backup, and restore it into a "
        "cluster with local volumes (kaiwudb_storage=local)."
    )
    return build_gate_that_fails_if_any("claims_kept", claims_without_affinity, explanation)


def build_gate_from_restart_obstacles(obstacles: t.Mapping[str, tuple[str, str]], causing_option: str = "") -> Gate:
    """Return the gate that checks whether pods can start again on their Kubernetes nodes after a restart.

    If these nodes are only not ready, the run waits for them.

    Args:
        obstacles: for each pod, its Kubernetes node ("" if a quota is the obstacle), and why the pod could not start.
        causing_option: the option that causes the obstacle, as name=value; "" for none.
    """
    pods_and_obstacles = "; ".join(
        f"{pod} would not start again: {' '.join(obstacle).strip()}" for pod, obstacle in obstacles.items()
    )
    remedy = _describe_remedy_for_obstacle(*next(iter(obstacles.values()), ("", "")), causing_option)
    is_only_not_ready = {cause for _node, cause in obstacles.values()} == {NOT_READY}
    value = UNKNOWN if is_only_not_ready else str(len(obstacles))
    return Gate("place_kept", value, "≤ 0", not obstacles, f"{pods_and_obstacles}. {remedy}")


def _describe_remedy_for_obstacle(kube_node: str, obstacle: str, causing_option: str) -> str:
    """Return what to do about a pod that could not start again. `kube_node` is "" if a quota is the obstacle."""
    if causing_option:
        option = user_option_name(causing_option)
        name = causing_option.partition("=")[0]
        forget = f"If that value came from an earlier command line, remove it with {user_option_name('forget')}={name}."
        if kube_node:
            return f"Correct {option}. {forget}"
        return f"Raise the quota (kubectl describe quota), or correct {option}. {forget}"
    if not kube_node:
        return "Raise the quota (kubectl describe quota), or request less for the cluster."
    alternative = "or give the database node another Kubernetes node (playbook decommission, then replace_node)"
    if obstacle == CORDONED or isinstance(obstacle, Tainted):
        return f"{describe_how_to_make_node_schedulable(kube_node, obstacle)}, {alternative}."
    return f"Make {kube_node} accept the pod again, {alternative}."


def check_majority_without_node(
    observed: Observed, health: EngineHealth, node_id: int, waived_gates: t.Collection[str] = ()
) -> Gate:
    """Return the gate that checks whether every range keeps a live majority while one node is away for long.

    Ranges that already lack a replica are ignored, because the gate ranges_underreplicated reports them. If that gate
    is waived, they count here.
    """
    is_waived = "ranges_underreplicated" in waived_gates
    ignored_ids = set() if is_waived else {item.id for item in health.assess_replication(observed).underreplicated}
    unavailable = health.assess_replication(observed, assumed_dead=node_id).unavailable
    endangered_ranges = [item for item in unavailable if item.id not in ignored_ids]
    return build_gate_that_fails_if_any(
        "majority_kept",
        endangered_ranges,
        f"Without node {node_id} there would be no live majority: range {ranges.format_ranges(endangered_ranges)}. "
        "Give the range's zone three replicas first (… CONFIGURE ZONE USING num_replicas = 3), or move the range.",
    )


def check_rollout_finished(observed: Observed) -> Gate:
    """Return the gate that checks whether all pods have the newest template.

    This compares the revisions of the pods, because the controller's own counters do not cover all pods of a
    partitioned rollout.
    """
    newest = (observed.statefulset or {}).get("status", {}).get("updateRevision")
    old_pods = [
        name
        for name in observed.expected_pods()
        if newest
        and (pod := observed.pods.get(name))
        and pod["metadata"]["labels"].get("controller-revision-hash") != newest
    ]
    explanation = (
        f"{', '.join(old_pods)} still run with the old template. Complete the upgrade first, or undo it by "
        f"setting {user_option_name('image')} back to the old value."
    )
    earlier_values = find_earlier_values(observed)
    # The other changes of the inventory have to wait.
    unchanged = {"image": observed.image, "replicas": observed.replicas}
    remedies = [Remedy("upgrade" if "image" in earlier_values else "deploy", unchanged)]
    if earlier_values:
        undoing = build_undoing_remedy(earlier_values)
        remedies.append(replace(undoing, variables={"replicas": observed.replicas, **undoing.variables}))
    return Gate("rollout_idle", "no" if old_pods else "yes", "yes", not old_pods, explanation, remedies=tuple(remedies))
