# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Rolls back to the snapshot, and keeps the rows that time series have got since."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.log import log_ignored_error, suppress
from ...._common.wording import join_first_few, user_option_name
from ...._engine.errors import EngineError
from ...._engine.release_pairs import parse_release_in_tag
from ...._sql.objects import declared
from ...context import loaded_rows
from ...context.context import Context, NewerRows
from ...context.waiting import wait_until_done
from ...gates.gate import Gate
from ...plan.step import RestartStep, Step
from ...plan.step_kinds import Kind
from ...spec.operation_names import OperationName
from ...state.snapshot import Stage
from ...state.verdict import DONE, Verdict
from .. import certificates, durability, hardening, sql_objects
from ..part import Part
from ..remove import check_no_backup_runs
from ..rollout import full_restart, restart_gates
from ..rollout.release_gates import find_time_series
from ..wait_for_replicas import wait_for_replicas
from . import outage, volume_snapshots, way_back
from .record import get_snapshot, update_snapshot, write_snapshot
from .upgrade import may_clients_have_written

GATE = "rollback_backup"
_INSERTS = "SELECT node_id FROM kwdb_internal.cluster_queries WHERE query ILIKE 'INSERT%' AND application_name NOT LIKE '$ internal%'"
_FIRST_WITH_SPARSE_TABLES = (3, 2, 2)
_AFTER_USERS = ("databases", "grants", "settings", "zones")


def explain_impossible_backup(ctx: Context) -> str:
    """Return why this run cannot back up the new release; "" if it can try."""
    if ctx.observed.nodes is None:
        return "No node answers"
    if ctx.open_newer_rows and ctx.open_newer_rows(ctx).location is None:
        return f"{user_option_name('backup_location')} is not set"
    return ""


def open_newer_rows(ctx: Context) -> NewerRows:
    if ctx.open_newer_rows is None:
        raise ValueError("internal error: this task cannot roll back")
    return ctx.open_newer_rows(ctx)


def explain_unfit_tables(ctx: Context) -> str:
    """Return which time series the old release cannot have, and what to do; "" if it can have all."""
    image = get_snapshot(ctx).image
    release = parse_release_in_tag(image)
    if release and release < _FIRST_WITH_SPARSE_TABLES and (tables := open_newer_rows(ctx).list_sparse_tables()):
        return (
            f"{image} has no sparse tables, so the rows of {join_first_few(tables, 10)} would stay only in the backup. "
            "Copy them into ordinary time series, drop the sparse ones, and run again."
        )
    return ""


def check_snapshot_and_save(ctx: Context, step: Step) -> None:
    """Do the long part of the backup while clients write, so that little is left when they are shut out."""
    if problem := way_back.get_storage(ctx).check(ctx, step.id):
        raise Refusal(
            f"the snapshot cannot be used: {problem}", Reason.SNAPSHOT, "For the old release, restore a backup."
        )
    _save_or_raise(ctx)


def _save_or_raise(ctx: Context) -> None:
    """Back up the new release, and record the backup. After a failure, go on only if the user has waived it."""
    try:
        if obstacle := explain_impossible_backup(ctx):
            raise TaskError(obstacle, GATE)
        _save(ctx)
    except TaskError as error:
        if error.reason in full_restart.NO_ROLLBACK_REASONS:
            raise
        if GATE not in ctx.spec.waive:
            waiver = f"{user_option_name('waive')}={GATE}"
            error.add_remedy(f"Nothing was rolled back. To lose what no backup has, run again with {waiver}.")
            raise
        ctx.report_progress(f"going on without this backup ({GATE} is waived): {error.why}")


def _save(ctx: Context) -> None:
    rows, is_last = open_newer_rows(ctx), get_snapshot(ctx).sealed
    if is_last:
        rows.end_client_sessions()
        ctx.report_progress("the database is read-only, and the sessions of clients are ended; backing up the rest")
    if GATE not in ctx.spec.waive and (problem := explain_unfit_tables(ctx)):
        raise TaskError(problem, GATE)
    folder = rows.save(is_read_only=is_last)
    update_snapshot(ctx, backup=folder, location=rows.location)
    # Another backup would not help, because such a client can write again before the pods have stopped.
    if is_last and (unsaved := rows.list_unsaved_tables(folder)):
        cause = f"clients go on writing to {join_first_few(unsaved, 10)}, although the database is read-only"
        raise TaskError(cause, GATE, "Stop these clients, and run again.")


def gates_before_rollback(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates before the pods stop. The health of the new release is not among them."""
    if get_snapshot(ctx).is_rolling_back or ctx.observed.nodes is None:
        return []
    return [check_no_backup_runs(ctx), *restart_gates.check_all_pods_can_restart(ctx, step)]


def roll_back(ctx: Context, step: RestartStep) -> None:
    if get_snapshot(ctx).failure:
        way_back.undo_failed_upgrade(ctx, step)
        return
    if not get_snapshot(ctx).is_rolling_back:
        _begin(ctx, step)
    way_back.start_old_release(ctx, step)
    if (snapshot := get_snapshot(ctx)).backup and snapshot.stage is Stage.RETURNED:
        rows = open_newer_rows(ctx)
        update_snapshot(ctx, survey=rows.survey(snapshot.backup, snapshot.seconds, snapshot.survey))
        update_snapshot(ctx, survey=rows.carry_back_schema(snapshot.backup, get_snapshot(ctx).survey))
    outage.end_outage(ctx, step.id, Stage.LOADING)


def _begin(ctx: Context, step: Step) -> None:
    if get_snapshot(ctx).stage is Stage.TAKING:  # no store has changed
        update_snapshot(ctx, stage=Stage.RETURNED)
        return
    outage.suspend_scheduled_backups(ctx)
    if may_clients_have_written(ctx):
        update_snapshot(ctx, stage=Stage.KEPT)
        try:
            _shut_out_writers_and_save(ctx, step)
        except (TaskError, EngineError):
            with suppress(EngineError):
                outage.let_writers_in(ctx, step.id)
                hardening.restore_settings(ctx)
            outage.resume_scheduled_backups(ctx)
            raise
    before = full_restart.describe_present_template(ctx, Kind.FULL_STOP, OperationName.UPGRADE, is_offline=True)
    write_snapshot(ctx, replace(get_snapshot(ctx), stage=Stage.CHECKING), switching=before)


def _shut_out_writers_and_save(ctx: Context, step: Step) -> None:
    if not explain_impossible_backup(ctx):
        try:
            if not get_snapshot(ctx).sealed:
                hardening.make_rows_durable(ctx)
            outage.shut_out_writers(ctx)
            outage.wait_until_nodes_have_mode(ctx, step.id, is_read_only=True)
            wait_until_done(ctx, lambda: _check_no_insert_runs(ctx), step.id, poll_seconds=0.5)
        except EngineError:
            if GATE not in ctx.spec.waive:
                raise
            log_ignored_error()
    _save_or_raise(ctx)


def _check_no_insert_runs(ctx: Context) -> Verdict:
    rows = ctx.engine.run_query(_INSERTS)
    return Verdict.not_yet(f"an INSERT is still running on node {rows[0]['node_id']}") if rows else DONE


def load_newer_rows(ctx: Context, step: Step) -> None:
    """Bring back logins, declared objects and the rows of time series. Raise TaskError if some are not back."""
    snapshot = get_snapshot(ctx)
    volume_failure = volume_snapshots.enlarge_restored_claims(ctx, step)
    durability.bring_mode_into_force(ctx, step)  # the stores have the settings of the snapshot's time
    if ctx.spec.is_secure and ctx.observed.decoded_secret_data(ctx.names.app).get("password"):
        certificates.create_app_user(ctx, step)
    _apply_declared_objects(ctx, step, ("streams", *_AFTER_USERS))
    earlier_crashes = loaded_rows.list_crashes(ctx) if snapshot.backup else frozenset()
    problems = open_newer_rows(ctx).prepare_tables(snapshot.backup, snapshot.survey) if snapshot.backup else []

    def load_again() -> None:
        problems[:] = open_newer_rows(ctx).prepare_tables(snapshot.backup, snapshot.survey)
        problems.extend(open_newer_rows(ctx).load(snapshot.backup, snapshot.survey))

    failure = _apply_declared_objects(ctx, step, ("streams",)) or volume_failure
    if snapshot.backup:
        backup = f"backup {snapshot.location}/{snapshot.backup}"
        problems += open_newer_rows(ctx).load(snapshot.backup, snapshot.survey)
        if find_time_series(ctx) != []:
            loaded_rows.secure_rows(ctx, earlier_crashes, load_again, ctx.warn)
        if problems:
            _raise_or_warn_of_missing_rows(
                ctx, f"some rows or devices of {backup} are not back: {join_first_few(problems, 3, '; ')}"
            )
        ctx.warn(f"{ctx.spec.name}: all but time series is as of {snapshot.since}. The newer state is in {backup}.")
    wait_for_replicas(ctx, step.id)
    outage.resume_scheduled_backups(ctx)
    update_snapshot(ctx, stage=Stage.SPENT)
    if failure:
        cause = f"the rollback has brought back the rows, but not all that the inventory declares: {failure.why}"
        raise TaskError(cause, failure.reason, "Correct the cause, then run playbook deploy.", **failure.facts)


def _apply_declared_objects(ctx: Context, step: Step, omitted_options: t.Collection[str]) -> TaskError | None:
    """Apply what the inventory declares. Return a failure, which must not keep the rows from coming back."""
    try:
        if declared.parse_declared_objects(ctx.spec.values) != declared.DeclaredObjects():
            sql_objects.apply_sql_changes(ctx, [step], omitted_options)
    except TaskError as error:
        if error.reason in full_restart.NO_ROLLBACK_REASONS:
            raise
        return error
    return None


def _raise_or_warn_of_missing_rows(ctx: Context, problem: str) -> None:
    if GATE not in ctx.spec.waive:
        remedy = (
            "The cluster is open, and streams and backups wait. Correct the cause and run again, or go on without these "
            f"rows with {user_option_name('waive')}={GATE}."
        )
        raise TaskError(problem, Reason.DIFFERS, remedy)
    ctx.warn(f"{ctx.spec.name}: {problem}.")


PARTS = {
    Kind.SAVE: [Part(check_snapshot_and_save)],
    Kind.ROLLBACK: [Part(roll_back, gates=gates_before_rollback)],
    Kind.RELOAD: [Part(load_newer_rows)],
}
