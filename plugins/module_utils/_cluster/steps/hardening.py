# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes acknowledged rows durable before all nodes stop, and restores the settings afterwards.

The last nodes of a cluster never end by themselves, so they are killed. With some settings they have acknowledged rows
of time series only in memory. A node that turns on its write-ahead log first writes a checkpoint, and only then shows
the new value (KWDB/KWDB: TSEngineImpl::UpdateSetting, settings/updater.go). So devices may write until the end.
"""

from __future__ import annotations

from dataclasses import replace

from ..._engine.durability import SAFE_AT_LEVEL_1, WAL_LEVEL
from ..._engine.errors import EngineError
from ..._sql.objects.change import quote_literal
from ..context.context import Context
from ..context.waiting import wait_until_done
from ..plan.step_kinds import Kind
from ..state.releases import running_releases, should_database_answer
from ..state.verdict import DONE, Verdict
from . import checkpoints, rebalancing
from .part import Part

# For each setting, the values with which a killed node keeps its rows. The first one is set if it has another.
_DURABLE_VALUES = {WAL_LEVEL: ("2", "1", "3"), "ts.raft_log.sync_period": ("0s", "00:00:00")}
_STILL_APPLYING = "setting updated but timed out"


def make_rows_durable(ctx: Context) -> None:
    """Change the settings with which a killed node would lose rows, and wait until each node has done so.

    If the database is down in part and does not answer, go on without: the stop may be its repair.
    """
    if not ctx.profile.has_time_series or not ctx.observed.ready_pods:
        return
    try:
        if unsafe := _read_unsafe_settings(ctx):
            journal = ctx.observed.journal
            ctx.write_journal(replace(journal, hardened={**journal.hardened, **unsafe}))
        for name in unsafe:
            set_and_wait(ctx, name, _DURABLE_VALUES[name][0])
        if names := [name for name in ctx.observed.journal.hardened if name in _DURABLE_VALUES]:
            wait_until_done(ctx, lambda: _check_each_node_is_durable(ctx), ctx.run_progress.step, poll_seconds=1.0)
            changed = ", ".join(f"{name} is {_DURABLE_VALUES[name][0]}" for name in names)
            ctx.report_progress(f"every node has its rows on disk: {changed} until the nodes have started again")
        checkpoints.prepare_for_kill(ctx)
    except EngineError as error:
        if should_database_answer(ctx.observed):
            raise
        ctx.report_progress(f"could not check whether the write-ahead log is on: {error}")


def _read_unsafe_settings(ctx: Context, pod: str | None = None) -> dict[str, str]:
    """Return the settings that have a value with which a killed node loses rows, as this or any pod knows them."""
    values = ctx.engine.read_settings(_DURABLE_VALUES, pod)
    is_older = any(release < SAFE_AT_LEVEL_1 for release in running_releases(ctx.observed))
    return {
        name: value
        for name, value in values.items()
        if value not in _DURABLE_VALUES[name] or (is_older and (name, value) == (WAL_LEVEL, "1"))
    }


def _check_each_node_is_durable(ctx: Context) -> Verdict:
    ctx.refresh_pods()
    for pod in ctx.observed.ready_pods:
        if _read_unsafe_settings(ctx, pod):
            return Verdict.not_yet(f"{pod} is writing its rows to disk", pod=pod)
    return DONE


def restore_settings(ctx: Context) -> None:
    """Give the settings that a run has changed for a while their earlier values."""
    checkpoints.restore_interval(ctx)
    rebalancing.resume(ctx)
    hardened = ctx.observed.journal.hardened
    for name in _DURABLE_VALUES:
        if name in hardened:
            set_and_wait(ctx, name, hardened[name])
            ctx.report_progress(f"{name} is {hardened[name]} again")
    if hardened:
        ctx.write_journal(replace(ctx.observed.journal, hardened={}))


def set_and_wait(ctx: Context, name: str, value: str) -> None:
    """Set a cluster setting. Another level needs a checkpoint, for which the statement waits only ten seconds."""
    literal = value if value.isdigit() or value == "true" else quote_literal(value)
    statement = f"SET CLUSTER SETTING {name} = {literal}"

    def try_to_set() -> Verdict:
        try:
            ctx.engine.run_sql_in_pod(statement, repeatable=True, timeout=ctx.spec.wait_timeout)
        except EngineError as error:
            if _STILL_APPLYING not in error.text:
                raise
            return Verdict.not_yet(f"{error.pod} is writing its rows to disk", pod=error.pod)
        return DONE

    if not try_to_set().done:
        wait_until_done(ctx, try_to_set, ctx.run_progress.step)


PARTS = {
    Kind.RELAX: [Part(lambda ctx, _step: restore_settings(ctx))],
}
