# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parses the output of the engine's command line. Pure: imports neither kubernetes nor Ansible.

The output has the format CSV. Values are read by their column's name, because the order and number of columns depend on
the release. NULL and the text 'NULL' look the same in CSV; only a SQL session can distinguish them.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple, TypeAlias

from .._kube.errors import ExecResult
from .errors import was_killed_by_timeout

Row: TypeAlias = "dict[str, str | None]"

INITIALIZED = "Cluster successfully initialized"
# The second message comes from a node that has joined the cluster and was not restarted since; the first from all others.
ALREADY_INITIALIZED = ("cluster has already been initialized", "already connected to cluster")
DECOMMISSIONED = "No more data reported on target nodes."


class OutputError(ValueError):
    """The engine's output does not have the expected format."""


def parse_csv_rows(text: str) -> list[Row]:
    """Parse CSV with a header as one dictionary per row. Raise OutputError if a row has too few or too many values."""
    return parse_csv_table(text)[1]


def parse_csv_table(text: str, rename: Callable[[list[str]], list[str]] = list) -> tuple[list[str], list[Row]]:
    """Return the names of the columns, which `rename` makes of the header, and the rows."""
    csv.field_size_limit(max(csv.field_size_limit(), len(text)))
    lines = csv.reader(io.StringIO(text))
    names = rename(next(lines, []))
    return names, _build_rows(names, filter(None, lines))


# Separates the results if one command runs several statements. No other query has a column with this name.
NEXT = "SELECT 1 AS kaiwudb_kubernetes_next"


def parse_csv_results(text: str, count: int) -> list[list[Row]]:
    """Split the CSV output of `count` statements into the rows of each. Raise OutputError if a result is missing."""
    results: list[list[list[str]]] = [[]]
    lines = csv.reader(io.StringIO(text))
    for line in lines:
        if line == [NEXT.rpartition(" ")[2]]:
            next(lines, None)  # skip the value 1
            results.append([])
        elif line:
            results[-1].append(line)
    if len(results) != count or not all(results):
        raise OutputError(f"the output has the results of {len(results)} of {count} statements")
    return [_build_rows(result[0], result[1:]) for result in results]


def _build_rows(header: list[str], lines: Iterable[list[str]]) -> list[Row]:
    rows = []
    for line in lines:
        if len(line) != len(header):
            raise OutputError(f"a row has {len(line)} values for the {len(header)} columns {','.join(header)}")
        rows.append({key: None if value == "NULL" else value for key, value in zip(header, line, strict=True)})
    return rows


@dataclass(frozen=True)
class NodeRow:
    """A node of the database, from ``node status``. A field is None for NULL, and if the release has no such column."""

    id: int  # node id
    # Advertised host:port. None for nodes that were decommissioned before the last restart of the whole cluster.
    address: str | None = None
    build: str | None = None  # such as ``V3.2.1``
    started_at: str | None = None  # UTC, in the engine's format
    locality: str | None = None
    start_mode: str | None = None
    is_available: bool | None = None  # its liveness record has not expired, and it is not being upgraded
    is_live: bool | None = None  # gossip knows it. Both may be true up to Profile.liveness_seconds after its end.
    gossiped_replicas: int | None = None
    is_decommissioning: bool | None = None
    is_draining: bool | None = None
    seen_at: float | None = field(default=None, compare=False)  # when this was read, by the database's clock

    @property
    def is_up(self) -> bool:
        """Whether the node is running, from the engine's point of view."""
        return bool(self.is_live and self.is_available)

    @property
    def is_decommissioned(self) -> bool:
        """Whether the node has been decommissioned. The engine lists such nodes for ever."""
        return bool(self.is_decommissioning) and not self.is_live and not self.gossiped_replicas


def _parse_int_column(row: Row, column: str) -> int | None:
    value = row.get(column)
    try:
        return None if value is None or value == "" else int(value)
    except ValueError:
        raise OutputError(f"column {column}: {value!r} is not a number") from None


def _parse_required_int_column(row: Row, column: str) -> int:
    number = _parse_int_column(row, column)
    if number is None:
        raise OutputError(f"the output has no value for {column}; its columns are {','.join(row)}")
    return number


def _parse_bool_column(row: Row, column: str) -> bool | None:
    value = row.get(column)
    if value in (None, ""):
        return None
    if value not in ("true", "false"):
        raise OutputError(f"column {column}: {value!r} is neither true nor false")
    return value == "true"


def parse_node_status(stdout: str) -> list[NodeRow]:
    """Parse the output of ``node status``. Raise OutputError if a value has the wrong type or the id is missing."""
    return [_build_node_row(row) for row in parse_csv_rows(stdout)]


def _build_node_row(row: Row) -> NodeRow:
    return NodeRow(
        id=_parse_required_int_column(row, "id"),
        address=row.get("address") or None,
        build=row.get("build") or None,
        started_at=row.get("started_at") or None,
        locality=row.get("locality") or None,
        start_mode=row.get("start_mode") or None,
        is_available=_parse_bool_column(row, "is_available"),
        is_live=_parse_bool_column(row, "is_live"),
        gossiped_replicas=_parse_int_column(row, "gossiped_replicas"),
        is_decommissioning=_parse_bool_column(row, "is_decommissioning"),
        is_draining=_parse_bool_column(row, "is_draining"),
    )


def build_node_rows(liveness: Iterable[Row], nodes: Iterable[Row]) -> list[NodeRow]:
    """Return the status of all nodes from the rows of `gossip_liveness` and `gossip_nodes`, like `node status`.

    The liveness rows need a column `now` with the server's Unix time. `gossip_nodes` does not have all nodes.
    """
    by_id = {row["node_id"]: row for row in nodes}
    merged = []
    for row in liveness:
        node = by_id.get(row["node_id"], {})
        expires = float((row["expiration"] or "0").partition(",")[0])
        available = expires > float(row["now"] or 0) and row.get("upgrading") != "true"
        status_columns = {
            "id": row["node_id"],
            "build": node.get("build_tag"),
            "is_available": str(available).lower(),
            "is_live": node.get("is_live") or "false",
            "gossiped_replicas": node.get("ranges"),
            "is_decommissioning": row.get("decommissioning"),
            "is_draining": row.get("draining"),
        }
        merged.append(replace(_build_node_row(node | status_columns), seen_at=float(row["now"] or 0)))
    return sorted(merged, key=lambda node: node.id)


class DecommissionReport(NamedTuple):
    """The progress of a decommissioning."""

    replicas: int  # exact number of replicas that are still on the nodes
    done: bool  # whether the engine says that the nodes have no data any more


def parse_decommission_report(stdout: str) -> DecommissionReport:
    """Parse the output of `node decommission`. Raise OutputError if there is no table in it.

    With ``--wait=all`` the table is printed again at every change. The last one counts.
    """
    table, _final, _rest = stdout.partition(DECOMMISSIONED)
    lines = [line for line in csv.reader(io.StringIO(table)) if line]
    headers = [index for index, line in enumerate(lines) if line[0] == "id"]
    if not headers:
        raise OutputError(f"the output has no table: {stdout[:200]!r}")
    rows = _build_rows(lines[headers[-1]], lines[headers[-1] + 1 :])
    return DecommissionReport(
        sum(_parse_required_int_column(row, "replicas") for row in rows), DECOMMISSIONED in stdout
    )


InitOutcome = Literal["initialized", "already", "not_ready", "refused"]


def parse_init_outcome(result: ExecResult) -> InitOutcome:
    """Classify the result of the command ``init``. Being killed means not ready, because ``init`` then never ends."""
    text = f"{result.stdout}\n{result.stderr}"
    if any(message in text for message in ALREADY_INITIALIZED):
        return "already"
    if result.rc == 0 and INITIALIZED in text:
        return "initialized"
    not_ready_messages = (
        "node not ready to perform cluster initialization",
        "cannot dial server",
        "heartbeat failed",
        "stop called while waiting to bootstrap",
        "operation timed out",
    )
    if was_killed_by_timeout(result.rc) or any(message in text for message in not_ready_messages):
        return "not_ready"
    return "refused"


def parse_version_output(stdout: str) -> str | None:
    """Return the build from the output of the command ``version``, such as V3.2.1; None if there is none."""
    match = re.search(r"^\s*(?:\w+ Version|Build Tag|KWDB Version):\s*(\S+)", stdout, re.MULTILINE)
    return match[1] if match else None


def find_command_tag(stdout: str) -> str | None:
    """Return the output if it is a command tag, such as ``CREATE TABLE`` or ``INSERT 3``; otherwise None."""
    text = stdout.strip()
    return text if re.fullmatch(r"[A-Z]+(?: [A-Z]+)*(?: \d+)?", text) else None
