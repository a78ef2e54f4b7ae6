# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates the namespace, Services, disruption budget, account and StatefulSet, and repairs what somebody changed."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason
from ..._common.times import format_utc
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._kube.errors import suppress_http_status
from ..context.context import Context
from ..context.deletion import delete_object
from ..context.objects import build_statefulset
from ..context.waiting import wait_until_done
from ..plan import rollout
from ..plan.step import ObjectStep, Step
from ..plan.step_kinds import Kind
from ..spec import diff, manifests
from ..spec.names import CLOSED, PAUSED, Manifest
from ..spec.operation_names import OperationName
from ..state import pods
from ..state.verdict import DONE, Verdict
from .health import wait_until_containers_run
from .part import Part
from .volumes.binding import create_and_bind_claims
from .volumes.last_release import refuse_older_build


def create_object(ctx: Context, step: Step) -> None:
    """Create the missing object that the step names. For a StatefulSet, also wait until its pods run."""
    if step.creates_object("Namespace"):
        # Use create, not apply: apply would need the right to patch every namespace.
        with suppress_http_status(409):  # it exists by now
            ctx.client.create(manifests.build_namespace(ctx.spec))
    elif step.creates_object("StatefulSet"):
        refuse_older_build(ctx, step)
        _create_statefulset_and_wait_for_pods(ctx, step)
    elif isinstance(step, ObjectStep) and step.desired:
        ctx.client.apply(_close_while_read_only(ctx, dict(step.desired)))


def _close_while_read_only(ctx: Context, obj: Manifest) -> Manifest:
    """Return a new Service for clients as closed as the others, if an upgrade or a rollback keeps clients out."""
    is_for_clients = obj["kind"] == "Service" and obj["metadata"]["name"] in ctx.names.client_services
    if is_for_clients and ctx.observed.snapshot and ctx.observed.snapshot.sealed:
        obj = diff.merge_overrides(obj, {"spec": {"selector": {CLOSED: "true"}}})
    return obj


def _create_statefulset_and_wait_for_pods(ctx: Context, step: Step) -> None:
    """Create the StatefulSet, and wait until its pods run.

    If the cluster is not initialised yet, also update an existing one, and replace outdated pods.
    """
    desired, is_missing = build_statefulset(ctx, ctx.spec), ctx.observed.statefulset is None
    if is_missing and ctx.observed.pods:
        # The pods have lost their StatefulSet. Let them run on; differences are rolled out later, with gates.
        desired["spec"]["updateStrategy"]["rollingUpdate"]["partition"] = ctx.spec.replicas
    if existing := ctx.observed.statefulset:  # its claim templates are immutable
        desired["spec"]["volumeClaimTemplates"] = existing["spec"].get("volumeClaimTemplates") or []
    # Before the cluster is initialised, pods can be replaced at once.
    outdated_pods = [] if ctx.observed.initialized else rollout.list_outdated_pods(ctx.spec, ctx.observed)
    has_old_image = not ctx.observed.initialized and ctx.observed.image != ctx.spec.image
    if is_missing:
        create_and_bind_claims(ctx, desired, range(ctx.spec.replicas))
    if is_missing or outdated_pods or has_old_image:
        record_image_if_webhook_rewrote_it(ctx, ctx.client.apply(desired))
    if outdated_pods:
        _delete_outdated_pods(ctx, outdated_pods, step.id)
    names = [ctx.names.pod_name(ordinal) for ordinal in range(ctx.spec.replicas)]
    wait_until_containers_run(ctx, names, step.id)
    ctx.report_progress(f"{pluralize(len(names), 'pod')} running")
    # Only the StatefulSet needs a new look: no other new object matters to later steps.
    ctx.refresh_observed_state()


def record_image_if_webhook_rewrote_it(ctx: Context, created_statefulset: Object) -> None:
    """If an admission webhook has rewritten the image in the StatefulSet, save the new name in the journal.

    Later runs then do not treat it as a difference.
    """
    stored_image = pods.find_database_container(created_statefulset["spec"]["template"])["image"]
    journal = ctx.observed.journal.record_image_rewritten_by_policy(str(ctx.spec.image), stored_image)
    if journal != ctx.observed.journal:
        ctx.write_journal(journal)


def _delete_outdated_pods(ctx: Context, names: t.Sequence[str], step_id: str) -> None:
    """Delete pods that have an old template, in a cluster that was never initialised, and wait until they are gone."""
    old_uids = {ctx.observed.pods[name]["metadata"].get("uid") for name in names if name in ctx.observed.pods}
    for name in names:
        with suppress_http_status(409):  # the controller has replaced it already
            delete_object(ctx, ctx.observed.pods.get(name), grace=1)

    def check_old_pods_gone() -> Verdict:
        remaining = [name for name, pod in ctx.refresh_pods().items() if pod["metadata"].get("uid") in old_uids]
        return Verdict.not_yet(f"pod {remaining[0]} is being deleted") if remaining else DONE

    wait_until_done(ctx, check_old_pods_gone, step_id, poll_seconds=0.5)
    for pod in ctx.observed.pods.values():
        # The scheduler refused this pod because an old one was still there, and would not try again for minutes.
        if (cause := pods.find_start_failure(pod)) is not None and cause.never == Reason.UNSCHEDULABLE:
            delete_object(ctx, pod, grace=1)


def repair_object(ctx: Context, step: ObjectStep) -> None:
    """Apply the step's patch to the object that the step names."""
    kind, name = step.subject.split("/")
    ctx.client.patch(kind, name, ctx.names.namespace, step.patch)


def delete_planned_object(ctx: Context, step: ObjectStep) -> None:
    live = ctx.read_object(*step.subject.split("/"))
    if live is not None and step.uid in (None, live["metadata"]["uid"]):
        delete_object(ctx, live, is_adopted=step.operation == OperationName.ADOPT and step.uid is not None)


def set_or_remove_pause_annotation(ctx: Context, step: Step) -> None:
    """Mark the cluster as paused, or remove that mark."""
    mark = f"{format_utc()} by {ctx.call.who}" if step.kind is Kind.PAUSE else None
    set_annotations(ctx, ctx.observed.statefulset_or_raise, {PAUSED: mark})
    ctx.report_progress("paused: later runs change nothing" if mark else "no longer paused")


def set_annotations(ctx: Context, obj: Object, annotations: t.Mapping[str, str | None]) -> Object:
    """Set annotations of an object, and remove those with the value None. Return the object's new state."""
    meta = obj["metadata"]
    patch = {"metadata": {"annotations": annotations}}
    return ctx.client.patch(obj["kind"], meta["name"], meta.get("namespace"), patch)


def wait_until_deleted(ctx: Context, kind: str, names: t.Iterable[str], step_id: str) -> None:
    def check_objects_gone() -> Verdict:
        remaining = [name for name in names if ctx.read_object(kind, name) is not None]
        return Verdict.not_yet(f"{kind} {remaining[0]} is still being deleted") if remaining else DONE

    wait_until_done(ctx, check_objects_gone, step_id, poll_seconds=0.5)


PARTS = {
    Kind.CREATE: [Part(create_object)],
    Kind.REPAIR: [Part(repair_object)],
    Kind.DELETE: [Part(delete_planned_object)],
    Kind.PAUSE: [Part(set_or_remove_pause_annotation)],
    Kind.RESUME: [Part(set_or_remove_pause_annotation)],
}
