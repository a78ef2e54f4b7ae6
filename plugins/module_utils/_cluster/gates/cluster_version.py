# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before the cluster version is raised, which completes an upgrade. Pure."""

from __future__ import annotations

from ..._engine.profiles import is_same_release, parse_version
from ..state.engine_health import EngineHealth
from ..state.observed import Observed
from ..state.revisions import requested_image_of
from .disruption import check_before_disruption
from .gate import Gate


def check_before_finalizing_upgrade(
    observed: Observed, health: EngineHealth | None, requested_version: tuple[int, ...] | None
) -> list[Gate]:
    """Return the gates before the cluster version is raised.

    `requested_version` is the release in the tag of the requested image; None if the tag does not tell it.
    """
    relevant_gates = ("engine_answers", "nodes_live", "nodes_settled", "ranges_unavailable")
    gates = [gate for gate in check_before_disruption(observed, health) if gate.name in relevant_gates]
    builds = sorted({node.build or "unknown" for node in observed.member_nodes()}) if observed.nodes is not None else []
    build_version = parse_version(builds[0]) if len(builds) == 1 else None
    is_requested_release = (
        build_version is not None
        and all(requested_image_of(observed, pod) == observed.image for pod in observed.pods.values())
        and (requested_version is None or is_same_release(build_version, requested_version))
    )
    explanation = "Not all nodes run the requested release. Complete the upgrade first."
    return [*gates, Gate("one_build", ", ".join(builds) or "unknown", "one", is_requested_release, explanation)]
