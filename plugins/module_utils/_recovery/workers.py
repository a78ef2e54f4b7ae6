# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether workers move the rows of a backup or a restore, and what becomes of those of an earlier run."""

from __future__ import annotations

import json
import typing as t
from functools import cache, partial

from .._backup.format.backup_files import Backup
from .._backup.options import BackupOptions, CommonOptions
from .._backup.restoring.restore_plan import RestorePlan
from .._backup.restoring.shares import RunWorkers, Work, WorkOrder
from .._backup.saving import run
from .._backup.storage.destination import read_ca_file
from .._cluster.spec import backup_schedule
from .._common.errors import InputError, Reason, TaskError
from .._common.wording import user_option_name
from .job import LOCAL_DIRECTORY, WorkerJob
from .task import BackupTask

_USUAL_COUNT, _MOST_WORKERS = 4, 32
_LARGE_WORK = 50_000_000  # values; a run needs some minutes for them


def choose_worker_count(requested: int | None, values: int) -> int:
    """Return how many workers move so many values of time series; 0 if the run does it."""
    if requested is None:
        return _USUAL_COUNT if values >= _LARGE_WORK else 0
    return requested if values else 0


def refuse_invalid_worker_count(count: int | None) -> None:
    if count is not None and not 0 <= count <= _MOST_WORKERS:
        raise InputError("workers", f"{count} is not allowed. Use 1 to {_MOST_WORKERS} workers, or 0 for none.")


def prepare_loading(
    task: BackupTask[CommonOptions], plan: RestorePlan, values: int | None = None, *, future_claim: str | None = None
) -> RunWorkers | None:
    """Return the function that lets workers load a plan's time series, or so many values; None if the run does it."""
    options = task.options
    if values is None:
        series = (table.item for table in plan.tables if table.item.series)
        values = sum(plan.backup.count_rows_of(item.id) * len(item.columns) for item in series)
    count = choose_worker_count(options.workers, values)
    if not count or plan.limits.deadline is not None:
        return None
    job = _build_job(task)
    if plan.history_later:  # the cluster may not exist yet
        obstacle = "" if "://" in options.location or future_claim else LOCAL_DIRECTORY
    else:
        obstacle = job.find_obstacle()
    if obstacle and options.workers:
        job.explain_work_without_workers(obstacle)
    return None if obstacle else partial(_load, job, count)


def _load(
    job: WorkerJob,
    count: int,
    order: WorkOrder,
    record_share: t.Callable[[range], None],
    report_progress: t.Callable[[], None],
) -> None:
    """Start the Job or find that of an earlier run, and wait for its end. Raise TaskError if one loads other tables."""
    earlier = job.read_earlier_state()
    if earlier and earlier.order.includes(order) and (earlier.is_complete or not earlier.has_ended):
        job.say(f"the workers of an earlier run go on (Job {job.names.workers})")
        job.wait(earlier.order, record_share, report_progress)
    elif earlier is None or earlier.has_ended:
        count = count if job.allows_several_workers() else 1
        if job.start(order.divide(count), count):
            job.wait(order.divide(count), record_share, report_progress)
    elif earlier.order.work is Work.BACKUP:
        job.explain_work_without_workers("they are making a backup")
    else:
        folder = earlier.order.backup
        remedy = (
            f"To finish that, repeat its run with {user_option_name('backup')}={folder.rpartition('/')[2]}. "
            f"To stop them: kubectl delete configmap -n {job.names.namespace} {job.names.workers}"
        )
        raise TaskError(f"workers still load other tables, from backup {folder}", Reason.LOCKED, remedy)


def prepare_saving(task: BackupTask[BackupOptions]) -> run.Workers:
    """Return the workers for a large backup. If those of an earlier run make the same one, wait for them first."""
    options = task.options
    if options.workers == 0 or options.as_of or task.call.check:
        return run.NO_WORKERS
    # The run itself saves the identity, and prunes.
    job = _build_job(
        task, databases=options.databases, tables=options.tables, passwords=options.passwords, reread=options.reread
    )
    request = json.dumps([task.location.url, run.parse_backup_request(options).stored_options])
    earlier = job.read_earlier_state()
    if earlier and earlier.order.request == request:
        job.say(f"the workers of an earlier run go on (Job {job.names.workers}); then this run adds what is new")
        job.wait(earlier.order)

    @cache
    def can_workers_run() -> bool:
        # Those of a restore stay until its run has seen their result.
        other = job.read_earlier_state()
        is_busy = other and (other.order.work is not Work.BACKUP or not other.has_ended)
        obstacle = "they have other work" if is_busy else job.find_obstacle()
        if obstacle and options.workers:
            job.explain_work_without_workers(obstacle)
        return not obstacle

    def choose_count(values: int) -> int:
        count = choose_worker_count(options.workers, values)
        if not count or not can_workers_run():
            return 0
        return count if job.allows_several_workers() else 1

    def save(backup: Backup) -> bool:
        order = WorkOrder(
            backup.folder, Work.BACKUP, shares=backup.share_count, seconds=backup.seconds, request=request
        )
        if not can_workers_run() or not job.start(order, order.shares):
            return False
        job.wait(order)
        return True

    return run.Workers(choose_count, save)


def _build_job(task: BackupTask[CommonOptions], **more_settings: object) -> WorkerJob:
    options = task.options
    settings = {"location": options.location, **options.s3, "parallel": options.parallel, **more_settings}
    settings = {name: value for name, value in settings.items() if value is not None}
    if "://" in options.location:
        settings = read_ca_file(settings)
    if options.worker_env:  # a rebuilt cluster has no schedule yet
        settings |= backup_schedule.parse_backup_options({"env": options.worker_env}, ())
    return WorkerJob(
        client=task.client,
        names=task.names,
        options=settings,
        say=task.call.show,
        warn=task.warn,
        check_guard=task.check_guard,
    )
