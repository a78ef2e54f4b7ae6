# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Refuses a rebuild while the old cluster, or another one with its name, is still there."""

from __future__ import annotations

import socket
import struct

from .._backup.format.backup_files import Backup
from .._cluster.spec.names import Names
from .._cluster.spec.options import BY_NAME, Options
from .._cluster.state.journal import Journal
from .._cluster.state.observed import Observed
from .._cluster.state.pods import is_pod_ready
from .._common.errors import Reason, Refusal
from .._kube.client import Client
from .._kube.errors import fallback_if_forbidden

_TLS_REQUEST = struct.pack("!II", 8, 80877103)  # the first message of a PostgreSQL client; the answer is S or N
_ANSWER_SECONDS = 3
_STOP_IT = "Clients would write into two clusters. Stop or remove the old one first."


def refuse_existing_cluster(observed: Observed) -> None:
    """Raise Refusal if there is a cluster where the new one is to be, or the data of one."""
    where = f"{observed.names.name} in namespace {observed.names.namespace}"
    remove = "run playbook remove with kaiwudb_volumes=archive, and then rebuild"
    if not observed.has_no_cluster:
        remedy = f"Playbook restore adds data to it. If it is beyond repair, {remove}."
        raise Refusal(f"cluster {where} still exists", Reason.EXISTS, remedy, resumable=False)
    if observed.cluster_id:
        remedy = f"Playbook deploy starts it with their data, which is newer than any backup. If that fails, {remove}."
        raise Refusal(f"the volumes of {where} still exist", Reason.EXISTS, remedy, resumable=False)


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
    try:
        with socket.create_connection((host, port), _ANSWER_SECONDS) as connection:
            connection.sendall(_TLS_REQUEST)
            return connection.recv(2) in (b"S", b"N")
    except OSError:
        return False
