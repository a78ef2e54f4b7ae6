# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Hidden columns of altered tables. The statements are as KWDB 3.2.2 prints them."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import hidden_columns
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import TABLE

KEY = Column("k", "INT4")
WITH_KEY = (
    'CREATE TABLE n (\n\tk INT4 NOT NULL,\n\tCONSTRAINT "primary" PRIMARY KEY (k ASC),\n\tFAMILY "primary" (k)\n)'
)
WITHOUT_KEY = 'CREATE TABLE n (\n\tk INT4 NOT NULL,\n\tFAMILY "primary" (k, {})\n)'


def build_table(create, hidden_name="rowid"):
    return replace(TABLE, create=create, columns=(KEY, Column(hidden_name, "INT8", hidden=True)))


def test_row_numbers_are_restored_only_while_they_are_the_key():
    assert hidden_columns.omit_unused_columns(build_table(WITH_KEY)).columns == (KEY,)
    without_key = build_table(WITHOUT_KEY.format("rowid"))
    assert hidden_columns.omit_unused_columns(without_key) == without_key
    assert hidden_columns.find_renamed_row_number(without_key) is None


@pytest.mark.parametrize(("name", "written"), [("rowid_1", "rowid_1"), ("a, (b)", '"a, (b)"')])
def test_renamed_row_number_is_created_under_the_name_that_the_engine_gives_it(name, written):
    table = build_table(WITHOUT_KEY.format(written), name)
    assert hidden_columns.find_renamed_row_number(table) == ("rowid", name)
    assert hidden_columns.correct_families(table) == WITHOUT_KEY.format("rowid")


def test_family_that_had_only_the_row_number_is_omitted():
    table = replace(TABLE, create=WITH_KEY.replace("\n)", ",\n\tFAMILY old ()\n)"), columns=(KEY,))
    assert hidden_columns.correct_families(table) == WITH_KEY
