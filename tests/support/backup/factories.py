# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups, tables and directories for tests of backups."""

from __future__ import annotations

import io
import zipfile
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from dataclasses import replace
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, part_files, periods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import (
    Catalogue,
    SavedDatabase,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import (
    Destination,
    Directory,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from tests import REPO
from tests.support.failures import Killed

TABLE = Item("shop", "public", "orders", "table", 54, "", columns=(Column("id", "INT8"),), key=("id",))
HOUR = 3600.0
RELEASED_BACKUPS = REPO / "tests/fixtures/backups"


def build_part(last: str | None, rows: int = 5, file: str = "data/54/000001.csv.gz", backup: str = "") -> Part:
    return Part(file, rows, 0, 1, "", last and (last,), backup, "0")  # type: ignore[arg-type]


def build_unfinished_backup(directory: Directory, hour: float, *tables: Item) -> Backup:
    """Return a backup of that hour without parts, by default of TABLE."""
    tables = tables or (TABLE,)
    cluster = {"name": "orders", "namespace": "shop", "id": "0a1b2c3d-1", "version": "3.2.1"}
    catalogue = Catalogue((SavedDatabase(tables[0].database),), tables)
    asked = {"databases": None, "tables": None}
    folder = backup_files.choose_new_folder(directory, cluster, hour * HOUR, asked)
    return Backup(folder, cluster, f"{hour}", hour * HOUR, 90000, asked, catalogue)


def create_backup(directory: Directory, hour: int, *parts: Part, follows: str = "", **fields: Any) -> Backup:
    """Create a finished backup of that hour, whose own files have one byte each."""
    backup = replace(build_unfinished_backup(directory, hour), follows=follows, **fields)
    backup_files.mark_as_begun(directory, backup)
    for part in parts:
        if not part.backup:
            directory.write_file(backup.path_of_data_file(part), io.BytesIO(b"x"))
    return backup_files.finish_backup(directory, backup, {54: parts})


def read_all_backups(directory: Destination, cluster: str = "") -> list[Backup]:
    """Load all readable backups, the newest first."""
    summaries = backup_files.list_backups(directory, cluster).backups
    return [backup for summary in summaries if (backup := backup_files.read_backup(directory, summary.folder))]


def list_needed_paths(directory: Destination, backup: Backup) -> set[str]:
    """Return the paths of all data, checksum and index files that a backup uses or may still reuse."""
    paths = set()
    pending = [part for by_table in (backup.parts, backup.before) for parts in by_table.values() for part in parts]
    while pending:
        part = pending.pop()
        paths |= part_files.list_paths_of_part(backup, part)
        pending += periods.read_index(directory, backup, part) if part.period else ()
    return paths


def create_backup_chain(directory: Directory) -> list[Backup]:
    """Create four backups. Each one reuses a file of the previous backup, which may itself have reused it."""
    second = "data/54/000002.csv.gz"
    one = create_backup(directory, 1, build_part("1"), build_part(None, file=second))
    first = build_part("1", backup=one.name)
    two = create_backup(directory, 2, first, build_part(None, file=second), follows=one.name)
    three = create_backup(directory, 3, first, build_part(None, file=second, backup=two.name), follows=two.name)
    return [one, two, three, create_backup(directory, 4, first, build_part(None, file=second), follows=three.name)]


class KilledDirectory(Directory):
    """A directory whose user is killed at one of its writes or deletions."""

    def __init__(self, directory: Directory, writes_left: int) -> None:
        super().__init__(directory.url)
        self.writes_left = writes_left

    def write_file(self, name: str, content: Any) -> None:
        self._count_write()
        super().write_file(name, content)

    def delete_files(self, names: Sequence[str]) -> None:
        for name in names:
            self._count_write()
            super().delete_files([name])

    def _count_write(self) -> None:
        self.writes_left -= 1
        if self.writes_left < 0:
            raise Killed


def build_table(name: str = "orders", **fields: Any) -> Item:
    columns = (Column("id", "INT8"), Column("text", "STRING"))
    return replace(TABLE, name=name, create=f"CREATE TABLE {name} (id INT8)", columns=columns, **fields)


def build_backup(*items: Item, parts_of: dict[int, tuple[Part, ...]] | None = None) -> Backup:
    catalogue = Catalogue((SavedDatabase("shop"), SavedDatabase("bank")), items, {"plant": "time series"})
    return Backup("orders-1/a", {"name": "orders", "id": "1"}, "1.0", 1.0, 90000, {}, catalogue, "then", parts_of or {})


class FakeDatabase:
    """The base of simulated databases. It records statements, and the node addresses of the sessions."""

    def __init__(self) -> None:
        self.statements: list[str] = []
        self.addresses: list[str | None] = []

    def open_session(self, _number: int, address: str | None) -> Any:
        self.addresses.append(address)
        return nullcontext(self)

    def answer(self, sql: str) -> list[Any]:
        """Return the rows of a statement: dictionaries, or tuples of texts if the rows are streamed."""
        return []

    def run(self, statement: Statement, _arguments: object) -> Outcome:
        return Outcome(0, None, 0, rows=list(self.stream_text_rows(statement)))

    def stream_text_rows(self, statement: Statement) -> Iterator[Any]:
        self.statements.append(statement.text)
        return iter(self.answer(statement.text))


class FailingDirectory(Directory):
    """A directory that fails at one of its writes.

    Args:
        last: The number of the write that fails.
        before: Whether it fails before the file is written, and not after it.
    """

    def __init__(self, path, last, error, before):
        super().__init__(path)
        self.left, self.error, self.before = last, error, before

    def write_file(self, name, content):
        self.left -= 1
        if self.left < 0 or (self.left == 0 and self.before):
            raise self.error("no space left on device", "destination")
        super().write_file(name, content)
        if self.left == 0:
            raise self.error("no space left on device", "destination")


def unpack_backups(made_by, folder):
    """Unpack an archive, and return the destination with its backups."""
    with zipfile.ZipFile(RELEASED_BACKUPS / f"{made_by}.zip") as kept:
        kept.extractall(folder)
    return Directory(str(folder))
