# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Rows as the default backup image reads them, which has no compiled psycopg."""

import os
import subprocess
import sys
from itertools import islice

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import libpq_rows
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from tests.support.backup import default_image

pytestmark = pytest.mark.subjects("buckets", "backups")
ODD = {"NULL": None, "''": "", "'泵,'": "泵,", r"e'a\x00b'": "a\0b", r"e'\x00'": "\0", r"e'a\nb'": "a\nb"}


def test_every_value_arrives_and_no_result_is_cut_short_in_silence(request, tmp_path):
    if psycopg.pq.__impl__ != "python":  # psycopg chooses that once in a process
        env = os.environ | default_image.build_environment(tmp_path / "libpq") | {"PYTEST_ADDOPTS": ""}
        subprocess.run([sys.executable, "-m", "pytest", __file__, f"--basetemp={tmp_path}/run"], env=env, check=True)
        return
    assert psycopg.capabilities.has_stream_chunked()
    assert libpq_rows.load_libpq(psycopg.pq.version())
    alone = request.getfixturevalue("alone")
    alone.create_database("shop", "t", rows=2500)
    expected = [(str(number), f"row {number}") for number in range(1, 2501)]
    query = "SELECT id, text FROM shop.t ORDER BY id"
    with alone.open_retrying_session() as session:
        for number, (constant, text) in enumerate(ODD.items(), 1001):
            session.run_sql(f"UPDATE shop.t SET text = {constant} WHERE id = {number}")
            expected[number - 1] = (str(number), text)
            assert session.stream_query_result(query, list) == expected
        assert session.stream_query_result("SELECT NULL::INT8", list) == [(None,)]
        assert session.stream_query_result(query, lambda rows: list(islice(rows, 3))) == expected[:3]
        assert session.stream_query_result("SELECT id FROM shop.t WHERE id = 0", list) == []
    with alone.session(0) as session:
        with pytest.raises(SqlError, match="zero"):
            list(session.stream_text_rows(Statement(0, "SELECT text, 1 / (2400 - id) FROM shop.t")))
        rows = session.stream_text_rows(Statement(0, "SELECT repeat('x', 40000) FROM shop.t"))
        next(rows)
        alone.cluster.kill(1)
        with pytest.raises(SqlError) as failure:
            list(rows)
        assert failure.value.reason == "connection"
