# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Rows that are kept in memory, and written to files."""

import io

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.result_rows import RowCollector, format_csv_line


@pytest.mark.parametrize("text", ["=cmd", "+86", "-1+2", "@SUM(A1)", " =1", "\t1", "\uff1d1"])
def test_text_that_looks_like_a_formula_stays_text(text):
    assert format_csv_line([text]) == f'"\'{text}"\r\n'


def test_other_values_keep_their_meaning():
    line = format_csv_line([None, "", -1.5, "-1.50", True, 'a,"b"\n=c', [1, "北"]])
    assert line == ',"",-1.5,"-1.50",true,"a,""b""\n=c","[1, ""北""]"\r\n'


def test_file_has_all_rows_of_the_last_result_and_memory_only_the_first():
    file = io.BytesIO()
    collector = RowCollector(max_rows=1, file=file, is_csv=True)
    collector.collect(["earlier"], [["a long text"]] * 5)
    assert collector.collect(["=a"], iter([[1], [2]])) == ([{"=a": 1}], 2)
    assert file.getvalue().decode("utf-8-sig") == '"\'=a"\r\n1\r\n2\r\n'
