# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Choice of the database node from which rows are read."""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import nearest_node
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError


def build_query_plan(*readers: int) -> dict[str, Any]:
    """Return the answer of EXPLAIN (DISTSQL) of KWDB 3.2.1 for a query that reads on these nodes."""
    work = [{"nodeIdx": 0, "core": {"title": "Aggregator/1"}}]
    work += [{"nodeIdx": index, "core": {"title": "TableReader/0"}} for index in readers]
    return {"json": json.dumps({"nodeNames": ["1", "3", "4"], "processors": work})}


class Node:
    """A session that returns these rows. Without rows it refuses each statement."""

    def __init__(self, *rows: dict[str, Any]) -> None:
        self.answer = list(rows)

    def run_sql(self, _statement: str) -> list[dict[str, Any]]:
        if not self.answer:
            raise TaskError("unimplemented", "sql")
        return self.answer


def test_slice_is_read_from_the_node_that_has_most_of_it() -> None:
    session: Any = Node({"node_id": 1, "sql_address": "db-0.db:26257"}, {"node_id": 3, "sql_address": "db-2.db:26257"})
    nodes = nearest_node.read_node_addresses(session)
    plans: list[Any] = [
        Node(build_query_plan(1)),
        Node(build_query_plan(0, 1, 1)),
        Node(build_query_plan(0)),
        Node(build_query_plan(2)),
        Node(build_query_plan()),
        Node(),
    ]
    found = [nearest_node.find_node_storing_rows(plan, "SELECT count(*) FROM t", nodes) for plan in plans]
    assert found == ["db-2.db:26257", "db-2.db:26257", "db-0.db:26257", None, None, None]
    refuses: Any = Node()
    assert (
        nearest_node.read_node_addresses(refuses) == {}
        and nearest_node.find_node_storing_rows(plans[0], "SELECT count(*) FROM t", {}) is None
    )
