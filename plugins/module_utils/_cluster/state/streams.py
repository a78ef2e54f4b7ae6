# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The state of the database's streams. Only `read_streams` sends queries.

A stream connects to the nodes that are live when it starts. It fails for good if one of them goes, and it misses all
rows that arrive through a node that comes later (KWDB/KWDB, sql/streamreader.go and sql/stream_job.go).
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..._common.log import suppress
from ..._common.stored_format import parse_json_dict
from ..._engine.engine import Engine
from ..._engine.errors import EngineError
from ..._engine.parse import Row
from ..._sql.table_names import TableName, list_table_names
from .not_serving import format_node_with_pod
from .observed import Observed, are_all_pods_serving

_STREAMS = "SELECT name, options, query, status, error_message FROM kwdb_internal.kwdb_streams"
_JOBS = """SELECT s.name, j.status,
kwdbdb_internal.pb_to_json('kwbase.sql.jobs.jobspb.Payload', j.payload)->'stream'->>'activeNodeList' AS nodes
FROM system.kwdb_streams AS s JOIN system.jobs AS j ON j.id = s.job_id"""
_ENDED = (None, "failed", "canceled", "succeeded")  # states of a job


@dataclass(frozen=True)
class StreamState:
    """A stream as the database reports it."""

    name: str
    is_wanted: bool = True  # its option `enable`, which stays on if it fails
    is_started: bool = True  # its status, which says so for minutes after one of its nodes has gone
    has_job: bool = True  # whether its job has not ended; only then can it be started again
    nodes: frozenset[int] = frozenset()  # whose rows it receives
    catches_up: bool = True  # whether it processes the rows that were written while it was stopped
    sources: tuple[TableName, ...] = ()  # the tables that it reads
    error: str = ""

    def runs_on_all_nodes(self, observed: Observed) -> bool:
        return self.is_started and self.has_job and self.nodes == {node.id for node in observed.live_nodes()}

    def should_run(self, observed: Observed) -> bool:
        """Return whether the user wants the stream to run, even if a run has stopped it for a while."""
        return self.is_wanted or self.name in observed.journal.streams

    def describe_trouble(self, observed: Observed) -> str:
        """Return why a stream that should run misses rows, as a clause; "" if it does not."""
        if not self.should_run(observed):
            return ""
        if not self.is_wanted:
            return f"a run stopped it at {observed.journal.streams[self.name]} to change nodes"
        if not (self.is_started and self.has_job):
            return f"it has failed: {self.error or 'the database gives no reason'}"
        missed = [format_node_with_pod(observed, node) for node in observed.live_nodes() if node.id not in self.nodes]
        return f"it misses the rows that arrive through node {', '.join(missed)}" if missed else ""


def read_streams(engine: Engine) -> list[StreamState]:
    """Read all streams; [] for a release that has none. Raise EngineError if the database does not answer."""
    if not engine.profile.has_streams:
        return []
    rows = engine.run_query(_STREAMS)
    jobs = {row["name"]: row for row in engine.run_query(_JOBS)} if rows else {}
    return sorted((_parse_stream(row, jobs.get(row["name"], {})) for row in rows), key=lambda stream: stream.name)


def read_streams_if_possible(engine: Engine, observed: Observed) -> list[StreamState] | None:
    """Read all streams; None if the database does not answer."""
    with suppress(EngineError):
        return None if observed.nodes is None else read_streams(engine)
    return None


def _parse_stream(row: Row, job: Row) -> StreamState:
    options = parse_json_dict(row["options"])
    return StreamState(
        name=str(row["name"]),
        is_wanted=options.get("enable") == "on",
        is_started=row["status"] == "Enable",
        has_job=job.get("status") not in _ENDED,
        nodes=frozenset(map(int, re.findall(r"\d+", job.get("nodes") or ""))),
        catches_up=options.get("process_history") == "on",
        sources=tuple(list_table_names(row["query"] or "")),
        error=row["error_message"] or "",
    )


def can_streams_start(observed: Observed) -> bool:
    """Return whether a stream that starts now reaches every pod through which rows can arrive, now or later."""
    nodes = map(observed.database_node_of, observed.expected_pods())
    return are_all_pods_serving(observed) and not any(node is None or node.is_decommissioning for node in nodes)
