# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""kaiwudb_sql and the database's command line against three nodes in the kind cluster."""

import csv
import json
import secrets
import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine, build_pod_command_runner
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import choose_profile
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

from tests.support.background import in_background
from tests.support.failures import fails_with
from tests.support.kind.kindlab import IMAGE, KUBECONFIG, until

pytestmark = [pytest.mark.subjects("sql", "kubernetes"), pytest.mark.part("modules")]

NAME, LAB = "kw", str(KUBECONFIG)
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]

both_transports = pytest.mark.parametrize("transport", ["wire", "exec"])


@pytest.fixture(scope="module")
def client(place):
    """Create a cluster of three nodes with a table, and return a client for Kubernetes."""
    place.good(NAME)
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.t (id INT PRIMARY KEY, v DECIMAL)")
    return Client({"kubeconfig": LAB}, first_retry_seconds=1)


@pytest.fixture(scope="module")
def engine(client, place):
    return Engine(choose_profile(IMAGE), build_pod_command_runner(client, place.namespace, "kaiwudb"), PODS, timeout=5)


@pytest.fixture(scope="module")
def sql(client, place, call):
    """Return a function that runs kaiwudb_sql as Ansible does and returns its result."""

    def run(*query, check=False, **options):
        asked = {"kubeconfig": LAB, "name": NAME, "namespace": place.namespace, "query": list(query) or None}
        return call("kaiwudb_sql", asked | options, check=check)

    return run


@pytest.fixture
def key():
    """Return a key that the table bank.t does not have."""
    return secrets.randbelow(10**9)


# ---- the engine's command line


def test_init_of_an_initialized_cluster_is_reported_as_already_done(engine):
    assert [engine.initialize_cluster(pod)[0] for pod in PODS[:2]] == ["already", "already"]


def test_node_status_has_the_addresses_of_all_pods(engine, place):
    rows = engine.read_node_status()
    ids = {f"{pod}.{NAME}.{place.namespace}.svc.cluster.local:26257": engine.read_node_id(pod) for pod in PODS}
    assert {row.address: row.id for row in rows} == ids
    assert all(row.is_live and row.is_available and row.is_decommissioning is False for row in rows)
    assert len(set(map(engine.read_cluster_id, PODS))) == 1


def test_database_cli_errors_are_raised_with_a_reason_code(engine):
    with fails_with("unknown_node"):
        engine.decommission([99])
    with fails_with("sql", sqlstate="42601"):
        engine.run_query("selec 1")
    assert engine.read_node_status(pods=["kw-77", f"{NAME}-1"])  # a pod that does not exist is skipped


# ---- the module


VALUES = (
    r"SELECT NULL AS a, 'NULL' AS b, 'x,y' AS c, e'line1\nline2' AS d, 'it''s; \"' AS e, 1.50::DECIMAL AS f,"
    r" '2026-01-02 03:04:05.678+08:00'::TIMESTAMPTZ AS h, true AS k, 7 AS n"
).replace(r"\"", '"')


def test_query_returns_values_with_json_types(sql):
    texts = {"b": "NULL", "c": "x,y", "d": "line1\nline2", "e": "it's; \""}
    others = {"a": None, "f": "1.50", "h": "2026-01-01T19:04:05.678+00:00", "k": True, "n": 7}
    assert sql(VALUES)["rows"] == [texts | others]


def test_query_over_exec_returns_values_as_text(sql):
    row = sql(VALUES, transport="exec")["rows"][0]
    assert row["a"] is None and row["c"] == "x,y" and row["d"] == "line1\nline2" and row["f"] == "1.50"
    assert row["k"] == "true" and row["n"] == "7"


def test_bound_arguments_are_stored_unchanged(sql):
    sql("CREATE TABLE IF NOT EXISTS bank.v (id INT PRIMARY KEY, s STRING, b BYTES, d DECIMAL, t TIMESTAMPTZ)")
    text = 'it\'s "quoted", with; a comma\nand two lines'
    values = [1, text, "\\x00ff10", "12345678901234567890.10", None]
    stored = sql("UPSERT INTO bank.v VALUES (%s, %s, %s, %s, %s)", positional_args=values)
    assert stored["changed"] and not stored.get("failed"), stored
    found = sql("SELECT * FROM bank.v WHERE id = %(id)s", named_args={"id": 1})
    assert found["rows"] == [{"id": 1, "s": text, "b": "AP8Q", "d": "12345678901234567890.10", "t": None}]


@both_transports
def test_changed_is_true_only_if_rows_or_objects_changed(sql, transport, key):
    assert sql(f"INSERT INTO bank.t VALUES ({key}, 1)", transport=transport)["changed"]
    assert not sql(f"SELECT * FROM bank.t WHERE id = {key}", transport=transport)["changed"]
    assert not sql(f"UPDATE bank.t SET v = 2 WHERE id = {-key - 1}", transport=transport)["changed"]
    assert not sql("SHOW DATABASES", transport=transport)["changed"]


@both_transports
def test_statement_is_skipped_if_the_unless_query_returns_a_row(sql, transport, key):
    asked = {"unless": f"SELECT 1 FROM bank.t WHERE id = {key}", "transport": transport}
    first = sql(f"INSERT INTO bank.t VALUES ({key}, 1)", **asked)
    second = sql(f"INSERT INTO bank.t VALUES ({key}, 1)", **asked)
    assert first["changed"] and not first["skipped_by_unless"]
    assert not second["changed"] and second["skipped_by_unless"] and second["results"] == []


@both_transports
def test_check_mode_writes_nothing(sql, transport, key):
    writes = (f"INSERT INTO bank.t VALUES ({key}, 1)", "CREATE TABLE bank.never (a INT)")
    setting = "SET CLUSTER SETTING server.shutdown.drain_wait = '0s'"
    judged = sql(*writes, setting, "SELECT 1 AS a", check=True, transport=transport)
    assert judged["changed"] and judged["unjudged"] == [1, 2, 3] and len(judged["rows"]) == 1
    assert sql(f"SELECT 1 FROM bank.t WHERE id = {key}")["rows"] == []
    assert sql("SELECT 1 FROM bank.never")["sqlstate"] == "42P01"
    assert not sql("SELECT 1", check=True, transport=transport)["changed"]
    wrong = sql("SELECT nope FROM bank.t", check=True, transport=transport)
    assert wrong["failed"] and wrong["sqlstate"] == "42703"


@both_transports
def test_sql_error_says_which_statement_of_the_script_failed(sql, transport):
    failed = sql("SELECT 1; SELECT * FROM bank.nosuch", transport=transport)
    assert failed["failed"] and (failed["sqlstate"], failed["statement"]) == ("42P01", 2)
    assert failed["reason"] == "not_found" and "nosuch" in failed["error"] and not failed["may_have_run"]
    assert sql("selec 1", transport=transport)["reason"] == "syntax"


@both_transports
def test_use_holds_for_the_next_statements_and_columns_of_one_name_all_arrive(sql, transport, key):
    script = f"USE bank; INSERT INTO t VALUES ({key}, 7); SELECT max(id), max(v) FROM t WHERE id = {key}"
    [row] = sql(script, transport=transport)["rows"]
    assert (str(row["max"]), row["max_2"]) == (str(key), "7")


def test_single_transaction_is_all_or_nothing(sql, key):
    insert = f"INSERT INTO bank.t VALUES ({key}, 1)"
    failed = sql(insert, insert, single_transaction=True)
    assert failed["failed"] and failed["statement"] == 2 and failed["reason"] == "constraint"
    assert sql(f"SELECT 1 FROM bank.t WHERE id = {key}")["rows"] == []
    assert sql(insert, single_transaction=True)["changed"]
    assert sql(f"SELECT id FROM bank.t WHERE id = {key}")["rows"] == [{"id": key}]


def test_result_file_gets_all_rows_although_the_result_is_truncated(sql, tmp_path):
    key = 2 * 10**9 + secrets.randbelow(10**8)
    sql("INSERT INTO bank.t VALUES " + ", ".join(f"({key + n}, {n})" for n in range(50)))
    path = tmp_path / "rows.jsonl"
    query = f"SELECT id, v FROM bank.t WHERE id >= {key} AND id < {key + 50} ORDER BY id"
    result = sql(query, max_rows=3, result_file=str(path))
    lines = [json.loads(line) for line in path.read_text().splitlines()]
    assert len(lines) == 50 and lines[:3] == result["rows"]
    assert result["truncated"] and result["rowcount"] == 50 and path.stat().st_mode & 0o777 == 0o600


def test_playbook_writes_the_rows_as_csv(client, place):
    variables = {"kaiwudb_query": "SELECT 7 AS id, 'a,b' AS label", "kaiwudb_sql_csv_file": "out.csv"}
    inventory = place.inventory({NAME: {}}, kaiwudb_namespace=place.namespace)
    place.playbook("-i", inventory, "kaiwudb.kubernetes.sql", "-e", json.dumps(variables))
    lines = (place.home / "out.csv").read_text("utf-8-sig").splitlines()
    assert list(csv.reader(lines)) == [["id", "label"], ["7", "a,b"]]


def test_statements_are_read_from_a_file(sql, tmp_path, key):
    source, insert = tmp_path / "x.sql", f"INSERT INTO bank.t VALUES ({key}, 1)"
    source.write_text(f"-- first; of all\n{insert};\n\nSELECT id FROM bank.t WHERE id = {key};\n")
    result = sql(src=str(source))
    assert result["rows"] == [{"id": key}] and [item["statement"] for item in result["results"]] == [1, 2]


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"password": "hunter2-hunter2"}, "security"),
        ({"pod": "kw-77"}, "no_pod"),
        ({"positional_args": [1], "transport": "exec"}, "input"),
        ({"statement_timeout": -1}, "input"),
        ({"expect_server": "https://another.example"}, "api_wrongserver"),
    ],
)
def test_invalid_sql_option_is_refused_without_showing_the_password(sql, options, reason):
    failed = sql("SELECT 1", **options)
    assert failed["failed"] and failed["reason"] == reason and "hunter2" not in json.dumps(failed)


@both_transports
def test_statement_ends_after_its_timeout(sql, transport):
    begun = time.monotonic()
    failed = sql("SELECT pg_sleep(20)", statement_timeout=1, transport=transport)
    assert failed["reason"] == "statement_timeout" and time.monotonic() - begun < 15


def test_write_on_a_killed_pod_is_reported_as_possibly_executed(sql, client, engine, place):
    """Another pod answers reads. A write without an answer is reported as possibly executed.

    This test must be the last one, because it leaves only two nodes.
    """
    key = -1 - secrets.randbelow(10**9)
    # A range with replicas on only two nodes would lose its majority, and without system ranges no SQL works.
    place.await_full_replication(NAME)

    def kill_when_begun(_over):
        row = f"SELECT 1 AS a FROM bank.t WHERE id = {key}"
        until("the first statement has run", lambda: engine.run_query(row, pod=PODS[1]))
        client.delete("Pod", PODS[0], place.namespace, grace=0)

    slow = f"INSERT INTO bank.t (id) SELECT {key} - 1 FROM (SELECT pg_sleep(60)) AS x"
    with in_background(kill_when_begun):
        failed = sql(f"INSERT INTO bank.t VALUES ({key}, 1)", slow, pod=PODS[0])
    assert (failed["reason"], failed["may_have_run"], failed["statement"]) == ("connection", True, 2), failed
    counted = sql("SELECT count(*) AS n FROM bank.t")
    assert not counted.get("failed") and counted["rows"][0]["n"] >= 1, counted["msg"]
