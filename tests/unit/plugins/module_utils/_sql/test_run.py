# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Execution of statements over a scripted session: check mode, unless, transactions, retries and the choice of pods."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError, classify_sql_error
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.run import StatementRequest, run_statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement, split_statements

from tests.support.answers import take_next_answer
from tests.support.failures import fails_with

INSERT = "INSERT INTO t VALUES (1)"
READ_ONLY = SqlError("read_only", "cannot execute INSERT in a read-only transaction", sqlstate="25006")


class Server:
    """A stand-in for sessions that records statements. `answers` has one or more answers for each keyword; the last one repeats."""

    def __init__(self, **answers):
        self.answers = {"INSERT": "INSERT 0 1"} | answers
        self.log = []

    def __call__(self, where):
        self.take_next_answer(where.pod.replace("-", "_"))
        self.log.append(where.pod)
        return self

    def __enter__(self):
        return self

    def __exit__(self, *_exc):
        self.log.append("closed")

    def run(self, statement, _arguments, _collector=None, mode=""):
        if "TIME SERIES TABLE" in statement.text:
            return Outcome(0, "SELECT 1", 1, rows=[{"table_name": "meters"}])
        self.log.append(mode + statement.text)
        answer = self.take_next_answer(statement.keyword)
        if isinstance(answer, list):
            return Outcome(statement.number, f"SELECT {len(answer)}", len(answer), [("a", "int8")], answer)
        return Outcome(statement.number, answer or statement.keyword, 1)

    def run_read_only(self, statement, arguments, collector=None):
        return self.run(statement, arguments, collector, "read-only ")

    def read_syntax(self, statement, _arguments):
        self.log.append(f"parse {statement.text}")
        return self.take_next_answer("syntax") or {"sql": statement.text}

    def begin(self):
        self.log.append("BEGIN")

    def commit(self):
        self.log.append("COMMIT")
        self.take_next_answer("COMMIT")

    def rollback(self):
        self.log.append("ROLLBACK")

    def take_next_answer(self, key):
        answer = self.answers.get(key)
        return take_next_answer(answer if isinstance(answer, list) else [answer])


def run_script(server, text=INSERT, pod_count=2, **options):
    targets = [DatabasePod(f"kw-{n}", 26257, True, True, "kaiwudb", None, None, "") for n in range(pod_count)]
    return run_statements(server, targets, StatementRequest(split_statements(text), **options))


def test_statements_that_read_or_match_no_row_report_no_change():
    for single_transaction in (False, True):
        server = Server(SELECT=[[{"a": 1}]], UPDATE="UPDATE 0")
        report = run_script(server, "SELECT 1; UPDATE t SET a = 1", single_transaction=single_transaction)
        assert not report.changed and report.last_result_with_rows == report.outcomes[0]


@pytest.mark.parametrize(
    "failure", [SqlError("connection", "refused"), SqlError("draining", "no"), KubeError(404, "NotFound", "gone")]
)
def test_script_runs_at_the_next_pod_if_no_statement_ran(failure):
    server = Server(kw_0=failure)
    assert run_script(server).pod == "kw-1"
    assert server.log[0] == "kw-1"


@pytest.mark.parametrize(
    "failure", [SqlError("login", "no"), KubeError(401, "Unauthorized", "no"), KubeError(403, "Forbidden", "no")]
)
def test_script_is_not_run_at_another_pod_after_a_login_or_permission_error(failure):
    server = Server(kw_0=failure)
    with pytest.raises(type(failure)):
        run_script(server, "SELECT 1")
    assert server.log == []


@pytest.mark.parametrize(
    ("failure", "reason"),
    [
        (SqlError("connection", "lost", may_have_run=True), "connection"),
        (SqlError(classify_sql_error("40003"), "result is ambiguous", sqlstate="40003"), "outcome_unknown"),
    ],
)
def test_statement_that_may_have_run_is_not_repeated(failure, reason):
    server = Server(INSERT=failure)
    with fails_with(reason, may_have_run=True, pod="kw-0"):
        run_script(server)
    assert server.log == ["kw-0", INSERT, "closed"]


def test_no_other_pod_is_tried_after_a_statement_succeeded():
    server = Server(INSERT=["INSERT 0 1", SqlError("draining", "server is shutting down")])
    with pytest.raises(SqlError):
        run_script(server, "INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
    assert server.log == ["kw-0", INSERT, "INSERT INTO t VALUES (2)", "closed"]


def test_script_is_tried_on_at_most_three_pods():
    gone = {f"kw_{i}": SqlError("connection", "refused", pod=f"kw-{i}") for i in range(5)}
    with fails_with("connection", pod="kw-2"):
        run_script(Server(**gone), "SELECT 1", pod_count=5)


def test_execution_of_a_script_without_a_running_pod_fails():
    with fails_with("no_pod"):
        run_script(Server(), pod_count=0)


def test_statement_is_repeated_after_a_serialization_failure():
    busy = SqlError("serialization", "restart transaction", sqlstate="40001")
    server = Server(UPDATE=[busy, busy, "UPDATE 1"])
    assert run_script(server, "UPDATE t SET a = 1").changed
    assert server.log.count("UPDATE t SET a = 1") == 3
    with pytest.raises(SqlError):
        run_script(Server(UPDATE=[busy]), "UPDATE t SET a = 1")


def test_statements_are_skipped_if_unless_returns_a_row():
    server = Server(SELECT=[[{"a": 1}]])
    report = run_script(server, unless=Statement(0, "SELECT 1"))
    assert report.skipped and not report.changed and server.log == ["kw-0", "read-only SELECT 1", "closed"]
    report = run_script(Server(SELECT=[[]]), unless=Statement(0, "SELECT 1"))
    assert not report.skipped and report.changed


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("text", ["DELETE FROM t", "SELECT * FROM [DELETE FROM t RETURNING a]", "CALL p()"])
def test_unless_query_that_may_write_is_not_sent(text, check):
    server = Server()
    with fails_with("unless"):
        run_script(server, unless=Statement(0, text), check=check)
    assert server.log == ["kw-0", "closed"]


def test_unless_query_that_the_database_calls_a_write_is_refused():
    with fails_with("unless"):
        run_script(Server(SELECT=READ_ONLY), unless=Statement(0, "SELECT * FROM view_with_nextval"))


def test_single_transaction_rolls_back_after_an_error():
    server = Server(INSERT=["INSERT 0 1", SqlError("constraint", "duplicate")])
    with pytest.raises(SqlError):
        run_script(server, "INSERT INTO t VALUES (1); INSERT INTO t VALUES (1)", single_transaction=True)
    assert server.log[-2:] == ["ROLLBACK", "closed"] and "COMMIT" not in server.log


def test_single_transaction_is_repeated_whole_after_a_serialization_failure():
    server = Server(COMMIT=[SqlError("serialization", "again"), None])
    report = run_script(server, f"DELETE FROM t; {INSERT}", single_transaction=True)
    assert report.changed and [outcome.number for outcome in report.outcomes] == [1, 2]
    assert server.log == ["kw-0", *["BEGIN", "DELETE FROM t", INSERT, "COMMIT"] * 2, "closed"]


def test_single_transaction_runs_at_the_next_pod_if_the_connection_is_lost_before_commit():
    server = Server(INSERT=[SqlError("connection", "lost", may_have_run=True), "INSERT 0 1"])
    assert run_script(server, "DELETE FROM t; INSERT INTO t VALUES (1)", single_transaction=True).pod == "kw-1"


@pytest.mark.parametrize("reason", ["serialization", "connection"])
@pytest.mark.parametrize("write", ["INSERT INTO plant.Meters (ts) VALUES (now())", "DELETE FROM meters"])
def test_single_transaction_is_repeated_only_until_it_has_written_to_a_time_series(reason, write):
    server = Server(UPDATE=[SqlError(reason, "again", statement=1), "UPDATE 1"])
    assert run_script(server, f"UPDATE t SET a = 1; {write}", single_transaction=True).changed
    server = Server(UPDATE=[SqlError(reason, "again", statement=2), "UPDATE 1"])
    with fails_with(reason, is_partly_applied=True):
        run_script(server, f"{write}; UPDATE t SET a = 1", single_transaction=True)
    assert server.log.count(write) == 1


def test_single_transaction_may_have_run_if_its_commit_was_lost():
    server = Server(COMMIT=SqlError("connection", "lost", may_have_run=True))
    with fails_with("connection", may_have_run=True):
        run_script(server, single_transaction=True)
    assert "kw-1" not in server.log


@pytest.mark.parametrize("text", [INSERT, "CANCEL JOB 1", f"EXPLAIN {INSERT}", f"PREPARE p AS {INSERT}", "FUTURE"])
def test_check_mode_runs_what_reads_and_only_parses_the_rest(text):
    server = Server(SELECT=[[{"a": 1}]])
    report = run_script(server, f"USE shop; BEGIN; {text}; SELECT 1; COMMIT", check=True)
    assert server.log == ["kw-0", "read-only USE shop", f"parse {text}", "read-only SELECT 1", "closed"]
    assert (report.changed, report.unjudged) == (True, [3])
    assert report.last_result_with_rows.rows == [{"a": 1}]


def test_check_mode_counts_a_query_as_a_change_only_if_the_database_does():
    assert not run_script(Server(SELECT=[[{"a": 1}]]), "SELECT 1", check=True).changed
    assert run_script(Server(SELECT=READ_ONLY), "SELECT * FROM view_with_nextval", check=True).changed


def test_check_mode_reports_a_syntax_error_without_the_password():
    server = Server(syntax={"error": 'at or near "hunter2": syntax error', "code": "42601"})
    with pytest.raises(SqlError) as raised:
        run_script(server, "SELECT 1;\nCREATE USER a PASSWORD x hunter2", check=True)
    assert (raised.value.reason, raised.value.statement, raised.value.line) == ("syntax", 2, 2)
    assert "hunter2" not in str(raised.value)


def test_check_mode_lists_queries_that_depend_on_earlier_changes():
    server = Server(SELECT=SqlError("not_found", "relation does not exist", sqlstate="42P01"))
    assert run_script(server, "CREATE TABLE t (a int); SELECT * FROM t", check=True).unjudged == [1, 2]
    with fails_with("not_found"):
        run_script(server, "SELECT * FROM t", check=True)


@pytest.mark.parametrize("reason", ["serialization", "draining"])
def test_failed_procedure_is_not_repeated_because_it_may_have_committed(reason):
    server = Server(CALL=SqlError(reason, "again"))
    with fails_with(reason, is_partly_applied=True):
        run_script(server, "CALL p()")
    assert server.log == ["kw-0", "CALL p()", "closed"]


def test_call_of_an_unknown_procedure_has_committed_nothing():
    with fails_with("not_found", is_partly_applied=False):
        run_script(Server(CALL=SqlError("not_found", 'procedure "p" does not exist', sqlstate="42704")), "CALL p()")


@pytest.mark.parametrize(("text", "ending"), [
    ("SELECT 1; DROP TABLE t", "no such table"),
    (f"{INSERT}; DROP TABLE t", "no such table. Statement 1 stays applied"),
    (f"BEGIN; {INSERT}; COMMIT; DROP TABLE t", "no such table. Statements 1 to 3 stay applied"),
    (f"{INSERT}; BEGIN; {INSERT}; DROP TABLE t; COMMIT", "rolled back, except in time series. Statement 1 stays applied"),
])  # fmt: skip
def test_failure_says_which_statements_stay(text, ending):
    with pytest.raises(SqlError) as raised:
        run_script(Server(DROP=SqlError("not_found", "no such table")), text)
    assert str(raised.value).endswith(ending)


def test_statement_in_a_transaction_of_the_script_is_not_repeated_alone():
    server = Server(COMMIT=[SqlError("serialization", "restart transaction"), "COMMIT"])
    with fails_with("serialization", kept_statements=0):
        run_script(server, f"BEGIN; {INSERT}; COMMIT")


def test_report_of_a_long_script_keeps_the_first_outcomes_the_last_rows_and_the_end(monkeypatch):
    monkeypatch.setattr(f"{run_statements.__module__}.MAX_OUTCOMES", 6)
    monkeypatch.setattr(f"{run_statements.__module__}.FIRST_OUTCOMES", 2)
    assert len(run_script(Server(), "INSERT;" * 6).outcomes) == 6
    report = run_script(Server(SELECT=[[{"a": 1}]]), "SELECT 1;" * 8 + "INSERT;" * 4)
    assert ([outcome.number for outcome in report.outcomes], report.omitted_outcomes) == ([1, 2, 8, 12], 8)
    report = run_script(Server(), "INSERT;" * 9, check=True)
    assert (len(report.unjudged), report.unjudged_count) == (6, 9)
