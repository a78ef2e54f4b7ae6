# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets the database check a change without making it. Pure."""

from __future__ import annotations

from collections.abc import Iterable

from ..._common.errors import Reason, Refusal
from ..._engine.errors import EngineError
from ..errors import SqlError
from .change import RunQuery

# SQLSTATEs that say nothing about the change: connection, conflict of transactions, shutdown or timeout, privilege.
_OTHER_CAUSES = ("08", "40", "57", "42501")


def format_rolled_back(statements: Iterable[str]) -> str:
    """Return one text, so that the statements can never run in another session than their rollback."""
    return "; ".join(("BEGIN", *statements, "ROLLBACK"))


def refuse_if_trial_fails(subject: str, trial: str, remedy: str, run_query: RunQuery) -> None:
    """Run a statement that changes nothing. Raise Refusal if the database rejects it."""
    try:
        run_query(trial)
    except (EngineError, SqlError) as error:
        if not error.sqlstate or error.sqlstate.startswith(_OTHER_CAUSES):
            raise
        message = error.text if isinstance(error, EngineError) else error.message
        cause = f"the database refuses {subject}: {message.strip()}"
        raise Refusal(cause, Reason.INVALID_OPTION, remedy, resumable=False) from error
