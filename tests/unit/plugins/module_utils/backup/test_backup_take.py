# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a new backup reuses of older ones, and the size of what it reads."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import take
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    HOUR,
    TABLE,
    create_backup,
    create_backup_chain,
    part,
    read_all_backups,
)


def test_backup_as_of_a_past_moment_reuses_only_files_of_older_backups(place: Directory) -> None:
    """The cleanup relies on this if a manifest is damaged."""
    _one, two, _three, four = create_backup_chain(place)
    past = replace(four, seconds=2.5 * HOUR, finished=None, parts={})
    assert take._find_backup_to_reuse(place, past, read_all_backups(place)) == two


def test_backup_reuses_the_last_one_with_the_same_databases(place: Directory) -> None:
    of_all, of_one = (create_backup(place, hour, part(None)) for hour in (1, 2))
    selection = {"databases": ["shop"], "tables": None}
    finished = [replace(of_one, asked=selection), of_all]
    new = replace(of_all, seconds=3 * HOUR)
    assert take._find_backup_to_reuse(place, new, finished) == of_all
    assert take._find_backup_to_reuse(place, replace(new, asked=selection), finished) == of_one


@pytest.mark.parametrize(
    ("item", "reused"),
    [
        (TABLE, True),
        (replace(TABLE, id=55), False),
        (replace(TABLE, columns=(Column("id", "STRING"),)), False),
        (replace(TABLE, series=True), False),  # an earlier release saved its tags with each row
    ],
)
def test_table_that_was_created_again_or_changed_is_read_completely(place: Directory, item: Item, reused: bool) -> None:
    last = create_backup(place, 1, part("1"), part(None))
    new = replace(last, catalogue=replace(last.catalogue, items=(item,)))
    assert list(take._add_reusable_parts(new, last).before) == [item.id] * reused
    assert not take._add_reusable_parts(new, replace(last, parts={54: ()})).before


def test_expected_size_of_a_backup_is_that_of_its_tables() -> None:
    sizes = {"/Table/54/1": 10, "/Table/54/1/7": 5, "/Table/55": 100, "/Min": 1000, "/Table/54/2": None}
    rows = [{"start_pretty": key, "range_size": size} for key, size in sizes.items()]
    session: Any = SimpleNamespace(run_sql=lambda _statement: rows)
    assert take._estimate_size_of_tables(session, {54}) == 15
