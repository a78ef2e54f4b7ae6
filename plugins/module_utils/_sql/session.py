# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Types that the two kinds of SQL session share. Pure: imports neither kubernetes, psycopg nor Ansible."""

from __future__ import annotations

from collections.abc import Mapping, Sequence  # pylint: disable=unused-import
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeAlias

from .json_values import format_csv_value
from .objects.change import Row
from .result_rows import KEEP_ALL, RowCollector
from .statements import Statement

Arguments: TypeAlias = "Sequence[Any] | Mapping[str, Any] | None"


@dataclass(frozen=True)
class Login:
    """The options of a SQL connection."""

    database: str = "defaultdb"
    user: str = "root"
    password: str | None = field(default=None, repr=False)
    connect_timeout: int = 10  # seconds, including TLS and login
    tls_mode: str = "require"
    tls_ca: str | None = None  # a path on this machine, like the next two
    tls_cert: str | None = None
    tls_key: str | None = None
    tls_name: str | None = None  # the host name in the server's certificate; None: the pod's own name


@dataclass(frozen=True)
class Outcome:
    """The result of a statement."""

    number: int  # of the statement
    tag: str | None  # the server's command tag, such as ``INSERT 0 3``; None if the transport does not return it
    count: int  # rows returned or changed
    columns: list[tuple[str, str]] = field(default_factory=list)  # (name, type)
    rows: list[dict[str, Any]] | None = None  # those that the collector has kept
    further: tuple[Outcome, ...] = ()  # the other results of a procedure
    notices: tuple[str, ...] = ()

    @property
    def text_rows(self) -> list[dict[str, str | None]]:
        """The result's rows with every value converted to text, in the notation of the engine's command line."""
        return [{name: format_csv_value(value) for name, value in row.items()} for row in self.rows or []]


class Session(Protocol):
    """A SQL session with one server. Every method may raise SqlError or KubeError."""

    def run(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        """Run the statement, in the open transaction if there is one."""

    def run_read_only(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        """Run the statement in a read-only transaction and roll it back. That does not protect time series."""

    def read_syntax(self, statement: Statement, arguments: Arguments) -> Row:
        """Let the database parse the statement without running it, and return the answer of `parse_in_engine`."""

    def begin(self) -> None:
        """Begin a transaction."""

    def commit(self) -> None:
        """Commit the open transaction."""

    def rollback(self) -> None:
        """Roll the open transaction back."""
