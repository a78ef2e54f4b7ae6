# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the modules for backups have in common: their options, and sessions that are spread over the cluster's pods."""

from __future__ import annotations

import typing as t
from contextlib import AbstractContextManager
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup import source
from .._backup.options import CommonOptions
from .._backup.reconnecting_session import STATEMENT_TIMEOUT, OpenSession
from .._backup.storage.bucket import S3_ARGS
from .._cluster.spec.names import Names
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, TaskError
from .._kube.client import Client
from .._kube.connection_options import read_connection_options
from .._recovery.task import BackupTask
from .._recovery.workers import refuse_invalid_worker_count
from .._sql.login import open_logged_in_session
from .._sql.psycopg_session import WireSession, import_psycopg
from .._sql.session import Login
from . import sql_objects
from .kaiwudb_sql import list_running_pods_or_fail

LOCATION: dict[str, dict[str, t.Any]] = {"location": {"type": "str", "required": True}, **S3_ARGS}
CLUSTER: dict[str, dict[str, t.Any]] = {**sql_objects.LOGIN_ARGUMENTS, "parallel": {"type": "int", "default": 2}}
KEY: dict[str, dict[str, t.Any]] = {"key": {"type": "str", "no_log": True}}
SOURCE = {"source": source.ARGUMENT}
_MAX_PARALLEL = 32
_Options = t.TypeVar("_Options", bound=CommonOptions)


def refuse_invalid_session_count(count: int) -> None:
    if not 1 <= count <= _MAX_PARALLEL:
        raise InputError("parallel", f"{count} is not allowed. Use 1 to {_MAX_PARALLEL} sessions.")


def build_session_opener(client: Client, names: Names, *, login: Login, session_count: int) -> OpenSession:
    """Return a function that opens database sessions, each at another pod if there are enough pods.

    Raise SqlError if no pod is running.
    """
    refuse_invalid_session_count(session_count)

    def open_session(number: int, address: str | None) -> AbstractContextManager[WireSession]:
        try:
            pods = list_running_pods_or_fail(client, names, password=login.password)
        except TaskError as error:
            if error.reason != Reason.NO_CLUSTER:
                raise
            explanation = f"somebody removed cluster {names.name} in namespace {names.namespace} during this run."
            raise TaskError(explanation, Reason.NO_CLUSTER, resumable=False) from error
        candidates = [target for target in pods if target.ready] or pods
        if address:  # it begins with the pod's name
            candidates = [target for target in candidates if target.pod == address.partition(".")[0]] or candidates
        return open_logged_in_session(
            client, names, candidates[number % len(candidates)], login, statement_timeout=STATEMENT_TIMEOUT
        )

    import_psycopg()
    list_running_pods_or_fail(client, names, password=login.password)
    return open_session


def build_backup_task(module: AnsibleModule, call: ModuleCall, options: _Options) -> BackupTask[_Options]:
    """Open the location and the connection to Kubernetes. A module without options for a login works as root."""
    refuse_invalid_session_count(options.parallel)
    refuse_invalid_worker_count(options.workers)
    location = options.open_location()
    client = Client(read_connection_options(module))
    login = sql_objects.build_admin_login(module.params)
    connect = partial(build_session_opener, client, login=login, session_count=options.parallel)
    names = Names(options.name, options.namespace)
    return BackupTask(
        options=options, names=names, client=client, call=call, location=location, warn=module.warn, connect=connect
    )
