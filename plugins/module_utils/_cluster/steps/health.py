# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Waits until every pod serves."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.log import suppress
from ..._common.remedy import Remedy
from ..context import replica_check
from ..context.context import CallTimeOver, Context
from ..context.waiting import wait_until_done
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state.drained_pods import check_pod_not_drained
from ..state.lost_majority import check_majority
from ..state.not_serving import explain_pod_outage
from ..state.pods import check_database_container_running, check_pod_ready, is_crashing
from ..state.verdict import DONE, Verdict, check_each_pod, worst_verdict
from ..state.way_back import list_remedies_for_down_pod
from .part import Part

_CRASH_REPORT_SECONDS = 5.0  # a kubelet looks at its containers every second


def wait_until_pods_serve(ctx: Context, step: Step) -> None:
    """Wait until every pod is ready and its database node is live."""
    wait_until_done(ctx, lambda: check_pods_serve(ctx), step.id, poll_seconds=0.5)


def wait_until_containers_run(ctx: Context, pods: t.Sequence[str], step_id: str) -> None:
    """Wait until the database containers of these pods run. They need not be ready."""

    def check_containers_run() -> Verdict:
        return check_each_pod(ctx.refresh_pods(), pods, check_database_container_running, "pods running")

    wait_until_done(ctx, check_containers_run, step_id, poll_seconds=5.0)


def check_pods_serve(ctx: Context, ignored: t.Collection[str] = ()) -> Verdict:
    """Check whether every pod, except those in `ignored`, is ready and its database node is live."""
    pods = ctx.refresh_pods()
    expected = [pod for pod in ctx.observed.expected_pods() if pod not in ignored]
    readiness = check_each_pod(pods, expected, check_pod_ready, "pods ready")
    if readiness.done:
        return check_nodes_live(ctx, expected)
    if ctx.observed.emptied:  # they may only have been starting
        ctx.refresh_database_state()
    majority = check_majority(ctx.observed)
    if majority.never:
        return majority
    drained = _check_none_drained(ctx, expected)
    return readiness if readiness.never else worst_verdict([drained, readiness])


def _check_none_drained(ctx: Context, pods: t.Sequence[str]) -> Verdict:
    if not all(check_pod_not_drained(ctx.observed, pod).done for pod in pods):
        ctx.refresh_database_nodes()  # it may have restarted since
    return worst_verdict(check_pod_not_drained(ctx.observed, pod) for pod in pods)


def check_nodes_live(ctx: Context, pods: t.Iterable[str]) -> Verdict:
    """Check whether the database reports the nodes of these pods as live. The pods must be ready already."""
    ctx.refresh_database_nodes()
    if ctx.observed.nodes is None:
        return Verdict.not_yet(f"no node answers yet: {ctx.observed.engine_silence}", kind="silence")
    for pod in pods:
        if not ctx.observed.is_serving(pod):
            return Verdict.not_yet(
                f"pod {pod} is ready, but the database does not report its node as live yet", pod=pod
            )
    return DONE


def raise_if_silent_pod_has_crashed(ctx: Context, silent: t.Sequence[str]) -> None:
    """Raise TaskError if one of these pods, which were ready but have not answered, has crashed meanwhile."""
    with suppress(CallTimeOver):  # no later call follows the end of a run
        ctx.wait_for_pod_change(_CRASH_REPORT_SECONDS)
    pods = ctx.refresh_pods()
    for pod in silent:
        if pod in pods and is_crashing(pods[pod]):
            raise TaskError(
                f"all steps are done, but the database in pod {pod} has crashed after it was ready",
                Reason.CONTAINER_CRASH,
                "Playbook deploy waits for the pod, and names the cause.",
                remedies=[Remedy("deploy")],
                node=pod,
            )


def _settle(ctx: Context, step: Step) -> None:
    replica_check.begin_unchecked_wait(ctx)
    wait_until_pods_serve(ctx, step)


PARTS = {
    Kind.SETTLE: [Part(_settle)],
}


def raise_if_pods_are_down(ctx: Context) -> None:
    """Raise TaskError (pod_down) if pods that were down before the run are still down."""
    if down := ctx.observed.unready_pods:
        why_pod_is_down = "; ".join(explain_pod_outage(ctx.observed, pod) for pod in down)
        cause = f"{why_pod_is_down}. It was down before the run and still is. Every other pod is as requested"
        remedies = list_remedies_for_down_pod(ctx.observed, down[0])
        raise TaskError(cause, Reason.POD_DOWN, "Correct this and run again.", remedies=remedies, node=down[0])
