# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Tables of SQL results."""

from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.sql_answer import format_sql_result


def result(columns, rows, count=None):
    """Return a result of the module with one statement."""
    described = [{"name": name, "type": kind} for name, kind in columns.items()]
    number = len(rows) if count is None else count
    each = {"statement": 1, "tag": f"SELECT {number}", "rowcount": number, "columns": described}
    return {"rows": rows, "rowcount": number, "columns": described, "results": [each], "msg": "kw-0: rows"}


def test_table_of_rows_aligns_numbers_and_quotes_empty_texts():
    rows = [{"id": 1, "name": None}, {"id": 20, "name": ""}, {"id": 300, "name": "NULL"}, {"id": None, "name": "订单"}]
    assert format_sql_result(result({"id": "int8", "name": "text"}, rows)) == [
        "  id  name",
        "   1  NULL",
        "  20  ''",
        " 300  'NULL'",
        "NULL  订单",
        "(4 rows)",
    ]


def test_wide_rows_are_shown_with_each_value_on_its_own_line():
    assert format_sql_result(result({"a": "text"}, [{"a": "x" * 120}])) == ["a", "x" * 120, "(1 row)"]
    wide = format_sql_result(result({"a": "jsonb"}, [{"a": "x" * 121}, {"a": ["订单"]}]))
    assert wide == ["row 1", f"a  {'x' * 121}", "row 2", 'a  ["订单"]', "(2 rows)"]
    row = {"table_name": "t", "made": "CREATE TABLE t (\n\ta INT8\n)"}
    lines = format_sql_result(result({"table_name": "text", "made": "text"}, [row]))
    assert lines == [
        "table_name  t",
        "made        CREATE TABLE t (",
        "            \ta INT8",
        "            )",
        "(1 row)",
    ]


def test_long_sql_result_is_cut_off_with_its_number_of_rows():
    rows = [{"a": number} for number in range(1000)]
    lines = format_sql_result(result({"a": "int8"}, rows, 5000))
    assert len(lines) == 102 and lines[-1].startswith("(100 of 5,000 rows")
    wide = format_sql_result(result({"a": "text"}, [{"a": "x" * 200}] * 1000))
    assert len(wide) == 41 and wide[-1].startswith("(20 of 1,000 rows")


def test_sql_output_shows_what_each_statement_did():
    several = result({"a": "int8"}, [{"a": 7}])
    several["results"].insert(0, {"statement": 1, "tag": "CREATE TABLE", "rowcount": 0, "columns": []})
    assert format_sql_result(several) == ["CREATE TABLE", "", "a", "7", "(1 row)"]
    several["results"][:0] = [{"statement": 1, "tag": "INSERT 0 1", "rowcount": 1, "columns": []}] * 2
    assert format_sql_result(several)[:3] == ["INSERT 0 1, 2 times", "", "CREATE TABLE"]
    assert format_sql_result({"results": [], "msg": "kw-0: nothing was run"}) == ["kw-0: nothing was run"]
    assert format_sql_result(result({"a": "int8"}, [])) == ["a", "(0 rows)"]
