# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Stops the database's streams before nodes change, and starts them again afterwards.

A stream that ran on while a node joins would pass over that node's rows for good. A stopped one remembers how far it
has come, and catches up. The journal has the stopped streams, so that any later run can start them.
"""

from __future__ import annotations

import itertools
import typing as t
from dataclasses import replace

from ..._common.times import format_utc
from ..._engine.errors import EngineError
from ..._sql.objects.change import quote_identifier
from ..._sql.table_names import TableName
from ..context.context import Context
from ..context.waiting import wait_until_done
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state.releases import should_database_answer
from ..state.streams import StreamState, can_streams_start, read_streams
from ..state.verdict import DONE, Verdict
from .part import Part

# A node that has just joined may be unknown to the one that starts the stream, so the first start can miss it.
_MAX_STARTS = 5
_BRPC_RECONNECT_SECONDS = 3  # after which a node tries again to reach one that has restarted


def stop_streams(ctx: Context) -> None:
    """Note all streams that should run in the journal, and stop them.

    If the database is down in part and does not answer, go on without: the step may be its repair.
    """
    snapshot = ctx.observed.snapshot
    if ctx.observed.nodes is None or (snapshot and snapshot.sealed):  # they were stopped before it became read-only
        return
    try:
        streams = [stream for stream in read_streams(ctx.engine) if stream.is_wanted]
        _note_in_journal(ctx, streams)
        for stream in streams:
            if stream.is_started:
                _switch(ctx, stream, "off")
                ctx.report_progress(f"stream {stream.name} is stopped while nodes change")
    except EngineError as error:
        if should_database_answer(ctx.observed):
            raise
        ctx.report_progress(f"could not stop the streams: {error}")


def start_streams(ctx: Context, step: Step) -> None:
    """Start the streams that a run has stopped or that miss rows, and wait until each runs on all nodes.

    A stream that cannot start is a warning, and stays in the journal.
    """
    ctx.refresh_database_nodes()
    streams = read_streams(ctx.engine)
    _note_in_journal(ctx, [stream for stream in streams if stream.describe_trouble(ctx.observed)])
    if not ctx.observed.journal.streams:
        return
    if not can_streams_start(ctx.observed):
        names = ", ".join(ctx.observed.journal.streams)
        ctx.report_progress(f"streams stay stopped until every node serves and none is leaving: {names}")
        return
    sources = {table for item in streams if item.name in ctx.observed.journal.streams for table in item.sources}
    wait_until_tables_are_readable(ctx, sources, step.id)
    wait_until_done(ctx, lambda: _start_and_check_streams(ctx), step.id)
    failed = ctx.handover.notes.get("failed_streams", {})
    journal = ctx.observed.journal
    ctx.write_journal(replace(journal, streams={name: at for name, at in journal.streams.items() if name in failed}))


def wait_until_tables_are_readable(ctx: Context, tables: t.Collection[TableName], step_id: str) -> None:
    """Wait until every node can query these time series, and still can after all nodes have had time to reconnect.

    For some seconds after a restart, such queries fail in bRPC. A stream that starts then takes its source for empty,
    and passes over all rows since its stop (seen with KWDB 3.2.1).
    """
    wait_until_done(ctx, lambda: _check_tables_are_readable(ctx, tables), step_id, poll_seconds=1.0)


def _check_tables_are_readable(ctx: Context, tables: t.Collection[TableName]) -> Verdict:
    problem = ""
    for pod, table in itertools.product(ctx.observed.ready_pods, tables):
        try:
            ctx.engine.run_query(f"SELECT last(*) FROM {quote_identifier(*table)}", pod)  # noqa: S608 - quoted
        except EngineError as error:
            problem = f"{pod} cannot query time series yet: {error}" if "brpc" in error.text else problem
    seconds = ctx.handover.timers.series_readable.count_seconds_true(is_true_now=not problem)
    return (
        DONE
        if seconds > _BRPC_RECONNECT_SECONDS
        else Verdict.not_yet(problem or "the nodes connect to each other", kind="brpc")
    )


def _start_and_check_streams(ctx: Context) -> Verdict:
    """Bring each stream in the journal one step closer to running on all nodes. Check whether all of them do."""
    ctx.refresh_database_nodes()
    failed = ctx.handover.notes.setdefault("failed_streams", {})
    streams = [item for item in read_streams(ctx.engine) if item.name in ctx.observed.journal.streams]
    waiting = [item for item in streams if not item.runs_on_all_nodes(ctx.observed) and item.name not in failed]
    for stream in waiting:
        if stream.is_started:
            _switch(ctx, stream, "off")
        elif not stream.has_job and (problem := _try_to_start(ctx, stream)):
            failed[stream.name] = problem
            ctx.warn(
                f"stream {stream.name} does not start: {problem}. Correct that and run playbook start, or drop it."
            )
    if waiting:
        return Verdict.not_yet(f"stream {waiting[0].name} does not run on all nodes yet")
    if running := [item.name for item in streams if item.name not in failed]:
        ctx.report_progress(f"streams run on all nodes again: {', '.join(running)}")
    return DONE


def _try_to_start(ctx: Context, stream: StreamState) -> str:
    """Start a stream. Return why that is useless; "" if it may have worked."""
    starts = ctx.handover.notes.setdefault("stream_starts", {})
    starts[stream.name] = starts.get(stream.name, 0) + 1
    if starts[stream.name] > _MAX_STARTS:
        return stream.error or "it ends at once"
    try:
        _switch(ctx, stream, "on")
    except EngineError as error:
        if error.reason != "sql":
            raise
        return error.text if starts[stream.name] == _MAX_STARTS else ""
    return ""


def _note_in_journal(ctx: Context, streams: t.Iterable[StreamState]) -> None:
    journal = ctx.observed.journal
    if new := {stream.name: format_utc() for stream in streams if stream.name not in journal.streams}:
        ctx.write_journal(replace(journal, streams={**journal.streams, **new}))


def _switch(ctx: Context, stream: StreamState, state: str) -> None:
    statement = f"ALTER STREAM {quote_identifier(stream.name)} SET OPTIONS (enable = '{state}')"
    ctx.engine.run_sql_in_pod(statement, repeatable=True)


PARTS = {
    Kind.STREAMS: [Part(start_streams)],
}
