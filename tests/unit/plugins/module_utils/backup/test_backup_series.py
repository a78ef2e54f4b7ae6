# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups of time series: all values and the tags of each device are saved, and only new values are read.

Tests with a database: tests/lab/backup/test_series.py.
"""

from __future__ import annotations

import functools
import gzip
import io
import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import (
    backup_files,
    older_formats,
    saved_rows,
    series,
    slices,
    table_csv,
    tags,
    take,
    unchanged_slices,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reading import SliceReader
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import (
    RetryingSession,
    run_in_parallel_sessions,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import times
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.parallel import TaskQueue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    build_unfinished_backup,
)

HOUR = 3600
format_utc = functools.cache(times.format_utc)  # called for each row of each query
CREATE = """CREATE TABLE meters (
\tts TIMESTAMPTZ(3) NOT NULL,
\tv INT8 NULL
) TAGS (
\tdevice INT4 NOT NULL,
\tplace VARCHAR(30) NOT NULL,
\t"max, kw" FLOAT8 ) PRIMARY TAGS(device)
\tretentions 0s"""
COLUMNS = (
    Column("ts", "TIMESTAMPTZ(3)"),
    Column("v", "INT8"),
    Column("device", "INT4"),
    Column("place", "VARCHAR(30)"),
    Column("max, kw", "FLOAT8"),
)
METERS = Item("plant", "public", "meters", "table", 80, CREATE, columns=COLUMNS, key=("ts",), series=True)


class Database:
    """A session with the time series METERS, which cannot be read as of the past."""

    def __init__(self) -> None:
        self.rows: dict[tuple[int, int], int] = {}  # values by second and device
        self.places = {1: "hall-1", 2: "hall-2", 3: "hall-3"}  # tags of the devices
        self.held_back = 0  # number of rows that are counted but not returned
        self.meanwhile: list[tuple[int, int]] = []  # rows that are inserted while the next ones are read

    def __enter__(self) -> Database:
        return self

    def __exit__(self, *_exc: object) -> None: ...

    def _select_rows(self, text: str) -> list[tuple[int, int]]:
        bounds = dict(re.findall(r"(>=|<) '([^']+)'", text))
        return [key for key in sorted(self.rows) if bounds.get(">=", "") <= format_utc(key[0]) < bounds.get("<", "9")]

    def run(self, statement: Statement, _arguments: object) -> Any:
        if " GROUP BY " not in statement.text:
            return SimpleNamespace(rows=[])
        found = self._select_rows(statement.text)
        columns = {
            "ts": [format_utc(key[0]) for key in found],
            "v": [self.rows[key] * key[1] for key in found],  # each device has another factor
            "device": [key[1] ** 2 for key in found],
        }
        functions: dict[str, Any] = {"count": len, "sum": lambda values: str(sum(values)), "min": min, "max": max}
        asked_for = re.findall(r'(\w+)\("(\w+)"\)', statement.text)
        answer = [functions[what](columns[name]) if found else None for what, name in asked_for]
        return SimpleNamespace(rows=[dict(enumerate([len(found), *answer[1:]]))])

    def stream_text_rows(self, statement: Statement) -> Iterator[tuple[str | None, ...]]:
        if "SHOW TAG VALUES" in statement.text:
            return iter([(str(device), place, None) for device, place in self.places.items()])
        found = [(format_utc(key[0]), str(self.rows[key]), str(key[1])) for key in self._select_rows(statement.text)]
        self.rows |= dict.fromkeys(self.meanwhile, 0)
        self.meanwhile = []
        return iter(found[self.held_back :])


@pytest.fixture
def database(monkeypatch: pytest.MonkeyPatch) -> Database:
    """Create a database with one value a minute of two devices, for two days."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 500)
    made = Database()
    made.rows = {(minute * 60, device): minute for minute in range(48 * 60) for device in (1, 2)}
    return made


def back_up(
    place: Directory, database: Database, hour: float, older: Backup | None = None, warn: Any = pytest.fail
) -> Backup:
    backup = take._add_reusable_parts(build_unfinished_backup(place, hour + 0.0001, METERS), older)
    return take.save_planned_backup(
        lambda _number, _address: database, place, backup, False, 1, lambda _line: None, warn=warn  # type: ignore
    )  # fmt: skip


def rows_in_backup(place: Directory, backup: Backup) -> dict[tuple[int, int], int]:
    """Return the rows of a backup in the same form as C(Database.rows)."""
    by_text = {format_utc(minute): minute for minute in range(0, 60 * HOUR, 60)}
    found = [
        ((by_text[str(row[0]).replace("+00:00", "")], int(row[2] or 0)), int(row[1] or 0))
        for part in backup.parts[80]
        if part.devices is None
        for row in saved_rows.read_rows_of_part(place, backup, tags.remove_secondary_tags(METERS), part)
    ]
    assert len(dict(found)) == len(found) == backup.rows
    return dict(found)


def test_hourly_backup_reads_only_new_and_changed_time_windows(place: Directory, database: Database) -> None:
    """Late, replaced and deleted rows are found in their time window.

    All other files are those of the previous backup.
    """
    backup = back_up(place, database, 48)
    assert rows_in_backup(place, backup) == database.rows and len(backup.data_files) > 10
    for hour, change in enumerate(
        [
            lambda: None,
            lambda: database.rows.update({(7200, 3): 5}),
            lambda: database.rows.update({(7260, 1): -5}),
            lambda: database.rows.pop((9000, 2)),
        ],
        start=49,
    ):
        change()
        database.rows |= {
            (minute * 60, device): minute for minute in range((hour - 1) * 60, hour * 60) for device in (1, 2)
        }
        backup = back_up(place, database, hour, backup)
        assert rows_in_backup(place, backup) == database.rows
        new = [part for part in backup.parts[80] if not part.backup]
        assert sum(part.rows for part in new) <= 130 + 2 * series.LATE_ROWS_SECONDS // 60 + (510 if hour > 49 else 0)


@pytest.mark.parametrize(("other", "hours"), [((120, 2), 1), ((120, 1), 14 * 24)])
def test_values_swapped_between_rows_are_saved_within_two_weeks(
    place: Directory, database: Database, other: tuple[int, int], hours: int
) -> None:
    database.rows = dict(sorted(database.rows.items())[:100])
    first, one = back_up(place, database, 48), (60, 1)
    database.rows[one], database.rows[other] = database.rows[other], database.rows[one]
    assert (rows_in_backup(place, back_up(place, database, 49, first)) == database.rows) == (hours == 1)
    assert rows_in_backup(place, back_up(place, database, 48 + hours, first)) == database.rows


def test_backup_has_the_current_tags_of_each_device_even_without_rows(place: Directory, database: Database) -> None:
    first = back_up(place, database, 48)
    database.places[1] = "hall-9"
    second = back_up(place, database, 49, first)
    assert [list(saved_rows.read_device_tags(place, backup, METERS)) for backup in (first, second)] == [
        [["1", place_of_it, None], ["2", "hall-2", None], ["3", "hall-3", None]] for place_of_it in ("hall-1", "hall-9")
    ]
    third = back_up(place, database, 50, second)
    assert [part.backup for part in third.parts[80] if part.devices == 3] == [second.name]


def test_rows_inserted_during_a_backup_are_saved_by_the_next_one(place: Directory, database: Database) -> None:
    database.meanwhile = [(60, 3), (120, 3)]
    first = back_up(place, database, 48)
    assert len(rows_in_backup(place, first)) == len(database.rows) - 2 and not first.catalogue.left_out
    assert rows_in_backup(place, back_up(place, database, 49, first)) == database.rows


def test_backup_reports_rows_that_the_database_counts_but_does_not_return(place: Directory, database: Database) -> None:
    database.rows, database.held_back = dict.fromkeys(((60, device) for device in range(9)), 0), 2
    backup = back_up(place, database, 48)
    assert list(backup.catalogue.left_out) == ["2 rows of plant.meters"]
    database.held_back = 0
    assert rows_in_backup(place, back_up(place, database, 49, backup)) == database.rows


def test_backup_resumed_after_a_killed_run_has_all_rows(place: Directory, database: Database) -> None:
    """Parallel sessions finish in any order.

    More rows were inserted meanwhile, so the first time window would now end elsewhere.
    """
    backup = build_unfinished_backup(place, 48, METERS)

    def read() -> list[Part]:
        reading = SliceReader(place, backup, TaskQueue([slices.Slice(tags.remove_secondary_tags(METERS))]), {})
        run_in_parallel_sessions(lambda _number, _address: database, reading.queue, 1, reading.save_slice, lambda: None)  # type: ignore[arg-type,return-value]
        return [part for _number, part in sorted(reading.parts[80].items())]

    other = read()
    Path(place.url, backup.folder, "data/80/000001.json").unlink()
    database.rows |= {(second, 3): 0 for second in range(0, 3600, 60)}
    parts = read()
    assert other[0].last != parts[0].last
    assert rows_in_backup(place, replace(backup, parts={80: tuple(parts)})) == database.rows
    assert not any(backup_files.describe_damaged_files(place, backup, part) for part in other)


def list_time_window_ends(database: Database) -> list[str]:
    """Return the ends of all time windows in which a backup reads the rows."""
    after, ahead, ends = None, None, list[str]()
    with RetryingSession(lambda _number, _address: database) as session:  # type: ignore[arg-type,return-value]
        while after := (
            found := series.choose_time_window_end(session, tags.remove_secondary_tags(METERS), after, None, 2e9, ahead)
        ).key:
            ahead = found.remaining_rows
            ends.append(after[0])
            assert len(ends) < 200
    return ends


def test_time_windows_have_a_similar_number_of_rows(database: Database) -> None:
    """A second is never split, however many rows it has."""
    database.rows = {(second, 1): 0 for second in range(1000, 6000)} | {(9000, device): 0 for device in range(2000)}
    ends = list_time_window_ends(database)
    sizes = [
        sum(begin <= format_utc(second) < end for second, _device in database.rows)
        for begin, end in pairwise(["", *ends])
    ]
    assert ends == sorted(ends) and sum(sizes) == 7000 and sorted(sizes)[-2] <= 1000


def test_rows_are_not_counted_again_for_each_time_window(monkeypatch: pytest.MonkeyPatch, database: Database) -> None:
    """This also holds if the clock of one device is wrong by years."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 50)
    database.rows = {(second, 1): 0 for second in range(1000, 6000)} | {(10**9, 2): 0}
    looks: list[list[tuple[int, int]]] = []
    monkeypatch.setattr(
        database, "_select_rows", lambda text: looks.append(Database._select_rows(database, text)) or looks[-1]
    )
    list_time_window_ends(database)
    assert 100 < len(looks) < 200 and sum(map(len, looks)) < 15 * len(database.rows)


def test_backup_with_tags_in_each_row_returns_the_newest_tags_of_a_device(place: Directory) -> None:
    """Earlier releases created such backups. A device that was moved has rows with different tags there."""
    lines = {
        "b": '"ts","v","device","place","max, kw"\n2,1,1,"new",\n3,1,1,"new",\n',
        "a": '"ts","v","device","place","max, kw"\n1,1,1,"old",\n',
    }
    for name, text in lines.items():
        place.write_file(f"orders-1/{name}/1.csv.gz", io.BytesIO(gzip.compress(text.encode())))
    parts = (Part("1.csv.gz", 2, 0, 1, ""), Part("1.csv.gz", 1, 0, 1, "", backup="a"))
    backup = Backup("orders-1/b", {}, "1", 1.0, 1, {}, Catalogue(items=(METERS,)), parts={80: parts})
    assert list(saved_rows.read_device_tags(place, backup, METERS)) == [["1", "new", None]]
    rows = [
        row
        for part in parts
        for row in saved_rows.read_rows_of_part(place, backup, tags.remove_secondary_tags(METERS), part)
    ]
    assert rows == [["2", "1", "1"], ["3", "1", "1"], ["1", "1", "1"]]


def test_tags_are_read_from_the_create_statement_of_the_table() -> None:
    primary, others, required = tags.parse_tag_columns(METERS)
    assert [[column.name for column in columns] for columns in (primary, others, required)] == [
        ["device"],
        ["place", "max, kw"],
        ["place"],
    ]


def test_unfinished_backup_of_an_earlier_release_reads_time_series_again() -> None:
    items = [{"id": 80, "series": True}, {"id": 54}]
    data = {"format": 2, "catalogue": {"items": items}, "before": {"80": [], "54": []}}
    assert older_formats.convert_to_current_format(data)["before"] == {"54": []}


def test_aggregates_of_parts_match_the_aggregate_of_all_rows() -> None:
    assert series._matches_saved_aggregates(
        "sum", 0.30000000000000004, [0.1, 0.2, None]
    ) and not series._matches_saved_aggregates("sum", 0.3001, [0.1, 0.2])
    assert series._matches_saved_aggregates("sum", str(3 * 10**18 + 1), ["3" + "0" * 18, "1"])
    assert not series._matches_saved_aggregates("sum", str(3 * 10**18 + 1), ["3" + "0" * 18, "0"])
    assert series._matches_saved_aggregates(
        "max", "2026-12-22T00:00:00.5Z", ["2026-12-22T00:00:00.5Z", None, "2026-12-21T00:00:00Z"]
    )
    assert series._matches_saved_aggregates("min", None, [None, None]) and not series._matches_saved_aggregates(
        "min", 1, [None, None]
    )


@pytest.mark.parametrize(
    ("problem", "reason"), [("more rows in the database", "differs"), ("a deleted file", "damaged")]
)
def test_backup_that_lost_rows_or_files_is_not_finished(
    place: Directory, database: Database, monkeypatch: pytest.MonkeyPatch, problem: str, reason: str
) -> None:
    first = back_up(place, database, 48)

    def count_rows(*_how: Any) -> unchanged_slices.WrittenKeyRanges:
        if reason == "damaged":  # somebody deletes it after the run has checked the files that it reuses
            Path(place.url, first.folder, first.parts[80][0].file).unlink()
            return unchanged_slices.WrittenKeyRanges()
        return unchanged_slices.WrittenKeyRanges(rows={80: len(database.rows) + 1})

    monkeypatch.setattr(unchanged_slices, "find_written_key_ranges", count_rows)
    with fails_with(reason):
        back_up(place, database, 49, first)
    newest, _first = backup_files.list_backups(place).backups
    assert not newest.finished and Path(place.url, newest.folder, "dead.json").exists() == (reason == "differs")


def test_backup_reads_rows_again_whose_file_in_an_older_backup_is_damaged_or_deleted(
    place: Directory, database: Database
) -> None:
    first = back_up(place, database, 48)
    Path(place.url, first.folder, first.parts[80][1].file).write_bytes(b"")
    warnings = list[str]()
    second = back_up(place, database, 49, first, warn=warnings.append)
    assert [bool(part.backup) for part in second.parts[80][:3]] == [True, False, True]
    assert rows_in_backup(place, second) == database.rows and first.name in "".join(warnings) and len(warnings) == 1
    backup_files.mark_as_removed(place, second)
    third = back_up(place, database, 50, second)
    assert not any(part.backup for part in third.parts[80]) and rows_in_backup(place, third) == database.rows
