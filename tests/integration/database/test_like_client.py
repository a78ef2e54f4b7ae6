# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""kaiwudb_sql does on the real database what `kwbase sql` does. The exceptions are in a table of docs/en/limits.md.

KAIWUDB_SCRIPTS=100 KAIWUDB_SEED=500 make thorough PART=sql-client
"""

import os
import random

import pytest

from tests.integration.database.sql_recordings import IS_REAL
from tests.support.local_cluster import Cluster
from tests.support.sql.client_comparison import LocalPod, list_differences

pytestmark = [
    pytest.mark.subjects("sql"),
    pytest.mark.part("sql-client"),
    pytest.mark.thorough,
    pytest.mark.needs(*([] if IS_REAL else ["real"])),  # KAIWUDB_KWBASE will do too
]
both_transports = pytest.mark.parametrize("transport", ["wire", "exec"])

FIRST_SEED = int(os.environ.get("KAIWUDB_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("KAIWUDB_SCRIPTS", "20")))
TABLE = "(id INT PRIMARY KEY, s STRING, at TIMESTAMPTZ)"
SERIES = [
    "CREATE TS DATABASE plant",
    "CREATE TABLE plant.m (at TIMESTAMPTZ NOT NULL, v INT8) TAGS (d INT NOT NULL) PRIMARY TAGS (d)",
]
SCHEMA = ['CREATE DATABASE "My 店"', f'CREATE TABLE "My 店".t {TABLE}', f"CREATE TABLE t {TABLE}", *SERIES]
TEXTS = ("''", "NULL", "'it''s;'", "'a,\"b\"'", "'表 100%'", "'a;\n\n-- b'", r"e'\';\t\\'", "$x$ ';' $x$", "'OK 1'")
VALUES = (
    *("1.50::DECIMAL", "9007199254740993", "1e21::FLOAT", "'NaN'::FLOAT", "true", r"b'\xff\x00'", "ARRAY[1, 2]"),
    *("""'{"a": [1, "表"]}'::JSONB""", "'1 day 2s'::INTERVAL", "'2026-01-02'::DATE", "'2026-01-02 03:04'::TIMESTAMP"),
)
SETTINGS = (
    *('USE "My 店"', "SET database = 'My 店'", "use defaultdb", "RESET database", "DISCARD ALL", "RESET timezone"),
    *(
        "SET TIME ZONE 'Asia/Shanghai'",
        "SET default_int_size = 8",
        "SELECT set_config('timezone', 'Asia/Tokyo', false)",
    ),
    "CREATE DATABASE gone;\nUSE gone;\nDROP DATABASE gone",
)
WRITES = (
    "INSERT INTO t VALUES ({n}, {text}, '2026-01-02 03:04:05.678')",
    "UPSERT INTO t VALUES ({n}, {text}, '2026-01-02'), (-{n}, 'x', NULL) RETURNING id, s, id",
    "WITH w AS (INSERT INTO t VALUES ({n}, {text}) RETURNING s) SELECT * FROM w",
    "UPDATE t SET s = {text} WHERE id % 2 = 0",
    "DELETE FROM t WHERE id < 0",
    "INSERT INTO plant.m VALUES ('2026-01-02 03:04:0{n}', {n}, 1)",
    "CREATE TABLE u{n} (a INT, s STRING DEFAULT {text})",
    "DELIMITER \\\\\nCREATE PROCEDURE p{n}() BEGIN\nINSERT INTO t VALUES ({n});\nEND\\\\\nDELIMITER ;\nCALL p{n}()",
)
QUERIES = (
    *("SELECT * FROM t ORDER BY id", "SELECT max(id), max(s) FROM t", "SELECT * FROM plant.m ORDER BY at"),
    *("SELECT {value}, {text}, {value}", "VALUES ({text})", 'SELECT id AS "OK" FROM t WHERE false', "SHOW TABLES"),
)
FAILURES = ("SELECT 1 / 0", "SELECT 1 FORM t", "USE nowhere", "INSERT INTO t VALUES (0), (0)")


def generate_script(seed):
    chance = random.Random(seed)
    forms = [chance.choice(kind) for kind in (SETTINGS, WRITES, QUERIES) * 3]
    if chance.random() < 0.25:
        forms.insert(chance.randrange(3, len(forms)), chance.choice(FAILURES))
    body = [form.format(n=n, text=chance.choice(TEXTS), value=chance.choice(VALUES)) for n, form in enumerate(forms)]
    endings = (";\n", ";\r\n\r\n", " -- it's;\n;\n", " /* ; /* ' */ */;\n", ";\n-- next;\n")
    return "".join(statement + chance.choice(endings) for statement in SCHEMA + body)


@pytest.fixture(scope="module")
def shared_node(kwbase, tmp_path_factory):
    with Cluster(kwbase, tmp_path_factory.mktemp("node"), join=(1,)) as cluster:
        cluster.form(1)
        yield LocalPod(str(kwbase), int(cluster.nodes[1].sql.partition(":")[2]))


@pytest.fixture
def node(shared_node):
    shared_node.take_contents()
    return shared_node


@pytest.mark.parametrize("seed", SEEDS)
def test_generated_script_has_the_results_and_effects_that_it_has_with_the_client(node, tmp_path, seed):
    path = tmp_path / "script.sql"
    path.write_bytes(generate_script(seed).encode())
    answers = node.run_client(path)
    assert len(answers) > len(SCHEMA) + 3, answers
    contents = node.take_contents()
    for transport in ("wire", "exec"):
        assert list_differences(answers, node.run_module(src=str(path), transport=transport)) == [], transport
        assert node.take_contents() == contents, transport


@both_transports
def test_export_has_all_rows_despite_the_row_limit(node, tmp_path, transport):
    query = "SELECT generate_series(1, 5) -- five"
    node.run_module(query="SET CLUSTER SETTING sql.auto_limit.quantity = 2")
    shown = node.run_module(query=query, transport=transport)
    node.run_module(query=query, transport=transport, result_file=str(tmp_path / "rows"))
    node.run_module(query="RESET CLUSTER SETTING sql.auto_limit.quantity")
    assert (shown["rowcount"], (tmp_path / "rows").read_text().count("\n")) == (2, 5)


@both_transports
def test_notice_of_the_database_becomes_a_warning(node, transport):
    result = node.run_module(query=f"CREATE TABLE t {TABLE}; CREATE INDEX CONCURRENTLY ON t (s)", transport=transport)
    [warning] = result["warnings"]
    assert warning.startswith("statement 2: CONCURRENTLY is not required")


@both_transports
@pytest.mark.parametrize("check", [False, True])
def test_syntax_error_has_its_own_line(node, transport, check):
    query = "-- a\r\n\r\n/* b */\r\nDELETE\r\nFROM t\r\nWHERE a b\r\nLIMIT 1"
    assert node.run_module(query=query, transport=transport, _ansible_check_mode=check)["line"] == 6


@both_transports
def test_texts_arrive_despite_invalid_bytes_or_another_encoding(node, transport):
    query = [r"SELECT b'a\xff'::STRING AS a", "SET client_encoding = 'GBK'", "SELECT '表' AS 表"]
    results = node.run_module(query=query, transport=transport)["results"]
    assert (results[0]["rows"], results[2]["rows"]) == ([{"a": r"a\xff"}], [{"表": "表"}])


def test_floats_have_all_their_digits_and_no_more(node):
    result = node.run_module(query="SELECT 22.200000762939453::FLOAT8 AS a, 0.1::FLOAT8::STRING AS b")
    assert result["rows"] == [{"a": 22.200000762939453, "b": "0.1"}]


def test_milliseconds_as_an_argument_are_the_same_time_as_in_the_statement(node):
    time = 1767312000123
    node.run_module(query=[*SERIES, f"INSERT INTO plant.m VALUES ({time}, {time}, 1)"])
    node.run_module(query="INSERT INTO plant.m VALUES (%s, %s, 2)", positional_args=[time, time])
    insert = "INSERT INTO plant.m (v, at, d) VALUES (%(v)s, %(at)s, 3)"
    node.run_module(query=insert, named_args={"at": str(time), "v": time}, single_transaction=True)
    rows = node.run_module(query="SELECT at, v FROM plant.m")["rows"]
    assert rows == [{"at": "2026-01-02T00:00:00.123+00:00", "v": time}] * 3
    assert node.run_module(query="INSERT INTO gone VALUES (%s)", positional_args=[time])["reason"] == "not_found"


def test_query_of_the_manual_gives_local_times_without_a_zone(node, tmp_path):
    node.run_module(query=[*SERIES, "INSERT INTO plant.m VALUES (1767312000123, 1, 1)"])
    query = "SELECT experimental_strftime(at AT TIME ZONE 'Asia/Shanghai', '%Y-%m-%d %H:%M:%S') AS at FROM plant.m"
    result = node.run_module(query=query, result_file=str(tmp_path / "rows"), result_format="csv")
    assert not result.get("failed"), result
    assert (tmp_path / "rows").read_text().splitlines()[1:] == ['"2026-01-02 08:00:00"']


@pytest.mark.parametrize("unless", ["SELECT 1 WHERE 'ab' LIKE %(a)s || '%%'", "SELECT '%(a)s', 5 % 2"])
def test_unless_gets_named_arguments_only_if_it_uses_them(node, unless):
    assert node.run_module(query="SELECT %(a)s::STRING", named_args={"a": "a"}, unless=unless)["skipped_by_unless"]


@pytest.mark.parametrize("pattern", ["a%", "%b", "%表"])
@pytest.mark.parametrize("arguments", [{"positional_args": []}, {"named_args": {"a": 1}}])
def test_bare_percent_sign_beside_arguments_gets_advice(node, pattern, arguments):
    assert "as %%" in node.run_module(query=f"SELECT 'a' LIKE '{pattern}'", **arguments)["msg"]
