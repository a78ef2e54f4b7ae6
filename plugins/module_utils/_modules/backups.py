# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the modules for backups have in common: their options, and sessions that are spread over the cluster's pods."""

from __future__ import annotations

import typing as t
from contextlib import AbstractContextManager
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup.format.identity import refuse_short_key
from .._backup.options import CommonOptions
from .._backup.reconnecting_session import STATEMENT_TIMEOUT, OpenSession
from .._backup.saving.run import parse_duration_option
from .._backup.storage.bucket import S3_ARGS
from .._backup.storage.destination import open_destination
from .._cluster.spec import backup_schedule
from .._cluster.spec.names import Names
from .._common.backup_limits import parse_backup_limits
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, TaskError
from .._common.wording import user_option_name
from .._kube.client import Client
from .._kube.connection_options import read_connection_options
from .._recovery.task import BackupTask
from .._recovery.workers import read_ca_file, refuse_invalid_worker_count
from .._sql.login import open_logged_in_session
from .._sql.psycopg_session import WireSession, import_psycopg
from .._sql.session import Login
from . import sql_objects
from .kaiwudb_sql import list_running_pods_or_fail

LOCATION: dict[str, dict[str, t.Any]] = {"location": {"type": "str", "required": True}, **S3_ARGS}
CLUSTER: dict[str, dict[str, t.Any]] = {**sql_objects.LOGIN_ARGUMENTS, "parallel": {"type": "int", "default": 2}}
KEY: dict[str, dict[str, t.Any]] = {"key": {"type": "str", "no_log": True}}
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


def prepare_options_for_backup_pods(requested: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Validate the options of scheduled backups, and return all cluster options in the form that the pods read.

    Without a schedule, leave the backup options out. Raise InputError if the pods cannot use them.
    """
    given = requested.get("backup_options")
    if given is None:
        return dict(requested)
    options = backup_schedule.parse_backup_options(given, S3_ARGS)
    if not requested.get("backup_schedule"):
        return {name: value for name, value in requested.items() if name != "backup_options"}
    parse_backup_limits(keep_for=options.get("keep_for"), prefix="backup_")
    parse_duration_option("backup_max_age", options.get("max_age"))
    refuse_short_key("backup_key", options.get("key"))
    location, claim = options.get("location", ""), requested.get("backup_claim")
    if claim and "://" in location:
        raise InputError("backup_claim", f"backups cannot go to both {claim} and {location}. Set only one of them.")
    if not claim and "://" not in location:
        remedy = f"Set s3://BUCKET/PREFIX, or a PersistentVolumeClaim in {user_option_name('backup_claim')}."
        if not location:
            raise InputError("backup_location", f"scheduled backups need a location. {remedy}")
        raise InputError("backup_location", f"backup pods cannot reach the local directory {location}. {remedy}")
    if not claim:
        # Check the bucket's name, and that boto3 is installed here, because the pods get a copy of it.
        open_destination(options)
    return {**requested, "backup_options": read_ca_file(options)}
