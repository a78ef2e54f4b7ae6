# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Login to the database with the certificates in the cluster's Secret, as root by default."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from dataclasses import replace
from tempfile import TemporaryDirectory
from typing import Any, Protocol

from .._common.errors import Reason
from .._common.log import log_retry
from .._kube.client import Client
from .._kube.secrets import decode_secret
from .errors import POD_UNAVAILABLE, SqlError
from .pods import PODS_TO_TRY, DatabasePod
from .psycopg_session import WireSession
from .session import Login

_ADMIN_TIMEOUT = 300  # statement timeout in seconds; DROP and GRANT wait for other schema changes
_CERTIFICATE_FILES = {"tls_ca": "ca.crt", "tls_cert": "client.root.crt", "tls_key": "client.root.key"}


class ClusterNames(Protocol):
    """The namespace of a cluster, and the Secret with its certificates."""

    @property
    def namespace(self) -> str:
        """The namespace of the cluster."""

    @property
    def certificates(self) -> str:
        """The name of the Secret that holds the cluster's certificates."""


@contextmanager
def add_certificate_files_to_login(login: Login, files: Mapping[str, str]) -> Iterator[Login]:
    """Write the certificates to private temporary files for libpq, and yield the login with their paths.

    The files are deleted at the end of the block, so connect inside it. Users other than root get only the CA's
    certificate. `files` has the certificates and keys by their file names in the Secret.
    """
    with TemporaryDirectory(prefix="kaiwudb-") as directory:
        paths: dict[str, Any] = {}
        for option, name in _CERTIFICATE_FILES.items():
            if getattr(login, option) is None and files.get(name) and (option == "tls_ca" or login.user == "root"):
                paths[option] = os.path.join(directory, name)
                handle = os.open(paths[option], os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
                with open(handle, "w", encoding="utf-8") as file:
                    file.write(files[name])
        # Every node's certificate is valid for localhost, and this CA signs certificates of this cluster only.
        verification: dict[str, Any] = {"tls_mode": "verify-full", "tls_name": "localhost"} if "tls_ca" in paths else {}
        yield replace(login, **paths, **verification)


@contextmanager
def open_logged_in_session(
    client: Client, names: ClusterNames, target: DatabasePod, login: Login, *, statement_timeout: int = 0
) -> Iterator[WireSession]:
    """Yield a SQL session with the pod. Raise SqlError or KubeError if the login fails.

    In a secure cluster, the client verifies the server with the cluster's CA before it sends a password.
    """
    with ExitStack() as stack:
        with _add_cluster_certificates(client, names, target, login) as completed:  # afterwards its files are deleted
            opening = WireSession(client, names.namespace, target, completed, statement_timeout=statement_timeout)
            session = stack.enter_context(opening)
        yield session


def _add_cluster_certificates(
    client: Client, names: ClusterNames, target: DatabasePod, login: Login
) -> AbstractContextManager[Login]:
    """Return a context manager for the login, with the certificates from the cluster's Secret if it needs them."""
    if target.insecure or login.tls_cert:
        return nullcontext(login)
    files = decode_secret(client.get("Secret", names.certificates, names.namespace))
    if not files and login.user == "root" and not login.password:
        why = f"root of a secure cluster logs in with a certificate, but Secret {names.certificates} does not exist"
        raise SqlError(Reason.LOGIN, f"{why}; set the option tls, or user and password")
    return add_certificate_files_to_login(login, files)


@contextmanager
def open_admin_session(
    client: Client,
    names: ClusterNames,
    pods: Sequence[DatabasePod],
    login: Login | None = None,
    statement_timeout: int = _ADMIN_TIMEOUT,
) -> Iterator[WireSession]:
    """Yield a session for managing users, databases and the like, with the first pod that can be reached.

    The default login is root's. Raise SqlError or KubeError if no session is possible.
    """
    last_error = SqlError(Reason.NO_POD, "no database pod is running")
    login = login or Login(database="system")
    for target in pods[:PODS_TO_TRY]:
        opening = open_logged_in_session(client, names, target, login, statement_timeout=statement_timeout)
        with ExitStack() as stack:
            try:
                session = stack.enter_context(opening)
            except SqlError as error:
                if error.reason not in POD_UNAVAILABLE:
                    raise
                log_retry()
                last_error = error
                continue
            yield session
            return
    raise last_error
