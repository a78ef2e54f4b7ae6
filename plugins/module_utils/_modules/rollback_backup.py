# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Connects a rollback in module `kaiwudb_cluster` with the location for backups."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from functools import partial

from .._backup.storage.bucket import S3_ARGS
from .._cluster.context.context import Context, NewerRows
from .._cluster.spec import backup_schedule
from .._common.errors import InputError
from .._common.paths import refuse_path_in_installed_collection
from .._sql.session import Login


def open_newer_rows(given: t.Mapping[str, t.Any] | None, ctx: Context) -> NewerRows:
    """Return the backup for a rollback. It has all databases and removes no older one, whatever options are given."""
    from .._backup.options import BackupOptions
    from .._recovery.rollback import RollbackBackup
    from .._recovery.task import BackupTask
    from .backups import build_session_opener
    from .kaiwudb_backup import read_identity_secrets

    scheduled = backup_schedule.parse_backup_options(given or {}, S3_ARGS)
    options = BackupOptions(
        name=ctx.names.name,
        namespace=ctx.names.namespace,
        location=scheduled.get("location", ""),
        s3={name: scheduled[name] for name in S3_ARGS if name in scheduled},
        key=scheduled.get("key"),
        parallel=scheduled.get("parallel", BackupOptions.parallel),
        passwords=scheduled.get("passwords", False),
        worker_env=scheduled.get("env"),
    )
    connect = partial(build_session_opener, ctx.client, login=Login(database="system"), session_count=options.parallel)

    def build_task() -> BackupTask[BackupOptions]:
        if not options.location:
            raise InputError("backup_location", "a rollback needs it. Set a directory or s3://BUCKET/PREFIX.")
        destination = options.open_location()
        refuse_path_in_installed_collection("backup_location", destination.url)
        call = replace(ctx.call, show=ctx.report_progress)
        return BackupTask(
            options=options,
            names=ctx.names,
            client=ctx.client,
            call=call,
            location=destination,
            warn=ctx.warn,
            connect=connect,
        ).guarded_by(ctx.guard.check_lock)

    # Without a confirmation, playbooks may only tell that some variable for backups is set.
    location = "" if given == {} and ctx.spec.confirm != ctx.spec.name else scheduled.get("location")
    return RollbackBackup(
        location, lambda: connect(ctx.names), build_task, partial(read_identity_secrets, ctx.client, ctx.names)
    )
