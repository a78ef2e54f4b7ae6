# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A file is split piece by piece."""

import random
import tracemalloc

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import text_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.script import read_statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import iterate_statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.tokens import SplitError

PARTS = (
    *(
        "; INSERT ",
        "; INSERT ",
        "表",
        "-",
        "/",
        ";",
        ";",
        "\n",
        " ",
        "'",
        "'a;'",
        r" e'\';'",
        '";"',
        "$t$;$t$",
        "-- ;\n",
    ),
    *("/* ; */", "; CREATE PROCEDURE p() BEGIN a; END", ";\nDELIMITER ;//\n", ";//", ";\nDELIMITER ;\n"),
)


def split(source):
    try:
        return [(item.line, item.text.replace("INSERT", "SELECT")) for item in iterate_statements(source)]
    except SplitError as error:
        return str(error)


def test_neither_pieces_nor_the_shortcut_for_inserts_change_the_statements():
    chance = random.Random(1)
    for _script in range(1000):
        text = "".join(chance.choices(PARTS, k=12))
        assert split(iter(text)) == split(text) == split(text.replace("INSERT", "SELECT")), text


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_statements_of_a_file_need_less_memory_than_its_bytes_again(tmp_path, monkeypatch, encoding):
    monkeypatch.setattr(text_files, "_PIECE_BYTES", 1001)
    text = "INSERT INTO t VALUES (1, '表\U0001f600')"
    file = tmp_path / "a.sql"
    file.write_text(f"{text};\n" * 3000, encoding=encoding)
    tracemalloc.start()
    try:
        statements = read_statements(None, str(file))
        tracemalloc.reset_peak()  # reading reserves the size limit without using it
        assert sum(statement.text == text for statement in statements) == len(statements) == 3000
        assert tracemalloc.get_traced_memory()[1] < 2 * file.stat().st_size
    finally:
        tracemalloc.stop()
