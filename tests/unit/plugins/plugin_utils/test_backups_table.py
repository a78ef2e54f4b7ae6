# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The table of backups."""

from dataclasses import replace
from datetime import datetime, timezone

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.summary import backup_to_dict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import NO_PAST, Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.backups_table import format_backups_table

NOW = datetime(2026, 12, 21, 23, 0, tzinfo=timezone.utc)


def build_backup(name, cluster=None, finished="then", verified=None, tables=None):
    """Return a backup as the module does. Its name begins with its time."""
    at = datetime.strptime(name[:16], "%Y%m%dT%H%M%S%z").timestamp()
    parts = {7: (Part("data/7/1.csv.gz", 1234567, 0, 50331648, ""),)}
    cluster = cluster or {"name": "orders", "id": "1"}
    asked = {"databases": None, "tables": tables} if tables else {}
    backup = Backup(f"orders-1/{name}", cluster, "1.0", at, 90000, asked, Catalogue((), (), {}), finished, parts)
    return backup_to_dict(replace(backup, verified=verified).summary)


VERIFICATION = {"good": True, "at": "2026-12-21T03:10:00Z", "cluster": "orders-verify in orders", "tables": []}
FIVE_TABLES = [f"shop.t{number}" for number in range(5)]
BACKUPS = [
    build_backup("20261221T220000Z-5a2b"),
    build_backup("20261221T020000Z-77c1", verified=VERIFICATION),
    build_backup("20261219T020000Z-0001", finished=None),
    build_backup("20261211T020000Z-0002", verified=VERIFICATION | {"good": False}, tables=FIVE_TABLES),
]


def test_backup_of_a_past_moment_is_shown_without_time_series():
    backup = BACKUPS[0] | {"left_out": {"plant.meters": NO_PAST}}
    assert format_backups_table([backup], NOW)[1].endswith("  no time series")


def test_table_of_backups_shows_time_size_and_verification():
    assert format_backups_table(BACKUPS, NOW) == [
        "backup                 moment (UTC)      age      rows       size      verified",
        "20261221T220000Z-5a2b  2026-12-21 22:00  60 min   1,234,567  48.0 MiB  -",
        "20261221T020000Z-77c1  2026-12-21 02:00  21 h     1,234,567  48.0 MiB  2026-12-21 03:10",
        "20261219T020000Z-0001  2026-12-19 02:00  69 h     1,234,567  48.0 MiB  -                        "
        "unfinished: cannot be restored",
        "20261211T020000Z-0002  2026-12-11 02:00  11 days  1,234,567  48.0 MiB  NO: differs, 2026-12-21  only shop.t0, shop.t1, shop.t2 and 2 more",
    ]
    assert format_backups_table([], NOW) == []


def test_table_of_backups_names_clusters_if_there_are_several():
    def first_column(*backups, **options):
        return [line.split()[0] for line in format_backups_table(backups, NOW, **options)]

    other = build_backup("20261221T220000Z-5a2b", {"name": "billing", "id": "2"})
    namesake = build_backup("20261221T220000Z-5a2b", {"name": "orders", "id": "1c2d3e4f-5a6b"})
    assert first_column(BACKUPS[1], other) == ["cluster", "orders", "billing"]
    assert first_column(BACKUPS[1], namesake) == ["cluster", "orders-1", "orders-1c2d3e4f"]
    assert first_column(namesake, has_namesakes=True) == ["cluster", "orders-1c2d3e4f"]


def test_table_of_backups_tells_missing_tables_from_wrong_values():
    lacks = ["table shop.items", *(f"the right values of some devices of plant.{name}" for name in "ab")]
    line = format_backups_table([BACKUPS[0] | {"lacks": lacks}], NOW)[1]
    assert line.endswith("INCOMPLETE: may lack table shop.items; may have wrong values of plant.a, plant.b")


def test_unequal_counts_can_mean_extra_rows_too():
    line = format_backups_table([BACKUPS[1] | {"lacks": ["some rows of plant.a"]}], NOW)[1]
    assert line.endswith("INCOMPLETE: may have missing or wrong rows of plant.a")
