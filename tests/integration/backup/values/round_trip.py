# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Takes generated tables through two backups, and through a restore, a rebuild and a rollback's load."""

import itertools
import math
from dataclasses import replace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    history,
    loading,
    restore,
    restore_plan,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.rollback import newer_tables
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.source import Source
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.integration.backup.values.tables import INFLUX, is_number

_NUMBERS = itertools.count()
_LATER = 3000  # seconds; a row of this time closes the window of the others, so that backups only compare it
_UNSET = {"login_user": "root", "login_password": None, "ssl_mode": "verify-full"}


def _ignore(_line):
    pass


class RoundTrip:
    """Tables in two new databases, one for each engine."""

    def __init__(self, clients, folder, tables):
        number = next(_NUMBERS)
        self.clients = clients
        self.connect = Source.from_option(_UNSET | clients.source).open_session
        self.place = Directory(str(folder / f"backups-{number}"))
        self.databases = {table.is_series: f"d{number}_{table.is_series:d}" for table in tables}
        self.tables = {f"{self.databases[table.is_series]}.t{n}": table for n, table in enumerate(tables)}

    def find_faults(self):
        """Return what has failed or come back with other values, by its kind."""
        self._fill()
        first = self._back_up()
        earlier = {name: self.clients.read(f"SELECT * FROM {name}") for name in self.tables}
        self._correct()
        second = self._back_up()
        ways = {"restore": self._restore, "rebuild": self._rebuild, "rollback": lambda *to: self._roll_back(first, *to)}
        faults = {}
        for way, load in ways.items():
            try:
                load(second, {name: f"{way}_{name}" for name in self.databases.values()})
            except TaskError as error:
                faults[f"{way} fails"] = error.msg
                continue
            for name, table in self.tables.items():
                if way != "rollback" or (table.is_series and _has_same_definition(name, first, second)):
                    faults |= self._compare(way, name, earlier[name])
        for prefix, name in itertools.product(("", *(f"{way}_" for way in ways)), self.databases.values()):
            self.clients.run(f"DROP DATABASE IF EXISTS {prefix}{name} CASCADE")
        return faults

    def _fill(self):
        for is_series, name in self.databases.items():
            self.clients.run(f"CREATE {'TS' * is_series} DATABASE {name}")
        for name, table in self.tables.items():
            self.clients.create(name, table)
            for second, (row, device) in enumerate(zip(table.rows, itertools.cycle(table.devices))):
                self.clients.write(name, table, second, row, device)
            if table.is_series:
                self.clients.write(name, table, _LATER, table.rows[0], table.devices[0])

    def _correct(self):
        for name, table in self.tables.items():
            number, column, value = table.correction
            row = list(table.rows[number])
            row[column] = value
            self.clients.write(name, table, number, row, table.devices[number % len(table.devices)])
            if table.later_device:
                self.clients.write(name, table, _LATER + 1, row, table.later_device)
                if table.client != INFLUX:
                    self.clients.change_tags(name, table, table.later_device)

    def _back_up(self):
        options = BackupOptions(name="values", namespace="test", databases=list(self.databases.values()), parallel=1)
        return run.make_backup(self.place, self.connect, options, _ignore).backup

    def _restore(self, backup, names, *, history_later=False):
        plan = replace(restore_plan.plan_restore(backup, names, None, ()), history_later=history_later)
        _raise_problems(restore.restore_backup(self.connect, self.place, plan, 1, _ignore).unfinished.values())
        return plan

    def _rebuild(self, backup, names):
        plan = self._restore(backup, names, history_later=True)
        rows = history.History(loading.TableLoader(self.connect, self.place, backup, 1, _ignore), plan)
        rows.load(lambda: None)
        _raise_problems(rows.position.failed.values())

    def _roll_back(self, first, second, names):
        """Load the second backup over the first, which stands for the older stores."""
        names = {name: new for name, new in names.items() if name == self.databases.get(True)}
        if not names:
            return
        self._restore(first, names)
        plan = restore_plan.plan_restore(second, names, None, ())
        same = tuple(each for each in plan.tables if _has_same_definition(each.item.display_name, first, second))
        loader = loading.TableLoader(self.connect, self.place, second, 1, _ignore)
        with RetryingSession(self.connect) as session:
            for table in same:
                newer_tables._restore_devices(loader, session, replace(table.item, database=table.database))
            for _number, part in history.list_newest_parts_first(self.place, replace(plan, targets=same)).walk():
                _raise_problems([history.load_missing_rows(loader, session, part, replaces_until=math.inf)])

    def _compare(self, way, name, earlier_rows):
        table = self.tables[name]
        queries = {"devices": "SHOW TAG VALUES FROM"} if table.is_series else {}
        for subject, query in (queries | {"rows": "SELECT * FROM"}).items():
            expected = self.clients.read(f"{query} {name}")
            found = self.clients.read(f"{query} {way}_{name}")
            if found != expected and not _is_noticed_late(table, expected, found, earlier_rows):
                return {f"{way} succeeds with other {subject}": (name, expected - found, found - expected)}
        return {}


def _has_same_definition(name, *backups):
    """Return whether a table is the same in these backups. The Influx interface adds tables and columns at any time."""
    definitions = [[each.create for each in backup.catalogue.tables if each.display_name == name] for backup in backups]
    return definitions[0] == definitions[1]


def _is_noticed_late(table, expected, found, earlier_rows):
    """Return whether the only difference is a correction that docs/en/backup.md lists as noticed late."""
    if not table.is_series or (expected - found).total() != 1 or (found - expected).total() != 1:
        return False
    [new], [old] = map(dict, expected - found), map(dict, found - expected)
    kind = table.columns[table.correction[1]]
    column = f"c{table.correction[1]}"
    earlier = [dict(row).get(column) for row in earlier_rows]
    if column not in old or old != new | {column: old[column]} or old[column] not in earlier:
        return False
    if None in (old[column], new[column]):
        return False
    if kind.startswith("FLOAT"):
        total = sum(abs(float(value or 0)) for value in earlier)
        return abs(float(new[column]) - float(old[column])) <= 1e-8 * total < math.inf
    return not is_number(kind)


def _raise_problems(problems):
    if text := "; ".join(problems):
        raise TaskError(text, "differs")
