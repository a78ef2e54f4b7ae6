# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Reason codes and messages of SQL errors."""

from __future__ import annotations

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import errors


@pytest.mark.parametrize(
    ("sqlstate", "message", "reason"),
    [
        ("42601", "", "syntax"),
        ("42P01", "", "not_found"),
        ("23505", "", "constraint"),
        ("25006", "", "read_only"),
        ("57P01", "", "draining"),
        ("99999", "", "sql"),
        (None, "SET CLUSTER SETTING cannot be used inside a transaction", "not_in_transaction"),
        (None, "server is not accepting clients", "draining"),
        (None, "x", "sql"),
    ],
)
def test_reason_code_follows_from_sqlstate_or_message(sqlstate: str | None, message: str, reason: str) -> None:
    assert errors.reason_code_of(sqlstate, message) == reason


def test_error_message_has_statement_line_and_sqlstate() -> None:
    error = errors.SqlError("syntax", "at or near", sqlstate="42601", statement=2, line=7, may_have_run=True)
    assert str(error).startswith("statement 2 (line 7): at or near (SQLSTATE 42601)")
