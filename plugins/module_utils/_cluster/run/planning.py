# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans how to create, change or remove a cluster.

1. Read what the plan depends on (`reading.py`). After that, `ctx.observed` stays as it is.
2. Make the plan with a pure function of package `plan`. Only its steps tell whether a snapshot or streams must be read.
3. Name the plan's checks (`preflight.py`), which the run then does.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace
from functools import partial

from ..._backup import packing
from ..._common.wording import pluralize
from ..context.context import Context
from ..plan import login_secrets, new_cluster
from ..plan.cluster import plan_cluster
from ..plan.follow_up import add_follow_up_steps
from ..plan.plan import Plan, add_resume_step
from ..plan.remove import plan_removal, reduce_to_unused_volumes
from ..plan.sleep import plan_change_of_stopped_cluster
from ..plan.step_kinds import Trait
from ..spec.spec import Spec
from ..state.login_secrets import LoginSecrets, read_login_secrets
from ..state.power_failure import warn_of_mounts
from ..state.streams import read_streams_if_possible
from . import preflight, reading
from .login_secrets import mark_undeletable_as_denied
from .preflight import Draft


def plan_deployment(ctx: Context) -> Draft:
    """Plan to create or change the cluster, or to return to its snapshot. Raise TaskError if that is not allowed."""
    reading.refresh_held_cluster_version(ctx)
    if ctx.observed.snapshot:
        from .snapshots import plan_rollback_if_due, refuse_to_leave_upgrade_unfinished

        refuse_to_leave_upgrade_unfinished(ctx)
        if rollback := plan_rollback_if_due(ctx):
            return replace(rollback, plan=plan_follow_up(ctx, add_resume_step(ctx.spec, ctx.observed, rollback.plan)))
    kube_nodes = reading.read_kube_nodes(ctx)
    can_expand = reading.can_expand_volumes(ctx)
    declared = reading.read_declared_objects(ctx)
    health = reading.read_health_for_restart_batches(ctx)
    syncing = reading.read_syncing(ctx)

    plan = plan_cluster(
        ctx.spec,
        ctx.observed,
        ctx.profile,
        kube_nodes=kube_nodes,
        can_expand_volumes=can_expand,
        sql_changes=declared.sql_changes,
        login_steps=declared.login_steps,
        program_version=packing.hash_collection_code() if ctx.spec.backup_schedule else "",
        health=health,
        syncing=syncing,
    )
    plan = replace(plan, decided=new_cluster.list_automatically_chosen_options(ctx.spec))
    plan = plan.with_warnings(*login_secrets.warn_of_denied_login_secrets(declared.logins), *ctx.spec.warnings)
    plan = plan.with_warnings(*warn_of_mounts(ctx.spec.name, syncing.mounts if syncing else {}))
    if plan.steps or ctx.observed.snapshot:
        from .snapshots import add_snapshot_to_plan

        plan = add_snapshot_to_plan(ctx, plan)
    login_secrets.refuse_ca_switch_with_outdated_logins(ctx.observed, declared.logins, plan.steps)
    plan = plan_follow_up(ctx, plan)

    new = partial(preflight.warn_of_new_cluster, kube_nodes=kube_nodes)
    storage = partial(preflight.warn_of_storage, kube_nodes=kube_nodes)
    rescues = preflight.refuse_impossible_rescues
    releases = preflight.refuse_unproven_releases
    writes = partial(preflight.refuse_unwritable_objects, logins=declared.logins)
    gates = preflight.check_first_gates, preflight.check_replicas_before_moves
    return Draft(
        plan,
        preflight=(rescues, new, storage, preflight.check_effects_on_database, releases, writes, *gates),
        recheck=(new, storage, releases, preflight.check_first_gates),
    )


def plan_volumes(ctx: Context) -> Draft:
    """Plan to create the volumes that a deployment would create."""
    kube_nodes = reading.read_kube_nodes(ctx)
    can_expand = reading.can_expand_volumes(ctx)

    plan = plan_cluster(
        ctx.spec,
        ctx.observed,
        ctx.profile,
        kube_nodes=kube_nodes,
        can_expand_volumes=can_expand,
        volumes_only=True,
        program_version=packing.hash_collection_code() if ctx.spec.backup_schedule else "",
    )
    plan = _keep_only_volume_steps(ctx.spec, plan)

    storage = partial(preflight.warn_of_storage, kube_nodes=kube_nodes)
    writes = partial(preflight.refuse_unwritable_objects, logins=LoginSecrets())
    gates = preflight.check_first_gates
    return Draft(plan, preflight=(storage, writes, gates), recheck=(storage, gates))


def _keep_only_volume_steps(spec: Spec, plan: Plan) -> Plan:
    """Return the part of the plan that creates volumes, and the namespace for their claims."""
    steps = tuple(step for step in plan.steps if step.has(Trait.VOLUMES) or step.creates_object("Namespace"))
    count = sum(step.has(Trait.VOLUMES) for step in steps)
    summary = "nothing to do"
    if count:
        summary = f"create {pluralize(count, 'volume')}"
    elif steps:
        summary = "create the namespace"
    kinds = ("PersistentVolume/", "Namespace/")
    changes = {name: change for name, change in plan.changes.items() if name.startswith(kinds)}
    return replace(plan, steps=steps, remaining=(), headline=f"{spec.name}: {summary}", changes=changes)


def plan_while_stopped(ctx: Context) -> Draft:
    """Plan to change the pod template of a stopped cluster. Raise TaskError if it needs no other one."""
    from . import dry_run

    reading.refuse_unassigned_user(ctx)
    plan = plan_change_of_stopped_cluster(ctx.spec, ctx.observed, ctx.profile)
    return Draft(plan).with_preflight(dry_run.refuse_plan_if_dry_run_fails)


def plan_follow_up(ctx: Context, plan: Plan, *, repairs_streams: bool = False) -> Plan:
    """Return the plan with the steps that start streams and restore settings afterwards.

    With `repairs_streams`, streams that have failed start again even if no node changes.
    """
    stops_streams = any(step.has(Trait.STOPS_STREAMS) for step in plan.steps)
    streams = read_streams_if_possible(ctx.engine, ctx.observed) if stops_streams or repairs_streams else []
    if streams and stops_streams:
        streams = [stream for stream in streams if stream.should_run(ctx.observed)]
    elif streams:
        streams = [stream for stream in streams if stream.describe_trouble(ctx.observed)]
    return add_follow_up_steps(plan, ctx.observed, streams)


def plan_cluster_removal(ctx: Context) -> Draft:
    has_lock = reading.is_lock_left_over(ctx)
    erased_claims = []
    if ctx.spec.storage == "dynamic" and ctx.spec.volumes == "delete":
        erased_claims = reading.find_claims_whose_deletion_erases_data(ctx, ctx.observed.claims)
    logins = read_login_secrets(ctx.client, ctx.spec, ctx.observed)
    logins = mark_undeletable_as_denied(ctx, logins, logins.own)

    plan = plan_removal(ctx.spec, ctx.observed, has_lock=has_lock, erased_claims=erased_claims, logins=logins.own)
    return _add_removal_checks(plan, logins, erased_claims)


def plan_volume_removal(ctx: Context) -> Draft:
    """Plan to delete the volumes of a cluster that no longer exists."""
    plan = plan_removal(ctx.spec, reduce_to_unused_volumes(ctx.spec, ctx.observed))
    return _add_removal_checks(plan, LoginSecrets(), ())


def _add_removal_checks(plan: Plan, logins: LoginSecrets, erased_claims: t.Sequence[str]) -> Draft:
    if not plan.steps:
        return Draft(plan)
    rights = partial(preflight.check_removal_rights, logins=logins, erased_claims=erased_claims)
    checks = (preflight.check_removal_gates, rights)
    return Draft(plan, preflight=checks, recheck=(preflight.check_removal_gates,))
