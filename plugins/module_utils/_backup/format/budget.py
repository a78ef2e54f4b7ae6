# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How much of its old parts a backup looks at, so that its cost does not grow with the history. Pure.

The budgets follow the time since the previous backup, so that a round takes about as long with every schedule.
"""

from __future__ import annotations

import math
import typing as t

from ..._common.times import format_rounded_duration
from .backup_files import parse_backup_time
from .summary import Summary

CHECKED_PER_HOUR = 2000  # parts whose files are looked for, and whose aggregates are compared
_MOST_CHECKED = 8000  # they are in memory together
REREAD_PER_HOUR = 100  # parts whose rows are read again, if they are due
_MOST_REREAD = 2400
_DAYS_UNTIL_DUE = 14


class Budget(t.NamedTuple):
    """The numbers of old parts that one backup checks and reads again."""

    checked: int
    reread: int
    hours: float  # since the previous backup


def calculate_budget(seconds: float, previous_backup_name: str, parts: int, *, is_read_only: bool = False) -> Budget:
    """Return the budget for a database with so many old parts. A small one is checked whole by every backup.

    While the database is read-only, clients wait for the backup, so it does not go on with the round.
    """
    hours = (seconds - parse_backup_time(previous_backup_name)) / 3600 if previous_backup_name else 1
    whole = CHECKED_PER_HOUR if parts <= CHECKED_PER_HOUR else 0
    if is_read_only:
        return Budget(whole, 0, hours)
    checked = min(_MOST_CHECKED, max(1, whole, round(CHECKED_PER_HOUR * hours)))
    return Budget(checked, min(_MOST_REREAD, max(1, round(REREAD_PER_HOUR * hours))), hours)


def describe_round(backup: Summary) -> str:
    """Say how long backups at this pace take to look at all old parts; an empty text if each one checks them all."""
    budget = calculate_budget(backup.seconds, backup.follows, backup.parts)
    if backup.parts <= budget.checked:
        return ""
    check_seconds = math.ceil(backup.parts / budget.checked) * budget.hours * 3600
    reread_seconds = max(_DAYS_UNTIL_DUE * 86400, backup.parts / budget.reread * budget.hours * 3600)
    return (
        f"at this pace, backups check all old files and sums in {format_rounded_duration(check_seconds)}, "
        f"and read all old rows again in {format_rounded_duration(reread_seconds)}"
    )
