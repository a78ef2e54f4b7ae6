# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A simulated database with one table of time series."""

import functools
import re

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import periods, saved_rows
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import tags
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import times

from tests.support.backup.factories import FakeDatabase

format_utc = functools.cache(times.format_utc)  # called for each row of each query
CREATE = """CREATE TABLE meters (
\tts TIMESTAMPTZ(3) NOT NULL,
\tv INT8 NULL
) TAGS (
\tdevice INT4 NOT NULL,
\tplace VARCHAR(30) NOT NULL,
\t"max, kw" FLOAT8 ) PRIMARY TAGS(device)
\tretentions 0s"""
DEVICE, PLACE, MAX_KW = Column("device", "INT4"), Column("place", "VARCHAR(30)"), Column("max, kw", "FLOAT8")
COLUMNS = (Column("ts", "TIMESTAMPTZ(3)"), Column("v", "INT8"), DEVICE, PLACE, MAX_KW)
READ_ROWS = 'SELECT "ts", "v", "device" FROM'
METERS = Item("plant", "public", "meters", "table", 80, CREATE, columns=COLUMNS, key=("ts",), series=True)
MEASUREMENTS = tags.remove_secondary_tags(METERS)


class Database(FakeDatabase):
    """A session with the time series METERS, which cannot be read as of the past."""

    def __init__(self):
        super().__init__()
        self.rows = {}  # values by second and device
        self.places = {1: "hall-1", 2: "hall-2", 3: "hall-3"}  # tags of the devices
        self.held_back = 0  # number of rows that are counted but not returned
        self.error = None  # of each query of rows
        self.replicas = {}  # the rows of its only range, by node id
        self.starts = []  # the build and the Unix time of each node's last start
        self.zeros = 0  # rows in which another column has 0 instead of NULL
        self.meanwhile = []  # rows that are inserted while the next ones are read

    def _select_rows(self, text):
        bounds = dict(re.findall(r"(>=|<) '([^']+)'", text))
        return [key for key in sorted(self.rows) if bounds.get(">=", "") <= format_utc(key[0]) < bounds.get("<", "9")]

    def answer(self, sql):
        if "SHOW TAG VALUES" in sql:
            return [(str(device), place, None) for device, place in self.places.items()]
        if "started_at" in sql:
            return [{"build_tag": build, "started_at": format_utc(start)} for build, start in self.starts]
        if "meters" not in sql:
            return self._describe_replicas(sql) if self.replicas else []
        if self.error:
            raise self.error  # pylint: disable=raising-bad-type
        keys = self._select_rows(sql)
        if sql.startswith("SELECT count(*)"):
            return [{"rows": len(keys)}]
        if " GROUP BY " in sql:
            return [self._aggregate(sql, keys)]
        rows = [(format_utc(key[0]), str(self.rows[key]), str(key[1])) for key in keys]
        self.rows |= dict.fromkeys(self.meanwhile, 0)
        self.meanwhile = []
        return rows[self.held_back :]

    def _describe_replicas(self, sql):
        bounds = {"start_pretty": "/Table/80", "end_pretty": "/Max"}
        times = 2 if "generate_series(1, 2)" in sql else 1
        answers = {
            "TS_RANGE": [{"range_id": 7, "replicas": list(self.replicas), "learner_replicas": [], **bounds}],
            "state != 'DROP'": [{"table_id": 80, "database_name": "plant", "name": "meters"}],
            "WHERE is_live": [{"node_id": node, "sql_address": ""} for node in self.replicas],
            "get_range_count": [{f"n{node}": rows for node, rows in self.replicas.items()}] * times,
        }
        return next((rows for words, rows in answers.items() if words in sql), [])

    def _aggregate(self, sql, keys):
        columns = {
            "ts": [format_utc(second) for second, _device in keys],
            "v": [self.rows[key] * key[1] for key in keys],  # each device has another factor
            "device": [device**2 for _second, device in keys],
        }
        functions = {"count": len, "sum": lambda values: str(sum(values)), "min": min, "max": max}
        values = [
            functions[name](columns[column]) if keys else None
            for name, column in re.findall(r'(\w+)\("(\w+)"\) AS', sql)
        ]
        return dict(enumerate([len(keys), *values[1:]])) | {"filled": str(len(keys) + self.zeros * ((0, 1) in keys))}

    def count_statements(self, text):
        return sum(text in statement for statement in self.statements)


def read_saved_rows(directory, backup):
    """Return the rows of a backup in the same form as `Database.rows`."""
    by_text = {format_utc(second): second for second in range(0, 60 * 3600, 60)}
    rows = [
        ((by_text[str(row[0]).replace("+00:00", "")], int(row[2] or 0)), int(row[1] or 0))
        for part in periods.walk_parts(directory, backup, backup.parts[80])
        if part.devices is None and not part.gap
        for row in saved_rows.read_rows_of_part(directory, backup, MEASUREMENTS, part)
    ]
    assert len(dict(rows)) == len(rows) == backup.row_count
    return dict(rows)
