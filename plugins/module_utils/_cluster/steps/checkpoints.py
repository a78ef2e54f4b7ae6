# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps the time short in which a killed node would mix up its devices: from a range's leaving to the next checkpoint.

The journal has the interval of checkpoints from before, so that any later run restores it.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.times import parse_duration
from ..._engine import series_log
from ..._engine.errors import EngineError
from ..._engine.series_log import CHECKPOINT_INTERVAL, DEFAULT_INTERVAL, SHORT_INTERVAL_SECONDS
from ..._sql.objects.change import quote_literal
from ..context.context import Context
from ..context.pod_scripts import run_in_each_pod
from ..context.replica_check import read_logs
from ..context.waiting import wait_until_done
from ..plan.step import Step
from ..state.releases import running_releases
from ..state.verdict import DONE, Verdict
from .rollout.release_gates import find_time_series

_LONGEST_WAIT = 75.0  # seconds; the running interval ends first, which by default is a minute


def _may_mix_devices(ctx: Context) -> bool:
    return ctx.profile.has_time_series and any(map(series_log.may_mix_devices, running_releases(ctx.observed)))


def make_frequent(ctx: Context) -> None:
    """Shorten the interval of checkpoints, if there are time series and a running release needs that."""
    if not _may_mix_devices(ctx):
        return
    interval = ctx.engine.read_settings([CHECKPOINT_INTERVAL]).get(CHECKPOINT_INTERVAL)
    if interval is None or (parse_duration(interval) or 0) <= SHORT_INTERVAL_SECONDS or not find_time_series(ctx):
        return
    journal = ctx.observed.journal
    ctx.write_journal(replace(journal, hardened={**journal.hardened, CHECKPOINT_INTERVAL: interval}))
    try:
        _set_interval(ctx, f"'{SHORT_INTERVAL_SECONDS}s'")
    except EngineError as error:
        if error.reason != "sql":
            raise
        ctx.write_journal(journal)  # a read-only cluster refuses settings, but can move ranges
        ctx.report_progress(f"{CHECKPOINT_INTERVAL} stays {interval}: {error.text}")
        return
    ctx.report_progress(f"{CHECKPOINT_INTERVAL} is {SHORT_INTERVAL_SECONDS}s while ranges move")


def restore_interval(ctx: Context) -> None:
    hardened = dict(ctx.observed.journal.hardened)
    interval = hardened.pop(CHECKPOINT_INTERVAL, None)
    if interval is None:
        return
    _set_interval(ctx, "DEFAULT" if interval == DEFAULT_INTERVAL else quote_literal(interval))
    ctx.write_journal(replace(ctx.observed.journal, hardened=hardened))
    ctx.report_progress(f"{CHECKPOINT_INTERVAL} is {interval} again")


def _set_interval(ctx: Context, value: str) -> None:
    ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {CHECKPOINT_INTERVAL} = {value}", repeatable=True)


def wait_until_frequent(ctx: Context, step: Step) -> None:
    """Wait until the step's node has taken up the short interval."""

    def is_waiting() -> bool:
        output = run_in_each_pod(ctx, [step.pod], series_log.READ_LAST_CHECKPOINTS).get(step.pod)
        return output is not None and not series_log.has_frequent_checkpoints(output)

    if CHECKPOINT_INTERVAL in ctx.observed.journal.hardened:
        _wait_for_checkpoint(ctx, is_waiting, f"{step.pod} ends its running interval of checkpoints, within a minute")


def wait_until_moves_are_covered(ctx: Context) -> None:
    """Wait until each node that has just given up a range has written a checkpoint, so that it may be killed."""
    if _may_mix_devices(ctx):
        why = "a range has just left a node, which writes a checkpoint within a minute"
        _wait_for_checkpoint(ctx, lambda: any(log.needs_checkpoint for log in read_logs(ctx).values()), why)


def _wait_for_checkpoint(ctx: Context, is_waiting: t.Callable[[], bool], why: str) -> None:
    """Wait for a condition, but go on without it after the longest wait: it only lowers a risk."""
    step_id = ctx.run_progress.step

    def check_checkpoint() -> Verdict:
        waited = ctx.handover.timers.checkpoint.count_seconds_true(step_id)
        return Verdict.not_yet(why, may_last=_LONGEST_WAIT * 2) if waited < _LONGEST_WAIT and is_waiting() else DONE

    wait_until_done(ctx, check_checkpoint, step_id)
