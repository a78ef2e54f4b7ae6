# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Fills running databases for tests of backups, and reads the rows of both."""

import itertools
from collections import Counter
from contextlib import contextmanager

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import saved_rows
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import quote_identifier

from tests.support.local_cluster import until

ACCOUNTS = 120


def bank(live, name):
    """Create two databases with accounts, and a log of the transfers between them."""
    one, two = f"{name}_a", f"{name}_b"
    for database in (one, two):
        live.run(
            f"CREATE DATABASE {database}",
            f"CREATE TABLE {database}.accounts (id INT8 PRIMARY KEY, balance INT8 NOT NULL)",
            f"CREATE TABLE {database}.log (id INT8 NOT NULL, part INT8, amount INT8 NOT NULL, PRIMARY KEY (id, part))",
            f"INSERT INTO {database}.accounts SELECT i, 1000 FROM generate_series(1, {ACCOUNTS}) AS g(i)",
        )
    return one, two


class Traffic:
    """Two workers that transfer money between two databases.

    The product runs each transfer in one transaction. The stand-in does not support transactions over several tables,
    so there a transfer consists of four independent statements.
    """

    def __init__(self, live, databases):
        self.live, self.databases = live, databases
        self.done, self.failures, self._numbers = 0, [], itertools.count()

    @property
    def max_incomplete_transfers(self):
        """How many transfers may be incomplete: for the stand-in, one for each worker and each lost session."""
        return 2 + len(self.failures) if self.live.stand_in else 0

    @contextmanager
    def running(self):
        with self.live.writing(self._transfer, (1, 2)) as self.failures:
            until("money moves", lambda: self.done >= 20, 30, 0.05)
            yield self

    def _transfer(self, run, _worker, chance):
        number = next(self._numbers)
        source, target = chance.sample(self.databases, 2)
        giver, taker, amount = chance.randint(1, ACCOUNTS), chance.randint(1, ACCOUNTS), chance.randint(1, 9)
        texts = [
            f"INSERT INTO {source}.log VALUES ({number}, {giver}, {-amount})",
            f"UPDATE {source}.accounts SET balance = balance - {amount} WHERE id = {giver}",
            f"UPDATE {target}.accounts SET balance = balance + {amount} WHERE id = {taker}",
            f"INSERT INTO {target}.log VALUES ({number}, {taker}, {amount})",
        ]
        for text in texts if self.live.stand_in else ["BEGIN", *texts, "COMMIT"]:
            run(text)
        self.done += 1


def create_time_series(side, name):
    """Create a time series database with one table, and return the name of the table."""
    side.run(
        f"CREATE TS DATABASE {name}",
        f"CREATE TABLE {name}.meters (ts TIMESTAMPTZ(3) NOT NULL, watt FLOAT8, number INT8, note VARCHAR(40))"
        " TAGS (device INT4 NOT NULL, place VARCHAR(30) NOT NULL, kw FLOAT8) PRIMARY TAGS (device)",
    )
    return f"{name}.meters"


def read_rows_of_backup(place, backup):
    """Return the rows of each table in a backup."""
    found = {item.name: Counter() for item in backup.catalogue.items}
    for item in backup.catalogue.items:
        for part in backup.parts[item.id]:
            found[item.name].update(map(tuple, saved_rows.read_rows_of_part(place, backup, item, part)))
    return found


def read_rows_of_cluster(live, backup):
    """Return the rows of each table in the cluster, as of the backup's moment."""
    found = {}
    for item in backup.catalogue.items:
        columns = ", ".join(f"{quote_identifier(column.name)}::STRING AS c{n}" for n, column in enumerate(item.columns))
        rows = live.run(f"SELECT {columns} FROM {item.sql_name} AS OF SYSTEM TIME '{backup.moment}'")
        found[item.name] = Counter(tuple(row.values()) for row in rows)
    return found
