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
from .._cluster.plan.deferred import ROLE_CALL, RoleCall, defer_image_and_replicas, refuse_or_warn_of_undone_changes
from .._cluster.plan.images import keep_spelling_of_image
from .._cluster.plan.plan import Plan
from .._cluster.plan.sleep import limit_spec_to_stopped_cluster, plan_cluster_start, plan_cluster_stop
from .._cluster.run import dry_run, lost_cluster, planning
from .._cluster.run.run import run_task
from .._cluster.run.task import Result, Task
from .._cluster.spec import cron
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.options import BY_NAME, Options, argument_spec
from .._cluster.spec.spec import Spec
from .._cluster.state.observed import Observed
from .._cluster.steps.remove import refuse_unconfirmed_removal
from .._common.call import Handover, ModuleCall
from .._common.wording import user_option_name
from .._kube.client import Client
from .rollback_backup import open_newer_rows
from .schedule_options import prepare_options_for_backup_pods
from .task_module import build_task_module

_SLEEP_OPTIONS = ("name", "namespace", "waive", "max_runtime", "wait_timeout")
STATE = {"type": "str", "default": "present", "choices": ["present", "absent", "stopped", "started"]}


class ClusterTask(Task):
    """Makes the cluster, or only its volumes, match the options."""

    required_options = None

    def __init__(
        self,
        requested: Options,
        *,
        volumes_only: bool = False,
        backup_options: Options | None = None,
        role_call: RoleCall | None = None,
    ) -> None:
        super().__init__(requested)
        self.role_call = role_call
        self.backup_options = backup_options
        self.omits_backup_options = backup_options is not None and "backup_schedule" not in requested
        self.volumes_only = volumes_only
        self.may_create = volumes_only or "create" in requested.get("operations", BY_NAME["operations"].default)
        self.writes_journal = self.continues_rollback = self.returns_differences = self.grows_volumes = not volumes_only
        self.accepts_stopped = not volumes_only and not self.is_removal
        if volumes_only:  # only the pods that create the volumes' directories need an image
            self.required_options = ("image",) if requested.get("local_pv_prepare", "pod") == "pod" else ()

    def fill_in_automatic_options(self, client: Client, spec: Spec, observed: Observed) -> Spec:
        if self.is_removal:
            return spec
        spec = keep_spelling_of_image(spec, observed)
        if self.volumes_only or spec.defer:
            spec = defer_image_and_replicas(spec, observed, ("scale_out",) if self.volumes_only else spec.operations)
        if observed.stopped_since:
            return limit_spec_to_stopped_cluster(spec, observed)
        return planning.fill_in_automatic_options(client, spec, observed, volumes_only=self.volumes_only)

    def plan(self, ctx: Context, *, is_first: bool) -> Plan:
        ctx.open_newer_rows = partial(open_newer_rows, self.backup_options)
        if ctx.observed.stopped_since:
            plan = planning.plan_while_stopped(ctx, is_first=is_first)
        else:
            plan = planning.plan_deployment(ctx, is_first=is_first, volumes_only=self.volumes_only)
        if is_first:
            plan = lost_cluster.add_warning_of_earlier_backups(plan, ctx.observed, self.backup_options)
        if self.role_call is None or not is_first:
            return plan
        warnings = refuse_or_warn_of_undone_changes(self.role_call, ctx.spec, ctx.observed, plan)
        return replace(plan, warnings=(*plan.warnings, *warnings))

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        """Warn that a kept schedule does not get the given options, which may be meant for playbook backup alone."""
        if self.omits_backup_options and ctx.spec.backup_schedule:
            result["warnings"].append(
                f"{ctx.spec.name}: scheduled backups keep their earlier location, key and other options, because "
                f"{user_option_name('backup_schedule')} is left out. To apply them, set it to {ctx.spec.backup_schedule!r}."
            )
        return result


class RemovalTask(ClusterTask):
    """Removes the cluster, and treats its volumes as the option `volumes` says."""

    is_removal = True

    def __init__(self, requested: Options, *, volumes_only: bool = False) -> None:
        super().__init__(requested, volumes_only=volumes_only)
        self.writes_journal = self.continues_rollback = self.returns_differences = self.grows_volumes = False
        self.keeps_lock, self.may_create = volumes_only, True

    def options_in_force(self, observed: Observed) -> dict[str, t.Any] | None:
        if observed.statefulset is not None:
            return observed.options_in_force
        return observed.options_of_unfinished_removal or observed.options_in_force or observed.options_from_claims

    def plan(self, ctx: Context, *, is_first: bool) -> Plan:
        return planning.plan_cluster_removal(ctx, is_first=is_first, volumes_only=self.volumes_only)


class SleepTask(Task):
    """Stops a cluster and keeps its data, or starts it again.

    Args:
        state: `stopped` or `started`.
    """

    accepts_stopped = True

    def __init__(self, requested: Options, *, state: str) -> None:
        # All other options stay as they are, even if a play gives them.
        super().__init__({name: value for name, value in requested.items() if name in _SLEEP_OPTIONS})
        self.state = state

    def plan(self, ctx: Context, *, is_first: bool) -> Plan:
        planning.refuse_missing_cluster(ctx)
        if self.state == "stopped":
            plan = plan_cluster_stop(ctx.spec, ctx.observed)
        else:
            plan = plan_cluster_start(ctx.spec, ctx.observed, ctx.profile)
            plan = planning.plan_follow_up(ctx, plan, repairs_streams=True)
            if is_first:
                dry_run.refuse_full_quota(ctx, plan)
        return planning.validate_plan_and_add_gates(ctx, plan, is_first=is_first)


def create_task(module: AnsibleModule, *, volumes_only: bool = False) -> Task:
    """Return the task that deploys, removes, stops or starts the cluster, as the option `state` says."""
    given = parse_requested_options(module.params)
    requested = prepare_options_for_backup_pods(given)
    schedule = requested.get("backup_schedule")
    if schedule and (warning := cron.explain_assumed_time_zone(schedule, datetime.now().astimezone())):
        module.warn(warning)
    state = module.params["state"]
    if state in ("stopped", "started"):
        return SleepTask(requested, state=state)
    if state == "absent":
        refuse_unconfirmed_removal(requested)
        return RemovalTask(requested, volumes_only=volumes_only)
    backup_options = given.get("backup_options")
    role_call = RoleCall(**json.loads(os.environ[ROLE_CALL])) if ROLE_CALL in os.environ else None
    return ClusterTask(requested, volumes_only=volumes_only, backup_options=backup_options, role_call=role_call)


def deploy_cluster(client: Client, requested: Options, call: ModuleCall) -> Result:
    """Deploy a cluster as a part of another module's run."""
    return run_task(ClusterTask(requested), client, replace(call, seconds=None, handover=Handover()))


def remove_cluster(client: Client, requested: Options, call: ModuleCall) -> Result:
    """Remove a cluster as a part of another module's run."""
    return run_task(RemovalTask(requested), client, replace(call, seconds=None, handover=Handover()))


MODULE = build_task_module({**argument_spec(), "state": STATE}, create_task)
