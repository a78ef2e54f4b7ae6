# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Parsing of the engine's output and errors, recorded in tests/unit/fixtures."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import errors, parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

FIXTURES = Path(__file__).resolve().parents[3] / "fixtures"


def recorded(name: str) -> ExecResult:
    """Return the result of a recorded command of the engine."""
    text = (FIXTURES / f"{name}.txt").read_text()
    match = re.fullmatch(r"\$ .*?\n# exit code (\d+)\n# stdout\n(.*?)# stderr\n?(.*)", text, re.DOTALL)
    assert match, name
    return ExecResult(int(match[1]), match[2], match[3])


def status(name: str) -> list[parse.NodeRow]:
    return parse.parse_node_status(recorded(name).stdout)


def test_node_status_is_parsed_by_column_name() -> None:
    _first, second, _third = status("node_status")
    assert (second.id, second.address, second.locality) == (2, "127.0.0.1:26302", "region=NODE2")
    assert (second.build, second.start_mode) == ("V3.2.1-28-ga5c90efc1", "start")
    assert second.is_available is True and second.is_live is True and second.is_decommissioning is None
    whole, leaving = status("node_status_all")[0], status("node_status_decommission")[-1]
    assert (whole.gossiped_replicas, whole.is_decommissioning, whole.is_draining) == (58, False, False)
    assert (leaving.id, leaving.gossiped_replicas, leaving.is_decommissioning) == (4, 0, True)


def test_node_status_with_null_and_missing_columns_is_parsed() -> None:
    left = parse.parse_node_status("id,address,is_available,is_live\n4,NULL,false,NULL\n")[0]
    assert left == parse.NodeRow(id=4, is_available=False)


LIVENESS = """node_id,epoch,expiration,draining,decommissioning,upgrading,updated_at,now
4,1,"1795403763.813421003,0",false,true,false,2026-11-23 03:15:54.81183,1795403760.5
1,1,"1795403764.607112919,0",false,false,false,2026-11-23 03:15:55.605401,1795403760.5
"""
NODES = """node_id,address,sql_address,locality,start_mode,build_tag,started_at,is_live,ranges,leases
1,127.0.0.1:26301,127.0.0.1:26301,region=NODE1,start,V3.2.1-28-ga5c90efc1,2026-11-23 03:11:55.563748,true,58,49
4,127.0.0.1:26304,127.0.0.1:26304,region=NODE4,start,V3.2.1-28-ga5c90efc1,2026-11-23 03:12:32.274079,true,0,0
"""


def gossip(**liveness: str | None) -> list[parse.NodeRow]:
    """Return the nodes from the gossip tables, with changed values in the liveness of all nodes."""
    return parse.build_node_rows(
        [{**row, **liveness} for row in parse.parse_csv_rows(LIVENESS)], parse.parse_csv_rows(NODES)
    )


def test_node_status_from_sql_is_the_same_as_from_the_command() -> None:
    rows = status("node_status_decommission")
    assert gossip() == [rows[0], rows[-1]]


@pytest.mark.parametrize(
    ("liveness", "available"),
    [
        ({}, [1, 4]),
        ({"now": "1795403764.0"}, [1]),  # the other one's liveness expired
        ({"expiration": None}, []),
        ({"upgrading": "true"}, []),
        ({"upgrading": None}, [1, 4]),  # releases without that column
    ],
)
def test_availability_of_a_node_follows_from_its_liveness(
    liveness: dict[str, str | None], available: list[int]
) -> None:
    assert [row.id for row in gossip(**liveness) if row.is_available] == available


def test_node_without_gossip_has_only_its_liveness() -> None:
    (gone,) = parse.build_node_rows(parse.parse_csv_rows(LIVENESS)[:1], [])
    assert (gone.id, gone.address, gone.is_live, gone.gossiped_replicas) == (4, None, False, None)
    assert gone.is_decommissioning and gone.is_available


# ---- several results


def test_output_with_several_results_is_split() -> None:
    """One has no rows, one has a value with two lines, and one has a row that looks empty."""
    text = 'a,b\n1,"two\nlines"\n{0}\n1\nc\n{0}\n1\nd\n""\n'.format(parse.NEXT.split()[-1])
    assert parse.parse_csv_results(text, 3) == [[{"a": "1", "b": "two\nlines"}], [], [{"d": ""}]]


@pytest.mark.parametrize(("text", "count"), [("a\n1\n", 2), ("", 1), ("a\nkaiwudb_kubernetes_next\n1\n", 2)])
def test_output_with_too_few_results_is_an_error(text: str, count: int) -> None:
    with pytest.raises(parse.OutputError, match=f"of {count} statements"):
        parse.parse_csv_results(text, count)


@pytest.mark.parametrize(
    "text", ["id,is_live\n1\n", "id,is_live\nx,true\n", "id,is_live\n1,perhaps\n", "address\nkw-0:26257\n"]
)
def test_unexpected_node_status_is_an_error(text: str) -> None:
    with pytest.raises(parse.OutputError):
        parse.parse_node_status(text)


def test_csv_values_are_parsed() -> None:
    row = parse.parse_csv_rows(recorded("sql_types").stdout)[0]
    assert row["a"] is None and row["b"] is None  # the text 'NULL' cannot be told from NULL here
    assert row["c"] == "x,y" and row["d"] == "line1\nline2" and row["l"] == 'a"b' and row["f"] == "1.50"


def test_csv_without_rows_has_its_header() -> None:
    assert parse.parse_csv_rows("a,b\n") == [] and parse.parse_csv_header("a,b\n") == ["a", "b"]
    assert parse.parse_csv_rows("") == [] and parse.parse_csv_header("") == []


@pytest.mark.parametrize(
    ("name", "replicas", "done"),
    [("decommission_wait", 0, True), ("decommission_none", 58, False), ("decommission_again", 0, True)],
)
def test_remaining_replicas_are_read_from_the_output_of_decommission(name: str, replicas: int, done: bool) -> None:
    """With --wait=all there are several tables, of which the last one counts."""
    assert parse.parse_decommission_report(recorded(name).stdout) == (replicas, done)


def test_decommission_without_a_table_is_an_error() -> None:
    with pytest.raises(parse.OutputError):
        parse.parse_decommission_report("")


@pytest.mark.parametrize(
    ("name", "outcome"),
    [
        ("init_done", "initialized"),
        ("init_already", "already"),
        ("init_joined", "already"),
        ("init_not_ready", "not_ready"),
        ("dial_grpc", "not_ready"),
        ("sql_certs", "refused"),
    ],
)
def test_outcome_of_init_is_read_from_its_output(name: str, outcome: str) -> None:
    assert parse.parse_init_outcome(recorded(name)) == outcome
    assert parse.parse_init_outcome(ExecResult(137, "", "")) == "not_ready"


def test_version_and_command_tag_are_parsed() -> None:
    assert parse.parse_version_output(recorded("version").stdout) == "V3.2.1-28-ga5c90efc1"
    assert parse.parse_version_output("Build Tag:    v19.1.2\n") == "v19.1.2"
    assert parse.parse_version_output("") is None
    assert (
        parse.find_command_tag("INSERT 3\n") == "INSERT 3"
        and parse.find_command_tag("CREATE TABLE\n") == "CREATE TABLE"
    )
    assert parse.find_command_tag("a\n1\n") is None


@pytest.mark.parametrize(
    ("name", "reason", "text"),
    [
        ("node_status_hung", "timeout", "time limit"),
        ("init_not_ready", "timeout", "node not ready"),
        ("node_status_unknown", "unknown_node", "node 9 doesn't exist"),
        ("dial_sql", "unreachable", "connection refused"),
        ("dial_grpc", "unreachable", "Failed to connect to the node"),
        ("decommission_unknown", "unknown_node", "node not in the liveness table"),
        ("decommission_before_init", "waiting_for_init", "node waiting for init"),
        ("drain_before_init", "waiting_for_init", "before it has been initialized"),
        ("sql_syntax", "sql", 'at or near "selec"'),
        ("sql_read_only", "sql", "cannot execute INSERT in a read-only transaction"),
        ("sql_in_transaction", "sql", "cannot be used inside a transaction"),
        ("sql_certs", "certificates", "cannot load certificates"),
        ("sql_login", "login", "password authentication failed for user root"),
        ("init_already", "refused", "cluster has already been initialized"),
    ],
)
def test_error_output_is_converted_to_a_reason_code(name: str, reason: str, text: str) -> None:
    error = errors.find_command_error(recorded(name))
    assert error is not None and error.reason == reason and text in error.text


def test_sqlstate_detail_and_hint_are_parsed() -> None:
    error = errors.find_command_error(recorded("sql_syntax"))
    assert error is not None and (error.sqlstate, error.detail) == ("42601", "source SQL:")
    error = errors.find_command_error(recorded("init_already"))
    assert error is not None and error.hint == "Please ensure all your start commands are using --join."


def test_successful_output_is_no_error() -> None:
    assert errors.find_command_error(recorded("node_status")) is None
    assert errors.find_command_error(recorded("decommission_again")) is None


# What C(start) wrote to its end: recorded, and a fatal entry of the log as the engine's source writes it.
CERTIFICATES = """*
* ERROR: ERROR: cannot load certificates.
* Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters.
*
ERROR: cannot load certificates.
Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters.

failed to start server: problem with CA certificate: not found
Failed running "start"
"""
FATAL = (
    """I261123 03:20:53.100000 1 cli/start.go:742  starting
F261123 03:20:53.518425 99 storage/store.go:436  [n2,s2] while ingesting 5.ingested: Corruption: bad checksum
goroutine 99 [running]:
"""
    + "somewhere(0x1)\n" * 50
)


@pytest.mark.parametrize(
    ("log", "why", "lines"),
    [
        (CERTIFICATES, "cannot load certificates. Check your certificate settings, set --certs-dir, or use --insecure for insecure clusters. "
                       "failed to start server: problem with CA certificate: not found", 5),
        ("E261123 03:20:53.518425 1 cli/error.go:391  ERROR: open /data: not a directory\nERROR: open /data: not a directory\nFailed running \"start\"\n",
         "open /data: not a directory", 2),
        (FATAL, "[n2,s2] while ingesting 5.ingested: Corruption: bad checksum", 20),
        ("starting\npanic: runtime error: index out of range\n\ngoroutine 1 [running]:\nmain.main()\n", "runtime error: index out of range", 4),
        ("one\ntwo\n", "two", 2),
        ("", "no output", 0),
    ],
)  # fmt: skip
def test_cause_is_found_in_the_log_of_a_stopped_container(log: str, why: str, lines: int) -> None:
    cause, kept = errors.find_crash_cause(log)
    assert (cause, len(kept)) == (why, lines)
