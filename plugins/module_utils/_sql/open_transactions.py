# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Transactions that hold locks for long. Whoever reads their rows, such as a backup, has to wait."""

from __future__ import annotations

import typing as t

from .._common.times import format_rounded_duration
from .objects.change import quote_literal

_MOST_NAMED = 3
_TRANSACTIONS = (
    "SELECT session_id, (now()::TIMESTAMP - start)::INT8 AS seconds FROM kwdb_internal.cluster_transactions"
    " WHERE txn_string LIKE '% lock=true %' ORDER BY start"
)
_SESSIONS = "SELECT session_id, user_name, client_address FROM kwdb_internal.cluster_sessions"


class OpenTransaction(t.NamedTuple):
    """A transaction that has written rows, and has not ended."""

    session: str
    user: str
    client: str  # address and port
    seconds: float

    def describe(self) -> str:
        return (
            f"a transaction of {self.user} from {self.client} is open for {format_rounded_duration(self.seconds)} and "
            f"holds locks. To roll it back: CANCEL SESSION {quote_literal(self.session)}"
        )


def read_open_transactions(
    run_query: t.Callable[[str], t.Sequence[t.Mapping[str, t.Any]]], min_seconds: float
) -> list[OpenTransaction]:
    """Return the oldest transactions that hold locks and have lasted that long."""
    old = [row for row in run_query(_TRANSACTIONS) if float(row["seconds"]) >= min_seconds]
    sessions = {row["session_id"]: row for row in run_query(_SESSIONS)} if old else {}
    return [
        OpenTransaction(row["session_id"], session["user_name"], session["client_address"], float(row["seconds"]))
        for row in old[:_MOST_NAMED]
        if (session := sessions.get(row["session_id"]))
    ]
