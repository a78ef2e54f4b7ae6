# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps an older release away from the time series that a removed cluster has left."""

from __future__ import annotations

import typing as t

from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._engine.profiles import Version, parse_version
from ...._engine.release_pairs import Ability, describe_known_failures, parse_build, parse_release_in_tag
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...context.gate_checks import refuse_failed_gates
from ...gates.gate import Gate
from ...plan.step import Step
from ...spec.names import LAST_RELEASE, annotations_of
from ...state.releases import find_release_of_image, format_version, running_releases
from ..rollout.release_gates import find_time_series

_GATE = "series_readable"


def _get_kept_objects(ctx: Context) -> tuple[str, t.Mapping[str, Object]]:
    if ctx.spec.storage == "local":
        return "PersistentVolume", ctx.observed.volumes
    return "PersistentVolumeClaim", ctx.observed.claims


def record_last_release(ctx: Context) -> None:
    """Note the release on what outlives the cluster, unless the database is known to have no time series."""
    if not (ctx.observed.image and ctx.observed.initialized and ctx.profile.has_time_series):
        return
    if ctx.observed.ready_pods and ctx.observed.nodes is None:
        ctx.refresh_database_nodes()
    known = {*running_releases(ctx.observed), find_release_of_image(ctx.observed, ctx.observed.image)}
    release: str | None = format_version(max(filter(None, known), default=None))
    if find_time_series(ctx) == []:
        release = None
    elif not release:  # an earlier note still holds
        ctx.warn(f"no node tells the release of {ctx.observed.image}. Deploy no older one on the kept volumes.")
        return
    kind, objects = _get_kept_objects(ctx)
    for name, live in objects.items():
        if annotations_of(live).get(LAST_RELEASE) != release:
            patch = {"metadata": {"annotations": {LAST_RELEASE: release}}}
            with suppress_http_status(403, 404):  # a removal does not need this right
                ctx.client.patch(kind, name, live["metadata"].get("namespace"), patch)


def _find_last_release(ctx: Context) -> Version | None:
    notes = (annotations_of(live).get(LAST_RELEASE) for live in _get_kept_objects(ctx)[1].values())
    return None if ctx.observed.pods else max(filter(None, map(parse_version, notes)), default=None)


def refuse_older_tag(ctx: Context, step: Step) -> None:
    _refuse_older_release(ctx, step, parse_release_in_tag(ctx.spec.image))


def refuse_older_build(ctx: Context, step: Step) -> None:
    """Run the image once, without a volume, if its name does not tell its release."""
    if _find_last_release(ctx) and not parse_release_in_tag(ctx.spec.image) and _GATE not in ctx.spec.waive:
        from ..rollout.pre_pull import ask_image_for_build

        _refuse_older_release(ctx, step, parse_build(ask_image_for_build(ctx, step.id)))


def _refuse_older_release(ctx: Context, step: Step, release: Version | None) -> None:
    """Raise Refusal if the release is known to damage what the last one has written."""
    last = _find_last_release(ctx)
    if release and last and release < last and (failure := describe_known_failures(Ability.GO_BACK, release, last)):
        advice = (
            f"The kept volumes were last used by {format_version(last)}, and {format_version(release)} cannot follow it: "
            f"{failure}. Set {user_option_name('image')} to {format_version(last)} or a later release. If it has written "
            f"no time series, you can set {user_option_name('waive')} to {_GATE} instead."
        )
        refuse_failed_gates(ctx, [Gate("series_readable", "no", "yes", False, advice)], step)
