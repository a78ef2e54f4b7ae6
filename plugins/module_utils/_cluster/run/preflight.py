# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The checks between a plan and its first step. They may read, but do not change the cluster."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace
from functools import partial

from ..._common.errors import InputError, Reason, Refusal
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..context.context import Context
from ..context.gate_checks import refuse_failed_gates
from ..context.objects import refuse_foreign_object
from ..gates import remove as removal
from ..gates.gate import mark_waived_gates
from ..plan import kept_options, login_secrets, new_cluster
from ..plan import objects as objects_of
from ..plan.deletions import list_deletions
from ..plan.plan import Plan, refuse_steps_during_pause
from ..plan.step import ObjectStep, VolumeStep
from ..plan.step_kinds import Kind, Trait
from ..plan.volumes import migration, released, suitability
from ..spec.operation_names import OperationName
from ..state.copied_namespace import warn_of_copied_claims
from ..state.login_secrets import LoginSecrets
from ..state.look import list_objects_if_allowed
from ..state.no_cluster import warn_of_same_name_in_other_namespace
from ..state.ownership import is_own
from ..state.store_identity import identity_from_annotations
from ..steps import sql_objects
from . import missing_rights, storage_class
from .growth import read_database_stores
from .login_secrets import refuse_unwritable_login_secrets
from .reading import has_pods_with_unknown_options, is_namespace_usable, is_new_cluster

# A check raises TaskError to refuse the plan. It may return the plan with warnings, notices or gates added.
Check = t.Callable[[Context, Plan], Plan | None]  # pylint: disable=unsupported-binary-operation


def refuse_during_pause(ctx: Context, plan: Plan) -> None:
    refuse_steps_during_pause(ctx.observed, plan.steps)


def refuse_missing_rights(ctx: Context, plan: Plan) -> None:
    if plan.steps:
        missing_rights.refuse_missing_rights(ctx.client, plan, ctx.spec.namespace)


def refuse_impossible_rescues(ctx: Context, plan: Plan) -> None:
    for step in plan.steps:
        if step.kind is Kind.RESCUE:
            from ..steps.volumes.rescue import refuse_impossible_rescue

            refuse_impossible_rescue(ctx, step)


def check_first_gates(ctx: Context, plan: Plan) -> Plan:
    """Evaluate the gates of the first step that has gates, and return the plan with the results.

    Raise a Refusal if a gate fails, unless waiting or an earlier step of the plan may let it pass.
    """
    if not plan.steps:
        return plan
    from ..steps.actions import evaluate_step_gates

    for step in plan.steps:
        if not step.has(Trait.HARMLESS) and (gates := evaluate_step_gates(ctx, step)):
            break
    else:
        return plan
    judged = mark_waived_gates(gates, ctx.spec.waive)
    earlier_steps = plan.steps[: plan.steps.index(step)]
    if any(item.has(Trait.UNBLOCKS_RANGES) for item in earlier_steps):
        judged = [replace(gate, hopeless=False) for gate in judged if gate.name != "ranges_can_move"]
    # A StatefulSet that an interrupted run has deleted must come back first, because every remedy needs it.
    if all(item.has(Trait.HARMLESS) for item in earlier_steps) and not ctx.observed.journal.recreate:
        refuse_failed_gates(ctx, [gate for gate in judged if not gate.may_pass_later], step)
    return replace(plan, gates=tuple(judged))


def check_replicas_before_moves(ctx: Context, plan: Plan) -> Plan:
    """Check the replicas if the plan moves data, and return it with that gate. Raise Refusal if the gate fails."""
    if not any(step.has(Trait.MOVES_DATA) for step in plan.steps):
        return plan
    from ..steps import moves

    step = next((step for step in plan.steps if moves.needs_check_before(ctx, step)), None)
    if step is None:
        return plan
    gates = mark_waived_gates(moves.evaluate_replica_gates(ctx, step), ctx.spec.waive)
    refuse_failed_gates(ctx, gates, step)
    return replace(plan, gates=(*plan.gates, *gates))


PAUSE_AND_GATES = (refuse_during_pause, check_first_gates)
USUAL_CHECKS = (*PAUSE_AND_GATES, refuse_missing_rights, check_replicas_before_moves)


@dataclass(frozen=True)
class Draft:
    """A plan that is not checked yet, and its checks in their order."""

    plan: Plan
    preflight: tuple[Check, ...] = USUAL_CHECKS  # for the first plan of a run
    recheck: tuple[Check, ...] = PAUSE_AND_GATES  # for all later ones

    def with_preflight(self, *checks: Check) -> Draft:
        return replace(self, preflight=(*self.preflight, *checks))

    def run_preflight(self, ctx: Context) -> Plan:
        return self._run(ctx, self.preflight)

    def run_recheck(self, ctx: Context) -> Plan:
        return self._run(ctx, self.recheck)

    def _run(self, ctx: Context, checks: t.Iterable[Check]) -> Plan:
        plan = self.plan
        for check in checks:
            plan = check(ctx, plan) or plan
        return plan


def add_deletions_to_plan(ctx: Context, plan: Plan) -> Plan:
    named = dict.fromkeys(name for step in plan.steps for name in list_deletions(ctx.spec, ctx.observed, step))
    return replace(plan, deletes=tuple(name for name in named if not _is_missing_or_foreign(ctx, name)))


def _is_missing_or_foreign(ctx: Context, deletion: str) -> bool:
    """Look up the claims and Leases that a step names although they were not observed."""
    kind, _slash, name = deletion.partition("/")
    if kind not in ("PersistentVolumeClaim", "Lease") or name in ctx.observed.claims:
        return False
    live = None if ctx.observed.namespace is None else ctx.read_object(kind, name)
    return live is None or not is_own(ctx.names, live)


# ---- deployment


def warn_of_new_cluster(ctx: Context, plan: Plan, kube_nodes: t.Sequence[Object] | None) -> Plan:
    """Warn of the options that were chosen, and of clusters of the same name in other namespaces."""
    if has_pods_with_unknown_options(ctx.observed):
        return plan.with_warnings(new_cluster.format_lost_options_warning(ctx.spec))
    if not is_new_cluster(ctx.observed):
        return plan
    if ctx.observed.namespace is None:
        plan = plan.with_warnings(*warn_of_same_name_in_other_namespace(ctx.client, ctx.names))
    list_classes = partial(list_objects_if_allowed, ctx.client, "StorageClass")
    return plan.with_warnings(
        *new_cluster.warn_of_small_nodes(ctx.spec, kube_nodes),
        *new_cluster.warn_of_unsafe_storage_class(ctx.spec, list_classes, kube_nodes),
        *new_cluster.warn_of_ignored_storage_class(ctx.spec),
        *new_cluster.warn_of_low_memory_limit(ctx.spec),
    )


def warn_of_storage(ctx: Context, plan: Plan, kube_nodes: t.Sequence[Object] | None) -> Plan:
    if migration.asks_for_other_class(ctx.spec, ctx.observed):
        list_classes = partial(list_objects_if_allowed, ctx.client, "StorageClass")
        plan = plan.with_warnings(*new_cluster.warn_of_unsafe_storage_class(ctx.spec, list_classes, kube_nodes))
    return plan.with_warnings(*suitability.warn_of_size_beyond_system_disks(ctx.spec, plan.steps, kube_nodes or ()))


def check_effects_on_database(ctx: Context, plan: Plan) -> Plan:
    """Warn of what the plan means for stores, SQL objects and earlier data. With `strict`, refuse kept options."""
    if ctx.spec.storage == "local" and any(step.has(Trait.ENLARGES_CLAIMS) for step in plan.steps):
        stores = read_database_stores(ctx)
        plan = plan.with_warnings(*suitability.warn_of_size_beyond_stores(ctx.spec, ctx.observed, stores))
    if ctx.spec.strict:
        kept_options.refuse_options_kept_from_earlier_runs(plan.kept)
    plan = plan.with_warnings(*sql_objects.warn_of_missing_objects(ctx))
    if not plan.steps:
        return plan
    from ..steps.rollout import upgrade_warnings

    if any(step.operation == OperationName.UPGRADE for step in plan.steps):
        plan = upgrade_warnings.add_upgrade_warnings(ctx, plan)
    if is_new_cluster(ctx.observed) and any(step.creates_object("StatefulSet") for step in plan.steps):
        plan = _add_notices_of_earlier_data(ctx, plan)
    if any(step.operation in (OperationName.CREATE, OperationName.UPGRADE) for step in plan.steps):
        plan = plan.with_notices(*upgrade_warnings.describe_untested_release(ctx))
    return plan


def _add_notices_of_earlier_data(ctx: Context, plan: Plan) -> Plan:
    """Return the plan with what the user must know about existing data before the first pod starts."""
    observed = ctx.observed
    stores = [*observed.claims.values(), *(observed.volumes.values() if ctx.spec.storage == "local" else ())]
    if any(map(identity_from_annotations, stores)):
        return plan.with_early_warnings(warn_of_copied_claims(observed))
    volumes = None if observed.volumes_denied else list_objects_if_allowed(ctx.client, "PersistentVolume")
    if volumes is None:
        return plan.with_notices("not checked for kept volumes: the account may not list PersistentVolumes")
    return plan.with_early_warnings(released.warn_of_unused_volumes(ctx.spec, observed, volumes))


def refuse_unproven_releases(ctx: Context, plan: Plan) -> None:
    """Raise Refusal if the plan would start a pod with a release that does not suit, even after many other steps."""
    if not plan.steps:
        return
    from ..steps.rollout import release_gates
    from ..steps.volumes import last_release

    if creation := next((step for step in plan.steps if step.creates_object("StatefulSet")), None):
        last_release.refuse_older_tag(ctx, creation)
    if step := next((step for step in plan.steps if step.has(Trait.STARTS_PODS)), None):
        gates = release_gates.check_releases_before_step(ctx, step)
        refuse_failed_gates(ctx, [gate for gate in gates if not gate.may_pass_later], step)


def refuse_unwritable_objects(ctx: Context, plan: Plan, logins: LoginSecrets) -> None:
    """Raise TaskError if a right, a name or storage is not available, or if the API server refuses a dry run."""
    if not plan.steps:
        return
    from . import dry_run

    if ctx.observed.namespace is not None:
        refuse_missing_rights(ctx, plan)
    refuse_foreign_objects(ctx, plan)
    refuse_unwritable_login_secrets(ctx, plan, logins)
    storage_class.refuse_missing_storage_class(ctx, plan)
    _refuse_missing_backup_claim(ctx, plan)
    dry_run.refuse_plan_if_dry_run_fails(ctx, plan)


def refuse_foreign_objects(ctx: Context, plan: Plan) -> None:
    """Raise TaskError if an object that the plan creates exists already and belongs to somebody else."""
    for step in plan.steps:
        desired = step.desired if isinstance(step, ObjectStep) else None
        if isinstance(step, VolumeStep):
            desired = {"kind": "PersistentVolume", "metadata": {"name": ctx.names.volume_name(step.ordinal)}}
        elif step.creates_object("StatefulSet"):
            desired = {"kind": "StatefulSet", "metadata": {"name": ctx.names.name, "namespace": ctx.names.namespace}}
        if desired is not None:
            refuse_foreign_object(ctx.client, ctx.names, desired)


def _refuse_missing_backup_claim(ctx: Context, plan: Plan) -> None:
    """Raise InputError if a new or changed backup schedule needs a claim that does not exist.

    This does not apply to a new cluster, which may be created before its claim.
    """
    name = ctx.spec.backup_claim
    writes_cronjob = any(step.writes_object("CronJob") for step in plan.steps)
    if not name or not writes_cronjob or ctx.observed.statefulset is None:
        return
    claims = list_objects_if_allowed(ctx.client, "PersistentVolumeClaim", ctx.names.namespace)
    existing = {item["metadata"]["name"] for item in claims or ()}
    if claims is None or name in existing:
        return
    other_claims = ", ".join(sorted(existing - ctx.observed.claims.keys()))
    remedy = "Create it first" + (f", or use one of {other_claims}" if other_claims else "")
    raise InputError("backup_claim", f"namespace {ctx.names.namespace} has no PersistentVolumeClaim {name}. {remedy}")


# ---- removal


def check_removal_gates(ctx: Context, plan: Plan) -> Plan:
    """Return the plan with its gates, which are only checked before anything is removed."""
    from ..steps.remove import check_deletion_protection, check_no_backup_runs, refuse_removal_without_helper_image

    spec = ctx.spec
    observed = ctx.observed
    if spec.volumes in ("archive", "wipe") and observed.volumes and not is_namespace_usable(observed.namespace):
        archive_or_wipe = spec.volumes
        raise Refusal(
            f"namespace {spec.namespace} does not exist or is being deleted, but the pods that {archive_or_wipe} the "
            "volumes must run in it",
            Reason.NAMESPACE_MISSING,
            f"Create it, or set {user_option_name('volumes')} to delete, which only deletes the API objects.",
        )
    refuse_removal_without_helper_image(ctx)
    # Pods that have lost their StatefulSet may still serve. But after an interrupted removal, the gates were checked
    # already.
    if observed.statefulset is not None or (observed.pods and observed.journal.operation.name != OperationName.REMOVE):
        gates = (
            removal.check_removal_confirmed(spec.name, spec.confirm),
            check_deletion_protection(ctx),
            check_no_backup_runs(ctx),
        )
        refuse_failed_gates(ctx, gates, plan.steps[0])
        plan = replace(plan, gates=gates)
    return plan


def check_removal_rights(ctx: Context, plan: Plan, logins: LoginSecrets, erased_claims: t.Sequence[str]) -> Plan:
    """Raise Refusal if a right is missing. Warn of Secrets that will stay, and of data that will not."""
    warnings = [*objects_of.warn_of_undeletable_app_secret(ctx.spec, ctx.observed)]
    needs_secret_rights = bool(ctx.observed.objects["Secret"]) or (ctx.observed.secret_denied and not warnings)
    secret_rights = missing_rights.SECRET_REMOVAL_RIGHTS if needs_secret_rights else ()
    missing_rights.refuse_missing_rights(ctx.client, plan, ctx.spec.namespace, secret_rights)
    warnings += login_secrets.warn_of_denied_login_secrets(logins)
    if erased_claims:
        remedy = f"To keep it, use {user_option_name('volumes')}=retain"
        warnings.append(f"the data of {', '.join(erased_claims)} is erased by its storage class. {remedy}")
    return plan.with_warnings(*warnings)
