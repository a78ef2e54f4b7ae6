# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module M(kaiwudb.kubernetes.kaiwudb_backup), which saves all rows as of one moment to files."""

from __future__ import annotations

import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from .._backup.format import backup_files, predecessors
from .._backup.format.backup_files import Backup
from .._backup.format.summary import backup_to_dict
from .._backup.options import BackupOptions
from .._backup.saving import run
from .._backup.saving.as_of import explain_assumed_time_zone
from .._backup.saving.run import describe_cluster_hidden_by, parse_backup_request
from .._backup.source import Source
from .._cluster.spec import manifests
from .._cluster.spec.certificates import APP_USER
from .._cluster.spec.names import Names, has_cluster_labels
from .._cluster.state import backups
from .._cluster.state.journal import Journal
from .._cluster.state.snapshot import Snapshot
from .._common import identity_secrets
from .._common.backup_limits import parse_duration_option
from .._common.call import ModuleCall
from .._common.errors import Reason, Refusal, TaskError
from .._common.log import suppress
from .._common.paths import refuse_path_in_installed_collection
from .._common.quantities import format_bytes
from .._common.times import format_duration
from .._common.wording import pluralize, user_option_name
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS
from .._kube.errors import KubeError, fallback_if_forbidden
from .._kube.secrets import decode_secret
from .._recovery.suspect_replicas import check_logs, list_stored_periods, read_suspect_periods
from .._recovery.task import BackupTask
from .._recovery.workers import prepare_saving
from .backups import CLUSTER, KEY, LOCATION, SOURCE, build_backup_task, refuse_invalid_session_count
from .module import ArgumentSpec, Module, Result

ARGUMENTS: ArgumentSpec = {
    "databases": {"type": "list", "elements": "str"},
    "tables": {"type": "list", "elements": "str"},
    "as_of": {"type": "str"},
    "passwords": {"type": "bool", "default": False},
    "reread": {"type": "bool", "default": False},
    "keep": {"type": "int"},
    "keep_for": {"type": "str"},
    "max_age": {"type": "str"},
    "workers": {"type": "int"},
}


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    began = time.monotonic()
    options = BackupOptions.from_arguments(module.params)
    parse_backup_request(options)  # report invalid options before the first request
    max_age = parse_duration_option("max_age", module.params["max_age"])
    if note := explain_assumed_time_zone(options.as_of):
        module.warn(note)  # before the work, because this often explains why it fails
    if options.source:
        result = _back_up_source(options, options.source, call)
    else:
        result = _back_up_cluster(build_backup_task(module, call, options), max_age)
    return result | {"took": format_duration(time.monotonic() - began)}


def _back_up_source(options: BackupOptions, source: Source, call: ModuleCall) -> Result:
    refuse_invalid_session_count(options.parallel)
    location = options.open_location()
    refuse_path_in_installed_collection("location", location.url)
    source.read_cluster_id()
    call.show(f"{user_option_name('source')} is set, so this run reads {source.address}, and no cluster in Kubernetes")
    saved = run.make_current_backup(
        lambda: run.make_backup(location, source.open_session, options, call.show, check_mode=call.check), call.show
    )
    if not (options.key or options.passwords or source.login.tls_mode == "disable"):
        saved.warnings.append(f"this backup has no passwords. Set {user_option_name('key')}, so that users keep them.")
    if any(user["name"] == APP_USER for user in saved.backup.catalogue.users):
        saved.warnings.append(f"in a secure cluster, user {APP_USER} gets a new password, and all rights in defaultdb.")
    result = _build_result(options.name, saved, location.url)
    return result | {"did": f"{source.address}: {result['did']}", "server": source.address}


def _back_up_cluster(task: BackupTask[BackupOptions], max_age: float | None) -> Result:
    options, call = task.options, task.call
    location, client, names = task.location, task.client, task.names
    refuse_path_in_installed_collection("location", location.url)
    configmap = fallback_if_forbidden(lambda: client.get("ConfigMap", names.journal, names.namespace), None)
    journal = Journal.from_configmap(configmap)
    if not (options.tables or options.as_of):  # these are for recovering a table, which must not wait
        refuse_during_scheduled_backup(client, names)
        _refuse_during_rollback(journal, names)
    open_session = task.connect(names)
    secrets = read_identity_secrets(client, names) if options.key else {}

    def make_backup() -> run.BackupResult:
        workers = prepare_saving(task)
        return run.make_backup(
            location,
            open_session,
            options,
            call.show,
            secrets=secrets,
            check_logs=lambda: check_logs(client, names, call),
            stored_periods=list_stored_periods(configmap),
            check_mode=call.check,
            workers=workers,
        )

    saved = run.make_current_backup(make_backup, call.show)
    backup = saved.backup
    url = f"{location.url}/{backup.folder}"
    is_of_other_database = journal.cluster_id not in (None, "", backup.cluster["id"])
    is_recordable = backup.summary.has_whole_databases and not (call.check or is_of_other_database)
    if is_recordable and not _would_hide_suspect_backup(task, backup):
        _record_backup_in_lease(client, backup, url, max_age, identity_secrets.fingerprint(secrets))
    if hidden := describe_cluster_hidden_by(location, backup):
        saved.warnings.append(f"{names.name}: {predecessors.explain_hidden_cluster(hidden)}")
    elif is_of_other_database:
        saved.warnings.append(
            f"{names.name}: this backup is of ANOTHER DATABASE than the recorded one, {journal.cluster_id}, whose "
            "backups stay. Playbook status shows the way on."
        )
    return _build_result(options.name, saved, location.url) | {"server": client.server}


def _build_result(name: str, saved: run.BackupResult, url: str) -> Result:
    backup, was_continued, removed, warnings = saved
    return {
        "changed": True,
        "backup": backup_to_dict(backup.summary),
        "location": f"{url}/{backup.folder}",
        "continued": was_continued,
        "removed": removed,
        "did": _summarize(backup, removed),
        "msg": f"{name}: {format_result_message(backup, url, removed)}",
        "warnings": [*backup.catalogue.left_out_warnings, *warnings],
    }


def read_identity_secrets(client: Client, names: Names) -> identity_secrets.Secrets:
    secrets = {}
    for ending in identity_secrets.ENDINGS:
        secret = client.get("Secret", f"{names.name}-{ending}", names.namespace)
        if secret and has_cluster_labels(secret, names):
            secrets[ending] = decode_secret(secret)
    return secrets


def refuse_during_scheduled_backup(client: Client, names: Names) -> None:
    """Raise Refusal if a scheduled backup of the cluster is running."""
    pods = client.list("Pod", names.namespace, labels=names.backup_selector)[0]
    busy_pod = next((pod["metadata"] for pod in pods if backups.is_making_backup(pod)), None)
    if busy_pod:
        explanation = f"a scheduled backup of {names.name} is running since {busy_pod['creationTimestamp']}"
        raise Refusal(explanation, Reason.BACKUP_RUNNING, "Wait until playbook status shows that it is complete.")


def _refuse_during_rollback(journal: Journal, names: Names) -> None:
    snapshot = Snapshot.from_journal(journal.snapshot)
    if snapshot and snapshot.is_rolling_back:
        problem = f"{names.name} is being rolled back, so a backup would lack the newest rows"
        raise Refusal(problem, Reason.REBUILDING, "Wait for playbook upgrade, or run it again if it was interrupted.")


def _would_hide_suspect_backup(task: BackupTask[BackupOptions], new: Backup) -> bool:
    """Return whether the recorded backup may have wrong values of a database that the new one does not have."""
    if not new.selected_databases_or_tables:
        return False
    with suppress(KubeError, TaskError):
        lease = task.client.get("Lease", task.names.backup, task.names.namespace)
        if where := backups.find_suspect_backup_in_lease(lease, read_suspect_periods(task.client, new.cluster)):
            listed = backup_files.list_backups_of_cluster(task.location, new.cluster)
            recorded = next((each for each in listed if where.endswith(each.folder)), None)
            saved = tuple(f"{database}." for database in new.summary.databases)
            return recorded is None or not all(table.startswith(saved) for table in recorded.doubted_tables)
    return False


def _record_backup_in_lease(
    client: Client, backup: Backup, location: str, max_age: float | None, identity: str
) -> None:
    """Write time and location of a backup to the cluster's Lease, for playbook `status` and for Prometheus.

    A partial backup does not replace a full one that is not overdue, which it is after `max_age` seconds. Ignore
    errors of the API server, because the backup exists anyway.
    """
    names = Names(backup.cluster["name"], backup.cluster["namespace"])
    selection = {name: len(backup.asked[name]) for name in ("databases", "tables") if backup.asked.get(name)}
    with suppress(KubeError):
        lease = client.get("Lease", names.backup, names.namespace)
        if lease is not None and not has_cluster_labels(lease, names):
            return
        if selection and backups.has_current_full_backup(lease, time.time()):
            return  # otherwise nobody would notice when the next backup of everything is overdue
        client.apply(
            manifests.build_backup_lease(
                names, backup.seconds, max_age and backup.seconds + max_age, location, selection, identity
            )
        )


def _summarize(backup: Backup, removed: t.Sequence[str]) -> str:
    older = pluralize(len(removed), "older backup")
    if not backup.finished:
        return "would back up" + (f", and delete {older}" if removed else "")
    return f"{pluralize(backup.row_count, 'row')}, {format_bytes(backup.size)}" + (
        f"; deleted {older}" if removed else ""
    )


def format_result_message(backup: Backup, url: str, removed_backups: t.Sequence[str]) -> str:
    tables = pluralize(len(backup.catalogue.tables), "table")
    databases = pluralize(len(backup.catalogue.databases), "database")
    verb = "deleted" if backup.finished else "would delete"
    removed = f"; {verb} {', '.join(removed_backups)}" if removed_backups else ""
    if not backup.finished:
        return f"would back up {tables} of {databases} as of {backup.formatted_time} to {url}{removed}"
    rows = f"{pluralize(backup.row_count, 'row')}, {format_bytes(backup.size)}"
    return f"{tables} of {databases} as of {backup.formatted_time}, {rows}, in {url}/{backup.folder}{removed}"


MODULE = Module(
    {**AUTH_ARGS, **CLUSTER, **LOCATION, **KEY, **SOURCE, **ARGUMENTS},
    run_module,
    rules={"mutually_exclusive": [("databases", "tables")]},
)
