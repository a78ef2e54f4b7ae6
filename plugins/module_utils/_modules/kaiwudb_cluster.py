# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_cluster` creates, changes or removes a cluster."""

from __future__ import annotations

import json
import os
import typing as t
from dataclasses import replace
from datetime import datetime
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.context.objects import build_statefulset
from .._cluster.plan.deferred import (
    ROLE_CALL,
    RoleCall,
    assume_namespace_of_earlier_role,
    defer_image_and_replicas,
    refuse_or_warn_of_undone_changes,
)
from .._cluster.plan.idle_options import warn_of_options_that_start_ignores
from .._cluster.plan.images import keep_spelling_of_image, warn_of_misleading_tag
from .._cluster.plan.plan import Plan
from .._cluster.plan.remove import refuse_unconfirmed_removal
from .._cluster.plan.sleep import limit_spec_to_stopped_cluster, plan_cluster_start, plan_cluster_stop
from .._cluster.run import lost_cluster, planning, preflight, reading
from .._cluster.run.differences import list_planned_changes_and_manual_edits
from .._cluster.run.growth import increase_storage_size_if_nearly_full
from .._cluster.run.preflight import Draft
from .._cluster.run.run import run_task
from .._cluster.run.task import Effect, Result, Task
from .._cluster.spec import cron
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.operation_names import OperationName
from .._cluster.spec.options import BY_NAME, Options, argument_spec
from .._cluster.spec.spec import Spec
from .._cluster.state.observed import Observed
from .._cluster.steps.rollout import rollback
from .._common.call import Handover, ModuleCall
from .._common.wording import user_option_name
from .._kube.client import Client
from .rollback_backup import open_newer_rows
from .schedule_options import prepare_options_for_backup_pods
from .task_module import build_task_module

_SLEEP_OPTIONS = ("name", "namespace", "waive", "max_runtime", "wait_timeout")
STATE = {"type": "str", "default": "present", "choices": ["present", "absent", "stopped", "started"]}


class ClusterTask(Task):
    """Makes the cluster match the options. Only this task continues a rollback."""

    required_options = None

    def __init__(
        self, requested: Options, *, backup_options: Options | None = None, role_call: RoleCall | None = None
    ) -> None:
        super().__init__(requested)
        self.role_call = role_call
        self.backup_options = backup_options

    def needs_existing_cluster(self) -> bool:
        return OperationName.CREATE not in self.requested.get("operations", BY_NAME["operations"].default)

    def build_context(self, client: Client, spec: Spec, observed: Observed, call: ModuleCall) -> Context:
        if cause := rollback.find_rollback_to_continue(spec, observed, call.run_id):
            spec = rollback.build_spec_for_rollback(spec, observed.journal)
        spec = keep_spelling_of_image(spec, observed)
        if spec.defer:
            spec = defer_image_and_replicas(spec, observed, spec.operations)
        if observed.stopped_since:
            spec = limit_spec_to_stopped_cluster(spec, observed)
        else:
            spec = reading.fill_in_automatic_options(client, spec, observed)
        if call.check:
            spec = assume_namespace_of_earlier_role(spec, observed)
        observed = observed.with_names_of(spec)
        open_rows = partial(open_newer_rows, self.backup_options)
        ctx = Context(client, spec, observed, call, resumed_rollback_id=cause.get("run", ""), open_newer_rows=open_rows)
        if ctx.resumed_rollback_id not in ("", call.run_id):
            failure = f"{cause['step']} failed in the last run ({cause['reason']})"
            ctx.report_progress(f"{failure}. This run continues the rollback to {spec.image}.")
        return ctx

    def read_database(self, ctx: Context) -> Context:
        ctx.refresh_database_state()
        return ctx if ctx.observed.stopped_since else ctx.with_spec(increase_storage_size_if_nearly_full(ctx))

    def plan(self, ctx: Context) -> Draft:
        draft = planning.plan_while_stopped(ctx) if ctx.observed.stopped_since else planning.plan_deployment(ctx)
        return draft.with_preflight(self._warn_of_earlier_backups, partial(check_role_call, self.role_call))

    def _warn_of_earlier_backups(self, ctx: Context, plan: Plan) -> Plan:
        return lost_cluster.add_warning_of_earlier_backups(plan, ctx.observed, self.backup_options, ctx.spec.confirm)

    def describe_plan(self, ctx: Context, plan: Plan) -> Result:
        build = partial(build_statefulset, ctx, ctx.spec)
        return {"differences": list_planned_changes_and_manual_edits(plan, ctx.observed, build)}

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        if result["changed"]:
            result["warnings"] += warn_of_misleading_tag(ctx.observed)
        # The given options may be meant for playbook backup alone.
        if self.backup_options is not None and "backup_schedule" not in self.requested and ctx.spec.backup_schedule:
            result["warnings"].append(
                f"{ctx.spec.name}: scheduled backups keep their earlier location, key and other options, because "
                f"{user_option_name('backup_schedule')} is left out. To apply them, set it to {ctx.spec.backup_schedule!r}."
            )
        return result


class RemovalTask(Task):
    """Removes the cluster, and treats its volumes as the option `volumes` says."""

    effect = Effect.REMOVES_CLUSTER

    def __init__(self, requested: Options, *, backup_options: Options | None = None) -> None:
        super().__init__(requested)
        self.backup_options = backup_options or {}

    def options_in_force(self, observed: Observed) -> dict[str, t.Any] | None:
        if observed.statefulset is not None:
            return observed.options_in_force
        return observed.options_of_unfinished_removal or observed.options_in_force or observed.options_from_claims

    def read_database(self, ctx: Context) -> Context:
        """Ask the database only for deletion protection, which must know whether it has tables."""
        return super().read_database(ctx) if ctx.spec.deletion_protection else ctx

    def plan(self, ctx: Context) -> Draft:
        from .._cluster.run.suspect_backups import mark_backups_before_removal

        draft = planning.plan_cluster_removal(ctx)
        marking = partial(mark_backups_before_removal, options=self.backup_options)
        return draft.with_preflight(marking) if draft.plan.steps else draft


class SleepTask(Task):
    """Stops a cluster and keeps its data, or starts it again.

    Args:
        state: `stopped` or `started`.
    """

    def __init__(self, requested: Options, *, state: str) -> None:
        # All other options stay as they are, even if a play gives them.
        super().__init__({name: value for name, value in requested.items() if name in _SLEEP_OPTIONS})
        self.state = state
        self.given = requested

    def read_database(self, ctx: Context) -> Context:
        ctx.refresh_database_state()  # also of a stopped cluster
        return ctx

    def plan(self, ctx: Context) -> Draft:
        from .._cluster.run import dry_run

        reading.refuse_missing_cluster(ctx)
        if self.state == "stopped":
            return Draft(plan_cluster_stop(ctx.spec, ctx.observed))
        plan = plan_cluster_start(ctx.spec, ctx.observed, ctx.profile)
        plan = planning.plan_follow_up(ctx, plan, repairs_streams=True)
        plan = plan.with_warnings(*warn_of_options_that_start_ignores(self.given, ctx.spec, ctx.observed))
        return Draft(plan, preflight=(dry_run.refuse_full_quota, *preflight.USUAL_CHECKS))


def read_role_call() -> RoleCall | None:
    return RoleCall(**json.loads(os.environ[ROLE_CALL])) if ROLE_CALL in os.environ else None


def check_role_call(call: RoleCall | None, ctx: Context, plan: Plan) -> Plan:
    return plan.with_warnings(*refuse_or_warn_of_undone_changes(call, ctx.spec, ctx.observed, plan)) if call else plan


def create_task(module: AnsibleModule) -> Task:
    """Return the task that deploys, removes, stops or starts the cluster, as the option `state` says."""
    given = parse_requested_options(module.params)
    state = module.params["state"]
    if state == "absent":  # it needs only the location of backups, so that no mistake in their other options stops it
        refuse_unconfirmed_removal(given)
        backup_options = given.pop("backup_options", None)
        return RemovalTask(given, backup_options=backup_options)
    requested = prepare_options_for_backup_pods(given)
    schedule = requested.get("backup_schedule")
    if schedule and (warning := cron.explain_assumed_time_zone(schedule, datetime.now().astimezone())):
        module.warn(warning)
    if state in ("stopped", "started"):
        return SleepTask(requested, state=state)
    return ClusterTask(requested, backup_options=given.get("backup_options"), role_call=read_role_call())


def deploy_cluster(client: Client, requested: Options, call: ModuleCall) -> Result:
    """Deploy a cluster as a part of another module's run."""
    return run_task(ClusterTask(requested), client, replace(call, seconds=None, handover=Handover()))


def remove_cluster(client: Client, requested: Options, call: ModuleCall) -> Result:
    """Remove a cluster as a part of another module's run."""
    return run_task(RemovalTask(requested), client, replace(call, seconds=None, handover=Handover()))


MODULE = build_task_module({**argument_spec(), "state": STATE}, create_task)
