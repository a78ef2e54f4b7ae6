# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Queries about the state of the database, over one SQL session for a whole run.

This is faster than the engine's command line, which starts a process in a database pod for each query. The first query opens the session. If the
session is lost, the next query opens one with another pod. If no session is possible (no psycopg, no right to forward a port), `NoSession` tells
the caller to use the command line.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from .._common.log import log_retry, suppress
from .._engine.errors import EngineError, NoSession
from .._engine.parse import Row
from .._engine.timeouts import AdaptiveTimeout
from .._kube.client import Client
from .._kube.errors import KubeError
from .errors import SqlError
from .login import add_certificate_files_to_login
from .pods import list_database_pods
from .psycopg_session import WireSession
from .session import Login

STATEMENT_TIMEOUT = 8  # timeout in seconds; a healthy node answers within one
# Reasons of SqlError after which another pod is tried -> the reason that EngineError has for the same failure.
_RETRIED_REASONS = {"connection": "cut", "draining": "draining", "timeout": "timeout", "statement_timeout": "timeout"}


class QueryRunner:
    """A callable that runs a statement and returns its rows, with all values as text.

    A statement may run twice, so it must be idempotent. A call raises NoSession or EngineError.
    """

    def __init__(
        self,
        client: Client,
        namespace: str,
        pods: Callable[[], Sequence[Mapping[str, Any]]],
        files: Callable[[], Mapping[str, str]] = dict,
    ) -> None:
        """Store where to connect; the connection is only opened by the first query.

        Args:
            pods: returns the pods that may serve SQL, the best one first.
            files: returns the certificates of a secure cluster by file name, or nothing if they cannot be read.
        """
        self._client, self._namespace, self._pods, self._files = client, namespace, pods, files
        self._session: WireSession | None = None
        self._pod = ""
        self._timeout = AdaptiveTimeout(STATEMENT_TIMEOUT)

    def __call__(self, statement: str, arguments: Sequence[str] | None = None, *, may_retry: bool = True) -> list[Row]:
        session, began = self._session or self._open_session(), time.monotonic()
        try:
            outcome = session.run_internal_sql(statement, arguments)
        except SqlError as error:
            reason = _RETRIED_REASONS.get(error.reason, "sql")
            if reason == "timeout":
                self._timeout.double_after_timeout()
            if reason == "sql":
                with suppress(SqlError):  # after an error, the server skips the ROLLBACK at the end of a text
                    session.rollback()
            else:
                self.close()
                if may_retry:
                    log_retry()
                    return self(statement, arguments, may_retry=False)
            raise EngineError(reason, error.message, error.pod or self._pod, "sql", error.sqlstate) from error
        self._timeout.reset_if_answer_was_quick(time.monotonic() - began)
        return outcome.text_rows

    def _open_session(self) -> WireSession:
        lost_pod, cause = self._pod, "no pod serves"
        # Prefer another pod than the one whose session was lost.
        for target in sorted(list_database_pods(self._pods()), key=lambda target: target.pod == lost_pod)[:2]:
            files = {} if target.insecure else self._files()
            if not target.insecure and not files:
                raise NoSession("root's certificate cannot be read")
            try:
                with add_certificate_files_to_login(Login(database="system", connect_timeout=5), files) as login:
                    seconds = round(self._timeout.seconds)
                    session = WireSession(self._client, self._namespace, target, login, statement_timeout=seconds)
                    self._session = session.__enter__()
            except (SqlError, KubeError) as error:
                log_retry()
                cause = str(error)
                continue
            self._pod = target.pod
            return self._session
        raise NoSession(cause)

    def close(self) -> None:
        session, self._session = self._session, None
        if session is not None:
            with suppress(SqlError, KubeError, OSError):
                session.__exit__(None, None, None)
