# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the node that stores certain rows.

Reading rows at another node takes nearly half as much processor time again, and twice the network traffic.
"""

from __future__ import annotations

import json
import typing as t
from collections import Counter

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error
from ..reconnecting_session import RetryingSession


def read_node_addresses(session: RetryingSession) -> dict[str, str]:
    """Return the SQL address of each node, by node id; empty if the database does not report them."""
    try:
        rows = session.run_sql("SELECT node_id, sql_address FROM kwdb_internal.gossip_nodes")
    except TaskError:
        log_ignored_error()
        return {}
    return {str(row["node_id"]): row["sql_address"] for row in rows}


def find_node_storing_rows(session: RetryingSession, query: str, node_addresses: t.Mapping[str, str]) -> str | None:
    """Return the address of the node that stores most rows of a query; None if it is not known.

    It must be an aggregate query, because only these always run on the nodes that store the rows.
    """
    if not node_addresses:
        return None
    try:
        [answer] = session.run_sql(f"EXPLAIN (DISTSQL) {query}")
    except TaskError:
        log_ignored_error()
        return None
    plan = json.loads(answer["json"])
    readers = Counter(
        plan["nodeNames"][processor["nodeIdx"]]
        for processor in plan["processors"]
        if processor["core"]["title"].startswith("TableReader")
    )
    return node_addresses.get(readers.most_common(1)[0][0]) if readers else None
