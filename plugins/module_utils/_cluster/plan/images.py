# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Judges the name of a cluster's image: whether another spelling is a change, and whether its tag is true. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason
from ..._engine.profiles import is_same_release, parse_image_version
from ..spec.images import is_same_image
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pods import find_start_failure
from ..state.releases import format_version, images_by_pod, running_releases


def keep_spelling_of_image(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the cluster's own name for the same image, so that `docker.io/` restarts no pod.

    The requested name stays if pods may need it to start, during an upgrade, and for playbook upgrade.
    """
    if spec.image == observed.image or not observed.initialized or not is_same_image(spec.image, observed.image):
        return spec
    failures = filter(None, map(find_start_failure, observed.pods.values()))
    cannot_pull = any(failure.never == Reason.IMAGE_PULL for failure in failures)
    only_upgrades = set(spec.operations) == {OperationName.UPGRADE} and not spec.defer
    if cannot_pull or only_upgrades or observed.journal.operation.name == OperationName.UPGRADE:
        return spec
    return replace(spec, values={**spec.values, "image": observed.image})


def warn_of_misleading_tag(observed: Observed) -> list[str]:
    """Return a warning if the tag of the running image looks like a release, but the nodes report another one."""
    tagged = parse_image_version(observed.image or "")
    running = running_releases(observed)
    if not tagged or not running or set(images_by_pod(observed).values()) != {observed.image}:
        return []
    if any(is_same_release(tagged, release) for release in running):
        return []
    return [
        f"{observed.names.name}: {observed.image} has release {format_version(min(running)[:3])}, not "
        f"{format_version(tagged)}. It runs and restarts, but an upgrade to such an image fails. Begin its tag with the "
        "release or with a word, such as company-1.0.0."
    ]
