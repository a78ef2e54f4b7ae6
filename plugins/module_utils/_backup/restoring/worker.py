# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Loads one share of a restore or of a rebuild's history, with the same code as a run without workers."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason
from ..format.backup_files import Backup
from ..refusals import ignore_failures
from .history import History
from .loading import TableLoader
from .restore_plan import RestoredItem, RestorePlan
from .shares import Work, WorkOrder
from .table_parts import NumberedParts, list_table_parts


def list_ordered_tables(order: WorkOrder, backup: Backup) -> list[RestoredItem]:
    items = {item.id: item for item in backup.catalogue.tables}
    return [
        RestoredItem(replace(items[table_id], schema=schema), database, name, name)
        for table_id, database, schema, name in order.tables
    ]


def load_share(loader: TableLoader, order: WorkOrder, share: int) -> bool:
    """Load a share, of which an earlier pod may have loaded some rows. Return whether it is whole."""
    tables, numbers = list_ordered_tables(order, loader.backup), order.list_parts(share)
    if order.work is Work.REBUILD:
        history = History(loader, RestorePlan(loader.backup, {}, tuple(tables), {}), numbers.start)
        history.load(lambda: None, numbers.stop)
        return not history.position.failed
    parts = NumberedParts(loader.destination, loader.backup, list_table_parts(loader.backup, tables))
    with ignore_failures(Reason.DAMAGED):
        differences = loader.load_parts(parts, [numbers], {table.item.id for table in tables}, are_files_checked=False)
        return not any(each.description for each in differences.values())
    return False
