# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Parsing of the output of the engine's commands."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.support.recordings import read_recorded_result


def parse_recorded_status(name):
    return parse.parse_node_status(read_recorded_result(name).stdout)


def test_node_status_is_parsed_by_column_name():
    _first, second, _third = parse_recorded_status("node_status")
    assert (second.id, second.address, second.locality) == (2, "127.0.0.1:26302", "region=NODE2")
    assert (second.build, second.start_mode, str(second.started_at)[:4]) == ("V3.2.1-28-ga5c90efc1", "start", "2026")
    assert second.is_available is True and second.is_live is True and second.is_decommissioning is None
    whole, leaving = parse_recorded_status("node_status_all")[0], parse_recorded_status("node_status_decommission")[-1]
    assert (whole.gossiped_replicas, whole.is_decommissioning, whole.is_draining) == (58, False, False)
    assert (leaving.id, leaving.gossiped_replicas, leaving.is_decommissioning) == (4, 0, True)
    [left] = parse.parse_node_status("id,address,is_available,is_live\n4,NULL,false,NULL\n")
    assert left == parse.NodeRow(id=4, is_available=False)


LIVENESS = """node_id,epoch,expiration,draining,decommissioning,upgrading,updated_at,now
4,1,"1795403763.813421003,0",false,true,false,2026-11-23 03:15:54.81183,1795403760.5
1,1,"1795403764.607112919,0",false,false,false,2026-11-23 03:15:55.605401,1795403760.5
"""
NODES = """node_id,address,sql_address,locality,start_mode,build_tag,started_at,is_live,ranges,leases
1,127.0.0.1:26301,127.0.0.1:26301,region=NODE1,start,V3.2.1-28-ga5c90efc1,2026-11-23 03:11:55.563748,true,58,49
4,127.0.0.1:26304,127.0.0.1:26304,region=NODE4,start,V3.2.1-28-ga5c90efc1,2026-11-23 03:12:32.274079,true,0,0
"""


def build_rows_from_gossip(**liveness):
    """Return the nodes from the gossip tables, with changed values in the liveness of all nodes."""
    rows = [row | liveness for row in parse.parse_csv_rows(LIVENESS)]
    return parse.build_node_rows(rows, parse.parse_csv_rows(NODES))


def test_node_status_parsed_from_gossip_rows_equals_that_from_the_output_of_the_command():
    rows = parse_recorded_status("node_status_decommission")
    assert build_rows_from_gossip() == [rows[0], rows[-1]]


@pytest.mark.parametrize(
    ("liveness", "available"),
    [
        ({}, [1, 4]),
        ({"now": "1795403763.813421003"}, [1]),  # the other one's liveness expires just then
        ({"expiration": None}, []),
        ({"upgrading": "true"}, []),
        ({"upgrading": None}, [1, 4]),  # releases without that column
    ],
)
def test_availability_of_a_node_follows_from_its_liveness(liveness, available):
    assert [row.id for row in build_rows_from_gossip(**liveness) if row.is_available] == available


def test_nodes_have_the_time_of_the_database():
    assert {row.seen_at for row in build_rows_from_gossip(now="1795403763.5")} == {1795403763.5}


def test_node_missing_in_gossip_nodes_is_listed_without_address_and_replicas():
    (gone,) = parse.build_node_rows(parse.parse_csv_rows(LIVENESS)[:1], [])
    assert gone == parse.NodeRow(4, is_available=True, is_live=False, is_decommissioning=True, is_draining=False)


# ---- several results


def test_csv_output_of_the_engine_with_several_results_is_split():
    """One has no rows, one has a value with two lines, and one has a row that looks empty."""
    text = 'a,b\n1,"two\nlines"\n{0}\n1\nc\n{0}\n1\nd\n""\n'.format(parse.NEXT.split()[-1])
    assert parse.parse_csv_results(text, 3) == [[{"a": "1", "b": "two\nlines"}], [], [{"d": ""}]]


@pytest.mark.parametrize(("text", "count"), [("a\n1\n", 2), ("", 1), ("a\nkaiwudb_kubernetes_next\n1\n", 2)])
def test_output_with_too_few_results_is_an_error(text, count):
    with pytest.raises(parse.OutputError, match=f"of {count} statements"):
        parse.parse_csv_results(text, count)


@pytest.mark.parametrize(
    "text", ["id,is_live\n1\n", "id,gossiped_replicas\n1,x\n", "id,is_live\n1,perhaps\n", "address\nkw-0:26257\n"]
)
def test_parsing_of_an_unexpected_node_status_is_an_error(text):
    with pytest.raises(parse.OutputError):
        parse.parse_node_status(text)


def test_csv_output_of_the_engine_is_parsed_with_nulls_commas_quotes_and_line_breaks():
    row = parse.parse_csv_rows(read_recorded_result("sql_types").stdout)[0]
    assert row["a"] is None and row["b"] is None  # the text 'NULL' cannot be told from NULL here
    assert row["c"] == "x,y" and row["d"] == "line1\nline2" and row["l"] == 'a"b' and row["f"] == "1.50"


def test_header_is_parsed_from_csv_without_rows():
    assert parse.parse_csv_rows("a,b\n") == [] and parse.parse_csv_table("a,b\n")[0] == ["a", "b"]
    assert parse.parse_csv_rows("") == [] and parse.parse_csv_table("")[0] == []


@pytest.mark.parametrize(
    ("name", "replicas", "done"),
    [("decommission_wait", 0, True), ("decommission_none", 58, False), ("decommission_again", 0, True)],
)
def test_remaining_replicas_are_read_from_the_output_of_decommission(name, replicas, done):
    """With --wait=all there are several tables, of which the last one counts."""
    assert parse.parse_decommission_report(read_recorded_result(name).stdout) == (replicas, done)


def test_decommission_output_without_a_table_is_an_error():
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
def test_outcome_of_init_is_read_from_its_output(name, outcome):
    assert parse.parse_init_outcome(read_recorded_result(name)) == outcome
    assert [parse.parse_init_outcome(ExecResult(rc, "", "")) for rc in (137, 0)] == ["not_ready", "refused"]


def test_version_and_command_tag_are_parsed():
    assert parse.parse_version_output(read_recorded_result("version").stdout) == "V3.2.1-28-ga5c90efc1"
    assert parse.parse_version_output("Build Tag:    v19.1.2\n") == "v19.1.2"
    assert parse.parse_version_output("") is None
    assert parse.find_command_tag("INSERT 3\n") == "INSERT 3"
    assert parse.find_command_tag("CREATE TABLE\n") == "CREATE TABLE"
    assert parse.find_command_tag("a\n1\n") is None
