# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""kaiwudb_sql and the database's command line against a real cluster of three nodes in the lab.

This needs nodes: a kubeconfig in KUBECONFIG or the lab's kind cluster, with the image of KAIWUDB_IMAGE.
"""

import json
import secrets
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine, build_pod_command_runner
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import choose_profile
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

pytest.importorskip("kubernetes")
pytest.importorskip("psycopg")
sys.path.insert(0, str(Path(__file__).parent / "kind"))
from kindlab import IMAGE, KUBECONFIG, Place, explain_unusable_cluster

NAME, LAB = "kw", str(KUBECONFIG)
TRANSPORTS = ("wire", "exec")

Module = Callable[..., dict[str, Any]]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Yield a cluster of three nodes in a namespace of its own."""
    if why := explain_unusable_cluster():
        pytest.skip(why)
    place = Place(tmp_path_factory.mktemp("place"))
    try:
        place.good(NAME)
        client = Client({"kubeconfig": LAB}, first_retry_seconds=1)
        pods = [f"{NAME}-{ordinal}" for ordinal in range(3)]
        engine = Engine(
            choose_profile(IMAGE), build_pod_command_runner(client, place.namespace, "kaiwudb"), pods, timeout=5
        )
        yield client, place.namespace, engine
    finally:
        place.clean()


@pytest.fixture(scope="module")
def sql(cluster, call):
    """Return a function that runs kaiwudb_sql as Ansible does and returns its result."""

    def run(*query, check=False, **options):
        asked = {"kubeconfig": LAB, "name": NAME, "namespace": cluster[1], "query": list(query) or None} | options
        return call("kaiwudb_sql", asked, check=check)

    made = run(
        "CREATE DATABASE IF NOT EXISTS bank", "CREATE TABLE IF NOT EXISTS bank.t (id INT PRIMARY KEY, v DECIMAL)"
    )
    assert not made.get("failed"), made
    return run


# ---- the engine's command line


def test_init_of_an_initialized_cluster_is_reported_as_already_done(cluster):
    _client, _namespace, engine = cluster
    assert engine.initialize_cluster(f"{NAME}-0")[0] == "already"
    assert engine.initialize_cluster(f"{NAME}-1")[0] == "already"


def test_node_status_has_the_addresses_of_all_pods(cluster):
    _client, namespace, engine = cluster
    rows = engine.read_node_status()
    by_address = {row.address: row.id for row in rows}
    for ordinal in range(3):
        pod = f"{NAME}-{ordinal}"
        assert by_address[f"{pod}.{NAME}.{namespace}.svc.cluster.local:26257"] == engine.read_node_id(pod)
    assert all(row.is_live and row.is_available and row.is_decommissioning is False for row in rows)
    assert len({engine.read_cluster_id(f"{NAME}-{ordinal}") for ordinal in range(3)}) == 1


def test_database_cli_errors_are_raised_with_a_reason_code(cluster):
    _client, _namespace, engine = cluster
    with pytest.raises(EngineError) as unknown:
        engine.decommission([99])
    assert unknown.value.reason == "unknown_node"
    with pytest.raises(EngineError) as syntax:
        engine.run_query("selec 1")
    assert (syntax.value.reason, syntax.value.sqlstate) == ("sql", "42601")
    assert engine.read_node_status(pods=["kw-77", f"{NAME}-1"])  # a pod that does not exist is skipped


# ---- the module


VALUES = (
    r"SELECT NULL AS a, 'NULL' AS b, 'x,y' AS c, e'line1\nline2' AS d, 'it''s; \"' AS e, 1.50::DECIMAL AS f,"
    r" '2026-01-02 03:04:05.678+08:00'::TIMESTAMPTZ AS h, true AS k, 7 AS n"
).replace(r"\"", '"')


def test_query_returns_values_with_json_types(sql):
    assert sql(VALUES)["rows"] == [
        {
            "a": None,
            "b": "NULL",
            "c": "x,y",
            "d": "line1\nline2",
            "e": "it's; \"",
            "f": "1.50",
            "h": "2026-01-01T19:04:05.678+00:00",
            "k": True,
            "n": 7,
        }
    ]


def test_query_over_exec_returns_values_as_text(sql):
    row = sql(VALUES, transport="exec")["rows"][0]
    assert row["a"] is None and row["c"] == "x,y" and row["d"] == "line1\nline2" and row["f"] == "1.50"
    assert row["k"] == "true" and row["n"] == "7"


def test_bound_arguments_are_stored_unchanged(sql):
    sql("CREATE TABLE IF NOT EXISTS bank.v (id INT PRIMARY KEY, s STRING, b BYTES, d DECIMAL, t TIMESTAMPTZ)")
    text = 'it\'s "quoted", with; a comma\nand two lines'
    stored = sql(
        "UPSERT INTO bank.v VALUES (%s, %s, %s, %s, %s)",
        positional_args=[1, text, "\\x00ff10", "12345678901234567890.10", None],
    )
    assert stored["changed"] and not stored.get("failed"), stored
    row = sql("SELECT * FROM bank.v WHERE id = %(id)s", named_args={"id": 1})["rows"][0]
    assert row["s"] == text and row["d"] == "12345678901234567890.10" and row["t"] is None
    assert row["b"] == "AP8Q"


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_changed_is_true_only_if_rows_or_objects_changed(sql, transport):
    key = secrets.randbelow(10**9)
    assert sql(f"INSERT INTO bank.t VALUES ({key}, 1)", transport=transport)["changed"]
    assert not sql(f"SELECT * FROM bank.t WHERE id = {key}", transport=transport)["changed"]
    assert not sql(f"UPDATE bank.t SET v = 2 WHERE id = {-key - 1}", transport=transport)["changed"]
    assert not sql("SHOW DATABASES", transport=transport)["changed"]


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_statement_is_skipped_if_the_unless_query_returns_a_row(sql, transport):
    key = secrets.randbelow(10**9)
    asked = {"unless": f"SELECT 1 FROM bank.t WHERE id = {key}", "transport": transport}
    first = sql(f"INSERT INTO bank.t VALUES ({key}, 1)", **asked)
    second = sql(f"INSERT INTO bank.t VALUES ({key}, 1)", **asked)
    assert first["changed"] and not first["skipped_by_unless"]
    assert not second["changed"] and second["skipped_by_unless"] and second["results"] == []


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_check_mode_writes_nothing(sql, transport):
    key = secrets.randbelow(10**9)
    judged = sql(
        f"INSERT INTO bank.t VALUES ({key}, 1)",
        "CREATE TABLE bank.never (a INT)",
        "SET CLUSTER SETTING server.shutdown.drain_wait = '0s'",
        "SELECT 1 AS a",
        check=True,
        transport=transport,
    )
    assert judged["changed"] and judged["unjudged"] == [3] and len(judged["rows"]) == 1
    assert sql(f"SELECT 1 FROM bank.t WHERE id = {key}")["rows"] == []
    assert sql("SELECT 1 FROM bank.never")["sqlstate"] == "42P01"
    assert not sql("SELECT 1", check=True, transport=transport)["changed"]
    wrong = sql("SELECT nope FROM bank.t", check=True, transport=transport)
    assert wrong["failed"] and wrong["sqlstate"] == "42703"


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_sql_error_says_which_statement_of_the_script_failed(sql, transport):
    failed = sql("SELECT 1; SELECT * FROM bank.nosuch", transport=transport)
    assert failed["failed"] and (failed["sqlstate"], failed["statement"]) == ("42P01", 2)
    assert failed["reason"] == "not_found" and "nosuch" in failed["error"] and not failed["may_have_run"]
    assert sql("selec 1", transport=transport)["reason"] == "syntax"


def test_single_transaction_is_all_or_nothing(sql):
    key = secrets.randbelow(10**9)
    insert = f"INSERT INTO bank.t VALUES ({key}, 1)"
    failed = sql(insert, insert, single_transaction=True)
    assert failed["failed"] and failed["statement"] == 2 and failed["reason"] == "constraint"
    assert sql(f"SELECT 1 FROM bank.t WHERE id = {key}")["rows"] == []


def test_result_file_gets_all_rows_although_the_result_is_truncated(sql, tmp_path):
    key = 2 * 10**9 + secrets.randbelow(10**8)
    sql("INSERT INTO bank.t VALUES " + ", ".join(f"({key + n}, {n})" for n in range(50)))
    path = tmp_path / "rows.jsonl"
    query = f"SELECT id, v FROM bank.t WHERE id >= {key} AND id < {key + 50} ORDER BY id"
    result = sql(query, max_rows=3, result_file=str(path))
    lines = [json.loads(line) for line in path.read_text().splitlines()]
    assert len(lines) == 50 and lines[:3] == result["rows"]
    assert result["truncated"] and result["rowcount"] == 50 and path.stat().st_mode & 0o777 == 0o600


def test_statements_are_read_from_a_file(sql, tmp_path):
    key = secrets.randbelow(10**9)
    source = tmp_path / "x.sql"
    source.write_text(
        f"-- first; of all\nINSERT INTO bank.t VALUES ({key}, 1);\n\nSELECT id FROM bank.t WHERE id = {key};\n"
    )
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


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_statement_ends_after_its_timeout(sql, transport):
    begun = time.monotonic()
    failed = sql("SELECT pg_sleep(20)", statement_timeout=1, transport=transport)
    assert failed["reason"] == "statement_timeout" and time.monotonic() - begun < 15


def test_write_on_a_killed_pod_is_reported_as_possibly_executed(sql, cluster):
    """Another pod answers reads. A write without an answer is reported as possibly executed.

    This test must be the last one, because it leaves only two nodes.
    """
    client, namespace, engine = cluster
    pod, key = f"{NAME}-0", -1 - secrets.randbelow(10**9)
    # A range with replicas on only two nodes would lose its majority, and without system ranges no SQL works.
    few = f"SELECT range_id FROM {engine.profile.virtual_schema}.ranges_no_leases WHERE array_length(replicas, 1) < 3"
    deadline = time.monotonic() + 120
    while lacking := engine.run_query(few):
        assert time.monotonic() < deadline, lacking

    def kill_when_begun():
        end = time.monotonic() + 60
        while time.monotonic() < end:
            if engine.run_query(f"SELECT 1 AS a FROM bank.t WHERE id = {key}", pod=f"{NAME}-1"):
                break
        client.delete("Pod", pod, namespace, grace=0)

    killer = threading.Thread(target=kill_when_begun)
    killer.start()
    failed = sql(
        f"INSERT INTO bank.t VALUES ({key}, 1)",
        f"INSERT INTO bank.t (id) SELECT {key} - 1 FROM (SELECT pg_sleep(60)) AS x",
        pod=pod,
    )
    killer.join()
    assert failed["failed"] and failed["reason"] == "connection" and failed["may_have_run"], failed
    assert failed["statement"] == 2 and "was lost" in failed["msg"]
    counted = sql("SELECT count(*) AS n FROM bank.t")
    assert not counted.get("failed") and counted["rows"][0]["n"] >= 1, counted["msg"]
