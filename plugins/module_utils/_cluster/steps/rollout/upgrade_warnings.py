# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Warnings that are shown before an upgrade begins. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from ...._common.wording import user_option_name
from ...._engine import profiles
from ...._engine.errors import EngineError
from . import way_back

if t.TYPE_CHECKING:
    from ...._engine.profiles import Version
    from ...context.context import Context


def list_upgrade_warnings(ctx: Context) -> tuple[str, ...]:
    """Return warnings about what to do before or after the upgrade."""
    oldest, target = min(way_back.running_versions(ctx), default=None), way_back.find_image_version(ctx, ctx.spec.image)
    return (*_warn_of_impossible_rollback(ctx, oldest, target), *_warn_of_reinterpreted_settings(ctx, oldest, target))


def _warn_of_impossible_rollback(ctx: Context, oldest: Version | None, target: Version | None) -> list[str]:
    """Return a warning if the upgrade cannot be undone, because it changes the files of time series."""
    if not profiles.list_unreadable_series_formats(ctx.profile, target, oldest):
        return []
    try:
        tables = way_back.read_time_series_table_names(ctx)
    except EngineError:
        return []  # the gates report this error
    old_release, new_release = way_back.format_version(oldest), way_back.format_version(target)
    warning = (
        f"The upgrade from {old_release} to {new_release} cannot be undone once a node has run {new_release}, because "
        f"it changes the files of time series ({way_back.format_table_names(tables)}). Make a backup first."
    )
    if ctx.spec.pause_after:
        warning += " While nodes of both releases run, queries on time series can fail: complete the upgrade soon."
    if ctx.spec.on_failure == "rollback":
        option = user_option_name("on_failure")
        warning += f" So {option}=rollback only undoes it if the new release has not started anywhere."
    return [warning] if tables else []


def _warn_of_reinterpreted_settings(ctx: Context, oldest: Version | None, target: Version | None) -> list[str]:
    """Return a warning for each setting whose stored value has another meaning in the new release."""
    warnings = []
    for change in profiles.list_setting_values_with_new_meaning(ctx.profile, oldest, target):
        try:
            rows = ctx.engine.run_query(f"SELECT value FROM system.settings WHERE name = '{change.setting}'")  # noqa: S608 - no user input
        except EngineError:
            continue
        if any(row["value"] == change.value for row in rows):
            release, option = way_back.format_version(change.since), user_option_name("settings")
            problem = f"{change.setting} is {change.value}. From {release} on {change.new_value} means the same"
            warnings.append(f"{problem}: set it after the upgrade, also in {option}.")
    return warnings
