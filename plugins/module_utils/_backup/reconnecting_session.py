# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A database session that reconnects to another pod after a failure."""

from __future__ import annotations

import threading
import time
import typing as t
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass

from .._common.errors import Reason, TaskError
from .._common.log import log_retry, suppress
from .._common.parallel import TaskQueue
from .._kube.errors import CONFIG, LIBRARY, TLS, WRONG_SERVER, KubeError
from .._sql.errors import SqlError
from .._sql.objects.change import Change, quote_identifiers, quote_literal
from .._sql.psycopg_session import WireSession
from .._sql.session import Outcome
from .._sql.statements import Statement

T = t.TypeVar("T")
TextRows = t.Iterator[tuple[str | None, ...]]  # pylint: disable=unsupported-binary-operation
# Opens a session. The number spreads sessions over the pods; the address, if any, selects a node if it is reachable.
OpenSession = t.Callable[[int, "str | None"], AbstractContextManager[WireSession]]

APPLICATION_NAME = "kaiwudb.kubernetes backup"  # application name of sessions that make or restore a backup
# Settings with which every session returns the same texts, whatever defaults the cluster has. Under READ COMMITTED,
# AS OF SYSTEM TIME reads the present, and GRANT does not work inside a transaction (KWDB 3.2.1).
SESSION_STATEMENTS = (
    f"SET application_name = {quote_literal(APPLICATION_NAME)}",
    "SET extra_float_digits = 3",
    "SET TIME ZONE 'UTC'",
    "SET default_transaction_isolation = 'serializable'",
)
STATEMENT_TIMEOUT = 1800  # seconds; checking a foreign key of a large table takes long
MOST_SECONDS_OF_RETRIES = 300.0  # seconds without success before giving up; a replaced pod returns sooner
_RETRY_PAUSE_SECONDS = 1.0
_TEMPORARY_REASONS = (
    "connection", "draining", "no_pod", "outcome_unknown", "resources", "serialization", "statement_timeout", "timeout",
)  # fmt: skip
# The session's node has lost another node. The database gives only some of these errors a SQLSTATE.
_STATES_OF_LOST_NODE = ("58C00", "58C01")
_MESSAGES_OF_LOST_NODE = (
    "no inbound stream connection",
    "failed to send RPC",
    "rpc error: code = Unavailable",
    "unable to dial",
    "initial connection heartbeat failed",
)
# Error reasons of a statement that would fail again.
REFUSAL_REASONS = ("constraint", "not_found", "sql", "syntax", "unsupported", "value")


@dataclass(frozen=True)
class InternalSessions:
    """Opens sessions that work while the cluster is read-only.

    That mode also refuses queries of time series, except in sessions whose application name begins like those of the
    engine itself (checkPlanNodeType in conn_executor_exec.go of KWDB 3.2.2).
    """

    open_session: OpenSession

    def __call__(self, number: int, address: str | None) -> AbstractContextManager[WireSession]:
        return self.open_session(number, address)


class RetryingSession:
    """A database session that repeats statements after temporary failures, if necessary at another pod.

    Use it as a context manager. Every statement may run twice, because a response can be lost.

    Args:
        stop: An event that ends all retries when it is set.
    """

    def __init__(self, open_session: OpenSession, number: int = 0, stop: threading.Event | None = None) -> None:
        self._open, self._number, self._stop = open_session, number, stop or threading.Event()
        self._address: str | None = None
        self._context: AbstractContextManager[WireSession] | None = None
        self._session: WireSession | None = None
        self._has_met_raw_text = False

    def __enter__(self) -> RetryingSession:
        return self

    def __exit__(self, *_exc: object) -> None:
        self._close_session()

    def switch_to_node(self, node_address: str | None) -> None:
        """Connect to the node with this address from now on, until a statement fails there. Do nothing for None."""
        if node_address and node_address != self._address:
            self._close_session()
            self._address = node_address

    def limit_statements(self, seconds: int) -> None:
        """Let each further statement fail after so many seconds, and repeat none."""
        self.run_sql(f"SET statement_timeout = '{seconds}s'")
        self._stop = threading.Event()
        self._stop.set()  # another session would lack the limit

    def run_with_retries(self, work: t.Callable[[WireSession], T]) -> T:
        """Call `work` with a session, and retry it after temporary failures.

        Raise TaskError after a permanent failure, or after `MOST_SECONDS_OF_RETRIES` seconds without success.
        """
        began = time.monotonic()
        while True:
            try:
                return work(self._session or self._open_session())
            except (SqlError, KubeError) as error:
                self._close_session()
                is_timed_out = time.monotonic() - began > MOST_SECONDS_OF_RETRIES
                if not _is_temporary_error(error) or is_timed_out or self._stop.wait(_RETRY_PAUSE_SECONDS):
                    raise _convert_to_task_error(error) from error
                log_retry()
                self._number, self._address = self._number + 1, None

    def run_sql(self, statement: str) -> list[dict[str, t.Any]]:
        """Run any statement, and return the rows of its result as typed values; an empty list if it has none."""
        return self.run_with_retries(lambda session: execute_sql(session, statement)).rows or []

    def query_as_text(self, query: str) -> list[dict[str, str | None]]:
        return self.run_with_retries(lambda session: execute_sql(session, query)).text_rows

    def stream_query_result(self, query: str, process: t.Callable[[TextRows], T]) -> T:
        """Run a query, and return what `process` makes of its rows as they arrive. A retry calls `process` again."""

        def stream(session: WireSession) -> T:
            if self._has_met_raw_text:
                session.expect_raw_text()
            return process(session.stream_text_rows(Statement(0, query)))

        try:
            return self.run_with_retries(stream)
        except UnicodeDecodeError:
            log_retry()
            self._close_session()
            self._has_met_raw_text = True
            return self.run_with_retries(stream)

    def run_in_database(self, database: str, schemas: t.Sequence[str], *statements: str) -> None:
        """Set the session's default database and search path, and run the statements."""
        path = quote_identifiers(dict.fromkeys(schemas))
        settings = (f"SET database = {quote_literal(database)}", f"SET search_path = {path}")
        self.run_with_retries(lambda session: [execute_sql(session, text) for text in (*settings, *statements)])

    def apply_change(self, change: Change) -> None:
        self.run_with_retries(lambda session: execute_sql(session, change.statement, change.arguments))

    def _open_session(self) -> WireSession:
        self._context = self._open(self._number, self._address)
        self._session = self._context.__enter__()
        for statement in SESSION_STATEMENTS:
            execute_sql(self._session, statement)
        if isinstance(self._open, InternalSessions):
            execute_sql(self._session, f"SET application_name = {quote_literal(f'$ internal {APPLICATION_NAME}')}")
        return self._session

    def _close_session(self) -> None:
        context, self._context, self._session = self._context, None, None
        if context is not None:
            with suppress(SqlError, KubeError, OSError):
                context.__exit__(None, None, None)


def execute_sql(session: WireSession, statement: str, arguments: t.Sequence[str] = ()) -> Outcome:
    return session.run(Statement(0, statement), arguments or None)


def run_in_parallel_sessions(
    open_session: OpenSession,
    queue: TaskQueue[T],
    session_count: int,
    process: t.Callable[[RetryingSession, T], None],
    report_progress: t.Callable[[], None],
) -> None:
    """Process a queue of tasks with parallel database sessions. Call `report_progress` about once a second."""

    @contextmanager
    def open_worker_session(number: int) -> t.Iterator[t.Callable[[T], None]]:
        with RetryingSession(open_session, number, queue.ended) as session:
            yield lambda task: process(session, task)

    queue.run(session_count, open_worker_session, report_progress)


def _is_temporary_error(error: SqlError | KubeError) -> bool:
    if isinstance(error, SqlError):
        return error.reason in _TEMPORARY_REASONS or _has_lost_another_node(error)
    return error.status not in (400, 401, 403) and error.reason not in (CONFIG, LIBRARY, TLS, WRONG_SERVER)


def _has_lost_another_node(error: SqlError) -> bool:
    if error.sqlstate in _STATES_OF_LOST_NODE:
        return True
    return error.reason == Reason.SQL and any(text in error.message for text in _MESSAGES_OF_LOST_NODE)


def _convert_to_task_error(error: SqlError | KubeError) -> TaskError:
    if isinstance(error, SqlError):
        failure = error.to_task_error()
        if "GC threshold" in error.message:  # there is no SQLSTATE for old rows that the garbage collection has deleted
            failure.reason = "too_old"
        return failure
    return TaskError(str(error), f"api_{error.reason}".lower(), status=error.status)
