# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds database nodes that run without their data, at a time when no node answers SQL."""

from __future__ import annotations

import http.client

from ..._common.unverified_tls import build_unverified_context
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.spec import Spec
from ..state.not_serving import find_kube_node_and_problem
from ..state.observed import Observed
from ..state.pods import is_pod_ready, may_database_be_running

_REQUEST_TIMEOUT = 5.0  # seconds
_NOT_INITIALIZED = b"waiting for cluster initialization"  # kwbase/pkg/server/server.go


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
        and _is_waiting_for_init(client, spec, pod)
    )


def _is_waiting_for_init(client: Client, spec: Spec, pod: str) -> bool:
    """Return whether the pod's health endpoint says that it waits for `init`; False if it does not answer."""
    try:
        with client.port_forward(spec.namespace, pod, spec.http_port, bind=("127.0.0.1", 0)) as address:
            return _NOT_INITIALIZED in _read_health_endpoint(address, secure=spec.is_secure)
    except (KubeError, OSError, http.client.HTTPException):
        return False


def _read_health_endpoint(address: tuple[str, int], *, secure: bool) -> bytes:
    """Return the body of the answer. The server's certificate is not verified, because no secret is sent."""
    connection = http.client.HTTPConnection(*address, timeout=_REQUEST_TIMEOUT)
    if secure:
        context = build_unverified_context()
        connection = http.client.HTTPSConnection(*address, timeout=_REQUEST_TIMEOUT, context=context)
    try:
        connection.request("GET", "/health?ready=1")
        return connection.getresponse().read()
    finally:
        connection.close()
