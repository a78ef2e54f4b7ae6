# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The table of backups."""

from dataclasses import replace
from datetime import datetime, timezone

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.backups import backup_to_dict
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.backups_table import format_backups_table

NOW = datetime(2026, 12, 21, 23, 0, tzinfo=timezone.utc)


def build_backup(name, at, **more):
    parts = {7: (Part("data/7/1.csv.gz", 1234567, 0, 50331648, ""),)}
    cluster = {"name": "orders", "id": "1"}
    empty = Catalogue((), (), {})
    backup = Backup(f"orders-1/{name}", cluster, "1.0", at.timestamp(), 90000, {}, empty, "then", parts)
    return replace(backup, **more)


VERIFICATION = {"good": True, "at": "2026-12-21T03:10:00Z", "cluster": "orders-verify in orders", "tables": []}
FIVE_TABLES = {"databases": None, "tables": [f"shop.t{number}" for number in range(5)]}
BACKUPS = [
    build_backup("20261221T220000Z-5a2b", NOW.replace(hour=22)),
    build_backup("20261221T020000Z-77c1", NOW.replace(hour=2), verified=VERIFICATION),
    build_backup("20261219T020000Z-0001", NOW.replace(day=19, hour=2), finished=None, verified=None),
    build_backup(
        "20261211T020000Z-0002",
        NOW.replace(day=11, hour=2),
        verified={**VERIFICATION, "good": False},
        asked=FIVE_TABLES,
    ),
]


def test_table_of_backups_shows_time_size_and_verification():
    assert format_backups_table([backup_to_dict(each.summary) for each in BACKUPS], NOW) == [
        "backup                 moment (UTC)      age      rows       size      verified",
        "20261221T220000Z-5a2b  2026-12-21 22:00  60 min   1,234,567  48.0 MiB  -",
        "20261221T020000Z-77c1  2026-12-21 02:00  21 h     1,234,567  48.0 MiB  2026-12-21 03:10",
        "20261219T020000Z-0001  2026-12-19 02:00  69 h     1,234,567  48.0 MiB  -                        "
        "incomplete: cannot be restored",
        "20261211T020000Z-0002  2026-12-11 02:00  11 days  1,234,567  48.0 MiB  NO: differs, 2026-12-21  only shop.t0, shop.t1, shop.t2 and 2 more",
    ]
    assert format_backups_table([], NOW) == []


def test_table_of_backups_names_clusters_if_there_are_several():
    other = replace(BACKUPS[0], cluster={"name": "billing", "id": "2"})
    table = format_backups_table([backup_to_dict(BACKUPS[1].summary), backup_to_dict(other.summary)], NOW)
    assert [line.split()[0] for line in table] == ["cluster", "orders", "billing"]
    namesake = replace(BACKUPS[0], cluster={"name": "orders", "id": "1c2d3e4f-5a6b"})
    table = format_backups_table([backup_to_dict(BACKUPS[1].summary), backup_to_dict(namesake.summary)], NOW)
    assert [line.split()[0] for line in table] == ["cluster", "orders-1", "orders-1c2d3e4f"]
    assert format_backups_table([backup_to_dict(namesake.summary)], NOW, has_namesakes=True)[1].startswith(
        "orders-1c2d3e4f "
    )
