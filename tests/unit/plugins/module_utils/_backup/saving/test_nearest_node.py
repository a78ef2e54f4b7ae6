# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Choice of the database node from which rows are read."""

import json
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import nearest_node
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

QUERY = "SELECT count(*) FROM t"


def build_query_plan(*readers):
    """Return the answer of EXPLAIN (DISTSQL) of KWDB 3.2.1 for a query that reads on these nodes."""
    processors = [{"nodeIdx": 0, "core": {"title": "Aggregator/1"}}]
    processors += [{"nodeIdx": index, "core": {"title": "TableReader/0"}} for index in readers]
    return {"json": json.dumps({"nodeNames": ["1", "3", "4"], "processors": processors})}


def build_session(answer):
    return Mock(run_sql=Mock(side_effect=[answer]))


@pytest.mark.parametrize(
    ("readers", "address"), [((1,), "db-2"), ((0, 1, 1), "db-2"), ((0,), "db-0"), ((2,), None), ((), None)]
)
def test_slice_is_read_from_the_node_that_has_most_of_it(readers, address):
    nodes = [{"node_id": 1, "sql_address": "db-0"}, {"node_id": 3, "sql_address": "db-2"}]
    addresses = nearest_node.read_node_addresses(build_session(nodes))
    assert nearest_node.find_node_storing_rows(build_session([build_query_plan(*readers)]), QUERY, addresses) == address


def test_no_node_is_preferred_if_the_database_does_not_report_nodes_or_query_plans():
    refusal = TaskError("unimplemented", "sql")
    assert nearest_node.read_node_addresses(build_session(refusal)) == {}
    assert nearest_node.find_node_storing_rows(build_session(refusal), QUERY, {"1": "db-0"}) is None
    assert nearest_node.find_node_storing_rows(build_session([]), QUERY, {}) is None
