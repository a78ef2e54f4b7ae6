# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Drains a Kubernetes node for maintenance, and ends the maintenance."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.log import suppress
from ..._common.times import format_utc, parse_duration
from ..._kube.errors import KubeError, suppress_http_status
from ..context.context import Context
from ..context.deletion import delete_object
from ..context.waiting import wait_until_done
from ..gates import disruption
from ..gates.gate import Gate
from ..plan.maintenance import STORE_DEAD_SETTING, is_cordoned_by_collection
from ..plan.step import MaintenanceStep, Step
from ..plan.step_kinds import Kind
from ..spec.names import CORDONED
from ..state import verdict
from ..state.pods import is_being_deleted
from ..state.records import MaintenanceWindow
from . import health
from .part import Part
from .rollout import restart_gates
from .wait_for_replicas import wait_for_replicas

# ---- the timeout after which the database counts a node as dead


def gates_before_maintenance(ctx: Context, step: MaintenanceStep) -> list[Gate]:
    """Return the eviction gates of all pods on the Kubernetes node, so that a drain is refused before its first change."""
    return list(dict.fromkeys(gate for pod in step.pods for gate in gates_before_eviction(ctx, replace(step, pod=pod))))


def extend_dead_node_timeout(ctx: Context, step: MaintenanceStep) -> None:
    """Increase the time after which the database counts an unreachable node as dead. Never lower it.

    The earlier value is written into the journal first.
    """
    window, current_value = ctx.observed.journal.window, ctx.engine.read_setting(STORE_DEAD_SETTING)
    earlier_value = str(window.get("was") or current_value)
    earlier_seconds, current_seconds = parse_duration(earlier_value), parse_duration(current_value) or 0.0
    if earlier_seconds is None:  # a value that cannot be parsed could not be restored
        cause = f"{STORE_DEAD_SETTING} is {earlier_value!r}, which is not a duration"
        raise Refusal(cause, Reason.SETTING_UNKNOWN, "Set it to a duration first.")
    # A longer time of an earlier run stays. It is recorded, so that it is not taken for somebody else's value later.
    own_seconds = current_seconds if _was_timeout_set_by_collection(window, current_seconds) else 0.0
    raised = max(earlier_seconds, float(step.seconds), own_seconds)
    window = {
        "node": step.kube_node,
        "was": earlier_value,
        "raised": f"{raised:.0f}s",
        "told": f"{own_seconds:.0f}s",
        "since": format_utc(),
        "who": ctx.call.who,
        "set": False,
    }
    ctx.write_journal(replace(ctx.observed.journal, window=window))
    if current_seconds < raised:
        ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {STORE_DEAD_SETTING} = '{raised:.0f}s'", repeatable=True)
        change = f"raised from {earlier_value} to {raised:.0f} s"
        ctx.report_progress(f"{STORE_DEAD_SETTING} {change} until {step.kube_node} is back")
    ctx.write_journal(replace(ctx.observed.journal, window={**window, "set": True}))


def _was_timeout_set_by_collection(window: MaintenanceWindow, seconds: float | None) -> bool:
    """Return whether a run of the collection has set the database setting to this value."""
    return seconds is not None and seconds in (parse_duration(window.get("raised")), parse_duration(window.get("told")))


def restore_dead_node_timeout(ctx: Context, step: Step | None = None) -> None:
    """Restore the time after which the database counts an unreachable node as dead, and remove it from the journal.

    If somebody else has changed this setting meanwhile, leave it alone.
    """
    window = ctx.observed.journal.window
    current_value = ctx.engine.read_setting(STORE_DEAD_SETTING)
    earlier_seconds, current_seconds = parse_duration(window.get("was")), parse_duration(current_value)
    if current_seconds != earlier_seconds:
        if earlier_seconds is not None and _was_timeout_set_by_collection(window, current_seconds):
            ctx.engine.run_sql_in_pod(
                f"SET CLUSTER SETTING {STORE_DEAD_SETTING} = '{earlier_seconds:.0f}s'", repeatable=True
            )
            ctx.report_progress(f"{STORE_DEAD_SETTING} is {window['was']} again")
        else:
            ctx.report_progress(
                f"{STORE_DEAD_SETTING} was not restored: somebody else has changed it to {current_value}"
            )
    ctx.write_journal(replace(ctx.observed.journal, window={}))
    if step is not None and not isinstance(step, MaintenanceStep):  # a deploy cleans up after a maintenance
        _warn_if_still_cordoned(ctx, str(window.get("node")))


def _warn_if_still_cordoned(ctx: Context, kube_node: str) -> None:
    """Report that an interrupted drain has left the node cordoned. This run may have no right to uncordon it."""
    with suppress(KubeError):
        node = ctx.client.get("Node", kube_node)
        if node is not None and is_cordoned_by_collection(node) and node["spec"].get("unschedulable"):
            options = f"kaiwudb_kubernetes_node={kube_node}, kaiwudb_maintenance_state=ready"
            ctx.report_progress(f"{kube_node} is still cordoned. Take it back (playbook maintain_node, {options})")


# ---- the node


def cordon_node(ctx: Context, step: MaintenanceStep) -> None:
    metadata = {"annotations": {CORDONED: f"{format_utc()} by {ctx.call.who}"}}
    ctx.client.patch("Node", step.kube_node, None, {"metadata": metadata, "spec": {"unschedulable": True}})
    ctx.report_progress(f"{step.kube_node} is cordoned")


def uncordon_node(ctx: Context, step: MaintenanceStep) -> None:
    metadata = {"annotations": {CORDONED: None}}
    ctx.client.patch("Node", step.kube_node, None, {"metadata": metadata, "spec": {"unschedulable": None}})
    ctx.report_progress(f"{step.kube_node} is uncordoned")


# ---- the pods


def gates_before_eviction(ctx: Context, step: MaintenanceStep) -> list[Gate]:
    """Return the gates that must hold before a pod is evicted; [] if it is down or already being deleted."""
    if is_being_deleted(ctx.observed.pods.get(step.pod)) or ctx.observed.is_certainly_down(step.pod):
        return []
    engine_health, row = ctx.read_health(), ctx.observed.database_node_of(step.pod)
    gates = disruption.check_before_pod_restart(ctx.observed, engine_health)
    if not ctx.spec.is_replicated:
        return [*gates, restart_gates.check_data_reachable_from_any_node(ctx)]
    if engine_health is None or row is None:
        return gates
    gates += disruption.check_nodes_caught_up(ctx.observed, engine_health)
    return [*gates, disruption.check_majority_without_node(ctx.observed, engine_health, row.id, ctx.spec.waive)]


def evict_pod(ctx: Context, step: MaintenanceStep) -> None:
    """Evict one pod once the disruption budget allows it. Wait until every range has a live majority without it."""
    ctx.reset_range_health_timers()
    wait_until_done(ctx, lambda: _evict_and_check_pod_gone(ctx, step), step.id)
    ctx.report_progress(f"pod {step.pod} has left {step.kube_node}")
    if ctx.spec.is_replicated:
        wait_until_ranges_available(ctx, step)


def _evict_and_check_pod_gone(ctx: Context, step: MaintenanceStep) -> verdict.Verdict:
    """Evict the pod if this has not been done yet, and check whether it is gone."""
    pod = ctx.refresh_pods().get(step.pod)
    if pod is None or pod["metadata"]["uid"] != step.uid:
        return verdict.DONE
    try:
        if not is_being_deleted(pod):
            with suppress_http_status(404, 409):
                delete_object(ctx, pod, evict=True)
    except KubeError as error:
        if error.status != 429:
            raise
        down = ", ".join(ctx.observed.unready_pods)
        cause = f"down: {down}" if down else error.message
        why = f"the disruption budget {ctx.names.budget} allows no pod to stop now ({cause})"
        return verdict.Verdict.not_yet(why, pod=step.pod, kind="budget")
    return verdict.Verdict.not_yet(f"pod {step.pod} is draining", pod=step.pod)


def wait_until_ranges_available(ctx: Context, step: MaintenanceStep) -> None:
    """Wait until every range has a live majority without the evicted pods."""

    def check_ranges_available() -> verdict.Verdict:
        ctx.refresh_database_nodes()
        engine_health = ctx.read_health()
        if engine_health is None or ctx.observed.nodes is None:
            return verdict.Verdict.not_yet(ctx.observed.engine_silence or "SQL does not answer", kind="silence")
        count = len(engine_health.assess_replication(ctx.observed).unavailable)
        return verdict.Verdict.not_yet(f"{count} ranges have no live majority") if count else verdict.DONE

    wait_until_done(ctx, check_ranges_available, step.id)


def wait_until_pods_return(ctx: Context, step: MaintenanceStep) -> None:
    """Wait until every pod except `step.ignored_pods` is ready, and live in the database."""

    def check_pods_serve_again() -> verdict.Verdict:
        serving = health.check_pods_serve(ctx, ignored=step.ignored_pods)
        return replace(serving, patience=60.0) if serving.never == Reason.UNSCHEDULABLE else serving

    wait_until_done(ctx, check_pods_serve_again, step.id)
    count = len(ctx.observed.expected_pods()) - len(step.ignored_pods)
    ctx.report_progress(f"{count} pods serve")


def wait_until_fully_replicated(ctx: Context, step: MaintenanceStep) -> None:
    wait_for_replicas(ctx, step.id)


PARTS = {
    Kind.EXTEND: [Part(extend_dead_node_timeout, gates=gates_before_maintenance)],
    Kind.CORDON: [Part(cordon_node)],
    Kind.EVICT: [Part(evict_pod, gates=gates_before_eviction)],
    Kind.KEPT: [Part(wait_until_ranges_available)],
    Kind.UNCORDON: [Part(uncordon_node)],
    Kind.RETURN: [Part(wait_until_pods_return)],
    Kind.RESTORE: [Part(restore_dead_node_timeout)],
    Kind.WHOLE: [Part(wait_until_fully_replicated)],
}
