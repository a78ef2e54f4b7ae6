# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The life of a schema: it changes between and during backups, is lost, and comes back from the last backup."""

from __future__ import annotations

import itertools
import shutil
from contextlib import contextmanager, suppress
from typing import NamedTuple

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    restore,
    restore_plan,
    users_and_settings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory

from tests.integration.backup.conftest import ClusterUnderTest
from tests.integration.backup.lives.database import Database
from tests.integration.backup.lives.forms import BEGINNING
from tests.support.local_cluster import Cluster

OPTIONS = BackupOptions(name="orders", namespace="shop")
BEFORE, DURING = "after a backup", "during a backup"


class Move(NamedTuple):
    form: str
    seed: int = 0  # chooses the objects
    when: str = ""  # or BEFORE, or DURING


class InterruptingDirectory(Directory):
    """A directory that calls a function when a backup has begun, and has not read a row yet."""

    def __init__(self, path, interrupt):
        super().__init__(path)
        self.interruptions = [interrupt]

    def write_file(self, name, content):
        super().write_file(name, content)
        if self.interruptions:
            self.interruptions.pop()()


class Life:
    """A life with its files in a folder. `history` has the statements that the database has accepted."""

    def __init__(self, kwbase, folder):
        self.kwbase, self.folder = kwbase, folder
        self.place = Directory(str(folder / "backups"))
        self.history = []
        self._numbers = itertools.cycle(range(4, 28))  # of new rows

    def find_unannounced_differences(self, moves, most_changes=99):
        """Make the moves and a backup, restore it into a new cluster, and compare the two."""
        with self.start_cluster("lost") as (side, database):
            for statement in BEGINNING:
                database.run(statement)
            database.read_objects()
            database.insert_rows((1, 2, 3))
            for move in moves:
                if len(self.history) < most_changes:
                    self._make(move, side, database)
            backup = backup_files.read_backup(self.place, self._back_up(side).folder)
            lost = database.describe() | database.try_out()
        with self.start_cluster("restored") as (side, database):
            plan = restore_plan.plan_restore(backup, None, None, users_and_settings.INCLUDE)
            left_out = restore.restore_backup(side.session, self.place, plan, 2, print).left_out
            database.try_to_run("SET database = shop")
            restored = database.describe() | database.try_out()
        differences = {
            key: (lost.get(key), restored.get(key))
            for key in sorted(lost.keys() | restored.keys())
            if lost.get(key) != restored.get(key) and not _is_announced(key, backup.catalogue.left_out)
        }
        return differences | {title: why for title, why in left_out.items() if title not in backup.catalogue.left_out}

    @contextmanager
    def start_cluster(self, name):
        with Cluster(self.kwbase, self.folder / name, join=(1,)) as cluster:
            cluster.form(1)
            database = Database(cluster.nodes[1].sql)
            with database.connection:
                yield ClusterUnderTest(cluster), database
        shutil.rmtree(self.folder / name)

    def _make(self, move, side, database):
        if move.when == BEFORE:
            self._back_up(side)
        if move.when == DURING:
            self._back_up(side, lambda: self._change(move, database))
        else:
            self._change(move, database)

    def _change(self, move, database):
        with suppress(IndexError):
            statement = database.fill_in(move.form, move.seed)
            if isinstance(database.try_to_run(statement), list):
                self.history.append(f"{statement}  -- {move.when}" if move.when else statement)
                database.read_objects()
                if statement.startswith("CREATE") and "TABLE" in statement:
                    database.insert_rows((next(self._numbers), next(self._numbers)))

    def _back_up(self, side, interrupt=lambda: None):
        return run.make_backup(InterruptingDirectory(self.place.url, interrupt), side.session, OPTIONS, print).backup


def _is_announced(key, titles):
    """Return whether a title names the object of a fact, or that part of it."""
    kind, name, fact = key
    if kind == "schedule":
        return any(title.startswith(kind) and title.endswith(name) for title in titles)
    if fact in ("insert", "rows after the inserts") and any(
        title.startswith(("trigger", "default", "foreign key")) for title in titles
    ):
        return True  # a broken one has refused all rows, so other triggers did not fire
    plain = name.replace('."public".', ".").replace('""', "\0").replace('"', "").replace("\0", '"')
    prefixes = {
        "rows": (f"rows of materialized view {plain}", "values of computed column"),
        "rows after the inserts": "values of computed column",
        "triggers": f"trigger {plain}.",
        "columns": "default of",
        "indexes": "interleaving of",
        "primaryIndex": "interleaving of",
        "outboundFks": "foreign key of",
    }
    return any(
        title in (f"{kind} {plain}", f"view {plain}", f"table {plain}")
        or (fact in prefixes and title.startswith(prefixes[fact]) and f" {plain}" in title)
        for title in titles
    )
