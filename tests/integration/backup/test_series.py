# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of time series while devices write: no acknowledged value is lost, even if values are late, replaced or deleted.

`make thorough PART=backups` runs them on the product, which must be built with the time series engine.
"""

import itertools
import random
import threading
import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import periods, saved_rows, table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import series
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import tags
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc, parse_time

from tests.support.backup.contents import create_time_series

pytestmark = [pytest.mark.subjects("backups", "series"), pytest.mark.part("backups-restores")]

DEVICES = 20
WRITERS = 4
ROUNDS = 20
LONGEST_PAUSE = 0.2  # seconds between two writes of a writer
COPIES = itertools.count()


@pytest.fixture(autouse=True)
def use_small_time_windows(monkeypatch, alone):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 1000)
    monkeypatch.setattr(series, "LATE_ROWS_SECONDS", 2)


def format_timestamp(milliseconds):
    """Format milliseconds of a Unix time as a timestamp."""
    return f"{format_utc(milliseconds // 1000)[:-1]}.{milliseconds % 1000:03}Z"


class Devices:
    """Devices that write mostly new values, some late ones, some replacements and deletions.

    Each device has only one writer at a time, so its last acknowledged value is the one that the table must contain.
    """

    def __init__(self, table):
        self.table, self.lock = table, threading.Lock()
        self.acknowledged = {}  # values by Unix time in milliseconds and device; None: deleted
        self.places = {}

    def now(self):
        with self.lock:
            return dict(self.acknowledged), dict(self.places)

    def write(self, run, writer, chance):
        time.sleep(chance.uniform(0, LONGEST_PAUSE))
        now, device = int(time.time() * 1000), chance.choice(range(writer % WRITERS, DEVICES, WRITERS))
        what = chance.random()
        hot = time.time() // 10 * 0.37 % 1  # corrections within ten seconds concern neighbouring values
        known = sorted(key for key in self.now()[0] if key[1] == device)
        if what < 0.03 and known:
            key = known[int(len(known) * hot)]
            run(f"DELETE FROM {self.table} WHERE ts = '{format_timestamp(key[0])}' AND device = {device}")
            written = {key: None}
        elif what < 0.05:
            place = f"hall {chance.randrange(1000)}"
            run(f"UPDATE {self.table} SET place = '{place}' WHERE device = {device}")
            with self.lock:
                if device in self.places:
                    self.places[device] = place
            return
        else:
            late = chance.choice([0] * 27 + [3_000, 60_000, 3 * 86_400_000])
            times = [now - late - step * 7 for step in range(chance.randrange(1, 8))]
            written = {(time_, device): chance.randrange(10**9) for time_ in times}
            if what < 0.15 and known:
                written[known[int(len(known) * hot)]] = chance.randrange(10**9)
            rows = ", ".join(
                f"('{format_timestamp(time_)}', {number}.25, {number}, 'note {number}', {device}, 'hall {device}', 1.5)"
                for (time_, _device), number in written.items()
            )
            run(f"INSERT INTO {self.table} VALUES {rows}")
        with self.lock:
            self.acknowledged |= written
            self.places.setdefault(device, f"hall {device}")


def read_values_and_places(side, table):
    """Return all values of a table by key, and the place of each device."""
    rows = side.run(f"SELECT ts, number, device, place FROM {table}")
    values = {(round(parse_time(row["ts"]).timestamp() * 1000), row["device"]): row["number"] for row in rows}
    assert len(values) == len(rows)
    return values, {row["device"]: row["place"] for row in rows}


def list_wrong_values(before, after, found):
    """Return the keys of restored values that are wrong, although they were acknowledged before the backup and not changed during it."""
    return [key for key, value in before.items() if after[key] == value and found.get(key) != value]


@pytest.mark.thorough
def test_backup_of_time_series_has_every_acknowledged_value(alone, place, name):
    devices, chance = Devices(create_time_series(alone, name)), random.Random(5)
    for turn in range(ROUNDS):
        # Nobody writes during the restore: a slow one would make the table, and so the next restore, longer.
        with alone.writing(devices.write, range(turn * WRITERS, (turn + 1) * WRITERS)) as failures:
            time.sleep(chance.uniform(0.2, 4))
            before, places = devices.now()
            backup = alone.back_up(place, databases=(name,))
        after, later = devices.now()
        copy = f"{name}_copy{turn}"
        [compared] = alone.restore(place, backup, databases={name: copy})
        found, where = read_values_and_places(alone, f"{copy}.meters")
        lost = list_wrong_values(before, after, found)
        moved = [device for device, its in places.items() if later[device] == its != where.get(device, its)]
        assert (failures, lost, moved, compared.differences, backup.catalogue.left_out) == ([], [], [], "", {})
        alone.run(f"DROP DATABASE {copy} CASCADE")


def read_saved_rows(place, backup):
    [item] = backup.catalogue.items
    for part in periods.walk_parts(place, backup, backup.parts[item.id]):
        if part.devices is None:
            yield from saved_rows.read_rows_of_part(place, backup, tags.remove_secondary_tags(item), part)


@pytest.mark.parametrize(
    "setting", ["sql.auto_limit.quantity = 10", "sql.txn.cluster_transaction_isolation = 'read committed'"]
)
def test_cluster_settings_do_not_reduce_the_rows_of_a_backup(alone, place, name, setting):
    table = create_time_series(alone, name)
    rows = (
        f"('2026-12-{1 + number % 20} 01:00:00', 1.5, {number}, NULL, {number}, 'hall', 1)" for number in range(500)
    )
    alone.run(f"INSERT INTO {table} VALUES {', '.join(rows)}")
    alone.run(f"SET CLUSTER SETTING {setting}")
    backup = alone.back_up(place, databases=(name,))
    assert sorted(int(row[2] or 0) for row in read_saved_rows(place, backup)) == list(range(500))
    assert [compared.rows for compared in alone.restore(place, backup, databases={name: f"{name}_copy"})] == [500]


def test_devices_are_restored_with_their_tags_even_without_rows(alone, place, name):
    table = create_time_series(alone, name)
    alone.run(f"INSERT INTO {table} VALUES ('2026-12-01 01:00:00', 1.5, 1, NULL, 1, 'hall-1', 0.1)")
    alone.run(f"INSERT INTO {table} (device, place) VALUES (2, 'hall-2')")
    first = alone.back_up(place, databases=(name,))
    alone.run(f"UPDATE {table} SET place = 'hall-9' WHERE device = 1")
    alone.run(f"INSERT INTO {table} VALUES ('2026-12-02 01:00:00', 2.5, 2, NULL, 1, 'hall-1', 0.1)")
    for backup, hall in ((first, "hall-1"), (alone.back_up(place, databases=(name,)), "hall-9")):
        copy = f"{name}_{next(COPIES)}"
        [compared] = alone.restore(place, backup, databases={name: copy})
        assert compared.same
        assert alone.run(f"SHOW TAG VALUES FROM {copy}.meters") == [
            {"device": 1, "place": hall, "kw": 0.1},
            {"device": 2, "place": "hall-2", "kw": None},
        ]


def test_values_swapped_between_two_devices_are_saved_by_the_next_backup(alone, place, name):
    """This happens if two sensors were connected the wrong way round. Number, sum, minimum and maximum of all rows stay the same."""
    table = create_time_series(alone, name)
    rows = "('2026-12-01 {0:02}:00:00', {1}.5, {1}, NULL, {2}, 'hall', 1)"
    for wrong in (True, False):
        values = (rows.format(hour, hour + 100 * (device ^ wrong), device) for hour in range(24) for device in (0, 1))
        alone.run(f"INSERT INTO {table} VALUES {', '.join(values)}")
        backup = alone.back_up(place, databases=(name,))
        assert {(row[2], row[4]) for row in read_saved_rows(place, backup)} == {
            (str(hour + 100 * (device ^ wrong)), str(device)) for hour in range(24) for device in (0, 1)
        }
