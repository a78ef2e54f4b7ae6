# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_node_maintenance` moves a cluster's pods off a Kubernetes node for its maintenance, and back."""

from __future__ import annotations

import typing as t

from ansible.module_utils.basic import AnsibleModule

from .._cluster.context.context import Context
from .._cluster.plan import maintenance as plans
from .._cluster.plan.step import Step
from .._cluster.run import planning, reading
from .._cluster.run.preflight import Draft
from .._cluster.run.task import Task
from .._cluster.spec.allowed_values import parse_kubernetes_name, parse_requested_options
from .._cluster.spec.options import Options, argument_spec
from .._cluster.state.observed import Observed
from .._cluster.state.pods import is_pod_ready
from .._cluster.steps.maintenance import restore_dead_node_timeout
from .._common import values
from .._common.errors import InputError, Reason, TaskError
from .._common.log import suppress
from .._engine.errors import EngineError
from .._kube.errors import KubeError
from .module import Result
from .task_module import build_task_module

DEFAULT_WINDOW = "3h"  # the value of the engine's command `node upgrade`


def parse_maintenance_window(value: t.Any) -> int:
    """Return option `window` in seconds. Raise InputError if it is no duration, or shorter than the engine allows."""
    window = str(value if value not in (None, "") else DEFAULT_WINDOW).strip()
    seconds = values.parse_seconds(window)
    if seconds is None or seconds < plans.MIN_STORE_DEAD_SECONDS:
        allowed = f"allowed are {plans.MIN_STORE_DEAD_SECONDS} seconds and more, such as 3h, 90m or 5400"
        raise InputError("window", f"{window!r} is not allowed; {allowed}")
    return int(seconds)


class MaintenanceTask(Task):
    """Prepares a Kubernetes node for maintenance, or takes it back afterwards.

    Args:
        state: `drained` or `ready`.
        window: seconds that the node may be down before the engine replaces its replicas.
    """

    def __init__(self, requested: Options, *, kubernetes_node: str, state: str, window: int) -> None:
        super().__init__(requested)
        self.node, self.state, self.window = parse_kubernetes_name("kubernetes_node", kubernetes_node), state, window

    def plan(self, ctx: Context) -> Draft:
        reading.refuse_missing_cluster(ctx)
        node = ctx.client.get("Node", self.node)
        plan = (
            plans.plan_kube_node_drain(ctx.spec, ctx.observed, self.node, node, self.window)
            if self.state == "drained"
            else plans.plan_end_of_maintenance(ctx.spec, ctx.observed, self.node, node)
        )
        return Draft(planning.plan_follow_up(ctx, plan))

    def list_unchecked_steps(self, observed: Observed) -> tuple[str, ...]:
        """Return no steps, so that a finding of another run does not end the play between drain and return."""
        return ()

    def on_failure(self, ctx: Context, step: Step, error: TaskError) -> None:
        """Restore the timeout for dead nodes if that is safe. Tell in the error which changes of the drain remain."""
        if self._may_restore_timeout_after_failure(ctx, step, error):
            with suppress(TaskError, EngineError, KubeError):
                restore_dead_node_timeout(ctx)
        if isinstance(step, plans.CordonedStep):
            error.add_remedy(f"{self.node} stays cordoned. Run again, or take it back (state ready).")
        if ctx.observed.journal.window:
            until = "until you take the node back (state ready). The journal keeps the old value."
            error.add_remedy(f"{plans.STORE_DEAD_SETTING} stays raised {until}")

    def _may_restore_timeout_after_failure(self, ctx: Context, step: Step, error: TaskError) -> bool:
        """Return whether the longer timeout is no longer needed: the maintenance is over, or no pod was evicted."""
        # If uncordoning fails, the node is still down. If the window was opened for another node, it stays open.
        window = ctx.observed.journal.window
        if error.reason == Reason.LOCK_LOST or window.get("node") != self.node or isinstance(step, plans.UndoStep):
            return False
        pods = map(ctx.observed.pods.get, ctx.observed.expected_pods())
        return self.state == "ready" or all(pod and is_pod_ready(pod) for pod in pods)

    def add_own_return_values(self, ctx: Context, result: Result) -> Result:
        return {**result, "kubernetes_node": self.node}


def create_task(module: AnsibleModule) -> Task:
    params = module.params
    return MaintenanceTask(
        parse_requested_options(params),
        kubernetes_node=params["kubernetes_node"].strip(),
        state=params["state"],
        window=parse_maintenance_window(params["window"]),
    )


MODULE = build_task_module(
    {
        **argument_spec("name", "namespace", "waive", "max_runtime", "wait_timeout"),
        "kubernetes_node": {"type": "str", "required": True},
        "state": {"type": "str", "required": True, "choices": ["drained", "ready"]},
        "window": {"type": "str"},
    },
    create_task,
)
