# SPDX-License-Identifier: GPL-3.0-or-later
"""A new backup only reads and saves what has changed since the previous one, and can still restore everything."""

import itertools
import json
import random
import time
import zlib
from contextlib import suppress
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import retention, table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory

from tests.support.backup.contents import read_rows_of_backup, read_rows_of_cluster
from tests.support.backup.factories import FailingDirectory, read_all_backups
from tests.support.failures import Killed, fails_with

ROWS = 1000  # twenty slices
_COPIES = itertools.count()

pytestmark = [
    pytest.mark.usefixtures("small_row_groups"),
    pytest.mark.subjects("backups"),
    pytest.mark.part("backups-hourly"),
]


def create_filled_table(live, name, key="id INT8 PRIMARY KEY", value="i"):
    """Create a database with one table, and return the name of the table."""
    table = f"{name}.things"
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {table} ({key}, name STRING, amount INT8)",
        f"INSERT INTO {table} SELECT {value}, 'name ' || i::STRING, i * 7 FROM generate_series(1, {ROWS}) AS g(i)",
    )
    return table


def read_rows(side, table):
    return side.run(f"SELECT * FROM {table} ORDER BY id")


def restore_and_read_rows(other, place, backup, name):
    """Restore a backup with a single table, and return its rows."""
    copy = f"{name}_{next(_COPIES)}"
    assert [item.same for item in other.restore(place, backup, databases={name: copy})] == [True]
    return read_rows(other, f"{copy}.things")


def test_every_hourly_backup_can_be_restored_and_saves_only_changes(live, other, place, name):
    table, chance = create_filled_table(live, name), random.Random(11)
    first = live.back_up(place, databases=(name,))
    held = {first.name: read_rows(live, table)}
    hours = {
        "nothing": "SELECT 1",
        "one row": f"UPDATE {table} SET name = 'other' WHERE id = {chance.randint(1, ROWS)}",
        "scattered": f"UPDATE {table} SET amount = amount + 1 WHERE id % 97 = {chance.randint(0, 96)}",
        "new at the end": f"INSERT INTO {table} SELECT {ROWS} + i, 'new', 0 FROM generate_series(1, 9) AS g(i)",
        "gone": f"DELETE FROM {table} WHERE id >= 220 AND id <= 340",
        "many at once": f"INSERT INTO {table} SELECT i, 'back', 1 FROM generate_series(221, 339) AS g(i)",
        "before all": f"INSERT INTO {table} SELECT -i, 'before', 2 FROM generate_series(1, 7) AS g(i)",
    }
    added = {}
    for what, change in hours.items():
        live.run(change)
        backup = live.back_up(place, databases=(name,))
        held[backup.name] = read_rows(live, table)
        added[what] = backup.size_of_new_files / first.size
    assert added["nothing"] == 0
    assert added["one row"] < 0.05 and added["new at the end"] < 0.1 and added["scattered"] < 0.5
    for backup in read_all_backups(place):
        assert restore_and_read_rows(other, place, backup, name) == held[backup.name]
    last = read_all_backups(place)[0]
    assert len(retention.remove_old_backups(place, last, 1, None)) == len(hours)
    assert restore_and_read_rows(other, place, last, name) == held[last.name]


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("id STRING PRIMARY KEY", "'k' || (i * 7919 % 100000)::STRING"),
        ("id UUID PRIMARY KEY", "md5(i::STRING)::UUID"),
        ("id INT8, part INT8, PRIMARY KEY (id, part)", "i // 3, i"),
        (
            "id TIMESTAMPTZ, part BOOL, PRIMARY KEY (part, id)",
            "'2026-12-22'::TIMESTAMPTZ + i * '1 s'::INTERVAL, i % 2 = 0",
        ),
    ],
)
@pytest.mark.thorough
def test_scattered_changes_are_saved_for_each_kind_of_primary_key(live, other, place, name, key, value, monkeypatch):
    """After changes to a few scattered rows, a backup saves only these rows and their neighbours."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", ROWS // 2)
    table = create_filled_table(live, name, key, value)
    first = live.back_up(place, databases=(name,))
    for hour in (1, 2):
        live.run(f"UPDATE {table} SET amount = -{hour} WHERE amount % 700 = 0")
        live.run(f"DELETE FROM {table} WHERE amount = {hour * 1407}")
        backup = live.back_up(place, databases=(name,))
        assert 0 < backup.size_of_new_files < first.size / 8
    order = "ORDER BY name"
    other.restore(place, backup, databases={name: f"{name}_copy"})
    assert other.run(f"SELECT * FROM {name}_copy.things {order}") == live.run(f"SELECT * FROM {table} {order}")


@pytest.mark.parametrize(
    ("key", "value"), [("id INT8 PRIMARY KEY", "i"), ("id STRING PRIMARY KEY", "'k' || i::STRING")]
)
@pytest.mark.thorough
def test_table_with_changes_everywhere_is_read_without_a_comparison(live, place, name, key, value, monkeypatch):
    """A comparison would cost the database more than reading all rows, in vain. When fewer rows change, they are compared again."""
    asked, real = [], table_csv.build_group_checksums_query
    monkeypatch.setattr(table_csv, "build_group_checksums_query", lambda *wanted: asked.append(wanted) or real(*wanted))
    table = create_filled_table(live, name, key, value)
    hours = ["amount + 1"] * 3 + ["amount"] * 2
    compared, added = [], []
    for change in ["amount", *hours]:
        live.run(f"UPDATE {table} SET amount = {change}")
        backup = live.back_up(place, databases=(name,))
        compared.append(len(asked) > 1)  # the empty slice after the last row is always compared
        added.append(backup.size_of_new_files > 0)
        asked.clear()
    assert compared == [False, True, False, False, False, True]
    assert added == [True, True, True, True, False, False]


@pytest.mark.parametrize("families", ["", ", FAMILY one (id, name), FAMILY two (amount)"])
@pytest.mark.thorough
def test_changed_row_is_found_in_a_table_that_only_had_new_rows_before(live, other, place, name, families):
    """Setting a NULL value replaces nothing in the engine if the column has a family of its own."""
    table = f"{name}.things"
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {table} (id INT8 PRIMARY KEY, name STRING, amount INT8{families})",
        f"INSERT INTO {table} SELECT i * 2, 'name ' || i::STRING, NULL FROM generate_series(1, 300) AS g(i)",
    )
    live.back_up(place, databases=(name,))
    changes = [
        f"INSERT INTO {table} VALUES (7, 'between', NULL), (601, 'behind', NULL)",
        f"UPDATE {table} SET amount = 1 WHERE id = 200",
        f"DELETE FROM {table} WHERE id = 300; INSERT INTO {table} VALUES (301, 'instead', 2)",
    ]
    for change in changes:
        live.run(*change.split("; "))
        backup = live.back_up(place, databases=(name,))
        assert 0 < backup.size_of_new_files < backup.size / 2
        assert restore_and_read_rows(other, place, backup, name) == read_rows(live, table)


def test_swapped_values_with_the_same_sum_of_checksums_are_saved(live, other, place, name):
    """Here the sum of the lines' CRC-32 is the same before and after the change."""
    before, after = ({7006: "f8c5d", 3798: "a80d8"}, {7006: "a80d8", 3798: "f8c5d"})
    lines = [[f'{number},"{text}",0'.encode() for number, text in rows.items()] for rows in (before, after)]
    assert sum(map(zlib.crc32, lines[0])) == sum(map(zlib.crc32, lines[1]))
    table = create_filled_table(live, name)
    for held in (before, after):
        live.run(*(f"UPSERT INTO {table} VALUES ({number}, '{text}', 0)" for number, text in held.items()))
        backup = live.back_up(place, databases=(name,))
    assert restore_and_read_rows(other, place, backup, name) == read_rows(live, table)


def test_rows_whose_joined_columns_look_alike_are_distinguished(live, place, name):
    table = f"{name}.things"
    live.run(f"CREATE DATABASE {name}", f"CREATE TABLE {table} (id INT8 PRIMARY KEY, one STRING, two STRING)")
    pairs = ["'ab', 'c'", "'a', 'bc'", "e'a\\x1fb', 'c'", "'a', e'b\\x1fc'", "NULL, ''", "'', NULL", "e'\\x01', NULL"]
    for pair in pairs:
        live.run(f"UPSERT INTO {table} VALUES (1, {pair})")
        assert live.back_up(place, databases=(name,)).size_of_new_files, pair


@pytest.mark.parametrize(
    "change",
    [
        "ALTER TABLE {table} ADD COLUMN more INT8",
        "TRUNCATE TABLE {table}",
        "DROP TABLE {table}; CREATE TABLE {table} (id INT8 PRIMARY KEY, name STRING, amount INT8);"
        " INSERT INTO {table} VALUES (1, 'name 1', 7)",
    ],
)
@pytest.mark.thorough
def test_altered_or_recreated_table_is_saved_correctly(live, other, place, name, change):
    table = create_filled_table(live, name)
    live.back_up(place, databases=(name,))
    live.run(*change.format(table=table).split("; "))
    assert restore_and_read_rows(other, place, live.back_up(place, databases=(name,)), name) == read_rows(live, table)


def test_next_backup_contains_every_schema_change(live, place, name):
    table = create_filled_table(live, name)
    live.back_up(place, databases=(name,))
    changes = [f"ALTER TABLE {table} ADD COLUMN more INT8", f"CREATE TABLE {name}.other (id INT8 PRIMARY KEY)"]
    if not live.stand_in:
        changes += [
            f"COMMENT ON COLUMN {table}.more IS 'new'",
            f"CREATE SEQUENCE {name}.numbers",
            f"SELECT nextval('{name}.public.numbers')",
            f"ALTER TABLE {table} RENAME TO {name}.items",
        ]
    for change in changes:
        live.run(change)
        found = live.back_up(place, databases=(name,)).catalogue
        with live.open_retrying_session() as retrying_session:
            assert found.items == catalogue.read_catalogue(retrying_session.run_sql, [name], None, False).items, change


def test_incremental_backup_killed_at_any_write_is_completed_by_the_next_run(live, other, place, name):
    table = create_filled_table(live, name)
    live.back_up(place, databases=(name,))
    live.run(f"UPDATE {table} SET amount = -1 WHERE id % 300 = 7")
    runs = 0
    while len([known for known in read_all_backups(place) if known.finished]) < 2:
        runs += 1
        assert runs < 50
        with suppress(Killed):
            live.back_up(FailingDirectory(place.url, 1 + runs % 4, Killed, before=runs % 2 == 0), databases=(name,))
    assert runs > 3
    assert restore_and_read_rows(other, place, read_all_backups(place)[0], name) == read_rows(live, table)


def test_missing_file_of_an_older_backup_is_reported_and_its_rows_are_read_again(live, other, place, name):
    table, told = create_filled_table(live, name), list[str]()
    first = live.back_up(place, databases=(name,))
    lost, cut = first.parts[next(iter(first.parts))][:2]
    Path(place.url, first.path_of_data_file(lost)).unlink()
    Path(place.url, first.path_of_data_file(cut)).write_bytes(b"half")
    backup = live.back_up(place, told.append, databases=(name,))
    [line] = told
    assert first.name in line and lost.file in line and "and 1 more" in line
    assert restore_and_read_rows(other, place, backup, name) == read_rows(live, table)
    with fails_with("damaged", f"{lost.file} is missing"):
        other.restore(place, first, databases={name: f"{name}_first"})
    Path(place.url, backup.path_of_data_file(backup.parts[next(iter(first.parts))][-1])).unlink()
    with fails_with("damaged", f"of backup {first.name}"):
        other.restore(place, backup, databases={name: f"{name}_second"})


def test_backup_fails_if_an_older_file_disappears_meanwhile_and_the_next_is_complete(live, other, place, name):
    """One file belongs to a changed slice, and one to an unchanged slice."""
    table = create_filled_table(live, name)
    first = live.back_up(place, databases=(name,))
    live.run(f"UPDATE {table} SET amount = 0 WHERE id = 7")
    files = [Path(place.url, first.path_of_data_file(part)) for part in first.parts[next(iter(first.parts))][:2]]

    class Shared(Directory):
        def write_file(self, name, content):
            super().write_file(name, content)
            if name.endswith(".csv.gz"):
                for file in files:
                    file.unlink(missing_ok=True)

    with fails_with("damaged", "and 1 more"):
        live.back_up(Shared(place.url), databases=(name,))
    backup = live.back_up(place, databases=(name,))
    assert restore_and_read_rows(other, place, backup, name) == read_rows(live, table)


def test_backups_in_the_first_and_the_current_format_share_a_location(live, other, place, name):
    table = create_filled_table(live, name)
    first = live.back_up(place, databases=(name,))
    path = Path(place.url, first.folder, "manifest.json")
    data = json.loads(path.read_text())
    flat = ("file", "rows", "sum", "size", "sha256", "last")
    data["parts"] = {
        number: [{field: part[field] for field in flat} for part in parts] for number, parts in data["parts"].items()
    }
    for later in ("added", "before", "follows"):
        del data[later]
    path.write_text(json.dumps(data | {"format": 1}))
    backup = live.back_up(place, databases=(name,))
    # Only the product reports when rows were written. Rows that were written in the same second as the backup count as changed.
    assert backup.size_of_new_files == backup.size or (not live.stand_in and backup.size_of_new_files == 0)
    for known in read_all_backups(place):
        assert restore_and_read_rows(other, place, known, name) == read_rows(live, table)


def test_rows_written_during_a_backup_are_saved_by_the_next_one(live, place, name):
    """The table has many ranges. Slow transactions write to a few of them at a time."""
    table, made = create_filled_table(live, name), []
    if not live.stand_in:
        live.run(f"ALTER TABLE {table} SPLIT AT SELECT i * 100 FROM generate_series(1, 9) AS g(i)")

    def change_a_row(run, worker, chance):
        row = (len(made) + 5 * worker) % 10 * 100 + chance.randint(1, 99)
        change = f"UPDATE {table} SET amount = amount + 1 WHERE id = {row}"
        for text in [change] if live.stand_in else ["BEGIN", change, "COMMIT"]:
            run(text)
            time.sleep(chance.random() / 5)

    with live.writing(change_a_row, (1, 2)):
        for _hour in range(6):
            made.append(live.back_up(place, databases=(name,)))
    saved = [read_rows_of_backup(place, backup) for backup in made]
    assert saved == [read_rows_of_cluster(live, backup) for backup in made]
    assert saved[0] != saved[-1], "nothing changed, which proves nothing"
    reused = [part for backup in made for parts in backup.parts.values() for part in parts if part.backup]
    assert reused, "nothing was taken from an older backup, which proves nothing"
