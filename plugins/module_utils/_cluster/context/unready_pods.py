# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Asks running pods why they are not ready: they may have lost their data, or started with expired certificates."""

from __future__ import annotations

import http.client
from contextlib import closing

from ..._common.log import LoggedRequest, suppress
from ..._common.types import Object
from ..._common.unverified_tls import build_unverified_context
from ..._engine.profiles import PROFILES
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.spec import Spec
from ..state.not_serving import find_kube_node_and_problem
from ..state.observed import Observed
from ..state.pods import data_mount_path, find_database_container, is_pod_ready, may_database_be_running

_REQUEST_TIMEOUT = 5.0  # seconds
_NOT_INITIALIZED = b"waiting for cluster initialization"  # kwbase/pkg/server/server.go
_LIST_TABLE_FILE = 'ls "$1" | grep -m 1 "[.]sst$"'
_EXPIRED = b"expired"  # in `tls: expired certificate`, and in `x509: certificate has expired`


def list_pods_without_data(client: Client, spec: Spec, observed: Observed) -> frozenset[str]:
    """Return the pods that have lost their data: they wait for `init`, although the cluster is initialised.

    Pods are only asked if no node answers SQL. Otherwise the result is empty.
    """
    if observed.nodes is not None or not observed.initialized:
        return frozenset()
    return frozenset(
        pod
        for pod in observed.expected_pods()
        if (live_pod := observed.pods.get(pod))
        and may_database_be_running(live_pod)
        and not is_pod_ready(live_pod)
        and not find_kube_node_and_problem(observed, pod)
        and _NOT_INITIALIZED in _ask_why_not_ready(client, spec, pod)
        and not _has_table_files(client, spec, live_pod)
    )


def _has_table_files(client: Client, spec: Spec, pod: Object) -> bool:
    """Return whether the pod's store has data. A node also says that it waits for `init` while it opens its store."""
    store = data_mount_path(pod) or PROFILES[spec.engine].store
    command = ["timeout", "-s", "KILL", "5", "sh", "-c", _LIST_TABLE_FILE, "sh", store]
    container = find_database_container(pod)["name"]
    with suppress(KubeError):
        return ".sst" in client.exec(spec.namespace, pod["metadata"]["name"], container, command, timeout=10).stdout
    return False


def keeps_expired_certificate(client: Client, spec: Spec, pod: str) -> bool:
    """Return whether the node cannot connect to itself. That connection keeps the certificate from its start."""
    return _EXPIRED in _ask_why_not_ready(client, spec, pod)


def _ask_why_not_ready(client: Client, spec: Spec, pod: str) -> bytes:
    """Return the answer of the pod's health endpoint; nothing if it does not answer."""
    with (
        suppress(KubeError, OSError, http.client.HTTPException),
        client.port_forward(spec.namespace, pod, spec.http_port, bind=("127.0.0.1", 0)) as address,
    ):
        return _read_health_endpoint(address, secure=spec.is_secure)
    return b""


def _read_health_endpoint(address: tuple[str, int], *, secure: bool) -> bytes:
    """Return the body of the answer. The server's certificate is not verified, because no secret is sent."""
    connection = http.client.HTTPConnection(*address, timeout=_REQUEST_TIMEOUT)
    if secure:
        context = build_unverified_context()
        connection = http.client.HTTPSConnection(*address, timeout=_REQUEST_TIMEOUT, context=context)
    with closing(connection), LoggedRequest("http /health") as logged:
        connection.request("GET", "/health?ready=1")
        answer = connection.getresponse()
        logged.outcome = str(answer.status)
        return answer.read()
