# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Warnings that are shown before an upgrade begins."""

from __future__ import annotations

from ...._common.log import log_ignored_error
from ...._common.wording import join_first_few, user_option_name
from ...._engine import lua_functions, profiles
from ...._engine.errors import EngineError
from ...._engine.profiles import Version
from ...._engine.release_pairs import TESTED_RELEASES, Ability, is_proven
from ...context.context import Context
from ...plan.plan import Plan
from ...plan.step_kinds import Kind
from ...state import releases
from . import release_gates


def add_upgrade_warnings(ctx: Context, plan: Plan) -> Plan:
    """Return the plan with what to do before or after the upgrade. Both are shown before its first step."""
    oldest = min(releases.running_releases(ctx.observed), default=None)
    target = releases.find_release_of_image(ctx.observed, ctx.spec.image)
    has_snapshot = any(step.kind in (Kind.TRIAL, Kind.ROLLBACK) for step in plan.steps)
    before = [] if has_snapshot else _warn_of_time_series(ctx, plan, oldest, target)
    if not has_snapshot and not before:
        plan = plan.with_notices(*_propose_snapshot_for_unknown_pair(ctx, oldest, target))
    # After a real run it is too late for these.
    plan = plan.with_early_warnings(before) if ctx.call.check else plan.with_notices(*before)
    plan = plan.with_early_warnings(_warn_of_lua_functions(ctx, oldest, target))
    return plan.with_early_warnings(_warn_of_reinterpreted_settings(ctx, oldest, target))


def describe_untested_release(ctx: Context) -> list[str]:
    """Return a notice if the run brings a release of KWDB on which the collection has never run."""
    release = releases.find_release_of_image(ctx.observed, ctx.spec.image)
    if ctx.spec.engine != "kwdb" or ctx.spec.image == ctx.observed.image or not release or _is_tested(release):
        return []
    tested = ", ".join(map(releases.format_version, TESTED_RELEASES))
    return [f"KWDB {releases.format_version(release)} is untested with this collection. Tested releases: {tested}."]


def _is_tested(release: Version | None) -> bool:
    return release is not None and release[:3] in TESTED_RELEASES


def _propose_snapshot_for_unknown_pair(ctx: Context, oldest: Version | None, target: Version | None) -> list[str]:
    is_upgrade = oldest and ctx.spec.image != ctx.observed.image and (target is None or target > oldest)
    if ctx.spec.engine != "kwdb" or not is_upgrade or (_is_tested(oldest) and _is_tested(target)):
        return []
    pair = f"{releases.format_version(oldest)} to {releases.format_version(target) or ctx.spec.image}"
    remedy = f"For a way back, set {user_option_name('upgrade_snapshot')} to true, which stops all nodes"
    return [f"It is not known whether the upgrade from {pair} can be undone. {remedy}."]


def _warn_of_time_series(ctx: Context, plan: Plan, oldest: Version | None, target: Version | None) -> list[str]:
    """Return a warning if time series keep the upgrade from being undone, or may get it refused later in the run."""
    if oldest is None or not ctx.profile.has_time_series:
        return []
    if target and (target <= oldest or is_proven(Ability.GO_BACK, oldest, target)):
        return []
    if not (tables := release_gates.find_time_series(ctx)):
        return []
    new_release = releases.format_version(target) or ctx.spec.image
    warning = (
        f"The upgrade from {releases.format_version(oldest)} to {new_release} cannot be undone once a node has run it, "
        f"because {release_gates.describe_time_series(tables)}. Backup: {release_gates.describe_newest_backup(ctx)}. "
        f"For a way back, set {user_option_name('upgrade_snapshot')} to true."
    )
    if ctx.spec.on_failure == "rollback":
        option = user_option_name("on_failure")
        warning += f" So {option}=rollback only undoes it if the new release has not started anywhere."
    if any(release_gates.is_release_unknown_until_pulled(ctx, step) for step in plan.steps):
        warning += (
            " The image's name does not tell its release. Step prepull asks the image, and the run refuses before the "
            "first restart if that release needs an offline upgrade or is an older one."
        )
    return [warning]


def _warn_of_lua_functions(ctx: Context, oldest: Version | None, target: Version | None) -> list[str]:
    """Return a warning that names the functions which the new release will break, or may if its image does not tell."""
    since = lua_functions.FIRST_RESTRICTED_RELEASE
    if ctx.spec.engine != "kwdb" or oldest is None or not oldest < since <= (target or since):
        return []
    try:
        names = lua_functions.list_restricted_functions(ctx.engine.run_query(f"{lua_functions.QUERY} LIMIT ALL"))
    except EngineError:
        log_ignored_error()
        return []
    warning = (
        f"KWDB {releases.format_version(since)} and later have no Lua libraries, and refuse calls in functions. "
        f"These functions will fail, or cannot be restored from a backup: {join_first_few(names, 20)}. "
        "The same goes for tables that use them. Rewrite them without calls."
    )
    return [warning] if names else []


def _warn_of_reinterpreted_settings(ctx: Context, oldest: Version | None, target: Version | None) -> list[str]:
    """Return a warning for each setting whose stored value has another meaning in the new release."""
    warnings = []
    for change in profiles.list_setting_values_with_new_meaning(ctx.profile, oldest, target):
        try:
            rows = ctx.engine.run_query(f"SELECT value FROM system.settings WHERE name = '{change.setting}'")  # noqa: S608 - no user input
        except EngineError:
            log_ignored_error()
            continue
        if any(row["value"] == change.value for row in rows):
            release, option = releases.format_version(change.since), user_option_name("settings")
            problem = f"{change.setting} is {change.value}. From {release} on {change.new_value} means the same"
            warnings.append(f"{problem}: set it after the upgrade, also in {option}.")
    return warnings
