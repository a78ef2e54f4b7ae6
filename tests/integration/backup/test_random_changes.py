# SPDX-License-Identifier: GPL-3.0-or-later
"""After random changes to tables, each backup has exactly the rows as of its moment."""

import os
import random
from collections import Counter
from contextlib import suppress

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.unchanged_slices import WrittenKeyRanges
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.contents import read_rows_of_backup, read_rows_of_cluster
from tests.support.local_cluster import until

HOURS = int(os.environ.get("BACKUP_HOURS", "12"))
SEED = int(os.environ.get("BACKUP_SEED", "1"))
_COLUMNS = "n INT8 NOT NULL, a STRING, b INT8, c DECIMAL"
_KEYS = {  # by kind of table: its key, and an expression that makes a key of a whole number
    "numbers": ("id INT8 PRIMARY KEY", "{}"),
    "families": ("id INT8 PRIMARY KEY, FAMILY (id, n, a), FAMILY (b), FAMILY (c)", "{}"),
    "texts": ("id STRING PRIMARY KEY", "'k' || ({})::STRING"),
    "collated": ("id STRING COLLATE de PRIMARY KEY", "(('k' || ({})::STRING) COLLATE de)"),
    "decimals": ("id DECIMAL PRIMARY KEY", "({})::DECIMAL / 4"),
    "pairs": ("id INT8, part STRING AS (a) STORED, PRIMARY KEY (id, n)", "{}"),
    "loose": ("id INT8", "{}"),
    "falling": ("id INT8, PRIMARY KEY (id DESC)", "{}"),
    "parents": ("id INT8 PRIMARY KEY", "{}"),
    "children": ("id INT8, PRIMARY KEY (id, n)", "{}"),  # the engine stores these rows among those of the parents
}
_TEXTS = ["NULL", "''", "'NULL'", "','", "'\"'", "e'x\\ny'", "'é'", "' '", "'0'"]
_FAR = [-(1 << 63), (1 << 63) - 1, -1, 0, 1 << 62, -(1 << 62)]

pytestmark = [pytest.mark.usefixtures("small_row_groups"), pytest.mark.subjects("backups")]


class Changes:
    """A generator of random changes to tables."""

    def __init__(self, live, name, chance):
        self.live, self.name, self.chance = live, name, chance
        self.done = Counter[str]()

    def make(self, kind):
        """Create and fill a table with one kind of key."""
        columns, key = _KEYS[kind]
        among = f" INTERLEAVE IN PARENT {self.name}.parents (id)" if kind == "children" else ""
        self.live.run(
            f"CREATE TABLE {self.name}.{kind} ({_COLUMNS}, {columns}){among}",
            f"INSERT INTO {self.name}.{kind} (id, n, a, c) SELECT {key.format('i * 2')}, 0, 'name ' || i::STRING, i::DECIMAL"
            " FROM generate_series(1, 300) AS g(i)",
        )

    def one(self, kind):
        """Try one random change. The database may refuse it."""
        key, table, chance = _KEYS[kind][1], f"{self.name}.{kind}", self.chance
        number = chance.randint(1, 620)
        some = key.format(number)
        near = f"id >= {some} AND id < {key.format(number + chance.choice([2, 9, 40]))}"
        far = key.format(chance.choice(_FAR))
        text, step = chance.choice(_TEXTS), chance.randint(1, 50)
        several = chance.choice([near, f"id = {some}", f"id = {far}"])
        rows = {
            "insert": f"INSERT INTO {table} (id, n, a) VALUES ({some}, 0, {text})",
            "insert far": f"INSERT INTO {table} (id, n, a) VALUES ({far}, 0, {text})",
            "insert many": f"INSERT INTO {table} (id, n, b) SELECT {key.format('i')}, 0, i"
            f" FROM generate_series({number * 2 + 1}, {number * 2 + step * 2}, 2) AS g(i)",
            "upsert": f"UPSERT INTO {table} (id, n, a, b) VALUES ({some}, 0, {text}, {step})",
            "text": f"UPDATE {table} SET a = {text} WHERE {several}",
            "number": f"UPDATE {table} SET b = CASE WHEN b IS NULL THEN {step} END WHERE {several}",
            "same value": f"UPDATE {table} SET a = a, b = b WHERE {several}",
            "same number": f"UPDATE {table} SET c = c + 0.00 WHERE {several}",
            "delete": f"DELETE FROM {table} WHERE {several}",
            "delete and insert": f"DELETE FROM {table} WHERE id = {some}; INSERT INTO {table} (id, n, a) VALUES ({some}, 0, {text})",
            "swap": f"BEGIN; UPDATE {table} SET a = (SELECT max(a) FROM {table} WHERE id = {key.format(number + 2)}) WHERE id = {some}; COMMIT",
            "key": f"UPDATE {table} SET id = {key.format(number + 1)} WHERE id = {some}",
            "rolled back": f"BEGIN; DELETE FROM {table} WHERE {several}; ROLLBACK",
        }
        tables = {
            "column again": f"ALTER TABLE {table} DROP COLUMN c; ALTER TABLE {table} ADD COLUMN c DECIMAL",
            "column with default": f"ALTER TABLE {table} DROP COLUMN c; ALTER TABLE {table} ADD COLUMN c DECIMAL DEFAULT {step}",
            "column": f"ALTER TABLE {table} ADD COLUMN d{step} INT8 DEFAULT 7",
            "names": f"ALTER TABLE {table} RENAME COLUMN a TO x; ALTER TABLE {table} RENAME COLUMN x TO a",
            "type": f"ALTER TABLE {table} ALTER COLUMN a SET DATA TYPE VARCHAR({step + 50})",
            "key there and back": f"ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS (id, n); UPDATE {table} SET a = {text} WHERE {several};"
            f" ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS (id)",
            "index": f"CREATE INDEX ON {table} (a)",
            "truncate": f"TRUNCATE {table}",
            "other name": f"ALTER TABLE {table} RENAME TO {table}_{step}",
            "split": f"ALTER TABLE {table} SPLIT AT VALUES ({some})",
            "split again": f"ALTER TABLE {table} SPLIT AT VALUES ({key.format(number + step)})",
            "merge": f"ALTER TABLE {table} UNSPLIT ALL",
            "scatter": f"ALTER TABLE {table} SCATTER",
            "import": "",
            "made again": "",
        }
        what = chance.choice([*rows] if chance.random() < 0.85 else [*tables])
        with suppress(TaskError):
            if what == "import":
                self._import(table, kind, number)
            elif what == "made again":
                self.live.run(f"DROP TABLE {table}")
                self.make(kind)
            else:
                self.live.run(*{**rows, **tables}[what].split("; "))
            self.done[what] += 1

    def _import(self, table, kind, number):
        """Import a CSV file into a table."""
        folder = self.live.cluster.nodes[1].store / "extern"
        folder.mkdir(exist_ok=True)
        key = "k{}" if kind in ("texts", "collated") else "{}"
        lines = [f"{key.format(1000 + 10 * number + i)},0,imported" for i in range(9)]
        (folder / "rows.csv").write_text("\n".join(lines) + "\n")
        self.live.run(f"IMPORT INTO {table} (id, n, a) CSV DATA ('nodelocal://1/rows.csv')")


def test_backup_after_random_changes_has_exactly_the_current_rows(live, other, place, name, monkeypatch):
    live.require_product("times of writes")
    untouched, real = Counter[bool](), WrittenKeyRanges.is_unchanged

    def counted(written, slice):
        is_untouched = real(written, slice)
        untouched[is_untouched] += 1
        return is_untouched

    monkeypatch.setattr(WrittenKeyRanges, "is_unchanged", counted)
    chance = random.Random(SEED)
    changes = Changes(live, name, chance)
    live.run(f"CREATE DATABASE {name}")
    for kind in _KEYS:
        changes.make(kind)
    backup = live.back_up(place, databases=(name,))
    for hour in range(HOURS):
        done = changes.done.copy()
        for kind in chance.sample([*_KEYS], chance.randint(0, len(_KEYS))):
            for _change in range(chance.choice([1, 1, 2, 5])):
                changes.one(kind)
        backup = live.back_up(place, databases=(name,))
        now, before = read_rows_of_cluster(live, backup), read_rows_of_backup(place, backup)
        for table, rows in now.items():
            assert before[table] == rows, (hour, table, changes.done - done, rows - before[table], before[table] - rows)
    print(changes.done, untouched)
    assert len(untouched) == 2
    copy = f"{name}_copy"
    assert all(item.same for item in other.restore(place, backup, databases={name: copy}))


def test_backup_is_complete_after_a_primary_key_was_changed_and_changed_back(live, place, name):
    """The engine writes all rows again to other ranges, and reports that no value was ever replaced there."""
    live.require_product("changes of primary keys")
    table = f"{name}.things"
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {table} (id INT8 PRIMARY KEY, n INT8 NOT NULL)",
        f"INSERT INTO {table} SELECT i, 0 FROM generate_series(1, 300) AS g(i)",
        "SELECT pg_sleep(1.1)",
    )
    live.back_up(place, databases=(name,))
    live.run(f"ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS (id, n)", f"UPDATE {table} SET n = 1 WHERE id = 7")
    cleanups = "SELECT count(*) FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status IN ('pending', 'running')"
    until("the engine has dropped the old key", lambda: not live.value(cleanups), 120)
    live.run(f"ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS (id)", f"ALTER TABLE {table} SPLIT AT VALUES (100)")
    backup = live.back_up(place, databases=(name,))
    assert read_rows_of_backup(place, backup) == read_rows_of_cluster(live, backup)
