# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Errors of SQL statements and logins, with reason codes. Pure: imports neither kubernetes, psycopg nor Ansible."""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass

from .._common.errors import TaskError

# Reason codes by SQLSTATE or by its first two characters, the class. A whole SQLSTATE wins over its class.
_REASONS = {
    "25006": "read_only",
    "25001": "not_in_transaction",
    "25P02": "transaction_aborted",
    "40001": "serialization",
    "40003": "outcome_unknown",  # the node was lost, maybe after the commit
    "42501": "forbidden",
    "42601": "syntax",
    "42P01": "not_found",
    "42P07": "exists",
    "42710": "exists",
    "42P04": "exists",
    "42704": "not_found",
    "42703": "not_found",
    "42883": "not_found",
    "3D000": "not_found",
    "3F000": "not_found",
    "57014": "statement_timeout",
    "57P01": "draining",
    "57P02": "draining",
    "57P03": "draining",
    "08": "connection",
    "22": "value",
    "23": "constraint",
    "28": "login",
    "53": "resources",
    "0A": "unsupported",
}
POD_UNAVAILABLE = ("connection", "draining")  # reasons with which another pod may succeed


def classify_sql_error(sqlstate: str | None, message: str = "") -> str:
    """Return the collection's reason code for a database error, such as C(syntax); C(sql) for unknown errors."""
    state = sqlstate or ""
    if reason := _REASONS.get(state) or _REASONS.get(state[:2]):
        return reason
    if "cannot be used inside a transaction" in message:  # the engine sends no SQLSTATE with it
        return "not_in_transaction"
    if "server is shutting down" in message or "server is not accepting clients" in message:
        return "draining"
    return "sql"


@dataclass(eq=False)
class SqlError(Exception):
    """A statement or a login that failed."""

    reason: str  # from C(classify_sql_error), or connection, login, security, library_missing, no_pod, timeout
    message: str
    _: KW_ONLY  # pylint: disable=disallowed-name
    sqlstate: str | None = None
    statement: int | None = None  # its number, counted from 1; None if no statement failed
    line: int | None = None
    detail: str | None = None
    hint: str | None = None
    pod: str | None = None
    may_have_run: bool = False  # the answer was lost, so the statement may have taken effect

    def __post_init__(self) -> None:
        self.may_have_run = self.may_have_run or self.reason == "outcome_unknown"

    def __str__(self) -> str:
        line = f" (line {self.line})" if self.line and self.line > 1 else ""
        position = f"statement {self.statement}{line}: " if self.statement else ""
        sqlstate = f" (SQLSTATE {self.sqlstate})" if self.sqlstate else ""
        warning = ". The answer was lost, so the statement may have taken effect" if self.may_have_run else ""
        return f"{position}{self.message}{sqlstate}{warning}"

    def to_task_error(self, message_suffix: str = "") -> TaskError:
        names = ("sqlstate", "statement", "detail", "hint", "pod", "may_have_run")
        facts = {name: getattr(self, name) for name in names}
        return TaskError(f"{self}{message_suffix}", self.reason, error=self.message, **facts)
