# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads as much as possible of a cluster: a request that fails is noted, and the next one is sent."""

from __future__ import annotations

import time
import typing as t
from collections.abc import Callable, Mapping, Sequence

from .._common.types import Object
from .._kube import errors
from .._kube.client import Client
from .._kube.errors import ExecResult, KubeError

T = t.TypeVar("T")


class TolerantClient:
    """A replacement for Client in functions that only read. Objects that cannot be read count as missing."""

    def __init__(self, client: Client, time_limit: float) -> None:
        self._client = client
        self._deadline = time.monotonic() + time_limit
        self._connection_error: KubeError | None = None
        self._answers: dict[tuple[t.Any, ...], t.Any] = {}
        self.missing: dict[str, str] = {}  # what could not be read -> the reason
        self.secrets: list[Object] = []  # the Secrets that were read
        self.has_answered = False  # whether the API server has answered anything but 401
        self.first_error: KubeError | None = None

    def __getattr__(self, name: str) -> t.Any:
        """Return the wrapped client's attribute, such as server, context or port_forward."""
        return getattr(self._client, name)

    def send_request(self, request: Callable[[], T]) -> T:
        """Send a request and return the answer, or raise KubeError.

        After the time limit, or once the server was unreachable or rejected the credentials, raise without sending.
        """
        if self._connection_error is not None:
            raise self._connection_error
        if time.monotonic() > self._deadline:
            raise KubeError(0, errors.TIMEOUT, "not read, because the time limit (max_runtime) was reached")
        try:
            answer = request()
        except KubeError as error:
            self.first_error = self.first_error or error
            if error.unsent or error.status == 401:
                self._connection_error = error  # the client has retried already, so further requests would fail, too
            self.has_answered = self.has_answered or error.status not in (0, 401)
            raise
        self.has_answered = True
        return answer

    def record_unreadable(self, item: str, cause: object) -> None:
        """Record why `item` could not be read. A reason that was recorded earlier stays."""
        self.missing.setdefault(item, " ".join(str(cause).split()))

    # ---- as a Client

    def get(self, kind: str, name: str, namespace: str | None = None) -> Object | None:
        """Return an object; None if it does not exist or cannot be read.

        Exceptions: an unreadable Node, Secret or Lease raises KubeError 403, and an unreadable Namespace is {}.
        """
        key = (kind, name, namespace)
        if key not in self._answers:
            try:
                self._answers[key] = self.send_request(lambda: self._client.get(kind, name, namespace))
            except KubeError as error:
                self.record_unreadable(kind, error)
                if kind == "Namespace":
                    return {}  # the lists of objects will show whether it exists
                # Callers handle a missing permission for these kinds themselves.
                if kind in ("Node", "Secret", "Lease"):
                    raise KubeError(403, error.reason, str(error)) from error
                return None
            if kind == "Secret" and self._answers[key]:
                self.secrets.append(self._answers[key])
        answer: Object | None = self._answers[key]
        return answer

    def list(
        self,
        kind: str,
        namespace: str | None = None,
        labels: Mapping[str, str] | None = None,
        fields: Mapping[str, str] | None = None,
    ) -> tuple[t.Any, str]:
        """List objects; the list is empty if they cannot be read. Raise KubeError if the API server lacks this kind."""
        key = (kind, namespace, str(labels), str(fields))
        if key not in self._answers:
            try:
                self._answers[key] = self.send_request(
                    lambda: self._client.list(kind, namespace, labels=labels, fields=fields)
                )
            except KubeError as error:
                if error.status == 404:  # the API server does not know this kind, which is an answer
                    raise
                self.record_unreadable(kind, error)
                self._answers[key] = ([], "")
        answer: tuple[t.Any, str] = self._answers[key]
        return answer

    def exec(self, namespace: str, pod: str, container: str, command: Sequence[str], *, timeout: float) -> ExecResult:
        """Run a command in a pod. Turn a 403 into a 503, so that callers treat the pod as one that does not answer."""
        try:
            return self.send_request(lambda: self._client.exec(namespace, pod, container, command, timeout=timeout))
        except KubeError as error:
            if error.status != 403:
                raise
            raise KubeError(503, error.reason, str(error)) from error
