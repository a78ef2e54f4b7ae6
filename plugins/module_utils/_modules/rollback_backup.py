# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Connects a rollback in module `kaiwudb_cluster` with the location for backups."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from .._backup.reconnecting_session import OpenSession
from .._backup.saving.run import DEFAULTS
from .._backup.storage.bucket import S3_ARGS
from .._backup.storage.destination import open_destination
from .._cluster.context.context import Context, NewerRows
from .._cluster.spec import backup_schedule
from .._cluster.spec.names import Names
from .._common.errors import InputError
from .._common.paths import refuse_path_in_installed_collection
from .._recovery.task import BackupTask
from .backups import ROOT_LOGIN, build_session_opener


def open_newer_rows(given: t.Mapping[str, t.Any] | None, ctx: Context) -> NewerRows:
    """Return the backup for a rollback. It has all databases and removes no older one, whatever options are given."""
    from .._recovery.rollback import RollbackBackup  # other runs need not load the code for restores

    options = backup_schedule.parse_backup_options(given or {}, S3_ARGS)
    used = {name: value for name, value in options.items() if name in ("location", "parallel", "passwords", *S3_ARGS)}
    cluster = {"name": ctx.names.name, "namespace": ctx.names.namespace, "backup_options": options}
    params = {**dict.fromkeys((*S3_ARGS, "workers")), **DEFAULTS, **ROOT_LOGIN, **used, **cluster}

    def connect(_names: Names) -> OpenSession:
        return build_session_opener(ctx.client, params)

    def build_task() -> BackupTask:
        if "location" not in params:
            raise InputError("backup_location", "a rollback needs it. Set a directory or s3://BUCKET/PREFIX.")
        destination = open_destination(params)
        refuse_path_in_installed_collection("backup_location", destination.url)
        call = replace(ctx.call, show=ctx.report_progress)
        return BackupTask(
            params=params,
            names=ctx.names,
            client=ctx.client,
            call=call,
            location=destination,
            warn=ctx.warn,
            connect=connect,
        ).guarded_by(ctx.guard.check_lock)

    # Without a confirmation, playbooks may only tell that some variable for backups is set.
    location = "" if given == {} and ctx.spec.confirm != ctx.spec.name else options.get("location")
    return RollbackBackup(location, lambda: connect(ctx.names), build_task)
