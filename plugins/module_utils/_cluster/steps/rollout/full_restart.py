# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restarts all pods at once with a new template, and goes back to the old one if they do not serve.

This is how a cluster becomes secure or insecure. A cluster that keeps only one copy of its data always restarts like
this.

The journal keeps the earlier template until the change is complete. A run that finds it there continues, and brings the
StatefulSet and its pods to the requested template.
"""

from __future__ import annotations

from dataclasses import replace

from ...._common.errors import TaskError
from ...._common.times import format_utc
from ...._common.wording import pluralize, user_option_name
from ...context.context import Context
from ...context.deletion import delete_object
from ...context.waiting import wait_until_done
from ...gates import disruption
from ...gates.gate import Gate
from ...plan.deletions import list_security_objects
from ...plan.step import RestartStep
from ...plan.step_kinds import Kind
from ...spec.names import OPTIONS, STOPPED, Manifest, annotations_of
from ...spec.operation_names import OperationName
from ...state import pods, releases, verdict
from ...state.journal import Outcome
from ...state.pods import find_database_container
from ...state.records import Failure, FullRestart
from .. import hardening, health, objects, sleep, sql_objects, streams
from ..part import Part
from ..wait_for_replicas import wait_for_replicas
from . import release_gates, restart_gates, statefulset

# The new template is not the cause of these failures, so it would not help to go back.
NO_ROLLBACK_REASONS = ("lock_lost", "statefulset_missing")


def gates_before_full_restart(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that must hold before all nodes restart with a new image or options.

    Once that has begun, only the release is checked, if it is another one than the pods have got. If old pods crash
    beside new ones, or pods crash and no node answers, the health is not checked: this restart is the repair.
    """
    if ctx.observed.journal.switching:
        has_image = ctx.observed.image == ctx.spec.image
        return [] if has_image else release_gates.check_releases_before_step(ctx, step)
    is_down = ctx.observed.nodes is None and any(map(pods.is_crashing, ctx.observed.pods.values()))
    is_repair = is_down or bool(releases.list_pods_crashing_beside_new_release(ctx.observed))
    is_replicated = ctx.spec.upgrades_offline and not ctx.observed.keeps_single_copy and not is_repair
    check = disruption.check_before_pod_restart if is_replicated else disruption.check_before_single_replica_restart
    return [
        *check(ctx.observed, ctx.read_health()),
        *restart_gates.check_all_pods_can_restart(ctx, step),
        *restart_gates.check_version_change_allowed(ctx, step),
        *restart_gates.check_image_pulled(ctx, step),
        *restart_gates.check_no_unrequested_template_changes(ctx, step),
    ]


def restart_all_pods_or_roll_back(ctx: Context, step: RestartStep) -> None:
    """Restart all pods at once with the new template. If that fails, roll back to the earlier one and raise TaskError.

    It has failed if the pods do not serve within `wait_timeout`.
    """
    if not ctx.observed.journal.switching:
        if step.kind is Kind.SECURITY:
            sql_objects.store_passwords_for_secure_cluster(ctx)
        is_offline = step.operation == OperationName.UPGRADE and ctx.spec.upgrades_offline
        before = describe_present_template(ctx, step.kind, step.operation, is_offline=is_offline)
        ctx.write_journal(replace(ctx.observed.journal, switching=before))
    failed = ctx.observed.journal.switching.get("failed") or {}
    if failed.get("run") != ctx.call.run_id:  # otherwise an earlier call of this run has begun to go back
        try:
            _restart_all_pods(ctx, step, statefulset.build_updated_statefulset(ctx))
            _clean_up_after_full_restart(ctx, step, is_secure=ctx.spec.is_secure)
        except TaskError as error:
            if error.reason in NO_ROLLBACK_REASONS:
                raise
            earlier_image = find_database_container(ctx.observed.journal.switching["template"])["image"]
            if step.operation == OperationName.UPGRADE and earlier_image == ctx.spec.image:
                raise  # an earlier run wrote this template
            if obstacle := release_gates.explain_impossible_rollback(ctx, earlier_image):
                error.add_remedy(f"Correct the cause and run this again. It was not rolled back: {obstacle}")
                raise
            failed = {"run": ctx.call.run_id, "reason": error.reason, "msg": error.msg, "node": error.facts.get("node")}
            ctx.report_progress(f"{step.id} failed ({error.reason}): rolling back all pods to the earlier template")
            journal = ctx.observed.journal
            ctx.write_journal(replace(journal, switching={**journal.switching, "failed": failed}))
        else:
            streams.stop_streams(ctx)  # if the database did not answer before; a later step starts them
            if step.kind is Kind.SECURITY:
                ctx.report_progress(f"every pod is {ctx.spec.security} now")
            else:
                wait_for_replicas(ctx, step.id)
            return
    _roll_back_and_raise(ctx, step, failed)


def describe_present_template(ctx: Context, kind: Kind, operation: OperationName, *, is_offline: bool) -> FullRestart:
    """Return the journal's field `switching` for a restart that begins now."""
    live = ctx.observed.statefulset_or_raise
    record: FullRestart = {
        "kind": kind,
        "operation": operation,
        "template": live["spec"]["template"],
        "options": live["metadata"]["annotations"][OPTIONS],
    }
    return {**record, "offline": True} if is_offline else record


def build_earlier_statefulset(ctx: Context) -> Manifest:
    """Return the StatefulSet with the template from before the restart."""
    before = ctx.observed.journal.switching
    desired = statefulset.build_updated_statefulset(ctx)
    desired["spec"]["template"] = before["template"]
    desired["metadata"]["annotations"][OPTIONS] = before["options"]
    return desired


def _roll_back_and_raise(ctx: Context, step: RestartStep, failed: Failure) -> None:
    """Restart all pods with the earlier template, then raise TaskError with the failure that caused the rollback."""
    _restart_all_pods(ctx, step, build_earlier_statefulset(ctx))
    security = ctx.observed.stored_options.get("security")
    _clean_up_after_full_restart(ctx, step, is_secure=security != "insecure", outcome=Outcome.ROLLED_BACK)
    streams.start_streams(ctx, step)
    is_switch = step.kind is Kind.SECURITY
    earlier_state = f"{user_option_name('security')}={security}" if is_switch else ctx.observed.image
    original_error = failed["msg"]
    cause = f"{original_error} The change was rolled back to {earlier_state}. All pods run."
    raise TaskError(cause, failed["reason"], node=failed.get("node"), rolled_back=True)


def _restart_all_pods(ctx: Context, step: RestartStep, desired: Manifest) -> None:
    """Restart all pods with this template, and wait until they serve with their old data."""
    image = ctx.observed.image_before_policy_rewrite(desired["spec"]["template"])
    noted_options = annotations_of(ctx.observed.statefulset_or_raise).get(OPTIONS)
    has_new_template = noted_options != desired["metadata"]["annotations"][OPTIONS] or ctx.observed.image != image
    has_old_pods = not all(statefulset.is_pod_up_to_date(ctx, pod) for pod in ctx.observed.pods)
    must_restart = has_new_template or has_old_pods
    if must_restart:
        hardening.make_rows_durable(ctx)
    if must_restart and ctx.observed.journal.switching.get("offline"):
        sleep.scale_to_zero_and_wait(ctx, step.id)
        ctx.report_progress(f"all nodes have stopped; now they start with {image}")
    if must_restart or not ctx.observed.statefulset_or_raise["spec"]["replicas"]:
        # Otherwise the controller would replace the pods one by one, and those below the partition with the earlier
        # template.
        statefulset.set_on_delete_strategy(ctx)
        desired["spec"]["updateStrategy"] = {"type": "OnDelete"}
        written_set = statefulset.apply_template(ctx, desired)
        if image == ctx.spec.image:
            objects.record_image_if_webhook_rewrote_it(ctx, written_set)
    wait_until_all_pods_serve(ctx, step.id)
    complete_full_restart(ctx, step.id)


def wait_until_all_pods_serve(ctx: Context, step_id: str) -> None:
    """Replace the pods that have an older template, and wait until all serve."""
    statefulset.wait_until_template_processed(ctx, step_id)
    ctx.sql_session.close()
    ctx.reset_range_health_timers()
    wait_until_done(ctx, lambda: _delete_outdated_pods_and_check_serving(ctx), step_id, poll_seconds=1.0)


def complete_full_restart(ctx: Context, step_id: str) -> None:
    """Check that the pods have their old data, and restore the update strategy and the settings."""
    sleep.raise_if_pod_has_other_cluster_id(ctx)
    strategy = {"updateStrategy": statefulset.build_rolling_strategy(0)}
    statefulset.patch_statefulset(ctx, {"metadata": {"annotations": {STOPPED: None}}, "spec": strategy})
    statefulset.wait_until_template_processed(ctx, step_id)
    hardening.restore_settings(ctx)


def _delete_outdated_pods_and_check_serving(ctx: Context) -> verdict.Verdict:
    """Check whether all pods serve with the newest template. Delete those that have an older one.

    They need not drain, because no other node stays that could take over their work.
    """
    live_pods = ctx.refresh_pods()
    old = [pod for name, pod in live_pods.items() if not statefulset.is_pod_up_to_date(ctx, name)]
    for pod in old:
        statefulset.delete_pod(ctx, pod, grace=1)
    if old:
        return verdict.Verdict.not_yet(f"{pluralize(len(old), 'pod')} still stopping")
    readiness = verdict.check_each_pod(live_pods, ctx.observed.expected_pods(), pods.check_pod_ready, "pods ready")
    return health.check_nodes_live(ctx, ctx.observed.expected_pods()) if readiness.done else readiness


def _clean_up_after_full_restart(ctx: Context, step: RestartStep, *, is_secure: bool, outcome: str = "") -> None:
    """Remove the earlier template from the journal, because all pods serve with the requested one.

    If a change of security leaves the cluster insecure, also delete its certificates and network policy. Passwords
    stay, because the database keeps them, too. If `outcome` is given, also end the operation in the journal with it.
    """
    journal = ctx.observed.journal
    if step.kind is Kind.SECURITY and not is_secure:
        for obj in list_security_objects(ctx.observed):
            delete_object(ctx, obj)
        journal = replace(journal, certificates={})
    journal = replace(journal, switching={})
    ctx.write_journal(journal.end_operation(format_utc(), outcome) if outcome else journal)


PARTS = {Kind.FULL_STOP: [Part(restart_all_pods_or_roll_back, gates=gates_before_full_restart)]}
