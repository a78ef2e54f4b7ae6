# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Statements that create tables and views, read from the database."""

from dataclasses import asdict, replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import TABLE


def test_misprinted_column_defaults_are_corrected_in_the_create_statement_read_from_the_database():
    """KWDB 3.2.1 prints them with lost capitals, a wrong letter for an umlaut, and unbalanced quotes."""
    printed = r"""CREATE TABLE d (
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
    corrected = catalogue.correct_create_statement({"create_nofks": printed}, (), defaults).split("\n")
    assert [line.partition(" DEFAULT ")[2] for line in corrected[2:8]] == [
        *(f"{default}," for default in defaults.values()),
        "'Plain',",
        r"lower(e'\u00DC\'s':::STRING),",
    ]
    of_earlier_release = catalogue.correct_create_statement({"create_nofks": printed}, (), {}).split("\n")
    assert [line.strip() for line in of_earlier_release[3:5]] == [
        r"b VARCHAR(9) NOT NULL DEFAULT e'it\'s',",
        r""""C d" STRING NULL DEFAULT e'back\\slash',""",
    ]


def test_materialized_view_is_created_without_its_hidden_columns():
    columns = (Column("id", "INT8"), Column("a, b) AS ", "INT8"), Column("rowid", "INT8", hidden=True))
    view = "CREATE MATERIALIZED VIEW small ({}) AS SELECT id, (b) AS b FROM d.public.t"
    row = {"create_nofks": view.format('id, "a, b) AS ", rowid')}
    assert catalogue.correct_create_statement(row, columns, {}) == view.format('"id", "a, b) AS "')


def test_catalogue_of_an_earlier_release_lists_functions_and_triggers_as_left_out():
    data = asdict(Catalogue(left_out={"meters": "time series"}))
    del data["programs"]
    found = catalogue.parse_catalogue(data)
    assert found.programs == () and found.left_out["meters"] == "time series"
    assert "procedures, triggers" in " ".join(found.left_out)


@pytest.mark.parametrize(
    ("clause", "left_out"), [("", ["tag indexes, hash points and partitions of time series"]), (" WITH HASH(30)", [])]
)
def test_catalogue_of_an_earlier_release_lists_tag_indexes_and_partitions_as_left_out(clause, left_out):
    meters = replace(TABLE, create=f"CREATE TABLE meters (v INT8){clause}", series=True)
    assert list(catalogue.parse_catalogue(asdict(Catalogue(items=(TABLE, meters)))).left_out) == left_out
