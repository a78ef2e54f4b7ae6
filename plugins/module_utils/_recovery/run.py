# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The phases of a rebuild. Each can be repeated, and a ConfigMap records which one is next.

1. Schema: create the saved Secrets and the cluster. Restore everything but the rows of time series. Clients can write.
2. History: apply the inventory's users and other SQL objects. Load the rows of time series, the newest first.
   A table or a part that is not whole stops nothing else. The run fails after this phase, and the next one tries again.
3. Deploy: apply the whole inventory, with streams and the backup schedule. Check the replicas of time series.
"""

from __future__ import annotations

import time
import typing as t
from contextlib import contextmanager
from dataclasses import dataclass, replace

from .._backup.pace import MESSAGE_INTERVAL
from .._backup.reconnecting_session import OpenSession, RetryingSession
from .._backup.restoring import damaged_files, restore
from .._backup.restoring.history import History
from .._backup.restoring.loading import TableLoader
from .._backup.restoring.restore_plan import RestorePlan
from .._backup.restoring.shares import RunWorkers
from .._backup.restoring.users_and_settings import format_password_update
from .._backup.storage.destination import Destination
from .._cluster.context.guard import Guard
from .._cluster.spec.names import Names
from .._cluster.state.journal import Journal
from .._cluster.state.rebuild import Phase, Rebuild
from .._common.call import ModuleCall
from .._common.errors import Reason, Refusal, TaskError
from .._common.log import suppress
from .._common.times import format_duration
from .._common.wording import join_first_few, pluralize, user_option_name
from .._kube.client import Client
from .._kube.errors import KubeError
from .logins import Logins

_MOST_RECORDED_CHARACTERS = 200  # for each table, because the record has to fit into a ConfigMap


def read_rebuild(client: Client, names: Names) -> Rebuild | None:
    return Rebuild.from_configmap(client.get("ConfigMap", names.rebuild, names.namespace))


@dataclass(kw_only=True, repr=False)
class RebuildRun:
    """One run of a rebuild, in a namespace that exists."""

    client: Client
    names: Names
    call: ModuleCall
    guard: Guard
    state: Rebuild
    location: Destination
    plan: RestorePlan
    logins: Logins
    root_hash: str | None  # of root's password
    deploy: t.Callable[[], dict[str, t.Any]]  # applies those options of the inventory that the phase allows
    connect: t.Callable[[], OpenSession]
    session_count: int
    accept_differences: bool
    secure_rows: restore.SecureRows
    check_replicas: t.Callable[[], None]
    run_workers: RunWorkers | None = None

    def __post_init__(self) -> None:
        self.left_out = dict(self.plan.left_out)  # what could not be restored, and why

    def check_files(self) -> None:
        """Read the files that are needed before the history, and skip the damaged ones from now on."""
        is_first_try = self.state.phase is Phase.SCHEMA
        tables = [table for table in self.plan.tables if is_first_try or str(table.item.id) in self.state.tables]
        self.plan = damaged_files.skip_damaged_files(
            self.location, self.plan, tables, self.session_count, self.call.show
        )
        for warning in self.damage_warnings:
            self.call.show(warning)

    @property
    def damage_warnings(self) -> list[str]:
        return [
            f"table {table.display_name} cannot come back whole: {self.plan.damaged[table.item.id]}"
            for table in self.plan.tables
            if table.item.id in self.plan.damaged
        ]

    def run(self) -> dict[str, t.Any]:
        """Do the remaining phases, and return the result of the last deployment."""
        if self.state.phase is Phase.SCHEMA:
            with self._hold_lock():
                self._create_secrets()
            self.deploy()
            with self._hold_lock():
                self._restore_schema()
        elif self.state.tables:
            with self._hold_lock():
                self.call.show(f"trying again to restore {pluralize(len(self.state.tables), 'table')}")
                plan = restore.plan_retry_of_tables(self.plan, set(map(int, self.state.tables)))
                self._record(tables=self._restore_tables(self.connect(), plan))
        if self.state.phase is Phase.HISTORY:
            self.deploy()
            self.call.show(f"open for clients after {format_duration(time.time() - self.call.handover.began)}")
            self._load_history()
            if any(table.item.series for table in self.plan.tables):
                self.secure_rows(self._load_history_again)
            with self._hold_lock():
                self._finish_history(self.connect())
        result = self.deploy()
        self.guard.check()  # during a pause, a deployment may succeed and leave steps for later
        self.check_replicas()  # before the last record, after which a run has nothing to do
        self._record(phase=Phase.DONE)
        return result

    @contextmanager
    def _hold_lock(self) -> t.Iterator[None]:
        with self.guard.hold():
            self.guard.check()
            self._raise_if_superseded()
            yield

    def _raise_if_superseded(self) -> None:
        current = read_rebuild(self.client, self.names) or self.state
        if (current.backup, current.phase) != (self.state.backup, self.state.phase):
            raise Refusal("another run has continued this rebuild meanwhile", Reason.LOCKED)

    def _record(self, **changes: t.Any) -> None:
        self.guard.check_lock()
        self.state = replace(self.state, **{"recorded": time.time(), **changes})
        self.client.apply(self.state.to_configmap(self.names))

    def _create_secrets(self) -> None:
        if read_rebuild(self.client, self.names) is None:  # afterwards a run may have renewed the certificates
            for secret in self.logins.secrets:
                self.client.apply(secret)
            self._record()

    def _restore_schema(self) -> None:
        self.call.show(f"restoring users, schema and relational tables of backup {self.plan.backup.folder}")
        open_session = self.connect()
        unfinished = self._restore_tables(open_session, self.plan)
        if self.root_hash:
            with RetryingSession(open_session) as session:
                session.run_sql(format_password_update("root", self.root_hash))
        journal = Journal.from_configmap(self.client.get("ConfigMap", self.names.journal, self.names.namespace))
        self._record(phase=Phase.HISTORY, cluster_id=journal.cluster_id, tables=unfinished)

    def _restore_tables(self, open_session: OpenSession, plan: RestorePlan) -> dict[str, str]:
        """Restore all but the history. Return what the record keeps of the tables that are not whole."""
        restored = restore.restore_backup(
            open_session,
            self.location,
            plan,
            self.session_count,
            self.call.show,
            self.accept_differences,
            secure_rows=self.secure_rows,
        )
        self.left_out |= restored.left_out
        self.left_out |= {f"a part of {table.table}": table.differences for table in restored.tables if not table.whole}
        for line in restore.format_not_restored_warnings(self.left_out):
            self.call.show(line)  # at once, because the end of the run may be days away
        return {str(table_id): why[:_MOST_RECORDED_CHARACTERS] for table_id, why in restored.unfinished.items()}

    def _load_history(self) -> None:
        """Load the history. While workers do so, the lock is free, so that a node can be added or replaced."""
        loader = TableLoader(self.connect(), self.location, self.plan.backup, self.session_count, self.call.show)
        history = History(loader, self.plan, self.state.parts, map(int, self.state.failed))
        began = time.monotonic()
        rows_at_start = history.position.rows

        def record_position() -> None:
            position = history.position
            rows_per_second = (position.rows - rows_at_start) / (time.monotonic() - began)
            self._record(
                parts=position.parts,
                failed={str(number): why for number, why in position.failed.items()},
                percent=100 * position.rows // history.rows if history.rows else 100,
                reaches=position.reaches,
                seconds_left=round((history.rows - position.rows) / rows_per_second) if rows_per_second else None,
            )

        def report_progress() -> None:
            if abs(time.time() - self.state.recorded) >= MESSAGE_INTERVAL:
                with suppress(KubeError):  # without this record, a later run only repeats some parts
                    record_position()
                self.call.show(self.state.describe(time.time()))

        def report_workers() -> None:
            if read_rebuild(self.client, self.names) is None:
                raise TaskError(
                    "somebody has removed the cluster during its rebuild.", Reason.NO_CLUSTER, resumable=False
                )
            self._raise_if_superseded()
            report_progress()

        self.call.show(f"loading {pluralize(history.rows - rows_at_start, 'row')} of time series, the newest first")
        if self.run_workers:
            history.let_workers_load(self.run_workers, report_workers)
        with self._hold_lock():
            history.load(report_progress)
            record_position()

    def _load_history_again(self) -> None:
        """Compare every part, and load what is missing. No log tells which rows a crash has lost."""
        with self._hold_lock():
            self._record(parts=0, failed={})
        self._load_history()

    def _finish_history(self, open_session: OpenSession) -> None:
        if self.state.tables:
            self._record(recorded=0)
            raise self._build_unfinished_tables_error()
        if self.state.failed:
            self._raise_or_accept_gaps()
        with RetryingSession(open_session) as session:
            self.left_out |= restore.finish_after_last_row(session, self.plan)
        self._record(phase=Phase.DEPLOY)

    def _build_unfinished_tables_error(self) -> TaskError:
        tables = self.state.tables
        problem = (
            f"{pluralize(len(tables), 'table')} did not come back whole: {join_first_few([*tables.values()], 3, '; ')}"
        )
        table = next(target for target in reversed(self.plan.targets) if str(target.item.id) in tables)
        remedy = (
            "The cluster is open, and streams and backups wait. What could be loaded of such a table has a temporary "
            f"name, such as {table.temporary_sql_name}. Correct the cause, or drop that table and restore "
            f"{table.display_name} from an older backup; then run again. Or take the tables as they are with "
            f"{user_option_name('accept_differences')}=true."
        )
        return TaskError(problem, Reason.DIFFERS, remedy)

    def _raise_or_accept_gaps(self) -> None:
        gaps = f"{pluralize(len(self.state.failed), 'part')} of the history"
        causes = join_first_few(sorted(self.state.failed.values(), key=bool, reverse=True), 3, "; ")
        if not self.accept_differences:
            self._record(recorded=0)
            remedy = (
                "All other rows are back, and streams and backups wait. Run again to retry, or accept the gaps with "
                f"{user_option_name('accept_differences')}=true."
            )
            raise TaskError(f"{gaps} did not come back whole: {causes}", Reason.DIFFERS, remedy)
        self.left_out[gaps] = causes
