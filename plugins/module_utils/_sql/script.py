# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The SQL statements in a task's options or in a file."""

from __future__ import annotations

from typing import Any

from .._common import text_files
from .._common.errors import Reason
from .._common.wording import user_option_name
from .errors import SqlError
from .statements import SplitError, Statement, refuse_client_commands_and_lookalikes, split_statements

# Size limit of a file in bytes; the engine accepts no larger message (kwbase/pkg/sql/pgwire/pgwirebase/encoding.go).
MAX_FILE_BYTES = 1 << 27


def read_statements(query: Any, src: str | None) -> list[Statement]:
    """Return the statements of the file `src`, or else of `query`, which is a text or a list of texts.

    They are numbered from 1. Raise SqlError (input) if there are none or they cannot be read.
    """
    source = src or user_option_name("query")
    if src:
        query = _read_sql_file(src)
    texts = query if isinstance(query, list) else [query]
    all_statements: list[Statement] = []
    for text in texts:
        if not isinstance(text, str):
            raise SqlError(Reason.INPUT, f"{source}: must be a text or a list of texts, not {type(text).__name__}")
        try:
            statements = split_statements(text, len(all_statements) + 1)
            for statement in statements:
                refuse_client_commands_and_lookalikes(statement)
        except SplitError as error:
            raise SqlError(Reason.INPUT, f"{source}: {error}") from error
        all_statements += statements
    if not all_statements:
        raise SqlError(Reason.INPUT, f"{source}: has no statement")
    return all_statements


def _read_sql_file(path: str) -> str:
    try:
        return text_files.read_text_file(path, MAX_FILE_BYTES)
    except (OSError, ValueError) as error:
        problem = f"cannot be read: {error.strerror or error}" if isinstance(error, OSError) else error
        raise SqlError(Reason.INPUT, f"{user_option_name('src')}: {path} {problem}") from error
