# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The backup that carries the rows of time series over a rollback. It implements `context.NewerRows`."""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass
from functools import partial

from .._backup.format import backup_files, retention
from .._backup.format.backup_files import Backup
from .._backup.options import BackupOptions
from .._backup.reconnecting_session import InternalSessions, OpenSession, RetryingSession
from .._backup.restoring import newer_rows, newer_tables, restore
from .._backup.restoring.loading import TableLoader
from .._backup.restoring.newer_tables import Survey
from .._backup.saving import run, unchanged_slices
from .._common.errors import Reason, TaskError
from . import workers
from .task import BackupTask


@dataclass(frozen=True)
class RollbackBackup:
    """The backup of one cluster. The task is only built when it is needed, because that opens the location."""

    location: str | None
    connect: t.Callable[[], OpenSession]
    build_task: t.Callable[[], BackupTask[BackupOptions]]

    def list_changed_tables(self, since: float) -> list[str]:
        with RetryingSession(InternalSessions(self.connect())) as session:
            return unchanged_slices.list_tables_changed_since(session, since)

    def save(self, *, is_read_only: bool) -> str:
        task = self.build_task()
        open_session = InternalSessions(task.connect(task.names)) if is_read_only else task.connect(task.names)
        while True:  # a continued backup is of an earlier moment
            helpers = run.NO_WORKERS if is_read_only else workers.prepare_saving(task)
            result = run.make_backup(
                task.location, open_session, task.options, task.call.show, workers=helpers, keeps_older=True
            )
            if not result.continued:
                # It is the only copy of what the rollback does not bring back.
                retention.protect_for_a_week(task.location, result.backup, "rollback")
                task.call.show(f"backup {result.backup.folder} has {result.backup.row_count:,} rows")
                return result.backup.folder

    def survey(self, folder: str, since: float) -> t.Mapping[str, t.Any]:
        with RetryingSession(InternalSessions(self.connect())) as session:
            return asdict(newer_tables.survey_old_stores(session, _read_backup(self.build_task(), folder), since))

    def prepare_tables(self, folder: str, survey: t.Mapping[str, t.Any]) -> None:
        task = self.build_task()
        left_out = newer_tables.prepare_tables(_build_loader(task, folder), Survey(**survey))
        for warning in restore.format_not_restored_warnings(left_out):
            task.warn(warning)

    def load(self, folder: str, survey: t.Mapping[str, t.Any]) -> list[str]:
        task = self.build_task()
        loader = _build_loader(task, folder)
        with retention.protect_from_removal(task.location, loader.backup, f"{task.names.namespace}-{task.names.name}"):
            return newer_rows.load_newer_rows(loader, Survey(**survey), partial(workers.prepare_loading, task))


def _build_loader(task: BackupTask[BackupOptions], folder: str) -> TableLoader:
    backup = _read_backup(task, folder)
    return TableLoader(task.connect(task.names), task.location, backup, task.options.parallel, task.call.show)


def _read_backup(task: BackupTask[BackupOptions], folder: str) -> Backup:
    if backup := backup_files.read_backup(task.location, folder):
        return backup
    remedy = "Bring it back, or run this on the machine that has it."
    raise TaskError(f"backup {folder} of this rollback is not in {task.location.url}", Reason.NOT_FOUND, remedy)
