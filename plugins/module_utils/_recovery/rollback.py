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
from .._backup.reconnecting_session import REFUSAL_REASONS, InternalSessions, OpenSession, RetryingSession
from .._backup.refusals import ignore_failures
from .._backup.restoring.loading import TableLoader
from .._backup.rollback import last_writes, migrations, names, newer_rows, newer_tables, older_tables
from .._backup.rollback.survey import Survey, survey_old_stores
from .._backup.saving import run, unchanged_slices
from .._common.errors import Reason, TaskError
from .._common.identity_secrets import Secrets
from .._common.wording import join_first_few
from .._sql.objects.change import quote_identifier
from . import workers
from .task import BackupTask


@dataclass(frozen=True)
class RollbackBackup:
    """The backup of one cluster. The task is only built when it is needed, because that opens the location."""

    location: str | None
    connect: t.Callable[[], OpenSession]
    build_task: t.Callable[[], BackupTask[BackupOptions]]
    read_secrets: t.Callable[[], Secrets] = dict

    def _open_session(self) -> RetryingSession:
        return RetryingSession(InternalSessions(self.connect()))

    def list_changed_tables(self, since: float, time_limit: int | None = None) -> list[str]:
        with self._open_session() as session:
            if time_limit:
                session.limit_statements(time_limit)
            return unchanged_slices.list_tables_changed_since(session, since)

    def list_sparse_tables(self) -> list[str]:
        query = "SELECT table_name FROM {}.information_schema.tables WHERE table_type LIKE 'SPARSE%'"
        with self._open_session() as session:
            return [
                f"{database}.{row['table_name']}"
                for database in names.list_series_databases(session)
                for row in session.run_sql(query.format(quote_identifier(database)))
            ]

    def end_client_sessions(self) -> None:
        with self._open_session() as session:
            last_writes.end_client_sessions(session)

    def list_unsaved_tables(self, folder: str) -> list[str]:
        backup = _read_backup(self.build_task(), folder)
        with self._open_session() as session:
            last_writes.end_client_sessions(session)
            return last_writes.list_unsaved_tables(session, backup)

    def save(self, *, is_read_only: bool) -> str:
        task = self.build_task()
        open_session = InternalSessions(task.connect(task.names)) if is_read_only else task.connect(task.names)
        secrets = self.read_secrets() if task.options.key else {}
        while True:  # a continued backup is of an earlier moment
            helpers = run.NO_WORKERS if is_read_only else workers.prepare_saving(task)
            result = run.make_backup(
                task.location,
                open_session,
                task.options,
                task.call.show,
                secrets=secrets,
                workers=helpers,
                keeps_older=True,
            )
            if not result.continued:
                # It is the only copy of what the rollback does not bring back.
                retention.protect_for_a_week(task.location, result.backup, "rollback", task.warn)
                task.call.show(f"backup {result.backup.folder} has {result.backup.row_count:,} rows")
                return result.backup.folder

    def survey(self, folder: str, since: float, earlier: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        known = Survey(**{**earlier, "since": since})
        if known.backup == folder:
            return earlier
        with self._open_session() as session:
            return asdict(survey_old_stores(session, _read_backup(self.build_task(), folder), known))

    def carry_back_schema(self, folder: str, survey: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        task = self.build_task()
        backup = _read_backup(task, folder)
        with RetryingSession(InternalSessions(task.connect(task.names))) as session:
            carried = older_tables.carry_back_schema(session, backup, Survey(**survey), task.warn)
            with ignore_failures(
                *REFUSAL_REASONS, Reason.DAMAGED
            ):  # `prepare_tables` reports it, when clients can write
                migrations.record_newer_migrations(session, task.location, backup, carried)
        return asdict(carried)

    def prepare_tables(self, folder: str, survey: t.Mapping[str, t.Any]) -> list[str]:
        task = self.build_task()
        loader = _build_loader(task, folder)
        with RetryingSession(loader.open_session) as session:
            if files := migrations.record_newer_migrations(session, task.location, loader.backup, Survey(**survey)):
                task.warn(
                    f"{task.names.name}: these migrations are recorded as incomplete: {join_first_few(files, 10)}. "
                    "Playbook migrate repeats those without time series, and stops at the others."
                )
        return newer_tables.prepare_tables(loader, Survey(**survey), task.warn)

    def load(self, folder: str, survey: t.Mapping[str, t.Any]) -> list[str]:
        task = self.build_task()
        loader = _build_loader(task, folder)
        with task.protect(loader.backup):
            return newer_rows.load_newer_rows(loader, Survey(**survey), partial(workers.prepare_loading, task))


def _build_loader(task: BackupTask[BackupOptions], folder: str) -> TableLoader:
    backup = _read_backup(task, folder)
    return TableLoader(task.connect(task.names), task.location, backup, task.options.parallel, task.call.show)


def _read_backup(task: BackupTask[BackupOptions], folder: str) -> Backup:
    if backup := backup_files.read_backup(task.location, folder):
        return backup
    remedy = "Bring it back, or run this on the machine that has it."
    raise TaskError(f"backup {folder} of this rollback is not in {task.location.url}", Reason.NOT_FOUND, remedy)
