# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Reason codes and messages of SQL errors."""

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
def test_reason_code_follows_from_sqlstate_or_message(sqlstate, message, reason):
    assert errors.classify_sql_error(sqlstate, message) == reason


@pytest.mark.parametrize(("facts", "message"), [
    ({"statement": 3, "line": 2, "sqlstate": "42601"}, "statement 3 (line 2): no (SQLSTATE 42601)"),
    ({"statement": 3, "line": 1}, "statement 3: no"),
    ({"line": 2, "may_have_run": True}, "no. The answer was lost, so the statement may have taken effect"),
])  # fmt: skip
def test_error_message_has_statement_line_and_sqlstate(facts, message):
    assert str(errors.SqlError("syntax", "no", **facts)) == message
