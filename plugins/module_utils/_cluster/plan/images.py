# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether another spelling of a cluster's image is a change. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason
from ..spec.images import is_same_image
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pods import find_start_failure


def keep_spelling_of_image(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the cluster's own name for the same image, so that `docker.io/` restarts no pod.

    The requested name stays if pods may need it to start, during an upgrade, and for playbook upgrade.
    """
    if spec.image == observed.image or not observed.initialized or not is_same_image(spec.image, observed.image):
        return spec
    failures = filter(None, map(find_start_failure, observed.pods.values()))
    cannot_pull = any(failure.never == Reason.IMAGE_PULL for failure in failures)
    only_upgrades = set(spec.operations) == {"upgrade"} and not spec.defer
    if cannot_pull or only_upgrades or observed.journal.operation.name == "upgrade":
        return spec
    return replace(spec, values={**spec.values, "image": observed.image})
