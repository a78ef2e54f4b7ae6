# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Judges what a power failure would do to the time series of a cluster. Pure.

Relational data is always synced. docs/en/durability.md has the measurements behind the verdicts.
"""

from __future__ import annotations

import typing as t

from ..._common.wording import user_option_name
from ..._engine import start_command
from .observed import Observed
from .pods import find_database_container

WAL_LEVEL, SYNC_FILES = "ts.wal.wal_level", "ts.force_sync_file.enabled"
SYNC_SETTINGS = {SYNC_FILES: "true", WAL_LEVEL: "1"}  # what `durability=sync` sets
_NO_SECOND_LOG, _RAFT_SYNC_PERIOD = "ts.raftlog_combine_wal.enabled", "ts.raft_log.sync_period"
_SAFE_VALUES = {
    SYNC_FILES: ("true",),
    WAL_LEVEL: ("1",),
    _NO_SECOND_LOG: ("false",),
    _RAFT_SYNC_PERIOD: ("0s", "00:00:00"),
}
SETTING_NAMES = tuple(_SAFE_VALUES)
NODE_LEVEL_QUERY = "SELECT wal_level FROM kwdb_internal.kwdb_tse_info"  # the level that the node really uses


class PowerFailureRisk(t.NamedTuple):
    """The effect of a power failure of all machines."""

    synced: bool | None  # whether every node syncs rows before it acknowledges them; None if that is unknown
    why: str


def judge_power_failure(
    observed: Observed, settings: t.Mapping[str, str], level_by_pod: t.Mapping[str, str]
) -> PowerFailureRisk | None:
    """Return the risk, from the cluster settings and what each node uses; None if the release has no such settings."""
    if WAL_LEVEL not in settings:
        return None
    loss = "a power failure can lose the last minute of time series"
    damage = f"{loss}, and damage all stores"
    switch = f"Set {user_option_name('durability')}=sync, which writes slower"
    is_asked_for = observed.stored_options.get("durability") == "sync"
    if SYNC_FILES not in settings:
        return PowerFailureRisk(False, f"{damage}. Only KWDB 3.1 and later can sync them")
    unsafe = [name for name, values in _SAFE_VALUES.items() if settings.get(name, values[0]) not in values]
    if unsafe and not is_asked_for and set(unsafe) <= set(SYNC_SETTINGS):
        return PowerFailureRisk(False, f"{damage}. {switch}")
    if unsafe:
        wanted = ", ".join(f"{name} is {settings[name]}, not {_SAFE_VALUES[name][0]}" for name in unsafe)
        return PowerFailureRisk(False, f"{damage}: {wanted}. Correct that in {user_option_name('settings')}")
    if behind := sorted(pod for pod, level in level_by_pod.items() if level != settings[WAL_LEVEL]):
        remedy = "Pods correct that soon after their start" if is_asked_for else switch
        return PowerFailureRisk(False, f"{loss}: {WAL_LEVEL} is not in force on {', '.join(behind)}. {remedy}")
    if not all(start_command.has_sync_script(find_database_container(pod)) for pod in observed.pods.values()):
        return PowerFailureRisk(False, f"{loss} once a pod has restarted: it forgets {WAL_LEVEL}. {switch}")
    if silent := sorted(set(observed.ready_pods) - set(level_by_pod)):
        return PowerFailureRisk(None, f"time series should be synced, but {', '.join(silent)} could not be asked")
    return PowerFailureRisk(True, "every node syncs rows of time series before it acknowledges them")
