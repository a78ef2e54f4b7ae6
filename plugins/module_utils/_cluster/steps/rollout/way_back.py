# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Whether an older release can read the time series that a newer one has written. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from ...._common.wording import user_option_name
from ...._engine import profiles
from ...._engine.errors import EngineError
from ...gates.gate import UNKNOWN, Gate, mark_waived_gates, select_failed_gates
from ...state.pods import find_database_container, was_database_ever_started

if t.TYPE_CHECKING:
    from ...._engine.profiles import Version
    from ...context.context import Context

# Read from the ranges, because they also show tables that were dropped with their database, until their data is
# deleted.
_TABLES = """SELECT DISTINCT database_name, table_name FROM kwdb_internal.ranges_no_leases
WHERE range_type = 'TS_RANGE' ORDER BY database_name, table_name LIMIT ALL"""


def find_image_version(ctx: Context, image: str) -> Version | None:
    """Return the version of an image: from its tag, or as reported when it ran before the upgrade; None if unknown."""
    pulled = ctx.observed.journal.pulled
    reported_version = profiles.parse_version(pulled.get("build")) if pulled.get("image") == image else None
    return profiles.parse_image_version(image) or reported_version


def running_versions(ctx: Context) -> set[Version]:
    """Return the versions that live nodes report."""
    return {version for node in ctx.observed.live_nodes() if (version := profiles.parse_version(node.build))}


def check_time_series_readable(ctx: Context, image: str) -> list[Gate]:
    """Return the gate that checks whether the release of this image can read the time series.

    There is no gate if no newer release has run that writes them differently. A newer release that has only crashed may
    have written, too. Then the gate can be waived, because only the data of the crashed pods is at risk.
    """
    started = {
        name: find_database_container(pod)["image"]
        for name, pod in ctx.observed.pods.items()
        if was_database_ever_started(pod)
    }
    images = {version: image for image in started.values() if (version := profiles.parse_image_version(image))}
    running, target = running_versions(ctx), find_image_version(ctx, image)
    newest = max({*running, *images}, default=None)
    formats = profiles.list_unreadable_series_formats(ctx.profile, newest, target)
    if not formats or newest is None:
        return []
    newer_release_serves = bool(
        profiles.list_unreadable_series_formats(ctx.profile, max(running, default=None), target)
    )
    name = "version_path" if newer_release_serves else "series_readable"
    try:
        tables = read_time_series_table_names(ctx)
    except EngineError as error:
        cause = f"Cannot check whether tables hold time series, which {image} could not read: {error}"
        return [Gate(name, UNKNOWN, "none", False, cause)]
    newer_release, newer_image = format_version(newest), images.get(newest)
    would_fail = " and ".join(item.old_release_failure for item in formats)
    cause = (
        f"{image} {would_fail}, because {newer_release} has changed the files of time series "
        f"({format_table_names(tables)}). Set {user_option_name('image')} to {newer_image or newer_release} or a later "
        "release: then nothing is lost. If you need the older release, create another cluster with it and restore a "
        "backup from before the upgrade."
    )
    if not newer_release_serves:
        crashed = ", ".join(sorted(pod for pod, image in started.items() if image == newer_image))
        cause += (
            f" {newer_release} has never served here, so perhaps it has written nothing. To try that, waive {name}. If "
            f"{crashed} then does not start, replace it (playbook replace_node)."
        )
    return [Gate(name, f"tables with time series: {len(tables) or 'none'}", "none", not tables, cause)]


def explain_impossible_rollback(ctx: Context, image: str) -> str:
    """Return why the release of this earlier image could not read the data; "" if it can, or if the user has waived that."""
    ctx.refresh_observed_state()  # find out whether a failed pod has ever run
    refused = select_failed_gates(mark_waived_gates(check_time_series_readable(ctx, image), ctx.spec.waive))
    return refused[0].sentence if refused else ""


def read_time_series_table_names(ctx: Context) -> list[str]:
    """Return the names of all tables that hold time series."""
    return [".".join(filter(None, (row["database_name"], row["table_name"]))) for row in ctx.engine.run_query(_TABLES)]


def format_table_names(names: t.Sequence[str]) -> str:
    """Return the first three names, and how many more there are."""
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if names[3:] else "")


def format_version(version: Version | None) -> str:
    return ".".join(map(str, version or ()))
