# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Secures the rows of time series that a restore, rebuild or rollback has loaded.

Until the next checkpoint, a crash can lose them although they were acknowledged and compared (docs/en/known-issues.md).
"""

from __future__ import annotations

import itertools
import math
import time
import typing as t
from copy import copy

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import parse_duration
from ..._engine import series_log
from ..._engine.errors import EngineError
from ..._engine.series_log import CHECKPOINT_INTERVAL, Checkpoints
from ..._kube.errors import KubeError
from ..state.releases import running_releases
from ..state.verdict import DONE, Verdict
from .context import Context
from .pod_scripts import run_in_each_pod
from .waiting import wait_until_done

Crashes = frozenset[tuple[str, float]]  # each is a pod, and the Unix time at which it has started again

_NOT_BACK = math.inf  # instead of that time
_LONGEST_WAIT = 180.0  # seconds; the interval of a minute, and two checkpoints that write much
_MOST_REPETITIONS = 3
_REMEDY = "Playbook status shows why. Correct the cause, and run again to continue."
_FIRST_RELEASE_THAT_LOGS_CHECKPOINTS = (3, 1, 0)


class _Sighting(t.NamedTuple):
    """What the wait for a checkpoint has seen."""

    crashes: Crashes
    obstacle: str = ""  # why it has not seen a checkpoint of each node


def list_crashes(ctx: Context) -> Crashes:
    """Return the crashes so far. A pod whose log cannot be read may be in the middle of one."""
    by_pod = _read_crashes(ctx, ctx.refresh_pods())
    unread = {(pod, _NOT_BACK) for pod in ctx.observed.expected_pods() if pod not in by_pod}
    return Crashes(unread.union(*by_pod.values()))


def _read_crashes(ctx: Context, pods: t.Iterable[str]) -> dict[str, Crashes]:
    """Return the crashes by pod, without the pods whose log cannot be read."""
    outputs = run_in_each_pod(ctx, pods, series_log.build_events_script(series_log.MOST_FILES))
    return {
        pod: Crashes((pod, start) for start in (*log.unclean_starts, *log.wal_discarded_at))
        for pod, output in outputs.items()
        if (log := series_log.parse_events(output))
    }


def secure_rows(
    ctx: Context, earlier: Crashes, load_again: t.Callable[[], None], warn: t.Callable[[str], None]
) -> Crashes:
    """Wait for a checkpoint. After any crash but the earlier ones, call `load_again` to load what is missing, and repeat.

    Return these new crashes. Raise TaskError if they do not end, or if a node stays down.
    """
    ctx = copy(ctx)
    ctx.deadline = None  # the run's next call would load the rows again, and begin the wait anew
    known = earlier
    for repetitions in itertools.count():
        crashes, obstacle = _wait_for_checkpoint(ctx, {pod for pod, start in known if start == _NOT_BACK})
        if obstacle:
            warn(describe_unsecured_rows(ctx.spec.name, obstacle))
        pods = ", ".join(sorted({pod for pod, _start in crashes - known}))
        if not pods:
            break
        if repetitions == _MOST_REPETITIONS:
            raise TaskError(f"{pods} keeps crashing, which can lose loaded rows", Reason.CONTAINER_CRASH, _REMEDY)
        known |= crashes
        ctx.call.show(f"{pods} has crashed, so the rows of time series are compared again")
        load_again()
    return known - earlier


def describe_unsecured_rows(cluster_name: str, obstacle: str) -> str:
    return (
        f"{cluster_name}: a crash before the next checkpoint can lose the loaded rows of time series, and this run has "
        f"seen none, because {obstacle}. Keep the backup (docs/en/known-issues.md, Lost last write)."
    )


def _wait_for_checkpoint(ctx: Context, formerly_down: t.Collection[str]) -> _Sighting:
    """Wait until each node has begun and ended a checkpoint, and its log has told afterwards whether it has crashed."""
    if sighting := _look_without_waiting(ctx):
        return sighting
    ctx.call.show("waiting for a checkpoint of the time series, which comes within a minute")
    deadline = time.monotonic() + _LONGEST_WAIT
    first: dict[str, Checkpoints] = {}
    covered: dict[str, Crashes] = {}
    awaited = set(ctx.observed.expected_pods()).difference(formerly_down)

    def check_checkpoints() -> Verdict:
        ctx.refresh_pods()
        awaited.update(ctx.observed.ready_pods)
        for pod, output in run_in_each_pod(ctx, awaited - covered.keys(), series_log.READ_CHECKPOINTS).items():
            checkpoints = series_log.parse_checkpoints(output)
            if checkpoints and checkpoints.complete_until > first.setdefault(pod, checkpoints).begun_at:
                covered.update(_read_crashes(ctx, [pod]))
        if (covered and awaited <= covered.keys()) or time.monotonic() > deadline:
            return DONE
        why = f"not yet in the log of {', '.join(sorted(awaited - covered.keys()))}"
        return Verdict.not_yet(why, may_last=_LONGEST_WAIT * 2)

    try:
        wait_until_done(ctx, check_checkpoints, "checkpoint")
    except KubeError as error:
        if error.status != 403:
            raise
        log_ignored_error()
        return _Sighting(list_crashes(ctx), "this account may not watch pods")
    if covered and awaited <= covered.keys():
        return _Sighting(Crashes().union(*covered.values()))
    pending = sorted(awaited - covered.keys())
    if down := [pod for pod in pending if pod not in (*ctx.observed.ready_pods, *formerly_down)]:
        raise TaskError(f"{', '.join(down)} is down, and may have lost loaded rows", Reason.TIMEOUT, _REMEDY)
    pods = ", ".join(pending) or "a node"
    crashes = list_crashes(ctx).union(*covered.values())
    return _Sighting(crashes, f"it has waited for {pods} for {_LONGEST_WAIT:.0f} s")


def _look_without_waiting(ctx: Context) -> _Sighting | None:
    """Return what can be seen at once, if no wait would show a checkpoint."""
    with suppress(KubeError, EngineError):  # a node may have just crashed
        releases = running_releases(ctx.refresh_database_nodes())
        if releases and max(releases) < _FIRST_RELEASE_THAT_LOGS_CHECKPOINTS:
            return _Sighting(Crashes(), "this release does not log them")
        interval = ctx.engine.read_settings([CHECKPOINT_INTERVAL]).get(CHECKPOINT_INTERVAL, "")
        if (parse_duration(interval) or 0) > _LONGEST_WAIT:
            return _Sighting(list_crashes(ctx), f"{CHECKPOINT_INTERVAL} is {interval}")
    return None
