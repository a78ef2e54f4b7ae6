# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The SQL statements in a task's options or in a file."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, TypeAlias

from .._common import text_files
from .._common.errors import Reason
from .._common.wording import user_option_name
from .errors import SqlError
from .statements import Statement, iterate_statements, refuse_client_commands_and_lookalikes
from .tokens import SplitError

# Size limit of a file in bytes; the engine accepts no larger message (kwbase/pkg/sql/pgwire/pgwirebase/encoding.go).
MAX_FILE_BYTES = 1 << 27


class FileStatements:
    """The statements of a file. Only its bytes stay in memory, and each iteration splits them again."""

    def __init__(self, path: str) -> None:
        """Read and check the whole file. Raise SqlError (input) if it cannot run."""
        with _convert_file_errors(path, "src"):
            self._data = text_files.read_limited_file(path, MAX_FILE_BYTES)
            statements = iter(self)
        self._count = sum(1 for _statement in _check_statements(statements, path))

    def __iter__(self) -> Iterator[Statement]:
        return iterate_statements(text_files.decode_in_pieces(self._data))

    def __len__(self) -> int:
        return self._count


Statements: TypeAlias = "Sequence[Statement] | FileStatements"


def read_statements(query: Any, src: str | None) -> Statements:
    """Return the statements of the file `src`, or else of `query`, which is a text or a list of texts.

    Raise SqlError (input) if there are none.
    """
    source = src or user_option_name("query")
    texts = query if isinstance(query, list) else [query]
    statements: Statements = FileStatements(src) if src else parse_script(texts, source)
    if not statements:
        raise SqlError(Reason.INPUT, f"{source}: has no statement")
    return statements


def parse_script(texts: Sequence[Any], source: str) -> list[Statement]:
    """Return the statements of the texts, numbered from 1. Raise SqlError (input) if they cannot run."""
    return list(_check_statements(_split_texts(texts), source))


def _split_texts(texts: Sequence[Any]) -> Iterator[Statement]:
    count = 0
    for text in texts:
        if not isinstance(text, str):
            raise SplitError(f"must be a text or a list of texts, not {type(text).__name__}")
        for statement in iterate_statements(text, count + 1):
            count += 1
            yield statement


def _check_statements(statements: Iterable[Statement], source: str) -> Iterator[Statement]:
    """Yield the statements. Raise SqlError (input) if one is no SQL, or if their end would roll back a change."""
    begin: Statement | None = None  # of the open transaction
    has_change = False
    try:
        for statement in statements:
            refuse_client_commands_and_lookalikes(statement)  # at once, because the rows after COPY are no SQL
            if statement.begins_transaction:
                begin = statement
            elif statement.ends_transaction:
                begin = None
            has_change = begin is not None and (has_change or statement.may_write)
            yield statement
        if begin and has_change:
            problem = f"the transaction of statement {begin.number} is never committed, so its changes would be lost"
            raise SplitError(f"line {begin.find_line()}: {problem}; end it with COMMIT. Nothing was run")
    except SplitError as error:
        raise SqlError(Reason.INPUT, f"{source}: {error}") from error


def read_sql_file(path: str, option: str) -> str:
    with _convert_file_errors(path, option):
        return text_files.read_text_file(path, MAX_FILE_BYTES)


@contextmanager
def _convert_file_errors(path: str, option: str) -> Iterator[None]:
    try:
        yield
    except (OSError, ValueError) as error:
        problem = f"cannot be read: {error.strerror or error}" if isinstance(error, OSError) else error
        raise SqlError(Reason.INPUT, f"{user_option_name(option)}: {path} {problem}") from error
