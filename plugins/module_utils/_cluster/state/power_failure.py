# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Judges what a power failure would do to the time series of a cluster. Relational data is always synced. Pure."""

from __future__ import annotations

import typing as t

from ..._common.data_journal import DATA_JOURNAL, KERNEL_RISK, SAFE_KERNELS, is_kernel_too_old
from ..._common.wording import user_option_name
from ..._engine import start_command
from ..._engine.durability import (
    AUTO,
    RELEASES_PROVEN_FOR_JOURNAL,
    SAFE_DEFAULTS,
    SETTINGS,
    SYNC_FILES,
    WAL_LEVEL,
    Mode,
    find_mode_of_level,
)
from ..._engine.profiles import Version
from .journal import Journal
from .observed import Observed
from .pods import find_database_container
from .releases import format_version, running_releases

CHOSEN_MODE = "durability"  # key in the journal's settings: the mode that `auto` stands for
SETTING_NAMES = (SYNC_FILES, WAL_LEVEL, *SAFE_DEFAULTS)
NODE_LEVEL_QUERY = "SELECT wal_level FROM kwdb_internal.kwdb_tse_info"  # the level that the node really uses
_BUSY_SHARE = 0.8  # of the time in which a node waits for its disk
_VOLATILE_FILE_SYSTEMS = ("overlay", "fuse.fuse-overlayfs", "tmpfs", "ramfs")


class Mount(t.NamedTuple):
    """How a pod's store is mounted."""

    file_system: str
    options: tuple[str, ...]
    kernel: str = ""  # its release; "" if that is unknown

    @property
    def obstacle(self) -> str:
        """Why mode `journal` does not hold here; "" if it does."""
        if self.file_system != "ext4":
            return self.file_system
        if DATA_JOURNAL not in self.options:
            return "ext4 without data=journal"
        return "ext4 with nobarrier" if {"nobarrier", "barrier=0"}.intersection(self.options) else ""


class Syncing(t.NamedTuple):
    """What a running cluster does to get time series onto its disks."""

    settings: t.Mapping[str, str]  # those that the release has
    mounts: t.Mapping[str, Mount]  # by pod; only read in mode `journal`

    @property
    def changeable_settings(self) -> dict[str, str]:
        """The settings that a run may change. On a mount that does not suit `journal`, the present level may be safer."""
        is_unfit = any(mount.obstacle for mount in self.mounts.values())
        return {name: value for name, value in self.settings.items() if not (is_unfit and name == WAL_LEVEL)}


class PowerFailureRisk(t.NamedTuple):
    """The effect of a power failure of all machines."""

    synced: bool | None  # whether every node syncs rows before it acknowledges them; None if that is unknown
    why: str


def resolve_mode(durability: str | None, journal: Journal) -> Mode:
    """Return the mode that a value of option `durability` stands for."""
    if durability == AUTO:
        return next((mode for mode in Mode if mode == journal.settings.get(CHOSEN_MODE)), Mode.SYNC)
    return Mode(durability or Mode.FAST)


def describe_unfit_mounts(mounts: t.Mapping[str, Mount]) -> str:
    """Return which volumes do not suit mode `journal`; "" if all do."""
    return _describe_places({pod: mount.obstacle for pod, mount in mounts.items() if mount.obstacle})


def describe_old_kernels(mounts: t.Mapping[str, Mount]) -> str:
    """Return which volumes have data=journal on a kernel that is too old for it; "" if none has."""
    return _describe_places(
        {
            pod: f"{mount.file_system} with {DATA_JOURNAL} under Linux {mount.kernel}"
            for pod, mount in mounts.items()
            if DATA_JOURNAL in mount.options and is_kernel_too_old(mount.kernel)
        }
    )


def warn_of_mounts(name: str, mounts: t.Mapping[str, Mount]) -> list[str]:
    """Return warnings about mounts that endanger the stores in every mode."""
    warnings = []
    volatile = {pod: mount.file_system for pod, mount in mounts.items() if mount.file_system in _VOLATILE_FILE_SYSTEMS}
    if volatile:
        warnings.append(
            f"{name}: {_describe_places(volatile)}, which may be erased when its Kubernetes node restarts. To keep the "
            f"data, take a backup, and move it to a {user_option_name('local_path')} or "
            f"{user_option_name('storage_class')} on a disk. On Talos, add that path to the kubelet's extraMounts."
        )
    if old := describe_old_kernels(mounts):
        warnings.append(
            f"{name}: {old}, so {KERNEL_RISK}. Use {SAFE_KERNELS}, or {user_option_name('durability')}=sync without "
            f"{DATA_JOURNAL}."
        )
    return warnings


def _describe_places(place_by_pod: t.Mapping[str, str]) -> str:
    pods_by_place: dict[str, list[str]] = {}
    for pod, place in place_by_pod.items():
        pods_by_place.setdefault(place, []).append(pod)
    return "; ".join(f"the data of {', '.join(pods)} is on {place}" for place, pods in pods_by_place.items())


def describe_unproven_releases(releases: t.Iterable[Version]) -> str:
    """Return with which of these releases mode `journal` was not tested; "" if it was with all."""
    unproven = ", ".join(map(format_version, sorted(set(releases).difference(RELEASES_PROVEN_FOR_JOURNAL))))
    return f"journal was not tested with KWDB {unproven}" if unproven else ""


def format_cure_for_mounts() -> str:
    option = user_option_name("durability")
    return f"Mount these volumes as ext4 with data=journal ({SAFE_KERNELS}), or run deploy with {option}=sync"


def format_cure_for_slow_syncs() -> str:
    option = user_option_name("durability")
    return f"Send several rows of a device in one statement, or use {option}=journal ({SAFE_KERNELS})"


def describe_waiting_writes(waiting_shares: t.Mapping[str, float]) -> str:
    """Return which nodes have hardly done anything but wait for their disks; "" if there are none."""
    busy = [f"{pod} ({100 * share:.0f} %)" for pod, share in waiting_shares.items() if share >= _BUSY_SHARE]
    if not busy:
        return ""
    return f"WAITED FOR THE DISK in the last second on {', '.join(busy)}. {format_cure_for_slow_syncs()}"


def judge_power_failure(
    observed: Observed, syncing: Syncing, level_by_pod: t.Mapping[str, str]
) -> PowerFailureRisk | None:
    """Return the risk, from the cluster settings and what each node uses; None if the release has no such settings."""
    if WAL_LEVEL not in syncing.settings:
        return None
    mode = resolve_mode(observed.stored_options.get("durability"), observed.journal)
    if loss := _explain_loss_by_settings(mode, syncing.settings) or _explain_loss_in_pods(
        observed, syncing, level_by_pod
    ):
        return PowerFailureRisk(False, loss)
    answered = set(level_by_pod).intersection(syncing.mounts) if mode is Mode.JOURNAL else set(level_by_pod)
    if silent := sorted(set(observed.ready_pods) - answered):
        return PowerFailureRisk(None, f"time series should be synced, but {', '.join(silent)} could not be asked")
    if mode is Mode.JOURNAL and (unproven := describe_unproven_releases(running_releases(observed))):
        return PowerFailureRisk(None, f"time series should be synced, but {unproven}")
    in_force = find_mode_of_level(syncing.settings[WAL_LEVEL])
    return PowerFailureRisk(True, f"every node syncs rows of time series before it acknowledges them ({in_force})")


_LOSS = "a power failure can lose the last minute of time series"


def _format_switch() -> str:
    return f"Set {user_option_name('durability')} to journal or sync"


def _explain_loss_by_settings(mode: Mode, settings: t.Mapping[str, str]) -> str:
    damage = f"{_LOSS}, and damage all stores"
    if SYNC_FILES not in settings:
        return f"{damage}. Only KWDB 3.1 and later can sync them"
    safe_values = {name: (value,) for name, value in SETTINGS[mode].items()} | SAFE_DEFAULTS
    if settings[SYNC_FILES] != "true":
        damage = f"{_LOSS}, and soon after a start all of them"
    unsafe = [
        f"{name} is {settings[name]}, not {values[0]}"
        for name, values in safe_values.items()
        if settings.get(name, values[0]) not in values
    ]
    if unsafe:
        return f"{damage}: {', '.join(unsafe)}. Check {user_option_name('settings')}, and run deploy"
    if mode is Mode.FAST and find_mode_of_level(settings[WAL_LEVEL]) is not Mode.SYNC:
        return f"{damage}. {_format_switch()}"
    return ""


def _explain_loss_in_pods(observed: Observed, syncing: Syncing, level_by_pod: t.Mapping[str, str]) -> str:
    if unfit := describe_unfit_mounts(syncing.mounts):
        return f"{_LOSS}: {unfit}. {format_cure_for_mounts()}"
    have_script = all(start_command.has_sync_script(find_database_container(pod)) for pod in observed.pods.values())
    if behind := sorted(pod for pod, level in level_by_pod.items() if level != syncing.settings[WAL_LEVEL]):
        remedy = "Pods correct that soon after their start, or log why they cannot" if have_script else _format_switch()
        return f"{_LOSS}: {WAL_LEVEL} is not in force on {', '.join(behind)}. {remedy}"
    return "" if have_script else f"{_LOSS} once a pod has restarted: it forgets {WAL_LEVEL}. {_format_switch()}"
