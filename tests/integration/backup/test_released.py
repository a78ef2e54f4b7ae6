# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of earlier releases can be restored.

The folder tests/fixtures/backups has these archives:

- d5d7d12.zip was made by the code of that commit from KWDB 3.2.1. It has all types, defaults that contain names,
  comments, a sequence, a foreign key, and views that also use another database.
- 911faa0.zip has two backups with a time series. Between them a device was moved, so its rows have two places.
- 9149474.zip has two backups in format 3 from KWDB 3.2.1. The second has a changed row and a further hour of values.
- 3316a73.zip has two such backups from the stand-in, each with an encrypted identity.
- 3316a73-altered.zip is from KWDB 3.2.2. One table got its primary key later, and one a column with DEFAULT now().
- fba328b.zip has two backups like those of 9149474, in format 4 from KWDB 3.2.2. The database `store` also has the
  records of the migrations in the archive.
- 5ea903f.zip is in format 4 from KWDB 3.2.2. It has bytes and an array that its own release could not restore.
- kwdb-3.1.0.zip has two backups of time series from KWDB 3.1.0, whose tables have names that 3.2 refuses without
  quotes. Its expected.json has the rows that the database returned for the newest one.
"""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import is_file_of_backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, history, plan

from tests.support.backup.factories import RELEASED_BACKUPS, read_all_backups, unpack_backups

pytestmark = [pytest.mark.subjects("releases", "restores"), pytest.mark.part("backups-restores")]


@pytest.mark.parametrize("release", sorted(path.stem for path in RELEASED_BACKUPS.glob("*.zip")))
def test_retention_knows_every_file_of_an_earlier_release(release, tmp_path):
    paths = [path for path in unpack_backups(release, tmp_path).list_files() if path.startswith("orders-")]
    assert list(filter(is_file_of_backup, paths)) == paths != []


def test_backup_of_an_earlier_release_is_restored(other, tmp_path):
    place = unpack_backups("d5d7d12", tmp_path)
    [backup] = read_all_backups(place, "orders")
    # The stand-in does not support sequences, foreign keys and views.
    names = ["bank", "kinds"] if other.stand_in else ["bank", "kinds", "shop"]
    compared = other.restore(place, backup, databases={name: f"{name}_old" for name in names})
    assert {item.table.partition("_")[0] for item in compared} == set(names)
    assert all(item.same for item in compared)
    other.run("INSERT INTO bank_old.log (account, number) VALUES (1, 2)")
    assert other.value("SELECT text FROM bank_old.log WHERE account = 1 AND number = 2") == "bank.public.log"
    if not other.stand_in:
        owners = other.run("SELECT name, owner FROM shop_old.owners ORDER BY name")
        assert owners == [{"name": "a", "owner": "owner 1"}, {"name": "b", "owner": "owner 1"}]
        added = other.run("INSERT INTO shop_old.items (name) VALUES ('c') RETURNING id, host")
        assert added == [{"id": 9, "host": "shop.example.com"}]


def test_time_series_of_an_earlier_release_is_restored_with_its_newest_tags(other, tmp_path):
    place = unpack_backups("911faa0", tmp_path)
    newest, first = read_all_backups(place, "orders")
    for backup, rows, hall in ((newest, 482, "hall-9"), (first, 480, "hall-1")):
        names = {name: f"{name}_of_{rows}" for name in ("plant", "store")}
        compared = other.restore(place, backup, databases=names)
        assert {item.table: (item.rows, item.differences) for item in compared} == {
            f"plant_of_{rows}.meters": (rows, ""),
            f"store_of_{rows}.items": (300, ""),
        }
        devices = other.run(f"SHOW TAG VALUES FROM plant_of_{rows}.meters")
        assert [device["place"] for device in devices][:2] == [hall, "hall-2"]


@pytest.mark.parametrize("release", ["9149474", "3316a73", "fba328b"])
def test_full_and_incremental_backup_are_restored(other, tmp_path, release):
    place = unpack_backups(release, tmp_path)
    newest, first = read_all_backups(place, "orders")
    for backup, hours, text in ((newest, 2, "changed"), (first, 1, "row 7")):
        compared = other.restore(
            place, backup, databases={name: f"{name}_{release}_{hours}h" for name in ("plant", "store")}
        )
        assert all(item.same for item in compared)
        assert other.value(f"SELECT text FROM store_{release}_{hours}h.items WHERE id = 7") == text
        watts = sorted(row["watt"] for row in other.run(f"SELECT watt FROM plant_{release}_{hours}h.meters"))
        assert watts == [minute + 0.5 for minute in range(60) for _device in range(4 * hours)]


def test_migrations_that_an_earlier_release_has_applied_are_not_pending(other, tmp_path, name):
    place = unpack_backups("fba328b", tmp_path)
    other.restore(place, read_all_backups(place, "orders")[0], databases={"store": name})
    (tmp_path / "migrations" / "V2__new.sql").write_text("SELECT 1")
    with other.session(0) as session:
        records = history.History(name).read(session)
    pending = plan.list_pending(files.read_folder(str(tmp_path / "migrations")).migrations, records, history.TABLE)
    assert [migration.name for migration in pending] == ["V2__new.sql"]


def test_altered_tables_of_an_earlier_release_are_restored(other, tmp_path):
    place = unpack_backups("3316a73-altered", tmp_path)
    [backup] = read_all_backups(place, "orders")
    assert [item.same for item in other.restore(place, backup)] == [True, True]
    assert other.run("SELECT a FROM altered.keyed ORDER BY a") == [{"a": 1}, {"a": 2}]
    assert other.value("SELECT count(created) FROM altered.dated") == 2


def test_values_that_an_earlier_release_has_saved_but_could_not_load_are_restored(other, tmp_path):
    other.require_product("VARBYTES")
    place = unpack_backups("5ea903f", tmp_path)
    [backup] = read_all_backups(place, "orders")
    assert [item.same for item in other.restore(place, backup)] == [True, True]
    [row] = other.run("SELECT encode(frame, 'hex') AS frame, site, encode(mac, 'hex') AS mac FROM buses.frames")
    assert row == {"frame": "01030000000ac5cd", "site": "hall 1", "mac": "001a2b3c4d5e"}
    assert other.value("SELECT words[1] FROM lists.words") == "\u2028a"


def test_time_series_of_kwdb_3_1_are_restored(other, tmp_path):
    other.require_product("time series with these types")
    place = unpack_backups("kwdb-3.1.0", tmp_path)
    expected = json.loads((tmp_path / "expected.json").read_text())
    newest, _first = read_all_backups(place, "orders")
    compared = other.restore(place, newest, databases={"plant": "plant_of_3_1"})
    assert all(item.same for item in compared)
    for table, rows in expected.items():
        found = other.run(f'SELECT * FROM plant_of_3_1."{table}"')
        assert sorted(map(repr, found)) == sorted(map(repr, ({name: row[name] for name in found[0]} for row in rows)))
