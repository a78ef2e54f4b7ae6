# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a restore or rebuild wait for the checkpoint that secures its rows. Only the nodes' logs show it."""

from __future__ import annotations

import typing as t
from contextlib import closing
from functools import partial

from .._backup.restoring.restore import SecureRows
from .._cluster.context import loaded_rows
from .._cluster.context.loaded_rows import Crashes
from .._common.log import suppress
from .._kube.errors import KubeError
from .suspect_replicas import NOT_MANAGED, open_context
from .task import BackupTask


def watch_for_crashes(task: BackupTask[t.Any]) -> SecureRows:
    """Return what secures the rows that are loaded from now on."""
    earlier = Crashes()
    with suppress(KubeError):
        if ctx := open_context(task.client, task.names, task.call):
            with closing(ctx):
                earlier = loaded_rows.list_crashes(ctx)
    return partial(secure_rows, task, earlier)


def secure_rows(task: BackupTask[t.Any], earlier: Crashes, load_again: t.Callable[[], None]) -> None:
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
        loaded_rows.secure_rows(ctx, earlier, load_again, task.warn)
