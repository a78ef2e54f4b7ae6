# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gate before a cluster is initialised. Pure."""

from __future__ import annotations

import typing as t

from ..state.observed import Observed
from .gate import Gate


def check_before_initialization(observed: Observed) -> list[Gate]:
    """Return the gate that prevents a second `init` of a cluster that was initialised before."""
    traces: dict[str, t.Any] = {
        f"cluster id {observed.cluster_id}": observed.cluster_id,
        "journal": observed.journal.initialized,
        "a pod that serves": observed.initialized,
    }
    evidence = next((text for text, exists in traces.items() if exists), "")
    explanation = (
        f"The cluster was initialised before ({evidence}). Another init would create a second cluster. Bring back the "
        "volumes with its data instead."
    )
    return [Gate("never_initialised", evidence or "no trace", "no trace", not evidence, explanation)]
