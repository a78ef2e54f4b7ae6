# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a new backup reuses of older ones, and the size of what it reads."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import pace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, take, unchanged_slices
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.unchanged_slices import WrittenKeyRanges
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import (
    HOUR,
    TABLE,
    FakeDatabase,
    build_part,
    build_unfinished_backup,
    create_backup,
    create_backup_chain,
)


def test_backup_as_of_a_past_moment_reuses_only_files_of_older_backups(directory):
    """The cleanup relies on this if a manifest is damaged."""
    one, two, three, four = create_backup_chain(directory)
    past = replace(four, seconds=2.5 * HOUR, finished=None, parts={})
    assert planning._find_backup_to_reuse(directory, past, [four, three, two, one]) == two
    assert planning._find_backup_to_reuse(directory, two, [four, three, two, one]) == two


def test_backup_reuses_the_last_one_with_the_same_databases(directory):
    full, partial = (create_backup(directory, hour, build_part(None)) for hour in (1, 2))
    selection = {"databases": ["shop"], "tables": None}
    finished = [replace(partial, asked=selection), full]
    new = replace(full, seconds=3 * HOUR)
    assert planning._find_backup_to_reuse(directory, new, finished) == full
    assert planning._find_backup_to_reuse(directory, replace(new, asked=selection), finished) == partial


@pytest.mark.parametrize(
    ("item", "reused"),
    [
        (TABLE, True),
        (replace(TABLE, id=55), False),
        (replace(TABLE, columns=(Column("id", "STRING"),)), False),
        (replace(TABLE, series=True), False),  # an earlier release saved its tags with each row
    ],
)
def test_new_backup_reuses_nothing_of_a_table_that_was_created_again_or_changed(directory, item, reused):
    last = create_backup(directory, 1, build_part("1"), build_part(None))
    new = replace(last, catalogue=replace(last.catalogue, items=(item,)))
    assert list(planning._add_reusable_parts(new, last).before) == [item.id] * reused
    assert not planning._add_reusable_parts(new, replace(last, parts={54: ()})).before


@pytest.mark.parametrize(
    ("columns", "fits"),
    [
        ([("ts", 1), ("a", 2), ("b", 3)], True),
        ([("ts", 1), ("a", 3)], False),  # dropped and added again
        ([("ts", 1)], False),
        ([("ts", 1), ("b", 2)], False),
    ],
)
def test_files_of_a_time_series_stay_valid_only_if_columns_were_added(columns, fits):
    def build(columns):
        return replace(TABLE, series=True, columns=tuple(Column(name, "INT8", id=id) for name, id in columns))

    assert planning._do_saved_rows_fit(build([("ts", 1), ("a", 2)]), build(columns)) == fits


def test_expected_size_of_a_backup_is_that_of_its_tables():
    sizes = {"/Table/54/1": 10, "/Table/54/1/7": 5, "/Table/55": 100, "/Min": 1000, "/Table/54/2": None}
    rows = [{"start_pretty": key, "range_size": size} for key, size in sizes.items()]
    session = SimpleNamespace(run_sql=lambda _statement: rows)
    assert take._estimate_size_of_tables(session, {54}) == 15


@pytest.mark.parametrize(("has_older", "progress"), [(False, "0 rows, 0 B of about 4.0 KiB"), (True, "0 rows, 0 B")])
def test_expected_size_is_reported_in_a_first_backup_and_written_ranges_are_queried_in_later_ones(
    directory, monkeypatch, has_older, progress
):
    """Only a relational table that the older backup has can be checked by its ranges."""
    meters, new_table = replace(TABLE, id=55, series=True), replace(TABLE, id=56)
    backup = build_unfinished_backup(directory, 2, TABLE, meters, new_table)
    older = {54: (build_part(None),), 55: (build_part(None),)} if has_older else {}
    sizes = {54: 1024, 55: 100_000, 56: 2048}
    monkeypatch.setattr(take, "OldParts", Mock(return_value=Mock(by_table=older, warning="", budget=Mock(reread=0))))
    monkeypatch.setattr(take, "_close_periods_and_finish", Mock())
    monkeypatch.setattr(take, "_estimate_size_of_tables", lambda _session, ids: sum(sizes[id] for id in ids))
    monkeypatch.setattr(take, "count_rows", Mock(return_value=8))
    reader = Mock(rows=0, size=0, missing={}, estimate_series_size=lambda rows: rows * 128)
    monkeypatch.setattr(take, "SliceReader", Mock(return_value=reader))
    monkeypatch.setattr(unchanged_slices, "query_written_key_ranges", find := Mock(return_value=WrittenKeyRanges()))
    monkeypatch.setattr(pace, "MESSAGE_INTERVAL", 0)
    monkeypatch.setattr(take, "run_in_parallel_sessions", lambda *arguments: arguments[-1]())
    lines = list[str]()
    take.save_planned_backup(FakeDatabase().open_session, directory, backup, 1, lines.append, pytest.fail)
    assert set(lines) == {progress} and find.call_args.args[3] == [TABLE] * has_older
