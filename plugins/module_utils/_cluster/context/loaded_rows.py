# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Secures the rows of time series that a restore, rebuild or rollback has loaded.

Until the next checkpoint, a crash can lose them although they were acknowledged and compared (docs/en/known-issues.md).
"""

from __future__ import annotations

import time
import typing as t
from copy import copy

from ..._common.log import suppress
from ..._common.times import parse_duration
from ..._engine import series_log
from ..._engine.errors import EngineError
from ..._engine.series_log import CHECKPOINT_INTERVAL, Checkpoints
from ..._kube.errors import KubeError
from ..state.releases import running_releases
from .context import Context
from .pod_scripts import run_in_each_pod

Crashes = frozenset[tuple[str, float]]  # each is a pod, and the Unix time at which it has started again

_LONGEST_WAIT = 180.0  # seconds; the interval of a minute, and two checkpoints that write much
_FIRST_RELEASE_THAT_LOGS_CHECKPOINTS = (3, 1, 0)


def list_crashes(ctx: Context) -> Crashes:
    outputs = run_in_each_pod(ctx, ctx.refresh_pods(), series_log.build_events_script(series_log.MOST_FILES))
    logs = {pod: log for pod, output in outputs.items() if (log := series_log.parse_events(output))}
    return frozenset(
        (pod, start) for pod, log in logs.items() for start in (*log.unclean_starts, *log.wal_discarded_at)
    )


def secure_rows(
    ctx: Context, earlier: Crashes, load_again: t.Callable[[], None], warn: t.Callable[[str], None]
) -> None:
    """Wait for a checkpoint. After any crash but the earlier ones, call `load_again` to load what is missing, and repeat."""
    ctx = copy(ctx)
    ctx.deadline = None  # the run's next call would load the rows again, and begin the wait anew
    while True:
        if obstacle := _wait_for_checkpoint(ctx):
            warn(describe_unsecured_rows(ctx.spec.name, obstacle))
        crashes = list_crashes(ctx) - earlier
        if not crashes:
            return
        earlier |= crashes
        pods = ", ".join(sorted({pod for pod, _start in crashes}))
        ctx.call.show(f"{pods} has crashed, so the rows of time series are compared again")
        warn(f"{ctx.spec.name}: {pods} has crashed while rows were loaded. Run playbook status to check its replicas.")
        load_again()


def describe_unsecured_rows(cluster_name: str, obstacle: str) -> str:
    return (
        f"{cluster_name}: a crash before the next checkpoint can lose the loaded rows of time series, and this run has "
        f"seen none, because {obstacle}. Keep the backup (docs/en/known-issues.md, Lost last write)."
    )


def _wait_for_checkpoint(ctx: Context) -> str:
    """Wait until each node that serves has begun and ended a checkpoint. Return why that was not seen; "" if it was."""
    if obstacle := _explain_why_waiting_is_in_vain(ctx):
        return obstacle
    ctx.call.show("waiting for a checkpoint of the time series, which comes within a minute")
    deadline = time.monotonic() + _LONGEST_WAIT
    first: dict[str, Checkpoints] = {}
    covered: set[str] = set()
    while time.monotonic() < deadline:
        ctx.refresh_pods()
        pods = set(ctx.observed.ready_pods)
        for pod, output in run_in_each_pod(ctx, pods - covered, series_log.READ_CHECKPOINTS).items():
            checkpoints = series_log.parse_checkpoints(output)
            if checkpoints is None:
                return f"the log of {pod} cannot be read (logs/TsEngine.*.log in its store)"
            if checkpoints.complete_until > first.setdefault(pod, checkpoints).begun_at:
                covered.add(pod)
        if pods and pods <= covered:
            return ""
        try:
            ctx.wait_for_pod_change()
        except KubeError as error:
            if error.status != 403:
                raise
            return "this account may not watch pods"
    return f"it has waited for {_LONGEST_WAIT:.0f} s in vain"


def _explain_why_waiting_is_in_vain(ctx: Context) -> str:
    with suppress(KubeError, EngineError):  # a node may have just crashed
        releases = running_releases(ctx.refresh_database_nodes())
        if releases and max(releases) < _FIRST_RELEASE_THAT_LOGS_CHECKPOINTS:
            return "this release does not log them"
        interval = ctx.engine.read_settings([CHECKPOINT_INTERVAL]).get(CHECKPOINT_INTERVAL, "")
        if (parse_duration(interval) or 0) > _LONGEST_WAIT:
            return f"{CHECKPOINT_INTERVAL} is {interval}"
    return ""
