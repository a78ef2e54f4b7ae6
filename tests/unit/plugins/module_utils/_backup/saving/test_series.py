# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups of time series: time windows, tags of devices, aggregates that show changes, and the estimate of their
size.

Tests with a database: tests/integration/backup/test_series.py.
"""

import gzip
import io
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import (
    backup_files,
    part_files,
    saved_rows,
    slices,
    sorted_lines,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import (
    planning,
    series,
    take,
    unchanged_slices,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.reading import SliceReader
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import tags

from tests.support.backup.factories import build_backup, build_part, build_unfinished_backup
from tests.support.backup.meters import (
    DEVICE,
    MAX_KW,
    MEASUREMENTS,
    METERS,
    PLACE,
    READ_ROWS,
    Database,
    format_utc,
    read_saved_rows,
)
from tests.support.failures import fails_with

HOUR = 3600
DENSE_THEN_SPARSE = [*range(1000, 1030), *range(1030, 4000, 100)]  # seconds at which rows arrive
SPARSE_THEN_DENSE = [*range(1000, 4000, 100), *range(4000, 4060)]


@pytest.fixture
def database(monkeypatch):
    """Create a database in which two devices have sent a value every ten minutes, for two days."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 100)
    database = Database()
    database.rows = {(second, device): second for second in range(0, 48 * HOUR, 600) for device in (1, 2)}
    return database


def back_up(directory, database, hour, older=None, warn=pytest.fail):
    backup = planning._add_reusable_parts(build_unfinished_backup(directory, hour + 0.0001, METERS), older)
    database.statements = []
    backup_files.mark_as_begun(directory, backup)
    return take.save_planned_backup(database.open_session, directory, backup, 1, print, warn)


@pytest.mark.parametrize(("key", "value"), [((7200, 1), 7200), ((36000, 3), 5), ((7200, 1), -5), ((7200, 2), None)])
def test_hourly_backup_reads_only_new_and_changed_time_windows(directory, database, key, value):
    """Late, replaced and deleted rows are found in their time window. All other files are reused."""
    first = back_up(directory, database, 48)
    assert read_saved_rows(directory, first) == database.rows and len(first.parts[80]) == 8
    assert database.count_statements(READ_ROWS) == 7
    assert Path(directory.url, first.path_of_data_file(first.parts[80][0])).read_bytes()[4:8] == bytes(4), "no time"
    is_changed = database.rows.get(key) != value
    database.rows |= {(second, 1): 0 for second in range(48 * HOUR, 49 * HOUR, 600)}
    database.rows = {key: value for key, value in (database.rows | {key: value}).items() if value is not None}
    second = back_up(directory, database, 49, first)
    assert read_saved_rows(directory, second) == database.rows
    assert sum(not part.backup for part in second.parts[80]) == database.count_statements(READ_ROWS) == 2 + is_changed


@pytest.mark.parametrize(("other", "hours"), [((1200, 2), 1), ((1200, 1), 14 * 24)])
def test_time_series_values_swapped_between_rows_are_saved_within_two_weeks(directory, database, other, hours):
    database.rows = dict(sorted(database.rows.items())[:100])
    first, one = back_up(directory, database, 48), (600, 1)
    database.rows[one], database.rows[other] = database.rows[other], database.rows[one]
    after_a_week = back_up(directory, database, 48 + 7 * 24 - 1, first)
    assert (read_saved_rows(directory, after_a_week) == database.rows) == (hours == 1)
    assert read_saved_rows(directory, back_up(directory, database, 48 + hours, first)) == database.rows


def test_window_is_read_again_if_null_has_become_zero(directory, database):
    first = back_up(directory, database, 48)
    database.zeros = 1
    back_up(directory, database, 49, first)
    assert database.count_statements(READ_ROWS) == 2


def test_chain_of_format_4_goes_on_without_reading_its_history(directory, database):
    first = back_up(directory, database, 48)
    parts = first.parts[80]
    earlier = replace(first, parts={80: (*(replace(part, filled=None) for part in parts[:4]), *parts[4:])})
    back_up(directory, database, 49, earlier)
    assert database.count_statements(READ_ROWS) == 1
    due = back_up(directory, database, 48 + 14 * 24, earlier)
    assert [part.filled for part in due.parts[80]] == [part.filled for part in parts]


def test_backup_has_the_current_tags_of_each_device_even_without_rows(directory, database):
    first = back_up(directory, database, 48)
    database.places[1] = "hall-9"
    second = back_up(directory, database, 49, first)
    assert [list(saved_rows.read_device_tags(directory, backup, METERS)) for backup in (first, second)] == [
        [["1", hall, None], ["2", "hall-2", None], ["3", "hall-3", None]] for hall in ("hall-1", "hall-9")
    ]
    third = back_up(directory, database, 50, second)
    assert [part.backup for part in third.parts[80] if part.devices == 3] == [second.name]


def test_time_series_rows_inserted_during_a_backup_are_saved_by_the_next_one(directory, database):
    database.meanwhile = [(60, 3), (120, 3)]
    first = back_up(directory, database, 48)
    assert len(read_saved_rows(directory, first)) == len(database.rows) - 2 and not first.catalogue.left_out
    assert read_saved_rows(directory, back_up(directory, database, 49, first)) == database.rows


def test_backup_reports_time_series_rows_that_the_database_counts_but_does_not_return(directory, database):
    database.rows = {(second, device): 0 for second in (60, 6000) for device in range(9)}  # two time windows
    database.held_back = 2
    backup = back_up(directory, database, 48)
    assert list(backup.catalogue.left_out) == ["4 rows of plant.meters"] and database.count_statements(READ_ROWS) == 10
    database.held_back = 0
    assert read_saved_rows(directory, back_up(directory, database, 49, backup)) == database.rows


def test_time_series_backup_resumed_after_a_killed_run_has_all_rows(directory, database):
    """Parallel sessions finish in any order.

    More rows were inserted meanwhile, so the first time window would now end elsewhere.
    """
    backup = build_unfinished_backup(directory, 48, METERS)

    def save_parts():
        reader = SliceReader(directory, backup, {})
        reader.save_slices(database.open_session, [slices.Slice(MEASUREMENTS)], 1, lambda: None)
        return [part for _number, part in sorted(reader.parts[80].items())]

    interrupted = save_parts()
    Path(directory.url, backup.path_of_new_file("80/00000000000000.json")).unlink()
    database.rows |= {(second, 3): 0 for second in range(0, 3600, 60)}
    parts = save_parts()
    assert interrupted[0].last != parts[0].last
    assert read_saved_rows(directory, replace(backup, parts={80: tuple(parts)})) == database.rows
    assert not any(part_files.describe_damaged_files(directory, backup, part) for part in interrupted)


def list_window_sizes(database, until=None, now=10**6):
    """Return the number of rows in each time window into which a backup divides the rows before a second."""
    table, last = MEASUREMENTS, (format_utc(until),) if until else None
    after, estimate, sizes = None, None, list[int]()
    with RetryingSession(database.open_session) as session:
        while len(sizes) < 200:
            end, _aggregates, estimate = series.choose_time_window_end(session, table, after, last, now, estimate)
            sizes.append(len(database._select_rows(table_csv.build_aggregates_query(table, after, end))))
            if (after := end) == last:
                break
    return sizes


@pytest.mark.parametrize(
    ("seconds", "until", "sizes"),
    [
        pytest.param(range(1000, 1010), None, [10], id="few rows"),
        pytest.param(range(1000, 1011), None, [10, 1], id="one row more"),
        pytest.param(range(1000, 1020), 2000, [20], id="an existing window may double"),
        pytest.param(range(1000, 1021), 2000, [10, 11], id="then it is divided"),
        pytest.param(range(1000, 1500, 20), None, [9, 10, 6], id="the last five minutes are separate"),
        pytest.param(DENSE_THEN_SPARSE, None, [16, 10, 5, 10, 10, 5, 4], id="dense, then sparse"),
        pytest.param(SPARSE_THEN_DENSE, None, [4, 8, 11, 5, 1, 11, 19, 10, 10, 10, 1], id="sparse, then dense"),
        pytest.param([*range(1000, 1040), *range(9000, 9060)], 10_000, [13, 10, 10, 7, 10, 10, 10, 10, 20], id="a gap"),
        pytest.param([1000] * 30 + [1001] * 30 + [1002] * 30, None, [30, 30, 30, 0], id="a second is not divided"),
    ],
)
def test_time_windows_have_a_similar_number_of_rows(database, monkeypatch, seconds, until, sizes):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    database.rows = {(second, device): 0 for device, second in enumerate(seconds)}
    assert list_window_sizes(database, until) == sizes


def test_rows_with_timestamps_in_the_future_are_in_the_last_time_window(database):
    database.rows = {(second, 1): 0 for second in (1000, 1699, 1700, 5000, 9000)}
    assert list_window_sizes(database, now=2000) == [2, 3]


@pytest.mark.parametrize("until", [None, 5 * 10**9])
@pytest.mark.parametrize("wrong", [[4 * 10**9], [0], [0, 10**6, 4 * 10**9], range(600_000, 600_050)])
def test_wrong_clocks_make_no_time_window_too_large(monkeypatch, database, wrong, until):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    database.rows = {(second, 1): 0 for second in (*range(100_000, 101_000, 5), *wrong)}
    sizes = list_window_sizes(database, until, now=101_000)
    assert sum(sizes) == len(database.rows)
    assert max(sizes) <= 20
    assert database.count_statements("GROUP BY") < 70


def test_window_that_exceeds_the_memory_gives_the_same_file(monkeypatch, directory, database):
    database.rows = {(60, device): device * 7919 % 1000 for device in range(2500)}
    in_memory = back_up(directory, database, 48)
    monkeypatch.setattr(sorted_lines, "_MOST_BYTES", 60_000)
    on_disk = back_up(directory, database, 49)
    assert [part.sha256 for part in on_disk.parts[80]] == [part.sha256 for part in in_memory.parts[80]]
    assert read_saved_rows(directory, on_disk) == database.rows


def test_rows_are_not_counted_again_for_each_time_window(monkeypatch, database):
    """This also holds if the clock of one device is wrong by years."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    database.rows = {(second, 1): 0 for second in range(1000, 1500)} | {(10**9, 2): 0}
    window_count = len(list_window_sizes(database, now=2 * 10**9))
    assert window_count < 60 and database.count_statements("GROUP BY") < 2 * window_count
    assert sum("GROUP BY" in sql and " < " not in sql for sql in database.statements) < 10


def test_unchanged_time_windows_are_read_again_on_different_days_of_the_second_week():
    parts = [replace(build_part(str(end)), seen=(1,), read="20261201T000000Z") for end in range(40)]
    given = [slices.Slice(METERS, until=part.last, older=part) for part in parts]
    read_at = backup_files.parse_backup_time(parts[0].read)
    reusable = [len(series.group_adjacent_series_slices(given, read_at + days * 24 * HOUR, 40)) for days in (7, 10, 14)]
    assert 40 == reusable[0] > reusable[1] > reusable[2] == 0
    assert len(series.group_adjacent_series_slices(given, read_at + 14 * 24 * HOUR, 3)) == 37


def test_only_adjacent_slices_of_one_time_series_are_compared_together(monkeypatch):
    monkeypatch.setattr(series, "_MOST_COMPARED_SLICES", 2)
    older = replace(build_part(None), seen=(1,), read="19700101T000000Z")
    bounds = [(METERS, "0", "1"), (METERS, "1", "2"), (METERS, "2", "3"), (METERS, "4", "5")]
    bounds += [(replace(METERS, id=81), "5", "6")]
    given = [slices.Slice(table, after=(after,), until=(until,), older=older) for table, after, until in bounds]
    assert series.group_adjacent_series_slices(given, 0, 0) == [given[:2], given[2:3], given[3:4], given[4:]]


def test_backup_of_an_earlier_release_returns_the_newest_tags_of_each_device(directory):
    """In such a backup, a device that was moved has rows with different tags."""
    for name, lines in (("b", b'2,1,1,"new",\n3,1,1,"new",\n'), ("a", b'1,1,1,"old",\n')):
        content = gzip.compress(b'"ts","v","device","place","max, kw"\n' + lines)
        directory.write_file(f"orders-1/{name}/data/1.csv.gz", io.BytesIO(content))
    parts = (build_part(None, 2, "data/1.csv.gz"), build_part(None, 1, "data/1.csv.gz", backup="a"))
    backup = replace(build_backup(METERS, parts_of={80: parts}), folder="orders-1/b")
    assert list(saved_rows.read_device_tags(directory, backup, METERS)) == [["1", "new", None]]
    rows = [row for part in parts for row in saved_rows.read_rows_of_part(directory, backup, MEASUREMENTS, part)]
    assert rows == [["2", "1", "1"], ["3", "1", "1"], ["1", "1", "1"]]


def test_primary_secondary_and_required_tags_are_read_from_the_create_statement_of_the_table():
    assert tags.parse_tag_columns(METERS) == ((DEVICE,), (PLACE, MAX_KW), (PLACE,))


@pytest.mark.parametrize(
    ("function", "current", "saved", "matches"),
    [
        ("sum", 0.30000000000000004, [0.1, 0.2, None], True),
        ("sum", 0.0, [0.0], True),
        ("sum", 1 + 1.5e-12, [0.5, 0.5], False),
        ("sum", str(3 * 10**18 + 1), ["3" + "0" * 18, "1"], True),
        ("sum", str(3 * 10**18 + 1), ["3" + "0" * 18, "0"], False),
        ("max", "2026-12-22T00:00:00.5Z", ["2026-12-22T00:00:00.5Z", None, "2026-12-21T00:00:00Z"], True),
        ("min", None, [None, None], True),
        ("min", 1, [None, None], False),
    ],
)
def test_saved_aggregates_of_slices_are_combined_and_compared_with_the_current_one(function, current, saved, matches):
    assert series._matches_saved_aggregates(function, current, saved) is matches


def test_aggregates_query_of_time_series_weights_sums_by_device_but_not_minimum_and_maximum():
    query = table_csv.build_aggregates_query(MEASUREMENTS, None, None)
    assert query.startswith(
        "SELECT COALESCE(sum(a0), 0)::INT8 AS a0, min(a1) AS a1, max(a2) AS a2, sum(a3 * factor) AS a3, min(a4) AS a4,"
    )


def test_size_of_a_time_series_is_estimated_from_the_rows_read_so_far(directory, database):
    database.rows = {(second, 1): 0 for second in range(1000, 1300)}
    reader = SliceReader(directory, build_unfinished_backup(directory, 48, METERS), {})
    assert reader.estimate_series_size(300) == 0
    with RetryingSession(database.open_session) as session:
        reader.save_slice(session, slices.Slice(MEASUREMENTS))
    size = len("1970-01-01T00:16:40Z+00:00,0,1")
    assert (reader.rows, reader.size, reader.estimate_series_size(300)) == (100, 100 * size, 300 * size)


@pytest.mark.parametrize("reason", ["differs", "damaged"])
def test_backup_fails_if_row_counts_differ_or_a_reused_file_disappears(directory, database, monkeypatch, reason):
    first = back_up(directory, database, 48)

    def count_rows(*_how):
        if reason == "damaged":  # somebody deletes it after the run has checked the files that it reuses
            Path(directory.url, first.path_of_data_file(first.parts[80][0])).unlink()
            return unchanged_slices.WrittenKeyRanges()
        return unchanged_slices.WrittenKeyRanges(rows={80: len(database.rows) + 1})

    monkeypatch.setattr(unchanged_slices, "query_written_key_ranges", count_rows)
    with fails_with(reason):
        back_up(directory, database, 49, first)
    newest, _first = backup_files.list_backups(directory).backups
    assert not newest.finished and Path(directory.url, newest.folder, "dead.json").exists() == (reason == "differs")


def test_time_series_are_read_again_if_their_file_in_an_older_backup_is_damaged_or_removed(directory, database):
    first = back_up(directory, database, 48)
    Path(directory.url, first.path_of_data_file(first.parts[80][1])).write_bytes(b"")
    warnings = list[str]()
    second = back_up(directory, database, 49, first, warn=warnings.append)
    assert [bool(part.backup) for part in second.parts[80][:3]] == [True, False, True]
    assert read_saved_rows(directory, second) == database.rows
    assert len(warnings) == 1 and first.name in warnings[0]
    backup_files.mark_as_removed(directory, second)
    third = back_up(directory, database, 50, second)
    assert not any(part.backup for part in third.parts[80]) and read_saved_rows(directory, third) == database.rows


def test_relational_table_keeps_all_columns_even_if_its_definition_looks_like_tags():
    relational = replace(METERS, series=False)
    assert tags.remove_secondary_tags(relational) == relational
