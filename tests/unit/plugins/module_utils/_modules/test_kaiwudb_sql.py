# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Module kaiwudb_sql: its options and its result."""

import sys
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_sql
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.run import StatementRequest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process

from tests.support.failures import fails_with
from tests.support.sql.pods import pod

DEFAULTS = {name: option.get("default") for name, option in kaiwudb_sql.ARGUMENTS.items()} | {"query": "SELECT 1"}
SELECT = Statement(1, "SELECT 1")


@pytest.mark.parametrize(("options", "expected"), [
    ({"statement_timeout": 0, "connect_timeout": 1, "max_rows": 0}, StatementRequest([SELECT])),
    ({"positional_args": [5]}, StatementRequest([SELECT], [5])),
    ({"named_args": {"a": 5}, "single_transaction": True}, StatementRequest([SELECT], {"a": 5}, None, True)),
    ({"unless": "SELECT 2;"}, StatementRequest([SELECT], unless=Statement(0, "SELECT 2"))),
    ({"query": ["SELECT 1;", "BEGIN"], "transport": "exec"}, StatementRequest([SELECT, Statement(2, "BEGIN")])),
])  # fmt: skip
def test_options_of_the_sql_module_are_converted_to_a_statement_request(options, expected):
    assert kaiwudb_sql.build_statement_request(DEFAULTS | options, check_mode=False) == expected


@pytest.mark.parametrize(("options", "named"), [
    ({"query": None}, "kaiwudb_sql_file"), ({"query": "-- nothing"}, "query"), ({"query": [1]}, "int"),
    ({"query": "SELECT 1; \\dt"}, "\\dt"), ({"query": "SELECT 1; SELECT 2", "named_args": {"a": 1}}, "2"),
    ({"transport": "exec", "login_password": "x"}, "password"), ({"unless": "SELECT 1; SELECT 2"}, "unless"),
    ({"statement_timeout": -1}, "statement_timeout"), ({"connect_timeout": 0}, "connect_timeout"),
    ({"query": "COMMIT", "single_transaction": True}, "COMMIT"), ({"max_rows": -1}, "max_rows"),
    ({"query": "BEGIN; UPSERT INTO t VALUES (1); SELECT 1"}, "statement 1 is never committed"),
    ({"query": ["BEGIN", "COMMIT", "START TRANSACTION", "DROP TABLE t", "ROLLBACK TO s"]}, "statement 3 is never"),
    ({"query": "CREATE TABLE t (a STRING);\nCOPY t FROM stdin;\nit's\n\\."}, "line 2: COPY is not supported"),
    ({"query": "BEGIN; DROP TABLE t; ROLLBACK", "transport": "exec"}, "needs wire"),
    ({"query": "SELECT 1; -- tables\n\\dt"}, "line 2: \\dt"),
    ({"unless": "SELECT 'open"}, "unless: line 1"), ({"query": None, "src": "/dev/zero"}, "the limit is 134 MB"),
])  # fmt: skip
def test_invalid_option_of_the_sql_module_is_refused(options, named, monkeypatch):
    monkeypatch.setenv("KAIWUDB_OPTION_VARIABLES", '{"src": "kaiwudb_sql_file"}')
    with fails_with("input", named):
        kaiwudb_sql.build_statement_request(DEFAULTS | options, check_mode=False)


@pytest.mark.parametrize(
    ("tls", "mode"), [(None, "require"), ({"ca_cert": "ca"}, "verify-ca"), ({"mode": "verify-full"}, "verify-full")]
)
def test_sql_module_passes_on_the_password_and_verifies_the_server_if_a_ca_is_given(tls, mode):
    login = kaiwudb_sql.build_login(DEFAULTS | {"login_password": "pw", "tls": tls})
    assert (login.password, login.tls_mode) == ("pw", mode)


@pytest.fixture
def commands(monkeypatch):
    """Give the module a cluster with two pods and no psycopg, and return the commands that it runs in them."""
    seen = []

    def run_in_pod(_namespace, name, container, argv, **_how):
        seen.append((f"{name}/{container}", argv))
        if "SHOW SYNTAX" in argv[-1]:
            return ExecResult(0, "field,message\nsql,CANCEL JOBS VALUES (1)\n", "")
        if "FORM" in argv[-1]:
            return ExecResult(1, "", "ERROR: no\nSQLSTATE: 42601\nDETAIL: source SQL:\nSELECT\na\nFORM t\n     ^\n")
        if argv[-1].endswith("SELECT"):
            return ExecResult(1, "", "ERROR: syntax error\nSQLSTATE: 42601\n")
        return ExecResult(0, "a\n1\n2\n" if "SELECT" in argv[-1] else "INSERT 3\n", "")

    pods = [pod("kw-0"), pod("kw-1")]
    client = SimpleNamespace(server="https://fake", list=lambda *_where, **_how: (pods, "1"), exec=run_in_pod)
    client.get = lambda *_what: None
    monkeypatch.setattr(kaiwudb_sql, "Client", lambda _connection: client)
    monkeypatch.setattr(kaiwudb_sql, "read_connection_options", lambda _module: None)
    monkeypatch.setitem(sys.modules, "psycopg", None)
    return seen


def run_module(query, **options):
    given = {"name": "kw", "namespace": "db", "transport": "exec", **options} | ({"query": query} if query else {})
    result = in_process.run_in_process(kaiwudb_sql.MODULE, given, print)
    return {key: value for key, value in result.items() if key != "invocation"}


def test_result_has_the_last_rows_and_the_outcome_of_each_statement(commands):
    columns = [{"name": "a", "type": "text"}]
    assert run_module("SELECT a; INSERT", pod="1", database="shop", user="ann", max_rows=2) == {
        "changed": True, "msg": "kw-1: 2 rows, INSERT 3", "pod": "kw-1", "server": "https://fake", "rowcount": 2,
        "rows": [{"a": "1"}, {"a": "2"}], "columns": columns, "truncated": False, "skipped_by_unless": False,
        "results": [
            {"statement": 1, "tag": None, "rowcount": 2, "columns": columns},
            {"statement": 2, "tag": "INSERT 3", "rowcount": 3, "columns": []},
        ],
    }  # fmt: skip
    container, argv = commands[0]
    assert container == "kw-1/kaiwudb" and {"300", "--database=shop", "--user=ann"} < set(argv)


@pytest.mark.usefixtures("commands")
def test_rows_beyond_max_rows_go_only_to_the_result_file(tmp_path):
    file = tmp_path / "rows"
    result = run_module("SELECT a; SELECT a", max_rows=1, result_file=str(file))
    assert (result["truncated"], result["rows"], result["results"][0]["rows"]) == (True, [{"a": "1"}], [{"a": "1"}])
    assert (result["changed"], file.read_text()) == (False, '{"a": "1"}\n{"a": "2"}\n')


@pytest.mark.usefixtures("commands")
@pytest.mark.parametrize(("max_rows", "warning_count"), [(1, 1), (2, 0)])
def test_sql_module_warns_if_its_result_omits_rows_beyond_max_rows(monkeypatch, max_rows, warning_count):
    monkeypatch.setattr("ansible.module_utils.basic.AnsibleModule.warn", warn := Mock())
    run_module("SELECT a", max_rows=max_rows)
    assert warn.call_count == warning_count


@pytest.mark.usefixtures("commands")
def test_sql_module_names_the_requested_pod_in_the_error_if_it_does_not_run():
    result = run_module("INSERT", pod="7")
    assert result["reason"] == "no_pod" and "pod 7 of cluster kw" in result["msg"]


def test_sql_module_refuses_a_password_if_any_pod_is_insecure():
    pods = [pod("kw-0", command=["kwbase", "start", "--certs-dir=/certs"]), pod("kw-1")]
    with fails_with("security"):
        kaiwudb_sql.list_running_pods_or_fail(Mock(list=Mock(return_value=(pods, "1"))), Mock(), password="pw")


def test_no_statement_runs_if_the_result_file_cannot_be_written(commands, tmp_path):
    result = run_module("INSERT", result_file=str(tmp_path / "missing" / "rows"))
    assert (result["reason"], result["option"], commands) == ("invalid_option", "result_file", [])
    assert "/missing" in result["msg"]


@pytest.mark.parametrize(("query", "options", "expected"), [
    ("INSERT", {}, {"msg": "kw-0: INSERT 3", "rowcount": 3, "rows": [], "columns": []}),
    ("INSERT;" * 5, {}, {"msg": "kw-0: " + ", ".join(["INSERT 3"] * 5)}),
    ("INSERT;" * 6, {}, {"msg": "kw-0: " + "INSERT 3, " * 5 + "and 1 more"}),
    ("INSERT", {"unless": "SELECT a"}, {"changed": False, "skipped_by_unless": True, "rowcount": 0}),
    ("CANCEL JOB 1", {"_ansible_check_mode": True}, {"msg": "kw-0: would change something, 1 statement only parsed, from number 1 on", "unjudged": [1]}),
    ("SELECT", {}, {"reason": "syntax", "sqlstate": "42601", "statement": 1, "pod": "kw-0"}),
    ("EXPLAIN SELECT a", {}, {"changed": False}),
    ("WITH b AS (DELETE FROM t RETURNING a) SELECT a", {}, {"changed": True}),
    ("INSERT", {"transport": "wire", "pod": "7"}, {"reason": "library_missing"}),
])  # fmt: skip
@pytest.mark.usefixtures("commands")
def test_result_of_the_sql_module_says_what_ran_or_why_not(query, options, expected):
    result = run_module(query, **options)
    assert {key: result[key] for key in expected} == expected


@pytest.mark.usefixtures("commands")
@pytest.mark.parametrize(("query", "has_hint"), [("SELECT", True), ("SELECT SELECT", False)])
def test_sql_module_suggests_quotes_after_a_syntax_error_in_a_query_of_one_word(query, has_hint):
    assert ("quotes" in run_module(query)["msg"]) is has_hint


def test_sql_module_masks_arguments_of_more_than_five_characters_in_errors(monkeypatch):
    error = SqlError("sql", "duplicate key (s3cret, short)")
    monkeypatch.setattr(kaiwudb_sql, "read_connection_options", Mock(side_effect=error))
    result = run_module("INSERT", transport="wire", positional_args=["s3cret", "short"])
    assert "(********, short)" in result["msg"]


@pytest.mark.usefixtures("commands")
@pytest.mark.parametrize(
    ("text", "line"),
    [("SELECT", 1), ("INSERT; -- one\n\nSELECT", 3), ("-- a\n/* b\n*/\nSELECT\na\nFORM t\nLIMIT 1", 6)],
)
def test_error_names_the_line_of_the_file(tmp_path, text, line):
    file = tmp_path / "a.sql"
    file.write_text(text)
    result = run_module(None, src=str(file))
    assert result["line"] == line
    assert f"line {line} of {file}" in result["msg"]


@pytest.mark.parametrize("prefix", ["", "login_"])
def test_user_and_password_have_two_names(commands, prefix):
    run_module("INSERT", **{f"{prefix}user": "ann"})
    assert "--user=ann" in commands[0][1]
    assert "login_password: needs transport" in run_module("INSERT", **{f"{prefix}password": "s3cret"})["msg"]


def test_row_limit_of_the_cluster_is_lifted_only_for_an_export(commands, tmp_path):
    run_module("SELECT a")
    run_module("SELECT a", result_file=str(tmp_path / "rows"))
    assert [argv[-1] for _pod, argv in commands] == ["--execute=SELECT a", "--execute=SELECT a LIMIT ALL"]
