# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups, tables and directories for tests of backups."""

from __future__ import annotations

import io
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.catalogue import Catalogue, SavedDatabase
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Destination, Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.parts import Part

TABLE = Item("shop", "public", "orders", "table", 54, "", columns=(Column("id", "INT8"),), key=("id",))
HOUR = 3600.0


def part(last: str | None, rows: int = 5, file: str = "data/54/000001.csv.gz", lies_with: str = "") -> Part:
    return Part(file, rows, 0, 1, "", last and (last,), lies_with, "0")  # type: ignore[arg-type]


def build_unfinished_backup(place: Directory, hour: float, *tables: Item) -> Backup:
    """Return a backup of that hour without parts."""
    cluster = {"name": "orders", "namespace": "shop", "id": "0a1b2c3d-1", "version": "3.2.1"}
    known = Catalogue((SavedDatabase(tables[0].database),), tables)
    asked = {"databases": None, "tables": None}
    folder = backup_files.choose_new_folder(place, cluster, hour * HOUR, asked)
    return Backup(folder, cluster, f"{hour}", hour * HOUR, 90000, asked, known)


def create_backup(place: Directory, hour: int, *parts: Part, follows: str = "") -> Backup:
    """Create a finished backup of that hour, whose own files have one byte each."""
    backup = replace(build_unfinished_backup(place, hour, TABLE), follows=follows)
    backup_files.mark_as_begun(place, backup)
    for one in parts:
        if not one.backup:
            place.write_file(f"{backup.folder}/{one.file}", io.BytesIO(b"x"))
    return backup_files.finish_backup(place, backup, {54: parts})


def read_all_backups(place: Destination, cluster: str = "") -> list[Backup]:
    """Load all readable backups, the newest first."""
    summaries = backup_files.list_backups(place, cluster).backups
    return [backup for summary in summaries if (backup := backup_files.read_backup(place, summary.folder))]


def is_complete(place: Directory, backup: Backup) -> bool:
    return backup.paths_of_needed_files <= set(place.list_files())


def create_backup_chain(place: Directory) -> list[Backup]:
    """Create four backups. Each one reuses a file of the previous backup, which may itself have reused it."""
    second = "data/54/000002.csv.gz"
    one = create_backup(place, 1, part("1"), part(None, file=second))
    first = part("1", lies_with=one.name)
    two = create_backup(place, 2, first, part(None, file=second), follows=one.name)
    three = create_backup(place, 3, first, part(None, file=second, lies_with=two.name), follows=two.name)
    return [one, two, three, create_backup(place, 4, first, part(None, file=second), follows=three.name)]


class Killed(BaseException):
    """The run was killed."""


class KilledDirectory(Directory):
    """A directory whose user is killed at one of its writes or deletions."""

    left = 10**9

    def write_file(self, name: str, content: Any) -> None:
        self._count()
        super().write_file(name, content)

    def delete_files(self, names: Sequence[str]) -> None:
        for name in names:
            self._count()
            super().delete_files([name])

    def _count(self) -> None:
        self.left -= 1
        if self.left < 0:
            raise Killed


def build_table(name: str = "orders", **more: Any) -> Item:
    columns = (Column("id", "INT8"), Column("text", "STRING"))
    return Item(
        "shop", "public", name, "table", 54, f"CREATE TABLE {name} (id INT8)", columns=columns, key=("id",), **more
    )


def build_backup(*items: Item, parts_of: dict[int, tuple[Part, ...]] | None = None) -> Backup:
    known = Catalogue((SavedDatabase("shop"), SavedDatabase("bank")), items, {"plant": "time series"})
    return Backup("orders-1/a", {"name": "orders", "id": "1"}, "1.0", 1.0, 90000, {}, known, "then", parts_of or {})
