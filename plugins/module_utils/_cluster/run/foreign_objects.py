# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Refuses a plan whose steps need names that others have taken, beside the objects that the plan shows as created."""

from __future__ import annotations

import typing as t

from ..context.context import Context
from ..context.objects import refuse_foreign_name
from ..plan.plan import Plan
from ..plan.step import CertificateStep, ObjectStep, ScheduleStep, Step, VolumeStep
from ..plan.step_kinds import Kind, Trait
from ..spec.backup_schedule import list_required_program_archives
from ..state.observed import ordinals_to_add
from ..state.ownership import is_own, was_written_by_collection
from ..state.volumes import ordinals_of

_USING_VOLUME_PODS = (
    Kind.FREE,
    Kind.RELEASE_VOLUME,
    Kind.CLEAN_DIRECTORY,
    Kind.SNAPSHOT,
    Kind.ROLLBACK,
    Kind.GIVE_UP,
    Kind.DISCARD,
)


def check_names_of_plan(ctx: Context, plan: Plan) -> Plan:
    """Raise Refusal if a step would overwrite a foreign object. Return the plan with warnings of foreign claims."""
    if ctx.observed.namespace is None or not plan.has_writing_steps:
        return plan
    needed = [key for step in plan.steps for key in _list_needed_names(ctx, step)]
    name = ctx.names.journal
    journal = ctx.observed.objects["ConfigMap"].get(name) or ctx.read_object("ConfigMap", name)
    # A cluster must stay manageable if somebody has changed the labels of its journal.
    if journal is not None and not was_written_by_collection(journal):
        needed.append(("ConfigMap", name))
    for kind, name in dict.fromkeys(needed):
        if name not in ctx.observed.objects.get(kind, ()):
            refuse_foreign_name(ctx, kind, name)
    return plan.with_early_warnings(list(_warn_of_foreign_claims(ctx, plan)))


def _list_needed_names(ctx: Context, step: Step) -> t.Iterator[tuple[str, str]]:
    """Yield kind and name of the objects that the step writes, or lets a controller write."""
    names = ctx.names
    if step.kind in (Kind.CERTIFICATES, Kind.ISSUANCE):
        yield "Secret", names.certificates
    if isinstance(step, CertificateStep) and ctx.spec.security == "generated" and not ctx.spec.ca_key:
        yield "Secret", names.ca
    if step.kind is Kind.ACCOUNT:
        yield "Secret", names.app
    if isinstance(step, ObjectStep) and step.desired and step.creates_object("Certificate"):
        yield "Secret", step.desired["spec"]["secretName"]
    if isinstance(step, ScheduleStep):
        for archive in list_required_program_archives(ctx.spec):
            yield from (("ConfigMap", name) for name in names.program_configmap_names(archive))
        if step.starts_backup:
            yield "Job", f"{names.scheduled_backups}-now"
    if step.has(Trait.ADDS_NODE):
        yield "Pod", step.pod
    if step.creates_object("StatefulSet") and not ctx.observed.pods:
        yield from (("Pod", names.pod_name(ordinal)) for ordinal in range(ctx.spec.replicas))
    ordinals = sorted({*range(ctx.observed.replicas), *ordinals_of({**ctx.observed.claims, **ctx.observed.volumes})})
    if step.kind is Kind.PREPULL:
        yield from (("Pod", names.image_puller_pod_name(ordinal)) for ordinal in ordinals)
    if isinstance(step, VolumeStep) and step.created_by_pod:
        yield "Pod", names.volume_preparer_pod_name(step.ordinal)
    if step.kind in _USING_VOLUME_PODS or step.policy == "wipe" or (step.policy == "archive" and step.local):
        yield from (
            ("Pod", names.volume_preparer_pod_name(ordinal)) for ordinal in ([step.ordinal] if step.pod else ordinals)
        )


def _warn_of_foreign_claims(ctx: Context, plan: Plan) -> t.Iterator[str]:
    """Warn of claims that new pods will use. It is no refusal, because that is how users give a pod a certain volume."""
    if not any(step.has(Trait.ADDS_NODE) or step.creates_object("StatefulSet") for step in plan.steps):
        return
    for name in map(ctx.names.claim_name, ordinals_to_add(ctx.spec, ctx.observed)):
        live = ctx.observed.claims.get(name) or ctx.read_object("PersistentVolumeClaim", name)
        if live is not None and not is_own(ctx.names, live):
            yield f"PersistentVolumeClaim {name} was not made by {ctx.spec.name}. A new pod will use it, and it then belongs to the cluster."
