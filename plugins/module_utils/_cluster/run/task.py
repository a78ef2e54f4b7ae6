# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The base class for what a module does with one cluster."""

from __future__ import annotations

import enum
import typing as t
from dataclasses import replace

from ..._common.call import ModuleCall
from ..._common.errors import TaskError
from ..._kube.client import Client
from ..context.context import Context
from ..plan.follow_up import add_step_for_missed_checks
from ..plan.plan import Plan, add_warning_of_pause, refuse_steps_during_pause
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..spec.names import Names
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.other_database import refuse_other_database
from ..state.replica_findings import has_unchecked_wait
from ..state.sleep import build_stopped_refusal
from .preflight import Draft

Result = dict[str, t.Any]
Options = t.Mapping[str, t.Any]  # options that were given, in the form of the options table


class Effect(enum.Enum):
    """What a task does, and so what becomes of the cluster's journal and lock."""

    CHANGES_CLUSTER = enum.auto()  # only this is written into the journal
    CREATES_VOLUMES = enum.auto()
    REMOVES_CLUSTER = enum.auto()  # with its journal and lock
    REMOVES_VOLUMES = enum.auto()


class Task:
    """What one module does with a cluster. The run calls the methods in this order; most tasks only define `plan`."""

    requested: Options  # the options that the user has given
    # Options that must be given if there is no cluster; None: as for a new cluster.
    required_options: t.Collection[str] | None = ()
    effect = Effect.CHANGES_CLUSTER

    def __init__(self, requested: Options) -> None:
        self.requested = requested

    @property
    def names(self) -> Names:
        """The names of the cluster's objects."""
        return Names(
            self.requested["name"], self.requested["namespace"], self.requested.get("cluster_domain", "cluster.local")
        )

    @property
    def is_removal(self) -> bool:
        return self.effect in (Effect.REMOVES_CLUSTER, Effect.REMOVES_VOLUMES)

    def needs_existing_cluster(self) -> bool:
        return self.effect is Effect.CHANGES_CLUSTER

    def options_in_force(self, observed: Observed) -> dict[str, t.Any] | None:
        """Return the cluster's current options, which the requested ones override; None if there is no cluster."""
        return observed.options_in_force

    def build_context(self, client: Client, spec: Spec, observed: Observed, call: ModuleCall) -> Context:
        """Return the context. A task may first choose values for options that the user has not set."""
        return Context(client, spec, observed.with_names_of(spec), call)

    def read_database(self, ctx: Context) -> Context:
        """Ask the database for its nodes, and return the context to plan with. Refuse a stopped cluster."""
        if ctx.observed.stopped_since:
            raise build_stopped_refusal(ctx.observed)
        ctx.refresh_database_state()
        return ctx

    def plan(self, ctx: Context) -> Draft:
        """Return the plan for the cluster as it was last read, and its checks. Raise TaskError if there can be none."""
        raise NotImplementedError

    def list_unchecked_steps(self, observed: Observed) -> tuple[str, ...]:
        """Return the journal's steps whose last checks this run makes. A stopped or paused cluster is checked later."""
        if self.effect is not Effect.CHANGES_CLUSTER or observed.stopped_since or observed.paused_by:
            return ()
        return (*observed.journal.unchecked, *([Kind.SETTLE.value] if has_unchecked_wait(observed) else []))

    def describe_plan(self, ctx: Context, plan: Plan) -> Result:
        """Return the values that this task returns only in check mode."""
        return {}

    def on_failure(self, ctx: Context, step: Step, error: TaskError) -> None:
        """Handle the failure of a step: reset temporary changes, and add advice to the error."""

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        """Return the run's result, with this task's own return values added."""
        return result


def plan_with_preflight(task: Task, ctx: Context) -> Plan:
    return _check_pause(ctx, _draft_plan(task, ctx).run_preflight(ctx))


def plan_again(task: Task, ctx: Context) -> Plan:
    return _check_pause(ctx, _draft_plan(task, ctx).run_recheck(ctx))


def _draft_plan(task: Task, ctx: Context) -> Draft:
    refuse_other_database(ctx.spec, ctx.observed)
    draft = task.plan(ctx)
    unchecked = task.list_unchecked_steps(ctx.observed)
    return replace(draft, plan=add_step_for_missed_checks(draft.plan, ctx.observed, unchecked))


def _check_pause(ctx: Context, plan: Plan) -> Plan:
    refuse_steps_during_pause(ctx.observed, plan.steps)
    return add_warning_of_pause(ctx.spec, ctx.observed, plan)
