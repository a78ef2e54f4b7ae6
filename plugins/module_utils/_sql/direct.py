# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a SQL session reach a host by its address, without the Kubernetes API."""

from __future__ import annotations

import typing as t
from contextlib import AbstractContextManager


class Address(AbstractContextManager["tuple[str, int]"]):
    """The address of a node, used in place of a port-forward."""

    error = None

    def __init__(self, host: str, port: int) -> None:
        self._host, self._port = host, port

    def __enter__(self) -> tuple[str, int]:
        return self._host, self._port

    def __exit__(self, *_exc: object) -> None:
        """Do nothing: there is no port-forward to close."""

    def close_all_connections(self) -> None:
        """Do nothing: there is no port-forward to close, and the session closes its own socket."""


class DirectClient:
    """A replacement for the Kubernetes client, to which a pod's name is a host name."""

    def port_forward(self, namespace: str, pod: str, port: int, **_how: t.Any) -> Address:
        return Address(pod, port)
