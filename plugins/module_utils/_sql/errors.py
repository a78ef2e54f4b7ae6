# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Errors of SQL statements and logins, with reason codes. Pure: imports neither kubernetes, psycopg nor Ansible."""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass

from .._common.errors import Reason, TaskError

# Reason codes by SQLSTATE or by its first two characters, the class. A whole SQLSTATE wins over its class.
_REASONS = {
    "25006": Reason.READ_ONLY,
    "25001": Reason.NOT_IN_TRANSACTION,
    "25P02": Reason.TRANSACTION_ABORTED,
    "40001": Reason.SERIALIZATION,
    "40003": Reason.OUTCOME_UNKNOWN,  # the node was lost, maybe after the commit
    "42501": Reason.FORBIDDEN,
    "42601": Reason.SYNTAX,
    "42P01": Reason.NOT_FOUND,
    "42P07": Reason.EXISTS,
    "42710": Reason.EXISTS,
    "42P04": Reason.EXISTS,
    "42704": Reason.NOT_FOUND,
    "42703": Reason.NOT_FOUND,
    "42883": Reason.NOT_FOUND,
    "3D000": Reason.NOT_FOUND,
    "3F000": Reason.NOT_FOUND,
    "57014": Reason.STATEMENT_TIMEOUT,
    "57P01": Reason.DRAINING,
    "57P02": Reason.DRAINING,
    "57P03": Reason.DRAINING,
    "08": Reason.CONNECTION,
    "22": Reason.VALUE,
    "23": Reason.CONSTRAINT,
    "28": Reason.LOGIN,
    "53": Reason.RESOURCES,
    "0A": Reason.UNSUPPORTED,
}
POD_UNAVAILABLE = (Reason.CONNECTION, Reason.DRAINING)  # reasons with which another pod may succeed


def classify_sql_error(sqlstate: str | None, message: str = "") -> str:
    """Return the collection's reason code for a database error, such as `syntax`; `sql` for unknown errors."""
    state = sqlstate or ""
    if reason := _REASONS.get(state) or _REASONS.get(state[:2]):
        return reason
    if "cannot be used inside a transaction" in message:  # the engine sends no SQLSTATE with it
        return Reason.NOT_IN_TRANSACTION
    if "server is shutting down" in message or "server is not accepting clients" in message:
        return Reason.DRAINING
    return Reason.SQL


@dataclass(eq=False)
class SqlError(Exception):
    """A statement or a login that failed."""

    reason: str  # from `classify_sql_error`, or connection, login, security, library_missing, no_pod, timeout
    message: str
    _: KW_ONLY  # pylint: disable=disallowed-name
    sqlstate: str | None = None
    statement: int | None = None  # its number, counted from 1; None if no statement failed
    line: int | None = None  # of a syntax error, or else of the statement's first word
    file: str | None = None
    detail: str | None = None
    hint: str | None = None
    pod: str | None = None
    may_have_run: bool = False  # the answer was lost, so the statement may have taken effect
    kept_statements: int = 0  # so many statements before it were committed; 0 if these have changed nothing
    is_rolled_back: bool = False  # whether it has ended a transaction that had written
    is_partly_applied: bool = False  # whether the failed statement itself may have committed something

    def __post_init__(self) -> None:
        self.may_have_run = self.may_have_run or self.reason == Reason.OUTCOME_UNKNOWN

    def __str__(self) -> str:
        line = f" (line {self.line})" if self.line and self.line > 1 else ""
        if self.line and self.file:
            line = f" (line {self.line} of {self.file})"
        position = f"statement {self.statement}{line}: " if self.statement else ""
        sqlstate = f" (SQLSTATE {self.sqlstate})" if self.sqlstate else ""
        warning = ". The answer was lost, so the statement may have taken effect" if self.may_have_run else ""
        return f"{position}{self.message}{sqlstate}{warning}{self._describe_what_stays()}"

    def _describe_what_stays(self) -> str:
        text = ". Its transaction was rolled back, except in time series" if self.is_rolled_back else ""
        if count := self.kept_statements:
            kept = "Statement 1 stays" if count == 1 else f"Statements 1 to {count} stay"
            text += f". {kept} applied"
        if self.is_partly_applied and not self.is_rolled_back:
            text += ". What the statement had committed before it failed stays"
        return text

    def to_task_error(self, message_suffix: str = "") -> TaskError:
        names = ("sqlstate", "statement", "detail", "hint", "pod", "may_have_run", "kept_statements")
        facts = {name: getattr(self, name) for name in names}
        if self.statement:
            facts["line"] = self.line
        if self.kept_statements or self.is_partly_applied:
            facts["changed"] = True
        return TaskError(f"{self}{message_suffix}", self.reason, error=self.message, **facts)
