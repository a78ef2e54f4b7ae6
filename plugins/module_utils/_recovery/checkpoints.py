# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a restore or rebuild wait for the checkpoint that secures its rows, and check the replicas after a crash."""

from __future__ import annotations

import typing as t
from contextlib import closing

from .._cluster.context import loaded_rows
from .._cluster.context.loaded_rows import Crashes
from .._cluster.context.replica_check import check_replicas
from .._cluster.gates.replicas import check_replicas_are_equal
from .._cluster.state.replica_check import describe_repair
from .._common.errors import TaskError
from .._common.log import suppress
from .._engine.doubtful_crashes import warn_of_crashes
from .._kube.errors import KubeError
from .suspect_replicas import NOT_MANAGED, open_context
from .task import BackupTask


class CrashWatch:
    """The crashes that can have lost the rows of one run. By default these are all in the nodes' logs."""

    def __init__(self, task: BackupTask[t.Any]) -> None:
        self.task = task
        self.known = Crashes()
        self.has_seen_crash = False

    def ignore_earlier_crashes(self) -> None:
        task = self.task
        with suppress(KubeError):
            if ctx := open_context(task.client, task.names, task.call):
                with closing(ctx):
                    self.known = loaded_rows.list_crashes(ctx)

    def secure_rows(self, load_again: t.Callable[[], None]) -> None:
        task = self.task
        obstacle = NOT_MANAGED
        try:
            ctx = open_context(task.client, task.names, task.call)
        except KubeError as error:
            if error.status != 403:
                raise
            ctx = None
            obstacle = str(error)
        if ctx is None:
            task.warn(loaded_rows.describe_unsecured_rows(task.names.name, obstacle))
            return
        with closing(ctx):
            crashes = loaded_rows.secure_rows(ctx, self.known, load_again, task.warn)
        self.known |= crashes
        self.has_seen_crash |= bool(crashes)

    def check_replicas_after_crash(self) -> None:
        """Raise TaskError if a crash has left a replica damaged. The comparison has read only one of each range."""
        task = self.task
        ctx = open_context(task.client, task.names, task.call) if self.has_seen_crash else None
        if ctx is None:
            return
        with closing(ctx):
            ctx.refresh_database_nodes()
            check = check_replicas(ctx, ctx.spec.wait_timeout)
        for warning in warn_of_crashes(task.names.name, check.crashes):
            task.warn(warning)
        gate = check_replicas_are_equal(check, ctx.observed)
        if check.findings:
            sentence, repair = describe_repair(check, ctx.observed)
            advice = f"{sentence} {repair.format_command()}"
            problem = f"all rows are loaded, but a node has crashed, and {gate.sentence}"
            raise TaskError(problem, gate.name, advice, remedies=[repair], changed=True)
        if check.gaps:
            gaps = "; ".join(check.gaps)
            task.warn(
                f"{task.names.name}: a node has crashed, and its replicas are not checked: {gaps}. Run status later."
            )
