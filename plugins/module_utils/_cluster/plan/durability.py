# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses the mode of option `durability`, and plans its cluster settings. Values in option `settings` win. Pure."""

from __future__ import annotations

import typing as t

from ..._common.data_journal import SAFE_KERNELS
from ..._common.errors import InputError, Reason, Refusal
from ..._common.wording import user_option_name
from ..._engine import durability
from ..._engine.durability import ATOMICITY, AUTO, DEFAULT_LEVEL, SAFE_AT_LEVEL_1, SETTINGS, SYNC_FILES, WAL_LEVEL, Mode
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state import power_failure
from ..state.journal import Journal
from ..state.observed import Observed
from ..state.power_failure import Mount, Syncing, describe_unfit_mounts, describe_unproven_releases, resolve_mode
from ..state.releases import (
    find_release_of_image,
    format_version,
    list_pods_crashing_beside_new_release,
    running_releases,
    should_database_answer,
)
from ..state.snapshot import Stage
from .step import Changes, Step
from .step_kinds import Kind


def is_mode_compared(spec: Spec, observed: Observed) -> bool:
    """Return whether this run compares the database with option `durability`. New clusters get it at their first start."""
    has_majority = 2 * sum(map(observed.is_serving, observed.expected_pods())) > observed.replicas
    is_answering = observed.journal.initialized and has_majority and not list_pods_crashing_beside_new_release(observed)
    may_be_read_only = observed.snapshot and (observed.snapshot.sealed or observed.snapshot.stage is not Stage.KEPT)
    if spec.engine != "kwdb" or not is_answering or may_be_read_only:
        return False
    # Role ui and playbook pause may only reconfigure, and are not told the user's settings.
    return set(spec.operations) != {OperationName.RECONFIGURE} or "durability" in spec.requested


def list_setting_changes(spec: Spec, journal: Journal, settings: t.Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Return the present and the wanted value of each setting that does not suit the mode."""
    present = {name: journal.hardened.get(name, value) for name, value in settings.items()}
    wanted = dict(SETTINGS[resolve_mode(spec.durability, journal)])
    # An adopted cluster keeps the level that its owner has set, unless the user asks for a mode.
    is_asked_for = spec.durability or "durability" in spec.requested
    is_own_level = is_asked_for or present.get(WAL_LEVEL) == journal.settings.get(WAL_LEVEL)
    if is_own_level and durability.find_mode_of_level(present.get(WAL_LEVEL)) is not Mode.FAST:
        wanted.setdefault(WAL_LEVEL, DEFAULT_LEVEL)
    declared = _collect_declared_settings(spec)
    return {
        name: (present[name], value)
        for name, value in wanted.items()
        if present.get(name, value) != value and name not in declared
    }


def plan_durability(spec: Spec, observed: Observed, syncing: Syncing | None, changes: Changes) -> list[Step]:
    """Return the step that brings the mode into force. Raise TaskError if the user asks for one that cannot hold."""
    if spec.durability == Mode.JOURNAL and not spec.is_replicated:
        # A single node writes time series without the Raft log (ts_txn_coord_sender.go), so nothing would sync them.
        raise InputError("durability", "journal needs a cluster with copies of its data. Use sync")
    _refuse_journal_with_atomicity(spec, observed, syncing)
    if syncing is None:
        return []
    former = resolve_mode(observed.stored_options.get("durability"), observed.journal)
    if spec.durability == Mode.JOURNAL and former is not Mode.JOURNAL:
        refuse_unfit_mounts(observed, syncing.mounts)
    mode = resolve_mode(spec.durability, observed.journal)
    differences = list_setting_changes(spec, observed.journal, syncing.changeable_settings)
    changes.update({f"setting/{name}": values for name, values in differences.items()})
    if unfit := describe_unfit_mounts(syncing.mounts):
        changes["durability"] = (unfit, "ext4 with data=journal")
        return [Step(Kind.DURABILITY, title=f"journal does not hold, so the run will fail at its end: {unfit}")]
    if not differences:
        return []
    if mode is Mode.FAST and WAL_LEVEL not in differences:
        return [
            Step(Kind.DURABILITY, title=f"{SYNC_FILES} = true, so that a power failure cannot delete older time series")
        ]
    moment = "after" if mode is Mode.FAST else "before"
    return [Step(Kind.DURABILITY, title=f"{mode}: rows of time series reach the disk {moment} they are acknowledged")]


def _collect_declared_settings(spec: Spec) -> dict[str, t.Any]:
    return {str(name).strip().lower(): value for name, value in (spec.settings or {}).items()}


def _has_atomicity(spec: Spec, syncing: Syncing | None) -> bool:
    """Return whether the setting that excludes mode `journal` is declared or in force."""
    values = (_collect_declared_settings(spec).get(ATOMICITY), syncing.settings.get(ATOMICITY) if syncing else None)
    return any(str(value).lower() in ("true", "on", "yes", "1") for value in values)


def _refuse_journal_with_atomicity(spec: Spec, observed: Observed, syncing: Syncing | None) -> None:
    is_journal = resolve_mode(spec.durability, observed.journal) is Mode.JOURNAL
    if is_journal and _has_atomicity(spec, syncing) and WAL_LEVEL not in _collect_declared_settings(spec):
        problem = f"the database does not allow journal together with {ATOMICITY}"
        raise InputError("durability", f"{problem}. Use sync, or switch that setting off first")


def plan_uncompared_change(
    spec: Spec, observed: Observed, syncing: Syncing | None, steps: t.Sequence[Step]
) -> list[Step]:
    """Return the step that sets the mode after `steps`, if the database cannot be compared before them."""
    former = resolve_mode((observed.stored_options or observed.journal.options).get("durability"), observed.journal)
    mode = resolve_mode(spec.durability, observed.journal)
    is_repair = not should_database_answer(observed) and any(step.kind == Kind.FULL_STOP for step in steps)
    is_needed = mode is not former or (is_repair and SYNC_FILES not in observed.journal.settings)
    if syncing or spec.engine != "kwdb" or not observed.journal.initialized or not is_needed:
        return []
    return [Step(Kind.DURABILITY, title=f"{mode}, as soon as the database answers")]


def refuse_unfit_mounts(observed: Observed, mounts: t.Mapping[str, Mount]) -> None:
    """Raise Refusal unless every pod has shown a mount that suits mode `journal`."""
    if silent := ", ".join(pod for pod in observed.expected_pods() if pod not in mounts):
        problem = f"{user_option_name('durability')}=journal depends on the mount of {silent}, which cannot be read"
        raise Refusal(problem, Reason.DURABILITY, "Run again when all pods serve.")
    if unfit := describe_unfit_mounts(mounts):
        problem = f"{user_option_name('durability')}=journal would not survive a power failure: {unfit}"
        raise Refusal(problem, Reason.DURABILITY, f"{power_failure.format_cure_for_mounts()}.")


def warn_of_release(spec: Spec, observed: Observed) -> list[str]:
    """Return a warning if this run brings a mode together with a release for which it is not proven."""
    release = find_release_of_image(observed, spec.image) if spec.image and spec.has_sync_script else None
    is_unchanged = (observed.image, observed.stored_options.get("durability")) == (spec.image, spec.durability)
    if release is None or is_unchanged or (spec.durability == AUTO and not observed.journal.initialized):
        return []
    mode = resolve_mode(spec.durability, observed.journal)
    if mode is Mode.JOURNAL and (unproven := describe_unproven_releases([release])):
        remedy = f"Use a newer collection, or {user_option_name('durability')}=sync"
        if release < SAFE_AT_LEVEL_1:  # so sync is no way out
            remedy = f"Use KWDB {format_version(max(durability.RELEASES_PROVEN_FOR_JOURNAL))}"
        return [f"{spec.name}: durability {unproven}, so a power failure may lose rows. {remedy}."]
    return warn_of_lost_last_write(spec, [release]) if mode is Mode.SYNC else []


def warn_of_overriding_settings(spec: Spec, observed: Observed) -> list[str]:
    """Return a warning for each declared setting that keeps the mode from protecting rows."""
    safe = SETTINGS[resolve_mode(spec.durability, observed.journal)]
    declared = _collect_declared_settings(spec)
    return [
        f"{spec.name}: {name} in {user_option_name('settings')} overrides {user_option_name('durability')}, so a power "
        "failure may lose time series. To be safe, remove it and run deploy."
        for name, value in declared.items()
        if durability.voids_durability(name, value) or (name in safe and str(value).lower() != safe[name])
    ]


def warn_of_lost_last_write(spec: Spec, releases: t.Iterable[tuple[int, ...]]) -> list[str]:
    return [
        f"{spec.name}: with durability sync, a node of KWDB {format_version(release)} can lose the writes of its last "
        f"minute if it is killed. Use KWDB {format_version(SAFE_AT_LEVEL_1)} or later."
        for release in releases
        if release < SAFE_AT_LEVEL_1
    ]


def choose_mode(spec: Spec, observed: Observed, syncing: Syncing) -> tuple[Mode, str]:
    """Return the mode for `durability=auto` and its reason, when the pods first serve."""
    releases = running_releases(observed)
    former = durability.find_mode_of_level(syncing.settings[WAL_LEVEL])
    # Before older releases stop, `sync` gets the settings of `fast`.
    may_have_synced = syncing.settings.get(SYNC_FILES) == "true" and any(item < SAFE_AT_LEVEL_1 for item in releases)
    if observed.cluster_id and former is Mode.FAST and may_have_synced:
        return (Mode.FAST if spec.profile == "trial" else Mode.SYNC), "the stores do not tell their former mode"
    if observed.cluster_id and former is not Mode.JOURNAL:
        return former, "the stores had it before"
    if not spec.is_replicated:
        return Mode.SYNC, "the data has no copies"
    if _has_atomicity(spec, syncing):
        return Mode.SYNC, f"{ATOMICITY} excludes journal"
    if not releases or set(observed.expected_pods()).difference(syncing.mounts):
        return Mode.SYNC, "not every pod tells its release and its file system"
    if obstacle := describe_unfit_mounts(syncing.mounts) or describe_unproven_releases(releases):
        return Mode.SYNC, obstacle
    if old := power_failure.describe_old_kernels(syncing.mounts):
        return Mode.SYNC, f"{old}, but journal needs {SAFE_KERNELS}"
    return Mode.JOURNAL, "the data is on ext4 with data=journal"


def describe_write_limit(spec: Spec, mode: Mode, sync_seconds: float | None) -> str:
    """Return how many rows the volumes allow in this mode."""
    if sync_seconds is None:
        return "the time of a sync is unknown: dd with oflag=dsync gave no result in the pods"
    measured = f"a sync takes {1000 * sync_seconds:.{2 if sync_seconds < 0.001 else 1}f} ms"
    if mode is not Mode.SYNC:
        return f"{measured}; in this mode, all rows of a statement share their syncs"
    copies = 3 if spec.is_replicated else 1
    rate = durability.format_rate(durability.calculate_synced_rows_per_second(sync_seconds) * spec.replicas / copies)
    return f"{measured}, which allows about {rate} rows a second, or that times the rows of a device in one statement"
