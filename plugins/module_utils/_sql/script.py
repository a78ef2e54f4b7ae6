# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The SQL statements in a task's options or in a file."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._common import text_files
from .._common.errors import Reason
from .._common.wording import user_option_name
from .errors import SqlError
from .statements import Statement, iterate_statements, refuse_client_commands_and_lookalikes
from .tokens import SplitError

# Size limit of a file in bytes; the engine accepts no larger message (kwbase/pkg/sql/pgwire/pgwirebase/encoding.go).
MAX_FILE_BYTES = 1 << 27


def read_statements(query: Any, src: str | None) -> list[Statement]:
    """Return the statements of the file `src`, or else of `query`, which is a text or a list of texts.

    Raise SqlError (input) if there are none.
    """
    source = src or user_option_name("query")
    texts = read_sql_file(src, "src") if src else query
    statements = parse_script(texts if isinstance(texts, list) else [texts], source)
    if not statements:
        raise SqlError(Reason.INPUT, f"{source}: has no statement")
    return statements


def parse_script(texts: Sequence[Any], source: str) -> list[Statement]:
    """Return the statements of the texts, numbered from 1. Raise SqlError (input) if they cannot run."""
    statements: list[Statement] = []
    try:
        for text in texts:
            if not isinstance(text, str):
                raise SplitError(f"must be a text or a list of texts, not {type(text).__name__}")
            for statement in iterate_statements(text, len(statements) + 1):
                refuse_client_commands_and_lookalikes(statement)  # at once, because the rows after COPY are no SQL
                statements.append(statement)
        _refuse_open_transaction(statements)
    except SplitError as error:
        raise SqlError(Reason.INPUT, f"{source}: {error}") from error
    return statements


def _refuse_open_transaction(statements: Sequence[Statement]) -> None:
    """Raise SplitError if the end of the connection would roll back a change."""
    has_change = False
    for statement in reversed(statements):
        if statement.ends_transaction:
            return
        if statement.begins_transaction and has_change:
            problem = (
                f"the transaction of statement {statement.number} is never committed, so its changes would be lost"
            )
            raise SplitError(f"line {statement.find_line()}: {problem}; end it with COMMIT. Nothing was run")
        has_change |= statement.may_write


def read_sql_file(path: str, option: str) -> str:
    try:
        return text_files.read_text_file(path, MAX_FILE_BYTES)
    except (OSError, ValueError) as error:
        problem = f"cannot be read: {error.strerror or error}" if isinstance(error, OSError) else error
        raise SqlError(Reason.INPUT, f"{user_option_name(option)}: {path} {problem}") from error
