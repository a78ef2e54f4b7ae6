# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Queries each database node separately, for data that a node has only about itself."""

from __future__ import annotations

import time
import typing as t
from functools import partial

from ..._common.types import Object
from ..._engine.errors import EngineError, NoSession
from ..._engine.parse import Row
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..._sql.engine_queries import QueryRunner

_RETRY_AFTER = 60.0  # seconds after which a node that did not answer is queried again


class NodeSessions:
    """SQL sessions to the database nodes. Each is opened by the first query and then stays open.

    `get_certificate_files` is a function that returns the certificate files of a secure cluster.
    """

    def __init__(self, client: Client, namespace: str, certificate_files: t.Callable[[], t.Mapping[str, str]]) -> None:
        self._client, self._namespace, self._files = client, namespace, certificate_files
        self._sessions: dict[str, QueryRunner] = {}
        self._pods: t.Mapping[str, Object] = {}
        # For each pod that did not answer: the monotonic time before which it is not queried again, and the error.
        self._silent_pods: dict[str, tuple[float, str]] = {}
        self.last_error = ""  # why a node did not answer the last query; "" if all did

    def query_each_node(
        self, query: str, pods: t.Mapping[str, Object], time_limit: float = 5.0
    ) -> dict[str, list[Row]]:
        """Run a query on each database node, and return the rows by pod. Nodes that do not answer are left out.

        They are not queried again for a minute. After `time_limit` seconds, no further node is queried.
        """
        self._pods, deadline, self.last_error = pods, time.monotonic() + time_limit, ""
        for name in self._sessions.keys() - pods.keys():
            self._sessions.pop(name).close()
        answers = {}
        for name in pods:
            now = time.monotonic()
            silent_until, error_text = self._silent_pods.get(name, (0.0, ""))
            if now < silent_until:
                self.last_error = error_text
            if now >= deadline or now < silent_until:
                continue
            if name not in self._sessions:
                list_pods = partial(self._get_single_pod_as_list, name)
                self._sessions[name] = QueryRunner(self._client, self._namespace, list_pods, self._files)
            try:
                answers[name] = self._sessions[name](query)
            except (EngineError, NoSession, KubeError) as error:
                self.last_error = str(error)
                # A node that rejects one query may still answer others.
                if not isinstance(error, EngineError) or error.reason != "sql":
                    self._silent_pods[name] = time.monotonic() + _RETRY_AFTER, str(error)
        return answers

    def _get_single_pod_as_list(self, name: str) -> list[Object]:
        """Return a list with only this pod, so that its session never fails over to another node."""
        return [self._pods[name]]

    def close(self) -> None:
        for session in self._sessions.values():
            session.close()
        self._sessions.clear()
