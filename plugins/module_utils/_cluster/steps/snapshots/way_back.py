# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Puts back all stores or none, and starts the old release, or gives that up. Also deletes a snapshot."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, TaskError
from ...._common.log import suppress
from ...._common.times import format_utc
from ...context.context import Context
from ...context.live_snapshot import judge_snapshot
from ...plan.step import Step
from ...spec.images import is_same_image
from ...state.journal import Outcome
from ...state.snapshot import Method, Stage
from .. import durability, streams
from ..rollout import full_restart, statefulset
from ..wait_for_replicas import wait_for_replicas
from . import file_copies, outage, volume_snapshots
from .record import get_snapshot, update_snapshot, write_snapshot


class Storage(t.Protocol):
    """A way to keep the snapshot of all stores. Each function can be repeated."""

    def take(self, ctx: Context, step_id: str, /) -> None:
        """Take the snapshot of the stopped stores."""

    def check(self, ctx: Context, step_id: str, /) -> str:
        """Return why the snapshot is not whole; "" if it is."""

    def put_back(self, ctx: Context, step_id: str, /) -> None:
        """Replace the stores with the snapshot, and keep the replaced ones."""

    def undo_put_back(self, ctx: Context, step_id: str, /) -> None:
        """Give the pods the replaced stores again."""

    def delete(self, ctx: Context, step_id: str, /) -> None:
        """Delete the snapshot."""


def get_storage(ctx: Context) -> Storage:
    return volume_snapshots if get_snapshot(ctx).method is Method.VOLUME_SNAPSHOTS else file_copies


def start_old_release(ctx: Context, step: Step) -> None:
    """Continue from the stage CHECKING on, until the old release serves. It is still read-only then."""
    if get_snapshot(ctx).stage is Stage.GIVING_UP:
        if volume_snapshots.explain_lost_newer_volume(ctx):
            update_snapshot(ctx, stage=Stage.RETURNING)
        else:
            _bring_back_newer_stores(ctx, step)
    if get_snapshot(ctx).stage is Stage.CHECKING:
        outage.stop_and_hold_pods(ctx, step.id)
        _check_snapshot_or_keep_new_release(ctx, step)
        update_snapshot(ctx, stage=Stage.RETURNING)
    if (snapshot := get_snapshot(ctx)).stage is Stage.RETURNING:
        outage.stop_and_hold_pods(ctx, step.id)
        get_storage(ctx).put_back(ctx, step.id)
        stopped = {**ctx.observed.journal.streams, **snapshot.streams}
        returned = replace(
            get_snapshot(ctx), stage=Stage.RETURNED, returned_at=format_utc(), sealed=True, restored_volumes={}
        )
        write_snapshot(ctx, returned, hardened=snapshot.hardened, streams=stopped)
        ctx.report_progress(f"all stores are back as of {snapshot.since}")
        ctx.refresh_objects()
    if ctx.observed.journal.switching:
        build = full_restart.build_earlier_statefulset if snapshot.failure else statefulset.build_updated_statefulset
        outage.start_all_pods(ctx, step.id, build(ctx))


def _check_snapshot_or_keep_new_release(ctx: Context, step: Step) -> None:
    try:
        problem = get_storage(ctx).check(ctx, step.id)
    except TaskError as error:
        if error.reason in full_restart.NO_ROLLBACK_REASONS:
            raise
        if failure := get_snapshot(ctx).failure.get("msg", ""):
            update_snapshot(ctx, stage=Stage.TRYING, failure={})  # the user chooses between the two releases
        cause = f"{failure} The pods stay stopped, and no store was replaced: {error.why}".lstrip()
        raise TaskError(cause, error.reason, **error.facts) from error
    if problem:
        _keep_new_release_and_raise(ctx, step, problem)


def _bring_back_newer_stores(ctx: Context, step: Step) -> None:
    outage.stop_and_hold_pods(ctx, step.id)
    update_snapshot(ctx, stage=Stage.GIVING_UP)
    get_storage(ctx).undo_put_back(ctx, step.id)
    update_snapshot(ctx, stage=Stage.CHECKING)
    ctx.report_progress(f"all stores are as {get_snapshot(ctx).target} has left them")
    ctx.refresh_objects()


def give_up_rollback(ctx: Context, step: Step) -> None:
    """Start the new release on its own stores again. The snapshot stays, so that the rollback can be repeated."""
    if get_snapshot(ctx).stage is not Stage.CHECKING:
        _bring_back_newer_stores(ctx, step)
    outage.start_all_pods(ctx, step.id, statefulset.build_updated_statefulset(ctx))
    outage.resume_scheduled_backups(ctx)
    snapshot = get_snapshot(ctx)
    operation = ctx.observed.journal.operation
    upgrade = replace(operation, was={**operation.was, "image": snapshot.image})  # or the history would call it undone
    write_snapshot(ctx, replace(snapshot, target=ctx.spec.image), operation=upgrade)
    outage.end_outage(ctx, step.id, Stage.KEPT)
    durability.bring_mode_into_force(ctx, step)  # the journal may have had the settings of the older stores
    wait_for_replicas(ctx, step.id)
    report_way_back(ctx)


def report_way_back(ctx: Context) -> None:
    """Say what the user can do with the snapshot, or warn that a rollback could not begin now."""
    snapshot = get_snapshot(ctx)
    if (verdict := judge_snapshot(ctx, snapshot)).done:
        ctx.report_progress("test your applications; then playbook finalize deletes the snapshot")
        ctx.report_progress(f"until then, playbook upgrade with the image {snapshot.image} rolls back")
    else:
        state = "NO ROLLBACK IS POSSIBLE" if verdict.never else "a rollback would have to wait"
        ctx.warn(f"{ctx.spec.name} is upgraded, but {state}: {verdict.why}.")


def _keep_new_release_and_raise(ctx: Context, step: Step, problem: str) -> t.NoReturn:
    failure = get_snapshot(ctx).failure.get("msg", "")
    if not is_same_image(str(ctx.observed.image), get_snapshot(ctx).target) and get_snapshot(ctx).has_newer_stores:
        # An earlier attempt has written the template of the old release, which must not start on these stores.
        remedy = f"Give the rollback up: {get_snapshot(ctx).format_upgrade_command(ctx.spec.name)}"
        raise TaskError(f"the snapshot cannot be used: {problem}", Reason.SNAPSHOT, remedy)
    update_snapshot(ctx, stage=Stage.KEPT, outdated=problem, failure={}, backup="", location="")
    outage.resume_scheduled_backups(ctx)
    with suppress(TaskError):  # it may be the reason for the rollback that they do not start
        outage.start_all_pods(ctx, step.id, None)
        outage.end_outage(ctx, step.id, Stage.KEPT)
    cause = f"{failure} The snapshot cannot be used: {problem}".lstrip()
    remedy = f"No store was replaced, and the pods have {ctx.observed.image}. For the old release, restore a backup."
    raise TaskError(cause, Reason.SNAPSHOT, remedy)


def undo_failed_upgrade(ctx: Context, step: Step) -> None:
    """Complete the return from a failed upgrade. Raise its failure, unless this run asks for the old image."""
    start_old_release(ctx, step)
    snapshot = get_snapshot(ctx)
    outage.end_outage(ctx, step.id, Stage.LOADING)
    streams.start_streams(ctx, step)
    update_snapshot(ctx, stage=Stage.SPENT)
    with suppress(TaskError):  # the upgrade may have failed because no helper pod can run; a later run tries again
        delete_snapshot(ctx, step)
    if ctx.spec.image != snapshot.image:
        ctx.write_journal(ctx.observed.journal.end_operation(format_utc(), Outcome.ROLLED_BACK))
        failure = snapshot.failure
        doubt = ", unless a client has bypassed the Services with COPY or WITH" if snapshot.tried_at else ""
        outcome = (
            f"All pods run {snapshot.image} again, with the stores from before the upgrade. No row is lost{doubt}."
        )
        raise TaskError(f"{failure['msg']} {outcome}", failure["reason"], node=failure.get("node"), rolled_back=True)


def delete_snapshot(ctx: Context, step: Step) -> None:
    update_snapshot(ctx, stage=Stage.SPENT)
    get_storage(ctx).delete(ctx, step.id)
    if not get_snapshot(ctx).sealed:  # otherwise only this record tells a later run to let clients write
        write_snapshot(ctx, None)
    ctx.report_progress("the snapshot is deleted")
