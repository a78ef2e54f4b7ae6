# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds out whether a snapshot can be taken or returned to, and what a rollback would cost."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from ..._common.errors import InputError, Reason, Refusal, TaskError
from ..._common.log import suppress
from ..._common.remedy import Remedy
from ..._common.times import format_rounded_duration
from ..._common.types import Object
from ..._common.wording import join_first_few, user_option_name
from ..._engine.release_pairs import parse_release_in_tag
from ..context.context import Context
from ..context.gate_checks import refuse_failed_gates
from ..context.live_snapshot import judge_snapshot
from ..gates.gate import Gate
from ..plan import snapshot as planned
from ..plan.plan import Plan
from ..plan.step import Step
from ..plan.step_kinds import Kind, parse_step_id
from ..spec.images import is_same_image
from ..spec.operation_names import OperationName
from ..state import releases
from ..state.observed import are_all_pods_serving
from ..state.snapshot import Method, Snapshot, Stage
from ..steps.rollout import release_gates
from ..steps.snapshots import direct_clients, file_copies, outage, rollback, upgrade, volume_snapshots
from .preflight import USUAL_CHECKS, Draft

_MOST_NAMED_TABLES = 10


def add_snapshot_to_plan(ctx: Context, plan: Plan) -> Plan:
    """Return the plan with the steps that take or delete a snapshot. Raise Refusal if none can be taken."""
    step, earlier, snapshot = planned.find_offline_upgrade(plan), ctx.observed.snapshot, None
    if step and earlier and (earlier.is_upgrading or _continues_with_third_image(ctx, earlier)):
        snapshot = earlier
    elif step and ctx.spec.upgrade_snapshot and not ctx.observed.journal.switching:
        snapshot_class = planned.choose_snapshot_class(ctx.spec, volume_snapshots.list_snapshot_classes(ctx))
        snapshot = _choose_snapshot(ctx, step, snapshot_class)
        if snapshot_class and snapshot.snapshot_class:
            plan = plan.with_warnings(*planned.warn_of_snapshot_class(snapshot_class))
        advice = "Stop such clients first, because a failed upgrade can lose these writes."
        plan = plan.with_notices(f"{direct_clients.describe_risk(ctx)} {advice}")
    elif step and ctx.spec.upgrade_snapshot and not earlier:
        plan = plan.with_early_warnings(["The interrupted upgrade has begun without a snapshot, so none is taken."])
    return planned.add_snapshot_steps(ctx.spec, ctx.observed, plan, snapshot, is_probed=_has_done(ctx, Kind.PROBE))


def _continues_with_third_image(ctx: Context, snapshot: Snapshot) -> bool:
    """Return whether another image is to complete the upgrade that took the snapshot, which then stays its way back."""
    before = ctx.observed.journal.switching
    if snapshot.stage is not Stage.KEPT or not before:
        return False
    is_third = ctx.spec.image != snapshot.target and not _is_image_of(snapshot, ctx.spec.image)
    return is_third and ctx.observed.image_before_policy_rewrite(before["template"]) == snapshot.image


def _choose_snapshot(ctx: Context, step: Step, snapshot_class: Object | None) -> Snapshot:
    observed = ctx.observed

    def refuse(problem: str) -> None:
        remedy = f"To upgrade without a way back, set {user_option_name('upgrade_snapshot')} to false."
        refuse_failed_gates(ctx, [Gate("snapshot_possible", "no", "yes", False, f"{problem} {remedy}")], step)

    if not are_all_pods_serving(observed) or set(releases.images_by_pod(observed).values()) != {observed.image}:
        refuse("A snapshot needs all nodes to serve with one image.")
    is_read_only = outage.read_if_read_only(ctx)
    if is_read_only is None:
        refuse("This release has no read-only mode, which keeps clients out until the new one serves.")
    if is_read_only and not (observed.snapshot and observed.snapshot.sealed):
        refuse("Somebody has made the database read-only, and the upgrade would end that.")
    stores = file_copies.measure_stores(ctx)
    snapshot = planned.choose_method(ctx.spec, stores, snapshot_class)
    if snapshot.method is Method.COPY and (lack := planned.explain_lack_of_room(stores, observed.snapshot)):
        no_class = "" if snapshot_class else " This account can use no VolumeSnapshotClass for it either."
        refuse(f"{lack}{no_class} Enlarge the volumes.")
    return snapshot


def refuse_to_leave_upgrade_unfinished(ctx: Context) -> None:
    if (snapshot := ctx.observed.snapshot) and snapshot.is_upgrading:
        _refuse_run_that_cannot_complete(ctx, snapshot, "upgrade")


def plan_rollback_if_due(ctx: Context) -> Draft | None:
    """Plan a rollback that is requested or unfinished. Return None if there is none."""
    snapshot, spec = ctx.observed.snapshot, ctx.spec
    if snapshot is None or not _is_rollback_due(ctx, snapshot):
        return None
    if not snapshot.failure and not _is_image_of(snapshot, spec.image):
        return _plan_giving_up(ctx, snapshot)
    if snapshot.is_rolling_back:
        _refuse_run_that_cannot_complete(ctx, snapshot, "rollback")
    if snapshot.stage is Stage.CHECKING and snapshot.has_newer_stores and _has_somebody_let_writers_in(ctx, snapshot):
        giving_up = Remedy("upgrade", {"image": snapshot.target}, is_decision=True)
        remedy = f"Give it up, and then begin it anew: {giving_up.format_command()}"
        raise Refusal(
            "somebody has let clients write since the rollback's last backup",
            Reason.INTERRUPTED,
            remedy,
            remedies=[giving_up],
        )
    if snapshot.stage is Stage.KEPT and (verdict := judge_snapshot(ctx, snapshot)).never:
        remedy = "For the old release, restore a backup."
        raise Refusal(f"the snapshot cannot be used: {verdict.why}", Reason.SNAPSHOT, remedy)
    has_newer_rows = not snapshot.is_rolling_back and upgrade.may_clients_have_written(ctx)
    obstacle = rollback.explain_impossible_backup(ctx) if has_newer_rows else ""
    loads = not obstacle if has_newer_rows else bool(snapshot.backup)
    saves_first = has_newer_rows and ctx.observed.nodes is not None and not _has_done(ctx, Kind.SAVE)
    plan = planned.plan_rollback(spec, ctx.observed, ctx.profile, snapshot, saves_first=saves_first, loads=loads)
    if not plan.steps:
        return Draft(plan)
    if not has_newer_rows:
        return Draft(plan, preflight=(partial(_refuse_other_location, snapshot=snapshot), *USUAL_CHECKS))
    return Draft(plan, preflight=(partial(_check_losses, snapshot=snapshot, obstacle=obstacle), *USUAL_CHECKS))


def _refuse_run_that_cannot_complete(ctx: Context, snapshot: Snapshot, work: str) -> None:
    """Raise Refusal if the run would leave this work unfinished. A role may leave it to the next, and a pause to later."""
    spec = ctx.spec
    if not (OperationName.UPGRADE in spec.operations or spec.defer or spec.paused or ctx.observed.paused_by):
        problem = f"the {work} of {spec.name} is unfinished: {snapshot.describe_effect()}"
        raise Refusal(
            problem,
            Reason.OPERATION_NOT_ALLOWED,
            snapshot.describe_ways_on(spec.name),
            remedies=snapshot.list_ways_on(spec.name),
            resumable=False,
        )


def _has_somebody_let_writers_in(ctx: Context, snapshot: Snapshot) -> bool:
    return (
        snapshot.sealed and bool(ctx.observed.nodes and ctx.observed.ready_pods) and not outage.read_if_read_only(ctx)
    )


def _plan_giving_up(ctx: Context, snapshot: Snapshot) -> Draft:
    """Plan to return to the new release if the user names its image, and no client can have written to the old one."""
    spec = ctx.spec
    problem = f"the rollback of {spec.name} to {snapshot.image} is unfinished"
    if snapshot.stage is Stage.RETURNED and _has_somebody_let_writers_in(ctx, snapshot):
        remedy = f"Somebody has let clients write, so complete it: {snapshot.format_rollback_command(spec.name)}"
        raise Refusal(problem, Reason.INTERRUPTED, remedy, remedies=snapshot.list_ways_on(spec.name)[:1])
    is_upgrade = "image" in spec.requested and OperationName.UPGRADE in spec.operations
    if not (snapshot.has_newer_stores and is_upgrade and is_same_image(spec.image, snapshot.target)):
        raise Refusal(
            problem, Reason.INTERRUPTED, snapshot.describe_ways_on(spec.name), remedies=snapshot.list_ways_on(spec.name)
        )
    if loss := volume_snapshots.explain_lost_newer_volume(ctx):
        remedy = f"Complete the rollback: {snapshot.format_rollback_command(spec.name)}"
        raise Refusal(loss, Reason.SNAPSHOT, remedy, remedies=snapshot.list_ways_on(spec.name)[:1])
    plan = planned.plan_giving_up(spec, snapshot)
    if snapshot.stage is Stage.RETURNED and _may_have_served_and_is_silent(ctx, snapshot):
        advice = (
            f"{snapshot.image} may have served, and no node can confirm that it is still read-only. Its stores would be "
            f"deleted. If nobody has let clients write, set {user_option_name('waive')} to {rollback.GATE}."
        )
        refuse_failed_gates(ctx, [Gate(rollback.GATE, "none", "one", False, advice)], plan.steps[0])
    if snapshot.stage is Stage.RETURNED and ctx.observed.nodes and ctx.observed.ready_pods:
        return Draft(plan, preflight=(partial(_check_unguarded_writes, snapshot=snapshot), *USUAL_CHECKS))
    return Draft(plan)


def _check_unguarded_writes(ctx: Context, plan: Plan, snapshot: Snapshot) -> None:
    """Raise Refusal if relational tables may have changed on the stores that would be deleted."""
    if rollback.GATE in ctx.spec.waive:
        return
    try:
        tables = join_first_few(direct_clients.list_written_tables(ctx, snapshot.returned_at), _MOST_NAMED_TABLES)
    except TaskError as error:
        tables = f"The search for changes has failed ({error.why}), so any relational table"
    if tables:
        advice = (
            f"{tables} may have changed since {snapshot.image} started. "
            f"{direct_clients.describe_risk(ctx)} To lose these changes, set {user_option_name('waive')} to {rollback.GATE}. "
            f"To keep them, complete the rollback: {snapshot.format_rollback_command(ctx.spec.name)}"
        )
        refuse_failed_gates(ctx, [Gate(rollback.GATE, "none", "one", False, advice)], plan.steps[0])


def _may_have_served_and_is_silent(ctx: Context, snapshot: Snapshot) -> bool:
    if (ctx.observed.nodes and ctx.observed.ready_pods) or outage.are_pods_held(ctx):
        return False
    return upgrade.may_have_served_since(ctx, snapshot.returned_at)


def _check_losses(ctx: Context, plan: Plan, snapshot: Snapshot, obstacle: str) -> Plan:
    """Raise Refusal if the rollback is not confirmed, or would lose rows without a waiver."""
    spec = ctx.spec
    losses = _describe_losses(ctx, snapshot, obstacle)
    unfit = ""
    if not obstacle:
        with suppress(TaskError):  # each backup asks again
            unfit = rollback.explain_unfit_tables(ctx)
    losses = f"{losses} {unfit}".rstrip()
    if obstacle or unfit:
        waiver = f"To accept the loss, set {user_option_name('waive')} to {rollback.GATE}."
        step = next(step for step in plan.steps if step.kind is Kind.ROLLBACK)
        refuse_failed_gates(ctx, [Gate(rollback.GATE, "none", "one", False, f"{unfit or losses} {waiver}")], step)
    if spec.confirm != spec.name:
        problem = f"{user_option_name('confirm')}: this would roll back {spec.name} to {snapshot.image}. {losses}"
        remedy = f"To confirm it: {snapshot.format_rollback_command(spec.name)}"
        raise Refusal(problem, Reason.INVALID_OPTION, remedy, option="confirm", resumable=False)
    return replace(plan, notices=(losses,))


def _is_image_of(snapshot: Snapshot, image: str) -> bool:
    """Return whether the image is that of the snapshot, or has the same release under another name."""
    release = parse_release_in_tag(image)
    is_renamed = release is not None and release == parse_release_in_tag(snapshot.image) != parse_release_in_tag(
        snapshot.target
    )
    return is_renamed or is_same_image(image, snapshot.image)


def _is_rollback_due(ctx: Context, snapshot: Snapshot) -> bool:
    """Return whether the run goes back by the snapshot. Where the old release can read the stores, it keeps them."""
    if snapshot.is_rolling_back:
        return True
    if snapshot.is_useless or not _is_image_of(snapshot, ctx.spec.image):
        return False
    if snapshot.is_upgrading:
        return ctx.spec.image != snapshot.target
    if ctx.spec.image == ctx.observed.image or planned.explain_outdated_snapshot(ctx.observed, snapshot):
        return False
    return ctx.observed.nodes is None or bool(release_gates.check_way_back(ctx, ctx.spec.image))


def _describe_losses(ctx: Context, snapshot: Snapshot, obstacle: str) -> str:
    moment = f"{snapshot.since} ({format_rounded_duration(ctx.observed.at.timestamp() - snapshot.seconds)} ago)"
    if obstacle and snapshot.backup:
        return (
            f"{obstacle}. ALL THAT WAS WRITTEN after backup {snapshot.backup} IS LOST, and only its time series return."
        )
    if obstacle:
        return f"{obstacle}, so no backup is possible. ALL THAT WAS WRITTEN since {moment} IS LOST, time series too."
    changed = "which have changed is not known"
    with suppress(TaskError):
        tables = rollback.open_newer_rows(ctx).list_changed_tables(snapshot.seconds)
        changed = f"changed or new: {join_first_few(tables, _MOST_NAMED_TABLES) or 'none'}"
    return (
        "Time series keep their rows, names and columns, but corrections of old values only if backups notice them. "
        f"Back to {moment} go: relational tables ({changed}), and the "
        "users, grants, settings and streams that the inventory does not declare. Dropped tables and deleted rows come "
        "back, and the longer retention holds. A backup will have the newer state of all databases, also of excluded "
        f"ones; backups of a selection never delete it. {direct_clients.describe_risk(ctx)} Stop such clients first, or "
        "what they write in the last seconds is in no backup."
    )


def _refuse_other_location(ctx: Context, _plan: Plan, snapshot: Snapshot) -> None:
    if snapshot.backup and rollback.open_newer_rows(ctx).location != snapshot.location:
        command = snapshot.format_rollback_command(ctx.spec.name, backup_location=snapshot.location)
        raise InputError("backup_location", f"the unfinished rollback needs its backup. Run: {command}")


def _has_done(ctx: Context, kind: Kind) -> bool:
    return any(parse_step_id(done).kind is kind for done in ctx.handover.steps)
