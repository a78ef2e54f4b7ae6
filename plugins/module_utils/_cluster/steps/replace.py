# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Replaces a lost database node: deletes its claim and volume, so that its pod comes back with an empty store."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from functools import partial

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.times import format_utc
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._kube.errors import fallback_if_forbidden, suppress_http_status
from ..context.context import Context
from ..context.deletion import delete_object
from ..context.replica_check import forget_last_check
from ..context.stalled_drain import renew_leases
from ..context.waiting import wait_until_done
from ..gates import scale
from ..gates.gate import Gate
from ..gates.replace import check_before_replacement, check_before_stopping_damaged_node, check_room_on_same_disk
from ..plan.step import ReplaceStep
from ..plan.step_kinds import Kind
from ..spec.names import RETIRED
from ..spec.volume_manifests import default_volume_directory
from ..state import lost_node, scheduling, store_identity
from ..state.lost_node import Loss
from ..state.records import DirectoryCleanup, ReplacementProgress
from ..state.verdict import DONE, Verdict
from ..state.volumes import is_retired
from . import decommission, health, moves
from .additions import remember_additions
from .part import Part
from .rollout import release_gates
from .volumes import claims
from .volumes.binding import read_claim, read_volume
from .volumes.directories import UNTOUCHED, DataDirectory, run_script_in_directories
from .volumes.identity import record_identities_and_report_join, record_store_identities
from .wait_for_replicas import wait_for_replicas

# What helper pods do with the old directory, by option `volumes`. They work on the Kubernetes node itself, because the
# waiting pod already uses the claim.
_DIRECTORY_ACTIONS = {"archive": "archive", "wipe": "erase"}
# Seconds after the end of its grace period when a pod counts as stuck.
_STUCK_AFTER_SECONDS = 30.0
# Seconds to wait for a silent Kubernetes node, which may come back and end its pod after all.
_SILENT_NODE_PATIENCE = 60.0


def gates_before_lost_volume_deletion(ctx: Context, step: ReplaceStep) -> list[Gate]:
    """Return the gates before the lost volume is deleted. Every node of the pod must be dead, also one that joined since."""
    rows = ctx.observed.all_database_nodes_of(step.lost_node.pod)
    if step.lost_node.kind == Loss.DAMAGED and all(row.id in step.lost_node.before for row in rows):
        return _gates_before_repair(ctx, step)
    return gates_before_replacement(ctx, step, tuple(row.id for row in rows))


def _gates_before_repair(ctx: Context, step: ReplaceStep) -> list[Gate]:
    """Return the gates before a damaged node is stopped and loses its volume; [] once its claim is being deleted."""
    node = ctx.observed.database_node_of(step.pod)
    if lost_node.has_begun_storage_deletion(ctx.observed, step.lost_node):
        return []
    if node is None or not node.is_live:
        return gates_before_replacement(ctx, step)
    health = ctx.read_health()
    gates = check_before_stopping_damaged_node(ctx.observed, health, node.id, step.pod)
    if health and step.local and step.kube_node in ("", step.loss.kube_node):
        gates.append(check_room_on_same_disk(health, node.id, keeps_old_store=ctx.spec.volumes != "wipe"))
    return [*gates, *release_gates.check_new_pod_gets_running_release(ctx, step)]


def _drain_other_damaged_nodes(ctx: Context, step: ReplaceStep) -> None:
    for pod in step.drained_pods:
        renew_leases(ctx)
        ctx.engine.drain(pod, ctx.spec.wait_timeout)
        ctx.report_progress(f"{pod} is damaged too: it sends no copies and serves no clients until it is replaced")


def gates_before_replacement(ctx: Context, step: ReplaceStep, dead_ids: tuple[int, ...] | None = None) -> list[Gate]:
    """Return the gates before the lost node is decommissioned. Fewer gates apply once its claim is being deleted.

    `dead_ids` are the nodes that must be dead; by default those that the pod had before its replacement began.
    """
    lost = step.lost_node
    has_begun = lost_node.has_begun_storage_deletion(ctx.observed, lost)
    is_released = has_begun and lost_node.is_old_storage_deleted(ctx.observed, lost)
    lost = lost if dead_ids is None else replace(lost, before=dead_ids)
    gates = check_before_replacement(ctx.observed, ctx.read_health(), lost, step.loss)
    if is_released:
        return [gate for gate in gates if gate.name == "node_dead"]
    if has_begun:
        return [gate for gate in gates if gate.name != "majority_steady"]
    return [*gates, *release_gates.check_new_pod_gets_running_release(ctx, step)]


def decommission_lost_node(ctx: Context, step: ReplaceStep) -> None:
    """Mark the lost node as decommissioning, so that the database begins to replace its replicas at once.

    Otherwise it would only begin after 30 minutes, when the node counts as dead. Do not wait for the replicas.
    """
    _refuse_old_data_in_new_directory(ctx, step)
    _drain_other_damaged_nodes(ctx, step)
    ctx.engine.decommission(list(step.ids))

    def check_marked_as_decommissioning() -> Verdict:
        ctx.refresh_database_nodes()
        unmarked_ids = [row.id for row in ctx.observed.nodes or () if row.id in step.ids and not row.is_decommissioning]
        return Verdict.not_yet(f"node {unmarked_ids[0]} is not marked as leaving yet") if unmarked_ids else DONE

    wait_until_done(ctx, check_marked_as_decommissioning, step.id, poll_seconds=1.0)
    node_ids = ", ".join(map(str, step.ids))
    ctx.report_progress(f"node {node_ids} ({step.pod}) is leaving")


def delete_lost_volume(ctx: Context, step: ReplaceStep) -> None:
    """Delete the claim, the pod and the volume of the lost node. Option `volumes` says what becomes of the data.

    First the journal records that the gates have held, and the volume is annotated as retired, so that no later run
    gives the old store to the new claim. Kubernetes keeps the claim until the pod is gone, and the volume until the
    claim is gone.
    """
    lost = step.lost_node
    if not lost_node.has_begun_storage_deletion(ctx.observed, lost):
        _refuse_old_data_in_new_directory(ctx, step)
        _drain_other_damaged_nodes(ctx, step)
    claim = {"name": ctx.names.claim_name(step.ordinal), "namespace": ctx.names.namespace, "uid": lost.claim}
    old_claim = {"kind": "PersistentVolumeClaim", "metadata": claim}
    volume = read_volume(ctx, step.ordinal) if step.local else None
    if volume is not None and volume["metadata"].get("uid") != lost.volume:
        volume = None
    _update_replacement_in_journal(ctx, step.pod, detaching=True)
    if volume is not None and not is_retired(volume):
        mark = {"metadata": {"uid": lost.volume, "annotations": {RETIRED: format_utc()}}}
        volume = ctx.client.patch("PersistentVolume", volume["metadata"]["name"], None, mark)
    if not step.local and not lost_node.is_old_storage_deleted(ctx.observed, lost):
        _retain_provisioned_volume_by_policy(ctx, step)
    live_claim = read_claim(ctx, step.ordinal)
    if live_claim is not None and live_claim["metadata"]["uid"] == lost.claim:
        remember_additions(ctx, live_claim)
        _delete_unless_recreated(ctx, live_claim)
    wait_until_done(ctx, lambda: _end_pod_and_check_claim_gone(ctx, step, old_claim), step.id, poll_seconds=1.0)
    ctx.reset_range_health_timers()
    waiting_pod = ctx.observed.pods.get(step.pod)
    # This pod waits for the deleted claim. Delete it, so that its successor is scheduled at once.
    if waiting_pod is not None and not waiting_pod["spec"].get("nodeName"):
        _delete_unless_recreated(ctx, waiting_pod)
    message = f"pod {step.pod} and claim {claim['name']} deleted"
    if volume is not None:
        message += "   " + _archive_or_erase_directory(ctx, step, volume)
        remember_additions(ctx, volume, ctx.names.volume_name(step.ordinal))
        _delete_unless_recreated(ctx, volume)
        wait_until_done(ctx, partial(_check_object_gone, ctx, volume), step.id, poll_seconds=0.5)
    ctx.report_progress(message)


def _refuse_old_data_in_new_directory(ctx: Context, step: ReplaceStep) -> None:
    """Raise a Refusal if the directory for the new volume has data that this run would not remove."""
    # On the old node it is the pod's own data, which is archived or erased.
    if step.kube_node and (step.kube_node != step.loss.kube_node or ctx.spec.volumes not in _DIRECTORY_ACTIONS):
        _has_old_store_or_refuse(ctx, step, _directory_for_new_volume(ctx, step))


def _directory_for_new_volume(ctx: Context, step: ReplaceStep) -> DataDirectory:
    # An archive of old data in it is named after the time when the replacement began.
    since = str(ctx.observed.journal.replacing.get(step.pod, {}).get("since") or "")
    return DataDirectory(
        step.ordinal,
        step.kube_node,
        default_volume_directory(ctx.spec, step.ordinal),
        since,
        ctx.observed.cluster_id or "",
    )


def _retain_provisioned_volume_by_policy(ctx: Context, step: ReplaceStep) -> None:
    """Keep a volume of a storage class from being deleted with its claim, if option `volumes` is `archive` or `retain`.

    Without the right to do so, `archive` fails, and `retain` continues and loses the volume.
    """
    retain = partial(claims.retain_provisioned_volume, ctx, step.ordinal)
    if ctx.spec.volumes == "archive":
        retain()
    elif ctx.spec.volumes == "retain" and (kept := fallback_if_forbidden(retain, "")):
        ctx.report_progress(f"volume {kept} with the old data of {step.pod} is kept")


def _delete_unless_recreated(ctx: Context, obj: Object, grace: int | None = None) -> None:
    """Delete the object. Do nothing if another object has taken its name meanwhile."""
    with suppress_http_status(409):
        delete_object(ctx, obj, grace=grace)


def _check_object_gone(ctx: Context, obj: Object) -> Verdict:
    """Return the verdict on whether the object is gone. A new object with the same name does not count."""
    kind = obj["kind"]
    meta = obj["metadata"]
    live = ctx.client.get(kind, meta["name"], meta.get("namespace"))
    if live is None or live["metadata"].get("uid") != meta["uid"]:
        return DONE
    why = f"{kind} {meta['name']} is still being deleted"
    finalizers = live["metadata"].get("finalizers")
    return Verdict.not_yet(f"{why} (finalizers {', '.join(finalizers)})" if finalizers else why)


def _end_pod_and_check_claim_gone(ctx: Context, step: ReplaceStep, claim: Object) -> Verdict:
    """Return the verdict on whether the claim is gone. Delete its pod if that still uses it."""
    gone = _check_object_gone(ctx, claim) if step.lost_node.claim else DONE
    pod = ctx.refresh_pods().get(step.pod)
    return gone if gone.done or pod is None else _delete_pod_and_explain_wait(ctx, step, pod, gone)


def _delete_pod_and_explain_wait(ctx: Context, step: ReplaceStep, pod: Object, claim_verdict: Verdict) -> Verdict:
    """Delete the pod, by force if no kubelet will end it. Return a verdict that says what the run is waiting for."""
    loss = step.loss
    meta = pod["metadata"]
    node_name = pod["spec"].get("nodeName")
    name = meta["name"]
    is_stopping = meta.get("deletionTimestamp")
    can_read_node = node_name and loss.kind != Loss.UNKNOWN
    node = ctx.client.get("Node", node_name) if can_read_node else None
    stopping_seconds = ctx.handover.timers.ending.count_seconds_true(meta["uid"]) if is_stopping else 0.0
    is_stuck = stopping_seconds > float(meta.get("deletionGracePeriodSeconds") or 0) + _STUCK_AFTER_SECONDS
    has_no_kubelet = (can_read_node and node is None) or (loss.needs_forced_deletion and node_name == loss.kube_node)
    by_force = node_name and (has_no_kubelet or (loss.is_confirmed_lost and is_stuck))
    if by_force or not is_stopping:
        _delete_unless_recreated(ctx, pod, 0 if by_force else None)
        if by_force:
            ctx.report_progress(f"pod {name} on {node_name} is deleted by force")
        return Verdict.not_yet(f"pod {name} is being deleted", pod=name)
    if node is not None and not scheduling.is_kube_node_ready(node):
        cause = "its Kubernetes node does not answer"
        patience = _SILENT_NODE_PATIENCE
    elif is_stuck:
        cause = "its kubelet does not end it, perhaps because a disk hangs"
        patience = 0.0
    else:
        return Verdict.not_yet(f"{claim_verdict.why}; pod {name} is stopping", pod=name)
    remedy = f"If {node_name} will never run it again, set {user_option_name('lost')}=true"
    why = f"pod {name} on {node_name} cannot be deleted: {cause}. {remedy}"
    return Verdict.stuck(why, reason=Reason.POD_STAYS, patience=patience, pod=name)


def _archive_or_erase_directory(ctx: Context, step: ReplaceStep, volume: Object) -> str:
    """Archive or erase the old directory, as option `volumes` says. Return what was done, as text.

    Leave it as it is with other values of the option, or if no pod can run on its Kubernetes node any more.
    """
    directory = DataDirectory.from_volume(step.ordinal, volume)
    policy = ctx.spec.volumes
    place = f"{directory.path} on {directory.node}"
    if policy not in _DIRECTORY_ACTIONS:
        return f"{place} is left as it is"
    if not step.loss.is_kube_node_ready or directory.node != step.loss.kube_node:
        return f"{place} is left as it is: that node does not answer"
    run_script_in_directories(ctx, [directory], _DIRECTORY_ACTIONS[policy], step.id)
    return f"{place}: {policy}"


def archive_or_erase_old_store(ctx: Context, step: ReplaceStep) -> None:
    """Archive or erase an old store in the directory for the new volume, but never data of another cluster.

    The decision is saved in the journal first, because erasing may outlast this call and removes the identity file.
    """
    directory = _directory_for_new_volume(ctx, step)
    entry = DirectoryCleanup(node=directory.node, path=directory.path, done=False)
    has_begun = ctx.observed.journal.replacing.get(step.pod, {}).get("clearing") == entry
    if has_begun or _has_old_store_or_refuse(ctx, step, directory):
        _update_replacement_in_journal(ctx, step.pod, clearing=entry)
        run_script_in_directories(ctx, [directory], _DIRECTORY_ACTIONS[ctx.spec.volumes], step.id)
    _update_replacement_in_journal(ctx, step.pod, clearing={**entry, "done": True})


def _update_replacement_in_journal(ctx: Context, pod: str, **fields: t.Unpack[ReplacementProgress]) -> None:
    journal = ctx.observed.journal
    entry = journal.replacing.get(pod, {}) | fields
    ctx.write_journal(replace(journal, replacing={**journal.replacing, pod: entry}))


def _has_old_store_or_refuse(ctx: Context, step: ReplaceStep, directory: DataDirectory) -> bool:
    """Return whether the directory holds an old store that this run may archive or erase; False if it is empty.

    Raise Refusal if it holds data that must stay: option `volumes` is neither `archive` nor `wipe`, the data
    belongs to another cluster, or it would be erased although its owner is unknown.
    """
    content = run_script_in_directories(ctx, [directory], "look", step.id)[directory]
    if content in (store_identity.MISSING, store_identity.EMPTY):
        return False
    identity = store_identity.parse_identity(content)
    place = f"directory {directory.path} on {directory.node}"
    if ctx.spec.volumes not in _DIRECTORY_ACTIONS:
        cause = f"{place} is not empty: it has {identity or 'old data'}"
        remedy = f"Mount the new disk, if there is one, or choose another {user_option_name('kubernetes_node')}."
        raise Refusal(cause, Reason.VOLUME_NOT_EMPTY, remedy, node=step.pod)
    if identity is not None and identity.cluster_id != ctx.observed.cluster_id:
        cause = f"{place} has data of another cluster: {identity}"
        remedy = f"Move the directory away, or choose another {user_option_name('kubernetes_node')}."
        raise Refusal(cause, Reason.STORE_FOREIGN, remedy, untouched=UNTOUCHED, node=step.pod)
    if identity is None and ctx.spec.volumes == "wipe":
        cause = f"{place} is not empty, and it is not known whose data it has"
        remedy = (
            f"Set {user_option_name('volumes')} to archive, which keeps the data under another name. Or move the "
            f"directory away, or choose another {user_option_name('kubernetes_node')}."
        )
        raise Refusal(cause, Reason.STORE_FOREIGN, remedy, untouched=UNTOUCHED, node=step.pod)
    return True


def wait_until_joined(ctx: Context, step: ReplaceStep) -> None:
    """Wait until the pod is live as a new node, with an empty store."""
    lost = step.lost_node
    others = [pod for pod in ctx.observed.expected_pods() if pod != step.pod]

    def check_joined() -> Verdict:
        serving = health.check_pods_serve(ctx, ignored=others)
        # The scheduler tries again within ten seconds after the volume was created.
        if serving.never == Reason.UNSCHEDULABLE:
            return replace(serving, patience=30.0)
        node = ctx.observed.database_node_of(step.pod) if serving.done else None
        # `lost.before` may lack some old ids, because the database can forget the address of a node that is down.
        if node is not None and (node.id in lost.before or node.is_decommissioning):
            left = "is leaving" if node.id in lost.before else "was decommissioned, so it never accepts replicas"
            cause = f"pod {step.pod} came back with the data of node {node.id}, which {left}"
            return Verdict.stuck(cause, reason=Reason.STORE_RETURNED, patience=20.0, pod=step.pod)
        return serving

    try:
        wait_until_done(ctx, check_joined, step.id)
    except TaskError as error:
        if step.local and error.reason != Reason.LOCK_LOST:
            option = user_option_name("kubernetes_node")
            error.add_remedy(f"If the new Kubernetes node or disk is lost, too, choose another node ({option}).")
        raise
    record_identities_and_report_join(
        ctx, step.pod, f" on {ctx.observed.pods.get(step.pod, {}).get('spec', {}).get('nodeName')}"
    )


def _old_node_ids(ctx: Context, step: ReplaceStep) -> list[int]:
    """Return the ids of the lost node that the database still lists."""
    return [row.id for row in ctx.observed.nodes or () if row.id in step.lost_node.ids]


def gates_before_old_nodes_leave(ctx: Context, step: ReplaceStep) -> list[Gate]:
    """Return the gates that must hold before the old nodes are decommissioned; none for those that are leaving already."""
    gates = [
        gate
        for node_id in _old_node_ids(ctx, step)
        for gate in decommission.gates_for_leaving_node(ctx, node_id, step.pod)
    ]
    return list(dict.fromkeys(gates))


def decommission_old_nodes(ctx: Context, step: ReplaceStep) -> None:
    """Decommission all former database nodes of the pod, and wait until they have no replicas left."""
    # Needed if a run was killed right after the pod joined, or if somebody emptied the store by hand.
    record_store_identities(ctx)
    forget_last_check(ctx)
    for node_id in _old_node_ids(ctx, step):
        decommission.decommission_node(ctx, step, node_id)


def gates_after_old_nodes_left(ctx: Context, step: ReplaceStep) -> list[Gate]:
    """Return the gates that check whether the old nodes have no replicas left."""
    return [
        gate for node_id in _old_node_ids(ctx, step) for gate in scale.check_node_is_empty(ctx.read_health(), node_id)
    ]


def wait_until_fully_replicated(ctx: Context, step: ReplaceStep) -> None:
    wait_for_replicas(ctx, step.id, include_down_nodes=False)


PARTS = {
    Kind.DECOMMISSION_LOST: [moves.BEFORE, Part(decommission_lost_node, gates=gates_before_replacement)],
    Kind.RELEASE_VOLUME: [moves.BEFORE, Part(delete_lost_volume, gates=gates_before_lost_volume_deletion)],
    Kind.CLEAN_DIRECTORY: [Part(archive_or_erase_old_store)],
    Kind.JOIN: [Part(wait_until_joined)],
    Kind.DRAINED: [
        Part(decommission_old_nodes, gates=gates_before_old_nodes_leave),
        Part(wait_until_fully_replicated, gates=gates_after_old_nodes_left),
    ],
}
