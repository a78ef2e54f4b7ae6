# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps writers and pods away from the stores, and lets them return."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace

from ...._common.types import Object
from ...._engine.profiles import READ_ONLY_SETTING
from ...._sql import login_rules
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...plan import backup_schedule
from ...plan.step import ObjectStep
from ...spec.names import CLOSED, MANAGER, OPTIONS, STOPPED, Manifest, annotations_of
from ...spec.operation_names import OperationName
from ...state.ownership import is_own
from ...state.snapshot import Stage
from ...state.verdict import DONE, Verdict
from .. import objects, sleep
from ..rollout import full_restart, statefulset
from .record import get_snapshot, update_snapshot

_GATE = {"name": f"{MANAGER}/snapshot"}


def read_if_read_only(ctx: Context, pod: str | None = None) -> bool | None:
    """Return whether the database, or the node in this pod, is read-only; None if the release has no such mode."""
    value = ctx.engine.read_settings([READ_ONLY_SETTING], pod).get(READ_ONLY_SETTING)
    return None if value is None else value == "true"


def shut_out_writers(ctx: Context) -> None:
    """Make the database read-only. The stores keep that, so any release that starts on them is read-only, too."""
    update_snapshot(ctx, sealed=True)
    _switch_services(ctx, is_closed=True)
    _block_logins(ctx)
    _set_read_only(ctx, "true")


def _switch_services(ctx: Context, *, is_closed: bool) -> None:
    """Close or open the Services for clients, because COPY passes the read-only mode. They keep their addresses."""
    names = ctx.names
    for name in names.client_services:
        service = ctx.read_object("Service", name)
        selector = service["spec"].get("selector") if service and is_own(names, service) else None
        if selector and (CLOSED in selector) != is_closed:
            patch = {"spec": {"selector": {CLOSED: "true" if is_closed else None}}}
            ctx.client.patch("Service", name, names.namespace, patch)


def _block_logins(ctx: Context) -> None:
    """Keep out the users who connect to a pod directly. Root and insecure clusters ignore such rules."""
    if ctx.spec.is_secure and not read_if_read_only(ctx):  # otherwise a killed run has come further
        rules = login_rules.add_block(ctx.engine.read_setting(login_rules.SETTING))
        ctx.engine.run_sql_in_pod(login_rules.format_change(rules), repeatable=True, timeout=ctx.spec.wait_timeout)


def let_writers_in(ctx: Context, step_id: str) -> None:
    if get_snapshot(ctx).sealed:
        _switch_services(ctx, is_closed=False)  # first, because the network needs a moment to follow
        _set_read_only(ctx, "false")  # not RESET: the next backup learns from the time of this row
        ctx.report_progress("clients can write again")
        wait_until_nodes_have_mode(ctx, step_id, is_read_only=False)
        if ctx.spec.is_secure and login_rules.is_blocked(rules := ctx.engine.read_setting(login_rules.SETTING)):
            ctx.engine.run_sql_in_pod(login_rules.format_change(login_rules.remove_block(rules)), repeatable=True)
        update_snapshot(ctx, sealed=False)


def _set_read_only(ctx: Context, value: str) -> None:
    statement = f"SET CLUSTER SETTING {READ_ONLY_SETTING} = {value}"
    ctx.engine.run_sql_in_pod(statement, repeatable=True, timeout=ctx.spec.wait_timeout)


def wait_until_nodes_have_mode(ctx: Context, step_id: str, *, is_read_only: bool) -> None:
    def check_each_node() -> Verdict:
        ctx.refresh_pods()
        late = next((pod for pod in ctx.observed.ready_pods if read_if_read_only(ctx, pod) != is_read_only), "")
        return Verdict.not_yet(f"{late} has not received the setting {READ_ONLY_SETTING} yet") if late else DONE

    wait_until_done(ctx, check_each_node, step_id, poll_seconds=0.5)


def suspend_scheduled_backups(ctx: Context) -> None:
    for step in backup_schedule.plan_schedule_suspension(ctx.observed):
        if isinstance(step, ObjectStep):
            objects.repair_object(ctx, step)
            ctx.refresh_objects()


def resume_scheduled_backups(ctx: Context) -> None:
    for step in backup_schedule.plan_schedule_resumption(ctx.spec, ctx.observed, OperationName.NONE):
        if isinstance(step, ObjectStep):
            objects.repair_object(ctx, step)


def are_pods_held(ctx: Context) -> bool:
    return _GATE in (ctx.observed.statefulset_or_raise["spec"]["template"]["spec"].get("schedulingGates") or ())


def _list_other_gates(live: Object) -> list[Object]:
    return [gate for gate in live["spec"]["template"]["spec"].get("schedulingGates") or () if gate != _GATE]


def stop_and_hold_pods(ctx: Context, step_id: str) -> None:
    """Stop all pods, and keep new ones from being scheduled. The gate comes first, so that none can slip through."""
    if not are_pods_held(ctx):
        places = {pod: node for pod in ctx.observed.pods if (node := ctx.observed.kube_node_of(pod))}
        update_snapshot(ctx, kube_nodes={**get_snapshot(ctx).kube_nodes, **places})
        held = {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}
        gates = [*_list_other_gates(ctx.observed.statefulset_or_raise), _GATE]
        statefulset.patch_statefulset(ctx, {"spec": {**held, "template": {"spec": {"schedulingGates": gates}}}})
    sleep.scale_to_zero_and_wait(ctx, step_id)
    ctx.refresh_objects()


def start_all_pods(ctx: Context, step_id: str, desired: Manifest | None) -> None:
    """Start all pods with this StatefulSet, or with the present one, and wait until they serve."""
    live = ctx.observed.statefulset_or_raise
    image = ctx.observed.image_before_policy_rewrite((desired or live)["spec"]["template"])
    has_other_options = annotations_of(desired or live).get(OPTIONS) != annotations_of(live).get(OPTIONS)
    if are_pods_held(ctx) or not live["spec"]["replicas"] or has_other_options or image != ctx.observed.image:
        replicas = ctx.observed.replicas
        if live["spec"]["replicas"]:
            stop_and_hold_pods(ctx, step_id)
        if desired:
            desired = deepcopy(desired)  # its template may be the journal's
            desired["spec"].update(replicas=0, updateStrategy={"type": "OnDelete"})
            desired["spec"]["template"]["spec"]["schedulingGates"] = [*_list_other_gates(desired), _GATE]
            live = statefulset.apply_template(ctx, desired)
            if image == ctx.spec.image:
                objects.record_image_if_webhook_rewrote_it(ctx, live)
        if get_snapshot(ctx).sealed:  # a rollback without a backup has not closed them
            _switch_services(ctx, is_closed=True)
        ctx.report_progress(f"all nodes start with {image}")
        released = {"replicas": replicas, "template": {"spec": {"schedulingGates": _list_other_gates(live) or None}}}
        statefulset.patch_statefulset(ctx, {"metadata": {"annotations": {STOPPED: None}}, "spec": released})
    full_restart.wait_until_all_pods_serve(ctx, step_id)


def end_outage(ctx: Context, step_id: str, stage: Stage) -> None:
    """Let clients write to the pods that serve. The stage is recorded before, because it forbids a plain return."""
    update_snapshot(ctx, stage=stage)
    let_writers_in(ctx, step_id)
    full_restart.complete_full_restart(ctx, step_id)
    ctx.write_journal(replace(ctx.observed.journal, switching={}))
