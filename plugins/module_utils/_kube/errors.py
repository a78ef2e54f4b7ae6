# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Exceptions and results of the Kubernetes client. Pure: imports neither kubernetes nor Ansible."""

from __future__ import annotations

import contextlib
import ssl
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import TypeVar

from .._common.log import log_ignored_error
from .resources import KINDS

# Reasons of KubeError, beside those of the API server (NotFound, Conflict, Forbidden, Invalid, Expired, ...).
CONNECTION = "ConnectionFailed"  # the connection was refused or lost, or the host name is unknown
TIMEOUT = "Timeout"  # the API server did not answer in time
TLS = "TlsFailed"  # a certificate is not trusted, has the wrong name, or the server refused the client certificate
CONFIG = "ConfigInvalid"  # the connection options or the kubeconfig are wrong; no request was sent
LIBRARY = "LibraryMissing"  # a Python library is missing
WRONG_SERVER = "WrongServer"  # the server is not the one in the option expect_server; no request was sent
EXEC_FAILED = "ExecFailed"  # the container runtime could not start the command
EXEC_CUT = "ExecCut"  # the connection was lost before the command's exit code came
EXEC_TIMEOUT = "ExecTimeout"  # no exit code in time; the command may still run in the container
# TLS errors that mean a lost connection, for example after this machine has slept, and not a wrong certificate.
CONNECTION_LOST_ERRORS = (ssl.SSLEOFError, ssl.SSLZeroReturnError)

Answer = TypeVar("Answer")
Other = TypeVar("Other")


@dataclass(frozen=True)
class ExecResult:
    """The result of a command in a container. Bytes that are not valid UTF-8 are replaced."""

    rc: int
    stdout: str
    stderr: str


@dataclass(eq=False)
class KubeError(Exception):
    """A failed request to the API server. Its fields never contain credentials or data of Secrets."""

    # HTTP status; 0 if there was no answer.
    status: int
    # The API server's reason (``NotFound``, ``Conflict``, ...) or a constant of this file.
    reason: str
    # Message of the server or the library.
    message: str
    # The action and the object of the request.
    verb: str = ""
    kind: str = ""
    name: str | None = None
    namespace: str | None = None
    # Whether the request certainly did not reach the server. Then any request may be retried.
    unsent: bool = field(default=False, kw_only=True)
    # Seconds to wait before a retry, as the server asked.
    pause: float = field(default=0.0, kw_only=True)

    @property
    def is_outcome_unknown(self) -> bool:
        """Whether it is unknown if the request took effect, because its answer was lost."""
        return not self.unsent and self.status == 0 and self.reason in (CONNECTION, TIMEOUT, EXEC_CUT, EXEC_TIMEOUT)

    @property
    def lacks_permission(self) -> bool:
        """Whether the user lacks an RBAC permission. Quotas, policies and webhooks also answer with status 403."""
        return self.status == 403 and " cannot " in self.message

    def __str__(self) -> str:
        target = " ".join(filter(None, (self.kind, self.name)))
        where = f" in namespace {self.namespace}" if self.namespace else ""
        if "system:anonymous" in self.message:
            return (
                f"the API server does not allow to {self.verb} {target}{where} without credentials, and none were "
                f"sent (HTTP {self.status}). Does the kubeconfig's user have a token or certificate? If it has a "
                f"program (exec), does it work on this machine? Server: {self.message}"
            )
        if self.lacks_permission:
            # Name verb, resource and namespace in the way in which a Role needs them.
            entry = KINDS.get(self.kind)
            resource = f"{entry.plural}.{entry.group}".rstrip(".") if entry else self.kind
            named = f" {self.name}" if self.name else ""
            role = f"a Role{where}" if where else "a ClusterRole with a ClusterRoleBinding"
            hint = "" if where else " (playbook account with kaiwudb_account_cluster_wide=true)"
            return (
                f"not allowed to {self.verb} {resource}{named}{where} (HTTP 403): {role} needs verb '{self.verb}' on "
                f"resource '{resource}'{hint}. Server: {self.message}"
            )
        if self.status == 401:
            return f"the API server does not accept the credentials (HTTP 401): {self.verb} {target}{where}"
        if not self.verb:
            return self.message
        status = f"HTTP {self.status}, " if self.status else ""
        return f"{self.verb} {target}{where}: {self.message} ({status}{self.reason})"


@contextlib.contextmanager
def suppress_http_status(*statuses: int) -> Iterator[None]:
    """Leave the block without an exception if the API server answers with one of these HTTP statuses."""
    try:
        yield
    except KubeError as error:
        if error.status not in statuses:
            raise
        log_ignored_error(depth=1)


def fallback_if_forbidden(request: Callable[[], Answer], fallback: Other) -> Answer | Other:
    """Return the result of a request, or `fallback` if the user lacks the permission for it (HTTP 403)."""
    with suppress_http_status(403):
        return request()
    return fallback
