# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps the time short in which a killed node would mix up its devices: from their leaving to the next checkpoint."""

from __future__ import annotations

import typing as t

from ..._common.log import suppress
from ..._common.times import parse_duration
from ..._engine import series_log
from ..._engine.errors import EngineError
from ..._engine.profiles import Version
from ..._engine.series_log import CHECKPOINT_INTERVAL, DEFAULT_INTERVAL, SHORT_INTERVAL_SECONDS
from ..context.context import Context
from ..context.pod_scripts import run_in_each_pod
from ..context.replica_check import read_logs
from ..context.waiting import wait_until_done
from ..plan.step import Step
from ..state.releases import find_release_of_image, running_releases
from ..state.verdict import DONE, Verdict
from . import temporary_settings
from .rollout.release_gates import find_time_series

_LONGEST_WAIT = 75.0  # seconds; the running interval ends first, which by default is a minute
_NO_CHECKPOINT = (
    f"the run has waited {_LONGEST_WAIT:.0f} s in vain for a checkpoint of the time series, and has gone on without. "
    "A node that is killed before its next one can give devices the values of others (docs/en/known-issues.md). "
    "Playbook status reports such a node as suspect."
)


def _may_mix_devices(ctx: Context) -> bool:
    """Return whether a release that may replay the nodes' logs has the fault. In an upgrade, the new one does that."""
    releases: set[Version | None] = {*running_releases(ctx.observed)}
    if ctx.spec.image and ctx.spec.image != ctx.observed.image:
        releases.add(find_release_of_image(ctx.observed, ctx.spec.image))
    return ctx.profile.has_time_series and any(map(series_log.may_mix_devices, releases))


def make_frequent(ctx: Context, duration: str) -> None:
    """Shorten the interval of checkpoints, if there are time series and a release needs that.

    `duration` tells the user how long that lasts.
    """
    if not _may_mix_devices(ctx):
        return
    interval = ctx.engine.read_settings([CHECKPOINT_INTERVAL]).get(CHECKPOINT_INTERVAL)
    if interval is None or (parse_duration(interval) or 0) <= SHORT_INTERVAL_SECONDS or not find_time_series(ctx):
        return
    temporary_settings.change(
        ctx, CHECKPOINT_INTERVAL, old=interval, new=f"{SHORT_INTERVAL_SECONDS}s", duration=duration
    )


def restore_interval(ctx: Context) -> None:
    temporary_settings.restore(ctx, CHECKPOINT_INTERVAL, default=DEFAULT_INTERVAL)
    ctx.handover.notes.pop("first_checkpoints", None)


def reset_interval_after_removal(ctx: Context, _step: Step) -> None:
    """Reset the short interval with which a removed cluster has left its stores. Its journal is gone."""
    if not ctx.profile.has_time_series or CHECKPOINT_INTERVAL in (ctx.spec.values.get("settings") or ()):
        return
    with suppress(EngineError):  # a read-only cluster refuses settings
        interval = ctx.engine.read_settings([CHECKPOINT_INTERVAL]).get(CHECKPOINT_INTERVAL)
        if interval and parse_duration(interval) == SHORT_INTERVAL_SECONDS:
            temporary_settings.set_value(ctx, CHECKPOINT_INTERVAL, None)
            ctx.report_progress(f"{CHECKPOINT_INTERVAL} is {DEFAULT_INTERVAL} again")


def wait_until_frequent(ctx: Context, pods: t.Collection[str]) -> None:
    """Wait until the nodes of these pods have taken up the short interval.

    Each has to log a new checkpoint: its last ones may be those of an earlier run, with a long interval since.
    """

    def is_frequent(pod: str, output: str) -> bool:
        first_output = ctx.handover.notes.setdefault("first_checkpoints", {}).setdefault(pod, output)
        return output != first_output and series_log.has_frequent_checkpoints(output)

    def is_waiting() -> bool:
        outputs = run_in_each_pod(ctx, pods, series_log.READ_LAST_CHECKPOINTS)
        return bool([pod for pod, output in outputs.items() if not is_frequent(pod, output)])

    if CHECKPOINT_INTERVAL in ctx.observed.journal.hardened:
        _wait_for_checkpoint(ctx, is_waiting, "the running interval of checkpoints has to end, within a minute")


def prepare_for_kill(ctx: Context) -> None:
    """Let checkpoints cover the devices that have left a node, and those that leave until all nodes have drained."""
    if ctx.observed.nodes is None:  # a removal has not asked for them
        ctx.refresh_database_nodes()
    if not _may_mix_devices(ctx):
        return
    make_frequent(ctx, "until the nodes have stopped")
    wait_until_frequent(ctx, ctx.observed.ready_pods)
    why = "a range has just left a node, which writes a checkpoint within a minute"
    _wait_for_checkpoint(ctx, lambda: any(log.needs_checkpoint for log in read_logs(ctx).values()), why)


def _wait_for_checkpoint(ctx: Context, is_waiting: t.Callable[[], bool], why: str) -> None:
    """Wait for a condition, but warn and go on after the longest wait: it only lowers a risk."""
    step_id = ctx.run_progress.step

    def check_checkpoint() -> Verdict:
        waited = ctx.handover.timers.checkpoint.count_seconds_true(step_id)
        if not is_waiting():
            return DONE
        if waited < _LONGEST_WAIT:
            return Verdict.not_yet(why, may_last=_LONGEST_WAIT * 2)
        ctx.warn(_NO_CHECKPOINT)
        return DONE

    wait_until_done(ctx, check_checkpoint, step_id)
