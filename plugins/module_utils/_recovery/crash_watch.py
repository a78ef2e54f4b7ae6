# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a restore or rebuild wait for the checkpoint that secures its rows, and check the replicas at its end."""

from __future__ import annotations

import typing as t
from contextlib import closing

from .._backup.restoring.restore_plan import RestorePlan
from .._cluster.context import loaded_rows
from .._cluster.context.context import Context
from .._cluster.context.gate_checks import end_with_replica_check
from .._cluster.context.loaded_rows import Crashes
from .._cluster.context.replica_check import check_replicas
from .._cluster.state.replica_check import LoadedBackup
from .._common.log import suppress
from .._engine.doubtful_crashes import warn_of_crashes
from .._kube.errors import KubeError
from .suspect_replicas import NOT_MANAGED, open_context
from .task import BackupTask


class CrashWatch:
    """The crashes that can have lost the rows of one run. By default these are all in the nodes' logs."""

    def __init__(self, task: BackupTask[t.Any], plan: RestorePlan) -> None:
        self.task = task
        self.plan = plan
        self.earlier = Crashes()
        self.made_good = Crashes()  # after these, the rows have been loaded again
        self.obstacle = NOT_MANAGED  # why there is no context

    def ignore_earlier_crashes(self) -> None:
        with suppress(KubeError):
            if ctx := self._open_context():
                with closing(ctx):
                    self.earlier = loaded_rows.list_crashes(ctx)

    def secure_rows(self, load_again: t.Callable[[], None]) -> None:
        task = self.task
        if ctx := self._open_context():
            with closing(ctx):
                self.made_good |= loaded_rows.secure_rows(ctx, self.earlier | self.made_good, load_again, task.warn)
        else:
            task.warn(loaded_rows.describe_unsecured_rows(task.names.name, self.obstacle))

    def end_restore(self) -> None:
        """Check the replicas if the logs show a crash, which may have hit an interrupted run."""
        if ctx := self._open_context():
            with closing(ctx):
                if loaded_rows.list_crashes(ctx) - self.earlier:
                    self._check_replicas(ctx, "the restore has loaded all rows")

    def end_rebuild(self, waive: t.Collection[str]) -> None:
        """Check the replicas, or warn if the cluster may not be read."""
        if ctx := self._open_context():
            with closing(ctx):
                self._check_replicas(ctx, "run the rebuild again after the repair. It has loaded all rows", waive)
        else:
            self.task.warn(f"{self.task.names.name}: the replicas are not checked, because {self.obstacle}.")

    def _check_replicas(self, ctx: Context, achieved: str, waive: t.Collection[str] = ()) -> None:
        """Raise TaskError if a replica is damaged or suspect. The comparison has read only one of each range."""
        name = self.task.names.name
        ctx.refresh_database_nodes()
        check = check_replicas(ctx, ctx.spec.wait_timeout)
        for warning in warn_of_crashes(name, check.crashes):
            self.task.warn(warning)
        saved_names = {
            f"{table.database}.{table.name}": f"{table.item.database}.{table.item.name}" for table in self.plan.tables
        }
        end_with_replica_check(ctx, check, achieved, waive, LoadedBackup(self.plan.backup.folder, saved_names))
        if check.gaps:
            self.task.warn(f"{name}: not all replicas are checked, because {'; '.join(check.gaps)}. Run status later.")

    def _open_context(self) -> Context | None:
        """Return a context, which the caller closes; None if the cluster is not managed or may not be read."""
        task = self.task
        try:
            return open_context(task.client, task.names, task.call)
        except KubeError as error:
            if error.status != 403:
                raise
            self.obstacle = str(error)
            return None
