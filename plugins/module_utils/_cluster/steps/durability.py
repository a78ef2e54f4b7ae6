# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Brings the mode of option `durability` into force."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason, TaskError
from ..._engine.durability import ATOMICITY, AUTO, SYNC_FILES, WAL_LEVEL, Mode
from ..context import disks
from ..context.context import Context
from ..plan import durability as planned
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state.power_failure import (
    CHOSEN_MODE,
    Syncing,
    describe_unfit_mounts,
    format_cure_for_mounts,
    resolve_mode,
    warn_of_mounts,
)
from ..state.releases import running_releases
from .hardening import set_and_wait
from .health import raise_if_silent_pod_has_crashed
from .part import Part

# After these steps, a pod may have another volume, or the cluster another mode.
_NEED_FIT_VOLUMES = frozenset({Kind.DURABILITY, Kind.SCALE_OUT, Kind.JOIN, Kind.RENEW})


def refuse_unfit_volumes(ctx: Context) -> None:
    """Raise Refusal if the user asks for mode `journal` on other volumes. The pods need not be ready."""
    if ctx.spec.durability == Mode.JOURNAL:
        planned.refuse_unfit_mounts(ctx.observed, disks.read_mounts(ctx, ctx.observed.expected_pods()))


def set_first_mode(ctx: Context) -> None:
    """Choose and set the mode of a cluster whose pods serve for the first time, and report it."""
    settings = ctx.engine.read_settings((SYNC_FILES, WAL_LEVEL, ATOMICITY)) if ctx.profile.has_time_series else {}
    if WAL_LEVEL not in settings:
        return
    refuse_unfit_volumes(ctx)
    reason = ""
    if ctx.spec.durability == AUTO and CHOSEN_MODE not in ctx.observed.journal.settings:
        syncing = Syncing(settings, disks.read_mounts(ctx, ctx.observed.ready_pods))
        chosen, reason = planned.choose_mode(ctx.spec, ctx.observed, syncing)
        _note(ctx, {CHOSEN_MODE: chosen.value})
        if chosen is Mode.SYNC:
            for warning in planned.warn_of_lost_last_write(ctx.spec, running_releases(ctx.observed)):
                ctx.warn(warning)
    _change_settings(ctx, settings)
    _report_mode(ctx, reason)


def bring_mode_into_force(ctx: Context, step: Step) -> None:
    syncing = Syncing(ctx.engine.read_settings((SYNC_FILES, WAL_LEVEL)), disks.read_mounts_for_journal(ctx))
    if WAL_LEVEL in _change_settings(ctx, syncing.changeable_settings):
        _report_mode(ctx)


def _change_settings(ctx: Context, settings: t.Mapping[str, str]) -> t.Collection[str]:
    """Give the settings the values of the mode, and return the names of those that had others."""
    differences = planned.list_setting_changes(ctx.spec, ctx.observed.journal, settings)
    values = {name: wanted for name, (_present, wanted) in differences.items()}
    if ctx.spec.has_sync_script:
        _note(ctx, values)  # first, so that a later run can take them back
    for name, value in values.items():
        set_and_wait(ctx, name, value)
    journal = ctx.observed.journal
    hardened = {name: value for name, value in journal.hardened.items() if name not in values}
    ctx.write_journal(replace(journal, settings={**journal.settings, **values}, hardened=hardened))
    return values


def _note(ctx: Context, notes: t.Mapping[str, str]) -> None:
    journal = ctx.observed.journal
    ctx.write_journal(replace(journal, settings={**journal.settings, **notes}))


def _report_mode(ctx: Context, reason: str = "") -> None:
    mode = resolve_mode(ctx.spec.durability, ctx.observed.journal)
    ctx.report_progress(f"durability is {mode}" + (f", because {reason}" if reason else ""))
    ctx.report_progress(planned.describe_write_limit(ctx.spec, mode, disks.measure_sync_seconds(ctx)))


def check_volumes_after_run(ctx: Context, done: t.Sequence[Kind | None]) -> None:
    """Warn of unsafe mounts, and if mode `journal` does not hold in a pod.

    For the latter, raise TaskError instead if the kinds of steps in `done` call for it. This comes last in a run, so that
    it never holds up a repair or the renewal of certificates.
    """
    mounts = disks.read_mounts(ctx, ctx.observed.ready_pods)
    silent = [pod for pod in ctx.observed.ready_pods if pod not in mounts]
    if silent and done:
        raise_if_silent_pod_has_crashed(ctx, silent)
    for warning in warn_of_mounts(ctx.spec.name, mounts):
        ctx.warn(warning)
    if resolve_mode(ctx.spec.durability, ctx.observed.journal) is not Mode.JOURNAL:
        return
    if unfit := describe_unfit_mounts(mounts):
        problem, remedy = f"with durability journal a power failure can lose rows: {unfit}", format_cure_for_mounts()
    elif silent:
        problem = f"durability journal depends on the mount of {', '.join(silent)}, which cannot be read"
        remedy = "Run playbook status, and look at its line about power"
    else:
        return
    if _NEED_FIT_VOLUMES.intersection(done):
        raise TaskError(f"all steps are done, but {problem}", Reason.DURABILITY, f"{remedy}.")
    ctx.warn(f"{ctx.spec.name}: all steps are done, but {problem}. {remedy}.")


PARTS = {
    Kind.DURABILITY: [Part(bring_mode_into_force)],
}
