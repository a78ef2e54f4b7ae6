# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module M(kaiwudb.kubernetes.kaiwudb_backup_info), which lists backups and checks their age."""

from __future__ import annotations

import time
import typing as t
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup.format import budget, lost_files, predecessors
from .._backup.format.summary import Summary, backup_to_dict
from .._backup.format.suspect_backups import list_backups_with_doubts, read_no_periods
from .._backup.restoring.choice import explain_missing_backups
from .._backup.storage.destination import open_destination
from .._cluster.run import lost_cluster
from .._cluster.spec.names import Names, has_cluster_labels
from .._cluster.state import backups
from .._common.backup_limits import parse_duration_option
from .._common.call import ModuleCall
from .._common.errors import Reason, TaskError
from .._common.log import suppress
from .._common.times import format_rounded_duration
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._kube.errors import KubeError
from .._recovery.restoration import read_cluster_id
from .._recovery.suspect_replicas import read_suspect_periods
from .backups import LOCATION
from .module import ArgumentSpec, Module, Result

_ANSWER_TIMEOUT = 4.0  # seconds; for a cluster that does not respond
ARGUMENTS: ArgumentSpec = {
    "cluster": {"type": "str"},
    "namespace": {"type": "str"},
    "max_age": {"type": "str"},
    "max_verified_age": {"type": "str"},
}


def run_module(module: AnsibleModule, _call: ModuleCall) -> Result:
    params = module.params
    limits = [parse_duration_option(option, params[option]) for option in ("max_age", "max_verified_age")]
    location = open_destination(params)
    client = _create_optional_kube_client(module)
    read_periods = partial(read_suspect_periods, client) if client else read_no_periods
    all_backups, unreadable = list_backups_with_doubts(location, params["cluster"] or "", read_periods)
    unreadable |= lost_files.find_backups_with_lost_files(location, all_backups)
    all_backups = [backup for backup in all_backups if backup.folder not in unreadable]
    namesakes = _list_other_clusters_with_same_name(all_backups, params, client)
    finished = [backup for backup in all_backups if backup.finished and backup.cluster_folder not in namesakes]
    complete = [backup for backup in finished if backup.has_whole_databases and not backup.faults]
    all_verified = [backup for backup in complete if (backup.verified or {}).get("good")]
    newest = next(iter(complete), None)
    verified = next(iter(all_verified), None)
    schedule = _read_state_of_scheduled_backups(params, client)
    result: Result = {
        "changed": False,
        "location": location.url,
        "backups": [backup_to_dict(backup) for backup in all_backups],
        "others": namesakes,
        "unreadable": unreadable,
        "newest": newest and backup_to_dict(newest),
        "newest_verified": verified and backup_to_dict(verified),
        "schedule": schedule and schedule.to_dict(),
        "said": backups.format_backup_state(schedule, time.time())[1:] if schedule else [],
    }
    ages = [_format_backup_age("newest", newest), _format_backup_age("newest verified", verified)]
    msg = f"{pluralize(len(finished), 'backup')} in {location.url}; {', '.join(ages)}"
    if newest and (full_round := budget.describe_round(newest)):
        msg += f"; {full_round}"
    if namesakes:
        msg += f"; other clusters with this name: {', '.join(namesakes)}"
    if not (all_backups or unreadable):
        msg = explain_missing_backups(location, params["cluster"] or "any cluster")
    hidden = _warn_of_hidden_backups(all_backups, params, client) if client and namesakes else []
    if hidden and limits != [None, None]:
        raise TaskError(hidden[0], Reason.BACKUP_TOO_OLD, **result)
    exceeded_ages = [
        age
        for age, backup, limit in zip(ages, (newest, verified), limits, strict=True)
        if limit is not None and (backup is None or time.time() - backup.seconds > limit)
    ]
    if exceeded_ages:
        cluster = params["cluster"] or "all clusters"
        explanation = f"backups of {cluster} in {location.url} are too old: {', '.join(exceeded_ages)}"
        if namesakes:
            explanation += f". Backups of other clusters with the same name do not count: {', '.join(namesakes)}"
        raise TaskError(explanation, Reason.BACKUP_TOO_OLD, "Check the backup schedule and its last job.", **result)
    overdue = [
        *_warn_of_overdue_backup_of_all_databases("newest", complete, limits[0]),
        *_warn_of_overdue_backup_of_all_databases("newest verified", all_verified, limits[1]),
    ]
    return result | {"msg": msg, "warnings": [*hidden, *overdue, *unreadable.values()]}


def _warn_of_overdue_backup_of_all_databases(
    label: str, complete: t.Sequence[Summary], max_age: float | None
) -> list[str]:
    """Return a warning if only a backup of some databases meets `max_age`, where earlier backups had all of them."""
    newest = next((backup for backup in complete if not backup.selected_databases_or_tables), None)
    if max_age is None or newest is None or time.time() - newest.seconds <= max_age:
        return []
    age = format_rounded_duration(time.time() - newest.seconds)
    return [f"The {label} backup of all databases is {age} old, and later ones have only some. Back up all databases."]


def _warn_of_hidden_backups(
    all_backups: t.Sequence[Summary], params: t.Mapping[str, t.Any], client: Client
) -> list[str]:
    """Return a warning if the cluster is the empty successor of one that has backups."""
    names = Names(params["cluster"], params["namespace"])
    with suppress(KubeError, TaskError):
        hidden = lost_cluster.find_hidden_backup(
            all_backups, names, lambda name: client.get("ConfigMap", name, names.namespace)
        )
        if hidden:
            return [f"{names.name}: {predecessors.explain_hidden_cluster(predecessors.describe_cluster_of(hidden))}"]
    return []


def _create_optional_kube_client(module: AnsibleModule) -> Client | None:
    """Return a client for the cluster's namespace; None if the options do not name one, or if they are not valid.

    No request is sent yet. The module works without a client, because it also lists the backups of a cluster that no
    longer exists.
    """
    if module.params["cluster"] and module.params["namespace"]:
        with suppress(KubeError):
            return Client(
                read_connection_options(module), retry_seconds=0, first_retry_seconds=0, answer_seconds=_ANSWER_TIMEOUT
            )
    return None


def _list_other_clusters_with_same_name(
    all_backups: t.Sequence[Summary], params: t.Mapping[str, t.Any], client: Client | None
) -> list[str]:
    """Return the backup folders of other clusters that have the same name as the requested one.

    They have another id, or another namespace if the cluster's id is not known.
    """
    if not params["cluster"] or not params["namespace"]:
        return []
    own_id = read_cluster_id(client, Names(params["cluster"], params["namespace"])) if client else ""
    key, own_value = ("id", own_id) if own_id else ("namespace", params["namespace"])
    return sorted({backup.cluster_folder for backup in all_backups if backup.cluster.get(key) != own_value})


def _read_state_of_scheduled_backups(
    params: t.Mapping[str, t.Any], client: Client | None
) -> backups.BackupState | None:
    """Return the state of the cluster's scheduled backups; None if there is no schedule, or if it cannot be read."""
    if client is None:
        return None
    names = Names(params["cluster"], params["namespace"])
    with suppress(KubeError):
        job = client.get("CronJob", names.scheduled_backups, names.namespace)
        if job and has_cluster_labels(job, names):
            return backups.read_backup_state(client, names, job, time.time())
    return None


def _format_backup_age(label: str, backup: Summary | None) -> str:
    """Format the age of a backup after a label, such as `newest: 3 h old`."""
    return f"{label}: {format_rounded_duration(time.time() - backup.seconds)} old" if backup else f"{label}: none"


MODULE = Module({**AUTH_ARGS, **LOCATION, **ARGUMENTS}, run_module)
