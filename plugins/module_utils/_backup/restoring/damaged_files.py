# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the files of a backup before a restore, to find those that are missing or have changed."""

from __future__ import annotations

import itertools
import typing as t
from contextlib import nullcontext
from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.parallel import TaskQueue
from ..._common.wording import join_first_few
from ..format import lost_files, part_files, periods
from ..format.parts import UNKNOWN, Part
from ..pace import Progress
from ..storage.destination import Destination
from .restore_plan import RestoredItem, RestorePlan

Say = t.Callable[[str], None]
_LISTED_AT_A_TIME = 2000  # parts
_REMEDY = "Restore another backup, or only other databases or tables."


def refuse_damaged_files(destination: Destination, plan: RestorePlan, thread_count: int, say: Say) -> None:
    """Read all files that the restore needs, and raise Refusal (damaged) if one is missing or has changed."""
    if damaged := sorted(_describe_damaged_parts(destination, plan, plan.tables, thread_count, say).values()):
        explanation = f"backup {plan.backup.folder} is damaged: {join_first_few(damaged, 3, '; ')}"
        raise Refusal(explanation, Reason.DAMAGED, _REMEDY, damaged=damaged, resumable=False)


def refuse_lost_files(destination: Destination, plan: RestorePlan) -> None:
    """Raise Refusal (damaged) if a listing shows that a file is missing or archived. This reads no rows."""
    backup = plan.backup
    parts = periods.walk_parts(
        destination, backup, (part for table in plan.tables for part in backup.parts[table.item.id])
    )
    while batch := list(itertools.islice(parts, _LISTED_AT_A_TIME)):
        sizes = lost_files.read_sizes_of_parts(destination, backup, batch)
        if lost := lost_files.list_lost_files(backup, batch, sizes):
            problem = f"backup {backup.folder} is damaged. {lost_files.explain_lost_files(backup, lost, sizes)}"
            raise Refusal(problem, Reason.DAMAGED, _REMEDY, resumable=False)


def skip_damaged_files(
    destination: Destination, plan: RestorePlan, tables: t.Sequence[RestoredItem], thread_count: int, say: Say
) -> RestorePlan:
    """Read the files of these tables, and return a plan that restores them without the damaged ones."""
    damaged_parts = _describe_damaged_parts(destination, plan, tables, thread_count, say)
    parts, damaged = dict(plan.backup.parts), {}
    for table in (table.item.id for table in tables):
        if damage := [damaged_parts[part] for part in parts[table] if part in damaged_parts]:
            damaged[table] = join_first_few(damage, 1)
            parts[table] = tuple(
                replace(part, size=UNKNOWN) if part in damaged_parts else part for part in parts[table]
            )
    return replace(plan, backup=replace(plan.backup, parts=parts), damaged=damaged)


def _describe_damaged_parts(
    destination: Destination, plan: RestorePlan, tables: t.Sequence[RestoredItem], thread_count: int, say: Say
) -> dict[Part, str]:
    root = [
        part
        for table in tables
        for part in plan.backup.parts[table.item.id]
        if part.has_files
        and not (plan.history_later and table.item.series and part.devices is None)  # those come later
    ]
    parts = periods.walk_parts(destination, plan.backup, root)
    damaged = {}
    progress = Progress(say, sum(part.part_count for part in root), "part", "checked")

    def record_damage_of_part(part: Part) -> None:
        if damage := part_files.describe_damaged_files(destination, plan.backup, part):
            damaged[part] = damage
        progress.add_to_done_count()

    TaskQueue(parts).run(thread_count, lambda _number: nullcontext(record_damage_of_part), progress.report_progress)
    return damaged
