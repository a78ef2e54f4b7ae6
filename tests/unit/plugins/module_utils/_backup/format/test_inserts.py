# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The constants and sizes of INSERT statements. tests/integration/backup/values tries them on the real database."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import inserts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import TABLE, build_table


@pytest.mark.parametrize(
    ("text", "row_count", "sizes"),
    [(None, 1200, [500, 500, 200]), ("x" * (2**19 - 9), 5, [2, 2, 1]), ("x" * (2**19 - 10), 6, [3, 3])],
    ids=["short", "half a MiB", "less"],
)
def test_query_that_inserts_csv_rows_ends_after_500_rows_or_one_mebibyte(text, row_count, sizes):
    statements = list(inserts.build_insert_statements(build_table(), "orders", [["0", text]] * row_count))
    assert [len(insert.rows) for insert in statements] == sizes
    beginning = """INSERT INTO orders ("id", "text") SELECT c0::INT8, c1::STRING FROM (VALUES ('0', """
    assert statements[0].sql.startswith(beginning)


@pytest.mark.parametrize(
    ("is_series", "kind", "saved", "constant"),
    [
        (True, "VARBYTES(2)", r"\x00ff", r"b'\x00\xff'"),
        (True, "VARBYTES(1)", r"\x", "''"),
        (True, "VARCHAR(4)", "'\udcce", r"b'\x27\xce'"),
        (True, "FLOAT8", "-Inf", "b'-Inf'"),
        (False, "STRING", "\udcce", r"b'\xce':::STRING"),
        (False, "STRING[]", '{\u2028a,NULL,"b,\\"\u2028"}', '\'{"\u2028a",NULL,"b,\\"\u2028"}\''),
    ],
    ids=["bytes", "empty bytes", "GBK in a series", "minus infinity", "GBK", "spaces in an array"],
)
def test_value_is_written_in_the_form_that_the_database_keeps(is_series, kind, saved, constant):
    table = replace(TABLE, series=is_series, columns=(Column("v", kind),))
    [insert] = inserts.build_insert_statements(table, "t", [[saved], [None]])
    assert insert.rows == [constant, "NULL"]


def test_update_of_tags_writes_bytes_and_nan():
    columns = (Column("id", "INT4"), Column("mac", "VARBYTES(1)"), Column("kw", "FLOAT8"))
    update = inserts.build_tag_update(replace(TABLE, series=True, columns=columns), "t", ["1", r"\xff", "NaN"])
    assert update == r"""UPDATE t SET "mac" = b'\xff', "kw" = 'NaN':::FLOAT8 WHERE "id" = 1"""
