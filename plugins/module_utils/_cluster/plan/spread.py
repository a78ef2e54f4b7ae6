# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the cluster setting that lets the database replicate the ranges of small time series tables. Pure."""

from __future__ import annotations

from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.stuck_ranges import SPLIT_INTERVAL, SPLITS_ALL
from .step import Changes, Step
from .step_kinds import Kind


def plan_range_split_setting(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the step that lets the database split ranges of small time series tables, unless an earlier run has set that.

    New clusters get this setting when they are initialised. If somebody changes it later, their value stays, and
    `state/stuck_ranges` reports the ranges that it blocks.
    """
    is_needed = (
        observed.statefulset is not None and spec.is_replicated and SPLIT_INTERVAL not in observed.journal.settings
    )
    if not is_needed or not observed.journal.initialized or observed.nodes is None:
        return []
    changes[f"setting/{SPLIT_INTERVAL}"] = (None, SPLITS_ALL)
    title = f"{SPLIT_INTERVAL} = {SPLITS_ALL}, so that ranges of small time series tables get all their copies"
    return [Step(Kind.SPREAD, title=title)]
