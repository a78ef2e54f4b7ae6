# SPDX-License-Identifier: GPL-3.0-or-later
"""Database connections with a time limit for every statement."""

from __future__ import annotations

import contextlib
import os
import socket
import threading
from collections.abc import Iterator, Sequence

import psycopg

Rows = list[tuple[object, ...]]


@contextlib.contextmanager
def _limit_time(descriptor: int, seconds: float) -> Iterator[None]:
    """Shut a connection down if the block takes too long, because libpq waits for ever."""
    with socket.socket(fileno=os.dup(descriptor)) as connection:

        def wake_libpq() -> None:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

        timer = threading.Timer(seconds, wake_libpq)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()


class Session:
    """A client with one connection in autocommit mode.

    Each new connection goes to the next address: a URL, or `host:port` of an insecure cluster.
    `seconds` is the timeout for connecting and for each statement.
    """

    def __init__(self, addresses: Sequence[str], seconds: float, first: int = 0) -> None:
        self._addresses = addresses
        self._seconds = seconds
        self._next = first
        self._connection: psycopg.Connection[tuple[object, ...]] | None = None

    def execute(self, statement: str, arguments: Sequence[str] | None = None) -> Rows:
        """Run a statement and return its rows. If it fails, close the connection and raise psycopg.Error."""
        try:
            if self._connection is None:
                self._connection = self._connect()
            with _limit_time(self._connection.pgconn.socket, self._seconds):
                cursor = self._connection.execute(statement.encode(), arguments)
                return cursor.fetchall() if cursor.description else []
        except psycopg.Error:
            self.drop()
            raise
        except OSError as error:  # the descriptor was closed between two statements
            self.drop()
            raise psycopg.OperationalError(str(error)) from error

    def drop(self) -> None:
        """Close the connection. The next statement opens a new one to the next address."""
        if self._connection is not None:
            with contextlib.suppress(psycopg.Error):
                self._connection.close()
            self._connection = None

    def _connect(self) -> psycopg.Connection[tuple[object, ...]]:
        address = self._addresses[self._next % len(self._addresses)]
        self._next += 1
        url = address if "://" in address else f"postgresql://root@{address}/defaultdb?sslmode=disable"
        timeout = max(2, round(self._seconds))
        # prepare_threshold=None: like simple clients, use no prepared statements.
        return psycopg.connect(url, autocommit=True, connect_timeout=timeout, prepare_threshold=None)


def describe_error(error: Exception) -> str:
    """Return the first line of an error's message."""
    text = str(error).strip() or type(error).__name__
    return text.splitlines()[0][:160]
