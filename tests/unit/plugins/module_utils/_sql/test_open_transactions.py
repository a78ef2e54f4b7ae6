# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Transactions that hold locks."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.open_transactions import read_open_transactions

TRANSACTIONS = [{"session_id": name, "seconds": age} for name, age in (("ended", "900"), ("18f5", "300"), ("new", "2"))]
SESSIONS = [{"session_id": name, "user_name": "app", "client_address": "10.0.0.7:4894"} for name in ("18f5", "new")]


def test_old_transaction_is_named_with_the_statement_that_ends_it():
    [found] = read_open_transactions(lambda query: SESSIONS if "cluster_sessions" in query else TRANSACTIONS, 60)
    assert "app from 10.0.0.7:4894 is open for 5 min" in found.describe()
    assert found.describe().endswith("CANCEL SESSION '18f5'")
