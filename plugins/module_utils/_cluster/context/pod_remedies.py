# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The remedies of a wait that has failed."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason
from ..._common.log import suppress
from ..._common.remedy import RUN_AGAIN, Remedy
from ..._kube.errors import KubeError
from ..plan.maintenance import CordonedStep
from ..plan.step import MaintenanceStep
from ..spec.names import ordinal_in_name
from ..state import way_back
from ..state.damaged_stores import shows_damaged_store
from ..state.lost_majority import list_remedies_for_lost_majority
from ..state.pods import is_being_deleted
from ..state.releases import is_upgrade_stuck
from ..state.store_identity import identity_from_annotations
from ..state.unfinished_change import POD_OPTIONS, build_undoing_remedy
from ..state.verdict import Cause, Verdict
from .context import Context
from .stuck_pods import read_pod_creation_error

_START_FAILURES = (Reason.CONTAINER_CRASH, Reason.CONTAINER_CONFIG, Reason.IMAGE_PULL, Reason.UNSCHEDULABLE)


def list_remedies_after_timeout(ctx: Context, verdict: Verdict) -> list[Remedy]:
    """Return the remedies for a failed Kubernetes node, because any wait may hang on one. Otherwise, try again."""
    observed = ctx.observed
    ending_pods = [name for name, pod in observed.pods.items() if is_being_deleted(pod)]
    suspects = [pod for pod in (verdict.pod, *observed.unready_pods, *ending_pods) if pod]
    with suppress(KubeError):
        names = set(filter(None, map(observed.kube_node_of, suspects)))
        fresh_nodes = {name: ctx.client.get("Node", name) for name in names}
        observed = replace(observed, kube_nodes={**observed.kube_nodes, **fresh_nodes})
    for pod in suspects:
        if remedies := way_back.list_remedies_for_kube_node(observed, pod):
            return remedies
    refusal = read_pod_creation_error(ctx, verdict.pod)
    # The ranges wait for the replicas of a pod that is down, and the disruption budget for the pod itself.
    down_pods = [pod for pod in observed.unready_pods if not verdict.pod or observed.is_certainly_down(pod)]
    if down_pods and observed.nodes is not None and not refusal:
        return way_back.list_remedies_for_down_pod(observed, down_pods[0])
    retry = Remedy(first=f"Correct the cause: {refusal}.") if refusal else RUN_AGAIN
    return [retry, *way_back.list_remedies_for_failed_change(observed, verdict.pod)]


def list_remedies_for_stuck_pod(ctx: Context, verdict: Verdict, advice: str, log: t.Sequence[str]) -> list[Remedy]:
    """Return the remedies for a pod that cannot start. `advice` says what the user has to correct."""
    observed = ctx.observed
    pod = verdict.pod
    if verdict.never == Reason.MAJORITY_LOST:
        return list_remedies_for_lost_majority(observed)
    if verdict.never not in _START_FAILURES:
        return [Remedy(first=advice)]
    if is_upgrade_stuck(observed):
        return [Remedy("upgrade", {"image": observed.image})]
    if verdict.never == Reason.CONTAINER_CRASH and shows_damaged_store(observed, "\n".join(log)):
        return [way_back.build_replacement_of_store(observed, pod)]
    kube_node_remedies = way_back.list_remedies_for_kube_node(observed, pod)
    if any(isinstance(step, MaintenanceStep) and not isinstance(step, CordonedStep) for step in ctx.current_steps):
        # This run is the end of the maintenance.
        kube_node_remedies = [remedy for remedy in kube_node_remedies if remedy.playbook != "maintain_node"]
    ways_back = [*way_back.list_remedies_for_failed_change(observed, pod), *way_back.list_scale_back(observed, pod)]
    if observed.initialized and ctx.spec.image != observed.image and not ways_back:  # the new image is only being tried
        ways_back = [build_undoing_remedy({"image": observed.image})]
    has_data = bool(identity_from_annotations(observed.claim(ordinal_in_name(pod) or 0)))
    is_replaceable = has_data and len(observed.ready_pods) > 1
    may_have_lost_machine = verdict.never == Reason.UNSCHEDULABLE and Cause.FEW_RESOURCES not in verdict.cause
    if may_have_lost_machine and is_replaceable and not kube_node_remedies and not ways_back:
        ways_back = [Remedy("replace_node", {"node": pod}, is_decision=True)]
    playbook = "" if pod in observed.journal.replacing else _choose_playbook(ctx)
    remedies = [*(kube_node_remedies or [Remedy(playbook, first=advice)]), *ways_back]
    if sum(map(observed.is_certainly_down, observed.expected_pods())) * 2 >= observed.replicas:
        # No pod can be replaced without a majority.
        return [remedy for remedy in remedies if remedy.playbook != "replace_node"] or remedies
    return remedies


def _choose_playbook(ctx: Context) -> str:
    """Return the playbook that applies a corrected option; "" if this run does. Those such as start read none."""
    return "deploy" if ctx.spec.requested.isdisjoint(("image", *POD_OPTIONS)) else ""
