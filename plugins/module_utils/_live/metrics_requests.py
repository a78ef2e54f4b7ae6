# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the metrics of a cluster's nodes over connections that stay open.

This needs no login and costs a node a few milliseconds for each answer.
"""

from __future__ import annotations

import http.client
import time
import typing as t

from .._cluster.spec.monitoring import PATH
from .._common.log import LoggedRequest, log_retry
from .._common.types import Object
from .._common.unverified_tls import build_unverified_context
from .._kube.client import Client
from .._kube.errors import KubeError
from .._kube.stream import build_buffered_reader
from .._sql.pods import DatabasePod, list_database_pods
from . import metrics

_ANSWER_TIMEOUT = 4.0  # timeout of a request in seconds
_RETRY_DELAY = 20.0  # seconds until a node that did not answer is asked again


def list_pods_serving_metrics(pods: t.Sequence[Object]) -> list[DatabasePod]:
    return [target for target in list_database_pods(pods) if target.ready and target.http_port]


class MetricsReader:
    """Reads metrics from the nodes of one cluster. Not thread-safe.

    `last_error` says why a node did not answer in the last round; it is empty if no request failed.
    """

    def __init__(self, client: Client, namespace: str) -> None:
        self._client, self._namespace = client, namespace
        self._connections: dict[DatabasePod, http.client.HTTPConnection] = {}
        self._retry_times: dict[DatabasePod, float] = {}  # when nodes that did not answer are asked again
        self.last_error = ""

    def read_metrics(self, targets: t.Sequence[DatabasePod]) -> metrics.MetricsRound:
        """Read the metrics of all nodes, one after the other.

        Nodes that do not answer are missing in the result. They are asked again after `_RETRY_DELAY` seconds.
        """
        for target in set(self._connections) - set(targets):
            self._connections.pop(target).close()
        self._retry_times = {target: until for target, until in self._retry_times.items() if target in targets}
        self.last_error = ""
        samples = {}
        for target in targets:
            if self._retry_times.get(target, 0.0) > time.monotonic():
                continue
            try:
                sample = self._read_node_metrics(target)
            except (OSError, http.client.HTTPException, KubeError) as error:
                self.last_error = f"{target.pod}: {error}"
                self._retry_times[target] = time.monotonic() + _RETRY_DELAY
                if target in self._connections:
                    self._connections.pop(target).close()
                continue
            if sample is not None:
                samples[target.pod] = sample
        return time.time(), samples

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()
        self._connections.clear()

    def _read_node_metrics(self, target: DatabasePod) -> metrics.Sample | None:
        is_reused = target in self._connections
        if not is_reused:
            self._connections[target] = self._open_http_connection(target)
        connection = self._connections[target]
        try:
            with LoggedRequest(f"http {self._namespace}/{target.pod} {PATH}") as logged:
                connection.request("GET", PATH)
                answer = connection.getresponse()
                logged.outcome = str(answer.status)
        except (OSError, http.client.HTTPException):
            # A proxy may have closed an idle connection, so a failure of an old one is retried with a new one.
            self._connections.pop(target).close()
            if is_reused:
                log_retry()
                return self._read_node_metrics(target)
            raise
        text = answer.read().decode("utf-8", "replace")
        return metrics.parse_metrics(text, time.time()) if answer.status == 200 else None

    def _open_http_connection(self, target: DatabasePod) -> http.client.HTTPConnection:
        stream: t.Any = self._client.connect_to_port(self._namespace, target.pod, target.http_port or 0)
        stream.settimeout(_ANSWER_TIMEOUT)
        if not target.insecure:
            from urllib3.util.ssltransport import SSLTransport

            # No certificate check is needed: the API server connects to the right pod, and no password is sent.
            context = build_unverified_context()
            stream = SSLTransport(stream, context, server_hostname="localhost")
            # SSLTransport.makefile() needs a real socket.
            stream.makefile = lambda *_mode, **_how: build_buffered_reader(stream)
        connection = http.client.HTTPConnection("localhost")
        connection.sock = stream
        connection.auto_open = 0
        return connection
