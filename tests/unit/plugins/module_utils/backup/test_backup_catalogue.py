# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Statements that create tables and views, read from the database."""

from __future__ import annotations

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column


def test_column_defaults_are_restored_with_correct_text() -> None:
    """KWDB 3.2.1 prints them with lost capitals, a wrong letter for an umlaut, and unbalanced quotes."""
    shown = r"""CREATE TABLE d (
    id INT8 NOT NULL,
    a STRING NULL DEFAULT '\ufffdrweisung',
    b VARCHAR(9) NOT NULL DEFAULT 'it\'s',
    "C d" STRING NULL DEFAULT 'back\\slash',
    e STRING NULL DEFAULT '未' || 'b',
    f STRING NULL DEFAULT 'Plain',
    g STRING NULL DEFAULT lower(e'\u00DC\'s':::STRING),
    CONSTRAINT "primary" PRIMARY KEY (id ASC)
)""".replace("\n    ", "\n\t")
    defaults = {"a": r"e'\u00DCberweisung'", "b": r"e'It\'s'", "C d": r"e'Back\\slash'", "e": r"e'\U0000672A' || 'B'"}
    made = catalogue.correct_create_statement({"create_nofks": shown}, (), defaults).split("\n")
    assert [line.partition(" DEFAULT ")[2] for line in made[2:8]] == [
        *(f"{default}," for default in defaults.values()),
        "'Plain',",
        r"lower(e'\u00DC\'s':::STRING),",
    ]
    older = catalogue.correct_create_statement({"create_nofks": shown}, (), {}).split("\n")
    assert [line.strip() for line in older[3:5]] == [
        r"b VARCHAR(9) NOT NULL DEFAULT e'it\'s',",
        r""""C d" STRING NULL DEFAULT e'back\\slash',""",
    ]


def test_materialized_view_is_created_without_its_hidden_columns() -> None:
    columns = (Column("id", "INT8"), Column("a, b) AS ", "INT8"), Column("rowid", "INT8", hidden=True))
    row = {
        "create_nofks": 'CREATE MATERIALIZED VIEW small (id, "a, b) AS ", rowid) AS SELECT id, (b) AS b FROM d.public.t'
    }
    assert (
        catalogue.correct_create_statement(row, columns, {})
        == 'CREATE MATERIALIZED VIEW small ("id", "a, b) AS ") AS SELECT id, (b) AS b FROM d.public.t'
    )
