# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restores a backup into an existing cluster, under its lock, and records whether the backup is verified."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from .._backup.format import backup_files, identity
from .._backup.format.backup_files import Backup
from .._backup.format.summary import backup_to_dict
from .._backup.options import RestoreOptions
from .._backup.reconnecting_session import OpenSession, RetryingSession
from .._backup.restoring import choice, damaged_files, restore_obstacles
from .._backup.restoring.limits import NO_LIMITS, Limits
from .._backup.restoring.restore import RestoreResult, SecureRows, format_not_restored_warnings, restore_backup
from .._backup.restoring.restore_plan import RestorePlan
from .._backup.restoring.shares import RunWorkers
from .._cluster.context.guard import Guard, warn_of_other_database
from .._cluster.spec.names import PROVED, Names, has_cluster_labels
from .._cluster.state.journal import Journal
from .._common.errors import Reason, Refusal, TaskError
from .._common.log import suppress
from .._common.times import format_duration, format_utc
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.errors import KubeError
from . import workers
from .crash_watch import CrashWatch
from .task import BackupTask, Result


def restore(
    task: BackupTask[RestoreOptions],
    backup: Backup,
    *,
    databases: dict[str, str] | None = None,
    tables: dict[str, str] | None = None,
    limits: Limits = NO_LIMITS,
    is_drill: bool = False,
) -> Result:
    """Restore a backup, or some of its databases or tables under these names. Return the result of kaiwudb_restore."""
    location, names = task.location, task.names
    guard = Guard(task.client, names, task.call, task.warn)
    guard.check()
    task = task.guarded_by(guard.check_cheaply)
    saved_identity = _open_identity(task, backup)
    if saved_identity:
        backup = saved_identity.add_to(backup)
    plan = choice.plan_restore(location, backup, databases, tables, task.options.include, task.read_suspect_periods)
    plan = replace(plan, limits=limits)
    open_session = task.connect(names)
    with RetryingSession(open_session) as session:
        warn_of_other_database(task.client, names, session.query_as_text, task.warn_at_once)
        leftovers = restore_obstacles.check_target_and_find_leftovers(session, plan)
    task.call.show(f"using backup {backup.folder}, as of {backup.formatted_time}")
    watch = CrashWatch(task, plan)
    keeps_series = not (is_drill or task.call.check) and any(table.item.series for table in plan.tables)
    if keeps_series and not (leftovers.partly_loaded or leftovers.completed):  # else they may have hit its first run
        watch.ignore_earlier_crashes()
    with task.protect(backup):
        result = _check_files_and_restore(task, guard, open_session, plan, watch.secure_rows if keeps_series else None)
    if leftovers.of_others:
        result["warnings"].append(
            f"interrupted restores have left the tables {', '.join(leftovers.of_others)}. Drop them if nobody needs them."
        )
    try:
        if keeps_series:
            watch.end_restore()
    except TaskError as error:
        error.facts.update(changed=True, warnings=result["warnings"])
        raise
    if saved_identity:
        return result | {"identity": "opened"}
    if not identity.has_identity(location, backup.folder):
        return result | {"identity": "none"}
    return result | {"identity": "wrong_key" if task.options.key else "closed"}


def _open_identity(task: BackupTask[RestoreOptions], backup: Backup) -> identity.Identity | None:
    """Return the backup's identity if the key opens it. Rows are not encrypted, so they do not need the right key."""
    options = task.options
    try:
        return identity.read_identity(task.location, backup.folder, options.key) if options.key else None
    except Refusal as error:
        if error.reason != Reason.WRONG_KEY or {"users", "settings"} & set(options.include):
            raise
        task.warn(f"{error.why}. This restore does not need it, but a rebuild from this backup would.")
        return None


def _check_files_and_restore(
    task: BackupTask[RestoreOptions],
    guard: Guard,
    open_session: OpenSession,
    plan: RestorePlan,
    secure_rows: SecureRows | None,
) -> Result:
    backup, began = plan.backup, time.monotonic()
    run_workers = workers.prepare_loading(task, plan)
    # Then the files of time series are checked when they are loaded.
    is_large = not task.call.check and (run_workers is not None or plan.limits.deadline is not None)
    if is_large:
        damaged_files.refuse_lost_files(task.location, plan)
    checked = replace(plan, history_later=is_large)
    damaged_files.refuse_damaged_files(task.location, checked, task.options.parallel, task.call.show)
    check_seconds = time.monotonic() - began
    restored = RestoreResult((), {})
    if not task.call.check:
        restored = _restore_under_lock(task, guard, open_session, plan, run_workers, secure_rows)
    differences = [table.differences for table in restored.tables if not table.same]
    description = f"{pluralize(len(plan.tables), 'table')} of backup {backup.folder}"
    result = {
        "changed": True,
        "backup": backup_to_dict(backup.summary),
        "tables": [vars(table) for table in restored.tables],
        "left_out": plan.left_out | restored.left_out,
        "warnings": [*format_not_restored_warnings(plan.left_out | restored.left_out), *differences],
        "server": task.client.server,
        "took": format_duration(time.monotonic() - began),
    }
    if task.call.check:
        msg = f"{task.names.name}: would restore {description}; all its files are correct"
        return result | {"status": [msg], "did": "would restore", "msg": msg}
    rows = pluralize(sum(table.rows for table in restored.tables), "row")
    outcome = f"rows and checksums are as of {backup.formatted_time}"
    if differences:
        outcome = f"found differences from the backup in {pluralize(len(differences), 'table')}"
    msg = f"{task.names.name}: restored {description}, {rows}; {outcome}"
    lines = [
        table.differences or f"{table.table}: {pluralize(table.rows, 'row')}, same as in the backup"
        for table in restored.tables
    ]
    return result | {
        "status": [msg, *lines],
        "seconds": round(time.monotonic() - began, 1),
        "history_seconds": round(check_seconds + restored.history_seconds, 1),
        "did": f"{pluralize(len(restored.tables), 'table')}, {rows}",
        "msg": msg,
    }


def _restore_under_lock(
    task: BackupTask[RestoreOptions],
    guard: Guard,
    open_session: OpenSession,
    plan: RestorePlan,
    run_workers: RunWorkers | None,
    secure_rows: SecureRows | None,
) -> RestoreResult:
    options = task.options
    with guard.hold():
        guard.check()
        try:
            restored = restore_backup(
                open_session,
                task.location,
                plan,
                options.parallel,
                task.call.show,
                options.accept_differences,
                run_workers,
                secure_rows,
            )
        except TaskError as error:
            if error.reason == Reason.DIFFERS:
                _record_verification(task, plan, error.facts["tables"])
            error.facts["changed"] = True
            raise
    _record_verification(task, plan, [vars(table) for table in restored.tables])
    return restored


def _record_verification(task: BackupTask[RestoreOptions], plan: RestorePlan, tables: list[dict[str, t.Any]]) -> None:
    """Save the result of the comparison in the backup, if all its tables were restored.

    Ignore failures to write, because the backup is verified anyway.
    """
    backup = plan.backup
    if backup.reaches or len(tables) != len(plan.tables) or {each.item.id for each in plan.tables} != set(backup.parts):
        return
    is_same = all(table["same"] for table in tables)
    verification = {
        "good": is_same,
        "at": format_utc(),
        "cluster": f"{task.names.name} in {task.names.namespace}",
        "tables": tables,
    }
    if (rows := sum(table["rows"] for table in tables)) < backup.row_count:
        verification["sample"] = rows
    with suppress(TaskError):
        backup_files.save_verification_result(task.location, backup, verification)
    if is_same:
        record_verification_in_lease(task.client, backup)


def read_cluster_id(client: Client, names: Names) -> str:
    """Return the database's cluster id from the cluster's journal; an empty text if it is not known."""
    with suppress(KubeError, TaskError):
        return Journal.from_configmap(client.get("ConfigMap", names.journal, names.namespace)).cluster_id or ""
    return ""


def record_verification_in_lease(client: Client, backup: Backup) -> None:
    """Write the time of a backup's verification to the Lease of its cluster, where playbook `status` reads it.

    Do nothing for a backup of single tables. Ignore errors of the API server, because the backup is verified anyway.
    """
    if not backup.summary.has_whole_databases or backup.summary.faults:
        return  # a backup of some tables does not verify the others
    names = Names(backup.cluster["name"], backup.cluster["namespace"])
    if read_cluster_id(client, names) != backup.cluster["id"]:
        return  # it was deleted, or replaced by another one with its name
    with suppress(KubeError):
        lease, note = client.get("Lease", names.backup, names.namespace), {PROVED: format_utc()}
        if lease is None:
            client.create(names.build_manifest("Lease", names.backup, annotations=note))
        elif has_cluster_labels(lease, names):
            client.patch("Lease", names.backup, names.namespace, {"metadata": {"annotations": note}})
