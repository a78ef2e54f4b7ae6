# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Refuses a rebuild while the old cluster, or another one with its name, is still there."""

from __future__ import annotations

import socket
import struct
from functools import partial

from .._backup.format import backup_files, predecessors
from .._backup.format.backup_files import Backup
from .._backup.storage.destination import Destination
from .._cluster.run.lost_cluster import find_hidden_backup
from .._cluster.spec.names import Names
from .._cluster.spec.options import BY_NAME, Options
from .._cluster.state.journal import Journal
from .._cluster.state.observed import Observed
from .._cluster.state.pods import is_pod_ready
from .._common.errors import Reason, Refusal
from .._common.log import LoggedRequest, suppress
from .._common.wording import format_playbook_command
from .._kube.client import Client
from .._kube.errors import fallback_if_forbidden

_TLS_REQUEST = struct.pack("!II", 8, 80877103)  # the first message of a PostgreSQL client; the answer is S or N
_ANSWER_SECONDS = 3
_WAY_ON = "stop any job that runs deploy, put the present data aside with `{}`, and then run `{}`."
_STOP_IT = "Clients would write into two clusters. Stop or remove the old one first."


def refuse_existing_cluster(observed: Observed, location: Destination) -> None:
    """Raise Refusal, with the commands that lead on, if there is a cluster where the new one is to be, or its data."""
    if observed.has_no_cluster and not observed.cluster_id:
        return
    names = observed.names
    where = f"{names.name} in namespace {names.namespace}"
    problem = f"cluster {where} still exists"
    advice = "Playbook restore adds data to it."
    if observed.has_no_cluster:
        problem = f"the volumes of {where} still exist"
        advice = "Playbook deploy starts it with their data."
    backups = backup_files.list_backups(location, names.name).backups
    remove = partial(format_playbook_command, "remove", confirm=names.name, volumes="archive")
    rebuild = partial(format_playbook_command, "rebuild")
    if hidden := find_hidden_backup(backups, names, observed.objects["ConfigMap"].get):
        earlier = predecessors.describe_cluster_of(hidden)
        problem += f", but it is empty or nearly so, and has taken the place of {earlier}"
        way = _WAY_ON.format(remove(deletion_protection="false"), rebuild(restore_cluster=hidden.cluster_folder))
        remedy = f"To bring that one back, without what clients have written since, {way}"
    elif newest := predecessors.find_newest_of_each_cluster(backups):
        choices = " or ".join(map(predecessors.describe_cluster_of, newest))
        if len(newest) > 1:
            rebuild = partial(rebuild, restore_cluster="ONE_OF_THESE")
        remedy = f"{advice} To replace it by a backup of {choices}, {_WAY_ON.format(remove(), rebuild())}"
        if observed.namespace is None:
            remedy += f" Before that, create the namespace {names.namespace}, in which a pod has to move the data."
    else:
        remedy = f"{advice} {location.url} has no backup of it."
    raise Refusal(problem, Reason.EXISTS, remedy, resumable=False)


def refuse_answering_old_cluster(client: Client, backup: Backup, requested: Options) -> None:
    """Raise Refusal if the backup's cluster runs in this Kubernetes, or a database answers where devices connect."""
    old = Names(backup.cluster["name"], backup.cluster["namespace"])
    if fallback_if_forbidden(lambda: _is_running(client, old, backup.cluster["id"]), False):
        problem = f"the backup's cluster {old.name} still runs in namespace {old.namespace}"
        raise Refusal(problem, Reason.EXISTS, _STOP_IT, resumable=False)
    port = requested.get("outside_port") or requested.get("sql_port") or BY_NAME["sql_port"].default
    for host in requested.get("outside_hosts") or ():
        if _does_database_answer(host, port):
            raise Refusal(f"a database still answers at {host}, port {port}", Reason.EXISTS, _STOP_IT, resumable=False)


def _is_running(client: Client, names: Names, cluster_id: str) -> bool:
    journal = Journal.from_configmap(client.get("ConfigMap", names.journal, names.namespace))
    if journal.cluster_id != cluster_id:
        return False
    return any(map(is_pod_ready, client.list("Pod", names.namespace, labels=names.pod_selector)[0]))


def _does_database_answer(host: str, port: int) -> bool:
    """Return whether a database is behind the address. A load balancer alone also accepts connections."""
    with (
        suppress(OSError),
        LoggedRequest(f"connect {host}:{port}"),
        socket.create_connection((host, port), _ANSWER_SECONDS) as connection,
    ):
        connection.sendall(_TLS_REQUEST)
        return connection.recv(2) in (b"S", b"N")
    return False
