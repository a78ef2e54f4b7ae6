# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes the snapshot, and tries the new release while no client can write."""

from __future__ import annotations

from dataclasses import replace

from ...._common.errors import TaskError
from ...._common.log import suppress
from ...._common.times import format_utc, to_unix_time
from ...._common.types import Object
from ...._common.wording import join_first_few
from ...._engine.errors import EngineError
from ...._kube.errors import KubeError
from ...context.context import Context
from ...plan.step import RestartStep, SnapshotStep, Step
from ...plan.step_kinds import Kind
from ...spec.operation_names import OperationName
from ...state.records import Failure
from ...state.snapshot import Stage
from .. import hardening, streams
from ..part import Part
from ..rollout import full_restart, statefulset
from ..wait_for_replicas import wait_for_replicas
from . import direct_clients, outage, storage_probe, volume_snapshots, way_back
from .record import get_snapshot, update_snapshot, write_snapshot

_CREATION_SECONDS = 600  # within which the pods of a start were created, by another machine's clock
_ANSWER_SECONDS = 60  # a query would wait for ever for a range whose nodes have crashed
_STATUS_SECONDS = 5  # within which a kubelet first reports a pod as not ready


def take_snapshot(ctx: Context, step: SnapshotStep) -> None:
    """Stop all pods and copy their stores. If that fails, start the old release again and raise TaskError."""
    if not ctx.observed.journal.switching:
        _shut_out_writers_and_begin(ctx, step)
    outage.stop_and_hold_pods(ctx, step.id)
    snapshot = get_snapshot(ctx)
    ctx.report_progress(f"all nodes have stopped; taking the snapshot ({snapshot.method})")
    try:
        way_back.get_storage(ctx).take(ctx, step.id)
    except (TaskError, KubeError) as error:
        failure = volume_snapshots.convert_refusal_of_storage(error)
        cause = f"the snapshot could not be taken: {failure.why}."
        _undo_and_raise(ctx, step, TaskError(cause, failure.reason), Stage.RETURNED)
    else:
        update_snapshot(ctx, stage=Stage.TRYING)


def _shut_out_writers_and_begin(ctx: Context, step: SnapshotStep) -> None:
    hardening.make_rows_durable(ctx)
    journal = ctx.observed.journal
    snapshot = replace(
        step.snapshot,
        id=format_utc(time_format="%Y%m%d-%H%M%S"),
        image=str(ctx.observed.image),
        target=ctx.spec.image,
        replicas=ctx.observed.replicas,
        streams=journal.streams,
        hardened=journal.hardened,
        sealed=True,
    )
    write_snapshot(ctx, replace(snapshot, stage=Stage.SEALING))
    outage.shut_out_writers(ctx)
    before = full_restart.describe_present_template(ctx, Kind.FULL_STOP, OperationName.UPGRADE, is_offline=True)
    write_snapshot(ctx, replace(snapshot, since=format_utc()), switching=before)


def _undo_and_raise(ctx: Context, step: Step, error: TaskError, stage: Stage) -> None:
    if error.reason in full_restart.NO_ROLLBACK_REASONS:
        raise error
    failure = Failure(reason=error.reason, msg=error.msg, node=error.facts.get("node"))
    update_snapshot(ctx, stage=stage, failure=failure)
    ctx.report_progress(f"{step.id} failed ({error.reason}): going back to {get_snapshot(ctx).image}")
    ctx.refresh_objects()
    way_back.undo_failed_upgrade(ctx, step)


def try_new_release(ctx: Context, step: RestartStep) -> None:
    """Start the new release, and let clients write once all pods serve. Otherwise go back and raise TaskError."""
    if not get_snapshot(ctx).sealed:  # an earlier attempt has let clients in
        hardening.make_rows_durable(ctx)
    if may_clients_have_written(ctx):
        update_snapshot(ctx, stage=Stage.KEPT, target=ctx.spec.image)
    else:
        tried_at = format_utc() if outage.are_pods_held(ctx) else get_snapshot(ctx).tried_at
        update_snapshot(ctx, watcher=ctx.call.run_id, tried_at=tried_at, target=ctx.spec.image)
    try:
        outage.start_all_pods(ctx, step.id, statefulset.build_updated_statefulset(ctx))
    except TaskError as error:
        if error.reason not in full_restart.NO_ROLLBACK_REASONS:
            _go_back_unless_written(ctx, step, error)
        raise
    outage.end_outage(ctx, step.id, Stage.KEPT)
    streams.stop_streams(ctx)  # notes those that a later step starts
    wait_for_replicas(ctx, step.id)
    way_back.report_way_back(ctx)


def _go_back_unless_written(ctx: Context, step: Step, error: TaskError) -> None:
    """Undo a failed start. If that could lose rows, keep the new stores and add the ways on to the error."""
    if not (cause := _explain_possible_writes(ctx)):
        _undo_and_raise(ctx, step, error, Stage.CHECKING)
        return
    update_snapshot(ctx, stage=Stage.KEPT)
    snapshot = get_snapshot(ctx)
    state = ", and clients are shut out until the next run" if snapshot.sealed else ""
    error.add_remedy(
        f"{cause}, so the new stores stay{state}. After a rollback, relational changes are only in its backup. "
        f"To decide on the rollback: {snapshot.format_rollback_command(ctx.spec.name)}"
    )


def _explain_possible_writes(ctx: Context) -> str:
    """Return why the release that has failed to start may have rows of its own; else ""."""
    if get_snapshot(ctx).stage is not Stage.TRYING:
        return "Clients may have written to the new release"
    if ctx.observed.ready_pods:
        ctx.report_progress("not all nodes have started; asking the others whether clients have written")
    with suppress(TaskError):
        tables = join_first_few(_list_written_tables(ctx), 10)
        return f"A client that bypasses the Services may have written to {tables}" if tables else ""
    ctx.refresh_pods()
    return "Most nodes serve, but have not answered whether clients have written" if _do_most_nodes_serve(ctx) else ""


def _do_most_nodes_serve(ctx: Context) -> bool:
    return 2 * len(ctx.observed.ready_pods) > ctx.observed.replicas


def _list_written_tables(ctx: Context) -> list[str]:
    """Give a majority time to answer: after a start, the query needs a new lease for each range."""
    seconds = ctx.spec.wait_timeout if _do_most_nodes_serve(ctx) else _ANSWER_SECONDS
    return direct_clients.list_written_tables(ctx, get_snapshot(ctx).tried_at, seconds)


def may_clients_have_written(ctx: Context) -> bool:
    """Return whether the new release may have rows of its own.

    It starts read-only, but somebody may have ended or passed that mode while no run was watching, if a node served.
    """
    snapshot = get_snapshot(ctx)
    if not snapshot.is_upgrading:
        return True
    if not snapshot.tried_at or snapshot.watcher == ctx.call.run_id or outage.are_pods_held(ctx):
        return False
    if ctx.observed.nodes is not None:
        with suppress(EngineError, TaskError):
            return not outage.read_if_read_only(ctx) or bool(_list_written_tables(ctx))
    return may_have_served_since(ctx, snapshot.tried_at)


def may_have_served_since(ctx: Context, start: str) -> bool:
    """Return False only if the pods are still those of this start, and none was ever ready."""
    pods = ctx.observed.pods.values()
    return not pods or not all(_was_never_ready_since(pod, to_unix_time(start) or 0.0) for pod in pods)


def _was_never_ready_since(pod: Object, moment: float) -> bool:
    created = to_unix_time(pod["metadata"].get("creationTimestamp")) or 0.0
    if created - moment > _CREATION_SECONDS:  # nothing is known of the pod before it
        return False
    status = pod.get("status") or {}
    ready: Object = next((item for item in status.get("conditions") or () if item["type"] == "Ready"), {})
    started = to_unix_time(status.get("startTime")) or 0.0
    changed = to_unix_time(ready.get("lastTransitionTime")) or 0.0
    return ready.get("status") != "True" and changed - started <= _STATUS_SECONDS


def open_database(ctx: Context, step: Step) -> None:
    outage.let_writers_in(ctx, step.id)
    outage.resume_scheduled_backups(ctx)


PARTS = {
    Kind.PROBE: [Part(storage_probe.probe_storage, changes_cluster=False)],
    Kind.SNAPSHOT: [Part(take_snapshot, gates=full_restart.gates_before_full_restart)],
    Kind.TRIAL: [Part(try_new_release, gates=full_restart.gates_before_full_restart)],
    Kind.OPEN: [Part(open_database)],
    Kind.GIVE_UP: [Part(way_back.give_up_rollback)],
    Kind.DISCARD: [Part(way_back.delete_snapshot)],
}
