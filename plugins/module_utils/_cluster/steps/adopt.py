# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Replaces a StatefulSet that somebody else made by one of the collection, while its pods keep running."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..context.context import Context
from ..context.deletion import delete_object
from ..plan.step import AdoptStep, LabelStep
from ..plan.step_kinds import Kind
from ..spec.names import has_cluster_labels
from ..state import revisions
from .part import Part
from .rollout import statefulset


def label_cluster_objects(ctx: Context, step: LabelStep) -> None:
    """Patch the collection's labels onto the objects that are being adopted, in the order that the step gives."""
    for item in step.patches:
        ctx.client.patch(item.kind, item.name, ctx.names.namespace, item.patch)


def adopt_statefulset(ctx: Context, step: AdoptStep) -> None:
    """Replace the existing StatefulSet with one of the collection, without restarting pods.

    First save the new StatefulSet in the journal, so that any later run can complete this. Save the cluster's id, too.
    Otherwise, pods without labels could be mistaken for a cluster that still has to be initialised.
    """
    cluster_id = ctx.engine.read_cluster_id(ctx.names.pod_name(0))
    ctx.write_journal(replace(ctx.observed.journal, cluster_id=cluster_id, recreate=step.statefulset))
    complete_adoption(ctx, step.id)
    ctx.report_progress(f"StatefulSet {ctx.names.name} now belongs to the collection; no pod was restarted")


def complete_adoption(ctx: Context, step_id: str) -> None:
    """Delete the old StatefulSet, relabel its pods, and create the StatefulSet that is saved in the journal.

    Skip what an interrupted run has already done.
    """
    names, desired = ctx.names, dict(ctx.observed.journal.recreate)
    old_revision = revisions.revision_of_adopted_pods(ctx.observed.journal)
    live = ctx.client.get("StatefulSet", names.name, names.namespace)
    if live is not None and not has_cluster_labels(live, names):
        statefulset.delete_statefulset_but_keep_pods(ctx, live, step_id, is_adopted=True)
        live = None
    pods = [names.pod_name(ordinal) for ordinal in range(desired["spec"]["replicas"])]
    # The old StatefulSet must be gone first: its controller would release pods whose labels have changed, and create
    # others.
    _set_pod_labels(ctx, pods, desired["spec"]["template"]["metadata"]["labels"])
    if live is None:
        ctx.client.apply(desired)
    statefulset.wait_until_template_processed(ctx, step_id)
    # The old template only differs in its labels, which the pods have by now. So mark them as made from the new one,
    # and none has to restart.
    newest = ctx.observed.statefulset_or_raise["status"]["updateRevision"]
    unchanged_pods = [name for name in pods if statefulset.revision_of(ctx.observed.pods.get(name)) == old_revision]
    _set_pod_labels(ctx, unchanged_pods, {statefulset.REVISION_LABEL: newest})
    ctx.refresh_observed_state()
    statefulset.complete_statefulset_recreation(ctx)
    _delete_old_revisions(ctx, old_revision)


def _set_pod_labels(ctx: Context, pod_names: t.Iterable[str], labels: t.Mapping[str, str]) -> None:
    """Set these labels on the pods that exist and lack them."""
    for name in pod_names:
        live_pod = ctx.client.get("Pod", name, ctx.names.namespace)
        if live_pod is not None and not labels.items() <= (live_pod["metadata"].get("labels") or {}).items():
            patch = {"metadata": {"uid": live_pod["metadata"]["uid"], "labels": labels}}
            ctx.client.patch("Pod", name, ctx.names.namespace, patch)


def _delete_old_revisions(ctx: Context, old_revision: str) -> None:
    """Delete the revisions of the old StatefulSet. They have no owner any more and would stay for ever."""
    prefix = old_revision.rpartition("-")[0]
    for revision in ctx.client.list("ControllerRevision", ctx.names.namespace)[0]:
        meta = revision["metadata"]
        if meta["name"].rpartition("-")[0] == prefix and not meta.get("ownerReferences"):
            delete_object(ctx, revision, is_adopted=True)


PARTS = {
    Kind.LABEL: [Part(label_cluster_objects)],
    Kind.ADOPT: [Part(adopt_statefulset)],
}
