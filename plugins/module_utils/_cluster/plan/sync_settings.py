# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the cluster settings that go with option `durability`. Pure.

They are set once, when the option changes. Values in option `settings`, and later changes by hand, stay.
"""

from __future__ import annotations

from ..spec.spec import Spec
from ..state.journal import Journal
from ..state.observed import Observed
from ..state.power_failure import SYNC_SETTINGS
from .step import Changes, Step

ALL_SET = "durability"  # key in the journal's settings; it is missing while they change


def _needs_other_sync_settings(spec: Spec, journal: Journal) -> bool:
    """Return whether the journal notes another durability than the spec has, or a change that was interrupted."""
    if spec.syncs_time_series:
        return ALL_SET not in journal.settings
    return not journal.settings.keys().isdisjoint((ALL_SET, *SYNC_SETTINGS))


def list_own_sync_settings(spec: Spec) -> list[str]:
    """Return the settings that follow option `durability`, because the user does not declare them."""
    declared = {str(name).strip().lower() for name in spec.settings or {}}
    return [name for name in SYNC_SETTINGS if name not in declared]


def plan_sync_settings(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the step that sets or resets the settings. New clusters get them when they are initialised."""
    is_answering = observed.statefulset is not None and observed.journal.initialized and observed.nodes is not None
    if not is_answering or not _needs_other_sync_settings(spec, observed.journal):
        return []
    for name in list_own_sync_settings(spec):
        value = SYNC_SETTINGS[name]
        changes[f"setting/{name}"] = (None, value) if spec.syncs_time_series else (value, None)
    moment = "before" if spec.syncs_time_series else "after"
    return [Step("durability", f"rows of time series reach the disk {moment} they are acknowledged")]
