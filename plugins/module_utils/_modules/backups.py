# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the modules for backups have in common: their options, and sessions that are spread over the cluster's pods."""

from __future__ import annotations

import typing as t
from contextlib import AbstractContextManager, suppress

from ansible.module_utils.basic import AnsibleModule

from .._backup.format import backup_files
from .._backup.format.backup_files import Backup
from .._backup.format.identity import refuse_short_key
from .._backup.format.summary import Summary
from .._backup.reconnecting_session import STATEMENT_TIMEOUT, OpenSession
from .._backup.restoring.restore_plan import RestorePlan
from .._backup.restoring.shares import RunWorkers
from .._backup.saving.run import parse_duration_option
from .._backup.storage.bucket import S3_ARGS
from .._backup.storage.destination import open_destination
from .._cluster.spec import backup_schedule
from .._cluster.spec.names import PROVED, Names
from .._cluster.state.journal import Journal
from .._common import text_files
from .._common.errors import InputError, Reason, TaskError
from .._common.times import format_utc
from .._common.wording import user_option_name
from .._kube.client import Client
from .._kube.errors import KubeError
from .._rebuild import workers
from .._sql.login import open_logged_in_session
from .._sql.psycopg_session import WireSession, import_psycopg
from . import sql_objects
from .kaiwudb_sql import list_running_pods_or_fail

LOCATION: dict[str, dict[str, t.Any]] = {"location": {"type": "str", "required": True}, **S3_ARGS}
CLUSTER: dict[str, dict[str, t.Any]] = {**sql_objects.LOGIN_ARGUMENTS, "parallel": {"type": "int", "default": 2}}
KEY: dict[str, dict[str, t.Any]] = {"key": {"type": "str", "no_log": True}}
_MAX_PARALLEL = 32


def refuse_invalid_session_count(count: int) -> None:
    if not 1 <= count <= _MAX_PARALLEL:
        raise InputError("parallel", f"{count} is not allowed. Use 1 to {_MAX_PARALLEL} sessions.")


def build_session_opener(client: Client, params: t.Mapping[str, t.Any]) -> OpenSession:
    """Return a function that opens database sessions, each at another pod if there are enough pods.

    Raise SqlError if no pod is running.
    """
    refuse_invalid_session_count(params["parallel"])
    names = Names(params["name"], params["namespace"])
    login = sql_objects.build_admin_login(params)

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
    for option in ("keep_for", "max_age"):
        parse_duration_option(f"backup_{option}", options.get(option))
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
    return {**requested, "backup_options": _read_ca_file(options)}


def _read_ca_file(given: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the options of a location with the content of its CA file, which pods cannot read."""
    options = dict(given)
    if certificate := options.pop("s3_ca_cert", None):
        try:
            options["s3_ca"] = text_files.read_text_file(certificate, 10**7)
        except OSError as error:
            raise InputError(
                "s3_ca_cert", f"{certificate} cannot be read: {error.strerror}. Check the path."
            ) from error
        except ValueError as error:
            raise InputError("s3_ca_cert", f"{certificate} {error}") from error
    return options


def prepare_workers(
    module: AnsibleModule, client: Client, plan: RestorePlan, say: t.Callable[[str], None]
) -> RunWorkers | None:
    """Return the function that lets workers load the time series of a plan; None if the run does it."""
    params = module.params
    count = workers.choose_worker_count(params["workers"], plan)
    if not count:
        return None
    options = _read_ca_file({name: params[name] for name in (*LOCATION, "parallel") if params[name] is not None})
    if variables := (params.get("backup_options") or {}).get("env"):  # a rebuilt cluster has no schedule yet
        options |= backup_schedule.parse_backup_options({"env": variables}, ())
    names = Names(params["name"], params["namespace"])
    job = workers.WorkerJob(client=client, names=names, options=options, count=count, say=say, warn=module.warn)
    if plan.history_later:  # the cluster may not exist yet
        obstacle = "" if "://" in params["location"] or params["backup_claim"] else workers.LOCAL_DIRECTORY
    else:
        obstacle = job.find_obstacle()
    if obstacle and params["workers"]:
        module.warn(workers.explain_work_without_workers(obstacle))
    return None if obstacle else job.run


def read_cluster_id(client: Client, names: Names) -> str:
    """Return the database's cluster id from the cluster's journal; an empty text if it is not known."""
    with suppress(KubeError, TaskError):
        return Journal.from_configmap(client.get("ConfigMap", names.journal, names.namespace)).cluster_id or ""
    return ""


def record_verification_in_lease(client: Client, backup: Backup) -> None:
    """Write the time of a backup's verification to the Lease of its cluster, where playbook `status` reads it.

    Do nothing for a backup of single tables. Ignore errors of the API server, because the backup is verified anyway.
    """
    if backup_files.find_newest_backup_of_whole_databases([backup]) is None:
        return  # a backup of single tables does not verify the others
    names = Names(backup.cluster["name"], backup.cluster["namespace"])
    if read_cluster_id(client, names) != backup.cluster["id"]:
        return  # it was deleted, or replaced by another one with its name
    with suppress(KubeError):
        lease, note = client.get("Lease", names.backup, names.namespace), {PROVED: format_utc()}
        if lease is None:
            client.create(names.build_manifest("Lease", names.backup, annotations=note))
        else:
            client.patch("Lease", names.backup, names.namespace, {"metadata": {"annotations": note}})


def backup_to_dict(backup: Summary) -> dict[str, t.Any]:
    """Convert the summary of a backup to the dictionary that modules return."""
    return {
        "name": backup.name,
        "cluster": backup.cluster,
        "at": backup.formatted_time,
        "finished": backup.finished,
        "databases": backup.databases,
        "tables": backup.tables,
        "rows": backup.rows,
        "size": backup.size,
        "added": backup.added,
        "left_out": backup.left_out,
        "only": backup.selected_databases_or_tables,
        "reaches": backup.reaches or None,
        "verified": backup.verified,
    }
