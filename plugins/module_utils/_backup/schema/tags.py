# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the columns of a time series that are tags. Pure.

The primary tags identify a device. Every other tag has one value for all rows of a device: UPDATE changes it in every
row at once, and INSERT sets it only for a new device (KWDB 3.2.1). So a backup saves the rows without these tags, and
separately the tags of each device.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace

from ..._sql.objects.change import quote_identifier
from .items import IDENTIFIER, Column, Item

DEVICES_KIND = "tags"  # kind of an item whose rows are devices
_BLOCK = re.compile(r"^\) TAGS \(\n(.*?) \) PRIMARY TAGS\((.*?)\)", re.MULTILINE | re.DOTALL)
_TAG = re.compile(rf"^\t({IDENTIFIER}) .*?( NOT NULL)?,?$", re.MULTILINE)


class Tags(t.NamedTuple):
    """The tag columns of a time series."""

    primary: tuple[Column, ...]
    secondary: tuple[Column, ...]
    required: tuple[Column, ...]  # the others that are NOT NULL; the engine refuses a row without them


def parse_tag_columns(table: Item) -> Tags:
    """Return the tag columns that the CREATE TABLE of a time series declares; none for a relational table."""
    match = _BLOCK.search(table.create)
    if match is None:
        return Tags((), (), ())
    not_null_by_name = dict(_TAG.findall(match[1]))
    primary = re.findall(IDENTIFIER, match[2])

    def select_columns(names: t.Collection[str]) -> tuple[Column, ...]:
        return tuple(column for column in table.columns if {column.name, quote_identifier(column.name)} & set(names))

    secondary = {name: required for name, required in not_null_by_name.items() if name not in primary}
    return Tags(
        select_columns(primary),
        select_columns(secondary),
        select_columns([name for name, required in secondary.items() if required]),
    )


def remove_secondary_tags(table: Item) -> Item:
    """Return the table without the tag columns that are not primary tags. A relational table stays as it is."""
    secondary = parse_tag_columns(table).secondary if table.series else ()
    return replace(table, columns=tuple(column for column in table.columns if column not in secondary))


def build_device_table(table: Item) -> Item:
    """Return a virtual table with one row for each device of a time series, and the tags as its columns."""
    tags = parse_tag_columns(table)
    key = tuple(column.name for column in tags.primary)
    return replace(table, kind=DEVICES_KIND, columns=tags.primary + tags.secondary, key=key)
