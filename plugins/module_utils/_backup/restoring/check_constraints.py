# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restores rows that violate a CHECK constraint which was added as NOT VALID.

Rows that are older than such a constraint need not satisfy it, so a restore could not insert them. The engine's CREATE
TABLE does not show which constraints are NOT VALID. So when the database refuses a row, all CHECK constraints of the
table are dropped. They are added again after all rows are loaded.
"""

from __future__ import annotations

import re

from ..._common.errors import Reason
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import ignore_failures
from .restore_plan import RestoredItem

_CHECK = re.compile(r'^\tCONSTRAINT ("(?:[^"]|"")+"|[^\s"]+) (CHECK \(.*\)),?$', re.MULTILINE)  # in CREATE TABLE


def drop_check_constraints(session: RetryingSession, table: RestoredItem) -> None:
    for name, _check in _CHECK.findall(table.item.create):
        session.run_sql(f"ALTER TABLE {table.temporary_sql_name} DROP CONSTRAINT IF EXISTS {name}")


def restore_check_constraints(session: RetryingSession, table: RestoredItem) -> None:
    """Add the missing CHECK constraints again, and validate those that all rows satisfy."""
    for name, check in _CHECK.findall(table.item.create):
        # A database that does not support adding a constraint has not dropped it either.
        with ignore_failures(Reason.EXISTS, Reason.UNSUPPORTED):
            session.run_sql(f"ALTER TABLE {table.temporary_sql_name} ADD CONSTRAINT {name} {check} NOT VALID")
        # Also validate an existing one, because an earlier run may have been interrupted before this.
        with ignore_failures(*REFUSAL_REASONS):
            session.run_sql(f"ALTER TABLE {table.temporary_sql_name} VALIDATE CONSTRAINT {name}")
