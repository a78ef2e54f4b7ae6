# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Draws tables, rows and changes from a seed. A `prefix` is the beginning of the full names of some tables."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from datetime import datetime, timedelta, timezone
from itertools import count
from random import Random

from tests.e2e.pairs import changes
from tests.e2e.pairs.changes import Change
from tests.e2e.pairs.ledger import Column, Key, Row, Table, Tables

DEVICES = (1, 2, 3)
TYPES = ("INT4", "FLOAT4", "VARCHAR(20)", "BOOL")
WIDER_TYPES = {"INT4": "INT8", "FLOAT4": "FLOAT8", "VARCHAR(20)": "VARCHAR(40)"}
KINDS = (
    "add column", "drop column", "drop and add column", "rename column", "swap columns", "widen column", "number to text",
    "rename time", "add tag", "drop tag", "drop and add tag", "rename tag", "widen tag", "update tag", "delete device",
    "lengthen retention", "rename table", "swap tables", "drop and create table", "drop and create another table",
)  # fmt: skip


class Contents:
    def __init__(self, seed: int) -> None:
        self.chance = Random(seed)
        self.numbers = count(100)  # no two names, numbers or texts are equal
        self.began = datetime.now(timezone.utc).replace(microsecond=0)

    def draw_table(self, name: str) -> Change:
        is_series = changes.is_series(name)
        required_count = self.chance.choice((0, 0, 1, 3))
        columns = [
            Column("ts", "TIMESTAMPTZ(3)", is_required=True),
            *(self._draw_column(is_required=index < required_count) for index in range(self.chance.randint(1, 3))),
            Column("device", "INT4", is_tag=is_series, is_required=True),
            self._draw_column(is_tag=is_series),
        ]
        return changes.create_table(name, columns)

    def draw_writes(self, tables: Tables) -> list[Change]:
        """Return for each table a current row, a late one and perhaps a correction."""
        now = datetime.now(timezone.utc).replace(microsecond=0)
        earlier = self.began - timedelta(hours=self.chance.randrange(48), seconds=next(self.numbers))
        new_keys = list(zip((now, earlier), self.chance.sample(DEVICES, 2), strict=True))
        writes = []
        for name, table in sorted(tables.items()):
            rows = {key: self._draw_row(table, key) for key in new_keys}
            if table.rows:
                key = self.chance.choice(sorted(table.rows))
                row = self._draw_row(table, key)
                # The manual promises that the next backup notices a correction only if a number has changed.
                if any(type(row[each.name]) in (int, float) for each in table.columns if not each.is_tag):
                    rows[key] = row
            _give_each_device_one_set_of_tags(table, rows)
            writes.append(changes.write_rows(name, rows))
        return writes

    def draw_changes(self, tables: Tables, prefix: str, kind_count: int) -> list[Change]:
        """Return changes of several kinds, each of which builds on those before it."""
        own = {name: deepcopy(table) for name, table in tables.items() if name.startswith(prefix)}
        drawn: list[list[Change]] = []
        for kind in self.chance.sample(KINDS, len(KINDS)):
            if len(drawn) < kind_count and (statements := list(self._draw_kind(kind, own, prefix))):
                drawn.append(statements)
                for change in statements:
                    change.apply(own)
        return [change for statements in drawn for change in statements]

    def _draw_kind(self, kind: str, tables: Tables, prefix: str) -> Iterator[Change]:
        """Yield the statements of a change to one of the tables; none if that table does not allow it."""
        names = sorted(name for name, table in tables.items() if not table.is_spare)
        name, *others = self.chance.sample(names, len(names))
        table = tables[name]
        free_name = f"{prefix}{next(self.numbers)}"
        match kind:
            case "rename table":
                yield changes.rename_table(name, to=free_name)
            case "swap tables" if others:
                yield changes.rename_table(name, to=free_name)
                yield changes.rename_table(others[0], to=name)
                yield changes.rename_table(free_name, to=others[0])
            case "drop and create table":
                yield changes.drop_table(name)
                yield self.draw_table(name)
            case "drop and create another table":
                yield changes.drop_table(name)
                yield changes.create_table(free_name, list(tables[self.chance.choice(names)].columns))
            case "lengthen retention" if table.is_series:
                yield changes.set_retention(name, f"{int(table.retention.removesuffix('d')) + 10}d")
            case "delete device":
                yield changes.delete_device(name, self.chance.choice(DEVICES))
            case _:
                yield from self._draw_change_of_column(kind, name, table)

    def _draw_change_of_column(self, kind: str, name: str, table: Table) -> Iterator[Change]:
        is_tag = kind.endswith("tag") and table.is_series
        time, *columns = table.columns
        columns = [each for each in columns if each.is_tag == is_tag and each.name != "device"]
        new = self._draw_column(is_tag=is_tag)
        if kind.startswith("add") or not columns:
            yield changes.add_column(name, new)
            return
        column, *others = self.chance.sample(columns, len(columns))
        renamed = column._replace(name=new.name)
        match kind:
            case "drop column" | "drop tag" if is_tag or _may_drop(column, others):
                yield changes.drop_column(name, column)
            case "drop and add column" | "drop and add tag" if is_tag or _may_drop(column, others):
                yield changes.drop_column(name, column)
                yield changes.add_column(name, column._replace(is_required=False))
            case "rename column" | "rename tag":
                yield changes.alter_column(name, column, renamed)
            case "rename time":
                yield changes.alter_column(name, time, time._replace(name=new.name))
            case "swap columns" if others:
                yield changes.alter_column(name, column, renamed)
                yield changes.alter_column(name, others[0], others[0]._replace(name=column.name))
                yield changes.alter_column(name, renamed, column._replace(name=others[0].name))
            case "widen column" | "widen tag" if column.type in WIDER_TYPES:
                yield changes.alter_column(name, column, column._replace(type=WIDER_TYPES[column.type]))
            case "number to text" if column.type.startswith("INT") and table.is_series:
                yield changes.alter_column(name, column, column._replace(type="VARCHAR(40)"))
            case "update tag":
                yield changes.update_device(name, self.chance.choice(DEVICES), column, self._draw_value(column))

    def _draw_column(self, **traits: bool) -> Column:
        return Column(f"c{next(self.numbers)}", self.chance.choice(TYPES), **traits)

    def _draw_row(self, table: Table, key: Key) -> Row:
        time, *columns = table.columns
        return {time.name: key[0]} | {each.name: self._draw_value(each) for each in columns} | {"device": key[1]}

    def _draw_value(self, column: Column) -> object:
        """Return NULL, or a value that no narrower type could hold."""
        if not column.is_required and self.chance.random() < 0.1:
            return None
        number = next(self.numbers)
        return {
            "BOOL": self.chance.random() < 0.5,
            "INT4": number,
            "INT8": number + 2**32,
            "FLOAT4": number + 0.5,
            "FLOAT8": number + 2**-20,
            "VARCHAR(20)": f"泵 '{number}'",
            "VARCHAR(40)": f'a longer text, "number" {number}',
        }[column.type]


def _may_drop(column: Column, others: list[Column]) -> bool:
    """Return whether another column stays, and none that allows NULL moves to the position of one that does not.

    KWDB 3.2.2 would read the NULLs of that column as arbitrary values. Required columns come first in these tables.
    """
    return bool(others) and (not column.is_required or all(other.is_required for other in others))


def _give_each_device_one_set_of_tags(table: Table, new_rows: dict[Key, Row]) -> None:
    """Keep the tags of a device's first row, as the database does."""
    for row in new_rows.values():
        first = next(each for each in (*table.rows.values(), *new_rows.values()) if each["device"] == row["device"])
        row.update({column.name: first[column.name] for column in table.columns if column.is_tag})
