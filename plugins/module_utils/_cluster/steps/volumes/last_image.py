# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps an older release away from the time series that a removed cluster has left."""

from __future__ import annotations

import typing as t

from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._engine.release_pairs import Ability, describe_known_failures, parse_release_in_tag
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...gates.gate import Gate
from ...spec.names import LAST_IMAGE, annotations_of
from ..rollout.release_gates import find_time_series


def _get_kept_objects(ctx: Context) -> tuple[str, t.Mapping[str, Object]]:
    if ctx.spec.storage == "local":
        return "PersistentVolume", ctx.observed.volumes
    return "PersistentVolumeClaim", ctx.observed.claims


def record_last_image(ctx: Context) -> None:
    """Note the image on what outlives the cluster, unless the database is known to have no time series."""
    if not (ctx.observed.image and ctx.observed.initialized and ctx.profile.has_time_series):
        return
    if ctx.observed.ready_pods and ctx.observed.nodes is None:
        ctx.refresh_database_nodes()
    image = None if find_time_series(ctx) == [] else ctx.observed.image
    kind, objects = _get_kept_objects(ctx)
    for name, live in objects.items():
        if annotations_of(live).get(LAST_IMAGE) != image:
            patch = {"metadata": {"annotations": {LAST_IMAGE: image}}}
            with suppress_http_status(403, 404):  # a removal does not need this right
                ctx.client.patch(kind, name, live["metadata"].get("namespace"), patch)


def check_kept_series_readable(ctx: Context) -> list[Gate]:
    """Return a failed gate if the image is known to damage what the last one has written."""
    release = parse_release_in_tag(ctx.spec.image)
    for live in _get_kept_objects(ctx)[1].values():
        image = annotations_of(live).get(LAST_IMAGE, "")
        last = parse_release_in_tag(image)
        if release and last and release < last and (failure := describe_known_failures(Ability.GO_BACK, release, last)):
            advice = (
                f"The kept volumes were last used by {image}, and {ctx.spec.image} cannot follow it: {failure}. "
                f"Set {user_option_name('image')} to {image}. If that release has written no time series, you can set "
                f"{user_option_name('waive')} to series_readable instead."
            )
            return [Gate("series_readable", "no", "yes", False, advice)]
    return []
