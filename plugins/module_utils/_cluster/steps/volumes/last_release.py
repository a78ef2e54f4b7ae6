# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Notes on the volumes which release uses them, and keeps an older one away when the StatefulSet is created again."""

from __future__ import annotations

from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._engine.profiles import Version, parse_version
from ...._engine.release_pairs import Ability, describe_known_failures, parse_build, parse_release_in_tag
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...context.gate_checks import refuse_failed_gates
from ...gates.gate import Gate
from ...plan.step import Step
from ...plan.volumes.identity import find_unrecorded_releases
from ...spec.names import LAST_RELEASE, annotations_of
from ...state.releases import find_release_of_image, format_version, images_by_pod, running_releases
from ...state.volumes import is_retired
from ..rollout.release_gates import find_time_series

_GATE = "series_readable"


def _list_stores(ctx: Context) -> list[Object]:
    return list((ctx.observed.volumes if ctx.spec.storage == "local" else ctx.observed.claims).values())


def record_running_releases(ctx: Context) -> None:
    """Note on the store of each serving pod the release that it runs."""
    for store, release in find_unrecorded_releases(ctx.spec, ctx.observed):
        _note_release(ctx, store, release)


def _note_release(ctx: Context, store: Object, release: str | None) -> None:
    patch = {"metadata": {"annotations": {LAST_RELEASE: release}}}
    with suppress_http_status(403, 404):  # neither an upgrade nor a removal needs this right
        ctx.client.patch(store["kind"], store["metadata"]["name"], store["metadata"].get("namespace"), patch)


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
    for store in _list_stores(ctx):
        if annotations_of(store).get(LAST_RELEASE) != release:
            _note_release(ctx, store, release)


def _find_last_release(ctx: Context) -> Version | None:
    """Return the newest release that volumes, pods or journal name; None if the StatefulSet knows it better."""
    observed = ctx.observed
    if observed.statefulset is not None or not ctx.profile.has_time_series:
        return None
    stores = [store for store in _list_stores(ctx) if not is_retired(store)]
    known = [parse_version(annotations_of(store).get(LAST_RELEASE)) for store in stores]
    if stores and observed.initialized:
        images = {*images_by_pod(observed).values(), (observed.options_in_force or {}).get("image")}
        known += [find_release_of_image(observed, image) for image in images if image]
    return max(filter(None, known), default=None)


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
    if not (release and last and release < last) or find_time_series(ctx) == []:
        return
    if failure := describe_known_failures(Ability.GO_BACK, release, last):
        advice = (
            f"The kept volumes were last used by {format_version(last)}, and {format_version(release)} cannot follow it: "
            f"{failure}. Set {user_option_name('image')} to {format_version(last)} or a later release. If it has written "
            f"no time series, you can set {user_option_name('waive')} to {_GATE} instead."
        )
        refuse_failed_gates(ctx, [Gate("series_readable", "no", "yes", False, advice)], step)
