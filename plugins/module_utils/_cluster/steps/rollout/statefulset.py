# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Writes the StatefulSet's template without restarting pods, and tells which pods were made from it."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.types import Object
from ...context.context import Context
from ...context.deletion import delete_object
from ...context.objects import build_statefulset
from ...context.waiting import wait_until_done
from ...plan.step import RestartStep
from ...spec import manifests
from ...spec.names import OPTIONS, annotations_of
from ...spec.options import BY_NAME
from ...spec.spec import Spec
from ...state import managed_fields, revisions, verdict
from ...state.pods import find_database_container, is_being_deleted
from .. import objects

REVISION_LABEL = "controller-revision-hash"


def patch_statefulset(ctx: Context, body: t.Any, **patch_options: t.Any) -> Object:
    return ctx.client.patch("StatefulSet", ctx.names.name, ctx.names.namespace, body, **patch_options)


def build_updated_statefulset(ctx: Context, spec: Spec | None = None) -> dict[str, t.Any]:
    """Return the manifest of the StatefulSet with a new template, which restarts no pod yet.

    It has the current number of replicas, and a partition above all pods.
    """
    desired = build_statefulset(ctx, spec or ctx.spec)
    desired["spec"]["replicas"] = ctx.observed.replicas
    desired["spec"]["updateStrategy"]["rollingUpdate"]["partition"] = ctx.observed.replicas
    # Claim templates are immutable, so keep the current ones.
    claim_templates = ctx.observed.statefulset_or_raise["spec"].get("volumeClaimTemplates")
    desired["spec"]["volumeClaimTemplates"] = claim_templates or []
    return desired


def apply_template(ctx: Context, desired: Object) -> Object:
    """Apply the StatefulSet with another pod template, and return it as it is stored.

    Server-side apply only removes fields that nobody else owns. So if another program has imported the StatefulSet,
    first take back the fields that come from the options in force.
    """
    live = ctx.observed.statefulset_or_raise
    if managed_fields.find_importer(live["metadata"].get("managedFields") or ()):
        options = [name for name, option in BY_NAME.items() if option.scope not in ("run", "identity")]
        earlier = ctx.spec.with_options_in_force(options, ctx.observed.options_in_force or {})
        template = build_statefulset(ctx, earlier)["spec"]["template"]
        live = ctx.client.get("StatefulSet", ctx.names.name, ctx.names.namespace) or live
        if entries := managed_fields.reclaim_template_fields(live, template):
            condition = {key: value for key, value in desired["metadata"].items() if key == "resourceVersion"}
            patched = patch_statefulset(ctx, {"metadata": {**condition, "managedFields": entries}})["metadata"]
            desired = {**desired, "metadata": desired["metadata"] | {key: patched[key] for key in condition}}
    return ctx.client.apply(dict(desired))


def needs_new_template(ctx: Context, step: RestartStep) -> bool:
    """Return whether the step still has to write its image and options into the StatefulSet's template."""
    noted_options = annotations_of(ctx.observed.statefulset_or_raise).get(OPTIONS)
    has_new_options = bool(step.options) and noted_options != manifests.format_options_annotation(ctx.spec)
    return has_new_options or ctx.observed.image != ctx.spec.image


def write_template_without_restart(ctx: Context, step: RestartStep) -> None:
    """Write the new template and a partition that restarts no pod, then wait until the controller has processed it.

    Both are one request, because the controller could restart all pods between two.
    """
    live = ctx.observed.statefulset_or_raise
    meta, template = live["metadata"], live["spec"]["template"]
    if step.options:
        desired = build_updated_statefulset(ctx)
        # Refuses the write if somebody has changed the set.
        desired["metadata"]["resourceVersion"] = meta["resourceVersion"]
        written_set: Object = apply_template(ctx, desired)
    else:
        index = template["spec"]["containers"].index(find_database_container(template))
        change = [
            # Do not test the resourceVersion: it changes with every update of the status, and so all the time during a
            # rollout.
            {"op": "test", "path": "/metadata/uid", "value": meta["uid"]},
            {"op": "test", "path": "/metadata/generation", "value": meta["generation"]},
            {"op": "add", "path": "/spec/updateStrategy", "value": build_rolling_strategy(ctx.observed.replicas)},
            {"op": "replace", "path": f"/spec/template/spec/containers/{index}/image", "value": ctx.spec.image},
        ]
        written_set = patch_statefulset(ctx, change, type="json")
    objects.record_image_if_webhook_rewrote_it(ctx, written_set)
    wait_until_template_processed(ctx, step.id)


def wait_until_template_processed(ctx: Context, step_id: str) -> None:
    """Wait until the StatefulSet controller has processed the newest template, so that its revision is known."""

    def check_template_processed() -> verdict.Verdict:
        ctx.refresh_observed_state()
        if revisions.is_processed_by_controller(ctx.observed.statefulset_or_raise):
            return verdict.DONE
        return verdict.Verdict.not_yet("the StatefulSet controller has not seen the new template yet")

    wait_until_done(ctx, check_template_processed, step_id, poll_seconds=0.5)


def build_rolling_strategy(partition: int) -> dict[str, t.Any]:
    """Return the StatefulSet's update strategy that only replaces pods from this ordinal up."""
    return {"type": "RollingUpdate", "rollingUpdate": {"partition": partition}}


def set_rolling_update_partition(ctx: Context, ordinal: int) -> None:
    """Set the update strategy RollingUpdate, with which the controller replaces old pods from this ordinal up."""
    if revisions.rolling_update_partition(ctx.observed.statefulset_or_raise) != ordinal or has_on_delete_strategy(ctx):
        patch_statefulset(ctx, {"spec": {"updateStrategy": build_rolling_strategy(ordinal)}})


def has_on_delete_strategy(ctx: Context) -> bool:
    """Return whether the StatefulSet has the update strategy OnDelete: its controller replaces only deleted pods."""
    return bool(ctx.observed.statefulset_or_raise["spec"].get("updateStrategy", {}).get("type") == "OnDelete")


def set_on_delete_strategy(ctx: Context) -> None:
    """Set the update strategy OnDelete, so that every deleted pod comes back with the newest template.

    A partition could update only the highest ordinals, and Kubernetes would replace those pods one after the other.
    """
    if not has_on_delete_strategy(ctx):
        patch_statefulset(ctx, {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}})


def restore_rolling_strategy(ctx: Context) -> None:
    """Switch the update strategy from OnDelete back to RollingUpdate, once all old pods have the lowest ordinals.

    With OnDelete, every old pod that somebody deletes comes back with the new template.
    """
    is_new = [is_pod_up_to_date(ctx, pod) or pod not in ctx.observed.pods for pod in ctx.observed.expected_pods()]
    partition = is_new.count(False)
    if has_on_delete_strategy(ctx) and all(is_new[partition:]):
        set_rolling_update_partition(ctx, partition)


def delete_statefulset_but_keep_pods(
    ctx: Context, existing_set: Object, step_id: str, *, is_adopted: bool = False
) -> None:
    """Delete the StatefulSet but not its pods. They keep running until it is created again."""
    delete_object(ctx, existing_set, propagation="Orphan", is_adopted=is_adopted)
    objects.wait_until_deleted(ctx, "StatefulSet", [ctx.names.name], step_id)


def complete_statefulset_recreation(ctx: Context) -> None:
    """Record in the journal that the StatefulSet has been recreated.

    If all pods match its template, the partition is removed. Otherwise it stays, and the differences are rolled out
    later, with gates.
    """
    newest = ctx.observed.statefulset_or_raise["status"].get("updateRevision")
    if all(revision_of(ctx.observed.pods.get(pod)) in (newest, None) for pod in ctx.observed.expected_pods()):
        set_rolling_update_partition(ctx, 0)
    ctx.write_journal(replace(ctx.observed.journal, recreate={}))


def delete_pod(ctx: Context, pod: Object, grace: int | None = None) -> None:
    """Delete a pod of the cluster unless it is being deleted already. The StatefulSet controller then creates it again."""
    if not is_being_deleted(pod):
        delete_object(ctx, pod, grace=grace)


def revision_of(pod: Object | None) -> str | None:
    """Return the revision of the template from which the pod was made; None without a pod."""
    return pod["metadata"]["labels"].get(REVISION_LABEL) if pod else None


def is_pod_up_to_date(ctx: Context, pod: str) -> bool:
    """Return whether the pod was made from the newest template, and still has its image."""
    live, live_pod = ctx.observed.statefulset, ctx.observed.pods.get(pod)
    if not live or not live_pod or revision_of(live_pod) != live["status"].get("updateRevision"):
        return False
    return revisions.requested_image_of(ctx.observed, live_pod) == ctx.observed.image
